/** Layouts that grow, shrink and move: whatever an operator does, each one is a valid successor, and each move ends. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  abortChange,
  advanceMoves,
  applyChange,
  createLayout,
  decodeLayout,
  encodeLayout,
  giveUpMembers,
  type Layout,
  LayoutError,
  LayoutView,
  letGo,
  type Newcomer,
  planOf,
  removeMember,
  stageChange,
  succeeds,
  unstageChange,
  withMember,
} from "../../../src/topology/index.js";
import { loadsOf, member, rangeOf } from "./clusters.js";
import { layoutOf, staged } from "./plans.js";

function newcomer(nodeId: string, place: { host?: string; region?: string } = {}): Newcomer {
  const host = place.host ?? `host-of-${nodeId}`;
  const at = (port: number): string => `${host}:${port}`;
  const addresses = { clientAddress: at(7400), peerAddress: at(7401), adminAddress: at(7402) };
  return { nodeId, region: "eu", zone: "z1", ...place, host, ...addresses };
}

/** Every partition goes through all of its steps. */
function moved(layout: Layout): Layout {
  let present = layout;
  while (present.moves !== undefined) {
    const next = advanceMoves(present, () => true);
    if (next === undefined) throw new Error("nothing advances");
    present = next;
  }
  return present;
}

function loads(layout: Layout): number[] {
  return [...loadsOf(layout).values()];
}

describe("a newcomer", () => {
  it("gets a number and, without an id, the next free one of its region, and holds nothing", () => {
    const [first, second] = [newcomer("", { host: "x" }), newcomer("", { region: "us", host: "y" })];
    const two = withMember(withMember(layoutOf(1), first, undefined), second, undefined);
    expect(two.members.map(({ number, nodeId, capacity }) => [number, nodeId, capacity])).toEqual([
      [1, "n1", undefined],
      [2, "eu-1", 0],
      [3, "us-1", 0],
    ]);
    expect(loads(two)).toEqual([16, 0, 0]);
  });

  it("that was a member before keeps its number at its new addresses", () => {
    const before = layoutOf(3);
    const { number: _, ...known } = member(2, { peerAddress: "elsewhere.test:7401" });
    const after = withMember(before, known, 2);
    expect(after.members.map(({ number, peerAddress }) => [number, peerAddress])).toEqual([
      [1, "node1.test:7401"],
      [2, "elsewhere.test:7401"],
      [3, "node3.test:7401"],
    ]);
    expect(after.replicaSets).toEqual(before.replicaSets);
  });

  it.each([
    ["the id of a member that is there", newcomer("n1"), undefined, /n1 is a member already/],
    ["the number of somebody who was removed", newcomer("gone"), 7, /gone is no member any more/],
    ["the number of somebody whose name is another node's", newcomer("n1"), 7, /n1 is no member any more/],
    [
      "the address of another member",
      { ...newcomer("new"), peerAddress: "node2.test:7401" },
      undefined,
      /start with --node n2 /,
    ],
    ["another region than before", newcomer("n1", { region: "us" }), 1, /n1 is a member of region eu/],
  ])("is refused with %s", (_, node, number, message) => {
    expect(() => withMember(layoutOf(3), node, number)).toThrow(message);
  });

  it("is told whose folder it has, if it comes back at the address of another member", () => {
    const layout = layoutOf(3);
    const swapped = { ...newcomer("n3"), peerAddress: layout.members[1]?.peerAddress ?? "" };
    expect(() => withMember(layout, swapped, 3)).toThrow(/^this node is n3, .* is that of n2; start each/);
  });

  it("takes no name that would stand for a single node and for a host with cores", () => {
    expect(() => withMember(layoutOf(3), newcomer("n2-core-1"), undefined)).toThrow("n2 is a member already");
    const cores = ["web-core-1", "web-core-2"].map((nodeId) => newcomer(nodeId));
    const layout = cores.reduce<Layout>((each, core) => withMember(each, core, undefined), layoutOf(3));
    expect(() => withMember(layout, newcomer("web"), undefined)).toThrow("start with --cores 2");
    const shifted = { ...newcomer("web-core-2"), nodeId: "web-core-1" };
    expect(() => withMember(layout, shifted, 4)).toThrow("ports that none of its cores had");
  });
});

