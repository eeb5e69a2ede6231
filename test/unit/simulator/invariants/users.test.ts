import { expect, it } from "vitest";
import { checkUsers } from "../../../../src/simulator/invariants/users.js";
import type { UserChange } from "../../../../src/simulator/ledgers/history.js";

const at = (kind: UserChange["kind"], startedAtMs: number, more: Partial<UserChange> = {}): UserChange => ({
  ...{
    kind,
    user: "u",
    node: 1,
    startedAtMs,
    endedAtMs: startedAtMs + 5,
    heldUntilMs: startedAtMs + 5,
    isEverywhere: true,
  },
  ...more,
});
const check =
  (changes: UserChange[], isPresent: boolean, hasDestroyed = false) =>
  (): void =>
    checkUsers({ userChanges: changes }, new Set(isPresent ? ["u"] : []), (node) => node < 3, {
      hasDestroyed,
      isVictim: (node) => node === 1,
    });

it("finds a removed user that is back although nobody added it again", () => {
  const history = [at("add-user", 10), at("remove-user", 30)];
  expect(check(history, false)).not.toThrow();
  expect(check(history, true)).toThrow("is a user again");
  expect(
    check([...history, at("add-user", 40, { endedAtMs: Number.POSITIVE_INFINITY })], true),
  ).not.toThrow();
  expect(check([at("add-user", 10, { endedAtMs: 32 }), at("remove-user", 30)], true)).not.toThrow();
  expect(check(history, true, true)).not.toThrow();
  expect(check([at("add-user", 10), at("remove-user", 30, { node: 3 })], true)).not.toThrow();
});

it("dates an add without an answer by the end of the process that has held it", () => {
  const heldUntil = (heldUntilMs: number): UserChange[] => [
    at("add-user", 10, { endedAtMs: Number.POSITIVE_INFINITY, heldUntilMs }),
    at("remove-user", 30),
  ];
  expect(check(heldUntil(32), true)).not.toThrow();
  expect(check(heldUntil(28), true)).toThrow("is a user again");
});

it("excuses no change at another node by the loss of the victim's disk", () => {
  const added = at("add-user", 10, { node: 2 });
  expect(check([added], false, true)).toThrow("is no user any more");
  expect(check([added, at("remove-user", 30, { node: 2 })], true, true)).toThrow("is a user again");
});

it("finds an added user that is gone although every node knew of its removal before", () => {
  const history = [at("add-user", 10), at("remove-user", 30), at("add-user", 50)];
  expect(check(history, true)).not.toThrow();
  expect(check(history, false)).toThrow("is no user any more");
  const cut = [at("remove-user", 30, { isEverywhere: false }), at("add-user", 50)];
  expect(check(cut, false)).not.toThrow();
});
