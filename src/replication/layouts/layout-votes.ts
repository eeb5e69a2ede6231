/**
 * Makes sure that there is one layout of each version. A member that wants to change the layout has a majority of the members
 * vote for the next one. Each member votes durably, and for the layout of the latest ballot that it has heard of (Lamport,
 * "Paxos Made Simple", 2001). Whoever finds that others have voted for a layout already finishes that change first, and then
 * makes its own change out of the result.
 *
 * This is the side of the proposer; `Voter` is the other one. A proposer that dies leaves votes behind. After a moment, a member
 * that has voted finishes the ballot by itself. Only a removal is dropped instead, if it provably was not chosen (`leftover-removals.ts`).
 */
import { FEATURES, type VoteReply, type VoteRequest } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import {
  decodeLayout,
  encodeLayout,
  type Layout,
  LayoutError,
  type LayoutView,
  layoutDifferences,
  type Member,
  withListedAddresses,
} from "../../topology/index.js";
import { type Environment, knownIncarnations } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { LateAnswers } from "./late-answers.js";
import { Meeting, provesUnchosen, removesMembers } from "./leftover-removals.js";
import { hasForgotten } from "./recalled-votes.js";
import { ANSWER_MS, type Answer, NOTHING, type VoteRecord, Voter } from "./voter.js";

/** The next layout, and the members of whom a majority has to vote for it. */
interface Proposal {
  readonly kind: "next";
  readonly layout: Layout;
  readonly voters: readonly number[];
  /**
   * A member that asks to come back with an empty disk. Those who have forgotten their votes may need its answer to recall them, and it
   * cannot give one before it is back. It knows nothing, though. So it is enough that all others vote who have not forgotten theirs.
   */
  readonly emptied?: number;
  /** Nobody asks for this layout any more. This member has voted for it. */
  readonly isLeftover?: boolean;
}

/** The change cannot be made now, and may be soon. If it cannot in time, this is why. */
interface Later {
  readonly kind: "later";
  readonly why: Failure;
}

/**
 * Makes the change out of the present layout, or says why it cannot be made.
 *
 * @param isStuck members have abstained from this change for so long that they probably cannot recall their votes
 */
export type Propose = (present: Layout, isStuck?: boolean) => Proposal | Later | Failure;

/**
 * How a change waits in the queue. A removal goes first, because the changes before it may lack a majority until it is made. A
 * leftover is a ballot that somebody else has left behind, and ends after one attempt if another change waits.
 */
type Rank = "removal" | "ordinary" | "leftover";

type Outcome = { readonly kind: "adopted"; readonly layout: Layout } | Failure;

const GIVE_UP_MS = 8_000;
const RETRY_MS = 50;
/** A member that reaches enough others has recalled its votes well before this. */
const STUCK_MS = 2_000;
/** So many changes wait at most. */
const QUEUE_MAX = 256;

interface Wanted {
  readonly propose: Propose;
  /**
   * What members were asked to vote for. Those who did may finish the ballot by themselves. So while its version is open, the change
   * is not made anew, and nobody is told that nothing was done.
   */
  voted: Proposal | undefined;
  /** The layout that has this change, once this node has gone by it. Others may have finished the ballot. */
  made?: Layout;
  readonly askedAtMs: number;
  readonly done: (outcome: Outcome) => void;
  readonly rank: Rank;
  /** Since when members have abstained from each of its ballots. */
  abstainedSinceMs: number | undefined;
}

export class LayoutVotes {
  readonly #environment: Environment;
  readonly #voter: Voter;
  /** Who has refused this member's latest ballot, or has not answered in time. */
  readonly #notAgreed = new Set<number>();
  readonly #lateAnswers: LateAnswers;
  readonly #meeting: Meeting;
  /** A member has abstained from this member's latest ballot. */
  #hasAbstention = false;
  /** One change after the other. */
  readonly #queue: Wanted[] = [];
  #isBusy = false;
  /** Called once this node goes by the layout of a ballot that it has won. */
  #adopting: { readonly layout: Layout; readonly adopted: () => void } | undefined;
  #timer: Timer | undefined;

  constructor(environment: Environment, stored: readonly VoteRecord[]) {
    this.#environment = environment;
    this.#lateAnswers = new LateAnswers(environment.clock);
    this.#meeting = new Meeting(environment);
    this.#voter = new Voter(environment, stored, this.#lateAnswers);
  }

