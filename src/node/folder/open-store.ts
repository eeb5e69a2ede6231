/**
 * Opens the node's folder: checks whose it is, finds out whether the store went backwards, and takes a new incarnation,
 * which is durable before anything is minted under it (rule 2).
 */
import type { AccessList } from "../../access/index.js";
import { type Hlc, INCARNATION_MAX, incarnationAt } from "../../causality/index.js";
import { type CodedCells, FEATURE_LEVEL, FEATURES, RecordDamagedError } from "../../codec/index.js";
import { INCARNATION_LEAD_MAX } from "../../membership/index.js";
import type { StoredReplica } from "../../replica/index.js";
import {
  type CatchUpRecord,
  catchUpKey,
  FEATURE_LEVEL_KEY,
  type LogAge,
  openFeatureLevel,
  type PeerRecord,
  peerKey,
  type StoredEntries,
  type StoredWitness,
  sealCopy,
  sealFeatureLevel,
  type VoteRecord,
} from "../../replication/index.js";
import {
  type Change,
  knob,
  type MarkFile,
  type Runtime,
  type Store,
  StoreError,
} from "../../runtime/index.js";
import { type GroupCommit, partitionKey } from "../../storage/index.js";
import { type Layout, LayoutError, type Member } from "../../topology/index.js";
import { convertLogs } from "./log-conversion.js";
import { decodeMark, encodeMark, type Mark } from "./mark.js";
import {
  FORMAT_VERSION,
  FORMER_FORMAT_VERSION,
  IDENTITY_KEY,
  type Identity,
  LAYOUT_KEY,
  PROGRESS_KEY,
  type Progress,
  readIdentity,
  readProgress,
  readStoredLayout,
  sealIdentity,
  sealLayout,
  sealProgress,
} from "./node-record.js";
import { NodeStartError } from "./node-start-error.js";
import { ORIGINS_KEY, type Origins, readOrigins, sealOrigins } from "./origins.js";
import { type NodePlacement, partitionsIn, placementOf } from "./placement.js";
import { partitionsWithRows, salvage } from "./salvage.js";
import { readStoredLogs, type StoredLogs } from "./stored-logs.js";
import { isClockDamaged } from "./stored-partition.js";
import {
  forgottenVotes,
  partitionChange,
  readAccess,
  readCatchUps,
  readFeatureLevel,
  readIncarnations,
  readLogAges,
  readPartitions,
  readPeers,
  readSketches,
  readStoredEntries,
  readVotes,
  readWitness,
} from "./stored-state.js";

/** Two minutes of incarnations. */
const EXCEEDS_BY_MAX = 2 ** 12;

export interface OpenedStore extends StoredEntries, StoredWitness {
  readonly store: Store;
  /** That of its data, with the addresses that are configured. */
  readonly layout: Layout;
  /** The node in that layout. */
  readonly self: Member;
  readonly incarnation: number;
  readonly batches: number;
  /** See `Mark`. */
  readonly salvagedIn: number;
  /** The store lacks batches that it had, although none of its files was found damaged. */
  readonly hasLostBatches: boolean;
  /** The store is new, and the mark beside it says that there was one with data. */
  readonly isEmptied: boolean;
  /** No node has used the store before. */
  readonly isNew: boolean;
  readonly hlc: Hlc;
  readonly access: AccessList;
  /** What this member has promised about the next layout. */
  readonly votes: readonly VoteRecord[];
  /** Up to which of `FEATURES` the cluster was finalized, as far as this member has heard. */
  readonly featureLevel: number;
  /** Newest incarnations known of other members. */
  readonly incarnations: ReadonlyMap<number, number>;
  readonly origins: Origins;
  /** What was known of other members when the node last ended. */
  readonly peers: ReadonlyMap<number, PeerRecord>;
  /** Catch-ups that were under way then, by partition. */
  readonly catchUps: ReadonlyMap<number, CatchUpRecord>;
  readonly logAges: ReadonlyMap<number, readonly LogAge[]>;
  /** Of every partition that the node holds. */
  readonly partitions: ReadonlyMap<number, StoredReplica>;
  /** What is known of their rows without reading them. */
  readonly sketches: ReadonlyMap<number, CodedCells | "empty">;
  /** Undefined: they are as format 1 has them. */
  readonly logs: StoredLogs | undefined;
  /** Partitions that the node holds no longer, and of which it may still have records. */
  readonly left: readonly number[];
  /** Partitions that only a later layout may give to the node. See `NodePlacement`. */
  readonly kept: readonly number[];
}

