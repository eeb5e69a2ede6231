/**
 * What the cluster keeps of named subscriptions: registers with JSON in a bucket of their own. All keys have one tag, so one
 * partition tells all subscriptions.
 *
 *     {subscriptions}NAME/target        what is followed: { type, bucket, shares }
 *     {subscriptions}NAME/share/INDEX   how far one share of the bucket is done, and who follows it
 *     {subscriptions}NAME/consumer/ID   a consumer that is alive. It expires if the consumer does not renew it
 *     {subscriptions}NAME/deleted       the last deletion, for some days: { id }
 *     KEY@ID                            a copy of the target or of a share, in a subscription that follows the deletion ID
 *
 * A consumer in a region that is cut off does not hear of a deletion. Its writes win after the cut, also over the rows of a new
 * subscription of the same name. So a consumer adds its `generation` to the target and the shares that it writes, and readers pass
 * over rows whose generation has been deleted. They read the copy instead, whose key that consumer does not know. The rows
 * themselves have the same keys in all generations, because consumers of earlier releases look for them there.
 *
 * Rows come from outside: any client that may write to the bucket can write anything. Rows that are not as above are left
 * out.
 */

export const SUBSCRIPTION_BUCKET = "atoll.subscriptions";
export const SUBSCRIPTION_TAG = "{subscriptions}";
const DELETED = "deleted";
/** The id of a deletion becomes a part of keys, so only its beginning counts. */
const DELETION_ID_MAX = 64;

/** What a subscription follows. */
export interface SubscriptionTarget {
  /** `register`, `multi` and so on. */
  readonly type: string;
  readonly bucket: string;
  /** The number of equal parts that consumers share out. */
  readonly shares: number;
}

/** One share, as its last consumer left it. */
export interface SubscriptionShare {
  /** The id of the consumer that follows it. Empty if it was given back. */
  readonly holder: string;
  /** The token from which a watch of the share continues. All changes before it are acknowledged. */
  readonly token: string;
  /**
   * Since when there are changes that may not be acknowledged, in milliseconds since 1970. Undefined if everything was
   * acknowledged when the row was written.
   */
  readonly oldestMs?: number | undefined;
  /** How often the log no longer reached back to the token. */
  readonly resyncs: number;
}

/** Each deletion has another id. */
export interface SubscriptionDeletion {
  readonly id: string;
  readonly writtenMs: number;
}

/** A generation tells a subscription from earlier and later ones of the same name. */
export interface SubscriptionGeneration {
  /** The id of the deletion that the consumer knew when it joined. It is empty if the consumer knew none. */
  readonly after: string;
  /** The subscription existed at this time, in milliseconds since 1970, by the clock of the nodes. */
  readonly sinceMs: number;
}

/** A register of the bucket. */
export interface SubscriptionRow {
  readonly key: string;
  readonly json: string;
  /** When it was written, in milliseconds since 1970, by the clock of the nodes. */
  readonly writtenMs: number;
}

export interface SubscriptionState {
  readonly name: string;
  readonly target: SubscriptionTarget;
  /** A consumer that joins now belongs to this generation. */
  readonly generation: SubscriptionGeneration;
  /** By index. One that is missing was lost. */
  readonly shares: ReadonlyMap<number, SubscriptionShare & Pick<SubscriptionRow, "writtenMs">>;
  /** The ids of those that are alive. */
  readonly consumers: ReadonlySet<string>;
}

export function subscriptionPrefix(name: string): string {
  return `${SUBSCRIPTION_TAG}${name}/`;
}

export function targetKey(name: string): string {
  return `${subscriptionPrefix(name)}target`;
}

export function shareKey(name: string, index: number): string {
  return `${subscriptionPrefix(name)}share/${index}`;
}

export function consumerKey(name: string, id: string): string {
  return `${subscriptionPrefix(name)}consumer/${id}`;
}

/**
 * What tells consumers of a deleted subscription that its name stands for another one by now. It is a row of its own, because
 * consumers of earlier releases renew the others, and keep only the fields that they know.
 */
export function deletionKey(name: string): string {
  return `${subscriptionPrefix(name)}${DELETED}`;
}

export function isDeletionKey(key: string): boolean {
  return key.slice(key.indexOf("/") + 1) === DELETED;
}

export function copyKey(key: string, deletionId: string): string {
  return `${key}@${deletionId}`;
}

/**
 * Whether the deletion has ended the generation. The cluster forgets a deletion after some days, and earlier releases do not note
 * theirs, so an unknown deletion ends nothing. A deletion from before the subscription may also come late, out of another region.
 */
export function isDeletedBy(
  { after, sinceMs }: SubscriptionGeneration,
  deletion: SubscriptionDeletion | undefined,
): boolean {
  return deletion !== undefined && deletion.id !== after && deletion.writtenMs > sinceMs;
}

/** The rows, by key. */
export type SubscriptionRows = ReadonlyMap<string, SubscriptionRow>;

