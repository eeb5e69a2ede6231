import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type Actor, actorOf, VersionVector } from "../../../../src/causality/index.js";
import { type Delta, encodeRowKey } from "../../../../src/codec/index.js";
import { DataType, ValueEncoding } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { AckSender } from "../../../../src/replication/deltas/acks.js";
import { DeltaReceiver } from "../../../../src/replication/deltas/receiver.js";
import { DeltaSender } from "../../../../src/replication/deltas/sender.js";
import { syncThroughAllRows } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";

const WRITER = actorOf(1, 7);
const MEBIBYTE = 1024 * 1024;

function delta(counter: number, bytes = 10, actor: Actor = WRITER): Delta {
  return {
    partition: 0,
    actor,
    counter,
    hlc: BigInt(counter),
    rowKey: encodeRowKey(DataType.multi, "b", Buffer.from(`k${counter}`)),
    requestId: undefined,
    following: 0,
    payload: {
      hlc: BigInt(counter),
      isTombstone: false,
      encoding: ValueEncoding.bytes,
      expiresAtMs: 0,
      data: Buffer.alloc(bytes),
    },
    replaced: [],
  };
}

function message(of: Delta, isRelayed: boolean) {
  return { delta: of, isRelayed, isAwaited: true };
}

/** A receiver at node 2, whose catch-up brings what `brought` says. */
function makeReceiver(): {
  readonly lab: Lab;
  readonly receiver: DeltaReceiver;
  readonly gaps: number[];
  readonly held: () => number;
} {
  const lab = new Lab({ eu: 3 });
  const { environment, replica } = lab.node(2);
  const gaps: number[] = [];
  const receiver = new DeltaReceiver(environment, new AckSender(environment), new DeltaSender(environment), {
    gap: ({ counter }) => gaps.push(counter),
    awaitsCopy: () => false,
    awaitsRoom: () => false,
    landed: () => undefined,
  });
  return { lab, receiver, gaps, held: () => replica.clock.get(WRITER) };
}

/** A receiver at node 2 that can learn of a newer incarnation of the writer. */
function makeLearning() {
  const { environment, replica } = new Lab({ eu: 3 }).node(2);
  let newest = 0;
  const liveness = { ...environment.liveness, incarnationOf: () => newest };
  const own = { ...environment, liveness };
  const hooks = {
    gap: () => undefined,
    awaitsCopy: () => false,
    awaitsRoom: () => false,
    landed: () => undefined,
  };
  const receiver = new DeltaReceiver(own, new AckSender(own), new DeltaSender(own), hooks);
  const learn = (incarnation: number): void => {
    newest = incarnation;
  };
  return { counters: environment.counters, learn, receiver, replica };
}

