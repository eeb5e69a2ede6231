/** Sets V8's garbage collector up for a process that runs a node. */
import { constants, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";

/** V8 would let the old generation grow by 300 %. Under a load of small values that is 80 MB more, and puts are hardly faster for it. */
const USUAL_GROWTH_PERCENT = 60;
/** V8 collects young buffers when 32 MB of them have piled up, and frees them a little later. This leaves room for that. */
const BULK_ROOM_BYTES = 96 * 1024 * 1024;
/** Three full collections within this time show that buffers fill the room. Small values take seconds for each one. */
const BULK_BEGINS_MS = 1_500;
/** After this time without a full collection, the next one leaves the usual room again. */
const BULK_ENDS_MS = 5_000;
/**
 * V8 would double the two halves of the young generation up to 32 MiB each. They stop growing beyond this size, and so stay at 16 MiB.
 * Only while a full collection is under way may V8 exceed that. It saves about 25 MB under a load of puts, which are no slower for it.
 */
const SEMI_SPACE_ENOUGH_BYTES = 12 * 1024 * 1024;
/** A short buffer that is kept for long keeps its whole pool alive. Node.js makes pools of 64 KiB. */
const BUFFER_POOL_BYTES = 8 * 1024;

/**
 * Call it once the node has started: after a change of its flags, V8 no longer uses the compiled code that comes with Node.js. The collector
 * reads these flags anew each time that it runs.
 */
export function tuneCollector(): void {
  Buffer.poolSize = BUFFER_POOL_BYTES;
  // After a burst of requests, V8 would make the objects of all later ones in the old generation, where they keep each other alive.
  setFlagsFromString("--no-allocation-site-pretenuring");
  // So little survives in the young generation that waking other threads for it costs more than they save.
  setFlagsFromString("--no-parallel-scavenge");
  // V8 would begin a full collection whenever 64 MB of buffers have piled up, whatever room `HeapGrowth` gives. It complains on stderr
  // of a flag that it does not know, and later versions may lack this one.
  if (process.versions.node.startsWith("26."))
    setFlagsFromString("--external-memory-accounted-in-global-limit");
  const growth = new HeapGrowth(
    (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
    () => getHeapStatistics().used_heap_size,
  );
  const boundYoungGeneration = youngGenerationBound();
  // An observer keeps no process alive.
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) growth.noteCollection(entry.startTime, isFull(entry));
    boundYoungGeneration();
  }).observe({ entryTypes: ["gc"] });
}

/**
 * Returns a function to call after collections. V8 reads `--max-semi-space-size` only when the process starts, so the function stops the growth
 * instead, and allows it again once V8 has shrunk the young generation. It does nothing if the operator has chosen a size.
 */
function youngGenerationBound(): () => void {
  const options = [...process.execArgv, process.env.NODE_OPTIONS].join(" ");
  if (/--max[-_]semi[-_]space[-_]size/.test(options)) return () => {};
  let wasEnough = false;
  return () => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    const isEnough =
      young !== undefined && young.space_used_size + young.space_available_size >= SEMI_SPACE_ENOUGH_BYTES;
    if (isEnough !== wasEnough) setFlagsFromString(`--semi-space-growth-factor=${isEnough ? 1 : 2}`);
    wasEnough = isEnough;
  };
}

/**
 * Decides how far the old generation may grow between two full collections. V8 counts all buffers against that room, even those that
 * die young. Large values and copies of partitions would fill the usual room several times a second, and the node would spend more time in
 * full collections than on its requests. So the room is larger while full collections are frequent.
 */
export class HeapGrowth {
  readonly #setPercent: (percent: number) => void;
  readonly #heapBytes: () => number;
  #lastFullMs = Number.NEGATIVE_INFINITY;
  #fullBeforeMs = Number.NEGATIVE_INFINITY;
  #isBulk = false;

  constructor(setPercent: (percent: number) => void, heapBytes: () => number) {
    this.#setPercent = setPercent;
    this.#heapBytes = heapBytes;
    setPercent(USUAL_GROWTH_PERCENT);
  }

  noteCollection(atMs: number, isFull: boolean): void {
    if (this.#isBulk && atMs - this.#lastFullMs >= BULK_ENDS_MS) {
      this.#isBulk = false;
      this.#setPercent(USUAL_GROWTH_PERCENT);
    }
    if (!isFull) return;
    this.#isBulk ||= atMs - this.#fullBeforeMs < BULK_BEGINS_MS;
    this.#fullBeforeMs = this.#lastFullMs;
    this.#lastFullMs = atMs;
    if (this.#isBulk)
      this.#setPercent(
        Math.max(USUAL_GROWTH_PERCENT, Math.round((100 * BULK_ROOM_BYTES) / this.#heapBytes())),
      );
  }
}

function isFull(entry: PerformanceEntry): boolean {
  // The types of Node.js do not know the detail of a collection.
  return Reflect.get(entry, "detail")?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}
