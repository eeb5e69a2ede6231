import { describe, expect, it } from "vitest";
import {
  actorIncarnation,
  actorMember,
  actorOf,
  Context,
  type Dot,
  type Hlc,
  hlcAt,
  VersionVector,
} from "../../../src/causality/index.js";
import type { Delta, RowKey } from "../../../src/codec/index.js";
import { DataType, rowState } from "../../../src/crdt/index.js";
import { newDoubt } from "../../../src/replica/index.js";
import { withKnobs } from "../../../src/runtime/index.js";
import { aheadKey, chunkHeadKey, partitionKey, rowStoreKey } from "../../../src/storage/index.js";
import { clockOf, live } from "../crdt/row-builders.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { keysOfKind } from "./replica-probes.js";

const B = actorOf(2, 1);
const K = rowKeyOf("k");
const REQUEST = "0123456789abcdef0123456789abcdef";

function delta(counter: number, replaced: readonly Dot[] = [], part: Partial<Delta> = {}): Delta {
  const hlc = hlcAt(5_000 + counter);
  const payload = {
    hlc,
    isTombstone: false,
    encoding: 0,
    expiresAtMs: 0,
    data: Buffer.from(`b${counter}`),
  } as const;
  const base = {
    partition: PARTITION,
    actor: B,
    counter,
    hlc,
    rowKey: K,
    requestId: undefined,
    following: 0,
  };
  return { ...base, payload, replaced, ...part };
}

function dots(f: ReplicaFixture, rowKey: RowKey = K): Dot[] {
  return f.live(rowKey).map(({ actor, counter }) => ({ actor, counter }));
}

/** A stamp of somebody whose clock is ahead. */
function stampAhead(f: ReplicaFixture): Hlc {
  return hlcAt(f.host.runtime.clock.wallMs() + 60_000);
}

describe("minting", () => {
  it("takes the next counter of its actor, and a stamp above all before", () => {
    const f = new ReplicaFixture();
    const [first, second] = [f.put(K), f.put(rowKeyOf("other"))];
    expect([first.counter, second.counter]).toEqual([1, 2]);
    expect(second.hlc).toBeGreaterThan(first.hlc);
    expect(first.payload?.hlc).toBe(first.hlc);
    expect(f.replica.clock.get(f.actor)).toBe(2);
  });

  it("starts again at 1 under a new incarnation", () => {
    const f = new ReplicaFixture();
    f.put(K);
    f.settle();
    const before = f.actor;
    f.crash();
    expect(f.put(K)).toMatchObject({ actor: f.actor, counter: 1 });
    expect(f.replica.clock.get(before)).toBe(1);
  });

  it("sees the writes of the same turn: a removal removes what was put a moment ago", () => {
    const f = new ReplicaFixture();
    const put = f.put(K);
    expect(f.remove(K)?.replaced).toEqual([{ actor: put.actor, counter: put.counter }]);
    expect(f.live(K)).toEqual([]);
    expect(f.remove(K)).toBeUndefined();
  });
});

describe("applying", () => {
  it("takes an actor's changes in order, says what is a duplicate, and lets no gap pass", () => {
    const f = new ReplicaFixture();
    expect(f.replica.apply(delta(2))).toBe("gap");
    expect(f.replica.apply(delta(1))).toBe("applied");
    expect(f.replica.apply(delta(1))).toBe("duplicate");
    expect(f.replica.apply(delta(3))).toBe("gap");
    expect(f.replica.apply(delta(2))).toBe("applied");
    expect(f.replica.clock.get(B)).toBe(2);
    expect(dots(f)).toEqual([
      { actor: B, counter: 1 },
      { actor: B, counter: 2 },
    ]);
  });

  it("changes nothing for a duplicate or across a gap, not even the stamps", () => {
    const f = new ReplicaFixture();
    f.replica.apply(delta(1));
    const stamp = f.hlc.last;
    f.replica.apply(delta(1, [], { hlc: stampAhead(f) }));
    f.replica.apply(delta(9, [{ actor: B, counter: 1 }]));
    expect(dots(f)).toEqual([{ actor: B, counter: 1 }]);
    expect(f.hlc.last).toBe(stamp);
  });

  it("stamps what follows above what was applied", () => {
    const f = new ReplicaFixture();
    const stamp = stampAhead(f);
    f.replica.apply(delta(1, [], { hlc: stamp }));
    expect(f.put(K).hlc).toBeGreaterThan(stamp);
  });

  it("keeps a mark of a row that is ahead of the clock, for as long as it is", () => {
    const f = new ReplicaFixture();
    f.replica.apply(delta(1, [{ actor: f.actor, counter: 1 }]));
    f.settle();
    expect(f.commit.readDurable(aheadKey(PARTITION, K))).toBeDefined();
    expect(f.durable(K).ahead.dots).toEqual([{ actor: f.actor, counter: 1 }]);
    f.put(rowKeyOf("other"));
    f.settle();
    expect(f.durable(K).ahead.isEmpty).toBe(true);
  });
});

