/** Reads the state that the store holds from the last run, about peers and about each partition of this node. */
import { AccessList } from "../../access/index.js";
import { VersionVector } from "../../causality/index.js";
import {
  type CodedCells,
  type PartitionRecord,
  RecordDamagedError,
  sealRecord,
  writePartition,
} from "../../codec/index.js";
import {
  fetchedKey,
  forgottenKey,
  newDoubt,
  openFetched,
  openForgotten,
  type StoredReplica,
} from "../../replica/index.js";
import {
  ACCESS_KEY,
  abstention,
  type CatchUpRecord,
  catchUpKey,
  FEATURE_LEVEL_KEY,
  isAbstention,
  LEVEL_OF_FIRST_RELEASE,
  LEVEL_OF_UNASKED,
  LEVEL_UNTOLD,
  type LogAge,
  logAgesKey,
  openAccess,
  openCatchUp,
  openFeatureLevel,
  openLogAges,
  openPeer,
  openUnheard,
  openVote,
  openWitness,
  type PeerRecord,
  peerKey,
  type StoredEntries,
  type StoredWitness,
  sealVote,
  UNHEARD_KEY,
  VOTE_KEYS,
  type VoteRecord,
  WITNESS_KEY,
} from "../../replication/index.js";
import type { Change, Runtime, Store } from "../../runtime/index.js";
import {
  copyRange,
  type FenceKind,
  fenceRange,
  numberOfFence,
  partitionKey,
  type StoreKey,
} from "../../storage/index.js";
import { EPOCH_VERSIONS, type Layout } from "../../topology/index.js";
import { readCheckpoint } from "./checkpoint.js";
import type { Mark } from "./mark.js";
import { type Progress, readIncarnation } from "./node-record.js";
import type { NodePlacement } from "./placement.js";
import { readAll } from "./read-all.js";
import { readStoredPartition } from "./stored-partition.js";

/** A damaged one is as good as none: the member tells its incarnation in its next Hello. */
export function readIncarnations(
  runtime: Runtime,
  store: Store,
  { layout }: NodePlacement,
): Map<number, number> {
  const incarnations = new Map<number, number>();
  for (const { number } of layout.members) {
    try {
      incarnations.set(number, readIncarnation(store, number));
    } catch (error) {
      if (!(error instanceof RecordDamagedError)) throw error;
      runtime.log.error(
        { member: number },
        "the record of a member's incarnation is damaged; the member reports it when it connects",
      );
    }
  }
  return incarnations;
}

/** A damaged one is as good as none: the member is lost anew, or is back, and tells what it holds. */
export function readPeers(
  runtime: Runtime,
  store: Store,
  { layout }: NodePlacement,
): Map<number, PeerRecord> {
  const members = layout.members.map(({ number }) => number);
  return readEach(members, store, peerKey, openPeer, (member) =>
    runtime.log.error(
      { member },
      "the record of a peer's absence and clocks is damaged; the peer reports them again when it connects",
    ),
  );
}

/** A damaged one is as good as none: the other members have the same, and tell it. */
export function readAccess(runtime: Runtime, store: Store): AccessList {
  const record = store.get(Buffer.from(ACCESS_KEY, "latin1"));
  if (record === undefined) return new AccessList();
  try {
    return openAccess(record);
  } catch (error) {
    if (!(error instanceof RecordDamagedError)) throw error;
    runtime.log.error(
      {},
      "the record of users and their rights is damaged; if there are other members, they tell them again",
    );
    return new AccessList();
  }
}

/** A damaged one is as good as none: the members tell it again. */
export function readWitness(runtime: Runtime, store: Store): Required<StoredWitness> {
  const read = <Value>(key: StoreKey, open: (record: Buffer) => Value): Value | undefined => {
    const record = store.get(Buffer.from(key, "latin1"));
    try {
      return record && open(record);
    } catch (error) {
      if (!(error instanceof RecordDamagedError)) throw error;
      runtime.log.error({}, "the record of how far the stores of members have got is damaged");
      return undefined;
    }
  };
  return {
    witnessed: read(WITNESS_KEY, openWitness) ?? new Map(),
    unheard: read(UNHEARD_KEY, openUnheard) ?? new Map(),
  };
}

