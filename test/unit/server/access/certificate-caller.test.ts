/** Clients where nobody has to sign in: with certificates, while the node does not know the users yet, and with headers of others. */
import { expect, it } from "vitest";
import { AccessList } from "../../../../src/access/index.js";
import { AuditLog } from "../../../../src/server/access/audit-log.js";
import { RateLimits } from "../../../../src/server/access/rate-limits.js";
import { SignIn } from "../../../../src/server/access/sign-in.js";
import type { Caller } from "../../../../src/server/requests/caller.js";
import { isFailure } from "../../../../src/server/requests/failure.js";
import { SILENT } from "../server-fixture.js";

const KEYS = { bucket: "orders", prefix: Buffer.alloc(0) };

it("have the rights of their user alone as soon as it is known, and all rights if there is none", async () => {
  const node = {
    access: undefined as AccessList | undefined,
    hasOldUsers: false,
    mayLackRights: false,
    mayLackUsers: false,
  };
  const config = { isRequired: false, adminTokenFile: undefined, jwt: undefined };
  const limits = new RateLimits({ operations: 10, bytes: undefined });
  const signIn = new SignIn({
    config,
    nodeId: "eu-1",
    node: { present: node },
    audit: new AuditLog(SILENT),
    limits,
  });
  const callerOf = async (certificateName: string): Promise<Caller> => {
    const caller = await signIn.callerOf({ authorization: undefined, certificateName, address: "10.0.0.1" });
    if (isFailure(caller)) throw new Error(caller.message);
    return caller;
  };
  const [ann, other] = [await callerOf("ann"), await callerOf("other")];
  for (const caller of [ann, other]) {
    expect(caller.user).toBeUndefined();
    expect(caller.refusal("write", KEYS)).toBeUndefined();
  }
  const access = new AccessList();
  const change = { member: 1, hlc: 1n };
  access.change({ kind: "add-user", user: { name: "ann", id: "1", passwordHash: undefined } }, change, 0);
  node.access = access;
  expect(ann.refusal("write", KEYS)).toMatchObject({ reason: "NOT_ALLOWED" });
  expect(ann.user).toBe("ann");
  expect(ann.meter).not.toBe(other.meter);
  expect(other.refusal("write", KEYS)).toBeUndefined();
});

it("wait while the node has users that it has not confirmed, unless they show no certificate", () => {
  const present = { access: undefined, hasOldUsers: true, mayLackRights: false, mayLackUsers: false };
  const config = { isRequired: false, adminTokenFile: undefined, jwt: undefined };
  const limits = new RateLimits({ operations: undefined, bytes: undefined });
  const signIn = new SignIn({
    config,
    nodeId: "eu-1",
    node: { present },
    audit: new AuditLog(SILENT),
    limits,
  });
  const callerOf = (certificateName?: string) =>
    signIn.callerOf({ authorization: undefined, certificateName, address: "10.0.0.1" });
  expect(callerOf("ann")).toMatchObject({ reason: "NOT_READY" });
  expect(callerOf()).not.toHaveProperty("reason");
});

it("wait on a stream that is open, too, if the next node of the server has such users", async () => {
  const present = { access: undefined, hasOldUsers: false, mayLackRights: false, mayLackUsers: false };
  const signIn = new SignIn({
    config: { isRequired: false, adminTokenFile: undefined, jwt: undefined },
    nodeId: "eu-1",
    node: { present },
    audit: new AuditLog(SILENT),
    limits: new RateLimits({ operations: undefined, bytes: undefined }),
  });
  const ann = await signIn.callerOf({
    authorization: undefined,
    certificateName: "ann",
    address: "10.0.0.1",
  });
  if (isFailure(ann)) throw new Error(ann.message);
  present.hasOldUsers = true;
  expect(ann.refusal("write", KEYS)).toMatchObject({ reason: "NOT_READY" });
});

it("are not refused for a header that was meant for a proxy, as long as nobody could sign in", async () => {
  const access = new AccessList();
  const config = { isRequired: false, adminTokenFile: undefined, jwt: undefined };
  const limits = new RateLimits({ operations: undefined, bytes: undefined });
  const signIn = new SignIn({
    config,
    nodeId: "eu-1",
    node: { present: { access, hasOldUsers: false, mayLackRights: false, mayLackUsers: false } },
    audit: new AuditLog(SILENT),
    limits,
  });
  const caller = (authorization: string) =>
    signIn.callerOf({ authorization, certificateName: undefined, address: "10.0.0.1" });
  const headers = ["Bearer of-the-monitoring", `Basic ${Buffer.from("proxy:secret").toString("base64")}`];
  for (const header of headers) expect(await caller(header)).not.toHaveProperty("reason");
  access.change(
    { kind: "add-user", user: { name: "ann", id: "1", passwordHash: undefined } },
    { member: 1, hlc: 1n },
    0,
  );
  for (const header of headers) expect(await caller(header)).toMatchObject({ kind: "failed" });
});
