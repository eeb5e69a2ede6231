import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../src/causality/index.js";
import { ForgottenActors, openForgotten } from "../../../src/replica/forgotten-actors.js";

const [FIRST, SECOND] = [actorOf(2, 5), actorOf(3, 1)];

function closed(member: number, incarnation: number): VersionVector {
  const vector = new VersionVector();
  vector.close(member, incarnation);
  return vector;
}

describe("the actors that a replica has forgotten", () => {
  it("account for each dot up to the last counter of its actor, and for no dot of another closed actor", () => {
    const forgotten = new ForgottenActors(new VersionVector());
    forgotten.add(FIRST, 4);
    const clock = new VersionVector();
    expect(forgotten.mayBeLost(clock, SECOND, 1)).toBe(false);
    clock.closeAll([FIRST, SECOND]);
    expect([1, 4, 5].map((counter) => forgotten.mayBeLost(clock, FIRST, counter))).toEqual([
      false,
      false,
      true,
    ]);
    expect(forgotten.mayBeLost(clock, SECOND, 1)).toBe(true);
  });

  it("are covered by a position that has the last dot of each of them", () => {
    const forgotten = new ForgottenActors(new VersionVector());
    forgotten.add(FIRST, 4);
    forgotten.add(SECOND, 7);
    const isCoveredBy = (first: number, second: number): boolean =>
      forgotten.isCoveredBy(
        VersionVector.from([
          [FIRST, first],
          [SECOND, second],
        ]),
      );
    expect([isCoveredBy(4, 7), isCoveredBy(3, 7), isCoveredBy(4, 6)]).toEqual([true, false, false]);
  });

  it("are covered only by a position that has closed them, if they were forgotten before the start", () => {
    const forgotten = new ForgottenActors(closed(2, 5));
    const positions = [VersionVector.from([[FIRST, 1_000]]), closed(2, 4), closed(2, 5)];
    expect(positions.map((position) => forgotten.isCoveredBy(position))).toEqual([false, false, true]);
  });

  it("are known after a restart, except those that an earlier version has forgotten since", () => {
    const before = new ForgottenActors(new VersionVector());
    before.add(actorOf(2, 5), 4);
    const stored = openForgotten(7, before.seal(7, closed(2, 5)));
    const lastOf = (floor: VersionVector) =>
      [5, 6].map((incarnation) => new ForgottenActors(floor, stored).lastCounterOf(actorOf(2, incarnation)));
    expect(lastOf(closed(2, 5))).toEqual([4, 0]);
    expect(lastOf(closed(2, 6))).toEqual([4, undefined]);
    expect(lastOf(closed(2, 4))).toEqual([0, 0]);
  });

  it("are taken over from the source of a catch-up, with those of which it knows no last counter", () => {
    const source = new ForgottenActors(closed(3, 1));
    source.add(FIRST, 4);
    const copy = new ForgottenActors(new VersionVector());
    copy.takeOver(source.toVector());
    expect([FIRST, SECOND].map((actor) => copy.lastCounterOf(actor))).toEqual([4, undefined]);
  });

  it("go in the order in which they came, also after a restart", () => {
    const before = new ForgottenActors(new VersionVector());
    for (let incarnation = 101; incarnation < 200; incarnation++) before.add(actorOf(2, incarnation), 3);
    const longLived = actorOf(1, 1);
    before.add(longLived, 7);
    const floor = closed(2, 199);
    const after = new ForgottenActors(floor, openForgotten(0, before.seal(0, floor)));
    after.add(actorOf(2, 200), 3);
    expect(after.lastCounterOf(longLived)).toBe(7);
  });

  it("are limited in number: the oldest go, and a position must have closed those from then on", () => {
    const forgotten = new ForgottenActors(new VersionVector());
    const actors = Array.from({ length: 500 }, (_, at) => actorOf(1_000, at + 1));
    for (const actor of actors) forgotten.add(actor, 3);
    const kept = actors.filter((actor) => !forgotten.mayBeLost(closed(1_000, 500), actor, 3));
    const gone = actors.length - kept.length;
    expect(kept.length).toBeGreaterThan(8);
    expect(gone).toBeGreaterThan(0);
    expect(kept).toEqual(actors.slice(gone));
    const position = VersionVector.from(actors.map((actor) => [actor, 3] as const));
    position.close(1_000, gone - 1);
    expect(forgotten.isCoveredBy(position)).toBe(false);
    position.close(1_000, gone);
    expect(forgotten.isCoveredBy(position)).toBe(true);
  });
});
