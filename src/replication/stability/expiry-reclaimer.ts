/**
 * Removes expired rows in the background. A row is removed once all of it has expired by every clock that counts. The
 * removal is replicated, logged and merged like any other, and reads do not wait for it.
 *
 * The first replica that is alive removes for all. The others follow half a minute apart, in case it cannot; removals by
 * two replicas merge. A node whose clock is not trustworthy removes nothing.
 *
 * A replica removes only what had expired when it last had all writes of its peers. Peers that are away count only for counters,
 * which they may have prolonged. Those stay on the disk until the peer is back or removed, as tombstones do.
 */
import { type RowKey, readTypeOfRow } from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { isUnfilled, type PartitionReplica, rowBytes } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { DeltaSender } from "../deltas/sender.js";
import type { Environment } from "../environment.js";
import { CaughtUp } from "./caught-up.js";
import { ReclaimBacklog } from "./reclaim-backlog.js";
import { ReclaimPace } from "./reclaim-pace.js";
import type { Statements } from "./statements.js";
import { SurveyedWrites } from "./surveyed-writes.js";

const TURN_MS = 100;
/** A turn ends after so much, because the batch keeps what the rows were until it is durable. */
const TURN_BYTES = 4 * 1024 * 1024;
const NEXT_IN_LINE_MS = 30_000;
/** A node that has stood still for this long rests for as long. By then, it has noticed which of its links are gone. */
const PAUSE_MS = 4_000;
/** The backlog is counted once in this many turns. */
const COUNT_TURNS = 20;
/** While no row expires, it looks at so many partitions a turn, on average. */
const LOOKED_AT_A_TURN = 1_024;

export class ExpiryReclaimer {
  readonly #environment: Environment;
  readonly #deltaSender: DeltaSender;
  readonly #caughtUp: CaughtUp;
  readonly #surveyed: SurveyedWrites;
  readonly #pace: ReclaimPace;
  /** The expired rows on this node that wait to be removed by any replica. */
  readonly backlog: ReclaimBacklog;
  #timer: Timer | undefined;
  #isBusy = false;
  /** Rotates which partition comes first, so that none keeps the others waiting. */
  #turns = 0;
  /** The turn in which it looks again whether any row expires. */
  #looksAgainAt = 0;
  /** Of the present turn. */
  #bytesLeft = 0;
  /** On the wall clock, because the monotonic one stands still with a suspended machine. */
  #turnAtMs = Number.POSITIVE_INFINITY;
  #restingTurns = 0;

  constructor(
    environment: Environment,
    deltaSender: DeltaSender,
    statements: Pick<Statements, "get">,
    peerClocks: Pick<PeerClocks, "get">,
  ) {
    this.#environment = environment;
    this.#caughtUp = new CaughtUp(environment, statements);
    this.#surveyed = new SurveyedWrites(environment);
    this.#pace = new ReclaimPace(environment, peerClocks);
    this.#deltaSender = deltaSender;
    this.backlog = new ReclaimBacklog(environment, (replica) => this.#waitsFor(replica));
  }

  start(): void {
    this.#timer = this.#environment.timers.every(TURN_MS, () => this.#turn());
  }

  close(): void {
    this.#timer?.cancel();
  }

  /**
   * For how long the row that waits the longest has been this node's to remove, at most: while too few clocks are in sight,
   * nobody removes any. 0 when none waits.
   */
  get lagMs(): number {
    const nowMs = this.#pastMs();
    const { self, view } = this.#environment;
    let lagMs = 0;
    for (const replica of this.#held()) {
      // Nothing is this node's to remove before it has the partition.
      if (isUnfilled(replica.doubt) || !view.isVoter(replica.partition, self.number)) continue;
      const { nextMs } = replica.rows.expirations;
      if (nextMs > 0) lagMs = Math.max(lagMs, nowMs - this.#delayMs(replica) - nextMs);
    }
    return lagMs;
  }

  #pastMs(): number {
    const { liveness } = this.#environment;
    return liveness.commonPastMs() ?? liveness.expiryNowMs();
  }

  #held(): PartitionReplica[] {
    const { replica, self, view } = this.#environment;
    return view.partitionsOf(self.number).flatMap((partition) => replica(partition) ?? []);
  }

