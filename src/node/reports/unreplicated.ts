/**
 * Finds the writes on this node that no other member is known to hold, for a node that was removed from the cluster. Members that
 * were removed with it may be lost for good. So their copies do not count, and this node also tells the writes that they have made.
 *
 * The log says which dots there are, and the rows what they put, in their present state. Where the log does not reach down to
 * the first of these dots, or has lost some, all rows are read: whatever lives in them, and is not known to live
 * elsewhere, counts. So a write may be told twice, or though others have it; none that was acknowledged is left out,
 * unless another write that the others have took its place. The exception is a removal that leaves no tombstone: only the log tells of it.
 *
 * The cluster has nothing of a second history (rule 26), and nothing of a partition whose replicas were all removed. In both cases the
 * node tells all that lives in its rows, also what is old or has moved here from members that stay. An operator can ask for that, too:
 * the node does not know of a replica that has lost its disk since they last met.
 *
 * The copies of sloppy writes that the node keeps as a fallback count, too: their coordinator may have been the only replica that had them.
 */
import {
  type Actor,
  actorIncarnation,
  actorMember,
  type Dot,
  formatDot,
  VersionVector,
} from "../../causality/index.js";
import { type Delta, decodeRowKey, isReceipt, type LogEntry, type RowKey } from "../../codec/index.js";
import type { LiveDot, Payload } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob, StoreError } from "../../runtime/index.js";
import type { StartedNode } from "../node.js";
import type { UnreplicatedWrite } from "../node-api.js";

const SCAN_ROWS = 500;
/** A page of writes is handed over once it is as large. */
const PAGE_BYTES = 1024 * 1024;
const PAGE_WRITES = 500;
/** Copies are in memory already, so their pages only bound what is written at once. */
const PAGE_COPIES = 16;

const NOT_IN_THE_LOG =
  "some unreplicated writes are not in the log any more; the quarantine has their values and the deletes of registers, but no other removals";

type TakePage = (writes: readonly UnreplicatedWrite[], next: () => void) => void;
type Done = (error: Error | undefined) => void;

/** @param isAll whether to tell every row, whatever the others are known to hold */
export function collectUnreplicated(node: StartedNode, take: TakePage, done: Done, isAll = false): void {
  let copies: ReadonlyMap<number, UnreplicatedWrite[]>;
  try {
    copies = unsharedCopies(node, isAll);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return done(error);
  }
  const queue = [...new Set([...node.replicas.keys(), ...copies.keys()])].sort((a, b) => a - b);
  let missing = 0;
  const next: Done = (error) => {
    const partition = error === undefined ? queue[0] : undefined;
    if (partition === undefined) {
      if (missing > 0) node.log.warn({ writes: missing }, NOT_IN_THE_LOG);
      return done(error);
    }
    const page = copies.get(partition)?.splice(0, PAGE_COPIES) ?? [];
    if (page.length > 0) return take(page, () => next(undefined));
    queue.shift();
    const replica = node.replicas.get(partition);
    if (replica === undefined) return next(undefined);
    const collection = new ReplicaCollection(node, replica, isAll, take, (failure) => {
      missing += collection.missing;
      next(failure);
    });
    collection.start();
  };
  next(undefined);
}

/** By partition. A write comes once, for however many replicas it is kept, and not at all if a later copy has replaced it. */
function unsharedCopies(node: StartedNode, isAll: boolean): Map<number, UnreplicatedWrite[]> {
  const deltas = node.replicator.copies.readAll();
  const idOf = (partition: number, dot: Dot): string => `${partition} ${formatDot(dot)}`;
  const replaced = new Set(
    deltas.flatMap(({ partition, replaced }) => replaced.map((dot) => idOf(partition, dot))),
  );
  const byId = new Map(deltas.map((delta) => [idOf(delta.partition, delta), delta]));
  const writes = [...byId]
    .filter(
      ([id, delta]) => !replaced.has(id) && !isReceipt(delta.rowKey) && isCopyNeeded(node, delta, isAll),
    )
    .map(([, delta]) => writeOf(delta.partition, delta.rowKey, delta, delta.hlc, stateOf(delta.payload)));
  return Map.groupBy(writes, ({ partition }) => partition);
}

