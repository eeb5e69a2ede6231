/** Two tools for waiting: an event that happens once, and a wait with a time limit. */

/** Something that happens at most once, and can be waited for. */
export class Signal<Value> {
  readonly #firing = Promise.withResolvers<Value>();
  readonly fired: Promise<Value> = this.#firing.promise;
  #isFired = false;

  get isFired(): boolean {
    return this.#isFired;
  }

  /** The first call counts. */
  fire(value: Value): void {
    this.#isFired = true;
    this.#firing.resolve(value);
  }
}

/** True once `work` has ended well or badly, false when `limitMs` passed first. */
export async function endsWithin(limitMs: number, work: Promise<unknown>): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), limitMs);
  });
  const ended = work.then(
    () => true,
    () => true,
  );
  try {
    return await Promise.race([ended, late]);
  } finally {
    clearTimeout(timer);
  }
}
