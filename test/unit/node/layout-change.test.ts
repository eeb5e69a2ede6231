import { describe, expect, it } from "vitest";
import { FEATURES } from "../../../src/codec/index.js";
import { incarnationKey, LAYOUT_KEY, sealLayout } from "../../../src/node/folder/node-record.js";
import type { LayoutOutcome, LayoutRequest, NodeApi, RemovalOutcome } from "../../../src/node/index.js";
import { LayoutChange } from "../../../src/node/layout-change.js";
import { type Failure, failure, type Propose, type Replicator } from "../../../src/replication/index.js";
import { SimulatedCluster } from "../../../src/simulator/index.js";
import type { GroupCommit } from "../../../src/storage/index.js";
import {
  abortChange,
  applyChange,
  createLayout,
  type Layout,
  type Newcomer,
  removeMember,
  stageChange,
  unstageChange,
  withMember,
} from "../../../src/topology/index.js";
import { Lab } from "../replication/lab.js";
import { member, members } from "../topology/clusters.js";

/** These parts matter only to a node that is shown a later layout. */
const NO_ASKER = {
  self: { nodeId: "n1", number: 1 },
  learn: () => undefined,
  history: () => ({ awaitsLayout: false, isBehind: false }),
  isOver: () => false,
  removedBy: () => undefined,
};

const DEAD_AFTER_MS = 5_000;

/** At a machine of its own. */
function newcomerAt(nodeId: string, host: string): Newcomer {
  const at = (port: number): string => `${host}:${port}`;
  const addresses = { clientAddress: at(1), peerAddress: at(2), adminAddress: at(3) };
  return { nodeId, region: "eu", zone: "a", host, ...addresses };
}