/** If this node has become a replica and has applied the write, its rows tell what has become of it. */
function isCopyNeeded(node: StartedNode, { actor, counter, partition }: Delta, isAll: boolean): boolean {
  if (node.replicas.get(partition)?.durableClock.covers(actor, counter) === true) return false;
  return isAll || node.history.isSecond || mayAuthorLack(node, partition, actor);
}

/** A member may have lost what it sent before a crash. One that has handed the partition over has dropped its copy. */
function mayAuthorLack(node: StartedNode, partition: number, actor: Actor): boolean {
  const member = actorMember(actor);
  const isRemoved = member === node.self.number || node.isRemoved(member);
  const hasDropped = node.view.layout.replicaSets[partition]?.includes(member) !== true;
  return isRemoved || hasDropped || actorIncarnation(actor) < node.membership.incarnationOf(member);
}

/** @param payload undefined for a removal */
function stateOf(payload: Payload | undefined): UnreplicatedWrite["state"] {
  if (payload === undefined || payload.isTombstone) return { kind: "deleted" };
  const { encoding, data, expiresAtMs } = payload;
  return { kind: "value", encoding, data, expiresAtMs };
}

function writeOf(
  partition: number,
  rowKey: RowKey,
  { actor, counter }: Dot,
  hlc: bigint,
  state: UnreplicatedWrite["state"],
): UnreplicatedWrite {
  const { bucket, element, key, type } = decodeRowKey(rowKey);
  return { partition, type, bucket, key, element, dot: { actor, counter }, hlc, state };
}

/**
 * Counts the writes that this node has made and no other replica has confirmed. It compares clocks in memory, and reads nothing from the
 * disk. Partitions that have no other replica do not count, because nobody could confirm their writes.
 */
export function countUnconfirmed(node: StartedNode): number {
  let count = 0;
  for (const { durableClock, partition } of node.replicas.values()) {
    // A newcomer may drop its copy, and a former replica will.
    const others = node.replicaPeers(partition).others.filter((peer) => node.view.isVoter(partition, peer));
    if (others.length === 0) continue;
    for (const [actor, counter] of durableClock.entries()) {
      if (actorMember(actor) !== node.self.number || durableClock.isClosed(actor)) continue;
      const held = others.map((peer) => node.replicator.peerClocks.get(partition, peer).get(actor));
      count += Math.max(0, counter - Math.max(...held));
    }
  }
  return count;
}

class ReplicaCollection {
  readonly #node: StartedNode;
  readonly #replica: PartitionReplica;
  readonly #shared: VersionVector;
  readonly #isNothingShared: boolean;
  readonly #take: TakePage;
  readonly #done: Done;
  #page: UnreplicatedWrite[] = [];
  #pageBytes = 0;
  #isFirst = true;
  /** Of the log entries that there must be, those not found. */
  #missing = 0;
  /** The logs have told all other dots, so the rows are read only for those of closed incarnations, and those ahead. */
  #isLogWhole = false;

  constructor(node: StartedNode, replica: PartitionReplica, isAll: boolean, take: TakePage, done: Done) {
    this.#node = node;
    this.#replica = replica;
    this.#shared = heldByOthers(node, replica.partition);
    const replicaSet = node.view.layout.replicaSets[replica.partition] ?? [];
    const isLastCopy = replicaSet.every((member) => member === node.self.number || node.isRemoved(member));
    this.#isNothingShared = isAll || node.history.isSecond || isLastCopy;
    this.#take = take;
    this.#done = done;
  }

  /** How many writes the log should have told, and did not. */
  get missing(): number {
    return this.#missing;
  }

