/**
 * Reads something for everybody who asks. A read goes through the whole store, also when its caller has given up. So there is one at a
 * time, and whoever asks meanwhile shares the next one, which shows all that was written before.
 */
export class SharedRead<Report> {
  readonly #read: (done: Done<Report>) => void;
  #isReading = false;
  #waiting: Done<Report>[] = [];

  constructor(read: (done: Done<Report>) => void) {
    this.#read = read;
  }

  ask(done: Done<Report>): void {
    this.#waiting.push(done);
    if (!this.#isReading) this.#readNext();
  }

  #readNext(): void {
    const asking = this.#waiting;
    this.#waiting = [];
    this.#isReading = true;
    this.#read((error, report) => {
      this.#isReading = false;
      if (this.#waiting.length > 0) this.#readNext();
      for (const done of asking) done(error, report);
    });
  }
}

type Done<Report> = (error: Error | undefined, report: Report | undefined) => void;
