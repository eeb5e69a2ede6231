// Original file: proto/atoll/kv/v1/kv.proto

/**
 * What decides between two writes of a register that did not see each other.
 */
export const WriteOrder = {
  /**
   * As the bucket says; without a word there, ACKNOWLEDGED where the level needs the replicas of one region only.
   */
  WRITE_ORDER_UNSPECIFIED: 'WRITE_ORDER_UNSPECIFIED',
  /**
   * The write wins over all that was acknowledged at an overlapping level before it began. The coordinator asks the
   * replicas of the level for their clocks first, which takes a round trip. An add reads its counter instead, so that
   * it brings back no total that was cleared or has expired. An add with an end reads its members or its flag, so that
   * it replaces a later end; it does so only if the request or the bucket names this order.
   */
  WRITE_ORDER_ACKNOWLEDGED: 'WRITE_ORDER_ACKNOWLEDGED',
  /**
   * The stamps of the coordinators alone: a write may lose to an earlier one if its coordinator's clock is late.
   */
  WRITE_ORDER_STAMPS: 'WRITE_ORDER_STAMPS',
} as const;

/**
 * What decides between two writes of a register that did not see each other.
 */
export type WriteOrder =
  /**
   * As the bucket says; without a word there, ACKNOWLEDGED where the level needs the replicas of one region only.
   */
  | 'WRITE_ORDER_UNSPECIFIED'
  | 0
  /**
   * The write wins over all that was acknowledged at an overlapping level before it began. The coordinator asks the
   * replicas of the level for their clocks first, which takes a round trip. An add reads its counter instead, so that
   * it brings back no total that was cleared or has expired. An add with an end reads its members or its flag, so that
   * it replaces a later end; it does so only if the request or the bucket names this order.
   */
  | 'WRITE_ORDER_ACKNOWLEDGED'
  | 1
  /**
   * The stamps of the coordinators alone: a write may lose to an earlier one if its coordinator's clock is late.
   */
  | 'WRITE_ORDER_STAMPS'
  | 2

/**
 * What decides between two writes of a register that did not see each other.
 */
export type WriteOrder__Output = typeof WriteOrder[keyof typeof WriteOrder]
