/** Everything that is checked of a history. One check, one pass: time grows with the history, memory with its keys. */
import { type HistoryLine, WORKLOADS, type WorkloadName } from "../history/history-line.js";
import { checkConvergence } from "./convergence.js";
import { checkCounter } from "./counter.js";
import { checkLinearizable } from "./linearizable.js";
import { checkMulti } from "./multi.js";
import { checkRegister, checkSession } from "./register.js";
import { checkSet } from "./set.js";
import type { Checker, Verdict } from "./verdict.js";

const CHECKERS: readonly Checker[] = [
  checkSet,
  checkMulti,
  checkRegister,
  checkLinearizable,
  checkSession,
  checkCounter,
  checkConvergence,
];

export function checkHistory(history: Iterable<HistoryLine>): Verdict[] {
  return CHECKERS.map((check) => check(history));
}

/** Names the workloads in which no write succeeded. Their verdicts say nothing, although the final reads were counted. */
export function workloadsWithoutWrites(
  verdicts: readonly Pick<Verdict, "name" | "counted">[],
): WorkloadName[] {
  const written = verdicts.filter(({ counted }) => "put ok" in counted || "add ok" in counted);
  return WORKLOADS.filter((workload) => !written.some(({ name }) => name.startsWith(`${workload}:`)));
}
