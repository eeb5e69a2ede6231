/**
 * The failure detector. A peer is alive while its link is up, it was heard within the timeout, and it says that it hears
 * this node. The last condition matters in a one-way partition, where both sides must stop relying on each other.
 */
import type { HeartbeatMessage } from "../codec/index.js";
import { ClockFilter } from "./clock-filter.js";

export const HEARTBEAT_MS = 500;
export const FAILURE_TIMEOUT_MS = 3_000;
/** A link on which bytes arrive is kept for so long without a heartbeat. At 2 Mbit/s, the longest batch takes nine minutes. */
export const FRAME_TIMEOUT_MS = 600_000;
/** A link counts as flapping once it has ended in silence so many times. Each time is a flap. */
const FLAPS_MIN = 3;
/** A flap has its effects for this long. */
const FLAP_MS = 20_000;
/** Flaps add up unless they are further apart than this. It exceeds `FLAP_MS`, because a link that is avoided may not flap until it is used again. */
const FLAPS_APART_MS = 60_000;

export interface PeerHealth {
  readonly isLinked: boolean;
  readonly isAlive: boolean;
  /** See `FailureDetector.isFlapping`. */
  readonly isFlapping: boolean;
  /** Milliseconds since it was heard; 0 when it never was. */
  readonly silentMs: number;
  readonly roundTripMs: number;
  /** Its wall clock minus ours, corrected for the way. Undefined before the first round trip. */
  readonly clockOffsetMs: number | undefined;
}

interface Peer {
  isLinked: boolean;
  heardAtMs: number;
  hearsUs: boolean;
  /** Whether a heartbeat has come on this link. Until then, the estimate of its clock does not count. */
  hasHeartbeat: boolean;
  /** The peer's `sentMs` to echo, and when it came. */
  sentMs: number;
  /** The bytes that had come over its link when we last looked, and when we first saw so many. */
  receivedBytes: number;
  receivedAtMs: number;
  /**
   * When the last long frame was through. All heartbeats that waited behind it come then, and measure how long they waited. What
   * they echo was sent before.
   */
  heldUpUntilMs: number;
  readonly filter: ClockFilter;
  /** When we sent the last heartbeat that the peer has echoed, or when the link was made. */
  echoedMs: number;
  /** How many links have ended in silence, in either direction, each soon after the one before, and when the last one did. */
  flaps: number;
  flappedAtMs: number;
}

/** Before the first measurement a peer is taken to be so far away. */
const ROUND_TRIP_GUESS_MS = 100;

export class FailureDetector {
  readonly #peers = new Map<number, Peer>();

