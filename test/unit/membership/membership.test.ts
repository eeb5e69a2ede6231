import { describe, expect, it } from "vitest";
import { PROTOCOL_VERSION } from "../../../src/codec/index.js";
import { FAILURE_TIMEOUT_MS, HEARTBEAT_MS } from "../../../src/membership/failure-detector.js";
import { Membership } from "../../../src/membership/index.js";
import { LayoutView, removeMember } from "../../../src/topology/index.js";
import { Lab } from "../replication/lab.js";
import { coresOf } from "../topology/clusters.js";
import { DRIFT_MS_MAX, helloOf, MembershipFixture } from "./membership-fixture.js";

it("tells of no refusal by a node that is no member any more", () => {
  const lab = new Lab({ eu: 3 });
  const { environment, host } = lab.node(1);
  const { view } = lab;
  const membership = new Membership(
    host.runtime,
    {
      self: {
        ...{ clusterId: "lab", nodeId: "eu-1", number: 1, incarnation: 7, instance: "a" },
        ...{ protocolVersion: PROTOCOL_VERSION, features: 0 },
      },
      view,
      maxClockDriftMs: 500,
      incarnations: new Map(),
    },
    environment.links,
    environment.hlc,
    {
      peerUp: () => undefined,
      peerDown: () => undefined,
      learned: () => undefined,
      incarnationBehind: () => undefined,
      identityRefused: () => undefined,
      removed: () => undefined,
    },
  );
  membership.refused(3, "IDENTITY member 1 is not in layout 1");
  expect(membership.disputes()).toMatchObject([{ nodeId: "eu-3" }]);
  membership.layoutChanged(new LayoutView(removeMember(view.layout, "eu-3")));
  expect(membership.disputes()).toEqual([]);
});

const DECADES_LATER = 2 ** 36;

describe("a node that has just started", () => {
  it("is new until a silent peer would have timed out, and discovers peers no longer than that", () => {
    const f = new MembershipFixture();
    f.runFor(FAILURE_TIMEOUT_MS - 1);
    expect(f.membership).toMatchObject({ isNew: true, isDiscovering: true });
    f.runFor(1);
    expect(f.membership).toMatchObject({ isNew: false, isDiscovering: false });
  });

  it("has discovered its peers once it has met each of them, whether or not they are still there", () => {
    const f = new MembershipFixture().link(2);
    expect(f.membership.isDiscovering).toBe(true);
    f.membership.linkDown(2);
    f.link(3);
    expect(f.membership).toMatchObject({ isNew: true, isDiscovering: false });
  });

  it("counts itself as alive and near, and knows of its peers only what the store has", () => {
    const { membership } = new MembershipFixture(undefined, new Map([[2, 150]]));
    expect([1, 2].map((member) => membership.isAlive(member))).toEqual([true, false]);
    expect(membership.roundTripMs(1)).toBe(0);
    expect(membership.roundTripMs(2)).toBeGreaterThan(0);
    expect([2, 3].map((member) => membership.incarnationOf(member))).toEqual([150, 0]);
    expect([2, 3].map((member) => membership.isCurrent(member))).toEqual([false, true]);
    expect(membership.featuresOf(2)).toBe(0);
  });
});

describe("a node that has stood still", () => {
  function stall(fixture: MembershipFixture, forMs: number, thenMs: number): boolean {
    fixture.host.pause();
    fixture.runFor(forMs);
    fixture.host.resume();
    fixture.runFor(thenMs);
    return fixture.membership.hasStoodStill;
  }

  it("doubts the silence of its peers for one failure timeout, which only a long pause prolongs", () => {
    const [short, long] = [new MembershipFixture(), new MembershipFixture()];
    expect([stall(short, 2_200, 2_400), stall(short, 2_200, 2_400)]).toEqual([true, false]);
    expect([stall(long, 2_200, 2_400), stall(long, 5_000, 2_400)]).toEqual([true, true]);
  });
});

