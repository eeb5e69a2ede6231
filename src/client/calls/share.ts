/** The share of a bucket that a watch follows: some of the partitions, so that several watches follow all of them. */
import { CLUSTER_MARK_BYTES, CodecError, decodeWatch } from "../../codec/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { given } from "../options/given.js";

/** One of `count` equal parts of a bucket. `index` is from 0 to `count` - 1. */
export interface WatchShare {
  readonly index: number;
  readonly count: number;
}

/** @throws AtollError INVALID_ARGUMENT */
export function checkShare({ count, index }: WatchShare): WatchShare {
  const isWhole = Number.isInteger(count) && Number.isInteger(index);
  if (isWhole && index >= 0 && index < count && count < 2 ** 32) return { count, index };
  throw AtollError.invalid(
    "share",
    `share has index ${given(index)} and count ${given(count)}: give whole numbers, the index from 0 to count - 1`,
  );
}

/**
 * Checks the first token of a watch. A node that tells no level of features may know the order of writes, and still no shares: it
 * follows the whole bucket, and its token is of no use to others.
 * @throws AtollError UNIMPLEMENTED
 */
export function checkFollowed(token: Buffer, { count, index }: WatchShare): void {
  if (partitionsIn(token).every((partition) => partition % count === index)) return;
  throw new AtollError({
    code: "UNIMPLEMENTED",
    reason: "UNIMPLEMENTED",
    message:
      "the node is of an earlier version and cannot follow a share of a bucket: upgrade all nodes first",
  });
}

function partitionsIn(token: Buffer): number[] {
  try {
    return [...decodeWatch(token.subarray(0, Math.max(0, token.length - CLUSTER_MARK_BYTES))).keys()];
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    throw new AtollError({
      code: "INTERNAL",
      reason: undefined,
      message: "the node sent a token that cannot be read",
      cause,
    });
  }
}
