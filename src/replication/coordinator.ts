/**
 * The entry point of every client operation. A replica of the key coordinates it. A node without a replica forwards it
 * to the nearest live one, in its own region first. Every operation has exactly one outcome.
 */

import type { VersionVector } from "../causality/index.js";
import { CodecError } from "../codec/index.js";
import type { PartitionReplica } from "../replica/index.js";
import type { Environment } from "./environment.js";
import type { AccessGossip } from "./gossip/access-gossip.js";
import type { DiskRoom } from "./gossip/disk-room.js";
import type { DrainNotices } from "./gossip/drain-notices.js";
import { SILENT_MS } from "./missed-heartbeat.js";
import {
  afterInterruption,
  beginsAnew,
  CLEAR_INTERRUPTED,
  CLOCK_UNCHECKED,
  failure,
  LAYOUT_CHANGED,
  LINK_FULL,
  maybeApplied,
  quorumUnavailable,
  REPEAT_INTERRUPTED,
} from "./operations/failures.js";
import type { Levels } from "./operations/levels.js";
import {
  type Failure,
  isWrite,
  type Operation,
  type OperationOptions,
  type Outcome,
} from "./operations/operation.js";
import { encodeOperation } from "./operations/operation-codec.js";
import { decodeOutcome } from "./operations/outcome-codec.js";
import { countAvailable, requiredCount } from "./operations/quorum.js";
import { StartWait } from "./operations/start-wait.js";
import { PrefetchWait } from "./prefetch-wait.js";
import type { ReadCoordinator } from "./reads/read-coordinator.js";
import type { Sessions } from "./reads/sessions.js";
import { addressOf, batchProblem, ofItem } from "./writes/atomic-batch.js";
import { changesProblem } from "./writes/update-edits.js";
import type { WriteCoordinator } from "./writes/write-coordinator.js";

/** Longer deadlines are cut: nobody waits an hour for one key. */
const TIMEOUT_MS_MAX = 3_600_000;
/**
 * A forwarded operation has so much less time than its forwarder, beside what the way takes, so that its answer still
 * counts; and never less than most of it.
 */
const FORWARD_MARGIN_MS = 25;
const FORWARD_MARGIN_MAX = 1 / 4;
/**
 * Once somebody has refused, nobody else is asked in the last part of the time: whoever asked us has given up before there
 * is an answer, and would not even hear of the refusal.
 */
const REFUSED_PART_LEAST = 1 / 8;

/** The others end their links to a member with the layout that leaves it out. Writes that it has forwarded would then be in doubt. */
const ABOUT_TO_LEAVE = failure(
  "DRAINING",
  "this node is about to leave the cluster; nothing was done, use another node",
);
const LAYOUT_DOUBTED = failure(
  "NOT_READY",
  "this node has started empty, and waits for the layout of its cluster; nothing was done, use another node meanwhile",
);

interface CoordinatorParts {
  readonly reads: ReadCoordinator;
  readonly writes: WriteCoordinator;
  readonly sessions: Sessions;
  readonly levels: Levels;
  readonly room: DiskRoom;
  readonly drainNotices: DrainNotices;
  readonly access: Pick<AccessGossip, "hasOldSettings">;
  readonly doubtsLayout: () => boolean;
}

export class Coordinator {
  readonly #environment: Environment;
  readonly #reads: ReadCoordinator;
  readonly #writes: WriteCoordinator;
  readonly #sessions: Sessions;
  readonly #levels: Levels;
  readonly #room: DiskRoom;
  readonly #drainNotices: DrainNotices;
  readonly #access: CoordinatorParts["access"];
  readonly #doubtsLayout: () => boolean;
  readonly #startWait: StartWait;
  readonly #prefetchWait: PrefetchWait;
  /** On the monotonic clock. All operations that have begun are over by then. */
  endsByMs = 0;

