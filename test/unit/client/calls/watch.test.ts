/** Watches of the SDK against fake nodes: in which session, from which token and at which node they go on. */
import { afterEach, describe, expect, it, vi } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { decodeStart } from "../../../../src/client/calls/watch-token.js";
import { AtollError, type Watch } from "../../../../src/client/index.js";
import { Dispatcher } from "../../../../src/client/routing/dispatcher.js";
import { QuorumOutages } from "../../../../src/client/routing/quorum-outages.js";
import { decodeWatch, encodeSession, encodeWatch } from "../../../../src/codec/index.js";
import type { kv } from "../../../../src/wire/index.js";
import { FakeCluster } from "../fake-cluster.js";
import { refusal } from "../fake-node.js";

afterEach(() => vi.restoreAllMocks());

const SOON = { timeout: 5_000, interval: 5 };
const LOST = { does: "refuse", code: "FAILED_PRECONDITION", reason: "SESSION_LOST" } as const;

const bytes = (text: string): Buffer => Buffer.from(text);

/** A change of a key to its own name, with so many dots. */
function change(key: string, ...counters: number[]): kv.Change {
  const dots = counters.map((counter) => ({ actor: 7, counter }));
  return { key: bytes(key), values: [{ data: bytes(key), encoding: "VALUE_ENCODING_TEXT" }], dots };
}

const token = (text: string): kv.WatchResponse => ({ resumeToken: bytes(text) });
const changes = (...all: kv.Change[]): kv.WatchResponse => ({ changes: all });

async function take(watch: Watch<{ readonly key: string }>, count: number): Promise<string[]> {
  const keys: string[] = [];
  while (keys.length < count) {
    const { done, value } = await watch.next();
    if (done === true) break;
    keys.push(value.key);
  }
  return keys;
}

async function clusterOf(nodes: number) {
  const cluster = await FakeCluster.start({ eu: nodes });
  const db = await cluster.connect({ timeoutMs: 3_000 });
  return { cluster, db, bucket: db.register<string>("b") };
}

it.each([
  ["of all partitions spread over the nodes", "k", 3],
  ["of one {tag} go to the first replica of its partition", "{t}k", 1],
])("watches %s", async (_where, prefix, nodes) => {
  const { bucket, cluster } = await clusterOf(3);
  const count = 90;
  for (const node of cluster.nodes)
    node.watches = Array.from({ length: count }, () => ({ replies: [token("t0")] }));
  await using watches = new AsyncDisposableStack();
  await Promise.all(Array.from({ length: count }, () => watches.use(bucket.watch({ prefix })).ready()));
  expect(cluster.nodes.filter(({ watched }) => watched.length > 0)).toHaveLength(nodes);
});

describe("a watch whose first node is cut off", () => {
  it.each([
    ["at a node that has its peers", ["eu-1"], "eu-2"],
    ["at such a node all the same if there is no other", ["eu-1", "eu-2"], "eu-1"],
  ])("begins %s", async (_where, cutOff, serving) => {
    const { bucket, cluster } = await clusterOf(2);
    for (const nodeId of cutOff) cluster.node(nodeId).isCutOff = true;
    for (const node of cluster.nodes)
      node.watches = [{ replies: [token("t0"), changes(change(node.nodeId, 1))] }];
    await using watch = bucket.watch({ prefix: `{${cluster.keyAt("eu-1", "b")}}` });
    expect(await take(watch, 1)).toEqual([serving]);
  });
});

describe("a watch that two nodes take, and end much later for a lack of peers,", () => {
  it.each([
    ["in another region", false, "us-1"],
    ["at a third node if it has to stay in its region", true, "eu-3"],
  ])("goes on %s", async (_where, regionOnly, serving) => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const db = await cluster.connect({ regionOnly });
    // What the client remembers of outages has run out each time.
    vi.spyOn(QuorumOutages.prototype, "failed").mockReturnValue();
    const prefix = `{${cluster.keyAt("eu-1", "b")}}`;
    const cutOff = { replies: [token("t0")], ends: refusal("UNAVAILABLE", "QUORUM_UNAVAILABLE") };
    for (const nodeId of ["eu-1", "eu-2"]) cluster.node(nodeId).watches = [cutOff, cutOff];
    cluster.node(serving).watches = [{ replies: [token("t0"), changes(change("k", 1))] }];
    await using watch = db.register("b").watch({ prefix });
    expect(await take(watch, 1)).toEqual(["k"]);
    expect(cluster.nodes.flatMap((node) => node.watched)).toHaveLength(3);
  });
});

