// Original file: proto/atoll/admin/v1/admin.proto


export interface FinalizeResponse {
  /**
   * Up to which everything may be used. It rises with the versions that add something which earlier ones cannot read.
   */
  'level'?: (number);
  /**
   * Members that are away or have not confirmed the level. One that lacks it learns of it when it hears the others, and must not go back either.
   */
  'nodesLacking'?: (string)[];
}

export interface FinalizeResponse__Output {
  /**
   * Up to which everything may be used. It rises with the versions that add something which earlier ones cannot read.
   */
  'level': (number);
  /**
   * Members that are away or have not confirmed the level. One that lacks it learns of it when it hears the others, and must not go back either.
   */
  'nodesLacking': (string)[];
}
