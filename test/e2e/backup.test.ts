/** Backups of real clusters: under load, in increments, through pipes, and by programs that are killed. */
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { TarTarget } from "../../src/cli/backup/format/tar-stream.js";
import { type AtollClient, connect } from "../../src/client/index.js";
import {
  atoll,
  collect,
  failureIn,
  type Outcome,
  SingleNode,
  spawnAtoll,
  temporaryFolder,
} from "./cli-fixture.js";
import { expectSame, shownTypes, writeAllTypes } from "./support/all-types.js";
import { until } from "./support/polling.js";
import { TestCluster } from "./support/test-cluster.js";

const Created = z.object({ rows: z.number(), partitions: z.number(), partitionsInFull: z.number() });

/** Commands note each partition that is done, and are killed between two notes. */
const KILLED_PARTITIONS = 64;

function folder(): string {
  const path = temporaryFolder();
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** A cluster of its own, and a client. */
async function node(partitions?: number): Promise<{ readonly single: SingleNode; readonly db: AtollClient }> {
  const single = await SingleNode.start(partitions);
  onTestFinished(async () => {
    await single.stop();
  });
  const db = await connect({ endpoints: [single.endpoint], timeoutMs: 30_000 });
  onTestFinished(() => db.close());
  return { single, db };
}

function expectDone(outcome: Outcome): Outcome {
  expect(outcome).toMatchObject({ code: 0, stderr: "" });
  return outcome;
}

/** Writes pairs of one partition together, one number after the other, until it is stopped. */
class Pairs {
  static readonly count = 6;
  /** Leaves the machine's cores to the nodes. */
  static readonly pauseMs = 5;
  /** The last number of each pair that is acknowledged. */
  readonly acknowledged: number[] = Array.from({ length: Pairs.count }, () => 0);
  /** The last number of each pair that was sent. */
  readonly sent = [...this.acknowledged];
  readonly #workers: Promise<void>[];
  #isStopped = false;

  constructor(db: AtollClient) {
    this.#workers = this.acknowledged.map(async (_, pair) => {
      for (let number = 1; !this.#isStopped; number += 1) {
        this.sent[pair] = number;
        const names = ["a", "b"].map((name) => `{pair ${pair}} ${name}`);
        // On a busy machine one may fail: then it may be there or not.
        const isWritten = await db
          .atomic((to) => names.map((name) => to.register("pairs").put(name, number)))
          .then(
            () => true,
            () => false,
          );
        if (isWritten) this.acknowledged[pair] = number;
        await delay(Pairs.pauseMs);
      }
    });
    onTestFinished(() => this.stop());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#workers);
  }
}

test("a backup under load is restored into a cluster of another shape, each partition as at one moment", async () => {
  const old = await TestCluster.start({ regions: ["eu-west", "us-east"], nodesPerRegion: 1 });
  const db = await old.client("eu-west", { timeoutMs: 30_000 });
  await writeAllTypes(db, 200);
  const pairs = new Pairs(db);
  const session = db.session();
  let token = "";
  await until("a token that names a write", async () => {
    await session.register("people").put("session", "seen");
    token = session.token;
    // Of what every replica holds, a token says nothing.
    return token === db.session().token ? "all replicas had it at once" : undefined;
  });
  await until("writes of each pair", () =>
    pairs.acknowledged.every((number) => number > 3) ? undefined : "few",
  );
  const path = join(folder(), "backup");
  const before = [...pairs.acknowledged];
  // Any node will do: this one is of the other region.
  const endpoint = old.local.node(old.nodesOf("us-east")[0] ?? "").client;
  expectDone(await atoll(["backup", "create", path, "--endpoint", endpoint]));
  await pairs.stop();
  const wanted = await shownTypes(db);
  const { context } = await db.multi<string>("carts").get("siblings");
  await old.local.down({ graceMs: 3_000 });

  const fresh = await TestCluster.start({ regions: ["ap-south"], nodesPerRegion: 2, partitions: 32 });
  expectDone(await atoll(["restore", path, "--endpoint", fresh.local.endpoints().join()]));
  const restored = await fresh.client("ap-south", { timeoutMs: 30_000 });
  expectSame(await shownTypes(restored), wanted);
  const register = restored.register<number>("pairs");
  for (const [pair, acknowledged] of before.entries()) {
    const [a, b] = await register.getMany([`{pair ${pair}} a`, `{pair ${pair}} b`]);
    const numbers = [a, b].map((read) => (read?.ok ? read.result.value : undefined));
    expect(numbers[0]).toBe(numbers[1]);
    expect(numbers[0]).toBeGreaterThanOrEqual(acknowledged);
    expect(numbers[0]).toBeLessThanOrEqual(pairs.sent[pair] ?? 0);
  }
  // What an old context names is in no new cluster: a put with one replaces nothing that it has not seen.
  const carts = restored.multi<string>("carts");
  const bound = carts.put("siblings", "lost", { ifUnchanged: context });
  await expect(bound).rejects.toMatchObject({ reason: "CONDITION_FAILED" });
  await carts.put("siblings", "eggs", { context });
  expect((await carts.get("siblings")).values.toSorted()).toEqual(["bread", "eggs", "milk", "milk"]);
  const lost = restored.session(token);
  await expect(lost.register("people").get("u1")).rejects.toMatchObject({ reason: "WRONG_CLUSTER" });
});

