/** Long output, printed no faster than its reader takes it. */
import type { Writable } from "node:stream";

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
