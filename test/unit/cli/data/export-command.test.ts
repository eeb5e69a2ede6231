import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import * as session from "../../../../src/cli/client-session.js";
import { readListed } from "../../../../src/cli/data/export-command.js";
import type { ValueBucket, ValueRead } from "../../../../src/cli/data/value-bucket.js";
import { LimitWaits } from "../../../../src/client/backup.js";
import { AtollError, type Key } from "../../../../src/client/index.js";
import { FakeSession } from "../backup/fake-session.js";

function bucketOf(...present: readonly string[]) {
  const read = (key: Key): ValueRead => ({
    values: present.includes(String(key)) ? [`value of ${key}`] : [],
    context: new Uint8Array(),
    hlc: 0n,
    expiresAt: undefined,
  });
  return {
    getMany: async (keys: readonly Key[]) =>
      keys.map((key) => ({ key, ok: true as const, result: read(key) })),
  };
}

async function listed(bucket: Parameters<typeof readListed>[0], ...keys: readonly string[]) {
  const reads = await readListed(
    bucket,
    keys.map((key, at) => ({ number: at + 1, key })),
  );
  return reads.map(({ number, key, read }) => [
    number,
    key,
    read.ok ? read.result.values.length : read.error,
  ]);
}

describe("the keys of a list", () => {
  it("are read without the blanks around them, unless they exist with them", async () => {
    expect(await listed(bucketOf("a", "b", " b"), "a ", " b", "\tb\u00A0", "c ")).toEqual([
      [1, "a", 1],
      [2, " b", 1],
      [3, "b", 1],
      [4, "c", 0],
    ]);
  });

  it("are none in a line of blanks", async () => {
    expect(await listed(bucketOf("a"), "  ", "a")).toEqual([[2, "a", 1]]);
    expect(await listed(bucketOf("  "), "  ")).toEqual([[1, "  ", 1]]);
  });

  it("end the export when the cluster is not there", async () => {
    const error = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "gone", metadata: {} });
    const bucket = {
      getMany: async (keys: readonly Key[]) => keys.map((key) => ({ key, ok: false as const, error })),
    };
    await expect(listed(bucket, "a", "b")).rejects.toBe(error);
  });

  it("end the export when a node no longer takes the credentials", async () => {
    const error = new AtollError({ code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN", message: "expired" });
    const bucket = {
      getMany: async (keys: readonly Key[]) => [
        ...(await bucketOf("a").getMany(keys.slice(0, 1))),
        ...keys.slice(1).map((key) => ({ key, ok: false as const, error })),
      ],
    };
    await expect(listed(bucket, "a", "b")).rejects.toBe(error);
  });
});

