import { describe, expect, it } from "vitest";
import { findCassandra, jarsAmong, settingsOf } from "../../../../bench/peers/cassandra.js";

describe("Cassandra as a peer", () => {
  it("needs its own jar and that of its agent", () => {
    const files = ["cassandra-driver-core-3.12.1.jar", "cassandra-all-5.0.5.jar", "jamm-0.4.0.jar"];
    expect(jarsAmong(files)).toEqual({ version: "5.0.5", agent: "jamm-0.4.0.jar" });
    expect(jarsAmong(files.slice(0, 2))).toBeUndefined();
  });

  it.each([undefined, import.meta.dirname])(
    "says how to get the jars if they are not in %s",
    async (folder) => {
      expect(await findCassandra(folder)).toMatchObject({
        missing: expect.stringContaining("dependency:copy-dependencies"),
      });
    },
  );

  it("has nodes with addresses and tokens of their own, which flush before they answer", () => {
    const nodes = [1, 2, 3].map((node) => settingsOf(node, { client: 24_001, peer: 24_002 }));
    expect(nodes.map((node) => [node.listen_address, node.initial_token, node.commitlog_sync])).toEqual([
      ["127.0.0.1", "-9223372036854775807", "batch"],
      ["127.0.0.2", "-3074457345618258602", "batch"],
      ["127.0.0.3", "3074457345618258603", "batch"],
    ]);
  });
});
