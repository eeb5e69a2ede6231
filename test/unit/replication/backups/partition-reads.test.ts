/** When a node reads a partition for a backup, what it waits for, and what it sends. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { decodeRowKey, encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { PartitionSnapshot } from "../../../../src/replica/partition-snapshot.js";
import { PartitionReads } from "../../../../src/replication/backups/partition-reads.js";
import type {
  Failure,
  PartitionPage,
  PartitionReadHandle,
  PartitionReadPlan,
} from "../../../../src/replication/index.js";
import { failure } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { GroupCommit, rowStoreKey } from "../../../../src/storage/index.js";
import { Lab } from "../lab.js";
import { leftAt, sentBy } from "../lab-steps.js";

const NONE = Buffer.alloc(0);
const ALL: PartitionReadPlan = { partition: 0, since: undefined, bucket: undefined, prefix: NONE };

function put(lab: Lab, at: number, key: string, value: string): void {
  const address = { type: DataType.register, bucket: "b", key: Buffer.from(key) };
  const stored = { data: Buffer.from(value), encoding: 0 } as const;
  const operation = { kind: "put", address, value: stored, context: NONE, condition: undefined } as const;
  expect(lab.execute(at, operation, { consistency: { level: "ONE" } }).kind).toBe("written");
}

function remove(lab: Lab, at: number, key: string): void {
  const address = { type: DataType.register, bucket: "b", key: Buffer.from(key) };
  expect(lab.execute(at, { kind: "delete", address, context: NONE }).kind).toBe("written");
}

function begin(lab: Lab, at: number, plan = ALL): { read?: PartitionReadHandle | Failure } {
  const begun: { read?: PartitionReadHandle | Failure } = {};
  lab.node(at).replicator.partitionReads.begin(plan, (read) => {
    begun.read = read;
  });
  return begun;
}

function open(lab: Lab, at: number, plan = ALL): PartitionReadHandle {
  const begun = begin(lab, at, plan);
  lab.world.time.runUntil(() => begun.read !== undefined, 10_000);
  if (begun.read === undefined || "kind" in begun.read) throw new Error(JSON.stringify(begun.read));
  return begun.read;
}

function refusal(lab: Lab, at: number, plan = ALL): string {
  const begun = begin(lab, at, plan);
  lab.world.time.runUntil(() => begun.read !== undefined, 10_000);
  return begun.read !== undefined && "kind" in begun.read ? begun.read.reason : "none";
}

function next(lab: Lab, read: PartitionReadHandle): PartitionPage | Failure {
  let page: PartitionPage | Failure | undefined;
  read.next((answer) => {
    page = answer;
  });
  lab.world.time.runUntil(() => page !== undefined, 1_000);
  if (page === undefined) throw new Error("no page came");
  return page;
}

/** All rows as `key=value`, a deleted one without its value. */
function rowsOf(lab: Lab, read: PartitionReadHandle): string[] {
  const shown: string[] = [];
  for (;;) {
    const page = next(lab, read);
    if (page.kind === "failed") throw new Error(page.message);
    for (const { isDeleted, reading, rowKey } of page.rows) {
      const value = reading.kind === "values" ? reading.values[0]?.data.toString() : reading.kind;
      shown.push(`${decodeRowKey(rowKey).key}${isDeleted ? "" : `=${value}`}`);
    }
    if (!page.isLast) continue;
    read.close();
    return shown;
  }
}

