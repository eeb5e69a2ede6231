/**
 * All links of a node. Frames from the transport become messages for the parts of the node, and the messages of one turn
 * become one frame for each peer. If a peer sends bytes that are no valid frame, its link is closed, and nothing else
 * happens. While reads wait for the disk, frames first pass through `WaitingFrames`.
 */
import { latestCredibleHlc } from "../../causality/index.js";
import {
  type AuditReplyMessage,
  CodecError,
  encodeMessage,
  type Message,
  readFrame,
} from "../../codec/index.js";
import type { Clock, Log, Runtime, Timers, Transport } from "../../runtime/index.js";
import type { Prefetcher } from "../../storage/index.js";
import type { Fill } from "../bounds.js";
import type { Counters } from "../counters.js";
import { HeldAnswers } from "./held-answers.js";
import { PeerLink, SHORT_BYTES_MAX } from "./peer-link.js";
import { WaitingFrames } from "./waiting-frames.js";

/**
 * A link is closed once its frames wait this long for their rows. The peer then goes on without this node, and a catch-up brings its writes at the
 * pace of the disk. Otherwise all answers of the peer would come ever later, while the node still counts as alive.
 */
const BACKLOG_MS_MAX = 3_000;

/** Messages that answer a request. */
export type Reply =
  | Extract<
      Message,
      {
        type:
          | "read-reply"
          | "compare-reply"
          | "range-reply"
          | "changes-reply"
          | "repair-reply"
          | "lookup-reply"
          | "forward-reply"
          | "drain-reply"
          | "hold-reply"
          | "stamp-reply"
          | "vote-reply"
          | "report-reply"
          | "catch-up-page";
      }
    >
  | AuditReplyMessage;

interface LinkEvents {
  message(from: number, message: Message): void;
  /** Called before the frames of a turn are sent, as the last chance to add to them. */
  beforeFlush(): void;
  /** What stands first in each frame to the peer. Undefined: nothing. */
  header(peer: number): Message | undefined;
}

export class PeerLinks {
  /** While the messages of a frame are handled: how long it has waited for its rows. Otherwise 0. */
  waitedMs = 0;
  readonly #transport: Transport;
  readonly #timers: Timers;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #counters: Counters;
  readonly #held: HeldAnswers;
  readonly #prefetcher: Prefetcher | undefined;
  readonly #links = new Map<number, PeerLink>();
  readonly #waiting = new Map<number, WaitingFrames>();
  readonly #sentBytes = new Map<number, number>();
  /** By peer, the bytes that had come over its link when its last frame was whole. */
  readonly #wholeBytes = new Map<number, number>();
  readonly #upAtMs = new Map<number, number>();
  #events: LinkEvents | undefined;
  #isFlushScheduled = false;

  constructor(
    { transport, timers, clock, log }: Pick<Runtime, "transport" | "timers" | "clock" | "log">,
    counters: Counters,
    prefetcher?: Prefetcher,
  ) {
    this.#prefetcher = prefetcher;
    this.#transport = transport;
    this.#timers = timers;
    this.#clock = clock;
    this.#log = log;
    this.#counters = counters;
    this.#held = new HeldAnswers(clock, counters);
  }

  listen(events: LinkEvents): void {
    this.#events = events;
  }

  isUp(peer: number): boolean {
    return this.#links.get(peer)?.isUp === true;
  }

