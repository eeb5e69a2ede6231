/**
 * Compares a partition with the peer's in key order, page by page, when too many rows differ for the sketch to decode.
 */
import type { VersionVector } from "../../causality/index.js";
import type { AuditListEntry, RowKey } from "../../codec/index.js";
import { areMostlyFresh, type PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { AuditClient } from "./client.js";
import { type AuditRows, type FoundRow, ROWS_BYTES_MAX } from "./rows.js";

const OWN_ROWS = 1_000;
/** A walk takes so many pages of fresh rows, and one more for each page of older ones. */
const FRESH_PAGES_MAX = 100;

interface WalkHooks {
  /** These rows differ, or one side lacks them; the walk goes on when it is called back. */
  differing(found: readonly FoundRow[], done: () => void): void;
  done(isComplete: boolean): void;
  /** The walk stops, because it has long met only rows that were written after it began (`areMostlyFresh`). */
  outrun(): void;
}

export class AuditWalk {
  readonly #replica: PartitionReplica;
  readonly #rows: AuditRows;
  readonly #ask: AuditClient;
  readonly #hooks: WalkHooks;
  readonly #firstClock: VersionVector;
  /** Of the pages so far, those with fresh rows less the others. */
  #freshPages = 0;
  #isPageFresh = false;

  constructor(replica: PartitionReplica, rows: AuditRows, ask: AuditClient, hooks: WalkHooks) {
    this.#replica = replica;
    this.#rows = rows;
    this.#ask = ask;
    this.#hooks = hooks;
    this.#firstClock = replica.clock.copy();
  }

  begin(): void {
    this.#page(undefined);
  }

  #page(after: RowKey | undefined): void {
    if (after !== undefined) this.#freshPages += this.#isPageFresh ? 1 : -1;
    if (this.#freshPages > FRESH_PAGES_MAX) return this.#hooks.outrun();
    const { partition } = this.#replica;
    this.#ask.request(
      "audit-list-reply",
      (id) => ({ type: "audit-list-request", id, partition, after }),
      (reply) => {
        const upTo = reply?.upTo;
        if (reply === undefined || (upTo !== undefined && after !== undefined && upTo <= after))
          return this.#hooks.done(false);
        const theirs = new Map(reply.entries.map((entry: AuditListEntry) => [entry.rowKey, entry.version]));
        this.#compare(theirs, after, upTo, [], (found) =>
          this.#hooks.differing(found, () =>
            upTo === undefined ? this.#hooks.done(true) : this.#page(upTo),
          ),
        );
      },
    );
  }

  /** Takes what is equal out of `theirs`; what is left of it in the end is not here. */
  #compare(
    theirs: Map<RowKey, bigint>,
    after: RowKey | undefined,
    upTo: RowKey | undefined,
    found: FoundRow[],
    done: (found: readonly FoundRow[]) => void,
  ): void {
    const replica = this.#replica;
    const limit = replica.listing.limit(knob("audit-own-rows", OWN_ROWS), ROWS_BYTES_MAX);
    replica.rows.scan(after, limit, "durable", (error, rowKeys) => {
      if (error !== undefined) return this.#hooks.done(false);
      const inStretch = rowKeys.filter((rowKey) => upTo === undefined || rowKey <= upTo);
      const versions = this.#rows.versions(replica, inStretch);
      for (const [rowKey, version] of versions) {
        if (version !== undefined && version !== (theirs.get(rowKey) ?? 0n)) found.push({ replica, rowKey });
        theirs.delete(rowKey);
      }
      const passed = [...versions.keys()].map((rowKey) => replica.rows.readPending(rowKey).live);
      if (passed.length > 0) this.#isPageFresh = areMostlyFresh(passed, this.#firstClock);
      const last = inStretch[versions.size - 1];
      const isLast = versions.size === inStretch.length && inStretch.length < limit;
      if (!isLast && last !== undefined) return this.#compare(theirs, last, upTo, found, done);
      done([...found, ...[...theirs.keys()].map((rowKey) => ({ replica, rowKey }))]);
    });
  }
}
