// Preloaded into a node: each read of its main thread waits for a millisecond, as for a slow disk.
const { isMainThread } = require("node:worker_threads");
const { ClassicLevel } = require("classic-level");

if (isMainThread) {
  const { getSync } = ClassicLevel.prototype;
  const never = new Int32Array(new SharedArrayBuffer(4));
  ClassicLevel.prototype.getSync = function (...words) {
    Atomics.wait(never, 0, 0, 1);
    return Reflect.apply(getSync, this, words);
  };
}
