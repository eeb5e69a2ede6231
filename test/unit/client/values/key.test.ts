import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { boundBytes, keyBytes } from "../../../../src/client/values/key.js";

it("takes bytes of another realm as a key and as a bound", () => {
  expect(keyBytes(runInNewContext("Uint8Array.of(1)"))).toEqual(Buffer.of(1));
  expect(boundBytes(runInNewContext("Uint8Array.of()"), "start")).toHaveLength(0);
});
