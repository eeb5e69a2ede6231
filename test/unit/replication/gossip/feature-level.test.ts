/** The feature level beside members of other versions. test/simulation/finalize.test.ts has whole clusters. */
import { describe, expect, it } from "vitest";
import type { FeatureLevelMessage } from "../../../../src/codec/index.js";
import { FEATURE_LEVEL, FEATURES } from "../../../../src/codec/index.js";
import {
  FEATURE_LEVEL_KEY,
  FeatureLevel,
  LEVEL_OF_FIRST_RELEASE,
  LEVEL_OF_UNASKED,
  LEVEL_UNTOLD,
  openFeatureLevel,
} from "../../../../src/replication/gossip/feature-level.js";
import type { FinalizeOutcome } from "../../../../src/replication/index.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

/** That of a node with an empty folder. @param features those of its only peer, which is member 2 */
function beside(features: number): FeatureLevel {
  const { environment } = new Lab({ eu: 2 }).node(1);
  const liveness = { ...environment.liveness, featuresOf: () => features };
  return new FeatureLevel({ ...environment, liveness }, LEVEL_UNTOLD);
}

it("a member of the first release is of a cluster that has to be finalized, and cannot be while it is there", () => {
  const level = beside(0);
  const answers: (string | undefined)[] = [];
  level.askFor(FEATURES.layouts, (refusal) => answers.push(refusal?.reason));
  expect(answers).toEqual([]);
  level.peerUp(2);
  expect(answers).toEqual(["NOT_FINALIZED"]);
  expect(level.isOpen).toBe(true);
  expect(level.refusalOf(FEATURES.access)).toMatchObject({ reason: "NOT_FINALIZED" });
  const outcomes: FinalizeOutcome[] = [];
  level.finalize((outcome) => outcomes.push(outcome));
  expect(outcomes).toMatchObject([
    { message: expect.stringContaining("than this one: eu-2; nothing was done") },
  ]);
});

it("beside a member that uses all it knows without being asked, nothing of that is refused", () => {
  const level = beside(FEATURES.access);
  level.peerUp(2);
  expect(level.refusalOf(FEATURES.access)).toBeUndefined();
  expect(level.refusalOf(FEATURES.layouts)).toMatchObject({ reason: "NOT_FINALIZED" });
});

it("takes no level that this version does not know, or that the peer cannot know", () => {
  const message = { type: "feature-level", isAnswerWanted: false } as const;
  const later = FEATURE_LEVEL + 1;
  expect(() => beside(later).receive(2, { ...message, level: later })).toThrow(/for a later version/);
  expect(() => beside(0).receive(2, { ...message, level: FEATURE_LEVEL })).toThrow(/does not know/);
});

it("a node with an empty disk answers nobody before it has heard another member, and does not wait for ever", () => {
  const lab = new Lab({ eu: 2 });
  const level = new FeatureLevel(lab.node(1).environment, LEVEL_UNTOLD);
  const answers: (string | undefined)[] = [];
  level.askFor(FEATURES.layouts, (refusal) => answers.push(refusal?.reason));
  lab.runFor(7_000);
  expect(answers).toEqual([]);
  lab.runFor(2_000);
  expect(answers).toEqual(["NOT_READY"]);
});

it("a member that did not hear of the end of an upgrade is told again, and then refuses nothing that needs it", () => {
  const lab = new Lab({ eu: 2 });
  const [one, other] = [lab.node(1), lab.node(2)];
  const featureLevel = new FeatureLevel(other.environment, LEVEL_OF_FIRST_RELEASE);
  Object.assign(other.replicator, { featureLevel });
  one.replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
  lab.loses = () => true;
  one.replicator.peerUp(2);
  lab.runFor(100);
  lab.loses = () => false;
  expect(featureLevel.refusalOf(FEATURE_LEVEL)).toMatchObject({ reason: "NOT_FINALIZED" });
  lab.runFor(1_500);
  expect(featureLevel.refusalOf(FEATURE_LEVEL)).toBeUndefined();
  one.replicator.close();
});

function telling(level: number, isAnswerWanted: boolean): FeatureLevelMessage {
  return { type: "feature-level", level, isAnswerWanted };
}

function levelOf(members: number, begun: number, isRejoining = false) {
  const member = ScriptedNode.among({ eu: members });
  const level = new FeatureLevel(member.environment, begun, { isRejoining });
  const outcomes: FinalizeOutcome[] = [];
  const answers: string[] = [];
  const stored = (): number | undefined => {
    member.runFor(100);
    const record = member.environment.commit.readDurable(FEATURE_LEVEL_KEY);
    return record && openFeatureLevel(record);
  };
  const finalize = (): void => level.finalize((outcome) => outcomes.push(outcome));
  const ask = (feature: number): void =>
    level.askFor(feature, (refusal) => answers.push(refusal?.reason ?? "allowed"));
  return { answers, ask, finalize, level, member, outcomes, stored };
}

