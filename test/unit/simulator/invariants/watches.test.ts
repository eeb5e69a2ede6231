/** Invariant (u): what a watch must have shown in the end, and in which order. */
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import {
  checkWatches,
  checkWatchTokens,
  missedLastValue,
} from "../../../../src/simulator/invariants/watches.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import { type Following, History, type Sight } from "../../../../src/simulator/ledgers/history.js";
import { LISTED_REGISTERS, listedKey, listedNameOf } from "../../../../src/simulator/plan/listed-keys.js";

const VICTIM = 1;
const ACTOR = actorOf(3, 1);
/** One that comes and goes. */
const KEY = listedKey("register", 3);
const NAME = listedNameOf(KEY);

class Story {
  readonly history = new History([]);
  readonly budget = new DamageBudget(VICTIM);
  readonly following: Following = {
    isTagged: false,
    hasAll: true,
    isServed: true,
    isToStay: true,
    sights: [],
    shown: new Map(),
    tokens: [],
  };

  constructor() {
    this.history.followings.push(this.following);
    this.write("enter", "a");
  }

  write(kind: "enter" | "leave", text: string, startedAtMs = 1): void {
    this.history.listedWrites.push({
      key: KEY,
      kind,
      text,
      level: "QUORUM",
      requestId: text,
      session: undefined,
      startedAtMs,
      endedAtMs: startedAtMs + 1,
      fate: "acknowledged",
      acksReceived: 2,
      fallbackAcks: 0,
    });
  }

  show(text: string, stamp: bigint, era = 1): void {
    const sight: Sight = { name: NAME, text, stamp, era, atMs: 10 };
    this.following.sights.push(sight);
    this.following.shown.set(NAME, sight);
  }

  judge(text: string, stamp = 1n): void {
    const final = text === "" ? [] : [{ name: NAME, text, stamp }];
    checkWatches(this.history, final, this.budget);
  }
}

describe("(u) a watch", () => {
  it("has shown what is there in the end", () => {
    const story = new Story();
    expect(() => story.judge("a")).toThrow("and a is there");
    story.show("a", 1n);
    expect(() => story.judge("a")).not.toThrow();
    expect(() => story.judge("")).toThrow("and nothing is there");
    story.show("", 2n);
    expect(() => story.judge("")).not.toThrow();
  });

  it("is not held to keys of which no scan has told it, nor to what a disk has lost", () => {
    const story = new Story();
    story.following.hasAll = false;
    expect(() => story.judge("a")).not.toThrow();
    story.following.hasAll = true;
    story.budget.destroyed(VICTIM, 5, "seen");
    story.show("b", 2n);
    expect(() => story.judge("a")).not.toThrow();
    expect(() => story.judge("a", 3n)).toThrow("and a is there");
  });

  it("shows nothing that is older than what it had shown, unless it was set back", () => {
    const story = new Story();
    story.show("b", 2n);
    story.show("a", 1n);
    expect(() => story.judge("a")).toThrow("whose stamp is higher");
    const setBack = new Story();
    setBack.show("b", 2n);
    setBack.show("a", 1n, 2);
    expect(() => setBack.judge("a")).not.toThrow();
  });

  it("shows a key as purged only after a delete has begun", () => {
    const story = new Story();
    story.show("a", 1n);
    story.show("", 0n);
    story.write("leave", "later", 20);
    expect(() => story.judge("")).toThrow("whose stamp is higher");
    story.write("leave", "earlier", 5);
    expect(() => story.judge("")).not.toThrow();
  });

  it("has shown what was written after the last loss", () => {
    const story = new Story();
    story.budget.destroyed(VICTIM, 0, "seen");
    expect(() => story.judge("a")).toThrow("and a is there");
    story.show("a", 1n);
    expect(() => story.judge("")).toThrow("and nothing is there");
  });

  it.each([
    { lostAtMs: 5, copiedAtMs: 4, isExcused: true },
    { lostAtMs: 5, copiedAtMs: 6, isExcused: false },
    { lostAtMs: 5, copiedAtMs: undefined, isExcused: false },
    { lostAtMs: 15, copiedAtMs: 4, isExcused: false },
  ])("may miss only a write that was lost when it looked, and came back: %j", (times) => {
    const story = new Story();
    story.write("enter", "b", 3);
    story.budget.destroyed(VICTIM, times.lostAtMs, "seen");
    story.show("a", 1n);
    story.budget.destroyed(VICTIM, 20, "seen", times.copiedAtMs);
    if (times.isExcused) expect(() => story.judge("b", 2n)).not.toThrow();
    else expect(() => story.judge("b", 2n)).toThrow("and b is there");
  });

  it("may show something older only after a loss", () => {
    const story = new Story();
    story.show("b", 2n);
    story.show("a", 1n);
    story.budget.destroyed(VICTIM, 50, "seen");
    expect(() => story.judge("a")).toThrow("whose stamp is higher");
    story.budget.destroyed(VICTIM, 5, "seen");
    expect(() => story.judge("a")).not.toThrow();
  });

  it("may come to a delete whose tombstone is gone", () => {
    const story = new Story();
    story.show("a", 1n);
    story.show("", 0n);
    expect(() => story.judge("")).toThrow("whose stamp is higher");
    story.write("leave", "b");
    expect(() => story.judge("")).not.toThrow();
  });

  it("has a token that covers no write which it has not shown", () => {
    const story = new Story();
    story.write("enter", "b");
    const [a, b] = [1n, 5n];
    const mintedBy = (text: string) => {
      const dot = text === "a" ? { counter: 1, hlc: a } : { counter: 2, hlc: b };
      return [{ ...dot, actor: ACTOR, partition: 0, before: undefined, isInRow: true }];
    };
    const at = (counter: number) => {
      const position = VersionVector.from([[ACTOR, counter]]);
      return new Map([[0, { position, seen: new VersionVector() }]]);
    };
    const check = (begin: number, position: number, stamp?: bigint) => () => {
      const stamps = new Map(stamp === undefined ? [] : [[NAME, stamp]]);
      story.following.tokens[0] = { atMs: 9, begin: at(begin), positions: at(position), stamps };
      checkWatchTokens(story.history, { mintedBy }, story.budget);
    };
    expect(check(1, 1)).not.toThrow();
    expect(check(1, 2, b)).not.toThrow();
    // The row is gone, and its tombstone, too.
    expect(check(1, 2, 0n)).not.toThrow();
    expect(check(1, 2)).toThrow("covers 3.1:2");
    expect(check(0, 2, a)).toThrow("covers 3.1:2");
    // A loss excuses only the tokens that are taken after it.
    story.budget.destroyed(VICTIM, 50, "seen");
    expect(check(1, 2)).toThrow("covers 3.1:2");
    story.budget.destroyed(VICTIM, 5, "seen");
    expect(check(1, 2)).not.toThrow();
  });

  it("shows the writes that are made at rest, of all keys with its prefix", () => {
    const { following } = new Story();
    for (const name of LISTED_REGISTERS.map(listedNameOf))
      following.shown.set(name, { name, text: name === NAME ? "a" : "last", stamp: 1n, era: 1, atMs: 10 });
    expect(missedLastValue([following], "last")?.message).toContain(`does not show a write of ${NAME}`);
    expect(missedLastValue([{ ...following, isTagged: true }], "last")).toBeUndefined();
  });

  it("has a node in the end", () => {
    const story = new Story();
    story.show("a", 1n);
    story.following.isServed = false;
    expect(() => story.judge("a")).toThrow("goes on nowhere");
  });
});
