/**
 * Peers that are down, and the hints that wait for them. A hint is an entry of the log that the peer lacks. The log
 * keeps it from the first loss of the peer until the peer is back and has all that this node held at its return. A peer
 * that comes and goes does not restart its hint window (Cassandra did: CASSANDRA-14309).
 *
 * A peer loses its hints, and gets a full sync on its return, when it is down for longer than the hint window or when
 * the log kept for peers that are down exceeds its budget. From its return on, the log is kept for it again: the sync needs what is
 * written meanwhile, and would otherwise begin anew whenever its link is lost for a moment.
 */
import type { VersionVector } from "../../causality/index.js";
import type { Timer } from "../../runtime/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import type { ReplicationSettings } from "../replication-settings.js";
import type { Statements } from "../stability/statements.js";
import { hintBytes } from "./budget.js";
import { type HintCounts, HintLedger } from "./ledger.js";
import { type Absence, type PeerRecord, peerKey, sealPeer } from "./peer-record.js";

const ROUND_MS = 1_000;
/**
 * Interval at which the clocks of peers are stored. After a crash, the hints of this interval are counted again, and a node that was
 * removed meanwhile puts its writes of this interval into quarantine, although the cluster has them.
 */
const SAVE_MS = 5_000;
/** Links come up in this time after a start: until then nobody who was never seen counts as lost. */
const START_GRACE_MS = 10_000;
/** Weight of the last round in the average rate of deliveries. */
const RATE_WEIGHT = 0.3;

/** What the node logs when it gives up the hints for a peer, by the cause. */
export const CUT_WARNINGS = {
  expired:
    "a peer has been down for longer than the hint window; its hints are dropped, and it gets a full sync on its return",
  dropped:
    "hints for peers that are down exceed their budget; those of the peer that is down longest are dropped, and it gets a full sync on its return",
};

type HintSettings = Pick<ReplicationSettings, "maxHintWindowMs" | "hintBudgetBytes">;

/** The hints for one peer. */
export interface PeerHints extends HintCounts {
  readonly nodeId: string;
  readonly pending: number;
  /** Since the first loss; 0 while it is not away. */
  readonly oldestAgeMs: number;
  readonly ratePerSecond: number;
  /** Until all is delivered, at this rate; 0 while none is. */
  readonly estimatedMs: number;
  readonly isFullSyncDue: boolean;
  /** Copies of sloppy writes that we hold for it as its fallback; they are no hints. */
  readonly copiesHeld: number;
}

interface Away {
  readonly record: { sinceMs: number; isCut: boolean };
  /** When the peer was first lost, on our monotonic clock. After a restart this may be negative. */
  sinceMs: number;
  readonly ledger: HintLedger;
  /** Partitions of which it told us that it holds something: when it holds nothing now, it lost its store. */
  readonly known: Set<number>;
  /** The part of the ledger that the node's counters include already. */
  counted: HintCounts;
  /** It was cut, and is not yet known to have what our log lacks since then. */
  isBehindLog: boolean;
  /** By partition, what the peer still lacks of what we held at its return. Undefined while the peer is down. */
  owed: Map<number, VersionVector> | undefined;
  ratePerSecond: number;
}

const NONE: HintCounts = { created: 0, delivered: 0, expired: 0, dropped: 0 };
const HINT_COUNTS = ["created", "delivered", "expired", "dropped"] as const;

export class DownPeers {
  readonly #environment: Environment;
  readonly #peerClocks: PeerClocks;
  readonly #statements: Pick<Statements, "get">;
  readonly #settings: HintSettings;
  readonly #away = new Map<number, Away>();
  /** Hint counts of absences that have ended. */
  readonly #totals = new Map<number, HintCounts>();
  readonly #seen = new Set<number>();
  /** The absences from before the start. They are dated again during the grace period, because the clock may have been ahead at the start. */
  #restored: Away[] = [];
  #startedAtMs = 0;
  #timer: Timer | undefined;
  #saving: Timer | undefined;

  constructor(
    environment: Environment,
    peerClocks: PeerClocks,
    statements: Pick<Statements, "get">,
    settings: HintSettings,
  ) {
    this.#environment = environment;
    this.#peerClocks = peerClocks;
    this.#statements = statements;
    this.#settings = settings;
  }

