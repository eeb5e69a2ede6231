/**
 * Looks up a request id at every replica of its partition, this one included (rule 17). If one of them has the request, the lookup waits until as
 * many hold its dot as the level needs. Otherwise it needs the answers of all, and their promises not to apply the request. While a replica cannot
 * be asked, the lookup only peeks: promises would be of no use, and would stop a first attempt that is merely slow.
 *
 * The partition may move meanwhile. The replicas of the present layout count, and the lookup does not end while a peer goes by a later one (rule 25).
 * See `WriteCoordinator`.
 */
import type { Actor, Dot, Hlc } from "../../causality/index.js";
import { FEATURES, type LookupReply } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { LayoutView } from "../../topology/index.js";
import type { Environment } from "../environment.js";
import { type QuorumPart, QuorumTracker } from "../operations/quorum.js";
import type { Waits } from "../operations/waits.js";
import { acksReceived } from "./acks-received.js";

/** The lookup looks at the layout this often. Once the dot is found, replicas that did not have it are asked again as often. */
const TICK_MS = 100;
/** A replica is silent while it has the id without its row. It is asked again after this time, and then each time that its silence has doubled. */
const SILENCE_MS = 1_000;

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
  /** See `LayoutVouching.recount`. */
  readonly recountVouchers: (tracker: QuorumTracker) => boolean;
  /** Called again and again while the dot is found, and its level is not met. */
  readonly remind?: (found: Dot, tracker: QuorumTracker) => void;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  readonly waits?: Waits | undefined;
}

type Found = Exclude<LookupReply["found"], "nothing-to-do" | undefined>;

/** A question that a peer has not answered yet. The times are on the monotonic clock. */
interface Question {
  readonly isPeek: boolean;
  readonly askedAtMs: number;
  againAtMs: number;
  /** An answer to any of the repetitions counts. */
  readonly callIds: number[];
}

export class RequestLookup {
  readonly #environment: Environment;
  readonly #replica: PartitionReplica;
  readonly #requestId: string;
  readonly #goal: Goal;
  /** By peer. */
  readonly #open = new Map<number, Question>();
  /** The replicas that do not know the request. The peers among them have promised not to apply it. */
  readonly #unaware = new Set<number>();
  /** The latest layout for which their answers are known to hold. */
  #view: LayoutView;
  /** The replicas that hold the dot. */
  #tracker: QuorumTracker;
  /** By peer, the incarnation that has said that it holds the dot. A later one may have lost its disk, and is asked again. */
  readonly #holders = new Map<number, number>();
  #found: Found | undefined;
  /** Whether the answer of this node waits for its disk. */
  #isFlushing = false;
  #timer: Timer | undefined;
  /** Undefined once the lookup is over. */
  #done: ((result: LookupResult) => void) | undefined;

  constructor(environment: Environment, replica: PartitionReplica, requestId: string, goal: Goal) {
    this.#environment = environment;
    this.#replica = replica;
    this.#requestId = requestId;
    this.#goal = goal;
    this.#view = environment.view;
    this.#tracker = new QuorumTracker(goal.parts());
  }

  run(done: (result: LookupResult) => void): void {
    this.#done = done;
    this.#tickLater();
    this.#askAll();
  }

