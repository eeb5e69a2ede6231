/** When a member that has forgotten its votes has heard enough of those of the others. */
import { expect, it } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { LateAnswers } from "../../../../src/replication/layouts/late-answers.js";
import { recallVotes } from "../../../../src/replication/layouts/recalled-votes.js";
import { ScriptedNode } from "../scripted-node.js";

const BALLOT = 77;
const ANSWERS = {
  promise: { isGranted: true, version: 1, ballot: 0 },
  blank: { isGranted: false, version: 1, ballot: 0 },
  outbid: { isGranted: false, version: 1, ballot: 99 },
  later: { isGranted: false, version: 2, ballot: 0 },
} as const;

/** Members 2 and above answer in this way. */
function among(...peers: readonly (keyof typeof ANSWERS | "silent" | "unlinked")[]): ScriptedNode {
  const member = ScriptedNode.among({ eu: peers.length + 1 });
  for (const [at, peer] of peers.entries()) if (peer === "unlinked") member.unlinked.add(at + 2);
  member.answers = (message, to) => {
    const peer = peers[to - 2] ?? "silent";
    if (message.type !== "vote-request" || peer === "silent" || peer === "unlinked") return undefined;
    return { type: "vote-reply", id: message.id, layout: Buffer.alloc(0), ...ANSWERS[peer] };
  };
  return member;
}

function recall(member: ScriptedNode, slowness = 1): { isEnough: boolean; replies: number }[] {
  const ends: { isEnough: boolean; replies: number }[] = [];
  const lateAnswers = new LateAnswers(member.environment.clock);
  recallVotes(member.environment, BALLOT, { lateAnswers, slowness }, ({ isEnough, replies }) =>
    ends.push({ isEnough, replies: replies.length }),
  );
  return ends;
}

it.each([
  { peers: [], isEnough: true, replies: 0 },
  { peers: ["promise", "promise"], isEnough: true, replies: 2 },
  { peers: ["promise", "silent"], isEnough: false, replies: 1 },
  { peers: ["promise", "blank"], isEnough: true, replies: 2 },
  { peers: ["promise", "outbid"], isEnough: false, replies: 2 },
  { peers: ["promise", "later"], isEnough: false, replies: 2 },
  { peers: ["unlinked", "promise", "promise", "promise"], isEnough: true, replies: 3 },
  { peers: ["promise", "promise", "silent"], isEnough: false, replies: 2 },
  { peers: ["promise", "promise", "blank", "silent"], isEnough: false, replies: 3 },
] as const)("a majority of the members has to promise, or all others have to know no more: $peers", (row) => {
  const member = among(...row.peers);
  const ends = recall(member);
  member.runFor(5_000);
  expect(ends).toEqual([{ isEnough: row.isEnough, replies: row.replies }]);
  expect(member.environment.calls.inFlight).toBe(0);
});

it("the attempt ends at once if no other member has a link", () => {
  const member = among("unlinked", "unlinked");
  expect(recall(member)).toEqual([{ isEnough: false, replies: 0 }]);
  expect(member.host.armedTimers).toBe(0);
});

it("only members that can vote are asked, for a promise on the next version", () => {
  const member = among("silent", "silent");
  member.features.set(2, FEATURES.layouts - 1).set(3, FEATURES.layouts);
  recall(member);
  expect(member.takeAll()).toMatchObject([{ to: 3, version: 2, ballot: BALLOT, layout: Buffer.alloc(0) }]);
});

it("answers may take longer in proportion where layouts are long", () => {
  const [usualMs = 0, slowMs] = [1, 3].map((slowness) => {
    const member = among("silent");
    const ends = recall(member, slowness);
    return member.timeUntil(() => ends.length > 0, 60_000);
  });
  expect(slowMs).toBeCloseTo(3 * usualMs, -1);
});
