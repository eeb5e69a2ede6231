/** Says why a node could not join a cluster, and what to do about it. */
import { type ServiceError, status } from "@grpc/grpc-js";
import { greetTls } from "../../wire/index.js";
import { answersHealthCheck } from "./admin-port.js";

/** What gRPC says of a handshake that failed on this side. */
const HANDSHAKE = /Last error: Error: (.*?(?:certificate|SSL routines).*?)\s*(?:\.\s*Resolution note|$)/s;
/** What it says of a server that ended the connection before it had sent anything. */
const HUNG_UP = /Last error: Failed to connect/;
/** What it says of a server that has answered in another protocol than HTTP/2. */
const NO_HTTP2 = /Last error: (?:Error: )?Protocol error/;
/** The text that gRPC puts around the cause of a failed connection. */
const WRAPPING = /^No connection established\. Last error: (?:Error: )?|\.?\s*Resolution note:\s*$/g;
/** gRPC follows this with the steps of its own work. */
const TOO_LATE = /^Deadline exceeded after .*/s;
/** OpenSSL puts codes, and a place in its source, around the reason of an error. */
const SSL_REASON = /SSL routines:[^:]*:([^:]+)/;
/** What OpenSSL says of a certificate whose authority this node does not have. */
const UNTRUSTED = /self.signed|unable to (?:verify|get)|signature failure/;
/** What a member says that could not get the next layout voted for. */
const NO_MAJORITY = /^no majority of the members /;
/** What it says if only the cores of its own host could vote. */
const NO_SECOND_HOST = /^this change of the layout needs the vote of a second host/;
/** What a member says whose layout is older than the one in the store of this node. */
const LAGS = /^this member lags: /;
/** What it says if that later layout does not have it any more. */
const REMOVED = /^this member was removed: /;
const PEER_PORT = "give --join the peer port of a member, which is 7401 by default";
const OTHER_AUTHORITY = `${PEER_PORT}, because client ports may have an authority of their own`;

/** What the node that asks knows of itself. */
interface Asker {
  readonly usesTls: boolean;
  readonly adminToken: string | undefined;
  readonly certificateFaults: readonly string[];
}

/**
 * Undefined if the member may only be away. Never rejects.
 *
 * @param address what was asked
 * @param greeted has the addresses that were greeted in TLS. None is greeted again, because that takes a turn at a balancer.
 */
export async function joinRefusal(
  { code, details }: Pick<ServiceError, "code" | "details">,
  address: string,
  { adminToken, certificateFaults, usesTls }: Asker,
  greeted = new Set<string>(),
): Promise<string | undefined> {
  if (code === status.FAILED_PRECONDITION)
    return `the cluster at ${address} does not take this node in: ${details}`;
  if (code === status.UNAUTHENTICATED)
    return adminToken === undefined
      ? `${address} is a client port, and whoever asks there has to sign in: ${PEER_PORT}, or set admin_token_file`
      : `${address} is a client port, and has refused the token in admin_token_file: give this node the token of that member. If the member has none, ${PEER_PORT}`;
  const [, failure] = HANDSHAKE.exec(details) ?? [];
  const cause = failure && (SSL_REASON.exec(failure)?.[1] ?? failure);
  if (cause !== undefined && UNTRUSTED.test(cause))
    return (
      `no TLS connection with ${address} (${cause}): this node does not trust the certificate there; tls.ca has to have the authority ` +
      `of the members, and tls.cert has to be of that authority. If both hold, ${OTHER_AUTHORITY}${also(certificateFaults)}`
    );
  const [, dates] = /certificate (has expired|is not yet valid)/.exec(cause ?? "") ?? [];
  if (dates !== undefined)
    return `no TLS connection with ${address}: the certificate there, or its authority, ${dates}: renew it, or set the clock of this machine right${also(certificateFaults)}`;
  if (cause !== undefined)
    return `no TLS connection with ${address} (${cause}): ${PEER_PORT}, and check that "tls" is set here as it is there${also(certificateFaults)}`;
  if (!HUNG_UP.test(details) || greeted.has(address)) return undefined;
  greeted.add(address);
  const answer = await greetTls(address, usesTls);
  if (!usesTls && answer !== "nothing") return `${address} requires TLS: set "tls" for this node, too`;
  if (answer !== "wants a certificate") return undefined;
  // A member does not say why it refuses a certificate, so the faults that this node knows come first.
  if (certificateFaults.length > 0)
    return (
      `${address} does not trust this node's certificate: ${certificateFaults.join("; ")}. ` +
      "Put that right, and start the node again"
    );
  return (
    `${address} does not trust this node's certificate: tls.cert has to be of an authority that the members have in tls.ca. ` +
    `If it is, ${OTHER_AUTHORITY}`
  );
}

