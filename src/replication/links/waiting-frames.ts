/**
 * Holds the frames of a peer until the rows that they name are prefetched. Frames keep their order, so the rest of the node sees nothing but
 * a slower link. The peer gets no credit for a frame that waits, which bounds them.
 */
import { CodecError, type Message, type RowKey, readMessagesOf } from "../../codec/index.js";
import { type Clock, type Link, LinkedList } from "../../runtime/index.js";
import { type Prefetch, type Prefetcher, rowStoreKey, type StoreKey } from "../../storage/index.js";
import { MAX_PARTITION_COUNT } from "../../topology/index.js";
import { CREDIT_WINDOW_BYTES } from "./peer-link.js";

/** Only a peer that ignores its credit gets here. Its oldest frames then go on without their rows. */
const WAITING_BYTES_MAX = 4 * CREDIT_WINDOW_BYTES;
/** The last frames of a link may have answers that clients wait for. The node handles them without a prefetch for this long, and drops the rest. */
const LAST_FRAMES_MS = 100;

/** The messages whose rows are read by key. A range is scanned, which takes place on another thread anyway. */
const WITH_ROWS = ["delta", "compare-request", "read-request", "repair-request", "catch-up-page"] as const;

interface WaitingFrame {
  readonly frame: Buffer;
  readonly cameAtMs: number;
  /** How long a pause of the process may have held it up before that. The clock soon forgets a pause. */
  unreadMs: number;
  /** Undefined once the rows are there. */
  prefetch: Prefetch | undefined;
}

export class WaitingFrames {
  readonly #prefetcher: Prefetcher;
  readonly #clock: Pick<Clock, "monotonicMs" | "unreadMs">;
  readonly #deliver: (frame: Buffer, waitedMs: number) => void;
  readonly #frames = new LinkedList<WaitingFrame>();
  #bytes = 0;

  constructor(
    prefetcher: Prefetcher,
    clock: Pick<Clock, "monotonicMs" | "unreadMs">,
    deliver: (frame: Buffer, waitedMs: number) => void,
  ) {
    this.#prefetcher = prefetcher;
    this.#clock = clock;
    this.#deliver = deliver;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** How long the oldest frame has waited. */
  get backlogMs(): number {
    const oldest = this.#frames.first?.item;
    return oldest === undefined ? 0 : this.#clock.monotonicMs() - oldest.cameAtMs;
  }

  /** Delivers the frame at once if neither it nor an earlier one has to wait. */
  add(frame: Buffer): void {
    const waiting: WaitingFrame = {
      frame,
      cameAtMs: this.#clock.monotonicMs(),
      unreadMs: 0,
      prefetch: undefined,
    };
    waiting.prefetch = this.#prefetcher.fetch(rowsOfFrame(frame), "cluster", () => {
      waiting.prefetch = undefined;
      this.#deliverReady();
    });
    this.#frames.add(waiting);
    this.#bytes += frame.length;
    this.#deliverReady();
    // A frame that was delivered at once needs no note of a pause, because the coordinator still learns of it from the clock.
    waiting.unreadMs = this.#clock.unreadMs?.() ?? 0;
  }

  /** The link has ended by itself. */
  end(): void {
    const untilMs = this.#clock.monotonicMs() + LAST_FRAMES_MS;
    this.#deliverWhile(() => this.#clock.monotonicMs() < untilMs);
    this.drop();
  }

  drop(): void {
    for (const link of this.#frames.links()) this.#remove(link);
  }

  #deliverReady(): void {
    this.#deliverWhile(({ prefetch }) => prefetch === undefined || this.#bytes > WAITING_BYTES_MAX);
  }

  #deliverWhile(isDue: (waiting: WaitingFrame) => boolean): void {
    for (let link = this.#frames.first; link !== undefined && isDue(link.item); link = this.#frames.first) {
      this.#remove(link);
      const { cameAtMs, frame, unreadMs } = link.item;
      this.#deliver(frame, unreadMs + this.#clock.monotonicMs() - cameAtMs);
    }
  }

  #remove(link: Link<WaitingFrame>): void {
    const { frame, prefetch } = link.item;
    this.#frames.delete(link);
    this.#bytes -= frame.length;
    if (prefetch !== undefined) this.#prefetcher.cancel(prefetch);
  }
}

function rowsOfFrame(frame: Buffer): StoreKey[] {
  const keys: StoreKey[] = [];
  try {
    readMessagesOf(WITH_ROWS, frame, (message) => {
      // The partition is not checked yet, and `rowStoreKey` keeps a prefix for each number that it gets.
      for (const { partition, rowKey } of rowsOf(message))
        if (partition < MAX_PARTITION_COUNT) keys.push(rowStoreKey(partition, rowKey));
    });
  } catch (error) {
    // The link is closed when this frame is handled.
    if (!(error instanceof CodecError)) throw error;
  }
  return keys;
}

function rowsOf(
  message: Extract<Message, { type: (typeof WITH_ROWS)[number] }>,
): readonly { readonly partition: number; readonly rowKey: RowKey }[] {
  switch (message.type) {
    case "delta":
      return [message.delta];
    case "read-request":
    case "repair-request":
      return [message];
    case "compare-request":
      return message.rows;
    case "catch-up-page": {
      const { body, partition } = message;
      return body.kind === "log" ? body.rows.map(({ rowKey }) => ({ partition, rowKey })) : [];
    }
  }
}
