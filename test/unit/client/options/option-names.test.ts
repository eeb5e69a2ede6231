/** What callers of plain JavaScript give, whom no compiler warns. */
import { describe, expect, it } from "vitest";
import {
  type AtollClient,
  AtollError,
  type BatchWrites,
  connect,
  connectAdmin,
  counter,
  map,
  register,
  set,
} from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

/** The function without its types, as JavaScript sees it. */
function untyped(method: unknown, self?: unknown): (...given: unknown[]) => unknown {
  if (typeof method !== "function") throw new Error("no function");
  return (...given) => Reflect.apply(method, self, given);
}

/** What a call makes of its options, which are given last. */
async function refusal(call: () => unknown): Promise<AtollError> {
  try {
    const result = call();
    const isStream = typeof result === "object" && result !== null && Symbol.asyncIterator in result;
    await (isStream && "next" in result && typeof result.next === "function" ? result.next() : result);
  } catch (thrown) {
    if (thrown instanceof AtollError) return thrown;
    throw thrown;
  }
  throw new Error("it was taken");
}

type Call = (db: AtollClient, options: unknown) => unknown;

const CALLS: Readonly<Record<string, Call>> = {
  "register.get": (db, options) => method(db.register("b"), "get")("k", options),
  "register.put": (db, options) => method(db.register("b"), "put")("k", 1, options),
  "register.delete": (db, options) => method(db.register("b"), "delete")("k", options),
  "register.getMany": (db, options) => method(db.register("b"), "getMany")(["k"], options),
  "register.putMany": (db, options) => method(db.register("b"), "putMany")([{ key: "k", value: 1 }], options),
  "register.scan": (db, options) => method(db.register("b"), "scan")(options),
  "register.keys": (db, options) => method(db.register("b"), "keys")(options),
  "register.watch": (db, options) => method(db.register("b"), "watch")(options),
  "multi.get": (db, options) => method(db.multi("b"), "get")("k", options),
  "multi.scan": (db, options) => method(db.multi("b"), "scan")(options),
  "counter.add": (db, options) => method(db.counter("b"), "add")("k", 1, options),
  "counter.get": (db, options) => method(db.counter("b"), "get")("k", options),
  "counter.scan": (db, options) => method(db.counter("b"), "scan")(options),
  "counter.clear": (db, options) => method(db.counter("b"), "clear")("k", options),
  "flag.enable": (db, options) => method(db.flag("b"), "enable")("k", options),
  "set.add": (db, options) => method(db.set("b"), "add")("k", ["m"], options),
  "set.has": (db, options) => method(db.set("b"), "has")("k", "m", options),
  "set.size": (db, options) => method(db.set("b"), "size")("k", options),
  "set.members": (db, options) => method(db.set("b"), "members")("k", options),
  "map.get": (db, options) => method(db.map("b"), "get")("k", options),
  "map.getAt": (db, options) => method(carts(db), "getAt")("k", visits, options),
  "map.getAtWithExpiry": (db, options) => method(carts(db), "getAtWithExpiry")("k", visits, options),
  "map.entries": (db, options) => method(db.map("b"), "entries")("k", options),
  "map.clear": (db, options) => method(db.map("b"), "clear")("k", options),
  batch: (db, options) => method(db, "batch")(() => [], options),
  atomic: (db, options) => method(db, "atomic")(() => [], options),
  register: (db, options) => method(db, "register")("b", options),
  multi: (db, options) => method(db, "multi")("b", options),
  set: (db, options) => method(db, "set")("b", options),
  "in a batch, put": (db, options) => built(db, (to) => method(to.register("b"), "put")("k", 1, options)),
  "in a batch, delete": (db, options) => built(db, (to) => method(to.register("b"), "delete")("k", options)),
  "in a batch, add": (db, options) => built(db, (to) => method(to.counter("b"), "add")("k", 1, options)),
  "in a map, register": (_db, options) => untyped(register)(options),
  "in a map, set": (_db, options) => untyped(set)(options),
  connect: (_db, options) => untyped(connect)(options),
  "admin.status": (_db, options) => method(connectAdmin("127.0.0.1:1"), "status")(options),
  "admin.digest": (_db, options) => method(connectAdmin("127.0.0.1:1"), "digest")(options),
  "admin.repair": (_db, options) => method(connectAdmin("127.0.0.1:1"), "repair")(options),
  "admin.conflicts": (_db, options) => method(connectAdmin("127.0.0.1:1"), "conflicts")(options),
  "admin.removeMember": (_db, options) => method(connectAdmin("127.0.0.1:1"), "removeMember")("n", options),
  "admin.finalize": (_db, options) => method(connectAdmin("127.0.0.1:1"), "finalize")(options),
};

function method(of: object, name: string): (...given: unknown[]) => unknown {
  return untyped(Reflect.get(of, name), of);
}

const carts = (db: AtollClient) => db.map("b", { visits: counter() });
const visits = (cart: { visits: unknown }) => cart.visits;

