/** `atoll watch` against a real node. */
import { once } from "node:events";
import type { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { type AtollClient, connect, counter, register } from "../../src/client/index.js";
import { collect, failureIn, SingleNode, spawnAtoll } from "./cli-fixture.js";
import { until } from "./support/polling.js";

const Line = z.looseObject({});

let node: SingleNode;
let db: AtollClient;
beforeAll(async () => {
  node = await SingleNode.start();
  db = await connect({ endpoints: [node.endpoint], timeoutMs: 20_000 });
});
afterAll(async () => {
  await db?.close();
  await node?.stop();
});

/** A watch under way, and what it has printed. */
function begin(...args: string[]) {
  const child = spawnAtoll(["watch", ...args], { env: { ATOLL_ENDPOINT: node.endpoint } });
  const [stdout, stderr] = [collect(child.stdout), collect(child.stderr)];
  const ended = once(child, "close").then(([code, signal]) => ({
    code: code ?? signal,
    stdout: stdout(),
    stderr: stderr(),
  }));
  return { child, stdout, ended };
}

/** Waits for what a watch has printed, since nothing else says that it has begun: writes until it shows. */
async function begun(watch: ReturnType<typeof begin>, write: () => Promise<unknown>): Promise<void> {
  await until("the watch shows something", async () => {
    await write();
    return watch.stdout() === "" ? "nothing yet" : undefined;
  });
}

describe("a watch", () => {
  it("goes past values that cannot be decoded, and names the first of them in its last line", async () => {
    const codec = { encode: () => ({ data: Buffer.from("{"), encoding: "json" }) as const, decode: () => 0 };
    await db.register("broken", { codec }).put("a", 0);
    await db.register("broken", { codec }).put("b", 0);
    await db.register("broken").put("c", 3);
    const { code, stdout } = await begin("register", "broken", "--existing", "--limit", "3", "--json").ended;
    const lines = stdout.trimEnd().split("\n");
    expect(code).toBe(1);
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { key: "a" },
      { key: "b" },
      { key: "c", value: 3 },
      { token: expect.any(String), error: { code: "DATA_LOSS", metadata: { key: "a" } } },
    ]);
  });

  it("prints changes as they come, until it is interrupted, and then its token", async () => {
    const users = db.register("users");
    const watch = begin("register", "users", "--prefix", "u");
    await begun(watch, () => users.put("u0", "zero"));
    await users.put("u1", { name: "Ada" });
    await users.put("v1", "is not watched");
    await users.delete("u1");
    await until("the delete shows", async () =>
      watch.stdout().includes("deleted\tu1\n") ? undefined : "not yet",
    );
    watch.child.kill("SIGINT");
    const { code, stderr, stdout } = await watch.ended;
    expect(code).toBe(0);
    expect(stdout).not.toContain("v1");
    expect(new Set(stdout.split("\n"))).toContain("put\tu0\tzero");
    const [, token = ""] = /^token: (\S+)\n$/.exec(stderr) ?? [];
    await users.put("u2", "two");
    const again = ["watch", "register", "users", "--prefix", "u", "--since", token, "--for", "2s"];
    await expect
      .poll(() => node.run(again), { timeout: 30_000 })
      .toMatchObject({ code: 0, stdout: expect.stringContaining("put\tu2\ttwo\n") });
  });

  it("continues after the last line of a run that its limit has ended", async () => {
    const bucket = db.register("backlog");
    await using watch = bucket.watch();
    await watch.ready();
    await bucket.putMany(["{t}a", "{t}b", "{t}c"].map((key) => ({ key, value: 1 })));
    const run = (since = "") => node.run(["watch", "register", "backlog", "--limit", "1", "--since", since]);
    const first = await run(watch.token);
    const second = await run(/^token: (\S+)/.exec(first.stderr)?.[1]);
    expect([first.stdout, second.stdout]).toEqual(["put\t{t}a\t1\n", "put\t{t}b\t1\n"]);
  });

  it.each([[[]], [["--json"]]])(
    "leaves its subscription when the reader has closed the pipe, and the line that it could not write comes again: %j",
    async (flags: string[]) => {
      const name = `piped${flags.length}`;
      await db.register(name).put("read", 1);
      const watch = begin("register", name, "--as", name, "--existing", ...flags);
      const stdout = watch.child.stdout as Readable;
      await once(stdout, "data");
      await once(stdout.destroy(), "close");
      await db.register(name).put("unread", 2);
      expect(await watch.ended).toMatchObject({ code: 1, stderr: "" });
      expect((await db.subscriptions()).find((each) => each.name === name)?.consumers).toBe(0);
      for await (const { key } of db.subscribe(name, db.register(name))) if (key === "unread") break;
    },
  );

  it("prints one document a line, the last of them the token", async () => {
    await db.counter("views").add("home", 3);
    await db.map("places", { visits: counter() }).update("p1", (place) => place.visits.add(1));
    await db.set("tags").add("t", "a");
    await db.flag("beta").enable("u1");
    await db.multi("carts").put("c1", "apples");
    const run = async (...args: string[]) => {
      const { code, stdout } = await node.run(["watch", ...args, "--existing", "--limit", "1", "--json"]);
      expect(code).toBe(0);
      return stdout
        .trimEnd()
        .split("\n")
        .map((line) => Line.parse(JSON.parse(line)));
    };
    const common = { kind: "put", initial: true, dots: [] };
    // The token is null if the watch ended before it knew that this was all that exists.
    const [shown, last] = await run("counter", "views");
    expect(shown).toEqual({ ...common, key: "home", value: 3, hlc: "0" });
    expect(Object.keys(last ?? {})).toEqual(["token"]);
    expect(await run("map", "places")).toMatchObject([
      { ...common, key: "p1", path: ["visits"], type: "counter", value: 1 },
      {},
    ]);
    expect(await run("set", "tags", "--key", "t")).toMatchObject([{ ...common, key: "t", member: "a" }, {}]);
    expect(await run("flag", "beta")).toMatchObject([{ ...common, key: "u1", value: true }, {}]);
    expect(await run("multi", "carts")).toMatchObject([{ ...common, key: "c1", values: ["apples"] }, {}]);
  });

  it("shows bytes in a map as they stand in a document", async () => {
    await db.map("raw").update("r1", (to) => to("b").as(register()).put(Uint8Array.of(1)));
    const { stdout } = await node.run(["watch", "map", "raw", "--existing", "--limit", "1"]);
    expect(stdout).toBe('put\tr1\tb\t{"$bytes":"AQ=="}\n');
  });

  it("says what is wrong with what it was asked", async () => {
    for (const args of [
      ["nonsense", "b"],
      ["register", "b", "--for", "3 weeks"],
      ["register", "b", "--limit", "0"],
      ["register", "b", "--key", "k", "--prefix", "p"],
      ["register", "b", "--since", "abcd", "--for", "5s"],
    ])
      expect(await node.run(["watch", ...args])).toMatchObject({ code: 2, stdout: "" });
    const refused = await node.run(["watch", "register", "b", "--since", "abcd", "--json"]);
    expect(failureIn(refused)).toMatchObject({ reason: "BAD_REQUEST", metadata: { field: "resume_token" } });
  });
});
