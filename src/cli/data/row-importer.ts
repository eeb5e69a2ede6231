/**
 * Writes rows in batches, several at a time. It starts with one batch, allows one more after each success, and halves
 * the number after a timeout, so that it adapts to what the cluster can take. `ImportPace` keeps the batches so small
 * and so few that a slow link carries them in time. Two rows with the same key are never in flight together, so the later line wins.
 *
 * Rows beyond what the user may write in a second are sent again after a wait, and the import stops if that does not help.
 * A row that fails for another reason is recorded and the import continues. When many rows fail in sequence without a success, the
 * cluster is unavailable or refuses the credentials, and the import stops.
 */
import { isOverLimit, LimitWaits } from "../../client/backup.js";
import { AtollError, type BatchResult, type Lifetime, type PutResult } from "../../client/index.js";
import { isUnavailable } from "../client-session.js";
import { inCommandTerms } from "./command-terms.js";
import { ImportPace } from "./import-pace.js";
import { type JsonRow, parseRow } from "./json-row.js";
import { LineProblems } from "./line-problems.js";
import type { TextLine } from "./text-lines.js";
import type { ValueBucket } from "./value-bucket.js";

const BATCH_ROWS_MAX = 128;
const BATCHES_IN_FLIGHT_MAX = 8;
const FAILURES_IN_A_ROW_MAX = 128;

export interface ImportOptions {
  readonly bucket: Pick<ValueBucket, "putMany">;
  /** Of each row. */
  readonly lifetime: Lifetime;
  /** How long the bucket waits for the answer to a batch. */
  readonly timeoutMs: number;
  /** Ends the import in order: what is in flight is waited for. */
  readonly signal: AbortSignal;
  /** Called after each request, with the rows written so far and the bytes of the file behind them. */
  readonly onProgress: (rows: number, bytes: number) => void;
  /** Is told of every line that fails, in no certain order. It must not throw. */
  readonly onFailure?: (failure: LineFailure) => void;
  readonly waits?: LimitWaits;
}

export interface LineFailure {
  /** From 1. */
  readonly line: number;
  readonly message: string;
  /** The cluster may have the row all the same. */
  readonly maybeApplied: boolean;
}

/** The cluster fails, somebody interrupts the import, or the lines end with an error. */
type StopCause = AtollError | "interrupted" | { readonly unreadable: unknown };

export interface ImportOutcome {
  readonly rows: number;
  /** Rows whose condition was not met. They are no failures. */
  readonly skipped: number;
  readonly problems: LineProblems;
  /** Why it ended before the file did, and the last line that it looked at. */
  readonly stopped: { readonly cause: StopCause; readonly line: number } | undefined;
}

interface Batch {
  readonly rows: (JsonRow & { readonly line: number; readonly characters: number })[];
  readonly keys: Set<string>;
  characters: number;
  endBytes: number;
}

export class RowImporter {
  readonly #options: ImportOptions;
  readonly #problems = new LineProblems();
  readonly #inFlight = new Set<Batch>();
  readonly #waits: LimitWaits;
  readonly #pace: ImportPace;
  #open = newBatch();
  /** Batches that may be in flight. */
  #window = 1;
  #rows = 0;
  #skipped = 0;
  /** Of the file, behind the batches that are done. */
  #bytes = 0;
  /** Of the cluster, with no success between. */
  #failuresInARow = 0;
  #gone: Exclude<StopCause, "interrupted"> | undefined;
  #wake: (() => void) | undefined;

  private constructor(options: ImportOptions) {
    this.#options = options;
    this.#waits = options.waits ?? new LimitWaits();
    this.#pace = new ImportPace(options.timeoutMs);
  }

  /** Resolves when every row is written or has failed. Never rejects. */
  static run(lines: AsyncIterable<TextLine>, options: ImportOptions): Promise<ImportOutcome> {
    return new RowImporter(options).#run(lines);
  }

  async #run(lines: AsyncIterable<TextLine>): Promise<ImportOutcome> {
    let last = 0;
    try {
      for await (const line of lines) {
        if (this.#stopCause !== undefined) break;
        last = line.number;
        const row = this.#parse(line);
        if (row !== undefined) await this.#add(row, line);
      }
    } catch (error) {
      // An interrupted source ends in its own way.
      if (!this.#options.signal.aborted) this.#gone ??= { unreadable: error };
    } finally {
      await this.#flush();
      await this.#until(() => this.#inFlight.size === 0);
    }
    const cause = this.#stopCause;
    return {
      rows: this.#rows,
      skipped: this.#skipped,
      problems: this.#problems,
      stopped: cause === undefined ? undefined : { cause, line: last },
    };
  }

  get #stopCause(): StopCause | undefined {
    return this.#gone ?? (this.#options.signal.aborted ? "interrupted" : undefined);
  }

