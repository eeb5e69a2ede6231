/**
 * The listening half of the transport: a gRPC server with the one method, which turns calls into outgoing streams and
 * bounds those that have not said who they are.
 */
import { Server, type ServerCredentials, type ServerDuplexStream, status } from "@grpc/grpc-js";
import { type peer, peerService, statusMessage } from "../../../wire/index.js";
import { type GrpcTransportLimits, serverOptions } from "./grpc-limits.js";
import { type OutgoingEvents, OutgoingStream } from "./grpc-outgoing-stream.js";
import { AcceptedSockets } from "./grpc-sockets.js";

/** How long a closing server waits for its peers to let go. */
const DRAIN_MS = 1_000;

/** A node that asks again in a moment may be taken in. Any other error is the last word. */
export class JoinLaterError extends Error {
  override readonly name = "JoinLaterError";
}

/**
 * Answers a node that wants to become a member. Rejects with an error whose message the node is told.
 *
 * @param certificate that of the node, in DER; undefined without TLS
 */
export type JoinHandler = (
  request: peer.JoinRequest__Output,
  certificate: Buffer | undefined,
) => Promise<peer.JoinResponse>;

type ExchangeCall = ServerDuplexStream<peer.ExchangeRequest__Output, peer.ExchangeResponse>;

export class PeerAcceptor {
  readonly #limits: GrpcTransportLimits;
  readonly #server: Server;
  readonly #strangers = new Set<OutgoingStream>();
  /** Undefined until links are welcome. */
  #events: OutgoingEvents | undefined;
  /** Where it listens; undefined until it does. */
  #bound: string | undefined;
  #sockets: AcceptedSockets | undefined;
  #listening: Promise<number> | undefined;
  #closed: Promise<void> | undefined;

  /** @param join undefined: nobody can join here */
  constructor(limits: GrpcTransportLimits, join?: JoinHandler) {
    this.#limits = limits;
    this.#server = new Server(serverOptions(limits));
    const handlers: peer.PeerServiceHandlers = {
      Exchange: (call) => this.#accept(call),
      Join: (call, answer) => {
        if (join === undefined || this.#events === undefined)
          return answer({ code: status.UNAVAILABLE, details: "this node is starting or shutting down" });
        const certificate = call.getAuthContext().sslPeerCertificate?.raw;
        join(call.request, certificate).then(
          (response) => answer(null, response),
          (error: unknown) =>
            answer({
              code: error instanceof JoinLaterError ? status.UNAVAILABLE : status.FAILED_PRECONDITION,
              details: statusMessage(error instanceof Error ? error.message : String(error)),
            }),
        );
      },
    };
    this.#server.addService(peerService, handlers);
  }

  /** Binds `address` and resolves to its port. Rejects when the address cannot be had. */
  listen(address: string, credentials: ServerCredentials): Promise<number> {
    this.#listening ??= new Promise((resolve, reject) => {
      this.#server.bindAsync(address, credentials, (error, port) => {
        if (error === null) {
          this.#bound = address.replace(/:\d+$/, `:${port}`);
          this.#sockets = new AcceptedSockets(this.#server);
          resolve(port);
        } else reject(new Error(`cannot listen for peers on ${address}: ${error.message}`, { cause: error }));
      });
    });
    return this.#listening;
  }

  /** From now on streams are welcome, and `events` are told of theirs. */
  open(events: OutgoingEvents): void {
    this.#events = {
      onGreeting: (stream, greeting) => {
        this.#strangers.delete(stream);
        events.onGreeting(stream, greeting);
      },
      onOver: (stream, ending) => {
        this.#strangers.delete(stream);
        events.onOver(stream, ending);
      },
    };
  }

  /** Ends what has not said Hello, waits for the rest to end, and cuts it off after a second. */
  close(): Promise<void> {
    this.#closed ??= this.#drain();
    return this.#closed;
  }

  async #drain(): Promise<void> {
    for (const stranger of this.#strangers) stranger.end(status.UNAVAILABLE, "this node is shutting down");
    await this.#listening?.catch(() => undefined);
    // `forceShutdown` would cut nothing: it knows connections by channelz, which is off.
    if (this.#bound !== undefined) this.#server.drain(this.#bound, DRAIN_MS);
    await new Promise<void>((resolve) => {
      // A connection that is still shaking hands over TLS is not drained.
      const limit = setTimeout(resolve, 2 * DRAIN_MS);
      this.#server.tryShutdown(() => {
        clearTimeout(limit);
        resolve();
      });
    });
    this.#sockets?.close();
  }

  #accept(call: ExchangeCall): void {
    const end = (code: status, details: string): void => {
      call.emit("error", { code, details });
    };
    if (this.#events === undefined || this.#closed !== undefined) {
      end(status.UNAVAILABLE, "this node takes no links now: it is starting or shutting down");
      return;
    }
    const accepted = {
      certificate: call.getAuthContext().sslPeerCertificate?.raw,
      write: (message: peer.ExchangeResponse, written: () => void) => call.write(message, written),
      end,
    };
    const stream = new OutgoingStream(accepted, this.#limits, this.#events);
    this.#admit(stream);
    call.on("data", (message: peer.ExchangeRequest__Output) => stream.receive(message));
    call.on("end", () => stream.end(status.OK, "the peer ended the stream"));
    call.on("cancelled", () => stream.ended(status.CANCELLED, "the peer or the network ended the stream"));
  }

  #admit(stream: OutgoingStream): void {
    this.#strangers.add(stream);
    if (this.#strangers.size <= this.#limits.strangers) return;
    // The oldest, not this one: an honest peer says Hello at once, so a crowd that does not cannot keep it out.
    for (const oldest of this.#strangers) {
      oldest.end(status.RESOURCE_EXHAUSTED, `more than ${this.#limits.strangers} streams without Hello`);
      return;
    }
  }
}
