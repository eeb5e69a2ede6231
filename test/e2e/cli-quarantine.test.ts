/** `admin quarantine` on files as a removed node leaves them. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { atoll, temporaryFolder } from "./cli-fixture.js";

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function line(key: string, encoding: string, data: string, expiresAt?: string): string {
  const write = {
    node: "n1",
    partition: 1,
    bucket: "default",
    key,
    type: "register",
    dot: "1:1",
    stamp: "1",
  };
  const value = { encoding, data: Buffer.from(data, "latin1").toString("base64") };
  return `${JSON.stringify({ ...write, writtenAt: "2026-01-01T00:00:00.000Z", state: "value", ...value, expiresAt })}\n`;
}

describe("quarantine list", () => {
  it("tells a folder that is no data folder from one without a quarantine", async () => {
    const list = (data: string) => atoll(["admin", "quarantine", "list", "--data", data]);
    const data = join(folder, "data");
    const other = await list(folder);
    expect(other).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`${folder} is no data folder\n`),
    });
    expect(other.stderr).not.toContain("start it once");
    mkdirSync(join(data, "store"), { recursive: true });
    expect((await list(folder)).stderr).toContain(`${folder} is no data folder, but ${data} is one`);
    expect((await list(data)).stderr).toContain(`${data} has no quarantine file`);
  });
});

describe("quarantine export", () => {
  it("names a value that cannot be decoded, and exports those after it", async () => {
    const lines = [line("a", "text", "one"), line("b", "msgpack", "\xc1"), line("c", "json", '{"n":3}')];
    writeFileSync(join(folder, "quarantine.jsonl"), lines.join(""));
    const { code, stderr, stdout } = await atoll(["admin", "quarantine", "export", "--data", folder]);
    expect(stdout).toBe('{"key":"a","value":"one"}\n{"key":"c","value":{"n":3},"encoding":"json"}\n');
    expect(stderr).toMatch(/^the value of b cannot be decoded as msgpack: .+\n2 rows, 1 other left out/);
    expect(code).toBe(1);
  });

  it("leaves out what has expired, and keeps what will", async () => {
    const lines = [
      line("old", "text", "one", "2026-01-01T00:30:00.000Z"),
      line("new", "text", "two", "2999-01-01T00:00:00.000Z"),
    ];
    writeFileSync(join(folder, "quarantine.jsonl"), lines.join(""));
    const { code, stderr, stdout } = await atoll(["admin", "quarantine", "export", "--data", folder]);
    expect([code, stdout]).toEqual([0, '{"key":"new","value":"two"}\n']);
    expect(stderr.split("\n")).toEqual([
      "1 row, 1 expired by now",
      expect.stringContaining("may still have what the expired values had replaced"),
      "an import drops the expiry time of 1 row: give it --ttl",
      "",
    ]);
  });
});

describe("the quarantines of nodes that were removed together", () => {
  /** A write is `partition key stamp value`. The value `-` stands for a delete, and `?` for a damaged row. Two more words are the counters that the file covers. */
  function folderWith(name: string, type: string, ...writes: readonly string[]): string {
    const lines = writes.map((write) => {
      const [partition, key = "", stamp, value = "", after, last] = write.split(" ");
      const state = { "-": "deleted", "?": "damaged" }[value] ?? "value";
      const fields = {
        partition: Number(partition),
        type,
        dot: `1.1:${stamp}`,
        stamp,
        state,
        covers: last && [{ after: Number(after), last: `1.1:${last}` }],
      };
      return `${JSON.stringify({ ...JSON.parse(line(key, "text", value)), ...fields })}\n`;
    });
    mkdirSync(join(folder, name, "store"), { recursive: true });
    if (lines.length > 0) writeFileSync(join(folder, name, "quarantine.jsonl"), lines.join(""));
    return join(folder, name);
  }

  async function exported(type: string, ...folders: readonly string[]) {
    const args = ["admin", "quarantine", "export", "--data", ...folders, "--type", type];
    const { stderr, stdout } = await atoll(args);
    const rows = stdout
      .split("\n")
      .flatMap((row) => (row === "" ? [] : [Object.values(JSON.parse(row)).join("=")]));
    return { rows, stderr };
  }

  it("give the newest write of each register, in whichever order they are named", async () => {
    const one = folderWith(
      "one",
      "register",
      "0 a 10 new",
      "2 b 1 old",
      "2 gone 1 old",
      "3 same 4 v",
      "3 c 8 ?",
    );
    const two = folderWith(
      "two",
      "register",
      "0 a 9 old",
      "1 own 1 v",
      "2 b 2 new",
      "2 gone 2 -",
      "3 same 4 v",
      "3 c 7 v",
    );
    for (const folders of [
      [one, two],
      [two, one],
    ]) {
      const { rows, stderr } = await exported("register", ...folders);
      expect(rows.sort()).toEqual(["a=new", "b=new", "c=v", "own=v", "same=v"]);
      expect(stderr).toMatch(/^5 rows, 2 others left out/);
    }
  });

  it("give no sibling that one of the nodes has seen replaced", async () => {
    const stale = folderWith("stale", "multi", "0 k 1 a 0 2", "0 k 2 b", "1 other 1 kept 0 1");
    const fresh = folderWith("fresh", "multi", "0 k 3 late 0 3");
    expect((await exported("multi", stale, fresh)).rows).toEqual(["k=late", "other=kept"]);
  });

  it("give the siblings of a key one after the other", async () => {
    const one = folderWith("one", "multi", "0 k 1 a", "0 other 2 b", "0 k 3 c");
    expect((await exported("multi", one)).rows).toEqual(["k=a", "k=c", "other=b"]);
  });

  it("give what one of them left out because the other was a member then", async () => {
    const early = folderWith("early", "multi", "0 k 2 b 1 2");
    const late = folderWith("late", "multi", "0 k 1 a 0 1");
    expect((await exported("multi", early, late)).rows).toEqual(["k=b", "k=a"]);
  });

  it("give their lines as one list, in which a removal counts more than what it has removed", async () => {
    const stale = folderWith("stale", "set", "0 k 1 added 0 1");
    const fresh = folderWith("fresh", "set", "0 k 1 - 0 2", "0 k 2 -");
    for (const folders of [
      [stale, fresh],
      [fresh, stale],
    ]) {
      const { stdout } = await atoll(["admin", "quarantine", "lines", "--data", ...folders]);
      expect(
        stdout
          .trim()
          .split("\n")
          .map((each) => JSON.parse(each)),
      ).toMatchObject([
        { dot: "1.1:1", state: "deleted" },
        { dot: "1.1:2", state: "deleted" },
      ]);
    }
  });

  it("keep a removal that one of them could not list, and drop one whose row was written again", async () => {
    const fromLog = folderWith("log", "multi", "0 gone 1 - 0 2", "0 back 2 -");
    // A node whose log does not reach back reads its rows, and a removal leaves none.
    const fromRows = folderWith("rows", "multi", "0 back 3 again 0 3");
    const { stdout } = await atoll(["admin", "quarantine", "lines", "--data", fromLog, fromRows]);
    expect(
      stdout
        .trim()
        .split("\n")
        .map((each) => JSON.parse(each)),
    ).toMatchObject([
      { key: "gone", state: "deleted" },
      { key: "back", state: "value" },
    ]);
  });

  it("are known to be incomplete where a node has not finished saving", async () => {
    const one = folderWith("one", "multi", "0 k 1 x");
    writeFileSync(join(one, "quarantine.partial"), "");
    expect((await atoll(["admin", "quarantine", "list", "--json", "--data", one])).code).toBe(1);
    expect(await exported("multi", one)).toEqual({
      rows: ["k=x"],
      stderr: expect.stringContaining(`${one}: the node has not finished saving its writes`),
    });
  });

  it("give each sibling once, and a folder without a file is named", async () => {
    const one = folderWith("one", "multi", "0 k 1 x", "0 k 2 y");
    const two = folderWith("two", "multi", "0 k 2 y", "0 k 3 z");
    const none = folderWith("none", "multi");
    expect(await exported("multi", one, none, two)).toEqual({
      rows: ["k=x", "k=y", "k=z"],
      stderr: `${none} has no quarantine file\n3 rows\n`,
    });
  });
});
