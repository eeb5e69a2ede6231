/**
 * The settings that an operator may write in the file, in the environment or as flags. Here every key is optional, and
 * an unknown key is an error, so that each source can be checked by itself. `config.ts` merges the sources;
 * `resolve.ts` adds the defaults and finds contradictions. Spaces and line ends around a text are removed, because
 * scripts and editors add them and nobody sees them.
 *
 *
 * `npm run generate` copies the descriptions to docs/configuration.md.
 */
import { existsSync } from "node:fs";
import { isIPv6 } from "node:net";
import * as z from "zod";
import { MEMBER_NUMBER_MAX } from "../../causality/index.js";
import { BUCKET_NAME } from "../../wire/index.js";
import { isWildcard, parseHostPort } from "./addresses.js";

/** The same rules as in `topology/`. */
const ID = /^[a-z0-9][a-z0-9-]{0,62}$/;
const HOST = /^[A-Za-z0-9][A-Za-z0-9._-]{0,252}$/;
const HIGHEST_TIMER_MS = 2 ** 31 - 1;
/** A client that lost its network for a while may repeat a write this much later. */
const LEAST_REQUEST_ID_WINDOW_MS = 300_000;

/** Each core runs a process and takes three ports. The bound keeps the member list and the ports manageable. */
const HIGHEST_CORES = 64;

/** A month. A peer that was away longer recovers faster by a full sync than from the log. */
const LONGEST_HINT_WINDOW_MS = 31 * 24 * 3_600_000;
const HIGHEST_HINT_BUDGET_MB = 2 ** 20;
/** The node keeps the position of each copy in memory. */
const HIGHEST_FALLBACK_MB = 1_024;
const HIGHEST_CATCH_UP_MB_PER_SECOND = 100_000;
const HIGHEST_DISK_RESERVE_MB = 1_000_000;
/** LevelDB takes no fewer than 64, and not quite 50,000. */
const FEWEST_OPEN_TABLES = 64;
const MOST_OPEN_TABLES = 49_000;
const MOST_READ_THREADS = 64;
/** 142,000 years, which is also the longest time to live that a write may ask for. */
const LONGEST_TTL_MS = 2 ** 52;
const HIGHEST_CONFLICT_LOG_RECORDS = 1_000_000;
const HIGHEST_CONFLICT_LOG_MB = 1_024;

const id = z.string().trim().regex(ID, "must be 1 to 63 of a-z 0-9 - and start with a letter or digit");
const host = z.string().trim().regex(HOST, "must be a host name: letters, digits, dots, _ and -");
/** An IPv6 address loses its brackets. It has no zone, as in `%eth0`, because that means nothing to another machine. */
const hostOrAddress = z
  .string()
  .trim()
  .overwrite((text) => text.replace(/^\[(.*:.*)\]$/, "$1"))
  .refine(
    (text) => HOST.test(text) || (isIPv6(text) && !text.includes("%")),
    "must be a host name or an IP address, without a port or a %zone",
  );
const path = z
  .string()
  .overwrite(meantPath)
  .min(1, "must not be empty")
  // The failure to open such a path would quote a private key.
  .refine((text) => !text.includes("-----BEGIN"), "must name a file, and not be its content")
  .refine(
    (text) => !text.includes("\uFFFD") || existsSync(text),
    "has a character that cannot be read: write it in UTF-8",
  );
const address = z
  .string()
  .trim()
  .refine(
    (text) => parseHostPort(text) !== undefined,
    "must be host:port, as in 127.0.0.1:7400 or [::1]:7400",
  );
const dialled = address.refine(
  (text) => parseHostPort(text)?.port !== 0,
  "must name the port: 0 cannot be dialled",
);

/**
 * Removes spaces around a path, and the quotes that Docker leaves around the values of an `--env-file`. If a file or
 * folder exists under the name as written, the name is kept, because an earlier start may have put data there.
 */
