/**
 * How a node comes to another layout: it stores the layout, and goes by it once it is durable. Where the members are reached
 * comes from the node's own configuration, as far as that names them.
 */
import { FEATURES } from "../codec/index.js";
import { type Failure, failure, type Propose, type Replicator } from "../replication/index.js";
import type { Clock } from "../runtime/index.js";
import type { GroupCommit } from "../storage/index.js";
import {
  abortChange,
  applyChange,
  encodeLayout,
  type Layout,
  LayoutError,
  type Member,
  type Newcomer,
  stageChange,
  successorFault,
  unstageChange,
  withListedAddresses,
  withMember,
} from "../topology/index.js";
import { incarnationKey, LAYOUT_KEY, sealLayout } from "./folder/node-record.js";
import type { HistoryCheck } from "./history-check.js";
import type { AskersLayout, LayoutOutcome, LayoutRequest, RemovalOutcome } from "./node-api.js";

interface LayoutChangeParts {
  readonly present: () => Layout;
  readonly configured: Layout;
  readonly clock: Clock;
  readonly commit: GroupCommit;
  readonly replicator: Replicator;
  readonly self: Pick<Member, "nodeId" | "number">;
  /** Takes the later layout of a member that does not run, after the same look at its origins as at those of a Hello (rule 26). */
  readonly learn: (member: number, layout: Buffer, origins: Buffer) => void;
  readonly history: () => Pick<HistoryCheck, "awaitsLayout" | "isBehind">;
  /** What the node has learned may have ended it. */
  readonly isOver: () => boolean;
  /** Ends the node, because this later layout is without it. */
  readonly removedBy: (layout: Layout) => void;
  /** The layout is durable. The node goes by it from now on. */
  readonly adopted: (layout: Layout) => void;
}

/** A node starts so long after it has become a member, at most. */
const STARTS_WITHIN_MS = 10_000;

export class LayoutChange {
  readonly #parts: LayoutChangeParts;
  /** By number, when a layout with a new member came, on the monotonic clock. */
  readonly #joinedAtMs = new Map<number, number>();
  /** One is on its way to the disk. */
  #isUnderWay = false;

  constructor(parts: LayoutChangeParts) {
    this.#parts = parts;
  }

  /** See `NodeApi.removeMember`. */
  remove(nodeId: string, done: (outcome: RemovalOutcome) => void): void {
    const { history, replicator } = this.#parts;
    if (history().awaitsLayout) return done(AWAITS_LAYOUT);
    if (!replicator.canVote) return this.#removeWithoutVotes(nodeId, done);
    replicator.votes.change(
      (_present, isStuck) => this.#proposeRemoval(nodeId, isStuck === true),
      (outcome) => {
        if (outcome === NOT_BY_VOTES) this.#removeWithoutVotes(nodeId, done);
        else if (outcome.kind === "failed") done(outcome);
        else done({ kind: "removed", layoutVersion: outcome.layout.version });
      },
      "removal",
    );
  }

  /**
   * Members that have forgotten their votes may need the dead one to recall them. With their former votes, the dead member may have
   * made a next layout, so it is given up like a lost one. That would end the way back to the first release, though. Until the upgrade is
   * finalized, the member is removed as that release does it.
   */
  #proposeRemoval(nodeId: string, isStuck: boolean): ReturnType<Propose> {
    const { replicator } = this.#parts;
    const next = replicator.layoutWithout(nodeId);
    if (next.kind !== "next" || !isStuck) return next;
    // The new epoch would end all members that have joined since the layout of this node.
    if (this.#parts.history().isBehind) return BEHIND;
    const isFinalized = replicator.featureLevel.refusalOf(FEATURES.layouts) === undefined;
    return isFinalized ? replicator.layoutWithoutLost([nodeId]) : NOT_BY_VOTES;
  }

