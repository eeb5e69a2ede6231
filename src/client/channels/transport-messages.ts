/**
 * Turns the texts of grpc-js errors into messages that name the address, say what happened there, and say what to
 * check. Errors with a reason come from an AtollDB server and keep its message; the SDK only adds the address when
 * that server belongs to another cluster.
 */
import { CONNECT_SECONDS_MAX, UNANSWERED } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { grpcText } from "../errors/attempt-failure.js";
import { RECEIVE_BYTES_MAX } from "./channel.js";
import type { OwnExpiry } from "./own-expiry.js";
import { DISTRUSTS_CLIENT, REQUIRES_TLS } from "./tls-probe.js";
import { NOT_RESPONDED } from "./transport-failure.js";

/** The options that say whom to trust, and who the client is; the command line has flags for them. */
const CA = "tls.ca";
const CERT = "tls.cert";
/** How it looks when a node refuses the certificate of a new connection. */
const HUNG_UP = new RegExp(`Last error: (?:${DISTRUSTS_CLIENT}|Failed to connect|.*(?:ECONNRESET|EPIPE))`);

/**
 * The same failure, told of `address`; unchanged when that adds nothing. The cause keeps what gRPC said. The metadata's `field`
 * says what to put right, where waiting mends nothing: `endpoint` or `tls`.
 */
export function withAddress(error: AtollError, address: string, ownExpiry?: OwnExpiry): AtollError {
  const account = accountOf(error, address);
  if (account === undefined) return error;
  const { code, reason, maybeApplied, cause } = error;
  const { field } = account;
  const metadata = field === undefined ? error.metadata : { ...error.metadata, field };
  const expiry = HUNG_UP.test(grpcText(error) ?? "") ? ownExpiry?.() : undefined;
  const message =
    expiry === undefined
      ? account.message
      : `${address} has hung up, and the certificate of the client (${CERT}) ${expiry}`;
  return new AtollError({ code, reason, message, metadata, maybeApplied, cause });
}

/** Of an error that `withAddress` has told: no attempt at this address can do better. */
export function isWrongAddress({ metadata, reason }: AtollError): boolean {
  return reason === undefined && (metadata.field === "endpoint" || metadata.field === "tls");
}

type Account = (address: string, found: RegExpExecArray) => string;

/**
 * Somebody answers and is no client port: the address is wrong, and waiting mends nothing. The first that matches
 * counts.
 */
const OTHERS: readonly (readonly [RegExp, Account])[] = [
  [
    /wrong version number|packet length too long/,
    (address) => `the server on ${address} does not use TLS: connect without TLS, or use another port`,
  ],
  [
    /Protocol error|Received HTTP status code (?!429|50[234])/,
    (address) =>
      `the server on ${address} is not the client port of an AtollDB node, or it requires TLS: check the port, and the TLS options`,
  ],
  [
    /no application protocol/,
    (address) => `the server on ${address} is not the client port of an AtollDB node: check the port`,
  ],
  [
    /does not implement the method/,
    (address) =>
      `the server on ${address} does not know this call: it is not the client port of an AtollDB node, or an older version`,
  ],
];

/**
 * Client and server do not agree on TLS, and waiting mends nothing. The first that matches counts. The names of the causes are
 * OpenSSL's.
 */
const TLS_PROBLEMS: readonly (readonly [RegExp, Account])[] = [
  [
    new RegExp(DISTRUSTS_CLIENT),
    (address) =>
      `the server on ${address} does not trust the certificate of the client (${CERT}): use one of the authority that its settings name for clients, and check that this authority has not expired`,
  ],
  [
    /certificate required/,
    (address) =>
      `the server on ${address} wants a certificate of the client: give one (${CERT}), and check that this is a client port`,
  ],
  [
    new RegExp(REQUIRES_TLS),
    (address) => `the server on ${address} requires TLS: connect with TLS, and name the authority (${CA})`,
  ],
  [
    /certificate (has expired|is not yet valid)/,
    (address, [, state]) =>
      `the certificate of the server on ${address} ${state}, or that of its authority (${CA}): renew it, or set the clock of this machine right`,
  ],
  [
    /does not match certificate's altnames: (.*?)\.? Resolution note|does not match certificate's altnames: (.*)/,
    (address, [, before, whole]) =>
      `the certificate of the server on ${address} is for other addresses (${before ?? whole}): connect to one that it names`,
  ],
  [
    /self[- ]signed certificate(?: in certificate chain)?|unable to (?:get (?:local )?issuer|verify the first) certificate/,
    (address, [cause]) =>
      `the certificate of the server on ${address} is not trusted (${cause}): name the authority that signed it (${CA})`,
  ],
];

