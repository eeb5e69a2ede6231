/** Reads lines from files of any size in pieces, with a limit on the length of one line. */
import { once } from "node:events";
import { createReadStream, open } from "node:fs";
import { stat } from "node:fs/promises";
import { Socket } from "node:net";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { TextFileConverter } from "../../codec/index.js";
import { failed } from "../failure.js";

/** A line of a file. */
export interface TextLine {
  /** From 1. */
  readonly number: number;
  /** Without its line end; the fault says why it cannot be had. */
  readonly content: { readonly text: string } | { readonly fault: string };
  /** Bytes of the file up to here; of UTF-16, about so many. */
  readonly endBytes: number;
}

/** The largest value a server can be configured to take, as base64 in JSON. */
const LINE_BYTES_MAX = 96 * 2 ** 20;
const NEWLINE = 0x0a;
const BYTE_ORDER_MARK = /^\uFEFF/;

/** Where the lines come from. */
export interface LineSource {
  readonly chunks: Readable;
  /** Undefined for a pipe. */
  readonly totalBytes: number | undefined;
}

/** Opens a file, or stdin for `-`. Throws `CommandFailure` when it cannot be read. */
export async function openLines(file: string): Promise<LineSource> {
  if (file === "-") {
    if (process.stdin.isTTY) process.stderr.write("reading lines from the terminal; Ctrl-D ends them\n");
    return { chunks: process.stdin, totalBytes: undefined };
  }
  try {
    const found = await stat(file);
    if (found.isDirectory()) throw new Error("it is a folder");
    // A read of a file that waits for a silent writer cannot be ended, not even by an exit. That of a socket can.
    if (found.isFIFO()) {
      const fd = await promisify(open)(file, "r");
      return { chunks: new Socket({ fd, readable: true, writable: false }), totalBytes: undefined };
    }
    const chunks = createReadStream(file);
    // Nobody reads it before the cluster is connected, so nobody else would hear that it cannot be opened.
    await once(chunks, "open");
    return { chunks, totalBytes: found.isFile() ? found.size : undefined };
  } catch (error) {
    throw failed(`cannot read ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/**
 * The lines of a text file, in any form that `TextFileConverter` knows. A line that is no text, or is too long, comes with a
 * fault and the others follow.
 */
export async function* textLines(
  chunks: AsyncIterable<Uint8Array>,
  lineBytesMax = LINE_BYTES_MAX,
): AsyncGenerator<TextLine> {
  const line = new OpenLine(lineBytesMax);
  let number = 0;
  let endBytes = 0;
  for await (const { utf8, bytes } of converted(chunks)) {
    const bytesEach = bytes / utf8.length;
    let from = 0;
    for (let end = utf8.indexOf(NEWLINE); end !== -1; end = utf8.indexOf(NEWLINE, from)) {
      line.add(utf8.subarray(from, end));
      number += 1;
      yield { number, content: line.take(), endBytes: endBytes + Math.round((end + 1) * bytesEach) };
      from = end + 1;
    }
    line.add(utf8.subarray(from));
    endBytes += bytes;
  }
  if (!line.isEmpty) yield { number: number + 1, content: line.take(), endBytes };
}

interface Piece {
  readonly utf8: Uint8Array;
  /** Of the file. */
  readonly bytes: number;
}

async function* converted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Piece> {
  const converter = new TextFileConverter();
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    const utf8 = converter.add(chunk);
    if (utf8.length === 0) continue;
    yield { utf8, bytes };
    bytes = 0;
  }
  yield { utf8: converter.end(), bytes };
}

/** What is there of a line whose end was not yet seen. */
class OpenLine {
  readonly #bytesMax: number;
  readonly #decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  #pieces: Uint8Array[] = [];
  #bytes = 0;
  #isFirst = true;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  add(piece: Uint8Array): void {
    this.#bytes += piece.length;
    if (this.#bytes > this.#bytesMax) this.#pieces = [];
    else if (piece.length > 0) this.#pieces.push(piece);
  }

  take(): TextLine["content"] {
    const [pieces, bytes, isFirst] = [this.#pieces, this.#bytes, this.#isFirst];
    this.#pieces = [];
    this.#bytes = 0;
    this.#isFirst = false;
    if (bytes > this.#bytesMax) return { fault: `has ${bytes} bytes; the limit is ${this.#bytesMax}` };
    const [only, ...more] = pieces;
    try {
      const whole = only !== undefined && more.length === 0 ? only : Buffer.concat(pieces);
      const text = this.#decoder.decode(whole).replace(/\r$/, "");
      return { text: isFirst ? text.replace(BYTE_ORDER_MARK, "") : text };
    } catch {
      return { fault: "is not UTF-8" };
    }
  }
}
