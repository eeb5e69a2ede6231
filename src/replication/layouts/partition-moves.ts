/**
 * Brings partitions to other replicas, step by step (rule 25):
 *
 *     copy ──▶ both ──▶ leave ──▶ done
 *
 * Each step begins with a layout that says so. A member finds out by itself which partitions it has finished in the present step,
 * and tells all others. One member, the lowest that is alive, makes the next layout for all partitions that are ready. If it
 * dies, the next one does.
 *
 * - In `copy`, a next replica is finished when it has no backlog, because writes will wait for it. That also holds for one that
 *   stays. A newcomer is not finished while its disk is nearly full: as soon as it counted, its region would refuse values for the partition.
 * - In `both`, a next replica is finished when it has heard enough of the present ones to have every write that was acknowledged
 *   before they knew of this step. Later writes wait for a majority of the next replicas, too. A present replica is finished when a
 *   majority of the next ones has the rows of which no clock tells, and all that it had by then.
 * - In `leave`, a former replica is finished when a majority of the new ones has those rows, and all that it had by then.
 *
 * Members that leave the cluster go when nothing moves any more, they keep no copies of writes for others, they have answered their
 * last operations, and their clients have had the time to hear of a member that stays.
 */
import type { VersionVector } from "../../causality/index.js";
import { FEATURES, type MovesMessage } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import {
  advanceMoves,
  groupsOf,
  isMajority,
  type Layout,
  letGo,
  type Move,
  meetsMajority,
} from "../../topology/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import type { DiskRoom } from "../gossip/disk-room.js";
import { failure } from "../operations/failures.js";
import { RowHandover } from "../stability/row-handover.js";
import type { Statements } from "../stability/statements.js";
import type { SurvivingWrites } from "../stability/surviving-writes.js";
import type { Views } from "../stability/views.js";
import type { LayoutVotes, Propose } from "./layout-votes.js";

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
/** A member that is about to leave waits for its last operations for so long at most. */
const LAST_ANSWERS_MS = 30_000;
/** A client that makes no calls asks for the layout within ten seconds, so it knows a member that has joined this long ago. */
const KNOWN_TO_CLIENTS_MS = 12_000;
/** Where nothing moves, such a member names this partition as unfinished while it waits. */
const ANY_PARTITION = 0;

interface Report {
  readonly version: number;
  readonly unfinished: ReadonlySet<number>;
}

/** What this node remembers of one partition in its present step. */
interface Progress {
  readonly since: number;
  /** In `copy`, the present replicas whose latest clock this one has reached at some time on their present link. */
  readonly reached: Set<number>;
  /** The present replicas that were heard in `both`. */
  readonly heard: Set<number>;
  /** What this replica had once it had given its rows. */
  clock: VersionVector | undefined;
}

interface Parts {
  readonly peerClocks: PeerClocks;
  readonly room: Pick<DiskRoom, "isLow">;
  readonly statements: Statements;
  readonly surviving: Pick<SurvivingWrites, "awaits">;
  readonly views: Views;
  readonly votes: LayoutVotes;
  /** Whether this node has operations in flight. */
  readonly isAnswering: () => boolean;
  /** Fetches what these replicas lack and tells their clocks, ahead of the next round of anti-entropy. */
  readonly exchangeClocks: (partitions: readonly number[]) => void;
}

export class PartitionMoves {
  readonly #environment: Environment;
  readonly #parts: Parts;
  readonly #reports = new Map<number, Report>();
  readonly #progress = new Map<number, Progress>();
  readonly #rowHandover: RowHandover;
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
  /** When this node was last seen to take operations, on the monotonic clock. It takes none once it is about to leave. */
  #servedAtMs = Number.NEGATIVE_INFINITY;
  /** When this node first saw each member, on the monotonic clock. The members that it started with count as known to all clients. */
  #metAtMs: ReadonlyMap<number, number> = new Map();
  #timer: Timer | undefined;
  #lookTimer: Timer | undefined;
  #looksLeft = 0;

  constructor(environment: Environment, parts: Parts) {
    this.#environment = environment;
    this.#parts = parts;
    this.#rowHandover = new RowHandover(environment);
  }

