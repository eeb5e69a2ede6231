import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AddUserRequest as _atoll_admin_v1_AddUserRequest, AddUserRequest__Output as _atoll_admin_v1_AddUserRequest__Output } from './atoll/admin/v1/AddUserRequest.js';
import type { AddUserResponse as _atoll_admin_v1_AddUserResponse, AddUserResponse__Output as _atoll_admin_v1_AddUserResponse__Output } from './atoll/admin/v1/AddUserResponse.js';
import type { AdminServiceClient as _atoll_admin_v1_AdminServiceClient, AdminServiceDefinition as _atoll_admin_v1_AdminServiceDefinition } from './atoll/admin/v1/AdminService.js';
import type { AlterBucketRequest as _atoll_admin_v1_AlterBucketRequest, AlterBucketRequest__Output as _atoll_admin_v1_AlterBucketRequest__Output } from './atoll/admin/v1/AlterBucketRequest.js';
import type { AlterBucketResponse as _atoll_admin_v1_AlterBucketResponse, AlterBucketResponse__Output as _atoll_admin_v1_AlterBucketResponse__Output } from './atoll/admin/v1/AlterBucketResponse.js';
import type { Blocker as _atoll_admin_v1_Blocker, Blocker__Output as _atoll_admin_v1_Blocker__Output } from './atoll/admin/v1/Blocker.js';
import type { Bucket as _atoll_admin_v1_Bucket, Bucket__Output as _atoll_admin_v1_Bucket__Output } from './atoll/admin/v1/Bucket.js';
import type { BucketContents as _atoll_admin_v1_BucketContents, BucketContents__Output as _atoll_admin_v1_BucketContents__Output } from './atoll/admin/v1/BucketContents.js';
import type { CatchUpProgress as _atoll_admin_v1_CatchUpProgress, CatchUpProgress__Output as _atoll_admin_v1_CatchUpProgress__Output } from './atoll/admin/v1/CatchUpProgress.js';
import type { ChangeLayoutRequest as _atoll_admin_v1_ChangeLayoutRequest, ChangeLayoutRequest__Output as _atoll_admin_v1_ChangeLayoutRequest__Output } from './atoll/admin/v1/ChangeLayoutRequest.js';
import type { ChangeLayoutResponse as _atoll_admin_v1_ChangeLayoutResponse, ChangeLayoutResponse__Output as _atoll_admin_v1_ChangeLayoutResponse__Output } from './atoll/admin/v1/ChangeLayoutResponse.js';
import type { Conflict as _atoll_admin_v1_Conflict, Conflict__Output as _atoll_admin_v1_Conflict__Output } from './atoll/admin/v1/Conflict.js';
import type { ConflictSide as _atoll_admin_v1_ConflictSide, ConflictSide__Output as _atoll_admin_v1_ConflictSide__Output } from './atoll/admin/v1/ConflictSide.js';
import type { CreateTokenRequest as _atoll_admin_v1_CreateTokenRequest, CreateTokenRequest__Output as _atoll_admin_v1_CreateTokenRequest__Output } from './atoll/admin/v1/CreateTokenRequest.js';
import type { CreateTokenResponse as _atoll_admin_v1_CreateTokenResponse, CreateTokenResponse__Output as _atoll_admin_v1_CreateTokenResponse__Output } from './atoll/admin/v1/CreateTokenResponse.js';
import type { DescribeLayoutRequest as _atoll_admin_v1_DescribeLayoutRequest, DescribeLayoutRequest__Output as _atoll_admin_v1_DescribeLayoutRequest__Output } from './atoll/admin/v1/DescribeLayoutRequest.js';
import type { DescribeLayoutResponse as _atoll_admin_v1_DescribeLayoutResponse, DescribeLayoutResponse__Output as _atoll_admin_v1_DescribeLayoutResponse__Output } from './atoll/admin/v1/DescribeLayoutResponse.js';
import type { FinalizeRequest as _atoll_admin_v1_FinalizeRequest, FinalizeRequest__Output as _atoll_admin_v1_FinalizeRequest__Output } from './atoll/admin/v1/FinalizeRequest.js';
import type { FinalizeResponse as _atoll_admin_v1_FinalizeResponse, FinalizeResponse__Output as _atoll_admin_v1_FinalizeResponse__Output } from './atoll/admin/v1/FinalizeResponse.js';
import type { GetCallerRequest as _atoll_admin_v1_GetCallerRequest, GetCallerRequest__Output as _atoll_admin_v1_GetCallerRequest__Output } from './atoll/admin/v1/GetCallerRequest.js';
import type { GetCallerResponse as _atoll_admin_v1_GetCallerResponse, GetCallerResponse__Output as _atoll_admin_v1_GetCallerResponse__Output } from './atoll/admin/v1/GetCallerResponse.js';
import type { GetClusterStatusRequest as _atoll_admin_v1_GetClusterStatusRequest, GetClusterStatusRequest__Output as _atoll_admin_v1_GetClusterStatusRequest__Output } from './atoll/admin/v1/GetClusterStatusRequest.js';
import type { GetClusterStatusResponse as _atoll_admin_v1_GetClusterStatusResponse, GetClusterStatusResponse__Output as _atoll_admin_v1_GetClusterStatusResponse__Output } from './atoll/admin/v1/GetClusterStatusResponse.js';
import type { GetDigestRequest as _atoll_admin_v1_GetDigestRequest, GetDigestRequest__Output as _atoll_admin_v1_GetDigestRequest__Output } from './atoll/admin/v1/GetDigestRequest.js';
import type { GetDigestResponse as _atoll_admin_v1_GetDigestResponse, GetDigestResponse__Output as _atoll_admin_v1_GetDigestResponse__Output } from './atoll/admin/v1/GetDigestResponse.js';
import type { GetLagRequest as _atoll_admin_v1_GetLagRequest, GetLagRequest__Output as _atoll_admin_v1_GetLagRequest__Output } from './atoll/admin/v1/GetLagRequest.js';
import type { GetLagResponse as _atoll_admin_v1_GetLagResponse, GetLagResponse__Output as _atoll_admin_v1_GetLagResponse__Output } from './atoll/admin/v1/GetLagResponse.js';
import type { GetStatusRequest as _atoll_admin_v1_GetStatusRequest, GetStatusRequest__Output as _atoll_admin_v1_GetStatusRequest__Output } from './atoll/admin/v1/GetStatusRequest.js';
import type { GetStatusResponse as _atoll_admin_v1_GetStatusResponse, GetStatusResponse__Output as _atoll_admin_v1_GetStatusResponse__Output } from './atoll/admin/v1/GetStatusResponse.js';
import type { GrantRightRequest as _atoll_admin_v1_GrantRightRequest, GrantRightRequest__Output as _atoll_admin_v1_GrantRightRequest__Output } from './atoll/admin/v1/GrantRightRequest.js';
import type { GrantRightResponse as _atoll_admin_v1_GrantRightResponse, GrantRightResponse__Output as _atoll_admin_v1_GrantRightResponse__Output } from './atoll/admin/v1/GrantRightResponse.js';
import type { LayoutDispute as _atoll_admin_v1_LayoutDispute, LayoutDispute__Output as _atoll_admin_v1_LayoutDispute__Output } from './atoll/admin/v1/LayoutDispute.js';
import type { LayoutMember as _atoll_admin_v1_LayoutMember, LayoutMember__Output as _atoll_admin_v1_LayoutMember__Output } from './atoll/admin/v1/LayoutMember.js';
import type { LayoutPlan as _atoll_admin_v1_LayoutPlan, LayoutPlan__Output as _atoll_admin_v1_LayoutPlan__Output } from './atoll/admin/v1/LayoutPlan.js';
import type { ListBucketsRequest as _atoll_admin_v1_ListBucketsRequest, ListBucketsRequest__Output as _atoll_admin_v1_ListBucketsRequest__Output } from './atoll/admin/v1/ListBucketsRequest.js';
import type { ListBucketsResponse as _atoll_admin_v1_ListBucketsResponse, ListBucketsResponse__Output as _atoll_admin_v1_ListBucketsResponse__Output } from './atoll/admin/v1/ListBucketsResponse.js';
import type { ListConflictsRequest as _atoll_admin_v1_ListConflictsRequest, ListConflictsRequest__Output as _atoll_admin_v1_ListConflictsRequest__Output } from './atoll/admin/v1/ListConflictsRequest.js';
import type { ListConflictsResponse as _atoll_admin_v1_ListConflictsResponse, ListConflictsResponse__Output as _atoll_admin_v1_ListConflictsResponse__Output } from './atoll/admin/v1/ListConflictsResponse.js';
import type { ListHintsRequest as _atoll_admin_v1_ListHintsRequest, ListHintsRequest__Output as _atoll_admin_v1_ListHintsRequest__Output } from './atoll/admin/v1/ListHintsRequest.js';
import type { ListHintsResponse as _atoll_admin_v1_ListHintsResponse, ListHintsResponse__Output as _atoll_admin_v1_ListHintsResponse__Output } from './atoll/admin/v1/ListHintsResponse.js';
import type { ListUsersRequest as _atoll_admin_v1_ListUsersRequest, ListUsersRequest__Output as _atoll_admin_v1_ListUsersRequest__Output } from './atoll/admin/v1/ListUsersRequest.js';
import type { ListUsersResponse as _atoll_admin_v1_ListUsersResponse, ListUsersResponse__Output as _atoll_admin_v1_ListUsersResponse__Output } from './atoll/admin/v1/ListUsersResponse.js';
import type { MemberStatus as _atoll_admin_v1_MemberStatus, MemberStatus__Output as _atoll_admin_v1_MemberStatus__Output } from './atoll/admin/v1/MemberStatus.js';
import type { MoveProgress as _atoll_admin_v1_MoveProgress, MoveProgress__Output as _atoll_admin_v1_MoveProgress__Output } from './atoll/admin/v1/MoveProgress.js';
import type { MovingPartition as _atoll_admin_v1_MovingPartition, MovingPartition__Output as _atoll_admin_v1_MovingPartition__Output } from './atoll/admin/v1/MovingPartition.js';
import type { PartitionRow as _atoll_admin_v1_PartitionRow, PartitionRow__Output as _atoll_admin_v1_PartitionRow__Output } from './atoll/admin/v1/PartitionRow.js';
import type { PeerHints as _atoll_admin_v1_PeerHints, PeerHints__Output as _atoll_admin_v1_PeerHints__Output } from './atoll/admin/v1/PeerHints.js';
import type { PeerLag as _atoll_admin_v1_PeerLag, PeerLag__Output as _atoll_admin_v1_PeerLag__Output } from './atoll/admin/v1/PeerLag.js';
import type { PeerStatus as _atoll_admin_v1_PeerStatus, PeerStatus__Output as _atoll_admin_v1_PeerStatus__Output } from './atoll/admin/v1/PeerStatus.js';
import type { PlannedFlow as _atoll_admin_v1_PlannedFlow, PlannedFlow__Output as _atoll_admin_v1_PlannedFlow__Output } from './atoll/admin/v1/PlannedFlow.js';
import type { PlannedMember as _atoll_admin_v1_PlannedMember, PlannedMember__Output as _atoll_admin_v1_PlannedMember__Output } from './atoll/admin/v1/PlannedMember.js';
import type { ReadDigestRequest as _atoll_admin_v1_ReadDigestRequest, ReadDigestRequest__Output as _atoll_admin_v1_ReadDigestRequest__Output } from './atoll/admin/v1/ReadDigestRequest.js';
import type { ReadDigestResponse as _atoll_admin_v1_ReadDigestResponse, ReadDigestResponse__Output as _atoll_admin_v1_ReadDigestResponse__Output } from './atoll/admin/v1/ReadDigestResponse.js';
import type { ReadPartitionRequest as _atoll_admin_v1_ReadPartitionRequest, ReadPartitionRequest__Output as _atoll_admin_v1_ReadPartitionRequest__Output } from './atoll/admin/v1/ReadPartitionRequest.js';
import type { ReadPartitionResponse as _atoll_admin_v1_ReadPartitionResponse, ReadPartitionResponse__Output as _atoll_admin_v1_ReadPartitionResponse__Output } from './atoll/admin/v1/ReadPartitionResponse.js';
import type { RegionDelay as _atoll_admin_v1_RegionDelay, RegionDelay__Output as _atoll_admin_v1_RegionDelay__Output } from './atoll/admin/v1/RegionDelay.js';
import type { RegionLag as _atoll_admin_v1_RegionLag, RegionLag__Output as _atoll_admin_v1_RegionLag__Output } from './atoll/admin/v1/RegionLag.js';
import type { RegionStatus as _atoll_admin_v1_RegionStatus, RegionStatus__Output as _atoll_admin_v1_RegionStatus__Output } from './atoll/admin/v1/RegionStatus.js';
import type { RemoveMemberRequest as _atoll_admin_v1_RemoveMemberRequest, RemoveMemberRequest__Output as _atoll_admin_v1_RemoveMemberRequest__Output } from './atoll/admin/v1/RemoveMemberRequest.js';
import type { RemoveMemberResponse as _atoll_admin_v1_RemoveMemberResponse, RemoveMemberResponse__Output as _atoll_admin_v1_RemoveMemberResponse__Output } from './atoll/admin/v1/RemoveMemberResponse.js';
import type { RemoveTokenRequest as _atoll_admin_v1_RemoveTokenRequest, RemoveTokenRequest__Output as _atoll_admin_v1_RemoveTokenRequest__Output } from './atoll/admin/v1/RemoveTokenRequest.js';
import type { RemoveTokenResponse as _atoll_admin_v1_RemoveTokenResponse, RemoveTokenResponse__Output as _atoll_admin_v1_RemoveTokenResponse__Output } from './atoll/admin/v1/RemoveTokenResponse.js';
import type { RemoveUserRequest as _atoll_admin_v1_RemoveUserRequest, RemoveUserRequest__Output as _atoll_admin_v1_RemoveUserRequest__Output } from './atoll/admin/v1/RemoveUserRequest.js';
import type { RemoveUserResponse as _atoll_admin_v1_RemoveUserResponse, RemoveUserResponse__Output as _atoll_admin_v1_RemoveUserResponse__Output } from './atoll/admin/v1/RemoveUserResponse.js';
import type { RepairRequest as _atoll_admin_v1_RepairRequest, RepairRequest__Output as _atoll_admin_v1_RepairRequest__Output } from './atoll/admin/v1/RepairRequest.js';
import type { RepairResponse as _atoll_admin_v1_RepairResponse, RepairResponse__Output as _atoll_admin_v1_RepairResponse__Output } from './atoll/admin/v1/RepairResponse.js';
import type { RevokeRightRequest as _atoll_admin_v1_RevokeRightRequest, RevokeRightRequest__Output as _atoll_admin_v1_RevokeRightRequest__Output } from './atoll/admin/v1/RevokeRightRequest.js';
import type { RevokeRightResponse as _atoll_admin_v1_RevokeRightResponse, RevokeRightResponse__Output as _atoll_admin_v1_RevokeRightResponse__Output } from './atoll/admin/v1/RevokeRightResponse.js';
import type { Right as _atoll_admin_v1_Right, Right__Output as _atoll_admin_v1_Right__Output } from './atoll/admin/v1/Right.js';
import type { Risk as _atoll_admin_v1_Risk, Risk__Output as _atoll_admin_v1_Risk__Output } from './atoll/admin/v1/Risk.js';
import type { SetPasswordRequest as _atoll_admin_v1_SetPasswordRequest, SetPasswordRequest__Output as _atoll_admin_v1_SetPasswordRequest__Output } from './atoll/admin/v1/SetPasswordRequest.js';
import type { SetPasswordResponse as _atoll_admin_v1_SetPasswordResponse, SetPasswordResponse__Output as _atoll_admin_v1_SetPasswordResponse__Output } from './atoll/admin/v1/SetPasswordResponse.js';
import type { TokenInfo as _atoll_admin_v1_TokenInfo, TokenInfo__Output as _atoll_admin_v1_TokenInfo__Output } from './atoll/admin/v1/TokenInfo.js';
import type { User as _atoll_admin_v1_User, User__Output as _atoll_admin_v1_User__Output } from './atoll/admin/v1/User.js';
import type { Address as _atoll_kv_v1_Address, Address__Output as _atoll_kv_v1_Address__Output } from './atoll/kv/v1/Address.js';
import type { BatchGetRequest as _atoll_kv_v1_BatchGetRequest, BatchGetRequest__Output as _atoll_kv_v1_BatchGetRequest__Output } from './atoll/kv/v1/BatchGetRequest.js';
import type { BatchGetResponse as _atoll_kv_v1_BatchGetResponse, BatchGetResponse__Output as _atoll_kv_v1_BatchGetResponse__Output } from './atoll/kv/v1/BatchGetResponse.js';
import type { BatchGetResult as _atoll_kv_v1_BatchGetResult, BatchGetResult__Output as _atoll_kv_v1_BatchGetResult__Output } from './atoll/kv/v1/BatchGetResult.js';
import type { BatchWriteItem as _atoll_kv_v1_BatchWriteItem, BatchWriteItem__Output as _atoll_kv_v1_BatchWriteItem__Output } from './atoll/kv/v1/BatchWriteItem.js';
import type { BatchWriteRequest as _atoll_kv_v1_BatchWriteRequest, BatchWriteRequest__Output as _atoll_kv_v1_BatchWriteRequest__Output } from './atoll/kv/v1/BatchWriteRequest.js';
import type { BatchWriteResponse as _atoll_kv_v1_BatchWriteResponse, BatchWriteResponse__Output as _atoll_kv_v1_BatchWriteResponse__Output } from './atoll/kv/v1/BatchWriteResponse.js';
import type { BatchWriteResult as _atoll_kv_v1_BatchWriteResult, BatchWriteResult__Output as _atoll_kv_v1_BatchWriteResult__Output } from './atoll/kv/v1/BatchWriteResult.js';
import type { Change as _atoll_kv_v1_Change, Change__Output as _atoll_kv_v1_Change__Output } from './atoll/kv/v1/Change.js';
import type { Clear as _atoll_kv_v1_Clear, Clear__Output as _atoll_kv_v1_Clear__Output } from './atoll/kv/v1/Clear.js';
import type { Consistency as _atoll_kv_v1_Consistency, Consistency__Output as _atoll_kv_v1_Consistency__Output } from './atoll/kv/v1/Consistency.js';
import type { DeleteRequest as _atoll_kv_v1_DeleteRequest, DeleteRequest__Output as _atoll_kv_v1_DeleteRequest__Output } from './atoll/kv/v1/DeleteRequest.js';
import type { DeleteResponse as _atoll_kv_v1_DeleteResponse, DeleteResponse__Output as _atoll_kv_v1_DeleteResponse__Output } from './atoll/kv/v1/DeleteResponse.js';
import type { Dot as _atoll_kv_v1_Dot, Dot__Output as _atoll_kv_v1_Dot__Output } from './atoll/kv/v1/Dot.js';
import type { Element as _atoll_kv_v1_Element, Element__Output as _atoll_kv_v1_Element__Output } from './atoll/kv/v1/Element.js';
import type { GetLayoutRequest as _atoll_kv_v1_GetLayoutRequest, GetLayoutRequest__Output as _atoll_kv_v1_GetLayoutRequest__Output } from './atoll/kv/v1/GetLayoutRequest.js';
import type { GetLayoutResponse as _atoll_kv_v1_GetLayoutResponse, GetLayoutResponse__Output as _atoll_kv_v1_GetLayoutResponse__Output } from './atoll/kv/v1/GetLayoutResponse.js';
import type { GetRequest as _atoll_kv_v1_GetRequest, GetRequest__Output as _atoll_kv_v1_GetRequest__Output } from './atoll/kv/v1/GetRequest.js';
import type { GetResponse as _atoll_kv_v1_GetResponse, GetResponse__Output as _atoll_kv_v1_GetResponse__Output } from './atoll/kv/v1/GetResponse.js';
import type { ItemError as _atoll_kv_v1_ItemError, ItemError__Output as _atoll_kv_v1_ItemError__Output } from './atoll/kv/v1/ItemError.js';
import type { KvServiceClient as _atoll_kv_v1_KvServiceClient, KvServiceDefinition as _atoll_kv_v1_KvServiceDefinition } from './atoll/kv/v1/KvService.js';
import type { Layout as _atoll_kv_v1_Layout, Layout__Output as _atoll_kv_v1_Layout__Output } from './atoll/kv/v1/Layout.js';
import type { Member as _atoll_kv_v1_Member, Member__Output as _atoll_kv_v1_Member__Output } from './atoll/kv/v1/Member.js';
import type { Members as _atoll_kv_v1_Members, Members__Output as _atoll_kv_v1_Members__Output } from './atoll/kv/v1/Members.js';
import type { Operation as _atoll_kv_v1_Operation, Operation__Output as _atoll_kv_v1_Operation__Output } from './atoll/kv/v1/Operation.js';
import type { PipelineRequest as _atoll_kv_v1_PipelineRequest, PipelineRequest__Output as _atoll_kv_v1_PipelineRequest__Output } from './atoll/kv/v1/PipelineRequest.js';
import type { PipelineResponse as _atoll_kv_v1_PipelineResponse, PipelineResponse__Output as _atoll_kv_v1_PipelineResponse__Output } from './atoll/kv/v1/PipelineResponse.js';
import type { PutRequest as _atoll_kv_v1_PutRequest, PutRequest__Output as _atoll_kv_v1_PutRequest__Output } from './atoll/kv/v1/PutRequest.js';
import type { PutResponse as _atoll_kv_v1_PutResponse, PutResponse__Output as _atoll_kv_v1_PutResponse__Output } from './atoll/kv/v1/PutResponse.js';
import type { ReplicaSet as _atoll_kv_v1_ReplicaSet, ReplicaSet__Output as _atoll_kv_v1_ReplicaSet__Output } from './atoll/kv/v1/ReplicaSet.js';
import type { ReplyHeader as _atoll_kv_v1_ReplyHeader, ReplyHeader__Output as _atoll_kv_v1_ReplyHeader__Output } from './atoll/kv/v1/ReplyHeader.js';
import type { RequestOptions as _atoll_kv_v1_RequestOptions, RequestOptions__Output as _atoll_kv_v1_RequestOptions__Output } from './atoll/kv/v1/RequestOptions.js';
import type { ScanRequest as _atoll_kv_v1_ScanRequest, ScanRequest__Output as _atoll_kv_v1_ScanRequest__Output } from './atoll/kv/v1/ScanRequest.js';
import type { ScanResponse as _atoll_kv_v1_ScanResponse, ScanResponse__Output as _atoll_kv_v1_ScanResponse__Output } from './atoll/kv/v1/ScanResponse.js';
import type { ScanRow as _atoll_kv_v1_ScanRow, ScanRow__Output as _atoll_kv_v1_ScanRow__Output } from './atoll/kv/v1/ScanRow.js';
import type { Share as _atoll_kv_v1_Share, Share__Output as _atoll_kv_v1_Share__Output } from './atoll/kv/v1/Share.js';
import type { UpdateRequest as _atoll_kv_v1_UpdateRequest, UpdateRequest__Output as _atoll_kv_v1_UpdateRequest__Output } from './atoll/kv/v1/UpdateRequest.js';
import type { UpdateResponse as _atoll_kv_v1_UpdateResponse, UpdateResponse__Output as _atoll_kv_v1_UpdateResponse__Output } from './atoll/kv/v1/UpdateResponse.js';
import type { Value as _atoll_kv_v1_Value, Value__Output as _atoll_kv_v1_Value__Output } from './atoll/kv/v1/Value.js';
import type { WatchRequest as _atoll_kv_v1_WatchRequest, WatchRequest__Output as _atoll_kv_v1_WatchRequest__Output } from './atoll/kv/v1/WatchRequest.js';
import type { WatchResponse as _atoll_kv_v1_WatchResponse, WatchResponse__Output as _atoll_kv_v1_WatchResponse__Output } from './atoll/kv/v1/WatchResponse.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  atoll: {
    admin: {
      v1: {
        AddUserRequest: MessageTypeDefinition<_atoll_admin_v1_AddUserRequest, _atoll_admin_v1_AddUserRequest__Output>
        AddUserResponse: MessageTypeDefinition<_atoll_admin_v1_AddUserResponse, _atoll_admin_v1_AddUserResponse__Output>
        /**
         * AdminService is what operators speak. It answers for the node asked, which sees its peers through their streams.
         */
        AdminService: SubtypeConstructor<typeof grpc.Client, _atoll_admin_v1_AdminServiceClient> & { service: _atoll_admin_v1_AdminServiceDefinition }
        AlterBucketRequest: MessageTypeDefinition<_atoll_admin_v1_AlterBucketRequest, _atoll_admin_v1_AlterBucketRequest__Output>
        AlterBucketResponse: MessageTypeDefinition<_atoll_admin_v1_AlterBucketResponse, _atoll_admin_v1_AlterBucketResponse__Output>
        Blocker: MessageTypeDefinition<_atoll_admin_v1_Blocker, _atoll_admin_v1_Blocker__Output>
        Bucket: MessageTypeDefinition<_atoll_admin_v1_Bucket, _atoll_admin_v1_Bucket__Output>
        BucketContents: MessageTypeDefinition<_atoll_admin_v1_BucketContents, _atoll_admin_v1_BucketContents__Output>
        CatchUpProgress: MessageTypeDefinition<_atoll_admin_v1_CatchUpProgress, _atoll_admin_v1_CatchUpProgress__Output>
        ChangeLayoutRequest: MessageTypeDefinition<_atoll_admin_v1_ChangeLayoutRequest, _atoll_admin_v1_ChangeLayoutRequest__Output>
        ChangeLayoutResponse: MessageTypeDefinition<_atoll_admin_v1_ChangeLayoutResponse, _atoll_admin_v1_ChangeLayoutResponse__Output>
        Conflict: MessageTypeDefinition<_atoll_admin_v1_Conflict, _atoll_admin_v1_Conflict__Output>
        ConflictSide: MessageTypeDefinition<_atoll_admin_v1_ConflictSide, _atoll_admin_v1_ConflictSide__Output>
        CreateTokenRequest: MessageTypeDefinition<_atoll_admin_v1_CreateTokenRequest, _atoll_admin_v1_CreateTokenRequest__Output>
        CreateTokenResponse: MessageTypeDefinition<_atoll_admin_v1_CreateTokenResponse, _atoll_admin_v1_CreateTokenResponse__Output>
        DescribeLayoutRequest: MessageTypeDefinition<_atoll_admin_v1_DescribeLayoutRequest, _atoll_admin_v1_DescribeLayoutRequest__Output>
        DescribeLayoutResponse: MessageTypeDefinition<_atoll_admin_v1_DescribeLayoutResponse, _atoll_admin_v1_DescribeLayoutResponse__Output>
        FinalizeRequest: MessageTypeDefinition<_atoll_admin_v1_FinalizeRequest, _atoll_admin_v1_FinalizeRequest__Output>
        FinalizeResponse: MessageTypeDefinition<_atoll_admin_v1_FinalizeResponse, _atoll_admin_v1_FinalizeResponse__Output>
        GetCallerRequest: MessageTypeDefinition<_atoll_admin_v1_GetCallerRequest, _atoll_admin_v1_GetCallerRequest__Output>
        GetCallerResponse: MessageTypeDefinition<_atoll_admin_v1_GetCallerResponse, _atoll_admin_v1_GetCallerResponse__Output>
        GetClusterStatusRequest: MessageTypeDefinition<_atoll_admin_v1_GetClusterStatusRequest, _atoll_admin_v1_GetClusterStatusRequest__Output>
        GetClusterStatusResponse: MessageTypeDefinition<_atoll_admin_v1_GetClusterStatusResponse, _atoll_admin_v1_GetClusterStatusResponse__Output>
        GetDigestRequest: MessageTypeDefinition<_atoll_admin_v1_GetDigestRequest, _atoll_admin_v1_GetDigestRequest__Output>
        GetDigestResponse: MessageTypeDefinition<_atoll_admin_v1_GetDigestResponse, _atoll_admin_v1_GetDigestResponse__Output>
        GetLagRequest: MessageTypeDefinition<_atoll_admin_v1_GetLagRequest, _atoll_admin_v1_GetLagRequest__Output>
        GetLagResponse: MessageTypeDefinition<_atoll_admin_v1_GetLagResponse, _atoll_admin_v1_GetLagResponse__Output>
        GetStatusRequest: MessageTypeDefinition<_atoll_admin_v1_GetStatusRequest, _atoll_admin_v1_GetStatusRequest__Output>
        GetStatusResponse: MessageTypeDefinition<_atoll_admin_v1_GetStatusResponse, _atoll_admin_v1_GetStatusResponse__Output>
        GrantRightRequest: MessageTypeDefinition<_atoll_admin_v1_GrantRightRequest, _atoll_admin_v1_GrantRightRequest__Output>
        GrantRightResponse: MessageTypeDefinition<_atoll_admin_v1_GrantRightResponse, _atoll_admin_v1_GrantRightResponse__Output>
        LayoutAction: EnumTypeDefinition
        LayoutDispute: MessageTypeDefinition<_atoll_admin_v1_LayoutDispute, _atoll_admin_v1_LayoutDispute__Output>
        LayoutMember: MessageTypeDefinition<_atoll_admin_v1_LayoutMember, _atoll_admin_v1_LayoutMember__Output>
        LayoutPlan: MessageTypeDefinition<_atoll_admin_v1_LayoutPlan, _atoll_admin_v1_LayoutPlan__Output>
        ListBucketsRequest: MessageTypeDefinition<_atoll_admin_v1_ListBucketsRequest, _atoll_admin_v1_ListBucketsRequest__Output>
        ListBucketsResponse: MessageTypeDefinition<_atoll_admin_v1_ListBucketsResponse, _atoll_admin_v1_ListBucketsResponse__Output>
        ListConflictsRequest: MessageTypeDefinition<_atoll_admin_v1_ListConflictsRequest, _atoll_admin_v1_ListConflictsRequest__Output>
        ListConflictsResponse: MessageTypeDefinition<_atoll_admin_v1_ListConflictsResponse, _atoll_admin_v1_ListConflictsResponse__Output>
        ListHintsRequest: MessageTypeDefinition<_atoll_admin_v1_ListHintsRequest, _atoll_admin_v1_ListHintsRequest__Output>
        ListHintsResponse: MessageTypeDefinition<_atoll_admin_v1_ListHintsResponse, _atoll_admin_v1_ListHintsResponse__Output>
        ListUsersRequest: MessageTypeDefinition<_atoll_admin_v1_ListUsersRequest, _atoll_admin_v1_ListUsersRequest__Output>
        ListUsersResponse: MessageTypeDefinition<_atoll_admin_v1_ListUsersResponse, _atoll_admin_v1_ListUsersResponse__Output>
        MemberStatus: MessageTypeDefinition<_atoll_admin_v1_MemberStatus, _atoll_admin_v1_MemberStatus__Output>
        MoveProgress: MessageTypeDefinition<_atoll_admin_v1_MoveProgress, _atoll_admin_v1_MoveProgress__Output>
        MoveStep: EnumTypeDefinition
        MovingPartition: MessageTypeDefinition<_atoll_admin_v1_MovingPartition, _atoll_admin_v1_MovingPartition__Output>
        NodeState: EnumTypeDefinition
        PartitionRow: MessageTypeDefinition<_atoll_admin_v1_PartitionRow, _atoll_admin_v1_PartitionRow__Output>
        PeerHints: MessageTypeDefinition<_atoll_admin_v1_PeerHints, _atoll_admin_v1_PeerHints__Output>
        PeerLag: MessageTypeDefinition<_atoll_admin_v1_PeerLag, _atoll_admin_v1_PeerLag__Output>
        PeerStatus: MessageTypeDefinition<_atoll_admin_v1_PeerStatus, _atoll_admin_v1_PeerStatus__Output>
        PlannedFlow: MessageTypeDefinition<_atoll_admin_v1_PlannedFlow, _atoll_admin_v1_PlannedFlow__Output>
        PlannedMember: MessageTypeDefinition<_atoll_admin_v1_PlannedMember, _atoll_admin_v1_PlannedMember__Output>
        ReadDigestRequest: MessageTypeDefinition<_atoll_admin_v1_ReadDigestRequest, _atoll_admin_v1_ReadDigestRequest__Output>
        ReadDigestResponse: MessageTypeDefinition<_atoll_admin_v1_ReadDigestResponse, _atoll_admin_v1_ReadDigestResponse__Output>
        ReadPartitionRequest: MessageTypeDefinition<_atoll_admin_v1_ReadPartitionRequest, _atoll_admin_v1_ReadPartitionRequest__Output>
        ReadPartitionResponse: MessageTypeDefinition<_atoll_admin_v1_ReadPartitionResponse, _atoll_admin_v1_ReadPartitionResponse__Output>
        RegionDelay: MessageTypeDefinition<_atoll_admin_v1_RegionDelay, _atoll_admin_v1_RegionDelay__Output>
        RegionLag: MessageTypeDefinition<_atoll_admin_v1_RegionLag, _atoll_admin_v1_RegionLag__Output>
        RegionStatus: MessageTypeDefinition<_atoll_admin_v1_RegionStatus, _atoll_admin_v1_RegionStatus__Output>
        RemoveMemberRequest: MessageTypeDefinition<_atoll_admin_v1_RemoveMemberRequest, _atoll_admin_v1_RemoveMemberRequest__Output>
        RemoveMemberResponse: MessageTypeDefinition<_atoll_admin_v1_RemoveMemberResponse, _atoll_admin_v1_RemoveMemberResponse__Output>
        RemoveTokenRequest: MessageTypeDefinition<_atoll_admin_v1_RemoveTokenRequest, _atoll_admin_v1_RemoveTokenRequest__Output>
        RemoveTokenResponse: MessageTypeDefinition<_atoll_admin_v1_RemoveTokenResponse, _atoll_admin_v1_RemoveTokenResponse__Output>
        RemoveUserRequest: MessageTypeDefinition<_atoll_admin_v1_RemoveUserRequest, _atoll_admin_v1_RemoveUserRequest__Output>
        RemoveUserResponse: MessageTypeDefinition<_atoll_admin_v1_RemoveUserResponse, _atoll_admin_v1_RemoveUserResponse__Output>
        RepairRequest: MessageTypeDefinition<_atoll_admin_v1_RepairRequest, _atoll_admin_v1_RepairRequest__Output>
        RepairResponse: MessageTypeDefinition<_atoll_admin_v1_RepairResponse, _atoll_admin_v1_RepairResponse__Output>
        RevokeRightRequest: MessageTypeDefinition<_atoll_admin_v1_RevokeRightRequest, _atoll_admin_v1_RevokeRightRequest__Output>
        RevokeRightResponse: MessageTypeDefinition<_atoll_admin_v1_RevokeRightResponse, _atoll_admin_v1_RevokeRightResponse__Output>
        Right: MessageTypeDefinition<_atoll_admin_v1_Right, _atoll_admin_v1_Right__Output>
        Risk: MessageTypeDefinition<_atoll_admin_v1_Risk, _atoll_admin_v1_Risk__Output>
        RiskKind: EnumTypeDefinition
        SetPasswordRequest: MessageTypeDefinition<_atoll_admin_v1_SetPasswordRequest, _atoll_admin_v1_SetPasswordRequest__Output>
        SetPasswordResponse: MessageTypeDefinition<_atoll_admin_v1_SetPasswordResponse, _atoll_admin_v1_SetPasswordResponse__Output>
        TokenInfo: MessageTypeDefinition<_atoll_admin_v1_TokenInfo, _atoll_admin_v1_TokenInfo__Output>
        User: MessageTypeDefinition<_atoll_admin_v1_User, _atoll_admin_v1_User__Output>
        Verb: EnumTypeDefinition
      }
    }
    kv: {
      v1: {
        Address: MessageTypeDefinition<_atoll_kv_v1_Address, _atoll_kv_v1_Address__Output>
        BatchGetRequest: MessageTypeDefinition<_atoll_kv_v1_BatchGetRequest, _atoll_kv_v1_BatchGetRequest__Output>
        BatchGetResponse: MessageTypeDefinition<_atoll_kv_v1_BatchGetResponse, _atoll_kv_v1_BatchGetResponse__Output>
        BatchGetResult: MessageTypeDefinition<_atoll_kv_v1_BatchGetResult, _atoll_kv_v1_BatchGetResult__Output>
        BatchWriteItem: MessageTypeDefinition<_atoll_kv_v1_BatchWriteItem, _atoll_kv_v1_BatchWriteItem__Output>
        BatchWriteRequest: MessageTypeDefinition<_atoll_kv_v1_BatchWriteRequest, _atoll_kv_v1_BatchWriteRequest__Output>
        BatchWriteResponse: MessageTypeDefinition<_atoll_kv_v1_BatchWriteResponse, _atoll_kv_v1_BatchWriteResponse__Output>
        BatchWriteResult: MessageTypeDefinition<_atoll_kv_v1_BatchWriteResult, _atoll_kv_v1_BatchWriteResult__Output>
        Change: MessageTypeDefinition<_atoll_kv_v1_Change, _atoll_kv_v1_Change__Output>
        Clear: MessageTypeDefinition<_atoll_kv_v1_Clear, _atoll_kv_v1_Clear__Output>
        Consistency: MessageTypeDefinition<_atoll_kv_v1_Consistency, _atoll_kv_v1_Consistency__Output>
        ConsistencyLevel: EnumTypeDefinition
        DataType: EnumTypeDefinition
        DeleteRequest: MessageTypeDefinition<_atoll_kv_v1_DeleteRequest, _atoll_kv_v1_DeleteRequest__Output>
        DeleteResponse: MessageTypeDefinition<_atoll_kv_v1_DeleteResponse, _atoll_kv_v1_DeleteResponse__Output>
        Dot: MessageTypeDefinition<_atoll_kv_v1_Dot, _atoll_kv_v1_Dot__Output>
        Element: MessageTypeDefinition<_atoll_kv_v1_Element, _atoll_kv_v1_Element__Output>
        ErrorReason: EnumTypeDefinition
        GetLayoutRequest: MessageTypeDefinition<_atoll_kv_v1_GetLayoutRequest, _atoll_kv_v1_GetLayoutRequest__Output>
        GetLayoutResponse: MessageTypeDefinition<_atoll_kv_v1_GetLayoutResponse, _atoll_kv_v1_GetLayoutResponse__Output>
        GetRequest: MessageTypeDefinition<_atoll_kv_v1_GetRequest, _atoll_kv_v1_GetRequest__Output>
        GetResponse: MessageTypeDefinition<_atoll_kv_v1_GetResponse, _atoll_kv_v1_GetResponse__Output>
        ItemError: MessageTypeDefinition<_atoll_kv_v1_ItemError, _atoll_kv_v1_ItemError__Output>
        /**
         * KvService is what applications speak. Any node takes any request; a node that holds no replica of the key
         * forwards it to one that does. Limits are the server's. A request with a key, a value or a batch beyond them gets
         * INVALID_ARGUMENT that names the field, and one that is too long as a whole RESOURCE_EXHAUSTED without a reason.
         * 
         * Errors carry a google.rpc.Status in `grpc-status-details-bin` with a google.rpc.ErrorInfo of domain "atolldb",
         * whose `reason` is the name of an ErrorReason without its prefix.
         */
        KvService: SubtypeConstructor<typeof grpc.Client, _atoll_kv_v1_KvServiceClient> & { service: _atoll_kv_v1_KvServiceDefinition }
        Layout: MessageTypeDefinition<_atoll_kv_v1_Layout, _atoll_kv_v1_Layout__Output>
        Member: MessageTypeDefinition<_atoll_kv_v1_Member, _atoll_kv_v1_Member__Output>
        Members: MessageTypeDefinition<_atoll_kv_v1_Members, _atoll_kv_v1_Members__Output>
        Operation: MessageTypeDefinition<_atoll_kv_v1_Operation, _atoll_kv_v1_Operation__Output>
        PipelineRequest: MessageTypeDefinition<_atoll_kv_v1_PipelineRequest, _atoll_kv_v1_PipelineRequest__Output>
        PipelineResponse: MessageTypeDefinition<_atoll_kv_v1_PipelineResponse, _atoll_kv_v1_PipelineResponse__Output>
        PutRequest: MessageTypeDefinition<_atoll_kv_v1_PutRequest, _atoll_kv_v1_PutRequest__Output>
        PutResponse: MessageTypeDefinition<_atoll_kv_v1_PutResponse, _atoll_kv_v1_PutResponse__Output>
        ReplicaSet: MessageTypeDefinition<_atoll_kv_v1_ReplicaSet, _atoll_kv_v1_ReplicaSet__Output>
        ReplyHeader: MessageTypeDefinition<_atoll_kv_v1_ReplyHeader, _atoll_kv_v1_ReplyHeader__Output>
        RequestOptions: MessageTypeDefinition<_atoll_kv_v1_RequestOptions, _atoll_kv_v1_RequestOptions__Output>
        ScanRequest: MessageTypeDefinition<_atoll_kv_v1_ScanRequest, _atoll_kv_v1_ScanRequest__Output>
        ScanResponse: MessageTypeDefinition<_atoll_kv_v1_ScanResponse, _atoll_kv_v1_ScanResponse__Output>
        ScanRow: MessageTypeDefinition<_atoll_kv_v1_ScanRow, _atoll_kv_v1_ScanRow__Output>
        Share: MessageTypeDefinition<_atoll_kv_v1_Share, _atoll_kv_v1_Share__Output>
        UpdateRequest: MessageTypeDefinition<_atoll_kv_v1_UpdateRequest, _atoll_kv_v1_UpdateRequest__Output>
        UpdateResponse: MessageTypeDefinition<_atoll_kv_v1_UpdateResponse, _atoll_kv_v1_UpdateResponse__Output>
        Value: MessageTypeDefinition<_atoll_kv_v1_Value, _atoll_kv_v1_Value__Output>
        ValueEncoding: EnumTypeDefinition
        WatchRequest: MessageTypeDefinition<_atoll_kv_v1_WatchRequest, _atoll_kv_v1_WatchRequest__Output>
        WatchResponse: MessageTypeDefinition<_atoll_kv_v1_WatchResponse, _atoll_kv_v1_WatchResponse__Output>
        WriteOrder: EnumTypeDefinition
      }
    }
  }
}

