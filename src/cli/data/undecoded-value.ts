/**
 * How `scan` and `watch` show what cannot be decoded: its bytes where its value would be, and the problem on stderr. They go
 * on, and end as a command that failed.
 */
import type { AtollError, Undecoded } from "../../client/index.js";
import { EXIT } from "../failure.js";
import { showInLine, toJson } from "./json-value.js";

interface ShownUndecoded {
  /** With `--json`, beside the fields that the entry has as ever. */
  readonly document: { readonly undecoded: object };
  /** Without: one for each value. */
  readonly texts: readonly string[];
  /** With `--json`, the output ends with the first of these, because scripts look there for why a command failed. */
  readonly error: AtollError;
}

export function showUndecoded({ error, values }: Undecoded): ShownUndecoded {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = EXIT.failed;
  const stored = values.map(({ data, encoding }) => ({ encoding, data: toJson(data) }));
  return {
    document: { undecoded: { message: error.message, values: stored } },
    texts: values.map(({ data }) => showInLine(data)),
    error,
  };
}
