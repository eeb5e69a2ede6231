import fs from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { openLog } from "../../../src/server/server-log.js";

async function logFile(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "atoll-log-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  return join(folder, "logs", "node.log");
}

/** A log that gets these lines while its disk is full for a minute. The disk has room again afterwards. */
async function afterFullDisk(messages: readonly string[]) {
  const file = await logFile();
  const log = openLog(() => "eu-west-1", { level: "info", slowFromMs: 0, file });
  const others = process.listeners("exit");
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const full = vi.spyOn(fs, "writeSync").mockImplementation(() => {
    throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  });
  try {
    for (const message of messages) log.info({}, message);
    vi.advanceTimersByTime(60_000);
  } finally {
    full.mockRestore();
  }
  return {
    atExit: () => process.listeners("exit").filter((each) => !others.includes(each)),
    lines: () =>
      fs
        .readFileSync(file, "utf8")
        .split("\n")
        .slice(0, -1)
        .map((line) => JSON.parse(line)),
    log,
  };
}

it("writes what has waited once the disk has room, says how many lines are lost, and goes on", async () => {
  const { atExit, lines, log } = await afterFullDisk(Array(300).fill("x".repeat(10_000)));
  vi.advanceTimersByTime(1_000);
  log.info({}, "later");
  const [loss, later] = lines().slice(-2);
  const kept = lines().length - 2;
  expect(kept).toBeGreaterThan(100);
  expect([loss, later]).toMatchObject([{ lines: 300 - kept }, { msg: "later" }]);
  expect([vi.getTimerCount(), atExit()]).toEqual([0, []]);
});

it("writes what has waited when the process ends", async () => {
  const { atExit, lines } = await afterFullDisk(["a user was added"]);
  for (const listener of atExit()) listener(0);
  expect(lines()).toMatchObject([{ msg: "a user was added" }]);
});

it("writes each line at once, with the name that the node has by then", async () => {
  const file = await logFile();
  let name = "";
  const log = openLog(() => name, { level: "info", slowFromMs: 0, file });
  name = "eu-west-1";
  log.warn({ percent: 10 }, "a warning");
  expect(JSON.parse(await readFile(file, "utf8"))).toMatchObject({
    node: "eu-west-1",
    percent: 10,
    msg: "a warning",
  });
});

it("names its setting if its file cannot be opened", () => {
  expect(() => openLog(() => "eu-west-1", { level: "info", slowFromMs: 0, file: tmpdir() })).toThrow(
    "log.file: ",
  );
});
