/** AdminService over a node: status, replication lag, hints, digest, conflicts, repair, removal of members. */
import type { ServiceDefinition, UntypedServiceImplementation } from "@grpc/grpc-js";
import { type Failure, failure } from "../../replication/index.js";
import { type admin, adminService } from "../../wire/index.js";
import type { AuditLog } from "../access/audit-log.js";
import type { HostedNode } from "../host/node-host.js";
import type { Limits } from "../limits.js";
import { isFailure } from "../requests/failure.js";
import type { Identity } from "../requests/reply-header.js";
import { streamCall } from "../requests/stream-call.js";
import {
  type CallsInFlight,
  type RequestObserver,
  type UnaryWork,
  unaryCall,
} from "../requests/unary-call.js";
import { accessCalls } from "./access-calls.js";
import { BackupTurns } from "./backup-turns.js";
import { bucketCalls } from "./bucket-calls.js";
import { listConflicts } from "./conflict-listing.js";
import { getDigest, readDigest } from "./digest-calls.js";
import { describeLayout, layoutRequestOf } from "./layout-calls.js";
import type { MoveMeter } from "./move-meter.js";
import { readPartition } from "./partition-reading.js";
import { repairCall } from "./repair-call.js";
import { askCluster, askReports } from "./status/cluster-reports.js";
import { encodeClusterState } from "./status/encoding.js";

export interface AdminServiceParts {
  readonly node: HostedNode;
  readonly identity: Identity;
  readonly limits: Limits;
  /** Of the package. */
  readonly version: string;
  readonly calls: CallsInFlight;
  readonly observe: RequestObserver;
  readonly moves: MoveMeter;
  readonly audit: Pick<AuditLog, "begun" | "changed">;
  readonly isSignInRequired: boolean;
  /** Undefined without TLS. */
  readonly certificates: { readonly expiresAtMs: number } | undefined;
  readonly maxClockDriftMs: number;
}

/** The service to register with a gRPC server. Its handler of ReadPartition writes messages that are encoded already. */
export const ADMIN_SERVICE: ServiceDefinition = {
  ...adminService,
  ReadPartition: { ...adminService.ReadPartition, responseSerialize: (message: Buffer) => message },
};

