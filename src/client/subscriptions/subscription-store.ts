/** Reads and writes what the cluster keeps of one subscription. `codec/subscription-rows.ts` says what that is. */
import { randomBytes } from "node:crypto";
import {
  consumerKey,
  copyKey,
  deletionIn,
  deletionKey,
  SUBSCRIPTION_BUCKET,
  SUBSCRIPTION_TAG,
  type SubscriptionDeletion,
  type SubscriptionGeneration,
  type SubscriptionRow,
  type SubscriptionRows,
  type SubscriptionShare,
  type SubscriptionState,
  type SubscriptionTarget,
  shareKey,
  standingRow,
  subscriptionPrefix,
  subscriptionsIn,
  targetKey,
} from "../../codec/index.js";
import { LimitWaits } from "../calls/limit-waits.js";
import { AtollError } from "../errors/atoll-error.js";
import type { ConsistencyLevel } from "../options/consistency.js";
import { givenText } from "../options/given.js";
import type { Buckets } from "../types/buckets.js";
import type { Register } from "../types/register.js";
import { checkBucket } from "../values/key.js";
import type { Codec } from "../values/value-codec.js";

/** A consumer that does not renew its row for so long is gone, and others take over its shares. */
export const LEASE_MS = 10_000;
/** A subscription ends so long after its last consumer. */
const KEPT_MS = 7 * 24 * 60 * 60 * 1_000;
/** A deletion has to outlive the rows that consumers write until they hear of it. This is enough for a cut of `KEPT_MS`. */
const DELETION_KEPT_MS = 2 * KEPT_MS;
/** Of each call. Shorter than the lease, so that one that hangs does not end it. */
const CALL_MS = 3_000;
/** How long a write waits for the limit of its user. */
const LIMIT_WAIT_MS = LEASE_MS / 2;

const JSON_TEXT: Codec<string> = {
  encode: (json) => ({ data: Buffer.from(json), encoding: "json" }),
  decode: ({ data }) => Buffer.from(data).toString(),
};

/** A subscription, with what a change of its rows needs. */
export interface Stored {
  readonly state: SubscriptionState;
  /** The last deletion of a subscription of this name. Undefined if none is known. */
  readonly deletion: SubscriptionDeletion | undefined;
  /** The contexts of the rows, by key. */
  readonly contexts: ReadonlyMap<string, Uint8Array>;
}

export class SubscriptionStore {
  readonly #db: Buckets;
  readonly #rows: Register<string>;
  readonly #name: string;

  /** @throws AtollError INVALID_ARGUMENT if the name is not valid */
  constructor(db: Buckets, name: string) {
    this.#db = db;
    this.#name = checkSubscription(name);
    this.#rows = db.register(SUBSCRIPTION_BUCKET, { codec: JSON_TEXT });
  }

  /**
   * Undefined if there is none. Another region may have made it a moment ago. So if this region does not know it, or has not
   * all of its shares, a majority of all replicas is asked.
   */
  async read(): Promise<Stored | undefined> {
    const near = await this.#read("LOCAL_QUORUM");
    return near !== undefined && near.state.shares.size >= near.state.target.shares
      ? near
      : this.#read("QUORUM");
  }

