/**
 * Each node's peers bear witness to how far its store has got. A store counts its batches, and a mark beside it shows if the store
 * went back in time (rule 13). Whoever restores a whole machine restores the mark, too. So a node tells its peers how many batches
 * are durable, and hears from them at the beginning of each link what an earlier incarnation has told them.
 *
 * A node that hears from a peer only in a later life than the one whose store went back may have counted beyond what that peer knows.
 * So it keeps on its disk, for each peer that it has not heard since, the lowest number with which its store was opened. Until that is
 * settled, it tells the peer no higher number, and the peer goes on reminding it.
 *
 * What a peer holds of a node's writes proves nothing by itself: they are sent while their batch is on its way to the disk, and a
 * crash may lose that batch.
 */
import { FEATURES, openRecord, sealRecord } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import { metaKey, type StoreKey } from "../../storage/index.js";
import type { Environment } from "../environment.js";

/** Peers hear at least so often how many batches are durable. Nobody notices the loss of later ones. */
const TELL_MS = 500;
/**
 * A store that went back may have had batches of which it told nobody, and a backup of that state may be restored later. So the count
 * goes on this far above what peers know, and such a backup is behind it, too. A node that is cut off needs days for so many batches.
 */
const UNTOLD_BATCHES_MAX = 2 ** 30;

export const WITNESS_KEY: StoreKey = metaKey("witness");
export const UNHEARD_KEY: StoreKey = metaKey("unheard");

/** What a member has told of its store. */
interface Told {
  readonly incarnation: number;
  readonly batches: number;
}

/** By member. */
export type Witnessed = ReadonlyMap<number, Told>;

/** By member that was not heard since, the lowest number of batches with which the store was opened. */
export type Unheard = ReadonlyMap<number, number>;

/** What the store has of both. */
export interface StoredWitness {
  readonly witnessed: Witnessed;
  readonly unheard?: Unheard;
}

/** The batches of this node's store, counted over all incarnations. */
export interface BatchNumbers {
  /** The number of the last durable one. */
  readonly durable: number;
  /** The store may have lost batches up to this number. */
  continueAfter(lost: number): void;
}

export class StoreWitness {
  readonly #environment: Environment;
  readonly #batches: BatchNumbers;
  /** The last batch that the store had when it was opened. */
  readonly #openedWith: number;
  readonly #witnessed: Map<number, Told>;
  readonly #unheard: Map<number, number>;
  /** Those of them that were heard by now, which is on its way to the disk. */
  readonly #heard = new Set<number>();
  /** By peer, the number that it was told last. */
  readonly #told = new Map<number, number>();
  #isSaved = false;
  /** Called once, when a peer knows of batches that the store did not have when it was opened. */
  #wentBack: (() => void) | undefined;
  #timer: Timer | undefined;

