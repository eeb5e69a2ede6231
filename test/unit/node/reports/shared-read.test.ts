import { expect, it } from "vitest";
import { SharedRead } from "../../../../src/node/reports/shared-read.js";

it("is read once at a time, and once for all who ask meanwhile, but never for whoever asks later", () => {
  const reads: ((error: Error | undefined, all: string) => void)[] = [];
  const digest = new SharedRead<string>((done) => reads.push(done));
  const told: string[] = [];
  const ask = (who: string): void =>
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
