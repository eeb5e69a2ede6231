// Original file: proto/atoll/admin/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface PlannedMember {
  'nodeId'?: (string);
  'capacity'?: (number);
  'isLeaving'?: (boolean);
  'partitions'?: (number);
  /**
   * Partitions that it gets, and about how much data that is.
   */
  'partitionsReceived'?: (number);
  'bytesReceived'?: (number | string | Long);
  /**
   * About how much room its disk lacks for that. 0: the data fits, or the node has not told of its disk.
   */
  'bytesLacking'?: (number | string | Long);
}

export interface PlannedMember__Output {
  'nodeId': (string);
  'capacity': (number);
  'isLeaving': (boolean);
  'partitions': (number);
  /**
   * Partitions that it gets, and about how much data that is.
   */
  'partitionsReceived': (number);
  'bytesReceived': (string);
  /**
   * About how much room its disk lacks for that. 0: the data fits, or the node has not told of its disk.
   */
  'bytesLacking': (string);
}
