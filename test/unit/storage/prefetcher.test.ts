import { expect, it } from "vitest";
import { key } from "./commit-fixture.js";
import { manualPrefetcher } from "./prefetch-fixture.js";

function fixture(loadsMax?: number) {
  const manual = manualPrefetcher(loadsMax);
  const ended: string[] = [];
  const fetch = (label: string, keys: string, asker: "cluster" | "client" = "client") =>
    manual.prefetcher.fetch([...keys].map(key), asker, () => ended.push(label));
  return { ...manual, ended, fetch };
}

it("reads nothing while the store is fast, and no row that is in memory", () => {
  const { fetch, inMemory, readers, underWay } = fixture(0);
  expect(fetch("fast", "a")).toBeUndefined();
  readers.loadsMax = 1;
  inMemory.add("a");
  expect(fetch("in memory", "a")).toBeUndefined();
  fetch("partly", "ab");
  expect(underWay()).toEqual([["b"]]);
});

it("reads a row once for all that name it, and calls each back when it has all its rows", () => {
  const { end, ended, fetch, prefetcher, underWay } = fixture(2);
  fetch("first", "aba");
  fetch("second", "a");
  expect(underWay()).toEqual([["a"], ["b"]]);
  end();
  expect(ended).toEqual(["second"]);
  end();
  expect([ended, prefetcher.size]).toEqual([["second", "first"], 0]);
});

it("lets nobody overtake those that wait for the same row", () => {
  const { end, ended, fetch, inMemory, prefetcher } = fixture();
  prefetcher.fetch([key("a")], "client", () => {
    inMemory.add("a");
    if (fetch("third", "a") === undefined) ended.push("third");
  });
  fetch("second", "a");
  end();
  expect(ended).toEqual(["second", "third"]);
});

it("takes the rows of peers first, also one that a client has named before", () => {
  const { fetch, underWay } = fixture();
  fetch("client", "abc");
  fetch("peer", "cd", "cluster");
  expect(underWay()).toEqual([["c", "d", "a", "b"]]);
});

it("keeps loads few and short, and gives a fast disk several keys at once", () => {
  const slow = fixture(2);
  slow.fetch("many", "abcdefghijklmnopqrstuvwxyz");
  expect(slow.underWay().map(({ length }) => length)).toEqual([8, 8]);
  const fast = fixture(4);
  fast.readers.keysPerLoad = 3;
  fast.fetch("few", "abcd");
  expect(fast.underWay()).toEqual([["a", "b", "c"], ["d"]]);
});

it("spares the disk the rows of a cancelled prefetch, unless another one needs them", () => {
  const { end, ended, fetch, prefetcher, underWay } = fixture();
  const cancelled = fetch("cancelled", "ab");
  fetch("kept", "b");
  if (cancelled !== undefined) prefetcher.cancel(cancelled);
  expect(underWay()).toEqual([["b"]]);
  end();
  expect([ended, prefetcher.size]).toEqual([["kept"], 0]);
});

it("ends what waits when the store has become fast, and is off then", () => {
  const { end, ended, fetch, prefetcher, readers } = fixture();
  fetch("waiting", "abcdefghij");
  readers.loadsMax = 0;
  end();
  expect(prefetcher.isOn).toBe(true);
  end();
  expect([ended, prefetcher.isOn]).toEqual([["waiting"], false]);
});

it("calls nobody back once it is closed", () => {
  const { end, ended, fetch, prefetcher, underWay } = fixture();
  fetch("waiting", "a");
  underWay();
  prefetcher.close();
  end();
  expect(ended).toEqual([]);
});
