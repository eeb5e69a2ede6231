/** Each checker, held against a history that keeps the promise and against every way to break it. */
import { describe, expect, it } from "vitest";
import { checkConvergence } from "../../chaos/checkers/convergence.js";
import { checkCounter } from "../../chaos/checkers/counter.js";
import { checkHistory, workloadsWithoutWrites } from "../../chaos/checkers/index.js";
import { checkLinearizable } from "../../chaos/checkers/linearizable.js";
import { checkMulti } from "../../chaos/checkers/multi.js";
import { checkRegister, checkSession } from "../../chaos/checkers/register.js";
import { checkSet } from "../../chaos/checkers/set.js";
import type { Checker } from "../../chaos/checkers/verdict.js";
import type { ClientLine } from "../../chaos/history/history-line.js";
import { PlantedHistory } from "./planted-history.js";

const INFO = { type: "info" } as const;
const FAIL = { type: "fail" } as const;

/** Its first complaint; undefined when it has none. */
function complaint(check: Checker, { lines }: PlantedHistory): string | undefined {
  const { ok, violations, violationCount } = check(lines);
  expect(ok).toBe(violationCount === 0);
  for (const violation of violations) expect(violation.lines.length).toBeGreaterThan(0);
  return violations[0]?.what;
}

describe("the set checker", () => {
  const set = () => new PlantedHistory("set");
  const put = (end = {}) => set().put("k", "v", { hlc: "5", ...end });
  const there = { value: "v", hlc: "5" };
  const gone = { value: null, hlc: "0" };

  it.each<[string, PlantedHistory]>([
    ["what was put is there", put().finally("k", there)],
    ["what was deleted is gone", put().call({ f: "delete", key: "k" }).finally("k", gone)],
    ["what may have been deleted is there", put().call({ f: "delete", key: "k" }, INFO).finally("k", there)],
    ["what may have been deleted is gone", put().call({ f: "delete", key: "k" }, INFO).finally("k", gone)],
    ["what may have been put is gone", put(INFO).finally("k", gone)],
    ["what may have been put is there", put(INFO).finally("k", there)],
    ["what was refused is gone", put(FAIL).finally("k", gone)],
  ])("accepts that %s", (_, history) => {
    expect(complaint(checkSet, history)).toBeUndefined();
  });

  it.each<[string, PlantedHistory, RegExp]>([
    ["a lost put", put().finally("k", gone), /is lost/],
    ["a put lost in one region", put().finally("k", there).finally("k", gone, "us"), /is lost/],
    ["a return from the dead", put().call({ f: "delete", key: "k" }).finally("k", there), /is back/],
    [
      "a refused delete that happened",
      put().call({ f: "delete", key: "k" }, FAIL).finally("k", gone),
      /is lost/,
    ],
    ["a refused put that happened", put(FAIL).finally("k", there), /was refused/],
    ["a value of nobody", put().finally("k", { ...there, value: "x" }), /nobody put/],
    ["another stamp", put().finally("k", { ...there, hlc: "6" }), /another stamp/],
    ["a key that nobody read", put(), /nobody read/],
    ["a key whose last read failed", put().finally("k", FAIL), /nobody read/],
  ])("sees %s", (_, history, what) => {
    expect(complaint(checkSet, history)).toMatch(what);
  });
});

