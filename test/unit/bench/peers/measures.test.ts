import { describe, expect, it } from "vitest";
import { parseChoice } from "../../../../bench/peers/measures.js";

describe("--only", () => {
  it.each([
    ["Redis, etcd", ["etcd", "redis"], ["a", "c", "update"]],
    ["update", ["etcd", "cassandra", "redis"], ["update"]],
    ["cassandra,c", ["cassandra"], ["c"]],
  ])("chooses stores and measures with %s", (text, peers, measures) => {
    const choice = parseChoice(text);
    expect([choice.peers, choice.measures.map(({ key }) => key)]).toEqual([peers, measures]);
  });

  it.each(["", "etcd,", "b"])("refuses '%s', and says what there is", (text) => {
    expect(() => parseChoice(text)).toThrow("etcd, cassandra, redis, a, c, update");
  });
});
