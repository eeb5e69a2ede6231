/** Users, their rights and their tokens, as administrators see and change them. Each change holds for the whole cluster. */
import type { ClientUnaryCall, CallOptions as GrpcCallOptions, requestCallback } from "@grpc/grpc-js";
import type { AdminServiceClient, admin } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { checkOptions, optionNames } from "../options/option-names.js";
import { boundBytes } from "../values/key.js";
import { checkFields, checkText } from "./argument-types.js";
import type { AdminCallOptions } from "./call-options.js";
import { wholeNumber } from "./whole-number.js";

/** Each includes those before it. */
export type Verb = "read" | "write" | "admin";

/** What a user may do, and where. `admin` of all buckets is to administer the cluster. */
export interface Right {
  readonly verb: Verb;
  /** Default: all buckets. */
  readonly bucket?: string;
  /** Only keys of the bucket that begin with this. Default: all keys. */
  readonly prefix?: Uint8Array;
}

/** What is known of a token. Only a hash of the token itself is kept. */
export interface TokenInfo {
  /** Not secret. */
  readonly id: string;
  /** What it is for. */
  readonly note: string;
  readonly endsAt: Date;
}

/** Somebody who may sign in. */
export interface User {
  readonly name: string;
  readonly hasPassword: boolean;
  readonly rights: readonly Right[];
  readonly tokens: readonly TokenInfo[];
}

/** Who the client is. */
export interface CallerInfo {
  /** Undefined for a client that has not signed in. */
  readonly user: string | undefined;
  readonly rights: readonly Right[];
  /** Whether everybody has to sign in. */
  readonly isSignInRequired: boolean;
}

/** What becomes of a change. */
export interface AccessChanged {
  /** Nodes that could not be reached. They learn of the change when they are back. */
  readonly nodesLacking: readonly string[];
}

/** A new token. */
export interface TokenCreated extends AccessChanged, TokenInfo {
  /** It is never shown again. */
  readonly token: string;
}

/** What a new token may have. */
export interface TokenOptions extends AdminCallOptions {
  /** Days until the token ends. Default: 90. */
  readonly days?: number;
  /** What the token is for. */
  readonly note?: string;
}

type Stub = InstanceType<typeof AdminServiceClient>;
type Call = <Reply>(
  options: AdminCallOptions,
  send: (options: GrpcCallOptions, done: requestCallback<Reply>) => ClientUnaryCall,
  kind?: "change",
) => Promise<Reply>;

/** The users of a cluster, from `AdminClient.access`. A change holds for the whole cluster. */
export class AccessAdmin {
  readonly #stub: Stub;
  readonly #call: Call;

  /** @internal Use `AdminClient.access`. */
  constructor(stub: Stub, call: Call) {
    this.#stub = stub;
    this.#call = call;
  }

