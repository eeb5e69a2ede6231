// Original file: proto/atoll/admin/v1/admin.proto

import type { PlannedMember as _atoll_admin_v1_PlannedMember, PlannedMember__Output as _atoll_admin_v1_PlannedMember__Output } from '../../../atoll/admin/v1/PlannedMember.js';
import type { PlannedFlow as _atoll_admin_v1_PlannedFlow, PlannedFlow__Output as _atoll_admin_v1_PlannedFlow__Output } from '../../../atoll/admin/v1/PlannedFlow.js';
import type { Long } from '@grpc/proto-loader';

export interface LayoutPlan {
  'replicasPerRegion'?: (number);
  'members'?: (_atoll_admin_v1_PlannedMember)[];
  /**
   * That get other replicas.
   */
  'partitionsMoved'?: (number);
  /**
   * Why it cannot be applied. Empty if it can.
   */
  'problem'?: (string);
  /**
   * About how long the move takes, if nothing else slows it down. 0: the size of the data is not known.
   */
  'estimatedMs'?: (number | string | Long);
  /**
   * What would move from where to where, the largest flow first.
   */
  'flows'?: (_atoll_admin_v1_PlannedFlow)[];
}

export interface LayoutPlan__Output {
  'replicasPerRegion': (number);
  'members': (_atoll_admin_v1_PlannedMember__Output)[];
  /**
   * That get other replicas.
   */
  'partitionsMoved': (number);
  /**
   * Why it cannot be applied. Empty if it can.
   */
  'problem': (string);
  /**
   * About how long the move takes, if nothing else slows it down. 0: the size of the data is not known.
   */
  'estimatedMs': (string);
  /**
   * What would move from where to where, the largest flow first.
   */
  'flows': (_atoll_admin_v1_PlannedFlow__Output)[];
}
