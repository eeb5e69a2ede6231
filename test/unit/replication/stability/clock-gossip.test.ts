import { describe, expect, it, vi } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { ClockGossip } from "../../../../src/replication/stability/clock-gossip.js";
import { Views } from "../../../../src/replication/stability/views.js";
import { putOf } from "../../../../src/simulator/index.js";
import { areCollected } from "../../runtime/collected.js";
import { Lab } from "../lab.js";
import { write } from "../next-delta.js";
import { ScriptedNode } from "../scripted-node.js";

const ONE = { consistency: { level: "ONE" } } as const;
const NOTHING = { peers: new Map(), catchUps: new Map(), logAges: new Map() };

it("a write that its relays lost is in every region soon, though others write all the time", () => {
  const lab = new Lab({ eu: 3, us: 3, ap: 3 });
  for (const { replicator } of lab.nodes) replicator.start(NOTHING);
  let writes = 0;
  const beBusyFor = (ms: number): void => {
    for (let atMs = 0; atMs < ms; atMs += 500) {
      lab.execute(2, putOf(`k${writes++ % 50}`, "v"), ONE);
      lab.runFor(500);
    }
  };
  beBusyFor(10_000);
  lab.loses = (message, from, to) => message.type === "delta" && from === 1 && to > 3;
  lab.execute(1, putOf("lost", "v"), ONE);
  const { actor } = lab.node(1).environment;
  beBusyFor(20_000);
  expect(lab.nodes.filter(({ replica }) => !replica.clock.covers(actor, 1))).toEqual([]);
});

const ROUND_MS = 2_000;
const REPEATED_WITHIN_MS = 16 * ROUND_MS;

it("a peer hears of a clock at rest, though the last message about it was lost", () => {
  const lab = new Lab({ eu: 1, us: 1 });
  for (const { replicator } of lab.nodes) replicator.start(NOTHING);
  lab.loses = (_message, from) => from === 1;
  lab.execute(1, putOf("lost", "v"), ONE);
  lab.runFor(3 * ROUND_MS);
  lab.loses = () => false;
  lab.runFor(ROUND_MS);
  const { actor } = lab.node(1).environment;
  expect(lab.node(2).replica.clock.covers(actor, 1)).toBe(false);
  lab.runFor(REPEATED_WITHIN_MS);
  expect(lab.node(2).replica.clock.covers(actor, 1)).toBe(true);
});

it("a clock at rest is told again only now and then, for each message costs a link between regions", () => {
  const lab = new Lab({ eu: 1, us: 1 });
  for (const { replicator } of lab.nodes) replicator.start(NOTHING);
  lab.execute(1, putOf("k", "v"), ONE);
  lab.runFor(REPEATED_WITHIN_MS);
  const told = (): number => lab.node(1).sent.filter(({ message }) => message.type === "clock").length;
  const before = told();
  lab.runFor(REPEATED_WITHIN_MS);
  expect(told() - before).toBeGreaterThan(0);
  expect(told() - before).toBeLessThanOrEqual(2);
});

it("a full queue that takes no clock keeps nobody in doubt: the next round tells that the doubt is over", () => {
  const lab = new Lab({ eu: 1, us: 1 });
  const { environment, replica, replicator, sent } = lab.node(1);
  replicator.start(NOTHING);
  replica.setDoubt(newDoubt("regressed"));
  lab.runFor(2 * ROUND_MS);
  const told = (): unknown =>
    sent.flatMap(({ message }) => (message.type === "clock" ? [message.isInDoubt] : [])).at(-1);
  expect(told()).toBe(true);
  const queue = vi.spyOn(environment.links, "send").mockReturnValue(false);
  replica.setDoubt(undefined);
  lab.runFor(ROUND_MS);
  queue.mockRestore();
  lab.runFor(ROUND_MS);
  expect(told()).toBe(false);
});

const WRITER = actorOf(2, 7);

function gossipOf(member: ScriptedNode) {
  const { environment, layout } = member;
  const incarnations = new Map(layout.members.map(({ number }) => [number, 7]));
  const views = new Views({ version: 1, hash: "" }, environment.self.number, incarnations);
  const state: { orphans: VersionVector | undefined; awaits: boolean } = {
    orphans: undefined,
    awaits: false,
  };
  const gossip = new ClockGossip(
    environment,
    views,
    () => state.orphans,
    () => state.awaits,
    () => false,
  );
  const told = (): string[] =>
    member
      .takeAll()
      .map((sent) => `${sent.type === "clock" ? `clock ${sent.partition}` : sent.type} to ${sent.to}`);
  const move = (): void => {
    write(member.replica(), WRITER, "k");
    member.runFor(100);
  };
  return { gossip, member, move, state, told, views };
}

/** Member 1 shares partition 0 with member 2, and partition 1 with member 3. */
function twoPartitions() {
  const member = ScriptedNode.among({ eu: 3 }, { partitions: 2, replicas: 2 });
  member.goBy({
    replicaSets: [
      [1, 2],
      [1, 3],
    ],
  });
  return gossipOf(member);
}

