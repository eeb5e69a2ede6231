/** What a catch-up leaves behind when its node ends, and what clients are told of a node while it is filled. */
import { describe, expect, it, vi } from "vitest";
import { actorOf, Context, VersionVector } from "../../../../src/causality/index.js";
import {
  type CatchUpBody,
  type CatchUpLogPage,
  type CatchUpRowPage,
  encodeRowKey,
  entryDigest,
  FEATURES,
  StoredEntries,
  type StoredEntry,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { CatchUp } from "../../../../src/replication/catch-up/catch-up.js";
import { type CatchUpRecord, catchUpKey, openCatchUp } from "../../../../src/replication/catch-up/record.js";
import { DamageVotes } from "../../../../src/replication/repair/damage-vote.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import {
  alike,
  clockAt,
  deltaOf,
  INCARNATION,
  keysUpTo,
  rowOf,
  ScriptedNode,
  shownRow,
  WRITER,
} from "../scripted-node.js";

const ONE = { consistency: { level: "ONE" } } as const;

/** Node 1 has some rows, of which node 2 has not heard. */
function withRows(count: number): Lab {
  const lab = new Lab({ eu: 2 });
  lab.loses = ({ type }) => type === "delta";
  for (let row = 0; row < count; row++) lab.execute(1, putOf(`k${row}`, "v".repeat(1_000)), ONE);
  lab.runFor(100);
  return lab;
}

describe("after the end of a node that was catching up", () => {
  it.each([
    ["the rows that had come are kept, and it goes on behind them", false, 1],
    ["nothing is left of a copy where no other one can follow", true, 0],
  ])("%s", (_name, isCopy, left) => {
    const lab = withRows(1);
    const { replica, replicator } = lab.node(2);
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k0"));
    const { clock: target, rows } = lab.node(1).replica;
    replica.rows.write(rowKey, replica.rows.readPending(rowKey), rows.readDurable(rowKey));
    lab.runFor(100);
    const nothing = new VersionVector();
    const record = {
      ...{ begin: nothing, target, position: nothing, isCopy },
      ...{ rows: undefined, floor: undefined, leftOut: undefined },
    };
    replicator.start({ catchUps: new Map([[0, record]]), logAges: new Map(), peers: new Map() });
    lab.runFor(100);
    expect(replica.rows.readDurable(rowKey).live).toHaveLength(left);
    replicator.close();
  });
});

it("clients need not avoid a node that is filled at a pace which an operator has bounded", () => {
  const lab = withRows(10);
  const { replica, replicator } = lab.node(2);
  replica.setDoubt(newDoubt("empty"));
  vi.spyOn(lab.view, "isNewcomer").mockImplementation((_partition, member) => member === 2);
  // A page of a row takes several seconds.
  Object.assign(lab.view.layout, { maxMbps: 0.002 });
  withKnobs({ "copy-page-entries": 1 }, () => {
    const clock = lab.node(1).replica.durableClock.copy();
    const rest = { isInDoubt: false, view: 1, orphans: undefined } as const;
    replicator.receive(1, { type: "clock", partition: 0, hlc: 1n, clock, ...rest });
    let [busy, looked] = [0, 0];
    for (; replica.clock.size === 0 && looked < 1_000; looked++) {
      lab.runFor(100);
      if (replicator.catchUp.isBusy) busy++;
    }
    expect(replica.clock.size).toBe(1);
    expect(looked).toBeGreaterThan(200);
    expect(busy / looked).toBeLessThan(1 / 2);
  });
});

const NO_REPORT = { partitions: 0, fullSyncs: 0, dotsTotal: 0, dotsDone: 0, rowsReceived: 0 };
const REFUSAL = { kind: "refused", reason: "not now" } as const;
const BELOW_FLOOR = { kind: "below-floor" } as const;

