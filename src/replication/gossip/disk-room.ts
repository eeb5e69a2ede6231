/**
 * Keeps disks from filling up. A node whose disk is nearly full tells all members. The coordinators of its region then refuse
 * writes that would add to its partitions, until it has room again. Deletes go on, because they make room, and so does
 * everything that replication, reads and subscriptions need.
 *
 * Coordinators of other regions do not refuse: a region never stops because of another one. What they write still arrives here,
 * so the disk may fill up all the same. The node then ends, and gets what it lacks once there is room.
 */
import { FEATURES, SUBSCRIPTION_BUCKET } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure, KeyWrite, WriteOperation } from "../operations/operation.js";

const TELL_MS = 5_000;
/** So long after it was last told, a disk has room again. A message may be lost. */
const COUNTS_FOR_MS = 3 * TELL_MS;
/** The largest row of a subscription is the position in a share, which has a clock for each of its partitions. */
const SUBSCRIPTION_ROW_BYTES_MAX = 64 * 1024;

export class DiskRoom {
  readonly #environment: Environment;
  /** When each member last told that its disk is nearly full, on the monotonic clock. */
  readonly #toldAtMs = new Map<number, number>();
  #isLow = false;
  #timer: Timer | undefined;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  get isLow(): boolean {
    return this.#isLow;
  }

  /** Whether the disk of this node is nearly full. */
  set isLow(isLow: boolean) {
    if (isLow === this.#isLow) return;
    this.#isLow = isLow;
    this.#timer?.cancel();
    this.#timer = isLow ? this.#environment.timers.every(TELL_MS, () => this.#tellAll()) : undefined;
    if (isLow) this.#tellAll();
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** The peer may have restarted, or was not reached when it was last told. */
  peerUp(peer: number): void {
    if (this.#isLow) this.#tell(peer);
  }

  receive(from: number): void {
    this.#toldAtMs.set(from, this.#environment.clock.monotonicMs());
  }

  /** Why a write must not add to a partition now. Undefined if it may, or if it makes room. */
  refusal(write: WriteOperation, partition: number): Failure | undefined {
    const nodeId = this.fullReplicaOf(partition);
    if (nodeId === undefined || !isGrowing(write)) return undefined;
    return failure(
      "OVERLOADED",
      `the disk of ${nodeId} is nearly full; nothing was written. Deletes and reads go on: make room, or add a node`,
      { nodeId },
    );
  }

  /** Whether the disk of any node may be nearly full. It costs nothing to ask. */
  get isTight(): boolean {
    return this.#isLow || this.#toldAtMs.size > 0;
  }

  /** The replica in this region whose disk is nearly full, so that the partition takes no values. Undefined without one. */
  fullReplicaOf(partition: number): string | undefined {
    if (!this.isTight) return undefined;
    const { self, view } = this.#environment;
    // No write waits for a node that still copies the partition, or has handed it over.
    const full = view
      .replicasIn(partition, self.region)
      .find((member) => view.isVoter(partition, member) && this.#isFull(member));
    return full === undefined ? undefined : view.memberByNumber(full)?.nodeId;
  }

  #isFull(member: number): boolean {
    const { clock, self } = this.#environment;
    if (member === self.number) return this.#isLow;
    const toldAtMs = this.#toldAtMs.get(member);
    if (toldAtMs === undefined) return false;
    if (clock.monotonicMs() - toldAtMs < COUNTS_FOR_MS) return true;
    this.#toldAtMs.delete(member);
    return false;
  }

  #tellAll(): void {
    const { self, view } = this.#environment;
    for (const { number } of view.layout.members) if (number !== self.number) this.#tell(number);
  }

  #tell(member: number): void {
    const { links, liveness } = this.#environment;
    if (liveness.featuresOf(member) >= FEATURES.reports) links.send(member, { type: "disk-low" });
  }
}

/** Whether the write may take more space than it frees. */
function isGrowing(write: WriteOperation): boolean {
  return write.kind === "batch" ? write.writes.some(adds) : adds(write);
}

function adds(write: KeyWrite): boolean {
  if (write.kind === "delete") return false;
  // Consumers renew the same few rows, and get no changes without that.
  if (write.kind === "put")
    return (
      write.address.bucket !== SUBSCRIPTION_BUCKET || write.value.data.length > SUBSCRIPTION_ROW_BYTES_MAX
    );
  return write.changes.some(({ action }) => {
    if (action.kind === "set-flag") return action.isEnabled;
    return action.kind !== "clear" && action.kind !== "remove-members";
  });
}
