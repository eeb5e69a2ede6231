import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { ChannelTerms } from "../../../../src/client/channels/channel.js";
import { balancingPolicy } from "../../../../src/client/routing/balancing.js";
import { usualCandidate } from "../../../../src/client/routing/candidates.js";
import { NodeHandle } from "../../../../src/client/routing/node-handle.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** It opens no connection. */
function nodeOf(nodeId: string, latencyMs?: number): NodeHandle {
  const node = new NodeHandle(nodeId, "eu", "unused", {} as ChannelTerms);
  if (latencyMs !== undefined) node.answered(0, latencyMs);
  return node;
}

function isAskedFirst(node: NodeHandle, neighbour = nodeOf("neighbour", 2)): boolean {
  const home = { region: "eu", replicas: [node, neighbour], others: [] };
  return usualCandidate({ home, away: [] }, balancingPolicy("layout", Math.random)) === node;
}

function askInVain(node: NodeHandle, forMs: number): NodeHandle {
  for (let atMs = 0; atMs < forMs; atMs += 50) {
    node.began();
    vi.advanceTimersByTime(50);
  }
  return node;
}

it.each([
  ["answers", (node: NodeHandle) => node.answered(0, 2)],
  ["refuses a request", (node: NodeHandle) => node.refused()],
])("passes over a node that has stopped answering, until it %s", (_, answer) => {
  const node = nodeOf("a", 2);
  expect(isAskedFirst(askInVain(node, 250))).toBe(true);
  expect(isAskedFirst(askInVain(node, 200))).toBe(false);
  answer(node);
  expect(isAskedFirst(node)).toBe(true);
});

it("prefers a neighbour that catches up to a stalled node", () => {
  const neighbour = nodeOf("b", 2);
  neighbour.isCatchingUp = true;
  expect(isAskedFirst(askInVain(nodeOf("a", 2), 500), neighbour)).toBe(false);
});

it("does not take requests that were sent together, and are slow, for a stall", () => {
  const node = askInVain(nodeOf("a", 2), 100);
  vi.advanceTimersByTime(5_000);
  expect(isAskedFirst(node)).toBe(true);
});

it.each([300, undefined])("waits longer for a node whose usual time is %s", (latencyMs) => {
  const node = nodeOf("a", latencyMs);
  expect(isAskedFirst(askInVain(node, 700))).toBe(true);
  expect(isAskedFirst(askInVain(node, 700))).toBe(false);
});

it("gives no trial request to a stalled node that was catching up", () => {
  const node = nodeOf("a", 2);
  node.isCatchingUp = true;
  expect(isAskedFirst(askInVain(node, 1_200))).toBe(false);
});

it("forgets the stall and leaves no timer once all requests were given up", () => {
  const node = askInVain(nodeOf("a", 2), 500);
  while (node.inFlight > 0) node.ended();
  vi.advanceTimersByTime(100);
  expect([isAskedFirst(node), vi.getTimerCount()]).toEqual([true, 0]);
});

it("leaves no timer once the handle is closed", () => {
  const node = askInVain(nodeOf("a", 2), 500);
  node.close();
  node.began();
  expect(vi.getTimerCount()).toBe(0);
});