describe("a link", () => {
  it("that comes up makes its peer alive and known, and carries a heartbeat at once", () => {
    const f = new MembershipFixture();
    f.hlc.observe(77n);
    f.membership.linkUp(helloOf(2, { features: 6 }));
    expect(f.events).toEqual([
      ["learned", 2, 200],
      ["peerUp", 2],
    ]);
    const echo = { echoMs: 0, echoDelayMs: 0, isHeard: true };
    expect(f.sent).toEqual([
      [2, { type: "heartbeat", sentMs: f.nowMs, wallMs: f.wallMs, hlc: 77n, ...echo }],
    ]);
    expect(f.logged).toEqual([["info", "link up", { peer: "n2" }]]);
    expect([f.links.isUp(2), f.membership.isAlive(2), f.membership.isCurrent(2)]).toEqual([true, true, true]);
    expect([f.membership.incarnationOf(2), f.membership.featuresOf(2)]).toEqual([200, 6]);
  });

  it("with an incarnation that is known already has nothing written down", () => {
    const f = new MembershipFixture(undefined, new Map([[2, 200]]));
    f.membership.linkUp(helloOf(2));
    expect(f.events).toEqual([["peerUp", 2]]);
  });

  it("that goes down is reported once, and one that never was up is not", () => {
    const f = new MembershipFixture().link(2);
    for (const peer of [2, 2, 3]) f.membership.linkDown(peer);
    expect(f.events).toEqual([["peerDown", 2]]);
    expect(f.logged).toEqual([["info", "link down", { peer: 2 }]]);
    expect([f.links.isUp(2), f.membership.isAlive(2)]).toEqual([false, false]);
  });

  it("is closed when nothing has come over it within the timeout", () => {
    const f = new MembershipFixture().link(2, 3);
    f.runFor(FAILURE_TIMEOUT_MS);
    f.hear(3);
    expect(f.resets).toEqual([]);
    f.runFor(HEARTBEAT_MS);
    expect(f.resets).toEqual([[2, "nothing was heard within the failure timeout"]]);
  });

  it("stays open without heartbeats while bytes arrive", () => {
    const f = new MembershipFixture().link(2);
    for (let times = 0; times < 3; times++) {
      f.receivedBytes += 1_000;
      f.runFor(FAILURE_TIMEOUT_MS);
    }
    expect(f.resets).toEqual([]);
    expect(f.membership.health(2)).toMatchObject({ isLinked: true, isAlive: false });
  });
});

describe("heartbeats", () => {
  it("go to the linked peers alone, and echo the last one of each with how long it was kept", () => {
    const f = new MembershipFixture().link(3);
    f.runFor(120);
    f.hear(3, { sentMs: 4_242, echoMs: 1, hlc: 99n });
    f.runFor(HEARTBEAT_MS - 120);
    const echo = { echoMs: 4_242, echoDelayMs: HEARTBEAT_MS - 120, isHeard: true };
    expect(f.sent).toEqual([
      [3, { type: "heartbeat", sentMs: f.nowMs, wallMs: f.wallMs, hlc: 99n, ...echo }],
    ]);
  });

  it("answer the first one of a link at once, and no answer", () => {
    const f = new MembershipFixture().link(3);
    f.hear(3, { sentMs: 4_242, echoMs: 0 });
    f.hear(3, { sentMs: 4_243, echoMs: 1 });
    expect(f.sent).toMatchObject([[3, { type: "heartbeat", echoMs: 4_242, echoDelayMs: 0 }]]);
  });

  it("end when the membership is closed", () => {
    const f = new MembershipFixture().link(2);
    f.membership.close();
    f.runFor(2 * HEARTBEAT_MS);
    expect(f.sent).toEqual([]);
  });

  it("measure the way to a peer and its clock", () => {
    const { membership } = new MembershipFixture().measure(70);
    const health = { isLinked: true, isAlive: true, silentMs: 1, roundTripMs: 20, clockOffsetMs: 70 };
    expect(membership.health(2)).toEqual({ ...health, isFlapping: false });
    expect(membership.roundTripMs(2)).toBe(20);
  });

  it("leave a member silent since it was last heard, or since the start, and one that is alive not at all", () => {
    const f = new MembershipFixture(["eu", "eu", "eu", "eu"]).link(2, 3);
    f.runFor(300);
    f.hear(3);
    f.membership.linkDown(3);
    f.runFor(450);
    expect([1, 2, 3, 4].map((member) => f.membership.silentMs(member))).toEqual([0, 0, 450, 750]);
  });
});

