// Original file: proto/atoll/admin/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * How far the present change is, by the layouts that the node has seen since its process started. What an abort leaves to hand over
 * counts as a change of its own.
 */
export interface MoveProgress {
  /**
   * All that the change moves, and those of them that have moved. Absent: the node has not seen the change begin.
   */
  'partitions'?: (number);
  'partitionsDone'?: (number);
  /**
   * In about the last two minutes. A partition counts in part for each step. 0: the move stands still. Absent: not measured yet.
   */
  'partitionsPerSecond'?: (number | string);
  /**
   * About how long the move still takes. Absent: there is no rate above 0, or the move waits for a member.
   */
  'leftMs'?: (number | string | Long);
  /**
   * Since the node last saw a partition end a step, or first saw the change.
   */
  'sinceStepMs'?: (number | string | Long);
  '_partitions'?: "partitions";
  '_partitionsDone'?: "partitionsDone";
  '_partitionsPerSecond'?: "partitionsPerSecond";
  '_leftMs'?: "leftMs";
}

/**
 * How far the present change is, by the layouts that the node has seen since its process started. What an abort leaves to hand over
 * counts as a change of its own.
 */
export interface MoveProgress__Output {
  /**
   * All that the change moves, and those of them that have moved. Absent: the node has not seen the change begin.
   */
  'partitions'?: (number);
  'partitionsDone'?: (number);
  /**
   * In about the last two minutes. A partition counts in part for each step. 0: the move stands still. Absent: not measured yet.
   */
  'partitionsPerSecond'?: (number);
  /**
   * About how long the move still takes. Absent: there is no rate above 0, or the move waits for a member.
   */
  'leftMs'?: (string);
  /**
   * Since the node last saw a partition end a step, or first saw the change.
   */
  'sinceStepMs': (string);
  '_partitions'?: "partitions";
  '_partitionsDone'?: "partitionsDone";
  '_partitionsPerSecond'?: "partitionsPerSecond";
  '_leftMs'?: "leftMs";
}
