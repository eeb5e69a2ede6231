/**
 * Folders written before layouts were stored say all the same where their data was, in part. The sketches of a clean stop
 * are those of all partitions that the node held then; a clock with a dot of the node's last life is of one that it held in
 * that life. Only what is certain counts: where nothing contradicts the configuration, it is taken at its word.
 */
import { actorIncarnation, actorMember, type VersionVector } from "../../causality/index.js";
import { RecordDamagedError } from "../../codec/index.js";
import type { Store } from "../../runtime/index.js";
import type { Layout } from "../../topology/index.js";
import { readCheckpoint } from "./checkpoint.js";
import { type Progress, readIncarnation } from "./node-record.js";
import { readStoredPartition } from "./stored-partition.js";

/** How the layout contradicts the last life of the folder, for people; undefined when it does not for certain. */
export function formerPlacementFault(
  store: Store,
  layout: Layout,
  self: number,
  progress: Progress,
): string | undefined {
  const members = new Set(layout.members.map(({ number }) => number));
  const strangers = new Set<number>();
  let lacksAny = false;
  for (const [partition, replicas] of layout.replicaSets.entries()) {
    const clock = clockOf(store, partition);
    for (const [actor] of clock?.entries() ?? [])
      if (!members.has(actorMember(actor))) strangers.add(actorMember(actor));
    if (replicas.includes(self)) lacksAny ||= clock === undefined;
    else if (wasHeldLast(store, partition, clock, self, progress))
      return `partition ${partition} is here, and would be on other nodes${newcomers(store, layout, self)}`;
  }
  // Who ran with this list before has something of each partition that it gives to the node.
  if (!lacksAny || strangers.size === 0) return undefined;
  return `${[...strangers].map((number) => `member ${number}`).join(", ")} wrote here and is missing`;
}

function wasHeldLast(
  store: Store,
  partition: number,
  clock: VersionVector | undefined,
  self: number,
  { batches, incarnation }: Progress,
): boolean {
  if (readCheckpoint(store, partition, batches) !== undefined) return true;
  return (clock?.entries() ?? []).some(
    ([actor]) => actorMember(actor) === self && actorIncarnation(actor) === incarnation,
  );
}

/** Members that this node has never met are why, as a rule. */
function newcomers(store: Store, { members }: Layout, self: number): string {
  const unmet = members.filter(({ number }) => number !== self && !isKnown(store, number));
  return unmet.length === 0 ? "" : `; new to this node: ${unmet.map(({ nodeId }) => nodeId).join(", ")}`;
}

function isKnown(store: Store, member: number): boolean {
  return readable(() => readIncarnation(store, member)) !== 0;
}

function clockOf(store: Store, partition: number): VersionVector | undefined {
  return readable(() => readStoredPartition(store, partition))?.clock;
}

/** What is damaged says nothing for certain. */
function readable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RecordDamagedError) return undefined;
    throw error;
  }
}
