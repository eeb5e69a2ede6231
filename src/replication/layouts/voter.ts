/**
 * A member's part in the ballots on layouts: what it has promised and voted for. A vote is durable before anybody hears of it. A member
 * that may have forgotten its votes abstains until the others have told it what became of them.
 */
import { openRecord, sealRecord, type VoteReply, type VoteRequest } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import { metaKey, type StoreKey } from "../../storage/index.js";
import { decodeLayout, EPOCH_NUMBERS, EPOCH_VERSIONS, encodeLayout } from "../../topology/index.js";
import type { Environment } from "../environment.js";
import type { LateAnswers } from "./late-answers.js";
import { recallVotes } from "./recalled-votes.js";

/**
 * The vote for the next version, the one for the version by which members are given up, and an abstention while votes for later versions may
 * be forgotten. Earlier builds pass over the third.
 */
export const VOTE_KEYS = [metaKey("vote"), metaKey("vote/given-up"), metaKey("vote/later")] as const;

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

export type Answer = Omit<VoteReply, "type" | "id">;

/** Ballots of different members are never the same: the member number is in the lowest bits. */
const ROUND = 2 ** 16;
export const ANSWER_MS = 1_000;
const RECALL_MS = 100;
/** After so long without the layout, a member that has voted finishes the ballot. */
const LEFT_BEHIND_MS = 3_000;
/** Within this time after a vote, its layout has come if a majority can still choose it. */
const SETTLED_MS = LEFT_BEHIND_MS + 2 * ANSWER_MS;
/**
 * All durations of ballots are for layouts that are shorter than this. With each time that a layout has so many bytes, they grow by as much
 * again: it goes to several members at once, perhaps over one slow line.
 */
const SLOW_BYTES = 2 ** 20;
export const NOTHING = Buffer.alloc(0);
const ABSTAINS = Number.MAX_SAFE_INTEGER;
const NO_VOTE: VoteRecord = { version: 0, promised: 0, ballot: 0, layout: NOTHING };

export function sealVote(key: StoreKey, { ballot, layout, promised, version }: VoteRecord): Buffer {
  return sealRecord(key, (writer) => {
    writer.varint(version);
    writer.varint(promised);
    writer.varint(ballot);
    writer.bytes(layout);
  });
}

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

function epochOf(version: number): number {
  return Math.floor(version / EPOCH_VERSIONS);
}

export class Voter {
  readonly #environment: Environment;
  readonly #lateAnswers: LateAnswers;
  #vote = NO_VOTE;
  /**
   * For the version by which members are given up. It is kept apart, because it has no say in what becomes of the next version as long
   * as it is a promise only.
   */
  #givingUp = NO_VOTE;
  /** This member votes for no next layout before it knows what it may have voted for. */
  #hasForgotten = false;
  /**
   * The recall has found a vote for the next version. That one may have been chosen long ago, and this member may have voted for later ones, too,
   * beside members that it does not know yet. So it recalls its votes again under each later layout, until it finds none.
   */
  #mayHaveVotedLater = false;
  /** The layout that is being stored begins an epoch of whose ballot this member has no record. */
  #hasMissedEpoch = false;
  #votedAtMs = 0;
  /** When this member last voted for a next version. A vote from before its start counts as cast then. */
  #votedForNextAtMs: number;
  /** The factor of `LateAnswers` at the last vote. It is kept, because `SETTLED_MS` must stay above `LEFT_BEHIND_MS` for that vote. */
  #voteFactor = 1;
  /** The highest ballot that was heard of. */
  #latestBallot = 0;
  /** The length of the longest layout that was voted on since the last change. */
  #longestBytes = 0;
  #isRecalling = false;
  #soon: Timer | undefined;

  constructor(environment: Environment, stored: readonly VoteRecord[], lateAnswers: LateAnswers) {
    this.#environment = environment;
    this.#lateAnswers = lateAnswers;
    this.#votedForNextAtMs = environment.clock.monotonicMs();
    for (const vote of stored) {
      if (isAbstention(vote)) {
        this.#hasForgotten = true;
        continue;
      }
      // Earlier versions kept both in one record.
      if (this.isNear(vote.version)) this.#vote = vote;
      else this.#givingUp = vote;
      this.noteBallot(vote.promised);
      this.noteLength(vote.layout);
    }
  }

  get hasForgotten(): boolean {
    return this.#hasForgotten;
  }

  /** Whether this member has lost data, and cannot rule out yet that it once had a later layout. */
  get mayHaveLostLayouts(): boolean {
    // A vote that was withdrawn has made no layout.
    return this.#hasForgotten || (this.#mayHaveVotedLater && this.#vote.layout.length > 0);
  }

