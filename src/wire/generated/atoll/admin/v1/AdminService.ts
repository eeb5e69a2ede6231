// Original file: proto/atoll/admin/v1/admin.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AddUserRequest as _atoll_admin_v1_AddUserRequest, AddUserRequest__Output as _atoll_admin_v1_AddUserRequest__Output } from '../../../atoll/admin/v1/AddUserRequest.js';
import type { AddUserResponse as _atoll_admin_v1_AddUserResponse, AddUserResponse__Output as _atoll_admin_v1_AddUserResponse__Output } from '../../../atoll/admin/v1/AddUserResponse.js';
import type { AlterBucketRequest as _atoll_admin_v1_AlterBucketRequest, AlterBucketRequest__Output as _atoll_admin_v1_AlterBucketRequest__Output } from '../../../atoll/admin/v1/AlterBucketRequest.js';
import type { AlterBucketResponse as _atoll_admin_v1_AlterBucketResponse, AlterBucketResponse__Output as _atoll_admin_v1_AlterBucketResponse__Output } from '../../../atoll/admin/v1/AlterBucketResponse.js';
import type { ChangeLayoutRequest as _atoll_admin_v1_ChangeLayoutRequest, ChangeLayoutRequest__Output as _atoll_admin_v1_ChangeLayoutRequest__Output } from '../../../atoll/admin/v1/ChangeLayoutRequest.js';
import type { ChangeLayoutResponse as _atoll_admin_v1_ChangeLayoutResponse, ChangeLayoutResponse__Output as _atoll_admin_v1_ChangeLayoutResponse__Output } from '../../../atoll/admin/v1/ChangeLayoutResponse.js';
import type { CreateTokenRequest as _atoll_admin_v1_CreateTokenRequest, CreateTokenRequest__Output as _atoll_admin_v1_CreateTokenRequest__Output } from '../../../atoll/admin/v1/CreateTokenRequest.js';
import type { CreateTokenResponse as _atoll_admin_v1_CreateTokenResponse, CreateTokenResponse__Output as _atoll_admin_v1_CreateTokenResponse__Output } from '../../../atoll/admin/v1/CreateTokenResponse.js';
import type { DescribeLayoutRequest as _atoll_admin_v1_DescribeLayoutRequest, DescribeLayoutRequest__Output as _atoll_admin_v1_DescribeLayoutRequest__Output } from '../../../atoll/admin/v1/DescribeLayoutRequest.js';
import type { DescribeLayoutResponse as _atoll_admin_v1_DescribeLayoutResponse, DescribeLayoutResponse__Output as _atoll_admin_v1_DescribeLayoutResponse__Output } from '../../../atoll/admin/v1/DescribeLayoutResponse.js';
import type { FinalizeRequest as _atoll_admin_v1_FinalizeRequest, FinalizeRequest__Output as _atoll_admin_v1_FinalizeRequest__Output } from '../../../atoll/admin/v1/FinalizeRequest.js';
import type { FinalizeResponse as _atoll_admin_v1_FinalizeResponse, FinalizeResponse__Output as _atoll_admin_v1_FinalizeResponse__Output } from '../../../atoll/admin/v1/FinalizeResponse.js';
import type { GetCallerRequest as _atoll_admin_v1_GetCallerRequest, GetCallerRequest__Output as _atoll_admin_v1_GetCallerRequest__Output } from '../../../atoll/admin/v1/GetCallerRequest.js';
import type { GetCallerResponse as _atoll_admin_v1_GetCallerResponse, GetCallerResponse__Output as _atoll_admin_v1_GetCallerResponse__Output } from '../../../atoll/admin/v1/GetCallerResponse.js';
import type { GetClusterStatusRequest as _atoll_admin_v1_GetClusterStatusRequest, GetClusterStatusRequest__Output as _atoll_admin_v1_GetClusterStatusRequest__Output } from '../../../atoll/admin/v1/GetClusterStatusRequest.js';
import type { GetClusterStatusResponse as _atoll_admin_v1_GetClusterStatusResponse, GetClusterStatusResponse__Output as _atoll_admin_v1_GetClusterStatusResponse__Output } from '../../../atoll/admin/v1/GetClusterStatusResponse.js';
import type { GetDigestRequest as _atoll_admin_v1_GetDigestRequest, GetDigestRequest__Output as _atoll_admin_v1_GetDigestRequest__Output } from '../../../atoll/admin/v1/GetDigestRequest.js';
import type { GetDigestResponse as _atoll_admin_v1_GetDigestResponse, GetDigestResponse__Output as _atoll_admin_v1_GetDigestResponse__Output } from '../../../atoll/admin/v1/GetDigestResponse.js';
import type { GetLagRequest as _atoll_admin_v1_GetLagRequest, GetLagRequest__Output as _atoll_admin_v1_GetLagRequest__Output } from '../../../atoll/admin/v1/GetLagRequest.js';
import type { GetLagResponse as _atoll_admin_v1_GetLagResponse, GetLagResponse__Output as _atoll_admin_v1_GetLagResponse__Output } from '../../../atoll/admin/v1/GetLagResponse.js';
import type { GetStatusRequest as _atoll_admin_v1_GetStatusRequest, GetStatusRequest__Output as _atoll_admin_v1_GetStatusRequest__Output } from '../../../atoll/admin/v1/GetStatusRequest.js';
import type { GetStatusResponse as _atoll_admin_v1_GetStatusResponse, GetStatusResponse__Output as _atoll_admin_v1_GetStatusResponse__Output } from '../../../atoll/admin/v1/GetStatusResponse.js';
import type { GrantRightRequest as _atoll_admin_v1_GrantRightRequest, GrantRightRequest__Output as _atoll_admin_v1_GrantRightRequest__Output } from '../../../atoll/admin/v1/GrantRightRequest.js';
import type { GrantRightResponse as _atoll_admin_v1_GrantRightResponse, GrantRightResponse__Output as _atoll_admin_v1_GrantRightResponse__Output } from '../../../atoll/admin/v1/GrantRightResponse.js';
import type { ListBucketsRequest as _atoll_admin_v1_ListBucketsRequest, ListBucketsRequest__Output as _atoll_admin_v1_ListBucketsRequest__Output } from '../../../atoll/admin/v1/ListBucketsRequest.js';
import type { ListBucketsResponse as _atoll_admin_v1_ListBucketsResponse, ListBucketsResponse__Output as _atoll_admin_v1_ListBucketsResponse__Output } from '../../../atoll/admin/v1/ListBucketsResponse.js';
import type { ListConflictsRequest as _atoll_admin_v1_ListConflictsRequest, ListConflictsRequest__Output as _atoll_admin_v1_ListConflictsRequest__Output } from '../../../atoll/admin/v1/ListConflictsRequest.js';
import type { ListConflictsResponse as _atoll_admin_v1_ListConflictsResponse, ListConflictsResponse__Output as _atoll_admin_v1_ListConflictsResponse__Output } from '../../../atoll/admin/v1/ListConflictsResponse.js';
import type { ListHintsRequest as _atoll_admin_v1_ListHintsRequest, ListHintsRequest__Output as _atoll_admin_v1_ListHintsRequest__Output } from '../../../atoll/admin/v1/ListHintsRequest.js';
import type { ListHintsResponse as _atoll_admin_v1_ListHintsResponse, ListHintsResponse__Output as _atoll_admin_v1_ListHintsResponse__Output } from '../../../atoll/admin/v1/ListHintsResponse.js';
import type { ListUsersRequest as _atoll_admin_v1_ListUsersRequest, ListUsersRequest__Output as _atoll_admin_v1_ListUsersRequest__Output } from '../../../atoll/admin/v1/ListUsersRequest.js';
import type { ListUsersResponse as _atoll_admin_v1_ListUsersResponse, ListUsersResponse__Output as _atoll_admin_v1_ListUsersResponse__Output } from '../../../atoll/admin/v1/ListUsersResponse.js';
import type { ReadDigestRequest as _atoll_admin_v1_ReadDigestRequest, ReadDigestRequest__Output as _atoll_admin_v1_ReadDigestRequest__Output } from '../../../atoll/admin/v1/ReadDigestRequest.js';
import type { ReadDigestResponse as _atoll_admin_v1_ReadDigestResponse, ReadDigestResponse__Output as _atoll_admin_v1_ReadDigestResponse__Output } from '../../../atoll/admin/v1/ReadDigestResponse.js';
import type { ReadPartitionRequest as _atoll_admin_v1_ReadPartitionRequest, ReadPartitionRequest__Output as _atoll_admin_v1_ReadPartitionRequest__Output } from '../../../atoll/admin/v1/ReadPartitionRequest.js';
import type { ReadPartitionResponse as _atoll_admin_v1_ReadPartitionResponse, ReadPartitionResponse__Output as _atoll_admin_v1_ReadPartitionResponse__Output } from '../../../atoll/admin/v1/ReadPartitionResponse.js';
import type { RemoveMemberRequest as _atoll_admin_v1_RemoveMemberRequest, RemoveMemberRequest__Output as _atoll_admin_v1_RemoveMemberRequest__Output } from '../../../atoll/admin/v1/RemoveMemberRequest.js';
import type { RemoveMemberResponse as _atoll_admin_v1_RemoveMemberResponse, RemoveMemberResponse__Output as _atoll_admin_v1_RemoveMemberResponse__Output } from '../../../atoll/admin/v1/RemoveMemberResponse.js';
import type { RemoveTokenRequest as _atoll_admin_v1_RemoveTokenRequest, RemoveTokenRequest__Output as _atoll_admin_v1_RemoveTokenRequest__Output } from '../../../atoll/admin/v1/RemoveTokenRequest.js';
import type { RemoveTokenResponse as _atoll_admin_v1_RemoveTokenResponse, RemoveTokenResponse__Output as _atoll_admin_v1_RemoveTokenResponse__Output } from '../../../atoll/admin/v1/RemoveTokenResponse.js';
import type { RemoveUserRequest as _atoll_admin_v1_RemoveUserRequest, RemoveUserRequest__Output as _atoll_admin_v1_RemoveUserRequest__Output } from '../../../atoll/admin/v1/RemoveUserRequest.js';
import type { RemoveUserResponse as _atoll_admin_v1_RemoveUserResponse, RemoveUserResponse__Output as _atoll_admin_v1_RemoveUserResponse__Output } from '../../../atoll/admin/v1/RemoveUserResponse.js';
import type { RepairRequest as _atoll_admin_v1_RepairRequest, RepairRequest__Output as _atoll_admin_v1_RepairRequest__Output } from '../../../atoll/admin/v1/RepairRequest.js';
import type { RepairResponse as _atoll_admin_v1_RepairResponse, RepairResponse__Output as _atoll_admin_v1_RepairResponse__Output } from '../../../atoll/admin/v1/RepairResponse.js';
import type { RevokeRightRequest as _atoll_admin_v1_RevokeRightRequest, RevokeRightRequest__Output as _atoll_admin_v1_RevokeRightRequest__Output } from '../../../atoll/admin/v1/RevokeRightRequest.js';
import type { RevokeRightResponse as _atoll_admin_v1_RevokeRightResponse, RevokeRightResponse__Output as _atoll_admin_v1_RevokeRightResponse__Output } from '../../../atoll/admin/v1/RevokeRightResponse.js';
import type { SetPasswordRequest as _atoll_admin_v1_SetPasswordRequest, SetPasswordRequest__Output as _atoll_admin_v1_SetPasswordRequest__Output } from '../../../atoll/admin/v1/SetPasswordRequest.js';
import type { SetPasswordResponse as _atoll_admin_v1_SetPasswordResponse, SetPasswordResponse__Output as _atoll_admin_v1_SetPasswordResponse__Output } from '../../../atoll/admin/v1/SetPasswordResponse.js';