function meantPath(text: string): string {
  return existsSync(text) ? text : text.trim().replace(/^(["'])(.+)\1$/, "$2");
}

function whole(least: number, most: number) {
  const message = `must be a whole number from ${least} to ${most}`;
  const error = ({ input }: { input: unknown }) => (input === undefined ? undefined : message);
  return z.number({ error }).int(message).min(least, message).max(most, message);
}

const memberSchema = z.strictObject({
  number: whole(1, MEMBER_NUMBER_MAX).describe(
    "The member's number. It is never reused, not even for its successor.",
  ),
  id: id.describe("The name of the node."),
  region: id.describe("The region that it serves. Each region holds a full copy of the data."),
  zone: id.describe("Its failure domain inside the region, such as a rack or an availability zone."),
  host: host.describe(
    "Its machine. Copies of a partition stay on different hosts while there are enough, then in different zones.",
  ),
  cores: whole(1, HIGHEST_CORES)
    .optional()
    .describe(
      "The entry stands for this many nodes on one host. They take the numbers from `number` on, and each takes the " +
        "three ports above those of the node before.",
    ),
  client: dialled.describe("Where clients reach it, `host:port`."),
  peer: dialled.describe("Where the other nodes reach it."),
  admin: dialled.describe("Where its health checks and metrics are."),
});

const clusterSchema = z.strictObject({
  id: id
    .optional()
    .describe(
      "The cluster's name, the same at every member. Required with `cluster.members`; a single node draws one at its " +
        "first start and keeps it.",
    ),
  partitions: whole(1, 65_536)
    .refine((count) => Number.isInteger(Math.log2(count)), "must be a power of two")
    .optional()
    .describe(
      "Into how many parts the keys are divided: a power of two, fixed when the cluster is created. Take at least eight " +
        "for each node of a region.",
    ),
  replicas: whole(1, 16)
    .optional()
    .describe(
      "Copies of each key in each region. With a member list and without this setting, a cluster whose largest region " +
        "has fewer hosts keeps one copy for each of them.",
    ),
  members: z
    .array(memberSchema)
    .min(1, "must not be empty")
    .max(1_000)
    .optional()
    .describe(
      "Every node of the cluster, the same list in every file. Without it, the node is a cluster of its own.",
    ),
});

const limitsSchema = z.strictObject({
  key_bytes: whole(1, 65_535)
    .optional()
    .describe("Longest key, member of a set, and path in a map (its steps together)."),
  value_bytes: whole(1, 64 * 2 ** 20)
    .optional()
    .describe("Longest value."),
  message_bytes: whole(1_024, 128 * 2 ** 20)
    .optional()
    .describe(
      "Longest message that the client port takes. It must hold a key and a value at their limits and 64 KiB beside them, and at least 256 KiB.",
    ),
  batch_items: whole(1, 100_000)
    .optional()
    .describe(
      "Most items of one batch, and most operations of one update. With a lower value, the SDK sends `getMany`, `putMany` and `batch` in parts. A larger `atomic` or `update` is refused.",
    ),
  operations_in_flight: whole(1, 1_000_000)
    .optional()
    .describe(
      "Most client operations that the node works on at a time. Beyond that it refuses with `OVERLOADED`. While writes of 256 MiB are in flight, it refuses further writes in the same way. One request of a batch uses at most an eighth of this number, and the SDK sends eight at a time. So with less than 8, a large batch is refused in part.",
    ),
  watched_partitions: whole(1, 10_000_000)
    .optional()
    .describe(
      "Most partitions that all watches of the node follow together. A watch of a bucket follows all partitions; a watch of one key or one `{tag}` follows one.",
    ),
  streams_per_connection: whole(1, 1_000_000)
    .optional()
    .describe("Most calls and streams that one connection may have open at a time."),
  user_streams: whole(1, 1_000_000)
    .optional()
    .describe(
      "Most calls and streams that one user has open at this node, over all connections. A program that uses the SDK has one stream for each connection, and one for each watch and scan. Allow 34 for each consumer of a subscription, or 48 without pipelining.",
    ),
  user_connections: whole(1, 1_000_000)
    .optional()
    .describe(
      "Most connections over which one user has calls or streams open at this node. A program that uses the SDK keeps one to each node that it speaks to, one more for each further 250 watches, and at times a spare one for its subscriptions and one for its scans.",
    ),
  user_operations_per_second: whole(1, 10_000_000)
    .optional()
    .describe(
      "Most operations of one user in a second, at this node. Beyond that they are refused with `OVERLOADED` and the time to wait. Items of a batch count one by one. An update counts once, however many members it changes, and what a backup reads does not count. A page of a scan counts as one operation, and a scan waits instead of being refused. All clients that have not signed in count as one user.",
    ),
  user_mb_per_second: whole(1, 100_000)
    .optional()
    .describe("Most that one user writes in a second, at this node, in MiB of keys and values."),
  siblings: whole(1, 10_000)
    .optional()
    .describe(
      "Most concurrent values that a key of a `multi` keeps. A put without context beyond that is refused with `TOO_MANY_SIBLINGS`.",
    ),
  max_timeout_ms: whole(1, 3_600_000)
    .optional()
    .describe("Longest time that a request may take. A request that asks for more gets this."),
  default_timeout_ms: whole(1, 3_600_000)
    .optional()
    .describe("Time for a request that names none. At most `limits.max_timeout_ms`."),
});

const bucketSchema = z.strictObject({
  default_ttl_ms: whole(1, LONGEST_TTL_MS)
    .optional()
    .describe(
      "Time to live of every write to this bucket that names none. Give every node the same; `--ttl never` switches it off for one write.",
    ),
  order: z
    .boolean()
    .optional()
    .describe(
      "Whether a write of a register wins over everything that was acknowledged before it began, whatever the clocks say, and an add to a counter brings back no total that was cleared or has expired. Give every node the same. By default, this holds at levels that need the replicas of one region only.",
    ),
  conflict_log: z
    .boolean()
    .optional()
    .describe(
      "Whether the node keeps the values that last-write-wins discards in this bucket. `atoll admin conflicts` shows them.",
    ),
});

export const LOG_LEVELS = ["debug", "info", "warn", "error", "silent"] as const;
const AUTH_MODES = ["optional", "required"] as const;
const FSYNC_POLICIES = ["always", "interval", "never"] as const;

export const settingsSchema = z.strictObject({
  node: id
    .optional()
    .describe(
      "The node's name. With a member list, it says which member this node is, and may be left out where there is one member. Otherwise it is the region and `-1`.",
    ),
  region: id.optional().describe("The region of a node that is a cluster of its own, or joins one."),
  zone: id.optional().describe("The zone of such a node."),
  host: host
    .optional()
    .describe(
      "The machine of such a node. Give all nodes of one machine the same. Default: `localhost` for the first node, and the machine's name for one that joins, unless its peer port is on the loopback interface.",
    ),
  join: z
    .union([dialled, z.array(dialled).min(1)])
    .optional()
    .describe(
      "Addresses of members of a running cluster, their ports for nodes or, without `tls.client_ca`, for clients. With `auth: required`, a port for clients asks for the token in `admin_token_file`. At its first start the node becomes a member there, and waits until it is [given data](operating.md#grow-and-shrink). It needs no member list.",
    ),
  rejoin: id
    .optional()
    .describe(
      "The id of the cluster, for a first node or host that others have joined, and that has [lost its disk](operating.md#replace-a-node-or-its-disk). It takes no requests until one of the other members has connected.",
    ),
  cores: whole(1, HIGHEST_CORES)
    .optional()
    .describe(
      "Run this many nodes on this host, each a process with three ports and a folder of its own. With a member list, write it into the member's entry instead.",
    ),
  data: path
    .optional()
    .describe(
      "The data folder. It is created where it does not exist. A relative path counts from the folder in which the node is started.",
    ),
  listen: z
    .strictObject({
      client: address
        .optional()
        .describe(
          "Where the node listens for clients. Port 0 takes a free one. With a member list, the defaults of all three are the node's addresses there.",
        ),
      peer: address.optional().describe("Where it listens for the other nodes."),
      admin: address
        .optional()
        .describe("Where it serves `/console`, `/livez`, `/readyz`, `/startupz` and `/metrics`."),
    })
    .optional(),
  announce: hostOrAddress
    .refine(
      (text) => !isWildcard(text),
      "must be an address that others can connect to, and not every interface",
    )
    .optional()
    .describe(
      "The name or IP address under which clients and other nodes reach this node, at the ports that it listens on. Default: the host that it listens on, or the name of the machine if that is every interface. With a member list, the node's entry says it.",
    ),
  cluster: clusterSchema.optional(),
  peer_addresses: z
    .record(id, dialled)
    .optional()
    .describe(
      "Where this node reaches a peer, by the peer's id, when that is not the address in the member list: behind a proxy or a tunnel. Read again on SIGHUP.",
    ),
  fsync: z
    .enum(FSYNC_POLICIES)
    .optional()
    .describe(
      "When a write is flushed to disk. `always`: before it is acknowledged. `interval`: every `fsync_interval_ms`; a power cut may take the acknowledged writes since then. `never`: whenever the system does it.",
    ),
  fsync_interval_ms: whole(1, HIGHEST_TIMER_MS)
    .optional()
    .describe("Time between two flushes with `fsync: interval`."),
  max_clock_drift_ms: whole(1, HIGHEST_TIMER_MS)
    .optional()
    .describe(
      "How far the clock may be from the median of at least three nodes. A node beyond it coordinates no writes: it forwards them to another replica, or answers `CLOCK_DRIFT`. Values with a time to live may end this much too early or too late.",
    ),
  request_id_window_ms: whole(LEAST_REQUEST_ID_WINDOW_MS, HIGHEST_TIMER_MS)
    .optional()
    .describe(
      "How long replicas remember the ids of writes, so that a repeated request is applied once. At least twice `limits.max_timeout_ms`.",
    ),
  log_window_ms: whole(LEAST_REQUEST_ID_WINDOW_MS, LONGEST_HINT_WINDOW_MS)
    .optional()
    .describe(
      "How long replicas keep the log of their writes, at least. Restarts do not begin that time anew, but it may be shorter if the machine's clock was set forward meanwhile. A node trims nothing in the first `request_id_window_ms` after its start. Within the window a backup can take only what has changed since the one before it, and a watch can go on from its token. Each write takes about 70 bytes of disk meanwhile, and two of memory. Default: `request_id_window_ms`, which it cannot be less than.",
    ),
  max_hint_window_ms: whole(0, LONGEST_HINT_WINDOW_MS)
    .optional()
    .describe(
      "How long a node keeps its log for a peer that is away. After that, the peer is sent all rows when it returns.",
    ),
  hint_budget_mb: whole(1, HIGHEST_HINT_BUDGET_MB)
    .optional()
    .describe(
      "Most that the log kept for peers that are away may take on disk. Beyond it the log is cut, and the peer is sent all rows when it returns.",
    ),
  fallback_max_mb: whole(0, HIGHEST_FALLBACK_MB)
    .optional()
    .describe(
      "Most that copies of `--sloppy` writes for other nodes may take on this node. 0: it holds none.",
    ),
  catch_up_mb_per_second: whole(1, HIGHEST_CATCH_UP_MB_PER_SECOND)
    .optional()
    .describe(
      "Most that this node fetches from its peers in a second while it catches up or is filled. While clients write, it uses a quarter of that, and more only if its backlog does not shrink.",
    ),
  copies_give_way: z
    .boolean()
    .optional()
    .describe(
      "Whether this node sends its data more slowly to a new or emptied node while its own clients get slow answers. Without that, such a node is filled several times as fast under load, and clients notice it more. With it, a node that has clients also fetches a backlog more slowly, and lets the removal of expired values give way to them.",
    ),
  compress_between_regions: z
    .boolean()
    .optional()
    .describe(
      "Whether this node compresses what it sends to nodes of other regions. Under load that takes a few microseconds for each write, and saves a fifth of the bytes even for random values. It saves little while writes travel one by one.",
    ),
  disk_reserve_mb: whole(0, HIGHEST_DISK_RESERVE_MB)
    .optional()
    .describe(
      "With less free space than this, the node refuses writes of values, and it warns at four times as much. Deletes, reads and replication go on. A small disk has [less in reserve](operating.md#the-disk-is-full).",
    ),
  row_cache_mb: whole(0, 65_536)
    .optional()
    .describe(
      "Memory for rows that were read or written recently. Each node of a host with `cores` has its own.",
    ),
  open_tables: whole(FEWEST_OPEN_TABLES, MOST_OPEN_TABLES)
    .optional()
    .describe(
      "How many tables of its store the node keeps open. A gigabyte has about 500. [A store with more tables](operating.md#a-large-store) is slower to read.",
    ),
  read_threads: whole(0, MOST_READ_THREADS)
    .optional()
    .describe(
      "Most threads that [prefetch rows](operating.md#a-store-that-exceeds-the-memory) while reads wait for the disk. With 0, the node stops for each such read.",
    ),
  conflict_log_records: whole(1, HIGHEST_CONFLICT_LOG_RECORDS)
    .optional()
    .describe(
      "Most discarded values in the conflict log of this node, all buckets together. The oldest go first.",
    ),
  conflict_log_mb: whole(1, HIGHEST_CONFLICT_LOG_MB)
    .optional()
    .describe("Most that the conflict log of this node takes on disk."),
  limits: limitsSchema.optional(),
  buckets: z
    .record(z.string().regex(BUCKET_NAME, "must be 1 to 64 of A-Z a-z 0-9 . _ -"), bucketSchema)
    .optional(),
  log: z
    .strictObject({
      level: z
        .enum(LOG_LEVELS)
        .optional()
        .describe(
          "The least severe lines that are logged. Lines have it as a number: 20 debug, 30 info, 40 warn, 50 error.",
        ),
      file: path
        .optional()
        .describe(
          "A file for the log, one JSON object a line. The node keeps it open, so rotate it by copying (`copytruncate` of logrotate). If it cannot be written, the node says so on stderr and goes on. Without it, the log goes to stderr, and is lost once that is closed. A reader of stderr that hangs stops the node as soon as the pipe is full, so give a file if yours may.",
        ),
      slow_ms: whole(0, HIGHEST_TIMER_MS)
        .optional()
        .describe(
          "At the level `info`, operations of clients that took at least this long are logged, 20 a minute at most. 0: none.",
        ),
    })
    .optional(),
  tls: z
    .strictObject({
      cert: path.optional().describe("The node's certificate (PEM), for all three ports."),
      key: path.optional().describe("Its private key (PEM)."),
      ca: path.optional().describe("The authority that signed the certificates of all nodes (PEM)."),
      client_ca: path
        .optional()
        .describe(
          "The authority that signed the certificates of clients (PEM). With it, the client port refuses everybody who has none.",
        ),
    })
    .optional(),
  auth: z
    .enum(AUTH_MODES)
    .optional()
    .describe(
      "Whether clients have to sign in. `optional`: a client that has not signed in may do everything, and one that has signed in has the rights of its user. `required`: a client that has not signed in is refused.",
    ),
  admin_token_file: path
    .optional()
    .describe(
      "A file with a secret text of at least 16 characters. A client that gives it as its token is an administrator at this node: to add the first users, and where no administrator can sign in any more.",
    ),
  jwt: z
    .strictObject({
      issuer: z
        .string()
        .trim()
        .min(1, "must not be empty")
        .optional()
        .describe("The issuer (`iss`) whose tokens are taken."),
      audience: z
        .string()
        .trim()
        .min(1, "must not be empty")
        .optional()
        .describe("For whom the tokens are (`aud`): a name that the issuer knows this cluster by."),
      keys: path
        .optional()
        .describe(
          "The issuer's public keys: a JSON Web Key Set, or keys and certificates in PEM. The file is read again every second.",
        ),
      user_claim: z
        .string()
        .trim()
        .min(1, "must not be empty")
        .optional()
        .describe("The claim that names the user of the cluster. Default: `sub`."),
    })
    .optional(),
  insecure: z
    .boolean()
    .optional()
    .describe(
      "Listen on addresses other than loopback without TLS. Anybody who reaches them can read and write everything.",
    ),
  reflection: z
    .boolean()
    .optional()
    .describe(
      "Serve gRPC reflection on the client port, so that tools such as grpcurl can list the methods.",
    ),
});

/** The settings of one source as written: every key is optional, and there are no defaults. */
export type Settings = z.infer<typeof settingsSchema>;
export type MemberSettings = z.infer<typeof memberSchema>;

/** A setting with a single value, which the environment can set. */
export interface ScalarSetting {
  readonly path: readonly string[];
  readonly kind: "text" | "choice" | "number" | "boolean";
}

/** Every setting with a single value. Lists and maps can be set in the file only. */
export function scalarSettings(): readonly ScalarSetting[] {
  return scalarsOf(settingsSchema, []);
}

function scalarsOf(schema: z.ZodObject, path: readonly string[]): ScalarSetting[] {
  return Object.entries(schema.shape).flatMap(([key, field]): ScalarSetting[] => {
    const inner = field instanceof z.ZodOptional ? field.unwrap() : field;
    const at = [...path, key];
    if (inner instanceof z.ZodObject) return scalarsOf(inner, at);
    if (inner instanceof z.ZodNumber) return [{ path: at, kind: "number" }];
    if (inner instanceof z.ZodBoolean) return [{ path: at, kind: "boolean" }];
    if (inner instanceof z.ZodEnum) return [{ path: at, kind: "choice" }];
    if (inner instanceof z.ZodString) return [{ path: at, kind: "text" }];
    return [];
  });
}

/** The known keys of the object at `path`. Empty when there is no such object. */
export function knownKeys(path: readonly PropertyKey[]): readonly string[] {
  let schema: unknown = settingsSchema;
  for (const step of path) {
    if (schema instanceof z.ZodOptional) schema = schema.unwrap();
    if (schema instanceof z.ZodArray) schema = schema.element;
    else if (schema instanceof z.ZodObject) schema = schema.shape[String(step)];
  }
  if (schema instanceof z.ZodOptional) schema = schema.unwrap();
  return schema instanceof z.ZodObject ? Object.keys(schema.shape) : [];
}
