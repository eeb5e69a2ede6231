/** (p) What replicas that may have forgotten must not do, and what shows that one is not aware of it. */
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import {
  appendMessage,
  beginFrame,
  type Doubt,
  encodeRowKey,
  type Message,
  type PartitionRecord,
  sealRecord,
  writePartition,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { NodeInspection } from "../../../../src/node/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { sealWitness, WITNESS_KEY } from "../../../../src/replication/stability/store-witness.js";
import { checkDoubts } from "../../../../src/simulator/invariants/doubts.js";
import { DiskClocks } from "../../../../src/simulator/ledgers/disk-clocks.js";
import { DoubtWatch } from "../../../../src/simulator/ledgers/doubt-watch.js";
import { metaKey, partitionKey } from "../../../../src/storage/index.js";
import { viewOf } from "../../../../src/topology/index.js";
import { layoutOf } from "../ledgers/layouts.js";

const KEY = partitionKey(0);
const PAST = actorOf(1, 1);

function sealed(record: PartitionRecord): Buffer {
  return sealRecord(KEY, (writer) => writePartition(writer, record));
}

/** What saves partition 0 with a clock that has dots of the first incarnation of member 1 up to a counter. */
function saved(counter: number, doubt?: Doubt) {
  const clock = VersionVector.from([[PAST, counter]]);
  return { key: KEY, value: sealed({ clock, floor: new VersionVector(), doubt }) };
}

describe("(p) an empty replica", () => {
  it("begins in doubt, unless it has no peers", () => {
    const begun = (nodeIds: readonly string[], doubt?: Doubt) => () => {
      const clocks = new DiskClocks();
      clocks.batchWritten(1, [saved(1, doubt)]);
      clocks.doubts.placed(viewOf(layoutOf(1, nodeIds)));
      clocks.batchWritten(1, [saved(2)]);
      checkDoubts(clocks.doubts);
    };
    expect(begun(["a", "b"], newDoubt("empty"))).not.toThrow();
    expect(begun(["a"])).not.toThrow();
    expect(begun(["a", "b"])).toThrow("node 1 begins a replica of partition 0 in no doubt");
  });

  it("mints nothing before it has heard another one", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [saved(1, { ...newDoubt("empty"), settled: [2] })]);
    clocks.minted(1, 0);
    expect(() => checkDoubts(clocks.doubts)).not.toThrow();
    clocks.batchWritten(1, [saved(1, newDoubt("empty"))]);
    clocks.batchWritten(1, [saved(2, newDoubt("empty"))]);
    clocks.minted(1, 0);
    expect(() => checkDoubts(clocks.doubts)).toThrow("node 1 mints in partition 0");
  });

  it("mints nothing with its first batch", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [saved(1, newDoubt("empty"))]);
    clocks.minted(1, 0);
    expect(() => checkDoubts(clocks.doubts)).toThrow("node 1 mints in partition 0");
  });

  it("may mint what its doubt, which begins anew, goes to the disk with", () => {
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [saved(1, { ...newDoubt("empty"), settled: [2] })]);
    clocks.batchWritten(1, [saved(2, newDoubt("empty"))]);
    clocks.minted(1, 0);
    expect(() => checkDoubts(clocks.doubts)).not.toThrow();
  });
});

