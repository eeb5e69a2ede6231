/** What a server says about users while it has no node. */
import { expect, it, vi } from "vitest";
import { EVERYTHING } from "../../../../src/access/index.js";
import { AbsentNode } from "../../../../src/node/index.js";
import { AuditLog } from "../../../../src/server/access/audit-log.js";
import { RateLimits } from "../../../../src/server/access/rate-limits.js";
import { SignIn } from "../../../../src/server/access/sign-in.js";
import { UserCaller } from "../../../../src/server/access/user-caller.js";
import { accessCalls } from "../../../../src/server/admin/access-calls.js";
import { trustedCaller } from "../../../../src/server/requests/caller.js";
import { SILENT } from "../server-fixture.js";

const node = { present: new AbsentNode("NOT_READY", "the disk of /data is full") };
const audit = new AuditLog(SILENT);

it("tells those who have signed in why there is no node", () => {
  const why = { reason: "NOT_READY", message: "the disk of /data is full; nothing was done" };
  const answer = vi.fn();
  accessCalls({ node, audit, isSignInRequired: true }).ListUsers(
    {},
    1_000,
    answer,
    trustedCaller(undefined, undefined),
  );
  expect(answer.mock.calls).toMatchObject([[why]]);
  const user = { name: "ann", id: "1", passwordHash: undefined };
  const ann = new UserCaller(user, { kind: "certificate" }, { node, audit, meter: undefined });
  expect(ann.refusal("read", EVERYTHING)).toMatchObject(why);
});

it.each([
  ["Bearer atoll_a.b", undefined],
  ["Basic YTpi", undefined],
  [undefined, "ann"],
])(
  "tells who signs in with %s or %s only that the node is recovering",
  async (authorization, certificateName) => {
    const config = { isRequired: true, adminTokenFile: undefined, jwt: undefined };
    const limits = new RateLimits({ operations: undefined, bytes: undefined });
    const signIn = new SignIn({ config, nodeId: "eu-1", node, audit, limits });
    expect(await signIn.callerOf({ authorization, certificateName, address: "10.0.0.1" })).toMatchObject({
      reason: "NOT_READY",
      message:
        "this node is recovering or about to end, and its /readyz and its log say why; nothing was done: try again, or ask another node",
    });
  },
);