describe("a plan", () => {
  it("moves nothing before it is applied, and names what it would move", () => {
    const before = withMember(layoutOf(3), newcomer("n4"), undefined);
    const planned = staged(before, { n4: 1 });
    expect(planned.replicaSets).toEqual(before.replicaSets);
    expect(planOf(planned).moves).toHaveLength(12);
    const applied = applyChange(planned);
    expect(applied.replicaSets).toEqual(before.replicaSets);
    expect(applied.moves).toHaveLength(12);
    expect(loads(moved(applied))).toEqual([12, 12, 12, 12]);
  });

  it("makes a plan out of each layout once, however often somebody looks at it", () => {
    const planned = staged(layoutOf(4), { n4: 0 });
    expect(planOf(planned)).toBe(planOf(planned));
    expect(planOf(staged(planned, { n4: 1 }))).not.toEqual(planOf(planned));
  });

  it("is forgotten by a revert", () => {
    const { version, ...before } = staged(layoutOf(3), { n1: 2 });
    expect(unstageChange({ version, ...before })).toEqual({
      ...before,
      staged: undefined,
      version: version + 1,
    });
    expect(() => unstageChange(layoutOf(3))).toThrow(LayoutError);
  });

  it("names all nodes that are planned to leave if none would be left, also those of an earlier command", () => {
    const both = staged(staged(layoutOf(2), {}, ["n1"]), {}, ["n2"]);
    expect(() => applyChange(both)).toThrow(/\(planned to leave: n1, n2\).*atoll admin layout revert$/);
    expect(() => applyChange(staged(layoutOf(1), { n1: 0 }))).toThrow("to hold the data; change the plan");
  });

  it("is refused for a node that nobody knows, for no nodes at all, and while another one is under way", () => {
    expect(() => staged(layoutOf(2), { n7: 1 })).toThrow("n7 is not a member; the members are n1, n2");
    expect(() => applyChange(staged(layoutOf(2), {}, ["n1", "n2"]))).toThrow("no member would be left");
    expect(() => applyChange(layoutOf(2))).toThrow("nothing is planned");
    const moving = applyChange(staged(layoutOf(4), { n1: 0 }));
    expect(() => applyChange(staged(moving, { n1: 1 }))).toThrow(/partitions are still moving/);
  });

  it("lets a node leave once it is empty, and never gives its number again", () => {
    const leaving = applyChange(staged(layoutOf(4), {}, ["n4"]));
    expect(leaving.members).toHaveLength(4);
    const gone = moved(leaving);
    expect(gone.members.map(({ nodeId }) => nodeId)).toEqual(["n1", "n2", "n3"]);
    expect(gone.removed).toEqual([{ number: 4, nodeId: "n4", layoutVersion: gone.version }]);
    const after = withMember(gone, newcomer("n5"), undefined);
    expect(after.members.at(-1)?.number).toBe(5);
    expect(decodeLayout(encodeLayout(after))).toEqual(after);
  });

  it("lets a node without data leave with the next layout, unless it gets data or the change is ended before", () => {
    const joined = withMember(layoutOf(3), newcomer("n4"), undefined);
    const leaving = applyChange(staged(joined, {}, ["n4"]));
    expect([leaving.moves, leaving.leaving, leaving.members.length]).toEqual([undefined, [4], 4]);
    expect(decodeLayout(encodeLayout(leaving))).toEqual(leaving);
    const gone = letGo(leaving);
    expect(gone?.members.map(({ nodeId }) => nodeId)).toEqual(["n1", "n2", "n3"]);
    expect(gone?.removed).toEqual([{ number: 4, nodeId: "n4", layoutVersion: gone?.version }]);
    expect([letGo(joined), letGo(abortChange(leaving))]).toEqual([undefined, undefined]);
    expect(letGo(moved(applyChange(staged(leaving, { n4: 1 }))))).toBeUndefined();
    const [also, ...others] = letGo(applyChange(staged(leaving, { n3: 1 })))?.members ?? [];
    expect([also?.nodeId, others.length]).toEqual(["n1", 2]);
  });

  it("gives data to a new region, and takes it from one that is given up", () => {
    const us = [newcomer("u1", { region: "us" }), newcomer("u2", { region: "us" })];
    let layout = us.reduce<Layout>((each, node) => withMember(each, node, undefined), layoutOf(3));
    layout = moved(applyChange(staged(layout, { u1: 1, u2: 1 })));
    expect(loads(layout)).toEqual([16, 16, 16, 16, 16]);
    layout = moved(applyChange(staged(layout, {}, ["n1", "n2", "n3"])));
    expect(layout.members.map(({ nodeId }) => nodeId)).toEqual(["u1", "u2"]);
    expect(loads(layout)).toEqual([16, 16]);
  });

  it("has the pace that it was given until nothing moves any more", () => {
    const planned = staged(withMember(layoutOf(3), newcomer("n4"), undefined), { n4: 1 });
    const paced = applyChange(planned, 100);
    const both = advanceMoves(paced, () => true) ?? paced;
    const [leave, aborted] = [advanceMoves(both, () => true), abortChange(both)];
    expect([paced, both, leave, aborted].map((layout) => layout?.maxMbps)).toEqual([100, 100, 100, 100]);
    expect(decodeLayout(encodeLayout(both))).toEqual(both);
    for (const ended of [moved(both), moved(aborted), abortChange(paced), applyChange(planned)])
      expect(ended).not.toHaveProperty("maxMbps");
    for (const wrong of [0, 0.5, 1_000_001])
      expect(() => applyChange(planned, wrong)).toThrow(
        `maxMbps must be a whole number from 1 to 1000000; it is ${wrong}`,
      );
  });

  it("shares out by capacity what the zones leave to the nodes", () => {
    const three = createLayout({
      clusterId: "test",
      partitionCount: 16,
      replicasPerRegion: 3,
      members: [1, 2, 3].map((number) => member(number, { zone: `z${number}` })),
    });
    const four = withMember(three, { ...newcomer("n4"), zone: "z3" }, undefined);
    // The third zone has one copy of everything, whatever its nodes could take.
    expect(loads(moved(applyChange(staged(four, { n4: 3 }))))).toEqual([16, 16, 4, 12]);
  });

  it("leaves the data with the node that replaced another one, if that one dies while it hands over", () => {
    const four = withMember(layoutOf(3), newcomer("n4"), undefined);
    let layout = applyChange(staged(four, { n4: 1 }, ["n2"]));
    while (layout.moves?.some(({ step }) => step !== "leave") === true)
      layout = advanceMoves(layout, () => true) ?? layout;
    const after = moved(removeMember(layout, "n2"));
    expect(loads(after)).toEqual([16, 16, 16]);
    expect(
      loads(moved(applyChange(staged(withMember(after, newcomer("n5"), undefined), { n5: 1 })))),
    ).toEqual([12, 12, 12, 12]);
  });

  it("changes the number of copies", () => {
    const layout = applyChange(stageChange(layoutOf(4, 2), { replicasPerRegion: 3 }));
    expect(loads(layout)).toEqual([8, 8, 8, 8]);
    expect(loads(moved(layout))).toEqual([12, 12, 12, 12]);
  });
});

