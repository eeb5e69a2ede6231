import { describe, expect, it, vi } from "vitest";
import { type AccessChange, AccessList } from "../../../../src/access/index.js";
import { type AccessMessage, FEATURES } from "../../../../src/codec/index.js";
import { HEARTBEAT_MS } from "../../../../src/membership/failure-detector.js";
import {
  ACCESS_KEY,
  AccessGossip,
  type AccessOutcome,
  openAccess,
} from "../../../../src/replication/gossip/access-gossip.js";
import type { FeatureLevel } from "../../../../src/replication/gossip/feature-level.js";
import { SPREAD_MS } from "../../../../src/replication/gossip/spreading.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

const FINALIZED: Pick<FeatureLevel, "askFor" | "level" | "refusalOf"> = {
  level: FEATURES.access,
  askFor: (_feature, done) => done(undefined),
  refusalOf: () => undefined,
};

it("answers a change once, also if the node ends before it is on the disk", () => {
  const lab = new Lab({ eu: 1 });
  const access = new AccessGossip(lab.node(1).environment, new AccessList(), FINALIZED);
  const outcomes: AccessOutcome[] = [];
  const add = (name: string) =>
    access.change({ kind: "add-user", user: { name, id: name, passwordHash: undefined } }, (outcome) =>
      outcomes.push(outcome),
    );
  add("ann");
  lab.runFor(1_000);
  expect(outcomes).toEqual([{ kind: "changed", lacking: [] }]);
  add("bob");
  access.close();
  expect(outcomes[1]).toMatchObject({ reason: "MAYBE_APPLIED" });
  lab.runFor(5_000);
  expect(outcomes).toHaveLength(2);
});

it("goes on to know that there are no users while it tells others of a change", () => {
  const lab = new Lab({ eu: 3 });
  const access = new AccessGossip(lab.node(1).environment, new AccessList(), FINALIZED);
  const { fingerprint } = new AccessList();
  access.receive(2, { type: "access", bytes: Buffer.alloc(0), fingerprint, isAnswerWanted: false });
  expect(access.list).toBeDefined();
  const theirs = { bytes: Buffer.alloc(0), fingerprint: fingerprint + 1n };
  access.receive(2, { type: "access", ...theirs, isAnswerWanted: false });
  expect(access.list).toBeDefined();
  access.close();
});

it("knows who the users are once they have arrived, and not when it hears that there are some", () => {
  const lab = new Lab({ eu: 2 });
  const theirs = new AccessList();
  theirs.change(
    { kind: "add-user", user: { name: "ann", id: "ann", passwordHash: undefined } },
    { member: 2, hlc: 1n },
    0,
  );
  const access = new AccessGossip(lab.node(1).environment, new AccessList(), FINALIZED);
  const { bytes, fingerprint } = theirs;
  expect(access.list).toBeUndefined();
  access.receive(2, { type: "access", bytes: Buffer.alloc(0), fingerprint, isAnswerWanted: true });
  expect(access.list).toBeUndefined();
  access.receive(2, { type: "access", bytes, fingerprint, isAnswerWanted: true });
  expect(access.list?.user("ann")).toBeDefined();
  access.close();
});

it("takes no change by a clock that is far off, which would forget every token", () => {
  const lab = new Lab({ eu: 1 });
  const access = new AccessGossip(lab.node(1).environment, new AccessList(), FINALIZED);
  lab.clockDrift = "this clock is a year ahead";
  const outcomes: AccessOutcome[] = [];
  const user = { name: "ann", id: "ann", passwordHash: undefined };
  access.change({ kind: "add-user", user }, (outcome) => outcomes.push(outcome));
  expect(outcomes).toMatchObject([{ reason: "CLOCK_DRIFT" }]);
  expect(access.list?.user("ann")).toBeUndefined();
  access.close();
});

const NO_BYTES = Buffer.alloc(0);

function adding(name: string): AccessChange {
  return { kind: "add-user", user: { name, id: name, passwordHash: undefined } };
}

function listWith(...names: string[]): AccessList {
  const list = new AccessList();
  for (const [at, name] of names.entries()) list.change(adding(name), { member: 2, hlc: BigInt(at + 1) }, 0);
  return list;
}

function telling(
  { fingerprint }: AccessList,
  isAnswerWanted: boolean,
  bytes: Buffer = NO_BYTES,
): AccessMessage {
  return { type: "access", fingerprint, isAnswerWanted, bytes };
}

function startedWith(members: number, list: AccessList) {
  const member = ScriptedNode.among({ eu: members });
  const access = new AccessGossip(member.environment, list, FINALIZED);
  const outcomes: AccessOutcome[] = [];
  const add = (name: string): void => access.change(adding(name), (outcome) => outcomes.push(outcome));
  const stored = (): AccessList | undefined => {
    const record = member.environment.commit.readDurable(ACCESS_KEY);
    return record && openAccess(record);
  };
  return { access, add, list, member, outcomes, stored };
}

