/** The gate of a server where nobody has to sign in. */
import type { ServerInterceptor } from "@grpc/grpc-js";
import { AuditLog } from "../../../src/server/access/audit-log.js";
import { gate } from "../../../src/server/access/gate.js";
import { OpenCalls } from "../../../src/server/access/open-calls.js";
import { RateLimits } from "../../../src/server/access/rate-limits.js";
import { SignIn } from "../../../src/server/access/sign-in.js";
import { CallsInFlight } from "../../../src/server/requests/unary-call.js";
import { SILENT } from "./server-fixture.js";

/** @param operations how many all clients together may ask for in a second; undefined: any number */
export function openGate(operations?: number): ServerInterceptor {
  const config = { isRequired: false, adminTokenFile: undefined, jwt: undefined };
  const limits = new RateLimits({ operations, bytes: undefined });
  const signIn = new SignIn({
    config,
    nodeId: "eu-1",
    node: { present: { access: undefined, hasOldUsers: false, mayLackRights: false, mayLackUsers: false } },
    audit: new AuditLog(SILENT),
    limits,
  });
  const openCalls = new OpenCalls({ userStreams: undefined, userConnections: undefined });
  return gate(signIn, openCalls, { refusal: () => undefined }, new CallsInFlight());
}