describe("news of an incarnation", () => {
  it("of a peer is written down, and ends the link with the one before", () => {
    const f = new MembershipFixture().link(2);
    f.membership.learn(2, 201);
    expect(f.events).toEqual([["learned", 2, 201]]);
    expect(f.resets).toEqual([[2, "a newer incarnation of it is known"]]);
    expect([f.membership.incarnationOf(2), f.membership.isCurrent(2)]).toEqual([201, false]);
    f.membership.linkDown(2);
    f.membership.linkUp(helloOf(2, { incarnation: 201 }));
    expect(f.membership.isCurrent(2)).toBe(true);
  });

  it("of a peer without a link closes none", () => {
    const f = new MembershipFixture();
    f.membership.learn(3, 5);
    expect([f.events, f.resets]).toEqual([[["learned", 3, 5]], []]);
  });

  it("of this node tells it to start again above that", () => {
    const f = new MembershipFixture();
    f.membership.learn(1, 101);
    expect(f.events).toEqual([["incarnationBehind", 101, "a peer knows a newer incarnation of this node"]]);
  });

  it.each([
    ["the present one of a peer", 2, 200],
    ["a former one of a peer", 2, 199],
    ["decades ahead, of a peer", 2, DECADES_LATER],
    ["the present one of this node", 1, 100],
    ["a former one of this node", 1, 99],
    ["decades ahead, of this node", 1, DECADES_LATER],
    ["of no member", 9, 900],
  ])("changes nothing if that is %s", (_what, member, incarnation) => {
    const f = new MembershipFixture().link(2);
    f.membership.learn(member, incarnation);
    expect([f.events, f.resets]).toEqual([[], []]);
    expect([1, 2, 9].map((each) => f.membership.incarnationOf(each))).toEqual([0, 200, 0]);
  });
});

describe("a Hello of another process under the id of a peer", () => {
  const other = helloOf(2, { instance: "another", incarnation: 201 });

  it("is refused and logged while the first is heard, and taken once that is silent or gone", () => {
    const f = new MembershipFixture().link(2);
    expect(f.membership.refusal(helloOf(2))).toBeUndefined();
    const refusal = f.membership.refusal(other);
    expect(refusal).toMatch(/^IN_USE another live process is node n2/);
    expect(f.logged).toEqual([["warn", "refusing a peer", { peer: "n2", refusal }]]);
    expect(f.membership.disputes()).toEqual([]);
    f.runFor(FAILURE_TIMEOUT_MS + 1);
    expect(f.membership.refusal(other)).toBeUndefined();
    f.hear(2);
    f.membership.linkDown(2);
    expect(f.membership.refusal(other)).toBeUndefined();
  });

  it.each([199, 200])(
    "is refused with incarnation %d, which does not exceed that of the first",
    (incarnation) => {
      const f = new MembershipFixture().link(2);
      f.membership.linkDown(2);
      expect(f.membership.refusal({ ...other, incarnation })).toBe(
        `INCARNATION 200 of node n2 is known, and you are ${incarnation}`,
      );
    },
  );
});

it("logs once that a peer accepts the node after a refusal", () => {
  const f = new MembershipFixture();
  f.membership.refused(2, "IDENTITY member 1 is not in layout 1");
  f.membership.linkUp(helloOf(2));
  f.membership.linkDown(2);
  f.membership.linkUp(helloOf(2));
  const warnings = f.logged.filter(([level]) => level === "warn").map(([, message]) => message);
  expect(warnings).toEqual(["a peer refuses this node", "a peer that had refused this node accepts it now"]);
});

describe("a dispute about the members", () => {
  it("names whom this node refuses, and who refuses this node, until they agree", () => {
    const f = new MembershipFixture();
    f.membership.refusal(helloOf(2, { nodeId: "x" }));
    f.membership.refused(3, "CERTIFICATE it is made out to another node");
    f.membership.refused(2, "PROTOCOL this node speaks version 9");
    expect(f.membership.disputes()).toEqual([
      { nodeId: "x", difference: "refused here: member 2 is n2, and you say you are x" },
      { nodeId: "n3", difference: "it refuses this node: it is made out to another node" },
    ]);
    f.membership.refusal(helloOf(2));
    f.link(3);
    expect(f.membership.disputes()).toEqual([]);
    expect(f.membership.refusals).toEqual(new Map([[2, "PROTOCOL this node speaks version 9"]]));
  });

  it("is forgotten when the stranger dials no more", () => {
    const f = new MembershipFixture();
    f.membership.refusal(helloOf(9));
    f.runFor(2_000);
    expect(f.membership.disputes()).toMatchObject([{ nodeId: "n9" }]);
    f.runFor(60_000);
    expect(f.membership.disputes()).toEqual([]);
  });

  it("is kept for several strangers, but not for any number of them", () => {
    const { membership } = new MembershipFixture();
    for (let number = 10; number < 15; number++) membership.refusal(helloOf(number));
    expect(membership.disputes()).toHaveLength(5);
    for (let number = 15; number <= 2_000; number++) membership.refusal(helloOf(number));
    expect(membership.disputes().length).toBeLessThan(1_000);
    expect(membership.disputes().at(-1)?.nodeId).toBe("n2000");
  });

  it("goes by the latest layout", () => {
    const { membership, view } = new MembershipFixture();
    membership.layoutChanged(new LayoutView(removeMember(view.layout, "n3")));
    expect(membership.refusal(helloOf(3))).toMatch(/^REMOVED 2 node n3 /);
  });
});