describe("the durable side", () => {
  it("lags behind the pending one until the batch is on disk: clock and rows", () => {
    const f = new ReplicaFixture();
    f.put(K);
    const { replica } = f;
    expect(replica.clock.get(f.actor)).toBe(1);
    expect(replica.durableClock.get(f.actor)).toBe(0);
    expect(f.durable(K).live).toEqual([]);
    f.settle();
    expect(replica.durableClock.get(f.actor)).toBe(1);
    expect(f.durable(K).live).toHaveLength(1);
    expect(replica.log.read(f.actor, 1)).toMatchObject({ rowKey: K, requestId: undefined });
  });

  it("never shows a change of which the clock is not on disk yet, nor the other way round", () => {
    const f = new ReplicaFixture();
    for (let at = 0; at < 5; at++) f.put(K);
    let seen = 0;
    const { durableClock } = f.replica;
    while (f.world.time.run({ while: () => durableClock.get(f.actor) === seen }) === "condition") {
      seen = durableClock.get(f.actor);
      expect(f.durable(K).live.length).toBeGreaterThanOrEqual(seen);
    }
    expect(seen).toBe(5);
  });

  it("is what a restart finds; what was pending is gone with its counter", () => {
    const f = new ReplicaFixture();
    f.put(K);
    f.settle();
    f.put(rowKeyOf("lost"));
    const before = f.actor;
    f.crash();
    expect(f.replica.clock.entries()).toEqual([[before, 1]]);
    expect(f.replica.durableClock.entries()).toEqual([[before, 1]]);
    expect(f.live(K)).toHaveLength(1);
    expect(f.live(rowKeyOf("lost"))).toEqual([]);
  });
});

describe("removing what has expired", () => {
  it("is a write like any other: it has a dot of its own, which other replicas can ask for", () => {
    const f = new ReplicaFixture();
    f.put(K, "brief", undefined, 1_000);
    const removal = f.replica.reclaim(f.actor, K, 1_000, 1_001);
    expect(f.live(K)).toEqual([]);
    expect(f.put(K).counter).toBe((removal?.counter ?? 0) + 1);
    f.settle();
    expect(f.replica.log.read(f.actor, 2)).toMatchObject({ rowKey: K, hlc: removal?.hlc });
  });
});

