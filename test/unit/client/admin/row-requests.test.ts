/** The writes that put a row back. */
import { expect, test } from "vitest";
import { foreseenRefusal, rowWrites } from "../../../../src/client/admin/row-requests.js";
import { decoded, type GivenRow } from "../../cli/backup/fake-backup-cluster.js";

test("a sibling keeps its request id when another one has ended before the restore is repeated", () => {
  const values = [
    { data: Buffer.from("short"), expiresAtMs: 2_000 },
    { data: Buffer.from("lasting"), expiresAtMs: 0 },
  ];
  const multi: GivenRow = { type: "DATA_TYPE_MULTI", bucket: "carts", key: Buffer.from("c1"), values };
  const idsAt = (nowMs: number): readonly unknown[] =>
    rowWrites([{ row: decoded(multi), name: "r 0 0" }], nowMs).writes.map(({ item }) => item.requestId);
  const [lasting, short] = idsAt(1_000);
  expect(short).not.toEqual(lasting);
  expect(idsAt(3_000)).toEqual([lasting]);
});

function multiOf(...siblings: readonly Buffer[]) {
  const values = siblings.map((data) => ({ data }));
  return decoded({ type: "DATA_TYPE_MULTI", bucket: "carts", key: Buffer.from("c1"), values });
}

test("the newest sibling is written last", () => {
  const { writes } = rowWrites([{ row: multiOf(Buffer.from("new"), Buffer.from("old")), name: "r" }], 0);
  expect(writes.map(({ item }) => String(item.put?.value?.data))).toEqual(["old", "new"]);
});

test("siblings are known to be refused if they are too large together, and a single value is not", () => {
  const part = Buffer.alloc(2 ** 20);
  expect(foreseenRefusal(multiOf(part, part, part), 0)).toBeUndefined();
  expect(foreseenRefusal(multiOf(part, part, part, Buffer.of(1)), 0)?.reason).toBe("TOO_MANY_SIBLINGS");
  const four = multiOf(part, part, part, part);
  const values = four.values.map((value, at) => (at === 0 ? { ...value, expiresAtMs: "5" } : value));
  expect(foreseenRefusal({ ...four, values }, 9)).toBeUndefined();
  expect(foreseenRefusal(multiOf(Buffer.alloc(2 ** 22)), 0)).toBeUndefined();
});
