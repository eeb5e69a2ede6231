/**
 * Which nodes hold which partition. Every region holds min(replicasPerRegion, its nodes) copies of each, chosen by
 * three rules in this order:
 *
 * 1. Spread: the copies stay apart, as `spread.ts` says.
 * 2. Balance: nodes of one region hold equally many partitions, or as many as their capacities say, as far as the spread
 *    allows (at most one apart where it allows everything). A node without capacity holds none.
 * 3. Movement: as few replicas as possible are where the layout before did not have them.
 *
 * The assignment is stored in the layout, not computed from it, because minimal movement needs the one before (as in
 * Garage). It depends on the members' numbers, regions, zones and hosts alone, not on their order.
 */
import type { Layout, Member } from "./layout.js";
import { orderByPreference } from "./preference.js";
import { settle } from "./settle.js";
import { type Seat, Spread } from "./spread.js";
import { tieBreak } from "./tie-break.js";

/** What is to be placed. */
interface PlacementRequest {
  /** Valid ones (`checkMembers`), in any order. */
  readonly members: readonly Member[];
  readonly partitionCount: number;
  readonly replicasPerRegion: number;
  /** The replica sets to stay close to; undefined for a new cluster. */
  readonly previous: Layout["replicaSets"] | undefined;
  /** Who held a partition and is still there goes on holding it, though the loads be less equal for that. */
  readonly isPinned: boolean;
}

/** The replica set of each partition: by region name, then by preference. Same request, same answer, everywhere. */
export function placeReplicas(request: PlacementRequest): number[][] {
  const replicaSets = emptySets<number>(request.partitionCount);
  const byRegion = Map.groupBy(request.members, (member) => member.region);
  for (const region of [...byRegion.keys()].sort()) {
    const placed = placeRegion(byRegion.get(region) ?? [], request);
    for (const [partition, seats] of placed.entries()) {
      replicaSets[partition]?.push(...seats.map((seat) => seat.number));
    }
  }
  return replicaSets;
}

function placeRegion(all: readonly Member[], request: PlacementRequest): readonly Seat[][] {
  const members = all.filter(({ capacity }) => capacity !== 0);
  if (members.length === 0) return emptySets<Seat>(request.partitionCount);
  const spread = new Spread(members, request.replicasPerRegion);
  const shares = sharesOf(spread, request.partitionCount);
  const shareOf = (seat: Seat): number => shares[seat.index] ?? 0;
  const previous = previousHolders(spread.seats, request);
  const holders = emptySets<Seat>(request.partitionCount);
  keepHolders(holders, previous, spread);
  fillUp(holders, spread, shareOf);
  settle({
    seats: spread.seats,
    shareOf,
    holders,
    wasHeld: (partition, seat) => previous[partition]?.includes(seat) ?? false,
    mayExchange: (partition, from, to) =>
      !(request.isPinned && previous[partition]?.includes(from) === true) &&
      spread.mayExchange(holders[partition] ?? [], from, to),
  });
  return orderByPreference(spread.seats, holders, previous);
}

/** How many partitions each node is to hold by its capacity, as far as the spread lets it, rounded down; by seat index. */
function sharesOf({ replicas, seats }: Spread, partitionCount: number): readonly number[] {
  // Equal nodes have equal shares, and the spread does the rest.
  if (seats.every(({ capacity }) => capacity === seats[0]?.capacity)) return seats.map(() => 0);
  const capacityOf = (some: readonly Seat[]): number => some.reduce((sum, seat) => sum + seat.capacity, 0);
  const shares = new Map<Seat, number>();
  const zones = [...Map.groupBy(seats, ({ host }) => host.zone)];
  const ofZones = divided(
    partitionCount * replicas,
    zones.map(([zone, some]) => ({ weight: capacityOf(some), ...bounds(zone, partitionCount) })),
  );
  for (const [at, [, inZone]] of zones.entries()) {
    const hosts = [...Map.groupBy(inZone, ({ host }) => host)];
    const ofHosts = divided(
      ofZones[at] ?? 0,
      hosts.map(([host, some]) => ({ weight: capacityOf(some), ...bounds(host, partitionCount) })),
    );
    for (const [which, [, onHost]] of hosts.entries()) {
      const ofNodes = divided(
        ofHosts[which] ?? 0,
        onHost.map(({ capacity }) => ({ weight: capacity, least: 0, most: partitionCount })),
      );
      for (const [node, seat] of onHost.entries()) shares.set(seat, ofNodes[node] ?? 0);
    }
  }
  return seats.map((seat) => Math.floor((shares.get(seat) ?? 0) + 1e-6));
}

