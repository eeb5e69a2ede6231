/**
 * Looks up a request id at every replica of its partition, this one included, and waits until as many replicas hold its
 * dot as the level needs. The partition may move meanwhile. So each time the replicas are asked, those of the present
 * layout are asked and count, and no answer is given by a layout that is outdated (rule 25). See `WriteCoordinator`.
 */
import type { Actor, Hlc } from "../../causality/index.js";
import type { LookupReply } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { type QuorumPart, QuorumTracker } from "../operations/quorum.js";
import type { Waits } from "../operations/waits.js";

/** Replicas that do not have the dot are asked again after this time. */
const AGAIN_MS = 100;

type LookupResult =
  | {
      readonly kind: "found";
      readonly minted: { readonly actor: Actor; readonly counter: number; readonly hlc: Hlc };
      readonly acksReceived: number;
    }
  /** The request was applied, but too few replicas held it at the deadline. */
  | { readonly kind: "found-short"; readonly required: number; readonly acksReceived: number }
  /** This replica has done the request, and nothing had to be changed. */
  | { readonly kind: "nothing-to-do"; readonly member: number }
  /** Every replica answered, none knows it, and none will apply it from now on. */
  | { readonly kind: "nobody-knows" }
  | { readonly kind: "cannot-tell" };

interface Goal {
  /** The replicas that count at present. */
  readonly parts: () => readonly QuorumPart[];
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  readonly waits?: Waits | undefined;
}

type Found = Exclude<LookupReply["found"], "nothing-to-do" | undefined>;

export class RequestLookup {
  readonly #environment: Environment;
  readonly #replica: PartitionReplica;
  readonly #requestId: string;
  readonly #goal: Goal;
  #tracker: QuorumTracker;
  /** The version of the layout by which the replicas were last asked. */
  #layoutVersion = 0;
  #found: Found | undefined;
  #isTraceDamaged = false;
  /** The replica that has found nothing to do. */
  #foundNothing: number | undefined;

  constructor(environment: Environment, replica: PartitionReplica, requestId: string, goal: Goal) {
    this.#environment = environment;
    this.#replica = replica;
    this.#requestId = requestId;
    this.#goal = goal;
    this.#tracker = new QuorumTracker(goal.parts());
  }

  run(done: (result: LookupResult) => void): void {
    this.#tracker = this.#tracker.under(this.#goal.parts());
    this.#layoutVersion = this.#environment.view.layout.version;
    const trace = this.#replica.findRequest(this.#requestId);
    if (trace !== undefined && trace.kind !== "damaged") this.#found = trace.dot;
    const { clock, commit } = this.#environment;
    const begunAtMs = clock.monotonicMs();
    commit.whenDurable(() => {
      this.#goal.waits?.add("disk", undefined, begunAtMs, clock.monotonicMs());
      if (trace?.kind === "applied") this.#tracker.succeed(this.#environment.self.number);
      this.#isTraceDamaged =
        trace?.kind === "damaged" || (trace === undefined && this.#replica.log.hasLostRequests);
      this.#askOthers(done);
    });
  }

  #askOthers(done: (result: LookupResult) => void): void {
    const { calls, replicaPeers, timers, clock } = this.#environment;
    const others = replicaPeers(this.#replica.partition).others;
    const toAsk = others.filter((member) => !this.#tracker.hasSucceeded(member));
    let answered = 0;
    let left = toAsk.length + 1;
    const callIds: number[] = [];
    const askedAtMs = clock.monotonicMs();
    const silent = new Set(toAsk);
    const noteWait = (member: number, isAnswered: boolean): void => {
      silent.delete(member);
      this.#goal.waits?.add("replica", member, askedAtMs, clock.monotonicMs(), isAnswered);
    };
    const settle = (): void => {
      if (left === 0) return;
      left = 0;
      timer.cancel();
      for (const id of callIds) calls.cancel(id);
      this.#conclude(answered === toAsk.length && !this.#isTraceDamaged, done);
    };
    const one = (): void => {
      if (left === 1 || this.#isMet()) settle();
      else left--;
    };
    const timer = timers.after(Math.max(0, this.#goal.deadlineMs - askedAtMs), () => {
      for (const member of silent) noteWait(member, false);
      settle();
    });
    for (const member of toAsk) {
      const id = calls.call(
        member,
        "lookup-reply",
        (callId) => this.#request(callId),
        (reply) => {
          noteWait(member, reply !== undefined);
          if (reply !== undefined) answered++;
          const found = reply?.found;
          if (found === "nothing-to-do") {
            this.#foundNothing = member;
            return settle();
          }
          if (found !== undefined) {
            this.#found ??= found;
            this.#tracker.succeed(member);
          }
          one();
        },
      );
      callIds.push(id);
    }
    one();
  }

  #request(id: number): { type: "lookup-request"; id: number; partition: number; requestId: string } {
    return { type: "lookup-request", id, partition: this.#replica.partition, requestId: this.#requestId };
  }

  /** Other replicas may count, or may have to be asked, than those that were. */
  get #isOutdated(): boolean {
    const { fence, view } = this.#environment;
    return fence.isBehind || view.layout.version !== this.#layoutVersion;
  }

  #isMet(): boolean {
    return this.#found !== undefined && this.#tracker.isSatisfied;
  }

  #conclude(isUnknownEverywhere: boolean, done: (result: LookupResult) => void): void {
    const acksReceived = this.#tracker.received;
    const remainingMs = this.#goal.deadlineMs - this.#environment.clock.monotonicMs();
    if (this.#foundNothing !== undefined) return done({ kind: "nothing-to-do", member: this.#foundNothing });
    if (this.#found === undefined && (!this.#isOutdated || remainingMs <= 0))
      return done({ kind: isUnknownEverywhere && !this.#isOutdated ? "nobody-knows" : "cannot-tell" });
    if (this.#found !== undefined && this.#tracker.isSatisfied && !this.#isOutdated)
      return done({ kind: "found", minted: this.#found, acksReceived: this.#tracker.answers });
    if (remainingMs <= 0)
      return done({ kind: "found-short", required: this.#tracker.required, acksReceived });
    this.#environment.timers.after(Math.min(AGAIN_MS, remainingMs), () => this.run(done));
  }
}
