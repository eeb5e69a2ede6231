/** What tests of coordinators do to a lab, and the operations that they send. */
import { encodeRowKey, type Message, type RowKey } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import type { Action, KeyAddress, KeyWrite, Operation, Outcome } from "../../../src/replication/index.js";
import { rowStoreKey } from "../../../src/storage/index.js";
import { type Layout, LayoutView } from "../../../src/topology/index.js";
import type { Lab } from "./lab.js";

export const AT_ONE = { consistency: { level: "ONE" } } as const;
export const AT_QUORUM = { consistency: { level: "QUORUM" } } as const;
export const AT_ALL = { consistency: { level: "ALL" } } as const;

export function keyOf(type: DataType, key = "k"): KeyAddress {
  return { type, bucket: "b", key: Buffer.from(key) };
}

export function registerRow(key: string): RowKey {
  return encodeRowKey(DataType.register, "b", Buffer.from(key));
}

export function updateOf(type: DataType, ...actions: Action[]): KeyWrite {
  return { kind: "update", address: keyOf(type), changes: actions.map((action) => ({ path: [], action })) };
}

export function listOf(type: DataType, limit = 100): Extract<Operation, { kind: "list" }> {
  return { kind: "list", address: keyOf(type), path: [], after: undefined, limit };
}

/** So many members of a set, in their order. */
export function membersOf(count: number): Buffer[] {
  return Array.from({ length: count }, (_, at) => Buffer.from(`m${String(at).padStart(4, "0")}`));
}

/** The reason of a failure, the kind of any other outcome, and undefined before there is one. */
export function verdictOf(outcome: Outcome | undefined): string | undefined {
  return outcome?.kind === "failed" ? outcome.reason : outcome?.kind;
}

/** The messages of one type that a node has sent, each with its receiver. */
export function sentBy<T extends Message["type"]>(
  lab: Lab,
  from: number,
  type: T,
): (Extract<Message, { type: T }> & { readonly to: number })[] {
  const isOfType = (message: Message): message is Extract<Message, { type: T }> => message.type === type;
  return lab.node(from).sent.flatMap(({ message, to }) => (isOfType(message) ? [{ ...message, to }] : []));
}

/** Flips a bit in a node's record of a row. */
export function damageRow(lab: Lab, at: number, rowKey: RowKey): void {
  const flipped = lab.node(at).host.disk.flipBit((key) => key.toString("latin1") === rowStoreKey(0, rowKey));
  if (flipped === undefined) throw new Error("the row is not on the disk");
}

/** All nodes go by a layout that differs in this, and that an operator manages. Their replicators are not told. */
export function replaceLayout(lab: Lab, changes: Partial<Layout> = {}): void {
  const view = new LayoutView({ ...lab.view.layout, isManaged: true, ...changes });
  for (const holder of [lab, ...lab.nodes.map(({ environment }) => environment)])
    Object.assign(holder, { view });
}

/** A node hears that a peer goes by a later layout. What is returned lets the peer take that back. */
export function hearOfLaterLayout(lab: Lab, at: number, peer: number): () => void {
  const { fence } = lab.node(at).environment;
  fence.note(peer, lab.view.layout.version + 1);
  return () => fence.correct(peer, lab.view.layout.version);
}

/** What a node still waits for. */
export function leftAt(lab: Lab, at: number): { readonly calls: number; readonly timers: number } {
  const { environment, host } = lab.node(at);
  return { calls: environment.calls.inFlight, timers: host.armedTimers };
}
