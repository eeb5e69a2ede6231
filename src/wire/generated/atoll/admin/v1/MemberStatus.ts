// Original file: proto/atoll/admin/v1/admin.proto

import type { NodeState as _atoll_admin_v1_NodeState, NodeState__Output as _atoll_admin_v1_NodeState__Output } from '../../../atoll/admin/v1/NodeState.js';
import type { Long } from '@grpc/proto-loader';

/**
 * What a member tells of itself. Only the first fields are set if it cannot be reached, or is of an earlier version.
 */
export interface MemberStatus {
  'nodeId'?: (string);
  'region'?: (string);
  'isAlive'?: (boolean);
  'version'?: (string);
  'state'?: (_atoll_admin_v1_NodeState);
  'partitionsHeld'?: (number);
  'partitionsCatchingUp'?: (number);
  'diskTotalBytes'?: (number | string | Long);
  'diskFreeBytes'?: (number | string | Long);
  /**
   * Of its store.
   */
  'dataBytes'?: (number | string | Long);
  /**
   * Writes that it keeps for peers that are away, and for how long the first of these peers has been away.
   */
  'hintsPending'?: (number | string | Long);
  'oldestHintMs'?: (number | string | Long);
  /**
   * For how long deletes have waited for a member that has not seen them.
   */
  'deletesBlockedMs'?: (number | string | Long);
  /**
   * Since it last compared its data with another replica. 0: it has not yet.
   */
  'auditAgeMs'?: (number | string | Long);
  /**
   * Its clock minus the median of those of its peers.
   */
  'clockOffsetMs'?: (number | string);
  /**
   * In milliseconds since 1970. 0: it has no certificate.
   */
  'certificateExpiresAtMs'?: (number | string | Long);
  /**
   * Reads and writes that clients asked it for in the last ten seconds, and how long they took.
   */
  'operationsPerSecond'?: (number | string | Long);
  'p50Ms'?: (number | string);
  'p99Ms'?: (number | string);
  /**
   * The mean time that its disk took for a batch of writes in the last ten seconds. 0: it wrote none.
   */
  'commitMs'?: (number | string);
}

/**
 * What a member tells of itself. Only the first fields are set if it cannot be reached, or is of an earlier version.
 */
export interface MemberStatus__Output {
  'nodeId': (string);
  'region': (string);
  'isAlive': (boolean);
  'version': (string);
  'state': (_atoll_admin_v1_NodeState__Output);
  'partitionsHeld': (number);
  'partitionsCatchingUp': (number);
  'diskTotalBytes': (string);
  'diskFreeBytes': (string);
  /**
   * Of its store.
   */
  'dataBytes': (string);
  /**
   * Writes that it keeps for peers that are away, and for how long the first of these peers has been away.
   */
  'hintsPending': (string);
  'oldestHintMs': (string);
  /**
   * For how long deletes have waited for a member that has not seen them.
   */
  'deletesBlockedMs': (string);
  /**
   * Since it last compared its data with another replica. 0: it has not yet.
   */
  'auditAgeMs': (string);
  /**
   * Its clock minus the median of those of its peers.
   */
  'clockOffsetMs': (number);
  /**
   * In milliseconds since 1970. 0: it has no certificate.
   */
  'certificateExpiresAtMs': (string);
  /**
   * Reads and writes that clients asked it for in the last ten seconds, and how long they took.
   */
  'operationsPerSecond': (string);
  'p50Ms': (number);
  'p99Ms': (number);
  /**
   * The mean time that its disk took for a batch of writes in the last ten seconds. 0: it wrote none.
   */
  'commitMs': (number);
}
