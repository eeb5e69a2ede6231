/**
 * Records what each disk says about its partitions: clocks, doubts and tombstones. It reads the batches that nodes
 * write. So it finds at once when a node closes, forgets or purges too early, and not only through the consequences.
 */
import {
  type Actor,
  actorIncarnation,
  actorMember,
  type Dot,
  formatDot,
  type Hlc,
  VersionVector,
} from "../../causality/index.js";
import {
  openUnlessDamaged,
  type PartitionRecord,
  RecordDamagedError,
  readPartition,
  readRow,
} from "../../codec/index.js";
import { isTombstone } from "../../crdt/index.js";
import { isUnfilled } from "../../replica/index.js";
import {
  catchUpKey,
  openCatchUp,
  openWitness,
  WITNESS_KEY,
  type Witnessed,
} from "../../replication/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { partitionKey, rowRange, type StoreKey } from "../../storage/index.js";
import { type Layout, type LayoutView, viewOf } from "../../topology/index.js";
import type { Damage } from "./damage-budget.js";
import { DiskCuts } from "./disk-cuts.js";
import { DiskDoubts } from "./disk-doubts.js";
import { progressIn } from "./disk-progress.js";
import { dropsPartition, nameOfDot, partitionOf } from "./disk-record.js";
import { DiskRowDots, type StampedDot } from "./disk-row-dots.js";
import { LogWaivers } from "./log-waivers.js";
import { WitnessedDots } from "./witnessed-dots.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

/** So long after it, every node has heard that a replica which had nothing is filled. */
const HEARD_MS = 10_000;

interface Disk {
  readonly node: number;
  /** All clocks that were ever on the disk, joined. */
  readonly clock: VersionVector;
  /**
   * The same since the node last got the partition. What it had before, it has handed over, but for writes that came last: those
   * are of members that still wait for others to acknowledge them.
   */
  held: VersionVector;
  /** What `held` was when the disk last lost data. */
  heldAtLoss?: VersionVector | undefined;
  last: PartitionRecord | undefined;
  /** When the replica, which had nothing, was last filled by another one. */
  filledAtMs: number;
  /** The node has given up its replica, and has none since. */
  hasLeft: boolean;
  /** The clock of the copy that the node has dropped last, and when it did that. */
  dropped?: { readonly clock: VersionVector; readonly atMs: number };
}

export class DiskClocks {
  readonly cuts = new DiskCuts();
  readonly doubts = new DiskDoubts();
  readonly #witnessed = new WitnessedDots();
  readonly #rowDots = new DiskRowDots();
  readonly #waivers = new LogWaivers((node, partition) => this.#disk(node, partition)?.clock);
  /** By partition and node. */
  readonly #disks = new Map<number, Map<number, Disk>>();
  /** By node and store key, the dot of a row that is a tombstone. */
  readonly #tombstones = new Map<string, StampedDot>();
  /** By node and store key, the tombstone with the highest stamp that the row ever was. */
  readonly #highestTombstones = new Map<string, StampedDot>();
  /** By partition and dot, the nodes that had a row with it while their clock did not cover it. */
  readonly #aheadAt = new Map<string, Set<number>>();
  /** By partition and dot, the nodes that had a row with it while their clock had no entry of its actor. */
  readonly #withoutEntryAt = new Map<string, Set<number>>();
  /** By partition and dot, the writes that the cluster had given up as lost, and that came back with an older image of a disk. */
  readonly #returned = new Set<string>();
  /** By node and member, the newest incarnation of the member that is on the node's disk. */
  readonly #learned = new Map<string, number>();
  /** Of the newest layout that any node has stored. Undefined until the first one has changed. */
  #view: LayoutView | undefined;
  /** By node, the layout that it has stored last. */
  readonly #layouts = new Map<number, Layout>();
  /** By node, the version of the layout that it had before its disk lost data, until it has stored that one or a later one again. */
  readonly #lostLayouts = new Map<number, number>();
  /** By partition, the nodes that were its replicas in every layout so far. */
  readonly #originals = new Map<number, readonly number[]>();
  #hasNewReplica = false;
  /** By node, the rows of its failed batches, until its next start shows whether they are on the disk. */
  readonly #unconfirmedRows = new Map<number, Batch>();
  /** The purged tombstones, by the store key of their row. */
  readonly #purged = new Map<string, { readonly hlc: Hlc; readonly atMs: number }[]>();
  readonly #early: string[] = [];
  readonly #late: string[] = [];
  readonly #trimmed: string[] = [];
  /** By node and partition, the copies that are under way or being discarded. */
  readonly #copying = new Set<string>();
  /** The nodes whose disk has lost data. The others may have relied on what it held. */
  readonly #lost = new Set<number>();
  /** Those of them that could not notice it. They may have stamped new writes lower than what they had told others. */
  readonly #lostUnseen = new Set<number>();

