import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../src/causality/index.js";
import {
  CodecError,
  clusterFingerprint,
  clusterOfSession,
  decodeSession,
  encodeSession,
} from "../../../src/codec/index.js";
import { anyActor, anyCounter } from "./arbitraries.js";

fc.configureGlobal({ seed: 3003, numRuns: 300 });

const anyDots = fc
  .array(fc.tuple(anyActor, anyCounter), { minLength: 1, maxLength: 9 })
  .map((entries) => VersionVector.from(entries));
const anySession = fc
  .array(fc.tuple(fc.nat({ max: 0xffff }), anyDots), { maxLength: 10 })
  .map((partitions) => new Map(partitions));

describe("a session's token", () => {
  it("gives back what was seen of each partition", async () => {
    await fc.assert(
      fc.property(anySession, (session) => {
        const decoded = decodeSession(encodeSession(session, 7));
        expect([...decoded.keys()].sort()).toEqual([...session.keys()].sort());
        for (const [partition, dots] of session)
          expect(decoded.get(partition)?.entries()).toEqual(dots.entries());
      }),
    );
  });

  it("is, of a session that has seen nothing, three bytes that the wire names", () => {
    expect(encodeSession(new Map(), 7)).toEqual(Buffer.from([1, 0, 0]));
    expect(clusterOfSession(encodeSession(new Map(), 7))).toBeUndefined();
  });

  it("names the cluster whose dots they are", () => {
    const session = new Map([[3, VersionVector.from([[actorOf(1, 1), 5]])]]);
    for (const id of ["shop", "another"])
      expect(clusterOfSession(encodeSession(session, clusterFingerprint(id)))).toBe(clusterFingerprint(id));
    expect(clusterFingerprint("shop")).not.toBe(clusterFingerprint("another"));
  });

  it("takes under 200 bytes for ten partitions of nine replicas, on each of which three have just written", () => {
    const actors = Array.from({ length: 9 }, (_, index) => actorOf(index + 1, 90_000_000 * 32 + index));
    const session = new Map(
      Array.from({ length: 10 }, (_, index) => {
        const writers = [0, 3, 6].map((offset) => actors[(index + offset) % 9] ?? actorOf(1, 1));
        return [index * 25, VersionVector.from(writers.map((actor) => [actor, 5_000 + index] as const))];
      }),
    );
    expect(encodeSession(session, 7).length).toBeLessThan(200);
  });

  // docs/sdk.md names these.
  it.each([
    [1, 1, 30],
    [10, 3, 220],
    [10, 9, 600],
    [256, 9, 13_300],
  ])(
    "has, of %i partitions with %i writers each, at most %i characters, and not far less",
    (partitions, writers, most) => {
      const written = Array.from(
        { length: writers },
        (_, at) => [actorOf(at + 1, 90_000_000 * 32 + at), 20_000] as const,
      );
      const session = new Map(
        Array.from({ length: partitions }, (_, partition) => [partition, VersionVector.from(written)]),
      );
      const { length } = encodeSession(session, 7).toString("base64url");
      expect(length).toBeLessThanOrEqual(most);
      expect(length).toBeGreaterThan(most * 0.85);
    },
  );

  it("is refused with its dots out of order, which would take quadratic time to read", () => {
    const dots = new VersionVector();
    for (const member of [1, 2]) dots.raise(actorOf(member, 1), 7);
    const bytes = encodeSession(new Map([[0, dots]]), 7);
    // Before the fingerprint stand the two dots, each as the index of its actor and its counter.
    bytes.set([1, 7, 0, 7], bytes.length - 8);
    expect(() => decodeSession(bytes)).toThrow("out of order");
  });

  it("is refused when cut short, when longer, and when hostile", async () => {
    await fc.assert(
      fc.property(anySession, fc.nat(), (session, cut) => {
        const bytes = encodeSession(session, 7);
        expect(() => decodeSession(bytes.subarray(0, cut % bytes.length))).toThrow(CodecError);
        expect(() => decodeSession(Buffer.concat([bytes, Buffer.alloc(1)]))).toThrow(CodecError);
      }),
    );
    const decodeOrRefuse = (bytes: Uint8Array): void => {
      try {
        decodeSession(Buffer.from(bytes));
      } catch (error) {
        expect(error).toBeInstanceOf(CodecError);
      }
    };
    await fc.assert(fc.property(fc.uint8Array(), (bytes) => decodeOrRefuse(Uint8Array.from([1, ...bytes]))));
  });
});
