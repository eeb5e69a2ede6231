/**
 * Keeps open snapshots from filling the disk. A snapshot keeps the tables that compactions replace, and a compaction cannot be interrupted:
 * one part, with what LevelDB does after it, may rewrite hundreds of mebibytes. So the snapshots have to end while there is still room
 * for one more step. Those that keep nothing go on, because a backup or a move may be the way out for a full node.
 */
import type { LevelDatabase } from "./level-database.js";
import { statsOf } from "./level-stats.js";

const LOOK_MS = 50;
/** A compaction writes less than this between two looks. */
const MARGIN_BYTES = 16 * 1024 * 1024;

interface SnapshotsOwner {
  /** Whether LevelDB works on a compaction of ours right now. */
  isCompacting(): boolean;
  /** Whether the disk has room for one step of a compaction, and so many bytes more. */
  hasRoomBeyondStep(bytes: number): boolean;
  /** It is called at each look until the snapshots are closed, or there is room. */
  mustEnd(): void;
}

export class OpenSnapshots {
  readonly #database: LevelDatabase;
  readonly #owner: SnapshotsOwner;
  /** How many bytes compactions had replaced when each began, the oldest first. */
  readonly #open = new Set<{ readonly replacedBytes: number }>();
  #timer: NodeJS.Timeout | undefined;

  constructor(database: LevelDatabase, owner: SnapshotsOwner) {
    this.#database = database;
    this.#owner = owner;
  }

  get count(): number {
    return this.#open.size;
  }

  /** Call the returned function once the snapshot is closed. It tells how many bytes of tables were replaced meanwhile. */
  add(): () => number {
    const began = { replacedBytes: this.#replacedBytes };
    this.#open.add(began);
    this.#timer ??= setInterval(() => this.#look(), LOOK_MS).unref();
    // A reader that begins again at once must not keep the tables of a step that ends before the next look.
    if (this.#owner.isCompacting()) setImmediate(() => this.#look());
    return () => {
      this.#open.delete(began);
      if (this.#open.size === 0) this.#stopLooking();
      return this.#replacedBytes - began.replacedBytes;
    };
  }

  /** The store closes, and its snapshots with it. */
  close(): void {
    this.#open.clear();
    this.#stopLooking();
  }

  #look(): void {
    const [oldest] = this.#open;
    if (oldest === undefined) return;
    const keepsTables = this.#owner.isCompacting() || this.#replacedBytes > oldest.replacedBytes;
    if (keepsTables && !this.#owner.hasRoomBeyondStep(MARGIN_BYTES)) this.#owner.mustEnd();
  }

  #stopLooking(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  get #replacedBytes(): number {
    return statsOf(this.#database).replacedBytes;
  }
}
