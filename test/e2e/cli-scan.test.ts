/** `atoll scan` against a real node. */
import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { connect, flag } from "../../src/client/index.js";
import { keyHash } from "../../src/codec/index.js";
import { FakeCluster } from "../unit/client/fake-cluster.js";
import { atoll, collect, failureIn, SingleNode, spawnAtoll } from "./cli-fixture.js";

const Scanned = z.strictObject({
  rows: z.array(z.looseObject({ key: z.unknown() })),
  pageToken: z.string().nullable(),
});

let node: SingleNode;
beforeAll(async () => {
  node = await SingleNode.start();
  await using db = await connect({ endpoints: [node.endpoint], timeoutMs: 20_000 });
  const users = db.register("users");
  for (const key of ["eu:1", "eu:2", "eu:3", "us:1"]) await users.put(key, { name: key });
  await users.put(Uint8Array.of(0xff), "raw");
  await db.multi("carts").put("c1", "apples");
  await db.multi("carts").put("c1", "pears");
  await db.counter("views").add("home", 3);
  await db.flag("beta").enable("u1");
  for (const key of ["t1", "t2"]) await db.set("tags").add(key, "a", "b");
  await db.map("places").update("p1", (at) => at("x").as(flag()).enable());
});
afterAll(async () => {
  await node?.stop();
});

const scan = (...args: string[]) => node.run(["scan", ...args]);
const documentOf = ({ stdout }: { readonly stdout: string }) => Scanned.parse(JSON.parse(stdout));

