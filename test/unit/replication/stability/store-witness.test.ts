import { expect, it, vi } from "vitest";
import type { BatchesMessage } from "../../../../src/codec/index.js";
import { FEATURES } from "../../../../src/codec/index.js";
import {
  openUnheard,
  openWitness,
  StoreWitness,
  sealUnheard,
  sealWitness,
  UNHEARD_KEY,
  type Unheard,
  WITNESS_KEY,
  type Witnessed,
} from "../../../../src/replication/stability/store-witness.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

interface Told extends Omit<BatchesMessage, "type"> {
  readonly to: number;
}

/** A node whose store had so many batches, with what it tells and how often it heard that it went back. */
function witnessOf(opened: number, witnessed: Witnessed = new Map(), unheard: Unheard = new Map()) {
  const lab = new Lab({ eu: 3 });
  const { environment } = lab.node(1);
  const told: Told[] = [];
  const links = Object.create(environment.links, {
    hasMessages: { value: (peer: number) => peer === 2 },
    send: {
      value: (to: number, { known, own }: BatchesMessage) => {
        told.push({ to, own, known });
        return true;
      },
    },
  });
  const incarnations = new Map([[2, 5]]);
  const liveness = { ...environment.liveness, incarnationOf: (peer: number) => incarnations.get(peer) ?? 0 };
  let timesBack = 0;
  const batches = {
    durable: opened,
    continueAfter: (lost: number) => {
      batches.durable = Math.max(batches.durable, lost);
    },
  };
  const witness = new StoreWitness(
    { ...environment, view: lab.view, links, liveness },
    batches,
    { witnessed, unheard },
    () => timesBack++,
  );
  return {
    batches,
    told,
    witness,
    incarnations,
    runFor: (ms: number) => lab.runFor(ms),
    /** All peers are heard, and the disk has that. */
    hear: () => {
      for (const peer of [2, 3]) witness.receive(peer, { own: 1, known: 0 });
      lab.runFor(100);
    },
    /** What the next start finds. */
    unheard: (): Unheard => {
      witness.save();
      lab.runFor(100);
      return openUnheard(environment.commit.readDurable(UNHEARD_KEY) ?? Buffer.alloc(0));
    },
    timesBack: () => timesBack,
  };
}

it("tells peers how many batches are durable with whatever else they are sent, if that has changed", () => {
  const { batches, hear, told, witness } = witnessOf(40);
  hear();
  witness.beforeFlush();
  witness.beforeFlush();
  expect(told).toEqual([{ to: 2, own: 40, known: 0 }]);
  batches.durable = 41;
  witness.beforeFlush();
  expect(told.at(-1)).toMatchObject({ own: 41 });
});

it("reminds a peer of what an earlier incarnation has told, and of nothing else", () => {
  const { incarnations, told, witness } = witnessOf(40, new Map([[2, { incarnation: 4, batches: 90 }]]));
  witness.peerUp(2);
  expect(told.at(-1)).toMatchObject({ known: 90 });
  witness.receive(2, { own: 91, known: 0 });
  witness.peerUp(2);
  expect(told.at(-1)).toMatchObject({ known: 0 });
  incarnations.set(2, 6);
  witness.peerUp(2);
  expect(told.at(-1)).toMatchObject({ known: 91 });
});

it("keeps what it knows of a peer that has lost batches and counts fewer", () => {
  const { incarnations, told, witness } = witnessOf(40, new Map([[2, { incarnation: 4, batches: 90 }]]));
  witness.receive(2, { own: 3, known: 0 });
  incarnations.set(2, 6);
  witness.peerUp(2);
  expect(told.at(-1)).toMatchObject({ known: 90 });
});

it("says once that the store went back, if a peer was told of more batches than it had at the start", () => {
  const { batches, timesBack, witness } = witnessOf(40);
  witness.receive(2, { own: 1, known: 40 });
  expect(timesBack()).toBe(0);
  witness.receive(2, { own: 1, known: 41 });
  witness.receive(3, { own: 1, known: 55 });
  expect(timesBack()).toBe(1);
  // Counted on from there, the same loss is no news to anybody later. Nor do batches that nobody was told of come so far.
  expect(batches.durable).toBeGreaterThan(55 + 1_000_000);
});

