/** A subscription with consumers in two regions that are cut off from each other: both go on, and nothing is missed after it. */
import { expect, it } from "vitest";
import type { AtollClient } from "../../src/client/index.js";
import { until } from "./support/polling.js";
import { TestCluster } from "./support/test-cluster.js";

const REGIONS = ["eu-west", "us-east"] as const;
const KEYS = 40;

it("is followed in both regions during a cut, and misses nothing of either", { tags: "long" }, async () => {
  const cluster = await TestCluster.start({ regions: [...REGIONS], nodesPerRegion: 1 });
  const clients = await Promise.all(
    REGIONS.map((region) => cluster.client(region, { regionOnly: true, timeoutMs: 20_000 })),
  );
  const written = new Map<string, number>();
  let at = 0;
  const write = async (db: AtollClient, region: string): Promise<void> => {
    at += 1;
    const entries = Array.from({ length: KEYS }, (_, key) => ({ key: `${region}-${key}`, value: at }));
    for (const { ok } of await db.register<number>("rows").putMany(entries)) expect(ok).toBe(true);
    for (const { key, value } of entries) written.set(key, value);
  };
  /** What each region's consumer has seen last. */
  const seen = clients.map(() => new Map<string, number>());
  const consumers = clients.map((db) => db.subscribe("index", db.register<number>("rows")));
  const loops = consumers.map(async (consumer, side) => {
    for await (const { ack, key, value } of consumer) {
      seen[side]?.set(key, value ?? 0);
      ack();
    }
  });
  const lacking = (sides: readonly number[], keys: Iterable<readonly [string, number]>) => {
    const missing = [...keys].filter(([key, value]) => !sides.some((side) => seen[side]?.get(key) === value));
    return missing.length === 0 ? undefined : `${missing.length} keys lack their last value`;
  };
  const writeAll = () => Promise.all(clients.map((db, side) => write(db, REGIONS[side] ?? "")));
  await Promise.all(consumers.map((consumer) => consumer.ready()));
  await until("both have a part", async () => {
    await writeAll();
    return seen.every((keys) => keys.size > 0) ? undefined : "not yet";
  });
  await until("all is seen", () => lacking([0, 1], written));

  await cluster.local.partition(...REGIONS);
  await writeAll();
  for (const [side, region] of REGIONS.entries())
    await until(`${region} sees all of its own`, () =>
      lacking(
        [side],
        [...written].filter(([key]) => key.startsWith(region)),
      ),
    );
  await cluster.untilUnheard("eu-west-1", "us-east");
  // Nobody can tell whether the other region has made it already.
  const [eu] = clients;
  await expect(eu?.subscribe("other", eu.register("rows")).next()).rejects.toMatchObject({
    code: "UNAVAILABLE",
  });

  await cluster.local.heal();
  await writeAll();
  await until("all is seen again", () => lacking([0, 1], written));
  for (const consumer of consumers) await consumer.return();
  await Promise.all(loops);
  await writeAll();
  const [, us] = clients;
  const last = new Map<string, number>();
  for await (const { ack, key, value } of us?.subscribe("index", us.register<number>("rows")) ?? []) {
    last.set(key, value ?? 0);
    ack();
    if ([...written].every(([name, wanted]) => last.get(name) === wanted)) break;
  }
});
