/**
 * Tells how many row keys to list for a page that ends at a number of bytes. To list a key, the store unpacks the block that holds its
 * value. With large rows a page takes only the first few keys, and all the others would be unpacked again for each page.
 */

/** Keys are listed for rows of this size in all, at least. */
const LISTED_BYTES_MIN = 512 * 1024;
const KEYS_MIN = 2;

export class KeyListing {
  /** The mean size of the rows of the last page of this partition. */
  #rowBytes = 1;

  limit(keysMax: number, pageBytes: number): number {
    const keys = Math.ceil(Math.max(LISTED_BYTES_MIN, 2 * pageBytes) / this.#rowBytes);
    return Math.min(keysMax, Math.max(KEYS_MIN, keys));
  }

  notePage(rows: number, bytes: number): void {
    if (rows > 0) this.#rowBytes = Math.max(1, bytes / rows);
  }
}