describe("a read of a partition", () => {
  it("shows one moment, whatever is written while it is sent", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    put(lab, 1, "b", "1");
    const read = open(lab, 1);
    put(lab, 1, "a", "2");
    remove(lab, 1, "b");
    put(lab, 1, "c", "2");
    expect(rowsOf(lab, read)).toEqual(["a=1", "b=1"]);
    expect(read.isComplete).toBe(true);
    const later = open(lab, 1, { ...ALL, since: read.position });
    expect([later.isComplete, rowsOf(lab, later)]).toEqual([false, ["a=2", "b", "c=2"]]);
  });

  it("ends, as copies do, when the store needs the room that snapshots keep, and can be begun again", () => {
    const listens = vi.spyOn(GroupCommit.prototype, "whenSnapshotsMustEnd");
    onTestFinished(() => listens.mockRestore());
    const lab = new Lab({ eu: 1 });
    const endCopies = vi.spyOn(lab.node(1).replicator.catchUp, "closeSnapshots");
    put(lab, 1, "a", "1");
    const read = open(lab, 1);
    for (const [end] of listens.mock.calls) end();
    expect(next(lab, read)).toMatchObject({ reason: "NOT_READY" });
    expect(endCopies).toHaveBeenCalledOnce();
    expect(rowsOf(lab, open(lab, 1))).toEqual(["a=1"]);
  });

  it("waits for what another replica has acknowledged", () => {
    const lab = new Lab({ eu: 3 });
    lab.holds = (message, _from, to) => message.type === "delta" && to === 2;
    put(lab, 1, "a", "1");
    const begun = begin(lab, 2);
    lab.runFor(1_000);
    expect(begun.read).toBeUndefined();
    lab.release();
    lab.runFor(100);
    if (begun.read === undefined || "kind" in begun.read) throw new Error("it did not begin");
    expect(rowsOf(lab, begun.read)).toEqual(["a=1"]);
  });

  it("is refused where the replica stays behind, is in doubt, or can ask too few others", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, _from, to) => message.type === "delta" && to === 2;
    put(lab, 1, "a", "1");
    // Nothing but catch-ups would bring it, and this one brings none.
    lab.holds = (message) => message.type === "catch-up-page";
    expect(refusal(lab, 2)).toBe("NOT_READY");
    expect(refusal(lab, 1)).toBe("none");
    lab.dead.add(2).add(3);
    expect(refusal(lab, 1)).toBe("QUORUM_UNAVAILABLE");
    lab.dead.delete(3);
    expect(refusal(lab, 1)).toBe("none");
    lab.node(1).replica.setDoubt(newDoubt("regressed"));
    expect(refusal(lab, 1)).toBe("NOT_READY");
    expect(refusal(lab, 1, { ...ALL, partition: 5 })).toBe("NOT_READY");
  });

  it("goes on at another node from what an earlier one covered", () => {
    const lab = new Lab({ eu: 1, us: 1 });
    put(lab, 1, "a", "1");
    put(lab, 1, "b", "1");
    const first = open(lab, 1);
    first.close();
    remove(lab, 2, "a");
    put(lab, 1, "c", "1");
    expect(rowsOf(lab, open(lab, 2, { ...ALL, since: first.position }))).toEqual(["a", "c=1"]);
  });

  it("has all rows where an earlier one has seen what is lost", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const since = open(lab, 1).position.copy();
    since.raise(actorOf(1, 3), 1);
    const read = open(lab, 1, { ...ALL, since });
    expect([read.isComplete, rowsOf(lab, read)]).toEqual([true, ["a=1"]]);
  });

  it("has all rows once the log does not reach back", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const { position } = open(lab, 1);
    put(lab, 1, "b", "1");
    const since: VersionVector = position.copy();
    const { environment, replica } = lab.node(1);
    replica.raiseFloor(environment.actor, 2);
    lab.runFor(100);
    const read = open(lab, 1, { ...ALL, since });
    expect([read.isComplete, rowsOf(lab, read)]).toEqual([true, ["a=1", "b=1"]]);
  });

  it("ends at a damaged row, which the replica then knows of", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    put(lab, 1, "b", "1");
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("b"));
    const { environment, host } = lab.node(1);
    host.disk.flipBit((key) => key.toString("latin1") === rowStoreKey(0, rowKey));
    const read = open(lab, 1);
    expect(next(lab, read)).toMatchObject({ kind: "failed", reason: "ROW_DAMAGED" });
    expect(environment.counters.get("rows_damaged")).toBe(1);
    expect(next(lab, read)).toMatchObject({ kind: "failed", reason: "ROW_DAMAGED" });
  });

  it("ends the node where it finds the disk broken, and not whoever asks for a page", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const { position } = open(lab, 1);
    put(lab, 1, "b", "1");
    const read = open(lab, 1, { ...ALL, since: position });
    lab.node(1).host.disk.findDamage();
    expect(() => next(lab, read)).toThrow("node 1 ends: a table of the simulated disk is damaged");
  });

  it("has its place among few, until it is closed or the node ends", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const { partitionReads } = lab.node(1).replicator;
    const reads = Array.from({ length: partitionReads.fill.max ?? 0 }, () => open(lab, 1));
    expect(refusal(lab, 1)).toBe("OVERLOADED");
    reads[0]?.close();
    reads[0]?.close();
    const last = open(lab, 1);
    const why = { kind: "failed", reason: "DRAINING", message: "it ends", metadata: {} } as const;
    const opening = begin(lab, 1, ALL);
    partitionReads.end(why);
    expect(next(lab, last)).toEqual(why);
    expect(opening.read).toMatchObject({ kind: "failed" });
    expect(partitionReads.fill.size).toBe(0);
  });
});