/**
 * AdminService is what operators speak. It answers for the node asked, which sees its peers through their streams.
 */
export interface AdminServiceClient extends grpc.Client {
  AddUser(argument: _atoll_admin_v1_AddUserRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  AddUser(argument: _atoll_admin_v1_AddUserRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  AddUser(argument: _atoll_admin_v1_AddUserRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  AddUser(argument: _atoll_admin_v1_AddUserRequest, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  addUser(argument: _atoll_admin_v1_AddUserRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  addUser(argument: _atoll_admin_v1_AddUserRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  addUser(argument: _atoll_admin_v1_AddUserRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  addUser(argument: _atoll_admin_v1_AddUserRequest, callback: grpc.requestCallback<_atoll_admin_v1_AddUserResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Changes the settings of a bucket for the whole cluster.
   */
  AlterBucket(argument: _atoll_admin_v1_AlterBucketRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  AlterBucket(argument: _atoll_admin_v1_AlterBucketRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  AlterBucket(argument: _atoll_admin_v1_AlterBucketRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  AlterBucket(argument: _atoll_admin_v1_AlterBucketRequest, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Changes the settings of a bucket for the whole cluster.
   */
  alterBucket(argument: _atoll_admin_v1_AlterBucketRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  alterBucket(argument: _atoll_admin_v1_AlterBucketRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  alterBucket(argument: _atoll_admin_v1_AlterBucketRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  alterBucket(argument: _atoll_admin_v1_AlterBucketRequest, callback: grpc.requestCallback<_atoll_admin_v1_AlterBucketResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Plans who is to hold the data, and applies or ends that. A majority of the members has to agree.
   */
  ChangeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  ChangeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  ChangeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  ChangeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Plans who is to hold the data, and applies or ends that. A majority of the members has to agree.
   */
  changeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  changeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  changeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  changeLayout(argument: _atoll_admin_v1_ChangeLayoutRequest, callback: grpc.requestCallback<_atoll_admin_v1_ChangeLayoutResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * For oneself, or as an administrator for any user. The answer is the only place that ever shows the token.
   */
  CreateToken(argument: _atoll_admin_v1_CreateTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateToken(argument: _atoll_admin_v1_CreateTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateToken(argument: _atoll_admin_v1_CreateTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateToken(argument: _atoll_admin_v1_CreateTokenRequest, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  /**
   * For oneself, or as an administrator for any user. The answer is the only place that ever shows the token.
   */
  createToken(argument: _atoll_admin_v1_CreateTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _atoll_admin_v1_CreateTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _atoll_admin_v1_CreateTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _atoll_admin_v1_CreateTokenRequest, callback: grpc.requestCallback<_atoll_admin_v1_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * The members, what they hold, what is planned, and which partitions are moving.
   */
  DescribeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  DescribeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  DescribeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  DescribeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  /**
   * The members, what they hold, what is planned, and which partitions are moving.
   */
  describeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  describeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  describeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  describeLayout(argument: _atoll_admin_v1_DescribeLayoutRequest, callback: grpc.requestCallback<_atoll_admin_v1_DescribeLayoutResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Lets an upgraded cluster use all that its version knows. From then on, no node can go back to an earlier version.
   */
  Finalize(argument: _atoll_admin_v1_FinalizeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  Finalize(argument: _atoll_admin_v1_FinalizeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  Finalize(argument: _atoll_admin_v1_FinalizeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  Finalize(argument: _atoll_admin_v1_FinalizeRequest, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Lets an upgraded cluster use all that its version knows. From then on, no node can go back to an earlier version.
   */
  finalize(argument: _atoll_admin_v1_FinalizeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  finalize(argument: _atoll_admin_v1_FinalizeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  finalize(argument: _atoll_admin_v1_FinalizeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  finalize(argument: _atoll_admin_v1_FinalizeRequest, callback: grpc.requestCallback<_atoll_admin_v1_FinalizeResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Who the caller is, and what it may do.
   */
  GetCaller(argument: _atoll_admin_v1_GetCallerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  GetCaller(argument: _atoll_admin_v1_GetCallerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  GetCaller(argument: _atoll_admin_v1_GetCallerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  GetCaller(argument: _atoll_admin_v1_GetCallerRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Who the caller is, and what it may do.
   */
  getCaller(argument: _atoll_admin_v1_GetCallerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  getCaller(argument: _atoll_admin_v1_GetCallerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  getCaller(argument: _atoll_admin_v1_GetCallerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  getCaller(argument: _atoll_admin_v1_GetCallerRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetCallerResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * The whole cluster, as all members that can be reached describe themselves, and what is at risk.
   */
  GetClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  GetClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  GetClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  GetClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  /**
   * The whole cluster, as all members that can be reached describe themselves, and what is at risk.
   */
  getClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  getClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  getClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  getClusterStatus(argument: _atoll_admin_v1_GetClusterStatusRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetClusterStatusResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Digests of live data: equal on two nodes with the same partitions means equal data.
   */
  GetDigest(argument: _atoll_admin_v1_GetDigestRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  GetDigest(argument: _atoll_admin_v1_GetDigestRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  GetDigest(argument: _atoll_admin_v1_GetDigestRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  GetDigest(argument: _atoll_admin_v1_GetDigestRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Digests of live data: equal on two nodes with the same partitions means equal data.
   */
  getDigest(argument: _atoll_admin_v1_GetDigestRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  getDigest(argument: _atoll_admin_v1_GetDigestRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  getDigest(argument: _atoll_admin_v1_GetDigestRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  getDigest(argument: _atoll_admin_v1_GetDigestRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetDigestResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * How far each replica is behind, in dots and milliseconds.
   */
  GetLag(argument: _atoll_admin_v1_GetLagRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  GetLag(argument: _atoll_admin_v1_GetLagRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  GetLag(argument: _atoll_admin_v1_GetLagRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  GetLag(argument: _atoll_admin_v1_GetLagRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  /**
   * How far each replica is behind, in dots and milliseconds.
   */
  getLag(argument: _atoll_admin_v1_GetLagRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  getLag(argument: _atoll_admin_v1_GetLagRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  getLag(argument: _atoll_admin_v1_GetLagRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  getLag(argument: _atoll_admin_v1_GetLagRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetLagResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * The node, its partitions and its peers.
   */
  GetStatus(argument: _atoll_admin_v1_GetStatusRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  GetStatus(argument: _atoll_admin_v1_GetStatusRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  GetStatus(argument: _atoll_admin_v1_GetStatusRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  GetStatus(argument: _atoll_admin_v1_GetStatusRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  /**
   * The node, its partitions and its peers.
   */
  getStatus(argument: _atoll_admin_v1_GetStatusRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  getStatus(argument: _atoll_admin_v1_GetStatusRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  getStatus(argument: _atoll_admin_v1_GetStatusRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  getStatus(argument: _atoll_admin_v1_GetStatusRequest, callback: grpc.requestCallback<_atoll_admin_v1_GetStatusResponse__Output>): grpc.ClientUnaryCall;
  
  GrantRight(argument: _atoll_admin_v1_GrantRightRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  GrantRight(argument: _atoll_admin_v1_GrantRightRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  GrantRight(argument: _atoll_admin_v1_GrantRightRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  GrantRight(argument: _atoll_admin_v1_GrantRightRequest, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  grantRight(argument: _atoll_admin_v1_GrantRightRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  grantRight(argument: _atoll_admin_v1_GrantRightRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  grantRight(argument: _atoll_admin_v1_GrantRightRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  grantRight(argument: _atoll_admin_v1_GrantRightRequest, callback: grpc.requestCallback<_atoll_admin_v1_GrantRightResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * The buckets with data or settings, as the node asked holds them.
   */
  ListBuckets(argument: _atoll_admin_v1_ListBucketsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  ListBuckets(argument: _atoll_admin_v1_ListBucketsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  ListBuckets(argument: _atoll_admin_v1_ListBucketsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  ListBuckets(argument: _atoll_admin_v1_ListBucketsRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  /**
   * The buckets with data or settings, as the node asked holds them.
   */
  listBuckets(argument: _atoll_admin_v1_ListBucketsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  listBuckets(argument: _atoll_admin_v1_ListBucketsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  listBuckets(argument: _atoll_admin_v1_ListBucketsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  listBuckets(argument: _atoll_admin_v1_ListBucketsRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListBucketsResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * What last-write-wins discarded, where the bucket keeps a conflict log.
   */
  ListConflicts(argument: _atoll_admin_v1_ListConflictsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  ListConflicts(argument: _atoll_admin_v1_ListConflictsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  ListConflicts(argument: _atoll_admin_v1_ListConflictsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  ListConflicts(argument: _atoll_admin_v1_ListConflictsRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  /**
   * What last-write-wins discarded, where the bucket keeps a conflict log.
   */
  listConflicts(argument: _atoll_admin_v1_ListConflictsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  listConflicts(argument: _atoll_admin_v1_ListConflictsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  listConflicts(argument: _atoll_admin_v1_ListConflictsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  listConflicts(argument: _atoll_admin_v1_ListConflictsRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListConflictsResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * What is kept for peers that are away.
   */
  ListHints(argument: _atoll_admin_v1_ListHintsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  ListHints(argument: _atoll_admin_v1_ListHintsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  ListHints(argument: _atoll_admin_v1_ListHintsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  ListHints(argument: _atoll_admin_v1_ListHintsRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  /**
   * What is kept for peers that are away.
   */
  listHints(argument: _atoll_admin_v1_ListHintsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  listHints(argument: _atoll_admin_v1_ListHintsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  listHints(argument: _atoll_admin_v1_ListHintsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  listHints(argument: _atoll_admin_v1_ListHintsRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListHintsResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * The users with their rights and tokens, without any secret. A user who is no administrator gets itself alone.
   */
  ListUsers(argument: _atoll_admin_v1_ListUsersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  ListUsers(argument: _atoll_admin_v1_ListUsersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  ListUsers(argument: _atoll_admin_v1_ListUsersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  ListUsers(argument: _atoll_admin_v1_ListUsersRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  /**
   * The users with their rights and tokens, without any secret. A user who is no administrator gets itself alone.
   */
  listUsers(argument: _atoll_admin_v1_ListUsersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _atoll_admin_v1_ListUsersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _atoll_admin_v1_ListUsersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _atoll_admin_v1_ListUsersRequest, callback: grpc.requestCallback<_atoll_admin_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * The same with progress, because a large node takes minutes to read all its rows.
   */
  ReadDigest(argument: _atoll_admin_v1_ReadDigestRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadDigestResponse__Output>;
  ReadDigest(argument: _atoll_admin_v1_ReadDigestRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadDigestResponse__Output>;
  /**
   * The same with progress, because a large node takes minutes to read all its rows.
   */
  readDigest(argument: _atoll_admin_v1_ReadDigestRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadDigestResponse__Output>;
  readDigest(argument: _atoll_admin_v1_ReadDigestRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadDigestResponse__Output>;
  
  /**
   * Reads one partition as it is at one moment, for a backup. Only a node that holds the partition answers.
   */
  ReadPartition(argument: _atoll_admin_v1_ReadPartitionRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadPartitionResponse__Output>;
  ReadPartition(argument: _atoll_admin_v1_ReadPartitionRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadPartitionResponse__Output>;
  /**
   * Reads one partition as it is at one moment, for a backup. Only a node that holds the partition answers.
   */
  readPartition(argument: _atoll_admin_v1_ReadPartitionRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadPartitionResponse__Output>;
  readPartition(argument: _atoll_admin_v1_ReadPartitionRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_ReadPartitionResponse__Output>;
  
  /**
   * Removes a dead member for ever and fences its epoch.
   */
  RemoveMember(argument: _atoll_admin_v1_RemoveMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  RemoveMember(argument: _atoll_admin_v1_RemoveMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  RemoveMember(argument: _atoll_admin_v1_RemoveMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  RemoveMember(argument: _atoll_admin_v1_RemoveMemberRequest, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Removes a dead member for ever and fences its epoch.
   */
  removeMember(argument: _atoll_admin_v1_RemoveMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _atoll_admin_v1_RemoveMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _atoll_admin_v1_RemoveMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _atoll_admin_v1_RemoveMemberRequest, callback: grpc.requestCallback<_atoll_admin_v1_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  
  RemoveToken(argument: _atoll_admin_v1_RemoveTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  RemoveToken(argument: _atoll_admin_v1_RemoveTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  RemoveToken(argument: _atoll_admin_v1_RemoveTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  RemoveToken(argument: _atoll_admin_v1_RemoveTokenRequest, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  removeToken(argument: _atoll_admin_v1_RemoveTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  removeToken(argument: _atoll_admin_v1_RemoveTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  removeToken(argument: _atoll_admin_v1_RemoveTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  removeToken(argument: _atoll_admin_v1_RemoveTokenRequest, callback: grpc.requestCallback<_atoll_admin_v1_RemoveTokenResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Its rights and tokens go with it.
   */
  RemoveUser(argument: _atoll_admin_v1_RemoveUserRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  RemoveUser(argument: _atoll_admin_v1_RemoveUserRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  RemoveUser(argument: _atoll_admin_v1_RemoveUserRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  RemoveUser(argument: _atoll_admin_v1_RemoveUserRequest, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Its rights and tokens go with it.
   */
  removeUser(argument: _atoll_admin_v1_RemoveUserRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  removeUser(argument: _atoll_admin_v1_RemoveUserRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  removeUser(argument: _atoll_admin_v1_RemoveUserRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  removeUser(argument: _atoll_admin_v1_RemoveUserRequest, callback: grpc.requestCallback<_atoll_admin_v1_RemoveUserResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Compares replicas and heals what differs, with progress.
   */
  Repair(argument: _atoll_admin_v1_RepairRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_RepairResponse__Output>;
  Repair(argument: _atoll_admin_v1_RepairRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_RepairResponse__Output>;
  /**
   * Compares replicas and heals what differs, with progress.
   */
  repair(argument: _atoll_admin_v1_RepairRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_RepairResponse__Output>;
  repair(argument: _atoll_admin_v1_RepairRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_atoll_admin_v1_RepairResponse__Output>;
  
  RevokeRight(argument: _atoll_admin_v1_RevokeRightRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  RevokeRight(argument: _atoll_admin_v1_RevokeRightRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  RevokeRight(argument: _atoll_admin_v1_RevokeRightRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  RevokeRight(argument: _atoll_admin_v1_RevokeRightRequest, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  revokeRight(argument: _atoll_admin_v1_RevokeRightRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  revokeRight(argument: _atoll_admin_v1_RevokeRightRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  revokeRight(argument: _atoll_admin_v1_RevokeRightRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  revokeRight(argument: _atoll_admin_v1_RevokeRightRequest, callback: grpc.requestCallback<_atoll_admin_v1_RevokeRightResponse__Output>): grpc.ClientUnaryCall;
  
  /**
   * Of oneself, or as an administrator of any user.
   */
  SetPassword(argument: _atoll_admin_v1_SetPasswordRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  SetPassword(argument: _atoll_admin_v1_SetPasswordRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  SetPassword(argument: _atoll_admin_v1_SetPasswordRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  SetPassword(argument: _atoll_admin_v1_SetPasswordRequest, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  /**
   * Of oneself, or as an administrator of any user.
   */
  setPassword(argument: _atoll_admin_v1_SetPasswordRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  setPassword(argument: _atoll_admin_v1_SetPasswordRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  setPassword(argument: _atoll_admin_v1_SetPasswordRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  setPassword(argument: _atoll_admin_v1_SetPasswordRequest, callback: grpc.requestCallback<_atoll_admin_v1_SetPasswordResponse__Output>): grpc.ClientUnaryCall;
  
}

/**
 * AdminService is what operators speak. It answers for the node asked, which sees its peers through their streams.
 */
export interface AdminServiceHandlers extends grpc.UntypedServiceImplementation {
  AddUser: grpc.handleUnaryCall<_atoll_admin_v1_AddUserRequest__Output, _atoll_admin_v1_AddUserResponse>;
  
  /**
   * Changes the settings of a bucket for the whole cluster.
   */
  AlterBucket: grpc.handleUnaryCall<_atoll_admin_v1_AlterBucketRequest__Output, _atoll_admin_v1_AlterBucketResponse>;
  
  /**
   * Plans who is to hold the data, and applies or ends that. A majority of the members has to agree.
   */
  ChangeLayout: grpc.handleUnaryCall<_atoll_admin_v1_ChangeLayoutRequest__Output, _atoll_admin_v1_ChangeLayoutResponse>;
  
  /**
   * For oneself, or as an administrator for any user. The answer is the only place that ever shows the token.
   */
  CreateToken: grpc.handleUnaryCall<_atoll_admin_v1_CreateTokenRequest__Output, _atoll_admin_v1_CreateTokenResponse>;
  
  /**
   * The members, what they hold, what is planned, and which partitions are moving.
   */
  DescribeLayout: grpc.handleUnaryCall<_atoll_admin_v1_DescribeLayoutRequest__Output, _atoll_admin_v1_DescribeLayoutResponse>;
  
  /**
   * Lets an upgraded cluster use all that its version knows. From then on, no node can go back to an earlier version.
   */
  Finalize: grpc.handleUnaryCall<_atoll_admin_v1_FinalizeRequest__Output, _atoll_admin_v1_FinalizeResponse>;
  
  /**
   * Who the caller is, and what it may do.
   */
  GetCaller: grpc.handleUnaryCall<_atoll_admin_v1_GetCallerRequest__Output, _atoll_admin_v1_GetCallerResponse>;
  
  /**
   * The whole cluster, as all members that can be reached describe themselves, and what is at risk.
   */
  GetClusterStatus: grpc.handleUnaryCall<_atoll_admin_v1_GetClusterStatusRequest__Output, _atoll_admin_v1_GetClusterStatusResponse>;
  
  /**
   * Digests of live data: equal on two nodes with the same partitions means equal data.
   */
  GetDigest: grpc.handleUnaryCall<_atoll_admin_v1_GetDigestRequest__Output, _atoll_admin_v1_GetDigestResponse>;
  
  /**
   * How far each replica is behind, in dots and milliseconds.
   */
  GetLag: grpc.handleUnaryCall<_atoll_admin_v1_GetLagRequest__Output, _atoll_admin_v1_GetLagResponse>;
  
  /**
   * The node, its partitions and its peers.
   */
  GetStatus: grpc.handleUnaryCall<_atoll_admin_v1_GetStatusRequest__Output, _atoll_admin_v1_GetStatusResponse>;
  
  GrantRight: grpc.handleUnaryCall<_atoll_admin_v1_GrantRightRequest__Output, _atoll_admin_v1_GrantRightResponse>;
  
  /**
   * The buckets with data or settings, as the node asked holds them.
   */
  ListBuckets: grpc.handleUnaryCall<_atoll_admin_v1_ListBucketsRequest__Output, _atoll_admin_v1_ListBucketsResponse>;
  
  /**
   * What last-write-wins discarded, where the bucket keeps a conflict log.
   */
  ListConflicts: grpc.handleUnaryCall<_atoll_admin_v1_ListConflictsRequest__Output, _atoll_admin_v1_ListConflictsResponse>;
  
  /**
   * What is kept for peers that are away.
   */
  ListHints: grpc.handleUnaryCall<_atoll_admin_v1_ListHintsRequest__Output, _atoll_admin_v1_ListHintsResponse>;
  
  /**
   * The users with their rights and tokens, without any secret. A user who is no administrator gets itself alone.
   */
  ListUsers: grpc.handleUnaryCall<_atoll_admin_v1_ListUsersRequest__Output, _atoll_admin_v1_ListUsersResponse>;
  
  /**
   * The same with progress, because a large node takes minutes to read all its rows.
   */
  ReadDigest: grpc.handleServerStreamingCall<_atoll_admin_v1_ReadDigestRequest__Output, _atoll_admin_v1_ReadDigestResponse>;
  
  /**
   * Reads one partition as it is at one moment, for a backup. Only a node that holds the partition answers.
   */
  ReadPartition: grpc.handleServerStreamingCall<_atoll_admin_v1_ReadPartitionRequest__Output, _atoll_admin_v1_ReadPartitionResponse>;
  
  /**
   * Removes a dead member for ever and fences its epoch.
   */
  RemoveMember: grpc.handleUnaryCall<_atoll_admin_v1_RemoveMemberRequest__Output, _atoll_admin_v1_RemoveMemberResponse>;
  
  RemoveToken: grpc.handleUnaryCall<_atoll_admin_v1_RemoveTokenRequest__Output, _atoll_admin_v1_RemoveTokenResponse>;
  
  /**
   * Its rights and tokens go with it.
   */
  RemoveUser: grpc.handleUnaryCall<_atoll_admin_v1_RemoveUserRequest__Output, _atoll_admin_v1_RemoveUserResponse>;
  
  /**
   * Compares replicas and heals what differs, with progress.
   */
  Repair: grpc.handleServerStreamingCall<_atoll_admin_v1_RepairRequest__Output, _atoll_admin_v1_RepairResponse>;
  
  RevokeRight: grpc.handleUnaryCall<_atoll_admin_v1_RevokeRightRequest__Output, _atoll_admin_v1_RevokeRightResponse>;
  
  /**
   * Of oneself, or as an administrator of any user.
   */
  SetPassword: grpc.handleUnaryCall<_atoll_admin_v1_SetPasswordRequest__Output, _atoll_admin_v1_SetPasswordResponse>;
  
}

export interface AdminServiceDefinition extends grpc.ServiceDefinition {
  AddUser: MethodDefinition<_atoll_admin_v1_AddUserRequest, _atoll_admin_v1_AddUserResponse, _atoll_admin_v1_AddUserRequest__Output, _atoll_admin_v1_AddUserResponse__Output>
  AlterBucket: MethodDefinition<_atoll_admin_v1_AlterBucketRequest, _atoll_admin_v1_AlterBucketResponse, _atoll_admin_v1_AlterBucketRequest__Output, _atoll_admin_v1_AlterBucketResponse__Output>
  ChangeLayout: MethodDefinition<_atoll_admin_v1_ChangeLayoutRequest, _atoll_admin_v1_ChangeLayoutResponse, _atoll_admin_v1_ChangeLayoutRequest__Output, _atoll_admin_v1_ChangeLayoutResponse__Output>
  CreateToken: MethodDefinition<_atoll_admin_v1_CreateTokenRequest, _atoll_admin_v1_CreateTokenResponse, _atoll_admin_v1_CreateTokenRequest__Output, _atoll_admin_v1_CreateTokenResponse__Output>
  DescribeLayout: MethodDefinition<_atoll_admin_v1_DescribeLayoutRequest, _atoll_admin_v1_DescribeLayoutResponse, _atoll_admin_v1_DescribeLayoutRequest__Output, _atoll_admin_v1_DescribeLayoutResponse__Output>
  Finalize: MethodDefinition<_atoll_admin_v1_FinalizeRequest, _atoll_admin_v1_FinalizeResponse, _atoll_admin_v1_FinalizeRequest__Output, _atoll_admin_v1_FinalizeResponse__Output>
  GetCaller: MethodDefinition<_atoll_admin_v1_GetCallerRequest, _atoll_admin_v1_GetCallerResponse, _atoll_admin_v1_GetCallerRequest__Output, _atoll_admin_v1_GetCallerResponse__Output>
  GetClusterStatus: MethodDefinition<_atoll_admin_v1_GetClusterStatusRequest, _atoll_admin_v1_GetClusterStatusResponse, _atoll_admin_v1_GetClusterStatusRequest__Output, _atoll_admin_v1_GetClusterStatusResponse__Output>
  GetDigest: MethodDefinition<_atoll_admin_v1_GetDigestRequest, _atoll_admin_v1_GetDigestResponse, _atoll_admin_v1_GetDigestRequest__Output, _atoll_admin_v1_GetDigestResponse__Output>
  GetLag: MethodDefinition<_atoll_admin_v1_GetLagRequest, _atoll_admin_v1_GetLagResponse, _atoll_admin_v1_GetLagRequest__Output, _atoll_admin_v1_GetLagResponse__Output>
  GetStatus: MethodDefinition<_atoll_admin_v1_GetStatusRequest, _atoll_admin_v1_GetStatusResponse, _atoll_admin_v1_GetStatusRequest__Output, _atoll_admin_v1_GetStatusResponse__Output>
  GrantRight: MethodDefinition<_atoll_admin_v1_GrantRightRequest, _atoll_admin_v1_GrantRightResponse, _atoll_admin_v1_GrantRightRequest__Output, _atoll_admin_v1_GrantRightResponse__Output>
  ListBuckets: MethodDefinition<_atoll_admin_v1_ListBucketsRequest, _atoll_admin_v1_ListBucketsResponse, _atoll_admin_v1_ListBucketsRequest__Output, _atoll_admin_v1_ListBucketsResponse__Output>
  ListConflicts: MethodDefinition<_atoll_admin_v1_ListConflictsRequest, _atoll_admin_v1_ListConflictsResponse, _atoll_admin_v1_ListConflictsRequest__Output, _atoll_admin_v1_ListConflictsResponse__Output>
  ListHints: MethodDefinition<_atoll_admin_v1_ListHintsRequest, _atoll_admin_v1_ListHintsResponse, _atoll_admin_v1_ListHintsRequest__Output, _atoll_admin_v1_ListHintsResponse__Output>
  ListUsers: MethodDefinition<_atoll_admin_v1_ListUsersRequest, _atoll_admin_v1_ListUsersResponse, _atoll_admin_v1_ListUsersRequest__Output, _atoll_admin_v1_ListUsersResponse__Output>
  ReadDigest: MethodDefinition<_atoll_admin_v1_ReadDigestRequest, _atoll_admin_v1_ReadDigestResponse, _atoll_admin_v1_ReadDigestRequest__Output, _atoll_admin_v1_ReadDigestResponse__Output>
  ReadPartition: MethodDefinition<_atoll_admin_v1_ReadPartitionRequest, _atoll_admin_v1_ReadPartitionResponse, _atoll_admin_v1_ReadPartitionRequest__Output, _atoll_admin_v1_ReadPartitionResponse__Output>
  RemoveMember: MethodDefinition<_atoll_admin_v1_RemoveMemberRequest, _atoll_admin_v1_RemoveMemberResponse, _atoll_admin_v1_RemoveMemberRequest__Output, _atoll_admin_v1_RemoveMemberResponse__Output>
  RemoveToken: MethodDefinition<_atoll_admin_v1_RemoveTokenRequest, _atoll_admin_v1_RemoveTokenResponse, _atoll_admin_v1_RemoveTokenRequest__Output, _atoll_admin_v1_RemoveTokenResponse__Output>
  RemoveUser: MethodDefinition<_atoll_admin_v1_RemoveUserRequest, _atoll_admin_v1_RemoveUserResponse, _atoll_admin_v1_RemoveUserRequest__Output, _atoll_admin_v1_RemoveUserResponse__Output>
  Repair: MethodDefinition<_atoll_admin_v1_RepairRequest, _atoll_admin_v1_RepairResponse, _atoll_admin_v1_RepairRequest__Output, _atoll_admin_v1_RepairResponse__Output>
  RevokeRight: MethodDefinition<_atoll_admin_v1_RevokeRightRequest, _atoll_admin_v1_RevokeRightResponse, _atoll_admin_v1_RevokeRightRequest__Output, _atoll_admin_v1_RevokeRightResponse__Output>
  SetPassword: MethodDefinition<_atoll_admin_v1_SetPasswordRequest, _atoll_admin_v1_SetPasswordResponse, _atoll_admin_v1_SetPasswordRequest__Output, _atoll_admin_v1_SetPasswordResponse__Output>
}
