/**
 * Brings partitions to other replicas, step by step (rule 25):
 *
 *     copy ──▶ both ──▶ leave ──▶ done
 *
 * Each step begins with a layout that says so. A member finds out by itself which partitions it has finished in the present step
 * (`step-progress.ts`), and tells all others. One member, the lowest that is alive, makes the next layout for all partitions that are
 * ready. If it dies, the next one does.
 *
 * Members that leave the cluster go when nothing moves any more, they keep no copies of writes for others, and their clients
 * no longer need them (`last-duties.ts`).
 */
import { FEATURES, type MovesMessage } from "../../codec/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import {
  advanceMoves,
  isMajority,
  type Layout,
  letGo,
  type Move,
  meetsMajority,
} from "../../topology/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import { LastDuties } from "./last-duties.js";
import type { Propose } from "./layout-votes.js";
import { StepProgress, type StepProgressParts } from "./step-progress.js";

/** In each round, a member reports its unfinished partitions, and the leader proposes the next layout if some are ready. */
const ROUND_MS = 200;
/**
 * With rounds alone, a step would wait for the round of the last member to finish, and then for that of the leader. So a node also checks
 * its partitions `LOOK_MS` after a step may have ended. It repeats that up to `LOOKS_MAX` times while some are unfinished.
 */
const LOOK_MS = 20;
const LOOKS_MAX = 8;
/**
 * Every layout costs each member some work. So the first partition that is ready waits for others, unless all that move are
 * ready before. It waits for a part of the time that the move has taken so far, within these bounds.
 */
const GATHER_PART = 1 / 3;
const GATHER_MS_LEAST = 3_000;
const GATHER_MS_MOST = 20_000;
/**
 * The others step in for a leader that makes no next layout for so long. It may lack a link to a member that they reach, and then takes
 * that one for away.
 */
const STEP_IN_MS = 30_000;
/** What has not changed is told again in one of so many rounds. */
const REPEAT_ROUNDS = 10;
/** Awaited clocks are exchanged in so many rounds of a layout. A step that takes longer waits for something else. */
const HURRIED_ROUNDS = 10;
/** The clocks of more partitions in one turn would hold up requests. */
const HURRIED_PARTITIONS_MAX = 256;
/** Where nothing moves, a member that may not leave yet names this partition as unfinished. */
const ANY_PARTITION = 0;

interface Report {
  readonly version: number;
  readonly unfinished: ReadonlySet<number>;
}

interface Parts extends StepProgressParts {
  /** Whether this node has operations in flight. */
  readonly isAnswering: () => boolean;
  /** Fetches what these replicas lack and tells their clocks, ahead of the next round of anti-entropy. */
  readonly exchangeClocks: (partitions: readonly number[]) => void;
}

export class PartitionMoves {
  readonly #environment: Environment;
  readonly #parts: Parts;
  readonly #reports = new Map<number, Report>();
  readonly #progress: StepProgress;
  readonly #lastDuties: LastDuties;
  #told = "";
  #rounds = 0;
  /** The rounds that have run under the latest layout. */
  #underLayout = { version: 0, rounds: 0 };
  #isChanging = false;
  /** When this node first saw that something moves, on the monotonic clock. Undefined: nothing does. */
  #begunAtMs: number | undefined;
  /** When a partition was ready for its next step, on the monotonic clock. Undefined: none is. */
  #readyAtMs: number | undefined;
  /** The version of the layout then. */
  #readyVersion = 0;
  #timer: Timer | undefined;
  #lookTimer: Timer | undefined;
  #looksLeft = 0;

  constructor(environment: Environment, parts: Parts) {
    this.#environment = environment;
    this.#parts = parts;
    this.#progress = new StepProgress(environment, parts);
    this.#lastDuties = new LastDuties(environment, parts.isAnswering);
  }

  start(): void {
    this.#lastDuties.start();
    this.#timer = this.#environment.timers.every(ROUND_MS, () => this.#round());
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#lookTimer?.cancel();
    this.#progress.clear();
  }

