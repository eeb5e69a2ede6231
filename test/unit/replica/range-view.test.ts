import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../src/causality/index.js";
import type { RangeBody, RowKey } from "../../../src/codec/index.js";
import { newDoubt, type RangeQuestion, readRange } from "../../../src/replica/index.js";
import { rowStoreKey } from "../../../src/storage/index.js";
import { B, clockOf } from "../crdt/row-builders.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, failNextScan } from "./replica-probes.js";

const keysOf = (names: string): RowKey[] => [...names].map((name) => rowKeyOf(name));

/** The question is for the rows from b to e. */
const QUESTION: RangeQuestion = {
  range: { from: rowKeyOf("b"), to: rowKeyOf("f"), isReverse: false },
  limit: 10,
  against: new VersionVector(),
};

/** A replica with a row for each of the letters. */
function withRows(names: string, value: string | Buffer = "v"): ReplicaFixture {
  const f = new ReplicaFixture();
  for (const rowKey of keysOf(names)) f.put(rowKey, value);
  f.settle();
  return f;
}

function ask(f: ReplicaFixture, part: Partial<RangeQuestion> = {}): RangeBody {
  return answerOf<RangeBody>(f, (done) => readRange(f.replica, { ...QUESTION, ...part }, done));
}

function extentOf(body: RangeBody) {
  return body.kind === "rows" ? { rows: body.rows.map(({ rowKey }) => rowKey), upTo: body.upTo } : body;
}

describe("a page of a range", () => {
  it.each([false, true])(
    "ends early if the keys of touched rows are too long together (backwards: %s)",
    (isReverse) => {
      const f = withRows("be");
      for (let row = 100; row < 400; row++) {
        const rowKey = rowKeyOf(`c${row}`.padEnd(4_000, "-"));
        f.put(rowKey);
        f.remove(rowKey);
      }
      f.settle();
      const body = ask(f, { range: { ...QUESTION.range, isReverse }, isThorough: true });
      if (body.kind !== "rows") throw new Error(body.reason);
      const touched = [...(body.touched ?? [])];
      expect(extentOf(body)).toEqual({ rows: keysOf(isReverse ? "e" : "b"), upTo: touched.at(-1) });
      expect(touched).toHaveLength(263);
    },
  );

  it("has the rows of the range, the clock, and those keys of the range that dots beyond the asker's clock touched", () => {
    const f = withRows("cabdfg");
    f.put(rowKeyOf("e"));
    f.remove(rowKeyOf("e"));
    f.settle();
    const body = ask(f, { against: clockOf([f.actor, 1]) });
    expect(body).toEqual({
      kind: "rows",
      clock: expect.any(VersionVector),
      rows: keysOf("bcd").map((rowKey) => ({ rowKey, live: f.live(rowKey), ahead: f.durable(rowKey).ahead })),
      upTo: undefined,
      touched: new Set(keysOf("bde")),
    });
    expect(body.kind === "rows" && body.clock.entries()).toEqual([[f.actor, 8]]);
  });

  it("does not say which rows were touched if the log cannot tell", () => {
    const f = withRows("b");
    f.replica.adopt(clockOf([B, 1]), undefined);
    f.settle();
    expect(ask(f)).toMatchObject({ kind: "rows", touched: undefined });
  });

  it.each([
    [1, "b", "b"],
    [3, "bcd", "d"],
    [4, "bcd", undefined],
    [0, "", "b"],
  ])("with a limit of %i has the rows '%s', and names %s as its end", (limit, rows, upTo) => {
    expect(extentOf(ask(withRows("abcdf"), { limit }))).toEqual({
      rows: keysOf(rows),
      upTo: upTo && rowKeyOf(upTo),
    });
  });

  it("ends early where rows are large, and names the last row that it has", () => {
    const f = withRows("bcde", Buffer.alloc(150 * 1024));
    expect(extentOf(ask(f))).toEqual({ rows: keysOf("bc"), upTo: rowKeyOf("c") });
  });
});

describe("a read of a range is refused", () => {
  it("at once by a replica in doubt", () => {
    const f = withRows("b");
    f.replica.setDoubt(newDoubt("empty"));
    const answers: RangeBody[] = [];
    readRange(f.replica, QUESTION, (body) => answers.push(body));
    expect(answers).toEqual([{ kind: "refused", reason: "in-doubt" }]);
  });

  it("by a replica that comes into doubt while it looks for the rows", () => {
    const f = withRows("b");
    const body = answerOf<RangeBody>(f, (done) => {
      readRange(f.replica, QUESTION, done);
      f.replica.setDoubt(newDoubt("regressed"));
    });
    expect(body).toEqual({ kind: "refused", reason: "in-doubt" });
  });

  it("if one of its rows is damaged", () => {
    const f = withRows("bc");
    f.rot(rowStoreKey(PARTITION, rowKeyOf("c")));
    expect(ask(f)).toEqual({ kind: "refused", reason: "damaged" });
  });

  it("if the disk fails, and is not answered as if there were no rows", () => {
    const f = withRows("b");
    failNextScan(f);
    expect(ask(f)).toEqual({ kind: "refused", reason: "damaged" });
  });
});
