import { describe, expect, it } from "vitest";
import { clusterStateOf } from "../../../../../src/server/admin/status/cluster-status.js";
import {
  decodeReport,
  encodeReport,
  type MemberReport,
} from "../../../../../src/server/admin/status/member-report.js";
import {
  advanceMoves,
  applyChange,
  createLayout,
  type Layout,
  removeMember,
  stageChange,
  withMember,
} from "../../../../../src/topology/index.js";

const NOW_MS = 1_800_000_000_000;
const DAY_MS = 86_400_000;

/** With ids like eu-1. */
function layoutOf(regions: Readonly<Record<string, number>>): Layout {
  const members = Object.entries(regions).flatMap(([region, count]) =>
    Array.from({ length: count }, (_, at) => `${region}-${at + 1}`).map((nodeId) => ({ nodeId, region })),
  );
  return createLayout({
    clusterId: "test",
    partitionCount: 8,
    members: members.map(({ nodeId, region }, at) => ({
      ...{ number: at + 1, nodeId, region, zone: nodeId, host: nodeId },
      clientAddress: `127.0.0.1:${3 * at + 1}`,
      peerAddress: `127.0.0.1:${3 * at + 2}`,
      adminAddress: `127.0.0.1:${3 * at + 3}`,
    })),
  });
}

const WELL: MemberReport = decodeReport(encodeReport({} as MemberReport)) as MemberReport;

function statusOf(
  layout: Layout,
  away: readonly string[] = [],
  reports: Readonly<Record<string, Partial<MemberReport>>> = {},
) {
  const alive = layout.members.map(({ nodeId }) => nodeId).filter((nodeId) => !away.includes(nodeId));
  return clusterStateOf({
    layout,
    alive: new Set(alive),
    reports: new Map(alive.map((nodeId) => [nodeId, { ...WELL, hears: alive, ...reports[nodeId] }])),
    silent: new Set(),
    outdated: new Set(),
    firstRelease: new Set(),
    maxClockDriftMs: 500,
    nowMs: NOW_MS,
  });
}

function kindsOf(status: ReturnType<typeof statusOf>): unknown[] {
  return status.risks.map(({ kind }) => kind);
}