  #turn(): void {
    const turn = this.#turns++;
    if (turn % COUNT_TURNS === 0) this.backlog.count(this.#held(), this.#pastMs());
    if (this.#restsAfterPause() || this.#isBusy || this.#environment.commit.isBehind || !this.#hasAnyEnd())
      return;
    const nowMs = this.#environment.liveness.commonPastMs();
    if (nowMs === undefined) return this.#caughtUp.noteCutOff();
    const due = this.#dueAt(nowMs);
    if (due.length === 0) return;
    const queue = [...due.slice(turn % due.length), ...due.slice(0, turn % due.length)];
    this.#isBusy = true;
    this.#bytesLeft = TURN_BYTES;
    const newRows = due.reduce((sum, { rows }) => sum + rows.expirations.newRows, 0);
    for (const { rows } of this.#held()) rows.expirations.newRows = 0;
    this.#next(queue, this.#pace.beginTurn(newRows));
  }

  #restsAfterPause(): boolean {
    const nowMs = this.#environment.clock.wallMs();
    if (nowMs - this.#turnAtMs >= PAUSE_MS) this.#restingTurns = PAUSE_MS / TURN_MS;
    else if (this.#restingTurns > 0) this.#restingTurns--;
    this.#turnAtMs = nowMs;
    // Its peers have closed their links meanwhile.
    if (this.#restingTurns > 0) this.#caughtUp.noteCutOff();
    return this.#restingTurns > 0;
  }

  /** Most partitions have no row that expires. A node with thousands of them does not look at all in each turn. */
  #hasAnyEnd(): boolean {
    if (this.#turns < this.#looksAgainAt) return false;
    const { replica, self, view } = this.#environment;
    const held = view.partitionsOf(self.number);
    if (held.some((partition) => Number.isFinite(replica(partition)?.rows.expirations.soonestMs)))
      return true;
    this.#looksAgainAt = this.#turns + held.length / LOOKED_AT_A_TURN;
    return false;
  }

  #dueAt(nowMs: number): PartitionReplica[] {
    const { self, view } = this.#environment;
    const due: PartitionReplica[] = [];
    for (const partition of view.partitionsOf(self.number)) {
      const replica = this.#environment.replica(partition);
      if (replica === undefined || replica.rows.expirations.soonestMs > nowMs) continue;
      const { expirations } = replica.rows;
      const { passedMs } = expirations;
      if (passedMs <= this.#surveyed.untilMs(replica, nowMs)) expirations.rewind();
      else if (passedMs <= nowMs) this.#surveyed.ask(replica, nowMs);
      if (this.#isDue(replica, nowMs)) due.push(replica);
    }
    return due;
  }

  #isDue(replica: PartitionReplica, nowMs: number): boolean {
    const { self, view } = this.#environment;
    if (!view.isVoter(replica.partition, self.number)) return false;
    if (replica.rows.expirations.nextMs > nowMs - this.#delayMs(replica)) return false;
    return replica.mayMint(this.#environment.replicaPeers(replica.partition));
  }

  #delayMs(replica: PartitionReplica): number {
    return Math.max(0, this.#line(replica).indexOf(this.#environment.self.number)) * NEXT_IN_LINE_MS;
  }

  #line({ partition }: PartitionReplica): number[] {
    const { liveness, view } = this.#environment;
    return view
      .replicaSet(partition)
      .filter((member) => liveness.isAlive(member) && view.isVoter(partition, member));
  }

  /** Whoever is away while too few clocks are in sight, who is first in line, or this node: none of them is a fault yet. */
  #waitsFor(replica: PartitionReplica): readonly number[] {
    const { liveness, replicaPeers, self, view } = this.#environment;
    const nowMs = liveness.commonPastMs();
    if (nowMs === undefined) {
      if (liveness.clockDrift() !== undefined) return [self.number];
      const members = view.layout.members.map(({ number }) => number);
      return members.filter((member) => !liveness.isAlive(member));
    }
    const unheard = this.#surveyed.waitsFor(replica);
    if (unheard.length > 0 && replica.rows.expirations.passedMs <= nowMs) return unheard;
    if (replica.rows.expirations.soonestMs > nowMs - this.#delayMs(replica))
      return this.#line(replica).slice(0, 1);
    const isBehind = this.#caughtUp.isWaiting(replica);
    return replica.mayMint(replicaPeers(replica.partition)) && !isBehind ? [] : [self.number];
  }

  #next(queue: PartitionReplica[], left: number): void {
    const replica = queue.shift();
    if (replica === undefined || left === 0) {
      this.#pace.endTurn(left === 0);
      this.#isBusy = false;
      return;
    }
    const { expirations } = replica.rows;
    expirations.due(this.#dueMs(replica).rowsMs, left, (error, due) => {
      // The time may be another by now.
      const { countersMs, rowsMs } = this.#dueMs(replica);
      // The partition may have left this node while the disk was read.
      for (const entry of replica.isHeld ? due : []) {
        const { expiresAtMs, rowKey } = entry;
        if (this.#bytesLeft <= 0 || expiresAtMs > rowsMs) break;
        if (expiresAtMs > countersMs && readTypeOfRow(rowKey) === DataType.counter)
          expirations.passOver(entry);
        else this.#reclaim(replica, rowKey, expiresAtMs, rowsMs);
      }
      this.#next(error === undefined ? queue : [], this.#bytesLeft <= 0 ? 0 : left - due.length);
    });
  }

  /** The latest end of a counter that may be removed now, and that of any other row. Negative: none may. */
  #dueMs(replica: PartitionReplica): { readonly countersMs: number; readonly rowsMs: number } {
    const nowMs = this.#environment.liveness.commonPastMs();
    if (nowMs === undefined) return { countersMs: -1, rowsMs: -1 };
    const rowsMs = Math.min(nowMs - this.#delayMs(replica), this.#caughtUp.untilMs(replica, nowMs));
    return { countersMs: Math.min(rowsMs, this.#surveyed.untilMs(replica, nowMs)), rowsMs };
  }

  #reclaim(replica: PartitionReplica, rowKey: RowKey, expiresAtMs: number, nowMs: number): void {
    const { actor, counters } = this.#environment;
    this.#bytesLeft -= rowBytes(replica.rows.readPending(rowKey));
    const delta = replica.reclaim(actor, rowKey, expiresAtMs, nowMs);
    if (delta === undefined) return;
    counters.add("rows_reclaimed");
    this.#pace.removed(delta);
    this.#deltaSender.sendWithBatch(delta);
  }
}
