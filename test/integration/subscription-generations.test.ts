/**
 * A consumer in a region that is cut off goes on writing the rows of a subscription that another region has deleted, and these
 * writes win after the cut. The tests have one node, and write such rows again after the deletion.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type AtollClient, type Codec, connect } from "../../src/client/index.js";
import { deletionKey, SUBSCRIPTION_BUCKET, subscriptionPrefix } from "../../src/codec/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

let folder: string;
let server: AtollServer;
let db: AtollClient;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-generations-"));
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const config = parseConfig({ node: "eu-west-1", region: "eu-west", data: folder, listen });
  server = await AtollServer.start(config, { log: SILENT });
  db = await connect({ endpoints: [server.addresses.client], timeoutMs: 20_000 });
});

afterAll(async () => {
  await db.close();
  await server.stop();
  await rm(folder, { recursive: true, force: true });
});

const JSON_VALUE: Codec<object> = {
  encode: (value) => ({ data: Buffer.from(JSON.stringify(value)), encoding: "json" }),
  decode: ({ data }) => JSON.parse(Buffer.from(data).toString()),
};
const rows = () => db.register(SUBSCRIPTION_BUCKET, { codec: JSON_VALUE });

/** Joins the subscription, and leaves after it has acknowledged so many changes. Returns their keys. */
async function consume(name: string, bucket: string, count = 0): Promise<string[]> {
  await using consumer = db.subscribe(name, db.register(bucket));
  await consumer.ready();
  const keys: string[] = [];
  while (keys.length < count) {
    const { value } = await consumer.next();
    if (value === undefined) break;
    keys.push(value.key);
    value.ack();
  }
  return keys;
}

/** Returns what the consumers of the subscription have written. */
async function writtenOf(name: string): Promise<{ key: string; value: object }[]> {
  const written = [];
  for await (const { key, value } of rows().scan({ prefix: subscriptionPrefix(name) }))
    if (key !== deletionKey(name)) written.push({ key, value });
  return written;
}

async function listed(name: string) {
  return (await db.subscriptions()).find((subscription) => subscription.name === name);
}

describe("what a consumer of a deleted subscription writes", () => {
  it("does not bring the subscription back, and leaves its name free", async () => {
    await consume("gone", "first");
    const late = await writtenOf("gone");
    await db.deleteSubscription("gone");
    await rows().putMany(late);
    expect(await listed("gone")).toBeUndefined();
    expect(await db.deleteSubscription("gone")).toBe(false);
    await consume("gone", "second");
    expect(await listed("gone")).toMatchObject({ bucket: "second" });
  });

  it("does not change the bucket of the next subscription of its name", async () => {
    await consume("anew", "old");
    const late = await writtenOf("anew");
    await db.deleteSubscription("anew");
    await consume("anew", "new");
    await db.register("new").put("missed", 1);
    await rows().putMany(late);
    expect(await listed("anew")).toMatchObject({ bucket: "new" });
    expect(await consume("anew", "new", 1)).toEqual(["missed"]);
  });

  it("does not take the saved position from the next subscription", async () => {
    await consume("saved", "same");
    const late = await writtenOf("saved");
    await db.deleteSubscription("saved");
    await consume("saved", "same");
    await db.register("same").put("{a}done", 1);
    await consume("saved", "same", 1);
    await rows().putMany(late);
    // This tag puts both keys into one share, so a change that is repeated would come first.
    await db.register("same").put("{a}next", 1);
    expect(await consume("saved", "same", 1)).toEqual(["{a}next"]);
  });
});

it("the deletion that hides restored rows can be removed", async () => {
  await consume("restored", "back");
  const saved = await writtenOf("restored");
  await db.register("back").put("missed", 1);
  await db.deleteSubscription("restored");
  await rows().putMany(saved);
  await rows().delete(deletionKey("restored"));
  expect(await consume("restored", "back", 1)).toEqual(["missed"]);
});

describe("a subscription whose rows tell no generation", () => {
  it("goes on from its position, also after an earlier deletion of its name", async () => {
    await consume("plain", "kept");
    await db.deleteSubscription("plain");
    await consume("plain", "kept");
    await db.register("kept").put("missed", 1);
    for (const { key, value } of await writtenOf("plain"))
      if (key.includes("@")) await rows().delete(key);
      else await rows().put(key, { ...value, generation: undefined });
    expect(await consume("plain", "kept", 1)).toEqual(["missed"]);
  });
});