  /** @param stored what the store says of peers: what they held, and who was away when the process before this one ended */
  start(stored: ReadonlyMap<number, PeerRecord>): void {
    const { clock, timers } = this.#environment;
    this.#startedAtMs = clock.monotonicMs();
    for (const [member, { absence, clocks }] of stored) {
      for (const partition of this.#sharedWith(member)) {
        const clock = clocks.get(partition);
        if (clock !== undefined) this.#peerClocks.restore(partition, member, clock);
      }
      if (absence !== undefined) this.#restored.push(this.#begin(member, absence));
    }
    this.#timer = timers.every(ROUND_MS, () => this.#runRound());
    this.#saving = timers.every(SAVE_MS, () => this.#saveChanged());
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#saving?.cancel();
    this.#saveChanged();
  }

  /**
   * Whether log entries stay until this member has them. They do not where it gets the rows anyway: it has been away for too long, or
   * it has nothing and says that its first catch-up is still to begin. What it said counts while its link is up.
   */
  isLogKeptFor(member: number, partition: number): boolean {
    const isCutOff =
      this.#away.get(member)?.record.isCut === true && !this.#environment.liveness.isAlive(member);
    return !isCutOff && this.#statements.get(member, partition)?.awaitsFirstCatchUp !== true;
  }

  peerDown(member: number): void {
    if (this.#timer === undefined) return;
    const away = this.#away.get(member);
    if (away !== undefined) {
      away.owed = undefined;
      this.#save(member);
    } else if (this.#sharedWith(member).length > 0) this.#lose(member);
  }

  /** Peers may hold other partitions from now on, or be no members any more. */
  layoutChanged(): void {
    const { view } = this.#environment;
    for (const [member, away] of [...this.#away]) {
      if (view.memberByNumber(member) === undefined) {
        this.memberRemoved(member);
        continue;
      }
      const shared = new Set(this.#sharedWith(member));
      for (const partition of away.ledger.partitions)
        if (!shared.has(partition)) away.ledger.leave(partition);
      for (const partition of away.owed?.keys() ?? [])
        if (!shared.has(partition)) away.owed?.delete(partition);
      for (const partition of shared) this.#acknowledgeKnown(member, partition, away.ledger);
      if (shared.size === 0) this.#end(member, away);
    }
  }

  /** The member was removed from the cluster, so its hints are dropped. */
  memberRemoved(member: number): void {
    const away = this.#away.get(member);
    if (away !== undefined) {
      this.#update(member, away);
      away.ledger.giveUp("dropped");
      this.#end(member, away);
    }
    this.#peerClocks.drop(member);
    this.#environment.commit.put(peerKey(member), undefined);
  }

  /**
   * This node has forgotten clocks of a peer because of a layout. That is stored in the batch of this turn. The hints stay pending, because the
   * peer need not have lost anything, and the log is still kept for it. The writes that the peer had acknowledged become pending, too,
   * because the peer may have dropped its copy.
   */
  clocksForgotten(member: number): void {
    this.#save(member);
    const away = this.#away.get(member);
    if (away === undefined) return;
    away.known.clear();
    for (const partition of away.ledger.partitions) {
      const known = this.#environment.replica(partition)?.floor.copy();
      if (known === undefined) continue;
      known.join(this.#peerClocks.get(partition, member));
      away.ledger.reopen(partition, known);
    }
  }

  /** @param copiesHeld how many copies of sloppy writes this node keeps for a member */
  report(copiesHeld: (member: number) => number): PeerHints[] {
    const { self, view } = this.#environment;
    return view.layout.members
      .filter(({ number }) => number !== self.number)
      .map(({ number, nodeId }) => {
        const away = this.#away.get(number);
        if (away !== undefined) this.#update(number, away);
        const { created, delivered, expired, dropped } = sumOf(
          this.#totals.get(number) ?? NONE,
          away?.ledger.counts ?? NONE,
        );
        const pending = away?.ledger.pending ?? 0;
        const ratePerSecond = away?.ratePerSecond ?? 0;
        return {
          nodeId,
          created,
          delivered,
          expired,
          dropped,
          pending,
          oldestAgeMs: away === undefined ? 0 : this.#ageMs(away),
          ratePerSecond,
          estimatedMs: ratePerSecond === 0 ? 0 : Math.ceil((pending / ratePerSecond) * 1_000),
          isFullSyncDue: away !== undefined && (away.record.isCut || away.isBehindLog),
          copiesHeld: copiesHeld(number),
        };
      });
  }

  #runRound(): void {
    const { liveness, self, view } = this.#environment;
    for (const { number } of view.layout.members) {
      if (number === self.number || this.#sharedWith(number).length === 0) continue;
      if (liveness.isAlive(number)) this.#seen.add(number);
      else if (!this.#away.has(number) && (this.#seen.has(number) || !this.#isStarting())) this.#lose(number);
    }
    for (const away of this.#restored)
      away.sinceMs = Math.max(away.sinceMs, this.#monotonicMsOf(away.record));
    if (!this.#isStarting()) this.#restored = [];
    for (const [member, away] of [...this.#away]) this.#follow(member, away);
    if (!this.#isStarting()) this.#keepBudget();
  }

  #follow(member: number, away: Away): void {
    const isAlive = this.#environment.liveness.isAlive(member);
    const delivered = away.ledger.counts.delivered;
    this.#update(member, away);
    const rate = ((away.ledger.counts.delivered - delivered) * 1_000) / ROUND_MS;
    away.ratePerSecond = isAlive ? away.ratePerSecond * (1 - RATE_WEIGHT) + rate * RATE_WEIGHT : 0;
    if (!isAlive) {
      const isExpired = this.#ageMs(away) > this.#settings.maxHintWindowMs && !this.#isStarting();
      if (isExpired && !away.record.isCut) this.#cut(member, away, "expired");
      return;
    }
    if (away.record.isCut) return this.#beginAnew(member, away);
    away.isBehindLog &&= this.#lacksFloor(member);
    away.owed ??= this.#heldFor(member);
    for (const [partition, clock] of away.owed)
      if (this.#peerClocks.get(partition, member).includes(clock)) away.owed.delete(partition);
    if (away.owed.size === 0) this.#end(member, away);
  }

  /** Brings the ledger up to date: what we hold for it by now, and what it is known to hold. */
  #update(member: number, away: Away): void {
    // A peer that had come back may fall silent again between two rounds, while its link is still open.
    if (!this.#environment.liveness.isAlive(member)) away.owed = undefined;
    for (const partition of this.#sharedWith(member)) {
      const replica = this.#environment.replica(partition);
      const clock = this.#peerClocks.get(partition, member);
      if (away.owed === undefined && !away.record.isCut && replica !== undefined)
        away.ledger.hold(partition, replica.durableClock);
      if (clock.size > 0) away.known.add(partition);
      else if (away.known.delete(partition)) away.ledger.giveUp("dropped", partition);
      away.ledger.acknowledge(partition, clock);
    }
    this.#count(away);
  }

  #lose(member: number): void {
    this.#environment.log.info({ peer: member }, "a peer is down; hints are kept for it");
    this.#begin(member, { sinceMs: this.#environment.liveness.expiryNowMs(), isCut: false });
    this.#save(member);
  }

  #begin(member: number, record: Absence): Away {
    const ledger = new HintLedger();
    for (const partition of this.#sharedWith(member)) this.#acknowledgeKnown(member, partition, ledger);
    const away: Away = {
      record: { ...record },
      sinceMs: this.#monotonicMsOf(record),
      ledger,
      known: new Set(),
      counted: NONE,
      isBehindLog: false,
      owed: undefined,
      ratePerSecond: 0,
    };
    this.#away.set(member, away);
    this.#update(member, away);
    return away;
  }

  /** A peer that was cut is back. */
  #beginAnew(member: number, { ledger }: Away): void {
    this.#totals.set(member, sumOf(this.#totals.get(member) ?? NONE, ledger.counts));
    const away = this.#begin(member, { sinceMs: this.#environment.liveness.expiryNowMs(), isCut: false });
    away.isBehindLog = this.#lacksFloor(member);
    this.#save(member);
  }

  /** Whether the peer is not known to have all that our log has no more. */
  #lacksFloor(member: number): boolean {
    return this.#sharedWith(member).some((partition) => {
      const floor = this.#environment.replica(partition)?.floor;
      return floor !== undefined && !this.#peerClocks.get(partition, member).includes(floor);
    });
  }

  /** What the peer has needs no hint. Below the floor there is no log that could be kept. */
  #acknowledgeKnown(member: number, partition: number, ledger: HintLedger): void {
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return;
    ledger.acknowledge(partition, this.#peerClocks.get(partition, member));
    ledger.dropBelow(partition, replica.floor);
  }

  #cut(member: number, away: Away, why: "expired" | "dropped"): void {
    this.#environment.log.warn(
      { peer: member, awayMs: Math.round(this.#ageMs(away)), hints: away.ledger.pending },
      CUT_WARNINGS[why],
    );
    away.ledger.giveUp(why);
    away.record.isCut = true;
    this.#count(away);
    this.#save(member);
  }

  /** The peer is back and has everything that it lacked, or it was removed for good. */
  #end(member: number, away: Away): void {
    this.#count(away);
    const { created, delivered, expired, dropped } = away.ledger.counts;
    if (created !== delivered + expired + dropped) {
      this.#environment.counters.add("hints_unaccounted");
      this.#environment.log.error({ peer: member, ...away.ledger.counts }, "hints do not add up");
    }
    this.#totals.set(member, sumOf(this.#totals.get(member) ?? NONE, away.ledger.counts));
    this.#away.delete(member);
    this.#save(member);
    this.#environment.log.info(
      { peer: member, hints: delivered, dropped },
      "hints for a peer that was down are no longer needed",
    );
  }

  /** Cuts the log for the peer that is away longest until what is kept is within the budget. */
  #keepBudget(): void {
    const { liveness } = this.#environment;
    const kept = [...this.#away]
      .filter(([member, away]) => !away.record.isCut && !liveness.isAlive(member))
      .sort(([, a], [, b]) => a.sinceMs - b.sinceMs);
    for (const [member, away] of kept) {
      const bytes = hintBytes(this.#environment, this.#peerClocks, (peer, partition) =>
        this.isLogKeptFor(peer, partition),
      );
      if (bytes <= this.#settings.hintBudgetBytes) return;
      this.#cut(member, away, "dropped");
    }
  }

  #heldFor(member: number): Map<number, VersionVector> {
    const held = new Map<number, VersionVector>();
    for (const partition of this.#sharedWith(member)) {
      const replica = this.#environment.replica(partition);
      if (replica !== undefined) held.set(partition, replica.durableClock.copy());
    }
    return held;
  }

  #count(away: Away): void {
    for (const name of HINT_COUNTS) {
      const more = away.ledger.counts[name] - away.counted[name];
      if (more > 0) this.#environment.counters.add(`hints_${name}`, more);
    }
    away.counted = { ...away.ledger.counts };
  }

  #save(member: number): void {
    // An acknowledgement may arrive after the removal of its sender.
    if (this.#environment.view.memberByNumber(member) === undefined) return this.#peerClocks.drop(member);
    const clocks = new Map(
      this.#sharedWith(member).map((partition) => [partition, this.#peerClocks.get(partition, member)]),
    );
    const absence = this.#away.get(member)?.record;
    this.#environment.commit.put(peerKey(member), sealPeer(member, { absence, clocks }));
  }

  #saveChanged(): void {
    for (const member of this.#peerClocks.takeChanged()) this.#save(member);
  }

  #sharedWith(member: number): readonly number[] {
    const { self, view } = this.#environment;
    return view.partitionsSharedBy(self.number, member);
  }

  #monotonicMsOf({ sinceMs }: Absence): number {
    const { clock, liveness } = this.#environment;
    return clock.monotonicMs() - Math.max(0, liveness.expiryNowMs() - sinceMs);
  }

  #ageMs(away: Away): number {
    return Math.max(0, this.#environment.clock.monotonicMs() - away.sinceMs);
  }

  #isStarting(): boolean {
    return this.#environment.clock.monotonicMs() - this.#startedAtMs < START_GRACE_MS;
  }
}

function sumOf(a: HintCounts, b: HintCounts): HintCounts {
  return {
    created: a.created + b.created,
    delivered: a.delivered + b.delivered,
    expired: a.expired + b.expired,
    dropped: a.dropped + b.dropped,
  };
}
