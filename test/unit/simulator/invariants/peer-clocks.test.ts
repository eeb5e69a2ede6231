/** (moves): what a disk remembers of a peer whose move was aborted and begun again. */
import { expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { LAYOUT_KEY, sealLayout } from "../../../../src/node/folder/node-record.js";
import { peerKey, sealPeer } from "../../../../src/replication/hints/peer-record.js";
import { PeerClockChecks } from "../../../../src/simulator/invariants/peer-clocks.js";
import { abortChange, applyChange, type Layout } from "../../../../src/topology/index.js";
import { layoutOf, staged } from "../../topology/plans.js";

const BEFORE = layoutOf(2, 1, 1);
const [REPLICA, NEWCOMER] = BEFORE.replicaSets[0]?.includes(1) ? [1, 2] : [2, 1];
const begun = (layout: Layout): Layout => applyChange(staged(layout, { [`n${REPLICA}`]: 0 }));
const FIRST = begun(BEFORE);
const SECOND = begun(abortChange(FIRST));
const clockAt = (counter: number) => VersionVector.from([[actorOf(REPLICA, 1), counter]]);

/** The newcomer has three writes. */
function check(stored: Layout, remembered: number): void {
  const checks = new PeerClockChecks({ heldBy: () => clockAt(3) });
  checks.advanced(FIRST, abortChange(FIRST));
  const peer = sealPeer(NEWCOMER, { absence: undefined, clocks: new Map([[0, clockAt(remembered)]]) });
  const disk = new Map([
    [LAYOUT_KEY, sealLayout(stored)],
    [peerKey(NEWCOMER), peer],
  ]);
  checks.check(REPLICA, { peek: (key) => disk.get(key) }, SECOND);
}

it("a node remembers no more than the new copy has", () => {
  expect(() => check(SECOND, 3)).not.toThrow();
  expect(() => check(SECOND, 4)).toThrow("has dropped it with an abort");
});

it("a node that has not heard of the abort may remember more", () => {
  expect(() => check(FIRST, 4)).not.toThrow();
});
