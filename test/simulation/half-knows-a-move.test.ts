/**
 * Some replicas miss a move. Those that knew of it may lose their disks, and be filled by the others alone. Once they have the latest layout, no
 * quorum read may miss what they had acknowledged.
 */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { apply, change } from "./moving.js";
import { eu, wired } from "./wiring.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;
const NODES = eu(1, 2, 3, 4, 5, 6, 7);

function begin(replicas: number, nodesPerRegion = NODES.length) {
  const waiting = NODES.slice(replicas, nodesPerRegion);
  const wiring = wired({ regions: ["eu"], nodesPerRegion, replicas, waiting });
  const { cluster } = wiring;
  cluster.put("eu-1", "k", "old");
  change(cluster, "eu-1", { kind: "stage", edit: { replicasPerRegion: replicas } });
  cluster.runFor(5_000);
  /** Each side reaches only itself. All other nodes are one more side. */
  const regroup = (...sides: string[][]): void => {
    cluster.healAll();
    for (const side of sides) wiring.split(side);
    cluster.runFor(20_000);
  };
  return {
    ...wiring,
    regroup,
    resize(replicasPerRegion: number, ids: string[], capacity: number): void {
      apply(cluster, "eu-1", { replicasPerRegion, capacities: new Map(ids.map((id) => [id, capacity])) });
    },
    isolateIn(step: string, id: string): void {
      wiring.untilStep(id, step);
      cluster.isolate(id);
    },
    /** eu-2 hears nothing of the new members. */
    join(...numbers: number[]): void {
      for (const number of numbers) {
        const host = `eu-${number}`;
        const addresses = { clientAddress: `${host}:1`, peerAddress: `${host}:2`, adminAddress: `${host}:3` };
        const newcomer = { nodeId: host, region: "eu", zone: "a", host, ...addresses };
        cluster.node("eu-1").api.changeLayout({ kind: "join", newcomer, number: undefined }, () => undefined);
        wiring.until("it is a member", () => cluster.view.memberByNumber(number) !== undefined);
        const node = cluster.addNode({ ...newcomer, number }, cluster.view.layout);
        cluster.isolate("eu-2");
        cluster.start(node);
        cluster.runFor(5_000);
      }
    },
    writeAndRefill(wiped: string[], stale: string[], ...apart: string[][]): void {
      cluster.runFor(30_000);
      expect(cluster.put("eu-1", "k", "new", QUORUM).kind).toBe("written");
      cluster.runFor(1_000);
      for (const id of wiped) cluster.wipe(cluster.node(id));
      regroup([...wiped, ...stale], ...apart);
      for (const id of wiped) cluster.start(cluster.node(id));
      cluster.runFor(20_000);
    },
    expectNoReadWithout(intact: string[]): void {
      regroup(intact);
      expect(cluster.node("eu-2").api.layout.version).toBe(cluster.view.layout.version);
      expect(cluster.get("eu-2", "k", QUORUM).kind).toBe("failed");
      regroup();
      expect(cluster.values("eu-2", "k", QUORUM)).toEqual(["new"]);
    },
  };
}

describe("an emptied replica that has heard half of an even set", () => {
  it.each([
    { from: 2, stale: eu(2) },
    { from: 4, stale: eu(2, 3) },
  ])("serves no quorum read with those who have missed a move from $from copies", ({ from, stale }) => {
    const { cluster, ...stage } = begin(from);
    stage.regroup(stale);
    stage.resize(from + 1, eu(from + 1), 1);
    stage.writeAndRefill(eu(1), stale);
    expect(cluster.get("eu-2", "k", QUORUM).kind).toBe("failed");
    expect(cluster.put("eu-2", "k", "aside", QUORUM).kind).toBe("failed");
    expect(cluster.node("eu-1").api.status().reason).toMatch(/do not vote in reads yet; not reached: .*eu-7/);
  });

  it.each(eu(1, 2))("keeps %s from dropping the write of a session from its token", (id) => {
    const { cluster, ...stage } = begin(2);
    stage.regroup(eu(2));
    const options = {
      consistency: { level: "TWO" },
      isOrdered: false,
      session: new VersionVector(),
    } as const;
    stage.resize(3, eu(3), 1);
    stage.writeAndRefill(eu(1), eu(2));
    const put = cluster.put(id, "mine", "v", options);
    expect(put.kind === "written" && put.seen?.size).toBe(1);
  });

  it.each(["is back", "is given up"])("votes once the third member %s", (how) => {
    const { cluster, ...stage } = begin(2, 3);
    stage.writeAndRefill(eu(1), eu(2));
    expect(cluster.get("eu-2", "k", QUORUM).kind).toBe("failed");
    expect(cluster.held("eu-2", "k")).toEqual(["new"]);
    if (how === "is back") cluster.healAll();
    else expect(change(cluster, "eu-2", { kind: "give-up", nodeIds: eu(3) }).kind).toBe("changed");
    cluster.runFor(10_000);
    expect(cluster.values("eu-2", "k", QUORUM)).toEqual(["new"]);
  });
});

