import { statSync } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import { mapElement } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { UnreplicatedWrite } from "../../../../src/node/index.js";
import { writeQuarantine } from "../../../../src/server/host/quarantine-file.js";

const NO_TEXT = Buffer.from([0xff]);
const [CITY, TEA] = [Buffer.from("city"), Buffer.from("tea")];

it.each<[string, DataType, Buffer[], object]>([
  ["nothing more of a register", DataType.register, [], {}],
  ["the member of a set", DataType.set, [TEA], { member: "tea" }],
  ["a member that is no text", DataType.set, [NO_TEXT], { memberHex: "ff" }],
  [
    "the path in a map",
    DataType.map,
    mapElement({ path: [Buffer.from("address"), CITY], type: DataType.register, member: undefined }),
    { path: ["address", "city"], leaf: "register" },
  ],
  [
    "a path that is no text, and the member of a set in a map",
    DataType.map,
    mapElement({ path: [NO_TEXT, CITY], type: DataType.set, member: TEA }),
    { pathHex: ["ff", "63697479"], leaf: "set", member: "tea" },
  ],
])("a line of a quarantine file names %s", async (_name, type, element, place) => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-quarantine-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const write: UnreplicatedWrite = {
    ...{ partition: 0, type, bucket: "b", key: Buffer.from("k"), element },
    ...{ dot: { actor: actorOf(1, 1), counter: 1 }, hlc: 1n, state: { kind: "deleted" } },
  };
  const { file = "" } = await writeQuarantine(folder, "eu-1", {
    unreplicated: (take, done) => take([write], () => done(undefined)),
  });
  const { key, leaf, member, memberHex, path, pathHex } = JSON.parse(await readFile(file, "utf8"));
  expect({ key, leaf, member, memberHex, path, pathHex }).toEqual({ key: "k", ...place });
});

it("asks for every row once an operator has made the file for that", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-quarantine-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const asked: unknown[] = [];
  const save = () =>
    writeQuarantine(folder, "eu-1", {
      unreplicated: (_take, done, isAll) => {
        asked.push(isAll);
        done(undefined);
      },
    });
  await save();
  await writeFile(join(folder, "quarantine-all"), "");
  await save();
  expect(asked).toEqual([false, true]);
});

it("gives the room of a file back that it cannot finish, and leaves it as a sign of that", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-quarantine-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const write: UnreplicatedWrite = {
    ...{ partition: 0, type: DataType.register, bucket: "b", key: Buffer.from("k"), element: [] },
    ...{ dot: { actor: actorOf(1, 1), counter: 1 }, hlc: 1n, state: { kind: "deleted" } },
  };
  const saving = writeQuarantine(folder, "eu-1", {
    unreplicated: (take, done) => take([write], () => done(new Error("no room"))),
  });
  await expect(saving).rejects.toThrow("no room");
  expect(await readFile(join(folder, "quarantine.partial"), "utf8")).toBe("");
});

it("needs no room at a later start that finds the same writes, and adds a file for other ones", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-quarantine-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  let bytesTaken = 0;
  const save = (key: string) => {
    const write: UnreplicatedWrite = {
      ...{ partition: 0, type: DataType.register, bucket: "b", key: Buffer.from(key), element: [] },
      ...{ dot: { actor: actorOf(1, 1), counter: 1 }, hlc: 1n, state: { kind: "deleted" } },
    };
    return writeQuarantine(folder, "eu-1", {
      unreplicated: (take, done) =>
        take([write], () => {
          bytesTaken = statSync(join(folder, "quarantine.partial")).size;
          done(undefined);
        }),
    });
  };
  const first = await save("k");
  expect([await save("k"), bytesTaken]).toEqual([first, 0]);
  expect(await readdir(folder)).toEqual(["quarantine.jsonl"]);
  const { file = "" } = await save("other");
  expect(JSON.parse(await readFile(file, "utf8"))).toMatchObject({ key: "other" });
  expect((await readdir(folder)).sort()).toEqual(["quarantine-2.jsonl", "quarantine.jsonl"]);
});
