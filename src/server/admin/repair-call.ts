/**
 * Streams the progress of a repair as fast as the client reads, then its outcome. The repair ends when the client
 * disconnects or the node shuts down.
 */
import type { handleServerStreamingCall } from "@grpc/grpc-js";
import { EVERYTHING } from "../../access/index.js";
import { type Failure, failure } from "../../replication/index.js";
import type { admin } from "../../wire/index.js";
import type { AuditLog } from "../access/audit-log.js";
import type { HostedNode } from "../host/node-host.js";
import { callerOf } from "../requests/caller.js";
import { toStatus } from "../requests/failure.js";
import type { RequestObserver } from "../requests/unary-call.js";

const DRAINING = failure("DRAINING", "this node is shutting down, so its repair has ended unfinished");

export function repairCall(
  node: Pick<HostedNode, "present">,
  observe: RequestObserver,
  audit: Pick<AuditLog, "begun">,
  draining: AbortSignal,
): handleServerStreamingCall<admin.RepairRequest__Output, admin.RepairResponse> {
  return (call) => {
    const startedAt = performance.now();
    let isOver = false;
    const end = (outcome: string): void => {
      isOver = true;
      draining.removeEventListener("abort", onDrain);
      observe("Repair", outcome, (performance.now() - startedAt) / 1_000);
    };
    const fail = (cause: Failure): void => {
      end(cause.reason.toLowerCase());
      call.emit("error", toStatus(cause));
    };
    const onDrain = (): void => {
      fail(DRAINING);
      cancel();
    };
    if (draining.aborted) return fail(DRAINING);
    draining.addEventListener("abort", onDrain);
    audit.begun(callerOf(call).user, "repair", EVERYTHING);
    const cancel = node.present.repair(call.request.isFull, (step) => {
      if (isOver) return;
      if (step.kind === "failed") return fail(step);
      // Progress that nobody reads is not worth keeping; the outcome is.
      if (step.kind === "progress" && call.writableNeedDrain) return;
      call.write({ ...step.progress, nodesMissed: [...step.progress.nodesMissed] });
      if (step.kind === "progress") return;
      end("ok");
      call.end();
    });
    // A stream that ended well says so, too.
    call.on("cancelled", () => {
      if (isOver) return;
      end("cancelled");
      cancel();
    });
  };
}
