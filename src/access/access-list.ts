/**
 * What operators decide for the whole cluster while it runs: its users, with their rights and tokens, and the settings of buckets.
 * Every node has the whole list, so a region that is cut off goes on to check who may do what. Passwords and the secrets of tokens are
 * in it as hashes only.
 *
 * Rights and tokens belong to the id that a user got when it was added. So a user that is removed and added again has
 * nothing of what was granted before, on whichever side of a network partition that was.
 */
import { ByteReader, ByteWriter, CodecError, hash64 } from "../codec/index.js";
import { type BucketSetting, type BucketSettings, RESET_VALUE, settingProblem } from "./bucket-settings.js";
import { type Author, Grants } from "./grants.js";
import { type Addition, sizeProblem } from "./list-limits.js";
import type { Right, Verb } from "./right.js";

export interface User {
  readonly name: string;
  /** Drawn when the user was added. */
  readonly id: string;
  /** Undefined for a user without a password, which signs in with a token or a certificate. */
  readonly passwordHash: string | undefined;
}

export interface AccessToken {
  /** Not secret. It tells when the token ends. */
  readonly id: string;
  readonly userId: string;
  /** Of the part that is secret. */
  readonly secretHash: string;
  /** For people: what it is used for. */
  readonly note: string;
}

/** One change, made by an administrator. */
export type AccessChange =
  | { readonly kind: "add-user"; readonly user: User }
  | { readonly kind: "set-password"; readonly user: string; readonly passwordHash: string | undefined }
  | { readonly kind: "remove-user"; readonly name: string }
  | { readonly kind: "grant" | "revoke"; readonly user: string; readonly right: Right }
  | { readonly kind: "add-token"; readonly user: string; readonly token: Omit<AccessToken, "userId"> }
  | { readonly kind: "remove-token"; readonly id: string }
  /** By name. An empty value puts a setting back to what the configuration says. */
  | {
      readonly kind: "alter-bucket";
      readonly bucket: string;
      readonly settings: Readonly<Record<string, string>>;
    };

const DAY_MS = 24 * 3_600_000;
/** Tokens are forgotten this long after their end. Until then, lists show them. */
const TOKEN_KEPT_MS = 30 * DAY_MS;
const USER = "user/";
const RIGHT = "right/";
const TOKEN = "token/";
const BUCKET = "bucket/";

/** What is found out once for each version of a list, when it is first asked for. Requests must not search the whole list. */
interface Derived {
  fingerprint?: bigint;
  bytesInUse?: number;
  users?: readonly User[];
  usersById?: ReadonlyMap<string, User>;
  rightNamesByUserId?: ReadonlyMap<string, readonly string[]>;
  tokensByUserId?: ReadonlyMap<string, readonly AccessToken[]>;
  bucketSettings?: ReadonlyMap<string, BucketSettings>;
}

export class AccessList {
  #grants: Grants;
  #keptSinceMs: number;
  #bytes: Buffer;
  #version = 0;
  #derived: Derived = {};

  /** Without bytes, an empty list. Throws `CodecError`. */
  constructor(bytes?: Buffer) {
    const content = bytes === undefined ? { grants: new Grants(), keptSinceMs: 0 } : decoded(bytes);
    this.#grants = content.grants;
    this.#keptSinceMs = content.keptSinceMs;
    this.#bytes = encoded(content);
  }

  /** Changes whenever something else may be allowed than before. For those who remember what they have looked up. */
  get version(): number {
    return this.#version;
  }

  /** As it is stored, and sent to other nodes. Equal lists have equal bytes. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  /** The length that `bytes` would have without the remains of removals and resets. */
  get bytesInUse(): number {
    this.#derived.bytesInUse ??= bytesInUseOf({ grants: this.#grants, keptSinceMs: this.#keptSinceMs });
    return this.#derived.bytesInUse;
  }

  /** Differs from that of any other list. */
  get fingerprint(): bigint {
    this.#derived.fingerprint ??= hash64(this.#bytes.toString("latin1"));
    return this.#derived.fingerprint;
  }

  get hasUsers(): boolean {
    return this.users().length > 0;
  }

  users(): readonly User[] {
    this.#derived.users ??= this.#grants
      .beginningWith(USER)
      .map(([name, value]) => userOf(name.slice(USER.length), value));
    return this.#derived.users;
  }

  user(name: string): User | undefined {
    const value = this.#grants.get(`${USER}${name}`);
    return value === undefined ? undefined : userOf(name, value);
  }

  userWithId(id: string): User | undefined {
    this.#derived.usersById ??= new Map(this.users().map((user) => [user.id, user]));
    return this.#derived.usersById.get(id);
  }

