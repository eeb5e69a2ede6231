/**
 * Compiles a client's write to changes of rows, based on their present state. Nothing is written unless all of them
 * compile.
 */
import {
  type Actor,
  actorIncarnation,
  actorMember,
  Context,
  type Covers,
  type Dot,
  type HybridClock,
  hasDot,
  hlcWallMs,
  INCARNATION_MAX,
} from "../../causality/index.js";
import {
  CodecError,
  clusterFingerprint,
  decodeToken,
  encodeRowKey,
  type RowKey,
  SIBLING_BYTES_MAX,
} from "../../codec/index.js";
import {
  compileDelete,
  compileEdit,
  compilePut,
  DataType,
  type Intent,
  isShown,
  type ReadToken,
  type Row,
  readingOf,
  unexpired,
} from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Clock } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { badRequest, failure } from "../operations/failures.js";
import type { Change, Failure, KeyAddress, KeyWrite, Ttl, WriteOperation } from "../operations/operation.js";
import type { RowRepair } from "../repair/row-repair.js";
import { BATCH_ROWS_MAX, ofItem } from "./atomic-batch.js";
import { changesOf, editsOf } from "./update-edits.js";

export interface RowIntent {
  readonly rowKey: RowKey;
  readonly row: Row;
  readonly intent: Intent;
}

/**
 * No node's clock runs this far ahead. A context with such a stamp was forged, and accepting it would push all later
 * stamps ahead.
 */
const TOKEN_AHEAD_MAX_MS = 60 * 60 * 1000;
const NOTHING: Covers = { covers: () => false };

const OTHER_SIDE = failure(
  "NOT_READY",
  "the context was read at a node for which this one, or one of its peers, is no member any more; nothing was written: use another node, or read the key again if the context is of another cluster",
);

const NEVER_WRITTEN = badRequest(
  "context",
  "names a write that was never made, so it is damaged or of another cluster; read again",
);

interface CompilerEnvironment {
  readonly actor: Actor;
  readonly clock: Clock;
  readonly hlc: HybridClock;
  readonly liveness: Pick<Environment["liveness"], "expiryNowMs">;
  readonly buckets: Pick<Environment["buckets"], "of">;
  readonly view: Pick<Environment["view"], "layout" | "memberByNumber">;
}

export class WriteCompiler {
  readonly #environment: CompilerEnvironment;
  readonly #rowRepair: RowRepair;
  readonly #clusterMark: number;

  constructor(environment: CompilerEnvironment, rowRepair: RowRepair) {
    this.#environment = environment;
    this.#rowRepair = rowRepair;
    this.#clusterMark = clusterFingerprint(environment.view.layout.clusterId);
  }

  /**
   * Returns an empty list if there is nothing to do.
   *
   * @param cleared the rows that a scan found in `clearedRanges`
   * @param seen what the replicas of the level know of each row that they were asked for
   */
  compile(
    operation: WriteOperation,
    replica: PartitionReplica,
    cleared: readonly RowKey[],
    seen?: ReadonlyMap<RowKey, Covers>,
  ): readonly RowIntent[] | Failure {
    if (operation.kind !== "batch") return this.#compileOne(operation, replica, cleared, seen);
    const all: RowIntent[] = [];
    for (const [index, write] of operation.writes.entries()) {
      const intents = this.#compileOne(write, replica, cleared, seen);
      if ("kind" in intents) return ofItem(intents, index);
      all.push(...intents);
    }
    if (all.length <= BATCH_ROWS_MAX + cleared.length) return all;
    return badRequest(
      "items",
      `change ${all.length} rows, more than ${BATCH_ROWS_MAX}; nothing was written: send them in parts`,
    );
  }