describe("deltas of another node", () => {
  it("are applied in the order of their counters, whatever order and however often they come in", async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 12 }), { maxLength: 40 }), (order) => {
        const { receiver, held } = makeReceiver();
        const come = new Set<number>();
        for (const counter of [...order, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]) {
          receiver.receive(message(delta(counter), false));
          come.add(counter);
          let expected = 0;
          while (come.has(expected + 1)) expected++;
          expect(held()).toBe(expected);
        }
        expect(receiver.bufferedBytes.size).toBe(0);
      }),
      { numRuns: 50 },
    );
  });

  it("are acknowledged only once they are durable, also if they come twice", () => {
    const { lab, receiver } = makeReceiver();
    const acknowledged = vi.spyOn(AckSender.prototype, "add");
    onTestFinished(() => acknowledged.mockRestore());
    receiver.receive(message(delta(1), false));
    receiver.receive(message(delta(1), false));
    expect(acknowledged).not.toHaveBeenCalled();
    lab.runFor(100);
    expect(acknowledged).toHaveBeenCalledTimes(2);
  });

  it("wait early in a bounded buffer, and fit once the clock rose past the gap", () => {
    const { lab, receiver, gaps, held } = makeReceiver();
    for (let counter = 2; counter <= 200; counter++)
      receiver.receive(message(delta(counter, 100_000), false));
    expect(receiver.bufferedBytes.size).toBeGreaterThan(3 * MEBIBYTE);
    expect(receiver.bufferedBytes.size).toBeLessThanOrEqual(4 * MEBIBYTE);
    expect(gaps).toHaveLength(199);
    receiver.receive(message(delta(1), false));
    expect(held()).toBeGreaterThan(35);
    expect(held()).toBeLessThan(200);
    expect(receiver.bufferedBytes.size).toBe(0);
    lab.runFor(100);
  });

  it("of another region that lack theirs leave room for the writes of this one", () => {
    const { lab, receiver, held } = makeReceiver();
    const abroad = actorOf(3, 7);
    for (let counter = 2; counter <= 100; counter++)
      receiver.receive(message(delta(counter, 100_000, abroad), false));
    for (const counter of [1, 2, 3]) {
      expect(held()).toBe(0);
      receiver.receive(message({ ...delta(counter, 100_000), following: 3 - counter }, false));
    }
    expect(held()).toBe(3);
    lab.runFor(100);
  });

  it("do not wait for a replica that has nothing yet, but for the parts of a first write", () => {
    const { lab, receiver, gaps, held } = makeReceiver();
    lab.node(2).replica.setDoubt(newDoubt("empty"));
    for (const counter of [5, 6, 7]) receiver.receive(message(delta(counter), false));
    expect([receiver.bufferedBytes.size, gaps]).toEqual([0, [5, 6, 7]]);
    for (const counter of [1, 2, 3])
      receiver.receive(message({ ...delta(counter), following: 3 - counter }, false));
    expect(held()).toBe(3);
    receiver.receive(message(delta(5), false));
    expect(receiver.bufferedBytes.size).toBeGreaterThan(0);
  });

  it("of one write cost by their number, not by its square", () => {
    const lookups = (parts: number): number => {
      const { receiver, held } = makeReceiver();
      const part = (counter: number): Delta => ({ ...delta(counter), following: parts - counter });
      const spy = vi.spyOn(Map.prototype, "has");
      for (let counter = 1; counter <= parts; counter++) receiver.receive(message(part(counter), false));
      const count = spy.mock.calls.length;
      spy.mockRestore();
      expect(held()).toBe(parts);
      return count;
    };
    expect(lookups(800)).toBeLessThan(5 * lookups(200));
  });

  it("that a catch-up brought meanwhile leave the buffer", () => {
    const { lab, receiver } = makeReceiver();
    const { replica } = lab.node(2);
    for (const counter of [3, 2, 5, 4]) receiver.receive(message(delta(counter), false));
    expect(receiver.bufferedBytes.size).toBeGreaterThan(0);
    const target = replica.clock.copy();
    target.raise(WRITER, 5);
    replica.adopt(target, undefined);
    receiver.retryBuffered(replica);
    expect(receiver.bufferedBytes.size).toBe(0);
  });

  it("that wait when a layout takes the partition away leave the buffer", () => {
    const lab = new Lab({ eu: 3 });
    const { replicator } = lab.node(2);
    for (const counter of [3, 2, 5])
      replicator.receive(1, { type: "delta", ...message(delta(counter), false) });
    expect(replicator.fills().early_delta_bytes?.size).toBeGreaterThan(0);
    replicator.layoutChanged({ left: [0], opened: [] });
    expect(replicator.fills().early_delta_bytes?.size).toBe(0);
  });

  it("that a catch-up under way will bring are left to it, and relayed all the same", () => {
    const { lab, receiver, held } = makeReceiver();
    lab.node(2).replica.rows.sync = syncThroughAllRows(VersionVector.from([[WRITER, 1]]));
    receiver.receive(message(delta(1), true));
    lab.runFor(1);
    expect(held()).toBe(0);
    expect(lab.node(2).sent.map(({ to, message }) => [to, message.type])).toEqual([
      [1, "delta"],
      [3, "delta"],
    ]);
  });

  it("of an incarnation that is over are refused unless they are held, for they travel by catch-up", () => {
    const { counters, learn, receiver, replica } = makeLearning();
    receiver.receive(message(delta(1), false));
    learn(8);
    receiver.receive(message(delta(1), false));
    receiver.receive(message(delta(2), false));
    expect(replica.clock.get(WRITER)).toBe(1);
    expect(counters.snapshot()).toMatchObject({ deltas_refused: 1, deltas_duplicate: 1 });
  });

  it("that waited for their predecessors while their incarnation ended are refused, too", () => {
    const { counters, learn, receiver, replica } = makeLearning();
    receiver.receive(message(delta(2), false));
    learn(8);
    const caughtUp = replica.clock.copy();
    caughtUp.raise(WRITER, 1);
    replica.adopt(caughtUp, undefined);
    receiver.retryBuffered(replica);
    expect(replica.clock.get(WRITER)).toBe(1);
    expect(receiver.bufferedBytes.size).toBe(0);
    expect(counters.snapshot()).toMatchObject({ deltas_refused: 1 });
  });

  it("that name a partition which is not their row's, or none of ours, change nothing and go nowhere", () => {
    const { lab, receiver, held } = makeReceiver();
    for (const partition of [1, 65_535, 2 ** 40]) receiver.receive(message({ ...delta(1), partition }, true));
    lab.runFor(10);
    expect(held()).toBe(0);
    expect(lab.node(2).sent).toEqual([]);
  });
});

