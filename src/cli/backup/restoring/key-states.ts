/** What keys hold, summed up into a few bytes each, so that two sides with many keys can be compared in memory. */
import { createHash } from "node:crypto";
import type { AddressedKey, PartitionRow } from "../../../client/backup.js";
import { rowIdentity } from "./row-identities.js";

/** What both sides have of a key: sums of hashes, which are the same in any order of the rows. */
export interface KeyState {
  now: bigint;
  before: bigint;
}

/** All rows of a key have it, and no other key. */
export function keyIdOf({ bucket, key, type }: Pick<PartitionRow, keyof AddressedKey>): Buffer {
  return createHash("sha256").update(`${type} ${bucket} `).update(key).digest();
}

/** So many bytes of a hash say what a row holds. */
const CONTENT_BYTES = 16;

/**
 * Stands for the row and what it shows. When it ends is left out: each restore counts that anew. Undefined: its time is over.
 */
export function contentOf(row: PartitionRow, nowMs: number): bigint | undefined {
  const { counter, element, expiresAtMs, flag } = row;
  const isOver = (endMs: string): boolean => endMs !== "0" && Number(endMs) <= nowMs;
  const all = [...row.values, ...(element?.values ?? [])];
  const values = all.filter((value) => !isOver(value.expiresAtMs));
  if (all.length > 0 ? values.length === 0 : isOver(element?.expiresAtMs ?? expiresAtMs)) return undefined;
  const hash = createHash("sha256").update(rowIdentity(row));
  hash.update(`${counter} ${flag} ${element?.counter} ${element?.flag} `);
  // Siblings come in any order.
  const shown = values.map(({ data, encoding }) =>
    createHash("sha256").update(`${encoding} `).update(data).digest("hex"),
  );
  hash.update(shown.sort().join());
  return BigInt(`0x${hash.digest("hex").slice(0, 2 * CONTENT_BYTES)}`);
}
