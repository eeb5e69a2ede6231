/** What atoll/admin/v1/admin.proto says, as protobufjs' JSON. */
export const descriptor = `{
 "nested": {
  "atoll": {
   "nested": {
    "admin": {
     "nested": {
      "v1": {
       "options": {
        "go_package": "atolldb/atoll/admin/v1;adminv1"
       },
       "nested": {
        "AdminService": {
         "methods": {
          "GetStatus": {
           "requestType": "GetStatusRequest",
           "responseType": "GetStatusResponse"
          },
          "GetClusterStatus": {
           "requestType": "GetClusterStatusRequest",
           "responseType": "GetClusterStatusResponse"
          },
          "GetLag": {
           "requestType": "GetLagRequest",
           "responseType": "GetLagResponse"
          },
          "GetDigest": {
           "requestType": "GetDigestRequest",
           "responseType": "GetDigestResponse"
          },
          "ReadDigest": {
           "requestType": "ReadDigestRequest",
           "responseType": "ReadDigestResponse",
           "responseStream": true
          },
          "ListHints": {
           "requestType": "ListHintsRequest",
           "responseType": "ListHintsResponse"
          },
          "Repair": {
           "requestType": "RepairRequest",
           "responseType": "RepairResponse",
           "responseStream": true
          },
          "ListConflicts": {
           "requestType": "ListConflictsRequest",
           "responseType": "ListConflictsResponse"
          },
          "RemoveMember": {
           "requestType": "RemoveMemberRequest",
           "responseType": "RemoveMemberResponse"
          },
          "Finalize": {
           "requestType": "FinalizeRequest",
           "responseType": "FinalizeResponse"
          },
          "DescribeLayout": {
           "requestType": "DescribeLayoutRequest",
           "responseType": "DescribeLayoutResponse"
          },
          "ChangeLayout": {
           "requestType": "ChangeLayoutRequest",
           "responseType": "ChangeLayoutResponse"
          },
          "ReadPartition": {
           "requestType": "ReadPartitionRequest",
           "responseType": "ReadPartitionResponse",
           "responseStream": true
          },
          "ListBuckets": {
           "requestType": "ListBucketsRequest",
           "responseType": "ListBucketsResponse"
          },
          "AlterBucket": {
           "requestType": "AlterBucketRequest",
           "responseType": "AlterBucketResponse"
          },
          "GetCaller": {
           "requestType": "GetCallerRequest",
           "responseType": "GetCallerResponse"
          },
          "ListUsers": {
           "requestType": "ListUsersRequest",
           "responseType": "ListUsersResponse"
          },
          "AddUser": {
           "requestType": "AddUserRequest",
           "responseType": "AddUserResponse"
          },
          "SetPassword": {
           "requestType": "SetPasswordRequest",
           "responseType": "SetPasswordResponse"
          },
          "RemoveUser": {
           "requestType": "RemoveUserRequest",
           "responseType": "RemoveUserResponse"
          },
          "GrantRight": {
           "requestType": "GrantRightRequest",
           "responseType": "GrantRightResponse"
          },
          "RevokeRight": {
           "requestType": "RevokeRightRequest",
           "responseType": "RevokeRightResponse"
          },
          "CreateToken": {
           "requestType": "CreateTokenRequest",
           "responseType": "CreateTokenResponse"
          },
          "RemoveToken": {
           "requestType": "RemoveTokenRequest",
           "responseType": "RemoveTokenResponse"
          }
         }
        },
        "NodeState": {
         "values": {
          "NODE_STATE_UNSPECIFIED": 0,
          "NODE_STATE_JOINING": 1,
          "NODE_STATE_READY": 2,
          "NODE_STATE_CATCHING_UP": 3,
          "NODE_STATE_DRAINING": 4,
          "NODE_STATE_RECOVERING": 5
         }
        },
        "GetStatusRequest": {
         "fields": {}
        },
        "GetStatusResponse": {
         "fields": {
          "clusterId": {
           "type": "string",
           "id": 1
          },
          "nodeId": {
           "type": "string",
           "id": 2
          },
          "region": {
           "type": "string",
           "id": 3
          },
          "version": {
           "type": "string",
           "id": 4
          },
          "state": {
           "type": "NodeState",
           "id": 5
          },
          "reason": {
           "type": "string",
           "id": 6
          },
          "incarnation": {
           "type": "uint64",
           "id": 7
          },
          "layoutVersion": {
           "type": "uint64",
           "id": 8
          },
          "uptimeMs": {
           "type": "uint64",
           "id": 9
          },
          "partitionsHeld": {
           "type": "uint32",
           "id": 10
          },
          "partitionsCatchingUp": {
           "type": "uint32",
           "id": 11
          },
          "peers": {
           "rule": "repeated",
           "type": "PeerStatus",
           "id": 12
          },
          "catchUp": {
           "type": "CatchUpProgress",
           "id": 13
          },
          "purgeBlockers": {
           "rule": "repeated",
           "type": "Blocker",
           "id": 14
          },
          "rowsToReclaim": {
           "type": "uint64",
           "id": 15
          },
          "reclaimBlockers": {
           "rule": "repeated",
           "type": "Blocker",
           "id": 16
          },
          "layoutDisputes": {
           "rule": "repeated",
           "type": "LayoutDispute",
           "id": 17
          },
          "writeProblem": {
           "type": "string",
           "id": 18
          },
          "certificateExpiresAtMs": {
           "type": "uint64",
           "id": 19
          },
          "isUpgradeOpen": {
           "type": "bool",
           "id": 20
          }
         }
        },
        "LayoutDispute": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "difference": {
           "type": "string",
           "id": 2
          }
         }
        },
        "Blocker": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "blockingMs": {
           "type": "uint64",
           "id": 2
          },
          "partitions": {
           "type": "uint32",
           "id": 3
          }
         }
        },
        "CatchUpProgress": {
         "fields": {
          "partitions": {
           "type": "uint32",
           "id": 1
          },
          "fullSyncs": {
           "type": "uint32",
           "id": 2
          },
          "dotsTotal": {
           "type": "uint64",
           "id": 3
          },
          "dotsDone": {
           "type": "uint64",
           "id": 4
          },
          "rowsReceived": {
           "type": "uint64",
           "id": 5
          }
         }
        },
        "PeerStatus": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "region": {
           "type": "string",
           "id": 2
          },
          "isConnected": {
           "type": "bool",
           "id": 3
          },
          "isAlive": {
           "type": "bool",
           "id": 4
          },
          "incarnation": {
           "type": "uint64",
           "id": 5
          },
          "roundTripMs": {
           "type": "double",
           "id": 6
          },
          "lastHeardMs": {
           "type": "uint64",
           "id": 7
          },
          "queueBytes": {
           "type": "uint64",
           "id": 8
          },
          "clockOffsetMs": {
           "type": "double",
           "id": 9
          },
          "problem": {
           "type": "string",
           "id": 10
          }
         }
        },
        "GetClusterStatusRequest": {
         "fields": {}
        },
        "GetClusterStatusResponse": {
         "fields": {
          "risks": {
           "rule": "repeated",
           "type": "Risk",
           "id": 1
          },
          "regions": {
           "rule": "repeated",
           "type": "RegionStatus",
           "id": 2
          },
          "members": {
           "rule": "repeated",
           "type": "MemberStatus",
           "id": 3
          },
          "layoutVersion": {
           "type": "uint64",
           "id": 4
          }
         }
        },
        "RiskKind": {
         "values": {
          "RISK_KIND_UNSPECIFIED": 0,
          "RISK_KIND_NO_COPY": 1,
          "RISK_KIND_NO_QUORUM": 2,
          "RISK_KIND_ONE_COPY": 3,
          "RISK_KIND_NO_SPARE": 4,
          "RISK_KIND_DISK": 5,
          "RISK_KIND_CERTIFICATE": 6,
          "RISK_KIND_CLOCK": 7,
          "RISK_KIND_LAG": 8,
          "RISK_KIND_DELETES": 9,
          "RISK_KIND_OPEN_NODE": 10,
          "RISK_KIND_NO_LINK": 11,
          "RISK_KIND_MOVE_STALLED": 12,
          "RISK_KIND_SIGN_IN": 13,
          "RISK_KIND_PARTIAL_REGION": 14,
          "RISK_KIND_DATA_LOST": 15,
          "RISK_KIND_NO_REPORT": 16,
          "RISK_KIND_ROWS_DAMAGED": 17,
          "RISK_KIND_OUTDATED_NODE": 18
         }
        },
        "Risk": {
         "fields": {
          "kind": {
           "type": "RiskKind",
           "id": 1
          },
          "region": {
           "type": "string",
           "id": 2
          },
          "nodeId": {
           "type": "string",
           "id": 3
          },
          "message": {
           "type": "string",
           "id": 4
          }
         }
        },
        "RegionStatus": {
         "fields": {
          "region": {
           "type": "string",
           "id": 1
          },
          "nodes": {
           "type": "uint32",
           "id": 2
          },
          "nodesAlive": {
           "type": "uint32",
           "id": 3
          },
          "partitions": {
           "type": "uint32",
           "id": 4
          },
          "partitionsShort": {
           "type": "uint32",
           "id": 5
          },
          "partitionsWithoutQuorum": {
           "type": "uint32",
           "id": 6
          },
          "delays": {
           "rule": "repeated",
           "type": "RegionDelay",
           "id": 7
          },
          "copies": {
           "type": "uint32",
           "id": 8
          },
          "essentialHosts": {
           "rule": "repeated",
           "type": "string",
           "id": 9
          }
         }
        },
        "RegionDelay": {
         "fields": {
          "region": {
           "type": "string",
           "id": 1
          },
          "delayMs": {
           "type": "double",
           "id": 2
          },
          "silentMs": {
           "type": "uint64",
           "id": 3
          }
         }
        },
        "MemberStatus": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "region": {
           "type": "string",
           "id": 2
          },
          "isAlive": {
           "type": "bool",
           "id": 3
          },
          "version": {
           "type": "string",
           "id": 4
          },
          "state": {
           "type": "NodeState",
           "id": 5
          },
          "partitionsHeld": {
           "type": "uint32",
           "id": 6
          },
          "partitionsCatchingUp": {
           "type": "uint32",
           "id": 7
          },
          "diskTotalBytes": {
           "type": "uint64",
           "id": 8
          },
          "diskFreeBytes": {
           "type": "uint64",
           "id": 9
          },
          "dataBytes": {
           "type": "uint64",
           "id": 10
          },
          "hintsPending": {
           "type": "uint64",
           "id": 11
          },
          "oldestHintMs": {
           "type": "uint64",
           "id": 12
          },
          "deletesBlockedMs": {
           "type": "uint64",
           "id": 13
          },
          "auditAgeMs": {
           "type": "uint64",
           "id": 14
          },
          "clockOffsetMs": {
           "type": "double",
           "id": 15
          },
          "certificateExpiresAtMs": {
           "type": "uint64",
           "id": 16
          },
          "operationsPerSecond": {
           "type": "uint64",
           "id": 17
          },
          "p50Ms": {
           "type": "double",
           "id": 18
          },
          "p99Ms": {
           "type": "double",
           "id": 19
          },
          "commitMs": {
           "type": "double",
           "id": 20
          }
         }
        },
        "GetLagRequest": {
         "fields": {}
        },
        "GetLagResponse": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "peers": {
           "rule": "repeated",
           "type": "PeerLag",
           "id": 2
          },
          "regions": {
           "rule": "repeated",
           "type": "RegionLag",
           "id": 3
          }
         }
        },
        "PeerLag": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "region": {
           "type": "string",
           "id": 2
          },
          "dotsBehind": {
           "type": "uint64",
           "id": 3
          },
          "dotsMissing": {
           "type": "uint64",
           "id": 4
          },
          "partitionsBehind": {
           "type": "uint32",
           "id": 5
          },
          "silentMs": {
           "type": "uint64",
           "id": 6
          }
         }
        },
        "RegionLag": {
         "fields": {
          "region": {
           "type": "string",
           "id": 1
          },
          "count": {
           "type": "uint64",
           "id": 2
          },
          "p50Ms": {
           "type": "double",
           "id": 3
          },
          "p99Ms": {
           "type": "double",
           "id": 4
          },
          "maxMs": {
           "type": "double",
           "id": 5
          },
          "recentMaxMs": {
           "type": "double",
           "id": 6
          }
         }
        },
        "GetDigestRequest": {
         "fields": {
          "isSummaryOnly": {
           "type": "bool",
           "id": 1
          }
         }
        },
        "GetDigestResponse": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "partitions": {
           "keyType": "uint32",
           "type": "string",
           "id": 2
          },
          "all": {
           "type": "string",
           "id": 3
          },
          "rows": {
           "type": "uint64",
           "id": 4
          }
         }
        },
        "ReadDigestRequest": {
         "fields": {
          "isSummaryOnly": {
           "type": "bool",
           "id": 1
          }
         }
        },
        "ReadDigestResponse": {
         "fields": {
          "partitionsDone": {
           "type": "uint32",
           "id": 1
          },
          "partitionsTotal": {
           "type": "uint32",
           "id": 2
          },
          "rowsRead": {
           "type": "uint64",
           "id": 3
          },
          "digest": {
           "type": "GetDigestResponse",
           "id": 4
          }
         }
        },
        "ListHintsRequest": {
         "fields": {}
        },
        "ListHintsResponse": {
         "fields": {
          "peers": {
           "rule": "repeated",
           "type": "PeerHints",
           "id": 1
          }
         }
        },
        "PeerHints": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "pending": {
           "type": "uint64",
           "id": 2
          },
          "oldestAgeMs": {
           "type": "uint64",
           "id": 3
          },
          "ratePerSecond": {
           "type": "double",
           "id": 4
          },
          "estimatedMs": {
           "type": "uint64",
           "id": 5
          },
          "isFullSyncDue": {
           "type": "bool",
           "id": 6
          },
          "created": {
           "type": "uint64",
           "id": 7
          },
          "delivered": {
           "type": "uint64",
           "id": 8
          },
          "expired": {
           "type": "uint64",
           "id": 9
          },
          "dropped": {
           "type": "uint64",
           "id": 10
          },
          "copiesHeld": {
           "type": "uint64",
           "id": 11
          }
         }
        },
        "RepairRequest": {
         "fields": {
          "isFull": {
           "type": "bool",
           "id": 1
          }
         }
        },
        "RepairResponse": {
         "fields": {
          "partitionsDone": {
           "type": "uint32",
           "id": 1
          },
          "partitionsTotal": {
           "type": "uint32",
           "id": 2
          },
          "rowsRepaired": {
           "type": "uint64",
           "id": 3
          },
          "partitionsDiffering": {
           "type": "uint32",
           "id": 4
          },
          "nodesMissed": {
           "rule": "repeated",
           "type": "string",
           "id": 5
          },
          "rowsHealed": {
           "type": "uint64",
           "id": 6
          },
          "rowsLost": {
           "type": "uint64",
           "id": 7
          },
          "rowsWaiting": {
           "type": "uint32",
           "id": 8
          }
         }
        },
        "ListConflictsRequest": {
         "fields": {
          "bucket": {
           "type": "string",
           "id": 1
          },
          "prefix": {
           "type": "bytes",
           "id": 2
          },
          "isValuesShown": {
           "type": "bool",
           "id": 3
          },
          "pageSize": {
           "type": "uint32",
           "id": 4
          },
          "pageToken": {
           "type": "string",
           "id": 5
          }
         }
        },
        "ListConflictsResponse": {
         "fields": {
          "conflicts": {
           "rule": "repeated",
           "type": "Conflict",
           "id": 1
          },
          "nextPageToken": {
           "type": "string",
           "id": 2
          }
         }
        },
        "Conflict": {
         "fields": {
          "bucket": {
           "type": "string",
           "id": 1
          },
          "key": {
           "type": "bytes",
           "id": 2
          },
          "path": {
           "rule": "repeated",
           "type": "bytes",
           "id": 3
          },
          "notedAtMs": {
           "type": "uint64",
           "id": 4
          },
          "kept": {
           "type": "ConflictSide",
           "id": 5
          },
          "discarded": {
           "type": "ConflictSide",
           "id": 6
          }
         }
        },
        "ConflictSide": {
         "fields": {
          "region": {
           "type": "string",
           "id": 1
          },
          "dot": {
           "type": "string",
           "id": 2
          },
          "hlc": {
           "type": "fixed64",
           "id": 3
          },
          "isDelete": {
           "type": "bool",
           "id": 4
          },
          "sizeBytes": {
           "type": "uint64",
           "id": 5
          },
          "data": {
           "type": "bytes",
           "id": 6
          },
          "encoding": {
           "type": "string",
           "id": 7
          }
         }
        },
        "RemoveMemberRequest": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          }
         }
        },
        "RemoveMemberResponse": {
         "fields": {
          "layoutVersion": {
           "type": "uint64",
           "id": 1
          }
         }
        },
        "FinalizeRequest": {
         "fields": {}
        },
        "FinalizeResponse": {
         "fields": {
          "level": {
           "type": "uint32",
           "id": 1
          },
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 2
          }
         }
        },
        "DescribeLayoutRequest": {
         "fields": {}
        },
        "DescribeLayoutResponse": {
         "fields": {
          "version": {
           "type": "uint64",
           "id": 1
          },
          "partitionCount": {
           "type": "uint32",
           "id": 2
          },
          "replicasPerRegion": {
           "type": "uint32",
           "id": 3
          },
          "members": {
           "rule": "repeated",
           "type": "LayoutMember",
           "id": 4
          },
          "plan": {
           "type": "LayoutPlan",
           "id": 5
          },
          "moving": {
           "rule": "repeated",
           "type": "MovingPartition",
           "id": 6
          },
          "waitsFor": {
           "rule": "repeated",
           "type": "string",
           "id": 7
          },
          "maxMbps": {
           "type": "uint32",
           "id": 8
          },
          "progress": {
           "type": "MoveProgress",
           "id": 9
          }
         }
        },
        "MoveProgress": {
         "oneofs": {
          "_partitions": {
           "oneof": [
            "partitions"
           ]
          },
          "_partitionsDone": {
           "oneof": [
            "partitionsDone"
           ]
          },
          "_partitionsPerSecond": {
           "oneof": [
            "partitionsPerSecond"
           ]
          },
          "_leftMs": {
           "oneof": [
            "leftMs"
           ]
          }
         },
         "fields": {
          "partitions": {
           "type": "uint32",
           "id": 1,
           "options": {
            "proto3_optional": true
           }
          },
          "partitionsDone": {
           "type": "uint32",
           "id": 2,
           "options": {
            "proto3_optional": true
           }
          },
          "partitionsPerSecond": {
           "type": "double",
           "id": 3,
           "options": {
            "proto3_optional": true
           }
          },
          "leftMs": {
           "type": "uint64",
           "id": 4,
           "options": {
            "proto3_optional": true
           }
          },
          "sinceStepMs": {
           "type": "uint64",
           "id": 5
          }
         }
        },
        "LayoutMember": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "region": {
           "type": "string",
           "id": 2
          },
          "zone": {
           "type": "string",
           "id": 3
          },
          "host": {
           "type": "string",
           "id": 4
          },
          "capacity": {
           "type": "uint32",
           "id": 5
          },
          "isAlive": {
           "type": "bool",
           "id": 6
          },
          "isLeaving": {
           "type": "bool",
           "id": 7
          },
          "partitions": {
           "type": "uint32",
           "id": 8
          },
          "dataBytes": {
           "type": "uint64",
           "id": 9
          }
         }
        },
        "LayoutPlan": {
         "fields": {
          "replicasPerRegion": {
           "type": "uint32",
           "id": 1
          },
          "members": {
           "rule": "repeated",
           "type": "PlannedMember",
           "id": 2
          },
          "partitionsMoved": {
           "type": "uint32",
           "id": 3
          },
          "problem": {
           "type": "string",
           "id": 4
          },
          "estimatedMs": {
           "type": "uint64",
           "id": 5
          },
          "flows": {
           "rule": "repeated",
           "type": "PlannedFlow",
           "id": 6
          }
         }
        },
        "PlannedFlow": {
         "fields": {
          "from": {
           "type": "string",
           "id": 1
          },
          "to": {
           "type": "string",
           "id": 2
          },
          "partitions": {
           "type": "uint32",
           "id": 3
          },
          "bytes": {
           "type": "uint64",
           "id": 4
          }
         }
        },
        "PlannedMember": {
         "fields": {
          "nodeId": {
           "type": "string",
           "id": 1
          },
          "capacity": {
           "type": "uint32",
           "id": 2
          },
          "isLeaving": {
           "type": "bool",
           "id": 3
          },
          "partitions": {
           "type": "uint32",
           "id": 4
          },
          "partitionsReceived": {
           "type": "uint32",
           "id": 5
          },
          "bytesReceived": {
           "type": "uint64",
           "id": 6
          },
          "bytesLacking": {
           "type": "uint64",
           "id": 7
          }
         }
        },
        "MoveStep": {
         "values": {
          "MOVE_STEP_UNSPECIFIED": 0,
          "MOVE_STEP_COPY": 1,
          "MOVE_STEP_BOTH": 2,
          "MOVE_STEP_LEAVE": 3
         }
        },
        "MovingPartition": {
         "fields": {
          "partition": {
           "type": "uint32",
           "id": 1
          },
          "step": {
           "type": "MoveStep",
           "id": 2
          },
          "fromMembers": {
           "rule": "repeated",
           "type": "uint32",
           "id": 3
          },
          "toMembers": {
           "rule": "repeated",
           "type": "uint32",
           "id": 4
          }
         }
        },
        "LayoutAction": {
         "values": {
          "LAYOUT_ACTION_UNSPECIFIED": 0,
          "LAYOUT_ACTION_PLAN": 1,
          "LAYOUT_ACTION_REVERT": 2,
          "LAYOUT_ACTION_APPLY": 3,
          "LAYOUT_ACTION_ABORT": 4,
          "LAYOUT_ACTION_GIVE_UP": 5
         }
        },
        "ChangeLayoutRequest": {
         "fields": {
          "action": {
           "type": "LayoutAction",
           "id": 1
          },
          "capacities": {
           "keyType": "string",
           "type": "uint32",
           "id": 2
          },
          "leaving": {
           "rule": "repeated",
           "type": "string",
           "id": 3
          },
          "replicasPerRegion": {
           "type": "uint32",
           "id": 4
          },
          "version": {
           "type": "uint64",
           "id": 5
          },
          "maxMbps": {
           "type": "uint32",
           "id": 6
          }
         }
        },
        "ChangeLayoutResponse": {
         "fields": {
          "layoutVersion": {
           "type": "uint64",
           "id": 1
          }
         }
        },
        "ReadPartitionRequest": {
         "fields": {
          "partition": {
           "type": "uint32",
           "id": 1
          },
          "clusterId": {
           "type": "string",
           "id": 2
          },
          "since": {
           "type": "bytes",
           "id": 3
          },
          "bucket": {
           "type": "string",
           "id": 4
          },
          "prefix": {
           "type": "bytes",
           "id": 5
          }
         }
        },
        "ReadPartitionResponse": {
         "oneofs": {
          "_holdsSince": {
           "oneof": [
            "holdsSince"
           ]
          }
         },
         "fields": {
          "position": {
           "type": "bytes",
           "id": 1
          },
          "isComplete": {
           "type": "bool",
           "id": 2
          },
          "takenAtMs": {
           "type": "uint64",
           "id": 3
          },
          "rows": {
           "rule": "repeated",
           "type": "PartitionRow",
           "id": 4
          },
          "isLast": {
           "type": "bool",
           "id": 5
          },
          "rowsTotal": {
           "type": "uint64",
           "id": 6
          },
          "unheardRegions": {
           "rule": "repeated",
           "type": "string",
           "id": 7
          },
          "holdsSince": {
           "type": "bool",
           "id": 8,
           "options": {
            "proto3_optional": true
           }
          }
         }
        },
        "PartitionRow": {
         "fields": {
          "type": {
           "type": "atoll.kv.v1.DataType",
           "id": 1
          },
          "bucket": {
           "type": "string",
           "id": 2
          },
          "key": {
           "type": "bytes",
           "id": 3
          },
          "isDeleted": {
           "type": "bool",
           "id": 4
          },
          "values": {
           "rule": "repeated",
           "type": "atoll.kv.v1.Value",
           "id": 5
          },
          "counter": {
           "type": "sint64",
           "id": 6
          },
          "flag": {
           "type": "bool",
           "id": 7
          },
          "element": {
           "type": "atoll.kv.v1.Element",
           "id": 8
          },
          "expiresAtMs": {
           "type": "uint64",
           "id": 9
          }
         }
        },
        "Verb": {
         "values": {
          "VERB_UNSPECIFIED": 0,
          "VERB_READ": 1,
          "VERB_WRITE": 2,
          "VERB_ADMIN": 3
         }
        },
        "Right": {
         "fields": {
          "verb": {
           "type": "Verb",
           "id": 1
          },
          "bucket": {
           "type": "string",
           "id": 2
          },
          "prefix": {
           "type": "bytes",
           "id": 3
          }
         }
        },
        "GetCallerRequest": {
         "fields": {}
        },
        "GetCallerResponse": {
         "fields": {
          "user": {
           "type": "string",
           "id": 1
          },
          "rights": {
           "rule": "repeated",
           "type": "Right",
           "id": 2
          },
          "isRequired": {
           "type": "bool",
           "id": 3
          }
         }
        },
        "ListUsersRequest": {
         "fields": {}
        },
        "ListUsersResponse": {
         "fields": {
          "users": {
           "rule": "repeated",
           "type": "User",
           "id": 1
          }
         }
        },
        "User": {
         "fields": {
          "name": {
           "type": "string",
           "id": 1
          },
          "hasPassword": {
           "type": "bool",
           "id": 2
          },
          "rights": {
           "rule": "repeated",
           "type": "Right",
           "id": 3
          },
          "tokens": {
           "rule": "repeated",
           "type": "TokenInfo",
           "id": 4
          }
         }
        },
        "TokenInfo": {
         "fields": {
          "id": {
           "type": "string",
           "id": 1
          },
          "note": {
           "type": "string",
           "id": 2
          },
          "endsAtMs": {
           "type": "uint64",
           "id": 3
          }
         }
        },
        "AddUserRequest": {
         "fields": {
          "name": {
           "type": "string",
           "id": 1
          },
          "password": {
           "type": "string",
           "id": 2
          }
         }
        },
        "AddUserResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        },
        "SetPasswordRequest": {
         "fields": {
          "user": {
           "type": "string",
           "id": 1
          },
          "password": {
           "type": "string",
           "id": 2
          }
         }
        },
        "SetPasswordResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        },
        "RemoveUserRequest": {
         "fields": {
          "name": {
           "type": "string",
           "id": 1
          }
         }
        },
        "RemoveUserResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        },
        "GrantRightRequest": {
         "fields": {
          "user": {
           "type": "string",
           "id": 1
          },
          "right": {
           "type": "Right",
           "id": 2
          }
         }
        },
        "GrantRightResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        },
        "RevokeRightRequest": {
         "fields": {
          "user": {
           "type": "string",
           "id": 1
          },
          "right": {
           "type": "Right",
           "id": 2
          }
         }
        },
        "RevokeRightResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        },
        "CreateTokenRequest": {
         "fields": {
          "user": {
           "type": "string",
           "id": 1
          },
          "note": {
           "type": "string",
           "id": 2
          },
          "days": {
           "type": "uint32",
           "id": 3
          }
         }
        },
        "CreateTokenResponse": {
         "fields": {
          "token": {
           "type": "string",
           "id": 1
          },
          "info": {
           "type": "TokenInfo",
           "id": 2
          },
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 3
          }
         }
        },
        "RemoveTokenRequest": {
         "fields": {
          "id": {
           "type": "string",
           "id": 1
          }
         }
        },
        "RemoveTokenResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        },
        "ListBucketsRequest": {
         "fields": {}
        },
        "ListBucketsResponse": {
         "fields": {
          "buckets": {
           "rule": "repeated",
           "type": "Bucket",
           "id": 1
          },
          "partitionsUnsearched": {
           "type": "uint32",
           "id": 2
          }
         }
        },
        "Bucket": {
         "fields": {
          "name": {
           "type": "string",
           "id": 1
          },
          "contents": {
           "rule": "repeated",
           "type": "BucketContents",
           "id": 2
          },
          "settings": {
           "keyType": "string",
           "type": "string",
           "id": 3
          }
         }
        },
        "BucketContents": {
         "fields": {
          "type": {
           "type": "atoll.kv.v1.DataType",
           "id": 1
          },
          "rows": {
           "type": "uint64",
           "id": 2
          },
          "bytes": {
           "type": "uint64",
           "id": 3
          },
          "isEstimated": {
           "type": "bool",
           "id": 4
          }
         }
        },
        "AlterBucketRequest": {
         "fields": {
          "bucket": {
           "type": "string",
           "id": 1
          },
          "settings": {
           "keyType": "string",
           "type": "string",
           "id": 2
          }
         }
        },
        "AlterBucketResponse": {
         "fields": {
          "nodesLacking": {
           "rule": "repeated",
           "type": "string",
           "id": 1
          }
         }
        }
       }
      }
     }
    },
    "kv": {
     "nested": {
      "v1": {
       "options": {
        "go_package": "atolldb/atoll/kv/v1;kvv1"
       },
       "nested": {
        "DataType": {
         "values": {
          "DATA_TYPE_UNSPECIFIED": 0,
          "DATA_TYPE_REGISTER": 1,
          "DATA_TYPE_MULTI": 2,
          "DATA_TYPE_COUNTER": 3,
          "DATA_TYPE_FLAG": 4,
          "DATA_TYPE_SET": 5,
          "DATA_TYPE_MAP": 6
         }
        },
        "ValueEncoding": {
         "values": {
          "VALUE_ENCODING_UNSPECIFIED": 0,
          "VALUE_ENCODING_TEXT": 1,
          "VALUE_ENCODING_MSGPACK": 2,
          "VALUE_ENCODING_JSON": 3
         }
        },
        "Value": {
         "fields": {
          "data": {
           "type": "bytes",
           "id": 1
          },
          "encoding": {
           "type": "ValueEncoding",
           "id": 2
          },
          "hlc": {
           "type": "fixed64",
           "id": 3
          },
          "expiresAtMs": {
           "type": "uint64",
           "id": 4
          }
         }
        },
        "Element": {
         "fields": {
          "path": {
           "rule": "repeated",
           "type": "bytes",
           "id": 1
          },
          "type": {
           "type": "DataType",
           "id": 2
          },
          "values": {
           "rule": "repeated",
           "type": "Value",
           "id": 3
          },
          "counter": {
           "type": "sint64",
           "id": 4
          },
          "flag": {
           "type": "bool",
           "id": 5
          },
          "member": {
           "type": "bytes",
           "id": 6
          },
          "expiresAtMs": {
           "type": "uint64",
           "id": 7
          }
         }
        }
       }
      }
     }
    }
   }
  }
 }
}`;
