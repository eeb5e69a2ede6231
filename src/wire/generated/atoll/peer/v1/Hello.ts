// Original file: proto/atoll/peer/v1/peer.proto

import type { Long } from '@grpc/proto-loader';

/**
 * Who speaks. A peer refuses the stream with FAILED_PRECONDITION when anything does not fit, and says what.
 */
export interface Hello {
  'clusterId'?: (string);
  'nodeId'?: (string);
  /**
   * The member number in the layout.
   */
  'number'?: (number);
  /**
   * The incarnation of this start of the node, from 1.
   */
  'incarnation'?: (number | string | Long);
  /**
   * Random for each start: two processes with one node id have different ones.
   */
  'instance'?: (number | string | Long);
  /**
   * The version of the frame format.
   */
  'protocolVersion'?: (number);
  /**
   * What the node can do beyond the first build of this protocol version: each level includes those below it. A node asks
   * of a peer only what both can do, so that neighbouring builds serve together during an upgrade. docs/wire.md lists them.
   */
  'features'?: (number);
  /**
   * The layout of the sender, as JSON in raw DEFLATE, once after the peer has refused it as no member. While the peer was away,
   * everybody whom it knows may have been replaced. Empty otherwise.
   */
  'layout'?: (Buffer | Uint8Array | string);
  /**
   * The earliest incarnation of each member that the sender has heard of, as its store has the record (src/node/folder/origins.ts). By it, a
   * node with an empty folder learns that the cluster existed before. Empty from earlier versions.
   */
  'origins'?: (Buffer | Uint8Array | string);
}

/**
 * Who speaks. A peer refuses the stream with FAILED_PRECONDITION when anything does not fit, and says what.
 */
export interface Hello__Output {
  'clusterId': (string);
  'nodeId': (string);
  /**
   * The member number in the layout.
   */
  'number': (number);
  /**
   * The incarnation of this start of the node, from 1.
   */
  'incarnation': (string);
  /**
   * Random for each start: two processes with one node id have different ones.
   */
  'instance': (string);
  /**
   * The version of the frame format.
   */
  'protocolVersion': (number);
  /**
   * What the node can do beyond the first build of this protocol version: each level includes those below it. A node asks
   * of a peer only what both can do, so that neighbouring builds serve together during an upgrade. docs/wire.md lists them.
   */
  'features': (number);
  /**
   * The layout of the sender, as JSON in raw DEFLATE, once after the peer has refused it as no member. While the peer was away,
   * everybody whom it knows may have been replaced. Empty otherwise.
   */
  'layout': (Buffer);
  /**
   * The earliest incarnation of each member that the sender has heard of, as its store has the record (src/node/folder/origins.ts). By it, a
   * node with an empty folder learns that the cluster existed before. Empty from earlier versions.
   */
  'origins': (Buffer);
}
