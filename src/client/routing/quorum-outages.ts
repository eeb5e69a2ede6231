/**
 * Remembers where a quorum was lacking: at one node, which may have lost its peers, or in a region, whose other replicas may be gone.
 * These nodes refuse each request in good health, so no circuit breaker opens; without this memory every request would first be refused
 * there, and the retry budget would run out long before the outage ends. While a place is out, requests go past it;
 * when its wait is over one request tries it, and the others follow once that one is answered.
 */
import { WAIT_MS_MAX, WAIT_MS_MIN } from "./circuit-breaker.js";

/** What a quorum is lacking for: a partition, at a node or in a region, at a consistency level. */
type Place = string;

export function outageKey(region: string, partition: number, consistency: string | number): Place {
  return `${partition}/${consistency}/${region}`;
}

export function nodeOutageKey(nodeId: string, partition: number, consistency: string | number): Place {
  return `${partition}/${consistency}/node/${nodeId}`;
}

/** Beyond this many places everything is forgotten and learned anew. */
const PLACES_MAX = 16_384;

/**
 * Everything is forgotten once no quorum was lacking for this time. A place that still lacks one fails a trial much sooner. Others may never
 * be asked again, and calls take their short path only while nothing is remembered.
 */
const FORGET_MS = 3 * WAIT_MS_MAX;

interface Outage {
  failures: number;
  untilMs: number;
}

export class QuorumOutages {
  readonly #outages = new Map<Place, Outage>();
  #failedAtMs = 0;

  /** Nothing is out anywhere, as a rule. */
  get isEmpty(): boolean {
    return this.#outages.size === 0;
  }

  /** True when a request should go past this place. False claims the trial: the next to ask waits again. */
  isOut(place: Place, nowMs: number): boolean {
    const outage = this.#outages.get(place);
    if (outage === undefined) return false;
    if (nowMs < outage.untilMs) return true;
    outage.untilMs = nowMs + WAIT_MS_MIN;
    return false;
  }

  /** Whether it was lacking there a moment ago. Claims no trial. */
  isRecent(place: Place, nowMs: number): boolean {
    return nowMs < (this.#outages.get(place)?.untilMs ?? 0);
  }

  failed(place: Place, nowMs: number): void {
    this.#failedAtMs = nowMs;
    const failures = this.#outages.get(place)?.failures ?? 0;
    if (failures === 0 && this.#outages.size >= PLACES_MAX) this.#outages.clear();
    const waitMs = Math.min(WAIT_MS_MAX, WAIT_MS_MIN * 2 ** Math.min(failures, 16));
    this.#outages.set(place, { failures: failures + 1, untilMs: nowMs + waitMs });
  }

  answered(place: Place): void {
    this.#outages.delete(place);
  }

  forgetIfOver(nowMs: number): void {
    if (!this.isEmpty && nowMs - this.#failedAtMs >= FORGET_MS) this.#outages.clear();
  }
}