  constructor(
    environment: Environment,
    { access, doubtsLayout, drainNotices, levels, reads, room, sessions, writes }: CoordinatorParts,
  ) {
    this.#environment = environment;
    this.#levels = levels;
    this.#reads = reads;
    this.#room = room;
    this.#drainNotices = drainNotices;
    this.#access = access;
    this.#doubtsLayout = doubtsLayout;
    this.#startWait = new StartWait(environment, () => access.hasOldSettings || doubtsLayout());
    this.#prefetchWait = new PrefetchWait(environment);
    this.#sessions = sessions;
    this.#writes = writes;
  }

  execute(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void {
    const { live, self, view } = this.#environment;
    if (view.isAboutToLeave(self.number)) return done(ABOUT_TO_LEAVE);
    const tooLate = this.#pauseRefusal(operation, options);
    if (tooLate !== undefined) return done(tooLate);
    this.#execute(operation, bounded(options), true, live.timed(done));
  }

  /**
   * Executes an operation that another node has forwarded. This node coordinates it or refuses. It forwards only the
   * rest of a clear or a retry that it has begun, because it cannot refuse that any more.
   */
  executeForwarded(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void {
    const { links, live } = this.#environment;
    // The request may have waited behind frames whose rows were being prefetched.
    const timeoutMs = options.timeoutMs - links.waitedMs;
    if (links.waitedMs > 0 && timeoutMs <= 0) return done(this.#prefetchWait.shed());
    const left = links.waitedMs > 0 ? { ...options, timeoutMs } : options;
    const tooLate = this.#pauseRefusal(operation, left);
    if (tooLate !== undefined) return done(tooLate);
    this.#execute(operation, bounded(left), false, live.timed(done));
  }

  /**
   * A deadline counts from when the request is read. After a pause, a write whose client has given up long ago would get a new stamp, and
   * replace what that client has written since.
   */
  #pauseRefusal(operation: Operation, { timeoutMs }: OperationOptions): Failure | undefined {
    const unreadMs = isWrite(operation) ? (this.#environment.clock.unreadMs?.() ?? 0) : 0;
    if (unreadMs === 0 || unreadMs < timeoutMs) return undefined;
    return failure(
      "NOT_READY",
      `this node has stood still for ${Math.round(unreadMs)} ms, and the write may have waited for longer than it allows; nothing was done, try again`,
    );
  }

  #execute(
    operation: Operation,
    options: OperationOptions,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): void {
    const problem = this.#problemOf(operation);
    if (problem !== undefined) return done(problem);
    this.endsByMs = Math.max(this.endsByMs, this.#environment.clock.monotonicMs() + options.timeoutMs);
    const partition = this.#partitionOf(operation);
    const replica = this.#voter(partition);
    const refusal = replica === undefined ? undefined : this.#refusal(operation, replica);
    if (replica !== undefined && refusal === undefined) {
      if (this.#startWait.isHolding) return this.#admitAtStart(operation, options, replica, mayForward, done);
      return this.#environment.commit.prefetcher.isOn
        ? this.#admitWithRows(operation, options, replica, mayForward, done)
        : this.#admit(operation, options, replica, mayForward, done);
    }
    if (mayForward) return this.#forward(operation, options, partition, refusal, done);
    done(refusal ?? failure("NOT_READY", "this node does not hold the key's partition; nothing was done"));
  }

  /** Checks that changes fit their keys, and that all keys of a batch are in one partition, before the operation is routed. */
  #problemOf(operation: Operation): Failure | undefined {
    if (operation.kind === "update") return changesProblem(operation);
    if (operation.kind !== "batch") return undefined;
    for (const [index, write] of operation.writes.entries()) {
      const problem = changesProblem(write);
      if (problem !== undefined) return ofItem(problem, index);
    }
    const { view } = this.#environment;
    return batchProblem(operation.writes, (bucket, key) => view.partitionOf(bucket, key));
  }

  #partitionOf(operation: Operation): number {
    if (operation.kind === "range") return operation.partition;
    const { bucket, key } = addressOf(operation);
    return this.#environment.view.partitionOf(bucket, key);
  }

  /** Our replica, if it counts for levels. One that is still being filled, or has been replaced, coordinates nothing. */
  #voter(partition: number): PartitionReplica | undefined {
    const { self, view } = this.#environment;
    return view.isVoter(partition, self.number) ? this.#environment.replica(partition) : undefined;
  }

  #refusal(operation: Operation, replica: PartitionReplica): Failure | undefined {
    return isWrite(operation) ? this.#writes.refusal(replica) : undefined;
  }

