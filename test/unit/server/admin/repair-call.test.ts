import { getEventListeners } from "node:events";
import { describe, expect, it } from "vitest";
import { AbsentNode } from "../../../../src/node/index.js";
import type { RepairStep } from "../../../../src/replication/index.js";
import { repairCall } from "../../../../src/server/admin/repair-call.js";
import { adminOf } from "../../admin-server.js";
import { openGate } from "../open-gate.js";

interface Begun {
  readonly isFull: boolean;
  readonly step: (step: RepairStep) => void;
  isCancelled: boolean;
}

const PROGRESS = {
  partitionsDone: 1,
  partitionsTotal: 4,
  rowsRepaired: 2,
  rowsHealed: 3,
  rowsLost: 1,
  partitionsDiffering: 1,
  nodesMissed: ["n2"],
};

/** A client of a node whose repairs the test steps through. */
async function repairing() {
  const begun: Begun[] = [];
  const outcomes: string[] = [];
  const arrivals: (() => void)[] = [];
  const audited: string[] = [];
  const drain = new AbortController();
  const repair = (isFull: boolean, step: Begun["step"]): (() => void) => {
    const one: Begun = { isFull, step, isCancelled: false };
    begun.push(one);
    arrivals.shift()?.();
    return () => {
      one.isCancelled = true;
    };
  };
  const present = Object.assign(new AbsentNode("NOT_READY", "only repairs are expected"), { repair });
  const client = await adminOf(
    {
      Repair: repairCall(
        { present },
        (_method, outcome) => outcomes.push(outcome),
        { begun: (_user, action) => audited.push(action) },
        drain.signal,
      ),
    },
    { interceptors: [openGate()] },
  );
  const begins = async (): Promise<Begun> => {
    if (begun.length === 0) await new Promise<void>((resolve) => arrivals.push(resolve));
    const [one] = begun;
    if (one === undefined) throw new Error("unreachable");
    return one;
  };
  return { client, begins, outcomes, audited, drain };
}

describe("a repair over the wire", () => {
  it("tells its progress and its outcome", async () => {
    const { audited, begins, client, drain, outcomes } = await repairing();
    const heard: number[] = [];
    const repair = client.repair({
      full: true,
      onProgress: ({ partitionsDone }) => heard.push(partitionsDone),
    });
    const { isFull, step } = await begins();
    expect(isFull).toBe(true);
    step({ kind: "progress", progress: PROGRESS });
    step({ kind: "done", progress: { ...PROGRESS, partitionsDone: 4 } });
    expect(await repair).toEqual({ ...PROGRESS, partitionsDone: 4 });
    expect(heard).toEqual([1, 4]);
    expect(outcomes).toEqual(["ok"]);
    expect(audited).toEqual(["repair"]);
    expect(getEventListeners(drain.signal, "abort")).toEqual([]);
  });

  it("fails with the reason of the node", async () => {
    const { client, begins, outcomes } = await repairing();
    const repair = client.repair();
    const { step } = await begins();
    step({ kind: "failed", reason: "OVERLOADED", message: "one is under way", metadata: {} });
    await expect(repair).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED" });
    expect(outcomes).toEqual(["overloaded"]);
  });

  it("ends when its node shuts down, and says so", async () => {
    const { client, begins, drain, outcomes } = await repairing();
    const repair = client.repair();
    const one = await begins();
    drain.abort();
    await expect(repair).rejects.toMatchObject({ code: "UNAVAILABLE", reason: "DRAINING" });
    expect(one.isCancelled).toBe(true);
    expect(outcomes).toEqual(["draining"]);
  });

  it("does not begin once its node shuts down", async () => {
    const { client, drain } = await repairing();
    drain.abort();
    await expect(client.repair()).rejects.toMatchObject({ code: "UNAVAILABLE", reason: "DRAINING" });
  });

  it("ends when the client goes, and at its deadline", async () => {
    const { client, begins } = await repairing();
    const abort = new AbortController();
    const repair = client.repair({ signal: abort.signal });
    const one = await begins();
    abort.abort();
    await expect(repair).rejects.toMatchObject({ code: "CANCELLED" });
    await expect.poll(() => one.isCancelled).toBe(true);
    one.step({ kind: "done", progress: PROGRESS });
    await expect(client.repair({ timeoutMs: 50 })).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    await expect(client.repair({ signal: abort.signal })).rejects.toMatchObject({ code: "CANCELLED" });
  });
});
