// Original file: proto/atoll/admin/v1/admin.proto

import type { LayoutAction as _atoll_admin_v1_LayoutAction, LayoutAction__Output as _atoll_admin_v1_LayoutAction__Output } from '../../../atoll/admin/v1/LayoutAction.js';
import type { Long } from '@grpc/proto-loader';

export interface ChangeLayoutRequest {
  'action'?: (_atoll_admin_v1_LayoutAction);
  /**
   * By node id.
   */
  'capacities'?: ({[key: string]: number});
  /**
   * Node ids.
   */
  'leaving'?: (string)[];
  /**
   * 0: as they are.
   */
  'replicasPerRegion'?: (number);
  /**
   * To apply or revert only what the layout of this version plans. 0: whatever is planned.
   */
  'version'?: (number | string | Long);
  /**
   * To apply the plan at a bounded pace: the megabits that each node may take in during a second, up to 1,000,000. 0: no more than
   * its configuration allows.
   */
  'maxMbps'?: (number);
}

export interface ChangeLayoutRequest__Output {
  'action': (_atoll_admin_v1_LayoutAction__Output);
  /**
   * By node id.
   */
  'capacities': ({[key: string]: number});
  /**
   * Node ids.
   */
  'leaving': (string)[];
  /**
   * 0: as they are.
   */
  'replicasPerRegion': (number);
  /**
   * To apply or revert only what the layout of this version plans. 0: whatever is planned.
   */
  'version': (string);
  /**
   * To apply the plan at a bounded pace: the megabits that each node may take in during a second, up to 1,000,000. 0: no more than
   * its configuration allows.
   */
  'maxMbps': (number);
}
