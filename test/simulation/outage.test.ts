/** `OUTAGE_SEEDS=1..2000` runs other seeds than the usual ones. */
import { expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { Outage } from "./outage.js";
import { seedsIn } from "./steady-clients.js";

const SEEDS = seedsIn(process.env.OUTAGE_SEEDS ?? "1..14");

it.each(SEEDS)("no call fails while one link, node or region fails (seed %i)", (seed) => {
  const outage = new Outage(seed);
  outage.run();
  expect(outage.failures).toEqual([]);
  expect(outage.clients.succeeded).toBeGreaterThan(0);
});

it.each([0, 1, 2])(
  "a write is not forwarded to replica %i after it has stood still for a second",
  (place) => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 4, partitions: 1 });
    cluster.runFor(4_000);
    const replicas = cluster.replicasOf("k");
    const forwarder = cluster.nodes.find(({ member }) => !replicas.includes(member.nodeId))?.member.nodeId;
    cluster.node(replicas[place] ?? "").host.pause();
    cluster.runFor(1_000);
    expect(cluster.put(forwarder ?? "", "k", "v", { timeoutMs: 500 })).toMatchObject({ kind: "written" });
  },
);

it("a write of a session is not forwarded to the author of its last write, if that has fallen silent", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 1 });
  cluster.runFor(4_200);
  cluster.put("eu-1", "earlier", "v");
  // While the session waits there, us-2 neither gets the write from another node nor hears who has it.
  const waiting = cluster.node("us-2").member.number;
  for (const { member } of cluster.nodes)
    cluster.messageFaults.disturb(member.number, waiting, { drop: 1 }, 900);
  const put = cluster.put("eu-1", "k", "v", { session: new VersionVector() });
  cluster.isolate("eu-1");
  const session = put.kind === "written" ? put.seen : undefined;
  expect(cluster.put("us-2", "k", "w", { session, timeoutMs: 5_000 })).toMatchObject({ kind: "written" });
});