  /** Whether a link with the peer was made after this time of the monotonic clock. */
  isNewerThan(peer: number, atMs: number): boolean {
    return (this.#upAtMs.get(peer) ?? atMs) > atMs;
  }

  queuedBytes(peer: number): number {
    return (this.#links.get(peer)?.queuedBytes ?? 0) + this.#transport.queuedBytes(peer);
  }

  /** See `Transport`. */
  receivedBytes(peer: number): number {
    return this.#transport.receivedBytes(peer);
  }

  /** Something of the peer has come, and is not handled yet: the beginning of a long frame, or frames that wait for their rows. */
  isReceiving(peer: number): boolean {
    return this.receivedBytes(peer) > (this.#wholeBytes.get(peer) ?? 0) || this.#hasWaitingFrames(peer);
  }

  /** For people: why there is no link to the peer. Undefined if there is one, or if nothing is known. */
  problem(peer: number): string | undefined {
    return this.#transport.problem(peer);
  }

  /** See `Transport`. */
  isHalfLinked(peer: number): boolean {
    return this.#transport.isHalfLinked?.(peer) ?? false;
  }

  /** The frame of this turn to a peer has something in it. */
  hasMessages(peer: number): boolean {
    return this.#links.get(peer)?.hasMessages === true;
  }

  /** Handed to the transport for one peer, since the node object was built. */
  sentBytes(peer: number): number {
    return this.#sentBytes.get(peer) ?? 0;
  }

  /** See `Transport`. */
  savedBytes(peer: number): number {
    return this.#transport.savedBytes?.(peer) ?? 0;
  }

  /** The bytes that wait for one peer's credit. */
  queueFill(peer: number): Fill {
    return this.#link(peer).fill;
  }

  /** The bytes of the answers that wait for room in a queue. */
  get heldFill(): Fill {
    return this.#held.fill;
  }

  up(peer: number): void {
    this.#upAtMs.set(peer, this.#clock.monotonicMs());
    this.#wholeBytes.set(peer, this.receivedBytes(peer));
    this.#held.forget(this.#link(peer));
    this.#link(peer).up();
  }

  /** Call it when the transport reports the end of a link, before anybody else hears of that. */
  takeLastFrames(peer: number): void {
    this.#waiting.get(peer)?.end();
  }

  down(peer: number): void {
    this.#waiting.get(peer)?.drop();
    this.#held.forget(this.#link(peer));
    this.#link(peer).down();
  }

  /** Closes the link; it is dialled again. */
  reset(peer: number, reason: string): void {
    this.#log.warn({ peer, reason }, "closing a link");
    this.#waiting.get(peer)?.drop();
    this.#transport.reset(peer, reason);
  }

  /**
   * False: the message was dropped, because the link is down or its queue is full.
   *
   * @param encoded its bytes, if they were made for several peers
   */
  send(peer: number, message: Exclude<Message, Reply>, encoded?: Buffer): boolean {
    return this.#send(peer, message, encoded);
  }

  /** The generation of the present link, which a later answer must name. */
  generationOf(peer: number): number {
    return this.#link(peer).generation;
  }

  /**
   * Answers a request over the link that it came over, and over no later one: there the peer may be another process, which
   * numbers its calls anew and would take this for the answer to something else.
   * @returns false if the peer still waits for the answer and its queue is full: the answer was dropped
   */
  answer(peer: number, generation: number, reply: Reply): boolean {
    const link = this.#link(peer);
    return !link.isUp || link.generation !== generation || this.#send(peer, reply);
  }

  /**
   * Like `answer`, but the reply waits for room if the queue is full. Later messages may then overtake it, so this is for replies that
   * the peer only passes on to a client.
   *
   * @param deadlineMs when the peer stops waiting, on the monotonic clock
   */
  answerOrHold(peer: number, generation: number, reply: Reply, deadlineMs = Number.POSITIVE_INFINITY): void {
    const link = this.#link(peer);
    const hasToWait =
      link.isUp && link.generation === generation && (link.isFull || this.#held.comeFirst(link));
    if (hasToWait) {
      const encoded = encodeMessage(reply);
      this.flushSoon();
      if (encoded.length <= SHORT_BYTES_MAX && link.send(reply, encoded)) return;
      if (this.#held.hold(link, encoded, deadlineMs)) return;
    }
    this.answer(peer, generation, reply);
  }

  /**
   * Like `answer`, but if the queue is full, `again` is called once there is room. This is for rows that the peer merges: they have to be read
   * anew, because later messages must not overtake them.
   *
   * @param deadlineMs when to give up, on the monotonic clock
   */
  answerOrRepeat(
    peer: number,
    generation: number,
    reply: Reply,
    deadlineMs: number,
    again: () => void,
  ): void {
    const link = this.#link(peer);
    if (!link.isUp || link.generation !== generation) return;
    this.flushSoon();
    if (!link.send(reply) && !this.#held.postpone(link, again, deadlineMs))
      this.#counters.add("messages_dropped");
  }

  sendUrgent(peer: number, message: Message): void {
    this.#link(peer).sendUrgent(message);
  }

  /** What is sent from now on goes into new frames, with new headers. */
  endFrames(): void {
    for (const link of this.#links.values()) link.endFrame();
  }

  flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#timers.endOfTurn(() => {
      this.#isFlushScheduled = false;
      this.#events?.beforeFlush();
      for (const link of this.#links.values()) link.flush();
      this.#held.release();
    });
  }

  receive(peer: number, frame: Buffer): void {
    this.#wholeBytes.set(peer, this.receivedBytes(peer));
    const prefetcher = this.#prefetcher;
    if (prefetcher === undefined || !(prefetcher.isOn || this.#hasWaitingFrames(peer)))
      return this.#handle(peer, frame);
    const deliver = (ready: Buffer, waitedMs: number): void => {
      this.waitedMs = waitedMs;
      this.#handle(peer, ready);
      this.waitedMs = 0;
    };
    const waiting = this.#waiting.getOrInsertComputed(
      peer,
      () => new WaitingFrames(prefetcher, this.#clock, deliver),
    );
    waiting.add(frame);
    if (waiting.backlogMs > BACKLOG_MS_MAX)
      this.reset(peer, "the disk of this node does not keep up with reading the rows that the peer names");
  }

  /** How long the oldest frame of any peer has waited for its rows. */
  get backlogMs(): number {
    let mostMs = 0;
    for (const { backlogMs } of this.#waiting.values()) mostMs = Math.max(mostMs, backlogMs);
    return mostMs;
  }

  #hasWaitingFrames(peer: number): boolean {
    return (this.#waiting.get(peer)?.bytes ?? 0) > 0;
  }

  #handle(peer: number, frame: Buffer): void {
    this.#transport.noteTaken?.(peer, frame);
    const link = this.#link(peer);
    let isUrgent = false;
    const take = (message: Message): void => {
      if (message.type === "credit") {
        isUrgent = true;
        link.addCredit(message.bytes);
        this.flushSoon();
        return;
      }
      isUrgent ||= message.type === "heartbeat";
      this.#events?.message(peer, message);
    };
    try {
      readFrame(frame, take, latestCredibleHlc(this.#clock.wallMs()));
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      return this.reset(peer, `a frame is malformed: ${error.message}`);
    }
    if (!isUrgent) link.frameReceived(frame.length);
  }

  #send(peer: number, message: Message, encoded?: Buffer): boolean {
    this.flushSoon();
    const link = this.#link(peer);
    if (link.send(message, encoded)) return true;
    if (link.isUp) this.#counters.add("messages_dropped");
    return false;
  }

  #link(peer: number): PeerLink {
    const known = this.#links.get(peer);
    if (known !== undefined) return known;
    const transmit = (frame: Buffer): void => {
      this.#sentBytes.set(peer, this.sentBytes(peer) + frame.length);
      this.#transport.send(peer, frame);
    };
    const link = new PeerLink(transmit, () => this.#events?.header(peer));
    this.#links.set(peer, link);
    return link;
  }
}
