import { expect, it } from "vitest";
import { HeldAnswers } from "../../../../src/replication/links/held-answers.js";
import { PeerLink } from "../../../../src/replication/links/peer-link.js";
import { ScriptedNode } from "../scripted-node.js";

it("makes one postponed answer in a turn, and none while anything waits on the link", () => {
  const { clock, counters } = ScriptedNode.among({ eu: 2 }).environment;
  const held = new HeldAnswers(clock, counters);
  const link = new PeerLink(() => undefined);
  link.up();
  const made: string[] = [];
  for (const name of ["first", "second"])
    held.postpone(link, () => made.push(name), Number.POSITIVE_INFINITY);
  link.send({ type: "stamp-request", id: 1 });
  held.release();
  expect(made).toEqual([]);
  link.flush();
  held.release();
  expect(made).toEqual(["first"]);
  held.release();
  expect([made, held.fill.size]).toEqual([["first", "second"], 0]);
});