  /** See `NodeApi.changeLayout`. */
  change(request: LayoutRequest, done: (outcome: LayoutOutcome) => void): void {
    // A member that asks to come back may bring the layout.
    if (request.kind !== "join" && this.#parts.history().awaitsLayout) return done(AWAITS_LAYOUT);
    const ahead = this.#askerAhead(this.#parts.present(), request);
    if (ahead?.layout !== undefined && ahead.origins !== undefined) {
      this.#parts.learn(ahead.member.number, encodeLayout(ahead.layout), ahead.origins);
      if (this.#parts.isOver()) return done(ENDED);
    }
    const change = (refusal?: Failure): void =>
      refusal === undefined ? this.#change(request, done) : done(refusal);
    // While members are lost, nobody can finalize an upgrade.
    if (request.kind === "give-up") change();
    else this.#parts.replicator.featureLevel.askFor(featureOf(request), change);
  }

  #change(request: LayoutRequest, done: (outcome: LayoutOutcome) => void): void {
    const { replicator } = this.#parts;
    if (!replicator.canVote) return done(EARLIER_VERSIONS);
    const askedUnder = this.#parts.present();
    replicator.votes.change(
      (present) =>
        request.kind === "give-up"
          ? replicator.layoutWithoutLost(request.nodeIds)
          : this.#propose(present, request, askedUnder),
      (outcome) => {
        if (outcome.kind !== "failed") return done({ kind: "changed", layout: outcome.layout });
        done(outcome);
        // No member would tell this node later, because it may know none at its present addresses.
        const shown = request.kind === "join" ? request.stored?.layout : undefined;
        if (shown !== undefined && outcome.message.startsWith(WAS_REMOVED)) this.#parts.removedBy(shown);
      },
      request.kind === "give-up" ? "removal" : "ordinary",
    );
  }

  #propose(present: Layout, request: PlannedRequest, askedUnder: Layout): ReturnType<Propose> {
    const isHere = (member: number): boolean => this.#parts.replicator.isHere(member);
    const original = memberAliveElsewhere(present, request, isHere);
    // A member that has just ended may count as alive for some seconds.
    if (original !== undefined) return { kind: "later", why: twoOfOneFolder(original) };
    const ahead = this.#askerAhead(present, request);
    if (ahead !== undefined) return this.#whileBehind(present, ahead);
    const known = awayMember(present, request, isHere);
    if (request.kind !== "join" || known === undefined) return proposalOf(present, request, isHere);
    const { newcomer } = request;
    if (!isAtSamePlace(known, newcomer) && this.#mayStillCome(known)) return twoOfOneName(known);
    const returning = { ...newcomer, nodeId: known.nodeId };
    const next = proposalOf(present, { ...request, newcomer: returning, number: known.number }, isHere);
    // While the request has waited, another member may have taken the newcomer in. It may have started and voted since.
    const wasMember = askedUnder.members.some(({ number }) => number === known.number);
    return next.kind === "next" && wasMember ? { ...next, emptied: known.number } : next;
  }

  /**
   * Finds the other one of two members, if it is away and asks to join with a later layout. In a larger cluster, a majority knows that layout. An
   * asker may also be a former node of that name, or one of another cluster with the same id, and their layouts count for nothing.
   */
  #askerAhead({ members, version }: Layout, request: LayoutRequest): AskerAhead | undefined {
    const { replicator, self } = this.#parts;
    if (request.kind !== "join" || members.length !== 2) return undefined;
    const { newcomer, number, stored } = request;
    const member = members.find((each) => each.number !== self.number);
    if (stored === undefined || stored.version <= version || member?.nodeId !== newcomer.nodeId)
      return undefined;
    const claimed = stored.layout?.members.find(({ nodeId }) => nodeId === newcomer.nodeId)?.number ?? number;
    const isThatMember = (claimed ?? member.number) === member.number && !replicator.isHere(member.number);
    return isThatMember ? { ...stored, member } : undefined;
  }

