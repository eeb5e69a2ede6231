import { expect, it } from "vitest";
import { connectAdmin } from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

it("a right whose bucket is misspelt or null is refused: it would hold for all buckets", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  await using admin = connectAdmin(cluster.node("eu-1").address);
  for (const right of ['{ "verb": "read", "buckt": "shop" }', '{ "verb": "read", "bucket": null }', "null"])
    for (const change of ["grant", "revoke"] as const)
      await expect(admin.access[change]("ann", JSON.parse(right))).rejects.toMatchObject({
        code: "INVALID_ARGUMENT",
      });
});

it.each([{ bucket: [] }, { bucket: "shop", prefix: new ArrayBuffer(0) }])(
  "so is one with something of another type that is empty on the wire",
  async (odd) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    await using admin = connectAdmin(cluster.node("eu-1").address);
    await expect(admin.access.grant("ann", { verb: "read", ...odd } as never)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
    });
  },
);

it.each([undefined, ""])(
  "so is one for the bucket %j, which a variable that is not set gives",
  async (bucket) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    await using admin = connectAdmin(cluster.node("eu-1").address);
    const right = { verb: "read", ...({ bucket } as object) } as const;
    await expect(admin.access.grant("ann", right)).rejects.toThrow("the bucket has no name");
  },
);

it.each([{ password: "a secret of ann" }, Promise.resolve("a secret of ann")])(
  "a new user's password that is no string is refused: everybody could guess the text that it turns into",
  async (password) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    await using admin = connectAdmin(cluster.node("eu-1").address);
    await expect(admin.access.addUser("ann", password as never)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      metadata: { field: "password" },
      maybeApplied: false,
    });
  },
);

it("refuses what the wire would turn into 0 or into nothing, which have a meaning of their own", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  await using admin = connectAdmin(cluster.node("eu-1").address);
  const calls = [
    ["days", () => admin.access.createToken("ann", { days: 1 / 24 })],
    ["password", () => admin.access.setPassword("ann", JSON.parse("null"))],
    ["capacities.eu-1", () => admin.layout.plan({ capacities: { "eu-1": 0.5 } })],
    ["replicas", () => admin.layout.plan(JSON.parse('{ "replicas": 2 }'))],
    ["version", () => admin.layout.apply({ version: Number.NaN })],
    ["version", () => admin.layout.revert({ version: Number.NaN })],
  ] as const;
  for (const [name, call] of calls)
    await expect(call()).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: expect.stringContaining(name),
    });
});
