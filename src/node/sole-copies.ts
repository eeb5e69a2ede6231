/** Tells the operator when a store that has lost data held the only copy of some partitions. No replica brings those back. */
import type { Environment } from "../replication/index.js";
import type { LayoutView, Member } from "../topology/index.js";

/** The first peer that such a node meets may go by an old layout itself. The others have this long to tell of a later one. */
const MEETING_MS = 5_000;
const LOOK_MS = 250;

type Surroundings = Pick<
  Environment,
  "counters" | "liveness" | "log" | "replica" | "self" | "timers" | "view"
>;

export class SoleCopies {
  readonly #environment: Surroundings;
  /** The latest version of the layout that the Hello of a peer has shown. */
  #heardVersion = 0;
  /** The layout by which the copies are counted. It follows the layout of the node until it reaches `#heardVersion`. */
  #viewAtReturn: LayoutView;
  /** The partitions that other replicas have filled since. A move may make them sole copies while the node still meets its peers. */
  readonly #filled = new Set<number>();
  readonly #counted = new Set<number>();
  #state: "whole" | "meeting" | "met" | "counted" = "whole";

  constructor(environment: Surroundings) {
    this.#environment = environment;
    this.#viewAtReturn = environment.view;
  }

  /** The store was repaired, or is behind its mark. Its own layout counts at once, and peers may tell of a later one. */
  noteDamage(): void {
    this.#count();
    this.noteLoss();
  }

  /** A peer has shown a later state of a folder that is not new. If the layout has changed since the start, its copies may have moved on. */
  noteRegression(): void {
    if (this.#state === "whole" && this.#viewAtReturn !== this.#environment.view) this.#count();
    this.noteLoss();
  }

  /** A peer has shown that the member has had another folder, or a later state of this one. */
  noteLoss(): void {
    if (this.#state !== "whole") return;
    this.#state = "meeting";
    this.#awaitPeers(MEETING_MS);
    this.noteLayouts(this.#heardVersion);
  }

  /** Call it after each Hello and each change of the layout. */
  noteLayouts(heardVersion: number): void {
    this.#heardVersion = heardVersion;
    if (this.#state === "counted") return;
    this.#noteFilled();
    if (this.#state === "whole") return;
    if (this.#viewAtReturn.layout.version < heardVersion) this.#viewAtReturn = this.#environment.view;
    this.#countIfKnown();
  }

  #noteFilled(): void {
    const { replica, self, view } = this.#environment;
    for (const partition of view.partitionsOf(self.number)) {
      // Before the node knows of a loss, only a new replica has had a doubt whose end proves anything.
      if (this.#state === "whole" && this.#viewAtReturn.isReplica(partition, self.number)) continue;
      const held = replica(partition);
      if (held !== undefined && held.doubt?.hasCaughtUp !== false && !this.#isAlone(view, partition))
        this.#filled.add(partition);
    }
  }

  #awaitPeers(leftMs: number): void {
    this.#environment.timers.after(LOOK_MS, () => {
      const { liveness, self, view } = this.#environment;
      const isMet = ({ number }: Member): boolean => number === self.number || liveness.isAlive(number);
      if (leftMs > LOOK_MS && !view.layout.members.every(isMet)) return this.#awaitPeers(leftMs - LOOK_MS);
      this.#state = "met";
      this.#countIfKnown();
    });
  }

  #isAlone(view: LayoutView, partition: number): boolean {
    const { self } = this.#environment;
    return view
      .replicaSet(partition)
      .every((member) => member === self.number || !view.isVoter(partition, member));
  }

  #countIfKnown(): void {
    if (this.#state !== "met" || this.#viewAtReturn.layout.version < this.#heardVersion) return;
    this.#state = "counted";
    this.#count();
  }

  #count(): void {
    const { counters, log, self } = this.#environment;
    const view = this.#viewAtReturn;
    const isLost = (partition: number): boolean =>
      this.#isAlone(view, partition) && !this.#filled.has(partition) && !this.#counted.has(partition);
    const lost = view.partitionsOf(self.number).filter(isLost);
    for (const partition of lost) this.#counted.add(partition);
    const partitionCount = lost.length;
    if (partitionCount === 0) return;
    counters.add("sole_copies_damaged", partitionCount);
    log.error(
      { partitionCount },
      "the store was damaged or emptied, and some of its partitions had no other copy; compare with a backup, and put back what differs",
    );
  }
}
