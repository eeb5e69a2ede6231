/**
 * The peer's side of an audit. It answers from its sketches and rows, and bounds every answer. Between requests it keeps only the
 * result of its last search for rows.
 */

import { Context, VersionVector } from "../../causality/index.js";
import {
  type AuditCellsRequest,
  type AuditListEntry,
  type AuditListRequest,
  type AuditPart,
  type AuditReplyMessage,
  type AuditRequest,
  type AuditRequestMessage,
  type AuditRowsRequest,
  type CodedCells,
  messageBytes,
  type RowKey,
  type RowSnapshot,
} from "../../codec/index.js";
import {
  addCells,
  emptyCells,
  mayHaveTouched,
  type PartitionReplica,
  SKETCH_CELLS,
} from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { CatchUp } from "../catch-up/catch-up.js";
import type { Environment } from "../environment.js";
import { type AuditRows, clockDigest, type FoundRow, NO_ROW, ROWS_BYTES_MAX, sentBytes } from "./rows.js";

/** Cells that the first answer brings: enough for one row, mostly for ten. */
export const FIRST_CELLS = 16;
const LIST_ROWS = 1_000;
/** Scans for rows by hash at a time, for all peers together. */
const LOOKUPS_MAX = 4;
/** The result of a search serves further requests for this long. */
const SEARCH_LASTS_MS = 5_000;

/** What an audit has to know of the catch-ups of its node. */
export type CatchUpState = Pick<CatchUp, "isBringing" | "isBusy" | "isMidway" | "isServing">;

/** A search of some partitions for rows by the hashes of their keys. */
interface Search {
  readonly partitions: string;
  readonly hashes: ReadonlySet<bigint>;
  readonly found: readonly { readonly partition: number; readonly rowKey: RowKey }[];
  /** On the monotonic clock. */
  readonly endedAtMs: number;
}

/** The peer that asks, and the link over which its request came. */
interface Asker {
  readonly member: number;
  readonly generation: number;
}

export class AuditService {
  readonly #environment: Environment;
  readonly #rows: AuditRows;
  readonly #catchUp: CatchUpState;
  #lookups = 0;
  /** The last one of each asker. */
  readonly #searches = new Map<number, Search>();

  constructor(environment: Environment, rows: AuditRows, catchUp: CatchUpState) {
    this.#environment = environment;
    this.#rows = rows;
    this.#catchUp = catchUp;
  }

