/**
 * Reads something for everybody who asks. A read goes through the whole store. So there is one at a time, and whoever asks meanwhile shares
 * the next one, which shows all that was written before. A read that tells of its progress ends once all its callers have given up.
 */
export class SharedRead<Report, Progress = never> {
  readonly #read: Read<Report, Progress>;
  /** The callers of the read that is under way. Undefined while there is none. */
  #served: Set<Caller<Report, Progress>> | undefined;
  #waiting = new Set<Caller<Report, Progress>>();

  constructor(read: Read<Report, Progress>) {
    this.#read = read;
  }

  /**
   * @param onProgress gets undefined while the read for earlier callers advances
   * @returns the function that gives up. Nothing is called back afterwards
   */
  ask(done: Done<Report>, onProgress?: (progress: Progress | undefined) => void): () => void {
    const [caller, callers] = [{ done, onProgress }, this.#waiting];
    callers.add(caller);
    if (this.#served === undefined) this.#readNext();
    return () => callers.delete(caller);
  }

  #readNext(): void {
    const served = this.#waiting;
    this.#served = served.size === 0 ? undefined : served;
    if (served.size === 0) return;
    this.#waiting = new Set();
    this.#read(
      (error, report) => {
        this.#readNext();
        for (const { done } of served) done(error, report);
      },
      (progress) => {
        for (const { onProgress } of served) onProgress?.(progress);
        for (const { onProgress } of this.#waiting) onProgress?.(undefined);
        if (served.size === 0) this.#readNext();
        return served.size > 0;
      },
    );
  }
}

type Done<Report> = (error: Error | undefined, report: Report | undefined) => void;

/** If `advanced` returns false, nobody waits for the read any more. It then has to stop, without a call of `done`. */
type Read<Report, Progress> = (done: Done<Report>, advanced: (progress: Progress) => boolean) => void;

interface Caller<Report, Progress> {
  readonly done: Done<Report>;
  readonly onProgress: ((progress: Progress | undefined) => void) | undefined;
}
