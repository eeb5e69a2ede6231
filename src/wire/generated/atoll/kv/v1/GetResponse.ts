// Original file: proto/atoll/kv/v1/kv.proto

import type { ReplyHeader as _atoll_kv_v1_ReplyHeader, ReplyHeader__Output as _atoll_kv_v1_ReplyHeader__Output } from '../../../atoll/kv/v1/ReplyHeader.js';
import type { Value as _atoll_kv_v1_Value, Value__Output as _atoll_kv_v1_Value__Output } from '../../../atoll/kv/v1/Value.js';
import type { Element as _atoll_kv_v1_Element, Element__Output as _atoll_kv_v1_Element__Output } from '../../../atoll/kv/v1/Element.js';
import type { Long } from '@grpc/proto-loader';

export interface GetResponse {
  'header'?: (_atoll_kv_v1_ReplyHeader | null);
  /**
   * Of a page or a count: whether this reply has any elements. More may follow if there is a next_page_token.
   */
  'found'?: (boolean);
  /**
   * A register: the value. A multi: every sibling.
   */
  'values'?: (_atoll_kv_v1_Value)[];
  /**
   * Of a register or a multi, also of one that is not found: the opaque causal context of what was read. Hand it to the put
   * or delete that replaces it.
   */
  'context'?: (Buffer | Uint8Array | string);
  /**
   * The highest stamp among `values`. It is 0 without them, as for a counter, a flag, a member or a page.
   */
  'hlc'?: (number | string | Long);
  'counter'?: (number | string | Long);
  /**
   * A flag, or whether `member` is one.
   */
  'flag'?: (boolean);
  /**
   * A page of members or leaves, in order.
   */
  'elements'?: (_atoll_kv_v1_Element)[];
  /**
   * With is_count_only, of what this reply has counted.
   */
  'cardinality'?: (number | string | Long);
  'nextPageToken'?: (Buffer | Uint8Array | string);
  /**
   * Of a counter, a flag or a member: when all of it expires, in milliseconds since 1970; 0: never.
   */
  'expiresAtMs'?: (number | string | Long);
}

export interface GetResponse__Output {
  'header': (_atoll_kv_v1_ReplyHeader__Output | null);
  /**
   * Of a page or a count: whether this reply has any elements. More may follow if there is a next_page_token.
   */
  'found': (boolean);
  /**
   * A register: the value. A multi: every sibling.
   */
  'values': (_atoll_kv_v1_Value__Output)[];
  /**
   * Of a register or a multi, also of one that is not found: the opaque causal context of what was read. Hand it to the put
   * or delete that replaces it.
   */
  'context': (Buffer);
  /**
   * The highest stamp among `values`. It is 0 without them, as for a counter, a flag, a member or a page.
   */
  'hlc': (string);
  'counter': (string);
  /**
   * A flag, or whether `member` is one.
   */
  'flag': (boolean);
  /**
   * A page of members or leaves, in order.
   */
  'elements': (_atoll_kv_v1_Element__Output)[];
  /**
   * With is_count_only, of what this reply has counted.
   */
  'cardinality': (string);
  'nextPageToken': (Buffer);
  /**
   * Of a counter, a flag or a member: when all of it expires, in milliseconds since 1970; 0: never.
   */
  'expiresAtMs': (string);
}
