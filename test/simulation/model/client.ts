/** Carries out one call at a time, in as many requests as it has pages. */
import type { RowKey } from "../../../src/codec/index.js";
import { type Failure, type PageRow, Scan, type ScanPage } from "../../../src/replication/index.js";
import {
  type Call,
  isCollection,
  type Line,
  type Read,
  type Write,
  type WriteResult,
  writesOf,
} from "./calls.js";
import { type Requests, unexpected } from "./requests.js";
import { PARTITIONS, type Shape } from "./shapes.js";
import { addressOf, allKeysOf, keyNameOf, linesOf, linesOfRow, operationOf } from "./translation.js";

const NO_BYTES = Buffer.alloc(0);

export class Client {
  readonly #requests: Requests;
  readonly #shape: Shape;
  /** By the number of the call that returned them. */
  readonly #contexts = new Map<number | undefined, Buffer>();

  constructor(requests: Requests, shape: Shape) {
    this.#requests = requests;
    this.#shape = shape;
  }

  write(call: Call & Write): WriteResult {
    const operation = operationOf(call, (number) => this.#contexts.get(number) ?? NO_BYTES);
    const outcome = this.#requests.send(operation, {
      requestId: call.number.toString(16).padStart(32, "0"),
      isOrdered: this.#needsOrder(call) ? true : undefined,
    });
    if (outcome.kind === "failed" && outcome.reason === "CONDITION_FAILED") return outcome.reason;
    if (outcome.kind !== "written") throw unexpected(outcome);
    this.#contexts.set(call.number, outcome.context);
    return outcome.kind;
  }

  read(call: Call & Read): Line<number>[] {
    if (call.kind === "scan") return this.#scan(call);
    const { name, type } = call.key;
    if (isCollection(type)) return this.#list(call).flatMap((row) => linesOfRow(type, row));
    const outcome = this.#requests.send({ kind: "get", address: addressOf(call.key), element: [] });
    const place = { path: [], type, value: "" };
    if (outcome.kind === "counter" || outcome.kind === "flag") return linesOf(name, place, outcome);
    if (outcome.kind !== "read") throw unexpected(outcome);
    this.#contexts.set(call.number, outcome.context);
    return linesOf(name, place, { kind: "values", values: outcome.values });
  }

  /**
   * Without `order: true`, a later write may lose to an earlier one at a level over several regions, and an add may fail
   * to shorten the end of a member or a flag (consistency.md, "The order of two writes"). A session needs no order.
   */
  #needsOrder(write: Write): boolean {
    if (this.#shape.hasSession) return false;
    if (this.#shape.levels.includes("QUORUM")) return true;
    const edits = writesOf(write).flatMap((item) => (item.kind === "update" ? item.edits : []));
    return edits.some(
      ({ kind, ttlMs }) => (kind === "set_add" || kind === "flag_set") && ttlMs !== undefined,
    );
  }

  #list({ key, pageSize }: Extract<Read, { kind: "get" }>): PageRow[] {
    const rows: PageRow[] = [];
    let after: RowKey | undefined;
    do {
      const page = this.#requests.send({
        kind: "list",
        address: addressOf(key),
        path: [],
        after,
        limit: pageSize,
      });
      if (page.kind !== "page") throw unexpected(page);
      rows.push(...page.rows);
      after = page.upTo;
    } while (after !== undefined);
    return rows;
  }

  #scan({ isReverse, pageSize, type }: Extract<Read, { kind: "scan" }>): Line<number>[] {
    const asked: (() => void)[] = [];
    const scan = new Scan(PARTITIONS, allKeysOf(type, isReverse), (partition, range, limit, done) =>
      asked.push(() =>
        done(this.#requests.send({ kind: "range", partition, range, limit, isKeysOnly: false })),
      ),
    );
    const rows: PageRow[] = [];
    for (let isEnd = false; !isEnd;) {
      const results: (ScanPage | Failure)[] = [];
      scan.next(pageSize, (result) => results.push(result));
      while (asked.length > 0) asked.shift()?.();
      const [page] = results;
      if (page === undefined || "kind" in page) throw unexpected(page);
      rows.push(...page.rows);
      isEnd = page.isEnd;
    }
    return rows.flatMap((row) =>
      isCollection(type) ? [{ text: keyNameOf(row), end: undefined }] : linesOfRow(type, row),
    );
  }
}