it("a second removal waits until the node goes by the layout of the first", () => {
  const cluster = SimulatedCluster.ready({ nodesPerRegion: 2, partitions: 1 });
  for (const nodeId of ["us-1", "ap-1"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(DEAD_AFTER_MS);
  const outcomes = new Map<string, RemovalOutcome>();
  for (const nodeId of ["us-1", "ap-1"])
    cluster.node("eu-1").api.removeMember(nodeId, (outcome) => outcomes.set(nodeId, outcome));
  cluster.runFor(1_000);
  expect(outcomes.get("us-1")).toEqual({ kind: "removed", layoutVersion: 2 });
  expect(outcomes.get("ap-1")).toEqual({ kind: "removed", layoutVersion: 3 });
  cluster.stopAll();
});

describe("a node that has just started takes no member for lost that it has only not met yet", () => {
  /** It hears one of two others, and the second one half a second later. */
  function askedEarly(
    ask: (node: NodeApi, done: (outcome: { readonly kind: string }) => void) => void,
  ): unknown {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const asked = cluster.node("eu-1");
    cluster.stop(asked);
    cluster.cut("eu-1", "eu-3");
    cluster.start(asked);
    cluster.waitUntil("it has met the other one", () =>
      asked.api.status().peers.some(({ isAlive, nodeId }) => isAlive && nodeId === "eu-2"),
    );
    const outcomes: unknown[] = [];
    ask(asked.api, (outcome) => outcomes.push(outcome));
    cluster.runFor(500);
    cluster.healAll();
    cluster.runFor(5_000);
    cluster.stopAll();
    return outcomes;
  }

  it("if it is to remove that one", () =>
    expect(askedEarly((node, done) => node.removeMember("eu-3", done))).toMatchObject([
      { kind: "failed", message: expect.stringMatching(/eu-3 is alive/) },
    ]));

  it("if a new node has the name of that one", () => {
    const newcomer = newcomerAt("eu-3", "elsewhere");
    const request = { kind: "join", newcomer, number: undefined } as const;
    expect(askedEarly((node, done) => node.changeLayout(request, done))).toMatchObject([
      { kind: "failed", reason: "NOT_READY" },
    ]);
  });
});

it("members are removed one at a time, without a vote, while some of the others run the first release", () => {
  const lab = new Lab({ eu: 4 });
  let present = lab.view.layout;
  const replicator = {
    canVote: false,
    layoutWithout: (nodeId: string) => ({ kind: "next", layout: removeMember(present, nodeId), voters: [] }),
    downPeers: { memberRemoved: () => undefined },
    layoutStored: () => undefined,
  } as unknown as Replicator;
  const change = new LayoutChange({
    ...NO_ASKER,
    present: () => present,
    configured: present,
    clock: lab.node(1).environment.clock,
    commit: lab.node(1).environment.commit,
    replicator,
    adopted: (layout) => {
      present = layout;
    },
  });
  const outcomes: RemovalOutcome[] = [];
  const remove = (nodeId: string): void => change.remove(nodeId, (outcome) => outcomes.push(outcome));
  remove("eu-3");
  remove("eu-4");
  expect(outcomes).toMatchObject([{ kind: "failed", reason: "NOT_READY" }]);
  lab.runFor(100);
  remove("eu-4");
  lab.runFor(100);
  expect(outcomes.slice(1)).toEqual([
    { kind: "removed", layoutVersion: 2 },
    { kind: "removed", layoutVersion: 3 },
  ]);
  expect(present.members.map(({ nodeId }) => nodeId)).toEqual(["eu-1", "eu-2"]);
});

describe("two new nodes with one name", () => {
  function cluster(): { cluster: SimulatedCluster; ask: (member: string, host: string) => LayoutOutcome[] } {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const ask = (member: string, host: string): LayoutOutcome[] => {
      const outcomes: LayoutOutcome[] = [];
      const request = { kind: "join", newcomer: newcomerAt("eu-4", host), number: undefined } as const;
      cluster.node(member).api.changeLayout(request, (outcome) => outcomes.push(outcome));
      return outcomes;
    };
    return { cluster, ask };
  }

  it.each(["eu-1", "eu-2"])("do not become one member, if they ask eu-1 and %s at once", (other) => {
    const { ask, cluster: those } = cluster();
    const outcomes = [ask("eu-1", "one"), ask(other, "two")];
    those.runFor(2_000);
    expect(
      outcomes
        .flat()
        .map(({ kind }) => kind)
        .sort(),
    ).toEqual(["changed", "failed"]);
    expect(outcomes.flat().find(({ kind }) => kind === "failed")).toMatchObject({ reason: "NOT_READY" });
    those.stopAll();
  });

  it("are told apart once the first one is there", () => {
    const { ask, cluster: those } = cluster();
    const first = ask("eu-1", "one");
    those.runFor(1_000);
    const [joined] = first;
    if (joined?.kind !== "changed") throw new Error("it did not join");
    const member = joined.layout.members.find(({ nodeId }) => nodeId === "eu-4");
    if (member === undefined) throw new Error("unreachable");
    those.start(those.addNode(member, joined.layout));
    those.runFor(2_000);
    const second = ask("eu-2", "two");
    those.runFor(2_000);
    expect(second).toMatchObject([
      { reason: "LAYOUT_REFUSED", message: expect.stringMatching(/is a member already, and alive/) },
    ]);
    those.stopAll();
  });

  it("may be one that comes back elsewhere, if the first one is not heard for long", () => {
    const { ask, cluster: those } = cluster();
    ask("eu-1", "one");
    those.runFor(15_000);
    const second = ask("eu-2", "two");
    those.runFor(2_000);
    expect(second).toMatchObject([{ kind: "changed" }]);
    those.stopAll();
  });

  it("may be one that did not hear that it is a member, if both are at one place", () => {
    const { ask, cluster: those } = cluster();
    const outcomes = [ask("eu-1", "one"), ask("eu-2", "one")];
    those.runFor(2_000);
    expect(outcomes.flat()).toMatchObject([{ kind: "changed" }, { kind: "changed" }]);
    those.stopAll();
  });
});

describe("a node with the folder of a member, at other addresses", () => {
  function ask(cluster: SimulatedCluster): LayoutOutcome[] {
    const outcomes: LayoutOutcome[] = [];
    const { number } = cluster.node("eu-3").member;
    const request = { kind: "join", newcomer: newcomerAt("eu-3", "copy"), number } as const;
    cluster.node("eu-1").api.changeLayout(request, (outcome) => outcomes.push(outcome));
    return outcomes;
  }

  it("does not take the place of that member while it is alive", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const outcomes = ask(cluster);
    cluster.runFor(10_000);
    expect(outcomes).toMatchObject([
      {
        reason: "LAYOUT_REFUSED",
        message: expect.stringMatching(/^eu-3 is alive at .* a copy of its data folder/),
      },
    ]);
    expect(cluster.node("eu-1").api.layout.version).toBe(1);
    cluster.stopAll();
  });

  it("is taken in once the others have noticed that the member is gone", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
    const outcomes = ask(cluster);
    cluster.runFor(1_000);
    expect(outcomes).toEqual([]);
    cluster.kill(cluster.node("eu-3"));
    cluster.runFor(DEAD_AFTER_MS);
    expect(outcomes).toMatchObject([{ kind: "changed" }]);
    cluster.stopAll();
  });
});

