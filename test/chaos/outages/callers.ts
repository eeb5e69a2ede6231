/**
 * The kinds of calls that go on during an outage. Keys are random, so calls spread over all partitions, and what a client has learned
 * of one partition seldom helps its next call.
 */
import { randomInt, randomUUID } from "node:crypto";
import type { AtollClient, BatchResult, Register } from "../../../src/client/index.js";

const KEYS = 10_000;
const KEYS_OF_BATCH = 8;
/** A scan asks all partitions. While they move, six nodes that share two cores need more than the usual timeout for that. */
const SCAN = { limit: 20, timeoutMs: 15_000 };
/** A change that has not come by then counts as a failed call. */
const SHOWN_WITHIN_MS = 30_000;

export type Call = () => Promise<unknown>;

interface Caller {
  readonly perSecond: number;
  /** Prepares the calls of one client. What it begins ends when the client is closed. */
  readonly prepare: (db: AtollClient) => Call | Promise<Call>;
}

export const CALLERS: Readonly<Record<string, Caller>> = {
  get: { perSecond: 30, prepare: (db) => () => db.register("plain").get(anyKey()) },
  put: { perSecond: 30, prepare: (db) => () => db.register("plain").put(anyKey(), 1) },
  add: { perSecond: 5, prepare: (db) => () => db.counter("counts").add(anyKey()) },
  getMany: { perSecond: 4, prepare: (db) => () => allOf(db.register("plain").getMany(someKeys())) },
  putMany: {
    perSecond: 4,
    prepare: (db) => () => allOf(db.register("plain").putMany(someKeys().map((key) => ({ key, value: 1 })))),
  },
  atomic: { perSecond: 3, prepare: (db) => () => writeTogether(db, `{${anyKey()}}`) },
  scan: { perSecond: 0.3, prepare: (db) => () => scanSome(db) },
  session: { perSecond: 3, prepare: (db) => () => readOwnWrite(db) },
  watch: { perSecond: 3, prepare: (db) => following(db, (bucket) => bucket.watch()) },
  subscription: {
    perSecond: 3,
    prepare: (db) => following(db, (bucket) => db.subscribe(randomUUID(), bucket)),
  },
};

function anyKey(): string {
  return `k${randomInt(KEYS)}`;
}

function someKeys(): string[] {
  return [...new Set(Array.from({ length: KEYS_OF_BATCH }, anyKey))];
}

/** A batch fails if one of its keys does. */
async function allOf(batch: Promise<readonly BatchResult<unknown>[]>): Promise<void> {
  for (const result of await batch) if (!result.ok) throw result.error;
}

function writeTogether(db: AtollClient, tag: string): Promise<unknown> {
  return db.atomic((to) => [to.register("orders").put(`${tag}a`, 1), to.counter("orders").add(`${tag}b`)]);
}

async function scanSome(db: AtollClient): Promise<void> {
  for await (const _row of db.register("plain").scan(SCAN));
}

async function readOwnWrite(db: AtollClient): Promise<void> {
  const bucket = db.session().register<string>("sessions");
  const key = randomUUID();
  await bucket.put(key, key);
  if ((await bucket.get(key)).value !== key) throw new Error("a session has not read its own write");
}

interface Feed extends AsyncIterable<{ readonly key: string; ack?(): void }> {
  ready(): Promise<unknown>;
}

/** Each call puts a new key, and ends when the feed has shown it. */
async function following(db: AtollClient, open: (bucket: Register<number>) => Feed): Promise<Call> {
  const bucket = db.register<number>(randomUUID());
  const feed = open(bucket);
  await feed.ready();
  const awaited = new Map<string, () => void>();
  const read = async (): Promise<never> => {
    for await (const change of feed) {
      awaited.get(change.key)?.();
      change.ack?.();
    }
    throw new Error("the feed has ended");
  };
  let end: unknown;
  read().catch((error: unknown) => {
    end = error;
  });
  return () =>
    new Promise<void>((resolve, reject) => {
      const key = randomUUID();
      const settle = (error?: unknown): void => {
        clearTimeout(timer);
        awaited.delete(key);
        if (error === undefined) resolve();
        else reject(error);
      };
      const timer = setTimeout(() => settle(end ?? new Error("a change has not come")), SHOWN_WITHIN_MS);
      awaited.set(key, settle);
      bucket.put(key, 1).catch(settle);
    });
}
