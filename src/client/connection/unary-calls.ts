/** The methods of a node, each as a gRPC call of its own. */
import { type CallOptions, InterceptingCall, type Metadata } from "@grpc/grpc-js";
import type { kv } from "../../wire/index.js";
import type { KvStub } from "../channels/channel.js";
import { valueRead, valueWritten, wirePutTerms, wireValue } from "../values/values.js";
import { readOptions, writeOptions } from "./call-terms.js";
import type {
  AttemptCall,
  AttemptCallback,
  AttemptOptions,
  NodeCall,
  NodeCalls,
  StreamCalls,
} from "./node-calls.js";
import { tracedAttempt } from "./traced-attempt.js";

function grpcOptions({ deadlineMs, onSent }: AttemptOptions): CallOptions {
  const deadline = new Date(Date.now() + deadlineMs - performance.now());
  if (onSent === undefined) return { deadline };
  return { deadline, interceptors: [(options, nextCall) => new SentCall(nextCall(options), onSent)] };
}

/** A unary call that tells when its request has been written to the connection, as streams do for each message. */
class SentCall extends InterceptingCall {
  readonly #onSent: () => void;

  constructor(next: ConstructorParameters<typeof InterceptingCall>[0], onSent: () => void) {
    super(next);
    this.#onSent = onSent;
  }

  override sendMessage(request: unknown): void {
    const callback = (error?: Error | null): void => {
      if (!error) this.#onSent();
    };
    this.sendMessageWithContext({ callback }, request);
  }
}

export function unaryCalls(stub: KvStub, watches: StreamCalls): NodeCalls {
  const call =
    <Request, Reply>(name: string, send: UnaryMethod<Request, Reply>): NodeCall<Request, Reply> =>
    (request, options, given) => {
      const { done, metadata } = tracedAttempt(name, stub, options, given);
      return send(request, metadata, grpcOptions(options), done);
    };
  const get = call<kv.GetRequest, kv.GetResponse__Output>("Get", stub.get.bind(stub));
  const put = call<kv.PutRequest, kv.PutResponse__Output>("Put", stub.put.bind(stub));
  return {
    getValue: ({ address, terms }, options, done) =>
      get({ address, options: readOptions(terms) }, options, (error, reply) =>
        done(error, reply && valueRead(reply)),
      ),
    putValue: ({ address, isRetry, requestId, terms, value, ...rest }, options, done) => {
      const request: kv.PutRequest = {
        address,
        value: wireValue(value),
        options: writeOptions(terms, requestId, isRetry),
        ...wirePutTerms(rest),
      };
      return put(request, options, (error, reply) => done(error, reply && valueWritten(reply)));
    },
    get,
    delete: call("Delete", stub.delete.bind(stub)),
    update: call("Update", stub.update.bind(stub)),
    batchGet: call("BatchGet", stub.batchGet.bind(stub)),
    batchWrite: call("BatchWrite", stub.batchWrite.bind(stub)),
    getLayout: call("GetLayout", stub.getLayout.bind(stub)),
    scan: watches.scan,
    watch: watches.watch,
    arrivedBytes: watches.arrivedBytes,
    traced: (method, options, done) => tracedAttempt(method, stub, options, done),
  };
}

/** A unary method of the generated client. */
type UnaryMethod<Request, Reply> = (
  request: Request,
  metadata: Metadata,
  options: CallOptions,
  done: AttemptCallback<Reply>,
) => AttemptCall;
