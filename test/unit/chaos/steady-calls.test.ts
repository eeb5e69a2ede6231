import { expect, it } from "vitest";
import { AtollError } from "../../../src/client/index.js";
import { callSteadily, type EndedCall, type Phase, wrongFailures } from "../../chaos/outages/steady-calls.js";

const REFUSED = new AtollError({ code: "UNAVAILABLE", reason: "DRAINING", message: "node 7 leaves" });
const IN_DOUBT = REFUSED.asMaybeApplied();

function ended(phase: Phase, failure: AtollError | undefined): EndedCall {
  return { phase, tookMs: 1, failure };
}

it("begins calls while earlier ones are under way, and waits for all of them", async () => {
  const over = new AbortController();
  const fails: (() => void)[] = [];
  const call = (): Promise<void> =>
    new Promise((_resolve, reject) => {
      if (fails.push(() => reject(REFUSED)) < 3) return;
      over.abort();
      for (const fail of fails) fail();
    });
  const calls = await callSteadily(call, 1_000, () => "lasting", over.signal);
  expect(calls.map(({ failure }) => failure)).toEqual([REFUSED, REFUSED, REFUSED]);
});

it("allows only writes in doubt, and these only at the onset of a fault", () => {
  const count = (calls: readonly EndedCall[], isGentle = false): number[] => [
    ...wrongFailures(calls, isGentle).values(),
  ];
  expect(count([ended("onset", IN_DOUBT), ended("lasting", undefined)])).toEqual([]);
  expect(count([ended("onset", IN_DOUBT)], true)).toEqual([1]);
  expect(count([ended("onset", REFUSED), ended("onset", REFUSED)])).toEqual([2]);
  expect(count([ended("lasting", IN_DOUBT), ended("return", IN_DOUBT)])).toEqual([1, 1]);
});
