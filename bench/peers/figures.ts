/** From the turns of all stores to medians, ratios and tables. A figure that is missing is NaN, and null in JSON. */
import { median } from "../ceilings/index.js";
import type { PhaseResult } from "../load/index.js";
import { medianRatio, shown } from "../side-by-side.js";

/** One run of the load tool at one store. */
export interface Turn {
  readonly value: number;
  /** How many cores the nodes of all other stores used meanwhile, on average. */
  readonly waitingCores: number;
  /** Says what failed, or is null if nothing did. */
  readonly failure: string | null;
}

interface StoreTurns {
  readonly store: string;
  /** There is one turn for each round. */
  readonly rounds: readonly Turn[];
}

interface StoreFigures extends StoreTurns {
  readonly median: number;
  /** The first store divided by this one: the median of the ratios within each round. */
  readonly ratio: number;
}

export interface MeasureFigures {
  readonly measure: string;
  /** AtollDB comes first. */
  readonly stores: readonly StoreFigures[];
}

export function figuresOf(measure: string, stores: readonly StoreTurns[]): MeasureFigures {
  const own = stores[0]?.rounds.map(({ value }) => value) ?? [];
  return {
    measure,
    stores: stores.map(({ store, rounds }) => {
      const values = rounds.map(({ value }) => value);
      return { store, median: knownMedian(values), ratio: medianRatio(own, values), rounds };
    }),
  };
}

/** Says how many operations of a phase failed, and why. Returns null if none did. */
export function failureIn({ count, errors, operations }: PhaseResult): string | null {
  if (errors === 0) return null;
  const reasons = operations.flatMap(({ operation, errors: byReason }) =>
    Object.entries(byReason).map(([reason, times]) => `${operation} ${reason}: ${times}`),
  );
  return `${errors} of ${count + errors} operations failed (${reasons.join(", ")})`;
}

/** The tables of a comparison, each followed by an empty line. */
export function tableLines(all: readonly MeasureFigures[]): string[] {
  const names = all[0]?.stores.map(({ store }) => store) ?? [];
  const table = (title: string, from: number, cell: (of: StoreFigures, own: StoreFigures) => string) =>
    aligned([
      [title, ...names.slice(from)],
      ...all.map(({ measure, stores }) => [
        measure,
        ...stores.slice(from).map((store) => cell(store, stores[0] ?? store)),
      ]),
    ]);
  return [
    table("median of the rounds", 0, (of) => marked(known(of.median, shown), [of])),
    table(`${names[0]} divided by`, 1, (of, own) => marked(known(of.ratio, hundredths), [of, own])),
    table("lowest and highest round", 0, ({ rounds }) => rangeOf(rounds.map(({ value }) => value))),
    table("cores that the waiting stores used in the turns of", 0, ({ rounds }) =>
      known(knownMedian(rounds.map(({ waitingCores }) => waitingCores)), hundredths),
    ),
  ].flatMap((lines) => [...lines, ""]);
}

function marked(text: string, stores: readonly StoreTurns[]): string {
  return stores.some(({ rounds }) => rounds.some(({ failure }) => failure !== null)) ? `! ${text}` : text;
}

function rangeOf(values: readonly number[]): string {
  const finite = values.filter(Number.isFinite);
  return finite.length === 0 ? "-" : `${shown(Math.min(...finite))} to ${shown(Math.max(...finite))}`;
}

function knownMedian(values: readonly number[]): number {
  return median(values.filter(Number.isFinite));
}

function known(value: number, show: (value: number) => string): string {
  return Number.isFinite(value) ? show(value) : "-";
}

function hundredths(value: number): string {
  return value.toFixed(2);
}

/** Aligns the first column to the left, and all others to the right. */
function aligned(rows: readonly (readonly string[])[]): string[] {
  const width = (column: number): number => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  return rows.map((row) =>
    row.map((cell, at) => (at === 0 ? cell.padEnd(width(at)) : cell.padStart(width(at)))).join("   "),
  );
}
