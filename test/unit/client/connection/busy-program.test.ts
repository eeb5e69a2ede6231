/** A program that computes for longer than its calls may take, while their answers wait in the sockets. */
import { EventEmitter } from "node:events";
import type { ClientReadableStream } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { PageStream } from "../../../../src/client/calls/page-stream.js";
import type { KvStub } from "../../../../src/client/channels/channel.js";
import type { NodeCalls } from "../../../../src/client/connection/node-calls.js";
import { Pipeline } from "../../../../src/client/connection/pipeline.js";
import { CallOperation } from "../../../../src/client/connection/pipelined-operations.js";
import { sharedTimeouts } from "../../../../src/client/routing/shared-timeouts.js";
import { beginPipelineFrame, type PipelineReply, writeReply } from "../../../../src/codec/index.js";
import { HELLO } from "../pipelined-node.js";

const TIMEOUT_MS = 1_000;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Timers ring at its end, before anything is read. */
function compute(): void {
  vi.advanceTimersByTime(5 * TIMEOUT_MS);
}

const turn = (): Promise<void> => new Promise((over) => setImmediate(over));

/** The connection to a node: what the node sends is read when the test says so. */
class Connection extends EventEmitter {
  write(): void {}
  end(): void {}
  cancel(): void {}

  read(...replies: readonly PipelineReply[]): void {
    const frame = beginPipelineFrame();
    for (const reply of replies) writeReply(frame, reply);
    this.emit("data", { frame: frame.take() });
  }
}

it("gets the answer to a call", async () => {
  const connection = new Connection();
  const pipeline = new Pipeline({ pipeline: () => connection } as unknown as KvStub, "test", {} as NodeCalls);
  onTestFinished(() => pipeline.close());
  connection.read(HELLO);
  const outcomes: unknown[] = [];
  const call = { method: "Get", body: Buffer.alloc(0) };
  const alone = (): never => {
    throw new Error("it goes with the others");
  };
  const deadlineMs = performance.now() + TIMEOUT_MS;
  const told = (error: Error | null, reply?: string): void => void outcomes.push(error ?? reply);
  pipeline.ask(new CallOperation(call, String, {}, alone, deadlineMs, told));
  await turn();
  compute();
  connection.read({ kind: "reply", id: 1, body: Buffer.from("there") });
  await turn();
  expect(outcomes).toEqual(["there"]);
});

it("asks no other node meanwhile", async () => {
  const timeouts = sharedTimeouts();
  const wake = vi.fn();
  const call = { wakeAtMs: performance.now() + TIMEOUT_MS, wake };
  timeouts.add(call);
  compute();
  timeouts.delete(call);
  await turn();
  expect(wake).not.toHaveBeenCalled();
});

it("gets the next page of a scan", async () => {
  const connection = new Connection();
  const pages = new PageStream<string>(() => connection as unknown as ClientReadableStream<string>);
  const page = pages.next({ timeoutMs: TIMEOUT_MS, signal: undefined });
  compute();
  connection.emit("data", "page");
  expect(await page).toBe("page");
});
