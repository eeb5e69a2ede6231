/**
 * The position of a watch between two tokens of the nodes. A node shows the dots of one actor in one partition in order. So the
 * position may rise to just before the first of them that belongs to a change which the loop has not passed. The result is a token
 * like those of the nodes, and any replica continues from it.
 *
 * The position never passes a dot of a row that is still to come, even if the row has a later dot. The next replica may lack that one.
 */
import { actorFromInteger } from "../../causality/index.js";
import { CLUSTER_MARK_BYTES, decodeWatch, encodeWatch, type WatchPosition } from "../../codec/index.js";
import type { kv } from "../../wire/index.js";
import { encodeStart, type GivenUpTo } from "./watch-token.js";

/** Where a watch was at one moment. Few bookmarks are ever read, so the token is made only then. */
export interface Bookmark {
  /** Undefined if the watch had not begun. */
  readonly token: string | undefined;
}

/** The counter to which the position of one actor in one partition rises. */
interface Rise {
  readonly partition: number;
  readonly actor: string;
  readonly counter: number;
}

/** A token of the nodes, and a step for each change that the loop has passed since. */
export class Trail {
  /** Empty before a new watch has begun. */
  readonly start: Buffer;
  readonly #steps: (readonly Rise[])[] = [];
  /** The positions of the token that was made last, from which the next one is made. */
  #made: { readonly positions: Map<number, WatchPosition>; readonly steps: number } | undefined;

  constructor(start: Buffer) {
    this.start = start;
  }

  /** @param step one of `stepsOf`, in their order */
  pass(step: readonly Rise[]): void {
    this.#steps.push(step);
  }

  bookmark(existing: GivenUpTo | undefined): Bookmark {
    return new TrailBookmark(this, this.#steps.length, existing);
  }

  tokenAfter(steps: number): Buffer {
    if (steps === 0) return this.start;
    const made = this.#made !== undefined && this.#made.steps <= steps ? this.#made : undefined;
    const positions = made?.positions ?? decodeWatch(this.start.subarray(0, -CLUSTER_MARK_BYTES));
    for (const { actor, counter, partition } of this.#steps.slice(made?.steps, steps).flat()) {
      const known = actorFromInteger(Number(actor));
      if (known !== undefined) positions.get(partition)?.position.raise(known, counter);
    }
    this.#made = { positions, steps };
    return Buffer.concat([encodeWatch(positions), this.start.subarray(-CLUSTER_MARK_BYTES)]);
  }
}

class TrailBookmark implements Bookmark {
  readonly #trail: Trail;
  readonly #steps: number;
  readonly #existing: GivenUpTo | undefined;

  constructor(trail: Trail, steps: number, existing: GivenUpTo | undefined) {
    this.#trail = trail;
    this.#steps = steps;
    this.#existing = existing;
  }

  get token(): string | undefined {
    if (this.#trail.start.length === 0) return undefined;
    return encodeStart({ resumeToken: this.#trail.tokenAfter(this.#steps), existing: this.#existing });
  }
}

/** Says for each change of one reply how far the position rises once the loop has passed it and all before it. */
export function stepsOf(changes: readonly Pick<kv.Change__Output, "dots" | "partition">[]): Rise[][] {
  /** By partition and actor, the counter up to which no later change has a dot. */
  const bounds = new Map<string, number>();
  for (const { dots, partition } of changes)
    for (const { actor, counter } of dots) {
      const name = `${partition}:${actor}`;
      bounds.set(name, Math.max(bounds.get(name) ?? 0, Number(counter)));
    }
  const stepOf = ({ dots, partition }: (typeof changes)[number]): Rise[] => {
    const rises = new Map<string, Rise>();
    for (const { actor, counter } of dots) {
      const name = `${partition}:${actor}`;
      const bound = bounds.get(name) ?? 0;
      if (!rises.has(name)) rises.set(name, { partition, actor, counter: bound });
      bounds.set(name, Math.min(bound, Number(counter) - 1));
    }
    return [...rises.values()];
  };
  return changes.toReversed().map(stepOf).reverse();
}
