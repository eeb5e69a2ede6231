/** Two of five replicas have lost a write with their disks. Neither may take the word of the other for it (rule 13). */
import { expect, it } from "vitest";
import { eu, wired } from "./wiring.js";

const [ASKER, SOURCE, HOLDER] = ["eu-1", "eu-2", "eu-3"];
const LAGGING = eu(4, 5);

function afterLosses() {
  const wiring = wired({
    regions: ["eu"],
    nodesPerRegion: 5,
    replicas: 5,
    settings: { catchUpPageBytes: 1_000 },
  });
  const { cluster, split } = wiring;
  cluster.put(HOLDER, "k", "old");
  cluster.converge();
  split(LAGGING);
  cluster.runFor(5_000);
  expect(cluster.put(HOLDER, "k", "new").kind).toBe("written");
  for (const id of [ASKER, SOURCE]) {
    cluster.isolate(id);
    cluster.wipe(cluster.node(id));
    cluster.start(cluster.node(id));
  }
  return wiring;
}

it("a catch-up ends no doubt if its source was in doubt when it began", () => {
  const { cluster, connect, delay, untilSent } = afterLosses();
  for (const id of [ASKER, SOURCE]) connect(id, ...LAGGING);
  cluster.runFor(15_000);
  cluster.isolate(ASKER);
  for (let at = 0; at < 40; at++)
    cluster.put("eu-4", `z${at}`, "x".repeat(1_000), { consistency: { level: "ONE" } });
  cluster.runFor(5_000);
  cluster.isolate(SOURCE);
  delay(ASKER, SOURCE, 200);
  connect(ASKER, SOURCE);
  untilSent(`${SOURCE} ${ASKER} catch-up-page`);
  connect(SOURCE, HOLDER);
  cluster.waitUntil("the asker votes", () => cluster.node(ASKER).api.status().partitionsCatchingUp === 0);
  cluster.isolate(SOURCE);
  connect(ASKER, ...LAGGING);
  cluster.runFor(10_000);
  expect(cluster.values(ASKER, "k")).toEqual(["new"]);
});

it("two empty replicas that have counted each other get the write once its holder is back", () => {
  const { cluster, connect } = afterLosses();
  connect(ASKER, SOURCE, ...LAGGING);
  connect(SOURCE, ...LAGGING);
  cluster.runFor(30_000);
  // This is an exception of docs/consistency.md.
  expect(cluster.values(ASKER, "k")).toEqual(["old"]);
  cluster.healAll();
  cluster.converge();
  expect(cluster.held(ASKER, "k")).toEqual(["new"]);
});