  batchWritten(node: number, batch: Batch, atMs = 0): void {
    this.#noteCopies(node, batch);
    this.cuts.batchWritten(node, batch);
    this.#notePurgedAfterLoss(node, batch, atMs);
    const purged: [key: string, tombstone: StampedDot][] = [];
    const changed = new Set<string | undefined>();
    const catchUps = new Set<string>();
    for (const { key } of batch) if (key.startsWith(CATCH_UP_PREFIX)) catchUps.add(key);
    const number = progressIn(batch)?.batches;
    for (const { key, value } of batch) {
      if (dropsPartition({ key, value })) this.#left(node, partitionOf(key), atMs);
      if (key.startsWith("p") && value !== undefined) {
        const record = openUnlessDamaged(key, value, readPartition);
        const partition = partitionOf(key);
        if (record === undefined) continue;
        // A catch-up brings dots of past actors. The batch that adopts its clock removes its record, so this is no live
        // delta.
        if (catchUps.size === 0 || !catchUps.has(catchUpKey(partition)))
          this.#checkLive(node, partition, record, atMs);
        if (this.clockOf(node, partition) === undefined) this.doubts.begun(node, partition, record);
        this.#addRecord(node, partition, record, atMs);
        if (number !== undefined) this.#witnessed.written(node, number, partition, record.clock);
      }
      if (key.startsWith("l") && value !== undefined)
        changed.add(this.#rowDots.logWritten(partitionOf(key), key as StoreKey, value));
      const tombstone = key.startsWith("r") ? this.#addRow(node, key, value) : undefined;
      if (tombstone !== undefined) purged.push([key, tombstone]);
    }
    // If the batch also changed the row, that change removed the tombstone, and nobody purged it.
    for (const [key, tombstone] of purged)
      if (!changed.has(key) && !this.#copying.has(`${node}/${partitionOf(key)}`)) {
        this.#notePurged(key, tombstone, atMs);
        this.#checkPurged(node, key, tombstone);
      }
    for (const { key, value } of batch) {
      if (key.startsWith(INCARNATION_PREFIX) && value !== undefined)
        this.#learned.set(
          `${node}/${key.slice(INCARNATION_PREFIX.length)}`,
          openUnlessDamaged(key, value, (reader) => reader.incarnation()) ?? 0,
        );
    }
  }

  /** The next start may find the tombstones and the purges of such a batch, and then no other batch tells of them. */
  batchUnconfirmed(node: number, batch: Batch, atMs: number): void {
    this.cuts.batchWritten(node, batch);
    this.#notePurgedAfterLoss(node, batch, atMs);
    for (const { key, value } of batch) {
      const tombstone = value === undefined ? this.#tombstones.get(`${node}/${key}`) : undefined;
      if (tombstone !== undefined) this.#notePurged(key, tombstone, atMs);
    }
    const rows = batch.filter(({ key, value }) => key.startsWith("r") && value !== undefined);
    this.#unconfirmedRows.set(node, [...(this.#unconfirmedRows.get(node) ?? []), ...rows]);
  }

  /** Nobody knows which tombstones a disk has kept in a loss. So a row that it removes may be any tombstone that it once was. */
  #notePurgedAfterLoss(node: number, batch: Batch, atMs: number): void {
    if (!this.#lost.has(node)) return;
    for (const { key, value } of batch) {
      const tombstone = value === undefined ? this.#highestTombstones.get(`${node}/${key}`) : undefined;
      if (tombstone !== undefined) this.#notePurged(key, tombstone, atMs);
    }
  }