/** A node that has run for long enough to go by its users. */
function gossipOf(members: number, list = listWith("ann")) {
  const started = startedWith(members, list);
  started.member.runFor(10_000);
  return started;
}

describe("a node without users", () => {
  it.each([
    { members: 1, heard: [], isDiscovering: false, isKnown: true },
    { members: 1, heard: [], isDiscovering: true, isKnown: false },
    { members: 3, heard: [], isDiscovering: false, isKnown: false },
    { members: 5, heard: [2], isDiscovering: true, isKnown: false },
    { members: 5, heard: [2], isDiscovering: false, isKnown: true },
    { members: 5, heard: [2, 3], isDiscovering: true, isKnown: true },
  ])("knows that there are none once half of the others, or all that it can meet, agree: %j", (row) => {
    const { access, list, member } = gossipOf(row.members, listWith());
    member.isDiscovering = row.isDiscovering;
    for (const peer of row.heard) access.receive(peer, telling(list, false));
    expect(access.list !== undefined).toBe(row.isKnown);
  });

  it.each([
    { features: FEATURES.access - 1, isAlive: true, isKnown: true },
    { features: FEATURES.access - 1, isAlive: false, isKnown: false },
    { features: FEATURES.access, isAlive: true, isKnown: false },
  ])("takes a live member of a release without users for proof that there are none: %j", (row) => {
    const { access, member } = gossipOf(3, listWith());
    member.features.set(2, row.features);
    if (!row.isAlive) member.dead.add(2);
    expect(access.list !== undefined).toBe(row.isKnown);
  });

  it("goes on to know that after a cut, although nobody has asked it before", () => {
    const { access, list } = gossipOf(3, listWith());
    access.receive(2, telling(list, false));
    access.peerDown(2);
    expect(access.list).toBeDefined();
  });

  it("does so too if it has learnt it only by the end of its search for the others", () => {
    const { access, list, member } = gossipOf(5, listWith());
    access.start();
    member.isDiscovering = true;
    access.receive(2, telling(list, false));
    member.isDiscovering = false;
    member.runFor(1_500);
    access.peerDown(2);
    expect(access.list).toBeDefined();
    access.close();
  });

  it("takes no change before it knows whether there are any", () => {
    const { add, list, outcomes } = gossipOf(3, listWith());
    add("bob");
    expect(outcomes).toMatchObject([{ reason: "NOT_READY" }]);
    expect(list.hasUsers).toBe(false);
  });
});

describe("a node that starts with users", () => {
  it("goes by them once half of the others have the same, and so without one that was removed meanwhile", () => {
    const { access, add, outcomes } = startedWith(5, listWith("ann", "bob"));
    const theirs = listWith("ann", "bob");
    theirs.change({ kind: "remove-user", name: "bob" }, { member: 2, hlc: 9n }, 0);
    // This peer was away, too.
    access.receive(2, telling(listWith("ann", "bob"), false));
    access.receive(3, telling(theirs, true));
    add("eve");
    expect([access.list, access.hasOldUsers, outcomes]).toMatchObject([
      undefined,
      true,
      [{ reason: "NOT_READY" }],
    ]);
    for (const peer of [3, 4]) access.receive(peer, telling(theirs, true, theirs.bytes));
    expect(access.list?.users().map(({ name }) => name)).toEqual(["ann"]);
    expect(access.hasOldUsers).toBe(false);
  });

  it("goes by them after some seconds if it hears nobody, and warns once", () => {
    const { access, member } = startedWith(3, listWith("ann"));
    member.runFor(2_500);
    expect(access.list).toBeUndefined();
    member.runFor(5_000);
    expect(access.list?.user("ann")).toBeDefined();
    expect(access.hasOldUsers).toBe(false);
    expect(member.logged).toMatchObject([{ level: "warn", fields: { notHeard: ["eu-2", "eu-3"] } }]);
  });

  it("goes by them at once if it is the only member", () => {
    expect(startedWith(1, listWith("ann")).access.list?.user("ann")).toBeDefined();
  });
});

describe("a change of the users", () => {
  it("is refused with its problem, and then nothing is stored or sent", () => {
    const { add, member, outcomes, stored } = gossipOf(2);
    add("ann");
    member.runFor(3_000);
    expect(outcomes).toMatchObject([
      { reason: "BAD_REQUEST", message: "change: there is a user ann already" },
    ]);
    expect([stored(), member.takeAll()]).toEqual([undefined, []]);
  });

  it("is stored, then sent to all who know of users, and answered when the live ones have it", () => {
    const { access, add, list, member, outcomes, stored } = gossipOf(5);
    member.features.set(3, FEATURES.access).set(5, FEATURES.access - 1);
    member.dead.add(4);
    add("bob");
    expect(member.takeAll()).toEqual([]);
    member.runFor(100);
    expect(stored()?.user("bob")).toBeDefined();
    expect(member.takeAll()).toEqual([2, 3, 4].map((to) => ({ to, ...telling(list, true, list.bytes) })));
    access.receive(2, telling(list, false));
    member.runFor(100);
    expect(outcomes).toEqual([]);
    access.receive(3, telling(list, false));
    member.runFor(100);
    expect(outcomes).toEqual([{ kind: "changed", lacking: ["eu-4", "eu-5"] }]);
  });

  it("is answered as made if the node ends after it is on the disk", () => {
    const { access, add, member, outcomes } = gossipOf(2);
    add("bob");
    member.runFor(100);
    access.close();
    expect(outcomes).toEqual([{ kind: "changed", lacking: ["eu-2"] }]);
  });
});

