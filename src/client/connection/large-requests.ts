/**
 * The queue for requests to one node that are too large for its pipeline. Each is a gRPC call of its own, and HTTP/2 would send all of
 * them side by side. Then none would be complete before the others: the node would hold them all in memory, and they would run out of
 * time together. So they leave in order, and only a few are on their way at a time.
 *
 * A request never waits for the answer to another one. Otherwise writes that wait for a far region would hold up those of a local level.
 */
import { LinkedList } from "../../runtime/index.js";
import { neverSent } from "../channels/transport-failure.js";
import { onceUnanswered } from "./answer-timer.js";
import { type Backlog, neverLeft, STALLED_MS, UNSENT_BYTES_MAX } from "./backlog.js";
import {
  type AttemptCall,
  type AttemptCallback,
  type AttemptOptions,
  type NodeCall,
  PART_LEAST,
} from "./node-calls.js";

export class LargeRequests implements Backlog {
  /** Each of these sends a request. */
  readonly #waiting = new LinkedList<() => void>();
  #unsentBytes = 0;
  /** When a request last left as a whole, or when sending began after a pause. */
  #movedAtMs = 0;
  /** How long that request took to leave. Over a slow link, that is longer than `STALLED_MS`. */
  #leavingMs = 0;

  get isMoving(): boolean {
    return performance.now() - this.#movedAtMs < Math.max(STALLED_MS, 2 * this.#leavingMs);
  }

  /** Makes the call when its turn has come. It fails as never sent if too little of its time is left by then. */
  ask<Request, Reply>(
    call: NodeCall<Request, Reply>,
    request: Request,
    bytes: number,
    options: AttemptOptions,
    done: AttemptCallback<Reply>,
  ): AttemptCall {
    const nowMs = performance.now();
    if (this.#hasRoom && this.#waiting.size === 0) {
      if (this.#unsentBytes === 0) this.#movedAtMs = nowMs;
      return this.#send(call, request, bytes, options, done);
    }
    const lastChanceMs = options.deadlineMs - (options.deadlineMs - nowMs) * PART_LEAST;
    let sent: AttemptCall | undefined;
    const stopTimer = onceUnanswered(Math.max(1, lastChanceMs - nowMs), () => {
      this.#waiting.delete(link);
      done(neverLeft(this.isMoving));
    });
    const link = this.#waiting.add(() => {
      stopTimer();
      if (performance.now() >= lastChanceMs) return done(neverLeft(this.isMoving));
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
    return this.#unsentBytes < UNSENT_BYTES_MAX;
  }

  #send<Request, Reply>(
    call: NodeCall<Request, Reply>,
    request: Request,
    bytes: number,
    { deadlineMs, traced }: AttemptOptions,
    done: AttemptCallback<Reply>,
  ): AttemptCall {
    const begunAtMs = performance.now();
    let isCounted = true;
    const makeRoom = (): void => {
      if (!isCounted) return;
      isCounted = false;
      this.#unsentBytes -= bytes;
      this.#sendNext();
    };
    const onSent = (): void => {
      if (!isCounted) return;
      this.#movedAtMs = performance.now();
      this.#leavingMs = this.#movedAtMs - begunAtMs;
      makeRoom();
    };
    const sent = call(request, { deadlineMs, traced, onSent }, (error, reply) => {
      makeRoom();
      done(error, reply);
    });
    this.#unsentBytes += bytes;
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
