/** What a value may be: what would come back as another one is refused. */
import { runInNewContext, runInThisContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { autoCodec } from "../../../../src/client/values/value-codec.js";
import { packable } from "../../../../src/client/values/value-shape.js";

const codec = autoCodec<unknown>();

class Point {
  readonly x = 1;
}

function nested(depth: number): unknown {
  let value: unknown = 1;
  for (let i = 0; i < depth; i++) value = [value];
  return value;
}

describe("a value", () => {
  it.each([
    null,
    1.5,
    true,
    12n,
    [1, [2, null]],
    { a: { b: new Date(5) }, c: Uint8Array.of(1), d: undefined },
    Object.assign(Object.create(null), { a: 1 }),
    { constructor: 1, toString: 2 },
    nested(100),
    { "\ud83d\ude00": ["\ud83d\ude00", "\ufffd"] },
  ])("that can be read back is taken (%#)", (value) => {
    expect(packable(value)).toBe(value);
    expect(() => codec.encode(value)).not.toThrow();
  });

  it.each([
    [new Float32Array([1.5]), "it is a Float32Array"],
    [{ a: [new Uint16Array([300])] }, "it.a[0] is a Uint16Array"],
    [new DataView(new ArrayBuffer(3)), "it is a DataView"],
    [new ArrayBuffer(3), "it is a ArrayBuffer"],
    [new Map([[1, 2]]), "it is a Map"],
    [{ of: new Set([1]) }, "it.of is a Set"],
    [/x/, "it is a RegExp"],
    [new Error("x"), "it is a Error"],
    [new Point(), "it is a Point"],
    [Object.create(Object.assign(Object.create(null), { a: 1 })), "it is no plain object"],
    [runInNewContext("({ of: new Map() })"), "it.of is a Map"],
    [runInNewContext("new Float32Array(1)"), "it is a Float32Array"],
    [runInNewContext("new (class Point {})()"), "it is a Point"],
    [runInNewContext("const ring = {}; ring.self = ring"), "contains itself"],
    [JSON.parse('{"a":{"__proto__":1}}'), "it.a has a field named __proto__"],
    [nested(200), "nested deeper than 128"],
    [{ a: [{ save: () => 1 }] }, "it.a[0].save is a function"],
    [[1, Symbol("x")], "it[1] is a symbol"],
    ["x\ud800", "it has a lone surrogate"],
    [{ name: "x\ud800" }, "it.name has a lone surrogate"],
    [{ tags: ["\udc00\ud800"] }, "it.tags[0] has a lone surrogate"],
    [{ "k\ud800": 1, "k\ud801": 2 }, 'it has a field whose name, "k\\ud800", has a lone surrogate'],
  ])("that would come back as another one is refused (%#)", (value, message) => {
    expect(() => codec.encode(value)).toThrow(message);
  });

  it.each([
    "new Date(5)",
    "Uint8Array.of(1, 2)",
    "[new Date(5), [Uint8Array.of(1)]]",
    "({ a: { b: new Date(5) }, c: [1n, null], toJSON: 1 })",
  ])("of another realm is stored like one of this realm: %s", (source) => {
    const [foreign, own] = [runInNewContext(source), runInThisContext(source)];
    expect(codec.encode(foreign)).toEqual(codec.encode(own));
    expect(codec.decode(codec.encode({ foreign }))).toEqual({ foreign: own });
  });

  it("that contains itself is refused", () => {
    const value: Record<string, unknown> = {};
    value.self = value;
    expect(() => codec.encode(value)).toThrow("contains itself");
  });
});
