/**
 * One catch-up of one partition from one source. The receiver asks for one page at a time, so it sets the pace. Rows and pointers
 * of a page go to the store as they arrive. The clock is adopted with the last page (rule 6).
 *
 * The pages are those of the source's log. If that does not reach back far enough, a full sync of the rows comes first. A replica that
 * has nothing gets the pages of a copy instead.
 */
import { VersionVector } from "../../causality/index.js";
import {
  type CatchUpCopyPage,
  type CatchUpLogPage,
  type CatchUpPage,
  type CatchUpRowPage,
  CodecError,
  FEATURES,
  type RowKey,
} from "../../codec/index.js";
import { aboveFloor, areMostlyFresh, FullSync, type PartitionReplica } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import { rowStoreKey } from "../../storage/index.js";
import type { Environment } from "../environment.js";
import { CopyResumption } from "./copy-resumption.js";
import { PageGrowth } from "./page-growth.js";
import { AbsentRows, PageRows } from "./page-rows.js";
import { noteLeftOut, noteShown, type Progress, skipHeld } from "./progress.js";
import { catchUpKey, sealCatchUp } from "./record.js";

const PAGE_TIMEOUT_MS = 5_000;
/** An interrupted copy asks again after this time. */
const REPEAT_MS = 500;

/** What a session needs of `CatchUp`, which keeps all sessions of the node. */
export interface SessionOwner {
  /** Whether this source has sent a page of any partition since then. */
  hasSentPages(source: number, sinceMs: number): boolean;
  /** How long the session has to wait before it asks for its next page. */
  pauseBefore(session: CatchUpSession): number;
  /** How many times as large as usual the next page is to be. @param wanted what the distance of its source calls for */
  pageScale(session: CatchUpSession, wanted: number): number;
  /** The session cannot go on with its source. */
  suspend(session: CatchUpSession): void;
  /** The source cannot serve this partition. */
  refused(session: CatchUpSession): void;
  /** The copy has brought rows behind all leftovers. */
  copiedFurther(session: CatchUpSession): void;
  /** The replica has taken over the target in this turn. */
  adopted(session: CatchUpSession): void;
  /** The session has joined rows that had to wait for a later batch, and may have ended with them. */
  joinedLater(session: CatchUpSession): void;
}

interface SessionStart {
  readonly id: number;
  readonly replica: PartitionReplica;
  readonly source: number;
  readonly progress: Progress;
  readonly sourceClock: VersionVector;
  readonly wasSourceInDoubt: boolean;
}

export class CatchUpSession {
  readonly #environment: Environment;
  readonly #owner: SessionOwner;
  readonly id: number;
  readonly replica: PartitionReplica;
  readonly source: number;
  readonly progress: Progress;
  /** What the source was known to have at the beginning. */
  readonly sourceClock: VersionVector;
  /** Whether the source was in doubt when it told that clock. */
  readonly wasSourceInDoubt: boolean;
  /** Fires when the requested page is overdue, or when the next page is to be requested. */
  #timeout: Timer | undefined;
  /** Only a copy has it, if its source sends keys in order. */
  #resumption: CopyResumption | undefined;
  /** The page that has come, until all its rows are joined. */
  #unjoined: CatchUpLogPage | CatchUpRowPage | CatchUpCopyPage | undefined;
  readonly #growth = new PageGrowth();
  #hasEnded = false;

