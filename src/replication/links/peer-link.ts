/**
 * The sending side of the link to one peer. All messages of one turn go out as one frame, within the credit that the
 * peer gave. The queue that waits for credit is bounded. Beyond the bound, deltas are dropped, because the clocks will
 * show that they are missing; long requests fail at once, because their caller waits. Short messages have a reserve, so that a
 * burst of large values does not fail the operations beside it.
 *
 * There are two lanes. Pages of a catch-up are bulk: they go out only when no live message waits. The bytes of bulk in
 * flight are limited, because every later write queues behind them on the wire. The limit is low while live messages
 * flow, and high when the link has nothing else to carry.
 */
import {
  appendMessage,
  type ByteWriter,
  beginFrame,
  frameOfOne,
  type Message,
  messageBytes,
} from "../../codec/index.js";
import { knob } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import { BULK_QUEUE_BYTES_MAX, BulkLane, InFlightBytes } from "./lanes.js";

/** Bytes that a peer may send before it hears that they were taken off the link. */
export const CREDIT_WINDOW_BYTES = 4 * 1024 * 1024;
/** Taken bytes are reported once they come to this part of the window. */
const CREDIT_STEP = 1 / 16;
/** A frame is closed once it has so many: heartbeats wait behind one frame at most. */
const FRAME_BYTES_MAX = 64 * 1024;
/** A longer frame takes the memory of its writer along, and is not copied. */
const COPIED_BYTES_MAX = 32 * 1024;
const QUEUE_BYTES_MAX = 16 * 1024 * 1024;
/** Beside a full queue, short messages may take this part of its bound. */
const RESERVE = 1 / 16;
export const SHORT_BYTES_MAX = 4 * 1024;
/** Deltas would use the reserve up, and a reminder would fetch them over the same link. An operation is better forwarded to another replica. */
const WITHOUT_RESERVE: ReadonlySet<Message["type"]> = new Set(["delta", "reminder", "forward-request"]);
/** Bulk under way beside live messages, and without, of the window. Not less than a credit step, or it would never go on. */
const BULK_BESIDE_LIVE = CREDIT_STEP;
const BULK_ALONE = 1 / 2;
/** After this many bytes of bulk without a live message, the link counts as free of live traffic. */
const ALONE_AFTER_BYTES = 1024 * 1024;
/** The message that fills a queue still goes in whole. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

export class PeerLink {
  readonly #transmit: (frame: Buffer) => void;
  readonly #header: () => Message | undefined;
  readonly #windowBytes = knob("link-credit-bytes", CREDIT_WINDOW_BYTES);
  readonly #queueBytesMax = knob("link-queue-bytes", QUEUE_BYTES_MAX);
  readonly #frameBytesMax = knob("link-frame-bytes", FRAME_BYTES_MAX);
  #isUp = false;
  /** How often it came up. */
  #ups = 0;
  /** The frame of this turn, if it has begun. */
  #frame: ByteWriter | undefined;
  /** The writer of the frame before, for the next one. Most frames are much shorter than the memory of a new writer. */
  #spare: ByteWriter | undefined;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  /** The bytes of the short messages that were taken since the queue last had room. */
  #reserveBytes = 0;
  #credit = 0;
  #takenBytes = 0;
  readonly #bulk = new BulkLane();
  readonly #underWay = new InFlightBytes();
  #bulkSinceLive = 0;

  /** @param header what stands first in each frame of live messages */
  constructor(transmit: (frame: Buffer) => void, header: () => Message | undefined = () => undefined) {
    this.#header = header;
    this.#transmit = transmit;
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  /** Which of the links to the peer, one after the other, this is. */
  get generation(): number {
    return this.#ups;
  }

  /** Of this turn. */
  get hasMessages(): boolean {
    return this.#frame !== undefined;
  }

  get queuedBytes(): number {
    return this.#liveBytes + this.#bulk.bytes;
  }

  get isFull(): boolean {
    return this.#liveBytes > this.#queueBytesMax;
  }

  get isEmpty(): boolean {
    return this.#liveBytes === 0;
  }

  get isHalfEmpty(): boolean {
    return this.#liveBytes <= this.#queueBytesMax / 2;
  }

  get #liveBytes(): number {
    return this.#queuedBytes + (this.#frame?.length ?? 0);
  }

  /** In bytes. */
  get fill(): Fill {
    return {
      size: this.queuedBytes,
      max: this.#queueBytesMax * (1 + RESERVE) + BULK_QUEUE_BYTES_MAX + 2 * MESSAGE_BYTES_MAX,
    };
  }

  up(): void {
    this.down();
    this.#isUp = true;
    this.#ups++;
    this.#credit = this.#windowBytes;
  }

  down(): void {
    this.#isUp = false;
    this.#frame = undefined;
    this.#spare = undefined;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#takenBytes = 0;
    this.#bulk.clear();
    this.#underWay.clear();
    this.#bulkSinceLive = 0;
  }

  /**
   * Adds a message to the frame of this turn. False: the link is down or its queue is full, and it was dropped.
   *
   * @param encoded its bytes, if they were made for several peers
   */
  send(message: Message, encoded?: Buffer): boolean {
    if (!this.#isUp) return false;
    if (message.type === "catch-up-page") return this.#bulk.add(message);
    if (!this.isFull) this.#reserveBytes = 0;
    else if (!this.#takeFromReserve(message)) return false;
    if (message.type !== "clock" && message.type !== "catch-up-request") this.#bulkSinceLive = 0;
    this.#frame ??= this.#beginFrame();
    if (encoded === undefined) appendMessage(this.#frame, message);
    else this.#frame.raw(encoded);
    if (this.#frame.length >= this.#frameBytesMax) this.endFrame();
    return true;
  }

  #takeFromReserve(message: Message): boolean {
    if (WITHOUT_RESERVE.has(message.type)) return false;
    const length = messageBytes(message);
    if (length > SHORT_BYTES_MAX || this.#reserveBytes + length > this.#queueBytesMax * RESERVE) return false;
    this.#reserveBytes += length;
    return true;
  }

  /** Sends an answer that has waited for room, as far as the credit goes. */
  sendHeld(encoded: Buffer): void {
    this.#bulkSinceLive = 0;
    this.#frame ??= this.#beginFrame();
    this.#frame.raw(encoded);
    this.flush();
  }

  /** Heartbeats and credits do not wait behind data, nor for credit: else a full link would look dead, or stay full. */
  sendUrgent(message: Message): void {
    if (this.#isUp) this.#transmit(frameOfOne(message));
  }

  /** At the end of a turn: sends what it produced, as far as the credit goes. */
  flush(): void {
    if (!this.#isUp) return;
    this.endFrame();
    if (this.#queue.length > 0) this.#flushLive();
    if (this.#queue.length === 0 && this.#bulk.bytes > 0) this.#flushBulk();
  }

  #flushLive(): void {
    let sent = 0;
    for (const frame of this.#queue) {
      if (this.#credit <= 0) break;
      this.#credit -= frame.length;
      this.#queuedBytes -= frame.length;
      this.#underWay.add("live", frame.length);
      this.#transmit(frame);
      sent++;
    }
    if (sent > 0) this.#queue = this.#queue.slice(sent);
  }

  #flushBulk(): void {
    while (this.#credit > 0) {
      const isAlone = this.#bulkSinceLive >= ALONE_AFTER_BYTES;
      if (this.#underWay.bulkBytes >= this.#windowBytes * (isAlone ? BULK_ALONE : BULK_BESIDE_LIVE)) return;
      const frame = this.#bulk.take();
      if (frame === undefined) return;
      this.#credit -= frame.length;
      this.#bulkSinceLive += frame.length;
      this.#underWay.add("bulk", frame.length);
      this.#transmit(frame);
    }
  }

  /** The peer took so many bytes off the link. */
  addCredit(bytes: number): void {
    this.#credit = Math.min(this.#windowBytes, this.#credit + bytes);
    this.#underWay.arrived(bytes);
  }

  /** We took a data frame of so many bytes off the link. */
  frameReceived(bytes: number): void {
    this.#takenBytes += bytes;
    if (this.#takenBytes < this.#windowBytes * CREDIT_STEP) return;
    this.sendUrgent({ type: "credit", bytes: this.#takenBytes });
    this.#takenBytes = 0;
  }

  #beginFrame(): ByteWriter {
    const frame = beginFrame(this.#spare);
    this.#spare = undefined;
    const header = this.#header();
    if (header !== undefined) appendMessage(frame, header);
    return frame;
  }

  /** The next message begins another frame. */
  endFrame(): void {
    if (this.#frame === undefined) return;
    const isShort = this.#frame.length <= COPIED_BYTES_MAX;
    const frame = isShort ? this.#frame.copy() : this.#frame.take();
    if (isShort) this.#spare = this.#frame;
    this.#frame = undefined;
    this.#queue.push(frame);
    this.#queuedBytes += frame.length;
  }
}
