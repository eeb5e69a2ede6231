/**
 * Finds out who sends a request: by a user and a password, by a token, or by the client's certificate. Where nobody has to
 * sign in, a client without any of them may do everything, as before there were users.
 */
import { type AccessList, endOfToken, type User } from "../../access/index.js";
import { type Failure, failure } from "../../replication/index.js";
import type { AuthConfig } from "../config/server-config.js";
import type { Present } from "../host/node-host.js";
import { type Caller, trustedCaller } from "../requests/caller.js";
import { AdminToken, SECRETS_UNREADABLE } from "./admin-token.js";
import { AttemptTurns } from "./attempt-turns.js";
import type { AuditLog } from "./audit-log.js";
import { CertificateCaller } from "./certificate-caller.js";
import { FailedSignIns } from "./failed-sign-ins.js";
import { JsonWebTokens } from "./json-web-tokens.js";
import { PasswordChecks } from "./passwords.js";
import type { RateLimits } from "./rate-limits.js";
import { isEqual, sha256 } from "./secret-hash.js";
import { type Proof, USERS_UNKNOWN, UserCaller, unconfirmed } from "./user-caller.js";
import { type PasswordAttempt, WrongPasswords } from "./wrong-passwords.js";

/** What a client shows of itself. */
export interface Credentials {
  /** The content of the header `authorization`. */
  readonly authorization: string | undefined;
  /** The common name of the client's certificate, which an authority of the cluster has signed. */
  readonly certificateName: string | undefined;
  readonly address: string;
}

interface SignInParts {
  readonly config: AuthConfig;
  readonly nodeId: string;
  readonly node: Present<"absence" | "access" | "hasOldUsers" | "mayLackRights" | "mayLackUsers">;
  readonly audit: AuditLog;
  readonly limits: RateLimits;
}

/** Secrets in front of which it stands are found by tools that look for leaked ones. */
export const TOKEN_PREFIX = "atoll_";
/** A JSON Web Token has three parts. */
const JWT = /^[\w-]+\.[\w-]+\.[\w-]+$/;

export class SignIn {
  readonly #parts: SignInParts;
  readonly #passwords = new PasswordChecks();
  readonly #wrongPasswords = new WrongPasswords();
  readonly #failures = new FailedSignIns();
  readonly #attempts = new AttemptTurns();
  readonly #jwt: JsonWebTokens | undefined;
  readonly #adminToken: AdminToken | undefined;
  /** May do everything where nobody has to sign in. */
  readonly #anybody: Caller;

  constructor(parts: SignInParts) {
    const { audit, config, limits } = parts;
    this.#parts = parts;
    this.#adminToken =
      config.adminTokenFile === undefined ? undefined : new AdminToken(config.adminTokenFile, audit);
    this.#jwt = config.jwt && new JsonWebTokens(config.jwt, audit);
    this.#anybody = trustedCaller(undefined, limits.meterOf(undefined));
  }

  get isRequired(): boolean {
    return this.#parts.config.isRequired;
  }

  /** Whether every JWT is refused, because the keys of the issuer cannot be used. */
  get lacksJwtKeys(): boolean {
    return this.#jwt?.keys.isUnusable ?? false;
  }

  close(): void {
    this.#jwt?.keys.close();
  }

  /** Where nothing has to be computed or read, the answer comes at once. Never rejects. */
  callerOf(credentials: Credentials): Caller | Failure | Promise<Caller | Failure> {
    const { certificateName } = credentials;
    const { access: list, hasOldUsers } = this.#parts.node.present;
    // Proxies pass on headers that were meant for them.
    const authorization = this.#isForAnybody(list) ? undefined : credentials.authorization;
    if (authorization === undefined) {
      const user = certificateName === undefined ? undefined : list?.user(certificateName);
      if (user !== undefined) return this.#signedIn(user, { kind: "certificate" });
      // The certificate may be that of a user, who must not get the rights of anybody meanwhile.
      if (certificateName !== undefined && hasOldUsers) return USERS_UNKNOWN;
      if (!this.isRequired)
        return certificateName === undefined ? this.#anybody : this.#maybeUser(certificateName);
      if (certificateName !== undefined && list === undefined) return this.#withoutList();
      this.#parts.audit.strangerRefused(certificateName, credentials.address);
      return certificateName === undefined ? WHO : this.#notInList(noUserNamed(certificateName));
    }
    const [scheme = "", secret = ""] = authorization.split(" ", 2);
    if (scheme.toLowerCase() === "bearer") return this.#byToken(secret, credentials, list);
    if (scheme.toLowerCase() === "basic") return this.#byPassword(secret, credentials, list);
    return this.#refused(undefined, credentials);
  }

