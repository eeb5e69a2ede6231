/**
 * The gate of the client port. It finds out who sends a call before its handler runs, and refuses what only an administrator
 * may do. The handlers of the other methods ask the caller for each key. A method without a rule is not served.
 */
import {
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
} from "@grpc/grpc-js";
import { EVERYTHING } from "../../access/index.js";
import type { Failure } from "../../replication/index.js";
import { adminService, kvService } from "../../wire/index.js";
import { unmapped } from "../config/addresses.js";
import { type Caller, rememberCaller, trustedCaller } from "../requests/caller.js";
import { isFailure, toStatus, unimplemented } from "../requests/failure.js";
import type { CallsInFlight } from "../requests/unary-call.js";
import type { OpenCalls } from "./open-calls.js";
import type { Credentials, SignIn } from "./sign-in.js";
import type { UnreadReplies } from "./unread-replies.js";

/**
 * `anybody`: needs no user. `users`: everybody who has signed in. `administrators`: those of the cluster. `keys`: the handler
 * asks the caller for what the request is about.
 */
type Rule = "anybody" | "users" | "administrators" | "keys";

const KV_RULES = {
  Get: "keys",
  Put: "keys",
  Delete: "keys",
  Update: "keys",
  BatchGet: "keys",
  BatchWrite: "keys",
  Scan: "keys",
  Watch: "keys",
  Pipeline: "keys",
  GetLayout: "users",
} as const satisfies Record<keyof typeof kvService, Rule>;

const ADMIN_RULES = {
  GetStatus: "users",
  GetClusterStatus: "users",
  GetLag: "users",
  ListHints: "users",
  GetDigest: "administrators",
  ReadDigest: "administrators",
  Repair: "administrators",
  RemoveMember: "administrators",
  Finalize: "administrators",
  DescribeLayout: "users",
  ChangeLayout: "administrators",
  ListConflicts: "keys",
  ReadPartition: "keys",
  ListBuckets: "administrators",
  AlterBucket: "administrators",
  GetCaller: "users",
  ListUsers: "keys",
  AddUser: "administrators",
  SetPassword: "keys",
  RemoveUser: "administrators",
  GrantRight: "keys",
  RevokeRight: "keys",
  CreateToken: "keys",
  RemoveToken: "keys",
} as const satisfies Record<keyof typeof adminService, Rule>;

/** By the method's path. */
export const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ...rulesOf(kvService, KV_RULES),
  ...rulesOf(adminService, ADMIN_RULES),
  ["/grpc.health.v1.Health/Check", "anybody"],
  ["/grpc.health.v1.Health/List", "anybody"],
  ["/grpc.health.v1.Health/Watch", "anybody"],
  ["/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", "users"],
  ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", "users"],
]);

function rulesOf(
  service: Readonly<Record<string, { readonly path: string }>>,
  rules: Readonly<Record<string, Rule>>,
): [string, Rule][] {
  return Object.entries(service).flatMap(([name, { path }]): [string, Rule][] => {
    const rule = rules[name];
    return rule === undefined ? [] : [[path, rule]];
  });
}

const ANYBODY = trustedCaller(undefined);

/**
 * @param unsent counts the calls whose answers have not gone out as a whole, without those of gRPC's own services: a health watch never
 *   ends
 */
export function gate(
  signIn: SignIn,
  openCalls: OpenCalls,
  unread: Pick<UnreadReplies, "refusal">,
  unsent: Pick<CallsInFlight, "begin" | "end">,
): ServerInterceptor {
  const begin = ({ user }: Caller, connection: string, path: string): (() => void) | Failure =>
    unread.refusal(connection, path) ?? openCalls.begin(user, connection);
  return ({ path }, call) => {
    let isOver = false;
    let isClosed = false;
    let isCounted = false;
    let leave = (): void => undefined;
    const end = (): void => {
      isOver = true;
      leave();
    };
    /** The client has gone, or all has been sent. */
    const close = (): void => {
      end();
      isClosed = true;
      if (isCounted) unsent.end();
    };
    const refuse = (failure: Failure): void => call.sendStatus(toStatus(failure));
    const admit = (metadata: Metadata, pass: (metadata: Metadata) => void): void => {
      const rule = RULES.get(path);
      const take = (caller: Caller | Failure): void => {
        if (isFailure(caller)) return refuse(caller);
        const refusal = refusalOf(rule, caller, path);
        if (refusal !== undefined) return refuse(refusal);
        // Probes must get through however much the clients have open that have not signed in.
        const begun = rule === "anybody" ? leave : begin(caller, call.getPeer(), path);
        if (isFailure(begun)) return refuse(begun);
        leave = begun;
        // The client may have gone while its password was checked.
        if (isOver) leave();
        isCounted = !path.startsWith("/grpc.") && !isClosed;
        if (isCounted) unsent.begin();
        rememberCaller(metadata, caller);
        pass(metadata);
      };
      if (rule === "anybody") return take(ANYBODY);
      const [authorization] = metadata.get("authorization");
      const caller = signIn.callerOf(credentialsOf(call, authorization?.toString()));
      if (caller instanceof Promise) void caller.then(take);
      else take(caller);
    };
    return new ServerInterceptingCall(call, {
      start: (next) => next({ onReceiveMetadata: admit, onCancel: close }),
      sendStatus: (given, next) => {
        end();
        next(given);
      },
    });
  };
}

function refusalOf(rule: Rule | undefined, caller: Caller, path: string): Failure | undefined {
  if (rule === undefined) return unimplemented(`the method ${path}`);
  return rule === "administrators" ? caller.refusal("admin", EVERYTHING) : undefined;
}

function credentialsOf(
  call: ServerInterceptingCallInterface,
  authorization: string | undefined,
): Credentials {
  const name = call.getAuthContext().sslPeerCertificate?.subject?.CN;
  // The port is another one for each connection.
  const address = unmapped(call.getPeer().replace(/:\d+$/, ""));
  return { authorization, certificateName: Array.isArray(name) ? name[0] : name, address };
}