/** Undefined unless the address is the admin port of a node that runs, so that it is of no use to ask there again. Never rejects. */
export async function adminPortRefusal(
  { code, details }: Pick<ServiceError, "code" | "details">,
  address: string,
): Promise<string | undefined> {
  const isAdminPort =
    code === status.UNAVAILABLE && NO_HTTP2.test(details) && (await answersHealthCheck(address));
  return isAdminPort ? `${address} speaks HTTP, like the admin port of a node: ${PEER_PORT}` : undefined;
}

/**
 * Undefined unless the member has answered that too few members have voted.
 *
 * @param details what it has answered
 */
export function withoutMajority(address: string, details: string): string | undefined {
  if (NO_SECOND_HOST.test(details)) return `the member at ${address} has answered, but ${details}`;
  if (!NO_MAJORITY.test(details)) return undefined;
  // The rest is advice for an operator who changes the layout.
  const [cause] = details.split(". Nothing was changed");
  return [
    `the member at ${address} has answered, but reaches too few members to take a node in (${cause}).`,
    "If the others are only away, start them, or mend the network if they run, and try again.",
    'If this was the first node or host of the cluster, start it as at first, on an empty folder, without --join. Give --rejoin the id of the cluster, which "atoll admin status" shows.',
    'If the others are lost, give them up together, and this node with them if it was a member: "atoll admin remove-member NODE… --lost". Then join anew',
  ].join(" ");
}

/** Whether the member has answered that it needs the layout of this node first. */
export function lags(details: string): boolean {
  return LAGS.test(details);
}

/** Undefined unless the member has answered that it lags, although it was shown the layout. */
export function stillLagging(address: string, details: string): string | undefined {
  if (!lags(details)) return undefined;
  return (
    `the member at ${address} has missed a change of the layout, and has not caught up (${details}). Give --join another member, ` +
    "or start this node once at its former addresses, so that the two meet"
  );
}

/** Undefined unless the member has answered that the layout of this node is without it. */
export function noMemberThere(address: string, details: string): string | undefined {
  if (!REMOVED.test(details)) return undefined;
  return (
    `the node at ${address} is no member any more (${details}). Give --join a present member. ` +
    "If this node is the last one, start it without --join"
  );
}

/** @param details what gRPC has said of the last attempt */
export function unreachable(
  addresses: readonly string[],
  details: string,
  certificateFaults: readonly string[],
): string {
  return `no member could be reached at ${addresses.join(", ")} (${causeIn(details)}): check that it runs, and ${PEER_PORT}${also(certificateFaults)}`;
}

/** @param addresses the servers there do not know the request to join */
export function takesNoNodes(addresses: readonly string[]): string {
  return (
    `the server at ${addresses.join(", ")} is a node of a version that takes no nodes in, or is no AtollDB node; nothing was done: ` +
    `upgrade all members and run \`atoll admin finalize\`, or correct the address in --join`
  );
}

/** The faults follow a message whose cause may be another one. */
function also(certificateFaults: readonly string[]): string {
  if (certificateFaults.length === 0) return "";
  return `. Also, members will refuse this node's certificate: ${certificateFaults.join("; ")}`;
}

/** What gRPC has said of an attempt, without the text that it puts around every cause. */
export function causeIn(details: string): string {
  return details.replace(WRAPPING, "").replace(TOO_LATE, "no answer in time");
}
