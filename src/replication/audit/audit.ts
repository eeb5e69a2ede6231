/**
 * The audit finds rows that differ although the clocks are equal. Clocks say what was applied, and not that it is still
 * there. So every few seconds the node compares its sketches with those of one peer, in turn; where all is equal that
 * costs a few kilobytes. The audit is always on and needs no schedule.
 *
 * A partition under writes has unequal clocks most of the time, and is left for the next round. So is one in the middle of a
 * catch-up. One that was left out several times, or whose disk has lost rows, is compared anyway, and then only rows that no write in
 * progress has touched are repaired.
 */
import type { AuditRequestMessage } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import type { DamageVotes } from "../repair/damage-vote.js";
import type { RowRepair } from "../repair/row-repair.js";
import { AuditClient } from "./client.js";
import { AuditRows } from "./rows.js";
import type { Scrubber } from "./scrubber.js";
import { AuditService, type CatchUpState, isAuditable, isSettled } from "./service.js";
import { type AuditResult, AuditSession } from "./session.js";

/** Milliseconds from one peer to the next, by default. */
export const AUDIT_INTERVAL_MS = 10_000;
/** A partition is compared at last after it was left out so often in a row with one peer. */
const LEFT_OUT_MAX = 5;
/** Delay before the next audit after rows were repaired, since there may be more. */
const SOON_MS = 100;

export class Audit {
  readonly #environment: Environment;
  readonly #catchUp: CatchUpState;
  readonly #scrubber: Scrubber;
  readonly #rows: AuditRows;
  readonly #service: AuditService;
  readonly #intervalMs: number;
  /** By peer, how many times in succession each partition was left out. */
  readonly #leftOut = new Map<number, Map<number, number>>();
  /** By peer, how partitions under writes differed last time. What differs in the same way again is no write on its way. */
  readonly #differences = new Map<number, ReadonlyMap<number, ReadonlySet<bigint>>>();
  /** On the monotonic clock. Undefined before the first audit that came to its end. */
  #auditedAtMs: number | undefined;
  #turn = 0;
  #isRunning = false;
  #ticks: Timer | undefined;

  /** @param intervalMs from one peer to the next */
  constructor(
    environment: Environment,
    healers: {
      readonly catchUp: CatchUpState;
      readonly rowRepair: RowRepair;
      readonly votes: DamageVotes;
    },
    scrubber: Scrubber,
    intervalMs: number,
  ) {
    this.#environment = environment;
    this.#catchUp = healers.catchUp;
    this.#scrubber = scrubber;
    this.#intervalMs = intervalMs;
    this.#rows = new AuditRows(environment, healers.rowRepair, healers.votes);
    this.#service = new AuditService(environment, this.#rows, healers.catchUp);
  }

  start(): void {
    this.#ticks = this.#environment.timers.every(this.#intervalMs, () => this.#round());
  }

  close(): void {
    this.#ticks?.cancel();
  }

  serve(from: number, request: AuditRequestMessage): void {
    this.#service.serve(from, request);
  }

  /** Since the last comparison with a peer that came to its end. Undefined before the first. */
  get ageMs(): number | undefined {
    return this.#auditedAtMs && this.#environment.clock.monotonicMs() - this.#auditedAtMs;
  }

  /** All peers that share partitions with us, whether or not they are there. */
  get peers(): readonly number[] {
    const { self, view } = this.#environment;
    return view.layout.members
      .map(({ number }) => number)
      .filter((member) => member !== self.number && view.partitionsSharedBy(self.number, member).length > 0);
  }