  constructor(environment: Environment, owner: SessionOwner, start: SessionStart) {
    this.#environment = environment;
    this.#owner = owner;
    this.id = start.id;
    this.replica = start.replica;
    this.source = start.source;
    this.progress = start.progress;
    this.sourceClock = start.sourceClock.copy();
    this.wasSourceInDoubt = start.wasSourceInDoubt;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Whatever the session still waits for does nothing from now on. */
  end(): void {
    this.#hasEnded = true;
    this.#timeout?.cancel();
  }

  /** Makes the session a copy, before it asks for its first page. */
  becomeCopy(): void {
    const { clock, counters, liveness } = this.#environment;
    this.progress.copy = { after: undefined };
    if (liveness.featuresOf(this.source) >= FEATURES.chunks)
      this.#resumption = new CopyResumption(clock.monotonicMs());
    counters.add("full_syncs");
  }

  /** Asks for the next page as soon as the budget allows. */
  requestNext(): void {
    if (this.#hasEnded) return;
    const { leftovers } = this.replica.copy;
    if (leftovers === undefined) this.#requestOncePaid();
    else leftovers.read(() => this.#requestOncePaid());
  }

  #requestOncePaid(): void {
    if (this.#hasEnded) return;
    const pauseMs = this.#owner.pauseBefore(this);
    if (pauseMs === 0) this.#request();
    else this.#timeout = this.#environment.timers.after(pauseMs, () => this.#request());
  }

  /** A page has come. Returns false if it is not the one that was asked for. However long it waits for `take`, its source was not silent. */
  accepts(page: CatchUpPage): boolean {
    if (this.#resumption?.takes(page, this.progress.copy?.after) === false) return false;
    const { clock, liveness } = this.#environment;
    this.#timeout?.cancel();
    this.#growth.came(clock.monotonicMs(), liveness.roundTripMs(this.source));
    if (page.body.kind !== "refused" && page.body.kind !== "below-floor") this.#unjoined = page.body;
    return true;
  }

  /** Whether a page that may have this row has come, and is not joined yet. */
  isBringing(rowKey: RowKey): boolean {
    const page = this.#unjoined;
    if (page?.kind === "copy") return page.entries.spans(rowStoreKey(this.replica.partition, rowKey));
    return page?.rows.some((row) => row.rowKey === rowKey) === true;
  }

  take(page: CatchUpPage): void {
    if (page.logNotes?.hasLostRequests === true) this.replica.log.noteLoss();
    switch (page.body.kind) {
      case "refused":
        return this.#refused(page.body.reason);
      case "below-floor":
        return this.#beginFullSync();
      case "log":
        return this.#takeLog(page.body);
      case "rows":
        return this.#takeRows(page.body, page.logNotes?.forgotten);
      case "copy":
        return this.#takeCopy(page.body, page.logNotes?.forgotten);
    }
  }

  /** The source cannot be asked, or does not answer. A first request of a copy is not repeated, because it makes another snapshot. */
  interrupted(): void {
    const { clock, timers } = this.#environment;
    const resumption = this.#resumption;
    if (resumption === undefined || this.progress.copy?.after === undefined) return this.#owner.suspend(this);
    if (!resumption.isAwaiting) return;
    if (!resumption.mayRepeat(clock.monotonicMs())) return this.#owner.suspend(this);
    this.#timeout?.cancel();
    this.#timeout = timers.after(REPEAT_MS, () => this.#request());
  }

  #request(): void {
    if (this.#hasEnded) return;
    const { progress, replica } = this;
    skipHeld(progress, replica);
    this.#awaitPage();
    this.#resumption?.asked();
    const { clock, links, liveness } = this.#environment;
    this.#growth.asked(clock.monotonicMs());
    const mayScale = progress.copy === undefined && liveness.featuresOf(this.source) >= FEATURES.largerPages;
    const scale = mayScale ? this.#owner.pageScale(this, this.#growth.scale) : 1;
    const isSent = links.send(this.source, {
      type: "catch-up-request",
      partition: replica.partition,
      session: this.id,
      target: progress.target,
      position: progress.position,
      rows: progress.rows,
      copy: progress.copy && { after: progress.copy.after, offer: replica.copy.leftovers?.offer },
      ...(scale > 1 ? { scale } : {}),
    });
    if (!isSent) this.interrupted();
  }

  /**
   * A source that sends pages of other sessions meanwhile is not silent: this one waits in its queue. Nor is a source silent
   * while a frame of it arrives, which may be the page: if the session ended, the page would be asked for again and again.
   */
  #awaitPage(): void {
    const { clock, links, timers } = this.#environment;
    const askedAtMs = clock.monotonicMs();
    this.#timeout = timers.after(PAGE_TIMEOUT_MS, () => {
      if (this.#owner.hasSentPages(this.source, askedAtMs) || links.isReceiving(this.source))
        this.#awaitPage();
      else this.interrupted();
    });
  }

  #refused(reason: string): void {
    this.#environment.log.debug({ partition: this.replica.partition, peer: this.source }, reason);
    this.#owner.refused(this);
  }

  #takeCopy(page: CatchUpCopyPage, forgotten: VersionVector | undefined): void {
    const { compared, entries, floor, isLast, target } = page;
    const { progress, replica } = this;
    this.#unjoined = undefined;
    if (progress.copy === undefined) return this.#owner.suspend(this);
    progress.target ??= target;
    progress.floor ??= floor;
    try {
      const { brought, kept } = replica.copy.take(page);
      this.#noteRows(brought);
      progress.rowsReceived += kept;
      this.#environment.counters.add("catch_up_rows_kept", kept);
      if (brought > 0 && compared === undefined) this.#owner.copiedFurther(this);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      return this.#refused(error.message);
    }
    if (isLast) return this.#adopt(progress.target, forgotten);
    progress.copy = { after: compared?.upTo ?? entries.lastKey };
    this.#continue();
  }