/** The handlers to register with it. */
export function adminServiceHandlers(parts: AdminServiceParts): UntypedServiceImplementation {
  const { node, identity } = parts;
  const startedAt = performance.now();
  const reading = {
    node,
    audit: parts.audit,
    limits: parts.limits,
    turns: new BackupTurns(parts.calls),
    draining: parts.calls.draining,
  };
  const digesting = {
    node,
    nodeId: identity.nodeId,
    draining: parts.calls.draining,
    nowMs: () => performance.now(),
  };
  const unary = <Request, Reply extends object>(method: string, work: UnaryWork<Request, Reply>) =>
    unaryCall(method, parts.calls, parts.observe, work);
  const changing = <Request, Reply extends object>(method: string, work: UnaryWork<Request, Reply>) =>
    unary<Request, Reply>(method, (request, remainingMs, answer, caller) => {
      const refusal = pauseRefusal(node.present.unreadMs, remainingMs);
      if (refusal === undefined) work(request, remainingMs, answer, caller);
      else answer(refusal);
    });
  const access = accessCalls(parts);
  const buckets = bucketCalls(parts);
  return {
    GetStatus: unary<admin.GetStatusRequest__Output, admin.GetStatusResponse>(
      "GetStatus",
      (_request, _remainingMs, answer) => {
        const { state, peers, purgeBlockers, reclaimBlockers, layoutDisputes, ...status } = node.status();
        answer({
          ...status,
          ...identity,
          clusterId: node.layout.clusterId,
          version: parts.version,
          state: `NODE_STATE_${state}`,
          certificateExpiresAtMs: parts.certificates?.expiresAtMs ?? 0,
          uptimeMs: Math.round(performance.now() - startedAt),
          purgeBlockers: purgeBlockers.map(wholeMs),
          reclaimBlockers: reclaimBlockers.map(wholeMs),
          layoutDisputes: [...layoutDisputes],
          peers: peers.map((peer) => ({ ...peer, lastHeardMs: Math.round(peer.lastHeardMs) })),
        });
      },
    ),
    GetClusterStatus: unary<admin.GetClusterStatusRequest__Output, admin.GetClusterStatusResponse>(
      "GetClusterStatus",
      (_request, _remainingMs, answer) =>
        askCluster(node, identity.nodeId, parts.maxClockDriftMs, (state) =>
          answer(isFailure(state) ? state : encodeClusterState(state)),
        ),
    ),
    GetLag: unary<admin.GetLagRequest__Output, admin.GetLagResponse>(
      "GetLag",
      (_request, _remainingMs, answer) => {
        const { peers, regions } = node.present.lag();
        answer({
          nodeId: identity.nodeId,
          peers: peers.map(({ silentMs, writesBehind, writesMissing, ...peer }) => ({
            ...peer,
            silentMs: Math.round(silentMs),
            dotsBehind: writesBehind,
            dotsMissing: writesMissing,
          })),
          regions: [...regions],
        });
      },
    ),
    GetDigest: unary("GetDigest", getDigest(digesting)),
    ReadDigest: streamCall<admin.ReadDigestRequest__Output, admin.ReadDigestResponse>(
      "ReadDigest",
      parts.calls,
      parts.observe,
      (stream) => readDigest(digesting, stream),
    ),
    ListHints: unary<admin.ListHintsRequest__Output, admin.ListHintsResponse>(
      "ListHints",
      (_request, _remainingMs, answer) => {
        answer({
          peers: node.present.hints().map((peer) => ({ ...peer, oldestAgeMs: Math.round(peer.oldestAgeMs) })),
        });
      },
    ),
    ListConflicts: unary<admin.ListConflictsRequest__Output, admin.ListConflictsResponse>(
      "ListConflicts",
      (request, _remainingMs, answer, caller) => answer(listConflicts(node.present, request, caller)),
    ),
    RemoveMember: changing<admin.RemoveMemberRequest__Output, admin.RemoveMemberResponse>(
      "RemoveMember",
      (request, _remainingMs, answer, caller) => {
        node.present.removeMember(request.nodeId, (outcome) => {
          if (outcome.kind === "failed") return answer(outcome);
          parts.audit.changed(caller.user, "remove-member", { member: request.nodeId });
          answer({ layoutVersion: outcome.layoutVersion });
        });
      },
    ),
    Finalize: changing<admin.FinalizeRequest__Output, admin.FinalizeResponse>(
      "Finalize",
      (_request, _remainingMs, answer, caller) => {
        node.present.finalize((outcome) => {
          if (outcome.kind === "failed") return answer(outcome);
          const { isRepeated, lacking, level } = outcome;
          if (!isRepeated) parts.audit.changed(caller.user, "finalize", { featureLevel: level });
          answer({ level, nodesLacking: [...lacking] });
        });
      },
    ),
    DescribeLayout: unary<admin.DescribeLayoutRequest__Output, admin.DescribeLayoutResponse>(
      "DescribeLayout",
      (_request, _remainingMs, answer) =>
        askReports(node, (reports) => {
          const progress = parts.moves.progress(performance.now());
          answer(describeLayout(node, identity.nodeId, reports, progress));
        }),
    ),
    ChangeLayout: changing<admin.ChangeLayoutRequest__Output, admin.ChangeLayoutResponse>(
      "ChangeLayout",
      (request, _remainingMs, answer, caller) => {
        const asked = layoutRequestOf(request);
        if (asked.kind === "failed") return answer(asked);
        node.present.changeLayout(asked, (outcome) => {
          if (outcome.kind === "failed") return answer(outcome);
          const { version } = outcome.layout;
          parts.audit.changed(caller.user, "change-layout", { change: asked.kind, version });
          answer({ layoutVersion: version });
        });
      },
    ),
    ListBuckets: unary("ListBuckets", buckets.ListBuckets),
    AlterBucket: changing("AlterBucket", buckets.AlterBucket),
    GetCaller: unary("GetCaller", access.GetCaller),
    ListUsers: unary("ListUsers", access.ListUsers),
    AddUser: changing("AddUser", access.AddUser),
    SetPassword: changing("SetPassword", access.SetPassword),
    RemoveUser: changing("RemoveUser", access.RemoveUser),
    GrantRight: changing("GrantRight", access.GrantRight),
    RevokeRight: changing("RevokeRight", access.RevokeRight),
    CreateToken: changing("CreateToken", access.CreateToken),
    RemoveToken: changing("RemoveToken", access.RemoveToken),
    Repair: repairCall(node, parts.observe, parts.audit, parts.calls.draining),
    ReadPartition: streamCall<admin.ReadPartitionRequest__Output, Buffer>(
      "ReadPartition",
      parts.calls,
      parts.observe,
      (stream) => readPartition(stream, reading),
    ),
  };
}

/**
 * A deadline counts from when the call is read. After a pause, a change whose caller has given up long ago would undo what that caller
 * has done at other nodes since.
 */
function pauseRefusal(unreadMs: number, remainingMs: number): Failure | undefined {
  if (unreadMs === 0 || unreadMs < remainingMs) return undefined;
  return failure(
    "NOT_READY",
    `this node has stood still for ${Math.round(unreadMs)} ms, and the call may have waited for longer than it allows; nothing was done, try again`,
  );
}

function wholeMs<Blocker extends { readonly blockingMs: number }>(blocker: Blocker): Blocker {
  return { ...blocker, blockingMs: Math.round(blocker.blockingMs) };
}
