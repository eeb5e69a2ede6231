/** The id that a single node without a member list keeps in its data folder. */
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import {
  clusterIdInFolder,
  clusterIdOf,
  keptRejoining,
  noteStore,
} from "../../../../src/server/config/cluster-layout.js";
import { parseConfig } from "../../../../src/server/config/config.js";
import { TemporaryFolders } from "../temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

/** Looks at the folder as a server does before it opens the store. */
async function start(data: string, settings: object = {}) {
  const config = parseConfig({ data, ...settings });
  return { isRejoining: await keptRejoining(config), id: await clusterIdOf(config) };
}

async function used(): Promise<{ readonly data: string; readonly id: string }> {
  const data = await folders.make();
  const { id } = await start(data);
  await mkdir(join(data, "store"));
  for (const name of ["store/CURRENT", "mark"]) await writeFile(join(data, name), "");
  await noteStore(data, data);
  return { data, id };
}

it.each([[["store"]], [["store/CURRENT"]], [["store", "mark"]], [["store", "had-store"]]])(
  "a node that has lost %j does not begin its cluster anew, but waits with --rejoin",
  async (lost) => {
    const { data, id } = await used();
    expect(await start(data)).toEqual({ id, isRejoining: false });
    for (const name of lost) await rm(join(data, name), { recursive: true });
    await expect(start(data)).rejects.toThrow(`add --rejoin ${id}, `);
    expect(await start(data, { rejoin: id })).toEqual({ id, isRejoining: true });
    expect(await start(data)).toEqual({ id, isRejoining: true });
  },
);

it("a node that has joined, and has lost its store, is told to join again", async () => {
  const { data, id } = await used();
  await rm(join(data, "store"), { recursive: true });
  await writeFile(join(data, "joined-layout"), "");
  await expect(start(data, { cluster: { id } })).rejects.toThrow("start it with --join");
});

it("a node without its store may begin a cluster with another id", async () => {
  const { data, id } = await used();
  await rm(join(data, "store"), { recursive: true });
  expect((await start(data, { cluster: { id: "other" } })).id).toBe("other");
  await rm(join(data, "cluster-id"));
  expect((await start(data)).id).not.toBe(id);
});

it("a first start that ended before the store was opened goes on", async () => {
  const data = await folders.make();
  const first = await start(data);
  await noteStore(data, data);
  expect(await start(data)).toEqual(first);
});

it("what a new volume or LevelDB's logs leave in the folder of the store is no store", async () => {
  const { data, id } = await used();
  await rm(join(data, "store", "CURRENT"));
  await mkdir(join(data, "store", "lost+found"));
  await writeFile(join(data, "store", "LOG"), "");
  await expect(start(data)).rejects.toThrow(`add --rejoin ${id}, `);
});

it("an id that a failed start has drawn does not keep the node from joining", async () => {
  const failed = await folders.make();
  await start(failed);
  const { data, id } = await used();
  expect([await clusterIdInFolder(failed), await clusterIdInFolder(data)]).toEqual([undefined, id]);
});
