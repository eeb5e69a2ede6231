/** A replica that has replaced a dead member unawares falls into doubt only with the layout. What it says on a new link before that must not count. */
import { describe, expect, it } from "vitest";
import { putOf } from "../../src/simulator/index.js";
import { move, remove } from "./moving.js";
import { beginBackup } from "./partial-replicas.js";
import { eu, wired } from "./wiring.js";

const [DEAD, OPERATOR] = ["eu-6", "eu-7"];

/** The partition leaves a replica that is away. */
function afterLeaving(replicas: number, away: string, writer: string) {
  const waiting = eu(1, 2, 3, 4, 5, 6, 7, 8, 9).slice(replicas);
  const wiring = wired({ regions: ["eu"], nodesPerRegion: 9, replicas, waiting });
  const { cluster, untilStep } = wiring;
  cluster.put(writer, "k", "old");
  cluster.converge();
  cluster.isolate(away);
  cluster.runFor(4_000);
  move(cluster, writer, { [away]: 0, [DEAD]: 1 });
  untilStep(writer, "leave");
  cluster.runFor(4_000);
  return wiring;
}

/** The partition leaves a replica that is away, and comes back to it by a removal. It has missed a write, and so have the lagging ones. */
function afterReturn(replicas: number, away: string, lagging: readonly string[], writer: string) {
  const wiring = afterLeaving(replicas, away, writer);
  const { cluster } = wiring;
  for (const id of [...eu(1, 2, 3, 4, 5).slice(0, replicas), DEAD])
    if (!lagging.includes(id)) for (const one of lagging) cluster.cut(one, id);
  expect(cluster.put(writer, "k", "new").kind).toBe("written");
  cluster.kill(cluster.node(DEAD));
  cluster.runFor(10_000);
  remove(cluster, OPERATOR, DEAD);
  cluster.runFor(1_000);
  expect(cluster.replicasOf("k")).toContain(away);
  return wiring;
}

it.each([eu(1, 3), eu(3, 1)])("a backup does not count the first answer of %s", (away, writer) => {
  const { cluster, connect, delay, untilSent } = afterReturn(3, away, ["eu-2"], writer);
  delay("eu-2", away, 20);
  connect("eu-2", away);
  untilSent(`eu-2 ${away} clock`);
  expect(beginBackup(cluster, "eu-2")(10_000)).toBe("QUORUM_UNAVAILABLE");
});

it("a put does not count the first stamp of such a replica", () => {
  const [away, writer] = ["eu-3", "eu-1"];
  const { cluster, connect, delay, split, untilSent } = afterLeaving(3, away, writer);
  split([writer, DEAD]);
  cluster.runFor(10_000);
  remove(cluster, OPERATOR, DEAD);
  cluster.node(writer).host.clock.step(300);
  cluster.runFor(1_000);
  delay("eu-2", away, 20);
  connect("eu-2", away);
  untilSent(`eu-2 ${away} clock`);
  expect(cluster.put(writer, "k", "first").kind).toBe("written");
  const second = cluster.begin("eu-2", putOf("k", "second"), { timeoutMs: 20_000 });
  cluster.runFor(200);
  cluster.kill(cluster.node(DEAD));
  cluster.healAll();
  const last = cluster.waitFor(second, 21_000).kind === "written" ? "second" : "first";
  cluster.runFor(15_000);
  expect(cluster.values("eu-2", "k", { consistency: { level: "ALL" } })).toEqual([last]);
});

describe.each([eu(1, 5), eu(5, 1)])("the first clock of %s ends no doubt", (away, writer) => {
  const [emptied, lagging] = ["eu-2", eu(3, 4)];

  it.each([
    ["after", [OPERATOR, ...lagging], [away]],
    ["before", [away], [OPERATOR, ...lagging]],
  ])("if it comes %s the layout", (_, first, second) => {
    const { cluster, connect, delay } = afterReturn(5, away, lagging, writer);
    cluster.isolate(emptied);
    cluster.wipe(cluster.node(emptied));
    cluster.start(cluster.node(emptied));
    delay(emptied, away, 20);
    for (const peers of [first, second]) {
      connect(emptied, ...peers);
      cluster.runFor(15_000);
    }
    expect(cluster.values(emptied, "k")).not.toEqual(["old"]);
    cluster.healAll();
    cluster.runFor(15_000);
    expect(cluster.values(emptied, "k", { consistency: { level: "ALL" } })).toEqual(["new"]);
  });
});
