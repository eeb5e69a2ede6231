// Original file: proto/atoll/admin/v1/admin.proto

export const RiskKind = {
  RISK_KIND_UNSPECIFIED: 'RISK_KIND_UNSPECIFIED',
  /**
   * Some keys cannot be read anywhere.
   */
  RISK_KIND_NO_COPY: 'RISK_KIND_NO_COPY',
  /**
   * Some keys cannot be written at LOCAL_QUORUM in a region.
   */
  RISK_KIND_NO_QUORUM: 'RISK_KIND_NO_QUORUM',
  /**
   * Of some keys one copy is left: if that is lost, so are they.
   */
  RISK_KIND_ONE_COPY: 'RISK_KIND_ONE_COPY',
  /**
   * The loss of one more node stops writes at LOCAL_QUORUM in a region.
   */
  RISK_KIND_NO_SPARE: 'RISK_KIND_NO_SPARE',
  /**
   * A disk is nearly full.
   */
  RISK_KIND_DISK: 'RISK_KIND_DISK',
  /**
   * A certificate has expired or will soon, or members would refuse it.
   */
  RISK_KIND_CERTIFICATE: 'RISK_KIND_CERTIFICATE',
  /**
   * A clock is wrong by more than half of what is allowed.
   */
  RISK_KIND_CLOCK: 'RISK_KIND_CLOCK',
  /**
   * Writes of a region arrive late in another one, or not at all. With a node: it fetches a backlog, or has not caught up since a member was removed.
   */
  RISK_KIND_LAG: 'RISK_KIND_LAG',
  /**
   * Deletes are kept for a long time, because a member that is away has not seen them.
   */
  RISK_KIND_DELETES: 'RISK_KIND_DELETES',
  /**
   * A node serves clients that have not signed in or have no certificate, while other nodes refuse them.
   */
  RISK_KIND_OPEN_NODE: 'RISK_KIND_OPEN_NODE',
  /**
   * Two members that are alive do not hear each other.
   */
  RISK_KIND_NO_LINK: 'RISK_KIND_NO_LINK',
  /**
   * A change of the layout waits for a member that is away.
   */
  RISK_KIND_MOVE_STALLED: 'RISK_KIND_MOVE_STALLED',
  /**
   * A node refuses tokens that other nodes of its region accept.
   */
  RISK_KIND_SIGN_IN: 'RISK_KIND_SIGN_IN',
  /**
   * A region holds a part of the partitions only, and no change is under way.
   */
  RISK_KIND_PARTIAL_REGION: 'RISK_KIND_PARTIAL_REGION',
  /**
   * Since its start, a node has found damage in data of which there was no other copy.
   */
  RISK_KIND_DATA_LOST: 'RISK_KIND_DATA_LOST',
  /**
   * A member that counts as alive has not told in time how it is.
   */
  RISK_KIND_NO_REPORT: 'RISK_KIND_NO_REPORT',
  /**
   * Damaged rows of a node have waited for longer than a repair takes.
   */
  RISK_KIND_ROWS_DAMAGED: 'RISK_KIND_ROWS_DAMAGED',
  /**
   * A member runs an earlier version than the cluster needs, as after it has missed the end of an upgrade.
   */
  RISK_KIND_OUTDATED_NODE: 'RISK_KIND_OUTDATED_NODE',
} as const;

export type RiskKind =
  | 'RISK_KIND_UNSPECIFIED'
  | 0
  /**
   * Some keys cannot be read anywhere.
   */
  | 'RISK_KIND_NO_COPY'
  | 1
  /**
   * Some keys cannot be written at LOCAL_QUORUM in a region.
   */
  | 'RISK_KIND_NO_QUORUM'
  | 2
  /**
   * Of some keys one copy is left: if that is lost, so are they.
   */
  | 'RISK_KIND_ONE_COPY'
  | 3
  /**
   * The loss of one more node stops writes at LOCAL_QUORUM in a region.
   */
  | 'RISK_KIND_NO_SPARE'
  | 4
  /**
   * A disk is nearly full.
   */
  | 'RISK_KIND_DISK'
  | 5
  /**
   * A certificate has expired or will soon, or members would refuse it.
   */
  | 'RISK_KIND_CERTIFICATE'
  | 6
  /**
   * A clock is wrong by more than half of what is allowed.
   */
  | 'RISK_KIND_CLOCK'
  | 7
  /**
   * Writes of a region arrive late in another one, or not at all. With a node: it fetches a backlog, or has not caught up since a member was removed.
   */
  | 'RISK_KIND_LAG'
  | 8
  /**
   * Deletes are kept for a long time, because a member that is away has not seen them.
   */
  | 'RISK_KIND_DELETES'
  | 9
  /**
   * A node serves clients that have not signed in or have no certificate, while other nodes refuse them.
   */
  | 'RISK_KIND_OPEN_NODE'
  | 10
  /**
   * Two members that are alive do not hear each other.
   */
  | 'RISK_KIND_NO_LINK'
  | 11
  /**
   * A change of the layout waits for a member that is away.
   */
  | 'RISK_KIND_MOVE_STALLED'
  | 12
  /**
   * A node refuses tokens that other nodes of its region accept.
   */
  | 'RISK_KIND_SIGN_IN'
  | 13
  /**
   * A region holds a part of the partitions only, and no change is under way.
   */
  | 'RISK_KIND_PARTIAL_REGION'
  | 14
  /**
   * Since its start, a node has found damage in data of which there was no other copy.
   */
  | 'RISK_KIND_DATA_LOST'
  | 15
  /**
   * A member that counts as alive has not told in time how it is.
   */
  | 'RISK_KIND_NO_REPORT'
  | 16
  /**
   * Damaged rows of a node have waited for longer than a repair takes.
   */
  | 'RISK_KIND_ROWS_DAMAGED'
  | 17
  /**
   * A member runs an earlier version than the cluster needs, as after it has missed the end of an upgrade.
   */
  | 'RISK_KIND_OUTDATED_NODE'
  | 18

export type RiskKind__Output = typeof RiskKind[keyof typeof RiskKind]