describe("(p) a replica that has forgotten what it minted", () => {
  /** Its disk went back to the first of three dots, which are in batch 7, and it starts on that. */
  function wentBack(told = 7): DiskClocks {
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [saved(3), numbered(7)]);
    clocks.told(1, 2, told);
    clocks.started(1, 1, (key) => (key === KEY ? saved(1).value : undefined));
    return clocks;
  }

  function numbered(batch: number) {
    const key = metaKey("progress");
    const value = sealRecord(key, (writer) => {
      writer.incarnation(1);
      writer.varint(batch);
      writer.hlc(1n);
    });
    return { key, value };
  }

  it("is in doubt before it has that from others", () => {
    const clocks = wentBack();
    clocks.batchWritten(1, [saved(1, newDoubt("regressed"))]);
    clocks.batchWritten(1, [saved(3, newDoubt("regressed"))]);
    clocks.batchWritten(1, [saved(3)]);
    expect(() => checkDoubts(clocks.doubts)).not.toThrow();
  });

  it("is found out if it is not", () => {
    const clocks = wentBack();
    clocks.batchWritten(1, [saved(3)]);
    expect(() => checkDoubts(clocks.doubts)).toThrow("node 1 takes 1.1:2 of partition 0 from others");
  });

  it("may have that from a node that has joined since, and cannot tell it of the loss", () => {
    const clocks = wentBack();
    clocks.started(3, 1, () => undefined);
    clocks.batchWritten(1, [saved(3)]);
    expect(() => checkDoubts(clocks.doubts)).not.toThrow();
  });

  it.each([
    ["is found out again once the node that has joined was told, too, and has stored that", 8, true],
    ["may have that from a node that was told, and has restarted before it stored that", 7, false],
  ])("%s", (_what, stored, isFoundOut) => {
    const clocks = wentBack();
    clocks.started(3, 1, () => undefined);
    clocks.batchWritten(1, [saved(3), numbered(8)]);
    for (const peer of [2, 3]) clocks.told(1, peer, 8);
    const witness = sealWitness(new Map([[1, { incarnation: 1, batches: stored }]]));
    clocks.started(3, 1, (key) => (key === WITNESS_KEY ? witness : undefined));
    clocks.started(1, 1, (key) => (key === KEY ? saved(1).value : undefined));
    clocks.batchWritten(1, [saved(3)]);
    const check = expect(() => checkDoubts(clocks.doubts));
    if (isFoundOut) check.toThrow("node 1 takes 1.1:2 of partition 0 from others");
    else check.not.toThrow();
  });

  it("need not doubt again, after further damage, what it had lacked before", () => {
    const damagedAgainWith = (counter: number): DiskClocks => {
      const clocks = wentBack();
      clocks.batchWritten(1, [saved(counter, newDoubt("regressed"))]);
      clocks.batchWritten(1, [saved(counter)]);
      clocks.diskLost(1, "seen");
      clocks.started(1, 1, (key) => (key === KEY ? saved(1).value : undefined));
      clocks.batchWritten(1, [saved(3)]);
      return clocks;
    };
    expect(() => checkDoubts(damagedAgainWith(1).doubts)).not.toThrow();
    expect(() => checkDoubts(damagedAgainWith(3).doubts)).toThrow("node 1 takes 1.1:2");
  });

  it("cannot know of it if nobody was told that it had that", () => {
    const clocks = wentBack(6);
    clocks.batchWritten(1, [saved(3)]);
    expect(() => checkDoubts(clocks.doubts)).not.toThrow();
  });

  it("is one that had minted it in an earlier process", () => {
    const clocks = new DiskClocks();
    clocks.started(1, 1, () => undefined);
    for (const counter of [1, 2]) clocks.batchWritten(1, [saved(counter)]);
    clocks.started(1, 1, () => saved(2).value);
    expect(() => checkDoubts(clocks.doubts)).not.toThrow();
  });
});