/** No name server is asked for these addresses. */
const NEEDS_NO_LOOKUP = /^(?:\[|(?:[\d.]+|localhost)(?::|$))/;

/** These come before `FAILURES` if the host is a name. */
const NAME_FAILURES: readonly (readonly [RegExp, Account])[] = [
  [
    /^Deadline exceeded after (\d+\.\d)\d*s.*waiting for name resolution/,
    (address, [, seconds]) =>
      `no connection to ${address} within ${seconds} s: the name server has not answered`,
  ],
  [
    new RegExp(`^${NOT_RESPONDED}`),
    (address) =>
      `${address}: ${NOT_RESPONDED}: it hangs, the network is interrupted, or the name server does not answer`,
  ],
];

/** The first that matches counts. */
const FAILURES: readonly (readonly [RegExp, Account])[] = [
  [/ECONNREFUSED/, (address) => `nothing listens on ${address}`],
  [/^Name resolution failed/, (address) => `the host name in ${address} cannot be resolved`],
  [
    /\b(ETIMEDOUT|EHOSTUNREACH|ENETUNREACH)\b/,
    (address, [, code]) => `${address} cannot be reached (${code})`,
  ],
  [/^AbortError\b/, (address) => `${address} cannot be reached (no answer within ${CONNECT_SECONDS_MAX} s)`],
  [
    new RegExp(UNANSWERED),
    (address) =>
      `${address} ${UNANSWERED}: its host hangs, the network is interrupted, or this is not the client port of an AtollDB node`,
  ],
  [
    /Received HTTP status code (\d+)/,
    (address, [, status]) =>
      `${address} answers with HTTP status ${status}: the node behind it is down, or this is not the client port of an AtollDB node`,
  ],
  [
    new RegExp(`larger than max \\((\\d+) vs ${RECEIVE_BYTES_MAX}\\)`),
    (address, [, bytes]) =>
      `${address} announced an answer of ${bytes} bytes, and ${RECEIVE_BYTES_MAX} are taken: ask for less at once, or name a node's client port if that is none`,
  ],
  [
    /^Deadline exceeded after (\d+\.\d)\d*s.*(Waiting for LB pick|waiting for name resolution)/,
    (address, [, seconds]) =>
      `no connection to ${address} within ${seconds} s: the network is interrupted, or this is not the client port of an AtollDB node`,
  ],
  [
    /^Deadline exceeded(?: after (\d+\.\d)\d*s)?/,
    (address, [, seconds]) =>
      `no answer from ${address} within ${seconds ?? "its"} ${seconds === undefined ? "time" : "s"}`,
  ],
  [
    /^Connection dropped|ECONNRESET|EPIPE|Failed to connect|^Received RST_STREAM|^Call cancelled/,
    (address) => `the connection to ${address} broke before it had answered`,
  ],
];

interface Told {
  readonly message: string;
  /** What is wrong, where waiting mends nothing. */
  readonly field?: "endpoint" | "tls";
}

function accountOf(error: AtollError, address: string): Told | undefined {
  if (error.reason === "WRONG_CLUSTER") return { message: `${address}: ${error.message}` };
  const said = error.reason === undefined ? grpcText(error) : undefined;
  if (said === undefined) return undefined;
  const other = accountAmong(OTHERS, said, address);
  if (other !== undefined) return { message: other, field: "endpoint" };
  const problem = accountAmong(TLS_PROBLEMS, said, address);
  if (problem !== undefined) return { message: problem, field: "tls" };
  const bare = said
    .replace(/^(?:No connection established\. Last error: )+/, "")
    .replace(/\s*\.? Resolution note: $/, "");
  const accounts = NEEDS_NO_LOOKUP.test(address) ? FAILURES : [...NAME_FAILURES, ...FAILURES];
  return { message: accountAmong(accounts, bare, address) ?? `${address}: ${bare}` };
}

function accountAmong(
  accounts: readonly (readonly [RegExp, Account])[],
  said: string,
  address: string,
): string | undefined {
  for (const [pattern, account] of accounts) {
    const found = pattern.exec(said);
    if (found !== null) return account(address, found);
  }
  return undefined;
}