  /** During a wait, the partition may have left this node, its replica may have come into doubt, or its clock may have proved wrong. */
  #isStillFit(operation: Operation, replica: PartitionReplica): boolean {
    return this.#voter(replica.partition) === replica && this.#refusal(operation, replica) === undefined;
  }

  /**
   * A write waits, and so does a read at the level of its bucket, which may be an old one. Any other read is tried first. It waits only if it
   * meets a value that expires, or needs peers that have no link yet. While the node doubts its layout, all reads wait.
   */
  #admitAtStart(
    operation: Operation,
    options: OperationOptions,
    replica: PartitionReplica,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): void {
    const isAtUsualLevel = options.consistency === undefined && operation.kind !== "range";
    if (isWrite(operation) || this.#doubtsLayout() || (isAtUsualLevel && this.#access.hasOldSettings))
      return this.#admitLater(operation, options, replica, mayForward, done);
    const { clock } = this.#environment;
    const endMs = clock.monotonicMs() + options.timeoutMs;
    this.#admit(operation, options, replica, mayForward, (outcome) => {
      const timeoutMs = endMs - clock.monotonicMs();
      if (outcome.kind !== "failed" || outcome.reason !== "NOT_READY" || timeoutMs <= 0) return done(outcome);
      this.#admitLater(operation, { ...options, timeoutMs }, replica, mayForward, done);
    });
  }

  /** See `StartWait`. */
  #admitLater(
    operation: Operation,
    options: OperationOptions,
    replica: PartitionReplica,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): void {
    this.#startWait.hold(options.timeoutMs, (timeoutMs) => {
      const left = { ...options, timeoutMs };
      if (!this.#isStillFit(operation, replica)) return this.#execute(operation, left, mayForward, done);
      if (this.#doubtsLayout()) return done(LAYOUT_DOUBTED);
      // A read is refused later if it needs the time. A write is not forwarded, because its level may mean other replicas elsewhere.
      const hasWaitedInVain = this.#startWait.isAwaiting || timeoutMs === 0;
      if (hasWaitedInVain && isWrite(operation)) done(CLOCK_UNCHECKED);
      else this.#admit(operation, left, replica, mayForward, done);
    });
  }

  /** See `PrefetchWait`. */
  #admitWithRows(
    operation: Operation,
    options: OperationOptions,
    replica: PartitionReplica,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): void {
    this.#prefetchWait.hold(operation, replica.partition, options, (result) => {
      if (typeof result !== "number") return done(result);
      const left = { ...options, timeoutMs: result };
      if (this.#isStillFit(operation, replica) && !this.#startWait.isHolding)
        this.#admit(operation, left, replica, mayForward, done);
      else this.#execute(operation, left, mayForward, done);
    });
  }

  /** Waits until this replica has what the session has seen, or passes the session on to one that has it. */
  #admit(
    operation: Operation,
    options: OperationOptions,
    replica: PartitionReplica,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): void {
    const { session, timeoutMs } = options;
    const { partition } = replica;
    if (session === undefined) return this.#coordinate(operation, options, replica, mayForward, done);
    const { clock } = this.#environment;
    const endMs = clock.monotonicMs() + timeoutMs;
    const finish = (outcome: Outcome): void => {
      if (outcome.kind === "failed" || outcome.seen === undefined) return done(outcome);
      const seen = outcome.seen.copy();
      seen.join(session);
      done({ ...outcome, seen: this.#sessions.unstableDots(partition, seen) });
    };
    // No wait would bring the replicas that the level lacks. This refusal also tells the client to go elsewhere with its next calls.
    const lack = this.#lackOfReplicas(operation, options, partition);
    this.#sessions.admit(replica, session, lack === undefined ? timeoutMs : 0, (refusal) => {
      const left = { ...options, timeoutMs: endMs - clock.monotonicMs() };
      if (!this.#isStillFit(operation, replica)) return this.#execute(operation, left, mayForward, done);
      if (refusal === undefined) return this.#coordinate(operation, left, replica, mayForward, finish);
      if (refusal.reason === "SESSION_BEHIND" && lack !== undefined) return done(lack);
      if (refusal.reason !== "SESSION_BEHIND" || !mayForward) return done(refusal);
      this.#forward(operation, left, partition, refusal, done);
    });
  }

  /** Undefined if enough replicas are alive for the level, or if that may change in a moment. */
  #lackOfReplicas(operation: Operation, options: OperationOptions, partition: number): Failure | undefined {
    const { buckets, fence, liveness } = this.#environment;
    if (options.isSloppy || fence.isBehind || liveness.isDiscovering || liveness.hasStoodStill)
      return undefined;
    const parts = this.#levels.of(options.consistency ?? usualLevel(operation, buckets), partition);
    if ("kind" in parts) return undefined;
    const alive = countAvailable(parts, (member) => liveness.isAlive(member));
    const required = requiredCount(parts);
    return alive < required ? quorumUnavailable(required, alive, false) : undefined;
  }

  #coordinate(
    operation: Operation,
    options: OperationOptions,
    replica: PartitionReplica,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): void {
    const { buckets } = this.#environment;
    const consistency = options.consistency ?? usualLevel(operation, buckets);
    const parts = this.#levels.of(consistency, replica.partition);
    if ("kind" in parts) return done(parts);
    const refusal = isWrite(operation)
      ? (this.#backlogRefusal() ?? this.#room.refusal(operation, replica.partition))
      : undefined;
    if (refusal !== undefined) return done(refusal);
    const finish = this.#againIfChanged(operation, options, mayForward, done);
    // A write counts its replicas anew when the layout changes, at the same level.
    const levelled = consistency === options.consistency ? options : { ...options, consistency };
    if (isWrite(operation)) this.#writes.write(operation, levelled, replica, parts, finish);
    else this.#reads.read(operation, levelled, replica, parts, finish);
  }

  /** Why nothing may be written here now: it would wait in memory, for a disk that does not keep up. */
  #backlogRefusal(): Failure | undefined {
    if (!this.#environment.commit.isBehind) return undefined;
    return failure(
      "NOT_READY",
      "the disk of this node does not keep up with what is to be written; nothing was done, try again later or use another node",
    );
  }

  /** Executes the operation again if the layout changed or a replica restarted, either before this attempt did anything, or between the steps of a clear. */
  #againIfChanged(
    operation: Operation,
    options: OperationOptions,
    mayForward: boolean,
    done: (outcome: Outcome) => void,
  ): (outcome: Outcome) => void {
    const { clock, fence, timers } = this.#environment;
    const endMs = clock.monotonicMs() + options.timeoutMs;
    return (outcome) => {
      const isHalfDone = outcome === CLEAR_INTERRUPTED || outcome === REPEAT_INTERRUPTED;
      if (!isHalfDone && !beginsAnew(outcome)) return done(outcome);
      const end = (next: Outcome): void => done(afterInterruption(outcome, next));
      const isRetry = options.isRetry || outcome === REPEAT_INTERRUPTED;
      const timer = timers.after(Math.max(0, endMs - clock.monotonicMs()), () => {
        forget();
        done(outcome);
      });
      const forget = fence.whenCurrent(() => {
        timer.cancel();
        this.#execute(
          operation,
          { ...options, isRetry, timeoutMs: endMs - clock.monotonicMs() },
          mayForward || isHalfDone,
          end,
        );
      });
    };
  }

  /**
   * To the nearest live replica. If that one will not coordinate, to the next; if it is lost before it answered, to the
   * next as a retry. If it reaches too few replicas, or its link is full, only to the others of its region, because a level means the same there.
   * `refusal` is why we do not coordinate it ourselves, though we hold the key.
   */
  #forward(
    operation: Operation,
    options: OperationOptions,
    partition: number,
    refusal: Failure | undefined,
    done: (outcome: Outcome) => void,
  ): void {
    const { clock, timers, calls, counters, fence, links, liveness, view } = this.#environment;
    let candidates = this.#forwardCandidates(operation, partition, options.session, refusal);
    const begunAtMs = clock.monotonicMs();
    const deadlineMs = begunAtMs + options.timeoutMs;
    let wasSent = false;
    let lastRefusal = refusal;
    const tryNext = (): void => {
      candidates = candidates.filter(
        (other) => liveness.isAlive(other) && !this.#drainNotices.isDraining(other),
      );
      // This machine may have been suspended for so long that the replicas have forgotten the request id. No link outlasts that.
      if (wasSent && isWrite(operation))
        candidates = candidates.filter((other) => !links.isNewerThan(other, begunAtMs));
      const member = candidates.shift();
      const leftMs = deadlineMs - clock.monotonicMs();
      const leastMs = lastRefusal === undefined ? 0 : options.timeoutMs * REFUSED_PART_LEAST;
      // The partition may have other replicas by now. One that is leaving would end its link before it has answered a write.
      const isOutdated = fence.isBehind || this.#environment.view.layout.version !== view.layout.version;
      const mayBeginAnew = isWrite(operation) ? !wasSent : member === undefined;
      if (isOutdated && mayBeginAnew && leftMs > leastMs)
        return this.#againIfChanged(operation, { ...options, timeoutMs: leftMs }, true, done)(LAYOUT_CHANGED);
      if (member === undefined || leftMs <= leastMs)
        return done(
          wasSent
            ? forwardLost(operation, lastRefusal)
            : (lastRefusal ?? quorumUnavailable(1, 0, liveness.isDiscovering)),
        );
      if (wasSent && isWrite(operation) && options.requestId === undefined)
        return done(maybeApplied("the replica that coordinated the write was lost before it answered"));
      counters.add("operations_forwarded");
      const askedAtMs = clock.monotonicMs();
      const marginMs = FORWARD_MARGIN_MS + liveness.roundTripMs(member);
      const timeoutMs = leftMs - Math.min(marginMs, leftMs * FORWARD_MARGIN_MAX);
      const body = encodeOperation({
        operation,
        options: { ...options, timeoutMs, isRetry: options.isRetry || wasSent },
      });
      const noteWait = (isAnswered: boolean): void =>
        options.waits?.add("coordinator", member, askedAtMs, clock.monotonicMs(), isAnswered);
      const timer = timers.after(leftMs, () => {
        calls.cancel(id);
        noteWait(false);
        done(forwardLost(operation, lastRefusal));
      });
      // A request that its link does not take ends before the call returns.
      let hasLeft = false;
      const id = calls.call(
        member,
        "forward-reply",
        (callId) => ({ type: "forward-request", id: callId, body }),
        (reply) => {
          timer.cancel();
          noteWait(reply !== undefined);
          if (reply === undefined) {
            if (hasLeft) wasSent = true;
            else {
              candidates = this.#neighboursOf(member, candidates);
              if (candidates.length === 0) lastRefusal ??= LINK_FULL;
            }
            return tryNext();
          }
          const outcome = outcomeOf(reply.body);
          if (wasSent && isWrite(operation) && isUnasked(outcome))
            return done(forwardLost(operation, undefined));
          if (outcome.kind === "failed" && outcome.reason === "QUORUM_UNAVAILABLE")
            candidates = this.#neighboursOf(member, candidates);
          else if (!isRefusal(outcome)) return done(outcome);
          lastRefusal = outcome;
          tryNext();
        },
      );
      hasLeft = true;
    };
    tryNext();
  }

  #neighboursOf(member: number, among: readonly number[]): number[] {
    const { view } = this.#environment;
    const region = view.memberByNumber(member)?.region;
    return among.filter((other) => view.memberByNumber(other)?.region === region);
  }

  #forwardCandidates(
    operation: Operation,
    partition: number,
    session: VersionVector | undefined,
    refusal: Failure | undefined,
  ): number[] {
    const { liveness, self, view } = this.#environment;
    const local = view.replicasIn(partition, self.region);
    // A replica that has missed a heartbeat is asked after its neighbours. If it has failed, a write that was forwarded to it is in doubt.
    const isSilent = (member: number): boolean => liveness.health(member).silentMs > SILENT_MS;
    const silentLast = (a: number, b: number): number => Number(isSilent(a)) - Number(isSilent(b));
    // So is one of this region whose link has flapped. Among remote ones, a short cut would send requests to a region that is further away.
    const hasFlapped = (member: number): boolean => local.includes(member) && liveness.hasFlapped(member);
    const flappedLast = (a: number, b: number): number => Number(hasFlapped(a)) - Number(hasFlapped(b));
    const alive = (members: readonly number[]): number[] =>
      members
        .filter((member) => member !== self.number && liveness.isAlive(member))
        .filter((member) => view.isVoter(partition, member))
        .sort(
          (a, b) =>
            silentLast(a, b) || flappedLast(a, b) || liveness.roundTripMs(a) - liveness.roundTripMs(b),
        );
    const remote = view.replicaSet(partition).filter((member) => !local.includes(member));
    const candidates = [...alive(local), ...alive(remote)];
    if (session === undefined) return candidates;
    // If a relay has failed, all neighbours lack the same writes, so the session goes to their authors. A read does so only if a neighbour is
    // silent: otherwise the line may just be full, and the answer would add to its load.
    const prefersAuthors =
      refusal?.reason === "SESSION_BEHIND" && (isWrite(operation) || local.some(isSilent));
    return this.#sessions.likeliestFirst(partition, candidates, session, prefersAuthors).sort(silentLast);
  }
}

