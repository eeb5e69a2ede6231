/**
 * Finds out why a server hangs up on a client. One that requires TLS says nothing in plain text, and neither does a proxy
 * whose node is away: only a handshake tells the two apart. And a node says nothing to a client whose certificate it does
 * not trust, but it tells one without a certificate that it wants one.
 */
import { status } from "@grpc/grpc-js";
import { greetTls } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { grpcText } from "../errors/attempt-failure.js";
import { TransportFailure } from "./transport-failure.js";

/** What grpc-js says of a server that ended the connection before it had sent anything. It is a reset if our bytes were still unread. */
const HUNG_UP =
  /^No connection established\. Last error: (?:Failed to connect|(?:read|write) (?:ECONNRESET|EPIPE))/;

/** What `withAddress` recognises. */
export const REQUIRES_TLS = "the server requires TLS";
export const DISTRUSTS_CLIENT = "the server does not trust the client";

/** The failure, or one that says what the server has against the client's use of TLS. Never rejects. */
export async function withTlsTold(failure: Error, address: string, usesTls: boolean): Promise<Error> {
  const error = AtollError.from(failure);
  const hasHungUp = error.reason === undefined && HUNG_UP.test(grpcText(error) ?? "");
  if (!hasHungUp) return failure;
  const answer = await greetTls(address, usesTls);
  if (answer === "nothing" || (usesTls && answer !== "wants a certificate")) return failure;
  const cause = usesTls ? DISTRUSTS_CLIENT : REQUIRES_TLS;
  return new TransportFailure(status.UNAVAILABLE, `No connection established. Last error: ${cause}`);
}
