/** The options for using a bucket: how its values or members are encoded. */
import { AtollError } from "../errors/atoll-error.js";
import { givenText } from "../options/given.js";
import { checkOptions, optionNames } from "../options/option-names.js";
import { autoCodec, type Codec } from "../values/value-codec.js";

/** The options for using one bucket. */
export interface BucketOptions<T> {
  /**
   * Turns values into bytes and back. Default: byte arrays and strings are stored as they are, everything else as
   * MessagePack.
   */
  readonly codec?: Codec<T>;
}

/** The options for using one bucket of sets. */
export interface SetOptions {
  /** The type of the members that are returned: `text`, decoded as UTF-8, or `bytes`. */
  readonly members: "text" | "bytes";
}

const BUCKET_OPTIONS = optionNames<BucketOptions<unknown>>({ codec: true });
const SET_OPTIONS = optionNames<SetOptions>({ members: true });

/** @throws AtollError INVALID_ARGUMENT for an unknown option */
export function codecOf<T>(options: BucketOptions<T>): Codec<T> {
  checkOptions(options, BUCKET_OPTIONS);
  return options.codec ?? autoCodec<T>();
}

/** @throws AtollError INVALID_ARGUMENT for an unknown option, or for another value of `members` */
export function areBytes(options: SetOptions = { members: "text" }): boolean {
  checkOptions(options, SET_OPTIONS);
  const { members = "text" } = options;
  if (members === "text" || members === "bytes") return members === "bytes";
  throw AtollError.invalid("members", `members is ${givenText(members)}: use "text" or "bytes"`);
}