  /** Nobody has to sign in, and nobody could: there are neither users nor anything else that vouches for one. */
  #isForAnybody(list: AccessList | undefined): boolean {
    const isUnguarded = !this.isRequired && this.#adminToken === undefined && this.#jwt === undefined;
    return isUnguarded && list?.hasUsers === false;
  }

  /** The client has not signed in, so it does not learn why there is no node. */
  #withoutList(): Failure {
    return this.#parts.node.present.absence === undefined ? USERS_UNKNOWN : RECOVERING;
  }

  #byToken(
    token: string,
    credentials: Credentials,
    list: AccessList | undefined,
  ): Caller | Failure | Promise<Caller | Failure> {
    if (!token.startsWith(TOKEN_PREFIX))
      return this.#jwt !== undefined && JWT.test(token)
        ? this.#byJwt(this.#jwt, token, credentials, list)
        : this.#byAdminToken(token, credentials);
    if (list === undefined) return this.#withoutList();
    const [id = "", secret = ""] = token.slice(TOKEN_PREFIX.length).split(".");
    const hasEnded = endOfToken(id) <= Date.now();
    const known = list.token(id);
    const user = known && list.userWithId(known.userId);
    if (user === undefined || !isEqual(sha256(secret), known?.secretHash ?? "")) {
      const refusal = this.#refused(undefined, credentials);
      return hasEnded ? refusal : this.#notInList(refusal);
    }
    if (hasEnded) return this.#tokenRefused(user.name, credentials, "it has expired");
    return this.#signedIn(user, { kind: "token", id });
  }

  async #byJwt(
    tokens: JsonWebTokens,
    token: string,
    credentials: Credentials,
    list: AccessList | undefined,
  ): Promise<Caller | Failure> {
    if (list === undefined) return this.#withoutList();
    const named = await tokens.userOf(token);
    if (named === undefined) return SECRETS_UNREADABLE;
    if ("fault" in named) return this.#tokenRefused(undefined, credentials, named.fault);
    const user = list.user(named.user);
    // The issuer has signed the token, so its holder may learn this.
    if (user === undefined)
      return this.#notInList(
        this.#tokenRefused(named.user, credentials, "it names nobody who is a user here"),
      );
    return this.#signedIn(user, { kind: "jwt", endsAtMs: named.endsAtMs, keyRefusal: named.keyRefusal });
  }

  #tokenRefused(name: string | undefined, { address }: Credentials, fault: string): Failure {
    this.#parts.audit.signInFailed(name, address, fault);
    return failure("NOT_SIGNED_IN", `the token is refused, because ${fault}; nothing was done`);
  }

  async #byAdminToken(token: string, credentials: Credentials): Promise<Caller | Failure> {
    const caller = await this.#adminToken?.callerOf(token);
    if (caller !== undefined) return caller;
    return JWT.test(token)
      ? this.#tokenRefused(undefined, credentials, 'it is a JWT, and this node has no settings "jwt"')
      : this.#refused(undefined, credentials);
  }

  async #byPassword(
    encoded: string,
    credentials: Credentials,
    list: AccessList | undefined,
  ): Promise<Caller | Failure> {
    if (list === undefined) return this.#withoutList();
    const text = Buffer.from(encoded, "base64").toString();
    const colon = text.indexOf(":");
    const name = text.slice(0, Math.max(0, colon));
    const user = list.user(name);
    const hash = user?.passwordHash;
    const password = text.slice(colon + 1);
    // A name may be as long as a header, and is remembered after a failure.
    const who = `${sha256(name)} ${credentials.address}`;
    const attempt = { who, password, hash, listVersion: list.version };
    // A password that was right before costs nothing to check, and whoever guesses must not keep its user out.
    const isRight =
      this.#passwords.isKnown(password, hash) ||
      (await this.#attempts.run(who, () => this.#isRight(attempt)));
    if (typeof isRight === "object") return isRight;
    // A name that no user has stays out of the log, because it may be a token or a password in the wrong field.
    if (user === undefined || hash === undefined || !isRight)
      return this.#notInList(this.#refused(user?.name, credentials));
    this.#failures.succeeded(who);
    return this.#signedIn(user, { kind: "password", hash });
  }

  /** Run it once the attempts before it have ended: side by side, all would be checked before the first failure counts. */
  async #isRight(attempt: PasswordAttempt): Promise<boolean | Failure> {
    const { hash, password, who } = attempt;
    if (this.#passwords.isKnown(password, hash)) return true;
    if (this.#wrongPasswords.has(attempt)) return false;
    const waitMs = this.#failures.waitMs(who);
    if (waitMs > 0) return slowedDown(waitMs);
    if (this.#passwords.isOverloaded) return TOO_MANY;
    const isRight = await this.#passwords.isRight(password, hash);
    if (isRight) return true;
    this.#failures.failed(who);
    this.#wrongPasswords.add(attempt);
    return false;
  }

  #maybeUser(name: string): Caller {
    const { node } = this.#parts;
    const findUser = (): Caller | undefined => {
      const user = node.present.access?.user(name);
      return user && this.#signedIn(user, { kind: "certificate" });
    };
    return new CertificateCaller(this.#anybody, findUser, node);
  }

  #signedIn(user: User, proof: Proof): Caller {
    const { audit, limits, node } = this.#parts;
    return new UserCaller(user, proof, { audit, node, meter: limits.meterOf(user.name) });
  }

  /** The refusal is the same whatever this node knows of the user. */
  #notInList(refusal: Failure): Failure {
    const { mayLackUsers } = this.#parts.node.present;
    return mayLackUsers ? unconfirmed(refusal, "users, passwords and tokens") : refusal;
  }

  /** The refusal names this node, because each node has its own admin token, and a client may have asked any of them. */
  #refused(name: string | undefined, { address }: Credentials): Failure {
    const { audit, nodeId } = this.#parts;
    audit.signInFailed(name, address);
    return failure(
      "NOT_SIGNED_IN",
      `node ${nodeId} says that the user, the password or the token is wrong, or no longer valid; nothing was done`,
    );
  }
}

function slowedDown(waitMs: number): Failure {
  const seconds = Math.ceil(waitMs / 1_000);
  return failure(
    "OVERLOADED",
    `too many attempts to sign in as this user have failed from here; nothing was done: try again in ${seconds} s`,
    { retry_after_ms: String(Math.ceil(waitMs)) },
  );
}

const RECOVERING = failure(
  "NOT_READY",
  "this node is recovering or about to end, and its /readyz and its log say why; nothing was done: try again, or ask another node",
);
const WHO = failure(
  "NOT_SIGNED_IN",
  "this cluster asks who you are; nothing was done: give a user and its password, a token, or a client certificate of a user",
);
/** An authority of the cluster has signed the certificate, so its owner may learn this. */
function noUserNamed(certificate: string): Failure {
  return failure(
    "NOT_SIGNED_IN",
    `the client certificate names ${certificate}, who is no user here; nothing was done: add that user, or give a user and its password, or a token`,
    { certificate },
  );
}

const TOO_MANY = failure(
  "OVERLOADED",
  "too many clients are signing in with a password at the same time; nothing was done: try again, or use a token",
);
