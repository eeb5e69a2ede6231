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

it.each([undefined, ""])(
  "so is one for the bucket %j, which a variable that is not set gives",
  async (bucket) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    await using admin = connectAdmin(cluster.node("eu-1").address);
    const right = { verb: "read", ...({ bucket } as object) } as const;
    await expect(admin.access.grant("ann", right)).rejects.toThrow("the bucket has no name");
  },
);