it("a cluster from before levels may use all that came before them, and nothing later", () => {
  const { level } = levelOf(2, LEVEL_OF_UNASKED);
  expect(level.refusalOf(FEATURES.reports)).toBeUndefined();
  expect(level.refusalOf(FEATURES.levels)).toMatchObject({ reason: "NOT_FINALIZED" });
});

it("an upgrade is open only while the level is known and below that of this version", () => {
  const levels = [LEVEL_UNTOLD, LEVEL_OF_FIRST_RELEASE, FEATURE_LEVEL - 1, FEATURE_LEVEL];
  expect(levels.map((begun) => levelOf(2, begun).level.isOpen)).toEqual([false, true, true, false]);
});

describe("a member of the first release", () => {
  const complaints = ({ logged }: ScriptedNode): number =>
    logged.filter(({ message }) => message.includes("an earlier version than the cluster needs")).length;

  it("is logged once in a finalized cluster, however often its link ends", () => {
    const { level, member } = levelOf(2, FEATURE_LEVEL);
    const meet = (features: number): number => {
      member.features.set(2, features);
      level.peerUp(2);
      level.peerDown(2);
      return complaints(member);
    };
    expect([0, 0, FEATURE_LEVEL, 0].map(meet)).toEqual([1, 1, 1, 2]);
  });

  it("counts as outdated in a finalized cluster until it comes with a later version", () => {
    const { level, member } = levelOf(2, FEATURE_LEVEL);
    const meet = (features: number): boolean => {
      member.features.set(2, features);
      level.peerUp(2);
      level.peerDown(2);
      return level.isOutdated(2);
    };
    expect([FEATURE_LEVEL, 0, FEATURE_LEVEL].map(meet)).toEqual([false, true, false]);
  });

  it("is logged in an open upgrade only under a layout that it cannot read", () => {
    const { level, member } = levelOf(2, LEVEL_OF_FIRST_RELEASE);
    member.features.set(2, 0);
    level.start();
    level.peerUp(2);
    member.runFor(2_000);
    expect(complaints(member)).toBe(0);
    member.goBy({ ...member.layout, isManaged: true });
    member.runFor(2_000);
    expect(complaints(member)).toBe(1);
    level.close();
  });
});

describe("finalizing", () => {
  it("stores the level, tells all members, and answers when the live ones have it", () => {
    const { finalize, level, member, outcomes, stored } = levelOf(4, LEVEL_OF_FIRST_RELEASE);
    finalize();
    expect(member.takeAll()).toEqual([]);
    expect(stored()).toBe(FEATURE_LEVEL);
    expect(member.takeAll()).toEqual([2, 3, 4].map((to) => ({ to, ...telling(FEATURE_LEVEL, true) })));
    member.dead.add(4);
    level.receive(2, telling(FEATURE_LEVEL, false));
    member.runFor(100);
    expect(outcomes).toEqual([]);
    level.receive(3, telling(FEATURE_LEVEL, false));
    member.runFor(100);
    expect(outcomes).toEqual([
      { kind: "finalized", level: FEATURE_LEVEL, isRepeated: false, lacking: ["eu-4"] },
    ]);
    expect(member.takeAll()).toEqual([]);
  });

  it("is refused while members are away, and names them", () => {
    const { finalize, member, outcomes, stored } = levelOf(4, LEVEL_OF_FIRST_RELEASE);
    member.dead.add(2).add(4);
    finalize();
    expect(stored()).toBeUndefined();
    expect(outcomes).toMatchObject([
      { reason: "NOT_FINALIZED", message: expect.stringMatching(/^these members are away.*: eu-2, eu-4; /) },
    ]);
  });

  it("succeeds at once if it was done before, whoever is away", () => {
    const { finalize, member, outcomes } = levelOf(2, FEATURE_LEVEL);
    member.dead.add(2);
    finalize();
    expect(outcomes).toEqual([
      { kind: "finalized", level: FEATURE_LEVEL, isRepeated: true, lacking: ["eu-2"] },
    ]);
  });

  it("is not confirmed to a second caller before the level is on the disk", () => {
    const { finalize, level, outcomes } = levelOf(2, LEVEL_OF_FIRST_RELEASE);
    finalize();
    finalize();
    level.close();
    expect(outcomes).toMatchObject([{ reason: "MAYBE_APPLIED" }, { reason: "MAYBE_APPLIED" }]);
  });

  it("has an unknown outcome if the node ends before the level is on the disk", () => {
    const { finalize, level, outcomes } = levelOf(2, LEVEL_OF_FIRST_RELEASE);
    finalize();
    level.close();
    expect(outcomes).toMatchObject([{ reason: "MAYBE_APPLIED" }]);
  });
});

