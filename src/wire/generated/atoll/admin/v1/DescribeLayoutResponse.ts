// Original file: proto/atoll/admin/v1/admin.proto

import type { LayoutMember as _atoll_admin_v1_LayoutMember, LayoutMember__Output as _atoll_admin_v1_LayoutMember__Output } from '../../../atoll/admin/v1/LayoutMember.js';
import type { LayoutPlan as _atoll_admin_v1_LayoutPlan, LayoutPlan__Output as _atoll_admin_v1_LayoutPlan__Output } from '../../../atoll/admin/v1/LayoutPlan.js';
import type { MovingPartition as _atoll_admin_v1_MovingPartition, MovingPartition__Output as _atoll_admin_v1_MovingPartition__Output } from '../../../atoll/admin/v1/MovingPartition.js';
import type { MoveProgress as _atoll_admin_v1_MoveProgress, MoveProgress__Output as _atoll_admin_v1_MoveProgress__Output } from '../../../atoll/admin/v1/MoveProgress.js';
import type { Long } from '@grpc/proto-loader';

export interface DescribeLayoutResponse {
  'version'?: (number | string | Long);
  'partitionCount'?: (number);
  /**
   * Copies of each partition in each region, fewer where the region has fewer nodes.
   */
  'replicasPerRegion'?: (number);
  'members'?: (_atoll_admin_v1_LayoutMember)[];
  /**
   * Absent: nothing is planned.
   */
  'plan'?: (_atoll_admin_v1_LayoutPlan | null);
  'moving'?: (_atoll_admin_v1_MovingPartition)[];
  /**
   * Node ids: members without which the moves do not go on. They are away, or the disk to which they copy data is nearly full.
   */
  'waitsFor'?: (string)[];
  /**
   * While data moves: the megabits that each node may take in during a second for that. 0: no more than its configuration allows.
   */
  'maxMbps'?: (number);
  /**
   * Absent: no partition moves.
   */
  'progress'?: (_atoll_admin_v1_MoveProgress | null);
}

export interface DescribeLayoutResponse__Output {
  'version': (string);
  'partitionCount': (number);
  /**
   * Copies of each partition in each region, fewer where the region has fewer nodes.
   */
  'replicasPerRegion': (number);
  'members': (_atoll_admin_v1_LayoutMember__Output)[];
  /**
   * Absent: nothing is planned.
   */
  'plan': (_atoll_admin_v1_LayoutPlan__Output | null);
  'moving': (_atoll_admin_v1_MovingPartition__Output)[];
  /**
   * Node ids: members without which the moves do not go on. They are away, or the disk to which they copy data is nearly full.
   */
  'waitsFor': (string)[];
  /**
   * While data moves: the megabits that each node may take in during a second for that. 0: no more than its configuration allows.
   */
  'maxMbps': (number);
  /**
   * Absent: no partition moves.
   */
  'progress': (_atoll_admin_v1_MoveProgress__Output | null);
}