describe("the multi checker", () => {
  const multi = () => new PlantedHistory("multi").put("k", "a");
  const end = (history: PlantedHistory, ...value: string[]) => history.finally("k", { value });
  const EU = { region: "eu", minted: "eu" };
  const DELETE_A = { f: "delete", key: "k", observed: ["a"] } satisfies Partial<ClientLine>;
  const atHome = () => new PlantedHistory("multi").put("k", "a", EU);
  const shows = (...value: string[]) => ({ value, region: "eu" });
  const during = (
    call: Partial<ClientLine> & Pick<ClientLine, "f">,
    meanwhile: (history: PlantedHistory) => void,
    answer: Partial<ClientLine>,
  ) => {
    const history = atHome();
    const finish = history.begin({ key: "k", ...call });
    meanwhile(history);
    return finish(answer);
  };

  it.each<[string, PlantedHistory]>([
    ["siblings stay", end(multi().put("k", "b"), "a", "b")],
    ["what was seen is replaced", end(multi().put("k", "b", {}, ["a"]), "b")],
    ["what may have been replaced is gone", end(multi().put("k", "b", INFO, ["a"]), "b")],
    ["what may have been deleted is gone", end(multi().call(DELETE_A, INFO))],
    ["what may have been deleted stays", end(multi().call(DELETE_A, INFO), "a")],
    [
      "a put in doubt replaces a value, and is replaced itself",
      end(multi().put("k", "b", INFO, ["a"]).get("k", shows("b")).put("k", "c", {}, ["b"]), "c"),
    ],
    ["a put in doubt shows late", end(multi().put("k", "b", INFO).get("k", shows("a")), "a", "b")],
    ["another region lacks a put for a while", end(atHome().get("k", { value: [], region: "us" }), "a")],
    [
      "a region lacks a put that it has passed on",
      end(multi().put("k", "b", { region: "eu", minted: "us" }).get("k", shows("a")), "a", "b"),
    ],
    [
      "a region shows what another one has replaced",
      end(atHome().put("k", "b", { region: "us" }, ["a"]).get("k", shows("a")), "b"),
    ],
    [
      "a region shows what a delete has removed, which it may have passed on",
      end(atHome().call(DELETE_A, EU).get("k", shows("a"))),
    ],
    [
      "a region has the second of two replacements before the first",
      end(
        atHome().put("k", "b", { region: "us" }, ["a"]).put("k", "c", EU, ["b"]).get("k", shows("a", "c")),
        "c",
      ),
    ],
    [
      "a read lacks a put that ended after it began",
      end(
        during({ f: "get" }, (history) => history.put("k", "b", EU, ["a"]), shows("a")),
        "b",
      ),
    ],
    [
      "a read lacks a value while its delete is open",
      end(during(DELETE_A, (history) => history.get("k", shows()), {})),
    ],
    ["what may have been replaced stays", end(multi().put("k", "b", INFO, ["a"]), "a")],
    ["what was seen is deleted", end(multi().call({ f: "delete", key: "k", observed: ["a"] }))],
  ])("accepts that %s", (_, history) => {
    expect(complaint(checkMulti, history)).toBeUndefined();
  });

  it.each<[string, PlantedHistory, RegExp]>([
    ["a lost sibling", end(multi().put("k", "b"), "b"), /a was acknowledged and is lost/],
    ["one replaced by who had not seen it", end(multi().put("k", "b", {}, ["c"]), "b"), /a was acknowledged/],
    ["one replaced by who was refused", end(multi().put("k", "b", FAIL, ["a"])), /a was acknowledged/],
    ["a return of what was replaced", end(multi().put("k", "b", {}, ["a"]), "a", "b"), /a was replaced/],
    [
      "a return of what was deleted",
      end(multi().call({ f: "delete", key: "k", observed: ["a"] }), "a"),
      /is back/,
    ],
    ["a refused put that happened", end(multi().put("k", "b", FAIL), "a", "b"), /was refused/],
    ["a value of nobody", multi().get("k", { value: ["x"] }), /never written/],
    ["a key that nobody read", multi(), /nobody read/],
    ["one put that is there twice", end(multi(), "a", "a"), /twice/],
    [
      "a put that is read, and then refused",
      during({ f: "put", value: "b" }, (history) => history.get("k", shows("a", "b")), FAIL),
      /b is there, and was refused/,
    ],
    [
      "a put in doubt that was read and is lost",
      end(multi().put("k", "b", INFO).get("k", shows("a", "b")), "a"),
      /b was read and is lost/,
    ],
    [
      "a put in doubt beside what it replaced",
      end(multi().put("k", "b", INFO, ["a"]), "a", "b"),
      /a was replaced/,
    ],
    [
      "the same before the end",
      multi().put("k", "b", INFO, ["a"]).get("k", shows("a", "b")),
      /a was replaced/,
    ],
    [
      "the loss of a value and of its only replacer",
      end(multi().put("k", "b", INFO, ["a"])),
      /a was acknowledged/,
    ],
    ["a read that lacks a put of its region", atHome().get("k", shows()), /a was acknowledged and is lost/],
    [
      "a read that lacks what its region has shown",
      multi().put("k", "b", INFO).get("k", shows("a", "b")).get("k", shows("a")),
      /b was read and is lost/,
    ],
    [
      "a read that shows what its region has replaced",
      atHome().put("k", "b", EU, ["a"]).get("k", shows("a")),
      /a was replaced and is back/,
    ],
    [
      "a read that shows what its region has shown as deleted",
      atHome().call(DELETE_A, INFO).get("k", shows()).get("k", shows("a")),
      /a was replaced and is back/,
    ],
  ])("sees %s", (_, history, what) => {
    expect(complaint(checkMulti, history)).toMatch(what);
  });
});

