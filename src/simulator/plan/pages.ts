/** A replica may end a page early, so whoever wants all rows of a list or a range has to read on. */
import { afterRowKey } from "../../codec/index.js";
import type { Operation, Outcome } from "../../replication/index.js";

/** The read that goes on where this answer ends. Undefined if nothing is left. */
export function nextPageOf(operation: Operation, outcome: Outcome): Operation | undefined {
  if (outcome.kind !== "page" || outcome.upTo === undefined) return undefined;
  if (operation.kind === "list") return { ...operation, after: outcome.upTo };
  return operation.kind === "range"
    ? { ...operation, range: afterRowKey(operation.range, outcome.upTo) }
    : undefined;
}

/** The answer to an operation. If that is a page, it has the rows of all following pages, too. */
export function readWhole(operation: Operation, ask: (operation: Operation) => Outcome): Outcome {
  const outcome = ask(operation);
  const next = nextPageOf(operation, outcome);
  if (next === undefined || outcome.kind !== "page") return outcome;
  const rest = readWhole(next, ask);
  return rest.kind === "page" ? { ...rest, rows: [...outcome.rows, ...rest.rows] } : rest;
}