  serve(from: number, request: AuditRequestMessage): void {
    const asker: Asker = { member: from, generation: this.#environment.links.generationOf(from) };
    switch (request.type) {
      case "audit-request":
        return this.#compare(asker, request);
      case "audit-cells-request":
        return this.#sendCells(asker, request);
      case "audit-rows-request":
        return this.#takeRows(asker, request);
      case "audit-list-request":
        return this.#list(asker, request);
    }
  }

  #compare(asker: Asker, { id, entries }: AuditRequest): void {
    const unequal: number[] = [];
    const busy: number[] = [];
    const together: PartitionReplica[] = [];
    for (const { partition, clock, check } of entries) {
      const replica = this.#replica(asker, partition);
      const isComparable = replica !== undefined && isAuditable(replica);
      if (!isComparable) busy.push(partition);
      else if (
        clock !== undefined &&
        !(isSettled(replica, this.#catchUp) && clockDigest(replica.durableClock) === clock)
      )
        busy.push(partition);
      else if (replica.sketch.check !== check) {
        unequal.push(partition);
        if (clock !== undefined) together.push(replica);
      }
    }
    const cells = cellsOf(together, 0, together.length === 0 ? 0 : FIRST_CELLS);
    this.#send(asker, { type: "audit-reply", id, unequal, busy, cells });
  }

  #sendCells(asker: Asker, { id, partitions, from: first, to }: AuditCellsRequest): void {
    const replicas = partitions.flatMap((partition) => this.#replica(asker, partition) ?? []);
    const end = Math.min(to, SKETCH_CELLS);
    const check = replicas.reduce((sum, { sketch }) => sum ^ sketch.check, 0n);
    const cells = cellsOf(replicas, Math.min(first, end), end);
    this.#send(asker, { type: "audit-cells-reply", id, check, cells });
  }

  #takeRows(asker: Asker, request: AuditRowsRequest): void {
    this.#environment.hlc.observe(request.hlc);
    // The asker gives up the writes that no replica shows, so a write that waits for our disk has to be in the answer.
    if (isForHealing(request) && request.parts.some((part) => this.#hasPendingRow(asker, part)))
      return this.#environment.commit.whenDurable(() => this.#exchange(asker, request, []));
    if (request.wanted.length === 0) return this.#exchange(asker, request, []);
    const known = this.#foundBefore(asker, request);
    if (known !== undefined || this.#lookups >= LOOKUPS_MAX)
      return this.#exchange(asker, request, known ?? []);
    const among = request.among.flatMap((partition) => this.#replica(asker, partition) ?? []);
    const hashes = new Set(request.wanted);
    this.#lookups++;
    this.#rows.find(among, hashes, (found) => {
      this.#lookups--;
      this.#searches.set(asker.member, {
        partitions: request.among.join(),
        hashes,
        found: found.map(({ replica: { partition }, rowKey }) => ({ partition, rowKey })),
        endedAtMs: this.#environment.clock.monotonicMs(),
      });
      this.#exchange(asker, request, found);
    });
  }

  /**
   * The wanted rows, if the asker's last search has looked for all of them. A search takes long in a large partition. Meanwhile, so many writes
   * may come that the asker's clock vouches for no row any more. It then asks again with a new clock, which must not age in the same way.
   */
  #foundBefore(asker: Asker, { among, wanted }: AuditRowsRequest): FoundRow[] | undefined {
    const search = this.#searches.get(asker.member);
    if (search?.partitions !== among.join() || !wanted.every((hash) => search.hashes.has(hash)))
      return undefined;
    if (this.#environment.clock.monotonicMs() - search.endedAtMs > SEARCH_LASTS_MS) return undefined;
    const hashes = new Set(wanted);
    return search.found.flatMap(({ partition, rowKey }) => {
      const replica = this.#replica(asker, partition);
      return replica !== undefined && hashes.has(replica.sketch.items.keyHash(rowKey))
        ? [{ replica, rowKey }]
        : [];
    });
  }

  #hasPendingRow(asker: Asker, part: AuditPart): boolean {
    const replica = this.#replica(asker, part.partition);
    if (replica === undefined || replica.rows.isDurable) return false;
    const { clock, durableClock, rows, sketch } = replica;
    return part.rows.some(({ rowKey }) => {
      const [pending, durable] = [rows.readPending(rowKey), rows.readDurable(rowKey)];
      if (sketch.items.versionOf(pending.live) !== sketch.items.versionOf(durable.live)) return true;
      // The removal of a value that never came here shows only in the context of the row.
      if (!new Context(durableClock).joined(durable.ahead).includesDotsOf(pending.ahead)) return true;
      return mayHaveTouched(replica, rowKey, durableClock, { known: clock });
    });
  }

  /** Shows our rows as they were, and makes them good by the asker's if the clocks are equal. */
  #exchange(asker: Asker, request: AuditRowsRequest, found: readonly FoundRow[]): void {
    const { hlc } = this.#environment;
    const { id, clocks, parts } = request;
    const named = [...parts.map(({ partition }) => partition), ...request.among];
    const isMoved = clocks !== undefined && clocks !== this.#rows.clocks(named);
    const askerClocks = new Map(parts.map(({ partition, clock }) => [partition, clock]));
    const isHealing = isForHealing(request);
    const answer = new RowsAnswer();
    const asked = parts.flatMap((part) => {
      const replica = this.#replica(asker, part.partition);
      return replica === undefined ? [] : part.rows.map((row) => ({ replica, rowKey: row.rowKey, row }));
    });
    // Whoever asks for that row alone wants to know whether a walk would be cheap. A thorough look is not.
    const isProbe = request.wanted.length === 0 && asked.every(({ rowKey }) => rowKey === NO_ROW);
    const isUnderWay = (row: FoundRow, clock: VersionVector): boolean =>
      isProbe
        ? this.#catchUp.isMidway(row.replica.partition) || mayHaveTouched(row.replica, row.rowKey, clock)
        : this.#rows.isUnderWay(row, clock);
    for (const each of isMoved ? [] : [...asked, ...found]) {
      const askerClock = askerClocks.get(each.replica.partition);
      // A write is under way to the asker.
      if (askerClock !== undefined && isUnderWay(each, askerClock)) continue;
      // The page may have the last whole copy of the asker's row. Without our row, the asker gives nothing up, and asks again.
      if (isHealing && this.#catchUp.isBringing(asker.member, each.replica.partition, each.rowKey)) continue;
      if (answer.isFull) continue;
      const row = this.#rows.snapshot(each);
      if (row === undefined && isHealing) answer.addDamaged(each);
      else answer.add(each.replica, row, clocks === undefined);
    }
    this.#send(asker, { type: "audit-rows-reply", id, hlc: hlc.last, isMoved, parts: answer.parts });
    if (isMoved || clocks === undefined) return;
    for (const { replica, row } of asked)
      this.#rows.repair(replica, { peer: asker.member, clock: replica.durableClock, row }, () => undefined);
  }

