/** A user who has signed in. Its rights are looked up once, and again when the list of users has changed. */
import {
  type AccessList,
  endOfToken,
  HeldRights,
  rightText,
  type Scope,
  type User,
  type Verb,
} from "../../access/index.js";
import { SUBSCRIPTION_BUCKET, SUBSCRIPTION_TAG } from "../../codec/index.js";
import { type Failure, failure } from "../../replication/index.js";
import type { Present } from "../host/node-host.js";
import type { Caller, Meter } from "../requests/caller.js";
import type { AuditLog } from "./audit-log.js";

/** How a user has signed in. It counts for as long as it is in the list of users. */
export type Proof =
  | { readonly kind: "password"; readonly hash: string }
  | { readonly kind: "token"; readonly id: string }
  | { readonly kind: "certificate" }
  /** A token of an issuer outside of the cluster. */
  | { readonly kind: "jwt"; readonly endsAtMs: number; keyRefusal(): Failure | undefined };

interface UserCallerParts {
  readonly node: Present<"absence" | "access" | "mayLackRights">;
  readonly audit: Pick<AuditLog, "refused">;
  readonly meter: Meter | undefined;
}

export class UserCaller implements Caller {
  readonly user: string;
  readonly meter: Meter | undefined;
  readonly #id: string;
  readonly #proof: Proof;
  readonly #node: Present<"absence" | "access" | "mayLackRights">;
  readonly #audit: Pick<AuditLog, "refused">;
  /** What the rights were looked up in. */
  #list: AccessList | undefined;
  #version = -1;
  /** Undefined: the user or the proof is gone. */
  #rights: HeldRights | undefined;
  readonly #endsAtMs: number;

  constructor(user: User, proof: Proof, { audit, meter, node }: UserCallerParts) {
    this.user = user.name;
    this.#id = user.id;
    this.#proof = proof;
    this.#endsAtMs = endOf(proof);
    this.#node = node;
    this.#audit = audit;
    this.meter = meter;
  }

  get hasToken(): boolean {
    return this.#proof.kind === "token" || this.#proof.kind === "jwt";
  }

  signInProblem(): Failure | undefined {
    const { absence, access: list } = this.#node.present;
    if (list === undefined) return absence ?? USERS_UNKNOWN;
    if (list !== this.#list || list.version !== this.#version) this.#look(list);
    if (this.#rights === undefined) return this.hasToken ? TOKEN_WITHDRAWN : SIGNED_OUT;
    if (this.#endsAtMs <= Date.now()) return TOKEN_EXPIRED;
    return this.#proof.kind === "jwt" ? this.#proof.keyRefusal() : undefined;
  }

  refusal(verb: Verb, scope: Scope): Failure | undefined {
    const problem = this.signInProblem();
    if (problem !== undefined) return problem;
    if (this.#rights?.allow(verb, scope) === true) return undefined;
    this.#audit.refused(this.user, verb, scope);
    const refusal = notAllowed(this.user, verb, scope);
    return this.#node.present.mayLackRights ? unconfirmed(refusal, "rights") : refusal;
  }

  #look(list: AccessList): void {
    this.#list = list;
    this.#version = list.version;
    const user = list.user(this.user);
    const isValid = user?.id === this.#id && isInList(this.#proof, user, list);
    this.#rights = isValid ? new HeldRights(list.rightsOf(user)) : undefined;
  }
}

/** In milliseconds since 1970. */
function endOf(proof: Proof): number {
  if (proof.kind === "token") return endOfToken(proof.id);
  return proof.kind === "jwt" ? proof.endsAtMs : Number.POSITIVE_INFINITY;
}

function isInList(proof: Proof, user: User, list: AccessList): boolean {
  if (proof.kind === "token") return list.token(proof.id)?.userId === user.id;
  return proof.kind !== "password" || user.passwordHash === proof.hash;
}

/** It names what the request needed, and says nothing about what exists. */
function notAllowed(user: string, verb: Verb, { bucket, prefix }: Scope): Failure {
  const needed = rightText({ verb, bucket, prefix: Buffer.alloc(0) });
  const where = bucket === "" ? "" : ` --bucket ${bucket}`;
  // Whoever lists all subscriptions needs the right to the whole bucket.
  if (bucket === SUBSCRIPTION_BUCKET && prefix.length > SUBSCRIPTION_TAG.length)
    return failure(
      "NOT_ALLOWED",
      `user ${user} lacks the right to ${needed}; nothing was done: who consumes a subscription also writes there, and an administrator can grant it with "atoll admin user grant ${user} write${where} --prefix ${SUBSCRIPTION_TAG}NAME/"`,
      { user, verb, bucket },
    );
  const isWhole = bucket === "" || prefix.length === 0 || bucket === SUBSCRIPTION_BUCKET;
  const part = isWhole ? "" : " --prefix …";
  return failure(
    "NOT_ALLOWED",
    `user ${user} lacks the right to ${needed}${isWhole ? "" : " at this key"}; nothing was done: an administrator can grant it with "atoll admin user grant ${user} ${verb}${where}${part}"`,
    { user, verb, bucket },
  );
}

/** A node that may have missed a change says so with its refusal, and the SDK then asks another one. */
export function unconfirmed({ message, metadata, reason }: Failure, news: string): Failure {
  return failure(reason, `${message}; this node hears too few other members to know of new ${news}`, {
    ...metadata,
    users: "unconfirmed",
  });
}

export const USERS_UNKNOWN = failure(
  "NOT_READY",
  "this node has not heard from enough others yet which users there are; nothing was done: try again, or ask another node",
);
const SIGNED_OUT = failure(
  "NOT_SIGNED_IN",
  "the user has been removed, or what it signed in with is no longer valid; nothing was done: connect again with other credentials",
);
/** This metadata tells a client that another stream may sign in with a new token. Released SDKs know no other value. */
export const TOKEN_ENDED = { token: "expired" };
export const TOKEN_WITHDRAWN = failure("NOT_SIGNED_IN", SIGNED_OUT.message, TOKEN_ENDED);
const TOKEN_EXPIRED = failure(
  "NOT_SIGNED_IN",
  "the token is refused, because it has expired; nothing was done: sign in with a new one",
  TOKEN_ENDED,
);
