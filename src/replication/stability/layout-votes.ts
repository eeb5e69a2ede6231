/**
 * Makes sure that there is one layout of each version. A member that wants to change the layout has a majority of the members
 * vote for the next one. Each member votes durably, and for the layout of the latest ballot that it has heard of (Lamport,
 * "Paxos Made Simple", 2001). Whoever finds that others have voted for a layout already finishes that change first, and then
 * makes its own change out of the result.
 *
 * A proposer that dies leaves votes behind. After a moment, a member that has voted finishes the ballot by itself.
 */
import { FEATURES, openRecord, sealRecord, type VoteReply, type VoteRequest } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import { metaKey, type StoreKey } from "../../storage/index.js";
import {
  decodeLayout,
  EPOCH_NUMBERS,
  EPOCH_VERSIONS,
  encodeLayout,
  type Layout,
  LayoutError,
  layoutDifferences,
  withListedAddresses,
} from "../../topology/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { recallVotes } from "./recalled-votes.js";

/** The vote for the next version, and the one for the version by which members are given up. */
export const VOTE_KEYS = [metaKey("vote"), metaKey("vote/given-up")] as const;

/** What this member has promised, and voted for. */
export interface VoteRecord {
  /** Of the layout that is voted on. */
  readonly version: number;
  readonly promised: number;
  /** The ballot of the layout below. */
  readonly ballot: number;
  /** Empty if this member has not voted. */
  readonly layout: Buffer;
}

/** The next layout, and the members of whom a majority has to vote for it. */
interface Proposal {
  readonly kind: "next";
  readonly layout: Layout;
  readonly voters: readonly number[];
}

/** The change cannot be made now, and may be soon. If it cannot in time, this is why. */
interface Later {
  readonly kind: "later";
  readonly why: Failure;
}

/** Makes the change out of the present layout, or says why it cannot be made. */
export type Propose = (present: Layout) => Proposal | Later | Failure;

type Outcome = { readonly kind: "adopted"; readonly layout: Layout } | Failure;

/** Ballots of different members are never the same: the member number is in the lowest bits. */
const ROUND = 2 ** 16;
const ANSWER_MS = 1_000;
const GIVE_UP_MS = 8_000;
const RETRY_MS = 50;
const RECALL_MS = 100;
/** After so long without the layout, a member that has voted finishes the ballot. */
const LEFT_BEHIND_MS = 3_000;
/** Within this time after a vote, its layout has come if a majority can still choose it. */
const SETTLED_MS = LEFT_BEHIND_MS + 2 * ANSWER_MS;
/**
 * The durations above are for layouts that are shorter than this. With each time that a layout has so many bytes, they grow by as much
 * again: it goes to several members at once, perhaps over one slow line.
 */
const SLOW_BYTES = 2 ** 20;
const NOTHING = Buffer.alloc(0);
const ABSTAINS = Number.MAX_SAFE_INTEGER;
const NO_VOTE: VoteRecord = { version: 0, promised: 0, ballot: 0, layout: NOTHING };

/** Throws `RecordDamagedError`. */
export function openVote(key: StoreKey, record: Buffer): VoteRecord {
  return openRecord(key, record, (reader) => ({
    version: reader.varint(),
    promised: reader.varint(),
    ballot: reader.varint(),
    layout: Buffer.from(reader.bytes()),
  }));
}

/** The record of a member that may have forgotten its votes. */
export function abstention(version: number): VoteRecord {
  return { version, promised: ABSTAINS, ballot: 0, layout: NOTHING };
}

export function isAbstention({ promised }: VoteRecord): boolean {
  return promised === ABSTAINS;
}

interface Wanted {
  readonly propose: Propose;
  /**
   * What members were asked to vote for. Those who did may finish the ballot by themselves. So while its version is open, the change
   * is not made anew, and nobody is told that nothing was done.
   */
  voted: Proposal | undefined;
  readonly askedAtMs: number;
  readonly done: (outcome: Outcome) => void;
  /** Finishes what somebody else has left behind. It gives up after one attempt if an operator waits. */
  readonly yields: boolean;
}