/** How many rows each page has. */
function pageSizes(lab: Lab, read: PartitionReadHandle): number[] {
  const page = next(lab, read);
  if (page.kind === "failed") throw new Error(page.message);
  return [page.rows.length, ...(page.isLast ? [] : pageSizes(lab, read))];
}

describe("the pages of a partition", () => {
  it("are one empty page where nothing is selected", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    expect(next(lab, open(lab, 1, { ...ALL, bucket: "other" }))).toEqual({
      kind: "page",
      rows: [],
      isLast: true,
    });
  });

  it.each([undefined, "b"])("hold only the keys with the prefix, for the bucket %s", (bucket) => {
    const lab = new Lab({ eu: 1 });
    const plan = { ...ALL, bucket, prefix: Buffer.from("x") };
    for (const key of ["a", "x1", "y"]) put(lab, 1, key, "1");
    const first = open(lab, 1, plan);
    expect(rowsOf(lab, first)).toEqual(["x1=1"]);
    for (const key of ["a", "x2"]) put(lab, 1, key, "2");
    expect(rowsOf(lab, open(lab, 1, { ...plan, since: first.position }))).toEqual(["x2=2"]);
  });

  it("are bounded by their number of rows, whether they hold all rows or the changed ones", () =>
    withKnobs({ "backup-page-rows": 2 }, () => {
      const lab = new Lab({ eu: 1 });
      put(lab, 1, "a", "0");
      const since = open(lab, 1).position;
      for (const key of "abcde") put(lab, 1, key, "1");
      expect(pageSizes(lab, open(lab, 1))).toEqual([2, 2, 1]);
      expect(pageSizes(lab, open(lab, 1, { ...ALL, since }))).toEqual([2, 2, 1]);
    }));

  it("end with a changed row that is large", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "0");
    const since = open(lab, 1).position;
    for (const key of "abc") put(lab, 1, key, key === "b" ? "v".repeat(2 ** 20) : "1");
    expect(pageSizes(lab, open(lab, 1, { ...ALL, since }))).toEqual([2, 1]);
  });

  it("leave out a deleted row where all rows are read", () => {
    const lab = new Lab({ eu: 2 });
    for (const key of "ab") put(lab, 1, key, "1");
    remove(lab, 1, "a");
    expect(rowsOf(lab, open(lab, 1))).toEqual(["b=1"]);
  });
});

it("gives no last page before all that was read is verified", () => {
  const lab = new Lab({ eu: 1 });
  put(lab, 1, "a", "1");
  const verify = vi.spyOn(PartitionSnapshot.prototype, "verify").mockImplementation(() => undefined);
  onTestFinished(() => verify.mockRestore());
  const pages: unknown[] = [];
  open(lab, 1).next((page) => pages.push(page));
  lab.runFor(1_000);
  expect(pages).toEqual([]);
  verify.mock.calls[0]?.[0]();
  expect(pages).toMatchObject([{ kind: "page", isLast: true }]);
});