/** Node 1 catches up from members 2 and 3, whose pages the test makes up. Clocks are given as counters of `WRITER`. */
function receiving({ partitions = 1, catchUpBytesPerSecond = 2 ** 30, isEmpty = false } = {}) {
  const node = new ScriptedNode(alike(partitions, [1, 2, 3]));
  const events: string[] = [];
  const inDoubt = new Set<number>();
  const catchUp = new CatchUp(
    node.environment,
    { catchUpBytesPerSecond, catchUpPageBytes: 2 ** 18 },
    {
      isHealing: () => false,
      isInDoubt: (_partition, peer) => inDoubt.has(peer),
      adopted: (_replica, source, isAll) => events.push(`adopted ${isAll ? "all" : "a part"} of ${source}`),
      refused: (_replica, source) => events.push(`refused by ${source}`),
      ended: () => events.push("ended"),
    },
  );
  const latest = new Map<number, { readonly session: number; readonly peer: number }>();
  node.onSend = (peer, message) => {
    if (message.type === "catch-up-request")
      latest.set(message.partition, { session: message.session, peer });
  };
  if (isEmpty) for (const replica of node.replicas.values()) replica.setDoubt(newDoubt("empty"));
  const arrive = (body: CatchUpBody, partition = 0, hlc = 1n): void => {
    const { peer, session } = latest.get(partition) ?? { peer: 2, session: 0 };
    catchUp.receive(peer, { type: "catch-up-page", partition, session, hlc, body });
  };
  return {
    ...{ arrive, catchUp, events, inDoubt, latest, node },
    start: (source: number, counter: number, partition = 0): void => {
      catchUp.start(node.replica(partition), source, clockAt(counter));
      node.settle();
    },
    answer: (body: CatchUpBody, partition = 0): void => {
      arrive(body, partition);
      node.settle();
    },
    /** The requests since the last call. */
    asked: () =>
      node.take("catch-up-request").map(({ copy, to: peer, position, rows, target }) => ({
        ...{ peer, rows, copy },
        position: position.get(WRITER),
        target: target?.get(WRITER),
      })),
    stored: (): CatchUpRecord | undefined => {
      const bytes = node.environment.commit.readPending(catchUpKey(0));
      return bytes && openCatchUp(0, bytes);
    },
  };
}

/** The dots after `from` and up to `to`. Each wrote the row that has its counter as key. */
function logPage(from: number, to: number, target: number, value = "v"): CatchUpLogPage {
  const counters = Array.from({ length: to - from }, (_, at) => from + at + 1);
  return {
    kind: "log",
    ...{ target: clockAt(target), clock: clockAt(target), position: clockAt(to), isLast: to === target },
    entries: counters.map((counter) => ({
      actor: WRITER,
      counter,
      entry: deltaOf(0, `${counter}`, counter),
    })),
    rows: counters.map((counter) => shownRow(`${counter}`, counter, value)),
  };
}

/** A page of a full sync, with the counter of each row by its key. */
function rowPage(
  rows: Record<string, number>,
  upTo: string | undefined,
  floor: number,
  target: number,
): CatchUpRowPage {
  return {
    kind: "rows",
    ...{ target: clockAt(target), clock: clockAt(target), floor: clockAt(floor) },
    rows: Object.entries(rows).map(([key, counter]) => shownRow(key, counter)),
    upTo: upTo === undefined ? undefined : rowOf(upTo),
  };
}

function copyPage(entries: readonly StoredEntry[], isLast: boolean): CatchUpBody {
  return { kind: "copy", target: clockAt(2), floor: clockAt(1), entries: StoredEntries.of(entries), isLast };
}

/** The records of these rows, as the disk of a source has them. */
function recordsOf(keys: readonly string[]): StoredEntry[] {
  const source = new ScriptedNode([[1]]);
  source.write(0, keys);
  let records: StoredEntry[] = [];
  source.replica().snapshot((snapshot) =>
    snapshot.stored(
      { after: Buffer.from("r\0\0") },
      { entries: 100, bytes: 2 ** 20 },
      "chunks",
      (entries) => {
        records = [...entries];
      },
    ),
  );
  source.settle();
  return records;
}

/** Four of the ten dots of member 2 have come. */
function halfway() {
  const scene = receiving();
  scene.start(2, 10);
  scene.answer(logPage(0, 4, 10));
  scene.asked();
  return scene;
}

