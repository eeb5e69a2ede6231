/** Clients that write atomic batches, and record what they were told. */

import type { BatchWrite, History } from "../ledgers/history.js";
import { batchNameOf, batchOf, peekOf, registersShown } from "../plan/batches.js";
import type { PlannedBatch, PlannedPeek } from "../plan/plan.js";
import type { ClientCalls } from "./client-calls.js";

interface Clients {
  readonly partitionOf: (name: string) => number;
  /**
   * The version of the layout by which all nodes go. Undefined while they do not, or while partitions move: then a read of one
   * replica may be answered by two, a former one and a next one.
   */
  readonly restingLayout: () => number | undefined;
  readonly newRequestId: () => string;
}

export class BatchClients {
  readonly #calls: ClientCalls;
  readonly #history: History;
  readonly #clients: Clients;

  constructor(calls: ClientCalls, history: History, clients: Clients) {
    this.#calls = calls;
    this.#history = history;
    this.#clients = clients;
  }

  run(planned: PlannedBatch | PlannedPeek): void {
    if (planned.kind === "peek") this.#peek(planned);
    else this.#write(planned);
  }

  #peek(planned: PlannedPeek): void {
    const { client, key: batch } = planned;
    const name = `c${client} peek ${batchNameOf(batch)}`;
    const partition = this.#clients.partitionOf(batchNameOf(batch));
    const operation = peekOf(batch, partition);
    const layout = this.#clients.restingLayout();
    this.#calls.read({ planned, operation, name, session: undefined }, planned.node, (outcome) => {
      const registers = registersShown(outcome);
      if (layout === undefined || this.#clients.restingLayout() !== layout) return;
      if (registers !== undefined)
        this.#history.peeks.push({ batch, partition, registers, atMs: this.#calls.nowMs });
    });
  }

  #write(planned: PlannedBatch): void {
    const { client, key: batch, level, paddingBytes } = planned;
    const write: BatchWrite = {
      batch,
      requestId: this.#clients.newRequestId(),
      session: undefined,
      startedAtMs: this.#calls.nowMs,
      endedAtMs: Number.POSITIVE_INFINITY,
      fate: "unknown",
      acksReceived: 0,
      fallbackAcks: 0,
    };
    this.#history.batches.push(write);
    const name = `c${client} batch ${batchNameOf(batch)} ${level}`;
    const operation = batchOf(batch, paddingBytes);
    const call = { planned, operation, name, session: undefined, requestId: write.requestId };
    this.#calls.write({ ...call, told: write });
  }
}
