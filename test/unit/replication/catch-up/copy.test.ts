/** A replica that has nothing takes over the stored records of another one. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey, FEATURE_LEVEL, FEATURES, type Message } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { PartitionSnapshot } from "../../../../src/replica/partition-snapshot.js";
import type { Operation } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { rowStoreKey } from "../../../../src/storage/index.js";
import { Lab } from "../lab.js";

const ONE = { consistency: { level: "ONE" } } as const;
const NONE = Buffer.alloc(0);

function put(key: string, value: string, ttlMs?: number): Operation {
  const address = { type: DataType.register, bucket: "b", key: Buffer.from(key) };
  return {
    kind: "put",
    address,
    value: { data: Buffer.from(value), encoding: 0 },
    context: NONE,
    condition: undefined,
    ttlMs,
  };
}

function remove(key: string): Operation {
  return {
    kind: "delete",
    address: { type: DataType.register, bucket: "b", key: Buffer.from(key) },
    context: NONE,
  };
}

/** Node 3 is empty and lacks what the others hold. */
function withEmptyNode(): Lab {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, _from, to) => to === 3;
  for (let row = 0; row < 6; row++) lab.execute(1, put(`k${row}`, "v"), { ...ONE, requestId: idOf(row) });
  lab.execute(1, put("k1", "w"), ONE);
  lab.execute(1, put("brief", "v", 60_000), ONE);
  lab.execute(2, remove("k2"), ONE);
  lab.runFor(100);
  lab.node(3).replica.setDoubt(newDoubt("empty"));
  lab.runFor(100);
  lab.loses = () => false;
  return lab;
}

function idOf(row: number): string {
  return String(row).padStart(32, "0");
}

/** Node 3 hears how much another one holds. */
function tellClock(lab: Lab, from: number): void {
  const clock = lab.node(from).replica.durableClock.copy();
  const rest = { isInDoubt: false, view: 1, orphans: undefined } as const;
  lab.node(3).replicator.receive(from, { type: "clock", partition: 0, hlc: 1n, clock, ...rest });
}

function pagesOf(lab: Lab, from: number): string[] {
  return lab
    .node(from)
    .sent.flatMap(({ message }) => (message.type === "catch-up-page" ? [message.body.kind] : []));
}

function expectSame(lab: Lab, as = 1): void {
  const [source, copy] = [lab.node(as).replica, lab.node(3).replica];
  expect(copy.clock.entries()).toEqual(source.clock.entries());
  expect(copy.sketch.check).toBe(source.sketch.check);
  expect(copy.rows.isCopying).toBe(false);
  for (let row = 0; row < 6; row++) {
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from(`k${row}`));
    expect(copy.rows.readDurable(rowKey)).toEqual(source.rows.readDurable(rowKey));
    expect(copy.findRequest(idOf(row))).toEqual(source.findRequest(idOf(row)));
  }
  expect(copy.tombstones.mayExist).toBe(true);
}

function expirationsOf(lab: Lab, at: number): number {
  let found = -1;
  lab.node(at).replica.rows.expirations.count(undefined, 10, (_error, count) => {
    found = count;
  });
  lab.runFor(100);
  return found;
}

/** Node 3 copies from node 1, and has its first row. The rows come last. */
function beginRows(lab: Lab): void {
  tellClock(lab, 1);
  lab.world.time.runUntil(() => lab.node(3).environment.counters.get("catch_up_rows") > 0, 5_000);
}

/** Node 3 has got each of the seven rows once, by the copy that it began first. */
function expectOneCopy(lab: Lab): void {
  const { counters } = lab.node(3).environment;
  expect([counters.get("catch_up_sessions"), counters.get("catch_up_rows")]).toEqual([1, 7]);
  expectSame(lab);
}

