import { createServer } from "node:net";
import { credentials, ServerCredentials } from "@grpc/grpc-js";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../../../src/cli/certs/authority.js";
import { DIAL_TIMEOUT_MS } from "../../../../../src/runtime/node/grpc/grpc-limits.js";
import type { PeerHello } from "../../../../../src/runtime/transport.js";
import { PeerServiceClient } from "../../../../../src/wire/index.js";
import { lastingPort } from "../../../lasting-port.js";
import { holdConnects, SILENT_HOST } from "../../../wire/held-connects.js";
import { acquaint, mesh, TestNode, type TestNodeOptions, until } from "./grpc-test-node.js";
import { TestProxy } from "./grpc-test-proxy.js";

const FRAME_BYTES_MAX = 8 * 2 ** 20;

const running: TestNode[] = [];

afterEach(async () => {
  await Promise.all(running.splice(0).map((node) => node.close()));
});

async function started(number: number, options: TestNodeOptions = {}): Promise<TestNode> {
  const node = new TestNode(number, { listenAddress: `127.0.0.1:${await lastingPort()}`, ...options });
  running.push(node);
  return node.start();
}

async function linkedPair(): Promise<[TestNode, TestNode]> {
  const [one, two] = [await started(1), await started(2)];
  acquaint(one, two);
  await until(() => one.events.length === 1 && two.events.length === 1);
  return [one, two];
}

function numbered(number: number): Buffer {
  const frame = Buffer.alloc(4);
  frame.writeUInt32BE(number);
  return frame;
}

