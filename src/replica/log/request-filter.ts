/**
 * Says of a request id in which chunks of a partition's log it may be. Nearly every write comes with a new id, and must not cost a
 * look at the disk. The filter knows 32 bits of each id, so it hardly ever errs.
 */

/** A generation takes no chunk that would bring it above so many ids. With one more, its table would be twice as large. */
const GENERATION_IDS = 12 * 1024;
const SLOTS_MIN = 64;

/** A set of fingerprints, as a hash table in which 0 marks a free slot. It is at most three quarters full. */
export class IdSet {
  #slots = new Uint32Array(SLOTS_MIN);
  size = 0;

  has(fingerprint: number): boolean {
    const id = nonZero(fingerprint);
    return this.#slots[this.#slotOf(id)] === id;
  }

  add(fingerprint: number): void {
    const id = nonZero(fingerprint);
    if (this.size * 4 >= this.#slots.length * 3) this.#grow();
    const at = this.#slotOf(id);
    if (this.#slots[at] === id) return;
    this.#slots[at] = id;
    this.size++;
  }

  /** The slot that has the number, or where it would be. */
  #slotOf(id: number): number {
    const mask = this.#slots.length - 1;
    let at = id & mask;
    while (this.#slots[at] !== 0 && this.#slots[at] !== id) at = (at + 1) & mask;
    return at;
  }

  #grow(): void {
    const before = this.#slots;
    this.#slots = new Uint32Array(before.length * 2);
    for (const id of before) if (id !== 0) this.#slots[this.#slotOf(id)] = id;
  }
}

class Generation extends IdSet {
  /** The chunks whose ids are in here, by number. */
  readonly chunks: number[] = [];
}

const NOWHERE: readonly number[] = [];

export class RequestFilter {
  /** Oldest first. */
  #generations: Generation[] = [];

  /** @param ids fingerprints of the request ids in a chunk. Chunks come in the order of their numbers */
  add(chunk: number, ids: readonly number[]): void {
    if (ids.length === 0) return;
    let latest = this.#generations.at(-1);
    if (latest === undefined || latest.size + ids.length > GENERATION_IDS) {
      latest = new Generation();
      this.#generations.push(latest);
    }
    for (const id of ids) latest.add(id);
    latest.chunks.push(chunk);
  }

  /** The numbers of the chunks that may have the id, latest first. Mostly there are none. */
  chunksWith(id: number): readonly number[] {
    let found = NOWHERE;
    for (const generation of this.#generations)
      if (generation.has(id)) found = [...generation.chunks.toReversed(), ...found];
    return found;
  }

  /** @param oldest the number of the oldest chunk that there still is. Undefined: there is none */
  forgetBefore(oldest: number | undefined): void {
    this.forgetWhere((last) => oldest === undefined || last < oldest);
  }

  /** Forgets whole generations, from the oldest one on, while `isOver` accepts their last chunk. Returns their chunks. */
  forgetWhere(isOver: (lastChunk: number) => boolean): number[] {
    const forgotten: number[] = [];
    for (let [oldest] = this.#generations; oldest !== undefined; [oldest] = this.#generations) {
      const last = oldest.chunks.at(-1);
      if (last !== undefined && !isOver(last)) break;
      forgotten.push(...oldest.chunks);
      this.#generations.shift();
    }
    return forgotten;
  }
}

function nonZero(id: number): number {
  return id === 0 ? 1 : id;
}
