/**
 * Says where the row cache or a batch has the record of a key: a hash table of places, with open addressing and linear probing. It has the hashes
 * and not the keys, so its owner checks the key at each place that it is offered. All is in one typed array: a look-up touches one
 * line of the processor's cache, and the garbage collector has nothing to trace.
 */

const SLOTS_MIN = 8;
/** A slot has a hash, and a place plus 1. It is free if that is 0. */
const SLOT_NUMBERS = 2;

export class PlaceIndex {
  #slots = new Float64Array(SLOTS_MIN * SLOT_NUMBERS);
  #mask = SLOTS_MIN - 1;
  #size = 0;

  /** The next slot with this hash, after the one that was offered before. It is -1 if there is none. */
  find(hash: number, after = hash - 1): number {
    for (let slot = (after + 1) & this.#mask; this.placeAt(slot) >= 0; slot = (slot + 1) & this.#mask)
      if (this.#hashAt(slot) === hash) return slot;
    return -1;
  }

  /** The slot that has this place, of an entry with this hash. It is -1 if there is none. */
  slotWith(hash: number, place: number): number {
    let slot = this.find(hash);
    while (slot >= 0 && this.placeAt(slot) !== place) slot = this.find(hash, slot);
    return slot;
  }

  /** It is -1 for a free slot. */
  placeAt(slot: number): number {
    return (this.#slots[slot * SLOT_NUMBERS + 1] ?? 0) - 1;
  }

  move(slot: number, place: number): void {
    this.#slots[slot * SLOT_NUMBERS + 1] = place + 1;
  }

  add(hash: number, place: number): void {
    if (4 * ++this.#size > 3 * (this.#mask + 1)) this.#resize(2);
    this.#insert(hash, place);
  }

  /** Later entries close the gap, because a search ends at the first free slot (Knuth, volume 3, algorithm 6.4 R). */
  delete(slot: number): void {
    const mask = this.#mask;
    let gap = slot;
    for (let next = (gap + 1) & mask; this.placeAt(next) >= 0; next = (next + 1) & mask) {
      const isHomeAfterGap = ((next - this.#hashAt(next)) & mask) < ((next - gap) & mask);
      if (isHomeAfterGap) continue;
      this.#write(gap, this.#hashAt(next), this.placeAt(next));
      gap = next;
    }
    this.move(gap, -1);
    if (4 * --this.#size < this.#mask && this.#mask >= SLOTS_MIN) this.#resize(1 / 2);
  }

  /** A copy of all places. */
  places(): number[] {
    return Array.from({ length: this.#mask + 1 }, (_, slot) => this.placeAt(slot)).filter(
      (place) => place >= 0,
    );
  }

  #hashAt(slot: number): number {
    return this.#slots[slot * SLOT_NUMBERS] ?? 0;
  }

  #insert(hash: number, place: number): void {
    let slot = hash & this.#mask;
    while (this.placeAt(slot) >= 0) slot = (slot + 1) & this.#mask;
    this.#write(slot, hash, place);
  }

  #write(slot: number, hash: number, place: number): void {
    this.#slots[slot * SLOT_NUMBERS] = hash;
    this.move(slot, place);
  }

  #resize(factor: number): void {
    const before = this.#slots;
    this.#slots = new Float64Array(factor * before.length);
    this.#mask = this.#slots.length / SLOT_NUMBERS - 1;
    for (let at = 0; at < before.length; at += SLOT_NUMBERS) {
      const place = (before[at + 1] ?? 0) - 1;
      if (place >= 0) this.#insert(before[at] ?? 0, place);
    }
  }
}
