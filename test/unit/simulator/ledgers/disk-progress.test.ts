import { expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { type Doubt, sealRecord, writePartition } from "../../../../src/codec/index.js";
import { encodeMark } from "../../../../src/node/folder/mark.js";
import { PROGRESS_KEY, type Progress, sealProgress } from "../../../../src/node/folder/node-record.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { DiskProgress } from "../../../../src/simulator/ledgers/disk-progress.js";

const FIRST = { incarnation: 5, batches: 10, hlc: 100n };

function batchOf(progress: Partial<Progress>) {
  return [{ key: PROGRESS_KEY, value: sealProgress({ ...FIRST, ...progress }) }];
}

/** A disk with one partition, and the mark that the first process has left. */
function diskWith(doubt?: Doubt) {
  const record = { clock: new VersionVector(), floor: new VersionVector(), doubt };
  return {
    peek: (key: string) => sealRecord(key, (writer) => writePartition(writer, record)),
    peekMark: () => encodeMark({ ...FIRST, salvagedIn: 0, wasStoppedCleanly: false }),
  };
}

function running(): DiskProgress {
  const ledger = new DiskProgress(1);
  ledger.batchWritten(1, batchOf({}), true);
  return ledger;
}

/** Returns what the ledger finds wrong after a restart. */
function restart(ledger: DiskProgress, progress: Partial<Progress>, disk = diskWith()): string[] {
  ledger.started(1, disk);
  ledger.batchWritten(1, batchOf({ incarnation: 6, ...progress }), true);
  return [...ledger.reused, ...ledger.lateStamps, ...ledger.undoubted];
}

it("a start needs a higher incarnation", () => {
  expect(restart(running(), {})).toEqual([]);
  expect(restart(running(), { incarnation: 5 })).toEqual(["node 1 starts as incarnation 5 after 5"]);
});

it("a hybrid clock may go back to the last flushed batch, and no further", () => {
  const ledger = running();
  ledger.batchWritten(1, batchOf({ hlc: 200n }), false);
  expect(restart(ledger, { hlc: 100n })).toEqual([]);
  expect(restart(running(), { hlc: 99n })).toEqual(["the hybrid clock of node 1 goes back from 100 to 99"]);
});

it("damage excuses a later start, even if the process wrote on after it", () => {
  const ledger = running();
  ledger.diskLost(1);
  ledger.batchWritten(1, batchOf({}), true);
  expect(restart(ledger, { incarnation: 5, hlc: 99n })).toEqual([]);
});

it("a store that is behind its mark must doubt its partitions", () => {
  expect(restart(running(), { batches: 9 }, diskWith(newDoubt("regressed")))).toEqual([]);
  expect(restart(running(), { batches: 9 })).toEqual([
    "node 1 starts with 9 of 10 batches, and does not doubt partition 0",
  ]);
});
