/** How a read of a partition ends that its client does not read to the end, and goes on where little is to be sent. */

import { EventEmitter } from "node:events";
import { Metadata } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { AbsentNode } from "../../../../src/node/index.js";
import type { PartitionReadHandle } from "../../../../src/replication/index.js";
import { BackupTurns } from "../../../../src/server/admin/backup-turns.js";
import { readPartition } from "../../../../src/server/admin/partition-reading.js";
import { rememberCaller, trustedCaller } from "../../../../src/server/requests/caller.js";
import { CallsInFlight } from "../../../../src/server/requests/unary-call.js";
import { fakeLayout } from "../fake-node.js";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
});
afterEach(() => {
  vi.useRealTimers();
});

class FakeStream extends EventEmitter {
  readonly request = {
    partition: 0,
    clusterId: "",
    since: Buffer.alloc(0),
    bucket: "",
    prefix: Buffer.alloc(0),
  };
  readonly metadata = new Metadata();
  cancelled = false;
  /** Of replies that are not on their way yet. */
  readonly waiting: (() => void)[] = [];
  isEnded = false;
  /** Whether the client reads whatever is sent. */
  isRead = false;
  /** When each reply was sent. */
  readonly sentAtMs: number[] = [];

  write(_reply: object, done: () => void): void {
    this.sentAtMs.push(performance.now());
    if (this.isRead) done();
    else this.waiting.push(done);
  }

  end(): void {
    this.isEnded = true;
  }
}

class Reading {
  readonly stream = new FakeStream();
  readonly calls = new CallsInFlight();
  readonly close = vi.fn();
  readonly audit = { begun: vi.fn() };
  readonly outcome: ReturnType<typeof readPartition>;

  constructor(next: PartitionReadHandle["next"] = (done) => done({ kind: "page", rows: [], isLast: true })) {
    const read: PartitionReadHandle = {
      clock: new VersionVector(),
      position: new VersionVector(),
      isComplete: true,
      takenAtMs: 1,
      unheardRegions: [],
      holdsSince: undefined,
      next,
      close: this.close,
    };
    const present = new AbsentNode("NOT_READY", "only reads of partitions are expected");
    present.readPartition = (_plan, done) => done(read);
    rememberCaller(this.stream.metadata, trustedCaller("ann"));
    this.outcome = readPartition(this.stream, {
      audit: this.audit,
      node: { layout: fakeLayout(), present },
      limits: { keyBytes: 100 },
      turns: new BackupTurns(this.calls),
      draining: this.calls.draining,
    });
  }
}

it("a read closes its snapshot when its client has read nothing for a minute", async () => {
  const reading = new Reading();
  await vi.advanceTimersByTimeAsync(59_000);
  expect(reading.close).not.toHaveBeenCalled();
  expect(reading.audit.begun).toHaveBeenCalledExactlyOnceWith("ann", "backup", reading.stream.request);
  reading.stream.waiting.shift()?.();
  await vi.advanceTimersByTimeAsync(59_000);
  expect(reading.close).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(await reading.outcome).toMatchObject({ reason: "DEADLINE_PASSED" });
  expect(reading.close).toHaveBeenCalledOnce();
  expect(reading.stream.isEnded).toBe(false);
});

it("a read closes its snapshot when its client has gone, or the node shuts down", async () => {
  const left = new Reading();
  await vi.advanceTimersByTimeAsync(0);
  left.stream.cancelled = true;
  left.stream.emit("cancelled");
  expect(await left.outcome).toBeUndefined();
  expect(left.close).toHaveBeenCalled();
  const drained = new Reading();
  await vi.advanceTimersByTimeAsync(0);
  void drained.calls.idle();
  expect(await drained.outcome).toMatchObject({ reason: "DRAINING" });
  expect(drained.close).toHaveBeenCalledOnce();
});

it("a read goes on, and its client hears of it every few seconds, while the node comes upon no rows", async () => {
  const [pages, pageMs] = [150, 1_000];
  let read = 0;
  const reading = new Reading((done) => {
    read += 1;
    const isLast = read === pages;
    setTimeout(() => done({ kind: "page", rows: [], isLast }), pageMs);
  });
  reading.stream.isRead = true;
  for (let step = 0; step < 2 * pages; step++) await vi.advanceTimersByTimeAsync(pageMs);
  expect(await reading.outcome).toBeUndefined();
  const { sentAtMs } = reading.stream;
  const silentMs = sentAtMs.slice(1).map((atMs, index) => atMs - (sentAtMs[index] ?? 0));
  expect(Math.max(...silentMs)).toBeLessThanOrEqual(5_000);
  expect(sentAtMs.length).toBeLessThan(pages);
});