/** Before the scans. */
type ReadStore = Omit<OpenedStore, keyof StoredEntries | "logs">;

interface OpenPlan {
  /** As configured. */
  readonly layout: Layout;
  readonly self: Member;
  readonly minimumIncarnation: number;
}

/** With the number of the format that the folder is to have. */
interface FormedPlan extends OpenPlan {
  readonly format: number;
}

interface Prepared {
  readonly opened: ReadStore;
  readonly identity: Identity;
  /** All partitions are in doubt for it. */
  readonly hasRegressed: boolean;
  /** A repair has lost data. A stored clock may then be that of a copy which the peer has dropped (rule 25), so all records of peers are removed. */
  readonly hasHoles: boolean;
}

type Opened = (error: Error | undefined, opened: OpenedStore | undefined) => void;

export function openNodeStore(runtime: Runtime, plan: OpenPlan, done: Opened): void {
  openOnce(runtime, plan, (error, opened) => {
    // What was read of it has shown that its files are damaged: the next opening repairs them.
    if (error instanceof StoreError && error.code === "CORRUPT") openOnce(runtime, plan, done);
    else done(error, opened);
  });
}

function openOnce(runtime: Runtime, plan: OpenPlan, done: Opened): void {
  runtime.disk.openStore((error, store, wasRepaired) => {
    if (store === undefined) return done(error ?? new NodeStartError("the store did not open"), undefined);
    const fail = (cause: Error): void => store.close(() => done(cause, undefined));
    let lost: readonly number[];
    let standing: Standing;
    let hasHoles = wasRepaired;
    try {
      hasHoles ||= hasLostSalvage(runtime, store);
      // Nothing is salvaged for a configuration that is not this folder's.
      standing = standingOf(runtime, plan, store, hasHoles);
      lost = clocksLost(runtime, standing.place, store, hasHoles);
    } catch (cause) {
      return fail(cause instanceof Error ? cause : new NodeStartError(String(cause)));
    }
    const format = formatFor(standing);
    const salvaged = (cause: Error | undefined): void => {
      if (cause !== undefined) return fail(cause);
      convert(runtime, store, standing.found, format, (failure) => {
        if (failure === undefined) openIntact(runtime, { ...plan, format }, store, done, hasHoles);
        else fail(failure);
      });
    };
    partitionsWithRows(
      store,
      hasHoles ? unrecordedPartitions(standing.place.layout, lost) : [],
      (cause, stray) => {
        if (cause !== undefined) return fail(cause);
        // The version before this one, which may open a folder of the former format, knows no chunks.
        salvage(store, [...lost, ...stray], hasHoles && format === FORMAT_VERSION, salvaged);
      },
    );
  });
}

/** Until the upgrade is finalized, the version before this one has to be able to open the folder at any time. */
function formatFor({ featureLevel, found }: Standing): number {
  const isOpen = found?.formatVersion === FORMER_FORMAT_VERSION && featureLevel < FEATURES.journals;
  return isOpen || knob("former-logs", 0) === 1 ? FORMER_FORMAT_VERSION : FORMAT_VERSION;
}

/**
 * The first release knows no levels, and would serve a finalized folder without checking any rights. So the folder claims the present
 * format from the batch of that level on. The next start converts its logs, as it does after a conversion that was cut off.
 */
export function claimPresentFormat(
  commit: Pick<GroupCommit, "put">,
  { layout, logs, self }: Pick<OpenedStore, "layout" | "logs" | "self">,
  level: number,
): void {
  if (logs === undefined && level >= FEATURES.journals)
    commit.put(IDENTITY_KEY, sealIdentity(identityOf({ format: FORMAT_VERSION, layout, self })));
}

/** Earlier versions must refuse the folder from the first converted entry on. */
function convert(
  runtime: Runtime,
  store: Store,
  found: Identity | undefined,
  format: number,
  done: (error: Error | undefined) => void,
): void {
  if (format === FORMER_FORMAT_VERSION) return done(undefined);
  if (found?.formatVersion !== FORMER_FORMAT_VERSION) return convertLogs(runtime, store, done);
  const value = sealIdentity({ ...found, formatVersion: FORMAT_VERSION });
  store.write([{ key: Buffer.from(IDENTITY_KEY, "latin1"), value }], true, (error) => {
    if (error === undefined) convertLogs(runtime, store, done);
    else done(error);
  });
}

