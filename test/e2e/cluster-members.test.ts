/** A local cluster that grows by a node and by a region, and gives both up again, by command. */
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { connectAdmin } from "../../src/client/index.js";
import { atoll, collect, spawnAtoll } from "./cli-fixture.js";
import { until } from "./support/polling.js";
import { TestCluster } from "./support/test-cluster.js";

it("adds a node and a region, cuts them off like others, and removes them", { tags: "long" }, async () => {
  const cluster = await TestCluster.start({ regions: ["eu-west"], nodesPerRegion: 3 });
  const [first] = cluster.local.endpoints();
  const run = async (...args: string[]) => {
    const outcome = await atoll(["cluster", ...args, "--data", cluster.local.dataDir, "--json"], {
      limitMs: 120_000,
    });
    expect(outcome).toMatchObject({ code: 0 });
    return JSON.parse(outcome.stdout);
  };
  const idsOf = ({ regions }: { regions: { name: string; nodes: { id: string; state: string }[] }[] }) =>
    regions.flatMap(({ nodes }) => nodes.map(({ id, state }) => `${id} ${state}`));

  expect(await atoll(["put", "city", "Bergen", "--endpoint", first ?? ""])).toMatchObject({ code: 0 });
  // A node of the first member list that is down meanwhile knows nothing of the new one when it starts.
  await run("kill", "eu-west-2");
  expect(idsOf(await run("add-node", "eu-west"))).toEqual([
    "eu-west-1 ready",
    "eu-west-2 stopped",
    "eu-west-3 ready",
    "eu-west-4 ready",
  ]);
  await run("start", "eu-west-2");
  const grown = await run("add-region", "us-east", "--nodes", "1");
  expect(idsOf(grown)).toContain("us-east-1 ready");
  const { endpoint } = grown.regions[1].nodes[0];
  expect(await atoll(["get", "city", "--endpoint", endpoint])).toMatchObject({ stdout: "Bergen\n" });

  const status = await run("partition", "us-east");
  expect(status.cut).toHaveLength(8);
  await cluster.untilUnheard("eu-west-1", "us-east-1");
  await run("heal");
  const refused = await atoll(["cluster", "add-node", "ap-south", "--data", cluster.local.dataDir]);
  expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining("add-region makes a new one")]);

  // Another node takes the name of one that has left, and is reached over links of its own.
  await run("remove", "eu-west-4");
  expect(idsOf(await run("add-node", "eu-west"))).toContain("eu-west-4 ready");
  await until("eu-west-2 has all its peers", async () => {
    const { peers } = await cluster.status("eu-west-2");
    return peers.find(({ isConnected }) => !isConnected)?.nodeId;
  });
  // A removal that was interrupted goes on by itself. The node ends, and the file of the cluster still names it.
  {
    await using admin = connectAdmin(cluster.local.node("eu-west-2").client);
    await admin.layout.plan({ leaving: ["eu-west-1"] });
    await admin.layout.apply();
  }
  await until(
    "eu-west-1 has left",
    async () => ((await cluster.local.pid("eu-west-1")) === undefined ? undefined : "it runs"),
    90_000,
  );
  await run("remove", "eu-west-1");
  expect(idsOf(await run("remove", "us-east"))).toEqual([
    "eu-west-2 ready",
    "eu-west-3 ready",
    "eu-west-4 ready",
  ]);
  const { endpoint: left } = (await run("status")).regions[0].nodes[0];
  expect(await atoll(["get", "city", "--endpoint", left])).toMatchObject({ stdout: "Bergen\n" });
});

it("starts no node while another change is planned or under way", async () => {
  const { local } = await TestCluster.start({ regions: ["eu-west"], nodesPerRegion: 3 });
  const expectRefusal = async (words: string[], why: string) => {
    const { code, stderr } = await atoll(["cluster", ...words, "--data", local.dataDir]);
    expect((await local.status()).nodes).toHaveLength(3);
    expect([code, stderr]).toEqual([1, expect.stringMatching(`^error: ${why}`)]);
  };
  await using admin = connectAdmin(local.node("eu-west-1").client);
  await admin.layout.plan({ leaving: ["eu-west-3"] });
  await expectRefusal(["add-node", "eu-west"], "another change is planned");
  // The move cannot end without this node.
  await local.kill("eu-west-3");
  await admin.layout.apply();
  await expectRefusal(["add-region", "us-east"], "partitions are still moving");
});

it("says how to finish a removal that was interrupted", async () => {
  const { local } = await TestCluster.start({ regions: ["eu-west"], nodesPerRegion: 3 });
  const { client } = local.node("eu-west-2");
  const wait = ["admin", "layout", "wait", "--endpoint", client];
  const remove = ["cluster", "remove", "eu-west-1", "--data", local.dataDir];
  // The node cannot leave while it is cut off.
  await local.partition("eu-west-1");
  const child = spawnAtoll([...remove, "--json"]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const [stdout, stderr, closed] = [collect(child.stdout), collect(child.stderr), once(child, "close")];
  await using admin = connectAdmin(client);
  await until("the move has begun", async () =>
    (await admin.layout.describe()).moves.length > 0 ? undefined : `nothing moves: ${stderr()}`,
  );
  child.kill("SIGINT");
  expect(await closed).toEqual([1, null]);
  expect(stderr()).toContain(`\n  atoll ${wait.join(" ")}\n  atoll ${remove.join(" ")}\n`);
  expect(JSON.parse(stdout())).toMatchObject({ error: { code: "FAILED", maybeApplied: true } });

  await local.heal();
  for (const words of [wait, remove]) expect(await atoll(words)).toMatchObject({ code: 0 });
  expect((await local.status()).nodes).toHaveLength(2);
});
