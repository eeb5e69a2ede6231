/**
 * Keeps an upgraded cluster from writing what its former version could not read, or would ignore, until an operator finalizes the
 * upgrade. Until then, nodes can go back to that version.
 *
 * The cluster has a level of `FEATURES` up to which everything may be written. It only rises, so members agree on it without a
 * vote: each keeps the highest that it has heard of, and tells it to those that know of levels. A member that was away learns it
 * with its first link.
 */
import {
  FEATURE_LEVEL,
  FEATURES,
  type FeatureLevelMessage,
  openRecord,
  sealRecord,
} from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import { metaKey } from "../../storage/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { Spreading } from "./spreading.js";

/** How often a peer is told that has another level, as far as this node knows. */
const TELL_MS = 1_000;
/** Links come up in this time after a start. */
const HEARD_WITHIN_MS = 8_000;

export const FEATURE_LEVEL_KEY = metaKey("feature-level");

/** Of a folder that was empty, until another member tells. */
export const LEVEL_UNTOLD = 0;
/** Of a cluster that was upgraded from the first release. */
export const LEVEL_OF_FIRST_RELEASE = 1;
/** Of one that was upgraded from a later version that kept no level. Those used all that they knew without being asked. */
export const LEVEL_OF_UNASKED = FEATURES.levels - 1;

export function sealFeatureLevel(level: number): Buffer {
  return sealRecord(FEATURE_LEVEL_KEY, (writer) => writer.varint(level));
}

/** Throws `RecordDamagedError`. */
export function openFeatureLevel(record: Buffer): number {
  return openRecord(FEATURE_LEVEL_KEY, record, (reader) => reader.varint());
}

export type FinalizeOutcome =
  | {
      readonly kind: "finalized";
      readonly level: number;
      /** The cluster had that level already, so nothing was changed. */
      readonly isRepeated: boolean;
      /** The ids of members that have not confirmed the level on their present link. */
      readonly lacking: readonly string[];
    }
  | Failure;

interface FeatureLevelOptions {
  /** See `ReplicationSettings`. */
  readonly isRejoining?: boolean | undefined;
  /** It is called while the higher level is in the present batch. */
  readonly onRaised?: (level: number) => void;
}

export class FeatureLevel {
  readonly #environment: Environment;
  readonly #isRejoining: boolean;
  readonly #onRaised: FeatureLevelOptions["onRaised"];
  #level: number;
  /** That of each peer, as of its last message on the present link. */
  readonly #theirs = new Map<number, number>();
  /** The members whose version is too old for the cluster. Some of them end every link at once, so this outlasts their links. */
  readonly #outdated = new Set<number>();
  readonly #spreading: Spreading<FinalizeOutcome>;
  /** Those who wait until another member was heard. */
  readonly #unheard = new Set<{ heard(): void; end(refusal: Failure): void }>();
  #timer: Timer | undefined;

