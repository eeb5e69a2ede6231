/** The methods of AdminService that change users, their rights and their tokens. */
import { randomBytes } from "node:crypto";
import {
  type AccessChange,
  type AccessList,
  type AccessToken,
  EVERYTHING,
  endOfToken,
  HeldRights,
  type Right,
  rightText,
  tokenIdOf,
  type Verb,
} from "../../access/index.js";
import { type AccessOutcome, type Failure, failure } from "../../replication/index.js";
import type { admin } from "../../wire/index.js";
import { type AuditLog, fieldsOf } from "../access/audit-log.js";
import { hashPassword } from "../access/passwords.js";
import { sha256 } from "../access/secret-hash.js";
import { TOKEN_PREFIX } from "../access/sign-in.js";
import { USERS_UNKNOWN } from "../access/user-caller.js";
import type { HostedNode } from "../host/node-host.js";
import { bucketProblem } from "../requests/address-decoding.js";
import type { Caller } from "../requests/caller.js";
import { badRequest, internalFailure, isFailure } from "../requests/failure.js";
import type { UnaryWork } from "../requests/unary-call.js";
import { ofField } from "./change-refusal.js";

const NAME = /^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$/;
const PASSWORD_CHARACTERS = { least: 8, most: 256 };
const NOTE_CHARACTERS_MAX = 200;
const TOKEN_DAYS = { usual: 90, most: 3_650 };
/** Far fewer than may wait to sign in, because hashes take their turns among the checks of passwords. */
const HASHES_MAX = 32;
/** Of a user who makes its own. The list of users is bounded, and one user must not be able to fill it. */
const OWN_TOKENS_MAX = 100;
/** A right that was revoked keeps its room in that list. */
const PREFIX_BYTES_MAX = 4_096;
const DAY_MS = 24 * 3_600_000;
const ID_BYTES = 6;
const SECRET_BYTES = 32;
const NO_PREFIX = Buffer.alloc(0);

const VERB_OF: Readonly<Record<admin.Verb__Output, Verb | undefined>> = {
  VERB_UNSPECIFIED: undefined,
  VERB_READ: "read",
  VERB_WRITE: "write",
  VERB_ADMIN: "admin",
};
const VERB_NAMES = { read: "VERB_READ", write: "VERB_WRITE", admin: "VERB_ADMIN" } as const;

interface AccessCallParts {
  readonly node: Pick<HostedNode, "present">;
  readonly audit: Pick<AuditLog, "changed">;
  readonly isSignInRequired: boolean;
}

interface AccessCalls {
  readonly GetCaller: UnaryWork<admin.GetCallerRequest__Output, admin.GetCallerResponse>;
  readonly ListUsers: UnaryWork<admin.ListUsersRequest__Output, admin.ListUsersResponse>;
  readonly AddUser: UnaryWork<admin.AddUserRequest__Output, admin.AddUserResponse>;
  readonly SetPassword: UnaryWork<admin.SetPasswordRequest__Output, admin.SetPasswordResponse>;
  readonly RemoveUser: UnaryWork<admin.RemoveUserRequest__Output, admin.RemoveUserResponse>;
  readonly GrantRight: UnaryWork<admin.GrantRightRequest__Output, admin.GrantRightResponse>;
  readonly RevokeRight: UnaryWork<admin.RevokeRightRequest__Output, admin.RevokeRightResponse>;
  readonly CreateToken: UnaryWork<admin.CreateTokenRequest__Output, admin.CreateTokenResponse>;
  readonly RemoveToken: UnaryWork<admin.RemoveTokenRequest__Output, admin.RemoveTokenResponse>;
}

/** The responses of all changes have the same fields. */
type Changed = (result: { readonly nodesLacking: string[] } | Failure) => void;