  #notePurged(key: string, { hlc }: StampedDot, atMs: number): void {
    this.#purged.set(key, [...(this.#purged.get(key) ?? []), { hlc, atMs }]);
  }

  /** A copy of a partition that did not end is discarded with its tombstones. Nobody has purged those. */
  #noteCopies(node: number, batch: Batch): void {
    for (const { key, value } of batch) {
      if (key.startsWith(CATCH_UP_PREFIX))
        this.#noteCopy(node, Number(key.slice(CATCH_UP_PREFIX.length)), value);
    }
  }

  #noteCopy(node: number, partition: number, record: Buffer | undefined): void {
    const place = `${node}/${partition}`;
    if (record !== undefined && isCopy(partition, record)) this.#copying.add(place);
    else this.#copying.delete(place);
  }

  /** Notes that a node has started, and reads its disk. This may have batches whose success the node never learned. */
  started(node: number, partitions: number, read: (key: StoreKey) => Buffer | undefined): void {
    this.doubts.started(node, this.#everyClock());
    const witness = storedWitness(read(WITNESS_KEY));
    this.#witnessed.started(node, (other) => witness?.get(other)?.batches ?? 0);
    for (let partition = 0; partition < partitions; partition++) {
      this.#noteCopy(node, partition, read(catchUpKey(partition)));
      const key = partitionKey(partition);
      const bytes = read(key);
      const record = bytes && openUnlessDamaged(key, bytes, readPartition);
      const disk = this.#disk(node, partition);
      if (disk !== undefined && record !== undefined) this.#noteReturned(partition, disk, record.clock);
      if (disk !== undefined) disk.last = undefined;
      if (record !== undefined) this.#addRecord(node, partition, record);
      this.doubts.found(node, partition, this.#disk(node, partition)?.last);
    }
    for (const { key, value } of this.#unconfirmedRows.get(node) ?? [])
      if (value !== undefined && read(key as StoreKey)?.equals(value) === true)
        this.#addRow(node, key, value);
    this.#unconfirmedRows.delete(node);
  }

  /** The first node has stored a later layout. */
  layoutChanged(layout: Layout): void {
    this.#view = viewOf(layout);
    this.placed(this.#view);
  }

  layoutStored(node: number, layout: Layout): void {
    this.#layouts.set(node, layout);
    if (layout.version >= (this.#lostLayouts.get(node) ?? 0)) this.#lostLayouts.delete(node);
  }

  frameDelivered(from: number, to: number, frame: Buffer): void {
    if (this.#view === undefined) return;
    const lacksLayout = this.#layouts.get(from)?.version !== this.#view.layout.version;
    this.#waivers.frameDelivered(from, to, frame, lacksLayout);
  }

  /** Call it with the first layout. */
  placed(view: LayoutView): void {
    this.doubts.placed(view);
    for (let partition = 0; partition < view.layout.partitionCount; partition++) {
      const now = view.replicaSet(partition);
      const originals = (this.#originals.get(partition) ?? now).filter((node) => now.includes(node));
      this.#originals.set(partition, originals);
      this.#hasNewReplica ||= originals.length < now.length;
    }
  }

  /** Whether a layout has given a partition to another node. */
  get hasNewReplica(): boolean {
    return this.#hasNewReplica;
  }

  /** A peer has heard from a node how many of its batches are durable. */
  told(node: number, peer: number, batches: number): void {
    this.#witnessed.told(node, peer, batches);
  }

  /** Notes that a node minted a dot of a partition in its last batch. */
  minted(node: number, partition: number): void {
    this.doubts.minted(node, partition);
  }

  /** Notes that a node's disk may have lost data. */
  diskLost(node: number, damage: Damage): void {
    this.#lost.add(node);
    if (!this.#lostLayouts.has(node)) this.#lostLayouts.set(node, this.#layouts.get(node)?.version ?? 0);
    for (const disks of this.#disks.values()) {
      const disk = disks.get(node);
      if (disk !== undefined) disk.heldAtLoss = disk.held.copy();
    }
    this.doubts.diskLost(node, (partition) => this.clockOf(node, partition));
    if (damage === "unseen") this.#lostUnseen.add(node);
    for (const known of [this.#tombstones, this.#learned])
      for (const place of [...known.keys()]) if (place.startsWith(`${node}/`)) known.delete(place);
  }

  /** Whether any disk may have lost data so far. */
  get isAnyLost(): boolean {
    return this.#lost.size > 0;
  }

  /** The present clock of a partition on a node's disk. */
  clockOf(node: number, partition: number): VersionVector | undefined {
    return this.#disk(node, partition)?.last?.clock;
  }

  /** All that a node's disk has had of a partition since the node last got it. */
  heldBy(node: number, partition: number): VersionVector | undefined {
    return this.#disk(node, partition)?.held;
  }

  /** Whether a tombstone of the row with this stamp or a higher one was purged from any disk by then. */
  isPurged(row: StoreKey, stamp: Hlc, byMs: number): boolean {
    return this.#purged.get(row)?.some(({ hlc, atMs }) => hlc >= stamp && atMs <= byMs) === true;
  }

  /** Whether any clock that was ever on the node's disk covers the dot. */
  hasHeld(node: number, partition: number, { actor, counter }: Dot): boolean {
    return this.#disk(node, partition)?.clock.covers(actor, counter) === true;
  }

  /** The last clock of a copy that the node has dropped at that time or later. */
  clockDroppedSince(node: number, partition: number, sinceMs: number): VersionVector | undefined {
    const dropped = this.#disk(node, partition)?.dropped;
    return dropped !== undefined && dropped.atMs >= sinceMs ? dropped.clock : undefined;
  }

  /** A replica that lacks the dot, and is in no doubt. Disks that may have gone back unnoticed are left out. */
  replicaWithout(partition: number, { actor, counter }: Dot): number | undefined {
    return this.#memberDisksOf(partition).find(
      ({ last, node }) =>
        last?.clock.covers(actor, counter) === false &&
        last.doubt === undefined &&
        !this.#lostUnseen.has(node) &&
        this.#view?.isReplica(partition, node) !== false,
    )?.node;
  }

  /** Whether the dot was lost with the disk of its minter, and no other disk has it. */
  isLost(partition: number, { actor, counter }: Dot): boolean {
    if (!this.#lost.has(actorMember(actor))) return false;
    return ![...this.#disksOf(partition)].some(({ last }) => last?.clock.covers(actor, counter) === true);
  }

  /** How many nodes ever had a clock on their disk that covers the dot. */
  holdersOf(partition: number, { actor, counter }: Dot): number {
    return [...this.#disksOf(partition)].filter(({ clock }) => clock.covers(actor, counter)).length;
  }

  /** The replicas that once had the dot on their disk, have started without it after a loss, and still lack it. */
  formerHoldersOf(partition: number, { actor, counter }: Dot): number[] {
    return [...this.#disksOf(partition)]
      .filter(
        ({ held, last, node }) =>
          this.#lost.has(node) && held.covers(actor, counter) && last?.clock.covers(actor, counter) !== true,
      )
      .map(({ node }) => node);
  }

  /**
   * Whether the node's clock covers the dot, and no other node ever had it. Others close the actors of a removed node, so
   * that their clocks cover even what only that node has. So the actor's own entry shows what another node had. In two cases only its
   * rows show that: the earlier dots died with a disk, or it copied the partition after this node had forgotten the actor.
   */
  isHeldAlone(node: number, partition: number, { actor, counter }: Dot): boolean {
    const clock = this.#disk(node, partition)?.last?.clock;
    if (clock?.covers(actor, counter) !== true) return false;
    const name = nameOfDot(partition, { actor, counter });
    if (this.#returned.has(name)) return false;
    const copied = clock.counterOf(actor) === 0 ? this.#withoutEntryAt.get(name) : undefined;
    if ([...(this.#aheadAt.get(name) ?? []), ...(copied ?? [])].some((other) => other !== node)) return false;
    return ![...this.#disksOf(partition)].some(
      (disk) => disk.node !== node && counter <= disk.clock.counterOf(actor),
    );
  }

  /** What was closed, forgotten or purged before all replicas had it. */
  get early(): readonly string[] {
    return this.#early;
  }

  /** Log entries that were trimmed although a replica had never had them. */
  get trimmed(): readonly string[] {
    return this.#trimmed;
  }

  /** Live deltas that were applied although the node knew a newer incarnation of their minter. */
  get late(): readonly string[] {
    return this.#late;
  }

  *#everyClock(): Generator<VersionVector> {
    for (const disks of this.#disks.values()) for (const { clock } of disks.values()) yield clock;
  }

  #disksOf(partition: number): Iterable<Disk> {
    return this.#disks.get(partition)?.values() ?? [];
  }

  /**
   * The disks of all members with a replica. Nobody has to wait for a node that was removed, or has given up its replica. Nor
   * for one that is new and has at most what came live, because it copies what the others have by then. A disk that was lost may have
   * nothing of the partition, and its node may hold that no longer.
   */
  #memberDisksOf(partition: number): Pick<Disk, "clock" | "filledAtMs" | "last" | "node">[] {
    return [...this.#disksOf(partition)]
      .filter(
        ({ hasLeft, last, node }) =>
          !this.#isNoReplica(node, partition, last) &&
          !hasLeft &&
          (last !== undefined || !this.#lost.has(node)) &&
          !isUnfilled(last?.doubt),
      )
      .map(({ filledAtMs, held, last, node }) => ({ node, last, filledAtMs, clock: held }));
  }

  /**
   * A node drops a copy in the batch after the layout that takes it away, or at its next start. A node that starts with the rest of a partition
   * which is not its own leaves an empty record, so that its next start removes it.
   */
  #isNoReplica(node: number, partition: number, last: PartitionRecord | undefined): boolean {
    if (this.#view === undefined || this.#view.isReplica(partition, node)) return false;
    const isMark = last?.doubt?.cause === "regressed" && last.clock.size === 0;
    if (this.#view.memberByNumber(node) === undefined || isMark) return true;
    const own = this.#layouts.get(node);
    return own !== undefined && !viewOf(own).isReplica(partition, node);
  }

  #left(node: number, partition: number, atMs: number): void {
    const disk = this.#disk(node, partition);
    if (disk === undefined) return;
    if (disk.last !== undefined) disk.dropped = { clock: disk.last.clock, atMs };
    disk.heldAtLoss = this.#lostBeforeDrop(disk, partition);
    disk.held = disk.heldAtLoss?.copy() ?? new VersionVector();
    disk.last = undefined;
    disk.hasLeft = true;
    const row = `${node}/${rowRange(partition).from}`;
    for (const place of [...this.#tombstones.keys()])
      if (place.startsWith(row)) this.#tombstones.delete(place);
  }

  /**
   * A node that has lost layouts with its disk may take an outdated one from a peer, and drop a partition that is still its own. The writes
   * that it has lost still count as held then. Those that it has got since the loss do not, because the node itself drops them.
   */
  #lostBeforeDrop({ heldAtLoss, last, node }: Disk, partition: number): VersionVector | undefined {
    const isStillOwn = this.#lostLayouts.has(node) && this.#view?.isReplica(partition, node) === true;
    if (!isStillOwn || heldAtLoss === undefined) return undefined;
    return last?.clock.includes(heldAtLoss) === true ? undefined : heldAtLoss;
  }

  /** Notes the dots that a disk has at a start and lacked when its node last ran, if a replica has closed their actor without them. */
  #noteReturned(partition: number, { heldAtLoss, last }: Disk, found: VersionVector): void {
    if (heldAtLoss === undefined || last === undefined) return;
    for (const { actor, counter } of found.dots) {
      if (![...this.#disksOf(partition)].some(({ clock }) => clock.isClosed(actor))) continue;
      for (let lost = last.clock.counterOf(actor) + 1; lost <= counter; lost++)
        this.#returned.add(nameOfDot(partition, { actor, counter: lost }));
    }
  }

  #disk(node: number, partition: number): Disk | undefined {
    return this.#disks.get(partition)?.get(node);
  }

  #addRecord(node: number, partition: number, record: PartitionRecord, atMs = 0): void {
    const disks = this.#disks.get(partition) ?? new Map<number, Disk>();
    this.#disks.set(partition, disks);
    const disk = disks.get(node) ?? {
      node,
      clock: new VersionVector(),
      held: new VersionVector(),
      last: undefined,
      filledAtMs: Number.NEGATIVE_INFINITY,
      hasLeft: false,
    };
    disk.hasLeft = false;
    disks.set(node, disk);
    this.doubts.written(node, partition, disk.last, record, this.#witnessed.of(node, partition));
    if (disk.last !== undefined) this.#checkForgetting(partition, disk, disk.last, record);
    disk.clock.join(record.clock);
    disk.held.join(record.clock);
    if (isUnfilled(disk.last?.doubt) && !isUnfilled(record.doubt)) disk.filledAtMs = atMs;
    disk.last = record;
  }

  #checkLive(node: number, partition: number, now: PartitionRecord, atMs: number): void {
    const last = this.#disk(node, partition)?.last;
    if (last === undefined) return;
    this.#checkTrimmed(node, partition, last, now, atMs);
    for (const { actor, counter } of now.clock.dots) {
      if (counter <= last.clock.counterOf(actor)) continue;
      if (actorIncarnation(actor) < (this.#learned.get(`${node}/${actorMember(actor)}`) ?? 0))
        this.#late.push(
          `node ${node} applies ${formatDot({ actor, counter })} of partition ${partition} live, and knows a newer incarnation`,
        );
    }
  }

  /**
   * The log of a node may only be trimmed of entries that all other disks have had. This also holds if one of them has
   * lost the entry since. No log is kept for a replica that has nothing, nor while its peers still take it for one.
   */
  #checkTrimmed(
    node: number,
    partition: number,
    last: PartitionRecord,
    now: PartitionRecord,
    atMs: number,
  ): void {
    if (this.#lost.has(node)) return;
    // A copy takes over the gaps of a rotten log, and the new replica raises its floor when it finds them.
    if (this.isAnyLost && this.#originals.get(partition)?.includes(node) === false) return;
    for (const { actor, counter } of now.floor.dots)
      if (counter > last.floor.counterOf(actor))
        for (const { node: other, clock, filledAtMs } of this.#memberDisksOf(partition))
          if (
            !clock.covers(actor, counter) &&
            atMs - filledAtMs >= HEARD_MS &&
            this.#keepsLogFor(node, other, partition) &&
            !this.#waivers.isWaived(other, node, partition, { actor, counter })
          )
            this.#trimmed.push(
              `node ${node} trims its log of partition ${partition} up to ${formatDot({ actor, counter })}, and node ${other} holds ${clock.get(actor)}`,
            );
  }

  /** A node that has missed a layout does not know the new replicas. */
  #keepsLogFor(node: number, other: number, partition: number): boolean {
    return this.#originals.get(partition)?.includes(other) !== false && !this.cuts.isCut(node, other);
  }

  /**
   * Disks that have lost data are left out, because the others may have closed or forgotten rightly what was on them.
   * Only the first node that closes an actor is checked, because the others take this over with its clock.
   */
  #checkForgetting(partition: number, { node }: Disk, before: PartitionRecord, now: PartitionRecord): void {
    for (const [member, incarnation] of now.clock.closed()) {
      const isClosed = incarnation > before.clock.closedUpTo(member);
      const isForgotten =
        incarnation > before.floor.closedUpTo(member) && incarnation <= now.floor.closedUpTo(member);
      if (!isClosed && !isForgotten) continue;
      const others = this.#memberDisksOf(partition).filter(
        (disk) => disk.node !== node && !this.#lost.has(disk.node),
      );
      const isFirst = others.every(({ clock }) => clock.closedUpTo(member) < incarnation);
      if (isFirst && isClosed)
        for (const { node: other, clock } of others)
          for (const actor of pastActors([now.clock, clock], member, incarnation))
            if (!clock.isClosed(actor) && clock.counterOf(actor) !== now.clock.counterOf(actor))
              this.#early.push(
                `node ${node} closes ${formatDot({ actor, counter: now.clock.counterOf(actor) })} in partition ${partition}, and node ${other} holds ${clock.counterOf(actor)}`,
              );
      if (isForgotten)
        for (const { node: other, clock } of others)
          if (clock.closedUpTo(member) < incarnation)
            this.#early.push(
              `node ${node} forgets member ${member} up to ${incarnation} in partition ${partition}, and node ${other} has closed it up to ${clock.closedUpTo(member)}`,
            );
    }
  }

  /** Returns the tombstone if one was purged. */
  #addRow(node: number, key: string, bytes: Buffer | undefined): StampedDot | undefined {
    const place = `${node}/${key}`;
    const tombstone = this.#tombstones.get(place);
    if (bytes === undefined) {
      this.#tombstones.delete(place);
      return tombstone;
    }
    const row = openUnlessDamaged(key, bytes, readRow);
    const partition = partitionOf(key);
    const clock = this.#disk(node, partition)?.clock;
    for (const each of row?.live ?? []) {
      if (row?.ahead.isEmpty === false) addHolder(this.#aheadAt, nameOfDot(partition, each), node);
      if ((clock?.counterOf(each.actor) ?? 0) === 0)
        addHolder(this.#withoutEntryAt, nameOfDot(partition, each), node);
    }
    const [dot] = row?.live ?? [];
    if (row !== undefined && dot !== undefined && isTombstone(row))
      this.#addTombstone(place, { actor: dot.actor, counter: dot.counter, hlc: dot.payload.hlc });
    else this.#tombstones.delete(place);
    return undefined;
  }

  #addTombstone(place: string, tombstone: StampedDot): void {
    this.#tombstones.set(place, tombstone);
    const highest = this.#highestTombstones.get(place);
    if (highest === undefined || tombstone.hlc > highest.hlc) this.#highestTombstones.set(place, tombstone);
  }

  #holderOf(partition: number, { actor, counter }: Dot): number | undefined {
    if (this.#lostUnseen.has(actorMember(actor))) return undefined;
    // Looks at the actor's own entry. A clock covers every dot of a closed actor, even one that only a removed node
    // has.
    return this.#memberDisksOf(partition).find(({ last }) => counter <= (last?.clock.counterOf(actor) ?? 0))
      ?.node;
  }

  /**
   * All members must have seen the tombstone. Its node must also have every older write of the row that some disk
   * holds, because such a write would live again if it arrived later.
   */
  #checkPurged(node: number, key: string, dot: StampedDot): void {
    const partition = partitionOf(key);
    const ours = this.#disk(node, partition)?.last?.clock;
    for (const below of ours === undefined ? [] : this.#rowDots.of(key))
      if (below.hlc < dot.hlc && ours?.covers(below.actor, below.counter) === false) {
        const holder = this.#holderOf(partition, below);
        if (holder !== undefined)
          this.#early.push(
            `node ${node} purges the tombstone ${formatDot(dot)} of partition ${partition}, and has not seen ${formatDot(below)} of the same row, which node ${holder} holds`,
          );
      }
    for (const { node: other, clock } of this.#memberDisksOf(partition))
      if (!clock.covers(dot.actor, dot.counter))
        this.#early.push(
          `node ${node} purges the tombstone ${formatDot(dot)} of partition ${partition}, and node ${other} has not seen it`,
        );
  }
}

const CATCH_UP_PREFIX = "mcatch-up/";
const INCARNATION_PREFIX = "mincarnation/";

function addHolder(holders: Map<string, Set<number>>, dot: string, node: number): void {
  holders.set(dot, (holders.get(dot) ?? new Set()).add(node));
}

/** The node has such a function, too. A check that shared it would share its mistakes. */
function pastActors(clocks: readonly VersionVector[], member: number, upTo: number): Set<Actor> {
  const actors = clocks.flatMap((clock) => clock.entries().map(([actor]) => actor));
  return new Set(actors.filter((actor) => actorMember(actor) === member && actorIncarnation(actor) <= upTo));
}

function storedWitness(record: Buffer | undefined): Witnessed | undefined {
  try {
    return record && openWitness(record);
  } catch (error) {
    if (error instanceof RecordDamagedError) return undefined;
    throw error;
  }
}

function isCopy(partition: number, record: Buffer): boolean {
  try {
    return openCatchUp(partition, record).isCopy;
  } catch (error) {
    if (error instanceof RecordDamagedError) return false;
    throw error;
  }
}
