/** Collects the errors in an input file: it counts all of them and keeps those of the first twenty lines for display. */

interface LineProblem {
  /** From 1. */
  readonly line: number;
  readonly message: string;
}

const KEPT_MAX = 20;

export class LineProblems {
  /** In the order of the lines. */
  readonly kept: LineProblem[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(line: number, message: string): void {
    this.#count += 1;
    // The cluster may refuse a line after later ones could not be parsed.
    this.kept.splice(this.kept.findLastIndex((each) => each.line <= line) + 1, 0, { line, message });
    this.kept.splice(KEPT_MAX);
  }

  /** For stderr. */
  lines(): string[] {
    const more = this.#count - this.kept.length;
    return [
      ...this.kept.map(({ line, message }) => `line ${line}: ${message}`),
      ...(more > 0 ? [`and ${more} more`] : []),
    ];
  }
}
