/** Calls about users that are under way while their caller loses its password, or that come faster than they can be served. */
import { expect, it, vi } from "vitest";
import { type AccessChange, AccessList, tokenIdOf } from "../../../../src/access/index.js";
import { AbsentNode } from "../../../../src/node/index.js";
import { UserCaller } from "../../../../src/server/access/user-caller.js";
import { accessCalls } from "../../../../src/server/admin/access-calls.js";
import { listConflicts } from "../../../../src/server/admin/conflict-listing.js";
import type { Caller } from "../../../../src/server/requests/caller.js";
import { SimulatedCluster } from "../../../../src/simulator/index.js";

const ANN = { name: "ann", id: "1", passwordHash: "of her old password" };

/** A node whose only user has no rights, and has signed in with her password. */
function signedIn() {
  const access = new AccessList();
  let hlc = 0n;
  const change = (made: AccessChange) => access.change(made, { member: 1, hlc: ++hlc }, 0);
  change({ kind: "add-user", user: ANN });
  const present = new AbsentNode("NOT_READY", "no node");
  vi.spyOn(present, "access", "get").mockReturnValue(access);
  const changeAccess = vi.spyOn(present, "changeAccess");
  const audit = { changed: vi.fn(), refused: vi.fn() };
  const node = { present };
  const ann = new UserCaller(
    ANN,
    { kind: "password", hash: ANN.passwordHash },
    { node, audit, meter: undefined },
  );
  const calls = accessCalls({ node, audit, isSignInRequired: true });
  return {
    ...{ ann, audit, calls, change, changeAccess, present },
    takePassword: () => change({ kind: "set-password", user: "ann", passwordHash: undefined }),
    setPassword: () =>
      new Promise((answer) =>
        calls.SetPassword({ user: "ann", password: "a new password" }, 9_000, answer, ann),
      ),
  };
}

it("a user whose password is taken away while her new one is hashed gets neither that nor a token", async () => {
  const { ann, calls, changeAccess, setPassword, takePassword } = signedIn();
  const set = setPassword();
  takePassword();
  const created = new Promise((answer) =>
    calls.CreateToken({ user: "ann", days: 1, note: "" }, 9_000, answer, ann),
  );
  expect(await Promise.all([set, created])).toMatchObject([
    { reason: "NOT_SIGNED_IN" },
    { reason: "NOT_SIGNED_IN" },
  ]);
  expect(changeAccess).not.toHaveBeenCalled();
});

it("a user has one new password hashed at a time", async () => {
  const { changeAccess, setPassword } = signedIn();
  const [, second] = await Promise.all([setPassword(), setPassword()]);
  expect(second).toMatchObject({ reason: "OVERLOADED" });
  await setPassword();
  expect(changeAccess).toHaveBeenCalledTimes(2);
});

it("the audit log gets no refusal for a user who lists herself, nor a name that no bucket can have", () => {
  const { ann, audit, calls, present } = signedIn();
  const answer = vi.fn();
  calls.ListUsers({}, 9_000, answer, ann);
  expect(answer.mock.calls).toMatchObject([[{ users: [{ name: "ann" }] }]]);
  const request = { prefix: Buffer.alloc(0), isValuesShown: false, pageSize: 0, pageToken: "" };
  expect(listConflicts(present, { ...request, bucket: "b".repeat(65) }, ann)).toMatchObject({
    reason: "BAD_REQUEST",
  });
  expect(audit.refused).not.toHaveBeenCalled();
});

it("one user cannot fill the list with tokens, nor with the prefix of a right", () => {
  const { ann, calls, change } = signedIn();
  for (let number = 0; number < 100; number++) {
    const token = { id: tokenIdOf(Date.now() + 60_000, String(number)), note: "", secretHash: "" };
    change({ kind: "add-token", user: "ann", token });
  }
  const answer = vi.fn();
  calls.CreateToken({ user: "ann", days: 1, note: "" }, 9_000, answer, ann);
  const right = { verb: "VERB_READ", bucket: "b", prefix: Buffer.alloc(4_097) } as const;
  calls.GrantRight({ user: "ann", right }, 9_000, answer, ann);
  expect(answer.mock.calls).toMatchObject([
    [{ message: expect.stringContaining("100 tokens") }],
    [{ reason: "BAD_REQUEST" }],
  ]);
});

it("a change that the list refuses names the field of the request that is at fault", () => {
  const cluster = SimulatedCluster.ready();
  const node = { present: cluster.node("us-1").api };
  const calls = accessCalls({ node, audit: { changed: vi.fn() }, isSignInRequired: false });
  const anybody = { refusal: () => undefined } as unknown as Caller;
  const answerTo = <Name extends keyof typeof calls>(name: Name, request: object): unknown => {
    const answer = vi.fn();
    calls[name](request as never, 5_000, answer, anybody);
    cluster.waitUntil("an answer", () => answer.mock.calls.length > 0);
    return answer.mock.calls[0]?.[0];
  };
  const right = { verb: "VERB_READ", bucket: "b", prefix: Buffer.alloc(0) };
  answerTo("AddUser", { name: "ann", password: "" });
  for (const [call, request, field, problem] of [
    ["AddUser", { name: "ann", password: "" }, "name", "there is a user ann already"],
    ["RemoveUser", { name: "bob" }, "name", "there is no user bob"],
    ["SetPassword", { user: "bob", password: "" }, "user", "there is no user bob"],
    ["GrantRight", { user: "bob", right }, "user", "there is no user bob"],
    ["RevokeRight", { user: "ann", right }, "right", "user ann does not have exactly this right"],
    ["CreateToken", { user: "bob", days: 1, note: "" }, "user", "there is no user bob"],
    ["RemoveToken", { id: "abc" }, "id", "there is no token abc"],
  ] as const)
    expect(answerTo(call, request)).toMatchObject({
      reason: "BAD_REQUEST",
      message: expect.stringMatching(`^${field}: ${problem}`),
      metadata: { field },
    });
  cluster.stopAll();
});