describe("the beginning of a read of a partition", () => {
  const DRAINING = failure("DRAINING", "it ends");

  /** Calls `taken` when the replica has made a snapshot, and `used` once the read has got it. Returns how many are open. */
  function snapshotsOf(lab: Lab, { taken = () => {}, used = () => {} } = {}): () => number {
    const { replica } = lab.node(1);
    const snapshot = replica.snapshot.bind(replica);
    const open = new Set<PartitionSnapshot>();
    replica.snapshot = (done) =>
      snapshot((made) => {
        const close = made.close.bind(made);
        open.add(made);
        made.close = () => {
          open.delete(made);
          close();
        };
        taken();
        done(made);
        used();
      });
    return () => open.size;
  }

  it("does without a silent replica if a quorum has answered, and waits for it no longer", () => {
    const lab = new Lab({ eu: 3 });
    put(lab, 1, "a", "1");
    lab.loses = (_message, from) => from === 3;
    open(lab, 1);
    expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
  });

  it("counts neither a silent replica nor one in doubt, and says how many could be asked", () => {
    const lab = new Lab({ eu: 5 });
    lab.loses = (_message, from) => from === 3;
    lab.node(4).replica.setDoubt(newDoubt("regressed"));
    lab.dead.add(5);
    const begun = begin(lab, 1);
    lab.runFor(10_000);
    expect(begun.read).toMatchObject({
      reason: "QUORUM_UNAVAILABLE",
      metadata: { required: "3", alive: "2" },
    });
    expect(
      sentBy(lab, 1, "changes-request")
        .map(({ to }) => to)
        .sort(),
    ).toEqual([2, 3, 4]);
  });

  it("takes no longer than the answers of the live replicas", () => {
    const lab = new Lab({ eu: 3 });
    put(lab, 1, "a", "1");
    const withAll = begin(lab, 1);
    lab.runFor(50);
    expect(withAll.read).toMatchObject({ isComplete: true });
    expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
    lab.dead.add(2).add(3);
    expect(begin(lab, 1).read).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
  });

  it("waits for the end of a catch-up that has begun since it asked for the clocks", () => {
    const lab = new Lab({ eu: 2 });
    put(lab, 2, "a", "1");
    lab.runFor(100);
    const begun = begin(lab, 1);
    const source = lab.node(2);
    lab.node(1).replica.noteFetched(VersionVector.from([[source.environment.actor, 2]]));
    lab.runFor(100);
    expect(begun.read).toBeUndefined();
    put(lab, 2, "z", "1");
    lab.runFor(100);
    expect(begun.read).toMatchObject({ position: source.replica.clock });
  });

  it("fetches what its replica lacks, and stops waiting for it when the node ends", () => {
    const lab = new Lab({ eu: 2 });
    lab.loses = ({ type }) => type === "delta";
    put(lab, 2, "a", "1");
    const [fetch, done] = [vi.fn(), vi.fn()];
    const reads = new PartitionReads(lab.node(1).environment, fetch, () => false);
    reads.begin(ALL, done);
    lab.runFor(100);
    reads.end(DRAINING);
    lab.runFor(100);
    expect([fetch.mock.calls, done.mock.calls]).toEqual([[[0]], [[DRAINING]]]);
    expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
  });

  it("is refused where the replica falls into doubt before its snapshot, which is given back", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const { environment, replica } = lab.node(1);
    const snapshots = snapshotsOf(lab);
    // The snapshot waits for the batch of this turn, and the doubt joins that batch.
    environment.commit.touch();
    const begun = begin(lab, 1);
    replica.setDoubt(newDoubt("regressed"));
    lab.runFor(100);
    expect([begun.read, snapshots()]).toMatchObject([{ reason: "NOT_READY" }, 0]);
  });

  it.each(["taken", "used"])("gives its snapshot back if the node ends when that is %s", (moment) => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "0");
    const since = open(lab, 1).position;
    put(lab, 1, "a", "1");
    const { partitionReads } = lab.node(1).replicator;
    const snapshots = snapshotsOf(lab, { [moment]: () => partitionReads.end(DRAINING) });
    const begun = begin(lab, 1, { ...ALL, since });
    lab.runFor(100);
    expect([snapshots(), partitionReads.fill.size]).toEqual([0, 0]);
    expect(begun.read).toEqual(DRAINING);
  });

  it("keeps its snapshot until it is closed, and tells whoever waits for a page then", () => {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const snapshots = snapshotsOf(lab);
    const read = open(lab, 1);
    const done = vi.fn();
    read.next(done);
    expect(snapshots()).toBe(1);
    read.close();
    lab.runFor(100);
    expect([snapshots(), done.mock.calls]).toMatchObject([0, [[{ reason: "INTERNAL" }]]]);
  });
});

describe("a replica that lacks writes", () => {
  /** Node 3 has a write that is held back on its way to the others. */
  function lagging(): Lab {
    const lab = new Lab({ eu: 2, us: 1 });
    put(lab, 1, "a", "1");
    lab.runFor(20);
    lab.holds = ({ type }) => type === "delta";
    put(lab, 3, "b", "1");
    return lab;
  }

  it("refuses in the end, where a replica that it asked has them", () => {
    const lab = lagging();
    const begun = begin(lab, 1);
    lab.runFor(20_000);
    expect(begun.read).toMatchObject({
      reason: "NOT_READY",
      message: expect.stringContaining("did not get them in time"),
    });
  });

  it("waits for those that the earlier read has seen, so that it can send the changes only", () => {
    const lab = lagging();
    const since = open(lab, 3).position;
    lab.dead.add(3);
    const begun = begin(lab, 1, { ...ALL, since });
    lab.runFor(200);
    lab.release();
    lab.runFor(200);
    expect(begun.read).toMatchObject({ isComplete: false });
  });

  it("refuses at once where it is in doubt", () => {
    const lab = lagging();
    lab.node(1).replica.setDoubt(newDoubt("regressed"));
    expect(begin(lab, 1).read).toMatchObject({ reason: "NOT_READY" });
  });
});