  get #peers(): readonly number[] {
    return this.#environment.replicaPeers(this.#replica.partition).others;
  }

  /** Asks each replica that does not hold the dot, and has no open question. */
  #askAll(): void {
    const { clock, commit, links, self } = this.#environment;
    const askedAtMs = clock.monotonicMs();
    const trace = this.#replica.findRequest(this.#requestId);
    if (trace !== undefined && trace.kind !== "damaged") this.#found = trace.dot;
    const isPeek = this.#peers.some((peer) => !links.isUp(peer));
    this.#isFlushing = true;
    for (const peer of this.#peers)
      if (!this.#tracker.hasSucceeded(peer) && !this.#open.has(peer))
        this.#ask(peer, { isPeek, askedAtMs, againAtMs: askedAtMs + SILENCE_MS, callIds: [] });
    commit.whenDurable(() => {
      this.#isFlushing = false;
      this.#goal.waits?.add("disk", undefined, askedAtMs, clock.monotonicMs());
      if (trace?.kind === "applied") this.#tracker.succeed(self.number);
      if (trace === undefined && !this.#replica.log.hasLostRequests) this.#unaware.add(self.number);
      this.#conclude();
    });
  }

  #ask(peer: number, question: Question): void {
    const { calls, liveness } = this.#environment;
    const { partition } = this.#replica;
    const type =
      question.isPeek && liveness.featuresOf(peer) >= FEATURES.peeks ? "peek-request" : "lookup-request";
    this.#open.set(peer, question);
    const callId = calls.call(
      peer,
      "lookup-reply",
      (id) => ({ type, id, partition, requestId: this.#requestId }),
      (reply) => {
        this.#noteWait(peer, question, reply !== undefined);
        this.#withdraw(peer, question);
        if (reply?.found !== undefined) this.#take(peer, reply.found);
        else if (reply !== undefined && !question.isPeek) this.#unaware.add(peer);
        this.#conclude();
      },
    );
    question.callIds.push(callId);
  }

  #take(peer: number, found: Found | "nothing-to-do"): void {
    if (found === "nothing-to-do") return this.#end({ kind: "nothing-to-do", member: peer });
    this.#found ??= found;
    this.#tracker.succeed(peer);
    this.#holders.set(peer, this.#environment.liveness.incarnationOf(peer));
  }

  #forgetRestarted(): void {
    for (const [peer, incarnation] of this.#holders)
      if (incarnation < this.#environment.liveness.incarnationOf(peer)) this.#tracker.withdraw(peer);
  }

  #tickLater(): void {
    const { clock, timers } = this.#environment;
    const leftMs = Math.max(0, this.#goal.deadlineMs - clock.monotonicMs());
    this.#timer = timers.after(Math.min(TICK_MS, leftMs), () => {
      this.#conclude();
      if (this.#done === undefined) return;
      if (leftMs <= TICK_MS) return this.#giveUp();
      this.#tickLater();
      this.#askAgain();
    });
  }

  #askAgain(): void {
    if (this.#found !== undefined) this.#goal.remind?.(this.#found, this.#tracker);
    if (this.#found !== undefined && !this.#isFlushing) this.#askAll();
    const nowMs = this.#environment.clock.monotonicMs();
    for (const [peer, question] of this.#open) {
      if (nowMs < question.againAtMs) continue;
      question.againAtMs = nowMs + (nowMs - question.askedAtMs);
      this.#ask(peer, question);
    }
  }

  /** Ends the lookup if the answers so far are enough. */
  #conclude(): void {
    this.#forgetRestarted();
    if (this.#done === undefined || this.#isFlushing) return;
    const { fence, self, view } = this.#environment;
    if (!this.#followLayout()) return this.#beginAnew();
    if (fence.isBehind) return;
    if (this.#found !== undefined) {
      this.#tracker = this.#tracker.under(this.#goal.parts());
      if (this.#goal.recountVouchers(this.#tracker) && this.#tracker.isSatisfied)
        this.#end({
          kind: "found",
          minted: this.#found,
          acksReceived: acksReceived(view, this.#replica.partition, this.#tracker),
        });
    } else if (this.#open.size === 0) {
      const isUnknown = [self.number, ...this.#peers].every((member) => this.#unaware.has(member));
      this.#end({ kind: isUnknown ? "nobody-knows" : "cannot-tell" });
    }
  }

  /**
   * Returns whether the answers so far hold under the present layout. They do if the same members have held the partition all the time. A member that
   * has left may have applied the request, and handed it to a replica that had answered before. One that had the request may have dropped its copy.
   * A layout that this lookup has not seen may hide that.
   */
  #followLayout(): boolean {
    const [before, present] = [this.#view, this.#environment.view];
    if (present === before) return true;
    this.#view = present;
    const holdersIn = (view: LayoutView): string =>
      view.replicaSet(this.#replica.partition).toSorted().join();
    return present.layout.version === before.layout.version + 1 && holdersIn(present) === holdersIn(before);
  }

  #beginAnew(): void {
    for (const [peer, question] of this.#open) this.#withdraw(peer, question);
    this.#unaware.clear();
    this.#tracker = new QuorumTracker(this.#goal.parts());
    this.#askAll();
  }

  #giveUp(): void {
    for (const [peer, question] of this.#open) this.#noteWait(peer, question, false);
    if (this.#found === undefined) return this.#end({ kind: "cannot-tell" });
    const { received, required } = this.#tracker.under(this.#goal.parts());
    this.#end({ kind: "found-short", required, acksReceived: received });
  }

  #end(result: LookupResult): void {
    const done = this.#done;
    this.#done = undefined;
    this.#timer?.cancel();
    for (const [peer, question] of this.#open) this.#withdraw(peer, question);
    done?.(result);
  }

  #withdraw(peer: number, { callIds }: Question): void {
    this.#open.delete(peer);
    for (const id of callIds) this.#environment.calls.cancel(id);
  }

  #noteWait(peer: number, { askedAtMs }: Question, isAnswered: boolean): void {
    this.#goal.waits?.add("replica", peer, askedAtMs, this.#environment.clock.monotonicMs(), isAnswered);
  }
}
