/** Alerts and the dashboard are worth nothing once they ask for metrics that no node has. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { z } from "zod";
import { ServerMetrics } from "../../../src/server/admin/metrics.js";
import { FakeNode, fakeLayout, hosted } from "../server/fake-node.js";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const HAS_PROMTOOL = spawnSync("promtool", ["--version"]).status === 0;
const Rules = z.object({
  groups: z.array(
    z.object({
      rules: z.array(
        z.object({ alert: z.string(), expr: z.string(), annotations: z.object({ runbook: z.string() }) }),
      ),
    }),
  ),
});
const Dashboard = z.object({
  panels: z.array(z.object({ title: z.string(), targets: z.array(z.object({ expr: z.string() })) })),
});

function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}

const alerts = Rules.parse(parse(read("deploy/prometheus/alerts.yaml"))).groups.flatMap(({ rules }) => rules);
const { panels } = Dashboard.parse(JSON.parse(read("deploy/grafana/atolldb.json")));

/** The names of all series that a node shows. */
async function emitted(): Promise<Set<string>> {
  const metrics = new ServerMetrics(hosted(new FakeNode(fakeLayout(), 0, () => undefined)), {
    nodeId: "eu-west-1",
    region: "eu-west",
    certificates: { expiresAtMs: 1, authorityEnds: [] },
    disk: {
      usage: {
        totalBytes: 2,
        freeBytes: 1,
        storeBytes: 1,
        manifestBytes: 0,
        tables: 0,
        openTables: 256,
        state: "well",
      },
    },
  });
  onTestFinished(() => metrics.close());
  metrics.observe("Get", "ok", 0.001);
  const lines = (await metrics.text()).split("\n");
  // Without an operation there is no series, and its name stands in the help alone.
  const helped = lines.flatMap((line) => /^# HELP (\S+)/.exec(line)?.[1] ?? []);
  return new Set([...helped, ...lines.flatMap((line) => /^(atoll_\w+)/.exec(line)?.[1] ?? [])]);
}

describe("what operators look at", () => {
  it("asks only for metrics that nodes have", async () => {
    const known = await emitted();
    const asked = [
      ...alerts.map(({ expr }) => expr),
      ...panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
    ];
    const names = new Set(asked.flatMap((expr) => expr.match(/atoll_\w+/g) ?? []));
    expect(names.size).toBeGreaterThan(20);
    expect([...names].filter((name) => !known.has(name))).toEqual([]);
  });

  it.runIf(HAS_PROMTOOL)("raises the alerts of the recorded cases, and no others", () => {
    const cases = join(import.meta.dirname, "alerts.promtool.yaml");
    const { status, stderr, stdout } = spawnSync("promtool", ["test", "rules", cases], { encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
  });

  it("has a section in the manual for each alert, and no other", () => {
    const sections = [...read("docs/alerts.md").matchAll(/^## (\w+)$/gm)].map(([, title]) => title);
    expect(alerts.map(({ alert }) => alert)).toEqual(sections);
    for (const { alert, annotations } of alerts)
      expect(annotations.runbook).toBe(`docs/alerts.md#${alert.toLowerCase()}`);
  });
});
