// Loaded into each process of the suites with real nodes. Most of these processes end within seconds, so V8 would spend a sixth of their
// processor time on optimizing code that hardly runs again. With this, it optimizes a function only after about twenty times as much use.

/** After a change of its flags, V8 no longer uses the compiled code that comes with Node.js. So the process loads its modules first. */
const LOADED_MS = 1_000;
const THRESHOLD = "--invocation-count-for-turbofan=60000";

setTimeout(() => require("node:v8").setFlagsFromString(THRESHOLD), LOADED_MS).unref();
