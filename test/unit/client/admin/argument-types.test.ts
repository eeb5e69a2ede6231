/** Slips of callers without TypeScript. Each of them would change something else than was meant, without an error. */
import { expect, it } from "vitest";
import { type AdminClient, connectAdmin } from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

type Call = (admin: AdminClient, wrong: never) => Promise<unknown>;

async function expectRefused(field: string, call: Call, wrongs: readonly unknown[]): Promise<void> {
  const cluster = await FakeCluster.start({ eu: 1 });
  await using admin = connectAdmin(cluster.node("eu-1").address);
  for (const wrong of wrongs)
    await expect(call(admin, wrong as never), String(wrong)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      metadata: { field },
      maybeApplied: false,
    });
}

it.each<[string, string, Call]>([
  ["addUser", "name", ({ access }, name) => access.addUser(name, undefined)],
  ["removeUser", "name", ({ access }, name) => access.removeUser(name)],
  ["setPassword", "user", ({ access }, user) => access.setPassword(user, "a secret of ann")],
  ["grant", "user", ({ access }, user) => access.grant(user, { verb: "read" })],
  ["revoke", "user", ({ access }, user) => access.revoke(user, { verb: "read" })],
  ["createToken", "user", ({ access }, user) => access.createToken(user)],
  ["createToken", "note", ({ access }, note) => access.createToken("ann", { note })],
  ["removeToken", "id", ({ access }, id) => access.removeToken(id)],
  ["alter", "bucket", ({ buckets }, bucket) => buckets.alter(bucket, { order: true })],
])("%s does not turn its %s into text", (_, field, call) =>
  expectRefused(field, call, [Number.NaN, true, { name: "ann" }, Promise.resolve("ann")]),
);

it.each<[string, string, Call]>([
  ["createToken", "options", ({ access }, options) => access.createToken("ann", options)],
  ["apply", "options", ({ layout }, options) => layout.apply(options)],
  ["revert", "options", ({ layout }, options) => layout.revert(options)],
  ["plan", "edit", ({ layout }, edit) => layout.plan(edit)],
  ["plan", "capacities", ({ layout }, capacities) => layout.plan({ capacities })],
  ["alter", "settings", ({ buckets }, settings) => buckets.alter("shop", settings)],
])("%s does not take a number, a date, a map or a promise for empty %s", (_, field, call) =>
  expectRefused(field, call, [7, new Date(0), new Map([["eu-1", 2]]), Promise.resolve({})]),
);

it.each<[string, string, Call]>([
  ["giveUp", "nodeIds", ({ layout }, nodeIds) => layout.giveUp(nodeIds)],
  ["plan", "leaving", ({ layout }, leaving) => layout.plan({ leaving })],
])("%s does not take the id 12 for the nodes 1 and 2", (_, field, call) =>
  expectRefused(field, call, ["12", [12], Promise.resolve(["12"])]),
);

it("a list of prefixes does not become a prefix of zero bytes", () =>
  expectRefused(
    "prefix",
    ({ access }, prefix) => access.grant("ann", { verb: "read", bucket: "shop", prefix }),
    [["eu/", "us/"], Promise.resolve("eu/")],
  ));

it("only undefined resets a setting of a bucket", () =>
  expectRefused("ttlMs", ({ buckets }, ttlMs) => buckets.alter("shop", { ttlMs }), ["", []]));
