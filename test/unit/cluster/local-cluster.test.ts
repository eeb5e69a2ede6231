/** `down` beside a node whose pid says nothing here, as of one in another container. The test holds the lock in the node's place. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createClusterFile } from "../../../cluster/cluster-file.js";
import { ClusterFolder, writePid } from "../../../cluster/cluster-folder.js";
import { planCluster } from "../../../cluster/cluster-plan.js";
import { LocalCluster } from "../../../cluster/local-cluster.js";
import { FolderLock } from "../../../src/runtime/node/folder-lock.js";

/** It is above the highest pid of any system. */
const UNKNOWN_PID = 99_999_999;

it("deletes nothing while the data of a node is in use, and all once that has ended", async () => {
  const folder = new ClusterFolder(mkdtempSync(join(tmpdir(), "atoll-test-")));
  onTestFinished(() => rmSync(folder.path, { recursive: true, force: true }));
  createClusterFile(folder.clusterFile, await planCluster({ regions: ["east"], nodesPerRegion: 2 }, true));
  const [node, links] = [folder.node("east-1"), folder.links()];
  const lock = new FolderLock(join(node.data, "lock"));
  await lock.take();
  onTestFinished(() => lock.release());
  for (const files of [node, links]) writePid(files, UNKNOWN_PID);
  const cluster = LocalCluster.open(folder.path);

  await expect(cluster.down()).rejects.toThrow("the data of east-1 is in use");
  expect([node.data, node.pid, links.pid].filter((path) => !existsSync(path))).toEqual([]);
  await lock.release();
  await cluster.down();
  expect(existsSync(folder.path)).toBe(false);
});
