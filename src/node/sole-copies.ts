/** Tells the operator when a store that has lost data held the only copy of some partitions. No replica brings those back. */
import type { Environment } from "../replication/index.js";
import type { LayoutView } from "../topology/index.js";

/** The first peer that an emptied node meets may go by an old layout itself. The others have this long to tell of a later one. */
const MEETING_MS = 5_000;

type Surroundings = Pick<Environment, "counters" | "log" | "self" | "timers" | "view">;

export class SoleCopies {
  readonly #environment: Surroundings;
  /** The latest version of the layout that the Hello of a peer has shown. Undefined unless the node was emptied. */
  #heardVersion: number | undefined;
  /** The layout of the time when the node came back. Moves that end afterwards do not count. */
  #viewThen: LayoutView;
  #hasMetPeers = false;
  #isCounted = false;

  constructor(environment: Surroundings) {
    this.#environment = environment;
    this.#viewThen = environment.view;
  }

  /** The store was repaired, or has gone back. */
  noteDamage(): void {
    this.#count();
  }

  /** The member has had another folder. Call it again after each Hello and each change of the layout. */
  noteEmptying(heardVersion: number): void {
    const { timers, view } = this.#environment;
    if (this.#heardVersion === undefined)
      timers.after(MEETING_MS, () => {
        this.#hasMetPeers = true;
        this.#countIfKnown();
      });
    this.#heardVersion = heardVersion;
    if (this.#viewThen.layout.version < heardVersion) this.#viewThen = view;
    this.#countIfKnown();
  }

  #countIfKnown(): void {
    if (this.#hasMetPeers && this.#viewThen.layout.version >= (this.#heardVersion ?? 0)) this.#count();
  }

  #count(): void {
    if (this.#isCounted) return;
    this.#isCounted = true;
    const { counters, log, self } = this.#environment;
    const view = this.#viewThen;
    const isAlone = (partition: number): boolean =>
      view
        .replicaSet(partition)
        .every((member) => member === self.number || !view.isVoter(partition, member));
    const partitionCount = view.partitionsOf(self.number).filter(isAlone).length;
    if (partitionCount === 0) return;
    counters.add("sole_copies_damaged", partitionCount);
    log.error(
      { partitionCount },
      "the store was damaged or emptied, and some of its partitions had no other copy; compare with a backup, and put back what differs",
    );
  }
}
