/** A data folder that is not this node's to use: it says why, and leaves every byte as it was. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Level } from "level";
import { expect, it } from "vitest";
import { connect } from "../../src/client/index.js";
import { FORMAT_VERSION, IDENTITY_KEY, sealIdentity } from "../../src/node/folder/node-record.js";
import { atoll } from "./cli-fixture.js";
import { ANY_PORTS, configFile, NodeProcess, temporaryFolder } from "./support/node-process.js";

const CLUSTER = { cluster: { id: "ours", partitions: 16 } };

function argumentsFor(data: string, settings: object, flags: readonly string[] = []): string[] {
  return ["--config", configFile(settings), "--data", data, ...ANY_PORTS, ...flags];
}

function startOn(data: string): NodeProcess {
  return new NodeProcess(argumentsFor(data, CLUSTER));
}

async function value(endpoint: string): Promise<unknown> {
  await using db = await connect({ endpoints: [endpoint] });
  return (await db.register("b").get("k")).value;
}

/** A folder in which a node has left the key `k`, and where it holds everything it knows. */
async function usedFolder(): Promise<string> {
  const data = join(temporaryFolder(), "data");
  const node = startOn(data);
  const { endpoint } = await node.started();
  await using db = await connect({ endpoints: [endpoint] });
  await db.register("b").put("k", "kept");
  await db.close();
  expect((await node.stop()).code).toBe(0);
  return data;
}

async function withStore<Result>(
  data: string,
  use: (store: Level<Buffer, Buffer>) => Promise<Result>,
): Promise<Result> {
  const store = new Level<Buffer, Buffer>(join(data, "store"), {
    keyEncoding: "buffer",
    valueEncoding: "buffer",
  });
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}

/** All that a node keeps in its folder. */
async function contentOf(data: string): Promise<unknown> {
  const entries = await withStore(data, (store) => store.iterator().all());
  return { mark: readFileSync(join(data, "mark")).toString("hex"), entries: entries.map(String) };
}

/** What a start says that does not come about. */
async function refusal(
  data: string,
  settings: object = CLUSTER,
  flags: readonly string[] = [],
): Promise<string> {
  const { code, stderr } = await atoll(["start", ...argumentsFor(data, settings, flags)]);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^error: /)]);
  return stderr;
}

it("refuses the folder of another cluster or node, or of a newer format, and changes nothing in it", async () => {
  const data = await usedFolder();
  const before = await contentOf(data);
  const theirs = { cluster: { id: "theirs", partitions: 16 } };
  expect(await refusal(data, theirs)).toMatch(/belongs to cluster ours, .* theirs; nothing was/);
  expect(await contentOf(data)).toEqual(before);
  expect(await refusal(data, CLUSTER, ["--node", "other"])).toMatch(
    /belongs to node local-1, .* other; nothing was changed/,
  );
  expect(await contentOf(data)).toEqual(before);
  expect(await refusal(data, { cluster: { id: "ours", partitions: 32 } })).toMatch(
    /partition count of 16, .* 32/,
  );
  expect(await contentOf(data)).toEqual(before);

  const key = Buffer.from(IDENTITY_KEY, "latin1");
  const identity = { clusterId: "ours", nodeId: "local-1", number: 1, partitionCount: 16 };
  const newer = sealIdentity({ ...identity, formatVersion: FORMAT_VERSION + 1 });
  const present = await withStore(data, async (store) => {
    const bytes = await store.get(key);
    await store.put(key, newer);
    return bytes;
  });
  const ofNewer = await contentOf(data);
  expect(await refusal(data)).toContain(
    `has format ${FORMAT_VERSION + 1}, and this version of AtollDB reads format ${FORMAT_VERSION}; use the version that wrote it`,
  );
  expect(await contentOf(data)).toEqual(ofNewer);

  if (present === undefined) throw new Error("the folder does not say whose it is");
  await withStore(data, (store) => store.put(key, present));
  expect(await value((await startOn(data).started()).endpoint)).toBe("kept");
});

it.each([
  ["that names its cluster", CLUSTER],
  ["that makes its cluster up", {}],
])("refuses a file in the place of the folder, for a node %s", async (_, settings) => {
  const data = join(temporaryFolder(), "data");
  writeFileSync(data, "a letter");
  const told = await refusal(data, settings);
  expect(told).toContain(`the data folder ${data} cannot be used: `);
  expect(told).toContain("it is not a folder");
  expect(readFileSync(data, "utf8")).toBe("a letter");
});

it("refuses a folder that a running node uses, which does not notice", async () => {
  const data = join(temporaryFolder(), "data");
  const owner = startOn(data);
  const { endpoint } = await owner.started();
  await using db = await connect({ endpoints: [endpoint] });
  await db.register("b").put("k", "kept");
  expect(await refusal(data)).toContain(
    `the data folder ${data} is in use by another node: stop that one, or give this one`,
  );
  await db.register("b").put("k", "written since");
  expect((await owner.stop()).code).toBe(0);
  expect(await value((await startOn(data).started()).endpoint)).toBe("written since");
});
