/** The state of one request on a pipeline, whatever it asks. */
import type { ByteWriter, PipelineReply, ServerHello } from "../../codec/index.js";
import type { kv } from "../../wire/index.js";
import { neverSent } from "../channels/transport-failure.js";
import type { Backlog } from "./backlog.js";
import type { AttemptCall, NodeCalls } from "./node-calls.js";

export type PipelineAnswer = Exclude<PipelineReply, ServerHello>;

/** Takes an operation that was refused because the sign-in of its stream has ended. Returns whether another stream carries it. */
export type AskAgain = (operation: PipelinedOperation) => boolean;

/** Something that is asked on a pipeline, and on a second one only if the first has refused it for its sign-in. */
export abstract class PipelinedOperation implements AttemptCall {
  /** Of `performance.now()`. */
  readonly deadlineMs: number;
  /** On its stream, once it is in a frame; 0 before. */
  id = 0;
  /** Nobody waits for its answer any more. */
  isCancelled = false;
  /** Set once it has had to wait behind other requests of its stream. */
  backlog: Backlog | undefined;
  /** It is on its second stream, which is its last. */
  isAskedAgain = false;

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs;
  }

  /** The gRPC call that replaced the pipeline, if the node does not support pipelines. */
  #alone: AttemptCall | undefined;

  get hasLeft(): boolean {
    return this.id > 0 || this.#alone !== undefined;
  }

  get isHeldBack(): boolean {
    return this.backlog?.isMoving === true;
  }

  /** Nobody waits for the reply any more. The node is not told, and may still execute the request. */
  cancel(): void {
    this.isCancelled = true;
    this.#alone?.cancel();
  }

  /** Prepares it for its second stream. The first one has done nothing with it, so it counts as not sent. */
  startOver(): void {
    this.isAskedAgain = true;
    this.id = 0;
    this.backlog = undefined;
  }

  /** Sends the request as a gRPC call of its own, because the node does not support pipelines, or one answer on it was too large. */
  goAlone(calls: NodeCalls): void {
    try {
      this.#alone = this.askAlone(calls);
    } catch (error) {
      // The connection is closed: the node has left the layout.
      this.failed(neverSent(error instanceof Error ? error : new Error(String(error))));
    }
  }

  /** Whether it must not be sent twice without saying so. */
  abstract get isWrite(): boolean;
  /** What it adds to a frame, but for a few bytes. */
  abstract get bytes(): number;
  /** Into a frame. */
  abstract write(writer: ByteWriter, timeoutMs: number): void;
  /** Called once for each stream, unless `failed` is. @throws CodecError for the answer to something else */
  abstract answered(answer: PipelineAnswer, header: kv.ReplyHeader__Output, askAgain: AskAgain): void;
  abstract failed(error: Error): void;
  protected abstract askAlone(calls: NodeCalls): AttemptCall;
}
