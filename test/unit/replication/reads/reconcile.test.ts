/** What the answers of several replicas for one row come to: its state, who is stale, and who contradicts whom. */
import { expect, it } from "vitest";
import { Context } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { type ReplicaRow, reconcile } from "../../../../src/replication/reads/reconcile.js";
import { A, B, C, clockOf, live } from "../../crdt/row-builders.js";

const ROW = encodeRowKey(DataType.multi, "b", Buffer.from("k"));
const VALUE = live(A, 1, 10);
const HOLDS = { live: [VALUE] };
const NOT_HEARD = { clock: clockOf(), knowsLess: true };
const KNOWS_MORE = { clock: clockOf([A, 1], [B, 1]), knowsMore: true };

/** Replicas are numbered from 1. Unless it is said otherwise, each knows the dot of the value and shows nothing. */
function reconciled(comparesRemovals: boolean, first: Partial<ReplicaRow>, ...rest: Partial<ReplicaRow>[]) {
  const usual = {
    live: [],
    clock: clockOf([A, 1]),
    ahead: new Context(),
    knowsMore: false,
    knowsLess: false,
  };
  const others = rest.map((row, at) => ({ ...usual, ...row, member: at + 2 }));
  const { disputes, stale, state } = reconcile(
    ROW,
    [{ ...usual, ...first, member: 1 }, ...others],
    comparesRemovals,
  );
  return { live: state.live, stale, disputes: disputes.map((pair) => pair.map(({ member }) => member)) };
}

it.each([true, false])(
  "repairs nobody where all show and know the same (removals compared: %s)",
  (compares) => {
    expect(reconciled(compares, HOLDS, { live: [{ ...VALUE }] })).toEqual({
      live: [VALUE],
      stale: [],
      disputes: [],
    });
  },
);

it("finds a replica stale that has not heard of a write", () => {
  expect(reconciled(false, HOLDS, NOT_HEARD)).toEqual({ live: [VALUE], stale: [2], disputes: [] });
});

it("finds a replica stale that has not heard of a removal, whether or not a third one has heard of the write", () => {
  expect(reconciled(false, HOLDS, KNOWS_MORE)).toEqual({ live: [], stale: [1], disputes: [] });
  expect(reconciled(false, HOLDS, KNOWS_MORE, NOT_HEARD)).toEqual({ live: [], stale: [1], disputes: [] });
});

it("finds a replica stale that shows the result and may know less, only where removals are compared", () => {
  const ahead = { ...HOLDS, ...KNOWS_MORE };
  expect(reconciled(true, HOLDS, ahead).stale).toEqual([1]);
  expect(reconciled(false, HOLDS, ahead).stale).toEqual([]);
  expect(reconciled(false, HOLDS, ahead, NOT_HEARD).stale).toEqual([3]);
});

it("keeps a value that a replica lacks without a removal, repairs nobody, and names the pairs that differ", () => {
  expect(reconciled(false, HOLDS, HOLDS, {})).toEqual({
    live: [VALUE],
    stale: [],
    disputes: [
      [1, 3],
      [2, 3],
    ],
  });
});

it("takes a value for removed if its holder knows the removing write only as one that was replaced", () => {
  const [removing, last] = [live(B, 1, 20), live(C, 1, 30)];
  const both = { clock: clockOf([A, 1], [C, 1]), ahead: Context.ofDots([removing]) };
  expect(reconciled(true, { ...both, live: [VALUE, last] }, { ...both, live: [last] })).toEqual({
    live: [last],
    stale: [1],
    disputes: [],
  });
  expect(reconciled(true, { ...both, live: [last] }, { ...both, live: [last] }).stale).toEqual([]);
});

it("keeps a value whose holder has applied all writes that are ahead at the other replica", () => {
  const later = live(B, 1, 20);
  const shown = { ahead: Context.ofDots([later]), live: [later] };
  const joined = { ahead: new Context(clockOf([B, 1])), live: [VALUE] };
  for (const holder of [{ ...shown, live: [VALUE, later] }, joined])
    expect(reconciled(false, holder, shown).live).toContain(VALUE);
});

it("does not bring back a tombstone that a replica has dropped", () => {
  expect(reconciled(false, { live: [live(A, 1, 10, { isTombstone: true })] }, {}).live).toEqual([]);
});
