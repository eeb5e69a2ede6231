/**
 * A node that is about to stop tells its peers, which then forward no more operations to it. Otherwise a write that is on its way when the
 * link ends would be in doubt. A peer replies once it has the answers to all that it has forwarded, because the end of a link may lose frames.
 * Peers also choose another relay for their deltas.
 */
import { FEATURES } from "../../codec/index.js";
import type { Environment } from "../environment.js";

const LOOK_MS = 20;

export class DrainNotices {
  readonly #environment: Environment;
  /** The peers that have given notice on their present link. */
  readonly #draining = new Set<number>();
  #unanswered = 0;
  #isStopping = false;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Whether a peer that was told has not replied yet. */
  get isAwaitingReplies(): boolean {
    return this.#unanswered > 0;
  }

  isDraining(peer: number): boolean {
    return this.#draining.has(peer);
  }

  tellPeers(): void {
    const { liveness, self, view } = this.#environment;
    this.#isStopping = true;
    for (const { number } of view.layout.members)
      if (number !== self.number && liveness.isAlive(number)) this.#tell(number);
  }

  peerUp(peer: number): void {
    if (this.#isStopping) this.#tell(peer);
  }

  #tell(peer: number): void {
    const { calls, liveness } = this.#environment;
    if (liveness.featuresOf(peer) < FEATURES.drains) return;
    this.#unanswered++;
    calls.call(
      peer,
      "drain-reply",
      (id) => ({ type: "drain-request", id }),
      () => this.#unanswered--,
    );
  }

  /** A node gives notice once, so a second one on the same link is ignored. */
  receive(from: number, id: number): void {
    const { calls, links, timers } = this.#environment;
    if (this.#draining.has(from)) return;
    this.#draining.add(from);
    const generation = links.generationOf(from);
    const replyOnceAnswered = (): void => {
      if (this.#draining.has(from) && calls.awaits(from, "forward-reply"))
        timers.after(LOOK_MS, replyOnceAnswered);
      else links.answer(from, generation, { type: "drain-reply", id });
    };
    replyOnceAnswered();
  }

  peerDown(peer: number): void {
    this.#draining.delete(peer);
  }
}
