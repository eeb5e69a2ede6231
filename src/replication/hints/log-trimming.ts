/**
 * Trims the logs in the background. A log entry is the hint for a peer that lacks its dot, and it keeps the request id
 * that made the dot. It can go once every other replica is known to hold the dot durably, no retry of its request can
 * come any more (rule 17), and backups and watches have had their time to go on from it. `DownPeers` decides for which
 * replicas entries are kept.
 *
 * One turn trims a bounded part of the logs, so that no request waits long behind it.
 */
import { type Actor, VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import type { ReplicationSettings } from "../replication-settings.js";
import { AgedClock } from "./aged-clock.js";
import type { DownPeers } from "./down-peers.js";
import { type LogAge, logAgesKey, sealLogAges } from "./log-ages.js";
import type { LogReaders } from "./log-readers.js";

const ROUND_MS = 5_000;
/** A step ends, and the next waits a moment, after so many partitions, or after one of which more is due. */
const STEP_PARTITIONS = 16;
const STEP_PAUSE_MS = 10;

type Windows = Pick<ReplicationSettings, "logWindowMs" | "requestIdWindowMs">;

/** What a replica has held for as long as a retry can come, and for as long as its log is kept. */
interface Ages {
  readonly requestIds: AgedClock;
  readonly entries: AgedClock;
}

export class LogTrimming {
  readonly #environment: Environment;
  readonly #peerClocks: PeerClocks;
  readonly #downPeers: Pick<DownPeers, "isLogKeptFor">;
  readonly #readers: Pick<LogReaders, "readUpTo">;
  readonly #requestIdWindowMs: number;
  readonly #logWindowMs: number;
  /**
   * A partition that comes back ages anew. Its log may have old entries behind recent ones, and the request ids before an aged chunk
   * are forgotten with it.
   */
  readonly #ages = new WeakMap<PartitionReplica, Ages>();
  /** The partitions that this round still has to look at; the next one is last. */
  #due: number[] = [];
  #stored: ReadonlyMap<number, readonly LogAge[]> = new Map();
  #timer: Timer | undefined;

  constructor(
    environment: Environment,
    peerClocks: PeerClocks,
    downPeers: Pick<DownPeers, "isLogKeptFor">,
    { logWindowMs = 0, requestIdWindowMs }: Windows,
    readers: Pick<LogReaders, "readUpTo">,
  ) {
    this.#environment = environment;
    this.#peerClocks = peerClocks;
    this.#downPeers = downPeers;
    this.#readers = readers;
    this.#requestIdWindowMs = requestIdWindowMs;
    this.#logWindowMs = Math.max(logWindowMs, requestIdWindowMs);
  }

  /** @param stored what the store says of the ages of each log */
  start(stored: ReadonlyMap<number, readonly LogAge[]>): void {
    this.#stored = stored;
    this.#waitForRound();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #waitForRound(): void {
    this.#timer = this.#environment.timers.after(ROUND_MS, () => this.#runRound());
  }

  #runRound(): void {
    this.#due = [...this.#environment.view.partitionsOf(this.#environment.self.number)];
    this.#step();
  }

  #step(): void {
    for (let looked = 0; looked < STEP_PARTITIONS; looked++) {
      const partition = this.#due.at(-1);
      if (partition === undefined) return this.#waitForRound();
      const replica = this.#environment.replica(partition);
      if (replica !== undefined && !this.#trim(replica)) break;
      this.#due.pop();
    }
    this.#timer = this.#environment.timers.after(STEP_PAUSE_MS, () => this.#step());
  }

  /** Returns whether nothing more is due. A replica in doubt trims nothing: it cannot tell yet what it has. */
  #trim(replica: PartitionReplica): boolean {
    const isInDoubt = replica.doubt !== undefined;
    const nowMs = this.#environment.clock.monotonicMs();
    const { entries: aged, requestIds } = this.#agesOf(replica);
    requestIds.note(nowMs, replica.durableClock);
    if (aged !== requestIds && aged.note(nowMs, replica.durableClock)) this.#save(replica.partition, aged);
    const answered = requestIds.agedAt(nowMs);
    replica.log.noteAged(answered, isInDoubt || replica.rows.sync !== undefined);
    if (isInDoubt) return true;
    const old = aged.agedAt(nowMs);
    // What is restored of the ages does not count for request ids.
    const upTo = VersionVector.from(
      (old?.entries() ?? []).map(([actor, counter]) => [
        actor,
        this.#heldByAll(replica, actor, Math.min(counter, answered?.get(actor) ?? 0)),
      ]),
    );
    // A catch-up may have brought entries that no clock will reach. They all came before their actor was closed, so they age from then on.
    upTo.closeAll(answered?.lastClosed ?? []);
    const { entries, isDone } = replica.trimLog(upTo);
    this.#environment.counters.add("log_entries_trimmed", entries);
    return isDone;
  }

  /** The highest of the actor's dots up to one that no other replica lacks for whom the log is kept, or still has to read. */
  #heldByAll(replica: PartitionReplica, actor: Actor, counter: number): number {
    const { partition } = replica;
    let held = Math.min(counter, replica.durableClock.get(actor), this.#readers.readUpTo(partition, actor));
    for (const member of this.#environment.replicaPeers(partition).others)
      if (this.#downPeers.isLogKeptFor(member, partition))
        held = Math.min(held, this.#peerClocks.get(partition, member).get(actor));
    return held;
  }

  #agesOf(replica: PartitionReplica): Ages {
    const known = this.#ages.get(replica);
    if (known !== undefined) return known;
    const requestIds = new AgedClock(this.#requestIdWindowMs);
    const entries =
      this.#logWindowMs === this.#requestIdWindowMs
        ? requestIds
        : new AgedClock(this.#logWindowMs, this.#restored(replica.partition));
    this.#ages.set(replica, { requestIds, entries });
    return { requestIds, entries };
  }

  /** The first round comes after the clocks were compared. A wrong clock that no peers correct makes a log too long or too short. */
  #restored(partition: number): { readonly atMs: number; readonly clock: VersionVector }[] {
    const { clock: time, liveness } = this.#environment;
    return (this.#stored.get(partition) ?? []).map(({ atMs, clock }) => ({
      atMs: time.monotonicMs() - Math.max(0, liveness.expiryNowMs() - atMs),
      clock,
    }));
  }

  #save(partition: number, { samples }: AgedClock): void {
    const { clock: time, commit, liveness } = this.#environment;
    const ages = samples.map(({ atMs, clock }) => ({
      atMs: liveness.expiryNowMs() - (time.monotonicMs() - atMs),
      clock,
    }));
    commit.put(logAgesKey(partition), sealLogAges(partition, ages));
  }
}
