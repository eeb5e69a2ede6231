/** A subscription of several processes, of which one is killed and one comes later: nothing is missed, and no key goes back. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { atoll, spawnAtoll } from "./cli-fixture.js";
import { until } from "./support/polling.js";
import { TestCluster } from "./support/test-cluster.js";

const KEYS = 60;
const Line = z.union([
  z.looseObject({ kind: z.enum(["put", "deleted"]), key: z.string(), value: z.number().nullish() }),
  z.looseObject({ token: z.null() }),
]);

/** What all consumers have shown. Each key has one writer, and its values rise. */
class Shown {
  readonly values = new Map<string, number>();
  readonly deleted = new Set<string>();
  /** By the consumers that have ended. The next ones may repeat it, and not go back behind it. */
  readonly #settled = new Map<string, number>();
  readonly goneBack: string[] = [];

  begin(endpoint: string): Consumer {
    return new Consumer(endpoint, this);
  }

  take(before: number, key: string, value: number): void {
    if (value < Math.max(before, this.#settled.get(key) ?? 0)) this.goneBack.push(`${key} to ${value}`);
    this.values.set(key, Math.max(value, this.values.get(key) ?? 0));
  }

  settle(values: ReadonlyMap<string, number>): void {
    for (const [key, value] of values) this.#settled.set(key, Math.max(value, this.#settled.get(key) ?? 0));
  }
}

class Consumer {
  lines = 0;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor(endpoint: string, shown: Shown) {
    const args = ["watch", "register", "rows", "--as", "index", "--json"];
    this.#child = spawnAtoll(args, { env: { ATOLL_ENDPOINT: endpoint } });
    onTestFinished(() => void this.#child.kill("SIGKILL"));
    const values = new Map<string, number>();
    if (this.#child.stdout === null) throw new Error("a consumer has no output");
    const lines = createInterface({ input: this.#child.stdout });
    lines.on("line", (text) => {
      const line = Line.parse(JSON.parse(text));
      if ("token" in line) return;
      this.lines += 1;
      const { key, kind, value } = line;
      if (kind === "deleted") return void shown.deleted.add(String(key));
      shown.take(values.get(String(key)) ?? 0, String(key), Number(value ?? 0));
      values.set(String(key), Number(value ?? 0));
    });
    this.#ended = once(lines, "close").then(() => shown.settle(values));
  }

  async end(signal: "SIGINT" | "SIGKILL"): Promise<void> {
    this.#child.kill(signal);
    await this.#ended;
  }
}

it("is followed by consumers that come, go and die", { tags: "long" }, async () => {
  const cluster = await TestCluster.start({ regions: ["eu-west"], nodesPerRegion: 3 });
  const db = await cluster.client("eu-west", { timeoutMs: 20_000 });
  const rows = db.register<number>("rows");
  const [endpoint = ""] = cluster.local.endpoints();
  const written = new Map<string, number>();
  let at = 0;
  const write = async (): Promise<void> => {
    for (let count = 0; count < KEYS; count++) {
      at += 1;
      const key = `k${at % KEYS}`;
      await rows.put(key, at);
      written.set(key, at);
    }
  };
  const shown = new Shown();
  const isAllShown = (): string | undefined => {
    const missing = [...written].filter(([key, value]) => (shown.values.get(key) ?? 0) < value);
    return missing.length === 0 ? undefined : `${missing.length} keys lack their last value`;
  };
  const areConsumers = (count: number) =>
    until(`there are ${count} consumers`, async () => {
      const [subscription] = await db.subscriptions();
      return subscription?.consumers === count ? undefined : `${subscription?.consumers}`;
    });
  const first = shown.begin(endpoint);
  await areConsumers(1);
  const [second, third] = [shown.begin(endpoint), shown.begin(endpoint)];
  await areConsumers(3);
  await until("all three have a part", async () => {
    await write();
    return [first, second, third].every(({ lines }) => lines > 0) ? undefined : "not yet";
  });
  await second.end("SIGKILL");
  await write();
  const fourth = shown.begin(endpoint);
  await write();
  await until("all is shown without the one that died", isAllShown);
  await until("the new one has a part", async () => {
    await write();
    return fourth.lines > 0 ? undefined : "not yet";
  });
  await until("all is shown again", isAllShown);
  for (const consumer of [first, third, fourth]) await consumer.end("SIGINT");
  await areConsumers(0);

  await write();
  await rows.delete("k7");
  written.delete("k7");
  const last = shown.begin(endpoint);
  await until("a new one goes on where they were", () =>
    shown.deleted.has("k7") ? isAllShown() : "k7 is there",
  );
  await last.end("SIGINT");
  expect(last.lines).toBeLessThan(2 * KEYS);
  expect(shown.goneBack).toEqual([]);

  const env = { ATOLL_ENDPOINT: endpoint };
  const list = await atoll(["subscription", "list", "--json"], { env });
  expect(JSON.parse(list.stdout)).toMatchObject({
    subscriptions: [{ name: "index", type: "register", bucket: "rows", consumers: 0, resyncs: 0 }],
  });
  expect((await atoll(["subscription", "list"], { env })).stdout).toMatch(
    /^NAME .*\nindex +register +rows +0 /,
  );
  expect(await atoll(["subscription", "delete", "index"], { env })).toMatchObject({ code: 2 });
  expect(await atoll(["subscription", "delete", "index", "--yes"], { env })).toMatchObject({ code: 0 });
  expect(await atoll(["subscription", "delete", "index", "--yes"], { env })).toMatchObject({ code: 3 });
  const refused = await atoll(["watch", "register", "rows", "--as", "index", "--key", "k"], { env });
  expect(refused).toMatchObject({ code: 2, stdout: "" });
});
