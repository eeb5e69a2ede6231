/**
 * Which buckets there are, and about how much is in them. The search goes through each partition from bucket to bucket, and counts the rows of
 * those that have few there. Of the partitions in which a bucket is large, some are counted afterwards, and the others taken to be alike, since keys
 * are spread by their hash. Rows are taken to be as large as those that were read.
 */
import {
  BUCKETS_MAX,
  decodeRowKey,
  type RowKey,
  type RowKeyRange,
  rowKeysOfBucket,
  rowKeyType,
} from "../../codec/index.js";
import type { DataType } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { StoreError } from "../../runtime/index.js";

/** The search lists so many keys at a time. A bucket that fills such a page is large in that partition. */
const SEARCH_ROWS = 16;
/** Of the large buckets, whole partitions are counted until they come to this many rows in all, but within these bounds for each bucket. */
const SAMPLED_ROWS = { inAll: 80_000, least: 2_000, most: 20_000 };
const SAMPLE_PAGE_ROWS = 1_000;
/** The search reads about so many values of a bucket, and its sample as many again. A value costs far more than a key. */
const READ_ROWS = 1_000;
/** Of the values of a bucket, one turn reads at most so many, and about so many bytes, because live requests wait for it. */
const TURN_ROWS = 64;
const TURN_BYTES = 256 * 1024;
/** Each scan waits for a turn of the node, which is long while the node is busy. So this many are under way at once. */
const WIDTH = 8;

export interface BucketContents {
  readonly bucket: string;
  readonly type: DataType;
  /** A key is one row, but each member of a set and each leaf of a map is one, too. */
  readonly rows: number;
  readonly bytes: number;
  /** Rows or bytes were estimated. */
  readonly isEstimated: boolean;
}

interface Found {
  readonly bucket: string;
  readonly type: DataType;
  readonly range: RowKeyRange;
  /** At first without those of `largeIn`. */
  rows: number;
  readonly largeIn: PartitionReplica[];
  readRows: number;
  readBytes: number;
  /** No more values are read once `readRows` has reached this. */
  readRowsMax: number;
}

type Done = (error: Error | undefined) => void;

const EVERYTHING = { prefix: Buffer.alloc(0), start: Buffer.alloc(0), end: undefined };

/** @param partitionCount of the cluster: this node may hold only some */
export function bucketContents(
  replicas: readonly PartitionReplica[],
  partitionCount: number,
  done: (error: Error | undefined, contents: readonly BucketContents[]) => void,
): void {
  const found = new Map<string, Found>();
  const answer = (error: Error | undefined): void => {
    if (error !== undefined) return done(error, []);
    const share = replicas.length === 0 ? 1 : partitionCount / replicas.length;
    const contents = [...found.values()].map(({ bucket, readBytes, readRows, rows, type }) => ({
      ...{ bucket, type, rows: Math.round(rows * share) },
      bytes: Math.round((readBytes * rows * share) / Math.max(1, readRows)),
      isEstimated: readRows < rows || share !== 1,
    }));
    done(
      undefined,
      contents.sort((one, other) => (one.bucket < other.bucket ? -1 : 1)),
    );
  };
  const estimate = (error: Error | undefined): void => {
    if (error !== undefined) return answer(error);
    const large = [...found.values()].filter(({ largeIn }) => largeIn.length > 0);
    const { inAll, least, most } = SAMPLED_ROWS;
    const rowsEach = Math.max(least, Math.min(most, inAll / large.length));
    severalAtOnce(large, (bucket, sampled) => sample(bucket, rowsEach, sampled), answer);
  };
  severalAtOnce(replicas, (replica, searched) => search(replica, undefined, found, searched), estimate);
}

/** Calls `done` once: after the last item, or with the first error. The work must not call back before it returns. */
function severalAtOnce<Item>(
  items: readonly Item[],
  work: (item: Item, done: Done) => void,
  done: Done,
): void {
  let [begun, left] = [0, items.length];
  let hasFailed = false;
  const beginNext = (): void => {
    const item = items[begun++];
    if (item === undefined) return;
    work(item, (error) => {
      if (hasFailed) return;
      hasFailed = error !== undefined;
      if (hasFailed || --left === 0) done(error);
      else beginNext();
    });
  };
  if (left === 0) done(undefined);
  for (let lane = 0; lane < WIDTH; lane++) beginNext();
}

