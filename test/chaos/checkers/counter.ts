/**
 * Counters whose increments can be told apart in every sum. An acknowledged one counts once, a refused one not at all, one in
 * doubt once or not at all; and what a read at a quorum has shown, every read shows that begins later.
 */
import { callEvents, type Outcome } from "../history/calls.js";
import type { ClientLine, HistoryLine } from "../history/history-line.js";
import { amountOf, INCREMENTS_PER_COUNTER, timesCounted } from "../history/increments.js";
import { Findings, type Verdict } from "./verdict.js";

interface Increment {
  line: ClientLine;
  /** Undefined while it is under way. */
  outcome: Outcome | undefined;
  /** The first read that ended with it. */
  shownBy: ClientLine | undefined;
}

interface Counter {
  /** By what they add. */
  readonly increments: Map<number, Increment>;
  /** Every read shows again what is wrong with an increment. */
  readonly told: Set<string>;
  finalReads: number;
}

export function checkCounter(history: Iterable<HistoryLine>): Verdict {
  const counters = new Map<string, Counter>();
  const findings = new Findings();
  for (const event of callEvents(history)) {
    const { invoked } = event.call;
    if (invoked.workload !== "counter") continue;
    const counter = counters.get(invoked.key) ?? {
      increments: new Map<number, Increment>(),
      told: new Set<string>(),
      finalReads: 0,
    };
    counters.set(invoked.key, counter);
    if (event.kind === "begin") {
      if (invoked.f === "add")
        counter.increments.set(Number(invoked.value), {
          line: invoked,
          outcome: undefined,
          shownBy: undefined,
        });
      continue;
    }
    const { line, outcome } = event;
    findings.count(`${line.f} ${outcome}`);
    const increment = line.f === "add" ? counter.increments.get(Number(line.value)) : undefined;
    if (increment !== undefined) {
      increment.line = line;
      increment.outcome = outcome;
    } else if (outcome === "ok") judge(counter, invoked, line, findings);
  }
  for (const [key, { increments, finalReads }] of counters) {
    const [some] = increments.values();
    if (finalReads === 0 && some !== undefined) findings.violated(`nobody read ${key} at last`, some.line);
  }
  return findings.verdict(
    "counter: every acknowledged increment counts once, and quorum reads never go back",
  );
}

function judge(counter: Counter, invoked: ClientLine, read: ClientLine, findings: Findings): void {
  const sum = Number(read.value);
  const violated = (what: string, ...lines: readonly ClientLine[]): void => {
    if (!counter.told.has(what)) findings.violated(what, ...lines, read);
    counter.told.add(what);
  };
  if (read.isFinal === true) counter.finalReads += 1;
  if (!Number.isInteger(sum) || sum < 0 || sum >= amountOf(INCREMENTS_PER_COUNTER))
    return violated(`${read.key} is ${sum}, which no increments come to`);
  for (let n = 0; n < INCREMENTS_PER_COUNTER; n++) {
    const amount = amountOf(n);
    const increment = counter.increments.get(amount);
    const times = timesCounted(sum, n);
    const name = `the increment of ${read.key} by ${amount}`;
    if (increment === undefined) {
      if (times > 0) violated(`${name} was invented`);
      continue;
    }
    const { line, outcome, shownBy } = increment;
    if (times > 1) violated(`${name} counts ${times} times`, line);
    else if (times === 1 && outcome === "fail") violated(`${name} was refused, and counts`, line);
    else if (times === 0 && read.isFinal === true && outcome === "ok")
      violated(`${name} was acknowledged and is lost`, line);
    else if (times === 0 && shownBy !== undefined && shownBy.index < invoked.index)
      violated(`${name} was there, and a later read went back`, line, shownBy);
    if (times > 0) increment.shownBy ??= read;
  }
}
