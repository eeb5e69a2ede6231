/** The complete and checked settings that a server runs with, in the units that it uses. */
import type { FsyncPolicy } from "../../node/index.js";
import type { ConflictLogSettings } from "../../replica/index.js";
import type { Member } from "../../topology/index.js";
import type { Limits } from "../limits.js";
import type { HostPort } from "./addresses.js";
import type { LOG_LEVELS } from "./schema.js";

export type ListenerName = "client" | "peer" | "admin";
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The cluster that a node belongs to. */
export type ClusterConfig =
  | {
      readonly kind: "members";
      readonly id: string;
      readonly partitions: number;
      /** Copies of each partition in each region. */
      readonly replicas: number;
      readonly members: readonly Member[];
    }
  | {
      /** The node becomes a member of a running cluster. */
      readonly kind: "join";
      /** Undefined: of whichever cluster answers. */
      readonly id: string | undefined;
      /** Ports of members, for peers or for clients. */
      readonly addresses: readonly string[];
      readonly region: string;
      readonly zone: string;
      readonly host: string;
    }
  | {
      /**
       * The node is a cluster of its own. Without an id, it draws one at its first start and keeps it in the data
       * folder.
       */
      readonly kind: "single";
      readonly id: string | undefined;
      readonly partitions: number;
      readonly replicas: number;
      readonly region: string;
      readonly zone: string;
      readonly host: string;
    };

export interface TlsConfig {
  /** Paths of PEM files. */
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
  /** Undefined: clients need no certificate. */
  readonly clientCa?: string | undefined;
}

/** Tokens of an issuer outside of the cluster. */
export interface JwtConfig {
  readonly issuer: string;
  readonly audience: string;
  /** The path of the issuer's public keys. */
  readonly keys: string;
  /** The claim that names the user. */
  readonly userClaim: string;
}

export interface AuthConfig {
  /** Whether clients without credentials are refused. */
  readonly isRequired: boolean;
  /** The path of a file with a token that administers the cluster at this node. */
  readonly adminTokenFile: string | undefined;
  readonly jwt: JwtConfig | undefined;
}

export interface ServerConfig {
  readonly nodeId: string;
  readonly dataFolder: string;
  readonly listen: Readonly<Record<ListenerName, HostPort>>;
  /** The host under which others reach a node without a member list. Undefined: the one that it listens on. */
  readonly announce: string | undefined;
  /** The node has lost its disk. It takes no requests until another member has sent it the present layout. */
  readonly isRejoining: boolean;
  readonly cluster: ClusterConfig;
  /** Where this node dials a member, by node id, if that is not the member's own address. */
  readonly peerAddresses: Readonly<Record<string, string>>;
  readonly fsync: FsyncPolicy;
  readonly fsyncIntervalMs: number;
  readonly maxClockDriftMs: number;
  /** By bucket. */
  readonly defaultTtlsMs: ReadonlyMap<string, number>;
  /** By bucket: whether a write gets a later stamp than all writes that were acknowledged before it. */
  readonly isOrdered: ReadonlyMap<string, boolean>;
  readonly requestIdWindowMs: number;
  readonly logWindowMs: number;
  readonly maxHintWindowMs: number;
  readonly hintBudgetBytes: number;
  readonly fallbackBytesMax: number;
  readonly catchUpBytesPerSecond: number;
  readonly copiesGiveWay: boolean;
  /** Whether frames to nodes of other regions are compressed. */
  readonly compressesBetweenRegions: boolean;
  /** With less free space on its disk, the node takes no values. */
  readonly diskReserveBytes: number;
  readonly rowCacheBytes: number;
  /** How many tables of the store stay open. */
  readonly openTables: number;
  readonly readThreads: number;
  readonly conflictLog: ConflictLogSettings;
  readonly limits: Limits;
  readonly log: {
    readonly level: LogLevel;
    readonly file: string | undefined;
    /** Operations of clients that take so many milliseconds are logged. 0: none is. */
    readonly slowFromMs: number;
  };
  /** Peers check each other's certificates. Users of the admin port check the server's, and need none. */
  readonly tls: TlsConfig | undefined;
  readonly auth: AuthConfig;
  readonly reflection: boolean;
}
