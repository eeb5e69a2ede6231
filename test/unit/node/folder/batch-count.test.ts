import { expect, it } from "vitest";
import { BatchCount } from "../../../../src/node/folder/batch-count.js";
import { decodeMark } from "../../../../src/node/folder/mark.js";
import type { MarkFile } from "../../../../src/runtime/index.js";
import { FolderFixture } from "../folder-fixture.js";

/** A mark that a power cut takes back to what was flushed. */
class FlushedMark implements MarkFile {
  #written: Uint8Array | undefined;
  #flushed: Uint8Array | undefined;
  flushes = 0;

  /** The count that a power cut leaves. */
  get batches(): number | undefined {
    return decodeMark(this.#flushed)?.batches;
  }

  read(): Uint8Array | undefined {
    return this.#written;
  }

  write(bytes: Uint8Array): void {
    this.#written = bytes;
  }

  sync(done: (error: undefined) => void): void {
    this.flushes++;
    this.#flushed = this.#written;
    done(undefined);
  }
}

it("flushes the mark of each batch, also if the one before was flushed while the batch was on its way to the disk", () => {
  const mark = new FlushedMark();
  const count = new BatchCount(mark, { incarnation: 1, batches: 4, salvagedIn: 0 });
  const land = (): void => {
    count.noteDurable();
    count.writeMark(false);
  };
  const flush = (): void =>
    count.flushMark((error) => {
      throw error;
    });
  count.add();
  land();
  count.add();
  flush();
  expect(mark.batches).toBe(5);
  land();
  flush();
  expect(mark.batches).toBe(6);
  // Nothing was written since.
  flush();
  expect(mark.flushes).toBe(2);
});

it("goes on counting after batches that were lost, and never counts back", () => {
  const mark = new FlushedMark();
  const count = new BatchCount(mark, { incarnation: 8, batches: 4, salvagedIn: 6 });
  count.continueAfter(20);
  count.continueAfter(10);
  count.add();
  expect([count.batches, count.durable]).toEqual([21, 4]);
  count.noteDurable();
  count.writeMark(true);
  expect(count.durable).toBe(21);
  expect(decodeMark(mark.read())).toEqual({
    incarnation: 8,
    batches: 21,
    salvagedIn: 6,
    wasStoppedCleanly: true,
  });
});

it("tells of a mark that cannot be flushed", () => {
  const f = new FolderFixture();
  const count = new BatchCount(f.runtime.disk.mark, { incarnation: 1, batches: 4, salvagedIn: 0 });
  count.add();
  count.noteDurable();
  f.failsAt = () => true;
  expect(f.outcomeOf((failed) => count.flushMark(failed))).toEqual([f.failure]);
});
