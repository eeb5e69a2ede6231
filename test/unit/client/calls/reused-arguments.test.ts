/** A program may go on to use its arrays and options as soon as a call has returned its promise or its iterator. */
import { describe, expect, it } from "vitest";
import type { Write } from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

async function start() {
  const cluster = await FakeCluster.start({ eu: 1 });
  return { db: await cluster.connect(), node: cluster.node("eu-1") };
}

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const taken: Item[] = [];
  for await (const item of items) taken.push(item);
  return taken;
}

describe("what the caller changes after a call", () => {
  it("does not shorten the results of a batch", async () => {
    const { db } = await start();
    const writes: Write[] = [];
    const results = db.batch((to) => {
      writes.push(to.register("r").put("a", 1));
      return writes;
    });
    writes.length = 0;
    expect(await results).toMatchObject([{ key: "a", ok: true }]);
  });

  it("does not rename the results of putMany", async () => {
    const { db } = await start();
    const entry = { key: "a", value: 1 };
    const results = db.register("r").putMany([entry]);
    entry.key = "b";
    expect(await results).toMatchObject([{ key: "a", ok: true }]);
  });

  it("is not read in place of a value that had no room in the reply", async () => {
    const { db, node } = await start();
    const bucket = db.register<string>("r");
    for (const key of ["a", "b"]) await bucket.put(key, `of ${key}`);
    node.itemErrors.set("a", { code: 8, reason: "ERROR_REASON_OVERLOADED", message: "the reply is full" });
    const key = Buffer.from("a");
    const results = bucket.getMany([key]);
    key.write("b");
    expect(await results).toMatchObject([{ ok: true, result: { value: "of a" } }]);
  });

  it("does not move a scan", async () => {
    const { db } = await start();
    const bucket = db.register("r");
    for (const key of ["a1", "a2", "b1"]) await bucket.put(key, 1);
    const options = { prefix: Buffer.from("a"), limit: 5 };
    const keys = bucket.keys(options);
    options.prefix.write("b");
    options.limit = 1;
    expect(await all(keys)).toEqual(["a1", "a2"]);
    expect(await all(bucket.keys(Object.create({ limit: 1, reverse: true })))).toEqual(["b1"]);
  });

  it("does not name another set", async () => {
    const { db } = await start();
    const sets = db.set("s");
    for (const key of ["a", "b"]) await sets.add(key, `of ${key}`);
    const key = Buffer.from("a");
    const members = sets.members(key);
    key.write("b");
    expect(await all(members)).toEqual(["of a"]);
  });
});

it.each(["keys", "members"])("a signal ends the loop over %s amid its last page", async (kind) => {
  const { db } = await start();
  for (const key of ["a", "b"]) await db.register("r").put(key, 1);
  await db.set("s").add("a", "m1", "m2");
  const abort = new AbortController();
  const { signal } = abort;
  const items = kind === "keys" ? db.register("r").keys({ signal }) : db.set("s").members("a", { signal });
  await items.next();
  abort.abort();
  await expect(items.next()).rejects.toMatchObject({ code: "CANCELLED" });
});