  constructor(
    environment: Environment,
    batches: BatchNumbers,
    { unheard, witnessed }: StoredWitness,
    wentBack: () => void,
  ) {
    this.#environment = environment;
    this.#batches = batches;
    this.#openedWith = batches.durable;
    this.#witnessed = new Map(witnessed);
    const others = environment.view.layout.members.filter(({ number }) => number !== environment.self.number);
    this.#unheard = new Map(
      others.map(({ number }) => [
        number,
        Math.min(unheard?.get(number) ?? batches.durable, batches.durable),
      ]),
    );
    this.#wentBack = wentBack;
  }

  start(): void {
    this.#timer = this.#environment.timers.every(TELL_MS, () => this.#tellNews(() => true));
  }

  close(): void {
    this.#timer?.cancel();
  }

  peerUp(peer: number): void {
    this.#tell(peer);
  }

  /** Adds the number to the frames of this turn. It gets a frame of its own only where there has been none for a while. */
  beforeFlush(): void {
    const { links } = this.#environment;
    this.#tellNews((peer) => links.hasMessages(peer));
  }

  /** Tells some peers the number, if it has changed, or if they have to be reminded. */
  #tellNews(isAmong: (peer: number) => boolean): void {
    const { self, view } = this.#environment;
    const { durable } = this.#batches;
    for (const { number } of view.layout.members) {
      if (number === self.number || !isAmong(number)) continue;
      const own = this.#unheard.get(number) ?? durable;
      if (this.#told.get(number) !== own || this.#reminderFor(number) > 0) this.#tell(number);
    }
  }

  /** @param known what an earlier incarnation of this node has told the peer, until this one has told more; otherwise 0 */
  receive(from: number, { known, own }: { readonly known: number; readonly own: number }): void {
    const before = this.#witnessed.get(from);
    const incarnation = this.#environment.liveness.incarnationOf(from);
    // A store that lost batches counts fewer, until the reminder has come.
    if (
      before === undefined ||
      own > before.batches ||
      (own === before.batches && incarnation > before.incarnation)
    ) {
      this.#witnessed.set(from, { incarnation, batches: own });
      this.#isSaved = false;
    }
    const openedWith = this.#unheard.get(from) ?? this.#openedWith;
    this.#noteHeard(from);
    if (known <= openedWith) return;
    this.#batches.continueAfter(known + UNTOLD_BATCHES_MAX);
    this.#wentBack?.();
    this.#wentBack = undefined;
    // All replicas are in doubt now, and others can say nothing more.
    for (const member of this.#unheard.keys()) this.#noteHeard(member);
  }

  /** Adds what peers have told to the batch that is about to be written, which has the writes that came with it. */
  save(): void {
    if (this.#isSaved) return;
    this.#isSaved = true;
    const { commit, view } = this.#environment;
    // Nearly every batch has this record, and a member that was removed is never reminded again.
    for (const member of this.#witnessed.keys()) if (view.wasRemoved(member)) this.#witnessed.delete(member);
    commit.put(WITNESS_KEY, sealWitness(this.#witnessed));
    commit.put(UNHEARD_KEY, sealUnheard([...this.#unheard].filter(([member]) => !this.#heard.has(member))));
  }

  #noteHeard(member: number): void {
    if (!this.#unheard.has(member) || this.#heard.has(member)) return;
    this.#heard.add(member);
    this.#isSaved = false;
    const { commit } = this.#environment;
    commit.touch();
    commit.whenDurable(() => this.#unheard.delete(member));
  }

  #tell(peer: number): void {
    const { links, liveness } = this.#environment;
    if (liveness.featuresOf(peer) < FEATURES.witnesses) return;
    const own = this.#unheard.get(peer) ?? this.#batches.durable;
    const known = this.#reminderFor(peer);
    if (links.send(peer, { type: "batches", own, known })) this.#told.set(peer, own);
  }

  /** What an earlier incarnation of the peer has told, until the present one has told as much. Otherwise 0. */
  #reminderFor(peer: number): number {
    const told = this.#witnessed.get(peer);
    const isPast = told !== undefined && told.incarnation < this.#environment.liveness.incarnationOf(peer);
    return isPast ? told.batches : 0;
  }
}

/** member 1 or more, incarnation 1 or more, batches 1 or more */
const ENTRY_BYTES_MIN = 3;

export function sealWitness(witnessed: Witnessed): Buffer {
  return sealRecord(WITNESS_KEY, (writer) => {
    writer.varint(witnessed.size);
    for (const [member, { batches, incarnation }] of witnessed) {
      writer.member(member);
      writer.incarnation(incarnation);
      writer.varint(batches);
    }
  });
}

/** Throws `RecordDamagedError`. */
export function openWitness(bytes: Buffer): Witnessed {
  return openRecord(WITNESS_KEY, bytes, (reader) => {
    const witnessed = new Map<number, Told>();
    for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--)
      witnessed.set(reader.member(), { incarnation: reader.incarnation(), batches: reader.varint() });
    return witnessed;
  });
}

/** member 1 or more, batches 1 or more */
const UNHEARD_BYTES_MIN = 2;

export function sealUnheard(unheard: Iterable<readonly [member: number, batches: number]>): Buffer {
  const entries = [...unheard];
  return sealRecord(UNHEARD_KEY, (writer) => {
    writer.varint(entries.length);
    for (const [member, batches] of entries) {
      writer.member(member);
      writer.varint(batches);
    }
  });
}

/** Throws `RecordDamagedError`. */
export function openUnheard(bytes: Buffer): Unheard {
  return openRecord(UNHEARD_KEY, bytes, (reader) => {
    const unheard = new Map<number, number>();
    for (let left = reader.count(UNHEARD_BYTES_MIN); left > 0; left--)
      unheard.set(reader.member(), reader.varint());
    return unheard;
  });
}