describe("GrpcTransport", () => {
  it("ends a pending connect together with its dial", async () => {
    const held = holdConnects();
    const one = await started(1);
    one.transport.setPeers([{ number: 2, nodeId: "node-2", address: `${SILENT_HOST}:1` }]);
    const { socket } = await held;
    one.transport.setPeers([]);
    await new Promise(setImmediate);
    expect(socket.destroyed).toBe(true);
  });

  it("links two nodes, which learn each other's Hello as it was", async () => {
    const [one, two] = [
      await started(1, { hello: { instance: "ffffffffffffffff", incarnation: 7 } }),
      await started(2, { hello: { instance: "000000000000000a", protocolVersion: 3 } }),
    ];
    one.transport.setPeers([one.peer, two.peer]);
    two.transport.setPeers([one.peer, two.peer]);
    await until(() => one.hellos.length === 1 && two.hellos.length === 1);
    expect(one.hellos).toEqual([two.hello]);
    expect(two.hellos).toEqual([one.hello]);
  });

  it("dials a peer by its host name, which is all that its certificate has to name", async () => {
    const authority = await makeAuthority("nodes", 1);
    const { cert, key } = await makeNodeCertificate(authority, ["localhost"], 1);
    const tls = () => ({
      serverCredentials: ServerCredentials.createSsl(null, [
        { cert_chain: Buffer.from(cert), private_key: Buffer.from(key) },
      ]),
      channelCredentials: credentials.createSsl(Buffer.from(authority.cert)),
    });
    const [one, two] = [await started(1, tls()), await started(2, tls())];
    for (const node of [one, two]) node.address = node.address.replace("127.0.0.1", "localhost");
    acquaint(one, two);
    await until(() => one.events.length === 1 && two.events.length === 1);
    expect([one.events, two.events]).toEqual([["up 2"], ["up 1"]]);
  });

  it("warns once that it refuses the certificate of a peer, also of one that was down before", async () => {
    const [ours, theirs] = [await makeAuthority("ours", 1), await makeAuthority("theirs", 1)];
    const { cert, key } = await makeNodeCertificate(theirs, ["127.0.0.1"], 1);
    const warnings: object[] = [];
    let dials = 0;
    const count = (): void => void dials++;
    const one = await started(1, {
      channelCredentials: credentials.createSsl(Buffer.from(ours.cert)),
      log: { debug: count, info: count, warn: (fields) => void warnings.push(fields), error: count },
    });
    const away = await started(2);
    await new Promise<void>((resolve) => away.transport.close(resolve));
    one.transport.setPeers([one.peer, away.peer]);
    await until(() => dials > 0);
    expect(warnings).toEqual([]);
    await started(2, {
      listenAddress: away.address,
      serverCredentials: ServerCredentials.createSsl(null, [
        { cert_chain: Buffer.from(cert), private_key: Buffer.from(key) },
      ]),
    });
    const problem = "its certificate is signed by no authority in tls.ca";
    await until(() => one.transport.problem(2) === problem);
    const before = dials;
    await until(() => dials > before);
    expect(warnings).toEqual([{ peer: "node-2", address: away.address, problem }]);
  });

  it("links three nodes, and each frame reaches the one it is for", async () => {
    const nodes = await mesh(3);
    running.push(...nodes);
    for (const node of nodes) {
      for (const other of nodes) {
        if (other === node) continue;
        node.transport.send(other.hello.number, Buffer.from(`${node.hello.number}>${other.hello.number}`));
      }
    }
    await until(() => nodes.every((node) => node.frames.length === 2));
    for (const node of nodes) {
      for (const { from, frame } of node.frames)
        expect(frame.toString()).toBe(`${from}>${node.hello.number}`);
    }
  });

  it("keeps 3,000 frames in order, both ways at once, and counts what waits", async () => {
    const [one, two] = await linkedPair();
    for (let i = 0; i < 3_000; i += 1) {
      one.transport.send(2, numbered(i));
      two.transport.send(1, numbered(i));
    }
    expect(one.transport.queuedBytes(2)).toBe(12_000);
    expect(two.transport.queuedBytes(1)).toBe(12_000);
    await until(() => one.frames.length === 3_000 && two.frames.length === 3_000);
    for (const node of [one, two]) {
      expect(node.frames.findIndex(({ frame }, i) => frame.readUInt32BE() !== i)).toBe(-1);
    }
    await until(() => one.transport.queuedBytes(2) === 0 && two.transport.queuedBytes(1) === 0);
  });

  it("cuts a connection whose other end vanished when it closes", async () => {
    const node = new TestNode(1, {});
    await node.start();
    const proxy = await new TestProxy(() => node.address).start();
    onTestFinished(() => proxy.close());
    const peer = new PeerServiceClient(proxy.address, credentials.createInsecure());
    onTestFinished(() => peer.close());
    const call = peer.exchange().on("error", () => undefined);
    call.write({ hello: { clusterId: "test", nodeId: "node-2", number: 2, incarnation: 1, instance: 2 } });
    await until(() => node.asked === 1);
    proxy.isSilent = true;
    await node.close();
    // Otherwise its keepalive would find it after ten seconds.
    await expect.poll(() => proxy.openEnds, { timeout: 5_000 }).toBe(0);
  });

  it("counts the bytes that come from a peer, and not those that go there", async () => {
    const [one, two] = await linkedPair();
    const frame = Buffer.alloc(2 ** 20);
    one.transport.send(2, frame);
    await until(() => two.frames.length === 1);
    expect(two.transport.receivedBytes(1)).toBeGreaterThan(frame.length);
    expect(one.transport.receivedBytes(2)).toBeLessThan(frame.length);
    expect(one.transport.receivedBytes(3)).toBe(0);
  });

  it("drops what is sent without a link", async () => {
    const one = await started(1);
    one.transport.send(2, numbered(1));
    expect(one.transport.queuedBytes(2)).toBe(0);
  });

  it.each([
    [1, 2],
    [2, 1],
  ])("tells node %i why node %i refuses it, and dials on", async (refused, refusing) => {
    let reason: string | undefined = "cluster “test” is not “prod”";
    const one = await started(refused);
    const two = await started(refusing, { refuse: () => reason });
    acquaint(one, two);
    await until(() => one.events.length >= 2);
    expect(new Set(one.events)).toEqual(new Set([`refused ${refusing}: ${reason}`]));
    expect(two.events).toEqual([]);
    reason = undefined;
    await until(() => one.events.at(-1) === `up ${refusing}` && two.events.length > 0);
    expect(two.events).toEqual([`up ${refused}`]);
  });

  it("says why there is no link, on both sides, until there is one", async () => {
    let refusal: string | undefined = "not you";
    const [one, two] = [await started(1, { refuse: () => refusal }), await started(2)];
    expect(one.transport.problem(2)).toBeUndefined();
    acquaint(one, two);
    await until(() => one.transport.problem(2) === "not you" && two.transport.problem(1) === "not you");
    refusal = undefined;
    await until(() => one.events.at(-1) === "up 2" && two.events.at(-1) === "up 1");
    expect([one.transport.problem(2), two.transport.problem(1)]).toEqual([undefined, undefined]);
  });

  it("says why a peer cannot be reached", async () => {
    const [one, two] = [await started(1), await started(2)];
    await two.close();
    one.transport.setPeers([two.peer]);
    await until(() => one.transport.problem(2)?.includes("nothing listens on") === true);
  });

  it.each([
    [1, 2],
    [2, 1],
  ])(
    "says at node %i that node %i does not dial back, until it has the right address",
    async (own, other) => {
      const [moved, peer, former] = [await started(own), await started(other), await started(own)];
      await former.close();
      moved.transport.setPeers([peer.peer]);
      peer.transport.setPeers([former.peer]);
      await expect
        .poll(() => moved.transport.problem(other), { timeout: 15_000 })
        .toMatch(/does not dial back/);
      const halves = () => [moved.transport.isHalfLinked(other), peer.transport.isHalfLinked(own)];
      expect(halves()).toEqual([true, true]);
      acquaint(moved, peer);
      await until(() => moved.events.at(-1) === `up ${other}`);
      expect(moved.transport.problem(other)).toBeUndefined();
      await until(() => peer.events.at(-1) === `up ${own}`);
      expect(halves()).toEqual([false, false]);
    },
  );

  it("says why a peer cannot be reached now, and not what was wrong before", async () => {
    const [one, two] = [await started(1), await started(2)];
    await two.close();
    one.transport.setPeers([two.peer]);
    await until(() => one.transport.problem(2) === `nothing listens on ${two.address}`);
    expect(one.transport.isHalfLinked(2)).toBe(false);
    const later = setTimeout;
    vi.spyOn(globalThis, "setTimeout").mockImplementation((task, ms) =>
      later(task, ms === DIAL_TIMEOUT_MS ? 100 : ms),
    );
    onTestFinished(() => void vi.restoreAllMocks());
    // It reads what comes, so that its sockets end with those of the other side.
    const silent = createServer((socket) => socket.resume()).listen(
      Number(two.address.split(":")[1]),
      "127.0.0.1",
    );
    onTestFinished(() => void silent.close());
    await until(
      () => one.transport.problem(2) === `no answer from ${two.address} within ${DIAL_TIMEOUT_MS} ms`,
    );
  });

  it("does not tell as its own that the dial of the peer has found no answer", async () => {
    const [one, two] = [await started(1), await started(2)];
    const hole = await new TestProxy(() => one.address).start();
    onTestFinished(() => hole.close());
    hole.isSilent = true;
    const later = setTimeout;
    vi.spyOn(globalThis, "setTimeout").mockImplementation((task, ms) =>
      later(task, ms === DIAL_TIMEOUT_MS ? 300 : ms),
    );
    onTestFinished(() => void vi.restoreAllMocks());
    one.transport.setPeers([two.peer]);
    two.transport.setPeers([{ ...one.peer, address: hole.address }]);
    await until(() => one.transport.problem(2)?.includes(hole.address) === true);
    expect(one.transport.problem(2)).toMatch(
      /^it is reached, but does not dial back, and says: no answer from /,
    );
  });

  it("forgets that it refused a peer which is gone", async () => {
    const [one, two] = [await started(1, { refuse: () => "not you" }), await started(2)];
    acquaint(one, two);
    await until(() => one.transport.problem(2) === "not you");
    await two.close();
    const minuteLaterMs = performance.now() + 60_000;
    vi.spyOn(performance, "now").mockReturnValue(minuteLaterMs);
    onTestFinished(() => void vi.restoreAllMocks());
    await expect
      .poll(() => one.transport.problem(2), { timeout: 15_000 })
      .toBe(`nothing listens on ${two.address}`);
  });

  it.each([
    [1, 2],
    [2, 1],
  ])(
    "lets node %i, which node %i does not know, show its layout with the next Hello",
    async (shown, knowing) => {
      const layout = Buffer.from(JSON.stringify(Array.from({ length: 20_000 }, (_, i) => [i, i % 7])));
      const seen: (Buffer | undefined)[] = [];
      const one = await started(shown, { layout });
      const two = await started(knowing, {
        refuse: (hello) => {
          seen.push(hello.layout);
          return seen.some((each) => each !== undefined) ? undefined : "who are you?";
        },
      });
      acquaint(one, two);
      await until(() => one.events.at(-1) === `up ${knowing}`);
      expect(seen[0]).toBeUndefined();
      expect(seen.filter((each) => each !== undefined)).toEqual([layout]);
    },
  );

  it("tells a node that it is refused by one which never heard of its address", async () => {
    const [one, two] = [await started(1), await started(2, { refuse: () => "who are you" })];
    one.transport.setPeers([two.peer]);
    await until(() => one.events.length > 0);
    expect(one.events[0]).toBe("refused 2: who are you");
  });

  it("does not link with a node that does not list it, and is not refused either", async () => {
    const [one, two] = [await started(1), await started(2)];
    two.transport.setPeers([one.peer]);
    await until(() => one.asked >= 2);
    expect([...one.events, ...two.events]).toEqual([]);
    one.transport.setPeers([two.peer]);
    await until(() => one.events.length === 1 && two.events.length === 1);
  });

  it("does not take another node at a peer's address for that peer", async () => {
    const [one, other] = [await started(1), await started(3)];
    one.transport.setPeers([{ number: 2, nodeId: "node-2", address: other.address }]);
    other.transport.setPeers([one.peer]);
    await until(() => other.asked >= 2);
    expect([...one.events, ...other.events]).toEqual([]);
  });

  it("keeps its link with a node that dials another peer at its address", async () => {
    const [one, three] = [await started(1), await started(3)];
    acquaint(one, three);
    await until(() => one.events.length === 1 && three.events.length === 1);
    const asked = three.asked;
    one.transport.setPeers([{ number: 2, nodeId: "node-2", address: three.address }, three.peer]);
    await until(() => three.asked >= asked + 3);
    expect([...one.events, ...three.events]).toEqual(["up 3", "up 1"]);
    expect(one.transport.problem(2)).toBe("its address leads to node node-3 (3), not to member 2");
  });

  it("does not take a peer at another address for the one that it dials there", async () => {
    const [real, impostor] = [await started(1), await started(1)];
    const two = await started(2);
    two.transport.setPeers([real.peer]);
    impostor.transport.setPeers([two.peer]);
    await until(() => two.asked >= 2 && real.asked >= 2);
    expect([...two.events, ...impostor.events]).toEqual([]);
  });

  it("refuses a node that has its own number", async () => {
    const [one, two] = [await started(1), await started(2, { hello: { number: 1 } })];
    one.transport.setPeers([{ ...two.peer, number: 2 }]);
    await until(() => one.events.length > 0);
    expect(one.events[0]).toBe("refused 2: node node-1 says that it is member 1, as this node is");
    expect(two.asked).toBe(0);
  });

  it.each(["higher", "lower"])("links again when the %s number restarts", async (role) => {
    const [one, two] = await linkedPair();
    const [stays, goes] = role === "higher" ? [one, two] : [two, one];
    await goes.close();
    await until(() => stays.events.length === 2);
    const back = await started(goes.hello.number, {
      listenAddress: goes.address,
      hello: { instance: "00000000000000fe" },
    });
    back.transport.setPeers([stays.peer]);
    await until(() => stays.events.length === 3 && back.events.length === 1);
    const number = goes.hello.number;
    expect(stays.events).toEqual([`up ${number}`, `down ${number}`, `up ${number}`]);
    back.transport.send(stays.hello.number, Buffer.from("again"));
    await until(() => stays.frames.length === 1);
  });

  it("goes over to the process that a peer's new address leads to", async () => {
    let newest = 1;
    const refuse = ({ incarnation }: PeerHello) => (incarnation < newest ? "you are older" : undefined);
    const [one, two] = [await started(1), await started(2, { refuse })];
    acquaint(one, two);
    await until(() => one.events.length === 1 && two.events.length === 1);
    newest = 2;
    const again = await started(1, { hello: { incarnation: 2 } });
    acquaint(again, two);
    await until(() => again.events.length === 1 && two.events.length === 3);
    expect(two.events).toEqual(["up 1", "down 1", "up 1"]);
    expect(two.hellos[1]?.incarnation).toBe(2);
    await until(() => one.events.includes("refused 2: you are older"));
    expect(one.events.slice(0, 2)).toEqual(["up 2", "down 2"]);
  });

  it.each(["lower", "higher"])("dials again after the %s number resets the link", async (role) => {
    const [one, two] = await linkedPair();
    if (role === "lower") one.transport.reset(2, "it broke the protocol");
    else two.transport.reset(1, "it broke the protocol");
    expect([...one.events, ...two.events], "no callback inside a call").toEqual(["up 2", "up 1"]);
    await until(() => one.events.length === 3 && two.events.length === 3);
    expect(one.events).toEqual(["up 2", "down 2", "up 2"]);
    expect(two.events).toEqual(["up 1", "down 1", "up 1"]);
  });

  it("closes links to nodes no longer listed, and does not dial them", async () => {
    const [one, two, three] = await mesh(3);
    if (!one || !two || !three) throw new Error("a mesh of three");
    running.push(one, two, three);
    one.transport.setPeers([three.peer]);
    await until(() => two.events.includes("down 1"));
    await until(() => one.events.includes("down 2"));
    one.transport.setPeers([two.peer, three.peer]);
    await until(() => one.events.at(-1) === "up 2");
    expect(one.events).not.toContain("down 3");
  });

  it("takes frames at the limit, both ways at once, and neither side waits for the other for ever", async () => {
    const [one, two] = await linkedPair();
    const longest = Buffer.alloc(FRAME_BYTES_MAX, 0x5a);
    for (let i = 0; i < 3; i += 1) {
      one.transport.send(2, longest);
      two.transport.send(1, longest);
    }
    await until(() => one.frames.length === 3 && two.frames.length === 3);
    expect([...one.frames, ...two.frames].every(({ frame }) => frame.equals(longest))).toBe(true);
  });

  it("ends the link over a frame beyond the limit, and sends nothing after it", async () => {
    const [one, two] = await linkedPair();
    one.transport.send(2, Buffer.alloc(FRAME_BYTES_MAX + 1));
    one.transport.send(2, Buffer.from("late"));
    await until(() => one.events.length === 3 && two.events.length === 3);
    expect(one.events).toEqual(["up 2", "down 2", "up 2"]);
    expect(two.events).toEqual(["up 1", "down 1", "up 1"]);
    expect(two.frames).toEqual([]);
  });

  it("ends a link whose queue grows beyond its bound", async () => {
    const [one, two] = [await started(1, { limits: { queueBytes: 1_000 } }), await started(2)];
    acquaint(one, two);
    await until(() => one.events.length === 1);
    for (let i = 0; i < 11; i += 1) one.transport.send(2, Buffer.alloc(100));
    expect(one.transport.queuedBytes(2)).toBe(0);
    await until(() => one.events.includes("down 2"));
  });

  it("reports a port that is taken", async () => {
    const one = await started(1);
    const two = new TestNode(2, { listenAddress: one.address });
    await expect(two.transport.listen()).rejects.toThrow(
      new RegExp(`cannot listen for peers on ${one.address}.*EADDRINUSE`),
    );
    await two.close();
  });

  it("must listen before it starts", () => {
    const node = new TestNode(1, {});
    const handler = { onHello: () => undefined, onUp() {}, onFrame() {}, onDown() {}, onRefused() {} };
    expect(() => node.transport.start(node.hello, handler)).toThrow(/await listen\(\) before start/);
  });

  it("survives an address that is none", async () => {
    const one = await started(1);
    one.transport.setPeers([{ number: 2, nodeId: "node-2", address: "::::not an address" }]);
    const two = await started(2);
    acquaint(one, two);
    await until(() => one.events.includes("up 2"));
  });

  it("closes more than once, tells both sides, and leaves nothing open", async () => {
    const before = process.getActiveResourcesInfo().filter(isOurs).length;
    const nodes = await mesh(3);
    await Promise.all(nodes.flatMap((node) => [node.close(), node.close()]));
    for (const node of nodes) {
      const downs = node.events.filter((event) => event.startsWith("down"));
      expect(new Set(downs).size).toBe(2);
      expect(downs.length).toBe(2);
    }
    await until(() => process.getActiveResourcesInfo().filter(isOurs).length <= before);
  });

  it("closes when it never listened", async () => {
    await new TestNode(1, {}).close();
  });
});

function isOurs(resource: string): boolean {
  return resource.startsWith("TCP") || resource === "Timeout";
}