describe("request ids", () => {
  it("lead to the dot that they made, at once, after a restart, and where the delta was applied", () => {
    const f = new ReplicaFixture();
    const made = f.put(K, "v", REQUEST);
    const dot = { actor: made.actor, counter: made.counter, hlc: made.hlc };
    const found = { kind: "applied", dot };
    expect(f.replica.findRequest(REQUEST)).toEqual(found);
    f.settle();
    f.crash();
    expect(f.replica.findRequest(REQUEST)).toEqual(found);
    const other = new ReplicaFixture();
    other.replica.apply(made);
    expect(other.replica.findRequest(REQUEST)).toEqual(found);
    expect(other.replica.findRequest("ff".repeat(16))).toBeUndefined();
  });

  it("come with the pointers of a catch-up, and count as applied once the clock covers their dot", () => {
    const f = new ReplicaFixture();
    f.replica.addPointers([
      { actor: B, counter: 1, entry: { rowKey: K, requestId: REQUEST, following: 0, hlc: 9n } },
    ]);
    expect(f.replica.findRequest(REQUEST)).toMatchObject({
      kind: "announced",
      dot: { actor: B, counter: 1 },
    });
    f.replica.adopt(VersionVector.from([[B, 1]]), undefined);
    expect(f.replica.findRequest(REQUEST)).toMatchObject({ kind: "applied" });
  });

  it("stay unknown if the catch-up that brought their pointer never ends, and their actor is closed", () => {
    const f = new ReplicaFixture();
    const other = "b".repeat(32);
    f.replica.apply(delta(1, [], { requestId: other }));
    f.replica.addPointers([
      { actor: B, counter: 2, entry: { rowKey: K, requestId: REQUEST, following: 0, hlc: 9n } },
    ]);
    const kinds = () => [other, REQUEST].map((id) => f.replica.findRequest(id)?.kind);
    f.replica.closeActors(actorMember(B), actorIncarnation(B));
    expect(kinds()).toEqual(["applied", "damaged"]);
    f.replica.forgetActors(actorMember(B), actorIncarnation(B));
    expect(kinds()).toEqual(["applied", "damaged"]);
  });

  it.each([
    ["its dot", DataType.multi, 2, "applied"],
    ["an earlier dot", DataType.register, 1, "damaged"],
    ["a later dot in its place", DataType.register, 3, "applied"],
    ["a later dot that may stand beside it", DataType.multi, 3, "damaged"],
  ] as const)("of such a catch-up are judged by their row, if that has %s", (_what, type, counter, kind) => {
    const { replica } = new ReplicaFixture();
    const rowKey = rowKeyOf("k", type);
    replica.addPointers([
      { actor: B, counter: 2, entry: { rowKey, requestId: REQUEST, following: 0, hlc: 9n } },
    ]);
    const dot = live(B, counter, 1_000);
    replica.join(rowKey, { live: [dot], context: Context.ofDots([dot]) });
    replica.closeActors(actorMember(B), actorIncarnation(B));
    expect(replica.findRequest(REQUEST)?.kind).toBe(kind);
  });

  it("do not count as applied while a row that they wrote is damaged", () => {
    const f = new ReplicaFixture();
    f.put(K, "v", REQUEST);
    const { counter } = f.put(rowKeyOf("second"), "v", REQUEST);
    f.settle();
    expect(f.replica.findRequest(REQUEST)).toMatchObject({ kind: "applied" });
    f.rot(rowStoreKey(PARTITION, K));
    expect(f.replica.findRequest(REQUEST)).toMatchObject({ kind: "announced", dot: { counter } });
  });

  it("are forgotten with a row that is lost for good, unless they wrote others, too, which a retry would write twice", () => {
    const afterLossOf = (rows: readonly RowKey[]) => {
      const f = new ReplicaFixture();
      for (const [at, rowKey] of rows.entries())
        f.replica.apply(delta(at + 1, [], { rowKey, requestId: REQUEST, following: rows.length - 1 - at }));
      f.rot(rowStoreKey(PARTITION, K));
      f.replica.acceptLoss(K);
      const found = f.replica.findRequest(REQUEST);
      f.settle();
      f.crash();
      expect(f.replica.findRequest(REQUEST)).toEqual(found);
      return found;
    };
    for (const chunk of [1, 100])
      withKnobs({ "log-chunk-entries": chunk }, () => {
        expect(afterLossOf([K])).toBeUndefined();
        expect(afterLossOf([K, rowKeyOf("second")])).toEqual({ kind: "damaged" });
      });
  });

  it("may have been used when a part of the log is damaged, until no retry can come any more", () => {
    const f = new ReplicaFixture();
    f.put(K, "v", REQUEST);
    f.rotLog();
    const { log } = f.replica;
    expect([f.replica.findRequest(REQUEST), log.hasLostRequests]).toEqual([undefined, true]);
    // The replica does not claim to have the entry.
    expect(f.replica.floor.equals(f.replica.clock)).toBe(true);
    log.noteAged(new VersionVector());
    expect(log.hasLostRequests).toBe(true);
    log.noteAged(f.replica.clock);
    expect(log.hasLostRequests).toBe(false);
  });
});

