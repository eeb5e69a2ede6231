/**
 * Joins the rows of a page with ours, and removes those that a page of a full sync leaves out, in as many batches as that takes.
 * A batch keeps what each row was until it is durable. What a page
 * replaces or removes here may be a thousand times as large as the page.
 */
import { Context, type VersionVector } from "../../causality/index.js";
import type { CatchUpLogPage, CatchUpRowPage, RowKey } from "../../codec/index.js";
import { type PartitionReplica, WRITE_BYTES_MAX } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";

/** A batch takes no more rows once it replaces so much. Pages that bring about as much as they replace stay whole. */
const REPLACED_BYTES = 1024 * 1024;
/**
 * A turn looks at as many of the receiver's own rows as the page has brought, and `OWN_ROWS_PAGE` more. It stops once it has removed
 * `OWN_ROWS_BYTES`, because the batch keeps the removed rows in memory until it is durable. The next turn waits for that.
 */
const OWN_ROWS_PAGE = 256;
const OWN_ROWS_BYTES = 256 * 1024;

/** The rows that a page brings. */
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

/** The rows of ours inside the stretch of a page that the page does not list. They are absent at the source, as of its clock (rule 7). */
export class AbsentRows {
  readonly #replica: PartitionReplica;
  readonly #page: CatchUpRowPage;
  readonly #sent: ReadonlySet<RowKey>;
  readonly #limit: number;
  #after: RowKey | undefined;

  /** @param after the row after which the stretch begins */
  constructor(replica: PartitionReplica, page: CatchUpRowPage, after: RowKey | undefined) {
    this.#replica = replica;
    this.#page = page;
    this.#sent = new Set(page.rows.map((row) => row.rowKey));
    this.#limit = page.rows.length + knob("catch-up-own-rows", OWN_ROWS_PAGE);
    this.#after = after;
  }

  /** Lists our next rows, for `join`. */
  listNext(done: (error: Error | undefined, rowKeys: RowKey[]) => void): void {
    this.#replica.rows.scan(this.#after, this.#limit, "pending", done);
  }

  /** Joins what the present batch may take of the listed rows. Returns whether these were the last of the stretch. */
  join(rowKeys: readonly RowKey[]): boolean {
    const { clock, upTo } = this.#page;
    const inStretch = rowKeys.filter((rowKey) => upTo === undefined || rowKey <= upTo);
    let bytes = 0;
    for (const rowKey of inStretch) {
      if (bytes >= knob("page-bytes", OWN_ROWS_BYTES)) return false;
      this.#after = rowKey;
      if (this.#sent.has(rowKey)) continue;
      bytes += this.#replica.rows.pendingBytes(rowKey);
      this.#replica.join(rowKey, { live: [], context: new Context(clock) });
    }
    return inStretch.length < this.#limit;
  }
}

function joined(ours: VersionVector, theirs: VersionVector): VersionVector {
  const both = ours.copy();
  both.join(theirs);
  return both;
}
