/** A cluster of one partition, whose links a test cuts and connects by hand. */
import { expect, onTestFinished } from "vitest";
import type { Message } from "../../src/codec/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";

export const eu = (...numbers: number[]): string[] => numbers.map((number) => `eu-${number}`);

/** Shorter than a message takes, so that a test can act while one is on its way. */
const STEP_MS = 0.25;

export function wired(options: Parameters<typeof SimulatedCluster.ready>[0]) {
  const sent = new Set<string>();
  const cluster = SimulatedCluster.ready({
    partitions: 1,
    ...options,
    onMessage: (from: string, to: string, message: Message) => {
      sent.add(`${from} ${to} ${message.type}`);
      options?.onMessage?.(from, to, message);
    },
  });
  onTestFinished(() => cluster.stopAll());
  const { network } = cluster.world;
  const numberOf = (id: string): number => cluster.node(id).member.number;
  const stepAt = (id: string) => cluster.node(id).api.layout.moves?.[0]?.step;
  const until = (what: string, isSo: () => boolean): void => {
    for (let ms = 0; ms < 60_000 && !isSo(); ms += STEP_MS) cluster.runFor(STEP_MS);
    expect(isSo(), what).toBe(true);
  };
  return {
    cluster,
    stepAt,
    until,
    /** Cuts these nodes off from all others. */
    split(side: readonly string[]): void {
      for (const { member } of cluster.nodes)
        if (!side.includes(member.nodeId)) for (const one of side) cluster.cut(one, member.nodeId);
    },
    connect(id: string, ...others: string[]): void {
      for (const other of others) if (other !== id) network.heal(numberOf(id), numberOf(other));
    },
    clog: (a: string, b: string, forMs: number) => network.clog(numberOf(a), numberOf(b), forMs),
    delay: (a: string, b: string, baseMs: number) =>
      network.setLatency(numberOf(a), numberOf(b), { baseMs, jitterMs: 0 }),
    drop: (a: string, b: string) => network.dropLink(numberOf(a), numberOf(b)),
    /** @param messages each as "sender receiver type" */
    untilSent(...messages: string[]): void {
      sent.clear();
      until(messages.join(), () => messages.every((each) => sent.has(each)));
    },
    untilStep: (id: string, step: string) => until(`${id} is in the step ${step}`, () => stepAt(id) === step),
  };
}
