// Original file: proto/atoll/admin/v1/admin.proto

import type { MoveStep as _atoll_admin_v1_MoveStep, MoveStep__Output as _atoll_admin_v1_MoveStep__Output } from '../../../atoll/admin/v1/MoveStep.js';

export interface MovingPartition {
  'partition'?: (number);
  'step'?: (_atoll_admin_v1_MoveStep);
  /**
   * The nodes that give their copy up, and those that get one, as positions in `members`, from 0. Ids would make the answer too long.
   */
  'fromMembers'?: (number)[];
  'toMembers'?: (number)[];
}

export interface MovingPartition__Output {
  'partition': (number);
  'step': (_atoll_admin_v1_MoveStep__Output);
  /**
   * The nodes that give their copy up, and those that get one, as positions in `members`, from 0. Ids would make the answer too long.
   */
  'fromMembers': (number)[];
  'toMembers': (number)[];
}