  start(): void {
    const { timers } = this.#environment;
    this.#timer = timers.every(ANSWER_MS, () => {
      if (this.#voter.hasForgotten) this.#voter.recall();
      else this.#finishLeftBehind();
    });
    this.#voter.recallSoon();
  }

  /** Answers all changes that wait. Nothing else would, because the ballots end with the node. */
  close(): void {
    this.#timer?.cancel();
    this.#voter.close();
    const [first, ...others] = this.#queue.splice(0);
    first?.done(MAYBE_CHANGED);
    for (const { done } of others) done(STOPPED);
  }

  /** Changes the layout. Calls back once this node goes by the new one, or with the reason why nothing was changed. */
  change(propose: Propose, done: (outcome: Outcome) => void, rank: Rank = "ordinary"): void {
    if (this.#queue.length >= QUEUE_MAX && rank !== "removal") return done(TOO_MANY);
    if (this.#queue.filter(isRemoval).length >= QUEUE_MAX) return done(TOO_MANY);
    const askedAtMs = this.#environment.clock.monotonicMs();
    this.#queue.push({ propose, voted: undefined, askedAtMs, done, rank, abstainedSinceMs: undefined });
    this.#next();
  }

  /** This member may have voted for layouts that it does not know. */
  get hasForgotten(): boolean {
    return this.#voter.hasForgotten;
  }

  /** See `Voter`. */
  get mayHaveLostLayouts(): boolean {
    return this.#voter.mayHaveLostLayouts;
  }

  /** The store has lost batches, and votes may have been among them. */
  forget(): void {
    this.#voter.forget();
  }

  layoutStored({ version }: Layout): void {
    this.#voter.layoutStored(version);
  }

  /** This node goes by a later layout. */
  layoutChanged(): void {
    this.#voter.layoutChanged();
    const [wanted] = this.#queue;
    if (wanted !== undefined) this.#noteFate(wanted);
    const adopting = this.#adopting;
    if (adopting === undefined) return;
    if (this.#environment.view.layout.version < adopting.layout.version) return this.#adopt();
    this.#adopting = undefined;
    adopting.adopted();
  }

  /**
   * Whether the layout in a message can be read, if there is one. Otherwise the link is ended: who takes a vote for other bytes would
   * have to finish that ballot one day, and could not.
   */
  isReadable(from: number, { layout }: VoteReply | VoteRequest): boolean {
    // An answer that comes too late tells how long the next one may take.
    this.#voter.noteLength(layout);
    const fault = layout.length === 0 ? undefined : faultOf(() => layout);
    if (fault !== undefined)
      this.#environment.links.reset(from, `it sent a vote for what is no layout: ${fault}`);
    return fault === undefined;
  }

  receive(from: number, reply: VoteReply): void {
    const { calls, liveness, self } = this.#environment;
    this.#lateAnswers.noteAnswer(reply.id);
    for (const [member, incarnation] of reply.incarnations ?? [])
      if (member !== self.number) liveness.learn(member, incarnation);
    calls.reply(from, reply);
  }

  /** A proposer has to hear of restarts before it counts a promise. Views tell of them, too, but may be lost. */
  serve(from: number, request: VoteRequest): void {
    const { links, liveness } = this.#environment;
    const generation = links.generationOf(from);
    this.#voter.take(request, (answer) => {
      const isTold = answer.isGranted && liveness.featuresOf(from) >= FEATURES.voteIncarnations;
      const told = isTold ? { incarnations: knownIncarnations(this.#environment) } : {};
      links.answer(from, generation, { type: "vote-reply", id: request.id, ...answer, ...told });
    });
  }

  /** How many times as long as usual a ballot waits for answers, and the next one waits after it. */
  get #patience(): number {
    return Math.max(this.#voter.slowness, this.#lateAnswers.factor);
  }

  #next(): void {
    if (this.#isBusy) return;
    this.#queue.sort((one, other) => Number(isRemoval(other)) - Number(isRemoval(one)));
    const wanted = this.#queue[0];
    if (wanted === undefined) return;
    this.#isBusy = true;
    this.#notAgreed.clear();
    const end = (outcome: Outcome): void => {
      if (this.#queue[0] !== wanted) return;
      this.#isBusy = false;
      this.#queue.shift();
      wanted.done(outcome);
      this.#next();
    };
    this.#try(wanted, 1, end);
  }

  /** Only the layout of its own version shows what became of a change that members were asked to vote for. */
  #noteFate(wanted: Wanted): void {
    const { layout } = this.#environment.view;
    if (wanted.voted?.layout.version !== layout.version) return;
    if (this.#isPresent(wanted.voted.layout)) wanted.made = layout;
    // Another change has taken this version, so this one was not made. Other addresses alone do not tell that.
    else if (layoutDifferences(layout, wanted.voted.layout).length > 0) wanted.voted = undefined;
  }

  #try(wanted: Wanted, attempt: number, end: (outcome: Outcome) => void): void {
    const { clock, timers, view } = this.#environment;
    this.#noteFate(wanted);
    if (wanted.made !== undefined) return end({ kind: "adopted", layout: wanted.made });
    const { voted } = wanted;
    // This node has missed that version, which may have had the change. A second one would undo or apply what was planned since.
    // Only a removal is safe to repeat.
    if (voted !== undefined && voted.layout.version <= view.layout.version && !isRemoval(wanted))
      return end(MAYBE_PASSED);
    const isOpen = voted !== undefined && this.#voter.isNext(voted.layout.version);
    const abstainedMs = clock.monotonicMs() - (wanted.abstainedSinceMs ?? Number.POSITIVE_INFINITY);
    const proposal = isOpen
      ? voted
      : wanted.propose(view.layout, abstainedMs >= STUCK_MS * this.#voter.slowness);
    const isLate = clock.monotonicMs() >= wanted.askedAtMs + GIVE_UP_MS * this.#voter.slowness;
    if (voted !== undefined && (isLate || proposal.kind === "failed")) return end(MAYBE_FINISHED);
    if (proposal.kind === "failed") return end(proposal);
    if (proposal.kind === "later") {
      if (isLate) return end(proposal.why);
      timers.after(RETRY_MS, () => this.#try(wanted, attempt, end));
      return;
    }
    if (isLate) return end(this.#tooFew(proposal));
    // A layout that others cannot read would cut all links, so nobody gets to vote for one.
    const fault = faultOf(() => encodeLayout(proposal.layout));
    if (fault !== undefined) return end(failure("LAYOUT_REFUSED", `${fault}; nothing was done`));
    this.#voter.noteLength(encodeLayout(proposal.layout));
    // Members that ask at the same time would outbid each other for ever if they waited equally long.
    const pauseMs = RETRY_MS * attempt * this.#patience + this.#voter.staggerMs;
    const tryAgain = (afterMs: number): void =>
      void timers.after(afterMs, () => this.#try(wanted, attempt + 1, end));
    const isNear = this.#voter.isNear(proposal.layout.version);
    // Those who have voted to give members up abstain from this change. While such changes keep them busy, nobody else finishes that ballot.
    if (this.#voter.hasGivenUp && isNear)
      return this.#hold(
        this.#finishing(this.#voter.givingUp),
        () => undefined,
        () => tryAgain(pauseMs),
      );
    const asked = (): void => {
      wanted.voted = proposal;
    };
    this.#hold(proposal, asked, (won) => {
      if (won?.isOurs === true) return end({ kind: "adopted", layout: won.layout });
      // Another change has taken this version, so this one was not made.
      if (won !== undefined) wanted.voted = undefined;
      if (won === undefined && this.#hasAbstention) wanted.abstainedSinceMs ??= clock.monotonicMs();
      else if (won !== undefined || isNear) wanted.abstainedSinceMs = undefined;
      if (won !== undefined) return tryAgain(0);
      if (wanted.rank === "leftover" && !this.#voter.hasVotedOn(proposal.layout.version))
        return end(OVERTAKEN);
      if (wanted.rank === "leftover" && this.#queue.length > 1) return end(this.#tooFew(proposal));
      if (isRemoval(wanted) || wanted.voted !== undefined || !this.#queue.some(isRemoval))
        return tryAgain(pauseMs);
      // Nobody has voted for this change, so it can wait for the removal.
      this.#isBusy = false;
      this.#next();
    });
  }

  /**
   * Holds one ballot. Calls back with the layout that won, once this node goes by it, or with undefined.
   *
   * @param asked called when members are asked to vote for this layout, and not for one that others have voted for
   */
  #hold(
    proposal: Proposal,
    asked: () => void,
    done: (won: { readonly layout: Layout; readonly isOurs: boolean } | undefined) => void,
  ): void {
    const { isLeftover = false, layout, voters } = proposal;
    const { version } = layout;
    const present = this.#environment.view.layout;
    const proposed = encodeLayout(layout);
    const ballot = this.#voter.nextBallot();
    this.#notAgreed.clear();
    this.#hasAbstention = false;
    this.#meeting.note(voters);
    const findsRemoval = (promises: readonly Answer[]): boolean => {
      const found = latestOf(promises).layout;
      if (!this.#voter.isNear(version)) return false;
      if (found.length === 0 || found.equals(proposed)) return isLeftover && removesMembers(present, layout);
      return removesMembers(present, decodeLayout(found));
    };
    const isUnchosen = (promises: readonly Answer[]): boolean => provesUnchosen(promises, present);
    const isEnough = (promises: readonly Answer[]): boolean =>
      !findsRemoval(promises) || isUnchosen(promises);
    const promised = (promises: readonly Answer[] | undefined): void => {
      if (promises === undefined) return done(undefined);
      const isRemovalFound = findsRemoval(promises);
      const isDropped = isRemovalFound && isUnchosen(promises);
      if (isDropped && isLeftover) {
        this.#voter.withdraw(version, ballot);
        return done(undefined);
      }
      if (isRemovalFound && !isDropped && this.#meeting.isUnderWay) return done(undefined);
      const last = latestOf(promises);
      // An earlier attempt of this change may have left votes behind.
      const isOurs = isDropped || last.layout.length === 0 || last.layout.equals(proposed);
      const bytes = isOurs ? proposed : last.layout;
      if (isOurs) asked();
      const chosen = isOurs ? layout : decodeLayout(bytes);
      // A join that this ballot has found still needs a second host, unless it stands in the way of a removal.
      const voted = removesMembers(present, layout) ? proposal : { ...proposal, layout: chosen };
      this.#ask(voted, { version, ballot, layout: bytes }, (votes) => {
        if (votes === undefined) return done(undefined);
        if (this.#isExpelledBy(chosen)) return done(undefined);
        // Others may have made this change and the next ones meanwhile.
        if (this.#environment.view.layout.version >= version) return done({ layout: chosen, isOurs });
        this.#adopting = { layout: chosen, adopted: () => done({ layout: chosen, isOurs }) };
        this.#adopt();
      });
    };
    this.#ask(proposal, { version, ballot, layout: NOTHING }, promised, isEnough);
  }

  /**
   * A member never stores a layout that leaves it out. It would empty its partitions before it has saved what only it has, and after a crash it
   * could not start to hear of its removal. The others finish the ballot, and tell it that it was removed.
   */
  #isExpelledBy({ members }: Layout): boolean {
    return members.every(({ number }) => number !== this.#environment.self.number);
  }

  #adopt(): void {
    const adopting = this.#adopting;
    if (adopting !== undefined) this.#environment.adoptLayout(adopting.layout, () => undefined);
  }

  /**
   * Calls back with the answers of those who granted the ballot, or with undefined if they are too few. Beside an emptied member, the answers
   * include what is left of forgotten votes.
   *
   * @param isEnough whether the answers of a majority will do. Otherwise the others are waited for, as long as there is time.
   */
  #ask(
    proposal: Proposal,
    question: Pick<VoteRequest, "version" | "ballot" | "layout">,
    done: (granted: readonly Answer[] | undefined) => void,
    isEnough: (granted: readonly Answer[]) => boolean = () => true,
  ): void {
    const { calls, liveness, self, timers, view } = this.#environment;
    const present = this.#voter.isNear(question.version) ? view.layout : undefined;
    const { emptied, voters } = proposal;
    const isQuorum = (members: readonly number[]): boolean =>
      winsBallot(members, voters, present) && !lacksOtherHost(members, proposal, view);
    const agreed: number[] = [];
    const granted: Answer[] = [];
    const asked: number[] = [];
    const open = new Set(voters.filter((member) => member !== emptied));
    // Beside an emptied member, a ballot is also won if every other voter grants it or has forgotten its votes.
    let mayBeUnanimous = emptied !== undefined;
    const leftoverVotes: Answer[] = [];
    // A member that has restarted since its promise may have lost it, and recalled its votes from others who had not promised yet.
    // One of those is needed here, too, and its answer tells of the new incarnation.
    const promisedIn = new Map<number, number>();
    const mayLackPromise = (): boolean =>
      [...promisedIn].some(([member, incarnation]) => incarnation < liveness.incarnationOf(member));
    let isOver = false;
    const end = (isWon: boolean): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      for (const id of asked) calls.cancel(id);
      done(isWon && !mayLackPromise() ? [...granted, ...leftoverVotes] : undefined);
    };
    const timer = timers.after(ANSWER_MS * this.#patience, () => {
      for (const member of open) this.#notAgreed.add(member);
      this.#lateAnswers.giveUp(asked);
      end(isQuorum(agreed));
    });
    const answered = (member: number, reply: Answer | undefined): void => {
      open.delete(member);
      if (reply !== undefined) this.#voter.noteBallot(reply.ballot);
      if (reply?.isGranted === true) {
        granted.push(reply);
        agreed.push(member);
        if (question.layout.length === 0) promisedIn.set(member, liveness.incarnationOf(member));
      } else if (reply !== undefined) this.#notAgreed.add(member);
      // Other refusals tell of a higher ballot, or of another layout.
      if (
        reply?.isGranted === false &&
        reply.ballot < question.ballot &&
        reply.version === view.layout.version
      )
        this.#hasAbstention = true;
      if (
        reply !== undefined &&
        hasForgotten(reply, question.version - 1) &&
        reply.ballot <= question.ballot
      ) {
        if (mayBeUnanimous && reply.layout.length > 0) leftoverVotes.push(reply);
      } else if (reply?.isGranted !== true) mayBeUnanimous = false;
      const isAllHeard = mayBeUnanimous && open.size === 0;
      // All voters have forgotten their votes and have told what is left, so this member can vote in the next ballot.
      if (isAllHeard && granted.length === 0) this.#voter.recalled(question, leftoverVotes);
      if (isQuorum(agreed)) {
        if (open.size === 0 || isEnough(granted)) end(true);
      } else if (isAllHeard) end(granted.length > 0);
      else if (!mayBeUnanimous && !isQuorum([...agreed, ...open])) end(false);
    };
    for (const member of [...open]) {
      if (isOver) return;
      const heard = (reply: Answer | undefined): void => answered(member, reply);
      if (member === self.number) this.#voter.take(question, heard);
      else
        asked.push(
          calls.call(member, "vote-reply", (id) => ({ type: "vote-request", id, ...question }), heard),
        );
    }
  }

  /** Whether this node goes by the layout, with the addresses of its own configuration. */
  #isPresent(layout: Layout): boolean {
    const { configured, view } = this.#environment;
    return encodeLayout(withListedAddresses(layout, configured)).equals(encodeLayout(view.layout));
  }

  /** The proposer of a layout that this member has voted for may be gone. */
  #finishLeftBehind(): void {
    const vote = this.#isBusy ? undefined : this.#voter.takeLeftBehind();
    if (vote === undefined) return;
    const propose: Propose = (present) =>
      present.version >= vote.version ? OVERTAKEN : this.#finishing(vote);
    this.change(propose, () => undefined, "leftover");
  }

  /** What finishes the ballot of a vote of this member. Those who were given up have no vote in it. */
  #finishing({ layout, version }: VoteRecord): Proposal {
    const present = this.#environment.view.layout;
    const left = decodeLayout(layout);
    const { members } = version === present.version + 1 ? present : left;
    return { kind: "next", layout: left, voters: members.map(({ number }) => number), isLeftover: true };
  }

  #tooFew(proposal: Proposal): Failure {
    const { voters } = proposal;
    const { liveness, self, view } = this.#environment;
    const silent = voters.filter(
      (member) =>
        member !== self.number &&
        (!liveness.isAlive(member) || liveness.featuresOf(member) < FEATURES.layouts),
    );
    const notAgreed = voters.filter((member) => this.#notAgreed.has(member) && !silent.includes(member));
    const namesOf = (members: readonly number[]): string =>
      members.flatMap((member) => view.memberByNumber(member)?.nodeId ?? []).join(", ");
    const heard = voters.filter((member) => !silent.includes(member));
    if (2 * heard.length > voters.length && lacksOtherHost(heard, proposal, view))
      return failure(
        "LAYOUT_REFUSED",
        `this change of the layout needs the vote of a second host, and these are not heard: ${namesOf(silent)}. Nothing was changed: start one of them, or remove them with \`atoll admin remove-member\``,
        { not_heard: namesOf(silent), not_agreed: namesOf(notAgreed) },
      );
    const reasons = [
      ...(silent.length === 0 ? [] : [`; not heard, or of an earlier version: ${namesOf(silent)}`]),
      ...(notAgreed.length === 0 ? [] : [`; heard, and did not vote for it: ${namesOf(notAgreed)}`]),
    ];
    // The silent ones may be the cause even if they are few: a member that has lost its votes abstains for as long as they are away.
    const wayOut = silent.length > 0 ? WAY_OUT_OF_SILENCE : "";
    return failure(
      "LAYOUT_REFUSED",
      `no majority of the members has agreed to the next layout in time${reasons.join("")}. Nothing was changed, as far as this node knows: look at the layout, and try again${wayOut}`,
      { not_heard: namesOf(silent), not_agreed: namesOf(notAgreed) },
    );
  }
}

/**
 * Whether these voters win a ballot. A majority of the voters may be only half of the members, if the one that the ballot is about is left
 * out. The first member must then be among them, so that the other half cannot win, too.
 *
 * @param present undefined if members are given up, because those do not count
 */
function winsBallot(
  agreed: readonly number[],
  voters: readonly number[],
  present: Layout | undefined,
): boolean {
  if (2 * agreed.length <= voters.length) return false;
  if (present === undefined || 2 * agreed.length > present.members.length) return true;
  const first = present.members[0]?.number ?? 0;
  return agreed.includes(first) || !voters.includes(first);
}

/**
 * Whether only the cores of one host agree to a change that needs a second host. The cores lose their disk together, and only another member
 * can tell them afterwards what they have voted for. The first change needs one, because they begin again with the layout of their member list.
 * A join needs one, because the new node would keep the layout, and the other members would not know that node.
 *
 * A removal needs none, because an operator has to be able to remove dead hosts. A ballot does not wait for the host of a member that asks to
 * come back. After the first change, it does not wait for a host without data either, because the cores of a new host join one after the other.
 */
function lacksOtherHost(
  agreed: readonly number[],
  { emptied, layout, voters }: Proposal,
  view: LayoutView,
): boolean {
  const isFirst = view.layout.version === 1;
  const takesNodeIn = layout.members.some(({ number }) => view.memberByNumber(number) === undefined);
  if (!(isFirst || takesNodeIn) || removesMembers(view.layout, layout)) return false;
  const agreeing = new Set(agreed.map((member) => view.machineOf(member)));
  const canVote = ({ number }: Member): boolean => number !== emptied && voters.includes(number);
  const holdsData = ({ number }: Member): boolean => view.partitionsOf(number).length > 0;
  const counts = (cores: readonly Member[]): boolean =>
    isFirst || agreeing.has(cores) || cores.some(holdsData);
  return (
    agreeing.size === 1 && view.machines.filter((cores) => cores.every(canVote) && counts(cores)).length > 1
  );
}

/** The promise that tells of the latest vote. */
function latestOf(promises: readonly Answer[]): Answer {
  return promises.reduce((latest, reply) => (reply.ballot > latest.ballot ? reply : latest));
}

function isRemoval({ rank }: Wanted): boolean {
  return rank === "removal";
}

/** Why others could not read this layout. Undefined if they can. */
function faultOf(encoded: () => Buffer): string | undefined {
  try {
    decodeLayout(encoded());
    return undefined;
  } catch (error) {
    if (error instanceof LayoutError) return error.message;
    throw error;
  }
}

const WAY_OUT_OF_SILENCE =
  ". If that does not help, start or upgrade the members that are not heard, or mend the network if they run. Only if they are lost for good, name them in `atoll admin remove-member NODE… --lost`";
const OVERTAKEN = failure("LAYOUT_REFUSED", "the layout has changed meanwhile; nothing was done");
const MAYBE_CHANGED = failure(
  "MAYBE_APPLIED",
  "this node stopped while the members voted; the layout may or may not have been changed, and those who voted may still change it, even much later: look at it at another node. If it is the old one, try again there, or make any other change of the layout, which finishes this one or takes its place",
);
const MAYBE_FINISHED = failure(
  "MAYBE_APPLIED",
  "some members were asked to vote for the change, and too few have answered in time; those who voted for it may still make it, even much later when they are back: look at the layout in some seconds. If it is the old one, try again, or make any other change of the layout, which finishes this one or takes its place",
);
const MAYBE_PASSED = failure(
  "MAYBE_APPLIED",
  "the layout has moved on while the members voted, and they may or may not have made this change: look at the layout before you try again",
);
const TOO_MANY = failure(
  "OVERLOADED",
  "too many changes of the layout wait at this node; nothing was done, try again in some seconds",
);
const STOPPED = failure("NOT_READY", "this node has stopped; nothing was done, so ask another node");