describe("a refusal of this node", () => {
  const IN_USE = "IN_USE another live process is node n1";
  const LONG_MS = 60_000;

  it("that names a later incarnation tells it to start again above that", () => {
    const f = new MembershipFixture();
    const reason = "INCARNATION 170 of node n1 is known, and you are 100";
    f.membership.refused(2, reason);
    expect(f.events).toEqual([["incarnationBehind", 170, reason]]);
    expect(f.logged).toEqual([["warn", "a peer refuses this node", { peer: 2, reason }]]);
    expect(f.membership.refusals.size).toBe(0);
  });

  it.each([`INCARNATION ${DECADES_LATER} of node n1 is known`, "PROTOCOL this node speaks version 9"])(
    "is only noted, however long it lasts: %s",
    (reason) => {
      const f = new MembershipFixture();
      f.membership.refused(2, reason);
      f.runFor(LONG_MS);
      f.membership.refused(2, reason);
      expect(f.events).toEqual([]);
      expect(f.membership.refusals).toEqual(new Map([[2, reason]]));
    },
  );

  it("by a later layout removes it at once, and says who stays", () => {
    const f = new MembershipFixture().link(3);
    f.membership.refused(2, "REMOVED 2 node n1 was removed; members: 2, 7.");
    expect(f.events).toEqual([["removed", "node n1 was removed", new Set([2, 7]), true]]);
  });

  it("that names no members counts on the peer that refuses, and on the other regions", () => {
    const f = new MembershipFixture(["eu", "eu", "eu", "us", "us", "ap"]);
    f.membership.refused(3, "REMOVED 2 node n1 was removed");
    expect(f.events).toEqual([["removed", "node n1 was removed", new Set([3, 4, 5, 6]), false]]);
  });

  it.each([
    [IN_USE, ["identityRefused", IN_USE]],
    [
      "REMOVED 1 node n1 was removed; members: 2, 3.",
      ["removed", "node n1 was removed", new Set([2, 3]), true],
    ],
  ])("is believed only when it has lasted: %s", (reason, event) => {
    const f = new MembershipFixture();
    f.membership.refused(2, reason);
    f.runFor(FAILURE_TIMEOUT_MS + HEARTBEAT_MS);
    f.membership.refused(3, reason);
    expect(f.events).toEqual([]);
    f.runFor(LONG_MS);
    f.membership.refused(2, reason);
    expect(f.events).toEqual([event]);
  });

  it("as a second process is believed also if another peer refuses it for another reason meanwhile", () => {
    const f = new MembershipFixture();
    for (let second = 0; second < 20; second++) {
      f.membership.refused(2, IN_USE);
      f.membership.refused(3, "PROTOCOL this node speaks version 9");
      expect(f.membership.mayBeDuplicate).toBe(true);
      f.runFor(1_000);
    }
    expect(f.events).toContainEqual(["identityRefused", IN_USE]);
  });

  it("is not believed while the node has a link with another peer", () => {
    const f = new MembershipFixture().link(3);
    f.membership.refused(2, IN_USE);
    f.runFor(LONG_MS);
    f.membership.refused(2, IN_USE);
    expect(f.events).toEqual([]);
  });

  it.each<[string, (f: MembershipFixture) => void]>([
    ["a link", (f) => f.link(3).membership.linkDown(3)],
    ["a refusal for another reason", (f) => f.membership.refused(3, "PROTOCOL this node speaks version 9")],
  ])("has to last anew after %s", (_what, interrupt) => {
    const f = new MembershipFixture();
    f.membership.refused(2, IN_USE);
    f.runFor(LONG_MS);
    interrupt(f);
    f.events.length = 0;
    f.membership.refused(2, IN_USE);
    expect(f.events).toEqual([]);
  });
});