  start(): void {
    this.#guarded(() => (this.#isNothingShared ? this.#readRows(undefined) : this.#readLogs()));
  }

  /** Nobody else hears that the store of a removed node cannot be read: it ends the collection. */
  #guarded(task: () => void): void {
    try {
      task();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#done(error);
    }
  }

  #readLogs(): void {
    const clock = this.#replica.durableClock;
    const actors = clock.dots.flatMap((last) =>
      this.#isUnshared(last) && !clock.isClosed(last.actor) ? [last.actor] : [],
    );
    const next = (): void => {
      const actor = actors.shift();
      if (actor !== undefined) return this.#readLog(actor, next);
      // In doubt the clock, and so the log, tells less than the rows.
      this.#isLogWhole = this.#missing === 0 && this.#replica.doubt === undefined;
      // A replica that is still being filled lacks closed incarnations, too.
      if (!this.#isLogWhole || !this.#shared.includesClosed(clock)) this.#readRows(undefined);
      else this.#readAhead(undefined);
    };
    this.#each(this.#dotsAhead(), (dot) => this.#addFetchedRemoval(dot), next);
  }

  /** The log entries that an unfinished catch-up has brought. Their values are told with the rows that are ahead. */
  #dotsAhead(): Dot[] {
    const { durableClock, log } = this.#replica;
    return log
      .actorsAhead()
      .filter((actor) => !durableClock.isClosed(actor))
      .flatMap((actor) =>
        Array.from(log.countersAfter(actor, durableClock.counterOf(actor)), (counter) => ({
          actor,
          counter,
        })),
      )
      .filter((dot) => this.#isUnshared(dot));
  }

  /** A row that does not know the dot was still to come, so its absence tells nothing. */
  #addFetchedRemoval(dot: Dot): void {
    const entry = this.#replica.log.read(dot.actor, dot.counter);
    if (entry === undefined || isReceipt(entry.rowKey)) return;
    const { ahead, damagedAt, live } = this.#replica.rows.readDurable(entry.rowKey);
    const hasCome = ahead.covers(dot.actor, dot.counter);
    if (hasCome && damagedAt === undefined && live.length === 0) this.#addRemoval(entry.rowKey, dot, entry);
  }

  #isUnshared({ actor, counter }: Dot): boolean {
    if (this.#isNothingShared) return true;
    const mayBeLost = mayAuthorLack(this.#node, this.#replica.partition, actor);
    return mayBeLost && !this.#shared.covers(actor, counter);
  }

  #unsharedRanges(): NonNullable<UnreplicatedWrite["covers"]> {
    return this.#replica.durableClock.dots
      .filter((last) => this.#isUnshared(last))
      .map((last) => ({ after: this.#isNothingShared ? 0 : this.#shared.counterOf(last.actor), last }));
  }

  #readLog(actor: Actor, done: () => void): void {
    const first = this.#shared.counterOf(actor);
    const last = this.#replica.durableClock.counterOf(actor);
    const counters = [...this.#replica.log.countersAfter(actor, first)].filter((counter) => counter <= last);
    this.#missing += last - first;
    this.#each(counters, (counter) => this.#addDot({ actor, counter }), done);
  }

  #addDot(dot: Dot): void {
    const entry = this.#replica.log.read(dot.actor, dot.counter);
    if (entry === undefined) return;
    this.#missing--;
    if (isReceipt(entry.rowKey)) return;
    const row = this.#replica.rows.readDurable(entry.rowKey);
    if (row.damagedAt !== undefined) return this.#add(entry.rowKey, dot, entry.hlc, { kind: "damaged" });
    const live = row.live.find(({ actor, counter }) => actor === dot.actor && counter === dot.counter);
    if (live !== undefined) this.#addLive(entry.rowKey, live);
    else if (row.live.length === 0) this.#addRemoval(entry.rowKey, dot, entry);
  }

  /** A dot without a payload that left nothing behind. */
  #addRemoval(rowKey: RowKey, dot: Dot, { hlc }: LogEntry): void {
    this.#add(rowKey, dot, hlc, { kind: "deleted" });
  }

  #addLive(rowKey: RowKey, dot: LiveDot): void {
    this.#add(rowKey, dot, dot.payload.hlc, stateOf(dot.payload));
  }

  #add(rowKey: RowKey, dot: Dot, hlc: bigint, state: UnreplicatedWrite["state"]): void {
    const { doubt, partition } = this.#replica;
    const write = writeOf(partition, rowKey, dot, hlc, state);
    this.#page.push(
      this.#isFirst && doubt === undefined ? { ...write, covers: this.#unsharedRanges() } : write,
    );
    this.#isFirst = false;
    this.#pageBytes += rowKey.length + (state.kind === "value" ? state.data.length : 0);
  }

  #readRows(after: RowKey | undefined): void {
    this.#replica.rows.scan(after, knob("quarantine-page-rows", SCAN_ROWS), "durable", (error, rowKeys) => {
      if (error !== undefined) return this.#done(error);
      this.#guarded(() =>
        this.#each(
          rowKeys,
          (rowKey) => this.#addRow(rowKey),
          () => {
            if (rowKeys.length === knob("quarantine-page-rows", SCAN_ROWS)) this.#readRows(rowKeys.at(-1));
            else this.#flush(() => this.#done(undefined));
          },
        ),
      );
    });
  }

  /** A row may have a write that no clock tells of, because its author lost its disk: see `RowHandover`. */
  #readAhead(after: RowKey | undefined): void {
    this.#replica.aheadRows.list(after, (rowKeys) => {
      if (rowKeys === undefined) return this.#readRows(undefined);
      this.#guarded(() =>
        this.#each(
          rowKeys,
          (rowKey) => {
            const { ahead, live } = this.#replica.rows.readDurable(rowKey);
            for (const dot of live)
              if (ahead.covers(dot.actor, dot.counter) && this.#isUnshared(dot)) this.#addLive(rowKey, dot);
          },
          () => {
            if (rowKeys.length > 0) this.#readAhead(rowKeys.at(-1));
            else this.#flush(() => this.#done(undefined));
          },
        ),
      );
    });
  }

  #addRow(rowKey: RowKey): void {
    const clock = this.#replica.durableClock;
    const isTold = ({ actor, counter }: Dot): boolean =>
      this.#isLogWhole && !clock.isClosed(actor) && counter <= clock.counterOf(actor);
    for (const dot of this.#replica.rows.readDurable(rowKey).live)
      if (this.#isUnshared(dot) && !isTold(dot)) this.#addLive(rowKey, dot);
  }

  /** Hands full pages over on the way. */
  #each<Item>(items: readonly Item[], add: (item: Item) => void, done: () => void, from = 0): void {
    for (let at = from; at < items.length; at++) {
      const item = items[at];
      if (item !== undefined) add(item);
      if (this.#page.length >= knob("quarantine-page-rows", PAGE_WRITES) || this.#pageBytes >= PAGE_BYTES)
        return this.#flush(() => this.#each(items, add, done, at + 1));
    }
    done();
  }

  #flush(done: () => void): void {
    if (this.#page.length === 0) return done();
    const page = this.#page;
    this.#page = [];
    this.#pageBytes = 0;
    this.#take(page, () => this.#guarded(done));
  }
}

/** Only present replicas count. One to which the partition is still moving drops its copy if the move is given up with this node. */
function heldByOthers(node: StartedNode, partition: number): VersionVector {
  const held = new VersionVector();
  for (const number of node.view.layout.replicaSets[partition] ?? [])
    if (number !== node.self.number && node.isStaying(number))
      held.join(node.replicator.peerClocks.get(partition, number));
  return held;
}
