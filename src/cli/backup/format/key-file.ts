/** Keys of encrypted backups: 32 random bytes, in a file of text. */
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { failed } from "../../failure.js";

const KEY_BYTES = 32;
const HEX = /^[0-9a-f]{64}$/i;
const BASE64 = /^[\w+/-]{43}=?$/;

/** For a new key file. */
export function newKeyText(): string {
  return `${randomBytes(KEY_BYTES).toString("hex")}\n`;
}

/** @throws CommandFailure for a file that cannot be read, or holds no key */
export async function readKeyFile(file: string): Promise<Buffer> {
  let text: string;
  try {
    text = (await readFile(file, "latin1")).trim();
  } catch (error) {
    if (HEX.test(file) || (BASE64.test(file) && file.endsWith("=")))
      throw failed("--key-file: it has to name a file that holds the key, and not be the key");
    throw failed(`--key-file: cannot read it: ${error instanceof Error ? error.message : String(error)}`);
  }
  if (HEX.test(text)) return Buffer.from(text, "hex");
  // Node reads both alphabets of base64.
  if (BASE64.test(text)) return Buffer.from(text, "base64");
  throw failed(
    `--key-file: ${file} holds no key: it has to be ${KEY_BYTES} bytes in hex or base64`,
    "`atoll backup key > FILE` makes one.",
  );
}
