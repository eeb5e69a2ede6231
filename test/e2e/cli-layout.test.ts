/** The commands of `atoll admin layout` at real nodes, and what they tell of a move. */
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import type { LayoutReport } from "../../src/client/index.js";
import { atoll, collect, spawnAtoll } from "./cli-fixture.js";
import { until } from "./support/polling.js";
import { TestCluster } from "./support/test-cluster.js";

/** Runs commands at one node. */
function operatorAt(cluster: TestCluster, nodeId: string) {
  const { admin, client } = cluster.local.node(nodeId);
  const run = (...words: string[]) =>
    atoll([...words, "--endpoint", client, "--timeout", "50000"], { limitMs: 120_000 });
  const text = async (...words: string[]): Promise<string> => {
    const outcome = await run("admin", "layout", ...words);
    expect(outcome).toMatchObject({ code: 0 });
    return outcome.stdout.replace(/ +/g, " ");
  };
  return {
    run,
    text,
    json: async (...words: string[]): Promise<LayoutReport> => JSON.parse(await text(...words, "--json")),
    metrics: async (): Promise<string> => await (await fetch(`http://${admin}/metrics`)).text(),
  };
}

/** Runs `layout wait` until it names the node that it waits for, and presses Ctrl-C. */
async function interruptedWait(endpoint: string): Promise<{ signal: unknown; stderr: string }> {
  const command = spawnAtoll(["admin", "layout", "wait", "--endpoint", endpoint]);
  onTestFinished(() => void command.kill("SIGKILL"));
  const [closed, stderr] = [once(command, "close"), collect(command.stderr)];
  await until("the command waits", () => (stderr().includes("waits for") ? undefined : stderr()));
  command.kill("SIGINT");
  const [, signal] = await closed;
  return { signal, stderr: stderr() };
}

it("changes the number of copies, and tells how far that is while a node is away", {
  tags: "long",
}, async () => {
  const cluster = await TestCluster.start({ regions: ["eu"], nodesPerRegion: 4 });
  const [first, second] = [operatorAt(cluster, "eu-1"), operatorAt(cluster, "eu-2")];
  const copiesIn = ({ members }: LayoutReport) => members.reduce((sum, each) => sum + each.partitions, 0);
  expect(await first.run("put", "city", "Bergen")).toMatchObject({ code: 0 });

  expect(await first.text("replicas", "2")).toMatch(/^FROM TO PARTITIONS DATA\neu-\d \(dropped\) \d/m);
  expect(copiesIn(await first.json("apply"))).toBe(2 * 16);

  const { plan } = await first.json("replicas", "3");
  const brought = plan?.flows.filter(({ from }) => from === "");
  expect(brought?.reduce((sum, { partitions }) => sum + partitions, 0)).toBe(16);
  // It shares its zone with no other node, so it is to get some of the new copies.
  await cluster.local.kill("eu-3");
  await first.json("apply", "--no-wait");
  await until(
    "some partitions have moved, and all others wait for eu-3",
    async () => {
      const { moves, waitsFor } = await second.json();
      const isStuck = waitsFor.includes("eu-3") && moves.every(({ to }) => to.includes("eu-3"));
      return isStuck ? undefined : JSON.stringify({ moves, waitsFor });
    },
    90_000,
  );
  expect(await interruptedWait(cluster.local.node("eu-2").client)).toEqual({
    signal: "SIGINT",
    stderr: expect.stringContaining("interrupted: only the waiting has ended, not the move."),
  });
  const { moves, progress } = await second.json();
  const done = 16 - moves.length;
  expect(done).toBeGreaterThan(0);
  expect(progress).toEqual({
    partitions: 16,
    partitionsDone: done,
    partitionsPerSecond: expect.any(Number),
    sinceStepMs: expect.any(Number),
  });
  const summary = await second.text();
  expect(summary).toMatch(new RegExp(`^done ${done} of 16 partitions\nrate \\d.*\ntime left unknown$`, "m"));
  expect(summary).not.toContain("STEP");
  expect(await second.text("--all")).toContain(` ${moves[0]?.partition} copy (new copy) eu-3\n`);
  const metrics = await second.metrics();
  expect(metrics).toContain(`\natoll_move_partitions_done ${done}\n`);
  expect(metrics).not.toMatch(/^atoll_move_left_seconds/m);

  await cluster.local.stop("eu-2");
  await cluster.local.start("eu-2");
  expect(await second.text()).toMatch(/^done unknown: .*\nrate not measured yet\ntime left unknown$/m);

  await cluster.local.start("eu-3");
  await until("nothing moves", async () => JSON.stringify((await second.json()).progress), 90_000);
  expect(copiesIn(await second.json())).toBe(3 * 16);
  expect(await second.run("get", "city")).toMatchObject({ code: 0, stdout: "Bergen\n" });
});

it("gives up a region that is lost, and none that is alive", async () => {
  const cluster = await TestCluster.start({ regions: ["eu", "us"], nodesPerRegion: 2 });
  const { json, run } = operatorAt(cluster, "eu-1");
  const giveUp = (...words: string[]) => run("admin", "layout", "remove-region", "us", "--lost", ...words);
  const everywhere = ["--consistency", "EACH_QUORUM"];
  expect(await run("put", "city", "Bergen", ...everywhere)).toMatchObject({ code: 0 });
  expect(await giveUp()).toMatchObject({ code: 2, stderr: expect.stringMatching(/QUORUM may miss.*--yes/s) });
  expect(await giveUp("--yes")).toMatchObject({ code: 1, stderr: expect.stringContaining("alive") });

  await cluster.local.kill("us");
  for (const nodeId of cluster.nodesOf("eu"))
    await until(`${nodeId} misses the region`, async () => {
      const { peers } = await cluster.status(nodeId);
      return peers.find(({ isAlive, region }) => isAlive !== (region === "eu"))?.nodeId;
    });
  expect(await giveUp("--yes")).toMatchObject({ code: 0, stdout: expect.stringContaining("given up: us") });
  const { members, moves, version } = await json();
  expect([members.map(({ nodeId }) => nodeId), moves]).toEqual([["eu-1", "eu-2"], []]);
  expect(version).toBeGreaterThan(1_000_000);
  expect(await run("get", "city")).toMatchObject({ code: 0, stdout: "Bergen\n" });
  expect(await run("put", "city", "Oslo", ...everywhere)).toMatchObject({ code: 0 });
});