/**
 * The store went back to before its rows were salvaged. It is as the repair had left it then: its clocks claim what is in
 * its holes, and the disk, whose repair was accepted, does not say so any more.
 */
function hasLostSalvage({ disk }: Runtime, store: Store): boolean {
  const mark = decodeMark(disk.mark.read());
  return mark !== undefined && readOwn(() => readProgress(store)).incarnation < mark.salvagedIn;
}

/**
 * The partitions that may have rows here without a record. A node removes the rows of a former partition before its last record, and a damaged
 * log can undo the first step alone. A lost table can take the record together with the layout.
 */
function unrecordedPartitions({ replicaSets }: Layout, recorded: readonly number[]): number[] {
  return [...replicaSets.keys()].filter((partition) => !recorded.includes(partition));
}

/** The partitions whose rows are here, and nothing that says for certain as of when. */
function clocksLost(
  runtime: Runtime,
  place: NodePlacement,
  store: Store,
  hasHoles: boolean,
): readonly number[] {
  const held = partitionsIn(store, place);
  if (hasHoles) {
    runtime.log.error(
      {},
      "the files of the store were damaged, and repaired with losses; the node catches up on everything before it votes in reads again",
    );
    return held;
  }
  const damaged = held.filter((partition) => isClockDamaged(store, partition));
  for (const partition of damaged)
    runtime.log.error(
      { partition },
      "the clock of a partition is damaged; the partition catches up from its other replicas",
    );
  return damaged;
}

function openIntact(runtime: Runtime, plan: FormedPlan, store: Store, done: Opened, hasHoles: boolean): void {
  const fail = (cause: Error): void => store.close(() => done(cause, undefined));
  let prepared: Prepared;
  try {
    prepared = prepare(runtime, plan, store, hasHoles);
  } catch (cause) {
    return fail(cause instanceof Error ? cause : new NodeStartError(String(cause)));
  }
  const { opened } = prepared;
  begin(runtime, prepared, (cause) => {
    if (cause !== undefined) return fail(cause);
    try {
      if (hasHoles) runtime.disk.acceptRepair();
    } catch (error) {
      // The next start repeats the repair.
      return fail(error instanceof Error ? error : new NodeStartError(String(error)));
    }
    const readEntries = (logs: StoredLogs | undefined): void =>
      readStoredEntries(store, (failure, entries) =>
        failure === undefined ? done(undefined, { ...opened, ...entries, logs }) : fail(failure),
      );
    if (plan.format === FORMER_FORMAT_VERSION) return readEntries(undefined);
    readStoredLogs(runtime, store, hasHoles, (failure, logs) => {
      if (failure === undefined) readEntries(logs);
      else fail(failure);
    });
  });
}

function prepare(runtime: Runtime, plan: FormedPlan, store: Store, hasHoles: boolean): Prepared {
  const { featureLevel, found, place, progress } = standingOf(runtime, plan, store, hasHoles);
  const mark = decodeMark(runtime.disk.mark.read());
  const hasRegressed = found !== undefined && isBehind(progress, mark);
  if (hasRegressed)
    runtime.log.error(
      { batches: progress.batches, mark: mark?.batches },
      "the store is older than its mark, or its mark is lost; the node catches up before it votes in reads again",
    );
  if (found === undefined && mark !== undefined && !hasHoles)
    runtime.log.warn(
      {},
      "the data folder has been used, and its store is empty; the node has only what other replicas give it",
    );
  const incarnation = nextIncarnation(runtime, plan, progress, mark);
  const opened: ReadStore = {
    store,
    layout: place.layout,
    self: place.self,
    incarnation,
    batches: progress.batches,
    salvagedIn: hasHoles ? incarnation : (mark?.salvagedIn ?? 0),
    hasLostBatches: hasRegressed && mark !== undefined,
    isEmptied: found === undefined && (mark?.batches ?? 0) > 0,
    isNew: found === undefined,
    hlc: progress.hlc,
    access: readAccess(runtime, store),
    featureLevel,
    votes: readVotes(runtime, store, place, hasHoles || hasRegressed),
    ...readWitness(runtime, store),
    incarnations: readIncarnations(runtime, store, place),
    origins: readOrigins(runtime, store, {
      incarnation,
      incarnationBefore: progress.incarnation,
      layoutVersion: place.layout.version,
      isNew: found === undefined,
      hasHoles,
    }),
    peers: hasHoles ? new Map() : readPeers(runtime, store, place),
    catchUps: readCatchUps(runtime, store, place),
    logAges: readLogAges(runtime, store, place),
    partitions: readPartitions(runtime, store, place, hasRegressed),
    sketches: readSketches(store, place, found === undefined ? undefined : progress, mark, hasHoles),
    left: place.left,
    kept: place.kept,
  };
  return { opened, identity: identityOf(plan), hasRegressed, hasHoles };
}