  /** This node makes no layout out of one that the asker has left behind, because that version would exist twice. */
  #whileBehind(present: Layout, { layout, member, origins, version }: AskerAhead): ReturnType<Propose> {
    const { configured, self } = this.#parts;
    const behind = `${self.nodeId} has layout ${present.version}, and ${member.nodeId} has layout ${version}`;
    const lags = failure("NOT_READY", `this member lags: ${behind}; nothing was done`);
    if (layout === undefined) return lags;
    const fault = successorFault(layout, present, configured, self.number);
    // The layout is on its way to the disk, unless it came without origins.
    if (fault === undefined) return origins === undefined ? lags : { kind: "later", why: lags };
    const isRemoved =
      layout.clusterId === present.clusterId && layout.members.every(({ number }) => number !== self.number);
    return failure(
      "LAYOUT_REFUSED",
      isRemoved
        ? `${WAS_REMOVED}${behind}, which is without ${self.nodeId}; nothing was done`
        : `${behind}, which ${self.nodeId} cannot take: ${fault}; nothing was done`,
    );
  }

  /** Whether a member that is away may be about to start, or to be met by this node, and is not lost. */
  #mayStillCome({ number }: Member): boolean {
    const joinedAtMs = this.#joinedAtMs.get(number) ?? Number.NEGATIVE_INFINITY;
    const isJustJoined = this.#parts.clock.monotonicMs() - joinedAtMs < STARTS_WITHIN_MS;
    return isJustJoined || this.#parts.replicator.isDiscovering;
  }

  /** Members of an earlier version take a layout from whoever makes one. */
  #removeWithoutVotes(nodeId: string, done: (outcome: RemovalOutcome) => void): void {
    if (this.#isUnderWay)
      return done(
        failure("NOT_READY", "the layout is being changed; nothing was done, try again in some seconds"),
      );
    const next = this.#parts.replicator.layoutWithout(nodeId);
    if (next.kind === "failed") return done(next);
    if (next.kind === "later") return done(next.why);
    const layoutVersion = next.layout.version;
    this.adopt(next.layout, () => done({ kind: "removed", layoutVersion }));
  }

  /** One that comes while another is on its way is told again. */
  adopt(layout: Layout, durable: () => void): void {
    if (this.#isUnderWay) return;
    this.#isUnderWay = true;
    const { adopted, clock, commit, configured, present, replicator } = this.#parts;
    const stay = new Set(layout.members.map(({ number }) => number));
    const before = new Set(present().members.map(({ number }) => number));
    for (const number of stay) if (!before.has(number)) this.#joinedAtMs.set(number, clock.monotonicMs());
    for (const number of before)
      if (!stay.has(number)) {
        this.#joinedAtMs.delete(number);
        replicator.downPeers.memberRemoved(number);
        commit.put(incarnationKey(number), undefined);
      }
    const next = withListedAddresses(layout, configured);
    commit.putFlushed(LAYOUT_KEY, sealLayout(next));
    replicator.layoutStored(next);
    commit.whenDurable(() => {
      this.#isUnderWay = false;
      adopted(next);
      durable();
    });
  }
}

interface AskerAhead extends AskersLayout {
  readonly member: Member;
}

/**
 * A newcomer with the name of a member that is away is that member, with an empty disk. So is one without a name at the addresses
 * of such a member: it may ask again because it never heard that it was taken in.
 */
function awayMember(
  { members }: Layout,
  request: PlannedRequest,
  isHere: (member: number) => boolean,
): Member | undefined {
  if (request.kind !== "join" || request.number !== undefined) return undefined;
  const { newcomer } = request;
  const known = members.find((member) =>
    newcomer.nodeId === "" ? isAtSamePlace(member, newcomer) : member.nodeId === newcomer.nodeId,
  );
  return known === undefined || isHere(known.number) ? undefined : known;
}

/**
 * Finds the member that a joining node claims to be, if that member is alive at other addresses. The joining node then has a copy of the
 * member's folder, and its addresses would cut the member off.
 */
