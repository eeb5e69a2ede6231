/**
 * Collects the responses of a pipeline during one turn of the event loop and sends them as one frame. It also counts
 * the bytes that the client has not read yet, and from them decides whether another operation may start.
 */
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { type ByteWriter, beginPipelineFrame, type PipelineReply, writeReply } from "../../codec/index.js";
import type { kv } from "../../wire/index.js";
import { PIPELINE_FRAME_BYTES } from "../limits.js";
import type { ReplyHeaders } from "../requests/reply-header.js";

export type PipelineStream = ServerDuplexStream<kv.PipelineRequest__Output, kv.PipelineResponse>;

/** Most response bytes that one client may leave unread. Operations whose responses would exceed it are not started. */
const UNREAD_BYTES_MAX = 4 * 1024 * 1024;
/** Responses can be larger than expected. Beyond this many unread bytes, further reads of the client are refused. */
const OVERFULL_BYTES = 64 * 1024 * 1024;
/**
 * When unread responses exceed this in total, each client may only buffer `UNREAD_BYTES_WHEN_SCARCE`. Clients that
 * read keep far below.
 */
const UNREAD_BYTES_OF_ALL_MAX = 128 * 1024 * 1024;
const UNREAD_BYTES_WHEN_SCARCE = 64 * 1024;
/** Expected size of the response to a read before the first one is known. */
const FIRST_ANSWER_BYTES = 64 * 1024;
/** Weight of the newest response in the moving average of their sizes. */
const ANSWER_WEIGHT = 1 / 32;

interface ResponseEvents {
  /** The client has taken something. */
  readonly onTaken: () => void;
  /** All that was answered has been sent. */
  readonly onSent: () => void;
}

/** Counts the response bytes that all clients of a node together have not read yet. */
export class UnreadResponses {
  #bytes = 0;

  get isMuch(): boolean {
    return this.#bytes >= UNREAD_BYTES_OF_ALL_MAX;
  }

  change(bytes: number): void {
    this.#bytes += bytes;
  }
}

export class PipelineResponses {
  readonly #stream: PipelineStream;
  readonly #headers: ReplyHeaders;
  readonly #events: ResponseEvents;
  readonly #ofAll: UnreadResponses;
  #frame: ByteWriter | undefined;
  #isFlushDue = false;
  #unreadBytes = 0;
  #meanBytes = FIRST_ANSWER_BYTES;
  /** What the client was told of this node; undefined before it has said hello. */
  #told: kv.ReplyHeader | undefined;
  #isOver = false;

  constructor(stream: PipelineStream, headers: ReplyHeaders, ofAll: UnreadResponses, events: ResponseEvents) {
    this.#stream = stream;
    this.#headers = headers;
    this.#ofAll = ofAll;
    this.#events = events;
    // What is on its way then is dropped, and not always said to be.
    stream.once("close", () => this.#count(-this.#unreadBytes));
  }

  get hasGreeted(): boolean {
    return this.#told !== undefined;
  }

  get isSent(): boolean {
    return this.#frame === undefined;
  }

  /**
   * Whether another operation may start beside the reads in flight. Their responses are expected to be as large as those of recent reads.
   * Writes do not count: their responses are small, and slow ones would hold up all other operations of the client.
   */
  hasRoomBeside(readsUnderWay: number): boolean {
    const room = this.#ofAll.isMuch ? UNREAD_BYTES_WHEN_SCARCE : UNREAD_BYTES_MAX;
    return this.#heldBytes + readsUnderWay * this.#meanBytes < room;
  }

  get isOverfull(): boolean {
    return this.#heldBytes >= (this.#ofAll.isMuch ? UNREAD_BYTES_MAX : OVERFULL_BYTES);
  }

  get #heldBytes(): number {
    return this.#unreadBytes + (this.#frame?.length ?? 0);
  }

  /** Says who answers. */
  greet(): void {
    this.#tell(this.#headers.current());
  }

  add(reply: PipelineReply, isOfRead: boolean): void {
    if (this.#isOver) return;
    const header = this.#headers.current();
    if (header !== this.#told) this.#tell(header);
    const bytes = this.#append(reply);
    if (isOfRead) this.#meanBytes += ANSWER_WEIGHT * (bytes - this.#meanBytes);
  }

  /** What was not sent yet is dropped. */
  over(): void {
    this.#isOver = true;
    this.#frame = undefined;
  }

  /** Sends the header of this node: before the first response, and again whenever the header has changed. */
  #tell(header: kv.ReplyHeader): void {
    this.#told = header;
    const { catchingUp = false, clusterId = "", layoutVersion = 0, nodeId = "", region = "" } = header;
    this.#append({
      kind: "hello",
      clusterId,
      nodeId,
      region,
      layoutVersion: Number(layoutVersion),
      isCatchingUp: catchingUp,
    });
  }

  /** Returns how many bytes it takes. */
  #append(reply: PipelineReply): number {
    this.#frame ??= beginPipelineFrame();
    const before = this.#frame.length;
    writeReply(this.#frame, reply);
    const bytes = this.#frame.length - before;
    if (this.#frame.length >= PIPELINE_FRAME_BYTES) this.#send();
    this.#sendAtEndOfTurn();
    return bytes;
  }

  #sendAtEndOfTurn(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    setImmediate(() => {
      this.#isFlushDue = false;
      this.#send();
      this.#events.onSent();
    });
  }

  #send(): void {
    if (this.#frame === undefined) return;
    const frame = this.#frame.take();
    this.#frame = undefined;
    this.#count(frame.length);
    this.#stream.write({ frame }, () => {
      if (this.#stream.closed) return;
      this.#count(-frame.length);
      this.#events.onTaken();
    });
  }

  #count(bytes: number): void {
    this.#unreadBytes += bytes;
    this.#ofAll.change(bytes);
  }
}
