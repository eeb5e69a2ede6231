/**
 * Gives a replica in doubt the rows here that are ahead of the clock (rule 13). Such a row may have a write that a quorum read has shown,
 * and that the other replica has lost with its disk. No clock tells of that write, so no catch-up brings it. Until the rows are given, this
 * node says beside its clock that it owes some, and the other replica does not count this one towards the end of its doubt.
 */
import type { ClockMessage } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { RowHandover } from "./row-handover.js";

/** How often handovers under way are looked at. */
const LOOK_MS = 25;

/** What one peer is owed on its present link. */
interface Debts {
  readonly handover: RowHandover;
  /** The partitions whose replica there is in doubt, and takes rows. */
  readonly due: Set<number>;
  /** Those whose rows it has got since its doubt began. */
  readonly paid: Set<number>;
}

export class OwedRows {
  readonly #environment: Environment;
  readonly #onPaid: (peer: number, partition: number) => void;
  readonly #byPeer = new Map<number, Debts>();
  #timer: Timer | undefined;

  /** @param onPaid hears that a peer has got all rows of a partition */
  constructor(environment: Environment, onPaid: (peer: number, partition: number) => void) {
    this.#environment = environment;
    this.#onPaid = onPaid;
  }

  /** Whether the peer has to wait for rows of this replica, if it is in doubt. */
  owes(peer: number, { partition, rows }: PartitionReplica): boolean {
    return rows.mayBeAhead && this.#byPeer.get(peer)?.paid.has(partition) !== true;
  }

  /** A peer has told its clock. A replica that has nothing gets no rows yet, because it could take no copy after that. */
  receive(from: number, { awaitsFirstCatchUp, isInDoubt, partition }: ClockMessage): void {
    if (!isInDoubt || awaitsFirstCatchUp === true) return this.#forget(from, partition);
    const debts = this.#debtsTo(from);
    if (debts.paid.has(partition)) return;
    debts.due.add(partition);
    this.#pay(from, debts, partition);
  }

  peerDown(peer: number): void {
    this.#byPeer.get(peer)?.handover.clear();
    this.#byPeer.delete(peer);
  }

  close(): void {
    this.#timer?.cancel();
    for (const peer of [...this.#byPeer.keys()]) this.peerDown(peer);
  }

  #debtsTo(peer: number): Debts {
    const debts = this.#byPeer.get(peer) ?? {
      handover: new RowHandover(this.#environment),
      due: new Set(),
      paid: new Set(),
    };
    this.#byPeer.set(peer, debts);
    return debts;
  }

  #forget(peer: number, partition: number): void {
    const debts = this.#byPeer.get(peer);
    debts?.paid.delete(partition);
    if (debts?.due.delete(partition) === true) debts.handover.forget(partition);
  }

  #pay(peer: number, debts: Debts, partition: number): void {
    const replica = this.#environment.replica(partition);
    if (replica === undefined || !this.#environment.view.isReplica(partition, peer))
      return this.#forget(peer, partition);
    const isEnough = (holders: ReadonlySet<number>): boolean => holders.has(peer);
    if (!debts.handover.isDone(replica, { since: 0, members: [peer], isEnough, withLater: false }))
      return this.#lookLater();
    this.#forget(peer, partition);
    debts.paid.add(partition);
    this.#onPaid(peer, partition);
  }

  #lookLater(): void {
    this.#timer ??= this.#environment.timers.after(LOOK_MS, () => {
      this.#timer = undefined;
      for (const [peer, debts] of this.#byPeer)
        for (const partition of [...debts.due]) this.#pay(peer, debts, partition);
    });
  }
}
