/** Where the value of a put comes from: the command line, a file, or stdin. */
import { createReadStream, fstatSync } from "node:fs";
import { textOfFile } from "../../codec/index.js";
import { failed, usageError } from "../failure.js";
import { parseExactJson } from "./exact-json.js";
import { fromJson } from "./json-value.js";

export interface ValueOptions {
  /** Parse it as JSON. */
  readonly jsonValue?: boolean;
  /** A file of bytes; `-` is stdin. */
  readonly file?: string;
}

type Stdin = AsyncIterable<Buffer> & { readonly isTTY?: boolean; readonly fd?: number };

/** The most that a server can be configured to take, and as much of it as is ever read. */
const VALUE_BYTES_MAX = 64 * 2 ** 20;

/**
 * What a shell leaves of `put k $VALUE` when the variable is empty would otherwise replace the value with nothing. A program that pipes
 * nothing means an empty text.
 */
const NO_VALUE =
  'there is no value: VALUE is missing, and stdin is empty; write "" for an empty text, or --file - for empty bytes';

/**
 * Throws `CommandFailure` when there is no value.
 * @param stdin read when neither a text nor a file is named
 */
export async function readValue(
  text: string | undefined,
  options: ValueOptions,
  stdin: Stdin = process.stdin,
): Promise<unknown> {
  if (options.file !== undefined) {
    if (text !== undefined) throw usageError("give VALUE or --file, not both");
    const bytes = await readBytes(options.file, stdin);
    return options.jsonValue === true ? parseJsonValue(jsonText(bytes)) : bytes;
  }
  if (text !== undefined) return options.jsonValue === true ? parseJsonValue(text) : text;
  const bytes = await readBytes("-", stdin);
  if (bytes.length === 0 && (options.jsonValue === true || !isPiped(stdin))) throw usageError(NO_VALUE);
  return options.jsonValue === true ? parseJsonValue(jsonText(bytes)) : exactText(bytes);
}

/** False for a terminal, and for /dev/null. */
function isPiped({ fd }: Stdin): boolean {
  return fd === undefined || !fstatSync(fd).isCharacterDevice();
}

function parseJsonValue(text: string): unknown {
  try {
    return fromJson(parseExactJson(text));
  } catch (error) {
    throw usageError(`--json-value: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Of a file in any form that people save JSON in: what marks the form is no part of the value. */
function jsonText(bytes: Uint8Array): string {
  try {
    return textOfFile(bytes);
  } catch {
    throw usageError("--json-value: it is not UTF-8 text");
  }
}

/** To the last byte. */
function exactText(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw usageError("the value is not UTF-8 text: store bytes with --file FILE, or --file - for stdin");
  }
}

async function readBytes(file: string, stdin: Stdin): Promise<Uint8Array> {
  const isStdin = file === "-";
  if (isStdin && stdin.isTTY === true) process.stderr.write("reading the value; Ctrl-D ends it\n");
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    // Node.js reads a folder at stdin as nothing.
    if (isStdin && stdin.fd !== undefined && fstatSync(stdin.fd).isDirectory())
      throw new Error("stdin is a folder");
    for await (const chunk of isStdin ? stdin : createReadStream(file)) {
      chunks.push(chunk);
      size += chunk.length;
      if (size > VALUE_BYTES_MAX) break;
    }
  } catch (error) {
    throw failed(`cannot read the value: ${error instanceof Error ? error.message : String(error)}`);
  }
  if (size > VALUE_BYTES_MAX) throw usageError(`the value has more than ${VALUE_BYTES_MAX} bytes`);
  return new Uint8Array(Buffer.concat(chunks));
}