  receive(from: number, { unfinished, version }: MovesMessage): void {
    const before = this.#reports.get(from);
    this.#reports.set(from, { version, unfinished: new Set(unfinished) });
    const isNews = before?.version !== version || before.unfinished.size > 0;
    if (isNews && unfinished.length === 0 && this.#isLeader()) this.lookSoon();
  }

  layoutChanged(): void {
    this.#lastDuties.layoutChanged();
    this.lookSoon();
  }

  /** Checks the partitions before the next round. Call it when a step is likely to end soon, as after the last copy. */
  lookSoon(): void {
    if (this.#timer === undefined || !this.#isUnderWay) return;
    this.#looksLeft = knob("move-looks", LOOKS_MAX);
    this.#lookLater();
  }

  peerDown(peer: number): void {
    this.#reports.delete(peer);
    this.#progress.peerDown(peer);
  }

  /** The partitions whose present step this node has not finished. */
  get unfinished(): readonly number[] {
    const isNeeded = this.#lastDuties.areOpen;
    if (isNeeded && this.#moves.length === 0) return [ANY_PARTITION];
    return this.#moves
      .filter((move) => !this.#progress.isFinished(move) || (isNeeded && move.step === "leave"))
      .map(({ partition }) => partition);
  }

  get #moves(): readonly Move[] {
    return this.#environment.view.layout.moves ?? [];
  }

  get #isUnderWay(): boolean {
    const { leaving, moves } = this.#environment.view.layout;
    return moves !== undefined || leaving !== undefined;
  }

  #round(): void {
    const { layout } = this.#environment.view;
    this.#lastDuties.tick();
    if (!this.#isUnderWay) {
      this.#progress.clear();
      this.#reports.clear();
      this.#begunAtMs = undefined;
      return;
    }
    this.#report(layout);
    this.#hurry(layout);
    this.#advance(layout);
  }

  #lookLater(): void {
    if (this.#looksLeft === 0) return;
    this.#lookTimer ??= this.#environment.timers.after(LOOK_MS, () => {
      this.#lookTimer = undefined;
      this.#looksLeft--;
      if (!this.#isUnderWay) return;
      const { layout } = this.#environment.view;
      if (this.#report(layout).size > 0) this.#lookLater();
      this.#advance(layout);
    });
  }

  /** Tells the others which partitions this node has not finished, and returns those. */
  #report({ version }: Layout): ReadonlySet<number> {
    const { clock, self } = this.#environment;
    this.#begunAtMs ??= clock.monotonicMs();
    const { unfinished } = this;
    const report = { version, unfinished: new Set(unfinished) };
    this.#reports.set(self.number, report);
    this.#tell({ type: "moves", version, unfinished });
    return report.unfinished;
  }

  /**
   * Steps wait until replicas have heard each other's clocks. Anti-entropy takes seconds for that, and longer between regions. In the first round,
   * clocks and deltas are still on their way.
   */
  #hurry({ moves = [], version }: Layout): void {
    if (this.#underLayout.version !== version) this.#underLayout = { version, rounds: 0 };
    const round = this.#underLayout.rounds++;
    if (round === 0 || round > HURRIED_ROUNDS) return;
    const awaited = this.#awaited(moves, version).map(({ partition }) => partition);
    if (awaited.length > 0) this.#parts.exchangeClocks(awaited.slice(0, HURRIED_PARTITIONS_MAX));
  }

  /** While partitions still copy, the next layout waits anyway. Only replicas that stay hurry then, because they mostly lack just a few writes. */
  #awaited(moves: readonly Move[], version: number): readonly Move[] {
    const { self, view } = this.#environment;
    const copying = moves.filter(({ step }) => step === "copy");
    const own = this.#reports.get(self.number)?.unfinished;
    if (copying.length > 0)
      return copying.filter(({ partition }) => own?.has(partition) && view.isVoter(partition, self.number));
    const reports = [...this.#reports.values()].filter((report) => report.version === version);
    return moves.filter(({ partition }) => reports.some(({ unfinished }) => unfinished.has(partition)));
  }

