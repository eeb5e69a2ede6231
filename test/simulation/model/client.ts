/** Carries out one call at a time, each request through a node that is drawn anew, and repeats a request until it has an answer. */
import { type RowKey, rowKeysOfBucket } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import {
  type Failure,
  type Operation,
  type OperationOptions,
  type Outcome,
  type PageRow,
  Scan,
  type ScanPage,
} from "../../../src/replication/index.js";
import type { SimulatedCluster } from "../../../src/simulator/index.js";
import { type Call, isCollection, type Line, type Read, type Write, type WriteResult } from "./calls.js";
import type { Nemesis } from "./nemesis.js";
import { addressOf, BUCKET, keyNameOf, linesOf, linesOfRow, operationOf } from "./translation.js";

const TIMEOUT_MS = 1_000;
const BACKOFF_MS = 10;
/** A request that has no answer after so long fails the run. */
const PATIENCE_MS = 30_000;
const NO_BYTES = Buffer.alloc(0);

/** After these failures nothing was written (consistency.md, "Levels"). */
const REFUSALS: readonly Failure["reason"][] = ["QUORUM_UNAVAILABLE", "NOT_READY"];
/** After these a write may have been applied. */
const DOUBTS: readonly Failure["reason"][] = ["QUORUM_TIMEOUT", "MAYBE_APPLIED"];

export type Level = "LOCAL_QUORUM" | "QUORUM";

export class Client {
  readonly #cluster: SimulatedCluster;
  readonly #nemesis: Nemesis;
  readonly #level: Level;
  /** By the number of the call that returned them. */
  readonly #contexts = new Map<number | undefined, Buffer>();
  #route: string[] = [];

  constructor(cluster: SimulatedCluster, nemesis: Nemesis, level: Level) {
    this.#cluster = cluster;
    this.#nemesis = nemesis;
    this.#level = level;
  }

  /** The nodes that were asked for the last call, and their failures. */
  get route(): readonly string[] {
    return this.#route;
  }

  write(call: Call & Write): WriteResult {
    this.#route = [];
    const context = call.kind === "update" ? undefined : this.#contexts.get(call.contextOf);
    const outcome = this.#request(operationOf(call, context ?? NO_BYTES), {
      requestId: call.number.toString(16).padStart(32, "0"),
      isOrdered: this.#needsOrder(call) ? true : undefined,
    });
    if (outcome.kind === "failed" && outcome.reason === "CONDITION_FAILED") return outcome.reason;
    if (outcome.kind !== "written") throw unexpected(outcome);
    this.#contexts.set(call.number, outcome.context);
    return outcome.kind;
  }

  read(call: Call & Read): Line<number>[] {
    this.#route = [];
    if (call.kind === "scan") return this.#scan(call);
    const { name, type } = call.key;
    if (isCollection(type)) return this.#list(call).flatMap((row) => linesOfRow(type, row));
    const outcome = this.#request({ kind: "get", address: addressOf(call.key), element: [] });
    const place = { path: [], type, value: "" };
    if (outcome.kind === "counter" || outcome.kind === "flag") return linesOf(name, place, outcome);
    if (outcome.kind !== "read") throw unexpected(outcome);
    this.#contexts.set(call.number, outcome.context);
    return linesOf(name, place, { kind: "values", values: outcome.values });
  }

  /**
   * Without `order: true`, a later write may lose to an earlier one at a level over several regions, and an add may fail
   * to shorten the end of a member or a flag (consistency.md, "The order of two writes"). All else goes by the default.
   */
  #needsOrder(write: Write): boolean {
    if (this.#level === "QUORUM") return true;
    const edits = write.kind === "update" ? write.edits : [];
    return edits.some(
      ({ kind, ttlMs }) => (kind === "set_add" || kind === "flag_set") && ttlMs !== undefined,
    );
  }

  #list({ key, pageSize }: Extract<Read, { kind: "get" }>): PageRow[] {
    const rows: PageRow[] = [];
    let after: RowKey | undefined;
    do {
      const page = this.#request({ kind: "list", address: addressOf(key), path: [], after, limit: pageSize });
      if (page.kind !== "page") throw unexpected(page);
      rows.push(...page.rows);
      after = page.upTo;
    } while (after !== undefined);
    return rows;
  }

  #scan({ isReverse, pageSize, type }: Extract<Read, { kind: "scan" }>): Line<number>[] {
    const partitions = Array.from({ length: this.#cluster.layout.partitionCount }, (_, number) => number);
    const allKeys = { prefix: NO_BYTES, start: NO_BYTES, end: undefined };
    const asked: (() => void)[] = [];
    const scan = new Scan(
      partitions,
      rowKeysOfBucket(DataType[type], BUCKET, allKeys, isReverse),
      (partition, range, limit, done) =>
        asked.push(() => done(this.#request({ kind: "range", partition, range, limit, isKeysOnly: false }))),
    );
    const rows: PageRow[] = [];
    for (let isEnd = false; !isEnd; ) {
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

  /**
   * A write in doubt is repeated with its request id, so it is applied once. That needs an answer of every replica
   * (consistency.md, "Repeated requests"), so the faults end if the repetition stays in doubt.
   */
  #request(operation: Operation, options: Partial<OperationOptions> = {}): Outcome {
    const { time } = this.#cluster.world;
    const deadlineMs = time.nowMs + PATIENCE_MS;
    const terms = { ...options, consistency: { level: this.#level }, timeoutMs: TIMEOUT_MS };
    let isRetry = false;
    for (let backoffMs = BACKOFF_MS; ; backoffMs = Math.min(2 * backoffMs, TIMEOUT_MS)) {
      const { nodeId } = this.#nemesis.nextNode().member;
      const pending = this.#cluster.begin(nodeId, operation, { ...terms, isRetry });
      time.runUntil(() => pending.outcome !== undefined, PATIENCE_MS);
      const { outcome } = pending;
      if (outcome === undefined) throw new Error(`${nodeId} has not answered`);
      const isTransient = outcome.kind === "failed" && [...REFUSALS, ...DOUBTS].includes(outcome.reason);
      this.#route.push(isTransient ? `${nodeId} (${outcome.reason})` : nodeId);
      if (!isTransient) return outcome;
      if (time.nowMs > deadlineMs) throw unexpected(outcome);
      if (isRetry) this.#nemesis.recoverAll();
      isRetry ||= options.requestId !== undefined && DOUBTS.includes(outcome.reason);
      time.runFor(backoffMs);
    }
  }
}

function unexpected(outcome: Outcome | undefined): Error {
  const what = outcome?.kind === "failed" ? `${outcome.reason}: ${outcome.message}` : outcome?.kind;
  return new Error(`the call has ended with ${what ?? "no outcome"}`);
}