function built(db: AtollClient, build: (to: BatchWrites) => unknown): unknown {
  return method(db, "atomic")((to: BatchWrites) => [build(to)]);
}

describe("options", () => {
  it("with a name that nobody reads, or that are null, are refused by every call, before anything is sent", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    cluster.forgetReceived();
    for (const [name, call] of Object.entries(CALLS)) {
      const unknown = await refusal(() => call(db, { endpoints: ["127.0.0.1:1"], nonsense: 1 }));
      expect([name, unknown.code]).toEqual([name, "INVALID_ARGUMENT"]);
      expect([name, unknown.message]).toEqual([
        name,
        expect.stringMatching(/^option "(nonsense|endpoints)" is unknown; /),
      ]);
      const none = await refusal(() => call(db, null));
      expect([name, none.code, none.metadata]).toEqual([name, "INVALID_ARGUMENT", { field: "options" }]);
      expect([name, none.message]).toEqual([name, expect.stringContaining("are null: give an object")]);
    }
    expect(cluster.nodes.flatMap(({ received }) => received)).toEqual([]);
  });

  it("with a name that was mistyped are told which was meant", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    for (const [call, options, meant] of [
      ["register.get", { consistancy: "ONE" }, "consistency"],
      ["register.put", { ifabsent: true }, "ifAbsent"],
      ["register.scan", { prefx: "a" }, "prefix"],
      ["register.watch", { withexisting: true }, "withExisting"],
      ["connect", { endpoint: ["127.0.0.1:1"] }, "endpoints"],
      ["set", { member: "bytes" }, "members"],
    ] as const) {
      const [typed = ""] = Object.keys(options);
      const { message, metadata } = await refusal(() => CALLS[call]?.(db, options));
      expect([message, metadata.field]).toEqual([
        `option "${typed}" is unknown; did you mean ${meant}?`,
        typed,
      ]);
    }
    const { message } = await refusal(() => CALLS["counter.get"]?.(db, { ttl: 5 }));
    expect(message).toBe('option "ttl" is unknown; known here: consistency, timeoutMs, signal');
  });

  it("with a null in them are told so; a page token may be one", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    const { message, metadata } = await refusal(() => CALLS["register.get"]?.(db, { consistency: null }));
    expect([message, metadata.field]).toEqual([
      "consistency is null: give it a value, or leave it out",
      "consistency",
    ]);
    expect(await db.register("b").scan({ pageToken: null }).next()).toEqual({ done: true, value: undefined });
  });

  it("that are yes or no take no other word for it, and a signal has to be one", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    cluster.forgetReceived();
    for (const [call, options, message] of [
      ["register.put", { ifAbsent: "yes" }, 'ifAbsent is "yes", a string: use true or false'],
      ["in a batch, put", { ifAbsent: 1 }, "ifAbsent is 1: use true or false"],
      ["counter.add", { sloppy: "false" }, 'sloppy is "false", a string: use true or false'],
      ["counter.add", { firstAttempt: 0 }, "firstAttempt is 0: use true or false"],
      ["register.scan", { reverse: "no" }, 'reverse is "no", a string: use true or false'],
      ["register.watch", { withExisting: {} }, "withExisting is an object: use true or false"],
      ["connect", { pipelining: "off" }, 'pipelining is "off", a string: use true or false'],
      ["admin.repair", { full: "yes" }, 'full is "yes", a string: use true or false'],
      ["admin.digest", { summaryOnly: "yes" }, 'summaryOnly is "yes", a string: use true or false'],
      ["admin.conflicts", { values: "yes" }, 'values is "yes", a string: use true or false'],
      ...(["register.get", "register.put", "set.members", "register.scan"] as const).map(
        (name) => [name, { signal: 5 }, "signal is 5: use that of an AbortController"] as const,
      ),
      ["register.watch", { signal: {} }, "signal is an object: use that of an AbortController"],
      ["connect", { signal: "x" }, 'signal is "x", a string: use that of an AbortController'],
      ["admin.status", { signal: () => 1 }, "signal is a function: use that of an AbortController"],
    ] as const) {
      const refused = await refusal(() => CALLS[call]?.(db, options));
      const told = { call, field: refused.metadata.field, message: refused.message };
      expect(told).toEqual({ call, field: Object.keys(options)[0], message });
    }
    expect(cluster.nodes.flatMap(({ received }) => received)).toEqual([]);
    expect(await db.register("b").get("k", JSON.parse("{}"))).toMatchObject({ found: false });
  });

  it("that are numbers, and amounts, say so of text and bigints", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    const whole = "use a whole number from -(2^53 - 1) to 2^53 - 1";
    for (const [call, message] of [
      [() => method(db.counter("b"), "add")("k", 5n), `the amount is 5n, a bigint: ${whole}`],
      [() => method(db.counter("b"), "add")("k", "3"), `the amount is "3", a string: ${whole}`],
      [() => method(db.counter("b"), "subtract")("k", "3"), `the amount is "3", a string: ${whole}`],
      [
        () => built(db, (to) => method(to.counter("b"), "subtract")("k", "3")),
        `the amount is "3", a string: ${whole}`,
      ],
      [
        () =>
          db
            .map("b", { n: counter() })
            .update("k", (at) => JSON.parse(`[${at.n.subtract(JSON.parse('"3"'))}]`)),
        `the amount is "3", a string: ${whole}`,
      ],
      [
        () => CALLS["register.get"]?.(db, { timeoutMs: "500" }),
        'timeoutMs is "500", a string: use milliseconds above 0, up to 2147483647',
      ],
      [
        () => CALLS["register.put"]?.(db, { ttlMs: 5n }),
        'ttlMs is 5n, a bigint: use a whole number from 1 to 2^52 (4503599627370496), or "never"',
      ],
      [
        () => CALLS["set.members"]?.(db, { pageSize: "9" }),
        'pageSize is "9", a string: use a whole number from 1 to 1000',
      ],
      [
        () => CALLS["register.scan"]?.(db, { limit: "9" }),
        'limit is "9", a string: use a whole number from 1',
      ],
    ] as const)
      expect((await refusal(call)).message).toBe(message);
  });

  it("that name two ways to give keys or members know no third", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    expect((await refusal(() => CALLS["register.scan"]?.(db, { keys: "hex" }))).message).toBe(
      'keys is "hex": use "text" or "bytes"',
    );
    expect((await refusal(() => CALLS.set?.(db, { members: "hex" }))).message).toBe(
      'members is "hex": use "text" or "bytes"',
    );
  });
});

