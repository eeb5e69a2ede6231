/** A replica acknowledges a write and restarts, while the disk of the coordinator still works on that write. */
import { describe, expect, it } from "vitest";
import { ALL, addressOf, shown, write } from "./lasting.js";
import { wired } from "./wiring.js";

describe.each(["write", "retry"] as const)("a %s", (attempt) => {
  /** Only eu-2 has the second add on its disk, and is killed. */
  function begin() {
    const { cluster, split } = wired({ seed: 1, regions: ["eu"], nodesPerRegion: 3 });
    const [slow, peer] = [cluster.node("eu-1"), cluster.node("eu-2")];
    const add = write("counter", "");
    cluster.execute(slow, add, { consistency: ALL });
    split(["eu-3"]);
    cluster.runFor(10_000);
    slow.host.disk.slowFactor = 3_000;
    const options = { requestId: "ab".repeat(16), timeoutMs: 30_000 };
    if (attempt === "retry") cluster.execute(slow, add, { ...options, timeoutMs: 100 });
    const pending = cluster.begin("eu-1", add, { ...options, isRetry: attempt === "retry" });
    cluster.runFor(100);
    slow.host.disk.slowFactor = 1;
    expect(shown(cluster, "eu-2", "counter")).toBe("2");
    cluster.kill(peer);
    return { cluster, peer, pending };
  }

  it("does not count a replica that was emptied since its answer", () => {
    const { cluster, peer, pending } = begin();
    cluster.wipe(peer);
    cluster.healAll();
    cluster.start(peer);
    expect(cluster.waitFor(pending).kind).toBe("written");
    cluster.isolate("eu-1");
    expect(shown(cluster, "eu-3", "counter", { level: "QUORUM" })).toBe("2");
  });

  it("counts a replica that comes back with its disk", () => {
    const { cluster, peer, pending } = begin();
    cluster.start(peer);
    expect(cluster.waitFor(pending).kind).toBe("written");
  });
});

it("a read that repairs its own replica does not count one that was emptied since its answer", () => {
  const { cluster, split } = wired({ seed: 1, regions: ["eu"], nodesPerRegion: 3 });
  const [slow, peer] = [cluster.node("eu-1"), cluster.node("eu-2")];
  const add = write("counter", "");
  cluster.execute(slow, add, { consistency: ALL });
  split(["eu-3"]);
  cluster.runFor(10_000);
  slow.host.disk.slowFactor = 3_000;
  cluster.execute(slow, add, { timeoutMs: 100 });
  slow.host.disk.slowFactor = 1;
  const get = { kind: "get", address: addressOf("counter"), element: [] } as const;
  const pending = cluster.begin("eu-1", get, { timeoutMs: 30_000 });
  cluster.runFor(100);
  cluster.kill(peer);
  cluster.wipe(peer);
  cluster.healAll();
  cluster.start(peer);
  expect(cluster.waitFor(pending)).toMatchObject({ kind: "counter", value: 2n });
  cluster.isolate("eu-1");
  expect(shown(cluster, "eu-3", "counter", { level: "QUORUM" })).toBe("2");
});

it("a page that needs no repair does not count a replica that was emptied since its answer", () => {
  const { cluster, split } = wired({ seed: 1, regions: ["eu"], nodesPerRegion: 3 });
  const [slow, peer] = [cluster.node("eu-1"), cluster.node("eu-2")];
  cluster.execute(slow, write("map", "old"), { consistency: ALL });
  split(["eu-3"]);
  cluster.runFor(10_000);
  slow.host.disk.slowFactor = 3_000;
  cluster.execute(slow, write("map", "new"), { timeoutMs: 100 });

  // The disk of eu-1 answers only after it has the write, so both pages are the same.
  slow.host.disk.slowFactor = 50_000;
  const list = { kind: "list", address: addressOf("map"), path: [], after: undefined, limit: 10 } as const;
  const pending = cluster.begin("eu-1", list, { timeoutMs: 30_000 });
  cluster.runFor(100);
  slow.host.disk.slowFactor = 1;
  cluster.kill(peer);
  cluster.wipe(peer);
  cluster.healAll();
  cluster.start(peer);
  cluster.runFor(1_500);
  cluster.isolate("eu-1");
  const outcome = cluster.waitFor(pending);
  expect(shown(cluster, "eu-3", "map", { level: "QUORUM" })).toBe("old");
  expect(outcome).toMatchObject({ kind: "failed" });
});
