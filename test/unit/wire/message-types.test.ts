import { expect, it } from "vitest";
import { MessageTypes } from "../../../src/wire/message-types.js";

const TEXT = { fields: { text: { type: "string", id: 1 } } };
const types = new MessageTypes(
  { nested: { atoll: { nested: { Outer: { ...TEXT, nested: { Inner: TEXT } } } } } },
  {},
);

it.each(["atoll.Outer", "atoll.Outer.Inner"])(
  "reads a text that was cut amid a surrogate pair, in %s",
  (name) => {
    const codec = types.codecOf<{ text: string }>(name);
    const { text } = codec.deserialize(codec.serialize({ text: "reef 🐠".slice(0, -1) }));
    expect(text).toMatch(/^reef \ufffd+$/);
  },
);