  #list(asker: Asker, { id, partition, after }: AuditListRequest): void {
    const replica = this.#replica(asker, partition);
    if (replica === undefined) return;
    const limit = replica.listing.limit(knob("audit-list-rows", LIST_ROWS), ROWS_BYTES_MAX);
    replica.rows.scan(after, limit, "durable", (error, rowKeys) => {
      if (error !== undefined) return;
      const versions = this.#rows.versions(replica, rowKeys);
      const entries = [...versions].flatMap(([rowKey, version = 0n]): AuditListEntry[] =>
        version === 0n ? [] : [{ rowKey, version }],
      );
      const isLast = versions.size === rowKeys.length && rowKeys.length < limit;
      const upTo = isLast ? undefined : rowKeys[versions.size - 1];
      this.#send(asker, { type: "audit-list-reply", id, entries, upTo });
    });
  }

  #replica({ member }: Asker, partition: number): PartitionReplica | undefined {
    const replica = this.#environment.replica(partition);
    return replica !== undefined && this.#environment.view.isReplica(partition, member) ? replica : undefined;
  }

  #send({ member, generation }: Asker, reply: AuditReplyMessage): void {
    this.#environment.counters.add("audit_bytes", messageBytes(reply));
    this.#environment.links.answer(member, generation, reply);
  }
}

/** A replica that heals a row sends no clock at all. */
function isForHealing({ clocks, parts, wanted }: AuditRowsRequest): boolean {
  return clocks === undefined && wanted.length === 0 && parts[0]?.clock === undefined;
}

/** Rows of an answer, by partition, until it is full. */
class RowsAnswer {
  readonly #parts = new Map<
    PartitionReplica,
    { partition: number; clock: AuditPart["clock"]; rows: RowSnapshot[] }
  >();
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= knob("audit-bytes", ROWS_BYTES_MAX);
  }

  get parts(): AuditPart[] {
    return [...this.#parts.values()];
  }

  add(replica: PartitionReplica, row: RowSnapshot | undefined, withClock: boolean): void {
    if (row === undefined) return;
    let part = this.#parts.get(replica);
    if (part === undefined) {
      const clock = withClock ? replica.durableClock.copy() : undefined;
      part = { partition: replica.partition, clock, rows: [] };
      this.#parts.set(replica, part);
    }
    part.rows.push(row);
    this.#bytes += sentBytes(row);
  }

  /**
   * Adds what a damaged row has gathered so far, for a replica that heals the same row. Otherwise two damaged replicas would wait for each
   * other for ever. The clock is empty, because the row may have lost anything that the real one covers.
   */
  addDamaged({ replica, rowKey }: FoundRow): void {
    const { ahead, live } = replica.rows.readDurable(rowKey);
    const rows = [{ rowKey, live, ahead }];
    this.#parts.set(replica, { partition: replica.partition, clock: new VersionVector(), rows });
  }
}

/** Whether the replica's sketch can be compared. A replica in doubt has to catch up first. */
export function isAuditable(replica: PartitionReplica): boolean {
  return replica.doubt === undefined && replica.sketch.isReady;
}

/**
 * Whether the durable clock stands for the rows in the sketch. After a cut between regions, the replicas of a region have equal clocks, and
 * each has other pages of its catch-up.
 */
export function isSettled(replica: PartitionReplica, catchUp: CatchUpState): boolean {
  const { clock, durableClock, partition, rows } = replica;
  return rows.isDurable && clock.equals(durableClock) && !catchUp.isMidway(partition);
}

/** The sum of some sketches' cells `[from, to)`. */
export function cellsOf(replicas: readonly PartitionReplica[], from: number, to: number): CodedCells {
  const sum = emptyCells(Math.max(0, to - from));
  for (const { sketch } of replicas) addCells(sum, sketch.cells(from, to));
  return sum;
}