describe("an abort", () => {
  it("keeps what has moved, and brings the rest back", () => {
    const before = applyChange(staged(withMember(layoutOf(3), newcomer("n4"), undefined), { n4: 1 }));
    const both = advanceMoves(before, ({ partition }) => partition < 8) ?? before;
    const some = advanceMoves(both, ({ step }) => step === "both") ?? both;
    const aborted = moved(abortChange(some));
    const gone = some.moves?.filter(({ step }) => step === "leave").length ?? 0;
    expect(gone).toBeGreaterThan(0);
    expect(loadsOf(aborted).get(4)).toBe(gone);
    expect(aborted.members.find(({ number }) => number === 4)?.capacity).toBe(0);
    expect(() => abortChange(aborted)).toThrow("no partition is moving");
  });

  it("lets the next replicas hand over what they alone may have taken", () => {
    const before = applyChange(staged(withMember(layoutOf(3), newcomer("n4"), undefined), { n4: 1 }));
    const both = advanceMoves(before, () => true) ?? before;
    const count = both.moves?.length ?? 0;
    expect(count).toBeGreaterThan(0);
    const leaving = abortChange(both).moves ?? [];
    expect(leaving.map(({ step }) => step)).toEqual(Array(count).fill("leave"));
    expect(leaving.every(({ replicas }) => replicas.includes(4))).toBe(true);
  });
});