export function accessCalls({ audit, isSignInRequired, node }: AccessCallParts): AccessCalls {
  /** Returns what makes the change of a call that has just come. Its `fields` are for the audit log. */
  const changeFor = (caller: Caller, remainingMs: number) => {
    const deadlineMs = performance.now() + remainingMs;
    return (made: AccessChange, fields: object, answer: Changed): void => {
      const changed = (outcome: AccessOutcome): void => {
        if (outcome.kind === "failed") return answer(ofField(fieldOf(made, node.present.access), outcome));
        audit.changed(caller.user, made.kind, fields);
        answer({ nodesLacking: [...outcome.lacking] });
      };
      node.present.changeAccess(made, changed, deadlineMs - performance.now());
    };
  };
  /** The users whose new passwords wait for their hashes. */
  const hashing = new Set<string>();
  /**
   * Without a password, the user has none.
   * @param refusal is asked again after the hash, because an administrator may have shut the caller out meanwhile
   */
  const hashed = (
    { password, user }: { readonly password: string; readonly user: string },
    refusal: () => Failure | undefined,
    answer: (failure: Failure) => void,
    done: (hash: string | undefined) => void,
  ): void => {
    const problem = refusal() ?? passwordProblem(password);
    if (problem !== undefined) return answer(problem);
    if (password === "") return done(undefined);
    if (hashing.has(user) || hashing.size >= HASHES_MAX) return answer(HASHES_WAIT);
    hashing.add(user);
    hashPassword(password)
      .finally(() => hashing.delete(user))
      .then(
        (hash) => {
          const late = refusal();
          return late === undefined ? done(hash) : answer(late);
        },
        (error: unknown) => answer(internalFailure(error)),
      );
  };
  const changeRight =
    (kind: "grant" | "revoke"): AccessCalls["GrantRight"] =>
    (request, remainingMs, answer, caller) => {
      const right = rightOf(request.right);
      if (isFailure(right)) return answer(right);
      if (kind === "grant" && right.prefix.length > PREFIX_BYTES_MAX)
        return answer(
          badRequest("right.prefix", `${right.prefix.length} bytes; the limit is ${PREFIX_BYTES_MAX}`),
        );
      // Who administers a bucket, or a part of it, may say who else uses it.
      const refusal = caller.refusal("admin", right);
      if (refusal !== undefined) return answer(refusal);
      changeFor(caller, remainingMs)(
        { kind, user: request.user, right },
        { of: request.user, right: rightText({ ...right, prefix: NO_PREFIX }), ...fieldsOf(right) },
        answer,
      );
    };
  return {
    GetCaller: (_request, _remainingMs, answer, caller) => {
      const user = caller.user === undefined ? undefined : node.present.access?.user(caller.user);
      const rights = user === undefined ? [] : (node.present.access?.rightsOf(user) ?? []);
      answer({ user: caller.user ?? "", rights: rights.map(encodeRight), isRequired: isSignInRequired });
    },
    ListUsers: (_request, _remainingMs, answer, caller) => {
      const { absence, access } = node.present;
      if (access === undefined) return answer(absence ?? USERS_UNKNOWN);
      const seesAll = administers(caller, access);
      const users = access.users().filter(({ name }) => seesAll || name === caller.user);
      answer({
        users: users.map((user) => ({
          name: user.name,
          hasPassword: user.passwordHash !== undefined,
          rights: access.rightsOf(user).map(encodeRight),
          tokens: access.tokensOf(user).map(encodeToken),
        })),
      });
    },
    AddUser: ({ name, password }, remainingMs, answer, caller) => {
      if (!NAME.test(name)) return answer(badRequest("name", "must be 1 to 64 of A-Z a-z 0-9 . _ @ -"));
      const change = changeFor(caller, remainingMs);
      const refusal = () => caller.refusal("admin", EVERYTHING);
      hashed({ password, user: name }, refusal, answer, (passwordHash) => {
        const id = randomBytes(ID_BYTES).toString("hex");
        change({ kind: "add-user", user: { name, id, passwordHash } }, { of: name }, answer);
      });
    },
    SetPassword: ({ password, user }, remainingMs, answer, caller) => {
      const change = changeFor(caller, remainingMs);
      const refusal = () => refusalToChange(user, caller);
      hashed({ password, user }, refusal, answer, (passwordHash) =>
        change({ kind: "set-password", user, passwordHash }, { of: user }, answer),
      );
    },
    RemoveUser: ({ name }, remainingMs, answer, caller) =>
      changeFor(caller, remainingMs)({ kind: "remove-user", name }, { of: name }, answer),
    GrantRight: changeRight("grant"),
    RevokeRight: changeRight("revoke"),
    CreateToken: ({ days, note, user }, remainingMs, answer, caller) => {
      const refusal = refusalToChange(user, caller);
      if (refusal !== undefined) return answer(refusal);
      if (hasAllOwnTokens(node.present.access, caller)) return answer(ENOUGH_TOKENS);
      if (days > TOKEN_DAYS.most)
        return answer(badRequest("days", `${days}; the limit is ${TOKEN_DAYS.most}`));
      if (note.length > NOTE_CHARACTERS_MAX)
        return answer(badRequest("note", `${note.length} characters; the limit is ${NOTE_CHARACTERS_MAX}`));
      const endsAtMs = Date.now() + (days === 0 ? TOKEN_DAYS.usual : days) * DAY_MS;
      const id = tokenIdOf(endsAtMs, randomBytes(ID_BYTES).toString("hex"));
      const secret = randomBytes(SECRET_BYTES).toString("base64url");
      const token = { id, note, secretHash: sha256(secret) };
      changeFor(caller, remainingMs)({ kind: "add-token", user, token }, { of: user, token: id }, (result) =>
        answer(
          isFailure(result)
            ? result
            : { ...result, token: `${TOKEN_PREFIX}${id}.${secret}`, info: encodeToken(token) },
        ),
      );
    },
    RemoveToken: ({ id }, remainingMs, answer, caller) => {
      const refusal = isOwnToken(node.present.access, id, caller)
        ? caller.signInProblem()
        : caller.refusal("admin", EVERYTHING);
      if (refusal !== undefined) return answer(refusal);
      changeFor(caller, remainingMs)({ kind: "remove-token", id }, { token: id }, answer);
    },
  };
}