function memberAliveElsewhere(
  { members }: Layout,
  request: PlannedRequest,
  isHere: (member: number) => boolean,
): Member | undefined {
  if (request.kind !== "join") return undefined;
  const { newcomer, number } = request;
  const known = members.find((member) => member.number === number && member.nodeId === newcomer.nodeId);
  return known !== undefined && isHere(known.number) && !isAtSamePlace(known, newcomer) ? known : undefined;
}

function isAtSamePlace(member: Newcomer, newcomer: Newcomer): boolean {
  return (
    member.region === newcomer.region &&
    member.clientAddress === newcomer.clientAddress &&
    member.peerAddress === newcomer.peerAddress &&
    member.adminAddress === newcomer.adminAddress
  );
}

/** What the layout alone decides. */
type PlannedRequest = Exclude<LayoutRequest, { readonly kind: "give-up" }>;

/** @param isHere whether a member can be reached */
function proposalOf(
  present: Layout,
  request: PlannedRequest,
  isHere: (member: number) => boolean,
): ReturnType<Propose> {
  const numbers = present.members.map(({ number }) => number);
  const returning = request.kind === "join" ? request.number : undefined;
  // It cannot be reached yet, so the others decide without it. Half of all is enough then. Of two halves that are cut off from each other,
  // only the one with the first member may do that, as when it removes a member.
  const [first = 0] = numbers;
  const isLeftOut = numbers.length === 2 || (returning !== first && isHere(first));
  const voters = isLeftOut ? numbers.filter((number) => number !== returning) : numbers;
  const seen = request.kind === "apply" || request.kind === "unstage" ? request.version : undefined;
  if (seen !== undefined && seen !== present.version)
    return failure(
      "LAYOUT_REFUSED",
      `the layout has version ${present.version} by now, and not ${seen}; nothing was done: look at the plan again`,
    );
  try {
    return { kind: "next", layout: changed(present, request), voters };
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
    return failure("LAYOUT_REFUSED", `${error.message}; nothing was done`);
  }
}

function changed(present: Layout, request: PlannedRequest): Layout {
  switch (request.kind) {
    case "join":
      return withMember(present, request.newcomer, request.number);
    case "stage":
      return stageChange(present, request.edit);
    case "unstage":
      return unstageChange(present);
    case "apply":
      return applyChange(present, request.maxMbps);
    case "abort":
      return abortChange(present);
  }
}

/** What a member has to know to read the layout that comes out of the request. */
function featureOf(request: LayoutRequest): number {
  return request.kind === "apply" && request.maxMbps !== undefined ? FEATURES.paces : FEATURES.layouts;
}

function twoOfOneName({ nodeId, peerAddress }: Member): Failure {
  return failure(
    "NOT_READY",
    `${nodeId} is a member at ${peerAddress}, and may be about to start; nothing was done: give the new node another id, or ask again in some seconds if it is the same one`,
  );
}

function twoOfOneFolder({ nodeId, peerAddress }: Member): Failure {
  return failure(
    "LAYOUT_REFUSED",
    `${nodeId} is alive at ${peerAddress}, and this node has a copy of its data folder; nothing was done: give a new node an empty folder, or stop that member first if it is to move`,
  );
}

const WAS_REMOVED = "this member was removed: ";
const ENDED = failure("NOT_READY", "this node has ended, and its log says why; nothing was done");
const AWAITS_LAYOUT = failure(
  "NOT_READY",
  "this node was emptied, and does not have the present layout yet; nothing was done: ask another member. If all others are lost, empty its folder again to begin a new cluster",
);
const BEHIND = failure(
  "REMOVAL_REFUSED",
  "this node has heard of a later layout than its own; nothing was done: ask another member. Add --lost only if all members that this node does not reach are lost, also those that it does not know",
);
const NOT_BY_VOTES = failure("REMOVAL_REFUSED", "too few members know how they voted; nothing was done");
const EARLIER_VERSIONS = failure(
  "LAYOUT_REFUSED",
  "some members run an earlier version of AtollDB, which cannot move partitions; nothing was done: upgrade them first",
);
