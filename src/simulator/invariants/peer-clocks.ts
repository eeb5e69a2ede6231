/**
 * (moves) A node does not remember a copy that its peer has dropped (rule 25). Levels, handovers and the quarantine rely on the clocks that it keeps
 * of its peers. A client would see a wrong one only after further faults, so this check reads them from the disks.
 */
import { formatDot, VersionVector } from "../../causality/index.js";
import { RecordDamagedError } from "../../codec/index.js";
import { openPeer, peerKey } from "../../replication/index.js";
import type { StoreKey } from "../../storage/index.js";
import { type Layout, viewOf } from "../../topology/index.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import { layoutOn } from "../ledgers/disk-layouts.js";
import { Violation } from "../violation.js";

interface Disk {
  peek(key: StoreKey): Buffer | undefined;
}

export class PeerClockChecks {
  readonly #clocks: Pick<DiskClocks, "heldBy">;
  /** By partition, the members that have lost it with an abort, and had never been in its replica set. */
  readonly #aborted = new Map<number, Set<number>>();
  /** By partition and member. A node that has skipped layouts cannot know that such a replica has left and come back. */
  readonly #wasInSet = new Set<string>();

  constructor(clocks: Pick<DiskClocks, "heldBy">) {
    this.#clocks = clocks;
  }

  /** The first node has stored a later layout. */
  advanced(previous: Layout, next: Layout): void {
    for (const [partition, set] of previous.replicaSets.entries()) {
      for (const member of set) this.#wasInSet.add(`${partition}/${member}`);
      const aborted = this.#aborted.get(partition) ?? new Set();
      for (const member of viewOf(previous).replicaSet(partition)) {
        if (viewOf(next).isReplica(partition, member)) continue;
        if (this.#wasInSet.has(`${partition}/${member}`)) aborted.delete(member);
        else this.#aborted.set(partition, aborted.add(member));
      }
    }
  }

  /** A node is checked only while it has the latest layout. */
  check(node: number, disk: Disk, latest: Layout | undefined): void {
    if (this.#aborted.size === 0 || latest === undefined || layoutOn(disk)?.version !== latest.version)
      return;
    const view = viewOf(latest);
    for (const [partition, peers] of this.#aborted)
      for (const peer of peers) {
        if (!view.isReplica(partition, node) || !view.isReplica(partition, peer)) continue;
        const held = this.#clocks.heldBy(peer, partition) ?? new VersionVector();
        const dot = clockOn(disk, peer, partition)?.dots.find(
          (each) => !held.covers(each.actor, each.counter),
        );
        if (dot !== undefined)
          throw new Violation(
            "moves",
            `node ${node} counts on node ${peer} for ${formatDot(dot)} of partition ${partition} in layout ${latest.version}, and that node has dropped it with an abort`,
          );
      }
  }
}

function clockOn(disk: Disk, peer: number, partition: number): VersionVector | undefined {
  const record = disk.peek(peerKey(peer));
  try {
    return record && openPeer(peer, record).clocks.get(partition);
  } catch (error) {
    if (error instanceof RecordDamagedError) return undefined;
    throw error;
  }
}
