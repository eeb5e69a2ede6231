import { expect } from "vitest";
import { StoredEntries } from "../../../src/codec/index.js";
import type { ReplicaFixture } from "./replica-fixture.js";

/** Makes one replica a copy of another. */
export function copyAll(source: ReplicaFixture, target: ReplicaFixture, pageEntries = 100): void {
  let isDone = false;
  target.replica.copy.begin((hasBegun) => expect(hasBegun).toBe(true));
  target.settle();
  source.replica.snapshot((snapshot) => {
    const take = (after: Buffer | undefined): void =>
      snapshot.stored(after, { entries: pageEntries, bytes: 10_000 }, "chunks", (entries, isLast) => {
        target.replica.copy.take(StoredEntries.of(entries));
        target.settle();
        if (!isLast) return take(entries.at(-1)?.[0]);
        const { clock, floor } = snapshot.record ?? {};
        if (clock !== undefined) target.replica.adopt(clock, floor);
        target.replica.rows.isCopying = false;
        target.settle();
        isDone = true;
      });
    take(undefined);
  });
  source.settle();
  expect(isDone).toBe(true);
}
