/** What a node does about a row that fails its checksum. */
import { expect, it } from "vitest";
import { rowName } from "../../../src/codec/index.js";
import { DamageReports } from "../../../src/node/damage-reports.js";
import { Counters } from "../../../src/replication/index.js";
import { SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { rowKeyOf } from "../replica/replica-fixture.js";

const ROW = rowKeyOf("k");
const LINE = {
  level: "error",
  fields: { partition: 3, ...rowName(ROW) },
  message: "a row fails its checksum; it is not served until it is repaired from other replicas",
};

it.each([
  ["found is counted, logged and repaired", "found", { rows_damaged: 1 }, [LINE], [[3, ROW, true]]],
  [
    "found ahead of the clock also puts the replica in doubt",
    "found-ahead",
    { rows_damaged: 1 },
    [LINE],
    [
      ["doubt", 3],
      [3, ROW, true],
    ],
  ],
  ["met again is only repaired", "met", {}, [], [[3, ROW, false]]],
  ["over is only counted", "whole", { rows_healed: 1 }, [], []],
] as const)("damage that is %s", (_what, news, counts, lines, repairs) => {
  const [logged, healed]: [unknown[], unknown[]] = [[], []];
  const world = new SimulatedWorld(1, {
    onLog: ({ fields, level, message }) => logged.push({ level, fields, message }),
  });
  const { log, timers } = world.addNode(1, { region: "eu" }).runtime;
  const counters = new Counters();
  new DamageReports(
    { counters, log, timers },
    (...row) => healed.push(row),
    (partition) => healed.push(["doubt", partition]),
  ).report(3, ROW, news);
  expect(counters.snapshot()).toEqual({ ...new Counters().snapshot(), ...counts });
  expect({ logged, healed }).toEqual({ logged: lines, healed: repairs });
});
