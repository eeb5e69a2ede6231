/** What a cluster costs before anybody uses it: the time until it is ready, and the memory that it then takes. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { it, onTestFinished, vi } from "vitest";
import { until } from "./support/polling.js";
import { report } from "./support/report.js";
import { TestCluster } from "./support/test-cluster.js";

const IDLE_MS = 10_000;
/** On average: a laptop runs nine of them and much else. */
const RESIDENT_MIB_MAX = 150;

function residentMib(pid: number): number {
  const kib = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return Math.round(Number(kib) / 1024);
}

it.runIf(process.platform === "linux")(
  `nine nodes idle in ${RESIDENT_MIB_MAX} MB each`,
  { tags: "long" },
  async () => {
    // Other tests start processes that optimize less code, and these would take less memory than those of a user.
    vi.stubEnv("NODE_OPTIONS", "");
    onTestFinished(() => void vi.unstubAllEnvs());
    const readyMs: number[] = [];
    const startMs = performance.now();
    const cluster = await TestCluster.start({
      nodesPerRegion: 3,
      partitions: 256,
      progress: () => readyMs.push(Math.round(performance.now() - startMs)),
    });
    await delay(IDLE_MS);
    const pids = await Promise.all(cluster.local.nodes.map((node) => cluster.pid(node.id)));
    let resident: number[] = [];
    // Any of them may be just before a garbage collection.
    await until("little memory", () => {
      resident = pids.map(residentMib);
      const mean = resident.reduce((sum, mib) => sum + mib) / resident.length;
      const isLittle = mean < RESIDENT_MIB_MAX && Math.max(...resident) < 1.25 * RESIDENT_MIB_MAX;
      return isLittle ? undefined : `${resident.join(", ")} MiB`;
    });
    report({ readyMs, residentMib: resident });
  },
);
