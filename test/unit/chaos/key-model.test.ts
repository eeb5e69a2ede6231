import { describe, expect, it } from "vitest";
import { KeyModel } from "../../chaos/soak/key-model.js";

const [OLD, NEW, DOUBTED] = [Buffer.of(1), Buffer.of(2), Buffer.of(3)];

type Value = Buffer | undefined;

/** Makes a model in which a write ended in doubt between those of OLD and NEW. */
function doubting(...values: Value[]): KeyModel {
  const model = new KeyModel();
  model.acknowledged(OLD);
  for (const value of values) model.maybeApplied(value);
  model.acknowledged(NEW);
  return model;
}

/** Says of each read in turn whether it is right. */
function reads(model: KeyModel, ...values: Value[]): boolean[] {
  return values.map((value) => model.faultOf(value) === undefined);
}

it("accepts the last acknowledged write of a key, and nothing else", () => {
  expect(reads(new KeyModel(), undefined, OLD)).toEqual([true, false]);
  expect(reads(doubting(), NEW, OLD, undefined, DOUBTED)).toEqual([true, false, false, false]);
});

describe.each([
  ["put", DOUBTED],
  ["delete", undefined],
])("a %s in doubt", (_, doubted) => {
  it("may take effect after later writes and reads", () => {
    expect(reads(doubting(doubted), NEW, doubted, doubted)).toEqual([true, true, true]);
  });

  it("stays once a read has shown it", () => {
    expect(reads(doubting(doubted), doubted, NEW)).toEqual([true, false]);
  });

  it("takes effect only once", () => {
    const model = doubting(doubted);
    reads(model, doubted);
    model.acknowledged(OLD);
    expect(reads(model, doubted)).toEqual([false]);
  });
});

it("lets each of two deletes in doubt take effect", () => {
  const model = doubting(undefined, undefined);
  const afterPuts = [OLD, NEW, OLD].flatMap((value) => {
    model.acknowledged(value);
    return reads(model, undefined);
  });
  expect(afterPuts).toEqual([true, true, false]);
});

it("keeps a delete in doubt open if an acknowledged one explains the read", () => {
  const model = doubting(undefined);
  model.acknowledged(undefined);
  reads(model, undefined);
  model.acknowledged(NEW);
  expect(reads(model, undefined)).toEqual([true]);
});
