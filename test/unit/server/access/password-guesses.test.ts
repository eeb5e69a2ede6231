/** Many attempts to sign in with a password at the same time. */
import { expect, it, onTestFinished, vi } from "vitest";
import { AccessList } from "../../../../src/access/index.js";
import { AuditLog } from "../../../../src/server/access/audit-log.js";
import { hashPassword, PasswordChecks } from "../../../../src/server/access/passwords.js";
import { RateLimits } from "../../../../src/server/access/rate-limits.js";
import { SignIn } from "../../../../src/server/access/sign-in.js";
import { isFailure } from "../../../../src/server/requests/failure.js";
import { SILENT } from "../server-fixture.js";

/** Tells how an attempt ends, for a cluster whose only user is ann. */
async function attempts(access = new AccessList()) {
  const ann = { name: "ann", id: "1", passwordHash: await hashPassword("correct horse") };
  access.change({ kind: "add-user", user: ann }, { member: 1, hlc: 1n }, 0);
  const config = { isRequired: true, adminTokenFile: undefined, jwt: undefined };
  const limits = new RateLimits({ operations: undefined, bytes: undefined });
  const signIn = new SignIn({
    config,
    nodeId: "eu-1",
    node: { present: { access, hasOldUsers: false, mayLackRights: false, mayLackUsers: false } },
    audit: new AuditLog(SILENT),
    limits,
  });
  return async (password: string, address = "10.0.0.1", name = "ann"): Promise<string> => {
    const authorization = `Basic ${Buffer.from(`${name}:${password}`).toString("base64")}`;
    const caller = await signIn.callerOf({ authorization, certificateName: undefined, address });
    return isFailure(caller) ? caller.reason : "signed in";
  };
}

it("checks no more guesses that come at once than if they came one by one", async () => {
  const attempt = await attempts();
  const answers = await Promise.all(Array.from({ length: 20 }, (_, at) => attempt(`guess ${at}`)));
  expect(answers.filter((answer) => answer === "NOT_SIGNED_IN")).toHaveLength(5);
  expect(answers.filter((answer) => answer === "OVERLOADED")).toHaveLength(15);
  expect(await attempt("correct horse", "10.0.0.2")).toBe("signed in");
});

it("lets in whose password it knows, however many others wait for a check", async () => {
  const attempt = await attempts();
  expect(await attempt("correct horse")).toBe("signed in");
  const overloaded = vi.spyOn(PasswordChecks.prototype, "isOverloaded", "get").mockReturnValue(true);
  onTestFinished(() => overloaded.mockRestore());
  expect(await attempt("correct horse")).toBe("signed in");
  expect(await attempt("another")).toBe("OVERLOADED");
});

it("counts a wrong password once, so that a program with the old one does not keep the new one out", async () => {
  const attempt = await attempts();
  for (let count = 0; count < 8; count++) expect(await attempt("the old one")).toBe("NOT_SIGNED_IN");
  expect(await attempt("correct horse")).toBe("signed in");
});

it("checks a wrong password again for another name or address, and after any change of the users", async () => {
  const access = new AccessList();
  const attempt = await attempts(access);
  const checks = vi.spyOn(PasswordChecks.prototype, "isRight").mockResolvedValue(false);
  onTestFinished(() => checks.mockRestore());
  const askTwice = async (address: string, name: string): Promise<number> => {
    checks.mockClear();
    for (let count = 0; count < 2; count++) await attempt("next", address, name);
    return checks.mock.calls.length;
  };
  for (const name of ["ann", "nobody", "no one"])
    expect([await askTwice("10.0.0.1", name), await askTwice("10.0.0.2", name)]).toEqual([1, 1]);
  const passwordHash = await hashPassword("next");
  access.change({ kind: "set-password", user: "ann", passwordHash }, { member: 1, hlc: 2n }, 0);
  expect(await askTwice("10.0.0.1", "nobody")).toBe(1);
  checks.mockRestore();
  expect(await attempt("next")).toBe("signed in");
});
