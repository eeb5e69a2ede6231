/**
 * The link to one peer: two streams, one for each direction, because only the dialing end of a stream may have a wide
 * receive window (see `grpc-limits.ts`). Each node dials the other, and sends on the stream that it accepted.
 *
 *        lower number: leads                            higher number: follows
 *
 *        incoming  ○────── dial, Hello, link 7 ──────────▶○  outgoing
 *                  │◀───── Hello, frames ─────────────────│
 *        outgoing  ○◀───── dial, Hello, link 7 ───────────○  incoming
 *                  │────── Hello, frames ────────────────▶│
 *
 *        apart ──dial of the leader──▶ half ──both halves have the peer's Hello──▶ up
 *          ▲                            │                                         │
 *          └── either half is over: end the other, tell `onDown` if it was up ────┴
 *
 * Both ends must put the same two streams together, or what one sends on a link that is up reaches the other between
 * two links. So the leader numbers its dials at random, and the follower dials back, at once, with the number that it
 * accepted. A stream is half of one link at most. A link is up at an end only after the other end accepted both
 * streams' Hellos, so no honest frame comes before that.
 *
 * Races: a follower that accepts a newer dial knows that the leader is through with the older one, and drops it. A
 * follower with nothing to answer dials all the same, as link 0, and is turned away: so the leader hears that it is there
 * again, and dials at once, and whoever is refused hears why on its own dial, even when both refuse each other. A peer that restarted cannot know the number of a half that
 * stands from before; and both Hellos must name one instance.
 */
import { randomBytes } from "node:crypto";
import { status } from "@grpc/grpc-js";
import type { PeerAddress, PeerHello } from "../../transport.js";
import { BACKOFF_MAX_MS } from "./grpc-backoff.js";
import type { FrameCompression } from "./grpc-compression.js";
import { type DialerOptions, noAnswerTo, PeerDialer } from "./grpc-dialer.js";
import type { Ending } from "./grpc-ending.js";
import type { IncomingEnding } from "./grpc-incoming-stream.js";
import { DIAL_TIMEOUT_MS } from "./grpc-limits.js";
import { linkProblem } from "./grpc-link-problem.js";
import type { OutgoingStream } from "./grpc-outgoing-stream.js";

/** What a dial says that answers none. */
const NO_LINK = "0";

/** Unless it is gone, a peer whose dial has ended has dialled again by then, and has its answer. */
const REDIAL_MS_MAX = BACKOFF_MAX_MS + DIAL_TIMEOUT_MS;

/** A peer that has taken so many dials in a row would have dialled this node, too, if it could. */
const ONE_WAY_DIALS = 3;
const ONE_WAY =
  "it is reached, but does not dial back: it has another address for this node, or cannot reach that; its own status tells which address it dials";

/** The codes with which a node ends a stream because something is wrong, and not because it has no use for it any more. */
const FAULTS: ReadonlySet<status> = new Set([
  status.DEADLINE_EXCEEDED,
  status.FAILED_PRECONDITION,
  status.INVALID_ARGUMENT,
]);

export interface PairEvents {
  onUp(hello: PeerHello): void;
  onFrame(peerNumber: number, frame: Buffer): void;
  /** Called once for each `onUp`; also from within `end`, `send` and `close`. */
  onDown(peerNumber: number): void;
  onRefused(peerNumber: number, reason: string): void;
}

export class PairLink {
  readonly peer: PeerAddress;
  readonly #options: DialerOptions;
  readonly #events: PairEvents;
  readonly #compression: FrameCompression | undefined;
  readonly #isLeader: boolean;
  readonly #dialer: PeerDialer;
  #outgoing: OutgoingStream | undefined;
  #isUp = false;
  /** Why this node refuses the peer. */
  #refusal: string | undefined;
  #refusedAtMs = 0;
  /** What came of the last dial, if no link did. */
  #failure: string | undefined;
  /** The dials that the peer has taken since it last dialled this node. */
  #takenDials = 0;
  /** When one of the two nodes last took a dial of the other that has not become a link. */
  #halfAtMs = Number.NEGATIVE_INFINITY;

