/** Compares what a read has shown with what the model expects. */
import type { Line, Span } from "./calls.js";

/** The order of the lines does not count. No two lines of the model have the same text. */
export function areSame(shown: readonly Line<number>[], expected: readonly Line<Span>[]): boolean {
  const isShown = ({ end, text }: Line<Span>): boolean =>
    shown.some((line) => line.text === text && (end === undefined || isWithin(line.end, end)));
  return shown.length === expected.length && expected.every(isShown);
}

/** Whether the lines of a scan are in the order of their keys, with whose names they begin. */
export function isInOrder(lines: readonly Line<number>[], isReverse: boolean): boolean {
  const names = lines.map(({ text }) => text.split(" ")[0]);
  const sorted = [...names].sort();
  return names.join() === (isReverse ? sorted.reverse() : sorted).join();
}

function isWithin(ms: number | undefined, { fromMs, toMs }: Span): boolean {
  return ms !== undefined && fromMs <= ms && ms <= toMs;
}
