/** The file of `atoll import --failures`. Each failure is written at once, so the file survives an import that is killed. */
import { closeSync, fstatSync, openSync, writeFileSync } from "node:fs";
import { usageError } from "../failure.js";
import type { LineFailure } from "./row-importer.js";

export class FailureFile {
  readonly #path: string;
  readonly #descriptor: number;
  #problem: string | undefined;

  /** @throws CommandFailure if the file cannot be opened, or is not empty: it may be the input, or tell of an earlier import. */
  constructor(path: string) {
    this.#path = path;
    try {
      this.#descriptor = openSync(path, "a");
    } catch (thrown) {
      throw usageError(`${this.#cannotWrite(thrown)}; name a new file in a folder that exists`);
    }
    if (fstatSync(this.#descriptor).size > 0) {
      this.close();
      throw usageError(`--failures: ${path} is not empty; name a new file`);
    }
  }

  /** Why the file lacks failures, if it does. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Never throws: see `problem`. */
  add(failure: LineFailure): void {
    if (this.#problem !== undefined) return;
    try {
      writeFileSync(this.#descriptor, `${JSON.stringify(failure)}\n`);
    } catch (thrown) {
      this.#problem = this.#cannotWrite(thrown);
    }
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #cannotWrite(thrown: unknown): string {
    return `--failures: ${this.#path} cannot be written: ${thrown instanceof Error ? thrown.message : String(thrown)}`;
  }
}
