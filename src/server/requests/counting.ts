/**
 * Counts the elements of a set or map page by page, so memory holds one page at most. A call counts for about a
 * second, or for as long as the user's limits allow, and returns a page token for the rest: large sets can be counted within any timeout, and a node stops soon
 * after its client has turned to another.
 */
import type { RowKey } from "../../codec/index.js";
import type { NodeApi } from "../../node/index.js";
import type { Failure, Operation } from "../../replication/index.js";
import { type Call, patienceMsOf, run } from "./call.js";
import { internalFailure } from "./failure.js";

/** What one call counted. */
export interface Counted {
  readonly count: number;
  /** It went so far; undefined: to the end. */
  readonly upTo: RowKey | undefined;
}

export function countElements(
  node: Pick<NodeApi, "execute">,
  list: Extract<Operation, { kind: "list" }>,
  call: Call,
  done: (result: Counted | Failure) => void,
): void {
  const { timeoutMs } = call.options;
  const startMs = performance.now();
  const countingMs = patienceMsOf(timeoutMs);
  let count = 0;
  const countOn = (after: RowKey | undefined, elapsedMs: number): void => {
    const options = { ...call.options, timeoutMs: timeoutMs - elapsedMs };
    run(node, { ...list, after }, { ...call, options }, (outcome) => {
      // The user's allowance has been used up meanwhile: the next call goes on from here.
      if (after !== list.after && outcome.kind === "failed" && outcome.reason === "OVERLOADED")
        return done({ count, upTo: after });
      if (outcome.kind === "failed") return done(outcome);
      if (outcome.kind !== "page") return done(internalFailure("a list ended as something else"));
      count += outcome.rows.length;
      const { upTo } = outcome;
      const nowElapsedMs = performance.now() - startMs;
      if (upTo === undefined || nowElapsedMs >= countingMs) done({ count, upTo });
      else countOn(upTo, nowElapsedMs);
    });
  };
  countOn(list.after, 0);
}
