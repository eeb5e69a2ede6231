// Original file: proto/atoll/peer/v1/peer.proto


export interface JoinRequest {
  /**
   * A node of another cluster refuses. Empty: any cluster.
   */
  'clusterId'?: (string);
  /**
   * The member number of a node that has joined before, and tells its present addresses. 0: it is new.
   */
  'number'?: (number);
  /**
   * Empty: the cluster chooses one.
   */
  'nodeId'?: (string);
  'region'?: (string);
  'zone'?: (string);
  'host'?: (string);
  /**
   * host:port, where the others and the clients reach the node.
   */
  'clientAddress'?: (string);
  'peerAddress'?: (string);
  'adminAddress'?: (string);
  /**
   * The folder of the node has a store, so it cannot start as a new member.
   */
  'hasStore'?: (boolean);
  /**
   * The node serves clients that have not signed in. A member that refuses these does not take it in.
   */
  'isOpen'?: (boolean);
  /**
   * The node knows the features up to this level. A cluster that is finalized for a higher one does not take it in.
   * Earlier builds say 0, and are taken in, because their level is unknown.
   */
  'featureLevel'?: (number);
}

export interface JoinRequest__Output {
  /**
   * A node of another cluster refuses. Empty: any cluster.
   */
  'clusterId': (string);
  /**
   * The member number of a node that has joined before, and tells its present addresses. 0: it is new.
   */
  'number': (number);
  /**
   * Empty: the cluster chooses one.
   */
  'nodeId': (string);
  'region': (string);
  'zone': (string);
  'host': (string);
  /**
   * host:port, where the others and the clients reach the node.
   */
  'clientAddress': (string);
  'peerAddress': (string);
  'adminAddress': (string);
  /**
   * The folder of the node has a store, so it cannot start as a new member.
   */
  'hasStore': (boolean);
  /**
   * The node serves clients that have not signed in. A member that refuses these does not take it in.
   */
  'isOpen': (boolean);
  /**
   * The node knows the features up to this level. A cluster that is finalized for a higher one does not take it in.
   * Earlier builds say 0, and are taken in, because their level is unknown.
   */
  'featureLevel': (number);
}
