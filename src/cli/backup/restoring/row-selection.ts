/** Which rows of a backup to restore, and under which names. */
import type { PartitionRow } from "../../../client/backup.js";
import { usageError } from "../../failure.js";
import type { RowCount } from "../format/manifest.js";

export interface SelectionOptions {
  readonly bucket?: string;
  readonly prefix?: string;
  readonly asBucket?: string;
  readonly asPrefix?: string;
}

/** The place that keys are restored to. */
interface Place {
  readonly bucket: string;
  readonly prefix: Buffer;
}

export class RowSelection {
  readonly bucket: string | undefined;
  readonly #asBucket: string | undefined;
  /** Of the keys in the backup. */
  readonly prefix: Buffer;
  readonly #asPrefix: Buffer;

  /** @throws CommandFailure for a new name without an old one, and for an empty prefix that is not replaced */
  constructor({ asBucket, asPrefix, bucket, prefix }: SelectionOptions) {
    if (asBucket !== undefined && bucket === undefined)
      throw usageError("--as-bucket says how the bucket of --bucket is to be called: name that, too");
    if (asPrefix !== undefined && prefix === undefined)
      throw usageError("--as-prefix says what replaces the beginning in --prefix: name that, too");
    // It may come from a variable that is not set. In place, all keys would lose what was written since.
    if (prefix === "" && asPrefix === undefined)
      throw usageError("--prefix is empty: for all keys, leave it out");
    this.bucket = bucket;
    this.#asBucket = asBucket;
    this.prefix = Buffer.from(prefix ?? "");
    this.#asPrefix = Buffer.from(asPrefix ?? prefix ?? "");
  }

  /** With the names that it is to have; undefined: it is not selected. */
  take(row: PartitionRow): PartitionRow | undefined {
    const { bucket, key } = row;
    if (this.bucket !== undefined && bucket !== this.bucket) return undefined;
    if (!key.subarray(0, this.prefix.length).equals(this.prefix)) return undefined;
    if (this.#asBucket === undefined && this.#asPrefix.equals(this.prefix)) return row;
    return {
      ...row,
      bucket: this.#asBucket ?? bucket,
      key: Buffer.concat([this.#asPrefix, key.subarray(this.prefix.length)]),
    };
  }

  /** Where the rows of a bucket go; undefined: it is not selected. */
  placeOf({ bucket }: Pick<RowCount, "bucket">): Place | undefined {
    if (this.bucket !== undefined && bucket !== this.bucket) return undefined;
    return { bucket: this.#asBucket ?? bucket, prefix: this.#asPrefix };
  }

  /** As far as it has to be the same when a restore goes on. */
  get text(): string {
    const names = [this.bucket ?? null, this.#asBucket ?? null];
    return JSON.stringify([...names, this.prefix.toString("hex"), this.#asPrefix.toString("hex")]);
  }
}
