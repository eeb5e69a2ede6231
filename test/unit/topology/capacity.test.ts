/** Nodes hold partitions by their capacities, as far as hosts and zones let them. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  advanceMoves,
  applyChange,
  createLayout,
  type Layout,
  type Member,
  stageChange,
} from "../../../src/topology/index.js";
import { loadsOf, member } from "./clusters.js";

const PARTITIONS = 256;
/** From this share on, one partition is less than 15 % of it. */
const SHARE_MIN = 7;

interface Region {
  readonly nodes: readonly Member[];
  readonly replicas: number;
}

/** Up to 14 nodes of unequal capacity. Some share a host, and the hosts are in one zone or in up to six. */
const anyRegion: fc.Arbitrary<Region> = fc
  .record({
    places: fc.array(fc.record({ host: fc.nat({ max: 15 }), capacity: fc.integer({ min: 1, max: 10 }) }), {
      minLength: 2,
      maxLength: 14,
      size: "max",
    }),
    zones: fc.integer({ min: 1, max: 6 }),
    replicas: fc.integer({ min: 1, max: 5 }),
  })
  .map(({ places, replicas, zones }) => ({
    nodes: places.map(({ capacity, host }, at) =>
      member(at + 1, { capacity, host: `h${host}`, zone: `z${host % zones}` }),
    ),
    replicas: Math.min(replicas, places.length),
  }));

function capacityOf(nodes: readonly Member[]): number {
  return nodes.reduce((sum, { capacity = 1 }) => sum + capacity, 0);
}

/** Whether no host, and no zone of several, has a share of more than one copy of every partition. */
function isSpreadOut({ nodes, replicas }: Region): boolean {
  const fits = (place: "host" | "zone"): boolean =>
    nodes.every(
      (node) =>
        capacityOf(nodes.filter((each) => each[place] === node[place])) * replicas <= capacityOf(nodes),
    );
  return fits("host") && (fits("zone") || new Set(nodes.map(({ zone }) => zone)).size === 1);
}

function layoutOf({ nodes, replicas }: Region): Layout {
  return createLayout({
    clusterId: "test",
    partitionCount: PARTITIONS,
    replicasPerRegion: replicas,
    members: nodes,
  });
}

/** These nodes divide so many copies of every partition among them by capacity. */
function expectShares(layout: Layout, nodes: readonly Member[], copies: number): void {
  const loads = loadsOf(layout);
  for (const node of nodes) {
    const share = (PARTITIONS * copies * capacityOf([node])) / capacityOf(nodes);
    const distance = Math.abs((loads.get(node.number) ?? 0) - share);
    expect(distance).toBeLessThanOrEqual(1);
    if (share >= SHARE_MIN) expect(distance / share).toBeLessThan(0.15);
  }
}

describe("a node holds its share by capacity to within one partition, and so to within 15 % of a share of seven or more,", () => {
  it("in a new cluster, unless a host or a zone is too large", async () => {
    await fc.assert(
      fc.property(anyRegion.filter(isSpreadOut), (region) =>
        expectShares(layoutOf(region), region.nodes, region.replicas),
      ),
    );
  });

  it("after a change from any other capacities, also from none", async () => {
    const anyBefore = fc.array(fc.nat({ max: 10 }), { minLength: 14, maxLength: 14 });
    await fc.assert(
      fc.property(anyRegion.filter(isSpreadOut), anyBefore, ({ nodes, replicas }, before) => {
        const former = nodes.map((node, at) => ({ ...node, capacity: at === 0 ? 1 : (before[at] ?? 0) }));
        const capacities = new Map(nodes.map(({ capacity = 1, nodeId }) => [nodeId, capacity]));
        let layout = applyChange(stageChange(layoutOf({ nodes: former, replicas }), { capacities }));
        while (layout.moves !== undefined) layout = advanceMoves(layout, () => true) ?? expect.unreachable();
        expectShares(layout, nodes, replicas);
      }),
      { numRuns: 50 },
    );
  });

  it.each(["host", "zone"])(
    "of what is left beside a %s that is too large, which holds one copy of everything",
    async (place) => {
      const fitting = anyRegion.filter(
        (region) =>
          isSpreadOut(region) &&
          (place === "host" || new Set(region.nodes.map(({ zone }) => zone)).size >= region.replicas),
      );
      await fc.assert(
        fc.property(fitting, fc.integer({ min: 1, max: 3 }), ({ nodes, replicas }, count) => {
          const others = place === "host" ? nodes.map((node) => ({ ...node, zone: "z1" })) : nodes;
          const large = Array.from({ length: count }, (_, at) => {
            const where = place === "host" ? { host: "large" } : { host: `large${at}`, zone: "large" };
            return member(100 + at, { ...where, capacity: capacityOf(nodes) + 1 + 10 * at });
          });
          const layout = layoutOf({ nodes: [...others, ...large], replicas: replicas + 1 });
          expectShares(layout, large, 1);
          expectShares(layout, others, replicas);
        }),
        { numRuns: 50 },
      );
    },
  );
});