describe("the level", () => {
  it("is told over each new link to a member that knows of levels", () => {
    const { level, member } = levelOf(3, FEATURES.reports);
    member.features.set(2, FEATURES.levels).set(3, FEATURES.levels - 1);
    for (const peer of [2, 3]) level.peerUp(peer);
    member.runFor(100);
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(FEATURES.reports, true) }]);
  });

  it("is told again until such a member has said on its present link that it has the same", () => {
    const { level, member } = levelOf(4, FEATURES.levels);
    member.features.set(3, FEATURES.levels).set(4, FEATURES.levels - 1);
    level.start();
    level.receive(2, telling(FEATURES.levels, false));
    member.runFor(1_500);
    expect(member.takeAll()).toEqual([{ to: 3, ...telling(FEATURES.levels, true) }]);
    level.receive(3, telling(FEATURES.levels, false));
    level.peerDown(2);
    member.runFor(1_000);
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(FEATURES.levels, true) }]);
    level.close();
    member.runFor(5_000);
    expect(member.takeAll()).toEqual([]);
  });

  it("does not fall, and is told to a peer that asks with a lower one", () => {
    const { level, member, stored } = levelOf(3, FEATURES.paces);
    level.receive(2, telling(FEATURES.access, true));
    expect(stored()).toBeUndefined();
    expect(member.takeAll()).toEqual([{ to: 2, ...telling(FEATURES.paces, false) }]);
  });
});

describe("a node with an empty disk", () => {
  it("begins a cluster of one at the level of its version", () => {
    const { answers, ask, level, stored } = levelOf(1, LEVEL_UNTOLD);
    ask(FEATURE_LEVEL);
    expect(answers).toEqual(["allowed"]);
    level.start();
    expect(stored()).toBe(FEATURE_LEVEL);
  });

  it("begins at the level that all know once all have said that they have none", () => {
    const { level, member, stored } = levelOf(3, LEVEL_UNTOLD);
    member.features.set(3, FEATURES.paces);
    level.receive(2, telling(LEVEL_UNTOLD, false));
    expect(stored()).toBeUndefined();
    level.receive(3, telling(LEVEL_UNTOLD, false));
    expect(stored()).toBe(FEATURES.paces);
  });

  it("begins without a member that was removed before it was heard", () => {
    const { level, member, stored } = levelOf(3, LEVEL_UNTOLD);
    level.start();
    level.receive(2, telling(LEVEL_UNTOLD, false));
    member.goBy({ members: member.layout.members.slice(0, 2), replicaSets: [[1, 2]] });
    member.runFor(1_500);
    expect(stored()).toBe(FEATURE_LEVEL);
  });

  it.each([
    [LEVEL_UNTOLD, "allowed"],
    [FEATURES.access, "NOT_FINALIZED"],
    [FEATURES.layouts, "allowed"],
  ])("answers those who wait when the first peer tells level %i, and others at once", (told, answer) => {
    const { answers, ask, level, member } = levelOf(3, LEVEL_UNTOLD);
    ask(FEATURES.layouts);
    level.peerUp(2);
    expect(answers).toEqual([]);
    level.receive(2, telling(told, false));
    ask(FEATURES.layouts);
    expect(answers).toEqual([answer, answer]);
    member.runFor(100);
    expect(member.host.armedTimers).toBe(0);
  });

  it("refuses those who wait when it ends", () => {
    const { answers, ask, level } = levelOf(2, LEVEL_UNTOLD);
    ask(FEATURES.layouts);
    level.close();
    expect(answers).toEqual(["NOT_READY"]);
  });
});

it.each([1, 2])(
  "an upgraded cluster of %i is not finalized by itself, though all peers have empty disks",
  (members) => {
    const { level, member, stored } = levelOf(members, LEVEL_OF_FIRST_RELEASE);
    level.start();
    if (members > 1) level.receive(2, telling(LEVEL_UNTOLD, false));
    member.runFor(3_000);
    expect([level.isOpen, stored()]).toEqual([true, undefined]);
  },
);

describe("a node that rejoins", () => {
  it.each([1, 2])("takes the level from a member that its first layout of %i lacks", (cores) => {
    const { answers, ask, level, member, stored } = levelOf(cores, LEVEL_UNTOLD, true);
    level.start();
    if (cores > 1) level.receive(2, telling(LEVEL_UNTOLD, false));
    ask(FEATURE_LEVEL);
    member.runFor(3_000);
    expect([stored(), answers]).toEqual([undefined, []]);
    member.goBy({ version: 2, members: ScriptedNode.among({ eu: cores + 1 }).layout.members });
    member.runFor(1_500);
    level.receive(cores + 1, telling(FEATURE_LEVEL - 1, false));
    expect([stored(), level.isOpen, answers]).toEqual([FEATURE_LEVEL - 1, true, ["NOT_FINALIZED"]]);
  });

  it("finds a level if no member of the later layout has one", () => {
    const { answers, ask, level, member, stored } = levelOf(2, LEVEL_UNTOLD, true);
    level.start();
    level.receive(2, telling(LEVEL_UNTOLD, false));
    ask(FEATURE_LEVEL);
    member.goBy({ version: 2 });
    member.runFor(1_500);
    expect([stored(), answers]).toEqual([FEATURE_LEVEL, ["allowed"]]);
  });
});
