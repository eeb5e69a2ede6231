/** When a replica that may have lost what it acknowledged votes again (rule 13). */
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { DoubtResolver } from "../../../../src/replication/catch-up/doubt-resolver.js";
import { Lab } from "../lab.js";
import { ScriptedNode, WRITER } from "../scripted-node.js";

it("a replica whose store loses writes while its doubt ends stays in doubt until it has heard the others anew", () => {
  const lab = new Lab({ eu: 3 });
  const { environment, replica } = lab.node(1);
  const doubts = new DoubtResolver(environment, () => false);
  const hearAll = (): void => {
    for (const member of [2, 3]) doubts.markHeard(replica, member, "caught-up", () => undefined);
  };
  replica.setDoubt(newDoubt("regressed"));
  hearAll();
  // What they said is on its way to the disk.
  doubts.storeWentBack(replica);
  lab.runFor(100);
  expect(replica.doubt).toEqual(newDoubt("regressed"));
  hearAll();
  lab.runFor(100);
  expect(replica.doubt).toBeUndefined();
});

it("a doubt that is renewed and settled during one flush ends only when its own rows are durable", () => {
  const node = new ScriptedNode([[1, 2, 3]]);
  const replica = node.replica();
  const doubts = new DoubtResolver(node.environment, () => false);
  const durableAtEnd: number[] = [];
  const release = node.host.disk.hang("writes");
  for (const key of ["first", "second"]) {
    doubts.storeWentBack(replica);
    node.apply(0, [key]);
    for (const member of [2, 3])
      doubts.markHeard(replica, member, "caught-up", () =>
        durableAtEnd.push(replica.durableClock.get(WRITER)),
      );
    node.settle();
  }
  release();
  node.settle();
  expect(durableAtEnd).toEqual([2]);
});

describe("a replica in doubt", () => {
  function doubting() {
    const node = new ScriptedNode([[1, 2, 3]]);
    const replica = node.replica();
    const doubts = new DoubtResolver(node.environment, () => false);
    replica.setDoubt(newDoubt("regressed"));
    const hear = (member: number, how: Parameters<DoubtResolver["markHeard"]>[2] = "is-in-doubt"): void => {
      doubts.markHeard(replica, member, how, () => undefined);
      node.settle();
    };
    return { doubts, hear, replica };
  }

  it.each<[string, (scene: ReturnType<typeof doubting>) => void]>([
    ["its partition was opened anew", ({ doubts }) => doubts.opened(0)],
    ["its store went back", ({ doubts, replica }) => doubts.storeWentBack(replica)],
    [
      "an earlier doubt ended",
      ({ hear, replica }) => {
        hear(3);
        replica.setDoubt(newDoubt("regressed"));
      },
    ],
  ])("does not count a member in doubt that it heard before %s", (_when, happen) => {
    const scene = doubting();
    scene.hear(2);
    happen(scene);
    scene.hear(3);
    expect(scene.replica.doubt).toEqual(newDoubt("regressed"));
    scene.hear(2);
    expect(scene.replica.doubt).toBeUndefined();
  });

  it("counts a member that has owed rows only with the clock after those, unless that member has lost it", () => {
    const { doubts, hear, replica } = doubting();
    const tell = (clock: VersionVector, owing: { owesRows?: true } = {}): void => {
      doubts.noteOwing(replica, 2, { clock, isInDoubt: false, ...owing }, () => undefined);
      hear(2, "caught-up");
    };
    tell(new VersionVector(), { owesRows: true });
    tell(VersionVector.from([[actorOf(3, 1), 1]]));
    expect(replica.doubt?.settled).toEqual([]);
    tell(new VersionVector());
    expect(replica.doubt?.settled).toEqual([2]);
  });

  it("has caught up after a catch-up from a member that held nothing before", () => {
    const { hear, replica } = doubting();
    hear(2, "holds-nothing");
    hear(2, "caught-up");
    expect(replica.doubt).toEqual({ cause: "regressed", settled: [2], hasCaughtUp: true });
  });
});
