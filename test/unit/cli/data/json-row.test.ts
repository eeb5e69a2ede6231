import { describe, expect, it } from "vitest";
import { exactCodec } from "../../../../src/cli/data/exact-codec.js";
import { formatRow, parseRow } from "../../../../src/cli/data/json-row.js";
import type { Encoding } from "../../../../src/client/index.js";

describe("a row of an import", () => {
  it("is a key and any value", () => {
    expect(parseRow('{"key":"k","value":{"a":[1,null]}}')).toEqual({ key: "k", value: { a: [1, null] } });
    expect(parseRow('{"value":null,"key":"é"}')).toEqual({ key: "é", value: null });
    expect(parseRow('{"key":"k","value":{"$bytes":"AQ=="}}').value).toEqual(Uint8Array.of(1));
  });

  it.each([
    ["", /^is not JSON: /],
    ["{", /^is not JSON: a row has a line of its own/],
    ["[", /^is not JSON: a row has a line of its own/],
    ['{"key"', /^is not JSON: /],
    ["[]", /^is no object like/],
    ["null", /^is no object like/],
    ['"k"', /^is no object like/],
    ['{"value":1}', /^has no "key" that is a string$/],
    ['{"key":5,"value":1}', /^has no "key" that is a string$/],
    ['{"key":"","value":1}', /^has an empty "key"$/],
    ['{"key":"k"}', /^has no "value"$/],
    ['{"Key":"k","value":1}', /^has "Key", which has to be "key"$/],
    ['{"key":"k"," value":1}', /^has " value", which has to be "value"$/],
    ['{"key":"k","value":1,"ttl":5}', /^has "ttl" beside "key" and "value"$/],
    ['{"key":"k","value":1,"data":"MQ=="}', /^has "data" without an "encoding"$/],
    ['{"key":"k","value":1,"encoding":"xml"}', /^has an "encoding" that is neither/],
    ['{"key":"k","value":1,"encoding":"json","data":"?"}', /^has "data" that is not base64$/],
    ['{"key":"k","value":1,"encoding":"json","data":"ew=="}', /^has "data" that is no json$/],
    ['{"key":"k","value":[{"$bigint":"1"}],"encoding":"json"}', /a value that JSON cannot hold$/],
    ['{"key":"k","value":{"$bytes":"AQ=="},"encoding":"json"}', /a value that JSON cannot hold$/],
    ['{"key":"k","value":12345678901234567890}', /^the number 12345678901234567890 would be rounded to /],
    ['{"key":"k","value":{"$bytes":"?"}}', /^\$bytes does not hold base64$/],
  ])("is refused when it is %s", (line, message) => {
    expect(() => parseRow(line)).toThrow(message);
  });

  it("may have around it what nobody sees", () => {
    expect(parseRow('\uFEFF{"key":"k","value":1}\u00A0\t')).toEqual({ key: "k", value: 1 });
  });

  it("is what an export writes", () => {
    const row = { key: "a\nb", value: { text: "\u2028", when: new Date(5), bytes: Uint8Array.of(0) } };
    const line = formatRow(row);
    expect(line.indexOf("\n")).toBe(line.length - 1);
    expect(parseRow(line)).toEqual(row);
  });
});

describe("the line of a stored value", () => {
  const nested = (depth: number): Buffer => Buffer.from(`${"[".repeat(depth)}1${"]".repeat(depth)}`);
  /** Java's `Instant.MAX`, in a list. */
  const farTime = Buffer.from("91c70cff3b9ac9ff00701cd2fa9578ff", "hex");
  const lineOf = (encoding: Encoding, data: Buffer): string =>
    formatRow({ key: "k", value: exactCodec.decode({ encoding, data }) });
  const storedBy = (line: string): [Encoding, Buffer] => {
    const { data, encoding } = exactCodec.encode(parseRow(line).value);
    return [encoding, Buffer.from(data)];
  };

  it.each([
    ["JSON", "json", Buffer.from('{"a":[1]}')],
    ["JSON with blanks and a long number", "json", Buffer.from('{ "a": 1234567890123456789 }')],
    ["JSON with numbers that JavaScript cannot write", "json", Buffer.from("[-0,1e999]")],
    ["JSON that looks like a mark", "json", Buffer.from('{"$bytes":"x"}')],
    ["JSON that is nested 128 deep", "json", nested(128)],
    ["JSON that is nested 129 deep", "json", nested(129)],
    ["JSON that is nested 50,000 deep", "json", nested(50_000)],
    ["a timestamp beyond the range of dates", "msgpack", farTime],
    ["a string in MessagePack", "msgpack", Buffer.from("a161", "hex")],
    ["MessagePack with an integer key", "msgpack", Buffer.from("810102", "hex")],
    ["a timestamp with nanoseconds", "msgpack", Buffer.from("d7ff0000000400000001", "hex")],
    ["text with a byte order mark", "text", Buffer.from("\uFEFFa")],
  ] as const)("brings back the bytes of %s", (_, encoding, data) => {
    expect(storedBy(lineOf(encoding, data))).toEqual([encoding, data]);
  });

  it.each([
    ["this release", "81a16101"],
    ["the first release", "de0001a16101"],
  ])("has only key and value if the default codec of %s has written it", (_, hex) => {
    expect(lineOf("msgpack", Buffer.from(hex, "hex"))).toBe('{"key":"k","value":{"a":1}}\n');
  });

  it.each([
    [{ a: undefined }, { a: null }],
    [{ a: [{ b: undefined }] }, { a: [{ b: null }] }],
    [
      [1, undefined],
      [1, null],
    ],
  ])("shows what is undefined in %o as null, and brings it back as undefined", (value, shown) => {
    const data = Buffer.from(exactCodec.encode(value).data);
    const line = lineOf("msgpack", data);
    expect(JSON.parse(line).value).toEqual(shown);
    expect(storedBy(line)).toEqual(["msgpack", data]);
  });

  it("marks a timestamp beyond the range of dates, and brings it back from the null of an earlier release", () => {
    const row = JSON.parse(lineOf("msgpack", farTime));
    expect(row.value).toEqual([{ $date: "out of range" }]);
    expect(storedBy(JSON.stringify({ ...row, value: [null] }))).toEqual(["msgpack", farTime]);
    expect(() => parseRow(JSON.stringify({ ...row, value: [...row.value, 1] }))).toThrow(
      "$date does not hold",
    );
  });

  it("brings back the bytes after a script has sorted the fields", () => {
    const data = Buffer.from('{ "b": 1, "a": 2 }');
    expect(storedBy(lineOf("json", data).replace('"b":1,"a":2', '"a":2,"b":1'))).toEqual(["json", data]);
  });

  it("stores a value that a script has changed, and not the former bytes", () => {
    const changed = lineOf("json", Buffer.from('{ "a": 1 }')).replace('"a":1', '"a":2');
    expect(storedBy(changed)).toEqual(["json", Buffer.from('{"a":2}')]);
    const packed = lineOf("msgpack", Buffer.from("ca3f800000", "hex")).replace('"value":1', '"value":2');
    expect(storedBy(packed)).toEqual(["msgpack", Buffer.of(2)]);
  });
});
