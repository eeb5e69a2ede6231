/** Arbitrary sequences of changes and losses keep what the manual promises of layouts. `LAYOUT_SEEDS=1..1000` tries more of them. */
import { deepStrictEqual, ok } from "node:assert";
import { it } from "vitest";
import { SeededRandom } from "../../../src/runtime/simulated/index.js";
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
  letGo,
  type Member,
  nextMemberNumber,
  removeMember,
  stageChange,
  withMember,
} from "../../../src/topology/index.js";
import { coresOf, loadsOf, member } from "./clusters.js";

/** These seeds reach the rare losses during a move. If you change what is drawn, check that they still do. */
const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (process.env.LAYOUT_SEEDS ?? "201..260")
  .split("..")
  .map(Number);
const PARTITIONS = 8;
const REGIONS = ["eu", "us", "ap"];

/** Draws a whole number below the bound. */
type Draw = (bound: number) => number;

const takesData = ({ capacity }: Member): boolean => capacity !== 0;
const idsOf = (nodes: readonly Member[]): string[] => nodes.map(({ nodeId }) => nodeId);
const by = (nodes: readonly Member[], key: "host" | "zone" | "region"): Member[][] => [
  ...Map.groupBy(nodes, (node) => node[key]).values(),
];
const among = (nodes: readonly Member[], set: readonly number[] = []): Member[] =>
  nodes.filter(({ number }) => set.includes(number));
const moveOf = ({ moves }: Layout, at: number) => moves?.find(({ partition }) => partition === at);
const keepersOf = (layout: Layout, at: number): number[] => [
  ...(layout.replicaSets[at] ?? []),
  ...(moveOf(layout, at)?.replicas ?? []),
];

function newHost(draw: Draw, first: number, regions: number): Member[] {
  const place = { region: REGIONS[draw(regions)] ?? "", zone: `z${draw(3)}` };
  return coresOf(`h${first}`, 1 + draw(4)).map((core, at) => member(first + at, { ...place, ...core }));
}

function valid(layout: Layout): Layout {
  deepStrictEqual(decodeLayout(encodeLayout(layout)), layout);
  return layout;
}

/** Plans and applies a change, and checks the sets that it aims at. */
function applied(before: Layout): Layout {
  const after = applyChange(before);
  for (const nodes of by(after.members.filter(takesData), "region"))
    for (const [at, set] of after.replicaSets.entries()) {
      const holders = among(nodes, moveOf(after, at)?.replicas ?? set);
      ok(holders.length === Math.min(after.replicasPerRegion, nodes.length), "a plan has all copies");
      for (const key of ["host", "zone"] as const)
        ok(
          by(holders, key).length === Math.min(holders.length, by(nodes, key).length),
          `a plan shares no ${key}`,
        );
    }
  return after;
}

function finished(layout: Layout): Layout {
  const end = [1, 2, 3].reduce(
    (each) => valid(advanceMoves(each, () => true) ?? letGo(each) ?? each),
    layout,
  );
  ok((end.moves ?? end.leaving ?? end.former) === undefined, "a change ends in three steps");
  return end;
}

function checkRefusal(before: Layout, dead: readonly Member[], { message }: LayoutError): void {
  const living = before.members.filter((node) => !dead.includes(node));
  const neighbours = living.filter(({ region }) => region === dead[0]?.region);
  if (message.includes("is the last member")) {
    ok(!neighbours.some(takesData) && among(neighbours, before.replicaSets.flat()).length === 0, message);
    ok(neighbours.every(({ host }) => host === dead[0]?.host) || message.includes("layout add"), message);
  } else
    ok(
      message.includes("restore a backup") &&
        before.replicaSets.some((_, at) => among(living, keepersOf(before, at)).length === 0),
      message,
    );
}

