/**
 * Which buckets there are, and about how much is in them. Small buckets are counted. Of the partitions in which a bucket is large, some are
 * counted, and the others taken to be alike, since keys are spread by their hash. Rows are taken to be as large as those that were read.
 */
import { BUCKETS_MAX, decodeRowKey, type RowKey, rowKeysOfBucket, rowKeyType } from "../../codec/index.js";
import type { DataType } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { StoreError } from "../../runtime/index.js";

/** In each partition, a bucket with fewer rows is counted. */
const COUNTED_ROWS = 64;
/** Of a large bucket, whole partitions are counted until they come to this many rows. */
const SAMPLED_ROWS = 20_000;
const PAGE_ROWS = 1_000;
/** Of the values of a bucket in one partition, in one turn. */
const READ_BYTES = 256 * 1024;

export interface BucketContents {
  readonly bucket: string;
  readonly type: DataType;
  /** A key is one row, but each member of a set and each leaf of a map is one, too. */
  readonly rows: number;
  readonly bytes: number;
  /** Rows and bytes were estimated. */
  readonly isEstimated: boolean;
}

interface Found {
  readonly bucket: string;
  readonly type: DataType;
  /** At first without those of `largeIn`. */
  rows: number;
  readonly largeIn: PartitionReplica[];
  readRows: number;
  readBytes: number;
}

const EVERYTHING = { prefix: Buffer.alloc(0), start: Buffer.alloc(0), end: undefined };

/** @param partitionCount of the cluster: this node may hold only some */
export function bucketContents(
  replicas: readonly PartitionReplica[],
  partitionCount: number,
  done: (error: Error | undefined, contents: readonly BucketContents[]) => void,
): void {
  const found = new Map<string, Found>();
  const walk = (at: number): void => {
    const replica = replicas[at];
    if (replica === undefined || found.size >= BUCKETS_MAX)
      return estimate([...found.values()].filter(({ largeIn }) => largeIn.length > 0));
    findIn(replica, undefined, found, (error) => (error === undefined ? walk(at + 1) : done(error, [])));
  };
  const answer = (): void => {
    const share = replicas.length === 0 ? 1 : partitionCount / replicas.length;
    const contents = [...found.values()].map(({ bucket, largeIn, readBytes, readRows, rows, type }) => ({
      ...{ bucket, type, rows: Math.round(rows * share) },
      bytes: Math.round((readBytes * rows * share) / Math.max(1, readRows)),
      isEstimated: largeIn.length > 0 || readRows < rows || share !== 1,
    }));
    done(
      undefined,
      contents.sort((one, other) => (one.bucket < other.bucket ? -1 : 1)),
    );
  };
  const estimate = (large: Found[]): void => {
    const next = large.pop();
    if (next === undefined) return answer();
    sample(next, (error) => (error === undefined ? estimate(large) : done(error, [])));
  };
  walk(0);
}

/** Goes from bucket to bucket, without passing the rows between. */
function findIn(
  replica: PartitionReplica,
  after: RowKey | undefined,
  found: Map<string, Found>,
  done: (error: Error | undefined) => void,
): void {
  replica.rows.scan(after, 1, "durable", (error, [first]) => {
    if (error !== undefined || first === undefined) return done(error);
    const [type, { bucket }] = [rowKeyType(first), decodeRowKey(first)];
    const range = rowKeysOfBucket(type, bucket, EVERYTHING, false);
    replica.rows.scanWithin(range, COUNTED_ROWS, "durable", (failure, rowKeys) => {
      if (failure !== undefined) return done(failure);
      const name = `${type}/${bucket}`;
      const known = found.get(name) ?? { bucket, type, rows: 0, largeIn: [], readRows: 0, readBytes: 0 };
      found.set(name, known);
      if (rowKeys.length === COUNTED_ROWS) known.largeIn.push(replica);
      else known.rows += rowKeys.length;
      try {
        readSome(replica, rowKeys, known);
      } catch (unreadable) {
        // The caller hears of it, and the node ends for it.
        if (unreadable instanceof StoreError) done(unreadable);
        throw unreadable;
      }
      if (found.size >= BUCKETS_MAX) done(undefined);
      else findIn(replica, range.to, found, done);
    });
  });
}

/** Adds the rows of the partitions in which the bucket is large. */
function sample(bucket: Found, done: (error: Error | undefined) => void): void {
  const replicas = bucket.largeIn;
  const range = rowKeysOfBucket(bucket.type, bucket.bucket, EVERYTHING, false);
  let [rows, counted] = [0, 0];
  const next = (from: RowKey): void => {
    const replica = replicas[counted];
    if (replica === undefined || (from === range.from && rows >= SAMPLED_ROWS)) {
      bucket.rows += (rows * replicas.length) / Math.max(1, counted);
      return done(undefined);
    }
    replica.rows.scanWithin({ ...range, from }, PAGE_ROWS, "durable", (error, rowKeys) => {
      if (error !== undefined) return done(error);
      rows += rowKeys.length;
      const last = rowKeys.at(-1);
      if (rowKeys.length === PAGE_ROWS && last !== undefined) return next(`${last}\x00` as RowKey);
      counted++;
      next(range.from);
    });
  };
  next(range.from);
}

/** Stops early at large rows, because live requests wait for it. */
function readSome(replica: PartitionReplica, rowKeys: readonly RowKey[], bucket: Found): void {
  const before = bucket.readBytes;
  for (const rowKey of rowKeys) {
    if (bucket.readBytes - before >= READ_BYTES) return;
    bucket.readRows++;
    for (const { payload } of replica.rows.readDurable(rowKey).live)
      bucket.readBytes += rowKey.length + payload.data.length;
  }
}
