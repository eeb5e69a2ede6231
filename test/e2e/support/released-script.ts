/** A script that uses only what the released command has: the verbs that read and write, and those that look into a node. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { atoll, atollAlone, type SingleNode } from "../cli-fixture.js";

const COMMANDS = [
  "get nothing",
  "put city Bergen",
  "get city",
  'put person {"name":"Ada","born":1815} --json-value --ttl 1h',
  "get person --consistency ALL",
  "put gone soon",
  "delete gone",
  "get gone",
  "put cart bread --type multi",
  "put cart milk --type multi",
  "get cart --type multi",
  "counter add visits 5",
  "counter subtract visits 2",
  "counter get visits",
  "counter clear visits",
  "flag enable beta",
  "flag get beta",
  "flag disable beta",
  "set add tags red green blue",
  "set remove tags green",
  "set members tags",
  "set has tags red",
  "set size tags",
  "set clear tags",
  "map put ada name/last Lovelace",
  "map add ada visits 2",
  "map enable ada beta",
  "map disable ada beta",
  "map set-add ada days monday friday",
  "map set-remove ada days monday",
  "map get ada",
  "map remove ada name",
  "map get ada visits",
  "map clear ada",
  "export FILE",
  "import FILE --bucket copy",
  "get person --bucket copy",
  "scan register default",
  "scan register default --reverse --keys-only --limit 1",
  "scan multi default",
  "watch register default --existing --key city --limit 1",
  "admin status",
  "admin lag",
  "admin hints",
  "admin repair",
  "admin digest",
  "admin conflicts",
];
/** The released command prints its error only if its process has run no other command, so each of these gets a new one. */
export const FAILING = [
  "put city Oslo --if-absent",
  "get city --consistency THREE",
  "get city --consistency SOME",
];

/** A busy machine may take this long. */
const TIMEOUT_MS = "50000";

/** The values of these fields differ from one run to the next, or are for people to read. */
const VARYING = new Set([
  "clusterId",
  "context",
  "expiresAt",
  "file",
  "hlc",
  "incarnation",
  "message",
  "pageToken",
  "rowsPerSecond",
  "seconds",
  "session",
  "uptimeMs",
  "version",
]);
const DIGEST = /^[0-9a-f]{16}$/;

interface Result {
  readonly code: number | string | null;
  /** The documents on stdout, as `maskVarying` has left them. */
  readonly lines: readonly unknown[];
}

/** By command. */
export type Results = Readonly<Record<string, Result>>;

/** The node has to be empty. */
export async function resultsOfScript(node: SingleNode, main: string): Promise<Results> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "atoll-test-"));
  const results: Record<string, Result> = {};
  for (const command of [...COMMANDS, ...FAILING]) {
    const words = command
      .split(" ")
      .map((word) => (word === "FILE" ? join(folder.path, "rows.jsonl") : word));
    const run = FAILING.includes(command) ? atollAlone : atoll;
    const args = [...words, "--json", "--endpoint", node.endpoint, "--timeout", TIMEOUT_MS];
    const { code, stdout } = await run(args, { main });
    const lines = stdout.split("\n").filter((line) => line !== "");
    results[command] = { code, lines: lines.map((line) => JSON.parse(line, maskVarying)) };
  }
  return results;
}

/** A reviver for `JSON.parse`. It replaces each value that varies between runs with the name of its type. */
export function maskVarying(field: string, value: unknown): unknown {
  // The released build gave null as the token of a watch that had ended amid the existing rows. Such a watch can go on now.
  if (field === "token") return "string or null";
  // The admin port lists its paths, which have become more.
  if (field === "paths") return Array.isArray(value);
  if (typeof value === "string" && DIGEST.test(value)) return "digest";
  return VARYING.has(field) && typeof value !== "object" ? typeof value : value;
}
