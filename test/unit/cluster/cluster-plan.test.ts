import { describe, expect, it } from "vitest";
import type { ClusterFile } from "../../../cluster/cluster-file.js";
import {
  type ClusterShape,
  checkSameShape,
  planCluster,
  planGrowth,
  planMove,
  withoutNodes,
} from "../../../cluster/cluster-plan.js";
import { findFreePorts, findFreeRange } from "../../../cluster/free-ports.js";

describe("a plan", () => {
  it("has a link from every node to every other, and no port twice", async () => {
    const plan = await planCluster({ regions: ["a", "b", "c"], nodesPerRegion: 2 }, false);
    const pairs = plan.links?.routes.map((route) => `${route.from} ${route.to}`) ?? [];
    expect(new Set(pairs).size).toBe(6 * 5);
    for (const route of plan.links?.routes ?? []) expect(route.from).not.toBe(route.to);
    const addresses = [
      ...plan.nodes.flatMap((node) => [node.client, node.peer, node.admin]),
      ...(plan.links?.routes.map((route) => route.listen) ?? []),
      plan.links?.control,
    ];
    expect(new Set(addresses).size).toBe(6 * 3 + 6 * 5 + 1);
    expect(addresses.every((address) => /^127\.0\.0\.1:(1[7-9]|2\d|3[01])\d{3}$/.test(address ?? ""))).toBe(
      true,
    );
  });

  it("has no links when it is direct", async () => {
    expect((await planCluster({ regions: ["a"], direct: true }, false)).links).toBeNull();
  });

  it.each<[ClusterShape, string]>([
    [{ regions: [] }, "1 to 64 regions"],
    [{ regions: ["a", "a"] }, "named twice"],
    [{ regions: ["../../etc"] }, "no name for a region"],
    [{ regions: [""] }, "no name for a region"],
    [{ regions: ["eu", "eu-1"] }, "would be called as node eu-1"],
    [{ nodesPerRegion: 0 }, "nodes per region"],
    [{ nodesPerRegion: 1.5 }, "nodes per region"],
    [{ partitions: 100 }, "power of two"],
    [{ replicas: 17 }, "replicas"],
    [{ nodesPerRegion: 2, replicas: 3 }, "3 replicas in each region need as many nodes there, not 2"],
    [{ direct: true, wan: true }, "choose one"],
  ])("refuses %j", async (shape, message) => {
    await expect(planCluster(shape, false)).rejects.toMatchObject({
      code: "INVALID",
      message: expect.stringContaining(message),
    });
  });
});

/** Those of the nodes, one after the other, and behind them those of the links. */
function portsOf({ links, nodes }: ClusterFile): number[] {
  const ofNodes = nodes.flatMap(({ admin, client, peer }) => [client, peer, admin]);
  const ofLinks = links === null ? [] : [links.control, ...links.routes.map(({ listen }) => listen)];
  return [...ofNodes, ...ofLinks].map((address) => Number(address.split(":")[1]));
}

const inARow = (first: number, count: number) => Array.from({ length: count }, (_, at) => first + at);

describe("the ports of a cluster", () => {
  const shape = { regions: ["a", "b"], nodesPerRegion: 2 };

  it("are in a row from the first one on, when that is chosen", async () => {
    const firstPort = await findFreeRange(25);
    const plan = await planCluster({ ...shape, firstPort }, false);
    expect(portsOf(plan)).toEqual(inARow(firstPort, 25));
  });

  async function portsOfGrowth(plan: ClusterFile, firstPort?: number): Promise<number[]> {
    const { cluster } = await planGrowth(plan, { region: "b", count: 1, firstPort }, () => false);
    return portsOf(cluster)
      .filter((port) => !portsOf(plan).includes(port))
      .sort((a, b) => a - b);
  }

  it("go on from a port that is chosen when nodes join", async () => {
    const firstPort = await findFreeRange(60);
    const plan = await planCluster({ ...shape, firstPort }, false);
    expect(await portsOfGrowth(plan, firstPort + 40)).toEqual(inARow(firstPort + 40, 11));
  });

  it("go on above the others when nodes join, without those of a cluster that is about to start", async () => {
    const firstPort = await findFreeRange(25);
    const plan = await planCluster({ ...shape, firstPort }, false);
    const starting = await findFreePorts(6, firstPort + 25);
    const added = await portsOfGrowth(plan);
    expect(added).toHaveLength(11);
    expect(added.filter((port) => port < firstPort || starting.includes(port))).toEqual([]);
  });

  it("can be changed, and no address of the member list is there twice", async () => {
    const firstPort = await findFreeRange(40);
    const plan = await planCluster({ ...shape, firstPort }, false);
    expect(await planMove(plan, firstPort)).toBe(plan);
    const left = withoutNodes(plan, ["a-2"]);
    const moved = await planMove(left, firstPort + 3);
    expect(portsOf(moved)).toEqual(inARow(firstPort + 3, 16));
    const listed = [...moved.nodes, ...(moved.left ?? [])].flatMap((node) => [
      node.client,
      node.peer,
      node.admin,
    ]);
    expect(new Set(listed).size).toBe(12);
    expect({ ...moved, nodes: [], links: null, left: [] }).toEqual({
      ...left,
      nodes: [],
      links: null,
      left: [],
    });
  });

  it("stay as they are when half of the nodes have joined", async () => {
    const plan = await planCluster({ regions: ["a"], nodesPerRegion: 1 }, false);
    const { cluster } = await planGrowth(plan, { region: "a", count: 1 }, () => false);
    await expect(planMove(cluster, 20_000)).rejects.toMatchObject({
      code: "INVALID",
      message: expect.stringContaining("leave --port out"),
    });
  });
});

describe("asking for a cluster that is there", () => {
  it("takes the same shape, or parts of it, and says what is different", async () => {
    const shape = { regions: ["a", "b"], nodesPerRegion: 1, wan: true };
    const plan = await planCluster(shape, false);
    checkSameShape(plan, shape, "x");
    checkSameShape(plan, {}, "x");
    expect(() => checkSameShape(plan, { regions: ["b", "a"], replicas: 2 }, "x")).toThrow(
      "regions is a,b, not b,a; replicas is 3, not 2",
    );
  });
});
