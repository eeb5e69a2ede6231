import { expect } from "vitest";
import { StoredEntries } from "../../../src/codec/index.js";
import type { ReplicaFixture } from "./replica-fixture.js";

/**
 * Takes pages of a copy from one replica to another, until the last one or `pagesMax`. Returns how many rows they have brought, how many
 * leftovers they have confirmed, and whether the copy has ended.
 */
export function copyPages(
  source: ReplicaFixture,
  target: ReplicaFixture,
  pageEntries: number,
  pagesMax: number,
) {
  const { copy } = target.replica;
  const sum = { brought: 0, kept: 0, isDone: false };
  let pages = 0;
  copy.begin((hasBegun) => expect(hasBegun).toBe(true));
  source.replica.snapshot((snapshot) => {
    const ask = (after: Buffer | undefined): void => {
      copy.leftovers?.read(() => undefined);
      target.settle();
      if (pages++ === pagesMax) return;
      const most = { entries: pageEntries, bytes: 10_000 };
      snapshot.stored({ after, offer: copy.leftovers?.offer }, most, "chunks", (read, isLast, compared) => {
        const entries = StoredEntries.of(read);
        const { brought, kept } = copy.take({ entries, isLast, ...(compared && { compared }) });
        sum.brought += brought;
        sum.kept += kept;
        target.settle();
        if (!isLast) return ask(compared?.upTo ?? entries.lastKey);
        const { clock, floor } = snapshot.record ?? {};
        if (clock !== undefined) target.replica.adopt(clock, floor);
        target.replica.rows.isCopying = false;
        target.settle();
        sum.isDone = true;
      });
    };
    ask(undefined);
  });
  source.settle();
  return sum;
}

/** Makes one replica a copy of another. */
export function copyAll(source: ReplicaFixture, target: ReplicaFixture, pageEntries = 100) {
  const { isDone, ...rows } = copyPages(source, target, pageEntries, Number.POSITIVE_INFINITY);
  expect(isDone).toBe(true);
  return rows;
}
