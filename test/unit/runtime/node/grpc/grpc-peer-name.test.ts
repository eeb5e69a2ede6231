import type { LookupAddress } from "node:dns";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { PeerName } from "../../../../../src/runtime/node/grpc/grpc-peer-name.js";

let lookups: { resolve(found: LookupAddress[]): void; reject(error: Error): void }[];
let name: PeerName;

beforeEach(() => {
  vi.useFakeTimers();
  lookups = [];
  name = new PeerName(
    { address: "peer.test:7401" },
    () => new Promise((resolve, reject) => lookups.push({ resolve, reject })),
  );
});
afterEach(() => void vi.useRealTimers());

/** Has the hosts of each answer. */
function dial(): { readonly answers: unknown[][]; readonly cancel: () => void } {
  const answers: unknown[][] = [];
  const cancel = name.resolve((found) =>
    answers.push(found.map(({ addresses }) => Reflect.get(addresses[0] ?? {}, "host"))),
  );
  return { answers, cancel };
}

async function find(address: string): Promise<void> {
  lookups.at(-1)?.resolve([{ address, family: 4 }]);
  await vi.advanceTimersByTimeAsync(0);
}

it("has one lookup under way, however many dials give up meanwhile", async () => {
  const first = dial();
  await vi.advanceTimersByTimeAsync(5_000);
  first.cancel();
  const second = dial();
  expect(lookups).toHaveLength(1);
  await find("127.0.0.1");
  expect([first.answers, second.answers]).toEqual([[], [["127.0.0.1"]]]);
});

it("takes the last address while a lookup is late, and the new one afterwards", async () => {
  dial();
  await find("127.0.0.1");
  const late = dial();
  await vi.advanceTimersByTimeAsync(1_000);
  await find("127.0.0.2");
  const next = dial();
  await vi.advanceTimersByTimeAsync(1_000);
  expect([late.answers, next.answers]).toEqual([[["127.0.0.1"]], [["127.0.0.2"]]]);
});

it("tells whether a dial still waits for the name server", async () => {
  dial();
  expect(name.isAwaited).toBe(true);
  await find("127.0.0.1");
  dial();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(name.isAwaited).toBe(false);
});

it("prefers a lookup that is in time, and leaves no timer", async () => {
  dial();
  await find("127.0.0.1");
  const { answers } = dial();
  await find("127.0.0.2");
  expect(answers).toEqual([["127.0.0.2"]]);
  expect(vi.getTimerCount()).toBe(0);
});

it.each([
  ["EAI_AGAIN", ["127.0.0.1"]],
  ["ENOTFOUND", []],
])("keeps the last address only if the name server does not answer: %s", async (code, hosts) => {
  dial();
  await find("127.0.0.1");
  const { answers } = dial();
  lookups.at(-1)?.reject(Object.assign(new Error(code), { code }));
  await vi.advanceTimersByTimeAsync(0);
  expect(answers).toEqual([hosts]);
});

it("looks up one name at a time of those that have timed out, and others and the own region beside it", async () => {
  const asked: string[] = [];
  const lookUp = (host: string): Promise<LookupAddress[]> => {
    asked.push(host);
    // The name that is well is answered as late as the others, because it has waited behind them.
    return new Promise((resolve, reject) =>
      setTimeout(() => (host === "well" ? resolve([]) : reject({ code: "EAI_AGAIN" })), 10_000),
    );
  };
  const names = ["lost-1", "lost-2", "own", "well"].map(
    (host) => new PeerName({ address: `${host}:7401`, isInOwnRegion: host === "own" }, lookUp),
  );
  const dialAll = (): Promise<unknown> => {
    for (const each of names) each.resolve(() => undefined);
    return vi.advanceTimersByTimeAsync(0);
  };
  await dialAll();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(asked.splice(0)).toHaveLength(4);
  await dialAll();
  await dialAll();
  expect(asked.splice(0).sort()).toEqual(["lost-1", "own", "well"]);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(asked).toEqual(["lost-2"]);
});

it.each(["127.0.0.1:7401", "[::1]:7401"])("leaves %s to gRPC", (address) => {
  expect(new PeerName({ address }).channel({})).toEqual({ target: address, options: {} });
});
