import { writeFileSync } from "node:fs";
import { expect, it, vi } from "vitest";
import * as session from "../../../../src/cli/client-session.js";
import type { ValueBucket } from "../../../../src/cli/data/value-bucket.js";
import { AtollError } from "../../../../src/client/index.js";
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