it("keeps the first reason why a read has ended", () => {
  const lab = new Lab({ eu: 1 });
  put(lab, 1, "a", "1");
  const read = open(lab, 1);
  lab.node(1).replicator.partitionReads.end(failure("DRAINING", "it ends"));
  read.close();
  expect(next(lab, read)).toMatchObject({ reason: "DRAINING" });
});

it("a node that has heard of a later layout reads no partition before it has that", () => {
  const lab = new Lab({ eu: 3 });
  lab.node(1).environment.fence.note(2, lab.view.layout.version + 1);
  expect(refusal(lab, 1)).toBe("NOT_READY");
});

it("a read names the regions in which too few replicas answered to know of all acknowledged writes", () => {
  const lab = new Lab({ eu: 1, us: 3, ap: 1 });
  put(lab, 1, "a", "1");
  expect(open(lab, 1).unheardRegions).toEqual([]);
  lab.dead.add(2);
  expect(open(lab, 1).unheardRegions).toEqual([]);
  lab.dead.add(3);
  expect(open(lab, 1).unheardRegions).toEqual(["us"]);
  lab.loses = (_message, from) => from === 5;
  expect(open(lab, 1).unheardRegions).toEqual(["ap", "us"]);
});

it.each([
  [2, [1], ["eu"]],
  [1, [2], ["eu"]],
  [2, [], []],
])(
  "replica %i of two, without %j, names %j: the other member could have moved the partition",
  (reader, dead, named) => {
    const lab = new Lab({ eu: 2 });
    put(lab, 1, "a", "1");
    for (const member of dead) lab.dead.add(member);
    expect(open(lab, reader).unheardRegions).toEqual(named);
  },
);

it("a node that has just started waits for the other one of two replicas, instead of naming its region", () => {
  const lab = new Lab({ eu: 2 });
  put(lab, 1, "a", "1");
  Object.assign(lab.node(1).environment.liveness, { isDiscovering: true });
  lab.dead.add(2);
  expect(refusal(lab, 1)).toBe("NOT_READY");
  lab.dead.delete(2);
  expect(open(lab, 1).unheardRegions).toEqual([]);
});

describe("a read since a position whose writer has been closed", () => {
  const WRITER = actorOf(9, 1);

  /** The earlier read has `seen` writes of the writer, and the replica has `held` of them. */
  function readSince(
    seen: number,
    held: number,
    state: "closed" | "forgotten" | "unknown",
    wasClosed = false,
  ) {
    const lab = new Lab({ eu: 1 });
    put(lab, 1, "a", "1");
    const since = open(lab, 1).position.copy();
    since.raise(WRITER, seen);
    if (wasClosed) since.close(9, 1);
    const { replica } = lab.node(1);
    replica.adopt(VersionVector.from([[WRITER, held]]), undefined);
    replica.closeActors(9, 1);
    if (state === "forgotten") replica.forgetActors(9, 1);
    lab.runFor(100);
    if (state === "unknown") replica.forgotten.markUnknown(replica.durableClock);
    const { holdsSince, isComplete } = open(lab, 1, { ...ALL, since });
    return { holdsSince, isComplete };
  }

  it.each([
    [2, "closed"],
    [0, "closed"],
    [2, "forgotten"],
  ] as const)("has all rows if only %i of 3 writes are left, and the writer is %s", (held, state) => {
    expect(readSince(3, held, state)).toEqual({ isComplete: true, holdsSince: false });
  });

  it.each(["closed", "forgotten"] as const)(
    "has only changes if none is lost, and the writer is %s",
    (state) => {
      expect(readSince(3, 3, state)).toEqual({ isComplete: false, holdsSince: true });
    },
  );

  it.each([
    [0, "closed", false],
    [2, "forgotten", false],
    [3, "closed", true],
    [3, "forgotten", true],
    [0, "unknown", true],
  ] as const)(
    "tells whether %i of 3 writes are all, if the writer is %s, and was closed before the earlier read",
    (held, state, holdsSince) => {
      expect(readSince(3, held, state, true)).toEqual({ isComplete: !holdsSince, holdsSince });
    },
  );

  it("has all rows, and has lost none, if later writes are forgotten", () => {
    expect(readSince(3, 4, "forgotten")).toEqual({ isComplete: true, holdsSince: true });
  });

  it("has all rows if the node no longer knows how many writes were left", () => {
    expect(readSince(3, 0, "unknown")).toEqual({ isComplete: true, holdsSince: undefined });
  });
});