describe.each<["register" | "session", Checker]>([
  ["register", checkRegister],
  ["session", checkSession],
])("the %s checker", (workload, check) => {
  const home = { region: "eu" };
  const start = () => new PlantedHistory(workload).put("k", "a", { hlc: "9", ...home });
  const read = (value: string | null, hlc: string) => ({ value, hlc, ...home });
  /** Begins a put of b, and reads b while the put is open. */
  const shownEarly = () => {
    const history = start();
    const end = history.begin({ f: "put", key: "k", value: "b" });
    history.get("k", read("b", "10"));
    return end;
  };

  it("accepts reads that go forward", () => {
    const history = start()
      .get("k", read("a", "9"))
      .put("k", "b", { hlc: "10", ...home });
    expect(complaint(check, history.finally("k", read("b", "10")))).toBeUndefined();
  });

  it("accepts either value while a write is under way", () => {
    const history = start();
    const end = history.begin({ f: "put", key: "k", value: "b" });
    history.get("k", read("a", "9"));
    end({ hlc: "10", ...home }).finally("k", read("b", "10"));
    expect(complaint(check, history)).toBeUndefined();
  });

  it("accepts the older value of a read that began before the write ended", () => {
    const history = start();
    const end = history.begin({ f: "get", key: "k" });
    history.put("k", "b", { hlc: "10", ...home });
    expect(complaint(check, end(read("a", "9")).finally("k", read("b", "10")))).toBeUndefined();
  });

  it("sees a read that is older than an acknowledged write", () => {
    const history = start()
      .put("k", "b", { hlc: "10", ...home })
      .get("k", read("a", "9"));
    expect(complaint(check, history)).toMatch(/went back from 10 to 9/);
  });

  it("sees reads that go back, though the write was never acknowledged", () => {
    const history = start().put("k", "b", INFO).get("k", read("b", "10")).get("k", read("a", "9"));
    expect(complaint(check, history)).toMatch(/went back/);
  });

  it("sees that an acknowledged write is not there at all", () => {
    expect(complaint(check, start().get("k", read(null, "0")))).toMatch(/went back from 9 to 0/);
  });

  it("sees values that cannot be", () => {
    expect(complaint(check, start().get("k", read("x", "11")))).toMatch(/never written/);
    expect(complaint(check, start().get("k", read("a", "11")))).toMatch(/another stamp/);
    expect(complaint(check, start().put("k", "b", FAIL).get("k", read("b", "11")))).toMatch(/was refused/);
  });

  it.each<[string, PlantedHistory]>([
    ["a put is read before its answer", shownEarly()({ hlc: "10", ...home }).finally("k", read("b", "10"))],
    ["a put is read, and ends in doubt", shownEarly()(INFO).finally("k", read("b", "10"))],
    [
      "a put in doubt replaces a later one",
      start()
        .put("k", "b", INFO)
        .put("k", "c", { hlc: "10", ...home })
        .finally("k", read("b", "11")),
    ],
    [
      "a put in doubt never shows",
      new PlantedHistory(workload).put("k", "a", INFO).finally("k", read(null, "0")),
    ],
  ])("accepts that %s", (_, history) => {
    expect(complaint(check, history)).toBeUndefined();
  });

  it.each<[string, PlantedHistory, RegExp]>([
    ["a put that is read, and then refused", shownEarly()(FAIL), /was refused/],
    [
      "a put that is read under one stamp, and answered with another",
      shownEarly()({ hlc: "11", ...home }),
      /another stamp/,
    ],
    [
      "a put in doubt that shows under two stamps",
      shownEarly()(INFO).get("k", read("b", "11")),
      /two stamps/,
    ],
    ["no value under the stamp of a put", start().finally("k", read(null, "9")), /a stamp and no value/],
    ["a key that nobody read", start().get("k", read("a", "9")), /nobody read/],
    ["a key whose last read failed", start().finally("k", FAIL), /nobody read/],
  ])("sees %s", (_, history, what) => {
    expect(complaint(check, history)).toMatch(what);
  });
});

