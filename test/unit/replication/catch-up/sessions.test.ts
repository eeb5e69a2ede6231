/** Which partitions may catch up at the same time, where more have to than may. */
import { expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { beginFrame } from "../../../../src/codec/index.js";
import {
  DotJournal,
  newDoubt,
  PartitionReplica,
  PartitionSketch,
  type ReplicaPeers,
  SketchItems,
} from "../../../../src/replica/index.js";
import { AntiEntropy } from "../../../../src/replication/catch-up/anti-entropy.js";
import { CatchUp } from "../../../../src/replication/catch-up/catch-up.js";
import { PeerClocks } from "../../../../src/replication/deltas/acks.js";
import type { ClockGossip } from "../../../../src/replication/stability/clock-gossip.js";
import type { Stability } from "../../../../src/replication/stability/stability.js";
import type { Views } from "../../../../src/replication/stability/views.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { Lab } from "../lab.js";

const WRITER = actorOf(1, 7);
const SOURCE = 1;
const PEERS: ReplicaPeers = { others: [SOURCE], local: [SOURCE] };
const NEW = 40;

/** Node 2 with `NEW` partitions to be filled, the first ones, and with two that serve. Its source never answers. */
function filling() {
  const lab = new Lab({ eu: 2 });
  const { environment, sent } = lab.node(2);
  lab.loses = () => true;
  const journal = new DotJournal(environment.commit);
  const replicas = Array.from({ length: NEW + 2 }, (_, partition) => {
    const doubt = partition < NEW ? newDoubt("empty") : undefined;
    const record = { clock: new VersionVector(), floor: new VersionVector(), doubt };
    return new PartitionReplica(partition, record, new PartitionSketch(new SketchItems("lab"), "empty"), {
      ...environment,
      journal,
      markDirty: () => undefined,
      reportDamage: () => undefined,
    });
  });
  const own = {
    ...environment,
    view: Object.assign(Object.create(environment.view), { isReplica: () => true, isVoter: () => true }),
    replica: (partition: number) => replicas[partition],
    replicaPeers: () => PEERS,
  };
  const settings = { catchUpBytesPerSecond: 2 ** 26, catchUpPageBytes: 2 ** 18 };
  const catchUp = new CatchUp(own, settings, {
    isHealing: () => false,
    isInDoubt: () => false,
    adopted: () => undefined,
    refused: () => undefined,
    ended: () => antiEntropy.startWaiting(),
  });
  const peerClocks = new PeerClocks();
  const antiEntropy = new AntiEntropy(own, {
    mayHaveLostLayouts: () => false,
    peerClocks,
    catchUp,
    clockGossip: { sendToAllPeers: () => undefined } as unknown as ClockGossip,
    room: { isLow: false },
    stability: {} as Stability,
    views: { layoutVersionUnder: () => 1 } as unknown as Views,
  });
  /** The source tells its clock of a partition, of which node 2 lacks a dot. */
  const tell = (partition: number): void => {
    const clock = VersionVector.from([[WRITER, 1]]);
    const rest = { isInDoubt: false, view: 1, orphans: undefined } as const;
    peerClocks.set(partition, SOURCE, clock);
    antiEntropy.receive(SOURCE, { type: "clock", partition, hlc: 1n, clock, ...rest });
  };
  const asked = (): number[] => {
    lab.runFor(20);
    return sent.flatMap(({ message }) => (message.type === "catch-up-request" ? [message.partition] : []));
  };
  return { asked, catchUp, lab, tell };
}

it("a replica that serves catches up at once, however many new ones are being filled", () => {
  const { asked, tell } = filling();
  for (let partition = 0; partition < NEW; partition++) tell(partition);
  const filled = asked().length;
  expect(filled).toBeLessThan(32);
  tell(NEW);
  expect(asked().slice(filled)).toEqual([NEW]);
});

it("of those that wait, the replicas that serve come first", () => {
  const { asked, catchUp, tell } = filling();
  withKnobs({ "catch-up-sessions": 1 }, () => {
    for (const partition of [0, 1, 2, NEW, NEW + 1]) tell(partition);
    expect(asked()).toEqual([0]);
    catchUp.partitionLeft(0);
    catchUp.partitionLeft(NEW);
  });
  expect(asked()).toEqual([0, NEW, NEW + 1]);
});

it("a page is awaited for as long as a frame of its source arrives", () => {
  const { catchUp, lab, tell } = filling();
  tell(NEW);
  lab.receivedBytes = 1_000;
  lab.runFor(60_000);
  expect(catchUp.isRunning(NEW)).toBe(true);
  // The frame is whole, and held no page.
  lab.node(2).environment.links.receive(SOURCE, beginFrame().take());
  lab.runFor(5_000);
  expect(catchUp.isRunning(NEW)).toBe(false);
});
