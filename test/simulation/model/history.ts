/** The calls, answers and faults of a run in words, for the report of a failure. Times are seconds since the run began. */
import type { Call, Edit, Line, Read, Span, Write } from "./calls.js";

const EVENTS_SHOWN = 40;

export class History {
  readonly #nowMs: () => number;
  readonly #startMs: number;
  readonly #events: string[] = [];

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#startMs = nowMs();
  }

  note(event: string): void {
    this.#events.push(`${this.#describeTime(this.#nowMs()).padStart(8)} ${event}`);
  }

  noteCall(call: Call): void {
    this.note(`#${call.number} ${describeCall(call)}`);
  }

  /** @param route the nodes that were asked */
  noteAnswer(answer: string, route: readonly string[]): void {
    this.note(`    ${answer}, through ${route.join(", ")}`);
  }

  lastEvents(): string {
    return this.#events.slice(-EVENTS_SHOWN).join("\n");
  }

  describeLines(lines: readonly Line<number | Span>[]): string {
    const described = lines.map(({ end = Number.POSITIVE_INFINITY, text }) => {
      const bounds = (typeof end === "number" ? [end] : [end.fromMs, end.toMs]).filter(Number.isFinite);
      const until = bounds.map((ms) => this.#describeTime(ms)).join("..");
      return until === "" ? text : `${text} until ${until}`;
    });
    return `[${described.join(", ")}]`;
  }

  #describeTime(ms: number): string {
    return ((ms - this.#startMs) / 1_000).toFixed(3);
  }
}

function describeCall(call: Read | Write): string {
  if (call.kind === "batch") return `batch of ${call.writes.map(describeCall).join(" | ")}`;
  if (call.kind === "scan") return `scan ${call.type}${call.isReverse ? " in reverse" : ""}`;
  const words = [call.kind, call.key.type, call.key.name];
  if (call.kind === "update") words.push(call.edits.map(describeEdit).join("; "));
  if (call.kind === "put") words.push(call.value + describeTtl(call.ttlMs));
  if (call.kind === "put" && call.condition !== undefined) words.push(`if ${call.condition}`);
  if ("contextOf" in call && call.contextOf !== undefined)
    words.push(`with the context of #${call.contextOf}`);
  return words.join(" ");
}

function describeEdit({ kind, path, ttlMs, ...operands }: Edit): string {
  const words = [kind, path.join("/"), ...Object.values(operands).map(String)];
  return words.filter((word) => word !== "").join(" ") + describeTtl(ttlMs);
}

function describeTtl(ttlMs: number | undefined): string {
  return ttlMs === undefined ? "" : ` for ${ttlMs} ms`;
}