  rightsOf({ id }: Pick<User, "id">): Right[] {
    this.#derived.rightNamesByUserId ??= Map.groupBy(
      this.#grants.beginningWith(RIGHT).map(([name]) => name),
      userIdOfRight,
    );
    return this.#derived.rightNamesByUserId.get(id)?.map(rightNamed) ?? [];
  }

  token(id: string): AccessToken | undefined {
    const value = this.#grants.get(`${TOKEN}${id}`);
    return value === undefined ? undefined : tokenOf(id, value);
  }

  tokensOf({ id }: Pick<User, "id">): readonly AccessToken[] {
    this.#derived.tokensByUserId ??= Map.groupBy(
      this.#grants.beginningWith(TOKEN).map(([name, value]) => tokenOf(name.slice(TOKEN.length), value)),
      ({ userId }) => userId,
    );
    return this.#derived.tokensByUserId.get(id) ?? [];
  }

  /** By bucket, what was set. Buckets that are as configured are left out. */
  bucketSettings(): ReadonlyMap<string, BucketSettings> {
    this.#derived.bucketSettings ??= bucketSettingsOf(this.#grants);
    return this.#derived.bucketSettings;
  }

  /** Returns why the change cannot be made, or undefined once it is made. */
  change(change: AccessChange, author: Author, nowMs: number): string | undefined {
    const next = this.#copy();
    const problem = this.#apply(next.grants, change, author);
    if (problem !== undefined) return problem;
    next.keptSinceMs = Math.max(next.keptSinceMs, nowMs - TOKEN_KEPT_MS);
    if (change.kind === "add-token" && endOfToken(change.token.id) < next.keptSinceMs)
      return `the cluster forgets tokens that end as early as this one, because a clock was far ahead; check the clocks, and give it an end at least ${Math.ceil((next.keptSinceMs - endOfToken(change.token.id)) / DAY_MS)} days later`;
    const content = withoutOrphans(next);
    const bytes = encoded(content);
    const before = { bytes: this.#bytes.length, bytesInUse: this.bytesInUse };
    const after = { bytes: bytes.length, bytesInUse: bytesInUseOf(content) };
    const isRemoval = change.kind === "revoke" || change.kind.startsWith("remove");
    const refusal = isRemoval ? undefined : sizeProblem(before, after, this.#additionOf(change));
    if (refusal === undefined) this.#take(content, bytes);
    return refusal;
  }

  /** Adds what another node knows, and returns whether that was news. Throws `CodecError`. */
  merge(bytes: Buffer): boolean {
    if (bytes.equals(this.#bytes)) return false;
    const theirs = decoded(bytes);
    const next = this.#copy();
    next.grants.merge(theirs.grants);
    next.keptSinceMs = Math.max(next.keptSinceMs, theirs.keptSinceMs);
    const content = withoutOrphans(next);
    const merged = encoded(content);
    if (merged.equals(this.#bytes)) return false;
    this.#take(content, merged);
    return true;
  }

  #apply(grants: Grants, change: AccessChange, author: Author): string | undefined {
    switch (change.kind) {
      case "add-user": {
        const { name } = change.user;
        if (this.user(name) !== undefined) return `there is a user ${name} already`;
        grants.grant(`${USER}${name}`, storedUser(change.user), author);
        return undefined;
      }
      case "set-password": {
        const user = this.user(change.user);
        if (user === undefined) return noUser(change.user);
        grants.grant(
          `${USER}${user.name}`,
          storedUser({ ...user, passwordHash: change.passwordHash }),
          author,
        );
        return undefined;
      }
      case "remove-user":
        return grants.revoke(`${USER}${change.name}`, author) ? undefined : noUser(change.name);
      case "grant":
      case "revoke": {
        const user = this.user(change.user);
        if (user === undefined) return noUser(change.user);
        const name = nameOfRight(user, change.right);
        if (change.kind === "grant") grants.grant(name, "", author);
        else if (!grants.revoke(name, author))
          return `user ${change.user} does not have exactly this right; "atoll admin user list" shows its rights`;
        return undefined;
      }
      case "add-token": {
        const user = this.user(change.user);
        if (user === undefined) return noUser(change.user);
        const { id, note, secretHash } = change.token;
        grants.grant(`${TOKEN}${id}`, JSON.stringify([user.id, secretHash, note]), author);
        return undefined;
      }
      case "remove-token":
        return grants.revoke(`${TOKEN}${change.id}`, author) ? undefined : `there is no token ${change.id}`;
      case "alter-bucket": {
        for (const [setting, value] of Object.entries(change.settings)) {
          const problem = settingProblem(setting, value);
          if (problem !== undefined) return problem;
          const name = `${BUCKET}${change.bucket}/${setting}`;
          grants.grant(name, value === "" ? RESET_VALUE : value, author);
        }
        return undefined;
      }
    }
  }

  #additionOf(change: AccessChange): Addition {
    const grants = this.#grants;
    switch (change.kind) {
      case "add-user":
        return grants.knows(`${USER}${change.user.name}`) ? "other" : "name";
      case "grant": {
        const user = this.user(change.user);
        return user !== undefined && grants.knows(nameOfRight(user, change.right))
          ? "other"
          : "right-or-setting";
      }
      case "alter-bucket": {
        const prefix = `${BUCKET}${change.bucket}/`;
        if (Object.keys(change.settings).every((setting) => grants.knows(`${prefix}${setting}`)))
          return "other";
        return grants.beginningWith(prefix).length > 0 ? "right-or-setting" : "name";
      }
      default:
        return "other";
    }
  }

  #copy(): Content {
    return { grants: this.#grants.copy(), keptSinceMs: this.#keptSinceMs };
  }

  #take(content: Content, bytes: Buffer): void {
    this.#grants = content.grants;
    this.#keptSinceMs = content.keptSinceMs;
    this.#bytes = bytes;
    this.#derived = {};
    this.#version++;
  }
}

interface Content {
  readonly grants: Grants;
  /** Tokens that ended before this time are forgotten. In milliseconds since 1970. */
  keptSinceMs: number;
}

/** Forgets what belongs to nobody any more. Every node that knows the same forgets the same. */
function withoutOrphans({ grants, keptSinceMs }: Content): Content {
  const ids = new Set(grants.beginningWith(USER).map(([name, value]) => userOf(name, value).id));
  grants.forget((name) => {
    if (name.startsWith(RIGHT)) return !ids.has(userIdOfRight(name));
    if (!name.startsWith(TOKEN)) return false;
    const id = name.slice(TOKEN.length);
    const value = grants.get(name);
    return endOfToken(id) < keptSinceMs || (value !== undefined && !ids.has(tokenOf(id, value).userId));
  });
  return { grants, keptSinceMs };
}

function bucketSettingsOf(grants: Grants): ReadonlyMap<string, BucketSettings> {
  const buckets = new Map<string, Partial<Record<BucketSetting, string>>>();
  for (const [name, value] of grants.beginningWith(BUCKET)) {
    if (value === RESET_VALUE) continue;
    const [, bucket = "", setting = ""] = name.split("/");
    // This leaves out the settings and values that only a later version knows.
    if (settingProblem(setting, value) !== undefined) continue;
    buckets.set(bucket, { ...buckets.get(bucket), [setting]: value });
  }
  return buckets;
}

function bytesInUseOf({ grants, keptSinceMs }: Content): number {
  const inUse = grants.only((name, value) => !(name.startsWith(BUCKET) && value === RESET_VALUE));
  return encoded({ grants: inUse, keptSinceMs }).length;
}

function encoded({ grants, keptSinceMs }: Content): Buffer {
  const writer = new ByteWriter();
  writer.varint(keptSinceMs);
  grants.write(writer);
  return writer.take();
}

function decoded(bytes: Buffer): Content {
  const reader = new ByteReader(bytes);
  const keptSinceMs = reader.varint();
  const grants = Grants.read(reader);
  reader.end();
  try {
    for (const [name, value] of grants.beginningWith(USER)) userOf(name, value);
    for (const [id, value] of grants.beginningWith(TOKEN)) tokenOf(id, value);
  } catch {
    throw new CodecError("a user or a token is malformed");
  }
  return { grants, keptSinceMs };
}

/** The id of a token that ends at this time, in milliseconds since 1970. @param random distinguishes it from others */
export function tokenIdOf(endsAtMs: number, random: string): string {
  return `${endsAtMs.toString(36)}-${random}`;
}

/** In milliseconds since 1970. 0 for a text that is no id. */
export function endOfToken(id: string): number {
  const endsAtMs = Number.parseInt(id.split("-")[0] ?? "", 36);
  return Number.isSafeInteger(endsAtMs) ? endsAtMs : 0;
}

function noUser(name: string): string {
  return `there is no user ${name}`;
}

function nameOfRight({ id }: User, { bucket, prefix, verb }: Right): string {
  return `${RIGHT}${id}/${verb}/${bucket}/${prefix.toString("hex")}`;
}

function userIdOfRight(name: string): string {
  return name.split("/")[1] ?? "";
}

function rightNamed(name: string): Right {
  const [, , verb = "", bucket = "", prefix = ""] = name.split("/");
  return { verb: verb as Verb, bucket, prefix: Buffer.from(prefix, "hex") };
}

function storedUser({ id, passwordHash }: User): string {
  return JSON.stringify([id, passwordHash ?? null]);
}

function userOf(name: string, value: string): User {
  const [id, passwordHash]: [string, string | null] = JSON.parse(value);
  return { name, id, passwordHash: passwordHash ?? undefined };
}

function tokenOf(id: string, value: string): AccessToken {
  const [userId, secretHash, note]: [string, string, string] = JSON.parse(value);
  return { id, userId, secretHash, note };
}
