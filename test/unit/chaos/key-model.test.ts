import { expect, it } from "vitest";
import { KeyModel } from "../../chaos/soak/key-model.js";

const [OLD, NEW, DOUBTED] = [Buffer.of(1), Buffer.of(2), Buffer.of(3)];

function accepted(model: KeyModel): (Buffer | undefined)[] {
  return [undefined, OLD, NEW, DOUBTED].filter((value) => model.faultOf(value) === undefined);
}

it("accepts the last acknowledged write of a key and those in doubt, and nothing else", () => {
  const model = new KeyModel();
  expect(accepted(model)).toEqual([undefined]);
  model.acknowledged(OLD);
  model.acknowledged(NEW);
  expect(accepted(model)).toEqual([NEW]);
  model.maybeApplied(DOUBTED);
  model.acknowledged(undefined);
  expect(accepted(model)).toEqual([undefined, DOUBTED]);
});