describe("a receiver", () => {
  it("applies nothing while the partition is copied, and what waited afterwards", () => {
    const { lab, receiver, held } = makeReceiver();
    const { replica } = lab.node(2);
    receiver.receive(message(delta(2), false));
    replica.rows.isCopying = true;
    receiver.receive(message(delta(1), false));
    expect(held()).toBe(0);
    replica.adopt(VersionVector.from([[WRITER, 1]]), undefined);
    receiver.retryBuffered(replica);
    expect(held()).toBe(1);
    replica.rows.isCopying = false;
    receiver.retryBuffered(replica);
    expect(held()).toBe(2);
  });

  it("leaves new deltas to a catch-up while its disk is behind, and acknowledges those that it has", () => {
    const { lab, receiver, gaps, held } = makeReceiver();
    const { commit, counters } = lab.node(2).environment;
    receiver.receive(message(delta(1), false));
    vi.spyOn(commit, "isBehind", "get").mockReturnValue(true);
    for (const counter of [1, 2]) receiver.receive(message(delta(counter), false));
    expect([held(), gaps, receiver.bufferedBytes.size]).toEqual([1, [2], 0]);
    expect(counters.snapshot()).toEqual({ deltas_received: 3, deltas_applied: 1, deltas_duplicate: 1 });
  });

  it("applies a write only when all its parts are there, in whichever order they come", () => {
    const { receiver, held } = makeReceiver();
    const heldAfter = (counter: number): number => {
      receiver.receive(message({ ...delta(counter), following: 4 - counter }, false));
      return held();
    };
    expect([1, 4, 2, 3, 2].map(heldAfter)).toEqual([0, 0, 0, 4, 4]);
    expect(receiver.bufferedBytes.size).toBe(0);
  });

  it("refuses the deltas of a node that is no member", () => {
    const { counters, receiver, replica } = makeLearning();
    receiver.receive(message(delta(1, 10, actorOf(9, 7)), false));
    expect([replica.clock.size, counters.get("deltas_refused")]).toEqual([0, 1]);
  });
});

it("the deltas of the newest known incarnation of a member are applied", () => {
  const { learn, receiver, replica } = makeLearning();
  learn(7);
  receiver.receive(message(delta(1), false));
  expect(replica.clock.get(WRITER)).toBe(1);
});
