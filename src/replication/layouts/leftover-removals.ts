/**
 * Decides what becomes of votes for a layout without some members, which a proposer has left behind. They may be found days later, when
 * those members are well again. So such a ballot is only finished if it may have been won.
 *
 * A member that promises a ballot and has no vote takes part in no earlier one. If every quorum needs one of those members, no earlier ballot
 * was won, or ever will be. The votes in them bind nobody then, and may be withdrawn.
 *
 * A vote to give members up is never withdrawn, because promises prove nothing there. Each such ballot has voters of its own, and a member that
 * has lost its disk promises although it cannot recall that vote.
 */
import type { Layout } from "../../topology/index.js";
import type { Environment } from "../environment.js";
import type { Answer } from "./voter.js";

/** Members that can be reached again have all dialled within this time after the last ballot that began without them. */
const MEETING_MS = 4_000;

/** Whether the next layout lacks a member of the present one. */
export function removesMembers(present: Layout, next: Layout): boolean {
  const staying = new Set(next.members.map(({ number }) => number));
  return present.members.some(({ number }) => !staying.has(number));
}

/** Whether these promises prove that no earlier ballot on the next version was won. Half of the members may be enough to win one. */
export function provesUnchosen(promises: readonly Answer[], { members }: Layout): boolean {
  return 2 * promises.filter(({ layout }) => layout.length === 0).length > members.length;
}

/** Tells whether members may be about to connect, whose promises would complete that proof. */
export class Meeting {
  readonly #environment: Environment;
  #apartAtMs = Number.NEGATIVE_INFINITY;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** A ballot begins among these members. */
  note(voters: readonly number[]): void {
    const { clock, liveness } = this.#environment;
    const alive = voters.filter((member) => liveness.isAlive(member));
    if (2 * alive.length <= voters.length) this.#apartAtMs = clock.monotonicMs();
  }

  /** This node has just started, stood still, or been without a majority. */
  get isUnderWay(): boolean {
    const { clock, liveness } = this.#environment;
    const wasApart = clock.monotonicMs() - this.#apartAtMs < MEETING_MS;
    return wasApart || liveness.isDiscovering || liveness.hasStoodStill;
  }
}