  /** Who this client is, and what it may do. */
  async caller(options: AdminCallOptions = {}): Promise<CallerInfo> {
    const { isRequired, rights, user } = await this.#call<admin.GetCallerResponse__Output>(
      options,
      (callOptions, done) => this.#stub.getCaller({}, callOptions, done),
    );
    return {
      user: user === "" ? undefined : user,
      rights: rights.map(rightOf),
      isSignInRequired: isRequired,
    };
  }

  /** All users, or only the client's own for one that is no administrator. */
  async users(options: AdminCallOptions = {}): Promise<readonly User[]> {
    const { users } = await this.#call<admin.ListUsersResponse__Output>(options, (callOptions, done) =>
      this.#stub.listUsers({}, callOptions, done),
    );
    return users.map(({ rights, tokens, ...user }) => ({
      ...user,
      rights: rights.map(rightOf),
      tokens: tokens.map(tokenOf),
    }));
  }

  /** Adds a user, who may do nothing at first. @param password undefined: the user signs in with a token, or with a certificate of its name */
  async addUser(
    name: string,
    password: string | undefined,
    options: AdminCallOptions = {},
  ): Promise<AccessChanged> {
    checkText("name", name);
    // The wire would turn an object into the password "[object Object]".
    if (typeof (password ?? "") !== "string")
      throw AtollError.invalid(
        "password",
        "the password is no string: give one, or undefined for a user without a password",
      );
    return this.#change(options, (callOptions, done) =>
      this.#stub.addUser({ name, password: password ?? "" }, callOptions, done),
    );
  }

  /** Gives a user another password, or none if it is empty. A user may do this for itself. */
  async setPassword(user: string, password: string, options: AdminCallOptions = {}): Promise<AccessChanged> {
    checkText("user", user);
    if (typeof password !== "string")
      throw AtollError.invalid(
        "password",
        "the password is no string: give one, or an empty one to remove it",
      );
    return this.#change(options, (callOptions, done) =>
      this.#stub.setPassword({ user, password }, callOptions, done),
    );
  }

  /** Removes a user with its rights and tokens. Whoever has signed in as this user is refused from then on. */
  async removeUser(name: string, options: AdminCallOptions = {}): Promise<AccessChanged> {
    checkText("name", name);
    return this.#change(options, (callOptions, done) => this.#stub.removeUser({ name }, callOptions, done));
  }

  /** Gives a user a right, beside those that it has. */
  async grant(user: string, right: Right, options: AdminCallOptions = {}): Promise<AccessChanged> {
    checkText("user", user);
    const request = { user, right: wireRight(right) };
    return this.#change(options, (callOptions, done) => this.#stub.grantRight(request, callOptions, done));
  }

  /** Takes a right back. @param right exactly as it was granted */
  async revoke(user: string, right: Right, options: AdminCallOptions = {}): Promise<AccessChanged> {
    checkText("user", user);
    const request = { user, right: wireRight(right) };
    return this.#change(options, (callOptions, done) => this.#stub.revokeRight(request, callOptions, done));
  }

  /** Makes a token, with which a program signs in as this user. A user may do this for itself. */
  async createToken(user: string, options: TokenOptions = {}): Promise<TokenCreated> {
    checkText("user", user);
    checkFields("options", options, "{ days: 30 }");
    const { days = 0, note = "", ...callOptions } = options;
    checkText("note", note);
    if (options.days !== undefined) wholeNumber("days", days, 1);
    const { info, nodesLacking, token } = await this.#call<admin.CreateTokenResponse__Output>(
      callOptions,
      (sent, done) => this.#stub.createToken({ user, days, note }, sent, done),
      "change",
    );
    return { token, nodesLacking, ...tokenOf(info ?? { id: "", note: "", endsAtMs: "0" }) };
  }

  /** Removes a token. Whoever has signed in with it is refused from then on. */
  async removeToken(id: string, options: AdminCallOptions = {}): Promise<AccessChanged> {
    checkText("id", id);
    return this.#change(options, (callOptions, done) => this.#stub.removeToken({ id }, callOptions, done));
  }

  async #change(
    options: AdminCallOptions,
    send: (
      options: GrpcCallOptions,
      done: requestCallback<{ readonly nodesLacking: string[] }>,
    ) => ClientUnaryCall,
  ): Promise<AccessChanged> {
    const { nodesLacking } = await this.#call(options, send, "change");
    return { nodesLacking };
  }
}

const VERBS: Readonly<Record<admin.Verb__Output, Verb>> = {
  VERB_UNSPECIFIED: "read",
  VERB_READ: "read",
  VERB_WRITE: "write",
  VERB_ADMIN: "admin",
};
const WIRE_VERBS = { read: "VERB_READ", write: "VERB_WRITE", admin: "VERB_ADMIN" } as const;

const RIGHT_FIELDS = optionNames<Right>({ verb: true, bucket: true, prefix: true });

/** @throws AtollError INVALID_ARGUMENT for an unknown field, or a bucket or prefix that is undefined or empty: the right would hold for all */
function wireRight(right: Right): admin.Right {
  checkOptions(right, RIGHT_FIELDS);
  const { bucket = "", prefix, verb } = right;
  const bytes = boundBytes(prefix, "prefix");
  if ("bucket" in right && (typeof bucket !== "string" || bucket === ""))
    throw AtollError.invalid(
      "bucket",
      "the bucket has no name: give one, or leave it out for a right to all buckets",
    );
  if ("prefix" in right && bytes.length === 0)
    throw AtollError.invalid(
      "prefix",
      "the prefix is empty: give one, or leave it out for a right to all keys",
    );
  return { verb: WIRE_VERBS[verb], bucket, prefix: bytes };
}

function rightOf({ bucket, prefix, verb }: admin.Right__Output): Right {
  return {
    verb: VERBS[verb],
    ...(bucket === "" ? {} : { bucket }),
    ...(prefix.length === 0 ? {} : { prefix }),
  };
}

function tokenOf({ endsAtMs, id, note }: admin.TokenInfo__Output): TokenInfo {
  return { id, note, endsAt: new Date(Number(endsAtMs)) };
}
