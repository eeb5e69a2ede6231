import { describe, expect, it } from "vitest";
import { SharedRead } from "../../../../src/node/reports/shared-read.js";

it("is read once at a time, and once for all who ask meanwhile, but never for whoever asks later", () => {
  const reads: ((error: Error | undefined, all: string) => void)[] = [];
  const digest = new SharedRead<string>((done) => reads.push(done));
  const told: string[] = [];
  const ask = (who: string): unknown =>
    digest.ask((error, report) => told.push(`${who}: ${error?.message ?? report}`));
  ask("first");
  ask("second");
  ask("third");
  expect(reads).toHaveLength(1);
  reads[0]?.(undefined, "a");
  expect(told.splice(0)).toEqual(["first: a"]);
  ask("fourth");
  expect(reads).toHaveLength(2);
  reads[1]?.(new Error("closed"), "");
  expect(told.splice(0)).toEqual(["second: closed", "third: closed"]);
  expect(reads).toHaveLength(3);
  reads[2]?.(undefined, "b");
  expect(told).toEqual(["fourth: b"]);
  ask("fifth");
  expect(reads).toHaveLength(4);
});

describe("a read that tells of its progress", () => {
  function reading() {
    const reads: { done: (error: undefined, all: string) => void; advanced: (rows: number) => boolean }[] =
      [];
    const shared = new SharedRead<string, number>((done, advanced) => reads.push({ done, advanced }));
    const told: string[] = [];
    const ask = (who: string): (() => void) =>
      shared.ask(
        (_error, report) => told.push(`${who}: ${report}`),
        (rows) => told.push(`${who} at ${rows}`),
      );
    return { ask, reads, told };
  }

  it("tells those who wait for the next one that it goes on", () => {
    const { ask, reads, told } = reading();
    ask("first");
    ask("second");
    expect(reads[0]?.advanced(7)).toBe(true);
    expect(told).toEqual(["first at 7", "second at undefined"]);
  });

  it("ends when its last caller has given up, and the next one begins at once", () => {
    const { ask, reads, told } = reading();
    const giveUpFirst = ask("first");
    const [giveUpSecond, giveUpThird] = [ask("second"), ask("third")];
    giveUpFirst();
    expect(reads[0]?.advanced(1)).toBe(false);
    expect(reads).toHaveLength(2);
    giveUpSecond();
    expect(reads[1]?.advanced(2)).toBe(true);
    giveUpThird();
    expect(reads[1]?.advanced(3)).toBe(false);
    expect(reads).toHaveLength(2);
    expect(told).toEqual(["second at undefined", "third at undefined", "third at 2"]);
    ask("fourth");
    reads[2]?.done(undefined, "a");
    expect(told.at(-1)).toBe("fourth: a");
  });

  it("does not begin for somebody who has given up while waiting", () => {
    const { ask, reads, told } = reading();
    ask("first");
    ask("second")();
    reads[0]?.done(undefined, "a");
    expect(reads).toHaveLength(1);
    expect(told).toEqual(["first: a"]);
  });
});
