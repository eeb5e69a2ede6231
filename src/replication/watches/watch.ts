/**
 * One watch. It follows the partitions of its range, each at a replica of this region, and hands out changes page by
 * page as its reader asks for them. It holds a position for each partition and one page. A slow reader finds what it
 * missed in the log, and no queue grows.
 *
 *     asking ──▶ due ──▶ (one at a time, when the reader has room) fetching ──▶ asking …
 *        └─ no replica serves it ──▶ resting ──▶ asking … ──▶ the watch fails
 *
 * A page holds the changes of all partitions that answer in one turn. If each partition had a page of its own, it would
 * wait until the reader has taken those before it.
 *
 * A partition stays with its replica until that one fails. Then another replica of the region takes over, one that has
 * all that the watch has shown. If none has it within a second, the position goes back to what the replica has, since
 * writes that only a dead node holds would block the others. Changes may then be shown twice, and none is missed.
 *
 * The position does not go back over dots that a replica can still fetch, nor at a node that knows too little of its
 * peers. The replica may have been away for long, and its clock would then lead to RESYNC. The watch waits instead, and
 * ends with its position intact if that takes long.
 *
 * A replica in the middle of a catch-up gives the first position only if the others have less or do not answer. Its
 * clock stands still until the end, and may lie below every log. So may the clock of one whose sync has not begun yet.
 */

import { VersionVector } from "../../causality/index.js";
import type { ChangesBody, ChangesRequest, RowKeyRange, WatchPosition } from "../../codec/index.js";
import { holdsAll } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { dotsSeen } from "../reads/sessions.js";
import { bytesOf, changesOf, type WatchChange } from "./change.js";
import type { ChangeSource } from "./change-source.js";

/** Peers keep a question so long. */
const PEER_WAIT_MS = 5_000;
/**
 * So does this node. Then the position moves on over what others have written beside the range. Otherwise it would be older than
 * the log if nothing is written to the range for long.
 */
const OUR_WAIT_MS = 60_000;
/** Time after which an answer is not expected any more. */
const PEER_GRACE_MS = 2_000;
/** It is waited for so much longer while a frame of it arrives. On a slow line, the next replica would only send the same page again. */
const SLOW_PAGE_MS = 300_000;
/** A page takes nothing more once it has so many bytes of values, or so many changes. */
const PAGE_BYTES = 64 * 1024;
const PAGE_CHANGES = 256;
/** After so many pages of this node's own logs, the others wait for a later turn of the event loop. */
const OWN_PAGES_A_TURN = 8;
/** Longer than the way to a replica and back takes. */
const KEPT_FROM_MS = 1_000;
/** Within this time, writes that are on their way have come, and peers whose links are new have told their clocks. */
const STEP_BACK_AFTER_MS = 1_000;
/** A partition that no replica of the region serves for so long ends the watch: another node may reach one. */
const UNSERVED_MS = 10_000;

export interface WatchPlan {
  readonly range: RowKeyRange;
  /** All that the range may touch. */
  readonly partitions: readonly number[];
  /** Where to go on, for just these partitions; undefined: now. */
  readonly from: ReadonlyMap<number, WatchPosition> | undefined;
  /** Whether a node that is cut off refuses the watch. Its first position could name writes that no other node has. */
  readonly needsPeers?: boolean;
}

export interface WatchListener {
  /** Every partition has a position: no change from now on is missed. */
  began(): void;
  /** The changes of one `pull`: at least one, and each row once. */
  changed(changes: readonly WatchChange[]): void;
  /** Positions have gone back, and more changes follow. All changes from before that are handed out, and none from after it. */
  steppedBack?(): void;
  /** The watch has failed, and no further call follows. */
  failed(failure: Failure): void;
}

/** The page that is handed out next. */
class Page {
  bytes = 0;
  readonly changes: WatchChange[] = [];
}

interface Part {
  readonly partition: number;
  /** Undefined before the first answer. */
  position: VersionVector | undefined;
  /** The dots that the watch has shown beyond the position. */
  seen: VersionVector;
  /** The replica that showed what was shown last; undefined: it cannot go on, or another watch was shown it. */
  source: number | undefined;
  /** The replicas that refused since the last one served, with their reasons. */
  readonly tried: Map<number, Refusal | undefined>;
  /** The best first position that a replica in the middle of a catch-up has offered, while the others are asked. */
  lastResort: { readonly asked: Asked; readonly body: Shown } | undefined;
  /** The replica that is asked; undefined if none is. */
  asked: Asked | undefined;
  /** When the partition lost its replica, on the monotonic clock; undefined while a replica serves it. */
  unservedSinceMs: number | undefined;
  /** Since when this node follows its own replica, and reaches too few others; undefined while it does not. */
  cutOffSinceMs: number | undefined;
}