test("increments bring changes and deletes, encrypted and through a pipe", { tags: "long" }, async () => {
  const { db, single } = await node();
  const home = folder();
  const at = (name: string): string => join(home, name);
  writeFileSync(at("key"), expectDone(await single.run(["backup", "key"])).stdout);
  const key = ["--key-file", at("key")];
  await writeAllTypes(db, 50);
  expectDone(await single.run(["backup", "create", at("monday"), ...key]));

  await db.register("people").delete("u1");
  await db.register("people").put("u2", "changed");
  await db.counter("visits").add("c3", 1_000);
  await db.counter("visits").clear("c4");
  await db.set("tags").remove("s5", "red");
  await db.set("tags").add("s6", "green");
  await db.map("profiles").remove("ada", (map) => map("name"));
  const { context } = await db.multi<string>("carts").get("siblings");
  await db.multi<string>("carts").put("siblings", "all of it", { context });
  await db.flag("beta").disable("on");

  const unsealed = await single.run(["backup", "create", at("none"), "--since", at("monday"), "--json"]);
  expect(failureIn(unsealed).message).toContain("is encrypted with key");
  expect(existsSync(at("none"))).toBe(false);
  const created = await single.run([
    "backup",
    "create",
    at("tuesday"),
    "--since",
    at("monday"),
    "--json",
    ...key,
  ]);
  const { partitions, partitionsInFull, rows } = Created.parse(JSON.parse(expectDone(created).stdout));
  expect(partitionsInFull).toBe(0);
  expect(partitions).toBeGreaterThan(0);
  expect(rows).toBeLessThan(20);
  const listed = expectDone(await single.run(["backup", "list", home])).stdout;
  expect(listed).toMatch(/monday .*\n.*tuesday .*monday$/m);
  expectDone(await single.run(["backup", "verify", at("tuesday"), ...key]));

  const fresh = await node();
  const wrong = await fresh.single.run(["backup", "key"]);
  writeFileSync(at("wrong"), wrong.stdout);
  const refused = await fresh.single.run(["restore", at("tuesday"), "--key-file", at("wrong"), "--json"]);
  expect(refused.code).toBe(1);
  expect(failureIn(refused).message).toContain("and --key-file holds key");
  expectDone(await fresh.single.run(["restore", at("tuesday"), ...key]));
  const wanted = await shownTypes(db);
  expectSame(await shownTypes(fresh.db), wanted);

  const sending = spawnAtoll(["backup", "create", "-", "--endpoint", single.endpoint]);
  if (sending.stdout === null) throw new Error("the program has no stdout");
  const stdin = await buffer(sending.stdout);
  const piped = await node();
  const env = { TMPDIR: home };
  const progress = ["--progress", at("progress")];
  const cut = await piped.single.run(["restore", "-", ...progress], {
    stdin: stdin.subarray(0, -2_000),
    env,
  });
  expect(cut).toMatchObject({ code: 1, stderr: expect.stringContaining("stdin is no whole backup") });
  expectDone(await piped.single.run(["restore", "-", ...progress], { stdin, env }));
  expectSame(await shownTypes(piped.db), wanted);
});