export class LayoutVotes {
  readonly #environment: Environment;
  #vote = NO_VOTE;
  /**
   * For the version by which members are given up. It is kept apart, because it has no say in what becomes of the next version as long
   * as it is a promise only.
   */
  #givingUp = NO_VOTE;
  /** This member votes for no next layout before it knows what it may have voted for. */
  #hasForgotten = false;
  #votedAtMs = 0;
  /** When this member last voted for a next version. A vote from before its start counts as cast then. */
  #votedForNextAtMs: number;
  /** The highest ballot that was heard of. */
  #latestBallot = 0;
  /** The length of the longest layout that was voted on since the last change. */
  #longestBytes = 0;
  #isRecalling = false;
  /** Who has refused this member's latest ballot, or has not answered in time. */
  readonly #notAgreed = new Set<number>();
  /** One change after the other. */
  readonly #queue: Wanted[] = [];
  #isBusy = false;
  /** Called once this node goes by the layout of a ballot that it has won. */
  #adopting: { readonly layout: Layout; readonly adopted: () => void } | undefined;
  #timer: Timer | undefined;
  #soon: Timer | undefined;

  constructor(environment: Environment, stored: readonly VoteRecord[]) {
    this.#environment = environment;
    this.#votedForNextAtMs = environment.clock.monotonicMs();
    for (const vote of stored) {
      if (isAbstention(vote)) {
        this.#hasForgotten = true;
        continue;
      }
      // Earlier versions kept both in one record.
      if (this.#isNear(vote.version)) this.#vote = vote;
      else this.#givingUp = vote;
      this.#latestBallot = Math.max(this.#latestBallot, vote.promised);
      this.#noteLength(vote.layout);
    }
  }

  start(): void {
    const { timers } = this.#environment;
    this.#timer = timers.every(ANSWER_MS, () => {
      if (this.#hasForgotten) this.#recall();
      else this.#finishLeftBehind();
    });
    this.#recallSoon();
  }

  /** In a small cluster, nothing can be changed without this member. Often the others are there a moment after its start. */
  #recallSoon(): void {
    this.#soon?.cancel();
    if (!this.#hasForgotten) return;
    this.#recall();
    this.#soon = this.#environment.timers.after(RECALL_MS, () => this.#recallSoon());
  }

  /** Answers all changes that wait. Nothing else would, because the ballots end with the node. */
  close(): void {
    this.#timer?.cancel();
    this.#soon?.cancel();
    const [first, ...others] = this.#queue.splice(0);
    first?.done(MAYBE_CHANGED);
    for (const { done } of others) done(STOPPED);
  }

  /** Changes the layout. Calls back once this node goes by the new one, or with the reason why nothing was changed. */
  change(propose: Propose, done: (outcome: Outcome) => void, yields = false): void {
    const askedAtMs = this.#environment.clock.monotonicMs();
    this.#queue.push({ propose, voted: undefined, askedAtMs, done, yields });
    this.#next();
  }

  /** The store has lost batches, and votes may have been among them. */
  forget(): void {
    const { commit, view } = this.#environment;
    this.#hasForgotten = true;
    commit.put(VOTE_KEYS[0], sealVote(VOTE_KEYS[0], abstention(view.layout.version + 1)));
    this.#recallSoon();
  }

  /** This node goes by a later layout. */
  layoutChanged(): void {
    this.#longestBytes = 0;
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
    this.#noteLength(layout);
    const fault = layout.length === 0 ? undefined : faultOf(() => layout);
    if (fault !== undefined)
      this.#environment.links.reset(from, `it sent a vote for what is no layout: ${fault}`);
    return fault === undefined;
  }

