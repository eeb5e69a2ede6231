/** Draws the calls of a seed. They concern few paths and members of one key at a time, so that each call meets what earlier ones did. */
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import {
  type Edit,
  hasContexts,
  type Key,
  type KeyWrite,
  type Read,
  type TypeName,
  type Write,
} from "./calls.js";

const TYPES: readonly TypeName[] = ["register", "multi", "counter", "counter", "flag", "set", "map"];
/** The keys of one tag can be in one batch. These two tags lie in different partitions. */
const TAGS = ["{a}", "{c}"];
const PATHS = [["a"], ["a", "x"], ["ab"]];
const MEMBERS = [["m"], ["n"], ["m", "n"], ["n", "o"]];
const TTLS_MS = [undefined, undefined, 600, 600, 600, 1_500, 8_000];
const PAGE_SIZES = [1, 2, 100];
const PAUSES_MS = [0, 0, 0, 800, 800, 800, 800, 1_700, 1_700, 4_000];
/** This is enough for the nodes to remove what has expired, also while one of them is away. */
const LONG_PAUSE_MS = 15_000;

const EDITS: Readonly<Record<Exclude<TypeName, "register" | "multi">, readonly Edit["kind"][]>> = {
  counter: ["counter_add", "counter_add", "counter_add", "counter_add", "clear"],
  flag: ["flag_set", "flag_set", "flag_set", "flag_set", "clear"],
  set: ["set_add", "set_add", "set_add", "set_remove", "set_remove", "clear"],
  map: ["put", "put", "counter_add", "counter_add", "flag_set", "set_add", "set_remove", "clear"],
};

export class Workload {
  /** All keys that the calls have concerned so far. */
  readonly keys: Key[] = [];
  readonly #random: SeededRandom;
  readonly #contextsOf: (key: Key) => readonly number[];
  #key: Key;
  /** The other keys of the batches of this round. Most rounds have no batches. */
  #companions: Key[] = [];
  /** Most writes of a burst have this time to live, so that all of them may end together. */
  #usualTtlMs: number | undefined;
  #values = 0;

  /** @param contextsOf the calls that have returned a context of a key, the oldest first */
  constructor(random: SeededRandom, contextsOf: (key: Key) => readonly number[]) {
    this.#random = random;
    this.#contextsOf = contextsOf;
    this.#key = this.#newKey(random.oneOf(TAGS));
  }

  /** The key that the calls concern at present. */
  get key(): Key {
    return this.#key;
  }

  get keysOfRound(): readonly Key[] {
    return [this.#key, ...this.#companions];
  }

  beginRound(): void {
    const tag = this.#random.oneOf(TAGS);
    const keys = new Set(
      Array.from({ length: this.#random.oneOf([1, 1, 1, 2, 4]) }, () => this.#someKey(tag)),
    );
    [this.#key, ...this.#companions] = [...keys] as [Key, ...Key[]];
  }

  nextPauseMs(): number {
    return this.#random.chance(0.02) ? LONG_PAUSE_MS : this.#random.oneOf(PAUSES_MS);
  }

  /** Calls that follow each other without a pause. */
  *nextBurst(lengths: readonly number[]): Generator<Read | Write> {
    this.#usualTtlMs = this.#random.oneOf(TTLS_MS);
    for (let left = this.#random.oneOf(lengths); left > 0; left--) yield this.#nextCall();
  }

  #nextCall(): Read | Write {
    const random = this.#random;
    const key = this.#key;
    const { type } = key;
    const pageSize = random.oneOf(PAGE_SIZES);
    if (random.chance(0.04)) return { kind: "scan", type, pageSize, isReverse: random.chance(0.5) };
    if (random.chance(0.15)) return { kind: "get", key, pageSize };
    if (this.#companions.length === 0 || random.chance(0.3)) return this.#write(key);
    const others = this.#companions.filter(() => random.chance(0.8));
    const keys = others.toSpliced(random.below(others.length + 1), 0, key);
    return { kind: "batch", writes: keys.map((each) => this.#write(each)) };
  }

  #write(key: Key): KeyWrite {
    const random = this.#random;
    const { type } = key;
    if (hasContexts(type)) return this.#putOrDelete(key);
    if (random.chance(0.05)) return { kind: "delete", key, contextOf: undefined };
    const length = random.oneOf([1, 1, 1, 2, 3]);
    return { kind: "update", key, edits: Array.from({ length }, () => this.#edit(type)) };
  }

  #putOrDelete(key: Key): KeyWrite {
    const random = this.#random;
    const contextOf = random.chance(0.6) ? this.#context(key) : undefined;
    if (random.chance(0.3)) return { kind: "delete", key, contextOf };
    const possible = contextOf === undefined ? "absent" : "unchanged";
    const condition = random.chance(contextOf === undefined ? 0.25 : 0.6) ? possible : undefined;
    return { kind: "put", key, value: this.#newValue(), ttlMs: this.#ttlMs(), contextOf, condition };
  }

  /** Mostly the latest context of the key, and otherwise an outdated one. */
  #context(key: Key): number | undefined {
    return this.#contextsOf(key).at(-this.#random.oneOf([1, 1, 1, 2, 2, 3]));
  }

  #edit(type: keyof typeof EDITS): Edit {
    const random = this.#random;
    const kind = random.oneOf(EDITS[type]);
    const path = type === "map" ? random.oneOf(PATHS) : [];
    const ttlMs = this.#ttlMs();
    switch (kind) {
      case "put":
        return { kind, path, ttlMs, value: this.#newValue() };
      case "counter_add":
        return { kind, path, ttlMs, amount: random.oneOf([-7, -1, 1, 10, 100]) };
      case "flag_set": {
        const isEnabled = random.chance(0.7);
        return { kind, path, ttlMs: isEnabled ? ttlMs : undefined, isEnabled };
      }
      case "set_add":
        return { kind, path, ttlMs, members: random.oneOf(MEMBERS) };
      case "set_remove":
        return { kind, path, ttlMs: undefined, members: random.oneOf(MEMBERS) };
      case "clear":
        return { kind, path: random.chance(0.2) ? [] : path, ttlMs: undefined };
    }
  }

  #ttlMs(): number | undefined {
    return this.#random.chance(0.7) ? this.#usualTtlMs : this.#random.oneOf(TTLS_MS);
  }

  #someKey(tag: string): Key {
    const known = this.keys.filter(({ name }) => name.startsWith(tag));
    return known.length === 0 || this.#random.chance(0.5) ? this.#newKey(tag) : this.#random.oneOf(known);
  }

  /** Keys of different types share their names, which must not make them one key. */
  #newKey(tag: string): Key {
    const type = this.#random.oneOf(TYPES);
    const key = { type, name: `${tag}k${this.keys.filter((other) => other.type === type).length}` };
    this.keys.push(key);
    return key;
  }

  /** No two puts have the same value, so a read tells which put it shows. */
  #newValue(): string {
    return `v${++this.#values}`;
  }
}
