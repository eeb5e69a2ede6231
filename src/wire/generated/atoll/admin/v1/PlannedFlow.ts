// Original file: proto/atoll/admin/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

/**
 * The partitions in which one node takes the place of another one of its region. It may fetch their data from any replica.
 */
export interface PlannedFlow {
  /**
   * The node that gives its copies up. Empty: the region gets more copies.
   */
  'from'?: (string);
  /**
   * The node that gets copies. Empty: the region keeps fewer.
   */
  'to'?: (string);
  'partitions'?: (number);
  /**
   * About how much data they have. 0: it is not known.
   */
  'bytes'?: (number | string | Long);
}

/**
 * The partitions in which one node takes the place of another one of its region. It may fetch their data from any replica.
 */
export interface PlannedFlow__Output {
  /**
   * The node that gives its copies up. Empty: the region gets more copies.
   */
  'from': (string);
  /**
   * The node that gets copies. Empty: the region keeps fewer.
   */
  'to': (string);
  'partitions': (number);
  /**
   * About how much data they have. 0: it is not known.
   */
  'bytes': (string);
}