/** Returns the last deletion of a subscription of this name, if one is known. */
export function deletionIn(rows: SubscriptionRows, name: string): SubscriptionDeletion | undefined {
  const row = rows.get(deletionKey(name));
  const { id } = (row && parsed(row.json)) ?? {};
  if (row === undefined || typeof id !== "string") return undefined;
  return { id: id.slice(0, DELETION_ID_MAX), writtenMs: row.writtenMs };
}

/** Returns the row of the key. If a consumer of a deleted generation has written that, it returns the copy, or nothing. */
export function standingRow(
  rows: SubscriptionRows,
  key: string,
  deletion: SubscriptionDeletion | undefined,
): SubscriptionRow | undefined {
  const row = rows.get(key);
  if (row === undefined || deletion === undefined) return row;
  const generation = generationIn(parsed(row.json) ?? {});
  const isStale = generation !== undefined && isDeletedBy(generation, deletion);
  return isStale ? rows.get(copyKey(key, deletion.id)) : row;
}

const KEY = /^\{subscriptions\}([^/]+)\/(?:(target)|share\/(\d{1,9})|consumer\/(.+))$/;

/** The subscriptions in these rows, by name. Those without a target do not exist: somebody has deleted them. */
export function subscriptionsIn(all: Iterable<SubscriptionRow>): SubscriptionState[] {
  const rows: SubscriptionRows = new Map([...all].map((row) => [row.key, row]));
  const targets = new Map<string, Pick<SubscriptionState, "generation" | "target">>();
  const shares = new Map<string, Map<number, SubscriptionShare & Pick<SubscriptionRow, "writtenMs">>>();
  const consumers = new Map<string, Set<string>>();
  for (const key of rows.keys()) {
    const [, name, isTarget, index, id] = KEY.exec(key) ?? [];
    if (name === undefined) continue;
    const deletion = deletionIn(rows, name);
    const row = standingRow(rows, key, deletion);
    const value = row && parsed(row.json);
    if (row === undefined || value === undefined) continue;
    const { writtenMs } = row;
    if (isTarget !== undefined) {
      const target = targetIn(value);
      // Renewals move the time of the row, also past a deletion that their region has not heard of.
      const sinceMs = generationIn(value)?.sinceMs ?? writtenMs;
      if (target !== undefined)
        targets.set(name, { target, generation: { after: deletion?.id ?? "", sinceMs } });
    } else if (index !== undefined) {
      const share = shareIn(value);
      const others = shares.get(name) ?? new Map();
      if (share !== undefined) shares.set(name, others.set(Number(index), { ...share, writtenMs }));
    } else if (id !== undefined) consumers.set(name, (consumers.get(name) ?? new Set()).add(id));
  }
  return [...targets]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { generation, target }]) => ({
      name,
      target,
      generation,
      shares: shares.get(name) ?? new Map(),
      consumers: consumers.get(name) ?? new Set(),
    }));
}

/**
 * How long ago the oldest change was written that may not be acknowledged yet, in milliseconds. 0 if the consumers have
 * acknowledged all that has reached them. A share that nobody follows counts from the time up to which it is known to be
 * done, so the lag of a subscription without consumers grows, whether or not there are changes.
 */
export function subscriptionLagMs({ consumers, shares }: SubscriptionState, nowMs: number): number {
  const sinceMs = [...shares.values()].map((share) => share.oldestMs ?? doneUntilMs(share, consumers, nowMs));
  return nowMs - Math.min(nowMs, ...sinceMs);
}

function doneUntilMs(
  { holder, writtenMs }: SubscriptionShare & Pick<SubscriptionRow, "writtenMs">,
  consumers: ReadonlySet<string>,
  nowMs: number,
): number {
  return consumers.has(holder) ? nowMs : writtenMs;
}

/** How often a share began anew, because the log no longer reached back to its token. */
export function subscriptionResyncs({ shares }: SubscriptionState): number {
  return [...shares.values()].reduce((sum, { resyncs }) => sum + resyncs, 0);
}

type Fields = Readonly<Record<string, unknown>>;

function parsed(json: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return typeof value === "object" && value !== null ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}

function targetIn({ bucket, shares, type }: Fields): SubscriptionTarget | undefined {
  if (typeof bucket !== "string" || typeof type !== "string" || !isCount(shares) || shares < 1)
    return undefined;
  return { type, bucket, shares };
}

function shareIn({ holder, resyncs, token, ...rest }: Fields): SubscriptionShare | undefined {
  if (typeof holder !== "string" || typeof token !== "string" || !isCount(resyncs)) return undefined;
  return { holder, token, resyncs, oldestMs: timeIn(rest) };
}

function generationIn({ generation }: Fields): SubscriptionGeneration | undefined {
  if (typeof generation !== "object" || generation === null) return undefined;
  const { after, sinceMs }: Fields = { ...generation };
  return typeof after === "string" && isCount(sinceMs) ? { after, sinceMs } : undefined;
}

function timeIn({ oldestMs }: Fields): number | undefined {
  return isCount(oldestMs) ? oldestMs : undefined;
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
