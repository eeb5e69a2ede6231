/**
 * Settles rows that differ although no replica lacks a write. One replica has lost something, and no clock tells which
 * one; a join would spread the loss. So this replica asks all others for the row. What the majority of the replica set
 * shows wins. Without a majority, the row with the latest stamp wins, so that data is kept rather than lost (rule 14).
 * The replica replaces only its own row; the others reach the same result by themselves.
 *
 * Only a replica that knows as much about the row as this one has a vote. Otherwise a write on its way would look like
 * damage. A node that the partition moves to has none before it has all data.
 */
import { Context, type Hlc, type VersionVector, ZERO_HLC } from "../../causality/index.js";
import type { RowKey } from "../../codec/index.js";
import { type LiveDot, type RowState, rowState } from "../../crdt/index.js";
import { mayHaveTouched, type PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { replyTimeout } from "../links/reply-timeout.js";
import { RowLog } from "./row-log.js";

/** Votes at a time, and waiting: what finds no room is found again by the next audit. */
const VOTES_MAX = 64;
const WAITING_MAX = 4_096;
const TIMEOUT_MS = 5_000;

/** What a replica showed of a row. */
interface ShownRow {
  readonly member: number;
  readonly live: readonly LiveDot[];
  readonly clock: VersionVector;
}

interface Vote {
  readonly replica: PartitionReplica;
  readonly rowKey: RowKey;
  /** A replica whose row is known already. */
  readonly peer: number;
  readonly theirs: readonly LiveDot[];
  readonly done: (isRestored: boolean) => void;
}

interface HeldVote extends Vote {
  /** The clock under which our row was compared with the peer's. */
  readonly clock: VersionVector;
}

export class DamageVotes {
  readonly #environment: Environment;
  readonly #waiting: HeldVote[] = [];
  readonly #rows = new Set<string>();
  readonly #outvoted: RowLog;
  #running = 0;
  #isBeginning = false;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#outvoted = new RowLog(
      environment,
      "warn",
      "a row differed from those of its other replicas, with no write missing; it is replaced by what they hold",
    );
  }

  get fill(): { readonly size: number; readonly max: number } {
    return {
      size: this.#running + this.#waiting.length,
      max: knob("damage-votes", VOTES_MAX) + knob("damage-votes-waiting", WAITING_MAX),
    };
  }

  /**
   * The peer shows `theirs` under a context that is equal to ours where it concerns the row. Calls back once the vote was
   * held, or could not be.
   *
   * @param clock our clock when our row was read
   */
  hold(vote: Vote, clock = vote.replica.durableClock): void {
    const row = `${vote.replica.partition}/${vote.rowKey}`;
    const isFilled = !this.#environment.view.isNewcomer(vote.replica.partition, vote.peer);
    if (!isFilled || this.#rows.has(row) || this.#waiting.length >= knob("damage-votes-waiting", WAITING_MAX))
      return vote.done(false);
    this.#rows.add(row);
    const done = (isRestored: boolean): void => {
      this.#rows.delete(row);
      this.#running--;
      vote.done(isRestored);
      this.#beginNext();
    };
    this.#waiting.push({ ...vote, done, clock: clock.copy() });
    this.#beginNext();
  }

  /**
   * Settles the disputes of a read: pairs of replicas that know the same about a row and show different values. Only
   * our own row is voted on.
   */
  settle(
    replica: PartitionReplica,
    rowKey: RowKey,
    disputes: readonly (readonly [ShownRow, ShownRow])[],
  ): void {
    const { self } = this.#environment;
    const { items } = replica.sketch;
    for (const [a, b] of disputes) {
      const [ours, peer] = a.member === self.number ? [a, b] : [b, a];
      if (ours.member !== self.number || items.versionOf(a.live) === items.versionOf(b.live)) continue;
      this.hold({ replica, rowKey, peer: peer.member, theirs: peer.live, done: () => undefined }, ours.clock);
    }
  }

  #beginNext(): void {
    // A vote for which nobody can be asked ends at once, and leads here again. Thousands of these would overflow the stack.
    if (this.#isBeginning) return;
    this.#isBeginning = true;
    while (this.#running < knob("damage-votes", VOTES_MAX)) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      this.#begin(next);
    }
    this.#isBeginning = false;
  }

  #begin(vote: HeldVote): void {
    this.#running++;
    const { calls, liveness } = this.#environment;
    const { replica, rowKey } = vote;
    const { partition } = replica;
    const asked = this.#votersBeside(partition).filter(
      (member) => member !== vote.peer && liveness.isAlive(member),
    );
    const before = replica.sketch.items.versionOf(replica.rows.readDurable(rowKey).live);
    const states: RowState[] = [];
    const awaited = new Set(asked);
    let isOver = false;
    const callIds: number[] = [];
    const end = (isInTime: boolean): void => {
      if (isOver) return;
      isOver = true;
      timeout.cancel();
      for (const id of callIds) calls.cancel(id);
      vote.done(isInTime && this.#decide(vote, before, states, asked.length));
    };
    const timeout = replyTimeout(this.#environment, awaited, TIMEOUT_MS, () => end(false));
    if (awaited.size === 0) return end(true);
    for (const member of asked) {
      const callId = calls.call(
        member,
        "read-reply",
        (id) => ({ type: "read-request", id, partition, rowKey, against: undefined }),
        (reply) => {
          if (reply?.body.kind === "row") states.push(rowState(reply.body, reply.body.clock));
          awaited.delete(member);
          if (awaited.size === 0) end(true);
        },
      );
      callIds.push(callId);
    }
  }

  /** The other replicas, but for those that are being filled. */
  #votersBeside(partition: number): readonly number[] {
    const { replicaPeers, view } = this.#environment;
    return replicaPeers(partition).others.filter((member) => !view.isNewcomer(partition, member));
  }

  /** Returns true if our row was wrong and has been replaced. */
  #decide(vote: HeldVote, before: bigint, states: readonly RowState[], asked: number): boolean {
    const { replica, rowKey } = vote;
    if (replica.rows.isFrozen) return false;
    const { items } = replica.sketch;
    const row = replica.rows.readPending(rowKey);
    if (row.damagedAt !== undefined || !row.ahead.isEmpty || items.versionOf(row.live) !== before)
      return false;
    // What the peer showed may have been removed since, which leaves nothing in a row that was empty. The removal may not be durable yet.
    const { looks } = this.#environment;
    const isThorough = looks.grant(replica.clock, vote.clock);
    if (mayHaveTouched(replica, rowKey, vote.clock, { known: replica.clock, isThorough })) return false;
    // A catch-up does not bring a row twice. Until the clock covers a removal that it has brought, only the lost record told of it.
    if (replica.isPartial) return false;
    const knowing = states.filter((state) => knowsAsMuch(replica, rowKey, state, looks));
    const shown = [row.live, vote.theirs, ...knowing.map(({ live }) => live)];
    const members = this.#votersBeside(replica.partition).length + 1;
    const isQuorate = shown.length * 2 > members || knowing.length === asked;
    if (!isQuorate) return false;
    const winner = winnerOf(shown, members, (live) => items.versionOf(live));
    if (items.versionOf(winner) === before) return false;
    // A full sync leaves no trace of a removal in a row that has no record, and does not come back to the row.
    // The replica does not count as partial if the source has forgotten the actors of all dots that it lacks.
    if ((replica.rows.sync?.passed(rowKey, winner) ?? []).length > 0) return false;
    replica.restore(rowKey, winner);
    this.#environment.counters.add("rows_repaired");
    this.#environment.counters.add("rows_outvoted");
    this.#outvoted.add(replica.partition, rowKey, { votes: shown.length });
    return true;
  }
}

