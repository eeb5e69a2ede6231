// Original file: proto/atoll/admin/v1/admin.proto


export interface AlterBucketRequest {
  'bucket'?: (string);
  /**
   * ttl: milliseconds or "never". order, conflict_log: "true" or "false". level: a consistency level without its prefix, such as "QUORUM".
   * siblings: a number. An empty text puts a setting back to what the configuration says.
   */
  'settings'?: ({[key: string]: string});
}

export interface AlterBucketRequest__Output {
  'bucket': (string);
  /**
   * ttl: milliseconds or "never". order, conflict_log: "true" or "false". level: a consistency level without its prefix, such as "QUORUM".
   * siblings: a number. An empty text puts a setting back to what the configuration says.
   */
  'settings': ({[key: string]: string});
}
