/**
 * Records which replicas have told a peer that it need not keep its log for them, before their disks show why. A layout renews the doubt of a
 * replica that is still being filled. The replica says so at once, and a slow disk writes the batch with that layout and that doubt much later.
 */
import { type Dot, VersionVector } from "../../causality/index.js";
import { readMessagesOf } from "../../codec/index.js";

type EverHeld = (node: number, partition: number) => VersionVector | undefined;

export class LogWaivers {
  readonly #everHeld: EverHeld;
  /** By sender and receiver, the partitions whose last clock has waived the log. A pair without any has no entry. */
  readonly #open = new Map<string, Set<number>>();
  /** By sender, receiver and partition, what the receiver had when the last waiver ended. Its slow disk may write the trimmed log later. */
  readonly #ended = new Map<string, VersionVector>();

  /** @param everHeld all clocks that were ever on a disk, joined */
  constructor(everHeld: EverHeld) {
    this.#everHeld = everHeld;
  }

  /** @param lacksLayout the disk of the sender does not have the latest layout yet */
  frameDelivered(from: number, to: number, frame: Buffer, lacksLayout: boolean): void {
    const pair = `${from}/${to}`;
    if (!lacksLayout && !this.#open.has(pair)) return;
    const open = this.#open.get(pair) ?? new Set<number>();
    readMessagesOf(["clock"], frame, ({ awaitsFirstCatchUp, partition }) => {
      if (awaitsFirstCatchUp === true) {
        if (lacksLayout) open.add(partition);
      } else if (open.delete(partition))
        this.#ended.set(`${pair}/${partition}`, this.#everHeld(to, partition)?.copy() ?? new VersionVector());
    });
    if (open.size > 0) this.#open.set(pair, open);
    else this.#open.delete(pair);
  }

  /** Whether a replica has allowed a peer to trim this dot from its log. */
  isWaived(replica: number, peer: number, partition: number, { actor, counter }: Dot): boolean {
    const pair = `${replica}/${peer}`;
    if (this.#open.get(pair)?.has(partition) === true) return true;
    return this.#ended.get(`${pair}/${partition}`)?.covers(actor, counter) === true;
  }
}
