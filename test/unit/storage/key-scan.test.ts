import { expect, it } from "vitest";
import { KeyScan } from "../../../src/storage/key-scan.js";
import { key } from "./commit-fixture.js";

const keysOf = (letters: string) => [...letters].map(key);

/** A scan from b up to y, during which a batch changes these keys. */
function scanOf(isReverse: boolean, changed: string): KeyScan {
  const scan = new KeyScan({ from: key("b"), to: key("y"), isReverse });
  for (const each of keysOf(changed)) scan.change(each);
  return scan;
}

it.each([
  ["forwards", false, "dh", "bcdeh", "p", "bcdehpsx"],
  ["backwards", true, "ph", "xsph", "d", "xsphedcb"],
])(
  "puts changed keys among the stored ones, as far as the store has answered, %s",
  (_way, isReverse, first, early, second, all) => {
    const scan = scanOf(isReverse, "yxsahecb");
    const present = (): string => scan.present(() => true).join("");
    expect(present()).toBe("");
    scan.take(keysOf(first), true);
    expect([present(), scan.isComplete]).toEqual([early, false]);
    scan.take(keysOf(second), false);
    expect([present(), scan.isComplete]).toEqual([all, true]);
  },
);

it.each([
  ["forwards", false, "dh", "d"],
  ["backwards", true, "hd", "h"],
])(
  "keeps the order of the store, and asks for the values of changed keys alone, %s",
  (_way, isReverse, stored, left) => {
    const scan = scanOf(isReverse, stored.slice(1));
    scan.take(keysOf(stored), true);
    expect(scan.present(() => true).join("")).toBe(stored);
    expect(scan.present(() => false).join("")).toBe(left);
  },
);

it.each([
  ["forwards", false, "h\x00", "y"],
  ["backwards", true, "b", "h"],
])("asks the store for the keys beyond its last answer, without values, %s", (_way, isReverse, from, to) => {
  const scan = scanOf(isReverse, "");
  const manner = { keysOnly: true, reverse: isReverse || undefined };
  expect(scan.rest).toEqual({ from: Buffer.from("b"), to: Buffer.from("y"), ...manner });
  scan.take(keysOf("h"), true);
  expect(scan.rest).toEqual({ from: Buffer.from(from), to: Buffer.from(to), ...manner });
});
