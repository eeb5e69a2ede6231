// Original file: proto/atoll/admin/v1/admin.proto

import type { PartitionRow as _atoll_admin_v1_PartitionRow, PartitionRow__Output as _atoll_admin_v1_PartitionRow__Output } from '../../../atoll/admin/v1/PartitionRow.js';
import type { Long } from '@grpc/proto-loader';

/**
 * The first message has the position and no rows.
 */
export interface ReadPartitionResponse {
  /**
   * What the read covers. Opaque: for `since` of a later read, of any node of the cluster.
   */
  'position'?: (Buffer | Uint8Array | string);
  /**
   * All rows are sent, although `since` was given: no log reaches back to it, or the replica is behind it.
   */
  'isComplete'?: (boolean);
  /**
   * The moment, in milliseconds since 1970.
   */
  'takenAtMs'?: (number | string | Long);
  'rows'?: (_atoll_admin_v1_PartitionRow)[];
  /**
   * Of the last message: how many rows were sent. A stream that ends without it was cut off.
   */
  'isLast'?: (boolean);
  'rowsTotal'?: (number | string | Long);
  /**
   * Of the first message: no quorum of the replicas in these regions answered, so the read may lack writes which were acknowledged there.
   * A node of an earlier version names none.
   */
  'unheardRegions'?: (string)[];
  /**
   * Of the first message: whether the replica has all writes that `since` covers. It is missing without `since`, if the replica no
   * longer knows, and from a node of an earlier version.
   */
  'holdsSince'?: (boolean);
  '_holdsSince'?: "holdsSince";
}

/**
 * The first message has the position and no rows.
 */
export interface ReadPartitionResponse__Output {
  /**
   * What the read covers. Opaque: for `since` of a later read, of any node of the cluster.
   */
  'position': (Buffer);
  /**
   * All rows are sent, although `since` was given: no log reaches back to it, or the replica is behind it.
   */
  'isComplete': (boolean);
  /**
   * The moment, in milliseconds since 1970.
   */
  'takenAtMs': (string);
  'rows': (_atoll_admin_v1_PartitionRow__Output)[];
  /**
   * Of the last message: how many rows were sent. A stream that ends without it was cut off.
   */
  'isLast': (boolean);
  'rowsTotal': (string);
  /**
   * Of the first message: no quorum of the replicas in these regions answered, so the read may lack writes which were acknowledged there.
   * A node of an earlier version names none.
   */
  'unheardRegions': (string)[];
  /**
   * Of the first message: whether the replica has all writes that `since` covers. It is missing without `since`, if the replica no
   * longer knows, and from a node of an earlier version.
   */
  'holdsSince'?: (boolean);
  '_holdsSince'?: "holdsSince";
}
