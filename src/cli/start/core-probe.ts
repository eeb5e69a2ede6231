/**
 * Asks the process at the other end of an IPC channel why the next host may not be restarted yet. No answer is kept for a later
 * question, so a process that freezes does not go on counting as well.
 */

/** The parent waits so long for a core. */
export const CORE_ANSWER_MS = 1_000;
/** The first core waits longer for the parent, so that it hears which core is silent. The Helm chart gives a probe three seconds. */
export const PARENT_ANSWER_MS = 2_000;

export class CoreProbe {
  readonly #send: () => void;
  readonly #limitMs: number;
  readonly #silence: string;
  /** It stays until the answer has come, also past the limit. So a frozen process is sent one question, and its late answer counts for nobody. */
  #open: Promise<string | undefined> | undefined;
  #resolve: (problem: string | undefined) => void = () => {};
  #limit: NodeJS.Timeout | undefined;

  /** @param silence is the problem of a process that has not answered within `limitMs` */
  constructor(send: () => void, limitMs: number, silence: string) {
    this.#send = send;
    this.#limitMs = limitMs;
    this.#silence = silence;
  }

  /** Resolves with the problem, or with undefined if there is none. Callers share a question that is under way. Never rejects. */
  ask(): Promise<string | undefined> {
    this.#open ??= new Promise((resolve) => {
      this.#resolve = resolve;
      this.#limit = setTimeout(() => resolve(this.#silence), this.#limitMs);
      this.#send();
    });
    return this.#open;
  }

  /** Ends the question that is under way, if there is one. */
  settle(problem: string | undefined): void {
    clearTimeout(this.#limit);
    this.#open = undefined;
    this.#resolve(problem);
  }
}
