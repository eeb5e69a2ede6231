/** The options that all commands with a connection share, and their translation into SDK options. */
import { readFile, stat } from "node:fs/promises";
import { type Command, InvalidArgumentError, Option } from "commander";
import {
  AtollError,
  type Consistency,
  type ConsistencyLevel,
  clusterFromEnvironment,
  type SignInOptions,
  type TlsOptions,
} from "../client/index.js";
import { failed, usageError } from "./failure.js";
import { wholeNumberIn } from "./number-options.js";

const DEFAULT_TIMEOUT_MS = 5_000;
/** For verbs that change the layout. Members that do not agree say so after eight seconds or more, and name who is missing. */
export const LAYOUT_TIMEOUT_MS = 15_000;
/** For verbs that keep the cluster busy with many requests at a time, which wait for each other, and for those that search all partitions. */
export const BULK_TIMEOUT_MS = 30_000;
/** The files of a connection over TLS: their name in the SDK, the flag, and what stands in for it. */
const TLS_FILES = [
  { name: "ca", option: "ca", flag: "--ca", variable: "ATOLL_CA", file: "caFile" },
  { name: "cert", option: "cert", flag: "--cert", variable: "ATOLL_CERT", file: "certFile" },
  { name: "key", option: "certKey", flag: "--cert-key", variable: "ATOLL_CERT_KEY", file: "keyFile" },
] as const;

/** How to reach nodes. */
export interface EndpointOptions {
  readonly endpoint?: readonly string[];
  readonly timeout: number;
  readonly tls?: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly certKey?: string;
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
  readonly cluster?: string;
  readonly json?: boolean;
}

/** How to use a cluster. */
export interface RoutingOptions extends EndpointOptions {
  readonly region?: string;
  readonly consistency?: Consistency;
}

/** How to use a bucket of a cluster. */
export interface BucketOptions extends RoutingOptions {
  readonly bucket: string;
}

/** How to use a bucket whose keys hold whole values. */
export interface ClusterOptions extends BucketOptions {
  readonly type: BucketType;
}

/** The types whose keys hold whole values. */
export type BucketType = (typeof BUCKET_TYPES)[number];

export const BUCKET_TYPES = ["register", "multi"] as const;

const SEVERAL_NODES = "client port of a node; repeat the option, or separate addresses with commas";
/** What `--endpoint` is for a command that asks one node alone. */
export const ONE_NODE = "client port of the node to ask";
/** What it is for a command that any node can answer. */
export const ANY_NODE = "client port of any node; of several, the first that answers is asked";

/** Adds `--endpoint`, `--timeout`, the flags of TLS and of signing in, `--cluster` and `--json`. */
export function addEndpointOptions(
  command: Command,
  timeoutMs = DEFAULT_TIMEOUT_MS,
  whom = SEVERAL_NODES,
): Command {
  return command
    .option("--endpoint <HOST:PORT>", `${whom} (default $ATOLL_ENDPOINT, else 127.0.0.1:7400)`, addEndpoints)
    .option("--timeout <MS>", "timeout of each request in milliseconds", parseTimeoutMs, timeoutMs)
    .option("--tls", "connect over TLS, and trust the authorities that Node.js trusts")
    .option("--ca <FILE>", "connect over TLS, and trust the authority in this file (PEM; default $ATOLL_CA)")
    .option("--cert <FILE>", "certificate to show to the nodes (PEM; default $ATOLL_CERT)")
    .option("--cert-key <FILE>", "its private key (PEM; default $ATOLL_CERT_KEY)")
    .option("--user <NAME>", "user to sign in as (default $ATOLL_USER)")
    .option(
      "--password <TEXT>",
      "its password (default $ATOLL_PASSWORD, which no other user of the machine sees)",
    )
    .option("--token <TEXT>", "token to sign in with, instead of a user (default $ATOLL_TOKEN)")
    .option(
      "--cluster <NAME>",
      "one that ~/.config/atoll/config.yaml names (default $ATOLL_CLUSTER, else its current one)",
    )
    .option("--json", "print one JSON document");
}

/** Adds those of `addBucketOptions`, and `--type`. */
export function addClusterOptions(command: Command, timeoutMs = DEFAULT_TIMEOUT_MS): Command {
  command.addOption(
    new Option("--type <T>", "register: the last write wins; multi: concurrent writes are all kept")
      .choices(BUCKET_TYPES)
      .default("register"),
  );
  return addBucketOptions(command, timeoutMs);
}

/** Adds those of `addRoutingOptions`, and `--bucket`. */
export function addBucketOptions(command: Command, timeoutMs = DEFAULT_TIMEOUT_MS): Command {
  return addRoutingOptions(command.option("--bucket <B>", "the bucket", "default"), timeoutMs);
}