describe("a catch-up from the log", () => {
  it("asks for one page after the other, reports how far it is, and adopts the clock with the last page", () => {
    const { answer, asked, catchUp, events, node, start, stored } = receiving();
    start(2, 10);
    start(3, 10);
    expect(catchUp.report()).toEqual({ ...NO_REPORT, partitions: 1 });
    answer(logPage(0, 4, 10));
    expect(asked()).toEqual([
      { peer: 2, position: 0 },
      { peer: 2, position: 4, target: 10 },
    ]);
    expect(catchUp.report()).toEqual({
      ...NO_REPORT,
      partitions: 1,
      dotsTotal: 10,
      dotsDone: 4,
      rowsReceived: 4,
    });
    expect([
      stored()?.position.get(WRITER),
      node.replica().clock.size,
      catchUp.sessions.size,
      events,
    ]).toEqual([4, 0, 1, []]);
    answer(logPage(4, 10, 10));
    expect([stored(), node.replica().clock.get(WRITER), catchUp.report()]).toEqual([
      undefined,
      10,
      NO_REPORT,
    ]);
    expect([events, asked(), node.host.armedTimers]).toEqual([["adopted all of 2", "ended"], [], 0]);
    expect(node.counts).toEqual({ catch_up_sessions: 1, catch_up_rows: 10 });
  });

  it("merges the stamp of its source", () => {
    const { arrive, node } = halfway();
    const later = node.environment.hlc.next() + 1_000_000_000n;
    arrive(logPage(4, 5, 10), 0, later);
    node.settle();
    expect(node.environment.hlc.last).toBeGreaterThanOrEqual(later);
  });

  it("takes no page of another peer or of another session", () => {
    const { asked, catchUp, latest, node } = halfway();
    const session = latest.get(0)?.session ?? 0;
    const page = { type: "catch-up-page", partition: 0, hlc: 1n, body: logPage(4, 10, 10) } as const;
    catchUp.receive(3, { ...page, session });
    catchUp.receive(2, { ...page, session: session + 1 });
    node.settle();
    expect([node.present(0, ["5"]), asked(), catchUp.isRunning(0)]).toEqual([[], [], true]);
  });

  it("forgets how far it was when its source refuses", () => {
    const { answer, catchUp, events, node, stored } = halfway();
    answer(REFUSAL);
    expect([events, catchUp.report(), stored()]).toEqual([["refused by 2", "ended"], NO_REPORT, undefined]);
    expect(node.logged).toEqual([{ level: "debug", fields: { partition: 0, peer: 2 }, message: "not now" }]);
  });

  it("leaves nothing behind when the partition leaves the node, and makes room for another one", () => {
    const { catchUp, events, node } = halfway();
    catchUp.partitionLeft(0);
    catchUp.partitionLeft(0);
    expect([events, catchUp.report(), node.host.armedTimers]).toEqual([["ended"], NO_REPORT, 0]);
  });

  it("takes nothing more once the node has ended", () => {
    const { arrive, asked, catchUp, node, start } = receiving({ partitions: 2 });
    for (const partition of [0, 1]) start(2, 10, partition);
    asked();
    arrive(logPage(0, 4, 10));
    catchUp.close();
    node.settle();
    expect([node.present(0, ["1"]), asked(), catchUp.sessions.size, node.host.armedTimers]).toEqual([
      [],
      [],
      0,
      0,
    ]);
  });

  it.each([
    ["ends with the last of them", false],
    ["stops between two of them if its source is lost", true],
  ])("that joins a page in several batches %s", (_what, isLost) => {
    const { arrive, catchUp, events, node, start } = receiving();
    node.write(0, ["1", "2", "3"], "ours", actorOf(1, 7));
    start(2, 3);
    withKnobs({ "catch-up-replaced-bytes": 1 }, () => {
      arrive(logPage(0, 3, 3));
      node.world.time.runUntil(() => node.replica().rows.readPending(rowOf("1")).live.length > 1, 1_000);
      if (isLost) catchUp.peerDown(2);
      node.runFor(500);
    });
    expect(node.replica().clock.get(WRITER)).toBe(isLost ? 0 : 3);
    expect(events).toEqual(isLost ? [] : ["adopted all of 2", "ended"]);
  });
});

