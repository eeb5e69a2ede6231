/**
 * A data folder of each format, as the first build with that format wrote it. It is of node eu-1 of a cluster of two, while eu-2 was away
 * for the last writes: rows of all types, tombstones, a row with an end, and the log that eu-2 lacks.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { AtollClient } from "../../src/client/index.js";
import { FORMAT_VERSION } from "../../src/node/folder/node-record.js";
import { FolderCluster } from "./support/folder-cluster.js";
import { formatsOf, recordsIn } from "./support/store-records.js";

const FOLDERS = join(import.meta.dirname, "fixtures");
const FORMATS = [
  { format: 1, commit: "b139094", clusterId: "local-8eb5f65539ed" },
  { format: 2, commit: "b1f7f20", clusterId: "local-25ace156f040" },
];
/** The number in a data folder is one more than that of its format. */
const PRESENT = FORMAT_VERSION - 1;
const TIMEOUT_MS = 120_000;

const WRITTEN = {
  before: Array.from({ length: 30 }, (_, i) => (i < 10 || i === 29 ? undefined : { i })),
  alone: Array.from({ length: 40 }, (_, i) => `v${i}`),
  expired: undefined,
  visits: 12,
  isOn: true,
  fruit: [true, false],
  siblings: ["one"],
};

async function held(db: AtollClient): Promise<unknown> {
  const register = db.register("b");
  const read = async (key: string): Promise<unknown> => (await register.get(key)).value;
  const all = (name: string, count: number): Promise<unknown[]> =>
    Promise.all(Array.from({ length: count }, (_, i) => read(`${name}-${i}`)));
  return {
    before: await all("before", 30),
    alone: await all("alone", 40),
    expired: await read("expires"),
    visits: await db.counter("b").get("visits"),
    isOn: await db.flag("b").get("on"),
    fruit: [await db.set("b").has("fruit", "apple"), await db.set("b").has("fruit", "pear")],
    siblings: (await db.multi("b").get("siblings")).values,
  };
}

it("has a folder of each format, and the manual names the commit of each", () => {
  expect(FORMATS.map(({ format }) => format)).toEqual(Array.from({ length: PRESENT }, (_, at) => at + 1));
  const page = readFileSync(join(import.meta.dirname, "..", "..", "docs", "formats.md"), "utf8");
  for (const { commit, format } of FORMATS)
    expect(page).toContain(`| ${format} | ${commit} | ${format + 1} |`);
});

it.each(FORMATS)(
  "of format $format is opened whole, fills the other replica, and has the present format after a finalized upgrade",
  async ({ clusterId, format }) => {
    const folders = [join(FOLDERS, `format-${format}`), undefined];
    const cluster = await FolderCluster.copyOf({ clusterId, partitions: 4, folders });
    const formats = async (): Promise<unknown> => formatsOf(await recordsIn(cluster.folderOf("eu-1")));
    const expectServed = async (): Promise<void> => {
      await cluster.start(...cluster.nodeIds);
      await cluster.converge();
      await using db = await cluster.client("ALL");
      expect(await held(db)).toEqual(WRITTEN);
    };
    await expectServed();
    await cluster.ask("eu-1", (admin) => admin.finalize());
    await cluster.stop(...cluster.nodeIds);
    expect(await formats()).toEqual({ claimed: PRESENT, logs: [format] });

    await expectServed();
    await cluster.stop(...cluster.nodeIds);
    expect(await formats()).toEqual({ claimed: PRESENT, logs: [PRESENT] });
  },
  TIMEOUT_MS,
);
