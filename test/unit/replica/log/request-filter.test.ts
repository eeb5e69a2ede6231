import { expect, it } from "vitest";
import { IdSet, RequestFilter } from "../../../../src/replica/log/request-filter.js";

/** More than one generation has. */
const IDS = 30_000;
const CHUNK = 128;

/** Numbers far apart, 0 among them. */
const idOf = (at: number): number => Math.imul(at, 0x9e3779b1) >>> 0;
const ids = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, at) => idOf(from + at));

function filled(): RequestFilter {
  const filter = new RequestFilter();
  for (let from = 0; from < IDS; from += CHUNK) filter.add(from, ids(from, from + CHUNK));
  return filter;
}

function known(filter: RequestFilter, from: number, to: number): number {
  return ids(from, to).filter((id) => [...filter.chunksWith(id)].length > 0).length;
}

it("says where every id may be, and knows no other", () => {
  const filter = filled();
  for (const at of [0, 5_000, IDS - 1]) expect([...filter.chunksWith(idOf(at))]).toContain(at - (at % CHUNK));
  expect(known(filter, 0, IDS)).toBe(IDS);
  expect(known(filter, IDS * 2, IDS * 3)).toBe(0);
});

it("forgets the oldest ids, a generation at a time, and none that are still needed", () => {
  const filter = filled();
  const oldest = 100 * CHUNK;
  filter.forgetBefore(oldest);
  expect(known(filter, oldest, IDS)).toBe(IDS - oldest);
  expect(known(filter, 0, oldest)).toBeLessThan(oldest);
  const forgotten = filter.forgetWhere((last) => last < IDS - CHUNK * 10);
  expect(forgotten.length).toBeGreaterThan(0);
  expect(known(filter, IDS - CHUNK * 10, IDS)).toBe(CHUNK * 10);
  filter.forgetBefore(undefined);
  expect(known(filter, 0, IDS)).toBe(0);
});

it("begins a new generation before a chunk would double the table of the present one", () => {
  const filter = new RequestFilter();
  for (let from = 0; from < IDS; from += 130) filter.add(from, ids(from, from + 130));
  expect(filter.chunksWith(idOf(1)).length).toBe(Math.floor(12_288 / 130));
});

it("a set of fingerprints counts each of them once, zero included", () => {
  const ids = new IdSet();
  for (const id of [7, 0, 7, 0]) ids.add(id);
  expect([ids.size, ids.has(0), ids.has(7), ids.has(8)]).toEqual([2, true, true, false]);
});