  serve(from: number, request: VoteRequest): void {
    const { links } = this.#environment;
    const generation = links.generationOf(from);
    this.#take(request, (reply) =>
      links.answer(from, generation, { type: "vote-reply", id: request.id, ...reply }),
    );
  }

  #next(): void {
    const wanted = this.#queue[0];
    if (this.#isBusy || wanted === undefined) return;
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

  #try(wanted: Wanted, attempt: number, end: (outcome: Outcome) => void): void {
    const { clock, timers, view } = this.#environment;
    if (wanted.voted?.layout.version === view.layout.version) {
      // Whoever voted for it has finished the ballot.
      if (this.#isPresent(wanted.voted.layout)) return end({ kind: "adopted", layout: view.layout });
      // Another change has taken this version, so this one was not made. Other addresses alone do not tell that.
      if (layoutDifferences(view.layout, wanted.voted.layout).length > 0) wanted.voted = undefined;
    }
    const { voted } = wanted;
    const isOpen = voted !== undefined && this.#isNext(voted.layout.version);
    const proposal = isOpen ? voted : wanted.propose(view.layout);
    const isLate = clock.monotonicMs() >= wanted.askedAtMs + GIVE_UP_MS * this.#slowness;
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
    this.#noteLength(encodeLayout(proposal.layout));
    // Members that ask at the same time would outbid each other for ever if they waited equally long.
    const pauseMs = RETRY_MS * attempt * this.#slowness + this.#staggerMs;
    const tryAgain = (afterMs: number): void =>
      void timers.after(afterMs, () => this.#try(wanted, attempt + 1, end));
    // Those who have voted to give members up abstain from this change. While such changes keep them busy, nobody else finishes that ballot.
    if (this.#hasGivenUp && this.#isNear(proposal.layout.version))
      return this.#hold(
        this.#finishing(this.#givingUp),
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
      if (won === undefined && wanted.yields && this.#queue.length > 1) return end(this.#tooFew(proposal));
      tryAgain(won === undefined ? pauseMs : 0);
    });
  }

  /**
   * Holds one ballot. Calls back with the layout that won, once this node goes by it, or with undefined.
   *
   * @param asked called when members are asked to vote for this layout, and not for one that others have voted for
   */
  #hold(
    { layout, voters }: Proposal,
    asked: () => void,
    done: (won: { readonly layout: Layout; readonly isOurs: boolean } | undefined) => void,
  ): void {
    const { version } = layout;
    const ballot = this.#nextBallot();
    this.#notAgreed.clear();
    this.#ask(voters, { version, ballot, layout: NOTHING }, (promises) => {
      if (promises === undefined) return done(undefined);
      const last = promises.reduce((latest, reply) => (reply.ballot > latest.ballot ? reply : latest));
      const proposed = encodeLayout(layout);
      // An earlier attempt of this change may have left votes behind.
      const isOurs = last.layout.length === 0 || last.layout.equals(proposed);
      const bytes = isOurs ? proposed : last.layout;
      if (isOurs) asked();
      this.#ask(voters, { version, ballot, layout: bytes }, (votes) => {
        if (votes === undefined) return done(undefined);
        const chosen = isOurs ? layout : decodeLayout(bytes);
        if (this.#isExpelledBy(chosen)) return done(undefined);
        // Others may have made this change and the next ones meanwhile.
        if (this.#environment.view.layout.version >= version) return done({ layout: chosen, isOurs });
        this.#adopting = { layout: chosen, adopted: () => done({ layout: chosen, isOurs }) };
        this.#adopt();
      });
    });
  }

  /**
   * A layout that leaves out a member which still holds data is not for that member: it would empty its partitions before it has saved
   * what only it has. The others finish the ballot, and tell it that it was removed.
   */
  #isExpelledBy({ members }: Layout): boolean {
    const { self, view } = this.#environment;
    return members.every(({ number }) => number !== self.number) && view.partitionsOf(self.number).length > 0;
  }

  #adopt(): void {
    const adopting = this.#adopting;
    if (adopting !== undefined) this.#environment.adoptLayout(adopting.layout, () => undefined);
  }

  /** Calls back with the answers of a majority, or with undefined if there is none. */
  #ask(
    voters: readonly number[],
    question: Pick<VoteRequest, "version" | "ballot" | "layout">,
    done: (granted: readonly Answer[] | undefined) => void,
  ): void {
    const { calls, self, timers } = this.#environment;
    const needed = Math.floor(voters.length / 2) + 1;
    const granted: Answer[] = [];
    const asked: number[] = [];
    const open = new Set(voters);
    let isOver = false;
    const end = (isWon: boolean): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      for (const id of asked) calls.cancel(id);
      done(isWon ? granted : undefined);
    };
    const timer = timers.after(ANSWER_MS * this.#slowness, () => {
      for (const member of open) this.#notAgreed.add(member);
      end(false);
    });
    const answered = (member: number, reply: Answer | undefined): void => {
      open.delete(member);
      if (reply !== undefined) this.#latestBallot = Math.max(this.#latestBallot, reply.ballot);
      if (reply?.isGranted === true) granted.push(reply);
      else if (reply !== undefined) this.#notAgreed.add(member);
      if (granted.length >= needed) end(true);
      else if (granted.length + open.size < needed) end(false);
    };
    for (const member of voters) {
      if (isOver) return;
      const heard = (reply: Answer | undefined): void => answered(member, reply);
      if (member === self.number) this.#take(question, heard);
      else
        asked.push(
          calls.call(member, "vote-reply", (id) => ({ type: "vote-request", id, ...question }), heard),
        );
    }
  }

  /** Votes, or refuses to. Calls back once that is durable. */
  #take(
    { ballot, layout, version }: Pick<VoteRequest, "version" | "ballot" | "layout">,
    done: (answer: Answer) => void,
  ): void {
    const { clock, commit, view } = this.#environment;
    const present = view.layout.version;
    const isNear = this.#isNear(version);
    const last = isNear ? this.#vote : this.#givingUp;
    const known = last.version === version ? last : NO_VOTE;
    // Whoever has voted to give members up takes part in no change that these could have made.
    const mustAbstain = isNear ? this.#hasGivenUp || this.#hasForgotten : this.#awaitsNext;
    if (!this.#isNext(version) || mustAbstain || ballot < known.promised) {
      // To others that have forgotten theirs, a promise without a vote must not look like one.
      const told = isNear && this.#hasForgotten ? known.ballot : known.promised;
      return done({ isGranted: false, version: present, ballot: told, layout: NOTHING });
    }
    this.#latestBallot = Math.max(this.#latestBallot, ballot);
    const isVote = layout.length > 0;
    const vote = isVote
      ? { version, promised: ballot, ballot, layout }
      : { version, promised: ballot, ballot: known.ballot, layout: known.layout };
    if (isNear) this.#vote = vote;
    else this.#givingUp = vote;
    if (isVote) this.#votedAtMs = clock.monotonicMs();
    if (isVote && isNear) this.#votedForNextAtMs = this.#votedAtMs;
    const key = VOTE_KEYS[isNear ? 0 : 1];
    commit.put(key, sealVote(key, vote));
    // Whoever has asked for this vote needs no earlier one, and a long layout would delay the answer.
    const told = isVote && known.layout.length >= SLOW_BYTES ? NOTHING : known.layout;
    const answer = { isGranted: true, version: present, ballot: known.ballot, layout: told };
    commit.whenDurable(() => done(answer));
  }

  #noteLength({ length }: Buffer): void {
    this.#longestBytes = Math.max(this.#longestBytes, length);
  }

  /**
   * How many times as long as usual everything takes. Promises bring the layout that was voted for, so they are as slow as votes. All
   * durations grow alike, because otherwise members would outbid a proposer whose layout is still on its way to them.
   */
  get #slowness(): number {
    const { length } = encodeLayout(this.#environment.view.layout);
    return 1 + Math.floor(Math.max(length, this.#longestBytes) / SLOW_BYTES);
  }

  /** Members wait for different times, so that they do not outbid each other for ever. Numbers that an epoch skips add nothing. */
  get #staggerMs(): number {
    return this.#environment.self.number % EPOCH_NUMBERS;
  }

  #nextBallot(): number {
    this.#latestBallot = (Math.floor(this.#latestBallot / ROUND) + 1) * ROUND + this.#environment.self.number;
    return this.#latestBallot;
  }

  /** Asks the others until enough of them have answered. */
  #recall(): void {
    // Another ballot would only bring the same long answers once more.
    if (this.#isRecalling) return;
    this.#isRecalling = true;
    const { commit, view } = this.#environment;
    const version = view.layout.version + 1;
    const ballot = this.#nextBallot();
    recallVotes(this.#environment, ballot, this.#slowness, ({ isEnough, replies }) => {
      this.#isRecalling = false;
      for (const reply of replies) this.#latestBallot = Math.max(this.#latestBallot, reply.ballot);
      if (!isEnough || this.#environment.view.layout.version + 1 !== version) return;
      // What is left of its own votes counts, too.
      const known: Pick<Answer, "ballot" | "layout"> = this.#vote.version === version ? this.#vote : NO_VOTE;
      const last = replies
        .filter(({ isGranted }) => isGranted)
        .reduce((latest, reply) => (reply.ballot > latest.ballot ? reply : latest), known);
      this.#hasForgotten = false;
      this.#vote = { version, promised: ballot, ballot: last.ballot, layout: last.layout };
      commit.put(VOTE_KEYS[0], sealVote(VOTE_KEYS[0], this.#vote));
    });
  }

  /** Members that go by this node's layout may vote on the version. */
  #isNext(version: number): boolean {
    const present = this.#environment.view.layout.version;
    return version === present + 1 || version === present + EPOCH_VERSIONS;
  }

  /** The version is one that members make without giving others up. */
  #isNear(version: number): boolean {
    return version < this.#environment.view.layout.version + EPOCH_VERSIONS;
  }

  /** Whether this node goes by the layout, with the addresses of its own configuration. */
  #isPresent(layout: Layout): boolean {
    const { configured, view } = this.#environment;
    return encodeLayout(withListedAddresses(layout, configured)).equals(encodeLayout(view.layout));
  }

  /** This member has voted for a layout without others, and not only promised to. */
  get #hasGivenUp(): boolean {
    const { layout, version } = this.#givingUp;
    return layout.length > 0 && version === this.#environment.view.layout.version + EPOCH_VERSIONS;
  }

  /**
   * This member has just voted for the next version, which may be chosen. A layout without others that is made out of the present one
   * would undo it. The wait has an end, because the members that were to finish that ballot may be the lost ones.
   */
  get #awaitsNext(): boolean {
    const { clock, view } = this.#environment;
    const hasVoted = this.#vote.layout.length > 0 && this.#vote.version === view.layout.version + 1;
    return hasVoted && clock.monotonicMs() - this.#votedForNextAtMs < SETTLED_MS * this.#slowness;
  }

  /** The proposer of a layout that this member has voted for may be gone. */
  #finishLeftBehind(): void {
    const { clock, view } = this.#environment;
    const vote = this.#hasGivenUp ? this.#givingUp : this.#vote;
    const { layout, version } = vote;
    if (layout.length === 0 || version <= view.layout.version || this.#isBusy) return;
    if (clock.monotonicMs() - this.#votedAtMs < LEFT_BEHIND_MS * this.#slowness + this.#staggerMs) return;
    this.#votedAtMs = clock.monotonicMs();
    const propose: Propose = (present) => (present.version >= version ? OVERTAKEN : this.#finishing(vote));
    this.change(propose, () => undefined, true);
  }

  /** What finishes the ballot of a vote of this member. Those who were given up have no vote in it. */
  #finishing({ layout, version }: VoteRecord): Proposal {
    const present = this.#environment.view.layout;
    const left = decodeLayout(layout);
    const { members } = version === present.version + 1 ? present : left;
    return { kind: "next", layout: left, voters: members.map(({ number }) => number) };
  }

  #tooFew({ voters }: Proposal): Failure {
    const { liveness, self, view } = this.#environment;
    const silent = voters.filter(
      (member) =>
        member !== self.number &&
        (!liveness.isAlive(member) || liveness.featuresOf(member) < FEATURES.layouts),
    );
    const notAgreed = voters.filter((member) => this.#notAgreed.has(member) && !silent.includes(member));
    const namesOf = (members: readonly number[]): string =>
      members.flatMap((member) => view.memberByNumber(member)?.nodeId ?? []).join(", ");
    const reasons = [
      ...(silent.length === 0 ? [] : [`; not heard, or of an earlier version: ${namesOf(silent)}`]),
      ...(notAgreed.length === 0 ? [] : [`; heard, and did not vote for it: ${namesOf(notAgreed)}`]),
    ];
    // A member that has lost its votes asks the silent ones for them, too, and abstains for as long as they are away.
    const wayOut = silent.length > 0 && notAgreed.length > 0 ? LOST_FOR_GOOD : "";
    return failure(
      "LAYOUT_REFUSED",
      `no majority of the members has agreed to the next layout in time${reasons.join("")}. Nothing was changed, as far as this node knows: look at the layout, and try again${wayOut}`,
      { not_heard: namesOf(silent), not_agreed: namesOf(notAgreed) },
    );
  }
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

type Answer = Omit<VoteReply, "type" | "id">;

export function sealVote(key: StoreKey, { ballot, layout, promised, version }: VoteRecord): Buffer {
  return sealRecord(key, (writer) => {
    writer.varint(version);
    writer.varint(promised);
    writer.varint(ballot);
    writer.bytes(layout);
  });
}

const LOST_FOR_GOOD =
  ". If that does not help, and those who are not heard are lost for good, name them in `atoll admin remove-member NODE… --lost`";
const OVERTAKEN = failure("LAYOUT_REFUSED", "the layout has changed meanwhile; nothing was done");
const MAYBE_CHANGED = failure(
  "MAYBE_APPLIED",
  "this node stopped while the members voted; the layout may or may not have been changed: look at it at another node, and try again there if it is the old one",
);
const MAYBE_FINISHED = failure(
  "MAYBE_APPLIED",
  "some members were asked to vote for the change, and too few have answered in time; those who voted for it may still make it: look at the layout in some seconds, and try again if it is the old one",
);
const STOPPED = failure("NOT_READY", "this node has stopped; nothing was done, so ask another node");
