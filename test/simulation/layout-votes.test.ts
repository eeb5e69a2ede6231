/** There is one layout of each version, whoever asks for changes, and whoever dies in the middle of one. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { LayoutOutcome, LayoutRequest } from "../../src/node/index.js";
import { PeerLinks } from "../../src/replication/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { layoutHash } from "../../src/topology/index.js";
import { change } from "./moving.js";
import { wired } from "./wiring.js";

const SHAPE = { regions: ["eu"], nodesPerRegion: 5, partitions: 2 } as const;

function planning(nodeId: string, capacity: number): LayoutRequest {
  return { kind: "stage", edit: { capacities: new Map([[nodeId, capacity]]) } };
}

/** The answers as they come. */
function ask(cluster: SimulatedCluster, at: string, request: LayoutRequest): { outcome?: LayoutOutcome } {
  const answer: { outcome?: LayoutOutcome } = {};
  cluster.node(at).api.changeLayout(request, (outcome) => {
    answer.outcome = outcome;
  });
  return answer;
}

/** Different layouts among the nodes from this one on. */
function layoutsFrom(first: number, cluster: SimulatedCluster): Set<string> {
  const nodes = cluster.nodes.filter(({ member }) => member.number >= first);
  return new Set(nodes.map(({ api }) => `${api.layout.version} ${layoutHash(api.layout)}`));
}

it("two operators who plan at the same moment get one layout after the other, with both changes", () => {
  const cluster = SimulatedCluster.ready(SHAPE);
  const answers = ["eu-1", "eu-2", "eu-3"].map((at, i) => ask(cluster, at, planning(`eu-${i + 3}`, i + 2)));
  cluster.waitUntil("all are answered", () => answers.every(({ outcome }) => outcome !== undefined));
  const versions = answers.map(({ outcome }) => outcome?.kind === "changed" && outcome.layout.version);
  expect(versions.toSorted()).toEqual([2, 3, 4]);
  cluster.waitUntil("all have it", () => layoutsFrom(1, cluster).size === 1);
  expect(cluster.node("eu-5").api.layout.staged?.capacities).toEqual([
    [3, 2],
    [4, 3],
    [5, 4],
  ]);
  cluster.stopAll();
});