describe("clocks and views", () => {
  it("go over each new link, the view first, and only the clocks that both hold", () => {
    const { gossip, told } = twoPartitions();
    for (const _link of [1, 2]) {
      gossip.peerUp(3);
      expect(told()).toEqual(["view to 3", "clock 1 to 3"]);
    }
    gossip.sendAll(3);
    gossip.tellAll();
    expect(told()).toEqual(["view to 2", "clock 0 to 2"]);
  });

  it("wait together while the queue has no room for the view", () => {
    const { gossip, member, told } = twoPartitions();
    member.refuses = ({ type }) => type === "view";
    gossip.peerUp(2);
    gossip.sendToAllPeers(0);
    gossip.tellAll();
    expect(told()).toEqual([]);
    member.refuses = () => false;
    gossip.tell([0]);
    expect(told()).toEqual(["view to 2", "clock 0 to 2", "view to 3"]);
  });

  it("are told again when the view changes: the view at once, and the clocks in the next round", () => {
    const { gossip, told, views } = twoPartitions();
    gossip.tellAll();
    told();
    views.learned(2, 8);
    gossip.viewChanged();
    expect(told()).toEqual(["view to 2", "view to 3"]);
    gossip.gossip(1, [0, 1]);
    expect(told()).toEqual(["clock 0 to 2", "clock 1 to 3"]);
  });

  it("are both repeated now and then, though nothing changes", () => {
    const { gossip, told } = twoPartitions();
    gossip.tellAll();
    told();
    for (let round = 1; round <= 60; round++) gossip.gossip(round, [0]);
    const all = told();
    for (const each of ["view to 2", "view to 3", "clock 0 to 2"]) {
      const times = all.filter((sent) => sent === each).length;
      expect(times).toBeGreaterThanOrEqual(2);
      expect(times).toBeLessThanOrEqual(6);
    }
  });
});

describe("a clock", () => {
  it("is told as the disk has it, with all that belongs to the statement", () => {
    const { gossip, member, move, state, views } = twoPartitions();
    move();
    write(member.replica(), WRITER, "not durable yet");
    Object.assign(state, { orphans: VersionVector.from([[actorOf(3, 1), 9]]), awaits: true });
    gossip.sendAll(2);
    expect(member.take("clock")).toEqual([
      {
        ...{ to: 2, type: "clock", partition: 0, hlc: member.environment.hlc.last, view: views.version },
        ...{ clock: VersionVector.from([[WRITER, 1]]), isInDoubt: false },
        ...{ awaitsFirstCatchUp: true, owesRows: false, orphans: state.orphans },
      },
    ]);
  });

  it("is told once more for each change of its statement", () => {
    const { gossip, member, move, state, told } = twoPartitions();
    const orphans = (counter: number) => () =>
      Object.assign(state, { orphans: VersionVector.from([[WRITER, counter]]) });
    gossip.sendAll(2);
    told();
    for (const change of [
      move,
      orphans(5),
      orphans(6),
      () => Object.assign(state, { orphans: undefined }),
      () => Object.assign(state, { awaits: true }),
      () => member.replica().setDoubt(newDoubt("empty")),
    ]) {
      change();
      gossip.sendAll(2);
      gossip.sendAll(2);
      expect(told()).toEqual(["clock 0 to 2"]);
    }
  });

  it("goes to all replicas on demand, though they have it", () => {
    const { gossip, told } = twoPartitions();
    gossip.tellAll();
    told();
    gossip.sendToAllPeers(1);
    expect(told()).toEqual(["clock 1 to 3"]);
  });

  it("is not told of a partition whose replica is not open", () => {
    const { gossip, member, told } = twoPartitions();
    member.replicas.delete(0);
    gossip.gossip(1, [0, 1]);
    expect(told()).toEqual(["view to 2", "view to 3", "clock 1 to 3"]);
  });

  /** Returns whom a member tells in each of some rounds, while its clock moves in all but the last. */
  function roundsOf(self: number): number[][] {
    const { gossip, member, move } = gossipOf(ScriptedNode.among({ ap: 2, eu: 2, us: 2 }, { self }));
    member.goBy({ replicaSets: [[1, 2, 3, 4, 5, 6]] });
    gossip.tellAll();
    member.takeAll();
    return Array.from({ length: 14 }, (_, at) => {
      if (at < 13) move();
      gossip.gossip(at + 1, [0]);
      return member.take("clock").map(({ to }) => to);
    });
  }

  it("that moves goes to its region in each round, to the others in turn, and to all once it rests", () => {
    const rounds = roundsOf(1);
    expect(rounds.pop()).toEqual([3, 4, 5, 6]);
    expect(rounds.every((told) => told[0] === 2 && told.length <= 2)).toBe(true);
    const far = rounds.flatMap((told) => told.slice(1));
    expect(far.length).toBeGreaterThan(1);
    expect(far.length).toBeLessThan(rounds.length / 2);
    expect(new Set(far).size).toBe(far.length);
  });

  it("that moves reaches each other region in the same round, from different replicas", () => {
    const [one = [], other = []] = [1, 2].map((self) =>
      roundsOf(self)
        .slice(0, -1)
        .flat()
        .filter((to) => to > 2),
    );
    const isInEurope = (to: number): boolean => to <= 4;
    expect(one.map(isInEurope)).toEqual(other.map((to) => !isInEurope(to)));
  });
});

it("a peer is asked for its layout by our view, and not for each frame that names a later one", () => {
  const { gossip, member, told } = twoPartitions();
  gossip.tellAll();
  told();
  gossip.askForLayout(2);
  gossip.askForLayout(2);
  expect(told()).toEqual(["view to 2"]);
  member.runFor(1_000);
  gossip.askForLayout(2);
  expect(told()).toEqual(["view to 2"]);
});

it("the clocks that a peer was told are not kept once its link is down, because it may never return", async () => {
  const lab = new Lab({ eu: 2 });
  const { environment, replicator } = lab.node(1);
  const clocks: WeakRef<VersionVector>[] = [];
  // A spy would keep the messages.
  environment.links.send = (_peer, message) => {
    if (message.type === "clock") clocks.push(new WeakRef(message.clock));
    return true;
  };
  replicator.peerUp(2);
  expect(await areCollected(clocks)).toEqual([false]);
  replicator.peerDown(2);
  expect(await areCollected(clocks)).toEqual([true]);
});
