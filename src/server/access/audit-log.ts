/**
 * Tells in the node's log who changed something as an administrator, and what was refused. Lines have `audit: true`. They
 * hold no values and no secrets, and the beginnings of keys only as hashes.
 */
import type { Scope, Verb } from "../../access/index.js";
import { keyHash } from "../../codec/index.js";
import type { Log } from "../../runtime/index.js";
import type { JoinAudit } from "../host/admission.js";

/** The same refusal is logged once in this time. */
const REPEATED_MS = 60_000;
const REMEMBERED_MAX = 10_000;

export class AuditLog implements JoinAudit {
  readonly #log: Log;
  /** When each refusal was logged last. */
  readonly #refusals = new Map<string, number>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** @param fields what was changed; no secrets */
  changed(user: string | undefined, action: string, fields: object): void {
    this.#log.warn({ audit: true, user: user ?? null, action, ...fields }, "a user has changed the cluster");
  }

  joined(...[{ isNew, nodeId, peerAddress }]: Parameters<JoinAudit["joined"]>): void {
    this.#log.warn(
      { audit: true, action: isNew ? "join" : "rejoin", member: nodeId, address: peerAddress },
      "a node has joined the cluster",
    );
  }

  joinRefused(...[{ nodeId, peerAddress, reason }]: Parameters<JoinAudit["joinRefused"]>): void {
    if (this.#isNews(`join ${nodeId} at ${peerAddress}`))
      this.#log.warn(
        { audit: true, action: "join-refused", member: nodeId, address: peerAddress, reason },
        "a node was not allowed to join the cluster",
      );
  }

  /** A repair, or a backup of some keys. It changes nothing, but it reads much. */
  begun(user: string | undefined, action: "repair" | "backup", scope: Scope): void {
    // A backup asks for each partition by itself.
    if (this.#isNews(`${user ?? ""} ${action} ${scope.bucket}`))
      this.#log.warn(
        { audit: true, user: user ?? null, action, ...fieldsOf(scope) },
        "a user has begun a repair or a backup",
      );
  }

  refused(user: string, verb: Verb, scope: Scope): void {
    const fields = { user, verb, ...fieldsOf(scope) };
    if (this.#isNews(`${user} ${verb} ${scope.bucket}`))
      this.#log.warn(
        { audit: true, action: "refused", ...fields },
        "a request was refused for lack of a right",
      );
  }

  /** @param reason why a token of an issuer was refused */
  signInFailed(user: string | undefined, address: string, reason?: string): void {
    if (this.#isNews(`${user ?? ""} from ${address} ${reason ?? ""}`))
      this.#log.warn(
        { audit: true, action: "sign-in", user: user ?? null, address, ...(reason && { reason }) },
        "somebody could not sign in",
      );
  }

  /** @param certificateName which no user has; undefined: the client has shown nothing at all */
  strangerRefused(certificateName: string | undefined, address: string): void {
    if (this.#isNews(`stranger ${certificateName ?? ""} from ${address}`))
      this.#log.warn(
        { audit: true, action: "sign-in", user: certificateName ?? null, address },
        "a request without the credentials of a user was refused",
      );
  }

  /** @param setting that names the file */
  secretsUnreadable(setting: string, error: unknown): void {
    const cause = error instanceof Error ? error.message : String(error);
    if (this.#isNews(`unreadable ${setting} ${cause}`))
      this.#log.error({ setting, cause }, "a file that tokens are checked with cannot be used");
  }

  #isNews(name: string): boolean {
    const nowMs = performance.now();
    if (nowMs - (this.#refusals.get(name) ?? Number.NEGATIVE_INFINITY) < REPEATED_MS) return false;
    if (this.#refusals.size >= REMEMBERED_MAX) this.#refusals.clear();
    this.#refusals.set(name, nowMs);
    return true;
  }
}

/** What a right or a request is about, as the log may show it. */
export function fieldsOf({ bucket, prefix }: Scope): { readonly bucket: string; readonly keyHash?: string } {
  return prefix.length === 0 ? { bucket } : { bucket, keyHash: keyHash(prefix) };
}
