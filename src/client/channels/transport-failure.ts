/**
 * Errors for requests that shared a broken stream. They have the shape of grpc-js errors, so the retry rules judge
 * them like failed unary calls.
 */
import { Metadata, status } from "@grpc/grpc-js";

export class TransportFailure extends Error {
  readonly code: status;
  readonly details: string;
  readonly metadata = new Metadata();

  constructor(code: status, details: string) {
    super(details);
    this.code = code;
    this.details = details;
  }
}

/** Of a request that was still on this side when the stream ended. */
export function neverSent({ message }: Error): TransportFailure {
  return new TransportFailure(status.UNAVAILABLE, `No connection established. Last error: ${message}`);
}

export const NOT_RESPONDED = "the node has not responded";

/** Of a request that was not sent, because its node did not greet or took nothing more. */
export function notResponding(): TransportFailure {
  return neverSent(new Error(`${NOT_RESPONDED}: it hangs, or the network is interrupted`));
}
