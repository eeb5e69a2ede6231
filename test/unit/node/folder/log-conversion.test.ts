/** Logs as format 1 has them, and how they are converted once the upgrade of a node is finalized. */
import { expect, it } from "vitest";
import { convertLogs } from "../../../../src/node/folder/log-conversion.js";
import { readStoredLogs, type StoredLogs } from "../../../../src/node/folder/stored-logs.js";
import { type Store, withKnobs } from "../../../../src/runtime/index.js";
import { SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { logKey, requestKey, type StoreKey } from "../../../../src/storage/index.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "../../replica/replica-fixture.js";
import { FolderFixture, GARBAGE } from "../folder-fixture.js";
import { chunkRecords, formerLogRecord, WRITER } from "../stored-records.js";

const ENTRIES = 40;
const idOf = (i: number): string => i.toString(16).padStart(32, "0");

/** A folder of format 1. Pairs of entries belong to one request. */
function former(seed: number): ReplicaFixture {
  const f = new ReplicaFixture(new SimulatedWorld(seed), 1, undefined, true);
  for (let i = 0; i < ENTRIES; i++) {
    f.put(rowKeyOf(`k${i}`), "v", idOf(i >> 1), 0, 1 - (i % 2));
    if (i % 7 === 0) f.settle();
  }
  f.settle();
  return f;
}

function kindsOnDisk(f: ReplicaFixture): Record<string, number> {
  const kinds: Record<string, number> = {};
  for (const key of f.keysOnDisk()) kinds[key.charAt(0)] = (kinds[key.charAt(0)] ?? 0) + 1;
  return kinds;
}

function openStore({ host, world }: ReplicaFixture): Store {
  let store: Store | undefined;
  host.runtime.disk.openStore((_error, opened) => {
    store = opened;
  });
  world.time.runUntil(() => store !== undefined, 1_000);
  if (store === undefined) throw new Error("the simulated disk did not open");
  return store;
}

function expectWhole({ replica }: ReplicaFixture, actor = replica.clock.entries()[0]?.[0]): void {
  if (actor === undefined) throw new Error("nothing was written");
  for (let i = 0; i < ENTRIES; i++) {
    const requestId = idOf(i >> 1);
    expect(replica.log.read(actor, i + 1)).toMatchObject({ rowKey: rowKeyOf(`k${i}`), requestId });
    expect(replica.findRequest(requestId)).toMatchObject({
      kind: "applied",
      dot: { actor, counter: (i | 1) + 1 },
    });
  }
  expect([...replica.log.countersAfter(actor, 0)]).toHaveLength(ENTRIES);
}

it("has a record for each entry and each request id, and is served as it is until then", () => {
  const f = former(1);
  expect(kindsOnDisk(f)).toMatchObject({ l: ENTRIES, q: ENTRIES / 2 });
  expect(Object.keys(kindsOnDisk(f)).filter((kind) => "ijk".includes(kind))).toEqual([]);
  f.crash();
  expectWhole(f);
});

it("loses nothing when it is converted, wherever that is interrupted", () => {
  for (let seed = 1; seed <= 12; seed++) {
    const f = former(seed);
    let attempts = 0;
    withKnobs({ "stored-page-entries": 5 }, () => {
      for (let isDone = false; !isDone; attempts++) {
        f.host.crash({ loseUnsynced: attempts % 2 === 0 });
        f.host.restart();
        convertLogs(f.host.runtime, openStore(f), (error) => {
          isDone = error === undefined;
        });
        f.world.time.runFor(seed + attempts);
      }
    });
    expect(attempts).toBeGreaterThan(1);
    f.isOfFormat1 = false;
    f.crash();
    expect(Object.keys(kindsOnDisk(f)).filter((kind) => "lq".includes(kind))).toEqual([]);
    expectWhole(f);
    expect(f.replica.log.hasLostRequests).toBe(false);
  }
});

it("still knows that a request id cannot be read", () => {
  const f = former(1);
  const key: StoreKey = requestKey(PARTITION, idOf(3));
  f.rot(key);
  expect(f.replica.findRequest(idOf(3))).toEqual({ kind: "damaged" });
  f.isOfFormat1 = false;
  f.crash();
  expect(f.replica.log.hasLostRequests).toBe(true);
});

/** Converts in pages of two records. */
function convert(f: FolderFixture): Error | undefined {
  return withKnobs({ "stored-page-entries": 2 }, () =>
    f.withStore((store) => f.outcomeOf<[Error | undefined]>((done) => convertLogs(f.runtime, store, done))),
  )[0];
}

/** The counters in each chunk of a partition, and how many of its chunks count as lost. */
function logsOf(f: FolderFixture, ...partitions: number[]): { counters: number[][]; losses: number }[] {
  const [, logs] = f.withStore((store) =>
    f.outcomeOf<[Error | undefined, StoredLogs]>((done) => readStoredLogs(f.runtime, store, false, done)),
  );
  return partitions.map((partition) => {
    const { chunks, damaged } = logs.take(partition);
    const counters = chunks.map(({ runs }) => runs.flatMap(({ first, last }) => [first, last]));
    return { counters, losses: damaged.length };
  });
}

it("keeps the entries beside one that cannot be read, and notes the loss in that partition alone", () => {
  const f = new FolderFixture().plant(
    formerLogRecord(3, 1),
    [logKey(3, WRITER, 2), GARBAGE],
    formerLogRecord(3, 3),
    formerLogRecord(4, 8),
  );
  expect(convert(f)).toBeUndefined();
  expect(f.keysOf("lq")).toEqual([]);
  expect(logsOf(f, 3, 4)).toEqual([
    {
      counters: [
        [1, 1],
        [3, 3],
      ],
      losses: 1,
    },
    { counters: [[8, 8]], losses: 0 },
  ]);
});

it("goes on after the chunks that are there, also when only request ids are left to convert", () => {
  const f = new FolderFixture().plant(
    ...chunkRecords(3, 4, 1),
    ...chunkRecords(3, 40, 2),
    formerLogRecord(3, 3),
  );
  convert(f);
  convert(f.plant([requestKey(3, idOf(1)), GARBAGE]));
  expect(f.keysOf("lq")).toEqual([]);
  expect(logsOf(f, 3)).toEqual([
    {
      counters: [
        [1, 1],
        [2, 2],
        [3, 3],
      ],
      losses: 1,
    },
  ]);
});

it("says once that it converts a small log, and has next to nothing to do the next time", () => {
  const f = new FolderFixture().plant(...[1, 2, 3, 4, 5].map((counter) => formerLogRecord(3, counter)));
  convert(f);
  f.steps.length = 0;
  expect(convert(f)).toBeUndefined();
  expect(f.logged).toEqual([["warn", expect.stringMatching(/^converting the logs/), { records: 2 }]]);
  expect(f.steps).toEqual(["open", "scan l", "scan q"]);
});

it("ends with the first step at which the disk fails, and says why", () => {
  const folder = (): FolderFixture =>
    new FolderFixture().plant(formerLogRecord(3, 1), [requestKey(3, idOf(1)), GARBAGE]);
  const whole = folder();
  convert(whole);
  for (let count = 2; count <= whole.steps.length; count++) {
    const f = folder();
    f.failsAt = () => f.steps.length === count;
    expect(convert(f)).toBe(f.failure);
    expect(f.steps).toEqual(whole.steps.slice(0, count));
  }
});
