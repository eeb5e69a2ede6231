/**
 * Judges this node's wall clock by those of its peers, and says which time the node may go by (rule 21). The nodes of a host with
 * `--cores` share one clock, so they count as one, and cannot confirm each other.
 */
import type { Runtime } from "../runtime/index.js";
import type { LayoutView } from "../topology/index.js";
import { CLOCKS_MIN, driftFromMedian } from "./clock-filter.js";
import type { FailureDetector } from "./failure-detector.js";

/**
 * A drift beyond this is remembered when the peers that showed it are gone. A smaller one may be an error of measurement on a line that is
 * about to fail, and must not keep a cut-off node from writing.
 */
const GROSS_DRIFT_MS = 60_000;
/** For this long, a drift that jumps of our clock explain is not remembered. If the machine was suspended, it is the measurements that are old. */
const AFTER_JUMP_MS = 10_000;

interface ClockSettings {
  readonly self: { readonly number: number };
  readonly view: LayoutView;
  readonly maxClockDriftMs: number;
}

/** As measured at one moment of the monotonic clock. */
interface ClockOffsets {
  readonly atMs: number;
  /** The offsets hold for this reading of our wall clock. The clock may have been set before the next one. */
  readonly wallMs: number;
  readonly peersMs: readonly number[];
  /** Of our own from the median; undefined if nobody can tell. */
  readonly driftMs: number | undefined;
  /** How many clocks the median was taken of. */
  readonly clocks: number;
}

const NO_OFFSETS: ClockOffsets = { atMs: -1, wallMs: 0, peersMs: [], driftMs: undefined, clocks: 0 };

export class ClockCheck {
  readonly #runtime: Pick<Runtime, "clock" | "log">;
  readonly #detector: Pick<FailureDetector, "clockOffsetMs">;
  readonly #settings: () => ClockSettings;
  #offsets = NO_OFFSETS;
  /** The last measurement with a median, if it showed a gross drift. */
  #gross: ClockOffsets | undefined;
  /** What is left of that drift at least. A jump may be a step of the clock or the end of a suspension, so each counts as a correction. */
  #grossLeftMs = 0;
  /** Whether the clock was found grossly ahead, and has since been neither set back nor confirmed by a majority. Neighbours may be just as wrong. */
  #mayBeAhead = false;
  /** The wall clock minus the monotonic one, at the last measurement. */
  #leadMs: number | undefined;
  #jumpedAtMs = Number.NEGATIVE_INFINITY;
  /** The sum of the sizes of the jumps until then that have followed each other closely. */
  #jumpsMs = 0;
  #logged: "well" | "drifting" | "unconfirmed" | "apart" = "well";

  constructor(
    runtime: Pick<Runtime, "clock" | "log">,
    detector: Pick<FailureDetector, "clockOffsetMs">,
    settings: () => ClockSettings,
  ) {
    this.#runtime = runtime;
    this.#detector = detector;
    this.#settings = settings;
  }

  /** Whether more clocks could not change the judgement much. That takes a majority or all, because neighbours may be as wrong as this node. */
  get isSettled(): boolean {
    const { length } = this.#settings().view.machines;
    return length < CLOCKS_MIN || this.#measured().peersMs.length + 1 === length || this.#isTimeAgreed();
  }

  /** Whether a majority confirms our clock, and no peer contradicts it. A heartbeat of this very millisecond counts. */
  isUndisputed(): boolean {
    this.#offsets = NO_OFFSETS;
    return this.#isTimeAgreed() && this.#measured().peersMs.every((offsetMs) => this.#isNear(offsetMs));
  }

