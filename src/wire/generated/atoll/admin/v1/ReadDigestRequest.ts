// Original file: proto/atoll/admin/v1/admin.proto


export interface ReadDigestRequest {
  /**
   * Leave out the single partitions.
   */
  'isSummaryOnly'?: (boolean);
}

export interface ReadDigestRequest__Output {
  /**
   * Leave out the single partitions.
   */
  'isSummaryOnly': (boolean);
}