  get givingUp(): VoteRecord {
    return this.#givingUp;
  }

  close(): void {
    this.#soon?.cancel();
  }

  /** The store has lost batches, and votes may have been among them. */
  forget(): void {
    const { commit, view } = this.#environment;
    this.#hasForgotten = true;
    commit.putFlushed(VOTE_KEYS[0], sealVote(VOTE_KEYS[0], abstention(view.layout.version + 1)));
    this.recallSoon();
  }

  /**
   * A later layout is in the batch of this turn. A member that has missed the ballot on a new epoch may have lost its votes, and recalled them
   * from those who were given up. So it abstains, also after a crash that follows this batch.
   */
  layoutStored(version: number): void {
    if (epochOf(version) <= epochOf(Math.max(this.#environment.view.layout.version, this.#givingUp.version)))
      return;
    this.#hasMissedEpoch = true;
    this.#environment.commit.putFlushed(VOTE_KEYS[2], sealVote(VOTE_KEYS[2], abstention(version + 1)));
  }

  /** This node goes by a later layout. */
  layoutChanged(): void {
    this.#longestBytes = 0;
    if (this.#mayHaveVotedLater || this.#hasMissedEpoch) this.forget();
    this.#hasMissedEpoch = false;
  }

  noteBallot(ballot: number): void {
    this.#latestBallot = Math.max(this.#latestBallot, ballot);
  }

  /** Returns a vote whose layout is overdue. It is not returned again until as much time has passed once more. */
  takeLeftBehind(): VoteRecord | undefined {
    const { clock, view } = this.#environment;
    const vote = this.hasGivenUp ? this.#givingUp : this.#vote;
    if (vote.layout.length === 0 || vote.version <= view.layout.version) return undefined;
    if (clock.monotonicMs() - this.#votedAtMs < LEFT_BEHIND_MS * this.#voteSlowness + this.staggerMs)
      return undefined;
    this.#votedAtMs = clock.monotonicMs();
    return vote;
  }

  /** Votes, or refuses to. Calls back once that is durable. */
  take(
    { ballot, layout, version }: Pick<VoteRequest, "version" | "ballot" | "layout">,
    done: (answer: Answer) => void,
  ): void {
    const { clock, commit, view } = this.#environment;
    const present = view.layout.version;
    const isNear = this.isNear(version);
    const last = isNear ? this.#vote : this.#givingUp;
    const known = last.version === version ? last : NO_VOTE;
    // Whoever has voted to give members up takes part in no change that these could have made.
    const mustAbstain = isNear ? this.hasGivenUp || this.#hasForgotten : this.#awaitsNext;
    if (!this.isNext(version) || mustAbstain || ballot < known.promised) {
      // Others that have forgotten theirs need what is left of its vote. To them, a promise without a vote must not look like one.
      const told = isNear && this.#hasForgotten ? known : { ballot: known.promised, layout: NOTHING };
      return done({ isGranted: false, version: present, ballot: told.ballot, layout: told.layout });
    }
    this.noteBallot(ballot);
    const isVote = layout.length > 0;
    const vote = isVote
      ? { version, promised: ballot, ballot, layout }
      : { version, promised: ballot, ballot: known.ballot, layout: known.layout };
    this.#keep(vote);
    if (isVote) [this.#votedAtMs, this.#voteFactor] = [clock.monotonicMs(), this.#lateAnswers.factor];
    if (isVote && isNear) this.#votedForNextAtMs = this.#votedAtMs;
    // Whoever has asked for this vote needs no earlier one, and a long layout would delay the answer.
    const told = isVote && known.layout.length >= SLOW_BYTES ? NOTHING : known.layout;
    const answer = { isGranted: true, version: present, ballot: known.ballot, layout: told };
    commit.whenDurable(() => done(answer));
  }

  hasVotedOn(version: number): boolean {
    const vote = this.isNear(version) ? this.#vote : this.#givingUp;
    return vote.version === version && vote.layout.length > 0;
  }

  /** No ballot on the next version before this one was won, or ever will be. This member takes back its vote, and keeps its promise. */
  withdraw(version: number, ballot: number): void {
    // The record that says that this member has forgotten its votes has to stay.
    if (!this.isNear(version) || this.#hasForgotten) return;
    if (this.#vote.version !== version || this.#vote.ballot >= ballot) return;
    this.#keep({ ...this.#vote, ballot: 0, layout: NOTHING });
  }

  #keep(vote: VoteRecord): void {
    const isNear = this.isNear(vote.version);
    if (isNear) this.#vote = vote;
    else this.#givingUp = vote;
    const key = VOTE_KEYS[isNear ? 0 : 1];
    const { commit } = this.#environment;
    commit.putFlushed(key, sealVote(key, vote));
  }

  noteLength({ length }: Buffer): void {
    this.#longestBytes = Math.max(this.#longestBytes, length);
  }

  /**
   * How many times as long as usual everything takes. Promises bring the layout that was voted for, so they are as slow as votes. All
   * durations grow alike, because otherwise members would outbid a proposer whose layout is still on its way to them.
   */
  get slowness(): number {
    const { length } = encodeLayout(this.#environment.view.layout);
    return 1 + Math.floor(Math.max(length, this.#longestBytes) / SLOW_BYTES);
  }

  /** A member whose own ballots were too slow leaves as much time to those of others. */
  get #voteSlowness(): number {
    return Math.max(this.slowness, this.#voteFactor);
  }

  nextBallot(): number {
    this.#latestBallot = (Math.floor(this.#latestBallot / ROUND) + 1) * ROUND + this.#environment.self.number;
    return this.#latestBallot;
  }

  /** Members wait for different times, so that they do not outbid each other for ever. Numbers that an epoch skips add nothing. */
  get staggerMs(): number {
    return this.#environment.self.number % EPOCH_NUMBERS;
  }

  /** In a small cluster, nothing can be changed without this member. Often the others are there a moment after its start. */
  recallSoon(): void {
    this.#soon?.cancel();
    if (!this.#hasForgotten) return;
    this.recall();
    this.#soon = this.#environment.timers.after(RECALL_MS, () => this.recallSoon());
  }

  /** Asks the others until enough of them have answered. */
  recall(): void {
    // Another ballot would only bring the same long answers once more.
    if (this.#isRecalling) return;
    this.#isRecalling = true;
    const version = this.#environment.view.layout.version + 1;
    const ballot = this.nextBallot();
    const patience = { lateAnswers: this.#lateAnswers, slowness: this.slowness };
    recallVotes(this.#environment, ballot, patience, ({ isEnough, replies }) => {
      this.#isRecalling = false;
      for (const reply of replies) this.noteBallot(reply.ballot);
      if (isEnough) this.recalled({ version, ballot }, replies);
    });
  }

  /** Enough members have answered a question for their votes. This member votes again. */
  recalled({ ballot, version }: Pick<VoteRequest, "ballot" | "version">, replies: readonly Answer[]): void {
    const { commit, view } = this.#environment;
    if (!this.#hasForgotten || this.#hasMissedEpoch || view.layout.version + 1 !== version) return;
    // What is left of forgotten votes counts, too: of its own, and of those of others.
    const known: Pick<Answer, "ballot" | "layout"> = this.#vote.version === version ? this.#vote : NO_VOTE;
    const last = replies
      .filter(({ layout }) => layout.length > 0)
      .reduce((latest, reply) => (reply.ballot > latest.ballot ? reply : latest), known);
    this.#hasForgotten = false;
    this.#vote = {
      version,
      promised: Math.max(ballot, last.ballot),
      ballot: last.ballot,
      layout: last.layout,
    };
    commit.putFlushed(VOTE_KEYS[0], sealVote(VOTE_KEYS[0], this.#vote));
    this.#mayHaveVotedLater = last.layout.length > 0 && !this.#isUnknownToAll(last.layout, replies);
    commit.put(
      VOTE_KEYS[2],
      this.#mayHaveVotedLater ? sealVote(VOTE_KEYS[2], abstention(version)) : undefined,
    );
  }

  /** Whether all other members of a next layout have answered under the present one. Then none of them has voted on a later version. */
  #isUnknownToAll(next: Buffer, replies: readonly Answer[]): boolean {
    const { view } = this.#environment;
    return (
      replies.filter(({ isGranted }) => isGranted).length === view.layout.members.length - 1 &&
      decodeLayout(next).members.every(({ number }) => view.memberByNumber(number) !== undefined)
    );
  }

  /** Members that go by this node's layout may vote on the version. */
  isNext(version: number): boolean {
    const present = this.#environment.view.layout.version;
    return version === present + 1 || version === present + EPOCH_VERSIONS;
  }

  /** The version is one that members make without giving others up. */
  isNear(version: number): boolean {
    return version < this.#environment.view.layout.version + EPOCH_VERSIONS;
  }

  /** This member has voted for a layout without others, and not only promised to. */
  get hasGivenUp(): boolean {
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
    return hasVoted && clock.monotonicMs() - this.#votedForNextAtMs < SETTLED_MS * this.#voteSlowness;
  }
}