describe("whatever operators do", () => {
  type Step = { readonly act: number; readonly pick: number; readonly size: number };
  const steps = fc.array(
    fc.record({ act: fc.nat({ max: 9 }), pick: fc.nat({ max: 30 }), size: fc.nat({ max: 3 }) }),
    { maxLength: 25 },
  );

  function next(layout: Layout, { act, pick, size }: Step, count: number): Layout | undefined {
    const picked = layout.members[pick % layout.members.length]?.nodeId ?? "";
    const region = ["eu", "us"][pick % 2] ?? "eu";
    switch (act) {
      case 0:
        return withMember(layout, newcomer(`m${count}`, { region }), undefined);
      case 1:
        return staged(layout, { [picked]: size });
      case 2:
        return staged(layout, {}, [picked]);
      case 3:
        return stageChange(layout, { replicasPerRegion: size + 1 });
      case 4:
        return applyChange(layout);
      case 5:
        return abortChange(layout);
      case 6:
      case 7:
        return layout.moves === undefined ? undefined : moved(layout);
      default:
        return advanceMoves(layout, ({ partition }) => (partition + pick) % (size + 1) === 0);
    }
  }

  it("each layout reads back as it was written, follows the one before, and each move ends with even loads", async () => {
    await fc.assert(
      fc.property(steps, (plan) => {
        let layout = layoutOf(3, 2, 16);
        for (const [count, step] of plan.entries()) {
          let after: Layout | undefined;
          try {
            after = next(layout, step, count);
          } catch (error) {
            if (error instanceof LayoutError) continue;
            throw error;
          }
          if (after === undefined) continue;
          expect(after.version).toBeGreaterThan(layout.version);
          expect(decodeLayout(encodeLayout(after))).toEqual(JSON.parse(JSON.stringify(after)));
          expect(succeeds(after, layout)).toBe(true);
          const view = new LayoutView(after);
          for (const partition of after.replicaSets.keys())
            for (const set of view.levelSets(partition)) expect(set.size).toBeGreaterThan(0);
          layout = after;
        }
        const done = moved(layout);
        for (const set of done.replicaSets) expect(set.length).toBeGreaterThan(0);
        const region = done.members.filter((each) => each.region === "eu" && each.capacity !== 0);
        const isEven = region.every(({ capacity = 1 }) => capacity === (region[0]?.capacity ?? 1));
        const held = new Map(region.map(({ number }) => [number, loadsOf(done).get(number) ?? 0]));
        // An abort may leave some partitions where they had come to.
        const isAborted = plan.some(({ act }) => act === 5);
        if (isEven && region.length > 0 && !isAborted) expect(rangeOf(held)).toBeLessThanOrEqual(1);
      }),
    );
  });
});

it("a removal begins the last step of each move anew, because a replica that had everything may be replaced by an empty one", () => {
  const copying = applyChange(staged(layoutOf(5), { n1: 0 }));
  const leaving = advanceMoves(advanceMoves(copying, () => true) ?? copying, () => true) ?? copying;
  for (const next of [removeMember(leaving, "n2"), giveUpMembers(leaving, ["n2", "n3"])])
    expect(new Set(next.moves?.map(({ since, step }) => `${step} ${since}`))).toEqual(
      new Set([`leave ${next.version}`]),
    );
});
