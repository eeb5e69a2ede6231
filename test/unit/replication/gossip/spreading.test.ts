/** When whoever has changed something for the whole cluster is answered. */
import { expect, it } from "vitest";
import { Spreading } from "../../../../src/replication/gossip/spreading.js";
import { Lab } from "../lab.js";

function spreading(): { lab: Lab; change: () => void; answers: string[]; meet: () => void; end: () => void } {
  const lab = new Lab({ eu: 1 });
  const { environment } = lab.node(1);
  const answers: string[] = [];
  let isKnown = false;
  const changes = new Spreading(environment, { isKnown: () => isKnown, outcome: () => "made" });
  return {
    lab,
    answers,
    change: () => {
      environment.commit.touch();
      changes.add(
        () => undefined,
        (outcome) => answers.push(typeof outcome === "string" ? outcome : outcome.reason),
      );
    },
    meet: () => {
      isKnown = true;
      changes.answerWhereKnown();
    },
    end: () => changes.close(),
  };
}

it("is at once where all who can be reached have it, and otherwise after two seconds", () => {
  const { answers, change, lab, meet } = spreading();
  change();
  lab.runFor(1_900);
  expect(answers).toEqual([]);
  lab.runFor(200);
  expect(answers).toEqual(["made"]);
  change();
  lab.runFor(100);
  meet();
  expect(answers).toEqual(["made", "made"]);
});

it("is not before the change is durable, and when the node ends", () => {
  const { answers, change, end, lab, meet } = spreading();
  change();
  meet();
  expect(answers).toEqual([]);
  end();
  expect(answers).toEqual(["MAYBE_APPLIED"]);
  lab.runFor(5_000);
  expect(answers).toHaveLength(1);
});

it("is with the outcome if the node ends after the change is durable, and leaves no timer", () => {
  const { answers, change, end, lab } = spreading();
  const { host } = lab.node(1);
  const timers = host.armedTimers;
  change();
  lab.runFor(100);
  end();
  expect([answers, host.armedTimers]).toEqual([["made"], timers]);
});

it("is the last thing that a node does for a change: once it has ended, it tells nobody", () => {
  const lab = new Lab({ eu: 1 });
  const changes = new Spreading(lab.node(1).environment, { isKnown: () => true, outcome: () => "made" });
  const events: string[] = [];
  changes.add(
    () => events.push("told"),
    () => events.push("answered"),
  );
  changes.close();
  lab.runFor(100);
  expect(events).toEqual(["answered"]);
});