/** A node whose proposals all win their vote, and whose disk is durable when the test says so. */
class Proposer {
  layout: Layout;
  canVote = true;
  nowMs = 0;
  /** The level of features that the cluster may use. */
  level: number = FEATURES.paces;
  readonly away = new Set<number>();
  /** What the replicator says of a removal. */
  removal: ReturnType<Propose> = failure("REMOVAL_REFUSED", "it is alive");
  /** Those of the last proposal. */
  voters: readonly number[] | undefined;
  /** What the replicator and the disk were told, in order. */
  readonly events: unknown[] = [];
  readonly waiting: (() => void)[] = [];
  readonly change: LayoutChange;

  constructor(count: number) {
    this.layout = createLayout({
      clusterId: "test",
      partitionCount: 4,
      replicasPerRegion: 1,
      members: members(count),
    });
    const self = this;
    const replicator = {
      get canVote() {
        return self.canVote;
      },
      isDiscovering: false,
      isHere: (number: number) => !this.away.has(number),
      layoutWithout: () => this.removal,
      layoutWithoutLost: () => this.removal,
      layoutStored: (layout: Layout) => this.events.push(["stored", layout]),
      downPeers: { memberRemoved: (number: number) => this.events.push(["removed", number]) },
      featureLevel: {
        askFor: (feature: number, done: (refusal?: Failure) => void) =>
          done(feature > this.level ? failure("NOT_FINALIZED", "not yet") : undefined),
      },
      votes: {
        change: (propose: Propose, done: (outcome: unknown) => void) => {
          const next = propose(this.layout);
          if (next.kind === "next") [this.layout, this.voters] = [next.layout, next.voters];
          done(next);
        },
      },
    };
    const commit = {
      put: (key: string, record: Buffer | undefined) => this.events.push([key, record]),
      putFlushed: (key: string, record: Buffer) => this.events.push([key, record]),
      whenDurable: (task: () => void) => this.waiting.push(task),
    };
    this.change = new LayoutChange({
      ...NO_ASKER,
      present: () => this.layout,
      configured: this.layout,
      clock: { monotonicMs: () => this.nowMs, wallMs: () => 0 },
      commit: commit as unknown as GroupCommit,
      replicator: replicator as unknown as Replicator,
      adopted: (layout) => {
        this.layout = layout;
        this.events.push("adopted");
      },
    });
  }

  ask(request: LayoutRequest): LayoutOutcome[] {
    const outcomes: LayoutOutcome[] = [];
    this.change.change(request, (outcome) => outcomes.push(outcome));
    return outcomes;
  }

