// Original file: proto/atoll/admin/v1/admin.proto

import type { GetDigestResponse as _atoll_admin_v1_GetDigestResponse, GetDigestResponse__Output as _atoll_admin_v1_GetDigestResponse__Output } from '../../../atoll/admin/v1/GetDigestResponse.js';
import type { Long } from '@grpc/proto-loader';

/**
 * The node sends its progress a few times a second, and then the digest.
 */
export interface ReadDigestResponse {
  /**
   * All three are 0 while the node still makes a digest for an earlier call.
   */
  'partitionsDone'?: (number);
  'partitionsTotal'?: (number);
  'rowsRead'?: (number | string | Long);
  /**
   * Only the last message has it, and nothing else.
   */
  'digest'?: (_atoll_admin_v1_GetDigestResponse | null);
}

/**
 * The node sends its progress a few times a second, and then the digest.
 */
export interface ReadDigestResponse__Output {
  /**
   * All three are 0 while the node still makes a digest for an earlier call.
   */
  'partitionsDone': (number);
  'partitionsTotal': (number);
  'rowsRead': (string);
  /**
   * Only the last message has it, and nothing else.
   */
  'digest': (_atoll_admin_v1_GetDigestResponse__Output | null);
}