  #compileOne(
    operation: KeyWrite,
    replica: PartitionReplica,
    cleared: readonly RowKey[],
    seen: ReadonlyMap<RowKey, Covers> | undefined,
  ): readonly RowIntent[] | Failure {
    if (operation.kind === "update")
      return this.#compileChanges(operation.address, operation.changes, replica, cleared);
    const changes = changesOf(operation);
    if (changes !== undefined) return this.#compileChanges(operation.address, changes, replica, cleared);
    const { type, bucket, key } = operation.address;
    const rowKey = encodeRowKey(type, bucket, key);
    const row = this.#read(replica, rowKey);
    if ("kind" in row) return row;
    const intent = this.#compileValue(operation, rowKey, row, replica.clock, seen?.get(rowKey) ?? NOTHING);
    if (intent === undefined) return [];
    return "kind" in intent ? intent : [{ rowKey, row, intent }];
  }

  /**
   * Compiles the removal of what these rows hold. Fails if one of them is damaged, because what it holds would come back with its
   * repair.
   */
  compileRemovals(replica: PartitionReplica, rowKeys: readonly RowKey[]): readonly RowIntent[] | Failure {
    const { actor, liveness } = this.#environment;
    const removals: RowIntent[] = [];
    for (const rowKey of rowKeys) {
      const row = this.#read(replica, rowKey);
      if ("kind" in row) return row;
      const intent = compileEdit(row, { kind: "remove" }, actor, liveness.expiryNowMs());
      if (intent !== undefined && intent !== "overflow") removals.push({ rowKey, row, intent });
    }
    return removals;
  }

  #compileChanges(
    address: KeyAddress,
    changes: readonly Change[],
    replica: PartitionReplica,
    cleared: readonly RowKey[],
  ): readonly RowIntent[] | Failure {
    const { actor, liveness } = this.#environment;
    const nowMs = liveness.expiryNowMs();
    const edits = editsOf(address, changes, cleared, (ttlMs) => this.#expiresAtMs(address, ttlMs, nowMs));
    if ("kind" in edits) return edits;
    const intents: RowIntent[] = [];
    for (const [rowKey, edit] of edits) {
      const row = this.#read(replica, rowKey);
      if ("kind" in row) return row;
      const intent = compileEdit(row, edit, actor, nowMs);
      if (intent === "overflow")
        return badRequest(
          "operations",
          "the total that this node has added to a counter, or subtracted from it, would exceed 2^53 - 1; nothing was written",
        );
      if (intent !== undefined) intents.push({ rowKey, row, intent });
    }
    return intents;
  }

  #read(replica: PartitionReplica, rowKey: RowKey): Row | Failure {
    const row = replica.rows.readPending(rowKey);
    if (row.damagedAt === undefined) return row;
    this.#rowRepair.repair(replica, rowKey, true);
    return failure(
      "ROW_DAMAGED",
      "this node's record of the row is damaged and is being repaired from other replicas; nothing was written: try again, or use another node",
    );
  }

  #compileValue(
    operation: Exclude<KeyWrite, { kind: "update" }>,
    rowKey: RowKey,
    row: Row,
    clock: Covers,
    seen: Covers,
  ): Intent | Failure | undefined {
    const { type } = operation.address;
    if (type !== DataType.register && type !== DataType.multi)
      return badRequest("address.type", "does not hold whole values; change it with Update");
    const token = readToken(rowKey, operation.context, this.#clusterMark);
    if (token === "malformed")
      return badRequest(
        "context",
        "is damaged, or was not returned by a read of this key; leave it empty or read again",
      );
    if (token !== undefined && this.#isOfOtherSide(token)) return OTHER_SIDE;
    if (token?.live.some((dot) => this.#isStillToCome(dot, clock)) === true) return NEVER_WRITTEN;
    const { hlc } = this.#environment;
    if (token !== undefined && token.hlc > hlc.last) {
      if (hlcWallMs(token.hlc) > this.#environment.clock.wallMs() + TOKEN_AHEAD_MAX_MS)
        return badRequest("context", "has a time stamp in the future; read again");
      hlc.observe(token.hlc);
    }
    if (operation.kind === "delete") return compileDelete(type, row, token);
    const nowMs = this.#environment.liveness.expiryNowMs();
    if (operation.condition !== undefined) {
      const unmet = unmetCondition(operation, row, [clock, row.ahead, seen], token, nowMs);
      if (unmet !== undefined) return unmet;
    }
    const expiresAtMs = this.#expiresAtMs(operation.address, operation.ttlMs, nowMs);
    const { data, encoding } = operation.value;
    const intent = compilePut(type, row, token, { data, encoding, expiresAtMs }, nowMs);
    return this.#tooManySiblings(operation.address, row, intent) ?? intent;
  }

  /**
   * Whether the context has closed this incarnation, or counts a member of our layout as removed (rule 8). Such a context covers all
   * writes of that member, also those that the client has never read. The write would replace them, and the quarantine would lack them.
   */
  #isOfOtherSide({ context: { vector } }: ReadToken): boolean {
    const { actor, view } = this.#environment;
    const isRemoved = (last: Actor): boolean =>
      actorIncarnation(last) === INCARNATION_MAX && view.memberByNumber(actorMember(last)) !== undefined;
    return vector.isClosed(actor) || vector.lastClosed.some(isRemoved);
  }

  /** Whether the dot is one that this member has yet to make. The row would count it as replaced, and lose the write that gets it. */
  #isStillToCome({ actor, counter }: Dot, clock: Covers): boolean {
    const own = this.#environment.actor;
    if (actor === own) return !clock.covers(actor, counter);
    return actorMember(actor) === actorMember(own) && actorIncarnation(actor) > actorIncarnation(own);
  }

  /** When the value expires. The coordinator's clock decides this once, so it is the same for all readers. */
  #expiresAtMs({ bucket }: KeyAddress, asked: Ttl, nowMs: number): number {
    const ttlMs = asked ?? this.#environment.buckets.of(bucket).ttlMs ?? "never";
    return ttlMs === "never" ? 0 : Math.min(Number.MAX_SAFE_INTEGER, nowMs + ttlMs);
  }

  /** The last write of a register wins, also over what its client has not seen. */
  #tooManySiblings({ bucket, type }: KeyAddress, row: Row, intent: Intent): Failure | undefined {
    if (type === DataType.register) return undefined;
    if (row.live.length === 0) return undefined;
    const kept = row.live.filter((dot) => !hasDot(intent.replaced, dot));
    const bytes = kept.reduce((sum, dot) => sum + dot.payload.data.length, intent.payload?.data.length ?? 0);
    const { maxSiblings } = this.#environment.buckets.of(bucket);
    if (kept.length === 0 || (kept.length < maxSiblings && bytes <= SIBLING_BYTES_MAX)) return undefined;
    return failure(
      "TOO_MANY_SIBLINGS",
      `the key has ${kept.length} siblings that this put does not replace, and ${bytes} bytes with the new value; the limits are ${maxSiblings} siblings and ${SIBLING_BYTES_MAX} bytes. Nothing was written: read the key, and put with the context of that read`,
    );
  }
}

