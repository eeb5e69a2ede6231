import * as fc from "fast-check";
import { expect, it } from "vitest";
import { allows, HeldRights, type Right, type Verb } from "../../../src/access/index.js";

const verb = fc.constantFrom<Verb>("read", "write", "admin");
const right: fc.Arbitrary<Right> = fc.record({
  verb,
  bucket: fc.constantFrom("", "a", "b"),
  prefix: fc.constantFrom("", "k", "key", "other").map((text) => Buffer.from(text)),
});

it("the rights of a user allow together what one of them allows", async () => {
  await fc.assert(
    fc.property(fc.array(right, { maxLength: 6 }), verb, right, (rights, asked, scope) => {
      const expected = rights.some((held) => allows(held, asked, scope));
      expect(new HeldRights(rights).allow(asked, scope)).toBe(expected);
    }),
  );
});