function checkTakeover(before: Layout, after: Layout, at: number): void {
  const [set, move] = [before.replicaSets[at], moveOf(before, at)];
  const stayers = among(after.members, set);
  ok(among(stayers, after.replicaSets[at]).length === stayers.length, "who stays keeps its replica");
  const keepers = stayers.length > 0 && move?.step === "copy" ? [] : among(after.members, move?.replicas);
  ok(among(keepers, keepersOf(after, at)).length === keepers.length, "the last copies are kept");
  const able = idsOf(before.members.filter(takesData));
  for (const nodes of by(after.members, "region")) {
    const holders = among(nodes, after.replicaSets[at]);
    const free = nodes.filter(
      (node) => takesData(node) && able.includes(node.nodeId) && !holders.includes(node),
    );
    const had = among(before.members, set).filter(({ region }) => region === nodes[0]?.region);
    ok(holders.length >= had.length || free.length === 0, "a lost copy is replaced");
    for (const heir of holders.filter((node) => !stayers.includes(node))) {
      const beside = (node: Member, key: "host" | "zone"): number =>
        holders.filter((each) => each !== heir && each[key] === node[key]).length;
      // In a move, a node that may have the data goes before one in another zone.
      const crowding = (node: Member): number =>
        100 * beside(node, "host") + (move === undefined ? beside(node, "zone") : 0);
      ok(
        free.every((node) => crowding(heir) <= crowding(node)),
        "the copies stay apart",
      );
    }
  }
}

function without(before: Layout, dead: readonly Member[], how: "in turn" | "at once"): Layout {
  try {
    const after =
      how === "at once"
        ? giveUpMembers(before, idsOf(dead))
        : idsOf(dead).reduce((each, id) => valid(removeMember(each, id)), before);
    for (const at of before.replicaSets.keys()) checkTakeover(before, after, at);
    return after;
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
    checkRefusal(before, dead, error);
    return before;
  }
}

function step(layout: Layout, draw: Draw, regions: number): Layout {
  const hosts = by(layout.members, "host");
  const host = hosts[draw(hosts.length)] ?? [];
  const some = draw(3) === 0 ? [host[draw(host.length)] as Member] : host;
  const resized = (from: Layout, nodes: Member[], capacity: number): Layout =>
    stageChange(from, { capacities: new Map(idsOf(nodes).map((id) => [id, capacity])) });
  if (layout.moves === undefined && layout.staged !== undefined && draw(2) === 0) {
    const planned = new Map(layout.staged.capacities);
    if (layout.members.some(({ capacity, number }) => (planned.get(number) ?? capacity) !== 0))
      return applied(layout);
  }
  switch (layout.moves === undefined || draw(5) === 0 ? draw(7) : 5 + draw(7)) {
    case 0:
    case 1: {
      const cores = newHost(draw, nextMemberNumber(layout), regions);
      return resized(
        cores.reduce((each, core) => withMember(each, core, undefined), layout),
        cores,
        draw(4),
      );
    }
    case 2:
      return resized(layout, some, draw(4));
    case 3:
      return stageChange(layout, {
        leaving: idsOf(
          draw(2) === 0 ? some : layout.members.filter(({ region }) => region === host[0]?.region),
        ),
      });
    case 4:
      return stageChange(layout, { replicasPerRegion: 1 + draw(5) });
    case 5:
    case 7:
      return without(layout, some, "in turn");
    case 6:
      return without(layout, hosts.filter((each) => each === host || draw(4) === 0).flat(), "at once");
    case 8:
      return abortChange(layout);
    default:
      return advanceMoves(layout, () => draw(4) > 0) ?? layout;
  }
}

function run(draw: Draw): void {
  const regions = 1 + draw(3);
  const members: Member[] = [];
  for (let hosts = 1 + draw(1 + draw(8)); hosts > 0; hosts--)
    members.push(...newHost(draw, members.length + 1, regions));
  let layout = createLayout({
    clusterId: "test",
    partitionCount: PARTITIONS,
    replicasPerRegion: 1 + draw(1 + draw(5)),
    members,
  });
  for (let count = 0; count < 20; count++) layout = valid(step(layout, draw, regions));
  layout = finished(layout);
  const capacities = new Map(idsOf(layout.members).map((id) => [id, 1]));
  const end = finished(applied(stageChange(layout, { capacities })));
  const sortedLoads = (each: Layout): number[] => [...loadsOf(each).values()].sort();
  deepStrictEqual(sortedLoads(end), sortedLoads(createLayout(end)), "a plan is as even as a new cluster");
}

it("keeps layouts valid, copies apart and last copies alive through changes and losses", () => {
  for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++) {
    const random = new SeededRandom(seed);
    try {
      run((bound) => random.uint32() % bound);
    } catch (cause) {
      throw new Error(`seed ${seed} fails`, { cause });
    }
  }
});