interface Standing {
  /** Undefined in a new folder. */
  readonly found: Identity | undefined;
  readonly progress: Progress;
  readonly place: NodePlacement;
  readonly featureLevel: number;
}

/** Whose folder it is, and where its data is. Throws `NodeStartError` when that is not as configured. */
function standingOf(runtime: Runtime, plan: OpenPlan, store: Store, hasHoles: boolean): Standing {
  // A later version may store what this one would take for damage, so the format and the level are looked at first.
  const found = readOwn(() => readIdentity(store));
  if (found !== undefined) checkIdentity(found, identityOf({ ...plan, format: FORMAT_VERSION }));
  refuseLaterLevel(store);
  const { progress, stored } = readOwnRecords(store, found, hasHoles);
  const featureLevel = readFeatureLevel(runtime, store, stored, found === undefined);
  const mark = decodeMark(runtime.disk.mark.read());
  // A first start that was cut off before its mark has written nothing else.
  const wasSalvaged = mark === undefined ? progress.batches > 0 : mark.salvagedIn > 0;
  const place = placementOf(store, plan, stored, found && { progress, wasSalvaged }, hasHoles);
  return { featureLevel, found, progress, place };
}

function refuseLaterLevel(store: Store): void {
  const record = store.get(Buffer.from(FEATURE_LEVEL_KEY, "latin1"));
  let level = 0;
  try {
    if (record !== undefined) level = openFeatureLevel(record);
  } catch (error) {
    // `readFeatureLevel` reports the damage.
    if (!(error instanceof RecordDamagedError)) throw error;
  }
  if (level > FEATURE_LEVEL)
    throw new NodeStartError(
      `the cluster was finalized for a later version of AtollDB (level ${level}, and this version knows ${FEATURE_LEVEL}), and nothing was changed: start the version that the other nodes have`,
    );
}

function identityOf({ format, layout, self }: Omit<FormedPlan, "minimumIncarnation">): Identity {
  return {
    formatVersion: format,
    clusterId: layout.clusterId,
    nodeId: self.nodeId,
    number: self.number,
    partitionCount: layout.partitionCount,
  };
}

/** Whether the store went back in time, as far as its mark tells. Throws `RecordDamagedError`. */
export function isBehindItsMark(store: Store, mark: MarkFile): boolean {
  return isBehind(readProgress(store), decodeMark(mark.read()));
}

/** Every life is begun in the store, then in the mark: a store that knows less of lives is of an earlier one. */
function isBehind(progress: Progress, mark: Mark | undefined): boolean {
  if (mark === undefined) return true;
  return mark.incarnation > progress.incarnation || mark.batches > progress.batches;
}

/** The identity and the progress are written together: one without the other is damage, too, unless a repair lost it. */
function readOwnRecords(
  store: Store,
  found: Identity | undefined,
  hasHoles: boolean,
): {
  readonly progress: Progress;
  readonly stored: Layout | undefined;
} {
  return readOwn(() => {
    const progress = readProgress(store);
    if (!hasHoles && (found === undefined) !== (progress.incarnation === 0))
      throw new RecordDamagedError("a record is missing");
    return { progress, stored: readStoredLayout(store) };
  });
}

/** What `read` answers. Throws `NodeStartError` where it finds damage. */
function readOwn<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof RecordDamagedError || error instanceof LayoutError)) throw error;
    throw new NodeStartError(
      `the data folder is damaged where it says whose it is and who the members are (${error.message}), and nothing was changed: if other nodes have its data, start with an empty folder, and the node catches up from them. Otherwise copy the folder aside, and make an empty file tables-unchecked in it: the next start then looks for damaged files, and repairs the store`,
    );
  }
}

