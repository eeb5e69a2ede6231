import { describe, expect, it, onTestFinished, vi } from "vitest";
import { settingProblem } from "../../../src/access/bucket-settings.js";
import { Grants } from "../../../src/access/grants.js";
import { type AccessChange, AccessList, EVERYTHING, tokenIdOf } from "../../../src/access/index.js";
import { ByteReader, ByteWriter, CodecError } from "../../../src/codec/index.js";

const DAY_MS = 24 * 3_600_000;
const NOW_MS = 1_800_000_000_000;
let stamp = 1n;

function changed(list: AccessList, change: AccessChange, nowMs = NOW_MS): string | undefined {
  stamp += 1n;
  return list.change(change, { member: 1, hlc: stamp }, nowMs);
}

const adds = (name: string, id: string): AccessChange => ({
  kind: "add-user",
  user: { name, id, passwordHash: "a hash" },
});
const write = { verb: "write", bucket: "orders", prefix: Buffer.from("eu/") } as const;

function listWith(...changes: readonly AccessChange[]): AccessList {
  const list = new AccessList();
  for (const change of changes) expect(changed(list, change)).toBeUndefined();
  return list;
}

describe("a list of users", () => {
  it("has users with their rights and tokens, and is the same after it was stored", () => {
    const id = tokenIdOf(NOW_MS + DAY_MS, "ab12");
    const list = listWith(
      adds("ann", "1"),
      { kind: "grant", user: "ann", right: write },
      { kind: "grant", user: "ann", right: { verb: "read", ...EVERYTHING } },
      { kind: "add-token", user: "ann", token: { id, secretHash: "another", note: "for CI" } },
    );
    const stored = new AccessList(list.bytes);
    for (const each of [list, stored]) {
      const ann = each.user("ann");
      expect(ann).toEqual({ name: "ann", id: "1", passwordHash: "a hash" });
      expect(ann && each.rightsOf(ann)).toEqual([{ verb: "read", ...EVERYTHING }, write]);
      expect(ann && each.tokensOf(ann)).toEqual([{ id, userId: "1", secretHash: "another", note: "for CI" }]);
    }
    expect(stored.fingerprint).toBe(list.fingerprint);
  });

  it("says what cannot be changed, and stays as it is", () => {
    const list = listWith(adds("ann", "1"));
    const before = list.version;
    expect(changed(list, adds("ann", "2"))).toBe("there is a user ann already");
    expect(changed(list, { kind: "grant", user: "bob", right: write })).toBe("there is no user bob");
    expect(changed(list, { kind: "revoke", user: "ann", right: write })).toMatch(/does not have exactly/);
    expect(changed(list, { kind: "remove-token", id: "x" })).toBe("there is no token x");
    expect(list.version).toBe(before);
  });

  it("gives a user that is added again nothing of what it had, wherever that was granted", () => {
    const here = listWith(adds("ann", "1"), { kind: "grant", user: "ann", right: write });
    const there = new AccessList(here.bytes);
    expect(changed(there, { kind: "grant", user: "ann", right: { verb: "admin", ...EVERYTHING } })).toBe(
      undefined,
    );
    changed(here, { kind: "remove-user", name: "ann" });
    changed(here, adds("ann", "2"));
    here.merge(there.bytes);
    there.merge(here.bytes);
    for (const list of [here, there]) {
      const ann = list.user("ann");
      expect(ann?.id).toBe("2");
      expect(ann && list.rightsOf(ann)).toEqual([]);
    }
    expect(here.fingerprint).toBe(there.fingerprint);
  });

  it("refuses a token that it would forget at once", () => {
    const list = listWith(adds("ann", "1"));
    const token = { id: tokenIdOf(NOW_MS - 31 * DAY_MS, "ab12"), secretHash: "s", note: "" };
    expect(changed(list, { kind: "add-token", user: "ann", token })).toMatch(
      /forgets tokens .* at least 1 days later/,
    );
  });

  it("forgets tokens a month after their end, also those that another node still has", () => {
    const id = tokenIdOf(NOW_MS + DAY_MS, "ab12");
    const token = { id, secretHash: "s", note: "" };
    const list = listWith(adds("ann", "1"), { kind: "add-token", user: "ann", token });
    const away = new AccessList(list.bytes);
    changed(list, adds("bob", "2"), NOW_MS + 20 * DAY_MS);
    expect(list.token(id)).toBeDefined();
    changed(list, adds("cid", "3"), NOW_MS + 40 * DAY_MS);
    expect(list.token(id)).toBeUndefined();
    list.merge(away.bytes);
    expect(list.token(id)).toBeUndefined();
    away.merge(list.bytes);
    expect(away.fingerprint).toBe(list.fingerprint);
  });

  it("takes no more users than fit into one message, and lets some be removed then", () => {
    const list = new AccessList();
    const name = (at: number): string => `${at}`.padStart(10, "0");
    const passwordHash = "x".repeat(60_000);
    let count = 0;
    while (
      changed(list, { kind: "add-user", user: { name: name(count), id: name(count), passwordHash } }) ===
      undefined
    )
      count += 1;
    expect(count).toBe(17);
    expect(changed(list, { kind: "remove-user", name: name(0) })).toBeUndefined();
  });

  it("is not searched for each user, and shows each change at once", () => {
    const list = listWith(adds("ann", "1"), adds("bob", "2"), { kind: "grant", user: "ann", right: write });
    const all = () =>
      list.users().map((user) => [list.userWithId(user.id)?.name, list.rightsOf(user), list.tokensOf(user)]);
    expect(all()).toEqual([
      ["ann", [write], []],
      ["bob", [], []],
    ]);
    const searches = vi.spyOn(Grants.prototype, "beginningWith");
    onTestFinished(() => searches.mockRestore());
    all();
    expect(searches).not.toHaveBeenCalled();
    const there = new AccessList(list.bytes);
    const token = { id: tokenIdOf(NOW_MS + DAY_MS, "ab12"), secretHash: "s", note: "" };
    changed(there, { kind: "add-token", user: "bob", token });
    changed(list, { kind: "remove-user", name: "ann" });
    expect([all(), list.userWithId("1")]).toEqual([[["bob", [], []]], undefined]);
    list.merge(there.bytes);
    expect(all()).toEqual([["bob", [], [{ ...token, userId: "2" }]]]);
  });

  it("keeps its version if a merge brings nothing new", () => {
    const list = listWith(adds("ann", "1"));
    const older = list.bytes;
    changed(list, adds("bob", "2"));
    const { version } = list;
    expect([list.merge(older), list.merge(list.bytes), list.version]).toEqual([false, false, version]);
  });

  it("refuses bytes that are none", () => {
    const { bytes } = listWith(adds("ann", "1"));
    expect(() => new AccessList(bytes.subarray(0, -1))).toThrow(CodecError);
    const malformed = Buffer.from(bytes.toString("latin1").replace('["1"', '{"1"'), "latin1");
    expect(() => new AccessList(malformed)).toThrow("malformed");
  });
});

