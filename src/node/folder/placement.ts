/**
 * Where a node stands: in which layout, and with which partitions. The layout is the one that the folder's data has. A
 * configuration that would have it elsewhere is refused: a node that served it would not show what it holds, and lose what
 * is written meanwhile once the configuration is put right.
 */
import { catchUpKey } from "../../replication/index.js";
import type { Store } from "../../runtime/index.js";
import { partitionKey } from "../../storage/index.js";
import {
  continueLayout,
  isJoinedAgain,
  type Layout,
  type Member,
  readdressed,
  viewOf,
} from "../../topology/index.js";
import { formerPlacementFault } from "./former-placement.js";
import type { Progress } from "./node-record.js";
import { NodeStartError } from "./node-start-error.js";
import { hasServed, isUnsettledIn } from "./stored-partition.js";

export interface NodePlacement {
  readonly layout: Layout;
  readonly self: Member;
  /** Partitions that it holds. */
  readonly held: readonly number[];
  /** Partitions that it held in an earlier layout, and of which the store may still have records. */
  readonly left: readonly number[];
  /**
   * Partitions of a repaired store that the layout does not give to the node. A damaged table may have taken the latest layout, so they
   * are not emptied: the other members may know a later one, which does. That holds for each start until a later one has come.
   */
  readonly kept: readonly number[];
}

interface Configured {
  readonly layout: Layout;
  readonly self: Member;
}

/** What the folder says of its last life; undefined in a new one. */
interface FormerLife {
  readonly progress: Progress;
  /** Its rows were salvaged once, which leaves replicas that know nothing as in a new folder. */
  readonly wasSalvaged: boolean;
}

/**
 * Throws `NodeStartError`.
 *
 * @param stored the layout of the last start; undefined in a folder that is older than that, or has lost it
 * @param hasHoles the store was repaired, and anything may be gone
 */
export function placementOf(
  store: Store,
  configured: Configured,
  stored: Layout | undefined,
  former: FormerLife | undefined,
  hasHoles: boolean,
): NodePlacement {
  const { nodeId, number } = configured.self;
  const layout = presentLayout(store, configured, stored, former);
  const self = layout.members.find((member) => member.nodeId === nodeId && member.number === number);
  if (self === undefined)
    throw new NodeStartError(`node ${nodeId} is not a member of layout ${layout.version}`);
  const view = viewOf(layout);
  const held = view.partitionsOf(number);
  const here = partitionsWithRecord(store, layout);
  const others = here.filter((partition) => !view.isReplica(partition, number));
  if (hasHoles && stored === undefined && here.length > 0 && others.length === here.length)
    throw layoutLost(nodeId);
  const kept = others.filter((partition) => hasHoles || isUnsettledIn(store, partition));
  const left = layout.version > 1 ? others.filter((partition) => !kept.includes(partition)) : [];
  return { layout, self, held, left, kept };
}

function layoutLost(nodeId: string): NodeStartError {
  return new NodeStartError(
    "the data folder was damaged and has lost the layout of the cluster, and by its configuration this node would hold none of the " +
      "partitions that are here. So it does not start, and keeps their rows. Delete the file joined-layout in the folder, if there " +
      `is one, and start with --join and --node ${nodeId}: then the node asks the cluster for the layout. ` +
      "Otherwise start with an empty folder, and the node catches up from the others",
  );
}

function presentLayout(
  store: Store,
  configured: Configured,
  stored: Layout | undefined,
  former: FormerLife | undefined,
): Layout {
  const { layout, self } = configured;
  if (stored === undefined) {
    const fault = former && formerPlacementFault(store, layout, self.number, former.progress);
    if (fault !== undefined) throw contradiction([fault]);
    return layout;
  }
  const continuation = continueLayout(stored, layout);
  if (continuation.kind === "continued") return continuation.layout;
  // A list may be put right as long as nothing was served by it.
  const isUnused =
    stored.version === 1 && former?.wasSalvaged === false && !hasServed(store, stored.partitionCount);
  if (isUnused && stored.partitionCount === layout.partitionCount) return layout;
  if (isJoinedAgain(stored, layout, self)) return readdressed(stored, layout);
  throw contradiction(continuation.differences);
}

function contradiction(differences: readonly string[]): NodeStartError {
  return new NodeStartError(
    `the configuration has other members, hosts or copies than the data folder: ${differences.join("; ")}. ` +
      "With it the node would hide rows, so it does not start, and nothing was changed. Put the former list back: " +
      'a new node joins with "atoll start --join", and one that is gone for good is removed with "atoll admin remove-member"',
  );
}

/** All partitions of which the store may have anything, whatever its layout. */
export function partitionsIn(store: Store, { held, layout }: NodePlacement): readonly number[] {
  return [...new Set([...held, ...partitionsWithRecord(store, layout)])];
}

/** A partition that is being emptied has the record of a catch-up that did not end. */
function partitionsWithRecord(store: Store, layout: Layout): number[] {
  return [...layout.replicaSets.keys()].filter((partition) =>
    [partitionKey(partition), catchUpKey(partition)].some(
      (key) => store.get(Buffer.from(key, "latin1")) !== undefined,
    ),
  );
}
