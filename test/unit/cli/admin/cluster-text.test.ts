/** What `admin status` says of the whole cluster. */
import { expect, it } from "vitest";
import { clusterText } from "../../../../src/cli/admin/cluster-text.js";
import type { ClusterStatus, MemberStatus, RegionStatus, Risk } from "../../../../src/client/index.js";

const ONE_COPY: Risk = { kind: "one-copy", region: "", nodeId: "", message: "replace nodes" };
const DELETES: Risk = { kind: "deletes", region: "eu", nodeId: "eu-1", message: "eu-1: deletes wait" };

function region(name: string, nodesAlive: number): RegionStatus {
  const counts = { partitions: 8, copies: 3, partitionsShort: 0, partitionsWithoutQuorum: 0 };
  return { region: name, nodes: 3, nodesAlive, ...counts, essentialHosts: [], delays: [] };
}

function cluster(risks: readonly Risk[], ...regions: readonly RegionStatus[]): ClusterStatus {
  return { isSafe: risks.length === 0, risks, regions, members: [], layoutVersion: 1 };
}

function member(nodeId: string, told: Partial<MemberStatus> = {}): MemberStatus {
  const sizes = { diskTotalBytes: 0, diskFreeBytes: 0, dataBytes: 0, hintsPending: 0, oldestHintMs: 0 };
  const ages = { deletesBlockedMs: 0, auditAgeMs: 8_000, clockOffsetMs: 0, certificateExpiresAtMs: 0 };
  const speed = { operationsPerSecond: 0, p50Ms: 0, p99Ms: 0, commitMs: 0 };
  const parts = { partitionsHeld: 8, partitionsCatchingUp: 0, ...sizes, ...ages, ...speed };
  return { nodeId, region: "eu", isAlive: true, version: "1.0.0", state: "ready", ...parts, ...told };
}

/** The last lines, below the regions. */
function upkeepOf(...members: readonly MemberStatus[]): string[] {
  return clusterText({ ...cluster([], region("eu", 3)), members })
    .split("\n")
    .slice(5);
}

it("tells how old the oldest hint is, and how long ago data was compared, by the worst node", () => {
  const away = member("eu-3", { isAlive: false, version: "", partitionsHeld: 0, auditAgeMs: 0 });
  expect(upkeepOf(member("eu-1"), member("eu-2", { auditAgeMs: 18_230 }))).toEqual([
    "oldest hint  none",
    "last audit   at most 18.2 s ago (eu-2)",
  ]);
  expect(
    upkeepOf(member("eu-1", { oldestHintMs: 720_000 }), member("eu-2", { auditAgeMs: 0 }), away),
  ).toEqual(["oldest hint  12 min (eu-1)", "last audit   at most 8.0 s ago (eu-1), none yet on eu-2"]);
  const fresh = ["eu-1", "eu-2", "eu-3", "eu-4", "eu-5"].map((nodeId) => member(nodeId, { auditAgeMs: 0 }));
  expect(upkeepOf(...fresh)[1]).toBe("last audit   none yet on eu-1, eu-2, eu-3 and 2 more");
});

it("names the node with the slowest disk, among those that have written of late", () => {
  const slow = member("eu-2", { commitMs: 850 });
  const [quick, idle] = [member("eu-1", { commitMs: 2 }), member("eu-3")];
  expect(upkeepOf(quick, slow, idle, member("eu-4", { commitMs: 40 }))[2]).toBe(
    "disk write   850 ms at the slowest node (eu-2), at most 40 ms at the others",
  );
  expect(upkeepOf(slow, idle)[2]).toBe("disk write   850 ms at the slowest node (eu-2)");
});

it("compares the slowest disk with those of other hosts, and not with itself at another core", () => {
  const cores = [member("eu-1-core-1", { commitMs: 850 }), member("eu-1-core-2", { commitMs: 840 })];
  const slowest = "disk write   850 ms at the slowest node (eu-1-core-1)";
  expect(upkeepOf(...cores, member("eu-2-core-1", { commitMs: 40 }))[2]).toBe(
    `${slowest}, at most 40 ms at other hosts`,
  );
  expect(upkeepOf(...cores)[2]).toBe(slowest);
});

it("says nothing of hints and audits where no node has another one", () => {
  expect(upkeepOf(member("eu-1", { auditAgeMs: 0 }))).toEqual([]);
  expect(upkeepOf(member("eu-1", { version: "" }), member("eu-2", { version: "" }))).toEqual([]);
});

it("does not claim that no writes come from a region that is not heard, because a third one may bring them", () => {
  const eu = { ...region("eu", 3), delays: [{ region: "us", delayMs: 0, silentMs: 39_400 }] };
  expect(clusterText(cluster([], eu, region("us", 3)))).toContain("us not heard for 39.4 s");
});

it("says first that the node reaches no other region", () => {
  const [first, second] = clusterText(cluster([ONE_COPY], region("eu", 1), region("us", 0))).split("\n");
  expect(first).toMatch(/^AT RISK: this node reaches no other region: it may be cut off\. Look from another/);
  expect(second?.trim()).toBe("replace nodes");
});

it("does not say so where another region is reached, or there is none", () => {
  const regions = [region("eu", 1), region("us", 1), region("ap", 0)];
  expect(clusterText(cluster([ONE_COPY], ...regions))).toMatch(/^AT RISK: replace nodes\n/);
  expect(clusterText(cluster([ONE_COPY], region("eu", 1)))).toMatch(/^AT RISK: replace nodes\n/);
});

