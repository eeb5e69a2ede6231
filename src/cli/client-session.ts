/** Opens a connection for one command, closes it afterwards, and turns SDK errors into command failures. */
import { type BackupClient, connectBackup } from "../client/backup.js";
import {
  type AdminClient,
  type AtollClient,
  AtollError,
  type ConnectOptions,
  connect,
  connectAdmin,
  type ErrorReason,
} from "../client/index.js";
import {
  type ClusterOptions,
  type EndpointOptions,
  endpointsOf,
  fromEnvironment,
  type RoutingOptions,
  signInOf,
  tlsOf,
} from "./client-options.js";
import { inCommandTerms } from "./data/command-terms.js";
import { exactCodec } from "./data/exact-codec.js";
import { openBucket, type ValueBucket } from "./data/value-bucket.js";
import { CommandFailure, EXIT, type ExitCode } from "./failure.js";
import { firstThatAnswers } from "./first-that-answers.js";
import { openWithNotice } from "./refusal-notice.js";

/** A cluster that does not answer by then is not there, however long its requests may take. */
const CONNECT_TIMEOUT_MS_MAX = 10_000;

/** Connects to the cluster, works on the bucket that the options name, and closes the connection. Values are those of `exactCodec`. */
export function withBucket<Result>(
  options: ClusterOptions,
  work: (bucket: ValueBucket) => Promise<Result>,
): Promise<Result> {
  return withClient(options, (client) => work(openBucket(client, options.type, options.bucket, exactCodec)));
}

/**
 * Connects to the cluster, works with it, and closes the connection.
 *
 * @param tls of a command that goes on for months, `lastingTlsOf`
 */
export function withClient<Result>(
  options: RoutingOptions,
  work: (client: AtollClient) => Promise<Result>,
  tls = tlsOf,
): Promise<Result> {
  return translated(options, async () => {
    const terms = await connectOptionsOf(options, tls);
    await using client = await openWithNotice(terms.endpoints, () => connect(terms));
    return await connected(terms, () => work(client));
  });
}

/**
 * The same for a backup, or a restore.
 *
 * @param tls of a command that goes on for months, `lastingTlsOf`
 */
export function withBackupClient<Result>(
  options: RoutingOptions,
  work: (client: BackupClient) => Promise<Result>,
  tls = tlsOf,
): Promise<Result> {
  return translated(options, async () => {
    const terms = await connectOptionsOf(options, tls);
    await using client = await openWithNotice(terms.endpoints, () => connectBackup(terms));
    return await connected(terms, () => work(client));
  });
}

/** The SDK names an address that it does not reach in one of these ways. */
const NOT_REACHED =
  /(?:nothing listens on|the host name in|no connection to) (\S+:\d+)|(\S+:\d+) cannot be reached/;

/** Once connected, a client asks the nodes at the addresses that they announce, which --endpoint does not change. */
async function connected<Result>(
  { endpoints }: ConnectOptions,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof AtollError) || thrown.reason !== undefined || !isUnavailable(thrown))
      throw thrown;
    const found = NOT_REACHED.exec(thrown.message);
    const address = found?.[1] ?? found?.[2];
    if (address === undefined || endpoints.includes(address)) throw thrown;
    throw failureOf(
      thrown,
      `The cluster announces ${address} for one of its nodes, and requests go there, not to --endpoint. If that node runs, use a machine ` +
        "that reaches it, or let it announce an address that clients reach: --announce, or `client` in a member list.",
    );
  }
}

async function connectOptionsOf(options: RoutingOptions, tlsFrom = tlsOf): Promise<ConnectOptions> {
  const { consistency, timeout: timeoutMs } = options;
  const region = options.region ?? fromEnvironment(options).region;
  const tls = await tlsFrom(options);
  return {
    endpoints: endpointsOf(options),
    ...signInOf(options),
    timeoutMs,
    connectTimeoutMs: Math.min(timeoutMs, CONNECT_TIMEOUT_MS_MAX),
    ...(region === undefined ? {} : { region }),
    ...(consistency === undefined ? {} : { consistency }),
    ...(tls === undefined ? {} : { tls }),
  };
}

/** Asks one node. */
export function withAdmin<Result>(
  endpoint: string,
  options: EndpointOptions,
  work: (admin: AdminClient) => Promise<Result>,
): Promise<Result> {
  return translated(options, async () => {
    await using admin = connectAdmin(endpoint, await tlsOf(options), signInOf(options));
    try {
      return await work(admin);
    } catch (thrown) {
      // The command itself has refused to go on.
      if (thrown instanceof CommandFailure) throw thrown;
      const { code, reason, message, metadata, maybeApplied } = AtollError.from(thrown);
      if (message.includes(endpoint)) throw thrown;
      throw new AtollError({
        code,
        reason,
        message: `${endpoint}: ${message}`,
        metadata,
        maybeApplied,
        cause: thrown,
      });
    }
  });
}

/** Asks the first of the nodes that answers. */
export async function withAnyAdmin<Result>(
  options: EndpointOptions,
  work: (admin: AdminClient) => Promise<Result>,
): Promise<Result> {
  const endpoint = await translated(options, () =>
    firstThatAnswers(endpointsOf(options), async (asked, timeoutMs) => {
      await using admin = connectAdmin(asked, await tlsOf(options), signInOf(options));
      return await admin.status({ timeoutMs });
    }),
  );
  return withAdmin(endpoint, options, work);
}

