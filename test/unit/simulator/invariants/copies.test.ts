/** Copies of sloppy writes, as the disks of a run show them. */
import { describe, expect, it } from "vitest";
import { actorOf, Context, VersionVector } from "../../../../src/causality/index.js";
import {
  encodeRowKey,
  sealRecord,
  writeDelta,
  writePartition,
  writeRow,
} from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import { LAYOUT_KEY, sealLayout } from "../../../../src/node/folder/node-record.js";
import { checkBroughtHome, checkCopied, checkNoCopies } from "../../../../src/simulator/invariants/copies.js";
import { CopyLedger } from "../../../../src/simulator/ledgers/copy-ledger.js";
import { copyKey, partitionKey, rowStoreKey, type StoreKey } from "../../../../src/storage/index.js";
import { createLayout } from "../../../../src/topology/index.js";
import { member } from "../../topology/clusters.js";

const [MINTER, HOME, FALLBACK] = [1, 2, 3] as const;
const DOT = { actor: actorOf(MINTER, 1), counter: 4 };
const ROW_KEY = encodeRowKey(DataType.register, "b", Buffer.from("k"));
const COPY = copyKey({ home: HOME, partition: 0, ...DOT });
const DELTA = sealRecord(COPY, (writer) =>
  writeDelta(writer, {
    partition: 0,
    ...DOT,
    hlc: 9n,
    rowKey: ROW_KEY,
    requestId: undefined,
    following: 0,
    payload: undefined,
    replaced: [],
  }),
);

const PARTITION = partitionKey(0);
const ROW = rowStoreKey(0, ROW_KEY);

function clocked(counter: number): Buffer {
  const clock = VersionVector.from([[DOT.actor, counter]]);
  const record = { clock, floor: new VersionVector(), doubt: undefined };
  return sealRecord(PARTITION, (writer) => writePartition(writer, record));
}

function knowing(): Buffer {
  const row = { ...ABSENT_ROW, ahead: Context.ofDots([DOT]) };
  return sealRecord(ROW, (writer) => writeRow(writer, row));
}

/** A fallback took a copy and gave it up, with this on the disks. */
function gaveUp(peek: (node: number, key: StoreKey) => Buffer | undefined): CopyLedger {
  const copies = new CopyLedger(() => [MINTER, HOME, FALLBACK], peek);
  copies.batchWritten(FALLBACK, [{ key: COPY, value: DELTA }]);
  copies.batchWritten(FALLBACK, [{ key: COPY, value: undefined }]);
  return copies;
}

describe("(f) a copy", () => {
  it("counts once a node has it on its disk, and only if it was asked for", () => {
    const copies = new CopyLedger(
      () => [MINTER, HOME, FALLBACK],
      () => undefined,
    );
    const told = { isSloppy: true, fallbackAcks: 1 };
    expect(() => checkCopied(copies, 0, DOT, told)).toThrow("0 disks had one");
    copies.batchWritten(FALLBACK, [{ key: COPY, value: DELTA }]);
    expect(() => checkCopied(copies, 0, DOT, told)).not.toThrow();
    expect(() => checkCopied(copies, 0, DOT, { ...told, fallbackAcks: 2 })).toThrow("1 disks had one");
    expect(() => checkCopied(copies, 0, DOT, { ...told, isSloppy: false })).toThrow("asked for none");
    expect(() => checkCopied(copies, 0, DOT, { isSloppy: false, fallbackAcks: 0 })).not.toThrow();
  });

  it("that never reached the disk of its fallback counts only if its home has the delta", () => {
    const onHome = new Map<StoreKey, Buffer>();
    const copies = new CopyLedger(
      () => [MINTER, HOME, FALLBACK],
      (node, key) => (node === HOME ? onHome.get(key) : undefined),
    );
    copies.batchWritten(FALLBACK, [{ key: COPY, value: undefined }]);
    const check = () =>
      checkCopied(copies, 0, { ...DOT, rowKey: ROW_KEY }, { isSloppy: true, fallbackAcks: 1 });
    expect(check).toThrow("0 disks had one");
    onHome.set(ROW, knowing());
    expect(check).not.toThrow();
  });

  it("is given up once its home has the delta: by its clock, or by its row", () => {
    const gaveUpWith = (onHome: ReadonlyMap<StoreKey, Buffer>): CopyLedger =>
      gaveUp((node, key) => (node === HOME ? onHome.get(key) : undefined));
    expect(() => checkBroughtHome(gaveUpWith(new Map()))).toThrow("does not have it");
    expect(() => checkBroughtHome(gaveUpWith(new Map([[PARTITION, clocked(3)]])))).toThrow(
      "does not have it",
    );
    expect(() => checkBroughtHome(gaveUpWith(new Map([[PARTITION, clocked(4)]])))).not.toThrow();
    expect(() => checkBroughtHome(gaveUpWith(new Map([[ROW, knowing()]])))).not.toThrow();
  });

  it("may be given up for a home whose disk has lost what it held", () => {
    const copies = new CopyLedger(
      () => [MINTER, HOME, FALLBACK],
      () => undefined,
    );
    copies.batchWritten(FALLBACK, [{ key: COPY, value: DELTA }]);
    copies.diskLost(HOME);
    copies.batchWritten(FALLBACK, [{ key: COPY, value: undefined }]);
    expect(() => checkBroughtHome(copies)).not.toThrow();
  });

  it("goes to another replica once its own one is none any more", () => {
    const handedTo = (home: number): CopyLedger => {
      const layout = createLayout({
        clusterId: "test",
        partitionCount: 1,
        replicasPerRegion: 1,
        members: [member(home)],
      });
      const disks = new Map<number, Map<StoreKey, Buffer>>([
        [FALLBACK, new Map([[LAYOUT_KEY, sealLayout(layout)]])],
        [MINTER, new Map([[PARTITION, clocked(4)]])],
      ]);
      return gaveUp((node, key) => disks.get(node)?.get(key));
    };
    expect(() => checkBroughtHome(handedTo(MINTER))).not.toThrow();
    expect(() => checkBroughtHome(handedTo(HOME))).toThrow("does not have it");
    // The author is no second disk while another replica could take the copy.
    expect(() => checkBroughtHome(handedTo(FALLBACK))).toThrow("does not have it");
  });

  it("is on no disk in the end", () => {
    expect(() => checkNoCopies("eu-1", 1)).toThrow("eu-1 keeps 1 copies");
    expect(() => checkNoCopies("eu-1", 0)).not.toThrow();
  });
});
