// Original file: proto/atoll/admin/v1/admin.proto

export const NodeState = {
  NODE_STATE_UNSPECIFIED: 'NODE_STATE_UNSPECIFIED',
  /**
   * Waits for its peers before it may coordinate writes.
   */
  NODE_STATE_JOINING: 'NODE_STATE_JOINING',
  /**
   * Serves.
   */
  NODE_STATE_READY: 'NODE_STATE_READY',
  /**
   * Takes requests, but lacks data that it once had, or writes from the time of its absence. Some quorums cannot count on it.
   */
  NODE_STATE_CATCHING_UP: 'NODE_STATE_CATCHING_UP',
  /**
   * Shuts down, or is about to leave the cluster.
   */
  NODE_STATE_DRAINING: 'NODE_STATE_DRAINING',
  /**
   * Reopens its store after a disk error.
   */
  NODE_STATE_RECOVERING: 'NODE_STATE_RECOVERING',
} as const;

export type NodeState =
  | 'NODE_STATE_UNSPECIFIED'
  | 0
  /**
   * Waits for its peers before it may coordinate writes.
   */
  | 'NODE_STATE_JOINING'
  | 1
  /**
   * Serves.
   */
  | 'NODE_STATE_READY'
  | 2
  /**
   * Takes requests, but lacks data that it once had, or writes from the time of its absence. Some quorums cannot count on it.
   */
  | 'NODE_STATE_CATCHING_UP'
  | 3
  /**
   * Shuts down, or is about to leave the cluster.
   */
  | 'NODE_STATE_DRAINING'
  | 4
  /**
   * Reopens its store after a disk error.
   */
  | 'NODE_STATE_RECOVERING'
  | 5

export type NodeState__Output = typeof NodeState[keyof typeof NodeState]
