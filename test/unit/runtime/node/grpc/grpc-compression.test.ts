import { randomBytes } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import { describe, expect, it, onTestFinished } from "vitest";
import { FrameCompression, inflated } from "../../../../../src/runtime/node/grpc/grpc-compression.js";
import { acquaint, TestNode, until } from "./grpc-test-node.js";

const text = (bytes: number, word = "a value "): Buffer => Buffer.alloc(bytes, word);

function compressed(compression: FrameCompression, frame: Buffer): Promise<Buffer | undefined> {
  return new Promise((resolve) => compression.compress(frame, resolve));
}

describe("the compression of frames", () => {
  it.each([1_000, 2 ** 20])("shortens one of %i bytes, and counts what that saved", async (bytes) => {
    const compression = new FrameCompression();
    const deflated = (await compressed(compression, text(bytes))) ?? Buffer.alloc(0);
    expect(inflated(deflated, bytes)?.equals(text(bytes))).toBe(true);
    expect(compression.savedBytes).toBe(bytes - deflated.length);
    expect(deflated.length).toBeLessThan(bytes / 10);
  });

  it("leaves a short frame as it is", async () => {
    expect(await compressed(new FrameCompression(), text(200))).toBeUndefined();
  });

  it("pauses after a frame that did not get shorter, and goes on later", async () => {
    const compression = new FrameCompression();
    expect(await compressed(compression, randomBytes(1_000))).toBeUndefined();
    expect(await compressed(compression, text(1_000))).toBeUndefined();
    expect(compression.savedBytes).toBe(0);
    for (let frames = 0; frames < 20; frames++) await compressed(compression, text(1_000));
    expect(compression.savedBytes).toBeGreaterThan(9_000);
  });

  it("is undone only up to a limit, and only of whole frames", () => {
    const deflated = deflateRawSync(text(1_000));
    expect(inflated(deflated, 999)).toBeUndefined();
    expect(inflated(deflated.subarray(0, -2), 1_000)).toBeUndefined();
  });
});

describe("a link of which one side compresses", () => {
  it("carries frames of all kinds in their order, both ways", async () => {
    const one = await new TestNode(1, { isCompressedTo: ({ number }) => number === 2 }).start();
    const two = await new TestNode(2, {}).start();
    onTestFinished(async () => void (await Promise.all([one.close(), two.close()])));
    acquaint(one, two);
    await until(() => one.events.length === 1 && two.events.length === 1);
    const frames = [
      text(2 ** 21, "long "),
      text(10),
      text(5_000),
      randomBytes(600),
      text(2 ** 18),
      text(700),
    ];
    for (const frame of frames) {
      one.transport.send(2, frame);
      two.transport.send(1, frame);
    }
    for (const node of [one, two]) {
      await until(() => node.frames.length === frames.length);
      expect(node.frames.map(({ frame }, at) => frames[at]?.equals(frame))).toEqual(frames.map(() => true));
    }
    await until(() => one.transport.queuedBytes(2) === 0);
    expect(one.transport.savedBytes(2)).toBeGreaterThan(2_000_000);
    expect(one.transport.receivedBytes(2) - two.transport.receivedBytes(1)).toBeGreaterThan(2_000_000);
    expect(two.transport.savedBytes(1)).toBe(0);
  });
});
