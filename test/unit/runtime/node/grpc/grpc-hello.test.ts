import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { INCARNATION_MAX } from "../../../../../src/causality/index.js";
import { decodeHello, encodeHello } from "../../../../../src/runtime/node/grpc/grpc-hello.js";
import { DEFAULT_TRANSPORT_LIMITS, serverOptions } from "../../../../../src/runtime/node/grpc/grpc-limits.js";
import { peerService } from "../../../../../src/wire/index.js";

const MESSAGE_LIMIT = "grpc.max_receive_message_length";
const uint32 = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const id = fc.string({ unit: "grapheme", minLength: 1, maxLength: 60 });

describe("a Hello", () => {
  it("comes out as it went in", async () => {
    const hello = fc.record({
      clusterId: id,
      nodeId: id,
      number: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
      incarnation: fc.integer({ min: 1, max: INCARNATION_MAX }),
      instance: fc
        .bigInt({ min: 0n, max: 2n ** 64n - 1n })
        .map((bits) => bits.toString(16).padStart(16, "0")),
      protocolVersion: uint32,
      features: uint32,
      layout: fc.option(
        fc.uint8Array({ minLength: 1, maxLength: 20 }).map((bytes) => Buffer.from(bytes)),
        { nil: undefined },
      ),
    });
    await fc.assert(
      fc.property(hello, (sent) => {
        const bytes = peerService.Exchange.requestSerialize({ hello: encodeHello(sent) });
        const { hello: received } = peerService.Exchange.requestDeserialize(bytes);
        expect(received && decodeHello(received)).toEqual(sent);
      }),
    );
  });

  it("has room for the layout of a cluster in which 65,536 partitions move", () => {
    const moves = Array.from({ length: 2 ** 16 }, (_, partition) => ({
      partition,
      step: "leave",
      since: 4,
      replicas: [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((member) => (partition * 40_503) % (member + 7) !== 0),
    }));
    const layout = Buffer.from(JSON.stringify({ moves }));
    expect(layout.length).toBeGreaterThan(4 * 2 ** 20);
    const hello = { clusterId: "c", nodeId: "n", number: 1, incarnation: 1, instance: "0".repeat(16) };
    const sent = { ...hello, protocolVersion: 1, features: 0, layout };
    const bytes = peerService.Exchange.requestSerialize({ hello: encodeHello(sent) });
    const { [MESSAGE_LIMIT]: limit } = serverOptions(DEFAULT_TRANSPORT_LIMITS);
    expect(bytes.length).toBeLessThan(Number(limit));
    const { hello: received } = peerService.Exchange.requestDeserialize(bytes);
    const decoded = received && decodeHello(received);
    expect(typeof decoded === "object" && decoded?.layout?.equals(layout)).toBe(true);
  });

  it.each(["0", String(2 ** 53), String(2n ** 64n - 1n)])("with incarnation %s is refused", (incarnation) => {
    const sent = {
      clusterId: "c",
      nodeId: "n",
      number: 1,
      incarnation,
      instance: "1",
      protocolVersion: 1,
      features: 0,
    };
    const bytes = peerService.Exchange.requestSerialize({ hello: sent });
    const { hello } = peerService.Exchange.requestDeserialize(bytes);
    expect(hello && decodeHello(hello)).toMatch(/^Hello without incarnation/);
  });
});