  #tell(message: MovesMessage): void {
    const { links, liveness, self, view } = this.#environment;
    const text = `${message.version} ${message.unfinished.join()}`;
    if (text === this.#told && ++this.#rounds % REPEAT_ROUNDS !== 0) return;
    this.#told = text;
    for (const { number } of view.layout.members)
      if (number !== self.number && liveness.featuresOf(number) >= FEATURES.layouts)
        links.send(number, message);
  }

  #isLeader(): boolean {
    const { liveness, self, view } = this.#environment;
    const { leaving = [], members } = view.layout;
    const isFit = (member: number): boolean => liveness.isAlive(member) && !leaving.includes(member);
    return members.find(({ number }) => isFit(number))?.number === self.number;
  }

  #advance(layout: Layout): void {
    if (this.#isChanging) return;
    const isLeader = this.#isLeader();
    const next = (present: Layout): Layout | undefined =>
      present.moves === undefined && this.#mayLetGo(present)
        ? letGo(present)
        : advanceMoves(present, (move) => this.#isReady(move));
    const { moves = [] } = layout;
    const ready = moves.filter((move) => this.#isReady(move)).length;
    if (moves.length === 0 ? !this.#mayLetGo(layout) : ready === 0) return;
    const nowMs = this.#environment.clock.monotonicMs();
    if (!isLeader && this.#readyVersion !== layout.version) this.#readyAtMs = undefined;
    this.#readyVersion = layout.version;
    this.#readyAtMs ??= nowMs;
    const waitMs = isLeader ? (ready < moves.length ? this.#gatherMs(this.#readyAtMs) : 0) : STEP_IN_MS;
    if (nowMs - this.#readyAtMs < waitMs) return;
    this.#isChanging = true;
    const propose: Propose = (present) => {
      const advanced = next(present);
      if (advanced === undefined) return NOTHING_READY;
      return { kind: "next", layout: advanced, voters: present.members.map(({ number }) => number) };
    };
    this.#parts.votes.change(propose, () => {
      this.#isChanging = false;
      this.#readyAtMs = undefined;
    });
  }

  #gatherMs(readyAtMs: number): number {
    const partMs = (readyAtMs - (this.#begunAtMs ?? readyAtMs)) * GATHER_PART;
    return Math.min(GATHER_MS_MOST, Math.max(GATHER_MS_LEAST, partMs));
  }

  /**
   * What a member keeps for others may be all that is left of some writes. Of one that is away nothing is known, so the others wait
   * for it until an administrator removes it as dead.
   */
  #mayLeave({ leaving = [] }: Layout, isFinished: (member: number) => boolean): boolean {
    return leaving.every((member) => this.#parts.views.keepsNothing(member)) && leaving.every(isFinished);
  }

  /** The same for a layout in which nothing moves. */
  #mayLetGo(layout: Layout): boolean {
    return this.#mayLeave(layout, (member) => {
      const report = this.#reports.get(member);
      return report?.version === layout.version && report.unfinished.size === 0;
    });
  }

  /**
   * Whether the step is finished by a majority of the next replicas, and by each one that is there or has no copy yet. Without that
   * copy the partition would have one less, because the former replica gives up its own. In `copy`, the present replicas
   * that are there have a say, too.
   */
  #isReady(move: Move): boolean {
    const { liveness, view } = this.#environment;
    const { partition, replicas, step } = move;
    const present = view.layout.replicaSets[partition] ?? [];
    const isFinished = (member: number): boolean => {
      const report = this.#reports.get(member);
      return report !== undefined && report.version >= move.since && !report.unfinished.has(partition);
    };
    if (step === "leave")
      return (
        this.#mayLeave(view.layout, isFinished) &&
        replicas.every(
          (member) =>
            present.includes(member) || view.memberByNumber(member) === undefined || isFinished(member),
        )
      );
    const isSpared = (member: number): boolean => present.includes(member) && !liveness.isAlive(member);
    const awaited = step === "copy" ? [...present, ...replicas] : replicas;
    if (!awaited.every((member) => isSpared(member) || isFinished(member))) return false;
    if (step === "both" && !meetsMajority(this.#environment.view, present, isFinished)) return false;
    return isMajority(this.#environment.view, replicas, isFinished);
  }
}

const NOTHING_READY = failure("LAYOUT_REFUSED", "no partition is ready for its next step");
