/** Thousands of damaged rows do not flood the log, and none goes uncounted. */
import { expect, it } from "vitest";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { RowLog } from "../../../../src/replication/index.js";
import { SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { rowOf, ScriptedNode } from "../scripted-node.js";

it("names twenty rows a minute, and counts the others", () => {
  const lines: { readonly message: string; readonly fields: object }[] = [];
  const world = new SimulatedWorld(1, { onLog: (line) => lines.push(line) });
  const { runtime } = world.addNode(1, { region: "eu" });
  const log = new RowLog(runtime, "error", "rotten");
  const tell = (rows: number) => {
    for (let row = 0; row < rows; row++)
      log.add(3, encodeRowKey(DataType.register, "b", Buffer.from(`secret-${row}`)), { votes: 2 });
  };
  tell(5_000);
  expect(lines).toHaveLength(20);
  expect(lines[0]).toMatchObject({
    level: "error",
    message: "rotten",
    fields: { partition: 3, type: "register", bucket: "b", votes: 2 },
  });
  world.time.runFor(60_000);
  expect(lines[20]).toMatchObject({
    message: "4980 more in the last minute: rotten",
    fields: { others: 4_980 },
  });
  tell(20);
  world.time.runFor(120_000);
  expect(lines).toHaveLength(41);
  expect(JSON.stringify(lines)).not.toContain("secret");
});

it("counts a minute from the first row on", () => {
  const node = new ScriptedNode([]);
  const log = new RowLog(node.environment, "warn", "rotten");
  log.add(3, rowOf("first"));
  node.runFor(59_000);
  for (let row = 0; row < 24; row++) log.add(3, rowOf(`k${row}`));
  node.runFor(2_000);
  expect(node.logged.at(-1)).toEqual({
    level: "warn",
    fields: { others: 5 },
    message: "5 more in the last minute: rotten",
  });
});
