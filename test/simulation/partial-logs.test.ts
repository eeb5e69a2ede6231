/** A catch-up that has lost its source leaves log entries that no clock will reach. They stay while retries can come, and no longer. */
import { expect, it } from "vitest";
import { change } from "./moving.js";
import { ALL, clusterOf, cutOffUs, fetchPage, fill, REQUEST_ID_WINDOW_MS } from "./partial-replicas.js";

it.each(["no entry", "an old entry"])(
  "the request id of a lost writer with %s in the clock is kept for its window, and then forgotten",
  (entry) => {
    const cluster = clusterOf(["eu", "us"], 2);
    cluster.put(entry === "no entry" ? "eu-1" : "us-1", "first", "v", ALL);
    cluster.runFor(2 * REQUEST_ID_WINDOW_MS);
    cutOffUs(cluster);
    const request = { requestId: "ab".repeat(16) };
    cluster.put("us-1", "hot", "1", request);
    fill(cluster, "us-1");
    // The row comes with the last of its log entries.
    cluster.put("us-1", "hot", "2");
    fetchPage(cluster, "eu-1");
    for (const node of cluster.inRegion("us")) cluster.kill(node);
    expect(change(cluster, "eu-2", { kind: "give-up", nodeIds: ["us-1", "us-2"] }).kind).toBe("changed");
    cluster.runFor(REQUEST_ID_WINDOW_MS - 10_000);
    expect(cluster.put("eu-1", "hot", "1", request)).toMatchObject({ reason: "MAYBE_APPLIED" });
    cluster.runFor(2 * REQUEST_ID_WINDOW_MS);
    expect(cluster.put("eu-1", "hot", "1", request).kind).toBe("written");
    // The lost writer has left the clock, too.
    expect(cluster.node("eu-1").api.inspect()?.partitions[0]?.clock).toHaveLength(1);
  },
);
