/** Nodes that a command cannot see do not pass for stopped: those of another container, and those of another user. */

import fs, { existsSync, mkdtempSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { createClusterFile } from "../../../cluster/cluster-file.js";
import { ClusterFolder, writePid } from "../../../cluster/cluster-folder.js";
import { planCluster } from "../../../cluster/cluster-plan.js";
import { LocalCluster } from "../../../cluster/local-cluster.js";
import { FolderLock } from "../../../src/runtime/node/folder-lock.js";

/** It is above the highest pid of any system. */
const UNKNOWN_PID = 99_999_999;

async function temporaryCluster(): Promise<ClusterFolder> {
  const folder = new ClusterFolder(mkdtempSync(join(tmpdir(), "atoll-test-")));
  onTestFinished(() => rmSync(folder.path, { recursive: true, force: true }));
  createClusterFile(folder.clusterFile, await planCluster({ regions: ["east"], nodesPerRegion: 2 }, true));
  return folder;
}

it("deletes nothing while the data of a node is in use, and all once that has ended", async () => {
  const folder = await temporaryCluster();
  const [node, links] = [folder.node("east-1"), folder.links()];
  // The test holds the lock in the node's place.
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

it("names the folder of a node that another user has added, and deletes nothing", async () => {
  const folder = await temporaryCluster();
  const foreign = folder.node("east-2").folder;
  const access = vi.spyOn(fs, "accessSync").mockImplementation((path) => {
    if (path === foreign) throw Object.assign(new Error("EACCES"), { code: "EACCES" });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    access.mockRestore();
    syncBuiltinESMExports();
  });
  const cluster = LocalCluster.open(folder.path);
  for (const command of [() => cluster.status(), () => cluster.kill("east-2"), () => cluster.down()])
    await expect(command()).rejects.toThrow(`${foreign} belongs to another user`);
  expect(existsSync(folder.clusterFile)).toBe(true);
});