describe("what is given instead of a name, a token or a list", () => {
  it("is refused, and never taken for its text", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    for (const [call, field] of [
      [() => untyped(connect)(), "options"],
      [() => untyped(connect)({}), "endpoints"],
      [() => untyped(connect)({ endpoints: "127.0.0.1:1" }), "endpoints"],
      [
        () => untyped(connect)({ endpoints: ["127.0.0.1:1"], balancing: { policy: "weighted" } }),
        "balancing",
      ],
      [() => untyped(connect)({ endpoints: ["127.0.0.1:1"], token: 5 }), "token"],
      [() => untyped(connect)({ endpoints: ["127.0.0.1:1"], user: 5, password: "p" }), "user"],
      [() => untyped(connect)({ endpoints: ["127.0.0.1:1"], user: "u", password: {} }), "password"],
      [() => method(db, "session")(null), "token"],
      [() => method(db, "session")(7), "token"],
      [() => method(db, "register")(undefined), "bucket"],
      [() => method(db, "register")(null), "bucket"],
      [() => method(db, "register")(5n), "bucket"],
      [() => method(db, "deleteSubscription")(5n), "name"],
      [() => CALLS["register.get"]?.(db, { consistency: 5n }), "consistency"],
      [() => CALLS["register.scan"]?.(db, { keys: 5n }), "keys"],
      [() => CALLS.set?.(db, { members: 5n }), "members"],
      [() => method(db, "map")("b", null), "schema"],
      [() => untyped(map)(), "schema"],
      [() => untyped(connectAdmin)(), "endpoints"],
      ...[5, [], {}, true].flatMap((wrong) => [
        ...["prefix", "start", "end", "pageToken"].map(
          (name) => [() => CALLS["register.scan"]?.(db, { [name]: wrong }), name] as const,
        ),
        ...["prefix", "key", "since", "share"].map(
          (name) => [() => CALLS["register.watch"]?.(db, { [name]: wrong }), name] as const,
        ),
      ]),
    ] as const) {
      const { code, metadata } = await refusal(call);
      expect([String(call), code, metadata.field]).toEqual([String(call), "INVALID_ARGUMENT", field]);
    }
  });
});

it.each([
  [undefined, "missing"],
  ["127.0.0.1:7400", "a string"],
])("connect(%s) says which options it needs", async (options, what) => {
  expect((await refusal(() => untyped(connect)(options))).message).toBe(
    `the options are ${what}: give an object like { endpoints: ["127.0.0.1:7400"] }`,
  );
});

it("takes a signal that may be undefined, also by its types under exactOptionalPropertyTypes", async () => {
  const passedOn: { readonly signal: AbortSignal | undefined } = { signal: undefined };
  const { address } = (await FakeCluster.start({ eu: 1 })).node("eu-1");
  await using db = await connect({ endpoints: [address], ...passedOn });
  await db.register("b").put("k", 1, passedOn);
  expect((await db.register("b").get("k", passedOn)).value).toBe(1);
});

it("refuses options that were not awaited, without which a call would do something else", async () => {
  const bucket = (await (await FakeCluster.start({ eu: 1 })).connect()).register("b");
  const calls = [
    () => method(bucket, "put")("k", 1, Promise.resolve({ ifAbsent: true })),
    () => method(bucket, "scan")(Promise.resolve({ prefix: "eu:" })),
    () => method(bucket, "watch")(Promise.resolve({ prefix: "eu:" })),
  ];
  for (const call of calls) expect((await refusal(call)).message).toContain("the options are a promise");
});