  linkUp(peer: number, nowMs: number): void {
    const known = this.#peers.get(peer);
    const filter = known?.filter ?? new ClockFilter();
    // The handshake went both ways: that counts as hearing and being heard.
    this.#peers.set(peer, {
      isLinked: true,
      heardAtMs: nowMs,
      hearsUs: true,
      hasHeartbeat: false,
      sentMs: 0,
      receivedBytes: 0,
      receivedAtMs: nowMs,
      heldUpUntilMs: 0,
      filter,
      echoedMs: nowMs,
      flaps: known?.flaps ?? 0,
      flappedAtMs: known?.flappedAtMs ?? 0,
    });
  }

  linkDown(peer: number, nowMs: number): void {
    const known = this.#peers.get(peer);
    if (known?.isLinked !== true) return;
    known.isLinked = false;
    if (!isSilent(known, nowMs) && nowMs - known.echoedMs <= FAILURE_TIMEOUT_MS) return;
    known.flaps = nowMs - known.flappedAtMs <= FLAPS_APART_MS ? known.flaps + 1 : 1;
    known.flappedAtMs = nowMs;
  }

  /** @param nowMs monotonic; @param wallMs our wall clock at the same moment */
  heartbeat(from: number, message: HeartbeatMessage, nowMs: number, wallMs: number): void {
    const peer = this.#peers.get(from);
    if (peer === undefined) return;
    if (isSilent(peer, nowMs) && isSending(peer, nowMs)) peer.heldUpUntilMs = nowMs;
    if (!peer.hasHeartbeat) peer.filter.beginAnew(message.wallMs - nowMs, FAILURE_TIMEOUT_MS);
    peer.hasHeartbeat = true;
    peer.heardAtMs = nowMs;
    peer.hearsUs = message.isHeard;
    peer.sentMs = message.sentMs;
    peer.echoedMs = Math.max(peer.echoedMs, message.echoMs);
    if (message.echoMs === 0 || message.echoMs < peer.heldUpUntilMs) return;
    const roundTripMs = Math.max(0, nowMs - message.echoMs - message.echoDelayMs);
    peer.filter.add({ roundTripMs, offsetMs: message.wallMs + roundTripMs / 2 - nowMs }, wallMs - nowMs);
  }

  /** @param bytes all that has come over the link of the peer */
  received(from: number, bytes: number, nowMs: number): void {
    const peer = this.#peers.get(from);
    if (peer === undefined || peer.receivedBytes === bytes) return;
    peer.receivedBytes = bytes;
    peer.receivedAtMs = nowMs;
  }

  /** What to tell a peer about its last heartbeat. */
  echo(peer: number, nowMs: number): Pick<HeartbeatMessage, "echoMs" | "echoDelayMs" | "isHeard"> {
    const known = this.#peers.get(peer);
    if (known === undefined || known.sentMs === 0)
      return { echoMs: 0, echoDelayMs: 0, isHeard: known !== undefined && !isSilent(known, nowMs) };
    return {
      echoMs: known.sentMs,
      echoDelayMs: Math.max(0, nowMs - known.heardAtMs),
      isHeard: !isSilent(known, nowMs),
    };
  }

  /**
   * Linked peers that were silent for too long: their links are to be closed. While bytes arrive, heartbeats may wait behind a
   * long frame. The next link would have to carry that frame again, and would end the same way.
   */
  silent(nowMs: number): number[] {
    const silent: number[] = [];
    this.#peers.forEach((peer, number) => {
      if (peer.isLinked && isSilent(peer, nowMs) && !isSending(peer, nowMs)) silent.push(number);
    });
    return silent;
  }

  isAlive(peer: number, nowMs: number): boolean {
    const known = this.#peers.get(peer);
    return known !== undefined && isAlive(known, nowMs);
  }

  /**
   * Whether one link after the other is made and then falls silent. On a path that loses large packets, handshakes pass and writes do
   * not. The peer then counts as alive most of the time, and yet no write gets through.
   */
  isFlapping(peer: number, nowMs: number): boolean {
    return recentFlaps(this.#peers.get(peer), nowMs) >= FLAPS_MIN;
  }

  /** Whether a link has lately ended in silence. That is too little to give the peer up, and enough to prefer another one. */
  hasFlapped(peer: number, nowMs: number): boolean {
    return recentFlaps(this.#peers.get(peer), nowMs) > 0;
  }

  /** See `PeerHealth`. Of the first of the members that is alive and was measured; undefined if there is none. */
  clockOffsetMs(
    members: readonly { readonly number: number }[],
    nowMs: number,
    wallMs: number,
  ): number | undefined {
    for (const { number } of members) {
      const peer = this.#peers.get(number);
      const best = peer?.hasHeartbeat === true && isAlive(peer, nowMs) ? peer.filter.best : undefined;
      if (best !== undefined) return best.offsetMs + nowMs - wallMs;
    }
    return undefined;
  }

  roundTripMs(peer: number): number {
    return this.#peers.get(peer)?.filter.best?.roundTripMs ?? ROUND_TRIP_GUESS_MS;
  }

  /** @param nowMs monotonic; @param wallMs our wall clock at the same moment */
  health(peer: number, nowMs: number, wallMs: number): PeerHealth {
    const known = this.#peers.get(peer);
    const best = known?.filter.best;
    return {
      isLinked: known?.isLinked === true,
      isAlive: this.isAlive(peer, nowMs),
      isFlapping: this.isFlapping(peer, nowMs),
      silentMs: known === undefined ? 0 : nowMs - known.heardAtMs,
      roundTripMs: this.roundTripMs(peer),
      clockOffsetMs: best === undefined ? undefined : best.offsetMs + nowMs - wallMs,
    };
  }
}

function recentFlaps(peer: Peer | undefined, nowMs: number): number {
  return peer !== undefined && nowMs - peer.flappedAtMs <= FLAP_MS ? peer.flaps : 0;
}

function isAlive(peer: Peer, nowMs: number): boolean {
  return peer.isLinked && peer.hearsUs && !isSilent(peer, nowMs);
}

function isSending(peer: Peer, nowMs: number): boolean {
  return nowMs - peer.receivedAtMs <= FAILURE_TIMEOUT_MS && nowMs - peer.heardAtMs <= FRAME_TIMEOUT_MS;
}

function isSilent(peer: Peer, nowMs: number): boolean {
  return nowMs - peer.heardAtMs > FAILURE_TIMEOUT_MS;
}