async function translated<Result>(options: EndpointOptions, work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (thrown) {
    throw thrown instanceof AtollError ? failureOf(thrown, certificateAdvice(thrown, options)) : thrown;
  }
}

/** For who has shown nothing but a certificate, and is asked to sign in. */
function certificateAdvice({ metadata, reason }: AtollError, options: EndpointOptions): string | undefined {
  if (reason !== "NOT_SIGNED_IN" || Object.keys(signInOf(options)).length > 0) return undefined;
  if (metadata.certificate !== undefined)
    return `Add the user with "atoll admin user add ${metadata.certificate} --without-password", or sign in with --user or with --token.`;
  if ((options.cert ?? fromEnvironment(options).tls?.certFile) === undefined) return undefined;
  return "The node does not look at client certificates, because its settings have no tls.client_ca: set it, or sign in with --user or with --token.";
}

/** The failure of a whole command. */
export function failureOf(error: AtollError, advised = adviceFor(error)): CommandFailure {
  const { code, reason, metadata, maybeApplied } = error;
  const advice = [
    ...(maybeApplied
      ? [
          "The write may have been applied, or may still be after a read: repeat it only if that does no harm.",
        ]
      : []),
    advised ?? [],
  ].flat();
  return new CommandFailure({
    exitCode: exitCodeOf(error),
    code,
    reason,
    message: inCommandTerms(error),
    metadata,
    maybeApplied,
    ...(advice.length === 0 ? {} : { advice: advice.join("\n") }),
  });
}

/** The cluster, or enough of it, did not answer in time. */
export function isUnavailable({ code }: AtollError): boolean {
  return code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED";
}

function exitCodeOf(error: AtollError): ExitCode {
  if (isWrongPort(error)) return EXIT.usage;
  if (isUnavailable(error)) return EXIT.unavailable;
  switch (error.code) {
    case "NOT_FOUND":
      return EXIT.notFound;
    // A command sends what its command line says, so that is where the mistake is.
    case "INVALID_ARGUMENT":
      return EXIT.usage;
    case "RESOURCE_EXHAUSTED":
      return isTooLarge(error) ? EXIT.usage : EXIT.failed;
    default:
      return EXIT.failed;
  }
}

const ADVICE: Partial<Record<ErrorReason, string>> = {
  QUORUM_UNAVAILABLE:
    "Ask for a lower --consistency, if the command has it, or bring replicas back: `atoll admin status` shows which are gone.",
  QUORUM_TIMEOUT:
    "Give it more time with --timeout, or ask for a lower --consistency, if the command has it.",
  NOT_READY: "Try again in a moment, or name another node with --endpoint.",
  DRAINING: "Try again when it is back, or name another node with --endpoint.",
  OVERLOADED: "Try again later, or with less load.",
  STORAGE_FAILED: "The node's log tells what its disk said.",
  ROW_DAMAGED:
    "It heals from the other replicas, or is given up if none has it: try again, or ask for a higher --consistency.",
  TOO_MANY_SIBLINGS: "Read it with `get --type multi --json`, and put one value with that --context.",
  CONDITION_FAILED: "Read it with `get --json`; `put --if-context` with that context replaces what it saw.",
  SESSION_BEHIND: "Try again, or begin a new session with --session new.",
  SESSION_LOST: "Begin a new session with --session new.",
  RESYNC: "Begin a new watch without --since; with --existing it shows what is there first.",
  NOT_SIGNED_IN:
    "Sign in with --user, with --token, or with --cert and --cert-key; `atoll admin whoami` shows who you are.",
  WRONG_CLUSTER:
    "Another cluster runs there, or the token is of another: begin without it, or name a node of yours with --endpoint.",
  CLOCK_DRIFT: "Set that machine's clock right (NTP), or name another node with --endpoint.",
};

/** What listens at the endpoint is no node's client port; the message says what it is. */
function isWrongPort({ metadata, reason }: AtollError): boolean {
  return reason === undefined && metadata.field === "endpoint";
}

/** gRPC refuses a message by its length before the server sees whose value it is. */
function isTooLarge({ reason, message }: AtollError): boolean {
  return reason === undefined && /message larger than max/i.test(message);
}

function adviceFor(error: AtollError): string | undefined {
  const { code, reason } = error;
  // Such a refusal names a node only if its disk is nearly full.
  if (reason === "OVERLOADED" && error.metadata.nodeId !== undefined)
    return "`atoll admin status` shows which disks are nearly full.";
  if (reason !== undefined) return ADVICE[reason];
  if (isWrongPort(error) || error.metadata.field === "tls") return undefined;
  if (isTooLarge(error)) return "The value is larger than the server takes.";
  if (code === "UNAVAILABLE") {
    return "Does a node run there? `atoll start` runs one, and --endpoint says where its client port is.";
  }
  return code === "DEADLINE_EXCEEDED"
    ? "Give it more time with --timeout, or name another node with --endpoint."
    : undefined;
}
