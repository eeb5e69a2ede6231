/**
 * Tells whether an emptied node may rely on its layout (rule 26). A replica without peers is in no doubt, although a later layout may have
 * other copies. The node would call old keys absent, and an operator would go on to empty the node with the last copy.
 *
 * A node that hears nobody cannot tell this from a new cluster, whose nodes may be started one after the other, each when the one before is
 * ready. So it serves after its first seconds, but does not call its start complete.
 *
 * The first peer that it meets may have an old layout itself. Enough members have confirmed a layout once the node has recalled its votes.
 */
import type { Membership } from "../membership/index.js";
import type { Environment, Replicator } from "../replication/index.js";
import type { HistoryCheck } from "./history-check.js";

type Surroundings = Pick<Environment, "replica" | "self" | "view">;

interface LayoutDoubtParts {
  readonly history: Pick<HistoryCheck, "awaitsLayout">;
  readonly membership: Pick<Membership, "hasMet" | "incarnationOf" | "isNew">;
  readonly replicator: Pick<Replicator, "canVote" | "layouts" | "votes">;
}

const UNMET = "the node has started empty, and no other host has confirmed its layout yet";
const OUTDATED = "the node was emptied, and waits until a member sends the later layout that its cluster has";
const DISPUTED = "the node has started empty, and a peer has another layout: compare their member lists";
const UNRECALLED =
  "the node has started without data of the partitions that it holds alone, and too few members have confirmed its layout yet";

export class LayoutDoubt {
  readonly #environment: Surroundings;
  readonly #parts: LayoutDoubtParts;
  readonly #witnesses: readonly number[];
  #hasMetNobody: boolean;
  /** The partitions that no other member holds by the node's layout. */
  #sole: readonly number[];
  /** One of them is known to have a write. */
  #isWritten = false;
  readonly #hasStartedEmpty: boolean;

  constructor(environment: Surroundings, parts: LayoutDoubtParts) {
    this.#environment = environment;
    this.#parts = parts;
    this.#witnesses = environment.view.witnessesOf(environment.self.number).map(({ number }) => number);
    const isUnknown = (member: number): boolean => parts.membership.incarnationOf(member) === 0;
    this.#hasMetNobody = this.#witnesses.length > 0 && this.#witnesses.every(isUnknown);
    this.#sole = solePartitions(environment);
    this.#hasStartedEmpty = this.#isEmpty;
  }

  /** Why the node must not serve by its layout; undefined if it may. */
  get refusal(): string | undefined {
    const { history, membership, replicator } = this.#parts;
    if (history.awaitsLayout) return OUTDATED;
    if (this.#isUnmet && membership.isNew && !this.#isWritten) return UNMET;
    if (!replicator.layouts.isShared && replicator.layouts.disputes.size > 0 && this.#isEmpty)
      return DISPUTED;
    // In a cluster whose layout was never changed, an emptied node serves beside a dead one, as in the first release.
    if (this.#isUnrecalled && this.#environment.view.layout.isManaged === true && this.#isEmpty)
      return UNRECALLED;
    return undefined;
  }

  /** Why a node that serves may lack data that others have; undefined if it does not. */
  get warning(): string | undefined {
    if (this.#isUnmet) return `${UNMET}, so it may lack data unless the cluster is new`;
    const isUnchanged = this.#environment.view.layout.isManaged !== true;
    return this.#hasStartedEmpty && isUnchanged && this.#isUnrecalled ? UNRECALLED : undefined;
  }

  layoutChanged(): void {
    this.#sole = solePartitions(this.#environment);
    this.#isWritten = false;
  }

  /** No other host has confirmed the first layout since the folder began. */
  get #isUnmet(): boolean {
    this.#hasMetNobody &&= this.#environment.view.layout.version === 1 && !this.#isWitnessed();
    return this.#hasMetNobody;
  }

  #isWitnessed(): boolean {
    const { membership, replicator } = this.#parts;
    return replicator.layouts.isShared && this.#witnesses.some((member) => membership.hasMet(member));
  }

  get #isUnrecalled(): boolean {
    const { replicator } = this.#parts;
    return this.#sole.length > 0 && replicator.votes.hasForgotten && replicator.canVote;
  }

  /** Votes are also forgotten after damage or a missed epoch. Such a node goes on to serve what it has. */
  get #isEmpty(): boolean {
    const { replica } = this.#environment;
    this.#isWritten ||= this.#sole.some((partition) => (replica(partition)?.clock.size ?? 0) > 0);
    return this.#sole.length > 0 && !this.#isWritten;
  }
}

function solePartitions({ self, view }: Surroundings): number[] {
  return view.partitionsOf(self.number).filter((partition) => view.replicaSet(partition).length === 1);
}
