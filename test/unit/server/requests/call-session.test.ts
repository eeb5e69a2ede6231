/** What the token of a session says after a call, beside what the call itself has seen. */
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { clusterFingerprint, decodeSession, encodeSession } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { CallSession, type SessionNode } from "../../../../src/server/requests/call-session.js";
import { partitionOf } from "../../../../src/topology/index.js";
import { FakeNode, fakeLayout, hosted } from "../fake-node.js";

const layout = fakeLayout();
const key = Buffer.from("k");
const touched = partitionOf("b", key, layout.partitionCount);
const at = (counter: number): VersionVector => VersionVector.from([[actorOf(1, 1), counter]]);

/** A token that has seen as many nodes write on each of as many partitions. */
function tokenOf(partitions: number, nodes: number): Buffer {
  const dots = VersionVector.from(
    Array.from({ length: nodes }, (_, index) => [actorOf(index + 1, 3), 100_000]),
  );
  const seen = new Map(Array.from({ length: partitions }, (_, partition) => [partition, dots]));
  return encodeSession(seen, clusterFingerprint(layout.clusterId));
}

function session(node: SessionNode): CallSession {
  const seen = new Map(Array.from({ length: layout.partitionCount }, (_, partition) => [partition, at(1)]));
  const begun = CallSession.of(encodeSession(seen, clusterFingerprint(layout.clusterId)), "options", node);
  if (begun instanceof CallSession) return begun;
  throw new Error("the token was refused");
}

describe("the token of a call", () => {
  const node = hosted(new FakeNode(layout, 0, () => undefined));

  it("is taken back as it was given out, of thousands of partitions on which several nodes write", () => {
    const token = tokenOf(8_192, 9);
    expect(token.length).toBeGreaterThan(300_000);
    expect(CallSession.of(token, "options", node)).toBeInstanceOf(CallSession);
  });

  it.each([
    [
      "is longer than any session needs",
      tokenOf(32_768, 9),
      "a token has at most 524288: begin a new session",
    ],
  ])("is refused if it %s", (_what, token, message) => {
    expect(CallSession.of(token, "options", node)).toMatchObject({
      reason: "BAD_REQUEST",
      message: expect.stringContaining(message),
    });
  });
});

describe("the token after a call", () => {
  it("leaves out what all replicas hold by now, also of partitions that the call did not touch", () => {
    const node = hosted(new FakeNode(layout, 0, () => undefined));
    for (const partition of layout.replicaSets.keys()) node.stablePartitions.add(partition);
    const away = (touched + 1) % layout.partitionCount;
    node.stablePartitions.delete(away);
    const call = session(node);
    const address = { type: DataType.register, bucket: "b", key };
    const read = { kind: "read", values: [], context: Buffer.alloc(0), seen: at(2) } as const;
    call.saw({ kind: "get", address, element: [] }, read);
    const left = decodeSession(call.token);
    expect([...left.keys()].sort()).toEqual([touched, away].sort());
    expect(left.get(touched)?.counterOf(actorOf(1, 1))).toBe(2);
  });
});
