/** A peer is sent the layout once, when it says that it has an older one: so that one may not get lost. */
import { describe, expect, it, vi } from "vitest";
import type { ViewMessage } from "../../../../src/codec/index.js";
import type { Replicator } from "../../../../src/replication/index.js";
import { LayoutGossip } from "../../../../src/replication/layouts/layout-gossip.js";
import {
  encodeLayout,
  type Layout,
  layoutHash,
  nameOf,
  removeMember,
  stageChange,
} from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

const OF_AN_OLDER_LAYOUT: ViewMessage = {
  type: "view",
  version: 1,
  layoutVersion: 0,
  layoutHash: "0123456789abcdef",
  incarnations: new Map(),
  kept: [],
  releases: new Map(),
};

it("sends our layout to a peer that has an older one", () => {
  const lab = new Lab({ eu: 2 });
  const { replicator, sent } = lab.node(1);
  replicator.receive(2, OF_AN_OLDER_LAYOUT);
  lab.runFor(100);
  expect(sent).toMatchObject([{ to: 2, message: { type: "layout" } }]);
});

it("sends a new layout to every peer at once: who knows only that there is one answers nothing until it comes", () => {
  const lab = new Lab({ eu: 3 });
  const { replicator, sent } = lab.node(1);
  replicator.layoutChanged({ left: [], opened: [] });
  lab.runFor(1);
  expect(sent.filter(({ message }) => message.type === "layout").map(({ to }) => to)).toEqual([2, 3]);
  replicator.close();
});

it("closes the link when its queue has no room for the layout: the next one begins with it", () => {
  const lab = new Lab({ eu: 2 });
  const { environment, replicator } = lab.node(1);
  for (const body of [Buffer.alloc(1024 * 1024), Buffer.alloc(16)])
    while (environment.links.send(2, { type: "layout", bytes: body }));
  expect(() => replicator.receive(2, OF_AN_OLDER_LAYOUT)).toThrow("its queue has no room for the layout");
});

/** Node 2 says that it has this layout, as it does where its files say other things than ours. */
function hearsOf(lab: Lab, change: (layout: Layout) => Layout): Replicator {
  const { replicator, sent } = lab.node(1);
  const layout = change(lab.view.layout);
  replicator.receive(2, { ...OF_AN_OLDER_LAYOUT, layoutVersion: 1, layoutHash: layoutHash(layout) });
  expect([...replicator.layouts.disputes.keys()]).toEqual([2]);
  replicator.receive(2, { type: "layout", bytes: encodeLayout(layout) });
  lab.runFor(100);
  expect(sent).toMatchObject([{ to: 2, message: { type: "layout" } }]);
  return replicator;
}

it("answers a layout with other addresses by its own, once for each view of the peer", () => {
  const lab = new Lab({ eu: 2 });
  const { replicator, sent } = lab.node(1);
  const { members, ...rest } = lab.view.layout;
  const theirs = {
    ...rest,
    members: members.map((member) => ({ ...member, peerAddress: `${member.nodeId}:1` })),
  };
  const answersToThree = (): number => {
    for (let count = 0; count < 3; count++)
      replicator.receive(2, { type: "layout", bytes: encodeLayout(theirs) });
    lab.runFor(100);
    return sent.splice(0).filter(({ message }) => message.type === "layout").length;
  };
  expect([answersToThree(), answersToThree()]).toEqual([1, 0]);
  replicator.receive(2, { ...OF_AN_OLDER_LAYOUT, layoutVersion: 1, layoutHash: layoutHash(theirs) });
  expect(answersToThree()).toBe(1);
});

it("does not mind other addresses", () => {
  const lab = new Lab({ eu: 3 });
  const replicator = hearsOf(lab, ({ members, ...layout }) => ({
    ...layout,
    members: members.map((member) => ({ ...member, peerAddress: `${member.nodeId}:1` })),
  }));
  expect(replicator.layouts.disputes.size).toBe(0);
  lab.dead.add(3);
  expect(replicator.layoutWithout("eu-3")).toMatchObject({ kind: "next" });
});

it("names what else is different, until the link is down", () => {
  const lab = new Lab({ eu: 3 });
  const replicator = hearsOf(lab, ({ members, ...layout }) => ({
    ...layout,
    members: members.map((member) => ({ ...member, zone: "b" })).slice(0, 3),
    replicasPerRegion: 4,
  }));
  expect(replicator.layouts.disputes.get(2)).toMatch(
    /^eu-1 is in zone b instead of a; .*replicas is 4 instead of 3$/,
  );
  lab.dead.add(3);
  expect(replicator.layoutWithout("eu-3")).toMatchObject({ kind: "later" });
  lab.breakLink(1, 2);
  expect(replicator.layouts.disputes.size).toBe(0);
});