  start(): void {
    this.#meetMembers(Number.NEGATIVE_INFINITY);
    this.#timer = this.#environment.timers.every(ROUND_MS, () => this.#round());
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#lookTimer?.cancel();
    this.#rowHandover.clear();
  }

  receive(from: number, { unfinished, version }: MovesMessage): void {
    const before = this.#reports.get(from);
    this.#reports.set(from, { version, unfinished: new Set(unfinished) });
    const isNews = before?.version !== version || before.unfinished.size > 0;
    if (isNews && unfinished.length === 0 && this.#isLeader()) this.lookSoon();
  }

  layoutChanged(): void {
    this.#meetMembers(this.#environment.clock.monotonicMs());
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
    for (const { reached } of this.#progress.values()) reached.delete(peer);
  }

  /** The partitions whose present step this node has not finished. */
  get unfinished(): readonly number[] {
    const isNeeded = this.#owesLastAnswers() || this.#isAllThatClientsKnow();
    if (isNeeded && this.#moves.length === 0) return [ANY_PARTITION];
    return this.#moves
      .filter((move) => !this.#isFinished(move) || (isNeeded && move.step === "leave"))
      .map(({ partition }) => partition);
  }

  /** The layout without this node would end its links, and leave the writes in doubt that it has not answered. */
  #owesLastAnswers(): boolean {
    const { clock, self, view } = this.#environment;
    const isInTime = clock.monotonicMs() - this.#servedAtMs < LAST_ANSWERS_MS;
    return view.isAboutToLeave(self.number) && isInTime && this.#parts.isAnswering();
  }

  /** If all members that stay are new, a quiet client may know none of them, and would lose the cluster with those that leave. */
  #isAllThatClientsKnow(): boolean {
    const { clock, self, view } = this.#environment;
    if (!view.isAboutToLeave(self.number)) return false;
    const { leaving = [] } = view.layout;
    const knownIfBeforeMs = clock.monotonicMs() - knob("known-to-clients-ms", KNOWN_TO_CLIENTS_MS);
    return this.#metAtMs
      .entries()
      .every(([member, atMs]) => leaving.includes(member) || atMs > knownIfBeforeMs);
  }

  #meetMembers(nowMs: number): void {
    const { members } = this.#environment.view.layout;
    this.#metAtMs = new Map(members.map(({ number }) => [number, this.#metAtMs.get(number) ?? nowMs]));
  }

  get #moves(): readonly Move[] {
    return this.#environment.view.layout.moves ?? [];
  }