describe("the clock of a node", () => {
  const SLACK_MS = 2 * DRIFT_MS_MAX;

  /** The times are those by the node's wall clock. */
  function verdictOf({ membership, wallMs }: MembershipFixture) {
    const pastMs = membership.commonPastMs();
    return {
      drift: membership.clockDrift(),
      expiryMs: membership.expiryNowMs() - wallMs,
      pastMs: pastMs === undefined ? undefined : pastMs - wallMs,
    };
  }

  it.each([0, DRIFT_MS_MAX, -DRIFT_MS_MAX])("is trusted %d ms from the median", (offsetMs) => {
    const f = new MembershipFixture().measure(offsetMs, offsetMs);
    expect(verdictOf(f)).toEqual({ drift: undefined, expiryMs: 0, pastMs: -SLACK_MS });
  });

  it.each([DRIFT_MS_MAX + 1, -DRIFT_MS_MAX - 1])(
    "forbids writes %d ms ahead of the median, by which values then expire",
    (aheadMs) => {
      expect(verdictOf(new MembershipFixture().measure(-aheadMs, -aheadMs))).toEqual({
        drift: expect.stringContaining(
          `is ${aheadMs} ms from the median of 3 nodes, more than ${DRIFT_MS_MAX};`,
        ),
        expiryMs: -aheadMs,
        pastMs: undefined,
      });
    },
  );

  it.each([
    ["is its own measure in a cluster of one", 1, [], -SLACK_MS],
    ["vouches for no past before the only peer is measured", 2, [], undefined],
    ["yields to the only peer if that is slower", 2, [-5_000], -5_000 - SLACK_MS],
    ["does not follow the only peer if that is faster", 2, [5_000], -SLACK_MS],
    ["vouches for no past with one of two peers", 3, [0], undefined],
    ["needs no more than two peers in a larger cluster", 5, [0, -30], -SLACK_MS],
    ["yields to the slower of two halves", 4, [0, -5_000, -5_000], -5_000 - SLACK_MS],
  ])("%s", (_what, size, offsetsMs, pastMs) => {
    const f = new MembershipFixture(Array(size).fill("eu")).measure(...offsetsMs);
    expect(verdictOf(f)).toEqual({ drift: undefined, expiryMs: 0, pastMs });
  });

  describe("on a host with several cores", () => {
    const threeHosts = () => new MembershipFixture([...coresOf("a", 3), ...coresOf("b", 2), "eu"]);

    it("is not confirmed by the other cores", () => {
      const f = threeHosts().measure(0, 0);
      expect(verdictOf(f).pastMs).toBeUndefined();
      expect(verdictOf(f.measure(0, 0, 0, 0)).pastMs).toBeUndefined();
      expect(verdictOf(f.measure(0, 0, 0, 0, 0)).pastMs).toBe(-SLACK_MS);
    });

    it("is outvoted by two other hosts, however few nodes they have", () => {
      const f = new MembershipFixture([...coresOf("a", 3), "eu", "eu"]).measure(0, 0, -5_000, -5_000);
      expect(verdictOf(f).drift).toContain("is 5000 ms from the median of 3");
    });

    it("is its own measure if there is no other host", () => {
      expect(verdictOf(new MembershipFixture(coresOf("a", 3))).pastMs).toBe(-SLACK_MS);
    });
  });

  describe("that was found wrong before its peers went", () => {
    const HOUR_MS = 3_600_000;

    function leftAlone(aheadMs: number): MembershipFixture {
      const fixture = new MembershipFixture().measure(-aheadMs, -aheadMs);
      expect(fixture.membership.clockDrift()).toBeDefined();
      for (const peer of [2, 3]) fixture.membership.linkDown(peer);
      fixture.runFor(10_000);
      return fixture;
    }

    it("is still wrong, if it was by more than a minute", () => {
      const { membership, wallMs } = leftAlone(HOUR_MS);
      expect(membership.clockDrift()).toContain("3600000 ms from the median of 3 nodes");
      expect(membership.expiryNowMs()).toBe(Math.floor(wallMs - HOUR_MS));
      expect(leftAlone(50_000).membership.clockDrift()).toBeUndefined();
    });

    it("is still wrong after it was set by a small part of that", () => {
      const fixture = leftAlone(HOUR_MS);
      fixture.host.clock.step(-2_000);
      fixture.runFor(1);
      expect(fixture.membership.clockDrift()).toContain("3598000 ms from the median of 3 nodes");
    });

    it("counts again if it had just jumped, as after the machine was suspended", () => {
      const fixture = new MembershipFixture().measure(0, 0);
      expect(fixture.membership.clockDrift()).toBeUndefined();
      fixture.host.clock.step(HOUR_MS);
      fixture.runFor(1);
      expect(fixture.membership.clockDrift()).toBeDefined();
      fixture.runFor(10_000);
      expect(fixture.membership.clockDrift()).toBeUndefined();
    });

    it("counts again once the node is the only member", () => {
      const fixture = leftAlone(HOUR_MS);
      fixture.membership.layoutChanged(new MembershipFixture(["eu"]).view);
      fixture.runFor(1);
      expect(fixture.membership.clockDrift()).toBeUndefined();
    });

    it("counts again once it is set", () => {
      const fixture = leftAlone(HOUR_MS);
      fixture.host.clock.step(-HOUR_MS);
      fixture.runFor(1);
      expect(fixture.membership.clockDrift()).toBeUndefined();
    });

    it("counts again once a peer agrees with it", () => {
      expect(leftAlone(HOUR_MS).measure(-HOUR_MS).membership.clockDrift()).toBeDefined();
      expect(leftAlone(HOUR_MS).measure(0).membership.clockDrift()).toBeUndefined();
    });
  });

  it("is read once within a millisecond, unless it jumps beyond the bound", () => {
    const f = new MembershipFixture().measure(0, 0);
    const nowMs = f.membership.expiryNowMs();
    f.host.clock.step(1);
    expect(f.membership.expiryNowMs()).toBe(nowMs);
    f.runFor(1);
    expect(f.membership.expiryNowMs()).toBe(nowMs + 2);
    f.host.clock.step(4_999);
    expect(f.membership.clockDrift()).toMatch(/ 5000 ms from the median/);
    expect(f.membership.expiryNowMs()).toBe(nowMs + 1);
  });

  /** What is logged during two heartbeats with such peers. */
  function loggedWith(f: MembershipFixture, ...offsetsMs: number[]): unknown[] {
    f.measure(...offsetsMs).runFor(2 * HEARTBEAT_MS);
    return f.logged.splice(0).map(([level, message]) => [level, message]);
  }

  it("is logged once when it drifts, and once when it is well again", () => {
    const f = new MembershipFixture();
    expect(loggedWith(f, 0, 5_000)).toEqual([]);
    expect(loggedWith(f, 5_000, 5_000)).toEqual([
      ["error", expect.stringMatching(/is -5000 ms from the median/)],
    ]);
    expect(loggedWith(f, 0, 0)).toEqual([["warn", "this node's clock is within the allowed drift again"]]);
  });

  it("is logged once when it is far from others, and nobody can tell which is wrong", () => {
    const f = new MembershipFixture(["eu", "eu"]);
    expect(loggedWith(f, -DRIFT_MS_MAX)).toEqual([]);
    const apart = [
      "warn",
      expect.stringContaining(`more than ${DRIFT_MS_MAX} ms apart, and no majority tells`),
    ];
    expect(loggedWith(f, -DRIFT_MS_MAX - 1)).toEqual([apart]);
    expect(loggedWith(new MembershipFixture(["eu", "eu", "eu", "eu"]), 0, 5_000, 5_000)).toEqual([apart]);
  });
});

describe("a refusal that every dial repeats", () => {
  it("is logged once by the node that refuses, and again for another reason or after a Hello that it took", () => {
    const f = new MembershipFixture();
    const [foreign, misnamed] = [helloOf(2, { clusterId: "other" }), helloOf(2, { nodeId: "n9" })];
    const linesAfter = [foreign, foreign, misnamed, misnamed, helloOf(2), misnamed].map((hello) => {
      f.membership.refusal(hello);
      return f.logged.length;
    });
    expect(linesAfter).toEqual([1, 1, 2, 2, 2, 3]);
  });

  it("is logged once for each peer by the node that is refused, and again after a link", () => {
    const f = new MembershipFixture();
    const reason = "PROTOCOL this node speaks version 9";
    for (const peer of [2, 3, 2, 3]) f.membership.refused(peer, reason);
    expect(f.logged).toHaveLength(2);
    f.link(2).membership.linkDown(2);
    f.membership.refused(2, reason);
    expect(f.logged.at(-1)).toEqual(["warn", "a peer refuses this node", { peer: 2, reason }]);
  });
});
