// Original file: proto/atoll/admin/v1/admin.proto

import type { Bucket as _atoll_admin_v1_Bucket, Bucket__Output as _atoll_admin_v1_Bucket__Output } from '../../../atoll/admin/v1/Bucket.js';

export interface ListBucketsResponse {
  'buckets'?: (_atoll_admin_v1_Bucket)[];
  /**
   * Partitions of which no replica has answered, or all if the list ends at 10,000 buckets. Buckets may be missing unless this is 0.
   */
  'partitionsUnsearched'?: (number);
}

export interface ListBucketsResponse__Output {
  'buckets': (_atoll_admin_v1_Bucket__Output)[];
  /**
   * Partitions of which no replica has answered, or all if the list ends at 10,000 buckets. Buckets may be missing unless this is 0.
   */
  'partitionsUnsearched': (number);
}
