import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Actor,
  actorIncarnation,
  actorMember,
  actorOf,
  VersionVector,
} from "../../../src/causality/index.js";
import { anyActor, anyVector, covered, isSubset, UNIVERSE, union } from "./arbitraries.js";

fc.configureGlobal({ seed: 1001, numRuns: 300 });

const A = actorOf(1, 1);
const B = actorOf(2, 1);

function joined(a: VersionVector, b: VersionVector): VersionVector {
  const join = a.copy();
  join.join(b);
  return join;
}

describe("a version vector", () => {
  it("closes a list of actors as it would close one after the other, in whatever order they are", async () => {
    await fc.assert(
      fc.property(anyVector, fc.boolean(), fc.array(anyActor), (vector, isNew, actors) => {
        const [together, inTurn] = isNew
          ? [new VersionVector(), new VersionVector()]
          : [vector.copy(), vector.copy()];
        together.closeAll(actors);
        for (const actor of actors) inTurn.close(actorMember(actor), actorIncarnation(actor));
        expect(together.closed()).toEqual(inTurn.closed());
      }),
    );
  });

  it("joins to the union of what both cover: a commutative, associative, idempotent join", async () => {
    await fc.assert(
      fc.property(anyVector, anyVector, anyVector, (a, b, c) => {
        expect(covered(joined(a, b))).toEqual(union(covered(a), covered(b)));
        expect(joined(a, b).entries()).toEqual(joined(b, a).entries());
        expect(joined(joined(a, b), c).entries()).toEqual(joined(a, joined(b, c)).entries());
        expect(joined(a, a).entries()).toEqual(a.entries());
      }),
    );
  });

  it("meets another in what both cover, closed members included", async () => {
    const anyClosing = fc.array(fc.constantFrom(A, actorOf(1, 2), B), { maxLength: 2 });
    const closed = (vector: VersionVector, actors: readonly Actor[]): VersionVector => {
      for (const actor of actors) vector.close(actorMember(actor), actorIncarnation(actor));
      return vector;
    };
    await fc.assert(
      fc.property(anyVector, anyVector, anyClosing, anyClosing, (one, other, closeOne, closeOther) => {
        const [a, b] = [closed(one.copy(), closeOne), closed(other.copy(), closeOther)];
        const both = [...covered(a)].filter((dot) => covered(b).has(dot));
        expect([...covered(a.meet(b))].sort()).toEqual(both.sort());
        expect([...covered(b.meet(a))].sort()).toEqual(both.sort());
      }),
    );
  });

  it("is ordered by what it covers, and its order agrees with the join", async () => {
    await fc.assert(
      fc.property(anyVector, anyVector, (a, b) => {
        expect(a.includes(b)).toBe(isSubset(covered(b), covered(a)));
        expect(a.includes(b)).toBe(joined(a, b).equals(a));
      }),
    );
  });

  it("equals another exactly when both cover the same", async () => {
    await fc.assert(
      fc.property(anyVector, anyVector, (a, b) => {
        const isSame = isSubset(covered(a), covered(b)) && isSubset(covered(b), covered(a));
        expect(a.equals(b)).toBe(isSame);
        expect(b.equals(a)).toBe(isSame);
      }),
    );
    expect(VersionVector.from([[A, 2]]).equals(VersionVector.from([[A, 1]]))).toBe(false);
  });

  it("tells what lies beyond another, entry by entry and dot by dot", async () => {
    await fc.assert(
      fc.property(anyVector, anyVector, (a, b) => {
        const beyond = a.beyond(b);
        expect(joined(b, beyond).entries()).toEqual(joined(a, b).entries());
        expect(beyond.entries().every(([actor, counter]) => counter > b.get(actor))).toBe(true);
        const missing = [...covered(a)].filter((name) => !covered(b).has(name));
        expect(a.countBeyond(b)).toBe(missing.length);
        expect(beyond.size === 0).toBe(b.includes(a));
      }),
    );
  });

  it("covers exactly the counters up to its entry", async () => {
    await fc.assert(
      fc.property(anyVector, anyActor, (vector, actor) => {
        for (const dot of UNIVERSE.filter((candidate) => candidate.actor === actor))
          expect(vector.covers(actor, dot.counter)).toBe(dot.counter <= vector.get(actor));
      }),
    );
  });

  it("never goes back: raising to less changes nothing", () => {
    const vector = VersionVector.from([[A, 5]]);
    vector.raise(A, 3);
    vector.raise(B, 0);
    expect(vector.entries()).toEqual([[A, 5]]);
  });

  it("copies: what happens to the copy does not happen to the original", () => {
    const vector = VersionVector.from([[A, 1]]);
    const copy = vector.copy();
    copy.raise(A, 9);
    copy.raise(B, 1);
    expect(vector.entries()).toEqual([[A, 1]]);
  });

  it("lists its entries by actor for what must be canonical, whatever order they came in", () => {
    expect(
      VersionVector.from([
        [B, 1],
        [A, 2],
      ]).entries(),
    ).toEqual([
      [A, 2],
      [B, 1],
    ]);
  });
});

