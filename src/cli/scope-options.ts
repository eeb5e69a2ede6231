/**
 * Parses the options that narrow a command down to a bucket or to some keys. An empty text mostly comes from a variable that is not set.
 * The nodes would take it for all buckets or all keys, so it is refused.
 */
import { InvalidArgumentError } from "commander";
import { BUCKET_NAME } from "../wire/index.js";

export function parseOnlyBucket(text: string): string {
  if (BUCKET_NAME.test(text)) return text;
  throw new InvalidArgumentError("The name of a bucket has 1 to 64 characters of A-Z a-z 0-9 . _ -");
}

export function parseOnlyPrefix(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("It is empty. For all keys, leave the option out.");
}
