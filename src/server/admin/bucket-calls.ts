/** The methods of AdminService that list buckets and change their settings. */

import type { AccessOutcome } from "../../replication/index.js";
import type { admin, kv } from "../../wire/index.js";
import type { AuditLog } from "../access/audit-log.js";
import type { HostedNode } from "../host/node-host.js";
import { bucketProblem } from "../requests/address-decoding.js";
import { reportFailure } from "../requests/failure.js";
import type { UnaryWork } from "../requests/unary-call.js";
import { ofField } from "./change-refusal.js";

/** Other members get this part of a call's time to list their buckets, and no more than the limit. */
const MEMBERS_PART = 0.8;
const MEMBERS_MS_MAX = 60_000;

interface BucketCallParts {
  readonly node: Pick<HostedNode, "present">;
  readonly audit: Pick<AuditLog, "changed">;
}

interface BucketCalls {
  readonly ListBuckets: UnaryWork<admin.ListBucketsRequest__Output, admin.ListBucketsResponse>;
  readonly AlterBucket: UnaryWork<admin.AlterBucketRequest__Output, admin.AlterBucketResponse>;
}

export function bucketCalls({ audit, node }: BucketCallParts): BucketCalls {
  return {
    ListBuckets: (_request, remainingMs, answer) =>
      node.present.bucketContents(
        Math.min(Math.max(0, remainingMs * MEMBERS_PART), MEMBERS_MS_MAX),
        (error, found) => {
          if (error !== undefined || found === undefined) return answer(reportFailure(error));
          const settings = node.present.bucketSettings();
          const byName = new Map<string, admin.BucketContents[]>();
          for (const { bucket, bytes, isEstimated, rows, type } of found.contents) {
            const others = byName.get(bucket) ?? [];
            byName.set(bucket, [...others, { type: type as kv.DataType, rows, bytes, isEstimated }]);
          }
          const names = new Set([...byName.keys(), ...settings.keys()]);
          answer({
            partitionsUnsearched: found.partitionsUnsearched,
            buckets: [...names].sort().map((name) => ({
              name,
              contents: byName.get(name) ?? [],
              settings: { ...settings.get(name) },
            })),
          });
        },
      ),
    AlterBucket: ({ bucket, settings }, remainingMs, answer, caller) => {
      const problem = bucketProblem(bucket, "bucket");
      if (problem !== undefined) return answer(problem);
      const changed = (outcome: AccessOutcome): void => {
        if (outcome.kind === "failed") return answer(ofField("settings", outcome));
        audit.changed(caller.user, "alter-bucket", { bucket, ...settings });
        answer({ nodesLacking: [...outcome.lacking] });
      };
      node.present.changeAccess(
        { kind: "alter-bucket", bucket, settings: { ...settings } },
        changed,
        remainingMs,
      );
    },
  };
}