/**
 * See `FeatureLevel`. A damaged one is as good as none: the other members have the same, and tell it. A node that is alone may have
 * to be finalized again.
 *
 * @param layout that of the folder's data, if it is kept there
 * @param isNew whether there is no data
 */
export function readFeatureLevel(
  runtime: Runtime,
  store: Store,
  layout: Layout | undefined,
  isNew: boolean,
): number {
  const record = store.get(Buffer.from(FEATURE_LEVEL_KEY, "latin1"));
  if (record === undefined) return isNew ? LEVEL_UNTOLD : levelWithoutRecord(store, layout);
  try {
    return openFeatureLevel(record);
  } catch (error) {
    if (!(error instanceof RecordDamagedError)) throw error;
    runtime.log.error(
      {},
      "the record of what the cluster was finalized for is damaged; if there are other members, they tell it again",
    );
    return levelWithoutRecord(store, layout);
  }
}

/**
 * The first release knew no users and no votes, and kept a layout only after a member was removed. Later versions always keep
 * it.
 */
function levelWithoutRecord(store: Store, layout: Layout | undefined): number {
  const hasLaterRecord = [ACCESS_KEY, ...VOTE_KEYS].some(
    (key) => store.get(Buffer.from(key, "latin1")) !== undefined,
  );
  const isLater = hasLaterRecord || layout?.version === 1 || layout?.isManaged === true;
  return isLater ? LEVEL_OF_UNASKED : LEVEL_OF_FIRST_RELEASE;
}

/**
 * Whoever forgets a promise may help to make two layouts of one version. So with a damaged record, the member votes for none before it
 * has asked the others.
 *
 * @param isIncomplete the store has holes or went back, so the latest votes may be gone
 */
export function readVotes(
  runtime: Runtime,
  store: Store,
  { layout }: NodePlacement,
  isIncomplete: boolean,
): readonly VoteRecord[] {
  const forgotten = abstention(layout.version + 1);
  const known = VOTE_KEYS.flatMap((key) => {
    const record = store.get(Buffer.from(key, "latin1"));
    if (record === undefined) return [];
    try {
      const vote = openVote(key, record);
      // A vote to give members up stays on the disk. Under a later layout, it would pass for the vote on the next version.
      return key === VOTE_KEYS[1] && vote.version < layout.version + EPOCH_VERSIONS ? [] : [vote];
    } catch (error) {
      if (!(error instanceof RecordDamagedError)) throw error;
      runtime.log.error(
        {},
        "the record of this node's votes is damaged; it votes for the next layout once it has asked the other members",
      );
      return [forgotten];
    }
  });
  return isIncomplete ? [...known, forgotten] : known;
}

/** Has to be durable before the store counts as whole, for the next start has forgotten as much. */
export function forgottenVotes(votes: readonly VoteRecord[]): Change[] {
  const [key] = VOTE_KEYS;
  return votes
    .filter(isAbstention)
    .map((vote) => ({ key: Buffer.from(key, "latin1"), value: sealVote(key, vote) }));
}

/** A damaged one is as good as none: the catch-up begins again. */
export function readCatchUps(
  runtime: Runtime,
  store: Store,
  { held }: NodePlacement,
): Map<number, CatchUpRecord> {
  return readEach(held, store, catchUpKey, openCatchUp, (partition) =>
    runtime.log.error({ partition }, "the record of a catch-up is damaged; the catch-up starts again"),
  );
}

/** A damaged one is as good as none: the log is kept for longer. */
export function readLogAges(
  runtime: Runtime,
  store: Store,
  { held }: NodePlacement,
): Map<number, readonly LogAge[]> {
  return readEach(held, store, logAgesKey, openLogAges, (partition) =>
    runtime.log.error(
      { partition },
      "the record of the ages of a log is damaged; the log is kept for longer",
    ),
  );
}

