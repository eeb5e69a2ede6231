/** How two nodes exchange the rows that differ. */
import { afterEach, expect, it, vi } from "vitest";
import { AuditRows, NO_ROW } from "../../../../src/replication/audit/rows.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { keysUpTo, rowOf, shownRow } from "../scripted-node.js";
import { AuditedPair, NOTHING_FOUND } from "./audited-pair.js";

const LARGE = "v".repeat(150_000);

afterEach(() => vi.restoreAllMocks());

function lostBy(side: "ours" | "theirs", count: number, value = "v") {
  const pair = new AuditedPair();
  const keys = keysUpTo(count);
  pair.write(0, keys, value);
  pair[side].lose(0, keys);
  return { keys, pair };
}

function rowCounts(
  messages: readonly { readonly parts: readonly { readonly rows: readonly unknown[] }[] }[],
): number[] {
  return messages.map(({ parts }) => parts.flatMap(({ rows }) => rows).length);
}

it.each([
  ["large", LARGE, {}],
  ["many", "v", { "audit-rows": 2 }],
])("%s rows that the peer has lost go there in several messages", (_what, value, knobs) => {
  const { keys, pair } = lostBy("theirs", 3, value);
  expect(withKnobs(knobs, () => pair.run())).toEqual({ ...NOTHING_FOUND, unequal: [0] });
  const requests = pair.ours.take("audit-rows-request");
  expect([rowCounts(requests), pair.theirs.present(0, keys), pair.scrubbed]).toEqual([[2, 1], keys, []]);
  expect(requests).toMatchObject(
    requests.map(() => ({ among: [], wanted: [], parts: [{ clock: undefined }] })),
  );
});

it("large rows that we have lost come in several messages", () => {
  const { pair } = lostBy("ours", 3, LARGE);
  expect(pair.run()).toEqual({ ...NOTHING_FOUND, unequal: [0], repaired: 3 });
  expect(rowCounts(pair.theirs.take("audit-rows-reply"))).toEqual([2, 1]);
});

it("large rows that we ask for by their keys come in several messages, too", () => {
  const { pair } = lostBy("ours", 3, LARGE);
  // Our search finds them, as it would if we had earlier versions of them.
  const rows = keysUpTo(3).map((key) => ({ replica: pair.ours.replica(), rowKey: rowOf(key) }));
  vi.spyOn(AuditRows.prototype, "find").mockImplementationOnce((_replicas, _hashes, done) => done(rows));
  expect(pair.run()?.repaired).toBe(3);
});

it("the peer may search for lost rows as long as we did, and more", () => {
  const { pair } = lostBy("ours", 1);
  const { find } = AuditRows.prototype;
  vi.spyOn(AuditRows.prototype, "find").mockImplementation(function (this: AuditRows, ...terms) {
    pair.ours.environment.timers.after(15_000, () => find.apply(this, terms));
  });
  expect(pair.run()).toEqual({ ...NOTHING_FOUND, unequal: [0], repaired: 1 });
});

it("if the peer's clock has moved meanwhile, we ask again with our clock, and only we repair", () => {
  const pair = new AuditedPair();
  pair.write(0, ["lost here", "lost there"]);
  pair.ours.lose(0, ["lost here"]);
  pair.theirs.lose(0, ["lost there"]);
  pair.audit.runWith(2, false, () => undefined);
  pair.ours.world.time.runUntil(() => pair.theirs.sent.length > 0, 1_000);
  pair.theirs.write(0, ["new"]);
  pair.ours.runFor(1_000);
  const [, again] = pair.ours.take("audit-rows-request");
  expect(again).toMatchObject({
    clocks: undefined,
    parts: [{ rows: [{ rowKey: NO_ROW }, { rowKey: rowOf("lost there"), live: [] }] }],
  });
  expect(again?.parts[0]?.clock?.equals(pair.ours.replica().clock)).toBe(true);
  expect(pair.ours.present(0, ["lost here", "new"])).toEqual(["lost here"]);
  expect([pair.theirs.present(0, ["lost there"]), pair.scrubbed]).toEqual([[], []]);
});

it("a partition counts as not compared if the peer cannot tell which rows its writes have touched", () => {
  const { pair } = lostBy("ours", 1);
  pair.tamper = (message) => (message.type === "audit-rows-reply" ? { ...message, parts: [] } : message);
  expect(pair.run(true)).toEqual({ ...NOTHING_FOUND, busy: [0] });
  expect(pair.requests().filter((type) => type === "audit-rows-request")).toHaveLength(2);
});

it("the exchange is incomplete if the peer says twice that its clock has moved", () => {
  const { pair } = lostBy("ours", 1);
  pair.tamper = (message) => (message.type === "audit-rows-reply" ? { ...message, isMoved: true } : message);
  expect(pair.run()).toEqual({ ...NOTHING_FOUND, isComplete: false, unequal: [0] });
  expect(pair.ours.take("audit-rows-request")).toHaveLength(2);
});

it("rows of a partition that was not compared are ignored", () => {
  const { pair } = lostBy("ours", 1);
  const stray = { partition: 9, clock: pair.ours.replica().clock, rows: [shownRow("stray", 1)] };
  pair.tamper = (message) =>
    message.type === "audit-rows-reply" ? { ...message, parts: [stray, ...message.parts] } : message;
  expect([pair.run()?.repaired, pair.ours.present(0, ["stray"])]).toEqual([1, []]);
});

it.each([
  ["ours", "theirs"],
  ["theirs", "ours"],
] as const)("a later stamp of %s is merged by %s", (ahead, behind) => {
  const { pair } = lostBy("ours", 1);
  const later = pair[ahead].environment.hlc.next() + 1_000_000_000n;
  pair[ahead].environment.hlc.observe(later);
  pair.run();
  expect(pair[behind].environment.hlc.last).toBeGreaterThanOrEqual(later);
});

it("a lost row comes back although many writes come during each search", () => {
  const { pair } = lostBy("ours", 1);
  const { find } = AuditRows.prototype;
  const searches: (() => void)[] = [];
  vi.spyOn(AuditRows.prototype, "find").mockImplementation(function (this: AuditRows, ...terms) {
    searches.push(() => find.apply(this, terms));
  });
  withKnobs({ "read-touch-lookups": 1 }, () => {
    // The clocks differ from the start.
    pair.ours.write(0, ["early"]);
    pair.audit.runWith(2, true, () => undefined);
    pair.ours.runFor(100);
    pair.theirs.write(0, ["early"]);
    for (let round = 0; round < 5; round++) {
      pair.ours.runFor(100);
      pair.write(0, [`first in ${round}`, `second in ${round}`]);
      searches.shift()?.();
    }
  });
  expect(pair.ours.present(0, keysUpTo(1))).toEqual(keysUpTo(1));
});