describe("a copy of a partition", () => {
  it.each([
    ["of this version", FEATURE_LEVEL, 3],
    ["that takes the log entry by entry", FEATURES.journals, 5],
    ["that needs an index of the request ids, too", FEATURES.copies, 6],
  ])("brings rows, log, request ids and what follows from them to a node %s", (_name, features, pages) => {
    const lab = withEmptyNode();
    vi.spyOn(lab.node(1).environment.liveness, "featuresOf").mockReturnValue(features);
    withKnobs({ "copy-page-entries": 3 }, () => {
      tellClock(lab, 1);
      lab.runFor(1_000);
    });
    expect(pagesOf(lab, 1).length).toBeGreaterThan(pages);
    expect(new Set(pagesOf(lab, 1))).toEqual(new Set(["copy"]));
    expectSame(lab);
    expect(expirationsOf(lab, 3)).toBe(1);
  });

  it("ends, too, when its last page finds no room on the link at first", () => {
    const lab = withEmptyNode();
    const { links } = lab.node(1).environment;
    const answer = links.answer.bind(links);
    let dropped = 0;
    vi.spyOn(links, "answer").mockImplementation((peer, generation, reply) => {
      const isLast = reply.type === "catch-up-page" && "isLast" in reply.body && reply.body.isLast;
      return isLast && dropped++ === 0 ? false : answer(peer, generation, reply);
    });
    tellClock(lab, 1);
    lab.runFor(1_000);
    expect(dropped).toBe(2);
    expect(new Set(pagesOf(lab, 1))).toEqual(new Set(["copy"]));
    expectSame(lab);
  });

  it("is of one moment, and what is written meanwhile comes afterwards", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1 }, () => {
      tellClock(lab, 1);
      lab.runFor(60);
      expect(lab.node(3).replica.rows.isCopying).toBe(true);
      lab.execute(1, put("k0", "later"), ONE);
      lab.execute(2, put("k5", "later"), ONE);
      lab.runFor(2_000);
    });
    tellClock(lab, 1);
    lab.runFor(1_000);
    expectSame(lab);
  });

  it.each([
    ["first", "k0"],
    ["last", "k5"],
  ])("and a live write to its %s row do not write over each other", (_, key) => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (_message, _from, to) => to === 3;
    for (let row = 0; row < 6; row++) lab.execute(1, put(`k${row}`, "v"), ONE);
    lab.runFor(100);
    lab.node(3).replica.setDoubt(newDoubt("empty"));
    lab.runFor(100);
    lab.loses = () => false;
    withKnobs({ "copy-page-entries": 1 }, () => {
      tellClock(lab, 1);
      lab.runFor(60);
      expect(lab.node(3).replica.rows.isCopying).toBe(true);
      // The first write of its actor has no predecessor that node 3 could wait for.
      lab.execute(2, put(key, "later"), ONE);
      lab.runFor(2_000);
    });
    tellClock(lab, 2);
    lab.runFor(1_000);
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from(key));
    const shown = [2, 3].map((at) => lab.node(at).replica.rows.readDurable(rowKey).live);
    expect(shown[1]).toEqual(shown[0]);
  });

  it.each([
    [
      "is still made if the first write of a node comes while the replica waits for its turn",
      FEATURE_LEVEL,
      "copy",
    ],
    ["that no peer can serve keeps no such write from being applied", FEATURES.copies - 1, "log"],
  ])("%s", (_name, features, kind) => {
    const lab = new Lab({ eu: 3 });
    vi.spyOn(lab.node(3).environment.liveness, "featuresOf").mockReturnValue(features);
    lab.loses = (_message, _from, to) => to === 3;
    for (let row = 0; row < 6; row++) lab.execute(1, put(`k${row}`, "v"), ONE);
    lab.runFor(100);
    const { replica, replicator } = lab.node(3);
    replica.setDoubt(newDoubt("empty"));
    lab.runFor(100);
    lab.loses = () => false;
    const isFull = vi.spyOn(replicator.catchUp, "isFullFor").mockReturnValue(true);
    tellClock(lab, 1);
    lab.execute(2, put("k0", "later"), ONE);
    lab.runFor(100);
    expect(replica.clock.size).toBe(kind === "copy" ? 0 : 1);
    isFull.mockRestore();
    tellClock(lab, 1);
    lab.runFor(1_000);
    expect(new Set(pagesOf(lab, 1))).toEqual(new Set([kind]));
    expect(replica.clock.entries()).toEqual(lab.node(1).replica.clock.entries());
  });

  it.each([0, 1, 2, 3, 4, 5, 7, 10])(
    "goes on where it was if its link breaks, %i ms after the first row",
    (afterMs) => {
      const lab = withEmptyNode();
      withKnobs({ "copy-page-entries": 1 }, () => {
        beginRows(lab);
        lab.runFor(afterMs);
        lab.loses = (_message, from, to) => from === 3 || to === 3;
        lab.breakLink(3, 1);
        lab.runFor(400);
        expect(lab.node(3).replica.rows.isCopying).toBe(true);
        lab.loses = () => false;
        lab.runFor(7_000);
      });
      expectOneCopy(lab);
    },
  );

  it("takes a page once that comes late, and again for the repeated request", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1 }, () => {
      beginRows(lab);
      const late: Message[] = [];
      lab.loses = (message) =>
        message.type === "catch-up-page" && late.length === 0 && late.push(message) > 0;
      const { environment, replicator } = lab.node(3);
      const rows = environment.counters.get("catch_up_rows");
      lab.world.time.runUntil(() => environment.counters.get("catch_up_rows") > rows + 1, 10_000);
      expect(late).toHaveLength(1);
      // It arrives while the next page is stored, and while the one after that is awaited.
      for (let ms = 0; ms < 20; ms++) {
        for (const message of late) replicator.receive(1, message);
        lab.runFor(1);
      }
      lab.runFor(1_000);
    });
    expectOneCopy(lab);
  });

  it("is given up if the disk of its source gets nearly full, and not if that was so before", () => {
    const lab = withEmptyNode();
    lab.node(2).replicator.setDiskLow(true);
    withKnobs({ "copy-page-entries": 1 }, () => {
      beginRows(lab);
      lab.node(1).replicator.setDiskLow(true);
      lab.runFor(10_000);
      tellClock(lab, 2);
      lab.world.time.runUntil(() => pagesOf(lab, 2).length >= 2, 10_000);
      lab.node(2).replicator.setDiskLow(true);
      lab.runFor(10_000);
    });
    expect([pagesOf(lab, 1).at(-1), new Set(pagesOf(lab, 2))]).toEqual(["refused", new Set(["copy"])]);
    expectSame(lab, 2);
  });

  it("is given up at once if that disk gets nearly full while a page is read", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1 }, () => {
      beginRows(lab);
      const read = vi.spyOn(PartitionSnapshot.prototype, "stored");
      lab.world.time.runUntil(() => read.mock.calls.length > 0, 1_000);
      read.mockRestore();
      lab.node(1).replicator.setDiskLow(true);
      lab.runFor(1_000);
    });
    expect([pagesOf(lab, 1).at(-1), lab.node(3).replicator.catchUp.isRunning(0)]).toEqual(["refused", false]);
  });

  it("keeps its snapshot through a new layout, unless the receiver is no replica in that", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1 }, () => beginRows(lab));
    const { environment, replicator } = lab.node(1);
    const closed = vi.spyOn(PartitionSnapshot.prototype, "close");
    onTestFinished(() => closed.mockRestore());
    replicator.layoutChanged({ left: [], opened: [] });
    expect(closed).not.toHaveBeenCalled();
    const isReplica = vi.spyOn(environment.view, "isReplica").mockImplementation((_, member) => member !== 3);
    onTestFinished(() => isReplica.mockRestore());
    replicator.layoutChanged({ left: [], opened: [] });
    expect(closed).toHaveBeenCalledOnce();
  });

  it("is given up at once if its source has no snapshot any more", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1 }, () => {
      beginRows(lab);
      // A source keeps one snapshot for each peer and partition.
      const another = {
        partition: 0,
        session: 99,
        target: undefined,
        position: new VersionVector(),
        rows: undefined,
      };
      lab
        .node(1)
        .replicator.catchUp.serve(3, { type: "catch-up-request", ...another, copy: { after: undefined } });
      lab.runFor(1);
      lab.breakLink(3, 1);
      lab.runFor(1_000);
    });
    const { replica, replicator } = lab.node(3);
    expect([replicator.catchUp.isRunning(0), replica.clock.size]).toEqual([false, 0]);
  });

  /** Node 3 has lost node 1 after four of seven rows. */
  function loseSource(lab: Lab): void {
    tellClock(lab, 1);
    lab.world.time.runUntil(() => lab.node(3).environment.counters.get("catch_up_rows") === 4, 5_000);
    lab.loses = (_message, from, to) => from === 1 || to === 1;
    lab.breakLink(3, 1);
    lab.runFor(12_000);
  }

  function countsOf(lab: Lab): number[] {
    const names = ["catch_up_sessions", "catch_up_rows", "catch_up_rows_kept"] as const;
    return names.map((name) => lab.node(3).environment.counters.get(name));
  }

  it("that loses its source gets only the rest from another one, and what has changed since", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1 }, () => {
      loseSource(lab);
      lab.execute(2, put("k0", "later"), ONE);
      lab.runFor(100);
      tellClock(lab, 2);
      lab.world.time.runUntil(() => countsOf(lab)[2] === 3, 2_000);
      expect(lab.node(3).replicator.catchUp.report().rowsReceived).toBe(4);
      lab.runFor(2_000);
    });
    expect(countsOf(lab)).toEqual([2, 8, 3]);
    expectSame(lab, 2);
    expect(expirationsOf(lab, 3)).toBe(1);
  });

  it("takes a comparison of leftovers once that comes late, and again for the repeated request", () => {
    const lab = withEmptyNode();
    withKnobs({ "copy-page-entries": 1, "copy-offer-rows": 1 }, () => {
      loseSource(lab);
      const late: Message[] = [];
      lab.loses = (message) =>
        message.type === "catch-up-page" &&
        "compared" in message.body &&
        late.length === 0 &&
        late.push(message) > 0;
      tellClock(lab, 2);
      lab.world.time.runUntil(() => countsOf(lab)[2] === 1, 20_000);
      expect(late).toHaveLength(1);
      for (let ms = 0; ms < 40; ms++) {
        for (const message of late) lab.node(3).replicator.receive(2, message);
        lab.runFor(1);
      }
      lab.runFor(1_000);
    });
    expect(countsOf(lab)).toEqual([2, 7, 4]);
    expectSame(lab, 2);
  });

  it("does not take the place of a catch-up that was interrupted before its first row", () => {
    const lab = new Lab({ eu: 3 });
    const { environment, replica } = lab.node(3);
    lab.loses = (_message, _from, to) => to === 3;
    for (const value of ["v", "w"]) lab.execute(1, put("k", value), ONE);
    replica.setDoubt(newDoubt("empty"));
    lab.runFor(100);
    // A source of an earlier version sends the first dot. The row comes with the second one.
    const features = vi.spyOn(environment.liveness, "featuresOf").mockReturnValue(FEATURES.copies - 1);
    lab.loses = (_message, from) => from === 2 && pagesOf(lab, 2).length > 1;
    withKnobs({ "catch-up-page-pointers": 1 }, () => {
      tellClock(lab, 2);
      lab.runFor(11_000);
    });
    expect([pagesOf(lab, 2), environment.counters.get("catch_up_rows")]).toEqual([["log", "log"], 0]);
    features.mockRestore();
    lab.loses = (_message, _from, to) => to === 3;
    lab.execute(1, put("later", "v"), ONE);
    lab.runFor(100);
    lab.loses = () => false;
    tellClock(lab, 1);
    lab.runFor(1_000);
    expect(new Set(pagesOf(lab, 1))).toEqual(new Set(["log"]));
    const source = lab.node(1).replica;
    expect([replica.clock.entries(), replica.sketch.check]).toEqual([
      source.clock.entries(),
      source.sketch.check,
    ]);
  });

  it("that was given up before it began leaves the next replica of the partition alone", () => {
    const lab = withEmptyNode();
    const { environment, replica, replicator } = lab.node(3);
    tellClock(lab, 1);
    // The store still looks for rows.
    replicator.catchUp.partitionLeft(0);
    replica.giveUp();
    vi.spyOn(environment, "replica").mockReturnValue(undefined);
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k0"));
    lab.runFor(1);
    environment.commit.put(rowStoreKey(0, rowKey), lab.node(1).replica.rows.durableRecord(rowKey));
    lab.runFor(1_000);
    expect(replica.rows.readDurable(rowKey).live).toHaveLength(1);
  });

  it("that may not go on asks for nothing before what it began is discarded", () => {
    const lab = withEmptyNode();
    const { replica, sent } = lab.node(3);
    tellClock(lab, 1);
    // The source has fallen into doubt while the store looks for rows.
    const clock = lab.node(1).replica.durableClock.copy();
    const inDoubt = { isInDoubt: true, view: 1, orphans: undefined } as const;
    lab.node(3).replicator.receive(1, { type: "clock", partition: 0, hlc: 1n, clock, ...inDoubt });
    lab.world.time.runUntil(() => !replica.rows.isCopying, 1_000);
    expect(sent.filter(({ message }) => message.type === "catch-up-request")).toEqual([]);
    tellClock(lab, 2);
    lab.runFor(1_000);
    expectSame(lab, 2);
  });

  it("brings what the source can read of its log, and lacks the rest", () => {
    withKnobs({ "log-chunk-entries": 2 }, () => {
      const lab = withEmptyNode();
      for (let row = 6; row < 8; row++) lab.execute(1, put(`k${row}`, "v"), { ...ONE, requestId: idOf(row) });
      lab.runFor(100);
      const { disk } = lab.node(1).host;
      const isChunk = (key: Buffer): boolean => key.toString("latin1", 0, 1) === "k";
      const chunks = disk.snapshot().bytes.range("k", "l", 10, false);
      expect(chunks.length).toBeGreaterThan(1);
      disk.flipBit((key) => isChunk(key) && key.toString("latin1") === chunks.at(-1));
      tellClock(lab, 1);
      lab.runFor(1_000);
      expect(new Set(pagesOf(lab, 1))).toEqual(new Set(["copy"]));
      const { replica } = lab.node(3);
      const lacking = [0, 1, 2, 3, 4, 5, 6, 7].filter((row) => replica.findRequest(idOf(row)) === undefined);
      expect(lacking).toEqual([6]);
      expect(replica.clock.entries()).toEqual(lab.node(1).replica.clock.entries());
    });
  });

  it("does not take over a damaged record", () => {
    const lab = withEmptyNode();
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k3"));
    lab.node(1).host.disk.flipBit((key) => key.toString("latin1") === rowStoreKey(0, rowKey));
    tellClock(lab, 1);
    lab.runFor(1_000);
    expect(lab.node(3).replica.clock.size).toBe(0);
    tellClock(lab, 2);
    lab.runFor(1_000);
    expectSame(lab, 2);
  });
});
