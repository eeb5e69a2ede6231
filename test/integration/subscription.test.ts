/** Named subscriptions against a real node: who gets what, where the next consumer continues, and how they end. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  type AtollClient,
  type Change,
  connect,
  type Register,
  type RegisterShown,
  type Subscription,
} from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

const WITHIN = { timeout: 40_000 };

let folder: string;
let server: AtollServer;
let db: AtollClient;
let orders: Register<string>;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-subscription-"));
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const config = parseConfig({ node: "eu-west-1", region: "eu-west", data: folder, listen });
  server = await AtollServer.start(config, { log: SILENT });
  db = await connect({ endpoints: [server.addresses.client], timeoutMs: 20_000 });
  orders = db.register<string>("orders");
});

afterEach(async () => {
  await db.close();
  await server.stop();
  await rm(folder, { recursive: true, force: true });
});

type Orders = Subscription<Change<RegisterShown<string>>>;

/** Reads and acknowledges until all of these have come. Returns everything that came. */
async function readAll(subscription: Orders, wanted: readonly string[]): Promise<string[]> {
  const missing = new Set(wanted);
  const came: string[] = [];
  for await (const { ack, key, kind } of subscription) {
    came.push(`${kind} ${key}`);
    missing.delete(`${kind} ${key}`);
    ack();
    if (missing.size === 0) break;
  }
  return came;
}

async function put(...keys: string[]): Promise<void> {
  for (const key of keys) await orders.put(key, "v");
}

async function metric(name: string): Promise<number | undefined> {
  const text = await (await fetch(`http://${server.addresses.admin}/metrics`)).text();
  const [, value] = new RegExp(`^${name}\\{subscription="index"\\} (\\S+)`, "m").exec(text) ?? [];
  return value === undefined ? undefined : Number(value);
}