it("notices a loss also after a life in which it heard nobody, and counted beyond what peers know", () => {
  const lonely = witnessOf(39);
  lonely.batches.durable = 60;
  const { batches, hear, timesBack, told, unheard, witness } = witnessOf(60, new Map(), lonely.unheard());
  // The peer would take a higher number for the news that nothing was lost, and remind it no more.
  witness.peerUp(2);
  expect(told).toEqual([{ to: 2, own: 39, known: 0 }]);
  witness.receive(3, { own: 1, known: 39 });
  expect(timesBack()).toBe(0);
  witness.receive(2, { own: 1, known: 40 });
  expect(timesBack()).toBe(1);
  hear();
  witness.beforeFlush();
  expect(told.at(-1)).toEqual({ to: 2, own: batches.durable, known: 0 });
  expect(unheard().size).toBe(0);
});

it("stores who was not heard", () => {
  const unheard = new Map([[2, 900_000]]);
  expect(openUnheard(sealUnheard(unheard))).toEqual(unheard);
});

it("stores what it was told", () => {
  const witnessed = new Map([
    [2, { incarnation: 5, batches: 7 }],
    [3, { incarnation: 1, batches: 900_000 }],
  ]);
  expect(openWitness(sealWitness(witnessed))).toEqual(witnessed);
});

it("tells all peers twice a second, also where nothing else is sent", () => {
  const { batches, hear, runFor, told, witness } = witnessOf(40);
  hear();
  witness.start();
  runFor(600);
  expect(told.map(({ to }) => to)).toEqual([2, 3]);
  runFor(600);
  expect(told).toHaveLength(2);
  batches.durable = 41;
  runFor(600);
  expect(told.slice(2)).toMatchObject([{ own: 41 }, { own: 41 }]);
  witness.close();
});

function loneWitness(witnessed: Witnessed = new Map()) {
  const member = ScriptedNode.among({ eu: 3 });
  const batches = { durable: 40, continueAfter: () => undefined };
  return { member, witness: new StoreWitness(member.environment, batches, { witnessed }, () => undefined) };
}

it("tells nothing to members of a version that bears no witness, and nothing after its end", () => {
  const { member, witness } = loneWitness();
  member.features.set(2, FEATURES.witnesses - 1).set(3, FEATURES.witnesses);
  for (const peer of [2, 3]) witness.peerUp(peer);
  expect(member.takeAll()).toEqual([{ to: 3, type: "batches", own: 40, known: 0 }]);
  witness.start();
  witness.close();
  expect(member.host.armedTimers).toBe(0);
});

it("counts a peer as heard in the very batch that is written next, and writes only what is news", () => {
  const { member, witness } = loneWitness();
  const { commit } = member.environment;
  member.incarnations.set(2, 5);
  witness.receive(2, { own: 9, known: 0 });
  witness.save();
  expect(openUnheard(commit.readPending(UNHEARD_KEY) ?? Buffer.alloc(0))).toEqual(new Map([[3, 40]]));
  expect(openWitness(commit.readPending(WITNESS_KEY) ?? Buffer.alloc(0))).toEqual(
    new Map([[2, { incarnation: 5, batches: 9 }]]),
  );
  member.runFor(100);
  witness.receive(2, { own: 9, known: 0 });
  witness.save();
  expect(commit.fillingBytes.size).toBe(0);
});

it("has a batch written when it first hears a peer, though the node is idle", () => {
  const { member, witness } = loneWitness();
  const touch = vi.spyOn(member.environment.commit, "touch");
  for (const own of [9, 10]) witness.receive(2, { own, known: 0 });
  expect(touch).toHaveBeenCalledTimes(1);
});

it("waits for no other peer once one has shown that the store went back", () => {
  const { unheard, witness } = witnessOf(40);
  witness.receive(2, { own: 1, known: 41 });
  expect(unheard().size).toBe(0);
});

it("forgets what removed members have told, but not what a member of a later layout has", () => {
  const told = { incarnation: 5, batches: 9 };
  const { member, witness } = loneWitness(new Map([2, 3, 4].map((number) => [number, told])));
  member.goBy({
    version: 2,
    members: member.layout.members.filter(({ number }) => number !== 2),
    replicaSets: member.layout.replicaSets.map(() => [1, 3]),
  });
  witness.save();
  const stored = openWitness(member.environment.commit.readPending(WITNESS_KEY) ?? Buffer.alloc(0));
  expect([...stored.keys()]).toEqual([3, 4]);
});