  constructor(
    environment: Environment,
    stored: number,
    { isRejoining = false, onRaised }: FeatureLevelOptions = {},
  ) {
    this.#environment = environment;
    this.#isRejoining = isRejoining;
    this.#onRaised = onRaised;
    this.#level = stored;
    this.#spreading = new Spreading<FinalizeOutcome>(environment, {
      isKnown: () =>
        this.#peers().every((peer) => !environment.liveness.isAlive(peer) || this.#hasOurs(peer)),
      outcome: () => this.#finalized(false),
    });
  }

  /** The cluster is finalized for this level, as far as this node has heard. */
  get level(): number {
    return this.#level;
  }

  /** The cluster was upgraded, and its nodes can still go back. */
  get isOpen(): boolean {
    return this.#level !== LEVEL_UNTOLD && this.#level < FEATURE_LEVEL;
  }

  /** Whether the member had an earlier version than the cluster needs when this node last heard it. */
  isOutdated(member: number): boolean {
    return this.#outdated.has(member);
  }

  start(): void {
    this.#findBeginning();
    this.#timer = this.#environment.timers.every(TELL_MS, () => {
      this.#findBeginning();
      for (const peer of this.#peers()) if (!this.#hasOurs(peer)) this.#tell(peer, true);
      for (const member of this.#others())
        if (this.#environment.liveness.isAlive(member)) this.#checkVersion(member);
    });
  }

  close(): void {
    this.#timer?.cancel();
    for (const waiting of [...this.#unheard]) waiting.end(NOT_HEARD);
    this.#spreading.close();
  }

  peerUp(peer: number): void {
    const features = this.#environment.liveness.featuresOf(peer);
    if (features >= FEATURES.levels) this.#tell(peer, true);
    // A member that keeps no level uses what it knows. The first release knows nothing of this.
    else this.#raise(Math.max(LEVEL_OF_FIRST_RELEASE, features));
    this.#checkVersion(peer);
    this.#answerUnheard();
  }

  peerDown(peer: number): void {
    this.#theirs.delete(peer);
  }

  receive(from: number, { isAnswerWanted, level }: FeatureLevelMessage): void {
    const { links, liveness } = this.#environment;
    // It may never be on the disk here, because no start would follow. An older version with an empty disk hears it.
    if (level > FEATURE_LEVEL)
      return links.reset(
        from,
        `the cluster was finalized for a later version of AtollDB (level ${level}, and this version knows ${FEATURE_LEVEL}): start the version that the other nodes have`,
      );
    if (level > liveness.featuresOf(from)) return links.reset(from, "it tells a level that it does not know");
    this.#theirs.set(from, level);
    this.#raise(level);
    this.#findBeginning();
    this.#answerUnheard();
    // Whoever is told a level may rely on it.
    this.#environment.commit.whenDurable(() => {
      if (isAnswerWanted) this.#tell(from, false);
      this.#spreading.answerWhereKnown();
    });
  }

  /** Why nothing may be written yet that needs this feature. */
  refusalOf(feature: number): Failure | undefined {
    return this.#level === LEVEL_UNTOLD || this.#level >= feature ? undefined : NOT_FINALIZED;
  }

  /** The same for what no other member would refuse. So a node with an empty disk waits until it has heard one. */
  askFor(feature: number, done: (refusal: Failure | undefined) => void): void {
    if (this.#hasHeard) return done(this.refusalOf(feature));
    const waiting = {
      end: (refusal: Failure | undefined): void => {
        timer.cancel();
        if (this.#unheard.delete(waiting)) done(refusal);
      },
      heard: (): void => waiting.end(this.refusalOf(feature)),
    };
    const timer = this.#environment.timers.after(HEARD_WITHIN_MS, () => waiting.end(NOT_HEARD));
    this.#unheard.add(waiting);
  }

  get #hasHeard(): boolean {
    if (this.#level !== LEVEL_UNTOLD) return true;
    // The first layout lacks the members that have joined, so a node that rejoins waits for the level itself.
    if (this.#isRejoining) return false;
    // The other cores of its host were emptied with this node, and know as little as it does.
    const { self, view } = this.#environment;
    const witnesses = view.witnessesOf(self.number);
    return witnesses.length === 0 || witnesses.some(({ number }) => this.#theirs.has(number));
  }

  /** Ends the way back. Refused if a member may still be of an earlier version. */
  finalize(done: (outcome: FinalizeOutcome) => void): void {
    const { liveness } = this.#environment;
    // The level that an earlier call has raised may not be on the disk yet.
    if (this.#spreading.isUnderWay)
      return this.#spreading.add(
        () => undefined,
        (outcome) => done(outcome.kind === "failed" ? outcome : { ...outcome, isRepeated: true }),
      );
    if (this.#level >= FEATURE_LEVEL) return done(this.#finalized(true));
    const away = this.#idsOfOthers((member) => !liveness.isAlive(member));
    if (away.length > 0)
      return done(
        failure(
          "NOT_FINALIZED",
          `these members are away, and may have an earlier version: ${away.join(", ")}; nothing was done: start them, or remove them with \`atoll admin remove-member\``,
        ),
      );
    const earlier = this.#idsOfOthers((member) => liveness.featuresOf(member) < FEATURE_LEVEL);
    if (earlier.length > 0)
      return done(
        failure(
          "NOT_FINALIZED",
          `these members have an earlier version than this one: ${earlier.join(", ")}; nothing was done: upgrade them first`,
        ),
      );
    this.#raise(FEATURE_LEVEL);
    this.#spreading.add(() => undefined, done);
  }

  #finalized(isRepeated: boolean): FinalizeOutcome {
    const lacking = this.#idsOfOthers((member) => !this.#hasOurs(member));
    return { kind: "finalized", level: this.#level, isRepeated, lacking };
  }

  /**
   * Members that all began with an empty folder have begun the cluster together. There is no earlier version to go back to, so they
   * use all that each of them knows.
   */
  #findBeginning(): void {
    if (this.#level !== LEVEL_UNTOLD) return;
    // The first layout lacks the members that have joined, and those have the level.
    if (this.#isRejoining && this.#environment.view.layout.version === 1) return;
    const others = this.#others();
    if (others.some((member) => this.#theirs.get(member) !== LEVEL_UNTOLD)) return;
    const { liveness } = this.#environment;
    this.#raise(Math.min(FEATURE_LEVEL, ...others.map((member) => liveness.featuresOf(member))));
    this.#answerUnheard();
  }

  #raise(level: number): void {
    const { commit } = this.#environment;
    if (level <= this.#level) return;
    this.#level = level;
    commit.putFlushed(FEATURE_LEVEL_KEY, sealFeatureLevel(level));
    this.#onRaised?.(level);
    commit.whenDurable(() => {
      for (const peer of this.#peers()) this.#tell(peer, true);
    });
  }

  /** The first versions know no levels, so they run on in a finalized cluster, and after a removal with `--lost`, whose layout they cannot read. */
  #checkVersion(member: number): void {
    const { liveness, log, view } = this.#environment;
    const needed = Math.max(this.#level, view.layout.isManaged === true ? FEATURES.layouts : 0);
    if (Math.max(LEVEL_OF_FIRST_RELEASE, liveness.featuresOf(member)) >= needed)
      return void this.#outdated.delete(member);
    if (this.#outdated.has(member)) return;
    this.#outdated.add(member);
    log.error(
      { peer: member },
      "a member runs an earlier version than the cluster needs, and may fail calls or check no rights: start it with this version",
    );
  }

  #answerUnheard(): void {
    if (this.#hasHeard) for (const waiting of [...this.#unheard]) waiting.heard();
  }

  #others(): number[] {
    const { self, view } = this.#environment;
    return view.layout.members.map(({ number }) => number).filter((number) => number !== self.number);
  }

  #idsOfOthers(isMeant: (member: number) => boolean): string[] {
    const { view } = this.#environment;
    return this.#others()
      .filter(isMeant)
      .map((member) => view.memberByNumber(member)?.nodeId ?? "");
  }

  /** Those that know of levels. */
  #peers(): number[] {
    const { liveness } = this.#environment;
    return this.#others().filter((number) => liveness.featuresOf(number) >= FEATURES.levels);
  }

  #hasOurs(peer: number): boolean {
    return this.#theirs.get(peer) === this.#level;
  }

  /** A message that is lost is no loss: it is told again. */
  #tell(peer: number, isAnswerWanted: boolean): void {
    this.#environment.links.send(peer, { type: "feature-level", level: this.#level, isAnswerWanted });
  }
}

const NOT_HEARD = failure(
  "NOT_READY",
  "this node has an empty disk and has not heard another host yet; nothing was done: try again, or ask another node",
);

const NOT_FINALIZED = failure(
  "NOT_FINALIZED",
  "the cluster was upgraded and can still go back to its earlier version, which does not know this; nothing was done: when all nodes have the new version and are to keep it, run `atoll admin finalize`, and try again",
);