  /**
   * Dials at once.
   *
   * @param compression of the frames to the peer; undefined: none
   */
  constructor(peer: PeerAddress, options: DialerOptions, events: PairEvents, compression?: FrameCompression) {
    this.peer = peer;
    this.#compression = compression;
    this.#options = options;
    this.#events = events;
    this.#isLeader = options.self.number < peer.number;
    this.#dialer = new PeerDialer(peer, options, {
      nextLinkId: () => this.#nextLinkId(),
      onGreeted: () => {
        this.#noteTaken();
        this.#join();
      },
      onFrame: (frame) => events.onFrame(peer.number, frame),
      onOver: (ending) => {
        this.#noteFailure(ending);
        this.end(ending);
      },
      onRefused: (reason) => events.onRefused(peer.number, reason),
    });
    this.#dialer.dial();
  }

  get queuedBytes(): number {
    return this.#outgoing?.queuedBytes ?? 0;
  }

  /** See `Transport`. The peer sends its frames on the stream that this node dialled. */
  get receivedBytes(): number {
    return this.#dialer.stream?.receivedBytes ?? 0;
  }

  /** Why the link is down. Undefined if it is up, or if nothing is known. */
  get problem(): string | undefined {
    return this.#isUp ? undefined : (this.#refusal ?? this.#failure);
  }

  /** See `Transport.isHalfLinked`. A half waits for the other one before it is dialled again. */
  get isHalf(): boolean {
    if (this.#isUp) return false;
    return performance.now() - this.#halfAtMs < this.#options.limits.pairTimeoutMs + REDIAL_MS_MAX;
  }

  /** This node refused the peer's Hello. */
  refused(reason: string): void {
    this.#refusal = reason;
    this.#refusedAtMs = performance.now();
  }

  send(frame: Uint8Array): void {
    if (this.#isUp) this.#outgoing?.sendFrame(frame);
  }

  /** The peer dialled, and its Hello was not refused. */
  accept(stream: OutgoingStream, linkId: string): void {
    this.#refusal = undefined;
    this.#takenDials = 0;
    this.#halfAtMs = performance.now();
    if (!this.#isLeader) {
      this.end({ code: status.ABORTED, reason: "the peer dialled anew" });
    } else if (this.#outgoing !== undefined || this.#dialer.stream?.linkId !== linkId) {
      stream.end(status.UNAVAILABLE, noAnswerTo(this.#options.self.number));
      // It is there again: no need to wait until the next dial is due.
      if (this.#dialer.stream === undefined) this.#dialer.dial();
      return;
    }
    this.#outgoing = stream;
    stream.sendHello(this.#options.self);
    if (!this.#isLeader) this.#dialer.dial();
    this.#join();
  }

  /** A stream is over that may have been accepted here. */
  outgoingOver(stream: OutgoingStream, ending: Ending): void {
    if (stream === this.#outgoing) this.end(ending);
  }

  /** Ends both halves, or the one that there is; the link is dialled again. */
  end(ending: Ending): void {
    const { nodeId: peer, number } = this.peer;
    const [outgoing, wasUp] = [this.#outgoing, this.#isUp];
    this.#outgoing = undefined;
    this.#isUp = false;
    outgoing?.end(toldCode(ending.code), ending.reason);
    this.#dialer.hangUp(ending);
    if (!wasUp) return;
    this.#options.log.info(
      { peer, code: status[ending.code], reason: ending.reason },
      "link to peer is down",
    );
    this.#events.onDown(number);
  }

  /** Ends what there is and dials no more. */
  close(ending: Ending): void {
    this.#dialer.close(ending);
    this.end(ending);
  }

  /** Keeps for operators why a dial became no link. */
  #noteFailure({ code, isAnswer, reason, upMs }: IncomingEnding): void {
    if (reason === noAnswerTo(this.peer.number)) this.#noteTaken();
    else if (isAnswer || (upMs === undefined && FAULTS.has(code))) {
      this.#failure = linkProblem(reason, this.peer.address);
      if (performance.now() - this.#refusedAtMs > REDIAL_MS_MAX) this.#refusal = undefined;
    }
  }

  /** The peer has taken our Hello, so what went wrong before is mended. */
  #noteTaken(): void {
    this.#halfAtMs = performance.now();
    this.#failure = ++this.#takenDials >= ONE_WAY_DIALS ? ONE_WAY : undefined;
  }

  #nextLinkId(): string {
    if (this.#isLeader) return randomBytes(8).readBigUInt64LE().toString();
    return this.#outgoing?.greeting?.linkId ?? NO_LINK;
  }

  /** The link is up once both halves have the peer's Hello. */
  #join(): void {
    const [incoming, outgoing] = [this.#dialer.stream, this.#outgoing];
    const hello = outgoing?.greeting?.hello;
    if (outgoing === undefined || hello === undefined || incoming?.hello === undefined) return;
    if (incoming.hello.instance !== hello.instance) {
      this.end({ code: status.ABORTED, reason: "the two halves of the link are of two processes" });
      return;
    }
    incoming.open();
    outgoing.open(this.#compression);
    this.#isUp = true;
    this.#failure = undefined;
    this.#halfAtMs = Number.NEGATIVE_INFINITY;
    this.#events.onUp(hello);
  }
}

/** The peer of a link that ended because we were refused was not refused itself. */
function toldCode(code: status): status {
  return code === status.FAILED_PRECONDITION ? status.ABORTED : code;
}
