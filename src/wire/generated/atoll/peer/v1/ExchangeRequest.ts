// Original file: proto/atoll/peer/v1/peer.proto

import type { Hello as _atoll_peer_v1_Hello, Hello__Output as _atoll_peer_v1_Hello__Output } from '../../../atoll/peer/v1/Hello.js';
import type { Long } from '@grpc/proto-loader';

export interface ExchangeRequest {
  'hello'?: (_atoll_peer_v1_Hello | null);
  /**
   * Which link the stream is half of. The node with the lower number chooses it, at random, for each of its dials; the
   * other one dials back with what it accepted last, or with 0 when it has accepted nothing. Such a stream becomes no
   * link, but its Hello is judged, so a node that is refused is always told.
   */
  'link'?: (number | string | Long);
  /**
   * The member number of the node that is meant. Another one, to which a wrong address leads, ends the stream with
   * NOT_FOUND. Otherwise it would give up a link that it has with the dialling node. Earlier builds say 0, and are taken
   * to mean whoever answers.
   */
  'to'?: (number);
  /**
   * The dialling node understands deflated_frame. Earlier builds do not say so, and are sent none.
   */
  'takesDeflatedFrames'?: (boolean);
}

export interface ExchangeRequest__Output {
  'hello': (_atoll_peer_v1_Hello__Output | null);
  /**
   * Which link the stream is half of. The node with the lower number chooses it, at random, for each of its dials; the
   * other one dials back with what it accepted last, or with 0 when it has accepted nothing. Such a stream becomes no
   * link, but its Hello is judged, so a node that is refused is always told.
   */
  'link': (string);
  /**
   * The member number of the node that is meant. Another one, to which a wrong address leads, ends the stream with
   * NOT_FOUND. Otherwise it would give up a link that it has with the dialling node. Earlier builds say 0, and are taken
   * to mean whoever answers.
   */
  'to': (number);
  /**
   * The dialling node understands deflated_frame. Earlier builds do not say so, and are sent none.
   */
  'takesDeflatedFrames': (boolean);
}
