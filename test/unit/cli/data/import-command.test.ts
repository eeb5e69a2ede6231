import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import * as session from "../../../../src/cli/client-session.js";
import type { ValueBucket } from "../../../../src/cli/data/value-bucket.js";
import { AtollError, type PutResult } from "../../../../src/client/index.js";
import { FakeSession } from "../backup/fake-session.js";

it("an import that stops says where the failed lines are that it does not name", async () => {
  const commands = new FakeSession();
  const error = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "gone" });
  const bucket: Pick<ValueBucket, "putMany"> = {
    putMany: async (entries) => entries.map(({ key }) => ({ key, ok: false, error })),
  };
  vi.spyOn(session, "withBucket").mockImplementation((_options, work) => work(bucket as ValueBucket));
  const file = commands.path("rows.jsonl");
  writeFileSync(file, Array.from({ length: 1_000 }, (_, at) => `{"key":"k${at}","value":1}\n`).join(""));
  const { code, stderr, stdout } = await commands.run("import", file, "--json");
  const { stoppedAtLine } = JSON.parse(stdout);
  expect(code).toBe(4);
  expect(stderr).toContain(`The failed lines that are not named are among the lines 21 to ${stoppedAtLine}.`);
});

it.each([
  ["multi", true, { failed: 3, skipped: 1 }],
  ["multi", false, { failed: 1, skipped: 3 }],
  ["register", true, { failed: 1, skipped: 3 }],
])(
  "--if-absent skips no sibling because of a value that may be its own (%s, maybeApplied: %s)",
  async (type, maybeApplied, counts) => {
    const commands = new FakeSession();
    const first = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "gone", maybeApplied });
    const taken = new AtollError({ code: "ABORTED", reason: "CONDITION_FAILED", message: "has a value" });
    const bucket: Pick<ValueBucket, "put"> = {
      put: (_key, value) => Promise.reject(value === 0 ? first : taken),
    };
    vi.spyOn(session, "withBucket").mockImplementation((_options, work) => work(bucket as ValueBucket));
    const file = commands.path("rows.jsonl");
    writeFileSync(
      file,
      ["a", "a", "a", "b"].map((key, value) => `${JSON.stringify({ key, value })}\n`).join(""),
    );
    const { code, stdout } = await commands.run("import", file, "--if-absent", "--type", type, "--json");
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ rows: 0, ...counts });
  },
);

describe("the file of --failures", () => {
  const ROWS = `${Array.from({ length: 2_000 }, (_, at) => `{"key":"k${at + 1}","value":1}\n`).join("")}no JSON\n`;

  /** Every tenth line fails, and every other one of these may have been applied. */
  function failingImport() {
    const commands = new FakeSession();
    const putMany = vi.fn<ValueBucket["putMany"]>(async (entries) =>
      entries.map(({ key }) => {
        const line = Number(String(key).slice(1));
        const maybeApplied = line % 20 === 0;
        const error = new AtollError({
          code: "UNAVAILABLE",
          reason: undefined,
          message: "gone",
          maybeApplied,
        });
        return line % 10 === 0 ? { key, ok: false, error } : { key, ok: true, result: {} as PutResult };
      }),
    );
    vi.spyOn(session, "withBucket").mockImplementation((_options, work) =>
      work({ putMany } as unknown as ValueBucket),
    );
    const file = commands.path("rows.jsonl");
    writeFileSync(file, ROWS);
    const run = (failures: string) => commands.run("import", file, "--failures", failures, "--json");
    return { commands, file, putMany, run };
  }

  it("names all lines that fail, and says which may have been applied", async () => {
    const { commands, run } = failingImport();
    const { code } = await run(commands.path("failures.jsonl"));
    const lines = readFileSync(commands.path("failures.jsonl"), "utf8").trimEnd().split("\n");
    const failures = lines.map((line) => JSON.parse(line)).sort((one, other) => one.line - other.line);
    expect(code).toBe(1);
    expect(failures).toMatchObject([
      ...Array.from({ length: 200 }, (_, at) => ({ line: 10 * (at + 1), maybeApplied: at % 2 === 1 })),
      { line: 2_001, maybeApplied: false },
    ]);
  });

  it("is refused before any write if it is the input, or cannot be made", async () => {
    const { commands, file, putMany, run } = failingImport();
    expect(await run(file)).toMatchObject({ code: 2 });
    expect(await run(commands.path("no-folder/failures.jsonl"))).toMatchObject({ code: 2 });
    expect(readFileSync(file, "utf8")).toBe(ROWS);
    expect(putMany).not.toHaveBeenCalled();
  });

  it.skipIf(!existsSync("/dev/full"))("stops the import if it cannot be written", async () => {
    const { code, stderr, stdout } = await failingImport().run("/dev/full");
    expect(code).toBe(1);
    expect(stderr).toContain("error: --failures: /dev/full cannot be written: ENOSPC");
    expect(JSON.parse(stdout).stoppedAtLine).toBeLessThan(2_000);
  });
});
