/**
 * Clients that scan. Each reads some pages at one node, and then continues at another one after the last row that it
 * got. It also changes to another node if a node is down or does not answer. It stops when it has all rows, or when it
 * has tried long enough.
 */
import { afterKey, encodeRowKey, keyOfRow, type RowKeyRange } from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { Scan, type ScanPage } from "../../replication/index.js";
import type { ClusterProcesses } from "../cluster/cluster-processes.js";
import type { History, Listing } from "../ledgers/history.js";
import { listedPartitions, listedRange, listedRowOf, prefixOf } from "../plan/listed-keys.js";
import { BUCKET } from "../plan/operations.js";
import type { PlannedScan } from "../plan/plan.js";
import type { ClientCalls } from "./client-calls.js";

/** A scan visits at most this many nodes. */
const VISITS_MAX = 14;
/** A page of a bucket needs one or two pages of each partition, so it may take longer. */
const PATIENCE = 2;

export class ScanClients {
  readonly #cluster: ClusterProcesses;
  readonly #calls: ClientCalls;
  readonly #history: History;

  constructor(cluster: ClusterProcesses, calls: ClientCalls, history: History) {
    this.#cluster = cluster;
    this.#calls = calls;
    this.#history = history;
  }

  run(planned: PlannedScan): void {
    const listing: Listing = {
      type: planned.type,
      isTagged: planned.isTagged,
      isReverse: planned.isReverse,
      level: planned.level,
      startedAtMs: this.#calls.nowMs,
      endedAtMs: Number.POSITIVE_INFINITY,
      isComplete: false,
      rows: [],
    };
    this.#history.listings.push(listing);
    this.#visit(planned, listing, { visit: 0, range: listedRange(planned.type, planned) });
  }

  #visit(
    planned: PlannedScan,
    listing: Listing,
    { range, visit }: { readonly visit: number; readonly range: RowKeyRange },
  ): void {
    const scan = this.#scanAt(planned, visit, range);
    let left = range;
    const goOn = (): void => {
      if (visit + 1 < VISITS_MAX) this.#visit(planned, listing, { visit: visit + 1, range: left });
    };
    const page = (pagesLeft: number): void => {
      let isOver = false;
      const leave = (): void => {
        isOver = true;
        this.#after(planned.pauseMs, goOn);
      };
      this.#after(PATIENCE * planned.timeoutMs, () => {
        if (!isOver) leave();
      });
      scan.next(planned.pageSize, (result) => {
        if (isOver) return;
        if ("kind" in result) return leave();
        left = this.#take(planned, listing, result, left);
        if (listing.isComplete || pagesLeft > 1) isOver = true;
        if (listing.isComplete) return;
        if (pagesLeft > 1) this.#after(planned.pauseMs, () => page(pagesLeft - 1));
        else leave();
      });
    };
    page(planned.pagesAVisit);
  }

  #scanAt(planned: PlannedScan, visit: number, range: RowKeyRange): Scan {
    const { client, isReverse, isTagged, level, nodes, type } = planned;
    const node = nodes[visit % nodes.length] ?? planned.node;
    const partitions = listedPartitions(isTagged, this.#cluster.layout.partitionCount);
    const backwards = isReverse ? " backwards" : "";
    const name = `c${client} scan ${type}s ${prefixOf(isTagged)}${backwards} ${level}`;
    return new Scan(partitions, range, (partition, rest, limit, done) => {
      const isKeysOnly = type === "set";
      const operation = { kind: "range", partition, range: rest, limit, isKeysOnly } as const;
      this.#calls.read(
        { planned, operation, name: `${name} (${partition})`, session: undefined },
        node,
        done,
      );
    });
  }

  /** Takes a page. Returns the range that is left to read after it, as a token would. */
  #take(
    planned: PlannedScan,
    listing: Listing,
    { isEnd, rows, upTo }: ScanPage,
    range: RowKeyRange,
  ): RowKeyRange {
    listing.rows.push(...rows.map(listedRowOf));
    listing.endedAtMs = this.#calls.nowMs;
    listing.isComplete = isEnd;
    if (upTo !== undefined) return afterKey(range, keyOfRow(upTo));
    const last = listing.rows.at(-1);
    if (last === undefined) return range;
    return afterKey(range, encodeRowKey(DataType[planned.type], BUCKET, Buffer.from(last.name)));
  }

  #after(delayMs: number, task: () => void): void {
    this.#cluster.world.time.schedule(delayMs, task);
  }
}
