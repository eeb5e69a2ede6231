/**
 * Keeps operations from being decided by an outdated layout (rule 25). Every frame names the layout by which its sender goes. If
 * a peer goes by a later one than this node, the levels of this node may wait for the wrong replicas. So no operation ends by a
 * level before this node has the later layout.
 */
export class LayoutFence {
  readonly #present: () => number;
  /** By member, the version by which it goes, as it has said last. */
  readonly #versions = new Map<number, number>();
  /** The latest of them, and at least `#proven`. */
  #latest = 0;
  /** The version of the last layout that this node has begun to store. */
  #stored = 0;
  /**
   * A peer has gone by at least this version, and this node has begun to store such a layout. That stays true if the peer comes back without
   * its disk, and operations may have counted its answers.
   */
  #proven = 0;
  #waiting = new Set<() => void>();

  /** @param present the version of the layout that this node goes by */
  constructor(present: () => number) {
    this.#present = present;
  }

  /** A peer goes by this version. Returns true if this node has to get that layout first. */
  note(peer: number, version: number): boolean {
    const before = this.#versions.get(peer);
    if (before !== version) {
      this.#proven = Math.max(this.#proven, Math.min(before ?? 0, this.#stored));
      this.#versions.set(peer, version);
      this.#compare();
    }
    return version > this.#present();
  }

  /**
   * A peer has told its membership, and with it the version by which it goes. If it has named a later one before, that was wrong: a
   * node that waited for a layout that nobody has would finish no operation any more.
   */
  correct(peer: number, version: number): void {
    if ((this.#versions.get(peer) ?? 0) > version) this.note(peer, version);
  }

  /**
   * A peer that named a later layout is lost, and so is what it said: a region that is cut off goes on by the layout that it has. Call it
   * once no operation is under way that may have counted an answer of that peer.
   */
  forget(peer: number): void {
    if (this.#versions.delete(peer)) this.#compare();
  }

  /** Whether the last frame of a peer was sent under a layout before this one. */
  isBefore(peer: number, version: number): boolean {
    return (this.#versions.get(peer) ?? version) < version;
  }

  /** This node has begun to store a later layout, and doubts its replicas where that layout demands it. */
  layoutStored(version: number): void {
    this.#stored = version;
  }

  /** Whether the last frame of a peer was sent under a layout that this node has not even begun to store. */
  lacksLayoutOf(peer: number): boolean {
    return this.isBehind && (this.#versions.get(peer) ?? 0) > Math.max(this.#stored, this.#present());
  }

  /** Whether a peer goes by a later layout than this node. */
  get isBehind(): boolean {
    return this.#latest > this.#present();
  }

  /**
   * Runs a task once this node has the latest layout that it has heard of.
   *
   * @returns what takes the task back: while a region is cut off, a node may wait for as long
   */
  whenCurrent(task: () => void): () => void {
    if (this.isBehind) this.#waiting.add(task);
    else task();
    return () => void this.#waiting.delete(task);
  }

  /** This node goes by another layout, which has these members. */
  layoutChanged(members: readonly number[]): void {
    for (const peer of this.#versions.keys()) if (!members.includes(peer)) this.#versions.delete(peer);
    this.#compare();
  }

  #compare(): void {
    this.#latest = Math.max(this.#proven, ...this.#versions.values());
    if (this.isBehind) return;
    const tasks = this.#waiting;
    this.#waiting = new Set();
    for (const task of tasks) task();
  }
}
