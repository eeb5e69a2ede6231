import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { cpuSecondsIn, Servers, versionIn } from "../../../../bench/peers/servers.js";

describe("the servers of a store", () => {
  let servers = new Servers();
  const { signal } = new AbortController();
  const neverReady = () => Promise.reject(new Error("not yet"));

  afterEach(async () => {
    await servers.end();
    servers = new Servers();
  });

  it("are gone after the end, and so is their folder", async () => {
    const folder = servers.folderOf(1);
    servers.start(1, process.execPath, [
      "-e",
      "process.stdout.write(String(process.pid)); setTimeout(() => {}, 60_000)",
    ]);
    let pid = 0;
    await servers.untilReady(async () => {
      pid = Number(readFileSync(join(folder, "output.log"), "utf8"));
      if (pid === 0) throw new Error("not yet");
    }, signal);
    await servers.end();
    expect(() => process.kill(pid, 0)).toThrow("ESRCH");
    expect(existsSync(folder)).toBe(false);
  });

  it("are not waited for when one has ended, and its last words are shown", async () => {
    servers.start(2, process.execPath, ["-e", "process.stderr.write('no room'); process.exitCode = 3"]);
    await expect(servers.untilReady(neverReady, signal)).rejects.toThrow(/node 2 .* exit code 3\nno room/);
  });

  it("are not waited for after an interruption", async () => {
    await expect(servers.untilReady(neverReady, AbortSignal.abort())).rejects.toThrow("aborted");
  });
});

describe("what programs and the system say", () => {
  it.each([
    ["etcd Version: 3.4.23\nGo Version: go1.19.8", "3.4.23"],
    ["Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0", "7.0.15"],
    ['openjdk version "17.0.15" 2025-04-15', "17.0.15"],
    ["something else", "unknown"],
  ])("gives the version in %j", (text, version) => {
    expect(versionIn(text)).toBe(version);
  });

  it("gives the processor time of a process, whatever its name is", () => {
    expect(cpuSecondsIn("7 (a (b) c) S 1 7 7 0 -1 4194304 90 0 0 0 250 50 9 9 20 0 1")).toBe(3);
  });
});