describe("the keys of a list at a limit of the user", () => {
  const error = new AtollError({ code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED", message: "too many" });
  const keys = ["a", "b", "c", "d", "e"].map((key, at) => ({ number: at + 1, key }));

  /** Serves the last keys of each request, and refuses the others. */
  function limitedTo(served: number) {
    return {
      getMany: async (asked: readonly Key[]) =>
        (await bucketOf("a", "b", "d", "e").getMany(asked)).map((read, at) =>
          at < asked.length - served ? { key: read.key, ok: false as const, error } : read,
        ),
    };
  }

  /** Each pause takes 40 seconds of a clock of its own. */
  function slowWaits(onPause = (): void => {}): LimitWaits {
    let nowMs = 0;
    const pause = async (): Promise<void> => {
      nowMs += 40_000;
      onPause();
    };
    return new LimitWaits({ nowMs: () => nowMs, pause });
  }

  it("are all read, in their order, as long as some get through", async () => {
    const reads = await readListed(limitedTo(1), keys, undefined, slowWaits());
    expect(reads.map(({ key, read }) => [key, read.ok && read.result.values])).toEqual([
      ["a", ["value of a"]],
      ["b", ["value of b"]],
      ["c", []],
      ["d", ["value of d"]],
      ["e", ["value of e"]],
    ]);
  });

  it("end the export when none gets through any more", async () => {
    await expect(readListed(limitedTo(0), keys, undefined, slowWaits())).rejects.toBe(error);
  });

  it("are not waited for after an interruption", async () => {
    const interrupted = new AbortController();
    const waits = slowWaits(() => interrupted.abort());
    await expect(readListed(limitedTo(1), keys, interrupted.signal, waits)).rejects.toBe(error);
  });
});

it("an export names only the beginning of a long key that it cannot write", async () => {
  const commands = new FakeSession();
  const bucket: Pick<ValueBucket, "scan"> = {
    async *scan() {
      yield { key: Buffer.alloc(4_096, "k"), values: [Symbol("no value")] };
      yield { key: Buffer.alloc(4_096, 0xff), values: [1] };
    },
  };
  vi.spyOn(session, "withBucket").mockImplementation((_options, work) => work(bucket as ValueBucket));
  const { stderr } = await commands.run("export", commands.path("rows.jsonl"));
  expect(stderr).toContain(`the value of ${"k".repeat(128)}… cannot be written`);
  expect(stderr).toContain(`the key 0x${"f".repeat(126)}… is not UTF-8`);
});

it("an export that fails after its first rows says that it is incomplete", async () => {
  const commands = new FakeSession();
  const bucket: Pick<ValueBucket, "scan"> = {
    async *scan() {
      yield { key: Buffer.from("a"), values: [1] };
      throw session.failureOf(
        new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "nothing was done" }),
      );
    },
  };
  vi.spyOn(session, "withBucket").mockImplementation((_options, work) => work(bucket as ValueBucket));
  const { code, stderr } = await commands.run("export", commands.path("rows.jsonl"));
  expect(code).toBe(4);
  expect(stderr).toContain("The export is incomplete");
});

it.each([
  { keys: "denied\ndenied too\n", left: "before\n" },
  { keys: "denied\na\n", left: '{"key":"a","value":1}\n' },
  { keys: "denied\nabsent\n", left: "" },
])(
  "an export keeps the earlier file if the user may read none of its keys: $keys",
  async ({ keys, left }) => {
    const commands = new FakeSession();
    const error = new AtollError({ code: "PERMISSION_DENIED", reason: "NOT_ALLOWED", message: "no right" });
    const bucket: Pick<ValueBucket, "getMany"> = {
      getMany: async (asked) =>
        asked.map((key) =>
          String(key).startsWith("denied")
            ? { key, ok: false, error }
            : { key, ok: true, result: { values: key === "a" ? [1] : [] } as never },
        ),
    };
    vi.spyOn(session, "withBucket").mockImplementation((_options, work) => work(bucket as ValueBucket));
    const [file, list] = [commands.path("rows.jsonl"), commands.path("keys")];
    writeFileSync(file, "before\n");
    writeFileSync(list, keys);
    const { code, stderr } = await commands.run("export", file, "--keys", list);
    expect([code, readFileSync(file, "utf8")]).toEqual([1, left]);
    expect(stderr).toContain("no right");
  },
);

it("exports to an open descriptor add to its file, and do not replace it", async () => {
  const commands = new FakeSession();
  const bucket: Pick<ValueBucket, "scan"> = {
    async *scan() {
      yield { key: Buffer.from("a"), values: [1] };
    },
  };
  vi.spyOn(session, "withBucket").mockImplementation((_options, work) => work(bucket as ValueBucket));
  const file = commands.path("rows.jsonl");
  const descriptor = openSync(file, "w");
  writeSync(descriptor, "before\n");
  const first = await commands.run("export", `/dev/fd/${descriptor}`);
  const second = await commands.run("export", `/dev/fd/${descriptor}`);
  writeSync(descriptor, "after\n");
  closeSync(descriptor);
  expect([first.code, second.code]).toEqual([0, 0]);
  expect(readFileSync(file, "utf8")).toBe(`before\n${'{"key":"a","value":1}\n'.repeat(2)}after\n`);
});
