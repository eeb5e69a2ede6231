// Original file: proto/atoll/peer/v1/peer.proto


export interface JoinResponse {
  'nodeId'?: (string);
  /**
   * The layout with the new member, as nodes send it to each other: JSON.
   */
  'layout'?: (Buffer | Uint8Array | string);
  /**
   * The layout is that of the answering member, and no majority has voted. It has the node at the addresses that were asked
   * for, but a later one may have others. The node may start, and asks again at its next start.
   */
  'isUnconfirmed'?: (boolean);
}

export interface JoinResponse__Output {
  'nodeId': (string);
  /**
   * The layout with the new member, as nodes send it to each other: JSON.
   */
  'layout': (Buffer);
  /**
   * The layout is that of the answering member, and no majority has voted. It has the node at the addresses that were asked
   * for, but a later one may have others. The node may start, and asks again at its next start.
   */
  'isUnconfirmed': (boolean);
}