describe("a catch-up that loses its source", () => {
  it("is still reported, and goes on behind its last page with a source that has as much", () => {
    const { answer, asked, catchUp, events, node, start } = halfway();
    catchUp.peerDown(3);
    expect(catchUp.isRunning(0)).toBe(true);
    catchUp.peerDown(2);
    expect([catchUp.isRunning(0), catchUp.report().dotsDone, node.host.armedTimers]).toEqual([false, 4, 0]);
    start(3, 12);
    expect(asked()).toEqual([{ peer: 3, position: 4, target: 10 }]);
    answer(logPage(4, 10, 10));
    expect([events, catchUp.report()]).toEqual([["adopted a part of 3", "ended"], NO_REPORT]);
  });

  it.each(["before", "after"])("does not count for a doubt that began %s the loss", (when) => {
    const { answer, catchUp, events, start } = halfway();
    if (when === "before") catchUp.outdate(0);
    catchUp.peerDown(2);
    if (when === "after") catchUp.outdate(0);
    // The last clock of member 3 may be older than the doubt, too.
    start(3, 10);
    answer(logPage(4, 10, 10));
    start(3, 10);
    answer(logPage(10, 11, 11));
    expect(events).toEqual(["adopted a part of 3", "ended", "adopted all of 3", "ended"]);
  });

  it("begins anew with a source that has less", () => {
    const { asked, catchUp, start, stored } = halfway();
    catchUp.peerDown(2);
    start(3, 9);
    expect([asked(), stored()]).toEqual([[{ peer: 3, position: 0 }], undefined]);
  });

  it("is reported no more, and begins anew, if live writes have brought all that it was for", () => {
    const { asked, catchUp, node, start } = halfway();
    catchUp.peerDown(2);
    node.write(0, keysUpTo(10));
    expect(catchUp.report()).toEqual(NO_REPORT);
    start(3, 12);
    expect(asked()).toEqual([{ peer: 3, position: 10 }]);
  });

  it("is forgotten when the partition leaves the node", () => {
    const { catchUp } = halfway();
    catchUp.peerDown(2);
    catchUp.partitionLeft(0);
    expect(catchUp.report()).toEqual(NO_REPORT);
  });

  it("ends at once if the link does not take its request", () => {
    const { catchUp, node, start } = receiving();
    node.unlinked.add(2);
    start(2, 10);
    expect([catchUp.isRunning(0), catchUp.report(), node.host.armedTimers]).toEqual([false, NO_REPORT, 0]);
  });

  it("does not take a source for lost that sends the pages of other partitions meanwhile", () => {
    const { answer, catchUp, node, start } = receiving({ partitions: 2 });
    for (const partition of [0, 1]) start(2, 100, partition);
    for (let page = 0; page < 20; page++) {
      answer(logPage(page, page + 1, 100), 1);
      node.runFor(1_000);
    }
    expect([catchUp.isRunning(0), catchUp.isRunning(1)]).toEqual([true, true]);
    node.runFor(30_000);
    expect([catchUp.isRunning(0), catchUp.isRunning(1)]).toEqual([false, false]);
  });

  it("goes on after a restart, unless the clock has lost something that it had at the beginning", () => {
    const { asked, catchUp, node, start } = receiving({ partitions: 2 });
    for (const partition of [0, 1]) node.write(partition, keysUpTo(2 - partition));
    const record = {
      ...{ begin: clockAt(2), target: clockAt(10), position: clockAt(2), floor: clockAt(5) },
      ...{ rows: { after: rowOf("m") }, leftOut: undefined, isCopy: false },
    };
    catchUp.restore(new Map([0, 1, 2].map((partition) => [partition, record])));
    expect(catchUp.report()).toEqual({ ...NO_REPORT, partitions: 1, fullSyncs: 1, dotsTotal: 8 });
    const isSynced = (key: string, counter: number): boolean =>
      node.replica().rows.refusesRepair(rowOf(key), shownRow(key, counter));
    expect([isSynced("a", 5), isSynced("a", 6), isSynced("z", 5)]).toEqual([true, false, false]);
    for (const partition of [0, 1]) start(2, 10, partition);
    expect(asked()).toEqual([
      { peer: 2, position: 2, target: 10, rows: { after: rowOf("m") } },
      { peer: 2, position: 1 },
    ]);
  });
});

