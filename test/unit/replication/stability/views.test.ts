/** Whom members take for members, and who keeps copies for others. */
import { describe, expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import type { ViewMessage } from "../../../../src/codec/index.js";
import { Views } from "../../../../src/replication/stability/views.js";

const FALLBACK = 3;
const PARTITION = 5;

function incarnations(ofFallback = 10): Map<number, number> {
  return new Map([
    [1, 10],
    [2, 10],
    [FALLBACK, ofFallback],
  ]);
}

const LAYOUT = { version: 1, hash: "0123456789abcdef" };

/** Members 1 and 2, with replicas, and 3, a fallback; each knows the views of all. */
function members(): { one: Views; home: Views; fallback: Views } {
  const one = new Views(LAYOUT, 1, incarnations());
  const home = new Views(LAYOUT, 2, incarnations());
  const fallback = new Views(LAYOUT, FALLBACK, incarnations());
  tell(home, 2, one);
  tell(fallback, FALLBACK, one, home);
  tell(one, 1, home);
  return { one, home, fallback };
}

/** As a link does: what is sent now comes as it is now. */
function tell(from: Views, number: number, ...to: Views[]): void {
  const { incarnations: known, releases, ...message } = from.message() as ViewMessage;
  for (const views of to)
    views.receive(number, { ...message, incarnations: new Map(known), releases: new Map(releases) });
}

describe("views", () => {
  it("agree when all know of the same incarnations", () => {
    const { one, home } = members();
    expect(one.isAgreedOn(PARTITION)).toBe(true);
    home.learned(FALLBACK, 11);
    tell(home, 2, one);
    expect(one.dissenters(PARTITION)).toEqual([2]);
  });

  it("wait for no member that was removed while its newer incarnation was on the way to the disk", () => {
    const { one, home } = members();
    const next = { version: 2, hash: "fedcba9876543210" };
    for (const views of [one, home]) views.layoutChanged(next, [1, 2]);
    one.learned(FALLBACK, 11);
    tell(home, 2, one);
    expect(one.dissenters(PARTITION)).toEqual([]);
  });

  it("still know after a change of the layout which incarnations of a member are past", () => {
    const { one } = members();
    one.learned(2, 11);
    one.layoutChanged({ version: 2, hash: "fedcba9876543210" }, [1, 2, FALLBACK, 4]);
    expect([10, 11].map((incarnation) => one.isPast(actorOf(2, incarnation)))).toEqual([true, false]);
    // Nobody has met the new member yet.
    expect(one.isPast(actorOf(4, 1))).toBe(false);
  });

  it("do not agree on a partition while one keeps copies of it, and on others they do", () => {
    const { one, fallback } = members();
    expect(fallback.setPartitionsHeldForOthers(new Set([PARTITION]))).toBe(true);
    expect(fallback.setPartitionsHeldForOthers(new Set([PARTITION]))).toBe(false);
    tell(fallback, FALLBACK, one);
    expect(one.isAgreedOn(PARTITION)).toBe(false);
    expect(one.isAgreedOn(PARTITION + 1)).toBe(true);
  });

  it("agree after a release only with those that have heard of it, so that what they say was said after it", () => {
    const { one, home, fallback } = members();
    fallback.setPartitionsHeldForOthers(new Set([PARTITION]));
    tell(fallback, FALLBACK, one, home);
    fallback.setPartitionsHeldForOthers(new Set());
    tell(fallback, FALLBACK, one);
    // What the home said of its rows may be from before it had the copies.
    expect(one.dissenters(PARTITION)).toContain(2);
    const said = home.version;
    tell(fallback, FALLBACK, home);
    expect(home.version).toBeGreaterThan(said);
    tell(home, 2, one);
    tell(one, 1, fallback);
    tell(home, 2, fallback);
    tell(fallback, FALLBACK, one);
    expect(one.isAgreedOn(PARTITION)).toBe(true);
  });

  it("do not take a release for one of another incarnation", () => {
    const { one, home, fallback } = members();
    const release = (views: Views, ...to: Views[]): void => {
      views.setPartitionsHeldForOthers(new Set([PARTITION]));
      views.setPartitionsHeldForOthers(new Set());
      tell(views, FALLBACK, ...to);
    };
    release(fallback, one, home);
    const restarted = new Views(LAYOUT, FALLBACK, incarnations(11));
    for (const views of [one, home]) views.learned(FALLBACK, 11);
    release(restarted, one);
    tell(home, 2, one);
    expect(one.dissenters(PARTITION)).toContain(2);
  });

  it("tell whether a release is news", () => {
    const { one, fallback } = members();
    expect(one.receive(FALLBACK, fallback.message())).toBe(false);
    fallback.setPartitionsHeldForOthers(new Set([PARTITION]));
    expect(one.receive(FALLBACK, fallback.message())).toBe(false);
    fallback.setPartitionsHeldForOthers(new Set());
    expect(one.receive(FALLBACK, fallback.message())).toBe(true);
    expect(one.receive(FALLBACK, fallback.message())).toBe(false);
  });
});

describe("the view of a member", () => {
  it("agrees on no partition of which the member itself keeps copies", () => {
    const { one } = members();
    one.setPartitionsHeldForOthers(new Set([PARTITION]));
    expect([one.isAgreedOn(PARTITION), one.isAgreedOn(PARTITION + 1)]).toEqual([false, true]);
  });

  it("forgets the releases of a member that has restarted and made none since", () => {
    const { one, fallback } = members();
    fallback.setPartitionsHeldForOthers(new Set([PARTITION]));
    fallback.setPartitionsHeldForOthers(new Set());
    tell(fallback, FALLBACK, one);
    expect(one.receive(FALLBACK, new Views(LAYOUT, FALLBACK, incarnations(11)).message())).toBe(true);
    expect([...one.message().releases]).toEqual([]);
  });

  it("changes only for an incarnation that is newer, and then nobody agrees with it", () => {
    const { one } = members();
    const { version } = one;
    expect(one.dissenters(PARTITION)).toEqual([]);
    one.learned(2, 10);
    one.learned(2, 9);
    expect([one.version, one.incarnationOf(2)]).toEqual([version, 10]);
    one.learned(2, 11);
    expect(one.version).toBeGreaterThan(version);
    expect(one.dissenters(PARTITION)).toEqual([2, FALLBACK]);
  });

  it("has nobody's agreement after its own release, or after a change of the layout", () => {
    for (const change of [
      (views: Views) => views.setPartitionsHeldForOthers(new Set()),
      (views: Views) => views.layoutChanged({ ...LAYOUT, version: 2 }, [1, 2, FALLBACK]),
    ]) {
      const { one } = members();
      one.setPartitionsHeldForOthers(new Set([PARTITION]));
      expect(one.dissenters(PARTITION)).toEqual([]);
      change(one);
      expect(one.dissenters(PARTITION)).toEqual([2, FALLBACK]);
    }
  });

  it("names who keeps copies of a partition among the dissenters of that one alone", () => {
    const { one, fallback } = members();
    fallback.setPartitionsHeldForOthers(new Set([PARTITION]));
    tell(fallback, FALLBACK, one);
    expect([one.dissenters(PARTITION), one.dissenters(PARTITION + 1)]).toEqual([[FALLBACK], []]);
    expect([one.keepsNothing(2), one.keepsNothing(FALLBACK)]).toEqual([true, false]);
  });

  it("counts nothing that a peer has said over a link that is down", () => {
    const { one } = members();
    expect(one.isAgreedOn(PARTITION)).toBe(true);
    one.peerDown(2);
    expect([one.isAgreedOn(PARTITION), one.hasOurLayout(2), one.keepsNothing(2)]).toEqual([
      false,
      false,
      false,
    ]);
  });

  it.each([
    ["the link is down", (views: Views) => views.peerDown(2)],
    ["the layout changes", (views: Views) => views.layoutChanged(LAYOUT, [1, 2, FALLBACK])],
  ])("takes a layout with other addresses for its own until %s", (_name, end) => {
    const { one, home } = members();
    const view = { ...home.message(), layoutHash: "other" };
    one.receive(2, view);
    expect(one.dissenters(PARTITION)).toEqual([2]);
    one.recognise(2, "other");
    expect(one.dissenters(PARTITION)).toEqual([]);
    end(one);
    one.receive(2, view);
    expect(one.dissenters(PARTITION)).toEqual([2]);
  });

  it("confirms its layout when all others have it, or one that is established", () => {
    const { one } = members();
    expect(one.isLayoutConfirmed(() => false)).toBe(true);
    one.peerDown(FALLBACK);
    const confirmedBy = (established: number): boolean =>
      one.isLayoutConfirmed((peer) => peer === established);
    expect([confirmedBy(2), confirmedBy(FALLBACK)]).toEqual([true, false]);
  });
});

it("each release of a member is news to its peers, not only the first one", () => {
  const { one, fallback } = members();
  const news = [1, 2, 3].map(() => {
    fallback.setPartitionsHeldForOthers(new Set([PARTITION]));
    fallback.setPartitionsHeldForOthers(new Set());
    return one.receive(FALLBACK, fallback.message());
  });
  expect(news).toEqual([true, true, true]);
});
