import { expect, it } from "vitest";
import { deleteKeys } from "../../../../src/client/calls/delete-keys.js";
import { FRUITLESS_MS_MAX } from "../../../../src/client/calls/limit-waits.js";
import { AtollError } from "../../../../src/client/index.js";
import { LimitedUser } from "../../cli/limited-user.js";

async function* numbers(count: number): AsyncGenerator<number> {
  for (let number = 1; number <= count; number += 1) yield number;
}

it("deletes all keys, and counts them", async () => {
  const left = new Set(Array.from({ length: 500 }, (_, at) => at + 1));
  const told: number[] = [];
  const remove = async (number: number): Promise<void> => void left.delete(number);
  expect(await deleteKeys(numbers(500), remove, (count) => told.push(count))).toBe(500);
  expect([left.size, told.at(-1)]).toEqual([0, 500]);
});

it("fails with a delete that fails while the next keys are awaited", async () => {
  async function* pausing(): AsyncGenerator<number> {
    yield* numbers(3);
    await new Promise((done) => setImmediate(done));
    yield 4;
  }
  const remove = async (number: number): Promise<void> => {
    if (number === 2) throw new Error("no quorum");
  };
  await expect(deleteKeys(pausing(), remove, () => {})).rejects.toThrow("no quorum");
});

it("waits where the user may not do more in a second", async () => {
  const user = new LimitedUser(50);
  const left = new Set(Array.from({ length: 300 }, (_, at) => at + 1));
  const remove = async (number: number): Promise<void> => {
    user.spend();
    left.delete(number);
  };
  expect(await deleteKeys(numbers(300), remove, () => {}, user.waits)).toBe(300);
  expect([left.size, user.nowMs]).toEqual([0, 5_000]);
});

it("does not wait for ever", async () => {
  const user = new LimitedUser(0);
  const deleted = deleteKeys(
    numbers(300),
    async () => user.spend(),
    () => {},
    user.waits,
  );
  await expect(deleted).rejects.toThrow("more than it may");
  expect(user.nowMs).toBe(FRUITLESS_MS_MAX);
});

it("reports a delete that is in doubt before one that was refused", async () => {
  const remove = async (number: number): Promise<void> => {
    await new Promise((done) => setImmediate(done));
    throw new AtollError({
      code: "UNAVAILABLE",
      reason: undefined,
      message: "lost",
      maybeApplied: number === 2,
    });
  };
  await expect(deleteKeys(numbers(3), remove, () => {})).rejects.toMatchObject({ maybeApplied: true });
});