describe("a full sync", () => {
  function belowFloor(keys: readonly string[], value = "v") {
    const scene = receiving();
    scene.node.write(0, keys, value);
    scene.start(2, 20);
    scene.asked();
    scene.answer(BELOW_FLOOR);
    return scene;
  }

  it("removes the rows that its pages do not list, stretch by stretch, and goes on with the log above the floor", () => {
    const keys = ["a", "b", "c", "d", "e"];
    const { answer, asked, catchUp, node, stored } = belowFloor(keys);
    answer(rowPage({ b: 2 }, "c", 15, 20));
    expect(node.present(0, keys)).toEqual(["b", "d", "e"]);
    expect(catchUp.report()).toEqual({
      ...NO_REPORT,
      partitions: 1,
      fullSyncs: 1,
      dotsTotal: 15,
      rowsReceived: 1,
    });
    expect(stored()?.rows).toEqual({ after: rowOf("c") });
    answer(rowPage({ e: 5 }, undefined, 17, 20));
    expect(node.present(0, keys)).toEqual(["b", "e"]);
    expect(asked()).toEqual([
      { peer: 2, position: 5, rows: { after: undefined } },
      { peer: 2, position: 5, target: 20, rows: { after: rowOf("c") } },
      { peer: 2, position: 15, target: 20 },
    ]);
    expect(catchUp.report().fullSyncs).toBe(1);
    answer(logPage(15, 20, 20));
    const { clock, floor, rows } = node.replica();
    expect([clock.get(WRITER), floor.get(WRITER), rows.sync]).toEqual([20, 15, undefined]);
    expect(node.counts).toEqual({ catch_up_sessions: 1, full_syncs: 1, catch_up_rows: 7 });
  });

  it("that begins again takes the new target, and the higher floor", () => {
    const { answer, asked } = belowFloor([]);
    answer(rowPage({}, undefined, 15, 20));
    answer(BELOW_FLOOR);
    answer(rowPage({}, undefined, 25, 30));
    expect(asked().at(-1)).toEqual({ peer: 2, position: 25, target: 30 });
  });

  it.each([
    ["many", "v", { "catch-up-own-rows": 2 }],
    ["large", "v".repeat(150_000), {}],
  ])("removes %s rows in several batches", (_what, value, knobs) => {
    const keys = keysUpTo(5);
    const { arrive, asked, node } = belowFloor(keys, value);
    asked();
    withKnobs(knobs, () => {
      arrive(rowPage({}, undefined, 15, 20));
      node.world.time.runUntil(() => node.present(0, keys.slice(0, 1)).length === 0, 1_000);
      expect([node.present(0, keys).length > 0, asked()]).toEqual([true, []]);
      node.runFor(500);
    });
    expect([node.present(0, keys), asked()]).toEqual([[], [{ peer: 2, position: 15, target: 20 }]]);
  });

  it.each([
    ["its source is lost while it looks for its own rows", undefined],
    ["its own rows cannot be listed", new Error("the disk failed")],
  ])("removes nothing and stops if %s", (_what, error) => {
    const { answer, asked, catchUp, node } = belowFloor(["a"]);
    asked();
    node.replica().rows.scan = (_after, _limit, _view, done) => {
      if (error === undefined) catchUp.peerDown(2);
      done(error, [rowOf("a")]);
    };
    answer(rowPage({}, undefined, 15, 20));
    expect([node.present(0, ["a"]), asked(), catchUp.isRunning(0)]).toEqual([["a"], [], false]);
  });
});