it("a minority changes nothing, and names whom it misses and the way out", () => {
  const cluster = SimulatedCluster.ready(SHAPE);
  for (const nodeId of ["eu-3", "eu-4", "eu-5"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  const answer = ask(cluster, "eu-1", planning("eu-2", 2));
  cluster.waitUntil("it is answered", () => answer.outcome !== undefined);
  expect(answer.outcome).toMatchObject({
    kind: "failed",
    reason: "LAYOUT_REFUSED",
    message: expect.stringMatching(
      /not heard, or of an earlier version: eu-3, eu-4, eu-5\..* start .* mend the network .* --lost`$/,
    ),
  });
  expect(cluster.node("eu-1").api.layout.version).toBe(1);
  cluster.stopAll();
});

it("members finish the change of somebody who has died with their votes, before they make their own", () => {
  let leftBehind = 0;
  // Whoever asks dies a little later each time, so that every step of the ballot is its last one.
  for (let diesAfterMs = 1; diesAfterMs <= 12; diesAfterMs++) {
    const cluster = SimulatedCluster.ready(SHAPE);
    ask(cluster, "eu-1", planning("eu-3", 7));
    cluster.runFor(diesAfterMs);
    cluster.kill(cluster.node("eu-1"));
    const hadIt = [2, 3, 4, 5].filter((n) => cluster.node(`eu-${n}`).api.layout.version > 1).length;
    const own = ask(cluster, "eu-2", planning("eu-4", 9));
    cluster.waitUntil("it is answered", () => own.outcome !== undefined);
    expect(own.outcome?.kind).toBe("changed");
    const capacities = cluster.node("eu-2").api.layout.staged?.capacities ?? [];
    expect(capacities).toContainEqual([4, 9]);
    if (hadIt === 0 && capacities.some(([number]) => number === 3)) leftBehind++;
    cluster.waitUntil("all have it", () => layoutsFrom(2, cluster).size === 1);
    cluster.stopAll();
  }
  expect(leftBehind).toBeGreaterThan(0);
});

it("two halves that are cut off from each other do not both change the layout, also if one takes a member back", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 4, partitions: 2 });
  for (const one of ["eu-1", "eu-2"]) for (const other of ["eu-3", "eu-4"]) cluster.cut(one, other);
  cluster.runFor(5_000);
  const place = { region: "eu", zone: "a", host: "h", nodeId: "eu-1" };
  const newcomer = { ...place, clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
  const answer = ask(cluster, "eu-3", { kind: "join", newcomer, number: 1 });
  cluster.waitUntil("it is answered", () => answer.outcome !== undefined);
  expect(answer.outcome).toMatchObject({ kind: "failed" });
  expect(cluster.node("eu-3").api.layout.version).toBe(1);
  cluster.stopAll();
});

it("who is left after half of the cluster was lost gives it up, and it does not come back", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 2, partitions: 2 });
  expect(cluster.put("eu-1", "k", "shared", { consistency: { level: "ALL" } }).kind).toBe("written");
  for (const eu of ["eu-1", "eu-2"]) for (const us of ["us-1", "us-2"]) cluster.cut(eu, us);
  cluster.waitUntil("it is missed", () => {
    const { peers } = cluster.node("eu-1").api.status();
    return peers.filter(({ isAlive }) => isAlive).length === 1;
  });
  const planned = ask(cluster, "eu-1", planning("eu-1", 2));
  cluster.waitUntil("it is answered", () => planned.outcome !== undefined);
  expect(planned.outcome).toMatchObject({ kind: "failed", reason: "LAYOUT_REFUSED" });

  const givenUp = ask(cluster, "eu-1", { kind: "give-up", nodeIds: ["us-1", "us-2"] });
  cluster.waitUntil("it is answered", () => givenUp.outcome !== undefined);
  expect(givenUp.outcome).toMatchObject({ kind: "changed", layout: { version: 1_000_001 } });
  cluster.waitUntil("both have it", () => cluster.node("eu-2").api.layout.version === 1_000_001);
  expect(cluster.values("eu-2", "k", { consistency: { level: "ALL" } })).toEqual(["shared"]);
  const later = ask(cluster, "eu-2", planning("eu-1", 2));
  cluster.waitUntil("it is answered", () => later.outcome !== undefined);
  expect(later.outcome).toMatchObject({ kind: "changed", layout: { version: 1_000_002 } });

  cluster.healAll();
  const lost = [cluster.node("us-1"), cluster.node("us-2")];
  cluster.waitUntil("the others hear of it, and end", () =>
    lost.every(({ ends }) => ends.some(({ kind }) => kind === "removed")),
  );
  cluster.stopAll();
});

it("two halves that have given each other up never link again, whichever has the later layout", () => {
  const crossed: string[] = [];
  // The cluster names a receiver by the layout of one half, in which those of the other half have only a number.
  const isInEu = (name: string): boolean => /^(eu-|no member [12]$)/.test(name);
  const cluster = SimulatedCluster.ready({
    regions: ["eu", "us"],
    nodesPerRegion: 2,
    partitions: 2,
    onMessage: (from, to, { type }) => {
      if (isInEu(from) !== isInEu(to)) crossed.push(`${type} from ${from} to ${to}`);
    },
  });
  const all = { consistency: { level: "ALL" } } as const;
  expect(cluster.put("eu-1", "shared", "v", all).kind).toBe("written");
  expect(crossed).not.toEqual([]);
  cluster.cutRegions("eu", "us");
  cluster.runFor(10_000);
  for (const [side, other] of [
    ["eu", "us"],
    ["us", "eu"],
  ]) {
    const givenUp = change(cluster, `${side}-1`, { kind: "give-up", nodeIds: [`${other}-1`, `${other}-2`] });
    expect(givenUp).toMatchObject({ kind: "changed", layout: { version: 1_000_001 } });
  }
  cluster.waitUntil("all have theirs", () => cluster.nodes.every(({ api }) => api.layout.version > 1));
  crossed.length = 0;
  const expectApart = (key: string): void => {
    for (const side of ["eu", "us"]) expect(cluster.put(`${side}-1`, key, side, all).kind).toBe("written");
    cluster.runFor(60_000);
    expect(crossed).toEqual([]);
    for (const { api, ends, member } of cluster.nodes) {
      const { nodeId, region } = member;
      expect(ends).toEqual([]);
      expect(api.layout.members.map((each) => each.nodeId)).toEqual([`${region}-1`, `${region}-2`]);
      expect([cluster.held(nodeId, "shared"), cluster.held(nodeId, key)]).toEqual([["v"], [region]]);
    }
  };
  cluster.healAll();
  expectApart("with equal versions");
  expect(change(cluster, "us-1", planning("us-2", 2))).toMatchObject({ layout: { version: 1_000_002 } });
  expectApart("with a later version on one side");
  // Their configurations still name all four members.
  for (const node of cluster.nodes) cluster.kill(node);
  for (const node of cluster.nodes) cluster.start(node);
  cluster.waitUntil("all are ready", () => cluster.nodes.every(({ api }) => api.status().state === "READY"));
  expectApart("after a restart");
  cluster.stopAll();
});

it("a node that has missed how its half gave up the other one is not taken in by that one", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 2 });
  const late = cluster.node("us-3");
  const idsIn = (region: string): string[] => cluster.inRegion(region).map(({ member }) => member.nodeId);
  cluster.cutRegions("eu", "us");
  cluster.kill(late);
  cluster.runFor(10_000);
  expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: idsIn("us") }).kind).toBe("changed");
  expect(change(cluster, "us-1", { kind: "give-up", nodeIds: idsIn("eu") }).kind).toBe("changed");
  cluster.healAll();
  for (const nodeId of ["us-1", "us-2"]) cluster.cut("us-3", nodeId);
  cluster.start(late);
  cluster.runFor(30_000);
  expect(late.ends).toMatchObject([{ kind: "removed" }]);
  expect(late.api.layout.version).toBe(1);
  for (const { api, ends, member } of cluster.nodes.filter((node) => node !== late))
    expect([ends, api.layout.members.map(({ nodeId }) => nodeId)]).toEqual([[], idsIn(member.region)]);
  cluster.healAll();
  cluster.cutRegions("eu", "us");
  cluster.replace(late);
  cluster.waitUntil("it has the layout of its half", () => late.api.layout.version > 1);
  expect(late.api.layout.members.map(({ nodeId }) => nodeId)).toEqual(idsIn("us"));
  cluster.stopAll();
});

it("a node that has stood still does not give up members that it has not heard for that reason", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
  const { host } = cluster.node("eu-1");
  host.pause();
  cluster.runFor(10_000);
  host.resume();
  expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: ["eu-2", "eu-3"] })).toMatchObject({
    reason: "REMOVAL_REFUSED",
    message: expect.stringContaining("is alive"),
  });
  cluster.stopAll();
});

it("a node whose machine was suspended does not give up the members that have closed their links meanwhile", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
  const { host } = cluster.node("eu-1");
  cluster.runFor(5_000);
  host.suspend();
  cluster.runFor(10_000);
  host.clock.step(10_000);
  host.wake();
  cluster.runFor(0.1);
  expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: ["eu-2", "eu-3"] })).toMatchObject({
    reason: "REMOVAL_REFUSED",
    message: expect.stringContaining("is alive"),
  });
  cluster.stopAll();
});

it("a node that has stood still gives up members that stay silent afterwards", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 2 });
  const { host } = cluster.node("eu-1");
  host.pause();
  for (const nodeId of ["eu-2", "eu-3"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(10_000);
  host.resume();
  expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: ["eu-2", "eu-3"] }).kind).toBe("changed");
  cluster.stopAll();
});

it("half of the members recall their votes while the other half tries to finish a ballot", () => {
  let isVoting = false;
  const cluster = SimulatedCluster.ready({
    ...SHAPE,
    nodesPerRegion: 6,
    cores: 3,
    onMessage: (_from, _to, message) => {
      isVoting ||= message.type === "vote-request" && message.layout.length > 0;
    },
  });
  const cores = cluster.nodes.slice(0, 3);
  ask(cluster, "eu-4", planning("eu-5", 2));
  while (!isVoting) cluster.runFor(0.05);
  for (const core of cores) cluster.wipe(core);
  cluster.runFor(4_000);
  for (const core of cores) cluster.start(core);
  cluster.waitUntil("the layout", () => cluster.nodes.every(({ api }) => api.layout.version === 2), 10_000);
  cluster.stopAll();
});

describe("a host with most of the members", () => {
  const JOIN: LayoutRequest = {
    kind: "join",
    newcomer: {
      region: "eu",
      zone: "a",
      host: "h",
      nodeId: "new",
      clientAddress: "h:1",
      peerAddress: "h:2",
      adminAddress: "h:3",
    },
    number: undefined,
  };
  // A node that joins asks again if the refusal names members that are not heard.
  const NEEDS_HOST = {
    message: expect.stringContaining("needs the vote of a second host"),
    metadata: { not_heard: expect.stringContaining("eu-5") },
  };

  function removeDead(cluster: SimulatedCluster, nodeId: string): void {
    const { api } = cluster.node("eu-1-core-1");
    api.removeMember(nodeId, () => undefined);
    cluster.waitUntil(
      "it is removed",
      () => api.layout.members.every((member) => member.nodeId !== nodeId),
      10_000,
    );
  }

  it("makes no first change alone, but for the removal of a dead one", () => {
    const cluster = SimulatedCluster.ready({ ...SHAPE, cores: 3 });
    for (const nodeId of ["eu-4", "eu-5"]) cluster.kill(cluster.node(nodeId));
    cluster.runFor(5_000);
    expect(change(cluster, "eu-1-core-1", planning("eu-4", 2))).toMatchObject(NEEDS_HOST);
    removeDead(cluster, "eu-4");
    cluster.stopAll();
  });

  it("makes later changes alone, but takes no node in until the dead hosts are removed", () => {
    const cluster = SimulatedCluster.ready({ ...SHAPE, cores: 3 });
    expect(change(cluster, "eu-1-core-1", planning("eu-5", 2)).kind).toBe("changed");
    for (const nodeId of ["eu-4", "eu-5"]) cluster.kill(cluster.node(nodeId));
    cluster.runFor(15_000);
    expect(change(cluster, "eu-1-core-1", planning("eu-4", 2)).kind).toBe("changed");
    expect(change(cluster, "eu-1-core-1", JOIN)).toMatchObject(NEEDS_HOST);
    for (const nodeId of ["eu-4", "eu-5"]) removeDead(cluster, nodeId);
    expect(change(cluster, "eu-1-core-1", JOIN).kind).toBe("changed");
    cluster.stopAll();
  });

  it("does not finish alone a join for which only its own cores have voted", () => {
    let isVoting = false;
    const cluster = SimulatedCluster.ready({
      ...SHAPE,
      cores: 3,
      onMessage: (_from, _to, message) => {
        isVoting ||= message.type === "vote-request" && message.layout.length > 0;
      },
    });
    expect(change(cluster, "eu-1-core-1", planning("eu-5", 2)).kind).toBe("changed");
    cluster.runFor(1_000);
    isVoting = false;
    ask(cluster, "eu-1-core-1", JOIN);
    while (!isVoting) cluster.runFor(0.05);
    for (const nodeId of ["eu-4", "eu-5"]) cluster.kill(cluster.node(nodeId));
    cluster.runFor(15_000);
    expect(change(cluster, "eu-1-core-2", planning("eu-4", 2)).kind).toBe("failed");
    expect(cluster.view.layout.version).toBe(2);
    removeDead(cluster, "eu-4");
    cluster.stopAll();
  });
});

it.each(["runs on", "crashes"])(
  "a member that has recalled its votes from those who were given up, and %s, votes once",
  (what) => {
    const cluster = SimulatedCluster.ready({ ...SHAPE, nodesPerRegion: 7, partitions: 1 });
    const kept = ["eu-1", "eu-2", "eu-3"];
    const lost = ["eu-4", "eu-5", "eu-6", "eu-7"];
    const split = (ones: readonly string[], others: readonly string[]): void => {
      cluster.healAll();
      for (const one of ones) for (const other of others) cluster.cut(one, other);
    };
    cluster.runFor(15_000);
    split(kept, lost);
    cluster.runFor(10_000);
    expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: lost }).kind).toBe("changed");
    cluster.runFor(10_000);
    cluster.isolate("eu-3");
    expect(change(cluster, "eu-1", planning("eu-1", 2)).kind).toBe("changed");
    cluster.runFor(10_000);
    cluster.wipe(cluster.node("eu-2"));
    split(["eu-3"], ["eu-2", ...lost]);
    cluster.isolate("eu-1");
    cluster.start(cluster.node("eu-2"));
    cluster.runFor(10_000);
    split(kept, lost);
    cluster.isolate("eu-1");
    const emptied = cluster.node("eu-2");
    cluster.world.time.runUntil(() => emptied.api.layout.version > 1, 15_000);
    if (what === "crashes") {
      cluster.kill(emptied);
      cluster.start(emptied);
    }
    cluster.runFor(15_000);
    expect(change(cluster, "eu-3", planning("eu-1", 3)).kind).toBe("failed");
    split(kept, lost);
    cluster.runFor(15_000);
    expect(change(cluster, "eu-3", planning("eu-1", 3)).kind).toBe("changed");
    cluster.stopAll();
  },
);

it("two members of three go on without the third after one of them has recalled a vote from all", () => {
  let isAsked = false;
  const cluster: SimulatedCluster = SimulatedCluster.ready({
    ...SHAPE,
    nodesPerRegion: 3,
    onMessage: (_from, _to, message) => {
      if (isAsked || message.type !== "vote-request" || message.layout.length === 0) return;
      isAsked = true;
      for (const voter of ["eu-2", "eu-3"]) cluster.cut(voter, "eu-1", "a-to-b");
    },
  });
  cluster.runFor(15_000);
  ask(cluster, "eu-1", planning("eu-1", 2));
  cluster.runFor(100);
  cluster.wipe(cluster.node("eu-1"));
  cluster.healAll();
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(2_000);
  expect(cluster.view.layout.version).toBe(1);
  cluster.kill(cluster.node("eu-3"));
  cluster.waitUntil("the ballot is finished", () => cluster.node("eu-1").api.layout.version === 2);
  expect(change(cluster, "eu-2", planning("eu-1", 3)).kind).toBe("changed");
  cluster.stopAll();
});

it.each<LayoutRequest>([{ kind: "unstage" }, { kind: "apply", version: undefined }, planning("eu-3", 7)])(
  "a change that others have finished is not made again on top of a later plan: $kind",
  (request) => {
    const askedIds = new Set<number>();
    let isVoted = false;
    const cluster = SimulatedCluster.ready({
      ...SHAPE,
      nodesPerRegion: 3,
      onMessage: (from, _to, message) => {
        if (message.type === "vote-request" && message.version === 3 && message.layout.length > 0)
          askedIds.add(message.id);
        isVoted ||= from !== "eu-1" && message.type === "vote-reply" && askedIds.has(message.id);
      },
    });
    change(cluster, "eu-1", planning("eu-2", 2));
    cluster.runFor(2_000);
    const answer = ask(cluster, "eu-1", request);
    for (let step = 0; step < 10_000 && !isVoted; step++) cluster.runFor(0.05);
    for (const other of ["eu-2", "eu-3"]) cluster.cut("eu-1", other);
    // Without its links, it never gets layout 3.
    for (const other of [2, 3]) cluster.world.network.dropLink(1, other);
    // The node of the second operator finishes the first change, as layout 3.
    expect(change(cluster, "eu-2", planning("eu-3", 9))).toMatchObject({ layout: { version: 4 } });
    expect(answer.outcome).toBeUndefined();
    cluster.healAll();
    cluster.waitUntil("it is answered", () => answer.outcome !== undefined);
    const { staged, version } = cluster.node("eu-1").api.layout;
    expect([version, staged?.capacities.at(-1)]).toEqual([4, [3, 9]]);
    expect(answer.outcome).toMatchObject({ reason: "MAYBE_APPLIED" });
    cluster.stopAll();
  },
);

it("operators in two regions who overtake each other all get a definite answer", () => {
  const kinds = new Set<string | undefined>();
  for (let seed = 1; seed <= 16; seed++) {
    const cluster = SimulatedCluster.ready({ seed, regions: ["eu", "us"], nodesPerRegion: 4, partitions: 8 });
    const answers = ["eu-2", "us-1", "eu-3", "us-2"].map((nodeId) => {
      const answer = ask(cluster, nodeId, planning(nodeId, 2));
      cluster.runFor(10 * seed);
      return answer;
    });
    cluster.waitUntil("all are answered", () => answers.every(({ outcome }) => outcome !== undefined));
    for (const { outcome } of answers) kinds.add(outcome?.kind);
    cluster.stopAll();
  }
  expect([...kinds]).toEqual(["changed"]);
});

/** Views for this member do not arrive, until the returned function is called. Their sender knows that only if they are refused. */
function dropViewsTo(member: number, fate: "refused" | "lost"): () => void {
  const { send } = PeerLinks.prototype;
  const spy = vi.spyOn(PeerLinks.prototype, "send");
  spy.mockImplementation(function (this: PeerLinks, peer, message, encoded) {
    if (peer === member && message.type === "view") return fate === "lost";
    return send.call(this, peer, message, encoded);
  });
  const restore = (): void => spy.mockRestore();
  onTestFinished(restore);
  return restore;
}

it.each(["delivered", "refused", "lost"] as const)(
  "a ballot counts no promise of a member emptied since, while views are %s",
  (fate) => {
    const { clog, cluster, connect, until, untilSent } = wired({ seed: 1, ...SHAPE });
    // Attempts in vain raise the ballot of eu-1 above those of the others.
    cluster.isolate("eu-1");
    cluster.runFor(5_000);
    expect(change(cluster, "eu-1", planning("eu-3", 7)).kind).toBe("failed");
    connect("eu-1", "eu-2", "eu-3");
    cluster.runFor(5_000);

    // Only eu-2 promises. It then recalls its votes from the three who have not heard of that ballot.
    clog("eu-1", "eu-3", 900);
    const first = ask(cluster, "eu-1", planning("eu-3", 7));
    cluster.runFor(20);
    clog("eu-1", "eu-2", 880);
    clog("eu-2", "eu-1", 880);
    const emptied = cluster.node("eu-2");
    const restore = fate === "delivered" ? undefined : dropViewsTo(cluster.node("eu-1").member.number, fate);
    cluster.kill(emptied);
    cluster.wipe(emptied);
    cluster.start(emptied);
    untilSent("eu-3 eu-2 vote-reply", "eu-4 eu-2 vote-reply", "eu-5 eu-2 vote-reply");
    cluster.runFor(5);
    restore?.();

    // eu-5 wins a lower ballot, and can tell nobody of it.
    cluster.cut("eu-5", "eu-3");
    const second = ask(cluster, "eu-5", planning("eu-4", 9));
    for (const _ of ["promises", "votes"]) untilSent("eu-2 eu-5 vote-reply", "eu-4 eu-5 vote-reply");
    for (const voter of ["eu-2", "eu-4"]) clog("eu-5", voter, 10_000);
    until("both are answered", () => first.outcome !== undefined && second.outcome !== undefined);
    expect(second.outcome).toMatchObject({ kind: "changed", layout: { version: 2 } });
    expect(first.outcome).toMatchObject({ kind: "changed", layout: { version: 3 } });
  },
);