  flush(): void {
    for (const task of this.waiting.splice(0)) task();
  }
}

const STAGE = { kind: "stage", edit: { replicasPerRegion: 2 } } as const;
const APPLY = { kind: "apply", version: undefined } as const;

/** The member with this number, as it introduces itself. */
function joining(of: number, place: Partial<Newcomer> = {}, number?: number): LayoutRequest {
  const { number: _, ...newcomer } = member(of, place);
  return { kind: "join", newcomer, number };
}

describe("a request of an operator", () => {
  it("plans a change, forgets it, begins it at its pace or aborts it, with the votes of all members", () => {
    const node = new Proposer(3);
    const steps: [LayoutRequest, (layout: Layout) => Layout][] = [
      [STAGE, (layout) => stageChange(layout, STAGE.edit)],
      [{ kind: "unstage" }, unstageChange],
      [STAGE, (layout) => stageChange(layout, STAGE.edit)],
      [{ kind: "apply", version: 4, maxMbps: 25 }, (layout) => applyChange(layout, 25)],
      [{ kind: "abort" }, abortChange],
    ];
    for (const [request, step] of steps) {
      const layout = step(node.layout);
      expect(node.ask(request)).toEqual([{ kind: "changed", layout }]);
      expect(node.voters).toEqual([1, 2, 3]);
    }
  });

  it("is refused with the reason of the layout", () =>
    expect(new Proposer(3).ask({ kind: "unstage" })).toEqual([
      failure("LAYOUT_REFUSED", "nothing is planned; nothing was done"),
    ]));

  it("lets an error through that is not one of the layout", () => {
    const edit = {
      get leaving(): never {
        throw new TypeError("a mistake");
      },
    };
    expect(() => new Proposer(3).ask({ kind: "stage", edit })).toThrow("a mistake");
  });

  it("does not apply a plan that has changed since the operator saw it", () => {
    const node = new Proposer(3);
    node.ask(STAGE);
    expect(node.ask({ kind: "apply", version: 1 })).toEqual([
      failure(
        "LAYOUT_REFUSED",
        "the layout has version 2 by now, and not 1; nothing was done: look at the plan again",
      ),
    ]);
    expect(node.ask(APPLY)).toMatchObject([{ kind: "changed" }]);
  });

  it("forgets a plan by its version only if that is the present one", () => {
    const node = new Proposer(3);
    node.ask(STAGE);
    expect(node.ask({ kind: "unstage", version: 1 })).toMatchObject([{ reason: "LAYOUT_REFUSED" }]);
    expect(node.ask({ kind: "unstage", version: 2 })).toMatchObject([{ kind: "changed" }]);
  });

  it("is refused while some members cannot vote", () => {
    const node = new Proposer(3);
    node.canVote = false;
    expect(node.ask(STAGE)).toMatchObject([
      { reason: "LAYOUT_REFUSED", message: expect.stringMatching(/^some members run an earlier version/) },
    ]);
  });

  it("needs a cluster that may use layouts, and for a pace one that may use paces", () => {
    const node = new Proposer(3);
    node.level = FEATURES.layouts - 1;
    expect(node.ask(STAGE)).toMatchObject([{ reason: "NOT_FINALIZED" }]);
    node.level = FEATURES.layouts;
    expect(node.ask(STAGE)).toMatchObject([{ kind: "changed" }]);
    expect(node.ask({ ...APPLY, maxMbps: 25 })).toMatchObject([{ reason: "NOT_FINALIZED" }]);
    expect(node.ask(APPLY)).toMatchObject([{ kind: "changed" }]);
  });

  it("gives up lost members though an upgrade is not finalized", () => {
    const node = new Proposer(3);
    const layout = removeMember(node.layout, "n3");
    node.level = 1;
    node.removal = { kind: "next", layout, voters: [1] };
    expect(node.ask({ kind: "give-up", nodeIds: ["n3"] })).toEqual([{ kind: "changed", layout }]);
  });

  it.each(["failed", "later"])(
    "to remove a member without a vote hears why it cannot be done (%s)",
    (kind) => {
      const node = new Proposer(3);
      const why = failure("REMOVAL_REFUSED", "not now");
      node.canVote = false;
      node.removal = kind === "failed" ? why : { kind: "later", why };
      const outcomes: RemovalOutcome[] = [];
      node.change.remove("n3", (outcome) => outcomes.push(outcome));
      expect([outcomes, node.events]).toEqual([[why], []]);
    },
  );
});