describe("the session checker", () => {
  const away = { hlc: "10", region: "us", minted: "us" };

  it.each<[string, object]>([
    ["answered", away],
    ["logged", { ...away, region: "eu" }],
    ["acknowledged", { ...away, minted: "eu" }],
  ])("promises nothing of a write that was %s in another region", (_, end) => {
    const history = new PlantedHistory("session").put("k", "a", { hlc: "9", region: "eu" });
    history.put("k", "b", end).get("k", { value: "a", hlc: "9", region: "eu" });
    history.finally("k", { value: "b", hlc: "10", region: "eu" });
    expect(complaint(checkSession, history)).toBeUndefined();
    expect(checkSession(history.lines).counted["put elsewhere"]).toBe(1);
  });

  const at = (hlc: string, region = "eu") => ({ hlc, region });
  const start = (end: object = at("9")) => new PlantedHistory("session").put("k", "a", end);
  const endsWithA = (history: PlantedHistory) => history.finally("k", { value: "a", ...at("9") });

  it.each(["8", "9"])("sees a later put at home that has the stamp %s after 9", (hlc) => {
    expect(complaint(checkSession, endsWithA(start().put("k", "b", at(hlc))))).toMatch(/not stamped above/);
  });

  it.each<[string, PlantedHistory]>([
    ["the first was answered elsewhere", start(at("9", "us")).put("k", "b", at("8"))],
    ["the first was logged elsewhere", start({ ...at("9"), minted: "us" }).put("k", "b", at("8"))],
    ["the first is in doubt", start(INFO).put("k", "b", at("8"))],
    ["the second was answered elsewhere", start().put("k", "b", at("8", "us"))],
    ["the second was logged elsewhere", start().put("k", "b", { ...at("8"), minted: "us" })],
  ])("accepts that the second of two puts loses if %s", (_, history) => {
    expect(complaint(checkSession, endsWithA(history))).toBeUndefined();
  });

  it("accepts that the put which ends later loses if the two overlap", () => {
    const history = new PlantedHistory("session");
    const end = history.begin({ f: "put", key: "k", value: "b" });
    history.put("k", "a", at("9"));
    expect(complaint(checkSession, endsWithA(end(at("8"))))).toBeUndefined();
  });

  it.each<[string, PlantedHistory]>([
    ["acknowledged", start().put("k", "b", away)],
    [
      "read",
      start()
        .put("k", "b", INFO)
        .get("k", { value: "b", ...away }),
    ],
  ])("sees that a put which another region has %s is lost at last", (_, history) => {
    expect(complaint(checkSession, endsWithA(history))).toMatch(/went back from 10 to 9/);
  });
});

