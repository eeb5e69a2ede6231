/**
 * One bidirectional stream to a node that carries many requests at once. A frame holds all requests of one turn of
 * the event loop, which saves most of the cost of a gRPC call.
 */
import { setImmediate } from "node:timers";
import { type ClientDuplexStream, status } from "@grpc/grpc-js";
import {
  type ByteWriter,
  beginPipelineFrame,
  CodecError,
  PipelineItems,
  type PipelineReply,
  type ServerHello,
  writeRequest,
} from "../../codec/index.js";
import { NumberMap } from "../../runtime/index.js";
import type { kv } from "../../wire/index.js";
import { type KvStub, RECEIVE_BYTES_MAX } from "../channels/channel.js";
import { neverSent, TransportFailure } from "../channels/transport-failure.js";
import { AtollError } from "../errors/atoll-error.js";
import { onceUnanswered } from "./answer-timer.js";
import { type Backlog, neverLeft, STALLED_MS, UNSENT_BYTES_MAX } from "./backlog.js";
import type { NodeCalls } from "./node-calls.js";
import type { AskAgain, PipelinedOperation } from "./pipelined-operation.js";

/** A frame is closed once it has so many: with the last operation in it, it is no longer than what every node takes. */
const FRAME_BYTES_MAX = 128 * 1024;
/** A frame of nothing: its version. */
const EMPTY_FRAME_BYTES = 1;
/** A stream that was not used for this time is closed, because it would keep the process alive. */
const IDLE_MS = 1_000;
/**
 * Then the next operation opens another stream, on a newer connection if the node has asked for one, as nodes of earlier versions do: they
 * end old connections, with all that is out on them, a minute after they have said so. The new stream also signs in with a renewed token.
 */
const AGE_MAX_MS = 30_000;

/** A node that has not ended its side of a finished stream after this time may hang, and would keep the process alive. */
const ENDING_MS = 1_000;

/** A timer that is so late is set again, which does no harm if it was only delayed. */
const TIMER_LOST_MS = 100;

const NOTHING = Buffer.alloc(0);

interface SignInRefusal {
  readonly error: Error;
  readonly atMs: number;
}

/**
 * One stream to a node. Nothing is asked before the node has greeted: one that hangs takes connections, and what was never
 * sent to it may go to another node, where nobody has to find out whether it arrived. From then on, what one turn of the
 * event loop asks goes out as one frame, with no delay besides; answers come in any order. It ends with the first failure
 * of the connection, and all that is out fails with it.
 */
export class Pipeline implements Backlog {
  readonly #stream: ClientDuplexStream<kv.PipelineRequest, kv.PipelineResponse__Output>;
  readonly #alone: NodeCalls;
  readonly #askAgain: AskAgain;
  readonly #sent = new NumberMap<PipelinedOperation>();
  /** The node has not answered everything in time. */
  #isOverdue = false;
  #waiting: PipelinedOperation[] = [];
  #lastId = 0;
  /** The node that answers; undefined until its greeting has arrived. */
  #header: kv.ReplyHeader__Output | undefined;
  #unsentBytes = 0;
  /** When a frame last left or arrived, or when sending began after a pause. */
  #movedAtMs = 0;
  #isFlushDue = false;
  #isClosing = false;
  #isOver = false;
  #refusedAtMs: number | undefined;
  #signInRefusal: SignInRefusal | undefined;
  readonly #openedAtMs = performance.now();
  readonly #look: NodeJS.Timeout;
  #lastIdAtLook = 0;
  #stopTimer: () => void = () => undefined;
  /** The earliest deadline that the timer knows of. */
  #timerAtMs = Number.POSITIVE_INFINITY;

  /** @param alone how a node is asked that takes no frames of ours */
  constructor(stub: KvStub, clusterId: string, alone: NodeCalls, askAgain: AskAgain = () => false) {
    this.#alone = alone;
    this.#askAgain = askAgain;
    this.#stream = stub.pipeline();
    this.#stream.on("data", ({ frame }) => this.#take(frame));
    this.#stream.on("error", (error) => this.#fail(error));
    this.#stream.on("end", () => this.#fail(new TransportFailure(status.UNAVAILABLE, "Connection dropped")));
    this.#look = setInterval(() => this.#endIfUnused(), IDLE_MS);
    this.#look.unref();
    const hello = beginPipelineFrame();
    writeRequest(hello, { kind: "hello", clusterId });
    this.#send(hello.take());
  }