describe("a replica that was filled by an outdated layout is in doubt under the latest one", () => {
  it.each([
    { from: 2, to: 3, stale: eu(2), wiped: eu(1), intact: eu(3) },
    { from: 4, to: 5, stale: eu(2, 3), wiped: eu(1), intact: eu(4, 5) },
    { from: 3, to: 5, stale: eu(2), wiped: eu(1, 3), intact: eu(4, 5) },
  ])("if $from copies have become $to", ({ from, intact, stale, to, wiped }) => {
    const stage = begin(from);
    stage.regroup(stale);
    stage.resize(to, NODES.slice(from, to), 1);
    stage.writeAndRefill(wiped, stale);
    stage.expectNoReadWithout(intact);
  });

  it("if the set has only shrunk", () => {
    const stage = begin(4);
    stage.regroup(eu(2, 4));
    stage.resize(3, eu(4), 0);
    stage.writeAndRefill(eu(1), eu(2, 4));
    stage.expectNoReadWithout(eu(3));
  });

  it.each([1, 3])("if eu-%d learns the steps one by one, from members that have missed the rest", (wiped) => {
    const stage = begin(2);
    stage.resize(3, eu(3), 1);
    stage.isolateIn("copy", "eu-2");
    stage.isolateIn("both", "eu-7");
    stage.writeAndRefill(eu(wiped), eu(2), eu(7));
    stage.regroup(eu(wiped, 2, 7));
    stage.expectNoReadWithout(eu(4 - wiped));
  });

  it("if the cluster is still in the step `both`", () => {
    const stage = begin(3);
    stage.regroup(eu(2));
    stage.resize(5, eu(4, 5), 1);
    stage.isolateIn("both", "eu-5");
    stage.writeAndRefill(eu(1, 3), eu(2), eu(5));
    expect(stage.stepAt("eu-4")).toBe("both");
    stage.expectNoReadWithout(eu(4, 5));
  });

  it("if it has restarted in between", () => {
    const { cluster, ...stage } = begin(3);
    stage.regroup(eu(2));
    stage.resize(5, eu(4, 5), 1);
    stage.writeAndRefill(eu(1, 3), eu(2));
    cluster.kill(cluster.node("eu-1"), true);
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(10_000);
    stage.expectNoReadWithout(eu(4, 5));
  });
});

it("a write that quorum reads miss, because most members of an old layout were emptied, is back once its replicas are", () => {
  const { cluster, ...stage } = begin(3, 3);
  stage.regroup(eu(2));
  stage.join(4, 5, 6);
  stage.resize(5, eu(4, 5), 1);
  stage.writeAndRefill(eu(1, 3), eu(2));
  stage.regroup(eu(4, 5));
  // docs/consistency.md has this exception.
  expect(cluster.values("eu-2", "k", QUORUM)).toEqual(["old"]);
  stage.regroup();
  expect(cluster.values("eu-2", "k", QUORUM)).toEqual(["new"]);
});

it.each([
  { heard: "nobody", emptied: [] },
  { heard: "an emptied replica", emptied: eu(1) },
  { heard: "an emptied member that was no replica", emptied: eu(3) },
])("a backup at a replica that has missed a move, and hears $heard, warns", ({ emptied }) => {
  const { cluster, ...stage } = begin(2, 3);
  stage.regroup(eu(2));
  stage.resize(3, eu(3), 1);
  stage.writeAndRefill(emptied, eu(2));
  let read: unknown;
  const plan = { partition: 0, since: undefined, bucket: undefined, prefix: Buffer.alloc(0) };
  cluster.node("eu-2").api.readPartition(plan, (answer) => {
    read = answer;
  });
  stage.until("the backup begins", () => read !== undefined);
  expect(cluster.held("eu-2", "k")).toEqual(["old"]);
  expect(read).toMatchObject({ unheardRegions: ["eu"] });
});
