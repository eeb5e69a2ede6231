/**
 * Queues the catch-up pages that have arrived, and takes them one by one. Taking the pages of all sessions at once would
 * block every live request for half a second. While live writes arrive, the node rests for longer than the pages before
 * the rest took, so that live requests get most of this node's time. It rests longer still while it has clients of its own, as after
 * a cut between regions. A page that a call waits for goes first, and does not wait for that longer rest unless it has already begun.
 */
import type { CatchUpPage } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import type { AwaitedPartitions } from "./awaited-partitions.js";
import { MovePace } from "./move-pace.js";
import { bytesOf, CatchUpThrottle } from "./throttle.js";

/**
 * Small pages are taken without a rest until they have taken this time together. After a short absence, each partition gets a page of a
 * few rows, and live writes wait for it. With a rest for each, these writes would time out on a busy machine.
 */
const WORK_MS_MIN = 2;

export class CatchUpIntake {
  readonly #environment: Environment;
  readonly #throttle: CatchUpThrottle;
  readonly #moves: MovePace;
  readonly #awaited: Pick<AwaitedPartitions, "has">;
  readonly #take: (from: number, page: CatchUpPage) => void;
  /** Pages that wait: one for each session at most, and those of sessions that have ended. */
  readonly #arrived: { readonly from: number; readonly page: CatchUpPage }[] = [];
  #isDue = false;
  /** The time that pages have taken since the last rest. */
  #workedMs = 0;
  /** How much later than planned the last rest ended. */
  #lateMs = 0;
  #pause: Timer | undefined;

  constructor(
    environment: Environment,
    bytesPerSecond: number,
    awaited: Pick<AwaitedPartitions, "has">,
    take: (from: number, page: CatchUpPage) => void,
  ) {
    this.#environment = environment;
    this.#throttle = new CatchUpThrottle(bytesPerSecond);
    this.#moves = new MovePace(environment);
    this.#awaited = awaited;
    this.#take = take;
  }

  /** See `MovePace`. */
  isBounded(partition: number): boolean {
    return this.#moves.isBounded(partition);
  }

  /** A page of this partition is to be asked for. Returns how long to wait before that. */
  pauseBefore(partition: number): number {
    const nowMs = this.#environment.clock.monotonicMs();
    return Math.max(this.#throttle.pauseMs(nowMs), this.#moves.pauseBefore(partition, nowMs));
  }

  /** See `CatchUpThrottle`. */
  get pageScale(): number {
    return this.#throttle.pageScale;
  }

  /** See `CatchUpThrottle`. */
  noteMissing(missing: number | undefined): void {
    this.#throttle.noteMissing(missing);
  }

  add(from: number, page: CatchUpPage): void {
    const nowMs = this.#environment.clock.monotonicMs();
    this.#noteLive(nowMs);
    const bytes = bytesOf(page.body);
    this.#throttle.pay(nowMs, bytes);
    this.#moves.took(page.partition, nowMs, bytes);
    this.#arrived.push({ from, page });
    this.#takeSoon();
  }

  close(): void {
    this.#pause?.cancel();
    this.#arrived.length = 0;
  }

  #noteLive(nowMs: number): void {
    const { counters } = this.#environment;
    this.#throttle.noteLive(nowMs, counters.get("deltas_received") + counters.get("writes_coordinated"));
  }

  /** The place of the first page that a call waits for, or -1. */
  get #firstAwaited(): number {
    return this.#arrived.findIndex(({ page }) => this.#awaited.has(page.partition));
  }

  #takeSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#environment.timers.endOfTurn(() => this.#takeNext());
  }

  #takeNext(): void {
    const { clock, live, timers } = this.#environment;
    const [next] = this.#arrived.splice(Math.max(0, this.#firstAwaited), 1);
    this.#isDue = false;
    if (next === undefined) return;
    const startMs = clock.monotonicMs();
    this.#take(next.from, next.page);
    const endMs = clock.monotonicMs();
    this.#noteLive(endMs);
    this.#workedMs += endMs - startMs;
    if (this.#workedMs < WORK_MS_MIN) return this.#takeSoon();
    const isAwaited = this.#awaited.has(next.page.partition) || this.#firstAwaited >= 0;
    // The source of a copy sets its pace.
    const favoursClients = live.isPresent && next.page.body.kind !== "copy" && !isAwaited;
    const restMs = this.#throttle.restAfter(endMs, this.#workedMs, this.#lateMs, favoursClients);
    this.#workedMs = 0;
    this.#lateMs = 0;
    if (restMs === 0) return this.#takeSoon();
    this.#isDue = true;
    this.#pause = timers.after(restMs, () => {
      this.#lateMs = clock.monotonicMs() - endMs - restMs;
      this.#takeNext();
    });
  }
}
