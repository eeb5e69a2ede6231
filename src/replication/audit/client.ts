/** The requests of an audit to one peer. Each ends with its reply, with the link, or with a timeout. */
import { type AuditReplyMessage, type AuditRequestMessage, messageBytes } from "../../codec/index.js";
import type { Environment } from "../environment.js";
import { replyTimeout } from "../links/reply-timeout.js";

const TIMEOUT_MS = 10_000;

export class AuditClient {
  readonly #environment: Environment;
  readonly #peer: number;

  constructor(environment: Environment, peer: number) {
    this.#environment = environment;
    this.#peer = peer;
  }

  /**
   * Sends a request. `done` gets undefined if there will be no reply, and is never called before this method returns.
   *
   * @param workMs how long the peer may need beyond the usual
   */
  request<T extends AuditReplyMessage["type"]>(
    replyType: T,
    request: (id: number) => AuditRequestMessage,
    done: (reply: Extract<AuditReplyMessage, { type: T }> | undefined) => void,
    workMs = 0,
  ): void {
    const { calls, counters, timers } = this.#environment;
    let isReturned = false;
    const end = (reply: Extract<AuditReplyMessage, { type: T }> | undefined): void => {
      timeout.cancel();
      if (isReturned) done(reply);
      else timers.endOfTurn(() => done(reply));
    };
    const timeout = replyTimeout(this.#environment, new Set([this.#peer]), TIMEOUT_MS + workMs, () => {
      calls.cancel(call);
      done(undefined);
    });
    const isReply = (reply: AuditReplyMessage): reply is Extract<AuditReplyMessage, { type: T }> =>
      reply.type === replyType;
    const counted = (id: number): AuditRequestMessage => {
      const message = request(id);
      counters.add("audit_bytes", messageBytes(message));
      return message;
    };
    const call = calls.call(this.#peer, replyType, counted, (reply) =>
      end(reply !== undefined && isReply(reply) ? reply : undefined),
    );
    isReturned = true;
  }
}
