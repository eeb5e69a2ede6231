/** When a host stops the processes of its cores. The processes are played here. */
import { fork } from "node:child_process";
import { EventEmitter } from "node:events";
import { expect, it, onTestFinished, vi } from "vitest";
import { CoreGroup } from "../../../../src/cli/start/core-group.js";
import type { CoreCommand } from "../../../../src/cli/start/core-messages.js";

vi.mock("node:child_process", () => ({ fork: vi.fn(() => new PlayedProcess()) }));

class PlayedProcess extends EventEmitter {
  readonly connected = true;
  readonly stdout = null;
  readonly stderr = null;
  isToldToStop = false;

  send({ kind }: CoreCommand): void {
    if (kind === "stop") this.isToldToStop = true;
  }

  kill(): void {
    this.emit("close", null, "SIGKILL");
  }

  endAsSecondHistory(): void {
    this.emit("message", { kind: "failed", message: "saved", isMisuse: false, isSecondHistory: true });
    this.emit("close", 1, null);
  }
}

/** The first core has saved its writes and ended, the second one still saves, and the third one has heard nothing. */
function secondHistory() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  vi.mocked(fork).mockClear();
  const nodes = new Map(["quick", "slow", "unaware"].map((id) => [id, { settings: {} }]));
  const group = new CoreGroup(nodes, new Set(), () => {});
  const [quick, slow, unaware] = vi.mocked(fork).mock.results.map(({ value }) => value);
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
