/** Decides for each request to a node whether the pipeline carries it or a gRPC call of its own. */
import { setImmediate } from "node:timers";
import { young } from "../../runtime/index.js";
import { kvService } from "../../wire/index.js";
import { type KvStub, SMALL_REQUEST_BYTES_MAX } from "../channels/channel.js";
import type { Authorization } from "../options/sign-in.js";
import { LargeRequests } from "./large-requests.js";
import type {
  AttemptCall,
  AttemptCallback,
  AttemptOptions,
  NodeCall,
  NodeCalls,
  StreamCalls,
} from "./node-calls.js";
import { Pipeline } from "./pipeline.js";
import type { PipelinedOperation } from "./pipelined-operation.js";
import { CallOperation, GetOperation, PutOperation } from "./pipelined-operations.js";
import { unaryCalls } from "./unary-calls.js";

/** After a node has refused a pipeline, the client tries again after this time: the node may have been upgraded. */
const REFUSED_FOR_MS = 30_000;
/** After a node has refused credentials, requests with the same ones fail for this time without a new stream. */
const SIGN_IN_REFUSED_FOR_MS = 1_000;

function isLarge({ bytes }: PipelinedOperation): boolean {
  return bytes > SMALL_REQUEST_BYTES_MAX;
}

/** A unary method, as the generated code has it. */
interface Method<Request, Reply> {
  readonly requestSerialize: (request: Request) => Buffer;
  readonly responseDeserialize: (body: Buffer) => Reply;
}

/**
 * The unary calls to a node on one stream; what is large, and what is a stream itself, goes beside it. So does everything to
 * a node of a version that knows no such stream: while a cluster is upgraded its clients go on.
 */
export class PipelinedCalls implements NodeCalls {
  readonly #stub: KvStub;
  readonly #clusterId: string;
  readonly #beside: NodeCalls;
  readonly #authorization: Authorization | undefined;
  readonly #large = new LargeRequests();
  #pipeline: Pipeline | undefined;
  /** The header with which the latest pipeline has signed in. */
  #signedInWith: string | undefined;
  #isClosed = false;

  readonly get: NodeCalls["get"];
  readonly delete: NodeCalls["delete"];
  readonly update: NodeCalls["update"];
  readonly batchGet: NodeCalls["batchGet"];
  readonly batchWrite: NodeCalls["batchWrite"];
  readonly getLayout: NodeCalls["getLayout"];
  readonly scan: NodeCalls["scan"];
  readonly watch: NodeCalls["watch"];
  readonly arrivedBytes: NodeCalls["arrivedBytes"];
  readonly traced: NodeCalls["traced"];

  /**
   * @param clusterId a node of another one does nothing for this client
   * @param authorization the one with which the stub signs in
   */
  constructor(stub: KvStub, clusterId: string, watches: StreamCalls, authorization?: Authorization) {
    this.#authorization = authorization;
    this.#stub = stub;
    this.#clusterId = clusterId;
    this.#beside = unaryCalls(stub, watches);
    this.get = this.#pipelined("Get", kvService.Get, this.#beside.get);
    this.delete = this.#pipelined("Delete", kvService.Delete, this.#beside.delete);
    this.update = this.#pipelined("Update", kvService.Update, this.#beside.update);
    this.batchGet = this.#pipelined("BatchGet", kvService.BatchGet, this.#beside.batchGet);
    this.batchWrite = this.#pipelined("BatchWrite", kvService.BatchWrite, this.#beside.batchWrite);
    this.getLayout = this.#beside.getLayout;
    this.scan = this.#beside.scan;
    this.watch = this.#beside.watch;
    this.arrivedBytes = this.#beside.arrivedBytes;
    this.traced = this.#beside.traced;
  }

  readonly getValue: NodeCalls["getValue"] = (get, options, done) => {
    const operation = new GetOperation(get, options.deadlineMs, done);
    return this.#route(operation, this.#beside.getValue, get, options, done);
  };

  readonly putValue: NodeCalls["putValue"] = (put, options, done) => {
    const operation = new PutOperation(put, options.deadlineMs, done);
    // A pipelined put has no field for `order`. A large put is never pipelined, and has to wait in its queue.
    if (put.terms.order !== undefined && !isLarge(operation))
      return this.#beside.putValue(put, options, done);
    return this.#route(operation, this.#beside.putValue, put, options, done);
  };

  /** What was asked may end. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#pipeline?.close();
  }

  #pipelined<Request, Reply>(
    name: string,
    { requestSerialize, responseDeserialize }: Method<Request, Reply>,
    beside: NodeCall<Request, Reply>,
  ): NodeCall<Request, Reply> {
    return (request, options, done) => {
      const call = young({ method: name, body: requestSerialize(request) });
      const { deadlineMs } = options;
      const operation = new CallOperation(call, responseDeserialize, request, beside, deadlineMs, done);
      return this.#route(operation, beside, request, options, done);
    };
  }

  /** @param beside the same call, outside of a pipeline */
  #route<Request, Reply>(
    operation: PipelinedOperation,
    beside: NodeCall<Request, Reply>,
    request: Request,
    options: AttemptOptions,
    done: AttemptCallback<Reply>,
  ): AttemptCall {
    if (isLarge(operation)) return this.#large.ask(beside, request, operation.bytes, options, done);
    return this.#goesBeside(options) ? beside(request, options, done) : this.#ask(operation);
  }

  /** The frames of a pipeline have no place for a trace. */
  #goesBeside({ traced }: AttemptOptions): boolean {
    const refusedAtMs = this.#pipeline?.refusedAtMs;
    const isRefused = refusedAtMs !== undefined && performance.now() - refusedAtMs < REFUSED_FOR_MS;
    return traced !== undefined || isRefused;
  }

  #ask(operation: PipelinedOperation): PipelinedOperation {
    const refusal = this.#standingRefusal();
    if (refusal === undefined) this.#openPipeline().ask(operation);
    else
      setImmediate(() => {
        if (!operation.isCancelled) operation.failed(refusal);
      });
    return operation;
  }

  /** Returns the error with which the node has just refused the credentials that the client still has. */
  #standingRefusal(): Error | undefined {
    const refusal = this.#pipeline?.signInRefusal;
    if (refusal === undefined || performance.now() - refusal.atMs >= SIGN_IN_REFUSED_FOR_MS) return undefined;
    return this.#authorization?.() === this.#signedInWith ? refusal.error : undefined;
  }

  #openPipeline(): Pipeline {
    if (this.#pipeline !== undefined && !this.#pipeline.isOver) return this.#pipeline;
    const signedInWith = this.#authorization?.();
    const pipeline: Pipeline = new Pipeline(this.#stub, this.#clusterId, this.#beside, (operation) => {
      // With the same credentials, another stream would be refused as well.
      if (this.#isClosed || operation.isAskedAgain || this.#authorization?.() === signedInWith) return false;
      if (!pipeline.isOver) pipeline.close();
      operation.startOver();
      this.#ask(operation);
      return true;
    });
    this.#pipeline = pipeline;
    this.#signedInWith = signedInWith;
    return pipeline;
  }
}