it("does not say so where the other region holds nothing", () => {
  const waiting = { ...region("us", 0), partitions: 0, copies: 0 };
  expect(clusterText(cluster([ONE_COPY], region("eu", 1), waiting))).toMatch(/^AT RISK: replace nodes\n/);
});

it.each([
  ["three nodes with two copies", { copies: 2 }, true],
  ["three nodes with one copy", { copies: 1 }, true],
  ["two nodes, as a node of an earlier version tells", { nodes: 2, copies: 0 }, true],
  ["three copies", {}, false],
  ["three nodes, as a node of an earlier version tells", { copies: 0 }, false],
  ["one node", { nodes: 1, copies: 1 }, false],
  ["two nodes that wait", { nodes: 2, partitions: 0, copies: 0 }, false],
])("says of a safe region whether it cannot bear the loss of a node: %s", (_what, told, isSaid) => {
  const text = clusterText(cluster([], region("eu", 3), { ...region("us", 3), ...told }));
  expect(text.includes("the loss of one node stops writes at LOCAL_QUORUM in us;")).toBe(isSaid);
});

/** The lines above the table, for a safe cluster whose region us holds no data. */
function headBeside(told: Partial<MemberStatus>): string[] {
  const members = [member("eu-1"), member("eu-2"), member("eu-3"), member("us-1", { region: "us", ...told })];
  const empty = { ...region("us", told.isAlive === false ? 0 : 1), nodes: 1, partitions: 0, copies: 0 };
  const lines = clusterText({ ...cluster([], region("eu", 3), empty), members }).split("\n");
  return lines.slice(0, lines.indexOf("")).map((line) => line.trim());
}

it.each([true, false])("does not count a region without data, and names it (alive: %s)", (isAlive) => {
  expect(headBeside({ isAlive, partitionsHeld: 0 })).toEqual([
    "SAFE: 3 nodes in 1 region",
    'us holds no data; to give it some, run "atoll admin layout add-region us", then "atoll admin layout apply"',
  ]);
});

it.each([{ partitionsHeld: 8 }, { partitionsHeld: 0, state: "draining" } as const])(
  "does not advise to add a region that is being filled or emptied: %j",
  (told) => {
    expect(headBeside(told)).toEqual([
      "SAFE: 3 nodes in 1 region",
      'us is not counted while it is added or removed: "atoll admin layout" shows how far that is',
    ]);
  },
);

it("names the nodes that count as well without having told of themselves", () => {
  const untold = { version: "", partitionsHeld: 0 };
  const away = member("eu-4", { ...untold, isAlive: false });
  const members = [member("eu-1"), member("eu-2", untold), member("eu-3", untold), away];
  const [verdict, remark] = clusterText({ ...cluster([], region("eu", 3)), members }).split("\n");
  expect(verdict).toBe("SAFE: 3 nodes in 1 region");
  expect(remark).toMatch(/^ +not checked: eu-2, eu-3; nodes of an earlier version /);
});

it("names a host that keeps most of three copies", () => {
  const textWith = (copies: number) =>
    clusterText(cluster([], region("eu", 3), { ...region("us", 3), copies, essentialHosts: ["h1"] }));
  expect(textWith(3).match(/the loss of host .*?,/g)).toEqual([
    "the loss of host h1 stops writes at LOCAL_QUORUM in us,",
  ]);
  expect(textWith(2)).not.toContain("host");
});

it("names the member that deletes wait for, where the node knows it", () => {
  const status = cluster([DELETES], region("eu", 3));
  const purgeBlockers = [
    { nodeId: "ap-1", blockingMs: 60_000, partitions: 1 },
    { nodeId: "us-1", blockingMs: 48 * 3_600_000, partitions: 3 },
  ];
  expect(clusterText(status, { nodeId: "eu-1", purgeBlockers })).toMatch(
    /^AT RISK: eu-1: deletes have waited for 48\.0 h for us-1, which/,
  );
  expect(clusterText(status, { nodeId: "eu-2", purgeBlockers })).toContain("name eu-1 with --endpoint");
});

it("does not count a region that has got only some of the partitions so far", () => {
  const growing = cluster([], region("eu", 3), { ...region("us", 3), partitions: 6 });
  expect(clusterText({ ...growing, members: [member("us-1", { region: "us" })] })).toMatch(
    /^SAFE: 3 nodes in 1 region\n +us is not counted while it is added or removed/,
  );
});

it.each([
  [2, false],
  [3, true],
  [4, true],
])("says of a safe cluster of three whether %i members that are away block changes", (count, isSaid) => {
  const away = Array.from({ length: count }, (_, at) => `eu-${at + 4}`);
  const members = [
    ...["eu-1", "eu-2", "eu-3"].map((nodeId) => member(nodeId)),
    ...away.map((nodeId) => member(nodeId, { isAlive: false, partitionsHeld: 0 })),
  ];
  const [verdict, remark = ""] = clusterText({ ...cluster([], region("eu", 3)), members }).split("\n");
  expect(verdict).toBe("SAFE: 3 nodes in 1 region");
  expect(remark.includes(`the layout cannot change while ${count} of ${count + 3} members`)).toBe(isSaid);
  expect(remark.includes(`remove-member ${away.join(" ")} --lost`)).toBe(isSaid);
});