  get #isUnderWay(): boolean {
    const { leaving, moves } = this.#environment.view.layout;
    return moves !== undefined || leaving !== undefined;
  }

  #round(): void {
    const { clock, self, view } = this.#environment;
    const { layout } = view;
    if (!view.isAboutToLeave(self.number)) this.#servedAtMs = clock.monotonicMs();
    if (!this.#isUnderWay) {
      this.#progress.clear();
      this.#reports.clear();
      this.#rowHandover.clear();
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

  /** Whether this node has done its part of the step. */
  #isFinished(move: Move): boolean {
    const { self, view } = this.#environment;
    const { partition, replicas, step } = move;
    const present = view.layout.replicaSets[partition] ?? [];
    const [isMoving, isPresent] = [replicas.includes(self.number), present.includes(self.number)];
    const hasPart = step === "leave" ? isMoving && !isPresent : isMoving || isPresent;
    if (!hasPart) return true;
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return false;
    if (step === "copy") {
      if (this.#wouldStayInDoubt(replica)) return false;
      return !isMoving || (this.#hasCaughtUp(move, replica) && (isPresent || !this.#parts.room.isLow));
    }
    if (step === "leave") return this.#isHandedOver(move, replica, present);
    if (isPresent && this.#awaitsOtherHalf(partition, present)) return false;
    if (isPresent && !this.#isHandedOver(move, replica, replicas)) return false;
    if (!isMoving) return true;
    return replica.doubt === undefined && this.#hasHeardEnough(move, replica.durableClock);
  }

  /** Before its votes are recalled, the step `both` puts a replica in doubt again. That doubt may last for as long as a peer is away. */
  #wouldStayInDoubt({ doubt, partition }: PartitionReplica): boolean {
    const { liveness, view } = this.#environment;
    if (doubt !== undefined || !this.#parts.votes.mayHaveLostLayouts) return false;
    return !view.replicaSet(partition).every((member) => liveness.isAlive(member));
  }

  /** Half of an even set is enough for the step `both`. After a removal, though, acknowledged writes may be left at the other half alone. */
  #awaitsOtherHalf(partition: number, present: readonly number[]): boolean {
    const { self, view } = this.#environment;
    const isAwaited = (member: number): boolean => this.#parts.surviving.awaits(partition, member);
    return groupsOf(view, present).some(
      (group) =>
        group.length % 2 === 0 &&
        group.includes(self.number) &&
        2 * group.filter(isAwaited).length >= group.length,
    );
  }

  #progressOf({ partition, since }: Move): Progress {
    const known = this.#progress.get(partition);
    if (known?.since === since) return known;
    const progress: Progress = { since, reached: new Set(), heard: new Set(), clock: undefined };
    this.#progress.set(partition, progress);
    return progress;
  }

  /** Whether this next replica has no backlog, neither from an absence nor from the time of its copy. */
  #hasCaughtUp(move: Move, { clock, doubt }: PartitionReplica): boolean {
    const { self, view } = this.#environment;
    const { statements } = this.#parts;
    if (doubt !== undefined) return false;
    const present = view.layout.replicaSets[move.partition] ?? [];
    const { reached } = this.#progressOf(move);
    for (const member of present) {
      const told = statements.get(member, move.partition);
      if (told?.isInDoubt === false && clock.includes(told.clock)) reached.add(member);
    }
    return meetsMajority(view, present, (member) => member === self.number || reached.has(member));
  }

  /**
   * A present replica counts once it knew of this step, and this node has all that it held then. Of each group, so many have to
   * count that every write that a majority had acknowledged before is among what they held.
   */
  #hasHeardEnough(move: Move, ours: VersionVector): boolean {
    const { heard } = this.#progressOf(move);
    const { self, view } = this.#environment;
    const { statements, views } = this.#parts;
    const { partition, since } = move;
    const present = view.layout.replicaSets[partition] ?? [];
    for (const member of present) {
      if (member === self.number) heard.add(member);
      if (heard.has(member)) continue;
      const statement = statements.get(member, partition);
      if (statement === undefined || statement.isInDoubt || !ours.includes(statement.clock)) continue;
      if (views.layoutVersionUnder(member, statement.view) >= since) heard.add(member);
    }
    return meetsMajority(this.#environment.view, present, (member) => heard.has(member));
  }

  /**
   * Whether a majority of these members has all of this replica. Its rows come first, because its clock may overtake a row before that is given.
   * A member counts only if it has told its clock in this step, on the present link. One that is away may have lost its disk.
   */
  #isHandedOver(move: Move, replica: PartitionReplica, members: readonly number[]): boolean {
    const { peerClocks, statements, views } = this.#parts;
    const { partition, since } = move;
    const progress = this.#progressOf(move);
    const hasGivenRows = this.#hasGivenRows(move, replica, members);
    const clock = hasGivenRows ? (progress.clock ?? replica.clock.copy()) : undefined;
    progress.clock = clock;
    if (clock === undefined) return false;
    return isMajority(this.#environment.view, members, (member) => {
      if (member === this.#environment.self.number) return true;
      const statement = statements.get(member, partition);
      if (statement === undefined || views.layoutVersionUnder(member, statement.view) < since) return false;
      return peerClocks.get(partition, member).includes(clock);
    });
  }

  /** @param members who are to have what no clock tells of */
  #hasGivenRows({ since, step }: Move, replica: PartitionReplica, members: readonly number[]): boolean {
    const isEnough = (holders: ReadonlySet<number>): boolean =>
      isMajority(this.#environment.view, members, (member) => holders.has(member));
    // In `both`, reads and writes take care of the next replicas by themselves.
    const withLater = step === "leave";
    return this.#rowHandover.isDone(replica, { since, members, isEnough, withLater });
  }
}

const NOTHING_READY = failure("LAYOUT_REFUSED", "no partition is ready for its next step");
