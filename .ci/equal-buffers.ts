// Vitest compares two buffers byte by byte through an iterator, which takes seconds for the large ones of property tests.
import { expect } from "vitest";

// This module runs before each file, and the testers of a worker would add up.
const ADDED = Symbol.for("atolldb.equal-buffers");
if (!(ADDED in globalThis)) {
  Object.assign(globalThis, { [ADDED]: true });
  expect.addEqualityTesters([(a, b) => (Buffer.isBuffer(a) && Buffer.isBuffer(b) ? a.equals(b) : undefined)]);
}
