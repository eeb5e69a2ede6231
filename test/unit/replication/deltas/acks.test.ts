import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { AckSender, PeerClocks } from "../../../../src/replication/deltas/acks.js";
import { QuorumTracker } from "../../../../src/replication/operations/quorum.js";
import { PendingWrites } from "../../../../src/replication/writes/pending-writes.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

const A = actorOf(1, 7);
const B = actorOf(2, 7);
const ONE = { consistency: { level: "ONE" } } as const;

describe("acknowledgements to the node that minted the dots", () => {
  it("are merged: one message a turn, one entry a writer, the highest counter", () => {
    const lab = new Lab({ eu: 2 });
    for (let i = 0; i < 50; i++) lab.begin(1, putOf(`k${i}`, "v"), { consistency: { level: "ALL" } });
    lab.runFor(200);
    const acks = lab.node(2).sent.flatMap(({ message }) => (message.type === "ack" ? [message.entries] : []));
    expect(acks).toEqual([[{ partition: 0, actor: A, counter: 50 }]]);
    expect(lab.node(1).sent.filter(({ message }) => message.type === "ack")).toHaveLength(0);
  });

  it("come only when the disk has what they are for", () => {
    const lab = new Lab({ eu: 2 });
    lab.node(2).host.disk.slowFactor = 100;
    lab.begin(1, putOf("k", "v"), { consistency: { level: "ALL" } });
    lab.runFor(25);
    expect(lab.node(2).replica.clock.get(A)).toBe(1);
    expect(lab.node(2).replica.durableClock.get(A)).toBe(0);
    const acks = () => lab.node(2).sent.filter(({ message }) => message.type === "ack");
    expect(acks()).toHaveLength(0);
    lab.runFor(3_000);
    expect(acks()).toHaveLength(1);
  });

  it("that no write waits for come together after a moment, or with what goes there anyway", () => {
    const lab = new Lab({ eu: 2 });
    const acksOf = (number: number) =>
      lab.node(number).sent.flatMap(({ message }) => (message.type === "ack" ? [message.entries] : []));
    for (let i = 0; i < 10; i++) {
      lab.begin(1, putOf(`k${i}`, "v"), ONE);
      lab.runFor(1);
    }
    lab.runFor(100);
    expect(acksOf(2)).toEqual([[{ partition: 0, actor: A, counter: 10 }]]);
    lab.begin(1, putOf("k", "v"), ONE);
    lab.runFor(8);
    lab.begin(2, putOf("other", "v"), ONE);
    lab.runFor(5);
    expect(acksOf(2).slice(1)).toEqual([[{ partition: 0, actor: A, counter: 11 }]]);
  });

  it("that no write waits for go to another region a few times a second, however many frames go there", () => {
    const lab = new Lab({ eu: 1, us: 1 });
    for (let i = 0; i < 100; i++) {
      for (const number of [1, 2]) lab.begin(number, putOf(`k${i}`, "v"));
      lab.runFor(10);
    }
    lab.runFor(500);
    const acks = lab.node(2).sent.flatMap(({ message }) => (message.type === "ack" ? [message.entries] : []));
    expect(acks.length).toBeLessThan(10);
    expect(acks.at(-1)).toEqual([{ partition: 0, actor: A, counter: 100 }]);
  });

  it("do not name what a node has given up before the disk had it: that is no copy of a write", () => {
    const lab = new Lab({ eu: 3 });
    const { replica, replicator } = lab.node(3);
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    const pending = lab.begin(1, putOf("k", "v"), { consistency: { level: "ALL" }, timeoutMs: 2_000 });
    lab.runFor(50);
    const clock = lab.node(1).replica.durableClock.copy();
    const rest = { isInDoubt: false, view: 1, orphans: undefined } as const;
    replicator.receive(1, { type: "clock", partition: 0, hlc: 1n, clock, ...rest });
    lab.world.time.runUntil(() => replica.clock.covers(A, 1), 1_000);
    expect(replica.durableClock.covers(A, 1)).toBe(false);
    replica.giveUp();
    lab.runFor(1_000);
    expect(pending.outcome).toBeUndefined();
  });

  it("come at once where the level needs other regions", () => {
    const lab = new Lab({ eu: 1, us: 2 });
    lab.begin(1, putOf("k", "v"), { consistency: { level: "EACH_QUORUM" } });
    lab.runFor(25);
    const acks = lab.nodes.flatMap(({ sent }) => sent.filter(({ message }) => message.type === "ack"));
    expect(acks.map(({ to }) => to)).toEqual([1, 1]);
  });

  it("come again for a duplicate: the first one may have been lost", () => {
    const lab = new Lab({ eu: 2 });
    lab.loses = (message) => message.type === "ack";
    lab.begin(1, putOf("k", "v"));
    lab.runFor(50);
    const [delta] = lab.node(1).sent.flatMap(({ message }) => (message.type === "delta" ? [message] : []));
    if (delta === undefined) throw new Error("no delta was sent");
    lab.node(2).replicator.receive(1, delta);
    lab.runFor(50);
    expect(lab.node(2).sent.filter(({ message }) => message.type === "ack")).toHaveLength(2);
    expect(lab.node(2).environment.counters.snapshot()).toMatchObject({ deltas_duplicate: 1 });
  });
});