describe("the state of a cluster", () => {
  it("names a node whose disk stands still", () => {
    const status = statusOf(layoutOf({ eu: 3 }), [], { "eu-2": { isDiskBehind: true } });
    expect(status.risks).toMatchObject([{ kind: "RISK_KIND_DISK", nodeId: "eu-2" }]);
  });

  it("blames neither of two clocks that differ", () => {
    const reports = { "eu-1": { clockOffsetMs: -600_000, hears: ["eu-2"] } };
    expect(statusOf(layoutOf({ eu: 2 }), [], reports).risks).toMatchObject([
      { kind: "RISK_KIND_CLOCK", message: expect.stringContaining("differs by 600000 ms from that of eu-2") },
    ]);
  });

  it("names two nodes that run and do not hear each other", () => {
    const layout = layoutOf({ eu: 3 });
    const deaf = { hears: ["eu-1"] };
    expect(statusOf(layout, [], { "eu-2": deaf }).risks).toEqual([]);
    expect(statusOf(layout, [], { "eu-2": deaf, "eu-3": deaf }).risks).toMatchObject([
      { kind: "RISK_KIND_NO_LINK", message: expect.stringMatching(/^no link between eu-2 and eu-3, though/) },
    ]);
  });

  it("names links that flap, although their nodes hear each other at the moment", () => {
    expect(statusOf(layoutOf({ eu: 3 }), [], { "eu-2": { flapping: ["eu-1"] } }).risks).toMatchObject([
      {
        kind: "RISK_KIND_NO_LINK",
        message: expect.stringMatching(/^links between eu-1 and eu-2 fall silent.*MTU/),
      },
    ]);
  });

  it("names a node that was forgotten in a change of the authority, while its links are still open", () => {
    const renewed = { issuers: ["next"], authorities: ["next"] };
    const forgotten = { issuers: ["old"], authorities: ["old", "next"] };
    const reports = { "eu-1": renewed, "eu-2": forgotten, "eu-3": { ...forgotten, issuers: ["next"] } };
    expect(statusOf(layoutOf({ eu: 4 }), [], reports).risks).toMatchObject([
      { kind: "RISK_KIND_CERTIFICATE", message: expect.stringMatching(/^eu-2: tls.ca of eu-1 lacks/) },
    ]);
  });

  it("tells two authorities of one name apart by their keys, where both nodes know them", () => {
    const named = { issuers: ["ca"], authorities: ["ca"] };
    const both = { ...named, authorities: ["ca", "ca"], authorityKeys: ["old", "next"] };
    const reports = {
      "eu-1": { ...both, issuerKeys: ["next"] },
      "eu-2": { ...named, issuerKeys: ["old"], authorityKeys: ["old"] },
      "eu-3": { ...both, issuerKeys: [""] },
      // This one is of a version that tells no keys.
      "eu-4": named,
    };
    expect(statusOf(layoutOf({ eu: 4 }), [], reports).risks).toMatchObject([
      { kind: "RISK_KIND_CERTIFICATE", message: expect.stringMatching(/^eu-1: tls.ca of eu-2 lacks/) },
    ]);
  });

  it("passes on what a node has found wrong with its certificate", () => {
    const status = statusOf(layoutOf({ eu: 3 }), [], { "eu-2": { certificateFaults: ["it is bad"] } });
    expect(status.risks).toMatchObject([{ kind: "RISK_KIND_CERTIFICATE", message: "eu-2: it is bad" }]);
  });

  it("says once that a certificate has expired, and why its renewal is not in use", () => {
    const certificateFaults = ["its certificate has expired on 2027-01-14", "the key is another one"];
    const reports = { "eu-2": { certificateExpiresAtMs: NOW_MS - DAY_MS, certificateFaults } };
    expect(statusOf(layoutOf({ eu: 3 }), [], reports).risks.map(({ message }) => message)).toEqual([
      "eu-2: the certificate has expired: renew it",
      "eu-2: the key is another one",
    ]);
  });

  it("names the hosts that a region cannot do without", () => {
    const layout = layoutOf({ eu: 3, us: 3 });
    const members = layout.members.map((member) =>
      member.nodeId === "us-3" ? { ...member, host: "us-2" } : member,
    );
    const { regions } = statusOf({ ...layout, members });
    expect(regions.map(({ essentialHosts }) => essentialHosts)).toEqual([[], ["us-2"]]);
  });

  it("is safe with all replicas there", () => {
    const status = statusOf(layoutOf({ eu: 3, us: 3 }));
    expect(status.risks).toEqual([]);
    expect(status.regions).toMatchObject([
      { region: "eu", nodes: 3, nodesAlive: 3, partitions: 8, partitionsShort: 0 },
      { region: "us", nodes: 3, nodesAlive: 3 },
    ]);
  });

  it("tells what the next loss costs, and what the last ones did", () => {
    const layout = layoutOf({ eu: 3, us: 3 });
    expect(kindsOf(statusOf(layout, ["eu-2"]))).toEqual(["RISK_KIND_NO_SPARE"]);
    const { regions, risks } = statusOf(layout, ["eu-2", "eu-3"]);
    expect(risks).toMatchObject([{ kind: "RISK_KIND_NO_QUORUM", region: "eu" }]);
    expect(risks[0]?.message).toContain("eu-2, eu-3");
    expect(regions?.[0]).toMatchObject({ nodesAlive: 1, partitionsShort: 8, partitionsWithoutQuorum: 8 });
    expect(kindsOf(statusOf(layout, ["eu-1", "eu-2", "eu-3", "us-1", "us-2"]))).toEqual([
      "RISK_KIND_ONE_COPY",
      "RISK_KIND_NO_QUORUM",
      "RISK_KIND_NO_QUORUM",
    ]);
  });

  it("says that data has fewer copies than were asked for, although there are nodes for them", () => {
    const two = createLayout({
      clusterId: "test",
      partitionCount: 8,
      replicasPerRegion: 2,
      members: layoutOf({ eu: 3 }).members,
    });
    expect(kindsOf(statusOf(two))).toEqual([]);
    const aborted = statusOf({ ...two, replicasPerRegion: 3 });
    expect(aborted.risks).toMatchObject([{ kind: "RISK_KIND_NO_SPARE", region: "eu" }]);
    expect(aborted.risks[0]?.message).toContain("has 2 of 3 copies, as after a change that was aborted");
  });

  it("names a region that an aborted change has left with a part of the data", () => {
    const whole = layoutOf({ eu: 3, us: 1 });
    const partial: Layout = {
      ...whole,
      members: whole.members.map((member) => (member.region === "us" ? { ...member, capacity: 0 } : member)),
      replicaSets: whole.replicaSets.map((set, at) => set.filter((member) => member !== 4 || at < 2)),
    };
    expect(statusOf(partial).risks).toMatchObject([
      {
        kind: "RISK_KIND_PARTIAL_REGION",
        message: expect.stringContaining("us holds only 2 of 8 partitions"),
      },
    ]);
    const handingOver: Layout = {
      ...partial,
      moves: [{ partition: 2, step: "leave", since: 1, replicas: [4] }],
    };
    expect(statusOf(handingOver).risks).toMatchObject([{ kind: "RISK_KIND_PARTIAL_REGION" }]);
    const copying: Layout = {
      ...partial,
      moves: [{ partition: 0, step: "copy", since: 1, replicas: [1, 2, 3] }],
    };
    expect(statusOf(copying).risks).toEqual([]);
  });

  it("says that a region has fewer copies once a dead node was removed, and not where there never were more", () => {
    const removed = removeMember(layoutOf({ eu: 3, us: 1 }), "eu-3");
    expect(statusOf(removed).risks).toMatchObject([{ kind: "RISK_KIND_NO_SPARE", region: "eu" }]);
    expect(statusOf(removed).risks[0]?.message).toContain("2 of 3 copies");
    expect(statusOf(layoutOf({ eu: 2, us: 1 })).risks).toEqual([]);
    const inOne = statusOf(removeMember(layoutOf({ eu: 3, us: 2 }), "eu-3"));
    expect(inOne.risks).toMatchObject([{ kind: "RISK_KIND_NO_SPARE", region: "eu" }]);
    // What is away says more.
    expect(kindsOf(statusOf(removed, ["eu-2"]))).toEqual(["RISK_KIND_NO_QUORUM"]);
  });

  it("does not claim to know what a region does that nobody hears", () => {
    const { risks } = statusOf(layoutOf({ eu: 3, us: 1 }), ["us-1"]);
    expect(risks).toMatchObject([{ kind: "RISK_KIND_NO_QUORUM", region: "us" }]);
    expect(risks[0]?.message).toContain("or it is cut off and goes on by itself");
  });

  it("does not count what is still being copied, nor a region without data", () => {
    const one = layoutOf({ eu: 1 });
    const place = { region: "eu", zone: "z", host: "h", nodeId: "eu-2" };
    const at = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
    const two = withMember(one, { ...place, ...at }, undefined);
    expect(kindsOf(statusOf(two))).toEqual(["RISK_KIND_ONE_COPY"]);
    const copying = applyChange(stageChange(two, { capacities: new Map([["eu-2", 1]]) }));
    expect(kindsOf(statusOf(copying))).toEqual(["RISK_KIND_ONE_COPY"]);
    expect(kindsOf(statusOf(copying, ["eu-2"]))).toEqual(["RISK_KIND_ONE_COPY", "RISK_KIND_MOVE_STALLED"]);
    const elsewhere = withMember(
      layoutOf({ eu: 3 }),
      { ...place, ...at, region: "us", nodeId: "us-1" },
      undefined,
    );
    expect(kindsOf(statusOf(elsewhere, ["us-1"]))).toEqual([]);
  });

  it("says why a region that is being added takes no writes although all its nodes are there", () => {
    const place = { region: "us", zone: "z", host: "h", nodeId: "us-1" };
    const at = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
    const joined = withMember(layoutOf({ eu: 2 }), { ...place, ...at }, undefined);
    const copying = applyChange(stageChange(joined, { capacities: new Map([["us-1", 1]]) }));
    const { risks } = statusOf(advanceMoves(copying, () => true) ?? copying, ["eu-1", "eu-2"]);
    expect(risks.find(({ region }) => region === "us")?.message).toMatch(
      /take no writes at LOCAL_QUORUM; while the region is added or removed, they need other regions$/,
    );
  });

  it("says that a node cannot leave while it keeps sloppy writes for one that is away", () => {
    const leaving = { ...layoutOf({ eu: 5 }), leaving: [5] };
    const stalled = (away: string[], keeper: string) =>
      statusOf(leaving, away, { [keeper]: { copiesHeld: [{ nodeId: "eu-4", count: 80 }] } })
        .risks.filter(({ kind }) => kind === "RISK_KIND_MOVE_STALLED")
        .map(({ message }) => message);
    expect(stalled(["eu-4"], "eu-5")).toEqual([expect.stringContaining("waits for eu-4")]);
    expect([stalled(["eu-4"], "eu-1"), stalled([], "eu-5")]).toEqual([[], []]);
  });

  it("names the recipients of sloppy writes whose partition has moved, and not their former home", () => {
    const keeper = { copiesHeld: [{ nodeId: "eu-4", count: 80 }], copyRecipients: ["eu-1", "eu-2"] };
    const { risks } = statusOf({ ...layoutOf({ eu: 5 }), leaving: [5] }, ["eu-2", "eu-4"], {
      "eu-5": keeper,
    });
    const stalled = risks.find(({ kind }) => kind === "RISK_KIND_MOVE_STALLED");
    expect(stalled?.message.match(/eu-\d/g)).toEqual(["eu-2"]);
  });

  it("counts the spare copies of a partition that moves in each set that a quorum needs", () => {
    const place = { region: "eu", zone: "z", host: "h", nodeId: "eu-4" };
    const at = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
    const four = withMember(layoutOf({ eu: 3 }), { ...place, ...at }, undefined);
    const copying = applyChange(stageChange(four, { leaving: ["eu-3"], capacities: new Map([["eu-4", 1]]) }));
    const both = advanceMoves(copying, () => true) ?? copying;
    const leaving = advanceMoves(both, () => true) ?? both;
    const without = (layout: Layout, ...away: string[]) =>
      kindsOf(statusOf(layout, away)).map((kind) => String(kind).replace("RISK_KIND_", ""));
    expect(without(both, "eu-3")).toContain("NO_SPARE");
    expect(without(both, "eu-3", "eu-4")).toContain("NO_SPARE");
    expect(without(leaving)).toEqual([]);
    expect(without(leaving, "eu-3")).toEqual(["MOVE_STALLED"]);
    expect(without(leaving, "eu-2", "eu-3")).toEqual(["NO_SPARE", "MOVE_STALLED"]);
  });

  it("does not count a node that is being filled again as a copy", () => {
    const filling = { partitionsEmpty: [3] };
    const { risks } = statusOf(layoutOf({ eu: 2 }), [], { "eu-2": filling });
    expect(risks).toMatchObject([
      { kind: "RISK_KIND_ONE_COPY", message: expect.stringMatching(/^1 of 8 partitions.*: wait until/) },
      { kind: "RISK_KIND_NO_QUORUM", message: expect.stringMatching(/LOCAL_QUORUM; being filled: eu-2$/) },
    ]);
  });

  it("does not count on the vote of a node that is being filled again", () => {
    const filling = { partitionsEmpty: [3] };
    const { risks } = statusOf(layoutOf({ eu: 3 }), [], { "eu-2": filling });
    expect(risks).toMatchObject([
      { kind: "RISK_KIND_NO_SPARE", message: expect.stringMatching(/LOCAL_QUORUM; being filled: eu-2$/) },
    ]);
  });

  it("tells nodes that are away from those that are being filled", () => {
    const { risks } = statusOf(layoutOf({ eu: 3, us: 3 }), ["eu-3"], { "eu-2": { partitionsEmpty: [3] } });
    expect(risks[0]?.message).toMatch(/LOCAL_QUORUM; away: eu-3; being filled: eu-2$/);
  });

  it("counts the copy of a node that has been filled, and not its vote while it is in doubt", () => {
    const { risks } = statusOf(layoutOf({ eu: 3 }), ["eu-3"], { "eu-2": { partitionsInDoubt: [3] } });
    expect(risks.map(({ message }) => message)).toEqual([
      "eu: 1 of 8 partitions take no writes at LOCAL_QUORUM; away: eu-3; being filled: eu-2",
    ]);
  });

  it("shows no delay from a region that was given up", () => {
    const delays = ["eu", "us"].map((region) => ({
      region,
      delayMs: region === "us" ? 90_000 : 5,
      silentMs: 0,
    }));
    const { regions, risks } = statusOf(layoutOf({ eu: 3 }), [], { "eu-1": { delays } });
    expect([risks, regions[0]?.delays]).toEqual([[], [{ region: "eu", delayMs: 5, silentMs: 0 }]]);
  });

  it("expects no writes from a region that holds no data", () => {
    const { members, ...rest } = layoutOf({ eu: 3, ap: 1 });
    const waiting = members.map((member) => (member.region === "ap" ? { ...member, capacity: 0 } : member));
    const silent = { delays: [{ region: "ap", delayMs: 0, silentMs: 90_000 }] };
    const reports = { "eu-1": silent, "eu-2": silent, "eu-3": silent };
    expect(statusOf(createLayout({ ...rest, members: waiting }), ["ap-1"], reports).risks).toEqual([]);
  });

  it("does not call data a single copy that has none in reach", () => {
    const { risks } = statusOf(createLayout({ ...layoutOf({ eu: 2 }), replicasPerRegion: 1 }), ["eu-2"]);
    expect(risks[1]?.message).toMatch(/^the data of 4 of 8 partitions has a single copy/);
  });

  it("says that a single node keeps a single copy", () => {
    const { risks } = statusOf(layoutOf({ eu: 1 }));
    expect(risks).toMatchObject([{ kind: "RISK_KIND_ONE_COPY" }]);
    expect(risks[0]?.message).toContain("Add nodes");
  });

  describe("of hosts with cores", () => {
    function coresOf(hosts: readonly string[], replicasPerRegion: number): Layout {
      const single = layoutOf({ eu: 2 * hosts.length });
      const members = single.members.map((member, at) => {
        const host = hosts[Math.floor(at / 2)] ?? "";
        return { ...member, nodeId: `${host}-core-${(at % 2) + 1}`, zone: host, host };
      });
      return createLayout({ ...single, members, replicasPerRegion });
    }

    it("counts the copies on the cores of one host as one", () => {
      const two = coresOf(["h1", "h2"], 2);
      expect(statusOf(two).risks).toEqual([]);
      const left = ["h2-core-1", "h2-core-2"].reduce(removeMember, { ...two, isManaged: true });
      expect(left.replicaSets.map(({ length }) => length)).toEqual(Array(8).fill(2));
      expect(statusOf(left).risks).toEqual(statusOf(layoutOf({ eu: 1 })).risks);
    });

    it("advises no replacement that too few members are there to agree to", () => {
      expect(statusOf(layoutOf({ eu: 3 }), ["eu-2", "eu-3"]).risks[0]?.message).toContain(
        "too few members to replace one",
      );
    });

    it("has one copy left while the only other host is away", () => {
      const two = coresOf(["h1", "h2"], 2);
      const layout = { ...two, replicasPerRegion: 3, replicaSets: two.replicaSets.map(() => [1, 2, 3]) };
      expect(statusOf(layout, ["h2-core-1", "h2-core-2"]).risks[0]?.message).toMatch(
        /^8 of 8 partitions have one copy left: bring back/,
      );
    });

    it("blames neither of two hosts whose clocks differ", () => {
      const reports = {
        "h1-core-1": { clockOffsetMs: -600_000, hears: ["h1-core-2", "h2-core-1", "h2-core-2"] },
      };
      expect(statusOf(coresOf(["h1", "h2"], 2), [], reports).risks).toMatchObject([
        { message: expect.stringContaining("differs by 600000 ms from that of h2-core-1") },
      ]);
    });

    it("counts two copies once one of three hosts was removed, although the cores keep three", () => {
      const removed = ["eu-3-core-1", "eu-3-core-2"].reduce(
        removeMember,
        coresOf(["eu-1", "eu-2", "eu-3"], 3),
      );
      expect(removed.replicaSets[0]).toHaveLength(3);
      expect(statusOf(removed).risks).toEqual(statusOf(removeMember(layoutOf({ eu: 3 }), "eu-3")).risks);
    });

    it("advises to add a waiting host as a whole", () => {
      const both = coresOf(["h1", "h2"], 1);
      const members = both.members.map((each) => (each.host === "h2" ? { ...each, capacity: 0 } : each));
      const { risks } = statusOf(createLayout({ ...both, members }));
      expect(risks[0]?.message).toContain('"atoll admin layout add h2"');
    });

    it("judges a sole host as a sole node", () => {
      expect(statusOf(coresOf(["h1"], 1)).risks).toEqual(statusOf(layoutOf({ eu: 1 })).risks);
    });
  });

  it.each([
    ["one host", {}, "Add nodes on other hosts, or keep backups"],
    ["two hosts", { host: "other" }, 'Run "atoll admin layout replicas 2", then "atoll admin layout apply"'],
    [
      "a second host that waits",
      { host: "other", capacity: 0 },
      'Run "atoll admin layout add eu-3", then "atoll admin layout replicas 2", then "atoll admin layout apply"',
    ],
  ])("says how a single copy on %s becomes more", (_name, third, advice) => {
    const three = layoutOf({ eu: 3 });
    const members = three.members.map((member) => ({
      ...{ ...member, zone: "a", host: "first" },
      ...(member.number === 3 ? third : {}),
    }));
    const { risks } = statusOf(createLayout({ ...three, members, replicasPerRegion: 1 }));
    expect(risks[0]?.message).toBe(`all data has a single copy: a lost disk loses it. ${advice}`);
  });

  it.each([
    [[], "eu-2"],
    [["eu-2"], "ue-1"],
    [["eu-2", "ue-1"], undefined],
  ])("advises a waiting node that is alive, of the same region first: %j away", (away, advised) => {
    const all = layoutOf({ ue: 1, eu: 2 });
    const members = all.members.map((member) => ({ ...member, capacity: member.nodeId === "eu-1" ? 1 : 0 }));
    const { risks } = statusOf(createLayout({ ...all, members }), away);
    expect(/layout add ([\w-]+)/.exec(risks[0]?.message ?? "")?.[1]).toBe(advised);
  });

  it("counts the copies of each region, also those that are away", () => {
    const layout = createLayout({ ...layoutOf({ eu: 3, us: 1 }), replicasPerRegion: 2 });
    expect(statusOf(layout, ["eu-2"]).regions.map(({ copies }) => copies)).toEqual([2, 1]);
  });

  it.each([
    ["a full disk", { diskState: "low" }, "RISK_KIND_DISK"],
    ["a disk that fills up", { diskState: "filling" }, "RISK_KIND_DISK"],
    [
      "a certificate that ends soon",
      { certificateExpiresAtMs: NOW_MS + 2 * DAY_MS },
      "RISK_KIND_CERTIFICATE",
    ],
    ["one that has ended", { certificateExpiresAtMs: NOW_MS - 1 }, "RISK_KIND_CERTIFICATE"],
    ["a wrong clock", { clockOffsetMs: -300 }, "RISK_KIND_CLOCK"],
    ["lost rows", { rowsLost: 3 }, "RISK_KIND_DATA_LOST"],
    ["damage in the only copy", { soleCopiesDamaged: 8 }, "RISK_KIND_DATA_LOST"],
    [
      "a clock that is ahead, and does not take that for a delay",
      {
        clockOffsetMs: 600_000,
        delays: [{ region: "eu", delayMs: 602_000, silentMs: 0 }] as MemberReport["delays"],
      },
      "RISK_KIND_CLOCK",
    ],
    ["deletes that wait", { deletesBlockedMs: 3 * DAY_MS }, "RISK_KIND_DELETES"],
  ] as const)("names the node with %s", (_what, report, kind) => {
    const { risks } = statusOf(layoutOf({ eu: 3 }), [], { "eu-2": report });
    expect(risks).toMatchObject([{ kind, nodeId: "eu-2" }]);
    expect(risks[0]?.message).toMatch(/^eu-2: /);
  });

  it("names the nodes that ask nobody to sign in, if another one does", () => {
    const risksOf = (reports: Record<string, Partial<MemberReport>>) =>
      statusOf(layoutOf({ eu: 3 }), [], reports).risks;
    const open = { auth: "optional" } as const;
    // eu-3 is of a version that does not tell.
    expect(risksOf({ "eu-1": { auth: "required" }, "eu-2": open })).toMatchObject([
      { kind: "RISK_KIND_OPEN_NODE", nodeId: "eu-2" },
    ]);
    expect(risksOf({ "eu-1": open, "eu-2": open })).toEqual([]);
  });

  it("names a node that refuses the JWTs of its region, and lets regions differ", () => {
    const [takes, refuses] = [{ takesJwts: true }, { takesJwts: false }];
    const reports = { "eu-1": takes, "eu-2": refuses, "us-1": refuses };
    expect(statusOf(layoutOf({ eu: 3, us: 1 }), [], reports).risks).toMatchObject([
      { kind: "RISK_KIND_SIGN_IN", nodeId: "eu-2" },
    ]);
  });

  it("names a node that cannot use its keys for JWTs", () => {
    expect(statusOf(layoutOf({ eu: 3 }), [], { "eu-2": { lacksJwtKeys: true } }).risks).toMatchObject([
      { kind: "RISK_KIND_SIGN_IN", nodeId: "eu-2", message: expect.stringContaining("jwt.keys") },
    ]);
  });

  it("names the nodes that admit clients without a certificate, if another one does not", () => {
    const open = { clientCertificates: "optional" } as const;
    const reports = { "eu-1": { clientCertificates: "required" }, "eu-2": open } as const;
    expect(statusOf(layoutOf({ eu: 3 }), [], reports).risks).toMatchObject([
      { kind: "RISK_KIND_OPEN_NODE", nodeId: "eu-2", message: expect.stringContaining("tls.client_ca") },
    ]);
    expect(statusOf(layoutOf({ eu: 3 }), [], { "eu-1": open, "eu-2": open }).risks).toEqual([]);
  });

  it("names an authority that expires within a week", () => {
    const authorityEnds = [
      { setting: "tls.ca", atMs: NOW_MS + 8 * DAY_MS } as const,
      { setting: "tls.client_ca", atMs: NOW_MS + 6 * DAY_MS } as const,
    ];
    expect(statusOf(layoutOf({ eu: 3 }), [], { "eu-2": { authorityEnds } }).risks).toMatchObject([
      { message: expect.stringMatching(/^eu-2: the authority in tls.client_ca expires on /) },
    ]);
  });

  it("is silent about certificates and clocks that are well", () => {
    const well = { certificateExpiresAtMs: NOW_MS + 30 * DAY_MS, clockOffsetMs: 3 };
    expect(statusOf(layoutOf({ eu: 3 }), [], { "eu-2": well }).risks).toEqual([]);
  });

  it("tells which region lags behind which, as long as no node there hears it", () => {
    const layout = layoutOf({ eu: 3, us: 3 });
    const silent = { delays: [{ region: "us", delayMs: 20, silentMs: 90_000 }] };
    const heard = { delays: [{ region: "us", delayMs: 40, silentMs: 0 }] };
    const all = { "eu-1": silent, "eu-2": silent, "eu-3": silent };
    expect(kindsOf(statusOf(layout, [], all))).toEqual(["RISK_KIND_LAG"]);
    const one = statusOf(layout, [], { ...all, "eu-3": heard });
    expect(one.risks).toEqual([]);
    expect(one.regions[0]?.delays).toEqual([{ region: "us", delayMs: 40, silentMs: 0 }]);
  });
});

