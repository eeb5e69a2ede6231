// Original file: proto/atoll/admin/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * One step; the last message before the stream ends well is the outcome.
 */
export interface RepairResponse {
  /**
   * Comparisons of one partition with one peer, and partitions read from the disk.
   */
  'partitionsDone'?: (number);
  'partitionsTotal'?: (number);
  /**
   * Rows of the node asked; its peers repair their own.
   */
  'rowsRepaired'?: (number | string | Long);
  /**
   * Partitions that differed from a peer's.
   */
  'partitionsDiffering'?: (number);
  /**
   * Peers that were not there, did not answer to the end, or share a partition that could not be compared.
   */
  'nodesMissed'?: (string)[];
  /**
   * Rows of the node asked that had failed their checksum, and are served again.
   */
  'rowsHealed'?: (number | string | Long);
  /**
   * Those of them that were given up, because no other replica had all their writes.
   */
  'rowsLost'?: (number | string | Long);
  /**
   * In the last message: at least so many rows of the node asked are still damaged.
   */
  'rowsWaiting'?: (number);
}

/**
 * One step; the last message before the stream ends well is the outcome.
 */
export interface RepairResponse__Output {
  /**
   * Comparisons of one partition with one peer, and partitions read from the disk.
   */
  'partitionsDone': (number);
  'partitionsTotal': (number);
  /**
   * Rows of the node asked; its peers repair their own.
   */
  'rowsRepaired': (string);
  /**
   * Partitions that differed from a peer's.
   */
  'partitionsDiffering': (number);
  /**
   * Peers that were not there, did not answer to the end, or share a partition that could not be compared.
   */
  'nodesMissed': (string)[];
  /**
   * Rows of the node asked that had failed their checksum, and are served again.
   */
  'rowsHealed': (string);
  /**
   * Those of them that were given up, because no other replica had all their writes.
   */
  'rowsLost': (string);
  /**
   * In the last message: at least so many rows of the node asked are still damaged.
   */
  'rowsWaiting': (number);
}
