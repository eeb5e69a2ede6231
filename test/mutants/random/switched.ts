/**
 * A file with many mistakes at once, of which one at a time is made: the one that `switches.ts` names. So a process tries one after
 * the other without being started anew, which takes longer than most of them live. While a mistake is not made, its place notes
 * when the mistake could have changed something.
 */
import type { Mistake } from "./mistakes.js";

export type Numbered = Mistake & { readonly number: number };

export function withSwitches(text: string, mistakes: readonly Numbered[]): string {
  return between(text, 0, text.length, mistakes);
}

function between(text: string, from: number, to: number, mistakes: readonly Numbered[]): string {
  let written = "";
  let at = from;
  for (;;) {
    // The next place, and of those that begin there the widest.
    const [next] = mistakes
      .filter(({ start, end }) => start >= at && end <= to)
      .sort((a, b) => a.start - b.start || b.end - a.end);
    if (next === undefined) return written + text.slice(at, to);
    const { start, end } = next;
    const here = mistakes.filter((mistake) => mistake.start === start && mistake.end === end);
    const inside = mistakes.filter((mistake) => !here.includes(mistake));
    const original = between(text, start, end, inside);
    written += text.slice(at, start) + here.reduce(switched, original);
    at = end;
  }
}

function switched(original: string, mistake: Numbered): string {
  const { after, isStatement, number } = mistake;
  const isMade = `globalThis.switches.made === ${number}`;
  const meet = `globalThis.switches.meet(${number})`;
  return isStatement
    ? `{ if (!(${isMade})) { ${meet}; ${original} } }`
    : `(${isMade} ? (${after}) : (${noting(original, mistake, meet)}))`;
}

/** The original expression, which also notes that the mistake is met. Each part of it is still evaluated once. */
function noting(original: string, { before, comparison, kind }: Numbered, meet: string): string {
  if (kind === "branch left out") return `(${original}) && ${meet}`;
  // The sides of a comparison are the source's, without the switches of mistakes in them.
  if (comparison === undefined || original !== before) return `${meet}, ${original}`;
  const [left, operator, right] = comparison;
  return `((a, b) => (a == b && ${meet}, a ${operator} b))(${left}, ${right})`;
}
