/** Reads the votes on layouts that a node has on its disk. */
import { RecordDamagedError } from "../../codec/index.js";
import { openVote, VOTE_KEYS } from "../../replication/index.js";
import type { StoreKey } from "../../storage/index.js";

interface DiskVote {
  readonly key: StoreKey;
  readonly record: Buffer;
  /** Of the layout that was voted for. */
  readonly version: number;
}

/**
 * Promises and damaged records are left out, because no layout comes of them.
 *
 * @param withReplaced whether a promise stands for the vote on the version before, whose record it may have replaced
 */
export function* votesOn(
  disk: { peek(key: StoreKey): Buffer | undefined },
  withReplaced = false,
): Generator<DiskVote> {
  for (const key of VOTE_KEYS) {
    const record = disk.peek(key);
    if (record === undefined) continue;
    try {
      const { layout, version } = openVote(key, record);
      if (layout.length > 0) yield { key, record, version };
      else if (withReplaced) yield { key, record, version: version - 1 };
    } catch (error) {
      if (!(error instanceof RecordDamagedError)) throw error;
    }
  }
}