interface Part {
  readonly weight: number;
  readonly least: number;
  readonly most: number;
}

function bounds(
  { fewest, most }: { readonly fewest: number; readonly most: number },
  partitionCount: number,
): Pick<Part, "least" | "most"> {
  return { least: fewest * partitionCount, most: most * partitionCount };
}

/** The total by weight, each part inside its bounds. */
function divided(total: number, parts: readonly Part[]): readonly number[] {
  const at = (level: number): number[] =>
    parts.map(({ least, most, weight }) => Math.min(most, Math.max(least, level * weight)));
  let [low, high] = [0, total];
  for (let step = 0; step < 60; step++) {
    const middle = (low + high) / 2;
    if (at(middle).reduce((sum, share) => sum + share, 0) < total) low = middle;
    else high = middle;
  }
  return at(high);
}

/** The holders that each partition had among the nodes that this region has now, by preference. */
function previousHolders(seats: readonly Seat[], request: PlacementRequest): readonly Seat[][] {
  const byNumber = new Map(seats.map((seat) => [seat.number, seat]));
  const previous = emptySets<Seat>(request.partitionCount);
  for (const [partition, holders] of previous.entries()) {
    for (const number of request.previous?.[partition] ?? []) {
      const seat = byNumber.get(number);
      if (seat !== undefined) holders.push(seat);
    }
  }
  return previous;
}

/** A start close to the end: from anywhere else `settle` would come back here, exchange by exchange. */
function keepHolders(holders: readonly Seat[][], previous: readonly Seat[][], spread: Spread): void {
  for (const [partition, kept] of holders.entries()) {
    for (const seat of previous[partition] ?? []) if (spread.mayAdd(kept, seat)) kept.push(seat);
  }
}

/** Completes each set with the least loaded nodes that may join it. */
function fillUp(holders: readonly Seat[][], spread: Spread, shareOf: (seat: Seat) => number): void {
  const loads = new Map(spread.seats.map((seat) => [seat, -shareOf(seat)]));
  for (const seat of holders.flat()) loads.set(seat, (loads.get(seat) ?? 0) + 1);
  for (const [partition, set] of holders.entries()) {
    while (set.length < spread.replicas) {
      const seat = leastLoaded(
        spread.seats.filter((each) => spread.mayAdd(set, each)),
        loads,
        partition,
      );
      if (seat === undefined) throw new Error(`nothing may join the replicas of partition ${partition}`);
      set.push(seat);
      loads.set(seat, (loads.get(seat) ?? 0) + 1);
    }
  }
}

/** Equal loads are told apart by `tieBreak`, so that partitions of one node share their other replicas with many. */
function leastLoaded(
  candidates: readonly Seat[],
  loads: ReadonlyMap<Seat, number>,
  partition: number,
): Seat | undefined {
  let best: Seat | undefined;
  for (const seat of candidates) {
    const difference = best === undefined ? -1 : (loads.get(seat) ?? 0) - (loads.get(best) ?? 0);
    if (best === undefined || difference < 0) best = seat;
    else if (difference === 0 && tieBreak(partition, seat.number) < tieBreak(partition, best.number))
      best = seat;
  }
  return best;
}

function emptySets<T>(count: number): T[][] {
  return Array.from({ length: count }, () => []);
}
