/**
 * The lag of named subscriptions. Every node tells that of all of them, from what one replica knows, so the metric does not
 * depend on a single node. If the rows are too many or cannot be read in time, the last subscriptions have no value, and
 * a gauge says so.
 */
import { Gauge, type Registry } from "@prometheus-io/client";
import {
  afterRowKey,
  decodeRowKey,
  isDeletionKey,
  type RowKeyRange,
  rowKeysOfBucket,
  SUBSCRIPTION_BUCKET,
  SUBSCRIPTION_TAG,
  type SubscriptionRow,
  subscriptionLagMs,
  subscriptionResyncs,
  subscriptionsIn,
} from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import type { OperationOptions, Outcome, PageRow } from "../../replication/index.js";
import { partitionOf } from "../../topology/index.js";
import type { HostedNode } from "../host/node-host.js";

const READ_MS = 1_000;
const PAGE_ROWS = 256;
/** Those of some hundred subscriptions. */
const ROWS_MAX = 10_000;
/** A deleted subscription leaves a row for two weeks, and no operator can remove that. So these rows are counted apart. */
const DELETIONS_MAX = 100_000;
const NOTHING = Buffer.alloc(0);

export class SubscriptionGauges {
  readonly #node: Pick<HostedNode, "layout" | "present">;
  readonly #lag: Gauge<"subscription">;
  readonly #consumers: Gauge<"subscription">;
  readonly #resyncs: Gauge<"subscription">;
  readonly #incomplete: Gauge;

  constructor(node: Pick<HostedNode, "layout" | "present">, registry: Registry) {
    const labelled = { labelNames: ["subscription"] as const, registers: [registry] };
    this.#node = node;
    this.#lag = new Gauge({
      ...labelled,
      name: "atoll_subscription_lag_seconds",
      help: "How long ago the oldest change was written that the consumers have not acknowledged.",
    });
    this.#consumers = new Gauge({
      ...labelled,
      name: "atoll_subscription_consumers",
      help: "Consumers of the subscription that are alive.",
    });
    this.#resyncs = new Gauge({
      ...labelled,
      name: "atoll_subscription_resyncs",
      help: "How often a part of the bucket began anew, because the log no longer reached back to its position.",
    });
    this.#incomplete = new Gauge({
      registers: [registry],
      name: "atoll_subscriptions_incomplete",
      help: "1 if subscriptions may be missing from these metrics, because their rows were too many or could not be read in time.",
    });
  }

  /** Reads the present values. */
  async update(): Promise<void> {
    const rows: SubscriptionRow[] = [];
    // Whatever is wrong with the rows, the other metrics are shown.
    const isComplete = await this.#readInto(rows).catch(() => false);
    this.#incomplete.set(isComplete ? 0 : 1);
    this.#lag.reset();
    this.#consumers.reset();
    this.#resyncs.reset();
    for (const state of subscriptionsIn(rows)) {
      const labels = { subscription: state.name };
      this.#lag.set(labels, subscriptionLagMs(state, Date.now()) / 1_000);
      this.#consumers.set(labels, state.consumers.size);
      this.#resyncs.set(labels, subscriptionResyncs(state));
    }
  }

  /**
   * Returns whether all rows were read. The target of a subscription sorts after its shares and consumers, so one that was
   * read only in part has no target and is left out.
   */
  async #readInto(rows: SubscriptionRow[]): Promise<boolean> {
    const { partitionCount, version } = this.#node.layout;
    // The node has not started yet.
    if (version === 0) return false;
    const prefix = Buffer.from(SUBSCRIPTION_TAG);
    const partition = partitionOf(SUBSCRIPTION_BUCKET, prefix, partitionCount);
    const keys = { prefix, start: NOTHING, end: undefined };
    const deadlineMs = performance.now() + READ_MS;
    let range: RowKeyRange | undefined = rowKeysOfBucket(DataType.register, SUBSCRIPTION_BUCKET, keys, false);
    let deletions = 0;
    while (range !== undefined && rows.length - deletions < ROWS_MAX && deletions < DELETIONS_MAX) {
      const page = await this.#page(partition, range, deadlineMs - performance.now());
      if (page.kind !== "page") return false;
      for (const row of page.rows.flatMap(rowOf)) {
        rows.push(row);
        if (isDeletionKey(row.key)) deletions += 1;
      }
      range = page.upTo === undefined ? undefined : afterRowKey(range, page.upTo);
    }
    return range === undefined;
  }

  #page(partition: number, range: RowKeyRange, leftMs: number): Promise<Outcome> {
    const options: OperationOptions = {
      consistency: { level: "LOCAL_ONE" },
      timeoutMs: Math.max(1, leftMs),
      requestId: undefined,
      isRetry: false,
      isSloppy: false,
      session: undefined,
    };
    return new Promise((done) => {
      this.#node.present.execute(
        { kind: "range", partition, range, limit: PAGE_ROWS, isKeysOnly: false },
        options,
        done,
      );
    });
  }
}

function rowOf({ reading, rowKey }: PageRow): SubscriptionRow[] {
  const value = reading.kind === "values" ? reading.values[0] : undefined;
  if (value === undefined) return [];
  const key = decodeRowKey(rowKey).key.toString();
  return [{ key, json: value.data.toString(), writtenMs: Number(value.hlc >> 16n) }];
}