  /** Partitions that we share with a peer. */
  sharedWith(peer: number): PartitionReplica[] {
    const { self, view } = this.#environment;
    return view
      .partitionsSharedBy(self.number, peer)
      .flatMap((partition) => this.#environment.replica(partition) ?? []);
  }

  /** Compares with one peer now; `isForced`: partitions that are being written, too. False: one is running already. */
  runWith(peer: number, isForced: boolean, done: (result: AuditResult) => void): boolean {
    if (this.#isRunning) return false;
    this.#isRunning = true;
    const environment = this.#environment;
    const leftOut = this.#leftOutWith(peer);
    const auditable = this.sharedWith(peer).filter(isAuditable);
    const settled = auditable.filter((replica) => isSettled(replica, this.#catchUp));
    const others = auditable.filter((replica) => !isSettled(replica, this.#catchUp));
    const before = this.#differences.get(peer) ?? new Map<number, ReadonlySet<bigint>>();
    const now = new Map<number, ReadonlySet<bigint>>();
    this.#differences.set(peer, now);
    const lacking = auditable.filter(({ sketch }) => sketch.urgentAudits > 0);
    const isUrgent = (replica: PartitionReplica): boolean => isForced || lacking.includes(replica);
    // A partition that waits for its catch-up differs in the same way for minutes, and both nodes have enough to do.
    const hasBacklog = this.#catchUp.isBusy || this.#catchUp.isServing(peer);
    const isOverdue = ({ partition }: PartitionReplica): boolean =>
      before.has(partition) || (leftOut.get(partition) ?? 0) >= LEFT_OUT_MAX;
    const isDue = (replica: PartitionReplica): boolean =>
      isUrgent(replica) || (!hasBacklog && isOverdue(replica));
    const lasting = (replica: PartitionReplica, differences: ReadonlySet<bigint>) => {
      const { partition } = replica;
      const known = before.get(partition);
      if (isUrgent(replica)) return differences;
      if (known !== undefined) return new Set([...differences].filter((each) => known.has(each)));
      now.set(partition, differences);
      return new Set<bigint>();
    };
    const forced = [...others, ...settled].filter(isDue);
    new AuditSession({
      environment,
      rows: this.#rows,
      ask: new AuditClient(environment, peer),
      peer,
      settled: settled.filter((replica) => !isDue(replica)),
      forced,
      lasting,
      isUrgent,
      isCatchingUp: ({ partition }) => this.#catchUp.isMidway(partition),
      scrub: ({ partition }) => this.#scrubber.request(partition),
      done: (result) => {
        this.#isRunning = false;
        environment.counters.add("audit_rounds");
        if (result.isComplete) this.#auditedAtMs = environment.clock.monotonicMs();
        const busy = new Set([...result.busy, ...others.map(({ partition }) => partition)]);
        for (const { partition } of forced) busy.delete(partition);
        for (const { partition } of auditable)
          leftOut.set(partition, busy.has(partition) ? (leftOut.get(partition) ?? 0) + 1 : 0);
        if (result.isComplete && result.repaired === 0)
          for (const { partition, sketch } of lacking)
            sketch.urgentAudits = result.busy.includes(partition) ? sketch.urgentAudits - 1 : 0;
        // A repair asks again for what was being written, be it here or at the peer, and for differences that were only noted.
        done({ ...result, busy: [...new Set([...result.busy, ...busy, ...now.keys()])] });
      },
    }).begin();
    return true;
  }

  #round(): void {
    const { liveness, links } = this.#environment;
    const peers = this.peers.filter((peer) => links.isUp(peer) && liveness.isAlive(peer));
    const peer = peers[this.#turn++ % Math.max(1, peers.length)];
    if (peer !== undefined) this.#runUntilNothing(peer);
  }

  /** Again while rows are made good: what did not fit is found next. */
  #runUntilNothing(peer: number): void {
    this.runWith(peer, false, ({ isComplete, repaired }) => {
      if (isComplete && repaired > 0)
        this.#environment.timers.after(SOON_MS, () => this.#runUntilNothing(peer));
    });
  }

  #leftOutWith(peer: number): Map<number, number> {
    const known = this.#leftOut.get(peer) ?? new Map<number, number>();
    this.#leftOut.set(peer, known);
    return known;
  }
}
