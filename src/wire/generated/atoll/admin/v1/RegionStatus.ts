// Original file: proto/atoll/admin/v1/admin.proto

import type { RegionDelay as _atoll_admin_v1_RegionDelay, RegionDelay__Output as _atoll_admin_v1_RegionDelay__Output } from '../../../atoll/admin/v1/RegionDelay.js';

export interface RegionStatus {
  'region'?: (string);
  'nodes'?: (number);
  'nodesAlive'?: (number);
  /**
   * Partitions with a copy in the region.
   */
  'partitions'?: (number);
  /**
   * Of them, those with fewer copies alive than there should be, and those with too few for LOCAL_QUORUM.
   */
  'partitionsShort'?: (number);
  'partitionsWithoutQuorum'?: (number);
  /**
   * How late writes arrived in the region in the last minute, at most, by the region that they were written in.
   */
  'delays'?: (_atoll_admin_v1_RegionDelay)[];
  /**
   * The fewest copies that the layout gives one of those partitions in the region. 0 from a node of an earlier version.
   */
  'copies'?: (number);
  /**
   * Hosts that keep so many copies of a partition that their loss stops writes at LOCAL_QUORUM in the region.
   */
  'essentialHosts'?: (string)[];
}

export interface RegionStatus__Output {
  'region': (string);
  'nodes': (number);
  'nodesAlive': (number);
  /**
   * Partitions with a copy in the region.
   */
  'partitions': (number);
  /**
   * Of them, those with fewer copies alive than there should be, and those with too few for LOCAL_QUORUM.
   */
  'partitionsShort': (number);
  'partitionsWithoutQuorum': (number);
  /**
   * How late writes arrived in the region in the last minute, at most, by the region that they were written in.
   */
  'delays': (_atoll_admin_v1_RegionDelay__Output)[];
  /**
   * The fewest copies that the layout gives one of those partitions in the region. 0 from a node of an earlier version.
   */
  'copies': (number);
  /**
   * Hosts that keep so many copies of a partition that their loss stops writes at LOCAL_QUORUM in the region.
   */
  'essentialHosts': (string)[];
}