describe("a watch", () => {
  it("is in no session, and with what exists in one of its own, in which the scan is, too", async () => {
    const { cluster, db } = await clusterOf(1);
    const node = cluster.node("eu-1");
    const session = db.session();
    await session.register("b").put("k", "v");
    const before = session.token;
    node.watches = [
      { replies: [token("t1")] },
      { replies: [token("t2")] },
      { replies: [token("t2"), changes(change("c", 1))] },
    ];
    const seen = encodeSession(new Map([[3, VersionVector.from([[actorOf(1, 1), 5]])]]), 7);
    node.session = () => seen;
    await using plain = session.register<string>("b").watch();
    await plain.ready();
    await using existing = session.register<string>("b").watch({ withExisting: true });
    expect(await take(existing, 2)).toEqual(["k", "c"]);
    const [first, second] = node.requests("watch");
    expect(first?.sessionToken).toBe("");
    expect(second?.sessionToken).toBe(Buffer.from(before, "base64url").toString("hex"));
    const [scan] = node.requests("scan");
    expect(scan?.sessionToken).toBe(seen.toString("hex"));
    expect(session.token).toBe(before);
  });

  it("reads what exists at the consistency that it is given, of every type", async () => {
    const { cluster, db, bucket } = await clusterOf(1);
    await bucket.put("k", "v");
    await db.set("s").add("k", "m");
    const node = cluster.node("eu-1");
    const options = { withExisting: true, consistency: "ALL" } as const;
    for (const [watch, method] of [
      [bucket.watch(options), "scan"],
      [bucket.watch({ ...options, key: "k" }), "get"],
      [db.set("s").watch({ ...options, key: "k" }), "get"],
    ] as const) {
      node.watches = [{ replies: [token("t0")] }];
      expect((await watch.next()).value).toMatchObject({ key: "k", initial: true });
      await watch.return();
      expect(node.requests(method).at(-1)?.consistency).toMatchObject({ level: "CONSISTENCY_LEVEL_ALL" });
    }
  });

  it("goes on from its last token at another node, and leaves out what has come since", async () => {
    const { cluster, bucket } = await clusterOf(2);
    const [first, second] = [cluster.node("eu-1"), cluster.node("eu-2")];
    for (const node of [first, second])
      node.watches = [
        {
          replies: [
            token("t0"),
            changes(change("a", 1)),
            token("t1"),
            changes(change("b", 2), change("c", 3)),
          ],
        },
        { replies: [token("t9")] },
      ];
    await using watch = bucket.watch();
    expect(await take(watch, 3)).toEqual(["a", "b", "c"]);
    // Whichever of the two it began at.
    const [begun, other] = first.watched.length > 0 ? [first, second] : [second, first];
    other.watches = [
      // Its first token is where it begins: what it covers is no news. One dot of the last change is.
      {
        replies: [
          token("t1"),
          changes(change("b", 2)),
          token("t2"),
          changes(change("c", 3), change("c2", 3, 4)),
        ],
      },
    ];
    expect(begun.watched[0]?.resumeToken.toString()).toBe("");
    begun.kill();
    expect(await take(watch, 1)).toEqual(["c2"]);
    expect(other.watched[0]?.resumeToken.toString()).toBe("t1");
    expect(Buffer.from(watch.token ?? "", "base64url").toString()).toBe("t2");
  });

  it("goes on where a node drains, and fails where the log is gone", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    node.watches = [
      { replies: [token("t0"), changes(change("a", 1))], ends: "DRAINING" },
      { replies: [token("t0"), changes(change("a", 1), change("b", 2))], ends: "DRAINING" },
      { replies: [token("t0")], ends: "RESYNC" },
    ];
    await using watch = bucket.watch();
    expect(await take(watch, 2)).toEqual(["a", "b"]);
    await expect(watch.next()).rejects.toMatchObject({ code: "OUT_OF_RANGE", reason: "RESYNC" });
    expect(await watch.next()).toEqual({ done: true, value: undefined });
  });

  it("begins at another node when one is full, and fails with what they say when all are", async () => {
    const { cluster, bucket } = await clusterOf(3);
    const full = [{ replies: [], ends: "OVERLOADED" }] as const;
    for (const node of cluster.nodes) node.watches = full;
    await using refused = bucket.watch();
    await expect(refused.ready()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED" });
    expect(refused.cutBy?.reason).toBe("OVERLOADED");
    expect(cluster.nodes.map(({ watched }) => watched.length)).toEqual([1, 1, 1]);

    const [served, ...others] = cluster.nodes;
    for (const node of others) node.watches = full;
    if (served !== undefined) served.watches = [{ replies: [token("t0"), changes(change("a", 1))] }];
    await using watch = bucket.watch();
    expect(await take(watch, 1)).toEqual(["a"]);
  });

  it("goes on once a node has room again, and the client itself", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    node.watches = [
      { replies: [token("t0"), changes(change("a", 1))], ends: "DRAINING" },
      { replies: [], ends: "OVERLOADED" },
      { replies: [token("t0"), changes(change("b", 2))], ends: "OVERLOADED" },
      { replies: [token("t0"), changes(change("c", 3))] },
    ];
    await using watch = bucket.watch();
    expect(await take(watch, 1)).toEqual(["a"]);
    const tooManyCalls = new AtollError({ code: "RESOURCE_EXHAUSTED", reason: undefined, message: "wait" });
    const dispatched = vi.spyOn(Dispatcher.prototype, "dispatch").mockRejectedValueOnce(tooManyCalls);
    expect(await take(watch, 2)).toEqual(["b", "c"]);
    expect(dispatched.mock.calls.length).toBeGreaterThan(2);
  });

  it("fails with a change that is too large for the client: it would come again and again", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const details = "Received message larger than max (134217729 vs 134217728)";
    const ends = { ...refusal("RESOURCE_EXHAUSTED", undefined), details };
    cluster.node("eu-1").watches = [{ replies: [token("t0"), changes(change("a", 1))], ends }];
    await using watch = bucket.watch();
    expect(await take(watch, 1)).toEqual(["a"]);
    await expect(watch.next()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED", reason: undefined });
  });

  it("goes on at the nodes of a newer layout when those that it began with are gone", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    cluster.outside.add("eu-2");
    const bucket = (await cluster.connect({ timeoutMs: 3_000 })).register<string>("b");
    const [old, replacement] = [cluster.node("eu-1"), cluster.node("eu-2")];
    old.watches = [{ replies: [token("t0"), changes(change("a", 1))] }];
    replacement.watches = [{ replies: [token("t0"), changes(change("a", 1), change("b", 2))] }];
    await using watch = bucket.watch();
    expect(await take(watch, 1)).toEqual(["a"]);
    cluster.outside.delete("eu-2");
    cluster.outside.add("eu-1");
    cluster.version = 2;
    await vi.waitFor(
      async () => {
        await bucket.get("k");
        expect(replacement.requests("get").length).toBeGreaterThan(0);
      },
      { timeout: 10_000 },
    );
    old.kill();
    expect(await take(watch, 1)).toEqual(["b"]);
  });

  it("shows a write again that came back with its node, after the key had another value", async () => {
    const { cluster, bucket } = await clusterOf(1);
    cluster.node("eu-1").watches = [
      { replies: [token("t0"), changes(change("a", 1), change("b", 2))], ends: "DRAINING" },
      // Of a node that never had these writes.
      { replies: [token("t0"), changes(change("a", 3))], ends: "DRAINING" },
      { replies: [token("t0"), changes(change("a", 1), change("b", 2), change("c", 4))] },
    ];
    await using watch = bucket.watch();
    expect(await take(watch, 5)).toEqual(["a", "b", "a", "a", "c"]);
  });

  it("gives what cannot be decoded with its bytes and the problem, and goes on", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const value = { data: Buffer.from([0xc1]), encoding: "VALUE_ENCODING_MSGPACK" } as const;
    cluster.node("eu-1").watches = [
      {
        replies: [
          token("t0"),
          changes(change("a", 1), { ...change("b", 2), values: [value] }, change("c", 3)),
        ],
      },
    ];
    await using watch = bucket.watch();
    const seen = [(await watch.next()).value, (await watch.next()).value, (await watch.next()).value];
    expect(seen.map((item) => item?.key)).toEqual(["a", "b", "c"]);
    expect(seen.map((item) => item?.undecoded?.values)).toEqual([
      undefined,
      [{ data: Uint8Array.of(0xc1), encoding: "msgpack" }],
      undefined,
    ]);
    expect(seen[1]).toMatchObject({ kind: "put", dots: ["0:7:2"] });
    expect(() => seen[1]?.value).toThrow("cannot be decoded");
  });

  it("that is left amid what exists has a token from which the rest comes, and then what changed", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    for (const key of ["k1", "k2", "k3"]) await bucket.put(key, "v");
    for (const [given, rest] of [
      [0, ["k1", "k2", "k3", "k4"]],
      [2, ["k3", "k4"]],
      [3, ["k4"]],
    ] as const) {
      node.watches = [
        { replies: [token("t0")] },
        { replies: [token("t0")] },
        { replies: [token("t0"), changes(change("k4", 1))] },
      ];
      const first = bucket.watch({ withExisting: true });
      expect(first.token).toBeUndefined();
      await first.ready();
      await take(first, given);
      first.ack();
      await first.return();
      await using next = bucket.watch({ since: first.token });
      expect(await take(next, rest.length)).toEqual(rest);
      expect(node.watched.at(-1)?.resumeToken.toString()).toBe("t0");
    }
  });

  it("gives the existing value at which its loop has thrown again", async () => {
    const { cluster, bucket } = await clusterOf(1);
    cluster.node("eu-1").watches = [{ replies: [token("t0")] }, { replies: [token("t0")] }];
    for (const key of ["k1", "k2", "k3"]) await bucket.put(key, "v");
    const first = bucket.watch({ withExisting: true });
    await take(first, 2);
    await first.return();
    await using next = bucket.watch({ since: first.token });
    expect(await take(next, 1)).toEqual(["k2"]);
  });

  it.each([false, true])("ends amid a page when its signal fires, withExisting: %s", async (withExisting) => {
    const { cluster, bucket } = await clusterOf(1);
    for (const key of ["k1", "k2"]) await bucket.put(key, "v");
    cluster.node("eu-1").watches = [{ replies: [token("t0"), changes(change("k1", 1), change("k2", 2))] }];
    const abort = new AbortController();
    const watch = bucket.watch({ withExisting, signal: abort.signal });
    await take(watch, 1);
    abort.abort();
    await expect(watch.next()).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("shows no change after what exists that a node has read before it", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    await bucket.put("k", "v");
    node.watches = [
      { replies: [token("t0"), changes(change("stale", 1)), token("t1")] },
      { replies: [token("t0"), changes(change("fresh", 1, 2))] },
    ];
    await using watch = bucket.watch({ withExisting: true });
    expect(await take(watch, 2)).toEqual(["k", "fresh"]);
    expect(node.watched.map(({ resumeToken }) => resumeToken.toString())).toEqual(["", "t0"]);
  });

  it("keeps its position current during what exists, for as long as nothing changes", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    await bucket.put("k", "v");
    node.watches = [
      { replies: [token("t0"), token("t1")] },
      { replies: [token("t1"), changes(change("c", 1))] },
    ];
    await using watch = bucket.watch({ withExisting: true });
    expect(await take(watch, 1)).toEqual(["k"]);
    await vi.waitFor(() => expect(decodeStart(watch.token ?? "").resumeToken.toString()).toBe("t1"));
    expect(await take(watch, 1)).toEqual(["c"]);
    expect(node.watched[1]?.resumeToken.toString()).toBe("t1");
  });

  it("that is left amid a set goes on at the page that it was in", async () => {
    const { cluster, db } = await clusterOf(1);
    const node = cluster.node("eu-1");
    const bucket = db.set("s");
    const members = Array.from({ length: 9 }, (_, index) => `m${index}`);
    await bucket.add("s1", ...members);
    await bucket.add("s2", "last");
    const seen: string[] = [];
    let since: string | undefined;
    for (let visit = 0; visit < 20 && seen.at(-1) !== "last"; visit++) {
      node.watches = [{ replies: [token("t0")] }];
      const watch = bucket.watch(since === undefined ? { withExisting: true } : { since });
      for (let left = 4; left > 0 && seen.at(-1) !== "last"; left--)
        seen.push((await watch.next()).value?.member ?? "");
      watch.ack();
      await watch.return();
      since = watch.token;
    }
    expect([...new Set(seen)]).toEqual([...members, "last"]);
  });

  it("that goes on amid what exists fails with RESYNC if the nodes cannot account for its position", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    node.watches = [{ replies: [token("t0")] }, { replies: [token("t0")] }];
    node.behaviour = LOST;
    const first = bucket.watch({ withExisting: true });
    // A new watch has no position to lose, so the session is that of its caller.
    await expect(first.next()).rejects.toMatchObject({ reason: "SESSION_LOST" });
    const next = bucket.watch({ since: first.token });
    await expect(next.next()).rejects.toMatchObject({ code: "OUT_OF_RANGE", reason: "RESYNC" });
  });

  it.each([
    ["goes on there", { does: "answer" }, { value: { key: "k3", initial: true } }],
    ["fails with RESYNC if its position is lost", LOST, { reason: "RESYNC" }],
  ] as const)("that is cut off amid what exists says since when, and then %s", async (_, back, outcome) => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    for (const key of ["k1", "k2", "k3"]) await bucket.put(key, "v");
    node.watches = [{ replies: [token("t0")] }];
    node.scanEnd = { afterPages: 1, does: "drain" };
    await using watch = bucket.watch({ withExisting: true });
    expect(await take(watch, 2)).toEqual(["k1", "k2"]);
    node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
    const next = watch.next().catch((error: unknown) => error);
    await vi.waitFor(() => expect(watch.cutSinceMs).toBeDefined(), SOON);
    node.behaviour = back;
    expect(await next).toMatchObject(outcome);
    if (back.does === "answer") expect(watch.cutSinceMs).toBeUndefined();
  });

  it("fails if the nodes refuse the first read of what exists, and waits if none of them serves", async () => {
    const { cluster, bucket } = await clusterOf(1);
    const node = cluster.node("eu-1");
    await bucket.put("k", "v");
    node.watches = [{ replies: [token("t0")] }, { replies: [token("t0")] }];
    node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "QUORUM_UNAVAILABLE" };
    await expect(bucket.watch({ withExisting: true }).next()).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await using watch = bucket.watch({ withExisting: true });
    await watch.ready();
    node.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "DRAINING" };
    const keys = take(watch, 1);
    await vi.waitFor(() => expect(watch.cutSinceMs).toBeDefined(), SOON);
    expect(watch.cutBy?.reason).toBe("DRAINING");
    node.behaviour = { does: "answer" };
    expect(await keys).toEqual(["k"]);
    expect(watch.cutBy).toBeUndefined();
  });

  it.each([false, true])(
    "ends its streams with its signal while no next waits, withExisting: %s",
    async (withExisting) => {
      const { cluster, bucket } = await clusterOf(1);
      const node = cluster.node("eu-1");
      for (const key of ["k1", "k2"]) await bucket.put(key, "v");
      node.watches = [{ replies: [token("t0"), changes(change("k1", 1))] }];
      node.scanEnd = { afterPages: 1, does: "stall" };
      const abort = new AbortController();
      const watch = bucket.watch({ withExisting, signal: abort.signal });
      await take(watch, withExisting ? 2 : 1);
      abort.abort();
      await vi.waitFor(
        () => expect([node.watchesCancelled, node.scansCancelled]).toEqual([1, Number(withExisting)]),
        SOON,
      );
      await expect(watch.next()).rejects.toMatchObject({ code: "CANCELLED" });
    },
  );

  it("ends with its client at once while it waits to try again", async () => {
    const { cluster, db, bucket } = await clusterOf(1);
    cluster.node("eu-1").watches = [{ replies: [token("t0")], ends: "DRAINING" }];
    const watch = bucket.watch();
    await watch.ready();
    // This makes the pause last for minutes.
    vi.spyOn(Math, "random").mockReturnValue(10_000);
    const next = watch.next().catch((error: unknown) => error);
    await vi.waitFor(() => expect(watch.cutSinceMs).toBeDefined(), SOON);
    await db.close();
    expect(await next).toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("that was left does not begin, and reports no defect", async () => {
    const { bucket } = await clusterOf(1);
    const watch = bucket.watch();
    await watch.return();
    await expect(watch.ready()).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("takes no token of which a part is missing", async () => {
    const { cluster, bucket } = await clusterOf(1);
    await bucket.put("k1", "v");
    await bucket.put("k2", "v");
    cluster.node("eu-1").watches = [{ replies: [token("t0")] }];
    const watch = bucket.watch({ withExisting: true });
    await take(watch, 1);
    await watch.return();
    const whole = watch.token ?? "";
    for (let length = 0; length < whole.length; length++)
      expect(() => bucket.watch({ since: whole.slice(0, length) })).toThrow("give the token unchanged");
  });

  it.each([undefined, "dDA"])(
    "that no node begins in time has passed its deadline, from %s",
    async (since) => {
      const { bucket } = await clusterOf(1);
      await using watch = bucket.watch({ timeoutMs: 300, since });
      await expect(watch.ready()).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    },
  );
});

describe("the token of a watch amid a reply", () => {
  const [A, B] = [actorOf(1, 1), actorOf(2, 1)];

  /** The token of a node in which both partitions are at this counter of A. */
  function tokenAt(counter: number): kv.WatchResponse {
    const at = { position: VersionVector.from([[A, counter]]), seen: new VersionVector() };
    return {
      resumeToken: Buffer.concat([
        encodeWatch(
          new Map([
            [0, at],
            [1, at],
          ]),
        ),
        bytes("mark"),
      ]),
    };
  }

  function written(partition: number, ofA: number[], ofB: number[] = []): kv.Change {
    const dots = [
      ...ofA.map((counter) => ({ actor: A, counter })),
      ...ofB.map((counter) => ({ actor: B, counter })),
    ];
    return { ...change("k"), partition, dots };
  }

  /** The counters of A and B in partition 0, and then in partition 1. */
  function countersIn(since = ""): number[] {
    const whole = Buffer.from(since, "base64url");
    expect(whole.subarray(-4).toString()).toBe("mark");
    return [...decodeWatch(whole.subarray(0, -4)).values()].flatMap(({ position }) => [
      position.get(A),
      position.get(B),
    ]);
  }

  /** Acknowledges so many changes, and reads the bookmarks from after each of them, the latest first. */
  async function countersAfterEach(count: number, ...replies: kv.WatchResponse[]): Promise<number[][]> {
    const { cluster, bucket } = await clusterOf(1);
    cluster.node("eu-1").watches = [{ replies }];
    await using watch = bucket.watch();
    const bookmarks = [];
    while (bookmarks.length < count) {
      await watch.next();
      watch.ack();
      countersIn(watch.token);
      bookmarks.unshift(watch.bookmark);
    }
    return bookmarks.map((bookmark) => countersIn(bookmark.token)).reverse();
  }

  const REPLY = changes(written(0, [2, 7], [2]), written(0, [4, 9]), written(1, [3]), written(0, [], [1]));

  it("rises to just before the first dot of each actor that is still to come", async () => {
    expect(await countersAfterEach(4, tokenAt(1), { ...REPLY, tellsStepsBack: true })).toEqual([
      [3, 0, 1, 0],
      [9, 0, 1, 0],
      [9, 0, 3, 0],
      [9, 2, 3, 0],
    ]);
  });

  it("goes back with the node", async () => {
    const [before, after] = [written(0, [6]), written(0, [], [1])].map((one) => ({
      ...changes(one),
      tellsStepsBack: true,
    }));
    expect(await countersAfterEach(2, tokenAt(5), { ...before }, tokenAt(2), { ...after })).toEqual([
      [6, 0, 5, 0],
      [2, 1, 2, 0],
    ]);
  });

  it("moves only with the tokens of a node that does not tell when it steps back", async () => {
    expect((await countersAfterEach(4, tokenAt(1), { ...REPLY, ...tokenAt(9) })).slice(2)).toEqual([
      [1, 0, 1, 0],
      [9, 0, 9, 0],
    ]);
  });
});
