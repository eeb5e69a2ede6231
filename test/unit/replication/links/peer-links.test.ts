/** What lies between the messages of a node and the frames of its transport. */

import { describe, expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import { appendMessage, beginFrame, type Message, readFrame } from "../../../../src/codec/index.js";
import { Counters } from "../../../../src/replication/counters.js";
import { PeerLinks } from "../../../../src/replication/index.js";
import { SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { HEARTBEAT } from "../../codec/heartbeat.js";

const HEADER: Message = { type: "disk-low" };

function request(bytes = 10) {
  return { type: "forward-request", id: 1, body: Buffer.alloc(bytes) } as const;
}

function frameOf(...messages: Message[]): Buffer {
  const frame = beginFrame();
  for (const message of messages) appendMessage(frame, message);
  return frame.take();
}

function typesIn(frame: Buffer): string[] {
  const types: string[] = [];
  readFrame(frame, ({ type }) => types.push(type));
  return types;
}

/** The links of node 1, of which that to member 2 is up. */
function linksOf(message: (from: number, message: Message) => void = () => undefined) {
  const world = new SimulatedWorld(1);
  const frames: Buffer[] = [];
  const resets: [peer: number, reason: string][] = [];
  const counts = { received: 0, queued: 0, flushes: 0 };
  const counters = new Counters();
  const links = new PeerLinks(
    {
      ...world.addNode(1, { region: "eu" }).runtime,
      transport: {
        start: () => undefined,
        setPeers: () => undefined,
        queuedBytes: () => counts.queued,
        receivedBytes: () => counts.received,
        problem: () => undefined,
        reset: (peer, reason) => void resets.push([peer, reason]),
        close: (done) => done(),
        send: (_to, frame) => void frames.push(Buffer.from(frame)),
      },
    },
    counters,
  );
  links.listen({ message, beforeFlush: () => counts.flushes++, header: () => HEADER });
  links.up(2);
  return { counters, counts, endTurn: () => world.time.runFor(1), frames, links, resets, time: world.time };
}

describe("the messages to a peer", () => {
  it("leave at the end of the turn, behind a header in each frame, and their bytes are counted", () => {
    const { counts, endTurn, frames, links } = linksOf();
    links.send(2, request());
    links.send(2, request());
    links.endFrames();
    links.send(2, request());
    expect(frames).toEqual([]);
    endTurn();
    expect(frames.map(typesIn)).toEqual([
      [HEADER.type, "forward-request", "forward-request"],
      [HEADER.type, "forward-request"],
    ]);
    expect([links.sentBytes(2), links.sentBytes(3), counts.flushes]).toEqual([
      Buffer.concat(frames).length,
      0,
      1,
    ]);
  });

  it("leave at once if they are urgent", () => {
    const { frames, links } = linksOf();
    links.sendUrgent(2, HEARTBEAT);
    expect(frames.map(typesIn)).toEqual([["heartbeat"]]);
  });

  it("count as queued here and in the transport", () => {
    const { counts, links } = linksOf();
    links.send(2, request(1_000));
    counts.queued = 70;
    expect(links.queueFill(2).size).toBeGreaterThan(1_000);
    expect([links.queuedBytes(2), links.queuedBytes(3)]).toEqual([links.queueFill(2).size + 70, 70]);
  });

  it("go on when credit comes, though nothing else is sent", () => {
    const { endTurn, frames, links } = linksOf();
    for (let count = 0; count < 6; count++) links.send(2, request(2 ** 20));
    endTurn();
    expect(frames.length).toBeLessThan(6);
    links.receive(2, frameOf({ type: "credit", bytes: 2 ** 22 }));
    endTurn();
    expect(frames).toHaveLength(6);
  });

  it("count as dropped if the queue is full, but not if the link is down", () => {
    const { counters, links } = linksOf();
    const taken = Array.from({ length: 20 }, () => links.send(2, request(2 ** 20))).filter(Boolean);
    expect(links.send(3, request())).toBe(false);
    expect([taken.length, counters.get("messages_dropped")]).toEqual([16, 4]);
  });

  it("of a former link do not go over a new one", () => {
    const { endTurn, frames, links } = linksOf();
    links.send(2, request());
    links.up(2);
    endTurn();
    expect(frames).toEqual([]);
  });
});

describe("a frame of a peer", () => {
  it("ends the link if it is malformed", () => {
    const { links, resets } = linksOf();
    links.receive(2, frameOf(request()).subarray(0, -3));
    expect(resets).toEqual([[2, expect.stringMatching(/^a frame is malformed: /)]]);
  });

  it("is not blamed for a fault of this node", () => {
    const { links, resets } = linksOf(() => {
      throw new RangeError("a fault of this node");
    });
    expect(() => links.receive(2, frameOf(request()))).toThrow(RangeError);
    expect(resets).toEqual([]);
  });

  it("counts as under way from its first bytes until it is whole, on the present link", () => {
    const { counts, links } = linksOf();
    counts.received = 10;
    expect(links.isReceiving(2)).toBe(true);
    links.receive(2, frameOf(request()));
    expect(links.isReceiving(2)).toBe(false);
    counts.received = 20;
    links.down(2);
    links.up(2);
    expect(links.isReceiving(2)).toBe(false);
  });
});

it("a peer gets credit for its frames of data, and none for heartbeats and credits, which have cost it none", () => {
  const { frames, links } = linksOf();
  const data = frameOf(request(2 ** 20));
  for (const frame of [frameOf(HEARTBEAT), frameOf({ type: "credit", bytes: 1 }), data])
    links.receive(2, frame);
  expect(frames).toEqual([frameOf({ type: "credit", bytes: data.length })]);
});

describe("a full queue", () => {
  const answer = { type: "forward-reply", id: 1, body: Buffer.alloc(2 ** 20) } as const;

  function full() {
    const parts = linksOf();
    const { endTurn, frames, links } = parts;
    for (let count = 0; count < 16; count++) links.send(2, request(2 ** 20));
    /** Gives credit until the queue is empty, and counts the answers that have left. */
    const drain = (): number => {
      do {
        links.receive(2, frameOf({ type: "credit", bytes: 2 ** 22 }));
        endTurn();
      } while (links.queuedBytes(2) > 0);
      return frames.flatMap(typesIn).filter((type) => type === answer.type).length;
    };
    return { ...parts, drain, sendAnswer: () => links.answerOrHold(2, links.generationOf(2), answer) };
  }

  it("takes short messages up to a bound, and again when it is full the next time", () => {
    const { drain, links } = full();
    const send = (bytes: number): boolean =>
      links.answer(2, links.generationOf(2), { ...answer, body: Buffer.alloc(bytes) });
    const taken = (): number => Array.from({ length: 600 }, () => send(4_000)).filter(Boolean).length;
    expect([send(5_000), links.send(2, request())]).toEqual([false, false]);
    expect(links.send(2, { type: "reminder", partition: 0, actor: actorOf(1, 1), counter: 1 })).toBe(false);
    const first = taken();
    expect((first * 4_000) / 2 ** 20).toBeCloseTo(1, 1);
    drain();
    for (let count = 0; count < 16; count++) links.send(2, request(2 ** 20));
    expect(taken()).toBe(first);
  });

  it("lets answers wait up to a bound, and sends them without filling up again", () => {
    const { counters, drain, endTurn, links, sendAnswer } = full();
    for (let count = 0; count < 130; count++) sendAnswer();
    expect(counters.get("messages_dropped")).toBe(3);
    endTurn();
    expect(links.send(2, request(2 ** 20))).toBe(true);
    expect([drain(), links.heldFill.size]).toEqual([127, 0]);
  });

  it("gives up half of the room for answers if another link needs it", () => {
    const { counters, drain, links, sendAnswer } = full();
    for (let count = 0; count < 127; count++) sendAnswer();
    links.up(3);
    for (let count = 0; count < 16; count++) links.send(3, request(2 ** 20));
    for (let count = 0; count < 100; count++) links.answerOrHold(3, links.generationOf(3), answer);
    expect(counters.get("messages_dropped")).toBe(100);
    links.down(3);
    expect([drain(), links.heldFill.size]).toEqual([64, 0]);
  });

  it("drops an answer that has waited for long", () => {
    const { counters, drain, links, sendAnswer, time } = full();
    sendAnswer();
    time.runFor(6_000);
    expect([drain(), links.heldFill.size, counters.get("messages_dropped")]).toEqual([0, 0, 1]);
  });

  it.each(["up", "down"] as const)("forgets its answers when the link goes %s", (change) => {
    const { drain, links, sendAnswer } = full();
    sendAnswer();
    links[change](2);
    expect([links.heldFill.size, drain()]).toEqual([0, 0]);
  });
});
