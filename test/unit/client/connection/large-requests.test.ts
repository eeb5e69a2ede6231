import { describe, expect, it, onTestFinished, vi } from "vitest";
import { LargeRequests } from "../../../../src/client/connection/large-requests.js";
import type {
  AttemptCallback,
  AttemptOptions,
  NodeCall,
} from "../../../../src/client/connection/node-calls.js";
import { attemptFailure } from "../../../../src/client/errors/attempt-failure.js";
import { AtollError } from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

const MIB = 1024 * 1024;

/** A queue on virtual time, over a connection that takes a request when the test says so. */
function slowConnection() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const queue = new LargeRequests();
  const calls = new Map<string, { options: AttemptOptions; done: AttemptCallback<string> }>();
  const errors = new Map<string, AtollError>();
  const call: NodeCall<string, string> = (name, options, done) => {
    if (name === "refused") throw new Error("Channel has been shut down");
    calls.set(name, { options, done });
    return { cancel: () => done(new Error("cancelled")) };
  };
  const ask = (name: string, bytes = MIB, timeoutMs = 60_000) =>
    queue.ask(call, name, bytes, { deadlineMs: performance.now() + timeoutMs }, (error) => {
      if (error !== null) errors.set(name, AtollError.from(error));
    });
  return {
    ask,
    errors,
    begun: () => [...calls.keys()],
    take: (name: string) => calls.get(name)?.options.onSent?.(),
    answer: (name: string) => calls.get(name)?.done(null, "done"),
  };
}

function expectNeverSent(error: AtollError | undefined): void {
  expect(error && attemptFailure(error)).toMatchObject({ mayHaveArrived: false });
}

describe("large requests", () => {
  it("leave in order, a mebibyte at a time", () => {
    const { answer, ask, begun, take } = slowConnection();
    for (const name of ["a", "b", "c", "d"]) ask(name, 0.6 * MIB);
    expect(begun()).toEqual(["a", "b"]);
    take("a");
    expect(begun()).toEqual(["a", "b", "c"]);
    answer("a");
    expect(begun()).toEqual(["a", "b", "c"]);
  });

  it("make room when they end before they have left, and are never sent once they are cancelled", () => {
    const { ask, begun } = slowConnection();
    const [first, second, third] = ["a", "b", "c"].map((name) => ask(name));
    second?.cancel();
    first?.cancel();
    expect(begun()).toEqual(["a", "c"]);
    expect([second?.hasLeft, third?.hasLeft]).toEqual([false, true]);
    expect(vi.getTimerCount()).toBe(0);
  });

  it.each([
    { leavingMs: 300, silentMs: 1_000 },
    { leavingMs: 3_000, silentMs: 6_000 },
  ])("take the node for silent after $silentMs ms if the last one took $leavingMs ms to leave", (times) => {
    const { ask, take } = slowConnection();
    const last = ["a", "b", "c"].map((name) => ask(name)).at(-1);
    vi.advanceTimersByTime(times.leavingMs);
    take("a");
    vi.advanceTimersByTime(times.silentMs - 100);
    expect(last).toMatchObject({ hasLeft: false, isHeldBack: true });
    vi.advanceTimersByTime(200);
    expect(last).toMatchObject({ hasLeft: false, isHeldBack: false });
  });

  it("fail without a doubt if they still wait shortly before their deadline", () => {
    const { ask, begun, errors, take } = slowConnection();
    ask("a");
    ask("hasty", MIB, 100);
    ask("late", MIB, 500);
    vi.advanceTimersByTime(200);
    expectNeverSent(errors.get("hasty"));
    // The program is busy, so the timer of this request has not run yet.
    const busy = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 290);
    take("a");
    busy.mockRestore();
    expectNeverSent(errors.get("late"));
    expect(begun()).toEqual(["a"]);
  });

  it("fail without a doubt if their connection was closed meanwhile", () => {
    const { ask, begun, errors, take } = slowConnection();
    for (const name of ["a", "refused", "c"]) ask(name);
    take("a");
    expectNeverSent(errors.get("refused"));
    expect(begun()).toEqual(["a", "c"]);
  });

  it("arrive one after the other over gRPC, without waiting for answers", async () => {
    const cluster = await FakeCluster.start({ eu: 1 }, 1);
    const [db, node] = [await cluster.connect(), cluster.node("eu-1")];
    node.behaviour = { does: "stall" };
    const stop = new AbortController();
    const { signal } = stop;
    const files = db.register<Buffer>("files");
    const writes = Promise.allSettled([
      files.put("long", Buffer.alloc(MIB - 1_000), { signal }),
      files.put("second", Buffer.alloc(MIB - 1_000), { signal }),
      files.putMany([{ key: "short", value: Buffer.alloc(100_000) }], { signal }),
    ]);
    const arrived = () => node.received.map(({ method }) => method).filter((name) => name !== "getLayout");
    await expect.poll(() => arrived().length, { timeout: 15_000 }).toBe(3);
    stop.abort();
    await writes;
    expect(arrived()[0]).toBe("put");
  });
});
