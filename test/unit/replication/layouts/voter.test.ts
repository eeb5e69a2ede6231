/** What a member knows after it has recalled its votes. The tests of `LayoutVotes` cover its ballots. */
import { expect, it } from "vitest";
import { LateAnswers } from "../../../../src/replication/layouts/late-answers.js";
import { abstention, Voter } from "../../../../src/replication/layouts/voter.js";
import { encodeLayout } from "../../../../src/topology/index.js";
import { ScriptedNode } from "../scripted-node.js";

it("may have lost later layouts for as long as it holds a recalled vote", () => {
  const { environment, layout } = ScriptedNode.among({ eu: 3 });
  const version = layout.version + 1;
  const voter = new Voter(environment, [abstention(version)], new LateAnswers(environment.clock));
  const vote = {
    isGranted: true,
    version: layout.version,
    ballot: 1,
    layout: encodeLayout({ ...layout, version }),
  };
  voter.recalled({ ballot: 2, version }, [vote]);
  expect([voter.hasForgotten, voter.mayHaveLostLayouts]).toEqual([false, true]);
  voter.withdraw(version, 2);
  expect(voter.mayHaveLostLayouts).toBe(false);
});
