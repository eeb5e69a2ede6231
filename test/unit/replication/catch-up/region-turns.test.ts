/** Of the replicas of a region that have nothing, one fetches a partition from another region (see `RegionTurns`). */
import { describe, expect, it, vi } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { RegionTurns } from "../../../../src/replication/catch-up/region-turns.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

it("the others wait for as long as that one fills replicas, and not much longer", () => {
  const lab = new Lab({ eu: 1, us: 2 });
  const [first = 0, second = 0] = lab.view.replicasIn(0, "us");
  const [filling, waiting] = [first, second].map(
    (number) => new RegionTurns(lab.node(number).environment, () => false),
  );
  const { replica, replicator } = lab.node(second);
  replica.setDoubt(newDoubt("empty"));
  vi.spyOn(replicator, "receive").mockImplementation((from, { type }) => {
    if (type === "filling") waiting?.receive(from);
  });
  for (let round = 0; round < 30; round++) {
    filling?.tell();
    lab.runFor(2_000);
    expect(waiting?.isWaiting(replica)).toBe(true);
  }
  lab.runFor(15_000);
  expect(waiting?.isWaiting(replica)).toBe(false);
});

describe("the last of three empty replicas of a region", () => {
  function last() {
    const node = new ScriptedNode([[4, 2, 3, 1]], { regions: ["us", "us", "us", "eu"] });
    const sources = new Set<number>();
    const turns = new RegionTurns(node.environment, (_partition, member) => sources.has(member));
    node.replica().setDoubt(newDoubt("empty"));
    return { isWaiting: () => turns.isWaiting(node.replica()), node, sources, turns };
  }

  it("waits until the turn has passed both others, and it does not come back to them", () => {
    const { isWaiting, node } = last();
    node.dead.add(2);
    expect(isWaiting()).toBe(true);
    node.dead.clear();
    node.dead.add(3);
    expect(isWaiting()).toBe(false);
    node.dead.clear();
    expect(isWaiting()).toBe(false);
  });

  it("waits for others that are away while its node still connects", () => {
    const { isWaiting, node } = last();
    node.isDiscovering = true;
    node.dead.add(2).add(3);
    expect(isWaiting()).toBe(true);
  });

  it("does not wait for others that have the partition, because they have refused it", () => {
    const { isWaiting, sources } = last();
    sources.add(2).add(3);
    expect(isWaiting()).toBe(false);
  });

  it.each(["is new to the node", "was filled meanwhile"])("waits anew if the partition %s", (why) => {
    const { isWaiting, node, turns } = last();
    node.dead.add(2).add(3);
    expect(isWaiting()).toBe(false);
    node.dead.clear();
    if (why === "is new to the node") turns.reset(0);
    else {
      node.replica().setDoubt(undefined);
      expect(isWaiting()).toBe(false);
      node.replica().setDoubt(newDoubt("empty"));
    }
    expect(isWaiting()).toBe(true);
  });

  it("tells that it fills replicas to those of its region who understand that", () => {
    const { node, turns } = last();
    node.features.set(2, FEATURES.paces - 1).set(3, FEATURES.paces);
    turns.tell();
    expect(node.sent).toEqual([{ to: 3, message: { type: "filling" } }]);
  });
});
