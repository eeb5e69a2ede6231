/**
 * What keeps a member in the cluster after it has handed over its data. It answers its last operations, its clients get the time to hear of
 * a member that stays, and a command that follows the move at this node gets the time to see the last step.
 */
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

/** A member that is about to leave waits for its last operations for so long at most. */
const LAST_ANSWERS_MS = 30_000;
/** A client that makes no calls asks for the layout within ten seconds, so it knows a member that has joined this long ago. */
const KNOWN_TO_CLIENTS_MS = 12_000;
/** A command that follows a move asks for a new layout ten times a second. */
const LAST_STEP_MS = 1_000;

export class LastDuties {
  readonly #environment: Environment;
  readonly #isAnswering: () => boolean;
  /** When this node was last seen to take operations, on the monotonic clock. It takes none once it is about to leave. */
  #servedAtMs = Number.NEGATIVE_INFINITY;
  /** When this node first saw each member, on the monotonic clock. The members that it started with count as known to all clients. */
  #metAtMs: ReadonlyMap<number, number> = new Map();
  /** Since when this node is about to leave and all partitions are taken over, on the monotonic clock. */
  #lastStepAtMs: number | undefined;

  /** @param isAnswering whether this node has operations in flight */
  constructor(environment: Environment, isAnswering: () => boolean) {
    this.#environment = environment;
    this.#isAnswering = isAnswering;
  }

  start(): void {
    this.#meetMembers(Number.NEGATIVE_INFINITY);
  }

  layoutChanged(): void {
    const { clock, self, view } = this.#environment;
    const { moves = [] } = view.layout;
    this.#meetMembers(clock.monotonicMs());
    const isLastStep = view.isAboutToLeave(self.number) && moves.every(({ step }) => step === "leave");
    this.#lastStepAtMs = isLastStep ? (this.#lastStepAtMs ?? clock.monotonicMs()) : undefined;
  }

  /** Call it several times a second. The wait for the last answers counts from the last call at which the node took operations. */
  tick(): void {
    const { clock, self, view } = this.#environment;
    if (!view.isAboutToLeave(self.number)) this.#servedAtMs = clock.monotonicMs();
  }

  /** Whether this node is about to leave, and may not go yet. */
  get areOpen(): boolean {
    return this.#owesLastAnswers() || this.#isAllThatClientsKnow() || this.#showsLastStep();
  }

  /** The layout without this node would end its links, and leave the writes in doubt that it has not answered. */
  #owesLastAnswers(): boolean {
    const { clock, self, view } = this.#environment;
    const isInTime = clock.monotonicMs() - this.#servedAtMs < LAST_ANSWERS_MS;
    return view.isAboutToLeave(self.number) && isInTime && this.#isAnswering();
  }

  /** If all members that stay are new, a quiet client may know none of them, and would lose the cluster with those that leave. */
  #isAllThatClientsKnow(): boolean {
    const { clock, self, view } = this.#environment;
    if (!view.isAboutToLeave(self.number)) return false;
    const { leaving = [] } = view.layout;
    const knownIfBeforeMs = clock.monotonicMs() - knob("known-to-clients-ms", KNOWN_TO_CLIENTS_MS);
    return this.#metAtMs
      .entries()
      .every(([member, atMs]) => leaving.includes(member) || atMs > knownIfBeforeMs);
  }

  /** A command that reaches no other member, as through a tunnel, would take the end of this node for a crash if it had not seen the last step. */
  #showsLastStep(): boolean {
    if (this.#lastStepAtMs === undefined) return false;
    return this.#environment.clock.monotonicMs() - this.#lastStepAtMs < knob("last-step-ms", LAST_STEP_MS);
  }

  #meetMembers(nowMs: number): void {
    const { members } = this.#environment.view.layout;
    this.#metAtMs = new Map(members.map(({ number }) => [number, this.#metAtMs.get(number) ?? nowMs]));
  }
}
