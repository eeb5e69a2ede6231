/**
 * Joins the rows of a page with ours, in as many batches as that takes. A batch keeps what each row was until it is durable. What a
 * page replaces or removes here may be a thousand times as large as the page.
 */
import { Context, type VersionVector } from "../../causality/index.js";
import type { CatchUpLogPage, CatchUpRowPage, RowKey } from "../../codec/index.js";
import { type PartitionReplica, WRITE_BYTES_MAX } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";

/** A batch takes no more rows once it replaces so much. Pages that bring about as much as they replace stay whole. */
const REPLACED_BYTES = 1024 * 1024;

export class PageRows {
  readonly #replica: PartitionReplica;
  readonly #page: CatchUpLogPage | CatchUpRowPage;
  readonly #adopted: VersionVector | undefined;
  /** Rows whose write goes on with the next row. Clients should not see such a write in part. */
  readonly #parts: ReadonlySet<RowKey>;
  #joined = 0;

  /** @param adopted what the replica's clock takes over in the batch of the last row */
  constructor(
    replica: PartitionReplica,
    page: CatchUpLogPage | CatchUpRowPage,
    adopted: VersionVector | undefined,
  ) {
    this.#replica = replica;
    this.#page = page;
    this.#adopted = adopted;
    const entries = page.kind === "log" ? page.entries : [];
    this.#parts = new Set(entries.flatMap(({ entry }) => (entry.following > 0 ? [entry.rowKey] : [])));
  }

  /** Joins what the present batch may take. Returns whether these were the last rows. */
  joinNext(): boolean {
    const { clock, rows } = this.#page;
    const end = this.#endOfBatch();
    const isLast = end === rows.length;
    const soon =
      isLast && this.#adopted !== undefined ? joined(this.#replica.clock, this.#adopted) : undefined;
    if (soon?.includes(clock) !== true) this.#replica.noteFetched(clock);
    // The rows of a page share its clock as their context, each with its own `ahead`.
    const context = new Context(clock);
    for (const { rowKey, live, ahead } of rows.slice(this.#joined, end))
      this.#replica.join(rowKey, { live, context: ahead.isEmpty ? context : context.joined(ahead) }, soon);
    this.#joined = end;
    return isLast;
  }

  #endOfBatch(): number {
    const { rows } = this.#page;
    const most = knob("catch-up-replaced-bytes", REPLACED_BYTES);
    let end = this.#joined;
    let bytes = 0;
    for (const { rowKey } of rows.slice(this.#joined)) {
      bytes += this.#replica.rows.pendingBytes(rowKey);
      end++;
      if (bytes >= (this.#parts.has(rowKey) ? WRITE_BYTES_MAX : most)) break;
    }
    return end;
  }
}

function joined(ours: VersionVector, theirs: VersionVector): VersionVector {
  const both = ours.copy();
  both.join(theirs);
  return both;
}
