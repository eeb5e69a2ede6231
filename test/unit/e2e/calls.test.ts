/** The checks of a steady load find each fault that is planted in its calls, and pass what is allowed. */
import { expect, it } from "vitest";
import { brokenRegisters, type Call, failedCalls, miscountedAdds } from "../../e2e/support/calls.js";

const DEATH = { fromMs: 100, untilMs: 200 };
const UNANSWERED = { hlc: undefined, region: undefined };
const IN_DOUBT = { ...UNANSWERED, failure: { reason: "MAYBE_APPLIED", maybeApplied: true, message: "" } };
const TIMED_OUT = { ...UNANSWERED, failure: { reason: "QUORUM_TIMEOUT", maybeApplied: true, message: "" } };
const REFUSED = { ...UNANSWERED, failure: { reason: "NOT_READY", maybeApplied: false, message: "" } };

/** A call of ten milliseconds, with the value that belongs to its stamp. The stamp 0 stands for no value. */
function call(kind: Call["kind"], startedAtMs: number, stamp: number, other: Partial<Call> = {}): Call {
  const answer = { value: stamp === 0 ? undefined : `v${stamp}`, hlc: BigInt(stamp), region: "eu" };
  return {
    kind,
    key: "k",
    startedAtMs,
    endedAtMs: startedAtMs + 10,
    ...answer,
    failure: undefined,
    ...other,
  };
}

it.each<[string, Call, number]>([
  ["a write in doubt that was under way", call("put", 95, 1, IN_DOUBT), 0],
  ["one that had ended before", call("put", 80, 1, IN_DOUBT), 1],
  ["one that began later", call("add", 201, 1, IN_DOUBT), 1],
  ["a write that timed out", call("put", 150, 1, TIMED_OUT), 1],
  ["a read", call("get", 150, 1, IN_DOUBT), 1],
])("excuses by a death only writes in doubt: %s", (_what, failed, findings) => {
  expect(failedCalls([failed], DEATH)).toHaveLength(findings);
  expect(failedCalls([failed])).toHaveLength(1);
});

it.each<[string, Call[], number]>([
  ["a get beside a put", [call("put", 20, 2), call("get", 25, 1)], 0],
  ["a put in doubt that never shows", [call("put", 20, 2, IN_DOUBT), call("get", 40, 1)], 0],
  ["an older value in another region", [call("put", 20, 2, { region: "us" }), call("get", 40, 1)], 0],
  ["the same at ALL", [call("put", 20, 2, { region: "us" }), call("get", 40, 1, { isAtAll: true })], 1],
  ["an older value", [call("put", 20, 2), call("get", 40, 1)], 1],
  ["a lost value", [call("get", 20, 0)], 1],
  ["a get that goes back", [call("put", 20, 2, IN_DOUBT), call("get", 40, 2), call("get", 60, 1)], 1],
  ["a put that loses to an earlier one", [call("put", 20, 3), call("put", 40, 2)], 1],
  ["a value that nobody wrote", [call("get", 20, 2)], 1],
  ["a refused value", [call("put", 20, 2, REFUSED), call("get", 40, 2)], 1],
  ["an acknowledged put with a second stamp", [call("get", 20, 1, { hlc: 5n })], 1],
  [
    "a put in doubt with two stamps",
    [call("put", 20, 2, IN_DOUBT), call("get", 40, 2), call("get", 60, 2, { hlc: 5n })],
    1,
  ],
])("judges registers: %s", (_what, calls, findings) => {
  expect(brokenRegisters([call("put", 0, 1), ...calls])).toHaveLength(findings);
});

it.each<[string, Partial<Call>, number[]]>([
  ["was acknowledged", {}, [1]],
  ["is in doubt", IN_DOUBT, [0, 1]],
  ["was refused", REFUSED, [0]],
])("knows how often an add may count that %s", (_what, outcome, allowed) => {
  const passes = (count: number): boolean =>
    miscountedAdds([call("add", 0, 1, outcome)], new Map([["k", count]])).length === 0;
  expect([0, 1, 2].filter(passes)).toEqual(allowed);
});
