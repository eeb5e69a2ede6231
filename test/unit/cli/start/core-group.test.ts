/** When a host stops the processes of its cores, and what it tells its first core of the others. The processes are played here. */
import { fork } from "node:child_process";
import { EventEmitter } from "node:events";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { CoreGroup } from "../../../../src/cli/start/core-group.js";
import type { CoreCommand } from "../../../../src/cli/start/core-messages.js";

vi.mock("node:child_process", () => ({ fork: vi.fn(() => new PlayedProcess()) }));

class PlayedProcess extends EventEmitter {
  readonly connected = true;
  readonly stdout = null;
  readonly stderr = null;
  readonly commands: CoreCommand[] = [];
  isToldToStop = false;
  isFrozen = false;
  startProblem: string | undefined;

  send(command: CoreCommand): void {
    this.commands.push(command);
    if (command.kind === "stop") this.isToldToStop = true;
    if (command.kind === "probe" && !this.isFrozen) queueMicrotask(() => this.answer());
  }

  answer(): void {
    this.emit("message", { kind: "probed", problem: this.startProblem });
  }

  kill(): void {
    this.emit("close", null, "SIGKILL");
  }

  endAsSecondHistory(): void {
    this.emit("message", { kind: "failed", message: "saved", isMisuse: false, isSecondHistory: true });
    this.emit("close", 1, null);
  }
}

/** Starts a group on fake timers, and returns it with the processes of its cores. */
function groupOf(...ids: readonly string[]) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  vi.mocked(fork).mockClear();
  const group = new CoreGroup(new Map(ids.map((id) => [id, { settings: {} }])), new Set(), () => {});
  return { group, cores: vi.mocked(fork).mock.results.map(({ value }) => value) };
}

/** The first core has saved its writes and ended, the second one still saves, and the third one has heard nothing. */
function secondHistory() {
  const { cores, group } = groupOf("quick", "slow", "unaware");
  const [quick, slow, unaware] = cores;
  slow.emit("message", { kind: "saves" });
  quick.endAsSecondHistory();
  return { group, slow, unaware };
}

it("a host of a second history waits for a core that saves its writes, and then stops the rest", () => {
  const { slow, unaware } = secondHistory();
  vi.advanceTimersByTime(600_000);
  expect(slow.isToldToStop).toBe(false);
  slow.endAsSecondHistory();
  vi.advanceTimersByTime(10_000);
  expect(unaware.isToldToStop).toBe(true);
});

it("a host that is told to stop does not wait for such a core", () => {
  const { group } = secondHistory();
  group.stop();
  vi.advanceTimersByTime(30_000);
  expect(group.running).toEqual([]);
});

it("a host ends well if a signal to stop reaches a core that still loads", async () => {
  const { cores, group } = groupOf("loading", "running");
  const [loading, running] = cores;
  loading.emit("close", null, "SIGTERM");
  expect(running.isToldToStop).toBe(true);
  running.emit("close", 0, null);
  expect(await group.ended).toBeUndefined();
});

describe("what the first core is told of the others", () => {
  /** All three cores take requests, but for the last one if `isLastReady` is false. */
  function host(isLastReady = true) {
    const { cores, group } = groupOf("core-1", "core-2", "core-3");
    const [first, second, third] = cores;
    for (const core of isLastReady ? [first, second, third] : [first, second])
      core.emit("message", { kind: "ready", isEmpty: false, peers: [] });
    const ask = async (meanwhile = () => {}): Promise<string | undefined> => {
      first.commands.length = 0;
      first.emit("message", { kind: "probe" });
      meanwhile();
      await vi.advanceTimersByTimeAsync(1_000);
      const answers = first.commands.filter(({ kind }: CoreCommand) => kind !== "stop");
      expect(answers).toMatchObject([{ kind: "probed" }]);
      return answers[0].problem;
    };
    return { ask, group, second, third };
  }

  it("is their state at the time of the question", async () => {
    const { ask, third } = host();
    expect(await ask()).toBeUndefined();
    third.startProblem = "it catches up";
    expect(await ask()).toBe("core-3: it catches up");
    third.startProblem = undefined;
    expect(await ask()).toBeUndefined();
  });

  it("names a core that does not take requests yet", async () => {
    const { ask, third } = host(false);
    expect(await ask()).toBe("core-3: it is starting");
    third.emit("message", { kind: "waits", reason: "it meets the members" });
    expect(await ask()).toBe("core-3: it meets the members");
  });

  it("names a frozen core, which is sent one question however long that lasts", async () => {
    const { ask, second } = host();
    expect(await ask()).toBeUndefined();
    second.isFrozen = true;
    second.commands.length = 0;
    for (let asked = 0; asked < 3; asked += 1)
      expect(await ask()).toBe("core-2: its process does not answer");
    expect(second.commands).toEqual([{ kind: "probe" }]);
    second.isFrozen = false;
    second.answer();
    expect(await ask()).toBeUndefined();
  });

  it.each([
    ["has left", { kind: "left", message: "" }, 0],
    ["was removed", { kind: "failed", message: "", isMisuse: false, isRemoved: true }, 1],
  ])("leaves out a core that %s, also amid a question", async (_how, last, code) => {
    const { ask, second } = host();
    second.isFrozen = true;
    const end = (): void => {
      second.emit("message", last);
      second.emit("close", code, null);
    };
    expect(await ask(end)).toBeUndefined();
    expect(await ask()).toBeUndefined();
  });

  it("names a core that has crashed, also amid a question", async () => {
    const { ask, second } = host();
    expect(await ask(() => second.kill())).toBe("core-2: it has failed, so this host is shutting down");
  });

  it("names a core of a second history while the others still run", async () => {
    const { ask, second } = host();
    second.endAsSecondHistory();
    expect(await ask()).toBe("core-2: it has failed, so this host is shutting down");
  });

  it("is that the host stops, if it does", async () => {
    const { ask, group } = host();
    expect(await ask(() => group.stop())).toBe("this host is shutting down");
  });

  it("leaves no timer behind when the host ends amid a question", async () => {
    const { group, second } = host();
    second.isFrozen = true;
    vi.mocked(fork).mock.results[0]?.value.emit("message", { kind: "probe" });
    group.kill();
    await group.ended;
    expect(vi.getTimerCount()).toBe(0);
  });
});