test("a restore ends at the first signal while its stdin is silent, and leaves no files", async () => {
  const tar = new PassThrough();
  const [packed, target] = [buffer(tar), new TarTarget(tar)];
  await target.write("segment-00001.atoll", [Buffer.alloc(4 * 2 ** 20)]);
  await target.end();
  tar.end();
  const firstPart = (await packed).subarray(0, 3 * 2 ** 20);

  const home = folder();
  const args = ["restore", "-", "--progress", join(folder(), "progress"), "--endpoint", "127.0.0.1:1"];
  const restoring = spawnAtoll(args, { env: { TMPDIR: home } });
  onTestFinished(() => void restoring.kill("SIGKILL"));
  const [stderr, ended] = [collect(restoring.stderr), once(restoring, "close")];
  // No pipe holds so much, so the command has begun to read when the last of it is taken.
  await new Promise((taken) => restoring.stdin?.write(firstPart, taken));
  restoring.kill("SIGTERM");
  expect([await ended, stderr()]).toEqual([[1, null], "error: interrupted\n"]);
  expect(readdirSync(home).filter((name) => name.startsWith("atoll"))).toEqual([]);
});

/** Lets a process kill itself once a file has so many lines. It may end before another one has looked. */
function killingAt(file: string, lines: number): string {
  const program = `
    import { existsSync, readFileSync } from "node:fs";
    const file = ${JSON.stringify(file)};
    setInterval(() => {
      if (existsSync(file) && readFileSync(file, "utf8").split("\\n").length > ${lines}) process.kill(process.pid, "SIGKILL");
    }, 1).unref();`;
  return `data:text/javascript,${encodeURIComponent(program)}`;
}

test("a create and a restore that are killed go on", { tags: "long" }, async () => {
  const { db, single } = await node(KILLED_PARTITIONS);
  await writeAllTypes(db, 60);
  // So much that both commands are still at work when they are killed.
  const rows = Array.from({ length: 3_000 }, (_, number) => `m${number}`);
  const written = await db.batch((to) => rows.map((key) => to.register("people").put(key, "one of many")));
  expect(written.filter(({ ok }) => !ok)).toEqual([]);
  const home = folder();
  const path = join(home, "backup");
  const killed = async (args: readonly string[], progress: string, lines: number): Promise<void> => {
    const child = spawnAtoll(args, { execArgv: ["--import", killingAt(progress, lines)] });
    expect(await once(child, "close")).toEqual([null, "SIGKILL"]);
  };
  await killed(["backup", "create", path, "--endpoint", single.endpoint], join(path, "progress.jsonl"), 1);
  const early = await single.run(["restore", path, "--json"]);
  expect(failureIn(early).message).toContain("is no whole backup");
  expectDone(await single.run(["backup", "create", path]));

  const fresh = await node(KILLED_PARTITIONS);
  await killed(["restore", path, "--endpoint", fresh.single.endpoint], `${path}.restore`, 20);
  expect(await fresh.single.run(["restore", path])).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^Goes on with the restore [^\n]+ are not written again[^\n]+\n$/),
  });
  expectSame(await shownTypes(fresh.db), await shownTypes(db));
  expect(existsSync(`${path}.restore`)).toBe(false);

  const segment = join(path, "segment-00001.atoll");
  const damaged = readFileSync(segment);
  damaged.writeUInt8(damaged.readUInt8(1_000) ^ 1, 1_000);
  writeFileSync(segment, damaged);
  const verified = await single.run(["backup", "verify", path]);
  expect(verified).toMatchObject({ code: 1, stdout: `${segment} is damaged: its checksum is wrong\n` });
  const beside = ["restore", path, "--bucket", "people", "--as-bucket", "beside", "--json"];
  const refused = await single.run(beside);
  expect(refused.code).toBe(1);
  expect(failureIn(refused).message).toContain(segment);
  const partly = await single.run([...beside, "--skip-damaged"]);
  expect(partly.code).toBe(1);
  expect(JSON.parse(partly.stdout)).toMatchObject({ damaged: [segment], refused: 0 });
});
