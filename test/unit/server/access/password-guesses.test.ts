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
async function attempts() {
  const access = new AccessList();
  const ann = { name: "ann", id: "1", passwordHash: await hashPassword("correct horse") };
  access.change({ kind: "add-user", user: ann }, { member: 1, hlc: 1n }, 0);
  const config = { isRequired: true, adminTokenFile: undefined, jwt: undefined };
  const limits = new RateLimits({ operations: undefined, bytes: undefined });
  const signIn = new SignIn({
    config,
    nodeId: "eu-1",
    node: { present: { access, hasOldUsers: false } },
    audit: new AuditLog(SILENT),
    limits,
  });
  return async (password: string, address = "10.0.0.1"): Promise<string> => {
    const authorization = `Basic ${Buffer.from(`ann:${password}`).toString("base64")}`;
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
