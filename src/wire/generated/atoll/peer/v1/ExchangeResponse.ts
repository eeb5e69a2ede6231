// Original file: proto/atoll/peer/v1/peer.proto

import type { Hello as _atoll_peer_v1_Hello, Hello__Output as _atoll_peer_v1_Hello__Output } from '../../../atoll/peer/v1/Hello.js';

export interface ExchangeResponse {
  'hello'?: (_atoll_peer_v1_Hello | null);
  /**
   * docs/wire.md lays out its bytes.
   */
  'frame'?: (Buffer | Uint8Array | string);
  /**
   * A frame in raw DEFLATE, without reference to any other. The limit on the length of frames holds for the inflated one.
   */
  'deflatedFrame'?: (Buffer | Uint8Array | string);
  'body'?: "hello"|"frame"|"deflatedFrame";
}

export interface ExchangeResponse__Output {
  'hello'?: (_atoll_peer_v1_Hello__Output | null);
  /**
   * docs/wire.md lays out its bytes.
   */
  'frame'?: (Buffer);
  /**
   * A frame in raw DEFLATE, without reference to any other. The limit on the length of frames holds for the inflated one.
   */
  'deflatedFrame'?: (Buffer);
  'body'?: "hello"|"frame"|"deflatedFrame";
}