describe("a vector with many closed members", () => {
  const MEMBERS = Array.from({ length: 12 }, (_, at) => at + 1);
  const anyClosing = fc.array(fc.tuple(fc.constantFrom(...MEMBERS), fc.integer({ min: 1, max: 4 })), {
    maxLength: 20,
  });
  type Closing = readonly (readonly [member: number, incarnation: number])[];
  const vectorOf = (closing: Closing): VersionVector => {
    const vector = new VersionVector();
    for (const [member, incarnation] of closing) vector.close(member, incarnation);
    return vector;
  };
  const highest = (closing: Closing, member: number): number =>
    Math.max(0, ...closing.filter(([closed]) => closed === member).map(([, incarnation]) => incarnation));

  it("joins, meets and goes beyond another one member by member", async () => {
    await fc.assert(
      fc.property(anyClosing, anyClosing, (ours, theirs) => {
        const [a, b] = [vectorOf(ours), vectorOf(theirs)];
        const expected = (of: (our: number, their: number) => number): number[][] =>
          MEMBERS.map((member) => [member, of(highest(ours, member), highest(theirs, member))]).filter(
            ([, incarnation]) => incarnation !== 0,
          );
        expect(joined(a, b).closed()).toEqual(expected(Math.max));
        expect(a.meet(b).closed()).toEqual(expected(Math.min));
        expect(a.beyond(b).closed()).toEqual(expected((our, their) => (our > their ? our : 0)));
        for (const member of MEMBERS) {
          expect(a.closedUpTo(member)).toBe(highest(ours, member));
          expect(a.isClosed(actorOf(member, 2))).toBe(highest(ours, member) >= 2);
        }
      }),
    );
  });

  it("finds a member without looking at all that were removed before it", () => {
    let looks = 0;
    const closed = new Proxy(
      Array.from({ length: 1_000 }, (_, at) => actorOf(at + 1, 5)),
      {
        get: (list, property) => {
          looks++;
          return Reflect.get(list, property);
        },
      },
    );
    const vector = new VersionVector();
    vector.closeAll(closed);
    looks = 0;
    expect([vector.isClosed(actorOf(1_000, 6)), vector.closedUpTo(1_000)]).toEqual([false, 5]);
    expect(looks).toBeLessThan(50);
  });
});

it("reaches the dots of a closed actor only up to its entry, unless the other vector has closed it, too", () => {
  const closedAtTwo = VersionVector.from([[A, 2]]);
  closedAtTwo.closeAll([A]);
  const [two, three] = [VersionVector.from([[A, 2]]), VersionVector.from([[A, 3]])];
  expect([closedAtTwo.reaches(two), closedAtTwo.reaches(three), two.reaches(closedAtTwo)]).toEqual([
    true,
    false,
    false,
  ]);
  three.closeAll([A]);
  expect(closedAtTwo.reaches(three)).toBe(true);
});
