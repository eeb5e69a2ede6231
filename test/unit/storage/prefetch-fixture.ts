/** A prefetcher over readers whose loads a test ends by hand. */
import { Prefetcher } from "../../../src/storage/index.js";
import { ManualTimers } from "./manual-store.js";

export function manualPrefetcher(loadsMax = 1) {
  const timers = new ManualTimers();
  const loads: { readonly keys: readonly string[]; readonly done: () => void }[] = [];
  const inMemory = new Set<string>();
  const readers = {
    loadsMax,
    keysPerLoad: 1,
    load: (keys: readonly string[], done: () => void): void => void loads.push({ keys, done }),
  };
  const prefetcher = new Prefetcher(readers, {
    isInMemory: (key) => inMemory.has(key),
    endOfTurn: (task) => timers.endOfTurn(task),
    guarded: (task) => task(),
  });
  return {
    inMemory,
    prefetcher,
    readers,
    /** Ends the turn, and returns the keys of each load under way. */
    underWay(): (readonly string[])[] {
      timers.turn();
      return loads.map(({ keys }) => keys);
    },
    /** Ends the turn, and then one of the loads under way. */
    end(at = 0): void {
      timers.turn();
      loads.splice(at, 1)[0]?.done();
    },
  };
}
