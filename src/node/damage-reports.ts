/** Handles records that fail their checksums: it counts and logs them, and starts the repair of their rows or of the whole replica. */
import type { RowKey } from "../codec/index.js";
import type { DamageEvent } from "../replica/index.js";
import { type Environment, RowLog } from "../replication/index.js";

export class DamageReports {
  readonly #counters: Environment["counters"];
  readonly #log: RowLog;
  readonly #heal: (partition: number, rowKey: RowKey, isNew: boolean) => void;
  readonly #distrust: (partition: number) => void;

  /** @param distrust puts a replica in doubt, in the batch that stores the damage */
  constructor(
    tools: Pick<Environment, "counters" | "log" | "timers">,
    heal: (partition: number, rowKey: RowKey, isNew: boolean) => void,
    distrust: (partition: number) => void,
  ) {
    this.#counters = tools.counters;
    this.#log = new RowLog(
      tools,
      "error",
      "a row fails its checksum; it is not served until it is repaired from other replicas",
    );
    this.#heal = heal;
    this.#distrust = distrust;
  }

  report(partition: number, rowKey: RowKey, news: DamageEvent): void {
    if (news === "whole") return this.#counters.add("rows_healed");
    // One replica is enough to heal the row up to the clock, and that replica may lack a later write which a quorum read has shown.
    if (news === "found-ahead") this.#distrust(partition);
    const isNew = news !== "met";
    if (isNew) {
      this.#counters.add("rows_damaged");
      this.#log.add(partition, rowKey);
    }
    this.#heal(partition, rowKey, isNew);
  }
}
