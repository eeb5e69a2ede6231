/** Which replicas get a delta from its author, and which from a relay. */
import { describe, expect, it } from "vitest";
import { DeltaSender } from "../../../../src/replication/deltas/sender.js";
import type { QuorumPart } from "../../../../src/replication/operations/quorum.js";
import { nextDelta } from "../next-delta.js";
import { ScriptedNode } from "../scripted-node.js";

/** Member 1 writes. Members 4, 5 and 6 are in another region. */
function senderOf() {
  const member = ScriptedNode.among({ eu: 3, us: 3 });
  member.goBy({ replicaSets: [[1, 2, 3, 4, 5, 6]] });
  const { actor, counters } = member.environment;
  const delta = nextDelta(member.replica(), actor, "k");
  const counted = (): number[] => [counters.get("deltas_sent"), counters.get("deltas_not_sent")];
  return { counted, delta, member, sender: new DeltaSender(member.environment) };
}

it.each([
  { dead: [], unlinked: [], relays: [4], counts: [3, 0] },
  { dead: [4], unlinked: [], relays: [5], counts: [3, 0] },
  { dead: [5], unlinked: [4], relays: [6], counts: [3, 0] },
  { dead: [4, 5], unlinked: [6], relays: [], counts: [2, 1] },
])("another region gets a delta through its first replica that is alive and takes it: %j", (row) => {
  const { counted, delta, member, sender } = senderOf();
  for (const number of row.dead) member.dead.add(number);
  for (const number of row.unlinked) member.unlinked.add(number);
  sender.send(delta);
  expect(member.takeAll()).toEqual(
    [2, 3, ...row.relays].map((to) => ({ to, type: "delta", delta, isAwaited: false, isRelayed: to > 3 })),
  );
  expect(counted()).toEqual(row.counts);
});

it("a relay passes a delta on within its region, and counts what a link does not take", () => {
  const { counted, delta, member, sender } = senderOf();
  member.unlinked.add(2);
  sender.relay(delta, true);
  expect(member.takeAll()).toEqual([{ to: 3, type: "delta", delta, isAwaited: true, isRelayed: false }]);
  expect(counted()).toEqual([1, 1]);
});

describe("deltas for another region", () => {
  function sending(value = "v") {
    const { delta, member, sender } = senderOf();
    const payload = delta.payload && { ...delta.payload, data: Buffer.from(value) };
    let counter = 0;
    const send = (parts: readonly QuorumPart[] = []): void =>
      sender.send({ ...delta, payload, counter: ++counter }, parts);
    const far = (): number[] =>
      member.take("delta").flatMap((sent) => (sent.to > 3 ? [sent.delta.counter] : []));
    return { far, member, send };
  }

  it("leave at once after a quiet time, and otherwise together after a few milliseconds", () => {
    const { far, member, send } = sending();
    for (let count = 0; count < 3; count++) send();
    expect(far()).toEqual([1]);
    member.runFor(15);
    expect(far()).toEqual([2, 3]);
    member.runFor(15);
    send();
    expect(far()).toEqual([4]);
  });

  it("leave at once, and in their order, if a write waits for one of them", () => {
    const { far, member, send } = sending();
    send();
    send();
    send([{ count: 2, members: [4, 5, 6] }]);
    expect([far(), member.host.armedTimers]).toEqual([[1, 2, 3], 0]);
  });

  it("do not pile up", () => {
    const { far, send } = sending("v".repeat(10_000));
    for (let count = 0; count < 100; count++) send();
    expect(far().length).toBeGreaterThan(90);
  });
});