describe("a scan", () => {
  it("prints keys and values in order, for people", async () => {
    expect(await scan("register", "users")).toEqual({
      code: 0,
      stdout:
        'eu:1\t{"name":"eu:1"}\neu:2\t{"name":"eu:2"}\neu:3\t{"name":"eu:3"}\nus:1\t{"name":"us:1"}\n' +
        '{"$bytes":"/w=="}\traw\n',
      stderr: "",
    });
    expect((await scan("multi", "carts")).stdout).toBe("c1\tpears\nc1\tapples\n");
    expect((await scan("counter", "views")).stdout).toBe("home\t3\n");
    expect((await scan("flag", "beta")).stdout).toBe("u1\n");
    expect((await scan("set", "tags")).stdout).toBe("t1\nt2\n");
    expect((await scan("map", "places")).stdout).toBe("p1\n");
    expect(await scan("register", "empty")).toEqual({ code: 0, stdout: "", stderr: "" });
  });

  it("shows keys behind the hashes that logs name them by", async () => {
    const hash = keyHash(Buffer.from("home"));
    expect((await scan("counter", "views", "--hashes")).stdout).toBe(`${hash}\thome\n`);
    const { rows } = documentOf(await scan("counter", "views", "--hashes", "--json"));
    expect(rows).toEqual([{ key: "home", hash }]);
  });

  it("is one line for each key, and so are the changes of a watch and the members of a set", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    await db.register("lines").put("a\nb", "1\t2\r\n3");
    await db.set("lines").add("s", "x\ny", "z");
    const fake = (...args: string[]) => atoll([...args, "--endpoint", cluster.node("eu-1").address]);
    expect((await fake("scan", "register", "lines")).stdout).toBe("a\\nb\t1\\t2\\r\\n3\n");
    expect((await fake("scan", "register", "lines", "--keys-only")).stdout).toBe("a\\nb\n");
    expect((await fake("set", "members", "s", "--bucket", "lines")).stdout).toBe("x\\ny\nz\n");
    cluster.node("eu-1").watches = [{ replies: [{ resumeToken: Buffer.from("t0") }] }];
    const watched = await fake("watch", "register", "lines", "--existing", "--limit", "1");
    expect(watched.stdout).toBe("put\ta\\nb\t1\\t2\\r\\n3\n");
  });

  it("shows a counter beyond 2^53 with all its digits, and what comes behind it; so does a read of it", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const views = (await cluster.connect()).counter("views");
    for (const key of ["a", "k", "z"]) await views.add(key, 1);
    for (const amount of [Number.MAX_SAFE_INTEGER, 1]) await views.add("k", amount);
    const fake = (...args: string[]) => atoll([...args, "--endpoint", cluster.node("eu-1").address]);
    expect(await fake("scan", "counter", "views")).toEqual({
      code: 0,
      stdout: "a\t1\nk\t9007199254740993\nz\t1\n",
      stderr: "",
    });
    const value = { $bigint: "9007199254740993" };
    expect(documentOf(await fake("scan", "counter", "views", "--json")).rows).toMatchObject([
      { key: "a", value: 1 },
      { key: "k", value },
      { key: "z", value: 1 },
    ]);
    expect((await fake("counter", "get", "k", "--bucket", "views")).stdout).toBe("9007199254740993\n");
    const read = await fake("counter", "get", "k", "--bucket", "views", "--json");
    expect(JSON.parse(read.stdout)).toEqual({ value, expiresAt: null });
  });

  it("has a prefix, a range, a direction, a limit, and goes on behind it", async () => {
    const keys = async (...args: string[]) =>
      (await scan("register", "users", "--keys-only", ...args)).stdout;
    expect(await keys("--prefix", "eu:", "--reverse")).toBe("eu:3\neu:2\neu:1\n");
    expect(await keys("--from", "eu:2", "--to", "us:1", "--consistency", "ONE")).toBe("eu:2\neu:3\n");
    const first = await scan("register", "users", "--keys-only", "--limit", "2");
    expect(first.stdout).toBe("eu:1\neu:2\n");
    const [, token = ""] = /^page token: (\S+)\n$/.exec(first.stderr) ?? [];
    expect(await keys("--limit", "2", "--page-token", token)).toBe("eu:3\nus:1\n");
  });

  it("is one document with --json", async () => {
    const first = documentOf(await scan("register", "users", "--limit", "1", "--json"));
    expect(first).toEqual({
      rows: [
        {
          key: "eu:1",
          value: { name: "eu:1" },
          context: expect.any(String),
          hlc: expect.any(String),
          expiresAt: null,
        },
      ],
      pageToken: expect.any(String),
    });
    const rest = documentOf(await scan("register", "users", "--json", "--page-token", first.pageToken ?? ""));
    expect([rest.rows.map(({ key }) => key), rest.pageToken]).toEqual([
      ["eu:2", "eu:3", "us:1", { $bytes: "/w==" }],
      null,
    ]);
    expect(documentOf(await scan("multi", "carts", "--json")).rows[0]).toMatchObject({
      values: ["pears", "apples"],
    });
    expect(documentOf(await scan("counter", "views", "--json")).rows).toEqual([
      { key: "home", value: 3, expiresAt: null },
    ]);
    expect(documentOf(await scan("set", "tags", "--json")).rows).toEqual([{ key: "t1" }, { key: "t2" }]);
    expect(documentOf(await scan("register", "empty", "--json"))).toEqual({ rows: [], pageToken: null });
  });

  it("shows the bytes of what cannot be decoded, goes on, and ends as one that failed", async () => {
    await using db = await connect({ endpoints: [node.endpoint] });
    await db.register("broken").put("a", 1);
    const codec = {
      encode: (data: Uint8Array) => ({ data, encoding: "msgpack" }) as const,
      decode: ({ data }: { data: Uint8Array }) => data,
    };
    await db.register("broken", { codec }).put("b", Uint8Array.of(0xc1));
    await db.register("broken").put("c", 3);
    const outcome = await scan("register", "broken", "--json");
    const { rows, pageToken } = JSON.parse(outcome.stdout);
    expect([outcome.code, pageToken]).toEqual([1, null]);
    const message = expect.stringMatching(/^the value of key "b" .* cannot be decoded/);
    const values = [{ encoding: "msgpack", data: { $bytes: "wQ==" } }];
    expect(rows).toMatchObject([{ value: 1 }, { key: "b", undecoded: { message, values } }, { value: 3 }]);
    expect(JSON.parse(outcome.stdout).error).toMatchObject({ code: "DATA_LOSS", metadata: { key: "b" } });
    const text = await scan("register", "broken");
    expect([text.code, text.stdout]).toEqual([1, 'a\t1\nb\t{"$bytes":"wQ=="}\nc\t3\n']);
    expect(text.stderr).toMatch(/^the value of key "b" /);
  });

  it("shows JSON that is nested thousands deep, as get, watch and export do", async () => {
    await using db = await connect({ endpoints: [node.endpoint] });
    const deep = `${"[".repeat(20_000)}${"]".repeat(20_000)}`;
    const codec = {
      encode: (text: string) => ({ data: Buffer.from(text), encoding: "json" }) as const,
      decode: String,
    };
    await db.register("deep", { codec }).put("a", deep);
    await db.register("deep").put("b", "behind");
    expect(await scan("register", "deep")).toMatchObject({ code: 0, stdout: `a\t${deep}\nb\tbehind\n` });
    for (const args of [
      ["get", "a", "--bucket", "deep", "--json"],
      ["scan", "register", "deep", "--json"],
      ["watch", "register", "deep", "--existing", "--limit", "2", "--json"],
      ["export", "--bucket", "deep"],
    ]) {
      const { code, stdout } = await node.run(args);
      expect([args[0], code, stdout.includes(`"value":${deep},`)]).toEqual([args[0], 0, true]);
    }
  });

  it.each([
    ["an unknown type", ["heap", "b"], "Allowed choices are register, multi, counter, flag, set, map"],
    ["no bucket", ["set"], "missing required argument 'BUCKET'"],
    ["a bad limit", ["set", "b", "--limit", "0"], "Use a whole number from 1 to"],
    ["a bad bucket", ["set", "b/c"], 'bucket "b/c" is no name'],
    [
      "a token of other keys",
      ["set", "b", "--prefix", "x", "--page-token", "eQ"],
      "the page token belongs to another scan",
    ],
    ["a long key to begin with", ["set", "b", "--from", "k".repeat(5_000)], "--from: 5000 bytes"],
    ["no token", ["set", "b", "--page-token", "?"], "begin without one"],
  ])("with %s is misused", async (_what, args, message) => {
    const outcome = await scan(...args, "--json");
    expect([outcome.code, outcome.stderr]).toEqual([2, expect.stringContaining(message)]);
    expect(failureIn(outcome).message).toContain(message.slice(0, 20));
    const text = await scan(...args);
    expect([text.code, text.stdout, text.stderr]).toEqual([2, "", outcome.stderr]);
  });

  it("of nobody is exit code 4", async () => {
    const outcome = await atoll([
      "scan",
      "set",
      "b",
      "--endpoint",
      "127.0.0.1:1",
      "--timeout",
      "2000",
      "--json",
    ]);
    expect([outcome.code, failureIn(outcome).code]).toEqual([
      4,
      expect.stringMatching(/^(UNAVAILABLE|DEADLINE_EXCEEDED)$/),
    ]);
  });

  it("ends quietly when its reader does, and holds no more than a page", async () => {
    await using db = await connect({ endpoints: [node.endpoint], timeoutMs: 20_000 });
    const large = db.register<Uint8Array>("large");
    // As text, more than the memory that the command is given.
    const rows = 90;
    for (let at = 0; at < rows; at++) await large.put(`k${at}`, new Uint8Array(500_000).fill(0x61));
    const execArgv = ["--max-old-space-size=48"];
    const child = spawnAtoll(["scan", "register", "large", "--endpoint", node.endpoint], { execArgv });
    const stderr = collect(child.stderr);
    const closed = once(child, "close");
    let bytes = 0;
    child.stdout?.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
    });
    expect((await closed)[0]).toBe(0);
    // Bytes are shown as base64.
    expect(bytes).toBeGreaterThan(rows * 600_000);
    expect(stderr()).toBe("");
    const cut = spawnAtoll(["scan", "register", "large", "--endpoint", node.endpoint]);
    const cutStderr = collect(cut.stderr);
    const cutClosed = once(cut, "close");
    cut.stdout?.once("data", () => cut.stdout?.destroy());
    expect((await cutClosed)[0]).toBe(1);
    expect(cutStderr()).not.toMatch(/^\s+at /m);
  });
});
