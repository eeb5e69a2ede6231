/** Hashes store keys for the tables in memory: the row cache, and the writes of a batch. */

/** A write looks for its key in two batches and in the cache, one after the other. */
let last = { key: "", seed: 0, hash: 0 };

/**
 * 30 bits, which V8 holds without allocating a number. Each step mixes the upper bits down, so that all of them depend on the seed.
 *
 * @param seed clients must not know it, or they could choose keys that all have the same hash
 */
export function hashOfKey(key: string, seed: number): number {
  if (key === last.key && seed === last.seed) return last.hash;
  let hash = seed;
  for (let at = key.length - 1; at >= 0; at -= 2) {
    const pair = (key.charCodeAt(at) << 8) | (at === 0 ? 0 : key.charCodeAt(at - 1));
    hash = Math.imul(hash ^ pair, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  last = { key, seed, hash: hash >>> 2 };
  return last.hash;
}
