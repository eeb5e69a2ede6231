// Original file: proto/atoll/peer/v1/peer.proto

import type { Long } from '@grpc/proto-loader';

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
  /**
   * The version of the layout in the node's store. A member with an earlier one makes no layout out of that, and answers
   * that it lags. 0: the node has no layout, or is of an earlier build.
   */
  'storedVersion'?: (number | string | Long);
  /**
   * That layout, compressed as in a Hello. Only a member that has answered that it lags is sent it, because earlier builds
   * may take no request of that length.
   */
  'storedLayout'?: (Buffer | Uint8Array | string);
  /**
   * As in a Hello, and only with stored_layout. A member takes no layout without it.
   */
  'origins'?: (Buffer | Uint8Array | string);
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
  /**
   * The version of the layout in the node's store. A member with an earlier one makes no layout out of that, and answers
   * that it lags. 0: the node has no layout, or is of an earlier build.
   */
  'storedVersion': (string);
  /**
   * That layout, compressed as in a Hello. Only a member that has answered that it lags is sent it, because earlier builds
   * may take no request of that length.
   */
  'storedLayout': (Buffer);
  /**
   * As in a Hello, and only with stored_layout. A member takes no layout without it.
   */
  'origins': (Buffer);
}
