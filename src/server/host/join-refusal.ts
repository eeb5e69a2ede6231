/** Says why a node could not join a cluster, and what to do about it. */
import { type ServiceError, status } from "@grpc/grpc-js";
import { greetTls } from "../../wire/index.js";

/** What gRPC says of a handshake that failed on this side. */
const HANDSHAKE = /Last error: Error: (.*?(?:certificate|SSL routines).*?)\s*(?:\.\s*Resolution note|$)/s;
/** What it says of a server that ended the connection before it had sent anything. */
const HUNG_UP = /Last error: Failed to connect/;
/** The text that gRPC puts around the cause of a failed connection. */
const WRAPPING = /^No connection established\. Last error: (?:Error: )?|\.?\s*Resolution note:\s*$/g;
const PEER_PORT = "give --join the peer port of a member, which is 7401 by default";

/**
 * Undefined if the member may only be away. Never rejects.
 *
 * @param address what was asked
 * @param usesTls whether this node has certificates
 */
export async function joinRefusal(
  { code, details }: Pick<ServiceError, "code" | "details">,
  address: string,
  usesTls: boolean,
): Promise<string | undefined> {
  if (code === status.FAILED_PRECONDITION)
    return `the cluster at ${address} does not take this node in: ${details}`;
  if (code === status.UNAUTHENTICATED)
    return `${address} is a client port, and whoever asks there has to sign in: ${PEER_PORT}, or set admin_token_file`;
  const [, cause] = HANDSHAKE.exec(details) ?? [];
  if (cause !== undefined)
    return `no TLS connection with ${address} (${cause}): ${PEER_PORT}, and check that "tls" is set here as it is there`;
  if (!HUNG_UP.test(details)) return undefined;
  const answer = await greetTls(address, usesTls);
  if (!usesTls && answer !== "nothing") return `${address} requires TLS: set "tls" for this node, too`;
  if (answer !== "wants a certificate") return undefined;
  return (
    `${address} does not trust this node's certificate: ${PEER_PORT}, because client ports may have an authority of their own; ` +
    "the certificate has to be of an authority that the members have in tls.ca"
  );
}

/** @param details what gRPC has said of the last attempt */
export function unreachable(addresses: readonly string[], details: string): string {
  const cause = details.replace(WRAPPING, "");
  return `no member could be reached at ${addresses.join(", ")} (${cause}): check that it runs, and ${PEER_PORT}`;
}