it("goes by the later layout of a node that is no member yet, and by no other one that such a node has", () => {
  const lab = new Lab({ eu: 3 });
  const { environment, replicator } = lab.node(1);
  const adopt = vi.spyOn(environment, "adoptLayout");
  const next = stageChange(lab.view.layout, { capacities: new Map([["eu-3", 7]]) });
  for (const layout of [lab.view.layout, { ...next, clusterId: "another" }])
    replicator.layouts.learn(encodeLayout(layout));
  expect(adopt).not.toHaveBeenCalled();
  replicator.layouts.learn(encodeLayout(next));
  expect(adopt).toHaveBeenCalledWith(next, expect.anything());
});

/** A member that goes by layout 2. It can go on to layout 3. */
function gossipOf() {
  const member = ScriptedNode.among({ eu: 4 });
  const staged = (layout: Layout, capacity: number): Layout =>
    stageChange(layout, { capacities: new Map([["eu-3", capacity]]) });
  const earlier = member.layout;
  member.goBy(staged(earlier, 7));
  const agreeing = new Set<number>();
  const recognise = vi.fn();
  const gossip = new LayoutGossip(member.environment, {
    hasOurLayout: (peer) => agreeing.has(peer),
    isLayoutShared: true,
    recognise,
  });
  const receive = (layout: Layout): void =>
    gossip.receive(2, { type: "layout", bytes: encodeLayout(layout) });
  const compare = (layoutVersion: number): void =>
    gossip.compare(2, { ...OF_AN_OLDER_LAYOUT, layoutVersion });
  return { agreeing, compare, earlier, gossip, later: staged(member.layout, 8), member, receive, recognise };
}

describe("the layout of a peer", () => {
  it("is adopted if it is a later one, and ignored if it is an earlier one", () => {
    const { earlier, gossip, later, member, receive } = gossipOf();
    receive(earlier);
    receive(later);
    expect([member.adopted, gossip.disputes.size, member.errors]).toEqual([[later], 0, []]);
  });

  it("is disputed if this node cannot take it, and the log has that once", () => {
    const { gossip, member, receive } = gossipOf();
    receive(removeMember(member.layout, "eu-1"));
    receive(removeMember(member.layout, "eu-1"));
    const difference = "it has layout 3, which this node cannot take: this node is not a member of it";
    expect([...gossip.disputes]).toEqual([[2, difference]]);
    expect([member.adopted, member.errors]).toEqual([[], [{ peer: 2, difference }]]);
  });

  it("ends the link if it cannot be read", () => {
    const { gossip, member } = gossipOf();
    gossip.receive(2, { type: "layout", bytes: Buffer.from("{}") });
    expect(member.resets).toEqual([{ peer: 2, reason: expect.stringContaining("a layout that is none") }]);
  });

  it("is waited for if its name is a later one", () => {
    const { compare, gossip, member } = gossipOf();
    compare(3);
    expect([member.takeAll(), gossip.disputes.size]).toEqual([[], 0]);
  });

  it("is recognised if it is ours, which ends a dispute", () => {
    const { compare, gossip, member, receive, recognise } = gossipOf();
    compare(2);
    expect([...gossip.disputes]).toEqual([[2, "it has another layout 2"]]);
    receive(member.layout);
    expect([recognise.mock.calls, gossip.disputes.size]).toEqual([[[2, nameOf(member.layout).hash]], 0]);
  });

  it("stays disputed for the reason that tells most, until the peer names ours", () => {
    const { agreeing, compare, gossip, member, receive } = gossipOf();
    receive(removeMember(member.layout, "eu-1"));
    compare(2);
    expect(gossip.disputes.get(2)).toContain("cannot take");
    expect(member.takeAll()).toHaveLength(1);
    agreeing.add(2);
    compare(2);
    expect([member.takeAll(), gossip.disputes.size]).toEqual([[], 0]);
  });
});

it("a new layout ends all disputes, and goes only to linked peers that lack it", () => {
  const { agreeing, compare, gossip, member } = gossipOf();
  compare(2);
  member.takeAll();
  agreeing.add(3);
  member.unlinked.add(4);
  gossip.tellAll();
  expect(member.takeAll()).toEqual([{ to: 2, type: "layout", bytes: encodeLayout(member.layout) }]);
  expect([gossip.disputes.size, member.resets]).toEqual([0, []]);
});

it("a stranger changes nothing with what is no layout, or with another one of no later version", () => {
  const { earlier, gossip, member } = gossipOf();
  gossip.learn(Buffer.from("{}"));
  gossip.learn(encodeLayout(earlier));
  for (let capacity = 10; capacity < 20; capacity++)
    gossip.learn(encodeLayout(stageChange(earlier, { capacities: new Map([["eu-3", capacity]]) })));
  expect([member.adopted, member.resets]).toEqual([[], []]);
});