/** The records of those that have one, without those that are damaged. */
function readEach<Value>(
  ids: readonly number[],
  store: Store,
  keyOf: (id: number) => StoreKey,
  open: (id: number, bytes: Buffer) => Value,
  reportDamage: (id: number) => void,
): Map<number, Value> {
  const values = new Map<number, Value>();
  for (const id of ids) {
    const record = store.get(Buffer.from(keyOf(id), "latin1"));
    if (record === undefined) continue;
    try {
      values.set(id, open(id, record));
    } catch (error) {
      if (!(error instanceof RecordDamagedError)) throw error;
      reportDamage(id);
    }
  }
  return values;
}

export function readPartitions(
  runtime: Runtime,
  store: Store,
  { held }: NodePlacement,
  hasRegressed: boolean,
): Map<number, StoredReplica> {
  const partitions = new Map<number, StoredReplica>();
  const forgotten = readEach(held, store, forgottenKey, openForgotten, (partition) =>
    runtime.log.error(
      { partition },
      "the record of past writers is damaged; old sessions and watches may have to begin anew",
    ),
  );
  const fetched = readEach(held, store, fetchedKey, openFetched, (partition) =>
    runtime.log.error(
      { partition },
      "the record of unfinished catch-ups is damaged; until the replica has caught up, a backup may have a part of a batch",
    ),
  );
  for (const partition of held) {
    const record = readPartitionRecord(store, partition);
    // Whom it had heard out by then counts no more: what was heard since is forgotten, too.
    const doubt = hasRegressed ? newDoubt(record.doubt?.cause ?? "regressed") : record.doubt;
    partitions.set(partition, {
      ...record,
      doubt,
      forgotten: forgotten.get(partition),
      fetchedUnder: fetched.get(partition),
    });
  }
  return partitions;
}

export function partitionChange(partition: number, record: PartitionRecord): Change {
  const key = partitionKey(partition);
  return {
    key: Buffer.from(key, "latin1"),
    value: sealRecord(key, (writer) => writePartition(writer, record)),
  };
}

/** After anything but a clean stop nothing is known, unless the folder is new. */
export function readSketches(
  store: Store,
  { held }: NodePlacement,
  progress: Progress | undefined,
  mark: Mark | undefined,
  wasRepaired: boolean,
): Map<number, CodedCells | "empty"> {
  const sketches = new Map<number, CodedCells | "empty">();
  if (wasRepaired) return sketches;
  if (progress !== undefined && mark?.wasStoppedCleanly !== true) return sketches;
  for (const partition of held) {
    const known = progress === undefined ? "empty" : readCheckpoint(store, partition, progress.batches);
    if (known !== undefined) sketches.set(partition, known);
  }
  return sketches;
}

/** Without a record the replica knows nothing: it catches up like a new one. Throws `RecordDamagedError`. */
function readPartitionRecord(store: Store, partition: number): PartitionRecord {
  const record = readStoredPartition(store, partition);
  return record ?? { clock: new VersionVector(), floor: new VersionVector(), doubt: newDoubt("empty") };
}

/** Reads all that the store holds beside its partitions, before the node tells anybody anything. */
export function readStoredEntries(
  store: Store,
  done: (error: Error | undefined, entries: StoredEntries) => void,
): void {
  const copies: StoredEntries["copies"][number][] = [];
  const fences: StoredEntries["fences"][number][] = [];
  const takeCopy = (key: StoreKey, record: Buffer): void => {
    copies.push({ key, bytes: record.length });
  };
  const readFences = (kind: FenceKind, next: (error: Error | undefined) => void): void => {
    const take = (key: StoreKey, record: Buffer): void => {
      fences.push({ kind, number: numberOfFence(key), record });
    };
    readAll(store, (after) => fenceRange(kind, after), take, next);
  };
  const end = (error: Error | undefined): void => done(error, { copies, fences });
  readAll(store, copyRange, takeCopy, (error) => {
    if (error !== undefined) return end(error);
    readFences("done", (failure) => (failure === undefined ? readFences("promised", end) : end(failure)));
  });
}
