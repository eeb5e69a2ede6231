/** Long output, printed no faster than its reader takes it. */
import type { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";

/**
 * Resolves when the text has left the process, or nobody reads any more. Room in the buffer of the stream is not enough: a subscription
 * acknowledges a change once its line is printed, and that buffer ends with the process.
 */
export async function printPaced(text: string, output: Writable = process.stdout): Promise<void> {
  if (output.destroyed) return;
  await new Promise<void>((resolve, reject) => {
    const closed = (): void => resolve();
    output.once("close", closed);
    output.write(text, (error) => {
      output.off("close", closed);
      if (error) reject(error);
      else resolve();
    });
  });
}

/** Resolves when all pieces have left the process, so that a summary or a token that follows is true. The output stays open. */
export async function printAll(
  pieces: AsyncIterable<string | Uint8Array>,
  output: Writable = process.stdout,
): Promise<void> {
  await pipeline(pieces, output, { end: false });
  // The pipeline ends as soon as the last piece is in the buffer of the stream.
  if (output.writableLength > 0) await printPaced("", output);
}
