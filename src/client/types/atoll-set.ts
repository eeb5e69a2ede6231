/** The handle of a set bucket. */
import type { kv } from "../../wire/index.js";
import type { BucketCalls } from "../calls/bucket-calls.js";
import { type WithExpiry, type WriteResult, writeResult } from "../calls/results.js";
import type { CallOptions, LastingOptions, PageOptions, UpdateOptions } from "../options/settings.js";
import { type Key, type KeyLocation, keyBytes } from "../values/key.js";
import { decodedEntry } from "../values/undecoded.js";
import { plainBytes } from "../values/value-codec.js";
import { expiryOf } from "../values/values.js";
import { Keyed } from "./keyed.js";
import type { MemberCodec } from "./members.js";
import { setAdd, setRemove } from "./operations.js";

/** The member of a set that a change concerns. */
export interface SetShown<Member> {
  /** `deleted`: it is no longer a member. */
  readonly kind: "put" | "deleted";
  readonly member: Member;
}

/**
 * A bucket of sets: each key holds any number of members, which any region adds and removes one by one. If one region
 * adds a member while another removes it, and neither has seen the other's write, the member stays. Members may be as
 * long as keys.
 *
 * Every call rejects with an `AtollError`.
 */
export class AtollSet<Member extends Key = string> extends Keyed<SetShown<Member>> {
  readonly #calls: BucketCalls;
  readonly #codec: MemberCodec<Member>;

  /** @internal Use `client.set(bucket)`. */
  constructor(calls: BucketCalls, codec: MemberCodec<Member>) {
    super(calls);
    this.#calls = calls;
    this.#codec = codec;
  }

  /**
   * Adds up to 1,000 members, all together or none: `add(key, "a", "b")`, or with options `add(key, ["a", "b"], {…})`.
   */
  async add(key: Key, ...given: GivenMembers<Member, LastingOptions>): Promise<WriteResult> {
    const [members, options = {}] = isList(given) ? given : [given];
    return writeResult(await this.#calls.update(key, [setAdd(this.#codec, members)], options));
  }

  /**
   * Removes members, all together or none. They are given as for `add`. Removing a member that does not exist succeeds.
   */
  async remove(key: Key, ...given: GivenMembers<Member>): Promise<WriteResult> {
    const [members, options = {}] = isList(given) ? given : [given];
    return writeResult(await this.#calls.update(key, [setRemove(this.#codec, members)], options));
  }

  /** Whether the set has this member. It reads no other member. */
  async has(key: Key, member: Member, options: CallOptions = {}): Promise<boolean> {
    return (await this.hasWithExpiry(key, member, options)).value;
  }

  /** Like `has`, together with the time at which this member expires. Each member has its own. */
  async hasWithExpiry(key: Key, member: Member, options: CallOptions = {}): Promise<WithExpiry<boolean>> {
    const part = { member: this.#codec.encode(member) };
    const { flag, expiresAtMs } = await this.#calls.get(key, options, part);
    return { value: flag, expiresAt: expiryOf(expiresAtMs) };
  }

  /**
   * Counts the members. The cluster has to read all of them, so give a large set a timeout of some seconds for each
   * 100,000 members. The count is no snapshot: changes in the meantime may be included or not.
   */
  async size(key: Key, options: CallOptions = {}): Promise<number> {
    return this.#calls.count(key, options);
  }

  /**
   * Reads the members in the order of their bytes. Pages are fetched as they are used. This is no snapshot: changes in
   * the meantime may be included or not.
   */
  members(key: Key, options: PageOptions = {}): AsyncGenerator<Member, void, undefined> {
    const { bucket } = this;
    return this.#calls.elements(key, options, ({ member }, of) =>
      this.#codec.decode(member, { bucket, key: of }),
    );
  }

  /** Removes all members that the node of this call knows. A very large set is cleared in steps. */
  async clear(key: Key, options: UpdateOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.delete(key, options));
  }

  /** @internal */
  protected override shown(
    { element, isDeleted }: kv.Change__Output,
    location: KeyLocation,
  ): SetShown<Member> {
    const member = element?.member ?? new Uint8Array();
    return decodedEntry(
      () => ({ key: keyBytes(location.key), values: [{ data: plainBytes(member), encoding: "bytes" }] }),
      { member: () => this.#codec.decode(member, location) },
      { kind: isDeleted ? "deleted" : "put" },
    );
  }
}

type List<Member, Options> = readonly [members: readonly Member[], options?: Options];

/** Members one by one, or as a list that the options of the call may follow. */
export type GivenMembers<Member, Options = UpdateOptions> = readonly Member[] | List<Member, Options>;

export function isList<Member, Options>(
  given: GivenMembers<Member, Options>,
): given is List<Member, Options> {
  return Array.isArray(given[0]);
}