describe("two regions without a link, which both reach a third one", () => {
  const place = { region: "eu", zone: "z", host: "h", nodeId: "eu-2" };
  const at = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
  const joined = withMember(layoutOf({ eu: 1, us: 1, ap: 1 }), { ...place, ...at }, undefined);
  const copying = applyChange(stageChange(joined, { capacities: new Map([["eu-2", 1]]) }));
  const inEu = { hears: ["eu-1", "eu-2", "ap-1"], delays: [{ region: "us", delayMs: 0, silentMs: 90_000 }] };
  const cut = { "eu-1": inEu, "eu-2": inEu, "us-1": { hears: ["ap-1"] } };
  const told = (kind: string, ...status: Parameters<typeof statusOf>) =>
    statusOf(...status).risks.flatMap((risk) => (risk.kind === `RISK_KIND_${kind}` ? [risk.message] : []));

  it("hold up a move", () => {
    expect(told("MOVE_STALLED", copying, [], cut)).toEqual([
      "a change of the layout stands still, because there is no link between eu and us: mend the network",
    ]);
    expect(told("MOVE_STALLED", joined, [], cut)).toEqual([]);
    expect(told("MOVE_STALLED", copying, [], { ...cut, "eu-2": {} })).toEqual([]);
  });

  it("hold up the addition of one of them, although the other needs nothing of it", () => {
    const inUs = { ...place, ...at, region: "us", nodeId: "us-1" };
    const waiting = withMember(layoutOf({ eu: 1, ap: 1 }), inUs, undefined);
    const adding = applyChange(stageChange(waiting, { capacities: new Map([["us-1", 1]]) }));
    const apart = { "eu-1": { hears: ["ap-1"] }, "us-1": { hears: ["ap-1"] } };
    expect(told("MOVE_STALLED", adding, [], apart)).toEqual([
      expect.stringContaining("no link between eu and us"),
    ]);
  });

  it("get the writes of each other through the third one", () => {
    expect(told("LAG", joined, [], cut)).toEqual([
      "eu: no node has heard us for 90 s, so its writes come late, by way of ap",
    ]);
    const alone = { ...cut, "ap-1": { hears: ["eu-1", "eu-2"] } };
    expect(told("LAG", joined, ["us-1"], alone)).toEqual(["eu: nothing has come from us for 90 s"]);
  });
});

describe("the report of a member", () => {
  it("is read as far as it is known, and not at all if it is none", () => {
    const other = JSON.stringify({
      version: "9.9",
      partitionsHeld: 7,
      dataBytes: "many",
      news: { of: "later" },
    });
    expect(decodeReport(Buffer.from(other))).toMatchObject({
      version: "9.9",
      partitionsHeld: 7,
      dataBytes: 0,
    });
    for (const bytes of ["", "no", "[1]"]) expect(decodeReport(Buffer.from(bytes))).toBeUndefined();
  });
});

it.each([
  [["eu-2"], "the node waits for eu-3: bring back"],
  [["eu-2", "eu-3"], "the node hears all members"],
])("names damaged rows that have not healed at a node which hears %j", (hears, advice) => {
  const { risks } = statusOf(layoutOf({ eu: 3 }), [], { "eu-1": { rowsUnhealed: 4, hears } });
  expect(risks[0]).toMatchObject({ kind: "RISK_KIND_ROWS_DAMAGED", nodeId: "eu-1" });
  expect(risks[0]?.message).toContain(`(at least 4), and may hold up other replicas; ${advice}`);
});
