/**
 * What a process has learned about its data folder. It makes a new node, with a new disk, for each try to open the store: so all that has
 * to last from one try to the next belongs here.
 */
import { StorePlace } from "./store-place.js";

export class FolderHistory {
  readonly place: StorePlace;
  /** How often the store has failed on a full disk since it was last opened without a compaction that was due. */
  timesFull = 0;
  /**
   * What was free when the store was last searched for what can be deleted, unless it has been opened since. That search may take
   * minutes, so it is repeated only with more room.
   */
  searchedAtFreeBytes: number | undefined;

  constructor(dataFolder: string) {
    this.place = new StorePlace(dataFolder);
  }
}
