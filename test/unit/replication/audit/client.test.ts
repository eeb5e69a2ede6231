/** How a request of an audit ends. */
import { expect, it, vi } from "vitest";
import { messageBytes } from "../../../../src/codec/index.js";
import { AuditClient } from "../../../../src/replication/audit/client.js";
import { ScriptedNode } from "../scripted-node.js";

const REQUEST = { type: "audit-list-request", id: 1, partition: 0, after: undefined } as const;
const REPLY = { type: "audit-list-reply", id: 1, entries: [], upTo: undefined } as const;

function asked(isLinked = true) {
  const node = new ScriptedNode([[1, 2]]);
  if (!isLinked) node.unlinked.add(2);
  const replies: unknown[] = [];
  new AuditClient(node.environment, 2).request(
    "audit-list-reply",
    (id) => ({ ...REQUEST, id }),
    (reply) => replies.push(reply),
  );
  return { node, replies };
}

it("a request is counted by its bytes, and ends once, with its reply", () => {
  const { node, replies } = asked();
  node.environment.calls.reply(2, REPLY);
  expect(replies).toEqual([REPLY]);
  node.runFor(60_000);
  expect([replies, node.counts]).toEqual([[REPLY], { audit_bytes: messageBytes(REQUEST) }]);
});

it("a request without an answer ends after a while, and a late reply is ignored", () => {
  const { node, replies } = asked();
  node.runFor(60_000);
  node.environment.calls.reply(2, REPLY);
  expect(replies).toEqual([undefined]);
});

it("a request that the link does not take ends at the end of the turn, and no sooner", () => {
  const { node, replies } = asked(false);
  expect(replies).toEqual([]);
  node.runFor(1);
  expect(replies).toEqual([undefined]);
});

it("a request waits while a frame of the peer arrives, but not for ever", () => {
  const [answered, unanswered] = [asked(), asked()];
  for (const { node } of [answered, unanswered]) {
    vi.spyOn(node.environment.links, "isReceiving").mockReturnValue(true);
    node.runFor(60_000);
  }
  answered.node.environment.calls.reply(2, REPLY);
  unanswered.node.runFor(300_000);
  expect([answered.replies, unanswered.replies]).toEqual([[REPLY], [undefined]]);
});
