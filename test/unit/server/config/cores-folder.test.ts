import { mkdir, readdir, readFile, rm, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { keptRejoining } from "../../../../src/server/config/cluster-layout.js";
import { parseConfig } from "../../../../src/server/config/config.js";
import {
  noteCoreLeft,
  noteCoreStore,
  openCoresFolder,
  refuseCoresFolder,
} from "../../../../src/server/config/cores-folder.js";
import { type CoresConfig, resolveHost } from "../../../../src/server/config/host-config.js";
import { readSettings } from "../../../../src/server/config/layers.js";
import { TemporaryFolders } from "../temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

function host(data: string, cores: number, settings: object = {}): CoresConfig {
  const config = resolveHost(readSettings({ data, cores, ...settings }));
  if (config.kind !== "cores") throw new Error("a node was made of it");
  return config;
}

it("is made at the first start, and taken again with as many cores", async () => {
  const data = join(await folders.make(), "data");
  const first = await openCoresFolder(host(data, 2));
  expect(first.map(({ node }) => node)).toEqual(["local-1-core-1", "local-1-core-2"]);
  expect(new Set(first.map(({ cluster }) => cluster?.id))).toEqual(
    new Set([(await readFile(join(data, "cluster-id"), "utf8")).trim()]),
  );
  expect(await openCoresFolder(host(data, 2))).toEqual(first);
});

it("keeps the cluster id that the settings have at the first start", async () => {
  const data = await folders.make();
  const [node] = await openCoresFolder(host(data, 1, { cluster: { id: "mine" } }));
  expect(node?.cluster?.id).toBe("mine");
  expect((await readdir(data)).sort()).toEqual(["cluster-id", "cores"]);
  expect(await openCoresFolder(host(data, 1))).toEqual([node]);
});

it("leaves out a core that has left", async () => {
  const data = await folders.make();
  const started = async () => (await openCoresFolder(host(data, 2))).map(({ node }) => node);
  await started();
  await mkdir(join(data, "core-1", "store"), { recursive: true });
  await noteCoreLeft(join(data, "core-1"));
  expect(await started()).toEqual(["local-1-core-2"]);
  await noteCoreLeft(join(data, "core-2"));
  await expect(started()).rejects.toThrow(`no node of the data folder ${data} is a member`);
});

it.each(["core-1/quarantine-all", "quarantine-all"])(
  "starts a core that has left once more if %s has it save every row",
  async (file) => {
    const data = await folders.make();
    const started = async () => (await openCoresFolder(host(data, 2))).map(({ node }) => node);
    await started();
    const core = join(data, "core-1");
    await mkdir(core);
    await noteCoreLeft(core);
    await writeFile(join(data, file), "");
    expect(await started()).toEqual(["local-1-core-1", "local-1-core-2"]);
    await noteCoreLeft(core);
    expect(await started()).toEqual(["local-1-core-2"]);
  },
);

it("is refused with another number of cores, and left as it was", async () => {
  const data = await folders.make();
  await openCoresFolder(host(data, 4));
  const before = await readdir(data);
  await expect(openCoresFolder(host(data, 2))).rejects.toThrow(
    `the data folder ${data} was made with 4 cores, not 2: start it with --cores 4`,
  );
  expect(await readdir(data)).toEqual(before);
});

it.each(["store", "mark"])("is refused when a single node has its %s there", async (name) => {
  const data = await folders.make();
  await mkdir(join(data, name));
  await expect(openCoresFolder(host(data, 2))).rejects.toThrow(
    `the data folder ${data} is that of a single node: start it without --cores`,
  );
  expect(await readdir(data)).toEqual([name]);
});

it("is refused to a single node", async () => {
  const data = await folders.make();
  await openCoresFolder(host(data, 2));
  await expect(refuseCoresFolder(data)).rejects.toThrow(
    `the data folder ${data} is that of a host with 2 cores: start it with --cores 2`,
  );
  await refuseCoresFolder(join(data, "core-1"));
  await refuseCoresFolder(join(data, "nowhere"));
});

it("is the same when somebody wrote its files anew on Windows", async () => {
  const data = await folders.make();
  const first = await openCoresFolder(host(data, 2));
  for (const name of ["cores", "cluster-id"]) {
    const text = (await readFile(join(data, name), "utf8")).trim();
    await writeFile(join(data, name), `\uFEFF${text}\r\n`, "utf16le");
  }
  expect(await openCoresFolder(host(data, 2))).toEqual(first);
});

it("is not guessed at when its file says nothing", async () => {
  const data = await folders.make();
  await writeFile(join(data, "cores"), "");
  await expect(openCoresFolder(host(data, 2))).rejects.toThrow("should hold the number of cores");
});

it("is refused, and left as it was, when one of its own files is missing or cannot be read", async () => {
  const data = await folders.make();
  const first = await openCoresFolder(host(data, 2));
  await mkdir(join(data, "core-1"));
  for (const name of ["cores", "cluster-id"]) {
    const kept = await readFile(join(data, name));
    await rm(join(data, name));
    const before = await readdir(data);
    await expect(openCoresFolder(host(data, 1))).rejects.toThrow(
      /is missing.*nothing was changed|made with 2 cores/,
    );
    await expect(openCoresFolder(host(data, 2))).rejects.toThrow(`${join(data, name)} is missing`);
    expect(await readdir(data)).toEqual(before);
    await mkdir(join(data, name));
    await expect(openCoresFolder(host(data, 2))).rejects.toThrow(
      `${join(data, name)} cannot be read (EISDIR`,
    );
    await rmdir(join(data, name));
    await writeFile(join(data, name), kept);
    expect(await openCoresFolder(host(data, 2))).toEqual(first);
  }
  await rm(join(data, "cores"));
  await expect(refuseCoresFolder(data)).rejects.toThrow("cores is missing");
});

/** Gives the cores their stores, as their nodes do at the first start. */
async function run(data: string, ...cores: number[]): Promise<void> {
  for (const core of cores) {
    await mkdir(join(data, `core-${core}`, "store"), { recursive: true });
    await writeFile(join(data, `core-${core}`, "store", "CURRENT"), "");
    await noteCoreStore(join(data, `core-${core}`));
  }
}

it.each(["", "store", "store/CURRENT"])(
  "does not begin its cluster anew when every core has lost ./%s, but waits with --rejoin",
  async (lost) => {
    const data = await folders.make();
    const first = await openCoresFolder(host(data, 2));
    const id = first[0]?.cluster?.id;
    await run(data, 1, 2);
    await rm(join(data, "core-1", lost), { recursive: true });
    expect(await openCoresFolder(host(data, 2))).toEqual(first);
    await rm(join(data, "core-2", lost), { recursive: true });
    for (const settings of [{}, { cluster: { id } }])
      await expect(openCoresFolder(host(data, 2, settings))).rejects.toThrow(
        `add --rejoin ${id}, and they fill it. To begin a new cluster, move the files of ${data}`,
      );
    await openCoresFolder(host(data, 2, { node: "a", region: "eu", join: ["127.0.0.1:1"] }));
    for (const node of await openCoresFolder(host(data, 2, { rejoin: id })))
      await keptRejoining(parseConfig(node));
    expect(await openCoresFolder(host(data, 2))).toEqual(first);
  },
);

it("goes on after a first start that ended before any core had a store", async () => {
  const data = await folders.make();
  const first = await openCoresFolder(host(data, 2));
  await mkdir(join(data, "core-1", "store"), { recursive: true });
  await noteCoreStore(join(data, "core-1"));
  expect(await openCoresFolder(host(data, 2))).toEqual(first);
});

it("opens as an earlier version has left it, and knows from then on that it had stores", async () => {
  const data = await folders.make();
  const first = await openCoresFolder(host(data, 1));
  await run(data, 1);
  await rm(join(data, "had-store"));
  expect(await openCoresFolder(host(data, 1))).toEqual(first);
  await rm(join(data, "core-1"), { recursive: true });
  await expect(openCoresFolder(host(data, 1))).rejects.toThrow("has no store any more");
});
