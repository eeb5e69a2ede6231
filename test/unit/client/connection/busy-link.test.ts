/** A link over which more is to be sent than it takes at once. */
import { EventEmitter } from "node:events";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { KvStub } from "../../../../src/client/channels/channel.js";
import type { AttemptCall, NodeCalls } from "../../../../src/client/connection/node-calls.js";
import { Pipeline } from "../../../../src/client/connection/pipeline.js";
import { PipelinedOperation } from "../../../../src/client/connection/pipelined-operation.js";
import { type ByteWriter, beginPipelineFrame, writeReply } from "../../../../src/codec/index.js";
import { HELLO } from "../pipelined-node.js";

/** A stream that keeps what it is given until the test lets it go. */
class SlowStream extends EventEmitter {
  readonly #unsent: (() => void)[] = [];

  write(_message: unknown, sent: () => void): void {
    this.#unsent.push(sent);
  }

  /** Sends the oldest frame. */
  sendOne(): void {
    this.#unsent.shift()?.();
  }

  greet(): void {
    const frame = beginPipelineFrame();
    writeReply(frame, HELLO);
    this.emit("data", { frame: frame.take() });
  }

  end(): void {}
  cancel(): void {}
}

class Sent extends PipelinedOperation {
  readonly isWrite: boolean;
  readonly bytes: number;
  readonly #order: string[];

  constructor(order: string[], isWrite: boolean, bytes: number) {
    super(performance.now() + 60_000);
    this.#order = order;
    this.isWrite = isWrite;
    this.bytes = bytes;
  }

  write(writer: ByteWriter): void {
    this.#order.push(this.isWrite ? "put" : "get");
    writer.bytes(Buffer.alloc(this.bytes));
  }

  answered(): void {}
  failed(): void {}

  protected askAlone(): AttemptCall {
    return this;
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function overfilled() {
  const stream = new SlowStream();
  const pipeline = new Pipeline({ pipeline: () => stream } as unknown as KvStub, "test", {} as NodeCalls);
  onTestFinished(() => pipeline.close());
  stream.greet();
  const order: string[] = [];
  const puts = Array.from({ length: 40 }, () => new Sent(order, true, 50_000));
  for (const put of puts) pipeline.ask(put);
  await turn();
  return { order, pipeline, puts, stream };
}

describe("over a link that is full", () => {
  it("the node counts as silent once nothing has left or arrived for a second", async () => {
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { puts, stream } = await overfilled();
    for (const move of [() => stream.sendOne(), () => stream.greet(), () => undefined]) {
      vi.advanceTimersByTime(900);
      expect(puts.at(-1)).toMatchObject({ hasLeft: false, isHeldBack: true });
      move();
    }
    vi.advanceTimersByTime(200);
    expect(puts.at(-1)).toMatchObject({ hasLeft: false, isHeldBack: false });
  });

  it("a read overtakes the values that wait, and nobody takes the node for silent", async () => {
    const { order, pipeline, puts, stream } = await overfilled();
    const sentAtOnce = order.length;
    expect(sentAtOnce).toBeLessThan(30);
    expect(puts.at(-1)).toMatchObject({ hasLeft: false, isHeldBack: true });
    pipeline.ask(new Sent(order, false, 20));
    await turn();
    expect(order).toHaveLength(sentAtOnce);
    for (let left = 0; order.length === sentAtOnce && left < 40; left++) stream.sendOne();
    expect(order[sentAtOnce]).toBe("get");
  });
});
