/** The frames of a peer, while this node's reads wait for the disk. */
import { expect, it } from "vitest";
import { frameOfOne, type Message } from "../../../../src/codec/index.js";
import { Counters } from "../../../../src/replication/counters.js";
import { PeerLinks } from "../../../../src/replication/index.js";
import { SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { manualPrefetcher } from "../../storage/prefetch-fixture.js";
import { deltaOf } from "../scripted-node.js";

const PEER = 2;
const WITHOUT_ROW = frameOfOne({ type: "disk-low" });

function delta(key: string, value = "v"): Buffer {
  return frameOfOne({ type: "delta", delta: deltaOf(0, key, 1, value), isAwaited: true, isRelayed: false });
}

/** @param handlingMs how long the node takes for each message */
function linksOf(handlingMs = 0) {
  const manual = manualPrefetcher(2);
  const { runtime } = new SimulatedWorld(1).addNode(1, { region: "eu" });
  const time = { nowMs: 0, unreadMs: 0 };
  const sent: Buffer[] = [];
  const handled: string[] = [];
  const transport = Object.assign(runtime.transport, {
    send: (_peer: number, frame: Uint8Array) => void sent.push(Buffer.from(frame)),
  });
  const clock = {
    monotonicMs: () => time.nowMs,
    unreadMs: () => time.unreadMs,
    wallMs: () => runtime.clock.wallMs(),
  };
  const links = new PeerLinks({ ...runtime, clock, transport }, new Counters(), manual.prefetcher);
  const message = (_from: number, { type }: Message): void => {
    handled.push(`${type} after ${links.waitedMs}`);
    time.nowMs += handlingMs;
  };
  links.listen({ message, beforeFlush: () => undefined, header: () => undefined });
  links.up(PEER);
  const receive = (...frames: Buffer[]): void => {
    for (const frame of frames) links.receive(PEER, frame);
  };
  return { ...manual, handled, links, receive, sent, time };
}

it("frames keep their order, although their rows are read at the same time", () => {
  const { end, handled, links, receive, time, underWay } = linksOf();
  receive(WITHOUT_ROW, delta("a"), WITHOUT_ROW, delta("b"));
  expect(underWay()).toHaveLength(2);
  time.nowMs = 7;
  end(1);
  expect([handled, links.isReceiving(PEER)]).toEqual([["disk-low after 0"], true]);
  end();
  expect(handled.slice(1)).toEqual(["delta after 7", "disk-low after 7", "delta after 7"]);
  expect([links.isReceiving(PEER), links.waitedMs]).toEqual([false, 0]);
});

it("a pause before a frame was read counts as a part of its wait, also after the clock has forgotten it", () => {
  const { end, handled, receive, time } = linksOf();
  time.unreadMs = 2_000;
  receive(WITHOUT_ROW, delta("a"), WITHOUT_ROW);
  Object.assign(time, { nowMs: 300, unreadMs: 0 });
  end();
  expect(handled).toEqual(["disk-low after 0", "delta after 2300", "disk-low after 2300"]);
});

it("the peer gets credit only for frames that were handled", () => {
  const { end, receive, sent } = linksOf();
  receive(delta("a", "v".repeat(500_000)));
  expect(sent).toEqual([]);
  end();
  expect(sent).toHaveLength(1);
});

it("a peer that ignores its credit cannot fill the memory", () => {
  const { handled, receive } = linksOf();
  const frame = delta("a", "v".repeat(1_000_000));
  receive(...Array<Buffer>(20).fill(frame));
  expect(handled).toHaveLength(4);
});

it("the last frames of a link are handled without their rows, as long as that does not hold the node up", () => {
  const { end, handled, links, prefetcher, receive } = linksOf(60);
  receive(delta("a"), WITHOUT_ROW, delta("b"));
  links.takeLastFrames(PEER);
  expect([handled, prefetcher.size]).toEqual([["delta after 0", "disk-low after 60"], 0]);
  end();
  expect(handled).toHaveLength(2);
});

it.each([
  { how: "went down", close: (links: PeerLinks) => links.down(PEER) },
  { how: "was reset", close: (links: PeerLinks) => links.reset(PEER, "for a reason") },
])("no frame is handled after its link $how", ({ close }) => {
  const { end, handled, links, receive, underWay } = linksOf();
  receive(delta("a"), WITHOUT_ROW);
  underWay();
  close(links);
  end();
  links.takeLastFrames(PEER);
  expect(handled).toEqual([]);
});

it("no row is read for a partition that cannot exist", () => {
  const { handled, receive } = linksOf();
  receive(frameOfOne({ type: "delta", delta: deltaOf(2 ** 30, "a", 1), isAwaited: true, isRelayed: false }));
  expect(handled).toEqual(["delta after 0"]);
});

it("a malformed frame ends the link in its turn", () => {
  const { end, handled, receive } = linksOf();
  receive(delta("a"), delta("b").subarray(0, 9), WITHOUT_ROW);
  end();
  expect(handled).toEqual(["delta after 0"]);
});