/** The field of the request that is at fault if the list refuses this change. */
function fieldOf(change: AccessChange, list: AccessList | undefined): string {
  if (change.kind === "add-user" || change.kind === "remove-user") return "name";
  if (change.kind === "remove-token") return "id";
  return "right" in change && list?.user(change.user) !== undefined ? "right" : "user";
}

/** Users change how they sign in themselves; but a token that has leaked must end, so it makes no other one. */
function refusalToChange(user: string, caller: Caller): Failure | undefined {
  if (user === caller.user && !caller.hasToken) return caller.signInProblem();
  const refusal = caller.refusal("admin", EVERYTHING);
  return user === caller.user && refusal?.reason === "NOT_ALLOWED" ? TOKENS_MAKE_NONE : refusal;
}

const TOKENS_MAKE_NONE = failure(
  "NOT_ALLOWED",
  "who signs in with a token can change neither passwords nor tokens; nothing was done: sign in with a password or a certificate, or ask an administrator",
);

function hasAllOwnTokens(list: AccessList | undefined, caller: Caller): boolean {
  const user = caller.user === undefined ? undefined : list?.user(caller.user);
  if (list === undefined || user === undefined || administers(caller, list)) return false;
  return list.tokensOf(user).filter(({ id }) => endOfToken(id) > Date.now()).length >= OWN_TOKENS_MAX;
}

const ENOUGH_TOKENS = failure(
  "NOT_ALLOWED",
  `a user makes up to ${OWN_TOKENS_MAX} tokens for itself; nothing was done: remove some, or ask an administrator`,
);

function isOwnToken(list: AccessList | undefined, id: string, { user }: Caller): boolean {
  const owner = list?.token(id)?.userId;
  return owner !== undefined && user !== undefined && list?.user(user)?.id === owner;
}

/** It asks the list first, because the caller would write a refusal into the audit log. */
function administers(caller: Caller, list: AccessList): boolean {
  const user = caller.user === undefined ? undefined : list.user(caller.user);
  if (user !== undefined && !new HeldRights(list.rightsOf(user)).allow("admin", EVERYTHING)) return false;
  return caller.refusal("admin", EVERYTHING) === undefined;
}

function passwordProblem({ length }: string): Failure | undefined {
  const { least, most } = PASSWORD_CHARACTERS;
  if (length === 0 || (length >= least && length <= most)) return undefined;
  return badRequest("password", `must have ${least} to ${most} characters`);
}

const HASHES_WAIT = failure(
  "OVERLOADED",
  "another password of this user, or those of many users, are being set; nothing was done: try again in a second",
);

function rightOf(given: admin.Right__Output | null): Right | Failure {
  const verb = given === null ? undefined : VERB_OF[given.verb];
  if (given === null || verb === undefined) return badRequest("right.verb", "must be read, write or admin");
  const { bucket, prefix } = given;
  const problem = bucket === "" ? undefined : bucketProblem(bucket, "right.bucket");
  if (problem !== undefined) return problem;
  if (bucket === "" && prefix.length > 0)
    return badRequest("right.prefix", "is of the keys of one bucket: name it, too");
  return { verb, bucket, prefix };
}

function encodeRight({ bucket, prefix, verb }: Right): admin.Right {
  return { bucket, prefix, verb: VERB_NAMES[verb] };
}

function encodeToken({ id, note }: Pick<AccessToken, "id" | "note">): admin.TokenInfo {
  return { id, note, endsAtMs: endOfToken(id) };
}