describe("(p) a replica in doubt", () => {
  const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k"));
  const vote = { kind: "same", clock: new VersionVector() } as const;
  const readRequest: Message = {
    type: "read-request",
    id: 7,
    partition: 0,
    rowKey,
    against: undefined,
  };
  const pageRequest: Message = {
    type: "catch-up-request",
    partition: 0,
    session: 7,
    target: undefined,
    position: new VersionVector(),
    rows: undefined,
  };
  const page: Message = {
    type: "catch-up-page",
    partition: 0,
    session: 7,
    hlc: 1n,
    body: { kind: "below-floor" },
  };

  /** Nodes 1 and 2, of which 1 is in doubt by its disk. */
  function watch(doubtInside: Doubt | undefined) {
    const inspection = (doubt: Doubt | undefined): NodeInspection => ({
      incarnation: 2,
      partitions: [{ partition: 0, clock: [], durableClock: [], floor: [], closed: [], doubt }],
      fills: {},
    });
    const nodes = [1, 2].map((number) => ({
      member: { number },
      api: { inspect: () => inspection(number === 1 ? doubtInside : undefined), layout: { version: 1 } },
    }));
    const clocks = new DiskClocks();
    clocks.batchWritten(1, [saved(1, newDoubt("regressed"))]);
    const watched = new DoubtWatch(nodes, clocks.doubts);
    const deliver = (from: number, to: number, message: Message): void => {
      const frame = beginFrame();
      appendMessage(frame, message);
      watched.frameDelivered(from, to, frame.take());
    };
    return { check: () => checkDoubts(watched), clocks, deliver, nodes };
  }

  it("votes in no read", () => {
    const { check, deliver } = watch(newDoubt("regressed"));
    deliver(2, 1, readRequest);
    deliver(1, 2, { type: "read-reply", id: 7, body: { kind: "refused", reason: "in-doubt" } });
    expect(check).not.toThrow();
    deliver(2, 1, readRequest);
    deliver(1, 2, { type: "read-reply", id: 7, body: vote });
    expect(check).toThrow("node 1 votes in a read of partition 0, and is in doubt there");
  });

  it("may vote as soon as it is in doubt no more, before its disk says so", () => {
    const { check, deliver } = watch(undefined);
    deliver(2, 1, readRequest);
    deliver(1, 2, { type: "read-reply", id: 7, body: vote });
    expect(check).not.toThrow();
  });

  it.each([
    { askedBy: 2, isOver: true, isWrong: false },
    { askedBy: 2, isOver: false, isWrong: true },
    { askedBy: 1, isOver: true, isWrong: true },
  ])(
    "may vote after its doubt only if the read has waited for a layout: %j",
    ({ askedBy, isOver, isWrong }) => {
      const { check, deliver, nodes } = watch(newDoubt("regressed"));
      Object.assign(nodes[1]?.api.layout ?? {}, { version: askedBy });
      deliver(2, 1, readRequest);
      if (isOver) Object.assign(nodes[0]?.api ?? {}, watch(undefined).nodes[0]?.api);
      deliver(1, 2, { type: "read-reply", id: 7, body: vote });
      if (isWrong) expect(check).toThrow("node 1 votes in a read");
      else expect(check).not.toThrow();
    },
  );

  it("is not mistaken for a process before or after it", () => {
    const { check, deliver, nodes } = watch(newDoubt("regressed"));
    const [first] = nodes;
    deliver(2, 1, readRequest);
    if (first !== undefined) first.api = { ...first.api };
    deliver(1, 2, { type: "read-reply", id: 7, body: vote });
    expect(check).not.toThrow();
  });

  it("may vote later, if it has not answered what it was asked in doubt", () => {
    const { check, deliver, nodes } = watch(newDoubt("regressed"));
    const [settled] = watch(undefined).nodes;
    deliver(2, 1, readRequest);
    Object.assign(nodes[0]?.api ?? {}, settled?.api);
    deliver(2, 1, readRequest);
    deliver(1, 2, { type: "read-reply", id: 7, body: vote });
    expect(check).not.toThrow();
  });

  it("is no source", () => {
    const { check, deliver } = watch(newDoubt("regressed"));
    deliver(2, 1, pageRequest);
    deliver(1, 2, page);
    expect(check).toThrow("node 1 is a source of partition 0, and is in doubt there");
  });

  it("is a source for one that is in doubt, too", () => {
    const { check, clocks, deliver } = watch(newDoubt("regressed"));
    clocks.batchWritten(2, [saved(1, newDoubt("regressed"))]);
    deliver(2, 1, pageRequest);
    deliver(1, 2, page);
    expect(check).not.toThrow();
  });
});
