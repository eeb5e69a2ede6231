/**
 * The source's side of a copy: it keeps a snapshot of the partition while a peer asks for it page by page, because all
 * pages have to be of one moment. A snapshot that nobody asks for any more is closed, since the disk keeps what was
 * overwritten in the meantime.
 */
import {
  type CatchUpPage,
  type CatchUpRequest,
  type CopyRequest,
  FEATURES,
  StoredEntries,
} from "../../codec/index.js";
import type { PartitionReplica, PartitionSnapshot } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import { isRowOf, rowRange, type StoreKey } from "../../storage/index.js";
import type { Environment } from "../environment.js";

const SNAPSHOTS_MAX = 128;
/** With the lowest budget of bytes, a receiver of many partitions takes half a minute for the next page of each. */
const UNUSED_MS = 120_000;
/** Building or taking a page blocks the node for some milliseconds. Beside clients, a page has only a part of that size. */
const PAGE_ENTRIES = 2_048;
const PAGE_ENTRIES_BESIDE_LIVE = 256;
const BYTES_PART_BESIDE_LIVE = 1 / 4;

interface Served {
  readonly peer: number;
  readonly partition: number;
  readonly session: number;
  readonly snapshot: PartitionSnapshot;
  timer: Timer;
  /** The link to the peer has broken since its last request. */
  isInterrupted: boolean;
  /** It is kept for a repeated request, because the snapshot cannot be read once it is verified. */
  lastPage?: CatchUpPage["body"];
  /** Answers the request whose page is being read. */
  waiting?: ((body: CatchUpPage["body"]) => boolean) | undefined;
}

export class ServedCopies {
  readonly #environment: Environment;
  readonly #pageBytes: number;
  /** By peer and partition. */
  readonly #served = new Map<string, Served>();

  constructor(environment: Environment, pageBytes: number) {
    this.#environment = environment;
    this.#pageBytes = pageBytes;
  }

  /**
   * Answers a request of a peer for the next entries.
   * @param answer returns false if the answer was dropped; the request then comes again
   */
  serve(
    from: number,
    { copy = { after: undefined }, partition, session }: CatchUpRequest,
    replica: PartitionReplica,
    answer: (body: CatchUpPage["body"]) => boolean,
  ): void {
    const name = `${from}/${partition}`;
    if (!isOfferAhead(partition, copy))
      return void answer(refused("the offer is not of the rows that follow"));
    if (copy.after === undefined) return this.#begin(from, name, { copy, session }, replica, answer);
    const served = this.#served.get(name);
    if (served?.session !== session) return void answer(CLOSED);
    if (copy.after.toString("latin1") >= rowRange(partition).to)
      return void answer(refused("the key lies behind the partition"));
    this.#read(from, name, served, copy, answer);
  }

  /** The peer may come back and go on, so its snapshots stay, unless others need the room. */
  peerDown(peer: number): void {
    for (const served of this.#served.values()) if (served.peer === peer) served.isInterrupted = true;
  }

  /**
   * After an abort, nobody asks for the rest of a copy, and its snapshot would keep replaced tables for minutes. A snapshot also ends with its
   * replica, because each page needs the notes of that replica's log.
   */
  layoutChanged(): void {
    const { self, view } = this.#environment;
    for (const [name, { partition, peer, waiting }] of this.#served) {
      const isHeld = view.isReplica(partition, self.number);
      if (!isHeld || !view.isReplica(partition, peer)) this.#end(name);
      if (!isHeld) waiting?.(CLOSED);
    }
  }

  /** Ends all copies while the node goes on. A closed snapshot gives no page, so whoever waits for one is refused. */
  giveUp(): void {
    const ended = [...this.#served.values()];
    this.close();
    for (const { waiting } of ended) waiting?.(CLOSED);
  }

  close(): void {
    for (const name of [...this.#served.keys()]) this.#end(name);
  }

  #begin(
    from: number,
    name: string,
    { copy, session }: { readonly copy: CopyRequest; readonly session: number },
    replica: PartitionReplica,
    answer: (body: CatchUpPage["body"]) => boolean,
  ): void {
    this.#end(name);
    if (replica.doubt !== undefined) return void answer(refused("the source is itself in doubt"));
    const most = knob("served-copies", SNAPSHOTS_MAX);
    if (this.#served.size >= most) this.#endOneInterrupted();
    if (this.#served.size >= most) return void answer(refused("the source serves too many copies"));
    replica.snapshot((snapshot) => {
      this.#end(name);
      const { partition } = replica;
      const served = {
        peer: from,
        partition,
        session,
        snapshot,
        timer: this.#endLater(name),
        isInterrupted: false,
      };
      this.#served.set(name, served);
      this.#read(from, name, served, copy, answer);
    });
  }

  #read(
    from: number,
    name: string,
    served: Served,
    copy: CopyRequest,
    answer: (body: CatchUpPage["body"]) => boolean,
  ): void {
    const { record } = served.snapshot;
    served.timer.cancel();
    served.timer = this.#endLater(name);
    served.isInterrupted = false;
    if (record === undefined || record.doubt !== undefined) {
      this.#end(name);
      return void answer(refused("the source has nothing, or was in doubt"));
    }
    const finish = (page: CatchUpPage["body"]): void => {
      if (answer(page) && this.#served.get(name) === served) this.#end(name);
    };
    if (served.lastPage !== undefined) return finish(served.lastPage);
    const { isPresent } = this.#environment.live;
    const most = {
      entries: knob("copy-page-entries", isPresent ? PAGE_ENTRIES_BESIDE_LIVE : PAGE_ENTRIES),
      bytes: this.#pageBytes * (isPresent ? BYTES_PART_BESIDE_LIVE : 1),
    };
    const features = this.#environment.liveness.featuresOf(from);
    const logAs =
      features >= FEATURES.chunks
        ? "chunks"
        : features >= FEATURES.journals
          ? "entries"
          : "entries and index";
    served.waiting = answer;
    served.snapshot.stored(copy, most, logAs, (read, isLast, compared) => {
      const entries = StoredEntries.of(read);
      const page = { kind: "copy", target: record.clock, floor: record.floor, entries, isLast } as const;
      if (!isLast) {
        served.waiting = undefined;
        return void answer(compared === undefined ? page : { ...page, compared });
      }
      served.snapshot.verify(() => {
        served.waiting = undefined;
        served.lastPage = page;
        finish(page);
      });
    });
  }

  #endOneInterrupted(): void {
    for (const [name, { isInterrupted }] of this.#served) if (isInterrupted) return this.#end(name);
  }

  #endLater(name: string): Timer {
    return this.#environment.timers.after(UNUSED_MS, () => this.#end(name));
  }

  #end(name: string): void {
    const served = this.#served.get(name);
    this.#served.delete(name);
    served?.timer.cancel();
    served?.snapshot.close();
  }
}

function isOfferAhead(partition: number, { after, offer }: CopyRequest): boolean {
  if (offer === undefined) return true;
  const isRow = isRowOf(partition, offer.upTo.toString("latin1") as StoreKey);
  return isRow && (after === undefined || offer.upTo.compare(after) > 0);
}

const CLOSED = refused("the snapshot of the copy is closed");

function refused(reason: string): CatchUpPage["body"] {
  return { kind: "refused", reason };
}
