/** Fails a stream on which the node sends nothing for too long. `SilenceLimit` would not notice a node that answers pings while its work stands still. */
import type { Readable } from "node:stream";
import { Metadata, status } from "@grpc/grpc-js";

/** The time is counted in steps, so that a program that has stood still reads what has come meanwhile before it gives up. */
const STEP_MS = 1_000;

export class StreamSilence {
  readonly #timer: NodeJS.Timeout;
  #silentMs = 0;

  constructor(stream: Pick<Readable, "destroy">, limitMs: number) {
    this.#timer = setTimeout(() => {
      this.#silentMs += STEP_MS;
      if (this.#silentMs < limitMs) this.#timer.refresh();
      else stream.destroy(silentFor(limitMs));
    }, STEP_MS);
  }

  heard(): void {
    this.#silentMs = 0;
    this.#timer.refresh();
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}

/** The error has the form of a deadline of gRPC, so that it is worded like one. */
function silentFor(silenceMs: number): Error {
  const details = `Deadline exceeded after ${(silenceMs / 1_000).toFixed(1)}s`;
  return Object.assign(new Error(details), {
    code: status.DEADLINE_EXCEEDED,
    details,
    metadata: new Metadata(),
  });
}