/** Adds those of `addEndpointOptions`, and `--region` and `--consistency`. */
export function addRoutingOptions(command: Command, timeoutMs = DEFAULT_TIMEOUT_MS): Command {
  addRegionOption(command).option(
    "--consistency <C>",
    `${CONSISTENCY_LEVELS.join(", ")}, or a number of replicas (default: LOCAL_QUORUM, or for keys that are named the level of the bucket)`,
    parseConsistency,
  );
  return addEndpointOptions(command, timeoutMs);
}

export function addRegionOption(command: Command): Command {
  return command.option(
    "--region <R>",
    "region whose nodes are asked first (default: that of the first endpoint that answers)",
  );
}

/** The endpoints that the options, else the environment, else the default name. */
export function endpointsOf(options: EndpointOptions): readonly string[] {
  return options.endpoint ?? fromEnvironment(options).endpoints;
}

/** What the environment and the file of known clusters say, where the flags say nothing. Throws `CommandFailure`. */
export function fromEnvironment({
  cluster,
  password,
  token,
  user,
}: EndpointOptions): ReturnType<typeof clusterFromEnvironment> {
  const flags = { cluster, password, token, user };
  const given = Object.entries(flags).filter(([, value]) => value !== undefined);
  try {
    return clusterFromEnvironment(Object.fromEntries(given));
  } catch (error) {
    throw error instanceof AtollError ? failed(error.message, FILE_HELP) : error;
  }
}

const FILE_HELP = `The file of known clusters looks like this:
  current: prod
  clusters:
    prod: { endpoint: "db-1.example:7400", ca: prod-ca.crt, token: atoll_… }`;

/** For verbs that look into one node. */
export function singleEndpointOf(options: EndpointOptions): string {
  const [endpoint, ...more] = endpointsOf(options);
  if (endpoint !== undefined && more.length === 0) return endpoint;
  throw usageError("this asks one node: name one with --endpoint");
}

/**
 * For commands that go on for months: their certificates are read again when their files change. The SDK can do so where it is given an
 * authority, and where none of them is a pipe, which can be read only once.
 */
export async function lastingTlsOf(options: EndpointOptions): Promise<TlsOptions | undefined> {
  const contents = await tlsOf(options);
  const { tls = {} } = fromEnvironment(options);
  const paths = TLS_FILES.flatMap(({ file, option }) => {
    const path = options[option] ?? tls[file];
    return path === undefined ? [] : [[file, path] as const];
  });
  const areFiles = (await Promise.all(paths.map(([, path]) => isRegularFile(path)))).every(Boolean);
  return contents?.ca !== undefined && areFiles ? Object.fromEntries(paths) : contents;
}

async function isRegularFile(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined))?.isFile() === true;
}

export async function tlsOf(options: EndpointOptions): Promise<TlsOptions | undefined> {
  const { tls = {} } = fromEnvironment(options);
  const files = await Promise.all(
    TLS_FILES.map(async ({ file, flag, name, option, variable }) => {
      const given = options[option];
      const path = given ?? tls[file];
      if (path === undefined) return [];
      return [[name, await readPem(path, given === undefined ? variable : flag)] as const];
    }),
  );
  const given = files.flat();
  return given.length === 0 && options.tls !== true ? undefined : Object.fromEntries(given);
}

export function signInOf(options: EndpointOptions): SignInOptions {
  const { password, token, user } = fromEnvironment(options);
  if (token !== undefined) return { token };
  if (user === undefined) return {};
  return { user, ...(password === undefined ? {} : { password }) };
}

async function readPem(path: string, source: string): Promise<Buffer> {
  // The failure to open such a path would quote a private key.
  if (path.includes("-----BEGIN")) throw failed(`${source}: it has to name a file, and not be its content`);
  try {
    return await readFile(path);
  } catch (error) {
    throw failed(`${source}: cannot read it: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function addEndpoints(list: string, before: readonly string[] = []): string[] {
  return [...before, ...list.split(",").map((endpoint) => endpoint.trim())];
}

const CONSISTENCY_LEVELS: readonly ConsistencyLevel[] = [
  "ONE",
  "TWO",
  "THREE",
  "LOCAL_ONE",
  "LOCAL_QUORUM",
  "QUORUM",
  "EACH_QUORUM",
  "ALL",
];

/** `local_quorum` and `local-quorum` are LOCAL_QUORUM; `2` is two replicas, wherever they are. */
export function parseConsistency(text: string): Consistency {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  const name = text.toUpperCase().replaceAll("-", "_");
  const level = CONSISTENCY_LEVELS.find((known) => known === name);
  if (level !== undefined) return level;
  throw new InvalidArgumentError(
    `Use a number of replicas from 1, or one of ${CONSISTENCY_LEVELS.join(", ")}.`,
  );
}

export const parseTimeoutMs = wholeNumberIn(1, 2 ** 31 - 1, ", in milliseconds");