  /** It takes nothing more. */
  get isOver(): boolean {
    return this.#isOver || this.#isClosing;
  }

  /** When the node said that it knows no pipelines, or none with frames like ours: it is of another version. */
  get refusedAtMs(): number | undefined {
    return this.#refusedAtMs;
  }

  /** Undefined unless the node has refused the whole stream for its credentials. */
  get signInRefusal(): SignInRefusal | undefined {
    return this.#signInRefusal;
  }

  get isMoving(): boolean {
    return performance.now() - this.#movedAtMs < STALLED_MS;
  }

  ask(operation: PipelinedOperation): void {
    this.#waiting.push(operation);
    if (operation.deadlineMs < this.#timerAtMs) this.#watchDeadlines(operation.deadlineMs);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    // The global `setImmediate` may be faked by a program's tests. If it never ran, no frame would leave again.
    setImmediate(() => {
      this.#isFlushDue = false;
      this.#renewLostTimer();
      this.#flush();
    });
  }

  /** What was asked may end, unless it was given up; then the stream does. Idempotent. */
  close(): void {
    this.#isClosing = true;
    this.#endIfIdle();
  }

  #flush(): void {
    if (this.#isOver || this.#header === undefined) return;
    const nowMs = performance.now();
    if (this.#waiting[0]?.backlog !== undefined) this.#waiting = readsFirst(this.#waiting);
    let next = 0;
    while (next < this.#waiting.length && this.#unsentBytes < UNSENT_BYTES_MAX) {
      const frame = beginPipelineFrame();
      for (; next < this.#waiting.length && frame.length < FRAME_BYTES_MAX; next++) {
        const operation = this.#waiting[next];
        if (operation === undefined || operation.isCancelled) continue;
        this.#write(operation, frame, Math.max(1, Math.ceil(operation.deadlineMs - nowMs)));
      }
      if (frame.length > EMPTY_FRAME_BYTES) this.#send(frame.take());
    }
    this.#waiting = this.#waiting.slice(next);
    for (const operation of this.#waiting) operation.backlog = this;
    this.#endIfIdle();
  }

  /** What cannot be written fails alone: the frame is of others, too. */
  #write(operation: PipelinedOperation, frame: ByteWriter, timeoutMs: number): void {
    const { length } = frame;
    operation.id = ++this.#lastId;
    try {
      operation.write(frame, timeoutMs);
      this.#sent.set(operation.id, operation);
    } catch (error) {
      frame.truncate(length);
      operation.isCancelled = true;
      operation.failed(AtollError.invalid("request", `the request cannot be sent: ${String(error)}`, error));
    }
  }

  #send(frame: Buffer): void {
    if (this.#unsentBytes === 0) this.#movedAtMs = performance.now();
    this.#unsentBytes += frame.length;
    this.#stream.write({ frame }, () => {
      this.#movedAtMs = performance.now();
      this.#unsentBytes -= frame.length;
      if (this.#waiting.length > 0 && !this.#isFlushDue) this.#flush();
    });
  }

  #take(frame: Buffer): void {
    this.#movedAtMs = performance.now();
    try {
      const items = PipelineItems.ofReplies(frame);
      for (let item = items.next(); item !== undefined && !this.#isOver; item = items.next())
        this.#hear(item);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      this.#stream.cancel();
      this.#fail(
        new TransportFailure(status.INTERNAL, `an answer of the node is malformed: ${error.message}`),
      );
    }
    this.#endIfIdle();
  }

  #hear(item: PipelineReply): void {
    if (item.kind === "hello") {
      const isFirst = this.#header === undefined;
      this.#header = headerOf(item);
      return isFirst ? this.#flush() : undefined;
    }
    if (this.#header === undefined) throw new CodecError("an answer came before a hello");
    const operation = this.#sent.get(item.id);
    // Its deadline may have passed.
    if (operation === undefined) return;
    // One that throws is still out, and fails with the stream.
    if (!operation.isCancelled) operation.answered(item, this.#header, this.#askAgain);
    this.#sent.delete(item.id);
  }

  #watchDeadlines(atMs: number): void {
    this.#stopTimer();
    this.#timerAtMs = atMs;
    this.#stopTimer = onceUnanswered(Math.max(1, atMs - performance.now()), () => this.#expire());
  }

  /** Fake timers are discarded when a program's test ends, and later deadlines would wait for such a timer for ever. */
  #renewLostTimer(): void {
    if (!this.#isOver && performance.now() - this.#timerAtMs > TIMER_LOST_MS)
      this.#watchDeadlines(this.#timerAtMs);
  }