describe("what each peer is known to hold", () => {
  it("rises by acknowledgements, and is replaced by a clock: a peer may have lost its disk", () => {
    const clocks = new PeerClocks();
    expect(clocks.get(0, 2).size).toBe(0);
    clocks.raise(0, 2, A, 5);
    clocks.raise(0, 2, B, 3);
    clocks.raise(0, 2, A, 4);
    expect(clocks.get(0, 2).entries()).toEqual([
      [A, 5],
      [B, 3],
    ]);
    expect([clocks.get(1, 2).size, clocks.get(0, 3).size]).toEqual([0, 0]);
    clocks.set(0, 2, VersionVector.from([[A, 1]]));
    expect(clocks.get(0, 2).entries()).toEqual([[A, 1]]);
  });
});

describe("writes that wait", () => {
  const members = [1, 2, 3];

  it("are told of every acknowledgement of a counter at or above theirs, once a member", async () => {
    const events = fc.array(
      fc.oneof(
        fc.record({ kind: fc.constant("write" as const), remove: fc.boolean() }),
        fc.record({
          kind: fc.constant("ack" as const),
          member: fc.constantFrom(...members),
          counter: fc.integer({ min: 1, max: 30 }),
        }),
      ),
      { maxLength: 60 },
    );
    await fc.assert(
      fc.property(events, (history) => {
        const pending = new PendingWrites();
        const waiting = new Map<number, { tracker: QuorumTracker; held: Set<number> }>();
        let last = 0;
        for (const event of history) {
          if (event.kind === "write") {
            const counter = ++last;
            const tracker = new QuorumTracker([{ members, count: 3 }]);
            waiting.set(counter, { tracker, held: new Set() });
            pending.add(7, counter, { tracker, consistency: undefined, changed: () => undefined });
            if (event.remove && counter > 2) {
              pending.remove(7, counter - 2);
              waiting.delete(counter - 2);
            }
          } else {
            // Nobody acknowledges what was not written.
            const counter = Math.min(event.counter, last);
            pending.acknowledge(7, event.member, counter);
            pending.acknowledge(8, event.member, counter);
            for (const [own, write] of waiting) if (own <= counter) write.held.add(event.member);
          }
        }
        expect(pending.size).toBe(waiting.size);
        for (const { tracker, held } of waiting.values())
          for (const member of members) expect(tracker.hasSucceeded(member)).toBe(held.has(member));
      }),
    );
  });

  it("count what was acknowledged together with a later dot, before they began to wait", () => {
    const pending = new PendingWrites();
    pending.acknowledge(0, 1, 5);
    pending.acknowledge(0, 2, 3);
    const tracker = new QuorumTracker([{ members, count: 3 }]);
    pending.add(0, 4, { tracker, consistency: undefined, changed: () => undefined });
    expect(members.map((member) => tracker.hasSucceeded(member))).toEqual([true, false, false]);
  });

  it("may be answered, and new ones begun, from inside an acknowledgement", () => {
    const pending = new PendingWrites();
    const answered: number[] = [];
    const add = (counter: number): void => {
      const tracker = new QuorumTracker([{ members, count: 1 }]);
      const changed = (): void => {
        answered.push(counter);
        pending.remove(0, counter);
        if (counter < 10) add(counter + 5);
      };
      pending.add(0, counter, { tracker, consistency: undefined, changed });
    };
    for (let counter = 1; counter <= 5; counter++) add(counter);
    pending.acknowledge(0, 2, 5);
    expect(answered).toEqual([1, 2, 3, 4, 5]);
    pending.acknowledge(0, 2, 20);
    expect(answered).toHaveLength(10 + 4);
  });
});

describe("the store's knowledge of what peers hold", () => {
  const writer = actorOf(1, 7);
  const upTo = (counter: number): VersionVector => VersionVector.from([[writer, counter]]);

  it("is renewed once for each member of which something has changed", () => {
    const clocks = new PeerClocks();
    for (const member of [2, 3, 4, 5]) clocks.restore(0, member, upTo(5));
    clocks.set(0, 2, upTo(5));
    clocks.set(0, 3, upTo(4));
    clocks.raise(0, 4, writer, 6);
    expect([clocks.takeChanged(), clocks.takeChanged()]).toEqual([[3, 4], []]);
  });

  it("has nothing of a member that was removed", () => {
    const clocks = new PeerClocks();
    for (const partition of [0, 1]) for (const member of [2, 3]) clocks.set(partition, member, upTo(5));
    clocks.drop(2);
    expect([clocks.get(0, 2).size, clocks.get(1, 2).size, clocks.get(1, 3).size]).toEqual([0, 0, 1]);
    expect(clocks.takeChanged()).toEqual([3]);
  });
});

it("a node acknowledges nothing to itself, also not the writes of its earlier incarnations", () => {
  const member = ScriptedNode.among({ eu: 2 });
  const acks = new AckSender(member.environment);
  for (const actor of [actorOf(1, 3), B]) acks.add({ partition: 0, actor, counter: 4 }, true);
  acks.flush();
  expect(member.takeAll()).toMatchObject([{ to: 2, entries: [{ actor: B, counter: 4 }] }]);
});