/** Neither knows of a write to the row that the other does not know of. */
function knowsAsMuch(
  replica: PartitionReplica,
  rowKey: RowKey,
  { context }: RowState,
  looks: Environment["looks"],
): boolean {
  if (!new Context(replica.durableClock).includesDotsOf(context)) return false;
  return !mayHaveTouched(replica, rowKey, context.vector, {
    isThorough: looks.grant(replica.durableClock, context.vector),
  });
}

/** The row that more than half of all members show; otherwise the one with the latest stamp, then the most dots. */
function winnerOf(
  shown: readonly (readonly LiveDot[])[],
  members: number,
  versionOf: (live: readonly LiveDot[]) => bigint,
): readonly LiveDot[] {
  const count = (live: readonly LiveDot[]): number => {
    const version = versionOf(live);
    return shown.filter((other) => versionOf(other) === version).length;
  };
  const isMajority = (live: readonly LiveDot[]): boolean => count(live) * 2 > members;
  return shown.reduce((best, live) => {
    if (isMajority(live) !== isMajority(best)) return isMajority(live) ? live : best;
    return isBetter(live, best, versionOf) ? live : best;
  });
}

function isBetter(
  a: readonly LiveDot[],
  b: readonly LiveDot[],
  versionOf: (live: readonly LiveDot[]) => bigint,
): boolean {
  const [stampA, stampB] = [latestStamp(a), latestStamp(b)];
  if (stampA !== stampB) return stampA > stampB;
  if (a.length !== b.length) return a.length > b.length;
  return versionOf(a) > versionOf(b);
}

function latestStamp(live: readonly LiveDot[]): Hlc {
  let latest = ZERO_HLC;
  for (const { payload } of live) if (payload.hlc > latest) latest = payload.hlc;
  return latest;
}