describe("a node that joins", () => {
  it.each([
    ["without it, if the first member is there", 4, 3, [], [1, 2, 4]],
    ["with it, if the first member is away", 4, 3, [1], [1, 2, 3, 4]],
    ["with it, if it is the first member", 4, 1, [], [1, 2, 3, 4]],
    ["by the other one of two", 2, 1, [1], [2]],
  ])("again is voted on %s", (_how, count, number, away, voters) => {
    const node = new Proposer(count);
    for (const each of away) node.away.add(each);
    expect(node.ask(joining(number, {}, number))).toMatchObject([{ kind: "changed" }]);
    expect(node.voters).toEqual(voters);
  });

  it.each([
    ["at all its addresses", {}, ["n1", "n2", "n3"]],
    ["in another region", { region: "us" }, undefined],
    ["at another client address", { clientAddress: "other.test:1" }, undefined],
    ["at another peer address", { peerAddress: "other.test:1" }, undefined],
    ["at another admin address", { adminAddress: "other.test:1" }, undefined],
  ])("without a name is taken for a member that is away only at its place: %s", (_where, place, nodeIds) => {
    const node = new Proposer(3);
    node.away.add(3);
    const [outcome] = node.ask(joining(3, { ...place, nodeId: "" }));
    const isReturned = outcome?.kind === "changed" && outcome.layout.members.length === 3;
    expect(isReturned ? outcome.layout.members.map(({ nodeId }) => nodeId) : undefined).toEqual(nodeIds);
    expect(outcome).not.toMatchObject({ message: expect.stringMatching(/is a member of region/) });
  });

  it("with a number that is not that of its name is refused", () => {
    const node = new Proposer(3);
    node.away.add(3);
    expect(node.ask(joining(3, {}, 2))).toMatchObject([{ reason: "LAYOUT_REFUSED" }]);
  });

  it("elsewhere with the name of a member has to wait only if that one has just joined", () => {
    const node = new Proposer(3);
    node.nowMs = 500_000;
    const { number: _, ...newcomer } = member(4);
    node.change.adopt(withMember(node.layout, newcomer, undefined), () => undefined);
    node.flush();
    node.away.add(3).add(4);
    expect(node.ask(joining(3, { peerAddress: "other.test:3" }))).toMatchObject([{ kind: "changed" }]);
    expect(node.ask(joining(4, { peerAddress: "other.test:4" }))).toMatchObject([
      {
        reason: "NOT_READY",
        message: expect.stringMatching(/^n4 is a member at node4.test:7401, and may be/),
      },
    ]);
  });
});

it("a layout is stored without the traces of removed members, and counts once it is durable", () => {
  const node = new Proposer(3);
  const layout = removeMember(node.layout, "n2");
  node.change.adopt(layout, () => node.events.push("durable"));
  node.change.adopt(removeMember(layout, "n3"), () => node.events.push("the second one is durable"));
  expect(node.events.splice(0)).toEqual([
    ["removed", 2],
    [incarnationKey(2), undefined],
    [LAYOUT_KEY, sealLayout(layout)],
    ["stored", layout],
  ]);
  node.flush();
  expect(node.events).toEqual(["adopted", "durable"]);
});