  /** As a rule the earliest was answered long ago, and the next one is as far away as it was: this looks seldom. */
  #expire(): void {
    const nowMs = performance.now();
    let earliestMs = Number.POSITIVE_INFINITY;
    const overdue: PipelinedOperation[] = [];
    // Those that were given up as well: a node that is silent would leave them here.
    for (const operation of this.#all()) {
      if (operation.deadlineMs <= nowMs) overdue.push(operation);
      else earliestMs = Math.min(earliestMs, operation.deadlineMs);
    }
    this.#timerAtMs = Number.POSITIVE_INFINITY;
    if (earliestMs < Number.POSITIVE_INFINITY) this.#watchDeadlines(earliestMs);
    for (const operation of overdue) {
      if (this.#sent.delete(operation.id)) this.#isOverdue = true;
      if (operation.isCancelled) continue;
      operation.isCancelled = true;
      operation.failed(
        operation.hasLeft
          ? new TransportFailure(status.DEADLINE_EXCEEDED, "Deadline exceeded")
          : neverLeft(operation.isHeldBack),
      );
    }
    this.#endIfIdle();
  }

  #all(): PipelinedOperation[] {
    return [...this.#sent.entries().map(({ item }) => item), ...this.#waiting];
  }

  #outstanding(): PipelinedOperation[] {
    return this.#all().filter(({ isCancelled }) => !isCancelled);
  }

  #endIfUnused(): void {
    const isUnused = this.#lastId === this.#lastIdAtLook && this.#outstanding().length === 0;
    this.#lastIdAtLook = this.#lastId;
    if (isUnused || performance.now() - this.#openedAtMs > AGE_MAX_MS) this.close();
  }

  #endIfIdle(): void {
    if (!this.#isClosing || this.#isOver || this.#outstanding().length > 0) return;
    // The node ends its side once it has greeted and answered all, also what was given up. Until then, the connection would
    // keep the process alive.
    const isAnswered = this.#header !== undefined && this.#sent.size === 0 && !this.#isOverdue;
    this.#over();
    if (!isAnswered) return this.#stream.cancel();
    const timer = setTimeout(() => this.#stream.cancel(), ENDING_MS).unref();
    this.#stream.once("status", () => clearTimeout(timer)).end();
  }

  #fail(error: Error): void {
    if (this.#isOver) return;
    const failed = this.#outstanding();
    this.#over();
    const told = AtollError.from(error);
    const { code, reason } = told;
    const isRefused = code === "UNIMPLEMENTED";
    // Every node takes our frames, so it was an answer that is too large. Each read is asked again alone, so that only that one fails. What
    // was written may have been done.
    const isTooLarge = code === "RESOURCE_EXHAUSTED" && reason === undefined;
    if (isRefused) this.#refusedAtMs = performance.now();
    if (reason === "NOT_SIGNED_IN") this.#signInRefusal = { error, atMs: performance.now() };
    const unsent = reason === undefined ? neverSent(told) : error;
    for (const operation of failed)
      if (isTooLarge && !operation.isWrite) operation.goAlone(this.#alone);
      else if (operation.hasLeft) operation.failed(isTooLarge ? answerTooLarge() : error);
      else if (isRefused) operation.goAlone(this.#alone);
      else operation.failed(unsent);
  }

  #over(): void {
    this.#isOver = true;
    this.#stopTimer();
    clearInterval(this.#look);
    this.#sent.clear();
    this.#waiting = [];
  }
}

/** A read is small, and must not wait until all values have left that are written at the same time. */
function readsFirst(operations: readonly PipelinedOperation[]): PipelinedOperation[] {
  return [...operations.filter(({ isWrite }) => !isWrite), ...operations.filter(({ isWrite }) => isWrite)];
}

function answerTooLarge(): TransportFailure {
  const mebibytes = RECEIVE_BYTES_MAX / (1024 * 1024);
  return new TransportFailure(
    status.UNAVAILABLE,
    `Connection dropped: one of the answers on it was larger than ${mebibytes} MiB`,
  );
}

function headerOf(hello: ServerHello): kv.ReplyHeader__Output {
  const { clusterId, isCatchingUp, layoutVersion, nodeId, region } = hello;
  return {
    clusterId,
    nodeId,
    region,
    layoutVersion: String(layoutVersion),
    catchingUp: isCatchingUp,
    sessionToken: NOTHING,
  };
}
