/** A failed start quotes its own lines, and the cause before the rest. */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { LogSince } from "../../../cluster/log-since.js";

let output: string;
let log: string;
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), "atoll-logs-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  [output, log] = [join(folder, "output.log"), join(folder, "node.log")];
});

const lines = (count: number, text: string) =>
  Array.from({ length: count }, (_, n) => `${text} ${n}\n`).join("");

it("leaves out what earlier processes said", () => {
  writeFileSync(output, "error: an old story\n");
  const said = new LogSince([output, log]);
  expect(said.read()).toBe("");
  appendFileSync(output, "hello\n");
  writeFileSync(log, "wärme\n");
  expect(said.read()).toBe("hello\nwärme");
});

it("puts errors before all else, whichever file they are in, and keeps to fifteen lines", () => {
  const said = new LogSince([output, log]);
  const failure = '{"level":50,"node":"a-1","msg":"the disk is on fire"}';
  writeFileSync(output, `error: no luck\n${lines(20, "chatter")}`);
  writeFileSync(log, `${failure}\n{"level":40,"msg":"hm"}\n`);
  const quoted = said.read().split("\n");
  expect(quoted.slice(0, 2)).toEqual(["error: no luck", failure]);
  expect(quoted).toHaveLength(15);
  expect(quoted.at(-1)).toBe('{"level":40,"msg":"hm"}');
  appendFileSync(log, lines(20, "error: again"));
  expect(said.read().split("\n")).toEqual(lines(20, "error: again").trimEnd().split("\n").slice(-15));
});

it("keeps the error that has ended Node.js, however long its stack is", () => {
  const said = new LogSince([output]);
  writeFileSync(
    output,
    `  throw err;\nError: Cannot find module './tracing.cjs'\n${lines(20, "    at frame")}`,
  );
  expect(said.read()).toMatch(/^Error: Cannot find module/);
});

it("reads a log from its beginning that was emptied meanwhile", () => {
  writeFileSync(log, lines(100, "old"));
  const said = new LogSince([log]);
  writeFileSync(log, "new\n");
  expect(said.read()).toBe("new");
});
