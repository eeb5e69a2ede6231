/**
 * Chooses the fallbacks of one sloppy write (rule 15). For each replica that is down it takes an alive node of the same
 * region whose machine holds no replica, and no machine twice, so that every copy that counts is on a disk of its own. If a fallback
 * refuses its copy, the next node takes its place. A copy that arrives after the write was answered is still handed
 * over.
 */
import { type Delta, FEATURES } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import type { QuorumPart } from "../operations/quorum.js";
import { copyOf, withoutContext } from "./copy-state.js";

export class WriteFallbacks {
  readonly #environment: Environment;
  /** By region, the nodes that were not asked yet, in order. */
  readonly #spare = new Map<string, number[]>();
  /** The chosen fallback, by the replica that is down. */
  readonly #chosen = new Map<number, number>();
  readonly #callIds: number[] = [];
  #copies: readonly Delta[] = [];
  #isOver = false;

  constructor(environment: Environment, partition: number, parts: readonly QuorumPart[]) {
    this.#environment = environment;
    const { liveness, view } = environment;
    for (const region of view.regions)
      this.#spare.set(
        region,
        view.fallbacksIn(partition, region, (member) => liveness.isAlive(member)),
      );
    for (const member of new Set(parts.flatMap(({ members }) => members)))
      if (!liveness.isAlive(member)) this.#choose(member);
  }

  hasFallbackFor(home: number): boolean {
    return this.#chosen.has(home);
  }

  /** Makes the copies of deltas that were just minted, before later writes change their rows. */
  makeCopies(deltas: readonly Delta[], { clock, rows }: PartitionReplica): void {
    this.#copies = deltas.map((delta) => copyOf(delta, rows.readPending(delta.rowKey), clock));
  }

  /**
   * Sends the copies to the fallbacks. Their batch has to be durable. Calls `held` for each replica that is down once its fallback has all of them
   * on disk.
   */
  sendCopies(held: (home: number) => void): void {
    for (const home of [...this.#chosen.keys()]) {
      let left = this.#copies.length;
      for (const copy of this.#copies)
        this.#ask(home, copy, () => {
          left--;
          if (left === 0) held(home);
        });
    }
  }

  /** The write was answered, so no call waits for a fallback any more. */
  cancel(): void {
    this.#isOver = true;
    for (const id of this.#callIds) this.#environment.calls.cancel(id);
  }

  #choose(home: number): void {
    const region = this.#environment.view.memberByNumber(home)?.region;
    const fallback = region === undefined ? undefined : this.#spare.get(region)?.shift();
    if (fallback === undefined) this.#chosen.delete(home);
    else this.#chosen.set(home, fallback);
  }

  #ask(home: number, copy: Delta, held: () => void): void {
    const fallback = this.#chosen.get(home);
    if (fallback === undefined) return;
    const { calls, liveness } = this.#environment;
    const delta = liveness.featuresOf(fallback) >= FEATURES.copyContexts ? copy : withoutContext(copy);
    const id = calls.call(
      fallback,
      "hold-reply",
      (callId) => ({ type: "hold-request", id: callId, home, delta }),
      (reply) => {
        if (this.#isOver) return;
        if (reply?.isHeld === true) return held();
        // One lost node fails the copies of all rows at once, and all of them go on to the same next one.
        if (this.#chosen.get(home) === fallback) this.#choose(home);
        this.#ask(home, copy, held);
      },
    );
    this.#callIds.push(id);
  }
}
