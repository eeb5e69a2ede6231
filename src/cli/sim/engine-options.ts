/** Options of V8 for processes that simulate. They change no result. */

/**
 * Tests and sweeps keep all cores busy, so threads that collect garbage only add work. With less inlining, V8
 * optimizes the code sooner, and a simulation runs as fast afterwards.
 */
export const BUSY_PROCESS_OPTIONS = [
  "--single-threaded-gc",
  "--max-semi-space-size=32",
  "--max-inlined-bytecode-size=80",
  "--max-inlined-bytecode-size-cumulative=150",
  "--no-turbo-loop-peeling",
];

/** For sweeps. A run calls much code a few thousand times, which V8 would leave to its interpreter, so all code is compiled at once. */
export const ENGINE_OPTIONS = [
  ...BUSY_PROCESS_OPTIONS,
  "--always-sparkplug",
  "--maglev",
  "--no-lazy-feedback-allocation",
];