function outcomeOf(body: Buffer): Outcome {
  try {
    return decodeOutcome(body);
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    return failure("INTERNAL", `the coordinating replica's answer is malformed: ${error.message}`);
  }
}

const REFUSALS: ReadonlySet<string> = new Set(["NOT_READY", "CLOCK_DRIFT", "SESSION_BEHIND"]);

/** Why a replica does not coordinate: nothing was done, and another one may do it. */
function isRefusal(outcome: Outcome): outcome is Failure {
  return outcome.kind === "failed" && REFUSALS.has(outcome.reason);
}

/** A level that the first replica could meet is a bad request at the next one if the partition has fewer replicas by then. */
const UNASKED: ReadonlySet<string> = new Set(["BAD_REQUEST", "OVERLOADED", "ROW_DAMAGED", "SESSION_LOST"]);

/** Whether a replica has refused a write before it looked whether an earlier attempt was applied. */
function isUnasked(outcome: Outcome): boolean {
  return outcome.kind === "failed" && UNASKED.has(outcome.reason);
}

/** @param refusal of another one that was asked: of a read, which changes nothing, it tells more than silence */
function forwardLost(operation: Operation, refusal: Failure | undefined): Outcome {
  if (isWrite(operation))
    return maybeApplied("the replica that coordinated the write did not answer in time");
  return (
    refusal ?? failure("QUORUM_TIMEOUT", "no replica answered within the deadline; a read changes nothing")
  );
}

function bounded(options: OperationOptions): OperationOptions {
  return options.timeoutMs <= TIMEOUT_MS_MAX ? options : { ...options, timeoutMs: TIMEOUT_MS_MAX };
}

/** The level that the operator has set for the bucket. */
function usualLevel(operation: Operation, buckets: Environment["buckets"]): OperationOptions["consistency"] {
  return operation.kind === "range" ? undefined : buckets.of(addressOf(operation).bucket).consistency;
}