/**
 * Checks the condition of a put. An expired value counts as absent, and an expiry since the read does not count as a
 * change, as long as the row still has the value or what took its place.
 *
 * @param known what this replica and others of the level know of the row
 */
function unmetCondition(
  { address, condition }: Extract<KeyWrite, { kind: "put" }>,
  row: Row,
  known: readonly Covers[],
  token: GivenToken | undefined,
  nowMs: number,
): Failure | undefined {
  if (condition === "absent")
    return isShown(readingOf(address.type, row.live, nowMs)) ? unmet("the key exists") : undefined;
  if (token === undefined)
    return badRequest(
      "context",
      "is missing; a put that requires an unchanged key needs the context of a read",
    );
  if (token.isForeign === true) return unmet("the context is of another cluster, as from before a restore");
  const here = row.live.map((dot): Dot => dot.payload.inPlaceOf ?? dot);
  // An expired sibling is no change. A context may lack one, because the node that made the context was behind.
  const present = address.type === DataType.multi ? unexpired(row.live, nowMs) : here;
  const isNewer = (dot: Dot): boolean => !token.context.covers(dot.actor, dot.counter);
  // A delete leaves nothing in the row, or a tombstone that vanishes once every replica has seen it.
  const isGone = (dot: Dot): boolean =>
    !hasDot(here, dot) && known.some((context) => context.covers(dot.actor, dot.counter));
  const hasChanged = present.some(isNewer) || token.live.some(isGone);
  return hasChanged ? unmet("the key has changed since it was read") : undefined;
}

function unmet(why: string): Failure {
  return failure("CONDITION_FAILED", `${why}; nothing was written: read the key and decide again`);
}

/** A foreign token does not tell whether its key has changed since. */
type GivenToken = ReadToken & { readonly isForeign?: true };

function readToken(
  rowKey: RowKey,
  context: Buffer,
  clusterMark: number,
): GivenToken | undefined | "malformed" {
  if (context.length === 0) return undefined;
  try {
    const token = decodeToken(rowKey, context);
    if (token.mark === undefined || token.mark === clusterMark) return token;
    // Clients keep contexts across a restore. The dots of the former cluster name other writes here, so its context has seen nothing.
    return { live: [], context: new Context(), hlc: token.hlc, isForeign: true };
  } catch (error) {
    if (error instanceof CodecError) return "malformed";
    throw error;
  }
}