describe("a replica that has nothing", () => {
  const COPY = { peer: 2, position: 0, copy: { after: undefined } };

  it("copies the records of its source page by page, and takes over its clock and floor", () => {
    const { answer, asked, catchUp, events, node, start, stored } = receiving({ isEmpty: true });
    const records = recordsOf(["a", "b"]);
    node.features.set(2, FEATURES.copies);
    expect(catchUp.awaitsFirstCatchUp(node.replica())).toBe(true);
    start(2, 2);
    expect([catchUp.awaitsFirstCatchUp(node.replica()), stored()?.isCopy]).toEqual([false, true]);
    answer(copyPage(records.slice(0, 1), false));
    expect(asked()).toEqual([COPY, { ...COPY, target: 2, copy: { after: records[0]?.[0] } }]);
    expect(catchUp.report()).toMatchObject({ partitions: 1, fullSyncs: 1, rowsReceived: 1 });
    answer(copyPage(records.slice(1), true));
    const { clock, floor } = node.replica();
    expect([node.present(0, ["a", "b"]), clock.get(WRITER), floor.get(WRITER)]).toEqual([["a", "b"], 2, 1]);
    expect([events, stored(), catchUp.isRunning(0)]).toEqual([
      ["adopted all of 2", "ended"],
      undefined,
      false,
    ]);
    expect(node.counts).toEqual({ catch_up_sessions: 1, full_syncs: 1, catch_up_rows: 2 });
  });

  type Scene = ReturnType<typeof receiving>;
  it.each<[string, (scene: Scene) => unknown]>([
    ["its source is too old for copies", ({ node }) => node.features.set(2, FEATURES.copies - 1)],
    ["its source is in doubt", ({ inDoubt }) => inDoubt.add(2)],
    [
      "it may coordinate writes",
      ({ node }) => node.replica().setDoubt({ ...newDoubt("empty"), settled: [2, 3] }),
    ],
    [
      "its store went back instead of being new",
      ({ node }) => node.replica().setDoubt(newDoubt("regressed")),
    ],
  ])("asks for the log instead of a copy if %s", (_why, prepare) => {
    const scene = receiving({ isEmpty: true });
    prepare(scene);
    scene.start(2, 2);
    expect(scene.asked()).toEqual([{ peer: 2, position: 0 }]);
  });

  /** A copy has brought the row "a", and was refused then. */
  function interrupted(): Scene {
    const scene = receiving({ isEmpty: true });
    scene.start(2, 2);
    scene.answer(copyPage(recordsOf(["a"]), false));
    scene.answer(REFUSAL);
    scene.asked();
    return scene;
  }

  it("keeps the rows of a copy that is refused, needs no log meanwhile, and offers them to the next source", () => {
    const { asked, catchUp, events, node, start, stored } = interrupted();
    expect([stored()?.isCopy, catchUp.awaitsFirstCatchUp(node.replica()), events]).toEqual([
      true,
      true,
      ["refused by 2", "ended", "ended"],
    ]);
    start(3, 2);
    const records = recordsOf(["a"]);
    const offer = { upTo: records[0]?.[0], digests: records.map(entryDigest) };
    expect(asked()).toEqual([{ ...COPY, peer: 3, copy: { offer } }]);
  });

  it.each<[string, (scene: Scene) => unknown, object]>([
    ["is too old to compare them", ({ node }) => node.features.set(2, FEATURES.leftovers - 1), COPY],
    ["is in doubt", ({ inDoubt }) => inDoubt.add(2), { peer: 2, position: 0 }],
  ])("discards these rows before it asks a source that %s", (_why, prepare, request) => {
    const scene = interrupted();
    prepare(scene);
    scene.start(2, 2);
    expect([scene.asked(), scene.node.present(0, ["a"]), scene.stored()]).toEqual([[], [], undefined]);
    scene.start(2, 2);
    expect(scene.asked()).toEqual([request]);
  });

  it("counts no copy that got further, until leftovers were discarded", () => {
    const { answer, catchUp, node, start, stored } = interrupted();
    expect(stored()?.tries).toBe(0);
    catchUp.discardLeftovers(node.replica());
    node.settle();
    start(2, 2);
    answer(copyPage(recordsOf(["a"]), false));
    expect(stored()?.tries).toBe(1);
  });

  it("discards the leftovers after two copies that got no further", () => {
    const { answer, node, start } = interrupted();
    const left = [1, 2].map(() => {
      start(2, 2);
      answer(REFUSAL);
      return node.present(0, ["a"]);
    });
    expect(left).toEqual([["a"], []]);
  });

  it("asks for the log after two copies that did not end, until the partition has left and come back", () => {
    const { answer, asked, catchUp, start } = receiving({ isEmpty: true });
    for (let tries = 0; tries < 2; tries++) {
      start(2, 2);
      answer(REFUSAL);
    }
    start(2, 2);
    catchUp.partitionLeft(0);
    start(2, 2);
    expect(asked()).toEqual([COPY, COPY, { peer: 2, position: 0 }, COPY]);
  });

  it("counts the copies that restarts have interrupted", () => {
    let record: CatchUpRecord | undefined;
    const requests = [1, 2, 3].flatMap(() => {
      const { asked, catchUp, node, start, stored } = receiving({ isEmpty: true });
      catchUp.restore(new Map(record === undefined ? [] : [[0, record]]));
      node.settle();
      start(2, 2);
      record = stored();
      return asked();
    });
    expect(requests).toEqual([COPY, COPY, { peer: 2, position: 0 }]);
  });

  it("takes no page of a copy that it did not ask for", () => {
    const { answer, catchUp, node } = halfway();
    answer(copyPage(recordsOf(["a"]), true));
    expect([node.present(0, ["a"]), node.replica().clock.size, catchUp.isRunning(0)]).toEqual([[], 0, false]);
  });

  it("does not await its first catch-up while one waits for another source", () => {
    const { catchUp, node } = halfway();
    catchUp.peerDown(2);
    node.replica().setDoubt(newDoubt("empty"));
    expect(catchUp.awaitsFirstCatchUp(node.replica())).toBe(false);
  });

  it.each([
    ["a page for it", true, copyPage([], false), true],
    ["a refusal", true, REFUSAL, false],
    ["a page for a replica that serves", false, logPage(0, 1, 2), false],
  ])("makes the node count as filling for a while, or not, after %s", (_what, isEmpty, body, isFilling) => {
    const { answer, catchUp, node, start } = receiving({ isEmpty });
    start(2, 2);
    expect(catchUp.isFilling).toBe(false);
    answer(body);
    node.runFor(2_000);
    expect(catchUp.isFilling).toBe(isFilling);
    node.runFor(10_000);
    expect(catchUp.isFilling).toBe(false);
  });

  it("shares few sessions with others that move here at a bounded pace, and leaves the rest to those that do not", () => {
    const { catchUp, node, start } = receiving({ partitions: 20, isEmpty: true });
    const moves = Array.from({ length: 10 }, (_, at) => ({
      partition: 10 + at,
      replicas: [1, 2, 3],
      step: "copy" as const,
      since: 1,
    }));
    node.place([...alike(10, [1, 2, 3]), ...alike(10, [2, 3])], { moves, maxMbps: 100 });
    const running = (from: number, count: number): number => {
      const partitions = Array.from({ length: count }, (_, at) => from + at);
      for (const partition of partitions) start(2, 2, partition);
      return partitions.filter((partition) => catchUp.isRunning(partition)).length;
    };
    const [before, bounded, after] = [running(0, 5), running(10, 10), running(5, 5)];
    expect([before, after]).toEqual([5, 5]);
    expect(bounded).toBeGreaterThan(1);
    expect(bounded).toBeLessThan(10);
  });
});