describe("a subscription", () => {
  it("begins now, and goes on where its last consumer was", async () => {
    await put("before");
    const first = db.subscribe("index", orders);
    await first.ready();
    await put("k1");
    expect(await readAll(first, ["put k1"])).toEqual(["put k1"]);
    await put("k2");
    await orders.delete("k1");
    const rest = await readAll(db.subscribe("index", orders, { withExisting: true }), [
      "put k2",
      "deleted k1",
    ]);
    expect(rest.sort()).toEqual(["deleted k1", "put k2"]);
  });

  it("begins with all that exists if it is asked to, and goes on in the middle of that", async () => {
    const keys = Array.from({ length: 60 }, (_, at) => `k${at}`);
    await put(...keys);
    const seen: string[] = [];
    for await (const { ack, initial, key } of db.subscribe("index", orders, { withExisting: true })) {
      expect(initial).toBe(true);
      seen.push(key);
      ack();
      if (seen.length === 20) break;
    }
    const rest = await readAll(
      db.subscribe("index", orders),
      keys.filter((key) => !seen.includes(key)).map((key) => `put ${key}`),
    );
    expect(rest.length).toBeLessThan(60);
  });

  it("delivers again what was not acknowledged", async () => {
    const first = db.subscribe("index", orders);
    await first.ready();
    await put("k1");
    for await (const { key } of first) {
      expect(key).toBe("k1");
      break;
    }
    expect(await readAll(db.subscribe("index", orders), ["put k1"])).toEqual(["put k1"]);
  });

  it("gives batches that are acknowledged as one", async () => {
    const first = db.subscribe("index", orders);
    await first.ready();
    const keys = Array.from({ length: 50 }, (_, at) => `k${at}`);
    await orders.putMany(keys.map((key) => ({ key, value: "v" })));
    const seen: string[] = [];
    for await (const { ack, changes } of first.batches(20)) {
      expect(changes.length).toBeLessThanOrEqual(20);
      seen.push(...changes.map(({ key }) => key));
      ack();
      if (seen.length === keys.length) break;
    }
    expect(seen.sort()).toEqual([...keys].sort());
    await put("last");
    expect(await readAll(db.subscribe("index", orders), ["put last"])).toEqual(["put last"]);
  });

  it("shares the keys among its consumers, and tells how far they are", async () => {
    expect(await db.subscriptions()).toEqual([]);
    const seen: string[][] = [[], []];
    const consumers = [db.subscribe("index", orders), db.subscribe("index", orders)];
    const loops = consumers.map(async (consumer, at) => {
      for await (const { ack, key } of consumer) {
        seen[at]?.push(key);
        if (key !== "stuck") ack();
      }
    });
    await vi.waitFor(async () => expect((await db.subscriptions())[0]?.consumers).toBe(2), WITHIN);
    let round = 0;
    await vi.waitFor(async () => {
      await put(...Array.from({ length: 10 }, (_, at) => `${round}-${at}`));
      round += 1;
      expect(seen.every((keys) => keys.length > 0)).toBe(true);
    }, WITHIN);
    await vi.waitFor(() => expect(new Set(seen.flat()).size).toBe(round * 10), WITHIN);
    expect(await db.subscriptions()).toMatchObject([
      { name: "index", type: "register", bucket: "orders", resyncs: 0 },
    ]);
    expect(await metric("atoll_subscription_consumers")).toBe(2);
    expect(await metric("atoll_subscription_resyncs")).toBe(0);
    await vi.waitFor(async () => expect(await metric("atoll_subscription_lag_seconds")).toBe(0), WITHIN);
    await put("stuck");
    await vi.waitFor(
      async () => expect(await metric("atoll_subscription_lag_seconds")).toBeGreaterThan(2),
      WITHIN,
    );
    await Promise.all(consumers.map((consumer) => consumer.return()));
    await Promise.all(loops);
    expect(await readAll(db.subscribe("index", orders), ["put stuck"])).toContain("put stuck");
  });

  it("ends with its deletion, its signal, and its client", async () => {
    const consumer = db.subscribe("index", orders);
    await consumer.ready();
    const ended = consumer.next().then(
      () => undefined,
      (error: unknown) => error,
    );
    expect(await db.deleteSubscription("index")).toBe(true);
    expect(await ended).toMatchObject({ code: "NOT_FOUND" });
    expect(await db.deleteSubscription("index")).toBe(false);

    await expect(db.subscribe("index", orders, { signal: AbortSignal.abort() }).next()).rejects.toMatchObject(
      { code: "CANCELLED" },
    );
    const early = db.subscribe("index", orders);
    const none = early.next();
    await early.return();
    expect(await none).toEqual({ done: true, value: undefined });

    const abort = new AbortController();
    const aborted = db.subscribe("index", orders, { signal: abort.signal });
    await aborted.ready();
    const next = aborted.next();
    abort.abort();
    await expect(next).rejects.toMatchObject({ code: "CANCELLED" });

    const other = await connect({ endpoints: [server.addresses.client], timeoutMs: 20_000 });
    const closed = other.subscribe("index", other.register("orders"));
    await closed.ready();
    const last = closed.next();
    await Promise.all([expect(last).rejects.toMatchObject({ code: "FAILED_PRECONDITION" }), other.close()]);
  });

  it("ends when its name is given to a new one, which gets all changes", async () => {
    const old = db.subscribe("index", orders);
    await old.ready();
    const ended = old.next().catch((error: unknown) => error);
    expect(await db.deleteSubscription("index")).toBe(true);
    const renewed = db.subscribe("index", orders);
    await renewed.ready();
    expect(await ended).toMatchObject({ code: "NOT_FOUND" });
    const keys = Array.from({ length: 40 }, (_, number) => `k${number}`);
    await put(...keys);
    await readAll(
      renewed,
      keys.map((key) => `put ${key}`),
    );
  });

  it("refuses what it cannot do at once", async () => {
    expect(() => db.subscribe("no name", orders)).toThrow(/no name/);
    expect(() => db.subscribe("index", orders, JSON.parse('{"from":1}'))).toThrow(/option "from"/);
    await using first = db.subscribe("index", orders);
    expect(() => first.batches(0)).toThrow(/size/);
    await first.ready();
    await expect(db.subscribe("index", db.counter("orders")).next()).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      metadata: { field: "name" },
    });
  });
});

it("a client that closes finishes its work on subscriptions first", async () => {
  const another = () => connect({ endpoints: [server.addresses.client], timeoutMs: 20_000 });
  const consuming = await another();
  const abort = new AbortController();
  await consuming.subscribe("index", consuming.register("orders"), { signal: abort.signal }).ready();
  abort.abort();
  await consuming.close();
  expect(await db.subscriptions()).toMatchObject([{ name: "index", consumers: 0 }]);

  const deleting = await another();
  const [isDeleted] = await Promise.all([deleting.deleteSubscription("index"), deleting.close()]);
  expect([isDeleted, await db.subscriptions()]).toEqual([true, []]);
});
