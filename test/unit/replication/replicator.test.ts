/** What the replicator decides itself, and what it passes on to its parts. */
import { describe, expect, it } from "vitest";
import { FEATURES } from "../../../src/codec/index.js";
import type { RepairStep } from "../../../src/replication/index.js";
import { getOf } from "../../../src/simulator/index.js";
import { Lab } from "./lab.js";
import { hearOfLaterLayout, replaceLayout } from "./lab-steps.js";

it("runs one repair at a time, and the next one once the first is cancelled", () => {
  const lab = new Lab({ eu: 2 });
  const { replicator } = lab.node(1);
  const steps: RepairStep[] = [];
  const cancel = replicator.repair(false, () => undefined);
  replicator.repair(false, (step) => steps.push(step));
  expect(steps.splice(0)).toMatchObject([{ reason: "OVERLOADED" }]);
  cancel();
  replicator.repair(false, (step) => steps.push(step));
  lab.runFor(1_000);
  expect(steps.at(-1)?.kind).toBe("done");
});

it("can vote on layouts unless a live peer is of a build without votes", () => {
  const lab = new Lab({ eu: 3 });
  const { environment, replicator } = lab.node(1);
  environment.liveness.featuresOf = (member) => FEATURES.layouts - (member === 2 ? 0 : 1);
  expect(replicator.canVote).toBe(false);
  lab.dead.add(3);
  expect(replicator.canVote).toBe(true);
});

it("takes itself and the members that it hears for present", () => {
  const lab = new Lab({ eu: 3 });
  lab.dead.add(1).add(3);
  expect([1, 2, 3].map((member) => lab.node(1).replicator.isHere(member))).toEqual([true, true, false]);
});

it("doubts a replica that takes the place of a lost member before its move has ended", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const { members } = lab.view.layout;
  const move = { partition: 0, replicas: [1, 2, 4], step: "copy", since: 1 } as const;
  replaceLayout(lab, { replicaSets: [[1, 2, 3]], moves: [move] });
  const next = {
    ...lab.view.layout,
    members: members.filter(({ number }) => number !== 3),
    replicaSets: [[1, 2, 4]],
  };
  for (const at of [1, 4]) lab.node(at).replicator.layoutStored(next);
  expect([1, 4].map((at) => lab.node(at).replica.doubt !== undefined)).toEqual([false, true]);
});

describe("a later layout that a lost peer has named", () => {
  /** An operation of one second is under way when the peer is lost. */
  function lost() {
    const lab = new Lab({ eu: 3 });
    const { environment, replicator } = lab.node(1);
    hearOfLaterLayout(lab, 1, 2);
    lab.begin(1, getOf("k"), { timeoutMs: 1_000 });
    environment.links.down(2);
    replicator.peerDown(2);
    return { lab, environment };
  }

  it("is forgotten once the operations are over that may have counted that peer", () => {
    const { environment, lab } = lost();
    lab.runFor(990);
    expect(environment.fence.isBehind).toBe(true);
    lab.runFor(20);
    expect(environment.fence.isBehind).toBe(false);
  });

  it("is still waited for if the peer is back by then", () => {
    const { environment, lab } = lost();
    environment.links.up(2);
    lab.runFor(2_000);
    expect(environment.fence.isBehind).toBe(true);
  });
});