describe("a node counts as busy with catch-ups", () => {
  it.each([
    ["not for the only page of one partition", 1, logPage(0, 2, 2), false],
    ["for a page of the log that others follow", 1, logPage(0, 1, 2), true],
    ["for a page of a full sync", 1, rowPage({}, undefined, 1, 2), true],
    ["for any page while many partitions catch up", 10, logPage(0, 2, 2), true],
  ])("%s", (_when, partitions, body, isBusy) => {
    const { answer, catchUp, node, start } = receiving({ partitions });
    for (const partition of node.replicas.keys()) start(2, 2, partition);
    answer(body);
    expect(catchUp.isBusy).toBe(isBusy);
    node.runFor(3_000);
    expect(catchUp.isBusy).toBe(false);
  });

  it("and as filling, for as long as the next page waits for the budget of bytes", () => {
    const { answer, asked, catchUp, inDoubt, node, start } = receiving({
      catchUpBytesPerSecond: 1_000,
      isEmpty: true,
    });
    inDoubt.add(2);
    start(2, 2);
    asked();
    answer(logPage(0, 1, 2, "v".repeat(10_000)));
    node.runFor(8_000);
    expect([asked(), catchUp.isBusy, catchUp.isFilling]).toEqual([[], true, true]);
    node.runFor(3_000);
    expect(asked()).toEqual([{ peer: 2, position: 1, target: 2 }]);
  });
});