describe("joining rows, and adopting a clock", () => {
  it("moves no clock for a row that was joined, and stamps what follows above it", () => {
    const f = new ReplicaFixture();
    const stamp = stampAhead(f);
    const payload = {
      hlc: stamp,
      isTombstone: false,
      encoding: 0,
      expiresAtMs: 0,
      data: Buffer.from("b"),
    } as const;
    const dot = { actor: B, counter: 4, payload };
    f.replica.join(K, { live: [dot], context: new Context(VersionVector.from([[B, 4]])) });
    expect(dots(f)).toEqual([{ actor: B, counter: 4 }]);
    expect(f.replica.clock.get(B)).toBe(0);
    expect(f.put(rowKeyOf("other")).hlc).toBeGreaterThan(stamp);
  });

  it("adopts clock and floor together, the durable clock once they are on disk", () => {
    const f = new ReplicaFixture();
    f.replica.apply(delta(1));
    f.settle();
    const target = VersionVector.from([[B, 6]]);
    f.replica.adopt(target, VersionVector.from([[B, 3]]));
    target.raise(B, 99);
    expect(f.replica.clock.get(B)).toBe(6);
    expect(f.replica.durableClock.get(B)).toBe(1);
    f.settle();
    expect(f.replica.durableClock.get(B)).toBe(6);
    f.crash();
    expect([f.replica.clock.get(B), f.replica.floor.get(B)]).toEqual([6, 3]);
  });

  it("takes no floor for an actor whose log it holds itself up to there", () => {
    const f = new ReplicaFixture();
    for (const counter of [1, 2, 3]) f.replica.apply(delta(counter));
    f.replica.adopt(VersionVector.from([[B, 5]]), VersionVector.from([[B, 3]]));
    expect(f.replica.floor.get(B)).toBe(0);
  });

  it("stores no pointer of a dot that it holds: its own entry says the same", () => {
    const f = new ReplicaFixture();
    f.replica.apply(delta(1));
    f.replica.addPointers([
      {
        actor: B,
        counter: 1,
        entry: { rowKey: rowKeyOf("another"), requestId: undefined, following: 0, hlc: 0n },
      },
    ]);
    f.settle();
    expect(f.replica.log.read(B, 1)?.rowKey).toBe(K);
  });

  it("keeps a doubt over a restart until it is lifted", () => {
    const f = new ReplicaFixture();
    f.replica.setDoubt(newDoubt("regressed"));
    f.settle();
    f.crash();
    expect(f.replica.doubt).toEqual(newDoubt("regressed"));
    f.replica.setDoubt(undefined);
    f.settle();
    f.crash();
    expect(f.replica.doubt).toBeUndefined();
  });
});

describe("a record that fails its checksum", () => {
  it("reads as a damaged row in both views, is reported once, and stays damaged over a restart", () => {
    const f = new ReplicaFixture();
    f.put(K);
    f.rot(rowStoreKey(PARTITION, K));
    expect(f.durable(K).damagedAt?.entries()).toEqual(f.replica.clock.entries());
    expect(f.replica.rows.readPending(K).damagedAt).toBeDefined();
    f.settle();
    f.crash();
    expect(f.durable(K).damagedAt).toBeDefined();
    expect(f.damaged).toEqual([K]);
  });

  it("is reported by whoever meets it, until it is whole: a replica that covers as much was joined", () => {
    const f = new ReplicaFixture();
    const made = f.put(K);
    f.rot(rowStoreKey(PARTITION, K));
    expect(f.durable(K).live).toEqual([]);
    const { actor, counter, payload } = made;
    if (payload === undefined) throw new Error("a put has a payload");
    f.replica.join(K, { live: [{ actor, counter, payload }], context: new Context(f.replica.clock.copy()) });
    f.settle();
    expect(f.durable(K)).toMatchObject({ damagedAt: undefined });
    expect(f.durable(K).live).toHaveLength(1);
    f.put(K);
    expect(f.damageNews).toEqual(["found", "met", "whole"]);
  });

  it("is reported as such if the row had a write that the clock does not cover", () => {
    const f = new ReplicaFixture();
    const { actor, payload } = f.put(K);
    if (payload === undefined) throw new Error("a put has a payload");
    const live = [{ actor, counter: 9, payload }];
    f.replica.join(K, { live, context: Context.ofDots(live) });
    f.settle();
    f.rot(rowStoreKey(PARTITION, K));
    f.durable(K);
    expect(f.damageNews[0]).toBe("found-ahead");
  });

  it("in the log is a dot that does not resolve", () => {
    const f = new ReplicaFixture();
    f.put(K);
    const writer = f.actor;
    f.rotLog();
    expect(f.replica.log.read(writer, 1)).toBeUndefined();
  });
});

describe("a register", () => {
  it("keeps one dot, the last writer's, and a tombstone as a dot like any other", () => {
    const f = new ReplicaFixture();
    const key = rowKeyOf("r", DataType.register);
    f.put(key, "old");
    f.put(key, "new");
    expect(f.live(key).map(({ payload }) => payload.data.toString())).toEqual(["new"]);
    f.remove(key);
    expect(f.live(key).map(({ payload }) => payload.isTombstone)).toEqual([true]);
  });
});