  #takeLog(page: CatchUpLogPage): void {
    const { progress, replica } = this;
    progress.target ??= page.target;
    const { target } = progress;
    replica.addPointers(page.entries);
    this.#joinRows(new PageRows(replica, page, page.isLast ? target : undefined), () => {
      progress.position = page.position;
      noteLeftOut(progress, page);
      this.#noteRows(page.rows.length);
      if (page.isLast) return this.#adopt(target, progress.forgotten);
      this.#save();
      this.#continue();
    });
  }

  #beginFullSync(): void {
    const { progress } = this;
    this.#environment.counters.add("full_syncs");
    // A removal in the old target may be of a write beyond it. The log would have told, and is gone.
    progress.target = undefined;
    progress.shown = undefined;
    progress.rows = { after: undefined };
    progress.leftOut = new Set();
    this.#request();
  }

  #takeRows(page: CatchUpRowPage, forgotten: VersionVector | undefined): void {
    const { progress, replica } = this;
    const after = progress.rows?.after;
    progress.target ??= page.target;
    // The floor of another source, or one that was cut since, may be higher. Ours has to be above all that was skipped, whoever skipped it.
    if (after === undefined || progress.floor === undefined) {
      // The last counters of an earlier attempt still hold, unless this floor closes more actors.
      if (progress.floor?.includesClosed(page.floor) !== true) progress.forgotten = undefined;
      progress.floor = aboveFloor(progress.floor ?? new VersionVector(), page.floor);
    }
    // All replicas hold the same of a closed actor, so any source that has forgotten the same actors knows their last counters.
    if (page.floor.includesClosed(progress.floor) && progress.floor.includesClosed(page.floor))
      progress.forgotten ??= forgotten;
    noteShown(progress, page.clock);
    progress.isChasing = areMostlyFresh(
      page.rows.map(({ live }) => live),
      progress.target,
    );
    const logStart = aboveFloor(progress.position, progress.floor);
    replica.rows.sync = new FullSync(progress.target, logStart, page.upTo);
    this.#joinRows(new PageRows(replica, page, undefined), () => {
      this.#noteRows(page.rows.length);
      this.#joinAbsent(new AbsentRows(replica, page, after), () => {
        if (page.upTo !== undefined) progress.rows = { after: page.upTo };
        else {
          progress.rows = undefined;
          progress.target = progress.shown;
          progress.position = logStart.copy();
        }
        this.#save();
        this.#continue();
      });
    });
  }

  /** Calls back in the turn that joins the last row. The progress is stored no sooner, so an interrupted page comes again. */
  #joinRows(rows: PageRows, done: () => void): void {
    if (rows.joinNext()) {
      this.#unjoined = undefined;
      return done();
    }
    this.#onceDurable(() => {
      this.#joinRows(rows, done);
      this.#owner.joinedLater(this);
    });
  }

  #joinAbsent(rows: AbsentRows, done: () => void): void {
    rows.listNext((error, rowKeys) => {
      if (this.#hasEnded) return;
      if (error !== undefined) this.#owner.suspend(this);
      else if (rows.join(rowKeys)) done();
      else this.#onceDurable(() => this.#joinAbsent(rows, done));
    });
  }

  #noteRows(count: number): void {
    this.#environment.counters.add("catch_up_rows", count);
    this.progress.rowsReceived += count;
  }

  /** The next page is asked for once this one is durable and paid for: the disk and the budget set the pace. */
  #continue(): void {
    this.#onceDurable(() => this.requestNext());
  }

  #onceDurable(next: () => void): void {
    this.#environment.commit.whenDurable(() => {
      if (!this.#hasEnded) next();
    });
  }

  #adopt(target: VersionVector, forgotten: VersionVector | undefined): void {
    const { commit, view } = this.#environment;
    // A former replica drops its copy once it has heard of this clock.
    const move = view.layout.moves?.find(({ partition }) => partition === this.replica.partition);
    if (move?.step === "leave") commit.flushSoon();
    this.replica.adopt(target, this.progress.floor, forgotten);
    this.#owner.adopted(this);
  }

  /** Stores the progress in the batch of the page or a later one, so that it never claims more than is on disk. */
  #save(): void {
    const { progress } = this;
    const { begin, floor, leftOut, position, rows } = progress;
    const { partition } = this.replica;
    const target = progress.shown ?? progress.target;
    if (target === undefined) return;
    const record = { begin, target, position, rows, floor, leftOut, isCopy: false };
    this.#environment.commit.put(catchUpKey(partition), sealCatchUp(partition, record));
  }
}
