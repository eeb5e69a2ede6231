/** Recognises the changes of a watch that arrive again after its stream broke. */
import type { kv } from "../../wire/index.js";

/**
 * The server sends a token about once a second. If more dots than this arrive in between, some changes may be delivered
 * twice.
 */
const KNOWN_DOTS_MAX = 100_000;

/** The names of the dots of a change. */
export function dotNames({ dots, partition }: kv.Change__Output): string[] {
  return dots.map(({ actor, counter }) => `${partition}:${actor}:${counter}`);
}

/** Each element of a set or map changes by itself. News of one must not let an old change of another one pass for new. */
function rowNameOf({ element, key }: kv.Change__Output): string {
  if (element === null) return key.toString("latin1");
  const parts = [key, element.member, ...element.path].map((part) => part.toString("latin1"));
  return JSON.stringify([element.type, ...parts]);
}

/**
 * The dots that arrived after the last token, in this stream and in earlier ones. They will arrive again when a stream
 * resumes from it.
 */
export class KnownDots {
  #since = new DotsByRow();
  /** Dots from streams that broke. They arrive again before anything new of their row. */
  readonly #awaited = new DotsByRow();

  /** Whether the change has a dot that did not arrive before. */
  isNews(change: kv.Change__Output): boolean {
    const row = rowNameOf(change);
    const names = dotNames(change);
    const isNews = names.some((name) => !this.#awaited.has(row, name) && !this.#since.has(row, name));
    // The node may lack writes that another one showed before it failed. When they come back, the row has changed since,
    // and they are news.
    if (isNews) this.#awaited.forget(row);
    else this.#awaited.remove(row, names);
    if (this.#since.count + names.length > KNOWN_DOTS_MAX) this.#since.clear();
    this.#since.add(row, names);
    return isNews;
  }

  /** A token covers everything that arrived in this stream. */
  covered(): void {
    this.#since.clear();
  }

  /** The stream broke, and the next one resumes from the last token. */
  broken(): void {
    if (this.#awaited.count + this.#since.count > KNOWN_DOTS_MAX) this.#awaited.clear();
    for (const [row, names] of this.#since.entries()) this.#awaited.add(row, names);
    this.#since = new DotsByRow();
  }
}

class DotsByRow {
  readonly #names = new Map<string, Set<string>>();
  #count = 0;

  get count(): number {
    return this.#count;
  }

  has(row: string, name: string): boolean {
    return this.#names.get(row)?.has(name) ?? false;
  }

  add(row: string, names: Iterable<string>): void {
    const known = this.#names.get(row) ?? new Set();
    this.#count -= known.size;
    for (const name of names) known.add(name);
    this.#count += known.size;
    this.#names.set(row, known);
  }

  remove(row: string, names: Iterable<string>): void {
    const known = this.#names.get(row);
    if (known === undefined) return;
    for (const name of names) if (known.delete(name)) this.#count -= 1;
    if (known.size === 0) this.#names.delete(row);
  }

  forget(row: string): void {
    this.#count -= this.#names.get(row)?.size ?? 0;
    this.#names.delete(row);
  }

  clear(): void {
    this.#names.clear();
    this.#count = 0;
  }

  entries(): Iterable<readonly [string, ReadonlySet<string>]> {
    return this.#names;
  }
}
