/** Options of V8 for processes that simulate. They change no result. */

/**
 * Tests and sweeps keep all cores busy, so threads that collect garbage only add work. All objects of a cluster die with its run, and V8
 * would then drop their shapes and the code that it has optimized for them.
 */
const MANY_RUNS = [
  "--single-threaded-gc",
  "--max-semi-space-size=32",
  "--no-flush-bytecode",
  "--retain-maps-for-n-gc=100",
];

/** For tests. With less inlining, V8 optimizes the code sooner. */
export const BUSY_PROCESS_OPTIONS = [
  ...MANY_RUNS,
  "--max-inlined-bytecode-size=80",
  "--max-inlined-bytecode-size-cumulative=150",
  "--no-turbo-loop-peeling",
];

/** For sweeps. A run calls much code a few thousand times, which V8 would leave to its interpreter, so all code is compiled at once. */
export const ENGINE_OPTIONS = [
  ...MANY_RUNS,
  "--initial-old-space-size=256",
  "--always-sparkplug",
  "--no-lazy-feedback-allocation",
];