describe("a replica whose log was damaged", () => {
  it.each([
    ["nothing is missing", [1, 2, 3, 4, 5], 0],
    ["the first entry is missing", [2, 3, 4, 5], 1],
    ["entries are missing in two places", [1, 3, 5], 4],
    ["the last entry is missing", [1, 2, 3, 4], 5],
    ["entries are missing only beyond its clock", [1, 2, 3, 4, 5, 8], 0],
  ])("starts with its floor at the last missing entry if %s", (_name, counters, floor) => {
    const f = new ReplicaFixture();
    f.replica.addPointers(counters.map((counter) => ({ actor: B, counter, entry: delta(counter) })));
    f.replica.adopt(clockOf([B, 5]), undefined);
    f.commit.put(chunkHeadKey(PARTITION, 99), Buffer.alloc(1));
    f.settle();
    f.crash();
    expect(f.replica.floor.get(B)).toBe(floor);
  });
});

it("a replica closes a member in its floor only if the adopted floor has closed it further than its own clock", () => {
  const f = new ReplicaFixture();
  f.replica.closeActors(2, 5);
  f.replica.closeActors(3, 5);
  const floor = new VersionVector();
  floor.close(2, 5);
  floor.close(3, 6);
  f.replica.adopt(floor.copy(), floor);
  expect(f.replica.floor.closed()).toEqual([[3, 6]]);
});

it("a replica has no loss to accept in a row that is whole", () => {
  const f = new ReplicaFixture();
  f.put(K, "v", REQUEST);
  f.settle();
  f.replica.acceptLoss(K);
  expect([f.replica.findRequest(REQUEST)?.kind, f.commit.fillingBytes.size]).toEqual(["applied", 0]);
});

it("a replica that the node has given up writes neither its record nor a row", () => {
  const source = new ReplicaFixture();
  source.put(K, "v", REQUEST);
  const state = rowState(source.replica.rows.readPending(K), source.replica.clock);
  const storedBy = (f: ReplicaFixture) => {
    f.replica.join(K, state);
    f.replica.save();
    f.settle();
    return [keysOfKind(f, "p"), f.replica.rows.readPending(K).live.length];
  };
  const former = new ReplicaFixture();
  former.replica.giveUp();
  expect(storedBy(former)).toEqual([[], 0]);
  expect(storedBy(new ReplicaFixture())).toEqual([[partitionKey(PARTITION)], 1]);
});

it("a replica tells its listener once for each batch, when the durable clock has advanced", () => {
  const f = new ReplicaFixture();
  const heard: number[] = [];
  f.replica.onAdvance = () => heard.push(f.replica.durableClock.get(B));
  for (const counters of [[1, 2], [3]]) {
    for (const counter of counters) f.replica.apply(delta(counter));
    f.settle();
  }
  expect(heard).toEqual([2, 3]);
});

it("a replica that restores a row replaces its dots, keeps what it is ahead by, and stamps later writes above them", () => {
  const f = new ReplicaFixture();
  f.replica.apply(delta(1, [{ actor: actorOf(3, 1), counter: 4 }]));
  const hlc = stampAhead(f);
  const payload = {
    hlc,
    isTombstone: false,
    encoding: 0,
    expiresAtMs: 0,
    data: Buffer.from("right"),
  } as const;
  f.replica.restore(K, [{ actor: B, counter: 1, payload }]);
  expect(f.live(K)).toEqual([{ actor: B, counter: 1, payload }]);
  expect(f.replica.rows.readPending(K).ahead.dots).toEqual([{ actor: actorOf(3, 1), counter: 4 }]);
  expect(f.put(K).hlc).toBeGreaterThan(hlc);
});

it("a replica does not take the pointer of a dot again that it has trimmed from its log", () => {
  const f = new ReplicaFixture();
  f.replica.apply(delta(1));
  f.replica.trimLog(clockOf([B, 1]));
  f.replica.addPointers([1, 2].map((counter) => ({ actor: B, counter, entry: delta(counter) })));
  expect([...f.replica.log.countersAfter(B, 0)]).toEqual([2]);
});

it("a replica writes nothing for a trim that does not raise its floor", () => {
  const f = new ReplicaFixture();
  f.replica.apply(delta(1));
  f.replica.trimLog(clockOf([B, 1]));
  f.settle();
  const batch = f.commit.fillingBatch;
  expect(f.replica.trimLog(clockOf([B, 1]))).toEqual({ entries: 0, isDone: true });
  f.settle();
  expect(f.commit.fillingBatch).toBe(batch);
});