describe("the size of a list", () => {
  const MIB = 2 ** 20;
  const alters = (bucket: string, settings: Record<string, string>): AccessChange => ({
    kind: "alter-bucket",
    bucket,
    settings,
  });
  const grants: AccessChange = { kind: "grant", user: "ann", right: write };
  const addsToken: AccessChange = {
    kind: "add-token",
    user: "ann",
    token: { id: tokenIdOf(NOW_MS + DAY_MS, "ab12"), secretHash: "s", note: "" },
  };
  const setsPassword = (passwordHash: string): AccessChange => ({
    kind: "set-password",
    user: "ann",
    passwordHash,
  });

  /** It has the user ann, the removed user bob, a setting of the bucket "kept", and one entry of so many bytes. */
  function listBeside(bytes: number, entry: "user" | "removed user" | "reset"): AccessList {
    const list = listWith(
      adds("ann", "1"),
      adds("bob", "2"),
      { kind: "remove-user", name: "bob" },
      alters("kept", { ttl: "5000" }),
    );
    const author = { member: 2, hlc: 1n };
    const long = "x".repeat(bytes);
    const other = new Grants();
    if (entry === "reset") other.grant(`bucket/${long}/ttl`, "-", author);
    else other.grant(`user/${long}`, '["9",null]', author);
    if (entry === "removed user") other.revoke(`user/${long}`, author);
    const writer = new ByteWriter();
    writer.varint(0);
    other.write(writer);
    list.merge(writer.take());
    return list;
  }

  it.each(["removed user", "reset"] as const)(
    "leaves the room of those in use to them, beside the remains of a %s",
    (entry) => {
      const list = listBeside(MIB, entry);
      for (const change of [adds("cid", "3"), alters("new", { ttl: "1" }), grants, addsToken])
        expect(changed(list, change)).toBeUndefined();
      expect(list.bytesInUse).toBeLessThan(1_000);
    },
  );

  it("lets no more be in use than 1 MiB, and takes changes that add nothing to it", () => {
    const list = listBeside(MIB, "user");
    expect(changed(list, addsToken)).toMatch(/in use .* 1048576 bytes: remove some first/);
    for (const change of [setsPassword("b hash"), alters("kept", { ttl: "", order: "" })])
      expect(changed(list, change)).toBeUndefined();
  });

  it("refuses new users and buckets first, and lets the names that it has be used again", () => {
    const list = listBeside(3 * MIB, "removed user");
    for (const change of [adds("cid", "3"), alters("kep", { ttl: "1" }), alters("new", { ttl: "" })])
      expect(changed(list, change)).toMatch(/3145728 bytes, the limit for new names .* names again/);
    const again: AccessChange[] = [
      adds("bob", "4"),
      { kind: "grant", user: "bob", right: write },
      alters("kept", { order: "true" }),
    ];
    for (const change of again) expect(changed(list, change)).toBeUndefined();
  });

  it("refuses new rights next, and keeps the rest for tokens and passwords", () => {
    const list = listBeside(3.5 * MIB, "removed user");
    expect(changed(list, grants)).toMatch(/3670016 bytes, the limit for new rights/);
    for (const change of [addsToken, setsPassword("a longer hash")])
      expect(changed(list, change)).toBeUndefined();
  });

  it("ends at 4 MiB for all changes that make it grow", () => {
    const list = listBeside(4 * MIB, "removed user");
    expect(changed(list, addsToken)).toMatch(/4194304 bytes, the limit for all changes/);
    for (const change of [
      setsPassword("b hash"),
      alters("kept", { ttl: "" }),
      { kind: "remove-user", name: "ann" } as const,
    ])
      expect(changed(list, change)).toBeUndefined();
  });
});

describe("a setting of a bucket that is reset", () => {
  it.each(["ttl", "order", "level", "siblings", "conflict_log"])(
    "is stored with a value that no version takes for one of %s",
    (setting) => {
      const list = listWith({ kind: "alter-bucket", bucket: "b", settings: { [setting]: "" } });
      const reader = new ByteReader(list.bytes);
      reader.varint();
      expect(Grants.read(reader).get(`bucket/b/${setting}`)).toBe("-");
      expect(settingProblem(setting, "-")).toBeDefined();
      expect(new AccessList(list.bytes).bucketSettings().size).toBe(0);
    },
  );
});