type Refusal = Exclude<ChangesBody, { kind: "changes" }>;
type Shown = Extract<ChangesBody, { kind: "changes" }>;

/** A replica that lacks something that the watch has shown. */
interface Behind {
  readonly member: number;
  /** The dots that it has or can fetch. */
  readonly held: VersionVector;
}

interface Asked {
  readonly member: number;
  readonly atMs: number;
  /** Who has nothing to show answers then, on the monotonic clock. */
  readonly keptUntilMs: number;
  /** Of the monotonic clock. */
  readonly giveUpAtMs: number;
  cancel: () => void;
}

export class Watch {
  readonly #environment: Environment;
  readonly #source: ChangeSource;
  readonly #range: RowKeyRange;
  readonly #needsPeers: boolean;
  readonly #listener: WatchListener;
  readonly #parts: readonly Part[];
  /** The partitions that have changes, in the order in which they reported them. */
  readonly #due = new Set<Part>();
  #unbegun: number;
  #isWanted = false;
  #isPumping = false;
  /** This node's own logs are read on in a later turn of the event loop. */
  #isResting = false;
  /** A position has gone back since the last row was taken. Thousands may do so at once, and the listener hears of all of them together. */
  #isStepBackUntold = false;
  /** Since the last rest. */
  #ownPages = 0;
  #fetching: Part | undefined;
  /** Handed out before anybody can ask where the watch is. */
  #page = new Page();
  #moves = 0;
  #hasStarted = false;
  #isOver = false;

  constructor(
    environment: Environment,
    source: ChangeSource,
    { from, needsPeers = false, partitions, range }: WatchPlan,
    listener: WatchListener,
  ) {
    this.#environment = environment;
    this.#source = source;
    this.#range = range;
    this.#needsPeers = needsPeers;
    this.#listener = listener;
    this.#parts = partitions.map((partition) => partAt(partition, from?.get(partition)));
    this.#unbegun = this.#parts.filter(({ position }) => position === undefined).length;
  }

  /** Rises whenever a position does. */
  get positionVersion(): number {
    return this.#moves;
  }

