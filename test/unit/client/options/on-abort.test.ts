import { getEventListeners } from "node:events";
import { describe, expect, it, vi } from "vitest";
import { onAbort, onAbortUntil } from "../../../../src/client/options/on-abort.js";

describe("calls that wait for one signal", () => {
  it("share one listener, and leave none behind", () => {
    const { signal } = new AbortController();
    const ends = Array.from({ length: 20 }, () => onAbort(signal, () => undefined));
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
    for (const end of ends) end();
    expect(getEventListeners(signal, "abort")).toEqual([]);
    onAbort(signal, () => undefined);
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
  });

  it("are all told when it fires, but for those that ended before", () => {
    const controller = new AbortController();
    const told: string[] = [];
    onAbort(controller.signal, () => told.push("first"));
    const end = onAbort(controller.signal, () => told.push("ended"));
    onAbort(controller.signal, () => told.push("last"));
    end();
    end();
    controller.abort();
    expect(told).toEqual(["first", "last"]);
  });
});

describe("a wait for a signal that lasts until another one fires", () => {
  it.each([
    ["signal", 1],
    ["over", 0],
    ["cancel", 0],
  ] as const)("leaves no listener on either after %s", (end, told) => {
    const [own, over] = [new AbortController(), new AbortController()];
    const aborted = vi.fn();
    const cancel = onAbortUntil(over.signal, own.signal, aborted);
    ({ signal: () => own.abort(), over: () => over.abort(), cancel })[end]();
    expect([own, over].flatMap(({ signal }) => getEventListeners(signal, "abort"))).toEqual([]);
    expect(aborted).toHaveBeenCalledTimes(told);
  });

  it("does not begin if the other one has fired", () => {
    const { signal } = new AbortController();
    onAbortUntil(AbortSignal.abort(), signal, () => undefined);
    expect(getEventListeners(signal, "abort")).toEqual([]);
  });
});