it("no catch-up begins while too much waits for the disk", () => {
  const { asked, node, start } = receiving();
  vi.spyOn(node.environment.commit, "isBehind", "get").mockReturnValue(true);
  start(2, 2);
  expect(asked()).toEqual([]);
});

describe("a row that a page brings", () => {
  it("remembers what its source knew until the clock has adopted that", () => {
    const { answer, node } = halfway();
    const { rows } = node.replica();
    expect(rows.readPending(rowOf("1")).ahead.covers(WRITER, 10)).toBe(true);
    const written = vi.spyOn(rows, "write");
    answer(logPage(4, 10, 10));
    expect(written.mock.calls.map(([, , after]) => after.ahead.isEmpty)).toEqual(Array(6).fill(true));
  });

  it("replaces the writes that its source knows beyond its clock", () => {
    const { answer, node, start } = receiving();
    const { actor } = node.environment;
    node.write(0, ["1"], "ours", actor);
    start(2, 1);
    answer({
      ...logPage(0, 1, 1),
      rows: [{ ...shownRow("1", 1), ahead: Context.ofDots([{ actor, counter: 1 }]) }],
    });
    expect(node.replica().rows.readPending(rowOf("1")).live).toMatchObject([{ actor: WRITER }]);
  });
});

it("a catch-up that went on with another source is forgotten when that one refuses", () => {
  const { answer, catchUp, start } = halfway();
  catchUp.peerDown(2);
  start(3, 10);
  answer(REFUSAL);
  expect(catchUp.report()).toEqual(NO_REPORT);
});

it("beside live writes a catch-up takes a part of its budget, and more of it while it comes no nearer", () => {
  const pauseMs = (isLive: boolean, roundsInVain: number): number => {
    const { answer, asked, catchUp, node, start } = receiving({ catchUpBytesPerSecond: 10_000 });
    start(2, 1_000);
    answer(logPage(0, 1, 1_000));
    for (let round = 0; round < roundsInVain; round++) catchUp.noteMissing(1_000);
    if (isLive) node.environment.counters.add("deltas_received");
    asked();
    const beginMs = node.world.time.nowMs;
    answer(logPage(1, 2, 1_000, "v".repeat(10_000)));
    node.world.time.runUntil(() => node.sent.length > 0, 60_000);
    return node.world.time.nowMs - beginMs;
  };
  const [aloneMs, besideMs, behindMs] = [pauseMs(false, 0), pauseMs(true, 0), pauseMs(true, 10)];
  expect(besideMs).toBeGreaterThan(aloneMs * 2);
  expect(behindMs).toBeLessThan(besideMs / 2);
});

it.each(["its peer stays away", "the node ends"])("a copy that the node serves is closed when %s", (when) => {
  const { catchUp, node } = receiving();
  node.write(0, ["a"]);
  const rest = { target: undefined, position: clockAt(0), rows: undefined, copy: { after: undefined } };
  catchUp.serve(2, { type: "catch-up-request", partition: 0, session: 1, ...rest });
  node.settle();
  expect([catchUp.isServing(2), catchUp.isServing(3), node.host.armedTimers]).toEqual([true, false, 1]);
  if (when === "the node ends") catchUp.close();
  else {
    catchUp.peerDown(2);
    node.runFor(121_000);
  }
  expect(node.host.armedTimers).toBe(0);
});

it("a vote does not undo a delete that a full sync has passed, if the source has forgotten its actor", () => {
  const { answer, catchUp, node } = receiving();
  const replica = node.replica();
  node.write(0, ["a"]);
  node.lose(0, ["a"]);
  const done = vi.fn();
  const theirs = shownRow("a", 1).live;
  new DamageVotes(node.environment).hold({ replica, rowKey: rowOf("a"), peer: 3, theirs, done });
  // Member 2 shows that the stores of the others went back, to a time before the delete.
  replica.setDoubt(newDoubt("regressed"));
  const closed = new VersionVector();
  closed.close(2, INCARNATION);
  catchUp.start(replica, 2, closed);
  answer(BELOW_FLOOR);
  answer({ kind: "rows", target: closed, clock: closed, floor: closed, rows: [], upTo: rowOf("b") });
  node.environment.calls.peerDown(2);
  expect([done.mock.calls, node.present(0, ["a"])]).toEqual([[[false]], []]);
});