function checkIdentity(found: Identity, wanted: Identity): void {
  if (found.formatVersion !== wanted.formatVersion && found.formatVersion !== FORMER_FORMAT_VERSION)
    throw new NodeStartError(
      `the data folder has format ${found.formatVersion}, and this version of AtollDB reads format ${wanted.formatVersion}; use the version that wrote it, or another folder`,
    );
  const wrong = (what: string, is: unknown, should: unknown): NodeStartError =>
    new NodeStartError(
      `the data folder belongs to ${what} ${String(is)}, and this node is configured as ${String(should)}; nothing was changed: use the folder's own configuration, or another folder`,
    );
  if (found.clusterId !== wanted.clusterId) throw wrong("cluster", found.clusterId, wanted.clusterId);
  if (found.nodeId !== wanted.nodeId) throw wrong("node", found.nodeId, wanted.nodeId);
  if (found.number !== wanted.number) throw wrong("member number", found.number, wanted.number);
  if (found.partitionCount !== wanted.partitionCount)
    throw wrong(
      "a cluster with a partition count of",
      found.partitionCount,
      `${wanted.partitionCount} (cluster.partitions)`,
    );
}

/**
 * By the clock, for what the disk has forgotten, and above all that the disk knows. A clock that was stepped back protects
 * nothing by itself. Then a peer that has met a later life, or closed it, refuses this one and names an incarnation to exceed.
 * That one, or what the disk knows, is exceeded by chance: a life that nobody met, and that was lost with its disk, may have
 * begun from the same.
 */
function nextIncarnation(
  runtime: Runtime,
  plan: OpenPlan,
  progress: Progress,
  mark: Mark | undefined,
): number {
  const least = Math.max(progress.incarnation + 1, (mark?.incarnation ?? 0) + 1, plan.minimumIncarnation);
  const byClock = incarnationAt(runtime.clock.wallMs());
  const incarnation = least > byClock ? exceeding(runtime, least) : byClock;
  if (incarnation > INCARNATION_MAX)
    throw new NodeStartError(
      "this node has used up all incarnations, which last until 2160: set this machine's clock",
    );
  checkClock(byClock, progress);
  return incarnation;
}

/**
 * Refuses a clock whose wrong time the folder would keep for good. A folder that begins too early cannot tell a second history from
 * the first (rule 26). A folder that was once used decades ahead is refused by all peers.
 */
function checkClock(byClock: number, { incarnation: last }: Progress): void {
  if (last === 0 && byClock === 1)
    throw new NodeStartError("this machine's clock shows a time before 2024; set it, and start again");
  if (last > 0 && byClock > last + INCARNATION_LEAD_MAX)
    throw new NodeStartError(
      "this machine's clock shows a time decades after the last start of this node; set it, and start again",
    );
}

function exceeding({ random }: Runtime, least: number): number {
  const left = Math.max(0, INCARNATION_MAX - least);
  return least + Math.floor(random.fraction() * Math.min(left, EXCEEDS_BY_MAX));
}

function begin(
  runtime: Runtime,
  { opened, identity, hasRegressed, hasHoles }: Prepared,
  done: (error: Error | undefined) => void,
): void {
  const { incarnation, batches, salvagedIn, hlc, left, store } = opened;
  const doubted = hasRegressed ? [...opened.partitions] : [];
  const forgottenPeers = hasHoles ? opened.layout.members : [];
  const changes: Change[] = [
    // Before the mark says that all is well from here on.
    ...doubted.map(([partition, record]) => partitionChange(partition, record)),
    { key: Buffer.from(IDENTITY_KEY, "latin1"), value: sealIdentity(identity) },
    { key: Buffer.from(PROGRESS_KEY, "latin1"), value: sealProgress({ incarnation, batches, hlc }) },
    { key: Buffer.from(LAYOUT_KEY, "latin1"), value: sealLayout(opened.layout) },
    { key: Buffer.from(FEATURE_LEVEL_KEY, "latin1"), value: sealFeatureLevel(opened.featureLevel) },
    { key: Buffer.from(ORIGINS_KEY, "latin1"), value: sealOrigins(opened.origins) },
    ...forgottenVotes(opened.votes),
    ...forgottenPeers.map(({ number }) => ({
      key: Buffer.from(peerKey(number), "latin1"),
      value: undefined,
    })),
    ...left.flatMap((partition) => [
      { key: Buffer.from(partitionKey(partition), "latin1"), value: undefined },
      { key: Buffer.from(catchUpKey(partition), "latin1"), value: sealCopy(partition) },
    ]),
  ];
  store.write(changes, true, (error) => {
    if (error !== undefined) return done(error);
    try {
      runtime.disk.mark.write(encodeMark({ incarnation, batches, salvagedIn, wasStoppedCleanly: false }));
    } catch (cause) {
      return done(cause instanceof Error ? cause : new NodeStartError(String(cause)));
    }
    runtime.disk.mark.sync(done);
  });
}