/** Goes from bucket to bucket, without passing the rows of large ones. */
function search(
  replica: PartitionReplica,
  after: RowKey | undefined,
  found: Map<string, Found>,
  done: Done,
): void {
  replica.rows.scan(after, SEARCH_ROWS, "durable", (error, page) => {
    if (error !== undefined) return done(error);
    const isFull = page.length === SEARCH_ROWS;
    let rest: readonly RowKey[] = page;
    for (let [first] = rest; first !== undefined; [first] = rest) {
      const bucket = bucketOf(first, found);
      if (bucket === undefined) break;
      const rowKeys = rest.filter((rowKey) => rowKey < bucket.range.to);
      if (isFull && rowKeys.length === page.length) {
        bucket.largeIn.push(replica);
        return search(replica, bucket.range.to, found, done);
      }
      // The page ends within this bucket, so the next one begins with it.
      if (isFull && rowKeys.length === rest.length)
        return search(replica, page.at(-rest.length - 1), found, done);
      bucket.rows += rowKeys.length;
      readSome(replica, rowKeys, bucket, done);
      rest = rest.slice(rowKeys.length);
    }
    done(undefined);
  });
}

/** Returns the bucket of a row, and adds it to those that were found. Undefined once there are as many as a list may have. */
function bucketOf(rowKey: RowKey, found: Map<string, Found>): Found | undefined {
  if (found.size >= BUCKETS_MAX) return undefined;
  const [type, { bucket }] = [rowKeyType(rowKey), decodeRowKey(rowKey)];
  return found.getOrInsertComputed(`${type}/${bucket}`, () => ({
    ...{ bucket, type, range: rowKeysOfBucket(type, bucket, EVERYTHING, false) },
    ...{ rows: 0, largeIn: [], readRows: 0, readBytes: 0, readRowsMax: READ_ROWS },
  }));
}

/**
 * Adds the rows of the partitions in which the bucket is large. It counts whole partitions until they have `rowsWanted` without the largest one.
 * If that one outweighs all others, as with one very large set, it does not stand for those that were not counted.
 */
function sample(bucket: Found, rowsWanted: number, done: Done): void {
  const { largeIn } = bucket;
  let [counted, rows, largest] = [0, 0, 0];
  bucket.readRowsMax = bucket.readRows + READ_ROWS;
  const next = (): void => {
    const replica = largeIn[counted];
    const others = rows - largest;
    if (replica === undefined || others >= rowsWanted) {
      const typical = largest > others ? others / Math.max(1, counted - 1) : rows / counted;
      bucket.rows += rows + typical * (largeIn.length - counted);
      return done(undefined);
    }
    countRows(replica, bucket, done, (rowsHere) => {
      counted++;
      rows += rowsHere;
      largest = Math.max(largest, rowsHere);
      next();
    });
  };
  next();
}

/** Counts the rows of the bucket in one partition, and reads some of their values. */
function countRows(
  replica: PartitionReplica,
  bucket: Found,
  failed: Done,
  done: (rows: number) => void,
): void {
  const countFrom = (from: RowKey, before: number): void =>
    replica.rows.scanWithin({ ...bucket.range, from }, SAMPLE_PAGE_ROWS, "durable", (error, rowKeys) => {
      if (error !== undefined) return failed(error);
      readSome(replica, rowKeys, bucket, failed);
      if (rowKeys.length < SAMPLE_PAGE_ROWS) done(before + rowKeys.length);
      else countFrom(`${rowKeys.at(-1)}\x00` as RowKey, before + rowKeys.length);
    });
  countFrom(bucket.range.from, 0);
}

/** Reads the values of some rows, evenly spread. If the store cannot read one, `failed` hears of it, and the node ends for the exception. */
function readSome(replica: PartitionReplica, rowKeys: readonly RowKey[], bucket: Found, failed: Done): void {
  if (bucket.readRows >= bucket.readRowsMax) return;
  const before = bucket.readBytes;
  const step = Math.ceil(rowKeys.length / TURN_ROWS);
  try {
    for (const rowKey of rowKeys.filter((_, at) => at % step === 0)) {
      if (bucket.readBytes - before >= TURN_BYTES) return;
      bucket.readRows++;
      for (const { payload } of replica.rows.readDurable(rowKey).live)
        bucket.readBytes += rowKey.length + payload.data.length;
    }
  } catch (unreadable) {
    if (unreadable instanceof StoreError) failed(unreadable);
    throw unreadable;
  }
}
