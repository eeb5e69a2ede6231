/**
 * Checks tokens of an issuer that the configuration names (JSON Web Tokens), such as those of a company's single sign-on. Such a
 * token says who somebody is. What that user may do stands in the cluster's own list.
 */
import type { JWTVerifyGetKey } from "jose";
import { type Failure, failure } from "../../replication/index.js";
import type { JwtConfig } from "../config/server-config.js";
import { SECRETS_UNREADABLE } from "./admin-token.js";
import type { AuditLog } from "./audit-log.js";
import { IssuerKeys } from "./issuer-keys.js";
import { TOKEN_ENDED } from "./user-caller.js";

/** With a key pair alone: whoever can check a token cannot make one. */
const ALGORITHMS = ["RS256", "PS256", "ES256", "ES384", "EdDSA"];
const CLOCK_TOLERANCE_S = 5;
const KEY_REMOVED = failure(
  "NOT_SIGNED_IN",
  "the token is refused, because the key that has signed it is no longer in jwt.keys; nothing was done: sign in with a new one",
  TOKEN_ENDED,
);

interface NamedUser {
  readonly user: string;
  readonly endsAtMs: number;
  /** Undefined for as long as the key that has signed the token is among the issuer's. */
  keyRefusal(): Failure | undefined;
}

/** Says why a token is not valid, and quotes nothing of it. */
interface Invalid {
  readonly fault: string;
}

export class JsonWebTokens {
  readonly keys: IssuerKeys;
  readonly #config: JwtConfig;

  constructor(config: JwtConfig, audit: Pick<AuditLog, "secretsUnreadable">) {
    this.#config = config;
    this.keys = new IssuerKeys(config.keys, audit);
  }

  /** Undefined if the keys of the issuer cannot be read. Never rejects. */
  async userOf(token: string): Promise<NamedUser | Invalid | undefined> {
    if (this.keys.present === undefined) await this.keys.look();
    const { present } = this.keys;
    if (present === undefined) return undefined;
    for (const [name, getKeys] of present)
      for (const getKey of getKeys) {
        const checked = await this.#check(token, getKey);
        if (checked === undefined) continue;
        return "fault" in checked ? checked : { ...checked, keyRefusal: () => this.#refusalOf(name) };
      }
    return {
      fault: `no key in jwt.keys has signed it, or its algorithm is none of ${ALGORITHMS.join(", ")}`,
    };
  }

  /** Undefined if the token was not signed with this key. */
  async #check(
    token: string,
    getKey: JWTVerifyGetKey,
  ): Promise<Omit<NamedUser, "keyRefusal"> | Invalid | undefined> {
    const { audience, issuer, userClaim } = this.#config;
    const { errors, jwtVerify } = await import("jose");
    try {
      const { payload } = await jwtVerify(token, getKey, {
        ...{ issuer, audience, algorithms: ALGORITHMS, clockTolerance: CLOCK_TOLERANCE_S },
        requiredClaims: ["exp", userClaim],
      });
      const user = payload[userClaim];
      if (typeof user !== "string") return { fault: `its claim ${userClaim} is no text` };
      return { user, endsAtMs: ((payload.exp ?? 0) + CLOCK_TOLERANCE_S) * 1_000 };
    } catch (error) {
      // Claims are looked at only after the signature.
      if (error instanceof errors.JWTExpired) return { fault: "it has expired" };
      if (error instanceof errors.JWTClaimValidationFailed) return { fault: claimFault(error) };
      return undefined;
    }
  }

  #refusalOf(key: string): Failure | undefined {
    const { present } = this.keys;
    if (present === undefined) return SECRETS_UNREADABLE;
    return present.has(key) ? undefined : KEY_REMOVED;
  }
}

function claimFault({ claim, reason }: { readonly claim: string; readonly reason: string }): string {
  if (reason === "missing") return `it lacks the claim ${claim}`;
  if (claim === "iss") return "its claim iss is not what this node has as jwt.issuer";
  if (claim === "aud") return "its claim aud is not what this node has as jwt.audience";
  return claim === "nbf" && reason === "check_failed"
    ? "it is not valid yet"
    : `its claim ${claim} is malformed`;
}
