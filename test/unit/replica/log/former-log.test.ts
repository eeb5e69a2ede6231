import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { type LogEntry, sealRecord, writeLoggedDots } from "../../../../src/codec/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { chunkKey, logKey, requestKey } from "../../../../src/storage/index.js";
import { B, C, clockOf, dot } from "../../crdt/row-builders.js";
import { PARTITION, type ReplicaFixture, rowKeyOf } from "../replica-fixture.js";
import { idOf, keysOfKind, replicaOf } from "../replica-probes.js";

const [K, OTHER] = [rowKeyOf("k"), rowKeyOf("other")];

function entry(part: Partial<LogEntry> = {}): LogEntry {
  return { rowKey: K, requestId: undefined, following: 0, hlc: 9n, ...part };
}

/** A replica whose log has these counters of an actor, and whose clock is at the last of them. */
function withCounters(counters: readonly number[], actor = B, f = replicaOf(1, true)): ReplicaFixture {
  for (const counter of counters) f.replica.log.add(actor, counter, entry());
  f.replica.adopt(clockOf([actor, Math.max(...counters)]), undefined);
  f.settle();
  return f;
}

describe("a log of format 1", () => {
  it("has a record for each entry, and one for each request id that leads to the last dot of its write", () => {
    const f = replicaOf(1, true);
    f.replica.log.add(B, 1, entry());
    f.replica.log.add(B, 2, entry({ requestId: idOf(1), following: 3 }));
    f.settle();
    expect(keysOfKind(f, "ijklq")).toEqual([
      logKey(PARTITION, B, 1),
      logKey(PARTITION, B, 2),
      requestKey(PARTITION, idOf(1)),
    ]);
    expect(f.replica.log.findRequest(idOf(1))).toEqual({ actor: B, counter: 5, hlc: 9n });
    f.rot(requestKey(PARTITION, idOf(1)));
    expect(f.replica.log.findRequest(idOf(1))).toBe("damaged");
  });

  it("takes over a chunk entry by entry, without the request ids of writes that are lost in part", () => {
    const { log } = replicaOf(1, true).replica;
    const dots = [
      { partition: PARTITION, actor: B, counter: 1, entry: entry({ requestId: idOf(1) }) },
      {
        partition: PARTITION,
        actor: B,
        counter: 2,
        entry: entry({ requestId: idOf(2), isLostInPart: true }),
      },
    ];
    log.addChunk(
      1,
      sealRecord(chunkKey(PARTITION, 1), (writer) => writeLoggedDots(writer, dots)),
    );
    expect([log.read(B, 1), log.read(B, 2)]).toMatchObject([entry({ requestId: idOf(1) }), entry()]);
  });

  it("lists the counters that it has between the floor and the clock", () => {
    const f = withCounters([1, 2, 3, 5, 6]);
    f.replica.log.add(B, 7, entry());
    f.replica.raiseFloor(B, 1);
    expect([0, 3].map((above) => [...f.replica.log.countersAfter(B, above)])).toEqual([
      [2, 3, 5, 6],
      [5, 6],
    ]);
  });

  it("lists its durable dots after a given one, of which some may have no entry that can be read", () => {
    const f = withCounters([1, 2], C, withCounters([1, 2, 4]));
    f.rot(logKey(PARTITION, B, 2));
    const view = f.replica.log.durable((key) => f.commit.readDurable(key));
    const dotsAfter = (last?: ReturnType<typeof dot>) =>
      [...view.dotsAfter(last)].filter(({ actor, counter }) => view.read(actor, counter) !== undefined);
    expect(dotsAfter()).toEqual([dot(B, 1), dot(B, 4), dot(C, 1), dot(C, 2)]);
    expect(dotsAfter(dot(B, 1))).toEqual([dot(B, 4), dot(C, 1), dot(C, 2)]);
    expect(dotsAfter(dot(C, 1))).toEqual([dot(C, 2)]);
  });

  it("keeps a request id until the last entry of its write is trimmed", () => {
    const f = replicaOf(1, true);
    f.put(K, "v", idOf(1), 0, 1);
    f.put(OTHER, "v", idOf(1));
    f.replica.trimLog(clockOf([f.actor, 1]));
    expect(f.replica.log.findRequest(idOf(1))).toMatchObject({ counter: 2 });
    f.replica.trimLog(clockOf([f.actor, 2]));
    f.settle();
    expect(keysOfKind(f, "lq")).toEqual([]);
  });

  it("is trimmed in one step over what a full sync has left out", () => {
    const f = replicaOf(1, true);
    f.replica.adopt(clockOf([B, 1_000]), clockOf([B, 1_000]));
    withCounters([1_001, 1_002, 1_003], B, f);
    const trimmed = withKnobs({ "trim-entries": 3 }, () =>
      f.replica.trimLog(VersionVector.from([[B, 1_002]])),
    );
    expect(trimmed).toEqual({ entries: 2, isDone: true });
    f.settle();
    expect(keysOfKind(f, "l")).toEqual([logKey(PARTITION, B, 1_003)]);
  });

  it("removes an entry that cannot be read, and writes nothing for one that is not there", () => {
    const f = withCounters([2, 4]);
    f.rot(logKey(PARTITION, B, 2));
    const put = vi.spyOn(f.commit, "put");
    f.replica.log.trim(clockOf([B, 3]), new VersionVector());
    expect(put.mock.calls).toEqual([[logKey(PARTITION, B, 2), undefined]]);
  });

  it("leaves nothing on the disk when its partition is discarded", () => {
    const f = replicaOf(1, true);
    f.put(K, "v", idOf(1));
    f.replica.copy.discard(() => undefined);
    f.settle();
    expect(keysOfKind(f, "lqr")).toEqual([]);
  });
});
