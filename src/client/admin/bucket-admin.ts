/** The buckets of a cluster as operators see them, and their settings. */
import type { ClientUnaryCall, CallOptions as GrpcCallOptions, requestCallback } from "@grpc/grpc-js";
import type { AdminServiceClient, admin } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import type { ConsistencyLevel } from "../options/consistency.js";
import type { AccessChanged } from "./access-admin.js";
import { checkFields, checkText } from "./argument-types.js";
import { type AdminCallOptions, SEARCH_TIMEOUT_MS } from "./call-options.js";

/** What a bucket has of one data type. */
export interface BucketContents {
  readonly type: "register" | "multi" | "counter" | "flag" | "set" | "map" | "unknown";
  /** A key is one row, but each member of a set and each leaf of a map is one, too. */
  readonly rows: number;
  readonly bytes: number;
  /** Rows and bytes are estimated from a part of them. */
  readonly isEstimated: boolean;
}

/** What can be set for a bucket while the cluster runs. It wins over the configuration of the nodes. */
export interface BucketSettings {
  /** How long values last that are written without a time to live. */
  readonly ttlMs?: number | "never";
  /** Whether a write of a register wins over all that was acknowledged before it began, whatever the clocks say. */
  readonly order?: boolean;
  /** Of operations that name none, for clients that name none either. */
  readonly consistency?: ConsistencyLevel;
  /** The most siblings that a key of a multi keeps. */
  readonly siblings?: number;
  /** Whether nodes log what last-write-wins discards. */
  readonly conflictLog?: boolean;
}

/** One bucket. */
export interface BucketInfo {
  readonly name: string;
  /** Empty: there are only settings. */
  readonly contents: readonly BucketContents[];
  /** What is left out is as the configuration of each node says. */
  readonly settings: BucketSettings;
}

/** The buckets that a node has found. */
export interface BucketSurvey {
  readonly buckets: readonly BucketInfo[];
  /** Partitions of which no replica has answered, or all if the list ends at 10,000 buckets. Buckets may be missing unless this is 0. */
  readonly partitionsUnsearched: number;
}

type Send = <Reply>(
  options: AdminCallOptions,
  send: (options: GrpcCallOptions, done: requestCallback<Reply>) => ClientUnaryCall,
  kind?: "change",
) => Promise<Reply>;

/** By the names of the SDK, those between nodes. */
const NAMES = {
  ttlMs: "ttl",
  order: "order",
  consistency: "level",
  siblings: "siblings",
  conflictLog: "conflict_log",
} as const satisfies Record<keyof BucketSettings, string>;

/** Lists buckets, and changes how they are kept. */
export class BucketAdmin {
  readonly #stub: InstanceType<typeof AdminServiceClient>;
  readonly #send: Send;

  /** @internal */
  constructor(stub: InstanceType<typeof AdminServiceClient>, send: Send) {
    this.#stub = stub;
    this.#send = send;
  }

  /** The buckets with data or settings, by name. Of large ones, the size is estimated. */
  async list(options: AdminCallOptions = {}): Promise<readonly BucketInfo[]> {
    return (await this.survey(options)).buckets;
  }

  /** Like `list`, and tells whether buckets may be missing, because some partitions could not be searched. */
  async survey(options: AdminCallOptions = {}): Promise<BucketSurvey> {
    const reply = await this.#send<admin.ListBucketsResponse__Output>(
      { ...options, timeoutMs: options.timeoutMs ?? SEARCH_TIMEOUT_MS },
      (callOptions, done) => this.#stub.listBuckets({}, callOptions, done),
    );
    const buckets = reply.buckets.map(({ contents, name, settings }) => ({
      name,
      contents: contents.map(({ bytes, isEstimated, rows, type }) => ({
        type: typeNamed(type),
        rows: Number(rows),
        bytes: Number(bytes),
        isEstimated,
      })),
      settings: settingsOf(settings),
    }));
    return { buckets, partitionsUnsearched: reply.partitionsUnsearched };
  }

  /** Changes settings for the whole cluster. `undefined` puts one back to what the configuration of the nodes says. */
  async alter(
    bucket: string,
    settings: { readonly [Name in keyof BucketSettings]: BucketSettings[Name] | undefined },
    options: AdminCallOptions = {},
  ): Promise<AccessChanged> {
    checkText("bucket", bucket);
    checkFields("settings", settings, "{ ttlMs: 60_000 }");
    const stray = Object.keys(settings).find((name) => !(name in NAMES));
    if (stray !== undefined)
      throw AtollError.invalid(stray, `is no setting; there are ${Object.keys(NAMES).join(", ")}`);
    const asked = Object.entries(settings).map(([name, value]) => [
      NAMES[name as keyof BucketSettings],
      settingText(name, value),
    ]);
    const { nodesLacking } = await this.#send<admin.AlterBucketResponse__Output>(
      options,
      (callOptions, done) =>
        this.#stub.alterBucket({ bucket, settings: Object.fromEntries(asked) }, callOptions, done),
      "change",
    );
    return { nodesLacking };
  }
}

/** On the wire, an empty text resets the setting. */
function settingText(name: string, value: unknown): string {
  if (value === undefined) return "";
  const text = String(value);
  if (text !== "") return text;
  throw AtollError.invalid(name, `${name} is empty: give it a value, or undefined to reset it`);
}

function typeNamed(type: string): BucketContents["type"] {
  const name = type.replace("DATA_TYPE_", "").toLowerCase();
  const types = ["register", "multi", "counter", "flag", "set", "map"] as const;
  return types.find((known) => known === name) ?? "unknown";
}

function settingsOf(given: Readonly<Record<string, string>>): BucketSettings {
  const { conflict_log, level, order, siblings, ttl } = given;
  return {
    ...(ttl === undefined ? {} : { ttlMs: ttl === "never" ? ttl : Number(ttl) }),
    ...(order === undefined ? {} : { order: order === "true" }),
    ...(level === undefined ? {} : { consistency: level as ConsistencyLevel }),
    ...(siblings === undefined ? {} : { siblings: Number(siblings) }),
    ...(conflict_log === undefined ? {} : { conflictLog: conflict_log === "true" }),
  };
}
