/**
 * Keeps this node's list of users, rights, tokens and settings of buckets, and spreads every change of it to all members. Peers tell each
 * other the fingerprints of their lists. A peer that has another list gets ours, and merges the two. A node goes on telling until
 * the peer says that it has the same, so no message has to arrive, and a member that was away gets the list when it returns.
 */
import { type AccessChange, AccessList, type BucketSettings } from "../../access/index.js";
import { type AccessMessage, CodecError, FEATURES, openRecord, sealRecord } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import { metaKey } from "../../storage/index.js";
import type { Member } from "../../topology/index.js";
import type { Environment } from "../environment.js";
import { badRequest, failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { StartWait } from "../operations/start-wait.js";
import { type FeatureLevel, LEVEL_UNTOLD } from "./feature-level.js";
import { PacedQueue } from "./paced-queue.js";
import { SPREAD_MS, Spreading } from "./spreading.js";

/** How often a peer is told that does not have the same list, as far as this node knows. */
const TELL_MS = 1_000;
/**
 * A node that starts with users waits so long for its peers before it goes by that list. Peers dial every two seconds. A node that is cut
 * off has to serve, so it cannot wait for ever.
 */
const OLD_USERS_WAIT_MS = 5_000;
/** Writes wait for the settings of buckets no longer than for clocks. */
const OLD_SETTINGS_WAIT_MS = 3_000;
/**
 * A peer confirms this node's list only if it was heard within this time. An administrator's change returns after `SPREAD_MS`, which is
 * before the failure detector notices a cut. The margin allows for messages that were still under way.
 */
const CONFIRMS_FOR_MS = SPREAD_MS - 500;
/** A list counts as under way for one round of telling for each so many bytes. Copies of a long one would fill a slow link. */
const BYTES_PER_ROUND = 128 * 1024;
const NOTHING = Buffer.alloc(0);

export const ACCESS_KEY = metaKey("access");

/** Throws `RecordDamagedError`. */
export function openAccess(record: Buffer): AccessList {
  return openRecord(ACCESS_KEY, record, (reader) => new AccessList(reader.bytes()));
}

export type AccessOutcome =
  | {
      readonly kind: "changed";
      /** The ids of members that do not know of the change yet, because they cannot be reached. */
      readonly lacking: readonly string[];
    }
  | Failure;

export class AccessGossip {
  readonly #environment: Environment;
  readonly #list: AccessList;
  readonly #isRejoining: boolean;
  readonly #featureLevel: Pick<FeatureLevel, "askFor" | "level" | "refusalOf">;
  /** The fingerprint of each peer's list, as of its last message on the present link. */
  readonly #theirs = new Map<number, bigint>();
  /** The list that each peer was sent last on the present link, and until when, on the monotonic clock, it counts as under way. */
  readonly #sent = new Map<number, { readonly fingerprint: bigint; readonly untilMs: number }>();
  readonly #spreading: Spreading<AccessOutcome>;
  /** Once it is, later changes do not make this node forget it. */
  #isKnown = false;
  /** Until then, on the monotonic clock, the users from the disk count only if peers confirm them. Undefined if the disk had none. */
  readonly #waitsUntilMs: number | undefined;
  /** The same for the settings of buckets. Undefined once they are confirmed, or the time is over. */
  #settingsWaitUntilMs: number | undefined;
  readonly #startWait: StartWait;
  readonly #changes: PacedQueue;
  #timer: Timer | undefined;
  #isClosed = false;
  /** The number of the batch that has the last change of the list. */
  #lastBatch = 0;

  /** @param isRejoining see `ReplicationSettings` */
  constructor(
    environment: Environment,
    list: AccessList,
    featureLevel: Pick<FeatureLevel, "askFor" | "level" | "refusalOf">,
    isRejoining = false,
  ) {
    this.#isRejoining = isRejoining;
    this.#environment = environment;
    this.#startWait = new StartWait(environment);
    this.#changes = new PacedQueue(environment);
    this.#list = list;
    this.#featureLevel = featureLevel;
    if (list.hasUsers) this.#waitsUntilMs = environment.clock.monotonicMs() + OLD_USERS_WAIT_MS;
    this.#settingsWaitUntilMs = environment.clock.monotonicMs() + OLD_SETTINGS_WAIT_MS;
    this.#spreading = new Spreading<AccessOutcome>(environment, {
      isKnown: () =>
        !this.#peers().some((peer) => environment.liveness.isAlive(peer) && !this.#hasOurs(peer)),
      outcome: () => ({ kind: "changed", lacking: this.#lacking }),
    });
  }

  /** Undefined while this node has old users, or knows none and has not heard from other members that there are none. */
  get list(): AccessList | undefined {
    this.#noteIfKnown();
    return this.#isKnown ? this.#list : undefined;
  }

  /** The node applies these settings also while `list` is undefined. */
  bucketSettings(): ReadonlyMap<string, BucketSettings> {
    return this.#list.bucketSettings();
  }

  /**
   * The node has just started, and the settings of a bucket may have changed while it was away. A write by an old time to live would be lost.
   * A node without any settings waits only if a peer has another list. Beside a member of a release without users, no operator can have set any.
   */
  get hasOldSettings(): boolean {
    const untilMs = this.#settingsWaitUntilMs;
    if (untilMs === undefined) return false;
    const { buckets, clock } = this.#environment;
    const isBesideOlder = this.#others().some(({ number }) => this.#isOlder(number));
    if (this.#isShared() || isBesideOlder || clock.monotonicMs() >= untilMs) {
      this.#settingsWaitUntilMs = undefined;
      return false;
    }
    return buckets.areSet || [...this.#theirs.keys()].some((peer) => !this.#hasOurs(peer));
  }

  /** This cannot wait until somebody asks for the list, because what peers have said is forgotten with their links. */
  #noteIfKnown(): void {
    const { clock, view } = this.#environment;
    // The first layout lacks the members that have joined, and those have the list. The wait for them has not begun.
    if (this.#isRejoining && view.layout.version === 1) {
      this.#settingsWaitUntilMs = clock.monotonicMs() + OLD_SETTINGS_WAIT_MS;
      return;
    }
    this.#isKnown ||=
      this.#waitsUntilMs === undefined
        ? this.#list.hasUsers || this.#isConfirmedEmpty()
        : this.#isShared() || this.#givesUpWaiting(this.#waitsUntilMs);
  }

  /** The node has started with users, and waits to hear whether some were removed, or lost a right, while it was away. */
  get hasOldUsers(): boolean {
    return this.#waitsUntilMs !== undefined && this.list === undefined;
  }

  /** Others may know users, passwords or tokens that this node does not, as when it is cut off from them. */
  get mayLackUsers(): boolean {
    return this.#confirming().length * 2 < this.#witnesses().length;
  }

  /**
   * Whether this node is on the smaller side of a cut, so that others may know rights that it does not. Equal sides do not count: with one of
   * two regions away, every denied call would wait for that region.
   */
  get mayLackRights(): boolean {
    return (1 + this.#confirming().length) * 2 < 1 + this.#witnesses().length;
  }

  /** The witnesses that have the same list, and were heard lately. */
  #confirming(): readonly Member[] {
    const { liveness } = this.#environment;
    return this.#witnesses().filter(
      ({ number }) => this.#hasOurs(number) && liveness.health(number).silentMs < CONFIRMS_FOR_MS,
    );
  }

  /** Whether half of the witnesses have the same list. One alone may have been away with this node. */
  #isShared(): boolean {
    const others = this.#witnesses();
    return others.filter(({ number }) => this.#hasOurs(number)).length * 2 >= others.length;
  }

  #givesUpWaiting(untilMs: number): boolean {
    const { clock, log } = this.#environment;
    if (clock.monotonicMs() < untilMs) return false;
    log.warn(
      { notHeard: this.#lacking },
      "too few members have confirmed this node's users; it goes by those on its disk, and may serve one that was removed meanwhile",
    );
    return true;
  }

  #isConfirmedEmpty(): boolean {
    const { liveness } = this.#environment;
    // Of a peer with another list, the users are still on their way.
    if (![...this.#theirs.keys()].every((peer) => this.#hasOurs(peer))) return false;
    const others = this.#witnesses();
    const heard = others.filter(({ number }) => this.#theirs.has(number));
    // Those that it has heard may have been emptied with it, and a user that is added now would replace the one of that name.
    const mayHaveUsers = this.#featureLevel.refusalOf(FEATURES.access) === undefined;
    if (mayHaveUsers && heard.length < others.length && this.#mayBeEmptied()) return false;
    // A few members that are new themselves know as little as this one.
    if (others.length > 0 && heard.length * 2 >= others.length) return true;
    const isKnown =
      others.length === 0 || heard.length > 0 || others.some(({ number }) => this.#isOlder(number));
    return isKnown && !liveness.isDiscovering;
  }

  /**
   * The node has begun with an empty folder, and may have heard only others like it. Either none of them knew the feature level of the cluster,
   * or the node holds no write, and waits for a member that may have some.
   */
  #mayBeEmptied(): boolean {
    if (this.#featureLevel.level === LEVEL_UNTOLD) return true;
    const environment = this.#environment;
    const replicas = environment.view
      .partitionsOf(environment.self.number)
      .flatMap((partition) => environment.replica(partition) ?? []);
    return (
      replicas.every(({ clock }) => clock.size === 0) &&
      replicas.some((replica) => !replica.mayMint(environment.replicaPeers(replica.partition)))
    );
  }

  start(): void {
    this.#timer = this.#environment.timers.every(TELL_MS, () => {
      this.#noteIfKnown();
      for (const peer of this.#peers()) if (!this.#hasOurs(peer)) this.#tell(peer, NOTHING, true);
    });
  }

  close(): void {
    this.#timer?.cancel();
    this.#isClosed = true;
    this.#startWait.close();
    this.#changes.close();
    this.#spreading.close();
  }

  peerUp(peer: number): void {
    if (this.#environment.liveness.featuresOf(peer) >= FEATURES.access) this.#tell(peer, NOTHING, true);
  }

  peerDown(peer: number): void {
    this.#theirs.delete(peer);
    this.#sent.delete(peer);
  }

  /** See `NodeApi.changeAccess`. */
  change(
    change: AccessChange,
    done: (outcome: AccessOutcome) => void,
    timeoutMs = Number.POSITIVE_INFINITY,
  ): void {
    const deadlineMs = this.#environment.clock.monotonicMs() + timeoutMs;
    this.#startWait.after(() => {
      if (this.#isClosed) return done(SHUTTING_DOWN);
      if (this.list === undefined) return done(LIST_UNKNOWN);
      // A node with an empty disk may have taken the change before it heard that the upgrade is not finalized.
      this.#featureLevel.askFor(FEATURES.access, (refusal) => {
        if (refusal !== undefined) done(refusal);
        else if (!this.#changes.add(() => this.#change(change, deadlineMs, done))) done(TOO_MANY);
      });
    });
  }

  #change(change: AccessChange, deadlineMs: number, done: (outcome: AccessOutcome) => void): void {
    const { clock, hlc, liveness, self, view } = this.#environment;
    if (this.#isClosed) return done(SHUTTING_DOWN);
    if (view.isAboutToLeave(self.number)) return done(ABOUT_TO_LEAVE);
    // The change gets its stamp only now, so it would win over all that was changed since its caller gave up.
    if (clock.monotonicMs() >= deadlineMs) return done(TOO_LATE);
    const drift = liveness.clockDrift();
    if (drift !== undefined) return done(failure("CLOCK_DRIFT", drift));
    // With each change, tokens are forgotten that ended long ago. By a clock that is far ahead, those would be all.
    const pastMs = liveness.commonPastMs() ?? 0;
    const problem = this.#list.change(change, { member: self.number, hlc: hlc.next() }, pastMs);
    if (problem !== undefined) return done(badRequest("change", problem));
    this.#save();
    this.#spreading.add(() => this.#tellAll(), done);
  }

  receive(from: number, { bytes, fingerprint, isAnswerWanted }: AccessMessage): void {
    let isNews = false;
    if (bytes.length > 0) {
      try {
        isNews = this.#list.merge(bytes);
      } catch (error) {
        if (!(error instanceof CodecError)) throw error;
        return this.#environment.links.reset(from, `it sent a list of users that is none: ${error.message}`);
      }
    }
    this.#theirs.set(from, fingerprint);
    this.#noteIfKnown();
    if (isNews) this.#save();
    this.#environment.commit.whenDurable(() => {
      if (!this.#hasOurs(from)) this.#sendList(from);
      else if (isAnswerWanted) this.#tell(from, NOTHING, false);
      this.#spreading.answerWhereKnown();
    });
  }

  /** A member of a release that knows no users. */
  #isOlder(member: number): boolean {
    const { liveness } = this.#environment;
    return liveness.isAlive(member) && liveness.featuresOf(member) < FEATURES.access;
  }

  #others(): readonly Member[] {
    const { self, view } = this.#environment;
    return view.layout.members.filter(({ number }) => number !== self.number);
  }

  #witnesses(): readonly Member[] {
    const { self, view } = this.#environment;
    return view.witnessesOf(self.number);
  }

  #peers(): number[] {
    return this.#others()
      .map(({ number }) => number)
      .filter((number) => this.#environment.liveness.featuresOf(number) >= FEATURES.access);
  }

  get #lacking(): readonly string[] {
    return this.#others()
      .filter(({ number }) => !this.#hasOurs(number))
      .map(({ nodeId }) => nodeId);
  }

  #hasOurs(peer: number): boolean {
    return this.#theirs.get(peer) === this.#list.fingerprint;
  }

  #tellAll(): void {
    for (const peer of this.#peers()) if (!this.#hasOurs(peer)) this.#sendList(peer);
  }

  #sendList(peer: number): void {
    const { bytes, fingerprint } = this.#list;
    const nowMs = this.#environment.clock.monotonicMs();
    const sent = this.#sent.get(peer);
    if (sent?.fingerprint === fingerprint && nowMs < sent.untilMs) return;
    const untilMs = nowMs + Math.floor(bytes.length / BYTES_PER_ROUND) * TELL_MS;
    if (this.#tell(peer, bytes, true)) this.#sent.set(peer, { fingerprint, untilMs });
  }

  /** A message that is lost is no loss: it is told again. Returns false if the link has refused it. */
  #tell(peer: number, bytes: Buffer, isAnswerWanted: boolean): boolean {
    const { commit, links } = this.#environment;
    const { fingerprint } = this.#list;
    const send = (): boolean => links.send(peer, { type: "access", fingerprint, isAnswerWanted, bytes });
    // Whoever is told that this node has a change may rely on it.
    if (commit.isDurable(this.#lastBatch)) return send();
    commit.whenDurable(send);
    return true;
  }

  #save(): void {
    const record = sealRecord(ACCESS_KEY, (writer) => writer.bytes(this.#list.bytes));
    this.#environment.commit.putFlushed(ACCESS_KEY, record);
    this.#lastBatch = this.#environment.commit.fillingBatch;
  }
}

const SHUTTING_DOWN = failure("NOT_READY", "this node is shutting down; nothing was done");

/** The others end their links to a member with the layout that leaves it out, so a change could end with this node. */
const ABOUT_TO_LEAVE = failure(
  "DRAINING",
  "this node is about to leave the cluster; nothing was done, use another node",
);

const TOO_LATE = failure(
  "DEADLINE_PASSED",
  "the deadline passed before the change could be made; nothing was done",
);

const TOO_MANY = failure(
  "OVERLOADED",
  "too many changes of users or of the settings of buckets wait at this node; nothing was done, so send fewer at a time",
);

const LIST_UNKNOWN = failure(
  "NOT_READY",
  "this node has not heard from enough others yet which users and settings of buckets there are; start the members on other hosts that are away, or remove those that are lost",
);