  /** Why our clock forbids coordinating writes; undefined when it does not. */
  drift(): string | undefined {
    const { clocks, driftMs = 0 } = this.#measured();
    if (this.#isNear(driftMs)) return undefined;
    return `this node's clock is ${Math.round(driftMs)} ms from the median of ${clocks} nodes, more than ${this.#settings().maxClockDriftMs}; nothing was written: set the clock, and write through another node meanwhile`;
  }

  /** Our wall clock; the median of all, while ours is beyond the bound. */
  nowMs(): number {
    const { driftMs = 0, wallMs } = this.#measured();
    return this.#isNear(driftMs) ? wallMs : Math.floor(wallMs - driftMs);
  }

  /**
   * A time that the clocks of all who may coordinate a write have passed: two of them are at most twice the bound apart.
   * Undefined while ours is beyond the bound or may be far ahead, and while too few others are there to tell. Unless a majority agrees
   * on the time, the slowest clock counts.
   */
  commonPastMs(): number | undefined {
    const { maxClockDriftMs, view } = this.#settings();
    const { driftMs, peersMs, wallMs } = this.#measured();
    if (peersMs.length + 1 < Math.min(CLOCKS_MIN, view.machines.length)) return undefined;
    if (driftMs !== undefined && !this.#isNear(driftMs)) return undefined;
    if (this.#mayBeAhead) return undefined;
    const behindMs = driftMs !== undefined && this.#isTimeAgreed() ? 0 : Math.min(0, ...peersMs);
    return Math.floor(wallMs + behindMs - 2 * maxClockDriftMs);
  }

  /** Logs it if the judgement has changed. */
  report(): void {
    const drift = this.drift();
    const calm = this.#mayBeAhead ? "unconfirmed" : "well";
    const state = drift !== undefined ? "drifting" : this.#isApart() ? "apart" : calm;
    if (state === this.#logged) return;
    this.#logged = state;
    const { log } = this.#runtime;
    if (drift !== undefined) log.error({}, drift);
    else if (state === "unconfirmed")
      log.warn(
        {},
        "this node's clock was found far ahead, and no majority has confirmed it since; it removes no expired rows until then: set the clock, or restart the node if the clock is right",
      );
    else if (state === "well") log.warn({}, "this node's clock is within the allowed drift again");
    else
      log.warn(
        {},
        `this node's clock and those of others are more than ${this.#settings().maxClockDriftMs} ms apart, and no majority tells which are wrong: synchronize all`,
      );
  }

  /** Whether the clocks of a majority of the machines are near the median, or near ours while there is no median. */
  #isTimeAgreed({ driftMs = 0, peersMs } = this.#measured()): boolean {
    const near = [0, ...peersMs].filter((offsetMs) => this.#isNear(offsetMs + driftMs));
    return 2 * near.length > this.#settings().view.machines.length;
  }

  /** The clocks disagree, and nobody can tell which are wrong. */
  #isApart(): boolean {
    const { driftMs, peersMs } = this.#measured();
    return driftMs === undefined && !peersMs.every((offsetMs) => this.#isNear(offsetMs));
  }

  #isNear(offsetMs: number): boolean {
    return Math.abs(offsetMs) <= this.#settings().maxClockDriftMs;
  }

  /** Every write asks, so a result is kept for a millisecond. The wall clock is compared, too, because the monotonic one misses a suspension. */
  #measured(): ClockOffsets {
    const { clock } = this.#runtime;
    const { atMs, wallMs } = this.#offsets;
    if (Math.floor(clock.monotonicMs()) !== atMs || !this.#isNear(clock.wallMs() - wallMs)) this.#measure();
    return this.#offsets;
  }

  #measure(): void {
    const { clock } = this.#runtime;
    const nowMs = clock.monotonicMs();
    const wallMs = clock.wallMs();
    const atMs = Math.floor(nowMs);
    this.#noteJump(wallMs - nowMs, atMs);
    const peersMs = this.#peerOffsetsMs(nowMs, wallMs);
    const driftMs = driftFromMedian(peersMs, this.#settings().maxClockDriftMs);
    this.#offsets = this.#withGrossDrift({ atMs, wallMs, peersMs, driftMs, clocks: peersMs.length + 1 });
    if ((this.#offsets.driftMs ?? 0) > GROSS_DRIFT_MS) this.#mayBeAhead = true;
    else if (this.#mayBeAhead && peersMs.length > 0) this.#mayBeAhead = !this.#isTimeAgreed(this.#offsets);
  }

  /** One for each other machine that is heard. */
  #peerOffsetsMs(nowMs: number, wallMs: number): number[] {
    const { self, view } = this.#settings();
    const own = view.machineOf(self.number);
    const offsetsMs: number[] = [];
    for (const machine of view.machines) {
      const offsetMs = machine === own ? undefined : this.#detector.clockOffsetMs(machine, nowMs, wallMs);
      if (offsetMs !== undefined) offsetsMs.push(offsetMs);
    }
    return offsetsMs;
  }

  /**
   * A clock that was found grossly wrong does not become right because a peer restarts. It counts as wrong until it is set by about as much,
   * until a peer agrees with it, or until no peer is left that could.
   */
  #withGrossDrift(now: ClockOffsets): ClockOffsets {
    if (now.driftMs !== undefined) {
      this.#grossLeftMs = Math.abs(now.driftMs) - this.#recentJumpsMs(now.atMs);
      this.#gross = this.#grossLeftMs > GROSS_DRIFT_MS ? now : undefined;
      return now;
    }
    if (this.#gross === undefined) return now;
    const isStillWrong =
      !now.peersMs.some((offsetMs) => this.#isNear(offsetMs)) && this.#settings().view.machines.length > 1;
    if (isStillWrong) return { ...now, driftMs: this.#gross.driftMs, clocks: this.#gross.clocks };
    this.#gross = undefined;
    return now;
  }

  #noteJump(leadMs: number, atMs: number): void {
    const jumpMs = leadMs - (this.#leadMs ?? leadMs);
    this.#leadMs = leadMs;
    if (this.#isNear(jumpMs)) return;
    this.#jumpsMs = this.#recentJumpsMs(atMs) + Math.abs(jumpMs);
    this.#jumpedAtMs = atMs;
    if (jumpMs < -GROSS_DRIFT_MS) this.#mayBeAhead = false;
    const gross = this.#gross;
    if (gross?.driftMs === undefined) return;
    this.#grossLeftMs -= Math.abs(jumpMs);
    const staysGross = this.#grossLeftMs > GROSS_DRIFT_MS;
    this.#gross = staysGross ? { ...gross, driftMs: gross.driftMs + jumpMs } : undefined;
  }

  #recentJumpsMs(atMs: number): number {
    return atMs - this.#jumpedAtMs < AFTER_JUMP_MS ? this.#jumpsMs : 0;
  }
}
