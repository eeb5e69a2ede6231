import { expect, it, onTestFinished, vi } from "vitest";
import { EXIT } from "../../../src/cli/failure.js";
import { runProgram } from "../../../src/cli/program.js";

it("names the verb that there is no help for", async () => {
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const printed = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  expect(await runProgram(["help", "bakcup", "--json"])).toBe(EXIT.usage);
  expect(said.mock.calls.flat().join("")).toBe("error: unknown command 'bakcup'\nsee: atoll --help\n");
  expect(JSON.parse(printed.mock.calls.flat().join(""))).toMatchObject({
    error: { code: "USAGE", message: "unknown command 'bakcup'" },
  });
});

it.each([
  [["certs", "client", "-Very"], EXIT.usage],
  [["certs", "init", "--version", "2"], EXIT.usage],
  [["certs", "init", "--version", "--json"], EXIT.ok],
  [["-V"], EXIT.ok],
])("prints the version only if it is asked for: %s", async (args, code) => {
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const printed = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  expect([await runProgram(args), printed.mock.calls.length]).toEqual([code, code === EXIT.ok ? 1 : 0]);
});

it.each([
  ["admin", "user", "grant", "eve", "write", "--bucket", "orders", "--prefix", ""],
  ["admin", "user", "password", "eve", "--new-password", "long enough", "--without-password"],
  ["backup", "create", "nowhere", "--bucket", ""],
])("refuses what would do more than is meant: %s %s %s", async (...args) => {
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  expect(await runProgram([...args, "--endpoint", "127.0.0.1:1"])).toBe(EXIT.usage);
});