  /** Undefined for an empty line, and for one that cannot be used. */
  #parse({ number, content }: TextLine): JsonRow | undefined {
    if ("fault" in content) {
      this.#report(number, content.fault);
      return undefined;
    }
    if (content.text.trim() === "") return undefined;
    try {
      return parseRow(content.text);
    } catch (error) {
      this.#report(number, error instanceof Error ? error.message : String(error));
      return undefined;
    }
  }

  async #add(row: JsonRow, line: TextLine): Promise<void> {
    const characters = "text" in line.content ? line.content.text.length : 0;
    if (this.#open.keys.has(row.key) || this.#open.characters + characters > this.#pace.batchCharactersMax) {
      await this.#flush();
    }
    await this.#until(() => !this.#isInFlight(row.key));
    const open = this.#open;
    open.rows.push({ ...row, line: line.number, characters });
    open.keys.add(row.key);
    open.characters += characters;
    open.endBytes = line.endBytes;
    if (open.rows.length === BATCH_ROWS_MAX) await this.#flush();
    // Rows that come slowly do not wait for company.
    else if (this.#inFlight.size === 0) this.#send();
  }

  async #flush(): Promise<void> {
    await this.#until(
      () => this.#inFlight.size < this.#window && this.#pace.hasRoomFor(this.#open.characters),
    );
    this.#send();
  }

  #isInFlight(key: string): boolean {
    for (const batch of this.#inFlight) if (batch.keys.has(key)) return true;
    return false;
  }

  #send(): void {
    const batch = this.#open;
    if (batch.rows.length === 0) return;
    this.#open = newBatch();
    this.#inFlight.add(batch);
    const ended = this.#pace.begin(batch.characters);
    this.#write(batch.rows).then((delivered) => {
      ended(delivered);
      this.#inFlight.delete(batch);
      this.#bytes = batch.endBytes;
      this.#options.onProgress(this.#rows, this.#bytes);
      if (this.#inFlight.size === 0) this.#send();
      this.#wake?.();
    });
  }

  /** Until each row is written or has failed. Resolves with the characters of the rows that have not failed, and never rejects. */
  async #write(rows: Batch["rows"]): Promise<number> {
    let delivered = 0;
    for (let pending = rows; pending.length > 0;) {
      const heldUp: Batch["rows"] = [];
      let refusal: AtollError | undefined;
      let isTooMuch = false;
      const results = await this.#put(pending);
      for (const [at, row] of pending.entries()) {
        const result = results[at];
        if (result?.ok !== false) {
          this.#written();
          delivered += row.characters;
        } else if (result.error.reason === "CONDITION_FAILED") {
          this.#skip();
          delivered += row.characters;
        } else if (isOverLimit(result.error)) {
          refusal = result.error;
          heldUp.push(row);
        } else {
          isTooMuch ||= isUnavailable(result.error);
          this.#failed(row.line, result.error);
        }
      }
      this.#resize(isTooMuch || refusal !== undefined);
      if (refusal === undefined) break;
      this.#options.onProgress(this.#rows, this.#bytes);
      if (!(await this.#waits.mayRetry(refusal, this.#options.signal))) {
        for (const { line } of heldUp) this.#failed(line, refusal);
        if (!this.#options.signal.aborted) this.#gone ??= refusal;
        break;
      }
      pending = heldUp;
    }
    return delivered;
  }

  /** Never rejects: that a batch could not even be tried is the failure of each of its rows. */
  #put(rows: Batch["rows"]): Promise<BatchResult<PutResult>[]> {
    const { bucket, lifetime } = this.#options;
    return bucket
      .putMany(rows, lifetime)
      .catch((thrown) => rows.map(({ key }) => ({ key, ok: false, error: AtollError.from(thrown) })));
  }

  #resize(isTooMuch: boolean): void {
    this.#window = isTooMuch
      ? Math.max(1, Math.floor(this.#window / 2))
      : Math.min(BATCHES_IN_FLIGHT_MAX, this.#window + 1);
  }

  #written(): void {
    this.#waits.succeeded();
    this.#rows += 1;
    this.#failuresInARow = 0;
  }

  #skip(): void {
    this.#waits.succeeded();
    this.#skipped += 1;
    this.#failuresInARow = 0;
  }

  #report(line: number, message: string, maybeApplied = false): void {
    this.#problems.add(line, message);
    this.#options.onFailure?.({ line, message, maybeApplied });
  }

  #failed(line: number, error: AtollError): void {
    this.#report(line, inCommandTerms(error), error.maybeApplied);
    if (!isUnavailable(error) && error.code !== "UNAUTHENTICATED") return;
    this.#failuresInARow += 1;
    if (this.#failuresInARow >= FAILURES_IN_A_ROW_MAX) this.#gone ??= error;
  }

  /** Only one thing waits at a time: reading the next line. */
  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

function newBatch(): Batch {
  return { rows: [], keys: new Set(), characters: 0, endBytes: 0 };
}
