/** Sets V8's garbage collector up for a process that runs a node. */
import { setFlagsFromString } from "node:v8";

/**
 * Call it once the node has started: after a change of its flags, V8 no longer uses the compiled code that comes with Node.js. The collector
 * reads these flags anew each time that it runs.
 */
export function tuneCollector(): void {
  // After a burst of requests, V8 would make the objects of all later ones in the old generation, where they keep each other alive.
  setFlagsFromString("--no-allocation-site-pretenuring");
  // So little survives in the young generation that waking other threads for it costs more than they save.
  setFlagsFromString("--no-parallel-scavenge");
  // V8 would let the old generation grow to four times what is alive in it. Under load that is 80 MB more, and puts are no faster for it.
  setFlagsFromString("--heap-growing-percent=60");
}
