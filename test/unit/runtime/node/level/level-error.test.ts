import { expect, it } from "vitest";
import { toStoreError } from "../../../../../src/runtime/node/level/level-error.js";

it.each([
  ["IO error: /d/000004.log: Too many open files", "(ulimit -n)"],
  ["IO error: /d/000004.log: Too many open files in system", "(fs.file-max)"],
  ["EROFS: read-only file system, access '/d'", "mount the file system for writing"],
])("names the way out of %s", (message, wayOut) => {
  expect(toStoreError(new Error(message), "cannot write").message).toContain(wayOut);
});
