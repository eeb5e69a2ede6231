/**
 * A quorum read of one row. This node's replica sends the row. The others say that theirs shows the same, or send what
 * they have. The answers are joined. Before the client gets the result, it is written back to the replicas that lacked
 * a part of it (blocking read repair), so that quorum reads never go back in time (rule 16).
 */
import { Context, type VersionVector } from "../../causality/index.js";
import { type ReadBody, rowDigest } from "../../codec/index.js";
import { contextMatters, type LiveDot, type RowState } from "../../crdt/index.js";
import { mayHaveTouched, readForCoordinator } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { DamageVotes } from "../repair/damage-vote.js";
import type { LatencyWindow } from "./latency-window.js";
import {
  asksThoroughly,
  type Given,
  looksThoroughly,
  type Question,
  type QuorumPlan,
  QuorumRequest,
} from "./quorum-request.js";
import { needsThoroughRead, type ReplicaRow, reconcile } from "./reconcile.js";
import type { RowQuery } from "./row-outcome.js";

type Answer = Exclude<ReadBody, { kind: "refused" }>;

interface ReadRow {
  readonly kind: "row";
  readonly state: RowState;
  /** How many replicas answered, this node's included. */
  readonly answers: number;
}

interface Shared {
  readonly latency: LatencyWindow;
  readonly votes: DamageVotes;
}

export class QuorumRead implements Question<Answer> {
  readonly #environment: Environment;
  readonly #shared: Shared;
  readonly #plan: QuorumPlan;
  readonly #showing: RowQuery;
  readonly #done: (result: ReadRow | Failure) => void;
  readonly #asking: QuorumRequest<Answer>;
  /** This node's clock when the read began. The knowledge of every replica is compared with it. */
  #reference: VersionVector | undefined;
  #own: readonly LiveDot[] | undefined;
  /** The read that has taken the place of this one. */
  #thorough: QuorumRead | undefined;

  constructor(
    environment: Environment,
    shared: Shared,
    plan: QuorumPlan,
    showing: RowQuery,
    done: (result: ReadRow | Failure) => void,
  ) {
    this.#environment = environment;
    this.#shared = shared;
    this.#plan = plan;
    this.#showing = showing;
    this.#done = done;
    this.#asking = new QuorumRequest(environment, shared.latency, plan, this);
  }

  run(): void {
    this.#asking.run();
  }

  /** Ends the read without a result. */
  close(): void {
    this.#asking.close();
    this.#thorough?.close();
  }

  own(take: (body: ReadBody) => void): void {
    take(this.#readOwn());
  }

  failed(reason: Failure): void {
    this.#done(reason);
  }

  #readOwn(): ReadBody {
    const { replica } = this.#plan;
    const { rowKey } = this.#showing;
    if (replica.doubt !== undefined) return { kind: "refused", reason: "in-doubt" };
    const against = this.#reference && {
      clock: this.#reference,
      digest: undefined,
      isThorough: this.#plan.isThorough,
    };
    const body = readForCoordinator(replica, rowKey, against);
    if (body.kind !== "row") return body;
    const clock = body.clock.copy();
    this.#own = body.live;
    this.#reference ??= clock;
    return { kind: "row", live: body.live, ahead: body.ahead, clock, isTouchedBeyond: body.isTouchedBeyond };
  }

  ask(member: number, take: (body: ReadBody | undefined) => void): number {
    const { replica } = this.#plan;
    const { rowKey } = this.#showing;
    this.#reference ??= replica.durableClock.copy();
    const against = {
      clock: this.#reference,
      digest: this.#own && rowDigest(rowKey, this.#own),
      isThorough: asksThoroughly(this.#environment, this.#plan, member),
    };
    return this.#environment.calls.call(
      member,
      "read-reply",
      (id) => ({ type: "read-request", id, partition: replica.partition, rowKey, against }),
      (reply) => take(reply?.body),
    );
  }

  enough(answers: readonly Given<Answer>[]): void {
    const { rowKey, type } = this.#showing;
    // Answers that say "the same" come last, because the first one has to have a row. If that row is our own, and there
    // is no other, a register has nothing to compare.
    const rows = answers.filter(({ answer }) => answer.kind === "row");
    const compared =
      rows.length === 1 && !contextMatters(type)
        ? rows
        : [...rows, ...answers.filter(({ answer }) => answer.kind === "same")];
    const [first, ...rest] = compared.map(({ answer, member }) => this.#shown(member, answer));
    if (first === undefined) return this.#finish(failure("INTERNAL", "a read was answered without a row"));
    const { state, stale, disputes } = reconcile(rowKey, [first, ...rest], contextMatters(type));
    const mayBeLoss = stale.length > 0 && this.#plan.isThorough !== true;
    if (mayBeLoss && needsThoroughRead([first, ...rest], this.#reference ?? first.clock))
      return this.#readThoroughly();
    this.#shared.votes.settle(this.#plan.replica, rowKey, disputes);
    for (const member of this.#asking.damaged) this.#asking.repairRow(member, rowKey, state, () => undefined);
    // A replica that answered may have restarted meanwhile, which has ended the read.
    if (this.#asking.isOver) return;
    const row = { kind: "row", state, answers: answers.length } as const;
    if (stale.length === 0) return this.#finish(row);
    this.#environment.counters.add("read_repairs");
    this.#asking.repairStale(
      stale,
      (member, taken) => this.#asking.repairRow(member, rowKey, state, taken),
      () => this.#finish(row),
    );
  }

  #readThoroughly(): void {
    this.#asking.close();
    const plan = { ...this.#plan, isThorough: true };
    this.#thorough = new QuorumRead(this.#environment, this.#shared, plan, this.#showing, this.#done);
    this.#thorough.run();
  }

  #shown(member: number, answer: Answer): ReplicaRow {
    const { clock } = answer;
    const isOurs = member === this.#environment.self.number;
    if (answer.kind === "row")
      return {
        member,
        live: answer.live,
        ahead: answer.ahead,
        clock,
        knowsMore: answer.isTouchedBeyond,
        knowsLess: !isOurs && this.#isTouchedSince(clock),
      };
    const knowsLess = contextMatters(this.#showing.type) && this.#isTouchedSince(clock);
    return { member, live: this.#own ?? [], ahead: NOTHING, clock, knowsMore: false, knowsLess };
  }

  /**
   * Whether dots that this node knew when the read began, and that `clock` does not cover, may have touched the row.
   */
  #isTouchedSince(clock: VersionVector): boolean {
    const { replica } = this.#plan;
    const known = this.#reference ?? replica.durableClock;
    const isThorough = looksThoroughly(this.#environment, this.#plan, known, clock);
    return mayHaveTouched(replica, this.#showing.rowKey, clock, { known, isThorough });
  }

  #finish(result: ReadRow | Failure): void {
    this.#asking.close();
    this.#done(result);
  }
}

const NOTHING = new Context();