  /**
   * Makes the subscription, with the token of each share. A majority of all replicas has to take it. Then no other region can
   * make it a second time and miss what this one has not delivered yet. If somebody else was first, nothing changes.
   */
  async create(target: SubscriptionTarget, tokens: readonly string[]): Promise<void> {
    const { contexts, rows } = await scanRows(this.#rows, this.#name, { ...CALL, consistency: "QUORUM" });
    const deletion = deletionIn(rows, this.#name);
    const key = targetKey(this.#name);
    if (standingRow(rows, key, deletion) !== undefined) return;
    const values = new Map<string, SubscriptionTarget | SubscriptionShare>([[key, target]]);
    for (const [index, token] of tokens.entries())
      values.set(shareKey(this.#name, index), { holder: "", token, resyncs: 0 });
    if (deletion !== undefined)
      for (const [original, value] of [...values]) values.set(copyKey(original, deletion.id), value);
    // A consumer of the deleted subscription may have written the target again.
    const condition = conditionOf(contexts.get(key));
    await this.#ifUnchanged(() =>
      this.#db.atomic(
        (to) => {
          const made = to.register(SUBSCRIPTION_BUCKET, { codec: JSON_TEXT });
          return [...values].map(([at, value]) =>
            made.put(at, JSON.stringify(value), { ttlMs: KEPT_MS, ...(at === key ? condition : {}) }),
          );
        },
        { consistency: "QUORUM" },
      ),
    );
  }

  /** The subscription lives on for days from now. */
  async keep({ contexts, state }: Stored, generation: SubscriptionGeneration): Promise<void> {
    const key = targetKey(this.#name);
    await this.#put(key, state.target, contexts.get(key), generation);
  }

  /**
   * Writes a share, unless somebody else has since `context`.
   * @param context undefined if there is no such row
   * @returns the new context; undefined if somebody else was first
   */
  putShare(
    index: number,
    share: SubscriptionShare,
    context: Uint8Array | undefined,
    generation: SubscriptionGeneration,
  ): Promise<Uint8Array | undefined> {
    return this.#put(shareKey(this.#name, index), share, context, generation);
  }

  /** The consumer is alive for `LEASE_MS` from now. */
  async putConsumer(id: string): Promise<void> {
    await withinLimit(() => this.#rows.put(consumerKey(this.#name, id), "{}", { ...CALL, ttlMs: LEASE_MS }));
  }

  async deleteConsumer(id: string): Promise<void> {
    await withinLimit(() => this.#rows.delete(consumerKey(this.#name, id), CALL));
  }

  async #read(consistency: ConsistencyLevel): Promise<Stored | undefined> {
    const { contexts, rows } = await scanRows(this.#rows, this.#name, { ...CALL, consistency });
    const [state] = subscriptionsIn(rows.values());
    return state && { state, contexts, deletion: deletionIn(rows, this.#name) };
  }

  /** Writes a row, and then its copy if the subscription follows a deletion. */
  #put(
    key: string,
    value: object,
    context: Uint8Array | undefined,
    generation: SubscriptionGeneration,
  ): Promise<Uint8Array | undefined> {
    const json = JSON.stringify({ ...value, generation });
    const options = { ...CALL, ttlMs: KEPT_MS };
    return this.#ifUnchanged(async () => {
      const put = await withinLimit(() => this.#rows.put(key, json, { ...options, ...conditionOf(context) }));
      if (generation.after !== "")
        await withinLimit(() => this.#rows.put(copyKey(key, generation.after), json, options));
      return put.context;
    });
  }

  /** Returns undefined if somebody else was first. */
  async #ifUnchanged<Result>(write: () => Promise<Result>): Promise<Result | undefined> {
    try {
      return await write();
    } catch (thrown) {
      if (AtollError.from(thrown).reason === "CONDITION_FAILED") return undefined;
      throw thrown;
    }
  }
}

const CALL = { consistency: "LOCAL_QUORUM", timeoutMs: CALL_MS } as const;

/**
 * A round writes all shares at once, which may be more than the user may do in a second. Without waiting, every round would fail,
 * however long the consumer rested before it.
 */
async function withinLimit<Result>(write: () => Promise<Result>): Promise<Result> {
  const waits = new LimitWaits();
  const endMs = performance.now() + LIMIT_WAIT_MS;
  for (;;)
    try {
      return await write();
    } catch (thrown) {
      const error = AtollError.from(thrown);
      const isLimit = error.metadata.retry_after_ms !== undefined;
      if (!isLimit || !(await waits.mayRetry(error, undefined, endMs))) throw thrown;
    }
}

function conditionOf(context: Uint8Array | undefined): { ifAbsent: true } | { ifUnchanged: Uint8Array } {
  return context === undefined ? { ifAbsent: true } : { ifUnchanged: context };
}

/** Reads all rows of one name, and their contexts. */
async function scanRows(
  bucket: Register<string>,
  name: string,
  call: { readonly consistency: ConsistencyLevel; readonly timeoutMs?: number },
): Promise<Pick<Stored, "contexts"> & { readonly rows: SubscriptionRows }> {
  const contexts = new Map<string, Uint8Array>();
  const rows = new Map<string, SubscriptionRow>();
  for await (const row of bucket.scan({ ...call, prefix: subscriptionPrefix(name) })) {
    contexts.set(row.key, row.context);
    rows.set(row.key, rowOf(row));
  }
  return { contexts, rows };
}

/** All subscriptions of the cluster, as this region knows them. */
export async function readSubscriptions(db: Buckets): Promise<SubscriptionState[]> {
  const rows: SubscriptionRow[] = [];
  const all = db.register(SUBSCRIPTION_BUCKET, { codec: JSON_TEXT });
  for await (const row of all.scan({ consistency: "LOCAL_QUORUM", prefix: SUBSCRIPTION_TAG }))
    rows.push(rowOf(row));
  return subscriptionsIn(rows);
}

/** Returns false if there is none. */
export async function removeSubscription(db: Buckets, name: string): Promise<boolean> {
  const bucket = db.register(SUBSCRIPTION_BUCKET, { codec: JSON_TEXT });
  const consistency = "LOCAL_QUORUM";
  const { rows } = await scanRows(bucket, checkSubscription(name), { consistency });
  if (standingRow(rows, targetKey(name), deletionIn(rows, name)) === undefined) return false;
  const deletion = deletionKey(name);
  const id = randomBytes(8).toString("hex");
  await db.atomic(
    (to) => {
      const changed = to.register(SUBSCRIPTION_BUCKET, { codec: JSON_TEXT });
      return [
        ...[...rows.keys()].filter((key) => key !== deletion).map((key) => changed.delete(key)),
        changed.put(deletion, JSON.stringify({ id }), { ttlMs: DELETION_KEPT_MS }),
      ];
    },
    { consistency },
  );
  return true;
}

function checkSubscription(name: string): string {
  try {
    return checkBucket(name);
  } catch (cause) {
    throw AtollError.invalid(
      "name",
      `subscription ${givenText(name)} is no name: use 1 to 64 characters of A-Z a-z 0-9 . _ -`,
      cause,
    );
  }
}

function rowOf({ hlc, key, value }: { hlc: bigint; key: string; value: string }): SubscriptionRow {
  return { key, json: value, writtenMs: Number(hlc >> 16n) };
}
