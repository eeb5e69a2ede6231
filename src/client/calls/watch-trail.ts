/**
 * The position of a watch between two tokens of the nodes. It rises with each change that the loop passes, by the steps of `stepsOf`.
 * The result is a token like those of the nodes, and any replica continues from it.
 */
import { actorFromInteger, type Rise } from "../../causality/index.js";
import { CLUSTER_MARK_BYTES, decodeWatch, encodeWatch, type WatchPosition } from "../../codec/index.js";
import { encodeStart, type GivenUpTo } from "./watch-token.js";

/** Where a watch was at one moment. Few bookmarks are ever read, so the token is made only then. */
export interface Bookmark {
  /** Undefined if the watch had not begun. */
  readonly token: string | undefined;
}

type Step = readonly Rise<string>[];

/** A token of the nodes, and a step for each change that the loop has passed since. */
export class Trail {
  /** Empty before a new watch has begun. */
  readonly start: Buffer;
  readonly #steps: Step[] = [];
  /** The positions of the token that was made last, from which the next one is made. */
  #made: { readonly positions: Map<number, WatchPosition>; readonly steps: number } | undefined;

  constructor(start: Buffer) {
    this.start = start;
  }

  /** @param step one of `stepsOf`, in their order */
  pass(step: Step): void {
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
