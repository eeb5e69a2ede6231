import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

it("sets only flags that this version of Node.js knows, since V8 would complain of others at every start", () => {
  const source = readFileSync(new URL("../../../../src/cli/start/collector.ts", import.meta.url), "utf8");
  const flags = [...source.matchAll(/setFlagsFromString\("(.+)"\)/g)].map(([, flag = ""]) => flag);
  expect(flags).not.toEqual([]);
  expect(execFileSync(process.execPath, [...flags, "--print", "1"], { encoding: "utf8" })).toBe("1\n");
});
