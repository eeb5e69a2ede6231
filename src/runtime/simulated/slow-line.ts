/**
 * A line of limited bandwidth from one region to another. The links that use it share it equally, as TCP connections do, and each
 * sends its frames in order. A frame begins its way through the network once the line has carried its last byte.
 */
import type { VirtualTime } from "./virtual-time.js";

const TICK_MS = 20;

/** The end of a link that sends over the line. */
export interface LineUser {
  /** Nothing gets through while its lane is stalled. */
  readonly isBlocked: boolean;
  /** The line adds what it carries, so that the other end can tell that a long frame is arriving. */
  carriedBytes: number;
}

interface Waiting {
  leftBytes: number;
  readonly carried: () => void;
}

export class SlowLine {
  /** Of all links together. */
  carriedBytes = 0;
  readonly #time: VirtualTime;
  readonly #bytesOfTick: number;
  readonly #queues = new Map<LineUser, Waiting[]>();
  #isTicking = false;

  constructor(time: VirtualTime, bytesPerSecond: number) {
    this.#time = time;
    this.#bytesOfTick = Math.ceil((bytesPerSecond * TICK_MS) / 1_000);
  }

  send(user: LineUser, bytes: number, carried: () => void): void {
    const queue = this.#queues.get(user) ?? [];
    this.#queues.set(user, queue);
    queue.push({ leftBytes: bytes, carried });
    this.#tickSoon();
  }

  /** The link has ended, and what it has not sent is lost. */
  drop(user: LineUser): void {
    this.#queues.delete(user);
  }

  /** Carries at once all that waits. */
  drain(): void {
    for (const user of [...this.#queues.keys()]) this.#carry(user, Number.POSITIVE_INFINITY);
  }

  #tickSoon(): void {
    if (this.#isTicking || this.#queues.size === 0) return;
    this.#isTicking = true;
    this.#time.schedule(TICK_MS, () => {
      this.#isTicking = false;
      this.#tick();
      this.#tickSoon();
    });
  }

  /** What one link leaves of its share goes to the others. */
  #tick(): void {
    for (let leftBytes = this.#bytesOfTick; leftBytes > 0;) {
      const users = [...this.#queues.keys()].filter(({ isBlocked }) => !isBlocked);
      if (users.length === 0) return;
      const share = Math.ceil(leftBytes / users.length);
      for (const user of users) leftBytes -= this.#carry(user, share);
    }
  }

  /** Returns how many bytes the link has sent. */
  #carry(user: LineUser, bytesMax: number): number {
    const queue = this.#queues.get(user) ?? [];
    let bytes = 0;
    for (let next = queue[0]; next !== undefined && bytes < bytesMax; next = queue[0]) {
      const part = Math.min(next.leftBytes, bytesMax - bytes);
      next.leftBytes -= part;
      bytes += part;
      if (next.leftBytes === 0) queue.shift()?.carried();
    }
    if (queue.length === 0) this.#queues.delete(user);
    user.carriedBytes += bytes;
    this.carriedBytes += bytes;
    return bytes;
  }
}
