/** What `admin status` prints of what waits. */
import { describe, expect, it } from "vitest";
import { statusText } from "../../../../src/cli/admin/text.js";

const STATUS: Parameters<typeof statusText>[0] = {
  clusterId: "shop",
  nodeId: "eu-1",
  region: "eu",
  version: "1.0.0",
  state: "ready",
  reason: "",
  writeProblem: "",
  incarnation: 7,
  layoutVersion: 1,
  certificateExpiresAtMs: 0,
  uptimeMs: 60_000,
  partitionsHeld: 256,
  partitionsCatchingUp: 0,
  catchUp: { partitions: 0, fullSyncs: 0, dotsTotal: 0, dotsDone: 0, rowsReceived: 0 },
  purgeBlockers: [],
  rowsToReclaim: 0,
  reclaimBlockers: [],
  layoutDisputes: [],
  isUpgradeOpen: false,
  peers: [],
};

function linesAbout(word: string, status: Partial<typeof STATUS>): string[] {
  const lines = statusText({ ...STATUS, ...status }).split("\n");
  return lines.filter((line) => line.startsWith(word)).map((line) => line.replace(/ +/g, " "));
}

describe("the status of a node", () => {
  it("is silent where nothing waits", () => {
    expect([...linesAbout("deletes", {}), ...linesAbout("expired", {})]).toEqual([]);
  });

  it("names its cluster once it has a layout", () => {
    expect(linesAbout("cluster", {})).toEqual(["cluster shop, layout 1"]);
    expect(linesAbout("cluster", { clusterId: "", layoutVersion: 0 })).toEqual(["cluster not known yet"]);
  });

  it("names nodes that have another layout", () => {
    expect(linesAbout("other layout", {})).toEqual([]);
    const layoutDisputes = [{ nodeId: "eu-2", difference: "eu-3 missing" }];
    expect(linesAbout("other layout", { layoutDisputes })).toEqual(["other layout eu-2: eu-3 missing"]);
  });

  it("says that an upgrade can still be undone, and how that ends", () => {
    expect(linesAbout("upgrade", {})).toEqual([]);
    expect(linesAbout("upgrade", { isUpgradeOpen: true })).toEqual([
      "upgrade nodes can still go back, unless members were removed with --lost; once all are to keep this version, run atoll admin finalize",
    ]);
  });

  it("says why the node takes no writes, unless it takes no requests at all", () => {
    expect(linesAbout("writes", {})).toEqual([]);
    const writeProblem = "8 of 8 partitions have too few replicas";
    expect(linesAbout("writes", { writeProblem })).toEqual([`writes refused: ${writeProblem}`]);
    expect(linesAbout("writes", { reason: "it starts", writeProblem: "it starts" })).toEqual([]);
  });

  it("says how far it is with what it fetches, and of that only what is known", () => {
    const fetching = (catchUp: Partial<(typeof STATUS)["catchUp"]>) =>
      linesAbout("fetching", { catchUp: { ...STATUS.catchUp, partitions: 32, ...catchUp } });
    expect(linesAbout("fetching", {})).toEqual([]);
    expect(fetching({})).toEqual(["fetching 32 partitions: nothing has arrived yet"]);
    expect(fetching({ fullSyncs: 32, dotsTotal: 5_000, rowsReceived: 1_200 })).toEqual([
      "fetching 32 partitions, 32 of them by all rows: 1,200 rows",
    ]);
    expect(fetching({ dotsTotal: 500 })).toEqual(["fetching 32 partitions: 0 of 500 writes, 0 rows"]);
  });

  it("names whom deletes and what has expired wait for, once that takes long", () => {
    const soon = { nodeId: "ap-1", blockingMs: 9_000, partitions: 1 };
    const long = { nodeId: "us-1", blockingMs: 60_000, partitions: 3 };
    const status = { purgeBlockers: [soon, long], rowsToReclaim: 1_234, reclaimBlockers: [soon, long] };
    expect(linesAbout("deletes", status)).toEqual(["deletes kept 3 partitions wait for us-1, for 1 min"]);
    expect(linesAbout("expired", status)).toEqual([
      "expired 1,234 rows wait to be removed",
      "expired kept 3 partitions wait for us-1, for 1 min",
    ]);
    expect(linesAbout("expired", { rowsToReclaim: 10_000 })).toEqual([
      "expired 10,000 rows or more wait to be removed",
    ]);
  });
});
