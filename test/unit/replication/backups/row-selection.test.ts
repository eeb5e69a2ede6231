import { expect, it } from "vitest";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { RowSelection } from "../../../../src/replication/backups/row-selection.js";

const KEYS = ["a/ab", "b/a", "b/ab", "b/abc", "b/ac", "bb/ab"];

it.each([
  [undefined, "", KEYS],
  [undefined, "ab", ["a/ab", "b/ab", "b/abc", "bb/ab"]],
  ["b", "", ["b/a", "b/ab", "b/abc", "b/ac"]],
  ["b", "ab", ["b/ab", "b/abc"]],
])("takes the rows of every type in bucket %s with the prefix '%s'", (bucket, prefix, taken) => {
  const selection = new RowSelection(bucket, Buffer.from(prefix));
  for (const type of Object.values(DataType)) {
    const isTaken = (name: string): boolean => {
      const [itsBucket = "", key = ""] = name.split("/");
      return selection.has(encodeRowKey(type, itsBucket, Buffer.from(key)));
    };
    expect(KEYS.filter(isTaken)).toEqual(taken);
  }
});
