/**
 * Tells whether a node may rely on the first layout, which its configuration describes. Where that layout has a single copy, an emptied node
 * is in no doubt, although the cluster may have more copies by now. It would call old keys absent, and an operator would go on to empty the
 * node with the last copy.
 *
 * A node that hears nobody cannot tell this from a new cluster, whose nodes may be started one after the other, each when the one before is
 * ready. So it serves after its first seconds, but does not call its start complete.
 */
import type { Membership } from "../membership/index.js";
import type { Environment } from "../replication/index.js";

interface FirstLayoutParts {
  readonly membership: Pick<Membership, "hasMet" | "incarnationOf" | "isNew">;
  /** See `Views.isLayoutShared`. */
  readonly isShared: () => boolean;
  /** See `HistoryCheck.awaitsLayout`. */
  readonly isOutdated: () => boolean;
}

export class FirstLayout {
  readonly #environment: Pick<Environment, "self" | "view">;
  readonly #parts: FirstLayoutParts;
  readonly #witnesses: readonly number[];
  #isUnconfirmed: boolean;

  constructor(environment: Pick<Environment, "self" | "view">, parts: FirstLayoutParts) {
    this.#environment = environment;
    this.#parts = parts;
    this.#witnesses = environment.view.witnessesOf(environment.self.number).map(({ number }) => number);
    const isUnknown = (member: number): boolean => parts.membership.incarnationOf(member) === 0;
    this.#isUnconfirmed = this.#witnesses.length > 0 && this.#witnesses.every(isUnknown);
  }

  /** No other host has confirmed the layout since the folder began. */
  get isUnconfirmed(): boolean {
    this.#isUnconfirmed &&= this.#environment.view.layout.version === 1 && !this.#isWitnessed();
    return this.#isUnconfirmed;
  }

  /** The node must not serve by the layout, or not yet. */
  get isDoubted(): boolean {
    return this.#parts.isOutdated() || (this.isUnconfirmed && this.#parts.membership.isNew);
  }

  #isWitnessed(): boolean {
    const { isShared, membership } = this.#parts;
    return isShared() && this.#witnesses.some((member) => membership.hasMet(member));
  }
}