  /** The positions of all partitions. A watch that continues from them shows everything that was not handed out yet. */
  positions(): Map<number, WatchPosition> {
    const positions = new Map<number, WatchPosition>();
    for (const { partition, position, seen } of this.#parts)
      if (position !== undefined) positions.set(partition, { position, seen });
    return positions;
  }

  start(): void {
    if (this.#isOver) return;
    if (this.#needsPeers && !this.#parts.every((part) => this.#reachesHalf(part))) return this.fail(CUT_OFF);
    this.#hasStarted = true;
    if (this.#unbegun === 0) this.#listener.began();
    const { self } = this.#environment;
    // Where the watch goes on, there may be much to read. Of this node's own logs, that is done page by page.
    for (const part of this.#parts)
      if (part.position !== undefined && this.#nextReplica(part) === self.number) this.#due.add(part);
      else if (!this.#isOver) this.#ask(part);
    this.#pump();
  }

  /** Asks for one page, which is delivered once there are changes. */
  pull(): void {
    this.#isWanted = true;
    this.#pump();
  }

  /**
   * Called at intervals. It gives up on replicas that do not answer, and retries partitions that no replica served.
   *
   * @param reach by partition, whether this node reaches half of the replicas, as far as other watches have found out in this turn
   */
  checkProgress(reach = new Map<number, boolean>()): void {
    if (!this.#hasStarted) return;
    const nowMs = this.#environment.clock.monotonicMs();
    for (const part of this.#parts) {
      if (this.#isOver) return;
      const reachesHalf = reach.getOrInsertComputed(part.partition, () => this.#reachesHalf(part));
      if (this.#isCutOff(part, reachesHalf, nowMs)) return this.fail(CUT_OFF);
      const { asked } = part;
      if (asked === undefined) {
        if (!this.#due.has(part)) this.#ask(part);
      } else if (this.#isOverdue(asked, nowMs)) {
        asked.cancel();
        this.#answered(part, asked, undefined);
      }
    }
  }

  #isOverdue({ giveUpAtMs, member }: Asked, nowMs: number): boolean {
    const { links, liveness } = this.#environment;
    if (nowMs < giveUpAtMs && liveness.isAlive(member)) return false;
    return nowMs >= giveUpAtMs + SLOW_PAGE_MS || !links.isReceiving(member);
  }

  /** Whether a majority of the region may have taken writes for a while that do not reach this node: the replica that it follows may show none of them. */
  #isCutOff(part: Part, reachesHalf: boolean, nowMs: number): boolean {
    if (part.asked === undefined || reachesHalf) part.cutOffSinceMs = undefined;
    else part.cutOffSinceMs ??= nowMs;
    return part.cutOffSinceMs !== undefined && nowMs - part.cutOffSinceMs >= UNSERVED_MS;
  }

  /** Whether this node reaches at least half of its region's replicas, in each set that counts for levels (rule 25). */
  #reachesHalf({ partition }: Part): boolean {
    const { liveness, self, view } = this.#environment;
    return view.levelSets(partition).every((set) => {
      const replicas = set.get(self.region) ?? [];
      const reached = replicas.filter(
        (member) => member === self.number || (liveness.isAlive(member) && !liveness.isFlapping(member)),
      );
      return reached.length * 2 >= replicas.length;
    });
  }

  fail(why: Failure): void {
    if (this.#isOver) return;
    this.close();
    this.#listener.failed(why);
  }

  /** Ends the watch without a further call. Idempotent. */
  close(): void {
    this.#isOver = true;
    for (const part of this.#parts) part.asked?.cancel();
  }

  #pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    while (this.#isWanted && this.#unbegun === 0 && !this.#isOver && !this.#isResting) {
      const [part] = this.#due;
      if (part !== undefined && this.#fetching === undefined && this.#hasRoomFor(part)) {
        this.#due.delete(part);
        this.#fetching = part;
        this.#ask(part);
      } else if (this.#page.changes.length > 0) this.#handOut();
      else break;
    }
    // The positions cover these changes by now, and somebody may ask for them before the next turn.
    if (this.#isResting && this.#isWanted && this.#page.changes.length > 0) this.#handOut();
    this.#isPumping = false;
  }

  /** Each row once in a page: of a partition that has more the rest comes in the next. */
  #hasRoomFor({ partition }: Part): boolean {
    const { bytes, changes } = this.#page;
    return (
      bytes < knob("page-bytes", PAGE_BYTES) &&
      changes.length < knob("watch-page-changes", PAGE_CHANGES) &&
      changes.at(-1)?.partition !== partition
    );
  }

  #handOut(): void {
    const { changes } = this.#page;
    this.#page = new Page();
    this.#isWanted = false;
    this.#listener.changed(changes);
  }

  /** Asks the replica that it is at, or the next that may serve it. The answer may come at once. */
  #ask(part: Part): void {
    const member = this.#nextReplica(part);
    if (member === undefined) return this.#unserved(part);
    const { clock, self } = this.#environment;
    const hasRows = this.#fetching === part;
    const isOurs = member === self.number;
    const waitMs = hasRows ? 0 : isOurs ? OUR_WAIT_MS : PEER_WAIT_MS;
    const atMs = clock.monotonicMs();
    const keptUntilMs = atMs + waitMs;
    const giveUpAtMs = isOurs ? Number.POSITIVE_INFINITY : keptUntilMs + PEER_GRACE_MS;
    const asked: Asked = { member, atMs, keptUntilMs, giveUpAtMs, cancel: () => undefined };
    part.asked = asked;
    this.#source.turns.noteQuestion();
    const { partition, position: since } = part;
    const seen = member === part.source ? NOTHING : part.seen;
    const question = { partition, range: this.#range, since, seen, hasRows };
    const take = (body: ChangesBody | undefined): void => this.#answered(part, asked, body);
    asked.cancel = isOurs
      ? this.#source.ask(question, waitMs, take)
      : this.#askPeer(member, { ...question, waitMs }, take);
  }

  #askPeer(
    member: number,
    question: Omit<ChangesRequest, "type" | "id">,
    take: (body: ChangesBody | undefined) => void,
  ): () => void {
    const { calls } = this.#environment;
    const id = calls.call(
      member,
      "changes-reply",
      (callId) => ({ type: "changes-request", id: callId, ...question }),
      (reply) => take(reply?.body),
    );
    return () => calls.cancel(id);
  }

  #nextReplica({ partition, source, tried }: Part): number | undefined {
    const { liveness, self, view } = this.#environment;
    if (source !== undefined && !tried.has(source) && !view.isNewcomer(partition, source)) return source;
    const distance = (member: number): number => (member === self.number ? -1 : liveness.roundTripMs(member));
    return this.#replicasOf(partition)
      .filter((member) => !tried.has(member) && liveness.isAlive(member))
      .sort((a, b) => distance(a) - distance(b))[0];
  }

  /** Those of this region. A region without replicas follows those of others. A newcomer may still be empty, or take no writes. */
  #replicasOf(partition: number): readonly number[] {
    const { self, view } = this.#environment;
    const isFilled = (member: number): boolean => !view.isNewcomer(partition, member);
    const local = view.replicasIn(partition, self.region).filter(isFilled);
    return local.length > 0 ? local : view.replicaSet(partition).filter(isFilled);
  }

  #answered(part: Part, asked: Asked, body: ChangesBody | undefined): void {
    if (this.#isOver || part.asked !== asked) return;
    part.asked = undefined;
    if (this.#fetching === part) this.#fetching = undefined;
    if (body?.kind === "changes" && part.position === undefined) this.#offered(part, asked, body);
    else if (body?.kind === "changes") this.#take(part, asked, body);
    else {
      if (body?.kind === "behind") part.unservedSinceMs ??= asked.atMs;
      else if (this.#wasKept(asked)) part.unservedSinceMs = undefined;
      part.tried.set(asked.member, body);
      if (part.source === asked.member) part.source = undefined;
      this.#ask(part);
    }
    this.#pump();
  }

  /** Takes the first position that a replica offers, or asks the next replica for a better one. */
  #offered(part: Part, asked: Asked, body: Shown): void {
    const held = part.lastResort?.body.clock;
    const hasLess = held !== undefined && held.countBeyond(body.clock) > body.clock.countBeyond(held);
    if (!hasLess && !body.isMore) return this.#take(part, asked, body);
    if (!hasLess) part.lastResort = { asked, body };
    part.tried.set(asked.member, undefined);
    this.#ask(part);
  }

  /** Whether a replica has served the partition until now. One that cannot says so at once, unless it is behind. */
  #wasKept({ atMs, giveUpAtMs }: Asked): boolean {
    const nowMs = this.#environment.clock.monotonicMs();
    return nowMs - atMs >= KEPT_FROM_MS && nowMs < giveUpAtMs;
  }

  #take(part: Part, { keptUntilMs, member }: Asked, body: Shown): void {
    // It came late, and the reader has a page by now: to be asked for again, as if it had not come.
    if (body.rows.length > 0 && !this.#isWanted) {
      this.#due.add(part);
      return;
    }
    if (body.rows.length > 0 && this.#isStepBackUntold) {
      this.#isStepBackUntold = false;
      this.#listener.steppedBack?.();
      if (this.#isOver) return;
    }
    const isFirst = part.position === undefined;
    // That there is something to show is not yet to show it.
    if (!body.isMore || body.rows.length > 0) {
      part.tried.clear();
      part.unservedSinceMs = undefined;
    }
    part.source = member;
    part.lastResort = undefined;
    if (isFirst || body.rows.length > 0 || part.position?.equals(body.position) === false) this.#moves++;
    part.position = body.position;
    part.seen = beyond(body.rows.length === 0 ? part.seen : shownBy(part.seen, body), body.position);
    // The position covers these rows by now. So they go into the page first: the next answer may come at once, and hand the
    // page out.
    if (body.rows.length > 0) {
      this.#page.bytes += bytesOf(body.rows);
      const { contextMark, liveness } = this.#environment;
      this.#page.changes.push(...changesOf(part.partition, body, liveness.expiryNowMs(), contextMark()));
    }
    const { clock, self } = this.#environment;
    const isEarly = !isFirst && body.rows.length === 0 && clock.monotonicMs() < keptUntilMs;
    if (member === self.number && ++this.#ownPages >= OWN_PAGES_A_TURN) this.#rest();
    if (body.isMore) this.#due.add(part);
    // A peer that keeps too many questions answers at once. `checkProgress` then asks it again.
    else if (!isEarly || member === self.number) this.#ask(part);
    if (isFirst && --this.#unbegun === 0) this.#listener.began();
  }

  /**
   * This node answers itself at once. Without a rest, a watch that goes on after a long absence would read all logs in one turn, and
   * every request would wait for that.
   */
  #rest(): void {
    if (this.#isResting) return;
    this.#isResting = true;
    this.#source.turns.later(() => {
      this.#isResting = false;
      this.#ownPages = 0;
      this.#pump();
    });
  }

  /** Every replica of the region that can be asked was. `look` tries again. */
  #unserved(part: Part): void {
    const { clock } = this.#environment;
    if (this.#fetching === part) this.#fetching = undefined;
    const tried = [...part.tried];
    part.tried.clear();
    if (part.lastResort !== undefined) return this.#take(part, part.lastResort.asked, part.lastResort.body);
    const isTrimmed = tried.filter(([, refusal]) => refusal?.kind === "below-floor").length;
    if (isTrimmed > 0 && isTrimmed === this.#replicasOf(part.partition).length) return this.fail(RESYNC);
    const behind = tried.flatMap(([member, refusal]) =>
      refusal?.kind === "behind" ? [{ member, held: refusal.clock }] : [],
    );
    const nowMs = clock.monotonicMs();
    part.unservedSinceMs ??= nowMs;
    const goal =
      nowMs - part.unservedSinceMs >= STEP_BACK_AFTER_MS ? this.#goalOfStep(part, behind) : undefined;
    if (goal !== undefined) return this.#stepBack(part, goal);
    // A replica that is behind may have the log once it has caught up.
    const isLogGone = isTrimmed > 0 && behind.length === 0;
    if (nowMs - part.unservedSinceMs >= UNSERVED_MS) this.fail(isLogGone ? RESYNC : UNSERVED);
  }

  /** The replica to step back to. Undefined if the position can be fetched, or if this node knows too little of its peers to tell. */
  #goalOfStep(part: Part, behind: readonly Behind[]): Behind | undefined {
    if (this.#environment.liveness.isDiscovering || !this.#reachesHalf(part)) return undefined;
    const { position = NOTHING, seen } = part;
    const holders = behind.filter(({ held }) => holdsAll(held, position));
    // The position stays if the watch gives up only what it has shown beyond it.
    if (holders.length > 0) return holders.find(({ held }) => !holdsAll(held, seen));
    // A replica that was away for long may be below the floor of the others, and the watch would have to begin anew.
    return behind.toSorted(
      (one, other) => position.countBeyond(one.held) - position.countBeyond(other.held),
    )[0];
  }

  #stepBack(part: Part, { held, member }: Behind): void {
    this.#environment.counters.add("watch_steps_back");
    // The token that tells of the step covers the page.
    if (this.#page.changes.length > 0) this.#handOut();
    if (this.#isOver) return;
    part.position = part.position?.meet(held);
    part.seen = NOTHING;
    part.source = member;
    part.unservedSinceMs = undefined;
    this.#isStepBackUntold = this.#unbegun === 0;
    this.#ask(part);
  }
}

const NOTHING = new VersionVector();

function partAt(partition: number, at: WatchPosition | undefined): Part {
  return {
    partition,
    position: at?.position,
    seen: at?.seen ?? NOTHING,
    source: undefined,
    tried: new Map(),
    lastResort: undefined,
    asked: undefined,
    unservedSinceMs: undefined,
    cutOffSinceMs: undefined,
  };
}

/** The dots that a reader of these rows has seen. */
function shownBy(before: VersionVector, { clock, rows }: Shown): VersionVector {
  const seen = clock.copy();
  seen.join(before);
  for (const { ahead } of rows) if (!ahead.isEmpty) seen.join(dotsSeen(ahead));
  return seen;
}

/** Without what is closed: all replicas hold the same of that. */
function beyond(seen: VersionVector, position: VersionVector): VersionVector {
  if (seen.size === 0) return NOTHING;
  return VersionVector.from(
    seen
      .beyond(position)
      .entries()
      .filter(([actor]) => !seen.isClosed(actor)),
  );
}

/** A replica may not know the last counters of past actors (see `ForgottenActors`), so the log may be there all the same. */
const RESYNC = failure(
  "RESYNC",
  "the log no longer reaches back to the position of the watch, or the nodes have restarted since and cannot tell whether it does; nothing was done: begin a new watch, and scan the range after it has begun",
);
const CUT_OFF = failure(
  "QUORUM_UNAVAILABLE",
  "this node reaches too few other replicas of the region, and may not hear of new writes; go on with the watch at another node",
);
const UNSERVED = failure(
  "QUORUM_UNAVAILABLE",
  "no replica of this region that this node reaches can go on with the watch; go on at another node, or in another region",
);
