/**
 * What a process has learned about its data folder. A server makes a new `NodeDisk` for each try to open the store, so state that has
 * to last from one try to the next belongs here.
 */
import { StorePlace } from "./store-place.js";

export class FolderHistory {
  readonly place: StorePlace;
  /** How often the store has failed on a full disk since it was last opened without a compaction that was due. */
  timesFull = 0;
  /**
   * The free bytes at the last search for files to delete. That search may take minutes, so it is repeated only when more bytes are free.
   * An opening of the store resets this.
   */
  searchedAtFreeBytes: number | undefined;

  constructor(dataFolder: string) {
    this.place = new StorePlace(dataFolder);
  }
}