describe("the counter checker", () => {
  const counted = (end = {}) => new PlantedHistory("counter").add("k", 1).add("k", 4, end);
  const end = (history: PlantedHistory, value: number) => history.finally("k", { value });

  it.each<[string, PlantedHistory]>([
    ["what was added counts", end(counted().get("k", { value: 5 }), 5)],
    ["what may have been added counts", end(counted(INFO), 5)],
    ["what may have been added does not count", end(counted(INFO), 1)],
    ["what may have been added counts later", end(counted(INFO).get("k", { value: 1 }), 5)],
    ["what was refused does not count", end(counted(FAIL), 1)],
    ["a read that failed says nothing", end(counted().get("k", FAIL), 5)],
  ])("accepts that %s", (_, history) => {
    expect(complaint(checkCounter, history)).toBeUndefined();
  });

  it("tells once what every read shows", () => {
    const history = end(counted().get("k", { value: 9 }).get("k", { value: 9 }), 9);
    expect(checkCounter(history.lines).violationCount).toBe(1);
  });

  it("accepts the older sum of a read that began before the one that showed more had ended", () => {
    const history = counted();
    const old = history.begin({ f: "get", key: "k" });
    history.get("k", { value: 5 });
    expect(complaint(checkCounter, end(old({ value: 1 }), 5))).toBeUndefined();
  });

  it.each<[string, PlantedHistory, RegExp]>([
    ["a lost increment", end(counted(), 1), /by 4 was acknowledged and is lost/],
    [
      "one lost in one region",
      end(counted(), 5).finally("k", { value: 4 }, "us"),
      /by 1 was acknowledged and is lost/,
    ],
    ["one that counts twice", end(counted(), 9), /by 4 counts 2 times/],
    ["one in doubt that counts twice", end(counted(INFO), 9), /by 4 counts 2 times/],
    ["one that counts twice for a while", end(counted().get("k", { value: 6 }), 5), /by 1 counts 2 times/],
    ["an invented one", end(counted(), 21), /by 16 was invented/],
    ["a sum beyond all increments", end(counted(), 2 ** 52), /no increments come to/],
    ["a sum that is no whole number", end(counted(), 5.5), /no increments come to/],
    ["a sum below nothing", end(counted(), -1), /no increments come to/],
    ["a refused one that counts", end(counted(FAIL), 5), /by 4 was refused, and counts/],
    [
      "reads that go back",
      end(counted().get("k", { value: 5 }).get("k", { value: 4 }), 5),
      /by 1 was there, and a later read went back/,
    ],
    [
      "reads that go back, though the increment was never acknowledged",
      end(counted(INFO).get("k", { value: 5 }), 1),
      /by 4 was there, and a later read went back/,
    ],
    ["a counter that nobody read", counted(), /nobody read/],
  ])("sees %s", (_, history, what) => {
    expect(complaint(checkCounter, history)).toMatch(what);
  });
});

describe("the check of linearizability", () => {
  it("sees a write that was stamped below what had ended before it, and promises nothing", () => {
    const history = new PlantedHistory("register").put("k", "a", { hlc: "9" }).put("k", "b", { hlc: "8" });
    history.finally("k", { value: "a", hlc: "9" });
    expect(complaint(checkLinearizable, history)).toMatch(/stands before/);
    expect(checkLinearizable(history.lines).isPromised).toBe(false);
    expect(complaint(checkRegister, history)).toBeUndefined();
  });
});

describe("the check of convergence", () => {
  it("sees regions that differ, and not the order of siblings", () => {
    const same = new PlantedHistory("multi").finally("k", { value: ["a", "b"] });
    expect(complaint(checkConvergence, same.finally("k", { value: ["b", "a"] }, "us"))).toBeUndefined();
    expect(complaint(checkConvergence, same.finally("k", { value: ["b"] }, "us"))).toMatch(/differs/);
  });
});

it("names the workloads in which no write succeeded, however much was read", () => {
  const written = new PlantedHistory("set").put("k", "a", { hlc: "1" });
  expect(workloadsWithoutWrites(checkHistory(written.lines))).toEqual([
    "multi",
    "register",
    "session",
    "counter",
  ]);
  const added = new PlantedHistory("counter").add("k", 1);
  expect(workloadsWithoutWrites(checkHistory(added.lines))).not.toContain("counter");
  const refused = new PlantedHistory("register").put("k", "a", FAIL);
  for (let n = 0; n < 4; n++) refused.finally("k", { value: null, hlc: "0" });
  expect(workloadsWithoutWrites(checkHistory(refused.lines))).toContain("register");
});

it("takes time in proportion to the history", () => {
  const history = new PlantedHistory("register");
  for (let n = 1; n <= 50_000; n++) {
    history.put(`k${n % 6}`, `v${n}`, { hlc: String(n) });
    history.get(`k${n % 6}`, { value: `v${n}`, hlc: String(n) });
  }
  for (let n = 49_995; n <= 50_000; n++) history.finally(`k${n % 6}`, { value: `v${n}`, hlc: String(n) });
  const startMs = performance.now();
  expect(complaint(checkRegister, history)).toBeUndefined();
  // A check that looked at all writes for each read would take minutes.
  expect(performance.now() - startMs).toBeLessThan(10_000);
});