describe("the fingerprint of the list", () => {
  it("is told over each new link to a member that knows of users", () => {
    const { access, list, member } = gossipOf(3);
    member.features.set(2, FEATURES.access).set(3, FEATURES.access - 1);
    for (const peer of [2, 3]) access.peerUp(peer);
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(list, true) }]);
  });

  it("is told again until the peer has said on its present link that it has the same", () => {
    const { access, list, member } = gossipOf(3);
    access.start();
    access.receive(2, telling(list, false));
    member.runFor(1_500);
    expect(member.takeAll()).toEqual([{ to: 3, ...telling(list, true) }]);
    access.receive(3, telling(list, false));
    access.peerDown(2);
    member.runFor(1_000);
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(list, true) }]);
    access.close();
    member.runFor(5_000);
    expect(member.takeAll()).toEqual([]);
  });

  it("is answered with the whole list by a node that has another one", () => {
    const { access, list, member } = gossipOf(2);
    access.receive(2, telling(listWith(), false));
    member.runFor(100);
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(list, true, list.bytes) }]);
  });
});

it("does not send a long list again while it may be under way, unless it has changed or the link is new", () => {
  const { access, add, list, member } = gossipOf(2, listWith("a".repeat(200_000)));
  const listsSent = (afterMs: number): number => {
    access.receive(2, telling(listWith(), true));
    member.runFor(afterMs);
    return member.takeAll().filter((sent) => sent.type === "access" && sent.bytes === list.bytes).length;
  };
  expect([1, 2, 3, 4].map(() => listsSent(1_100))).toEqual([1, 0, 0, 1]);
  access.peerDown(2);
  expect(listsSent(100)).toBe(1);
  add("bob");
  expect(listsSent(100)).toBe(1);
  access.close();
});

describe("the list of a peer", () => {
  it("is confirmed only after its news is on the disk", () => {
    const { access, member, stored } = gossipOf(2);
    const theirs = listWith("ann", "bob");
    access.receive(2, telling(theirs, true, theirs.bytes));
    expect(member.takeAll()).toEqual([]);
    member.runFor(100);
    expect(stored()?.user("bob")).toBeDefined();
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(theirs, false) }]);
  });

  it("is not stored if it has no news", () => {
    const { access, list, member, stored } = gossipOf(2);
    access.receive(2, telling(list, false, list.bytes));
    member.runFor(100);
    expect([stored(), member.takeAll()]).toEqual([undefined, []]);
  });

  it("ends the link if it cannot be read, and a fault of this node does not", () => {
    const { access, list, member } = gossipOf(2);
    access.receive(2, telling(list, true, Buffer.from([0xff])));
    member.runFor(100);
    expect(member.takeAll()).toEqual([]);
    vi.spyOn(list, "merge").mockImplementation(() => {
      throw new RangeError("out of memory");
    });
    expect(() => access.receive(2, telling(list, true, list.bytes))).toThrow(RangeError);
    expect(member.resets).toEqual([
      { peer: 2, reason: expect.stringContaining("a list of users that is none") },
    ]);
  });
});

it("may lack users whenever fewer than half of the others have the same", () => {
  const { access, list } = gossipOf(3);
  expect(access.mayLackUsers).toBe(true);
  access.receive(2, telling(list, false));
  expect(access.mayLackUsers).toBe(false);
  access.peerDown(2);
  expect(access.mayLackUsers).toBe(true);
  expect(gossipOf(1).access.mayLackUsers).toBe(false);
});

it("may lack users and rights by the time a change is answered without it, although its peers still count as alive", () => {
  const { access, list, member } = gossipOf(3);
  for (const peer of [2, 3]) access.receive(peer, telling(list, false));
  const doubtsAfter = (silentMs: number): boolean[] => {
    vi.spyOn(member.environment.liveness, "health").mockReturnValue({ silentMs });
    return [access.mayLackUsers, access.mayLackRights];
  };
  expect(doubtsAfter(2 * HEARTBEAT_MS)).toEqual([false, false]);
  expect(doubtsAfter(SPREAD_MS)).toEqual([true, true]);
});

it("may lack rights only on the smaller side of a cut", () => {
  const { access, list } = gossipOf(4);
  expect(access.mayLackRights).toBe(true);
  access.receive(2, telling(list, false));
  expect([access.mayLackUsers, access.mayLackRights]).toEqual([true, false]);
  expect(gossipOf(2).access.mayLackRights).toBe(false);
});
