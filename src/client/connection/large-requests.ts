/**
 * The queue for requests to one node that are too large for its pipeline. Each is a gRPC call of its own, and HTTP/2 would send all of
 * them side by side. Then none would be complete before the others: the node would hold them all in memory, and they would run out of
 * time together. So they leave in order, and only a few are on their way at a time.
 */
import { LinkedList } from "../../runtime/index.js";
import { onceUnanswered } from "./answer-timer.js";
import { type Backlog, neverLeft, STALLED_MS, UNSENT_BYTES_MAX } from "./backlog.js";
import type { AttemptCall, AttemptCallback, AttemptOptions, NodeCall } from "./node-calls.js";
import { neverSent } from "./transport-failure.js";

/**
 * A node reads requests faster than its disk and its replicas take them. With this bound they wait in the client, where they cost no
 * further memory and are in no doubt. It lets a client write 80 MiB a second to one node if each write takes 200 ms.
 */
const UNANSWERED_BYTES_MAX = 16 * 1024 * 1024;

export class LargeRequests implements Backlog {
  /** Each of these sends a request. */
  readonly #waiting = new LinkedList<() => void>();
  #unsentBytes = 0;
  #unansweredBytes = 0;
  /** When a request last left as a whole or was answered, or when sending began after a pause. */
  #movedAtMs = 0;

  get isMoving(): boolean {
    return performance.now() - this.#movedAtMs < STALLED_MS;
  }

  /** Makes the call when its turn has come. It fails as never sent if its deadline comes first. */
  ask<Request, Reply>(
    call: NodeCall<Request, Reply>,
    request: Request,
    bytes: number,
    options: AttemptOptions,
    done: AttemptCallback<Reply>,
  ): AttemptCall {
    if (this.#hasRoom && this.#waiting.size === 0) {
      if (this.#unsentBytes === 0) this.#movedAtMs = performance.now();
      return this.#send(call, request, bytes, options, done);
    }
    let sent: AttemptCall | undefined;
    const stopTimer = onceUnanswered(Math.max(1, options.deadlineMs - performance.now()), () => {
      this.#waiting.delete(link);
      done(neverLeft(this.isMoving));
    });
    const link = this.#waiting.add(() => {
      stopTimer();
      // Sent now, a write would be in doubt without a chance to succeed.
      if (performance.now() >= options.deadlineMs) return done(neverLeft(this.isMoving));
      try {
        sent = this.#send(call, request, bytes, options, done);
      } catch (error) {
        // The connection is closed: the node has left the layout.
        done(neverSent(error instanceof Error ? error : new Error(String(error))));
      }
    });
    const backlog: Backlog = this;
    return {
      get hasLeft() {
        return sent !== undefined;
      },
      get isHeldBack() {
        return backlog.isMoving;
      },
      cancel: () => {
        stopTimer();
        this.#waiting.delete(link);
        sent?.cancel();
      },
    };
  }

  get #hasRoom(): boolean {
    return this.#unsentBytes < UNSENT_BYTES_MAX && this.#unansweredBytes < UNANSWERED_BYTES_MAX;
  }

  #send<Request, Reply>(
    call: NodeCall<Request, Reply>,
    request: Request,
    bytes: number,
    { deadlineMs, traced }: AttemptOptions,
    done: AttemptCallback<Reply>,
  ): AttemptCall {
    let unsentBytes = bytes;
    const makeRoom = (hasMoved: boolean): void => {
      if (hasMoved) this.#movedAtMs = performance.now();
      this.#unsentBytes -= unsentBytes;
      unsentBytes = 0;
      this.#sendNext();
    };
    const sent = call(request, { deadlineMs, traced, onSent: () => makeRoom(true) }, (error, reply) => {
      this.#unansweredBytes -= bytes;
      makeRoom(error === null);
      done(error, reply);
    });
    this.#unsentBytes += bytes;
    this.#unansweredBytes += bytes;
    return sent;
  }

  #sendNext(): void {
    while (this.#hasRoom) {
      const next = this.#waiting.first;
      if (next === undefined) return;
      this.#waiting.delete(next);
      next.item();
    }
  }
}
