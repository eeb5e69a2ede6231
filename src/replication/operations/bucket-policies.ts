/** How each bucket is kept: as operators have set it for the cluster, and else as this node's configuration says. */
import type { AccessList, BucketSettings } from "../../access/index.js";
import type { ReplicationSettings } from "../replication-settings.js";
import { CONSISTENCY_LEVELS, type Consistency } from "./consistency.js";

interface BucketPolicy {
  /** The time to live of writes that name none. Undefined: they do not expire. */
  readonly ttlMs: number | undefined;
  /** See `ReplicationSettings`. */
  readonly isOrdered: boolean | undefined;
  readonly maxSiblings: number;
  /** Of operations that name none. Undefined stands for LOCAL_QUORUM. */
  readonly consistency: Consistency | undefined;
  readonly keepsConflicts: boolean;
}

interface Configured extends Pick<ReplicationSettings, "defaultTtlsMs" | "isOrdered" | "maxSiblings"> {
  /** Buckets with a conflict log. */
  readonly conflictBuckets?: ReadonlySet<string>;
}

export class BucketPolicies {
  readonly #configured: Configured;
  readonly #list: Pick<AccessList, "bucketSettings" | "version">;
  readonly #usual: BucketPolicy;
  /** Those of buckets that differ from the others. */
  #policies: ReadonlyMap<string, BucketPolicy> = new Map();
  #keepConflicts = false;
  /** Of the list that they were made of. */
  #version = -1;

  constructor(configured: Configured, list: Pick<AccessList, "bucketSettings" | "version">) {
    this.#configured = configured;
    this.#list = list;
    this.#usual = this.#policyOf("", {});
  }

  of(bucket: string): BucketPolicy {
    if (this.#version !== this.#list.version) this.#update();
    return this.#policies.get(bucket) ?? this.#usual;
  }

  /** Whether an operator or the configuration has set anything for any bucket. */
  get areSet(): boolean {
    if (this.#version !== this.#list.version) this.#update();
    return this.#policies.size > 0;
  }

  /** Whether any bucket has a conflict log. */
  get keepConflicts(): boolean {
    if (this.#version !== this.#list.version) this.#update();
    return this.#keepConflicts;
  }

  #update(): void {
    const { conflictBuckets = [], defaultTtlsMs, isOrdered = new Map() } = this.#configured;
    const set = this.#list.bucketSettings();
    const names = new Set([...set.keys(), ...conflictBuckets, ...defaultTtlsMs.keys(), ...isOrdered.keys()]);
    this.#policies = new Map([...names].map((name) => [name, this.#policyOf(name, set.get(name) ?? {})]));
    this.#keepConflicts = [...this.#policies.values()].some(({ keepsConflicts }) => keepsConflicts);
    this.#version = this.#list.version;
  }

  #policyOf(bucket: string, { conflict_log, level, order, siblings, ttl }: BucketSettings): BucketPolicy {
    const { conflictBuckets, defaultTtlsMs, isOrdered, maxSiblings } = this.#configured;
    const known = CONSISTENCY_LEVELS.find((name) => name === level);
    return {
      ttlMs: ttl === undefined ? defaultTtlsMs.get(bucket) : ttl === "never" ? undefined : Number(ttl),
      isOrdered: order === undefined ? isOrdered?.get(bucket) : order === "true",
      maxSiblings: siblings === undefined ? maxSiblings : Number(siblings),
      consistency: known && { level: known },
      keepsConflicts:
        conflict_log === undefined ? conflictBuckets?.has(bucket) === true : conflict_log === "true",
    };
  }
}
