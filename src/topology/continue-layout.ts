/**
 * How a list of members that an operator wrote goes together with the layout that a node's data has. Where the data is
 * comes from the layout, for good: nothing moves because a file was edited. Where the members are reached, and what their
 * regions, zones and hosts are called, comes from the list, which may have been written later.
 */
import { createLayout, nextMemberNumber } from "./build-layout.js";
import { readLayout } from "./check-layout.js";
import type { Layout, Member } from "./layout.js";
import { hasSameReplicaSets, memberDifferences, settingDifferences } from "./layout-differences.js";
import { LayoutError } from "./layout-error.js";

type Continuation =
  | { readonly kind: "continued"; readonly layout: Layout }
  /** The list would have the data elsewhere. */
  | { readonly kind: "contradicted"; readonly differences: readonly string[] };

/** @param listed the layout that the list describes by itself: the first one of its cluster */
export function continueLayout(present: Layout, listed: Layout): Continuation {
  if (present.isManaged === true) return { kind: "continued", layout: readdressed(present, listed) };
  const continuation = continueByList(present, listed);
  if (continuation.kind !== "continued" || listed.isManaged !== true) return continuation;
  // The member has got this layout when it joined again. What commands have changed belongs to later versions than the present one.
  const members = continuation.layout.members.map(({ capacity: _, ...member }) => member);
  const { replicasPerRegion } = present;
  return { kind: "continued", layout: { ...continuation.layout, members, replicasPerRegion } };
}

function continueByList(present: Layout, listed: Layout): Continuation {
  const reused = listed.members.flatMap((member) => reuseOf(present, member));
  const members = listed.members.filter((member) => !isRemoved(present, member));
  const differences = [...reused, ...memberDifferences(present, members)];
  if (differences.length > 0) return { kind: "contradicted", differences };
  const next = { ...present, replicasPerRegion: listed.replicasPerRegion, members };
  const settings = settingDifferences(present, { ...next, partitionCount: listed.partitionCount });
  if (settings.length === 0) return { kind: "continued", layout: next };
  const renamed = listed.partitionCount === present.partitionCount ? renamedLayout(present, next) : undefined;
  if (renamed === undefined) return { kind: "contradicted", differences: settings };
  return { kind: "continued", layout: renamed };
}

/**
 * Whether a member got this layout because it has asked to join again, and not from a list. The member may have missed every
 * layout that a command made. It keeps its present layout until its peers send it theirs.
 */
export function isJoinedAgain(present: Layout, joined: Layout, self: Member): boolean {
  const isMember = present.members.some(
    ({ nodeId, number }) => nodeId === self.nodeId && number === self.number,
  );
  const isLater = joined.isManaged === true && joined.version > present.version;
  return isMember && isLater && present.partitionCount === joined.partitionCount;
}

/** A layout that others have made, with the addresses that this node's own list has for its members. */
export function withListedAddresses(layout: Layout, listed: Layout): Layout {
  const continued = continueLayout(layout, listed);
  return continued.kind === "continued" ? continued.layout : layout;
}

/**
 * Members that were moved by command: the list only says where they are reached, as far as it names them. What a node got when
 * it joined is no list of an operator, but a layout, and the later one knows better.
 */
export function readdressed(present: Layout, listed: Layout): Layout {
  if (listed.version > 1 && listed.version < present.version) return present;
  const listedAs = (member: Member): Member | undefined =>
    listed.members.find(({ nodeId, number }) => nodeId === member.nodeId && number === member.number);
  const named = present.members.map(listedAs);
  const taken = new Set(named.flatMap((member) => (member === undefined ? [] : addressesOf(member))));
  const members = present.members.map((member, at) => {
    const isDisplaced = addressesOf(member).some((address) => taken.has(address));
    const { adminAddress, clientAddress, peerAddress } =
      named[at] ?? (isDisplaced ? nowhere(member) : member);
    return { ...member, adminAddress, clientAddress, peerAddress };
  });
  return { ...present, members };
}

function addressesOf({ adminAddress, clientAddress, peerAddress }: Member): string[] {
  return [adminAddress, clientAddress, peerAddress];
}

/** Gives placeholder addresses to a member whose own were taken by another one. A layout with one address twice cannot be read. */
function nowhere(member: Member): Member {
  const host = `member-${member.number}.invalid`;
  return { ...member, clientAddress: `${host}:1`, peerAddress: `${host}:2`, adminAddress: `${host}:3` };
}

/** Whoever was removed may stay in the list. */
function isRemoved(present: Layout, { nodeId, number }: Member): boolean {
  if (present.version === 1 || number >= nextMemberNumber(present)) return false;
  if (present.members.some((member) => member.number === number)) return false;
  const removal = present.removed?.find((removed) => removed.number === number);
  return removal === undefined || removal.nodeId === nodeId;
}

function reuseOf({ removed }: Layout, { nodeId, number }: Member): readonly string[] {
  const before = removed?.find((removal) => removal.number === number);
  if (before === undefined || before.nodeId === nodeId) return [];
  return [`${nodeId} has number ${number}, which was that of ${before.nodeId} and is never used again`];
}

/** Undefined: with the names and counts of `next` a new cluster would have its data elsewhere. */
function renamedLayout(present: Layout, next: Layout): Layout | undefined {
  if (!hasSameReplicaSets(createLayout(present), createLayout(next))) return undefined;
  const regionOf = new Map(next.members.map(({ number, region }) => [number, region]));
  const byRegion = (one: number, other: number): number => {
    const [left = "", right = ""] = [regionOf.get(one), regionOf.get(other)];
    return left < right ? -1 : left > right ? 1 : 0;
  };
  try {
    return readLayout({ ...next, replicaSets: present.replicaSets.map((set) => set.toSorted(byRegion)) });
  } catch (error) {
    if (error instanceof LayoutError) return undefined;
    throw error;
  }
}
