import { expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import type { PartitionReplica } from "../../../../src/replica/index.js";
import { ReachedStatements } from "../../../../src/replication/stability/reached-statements.js";
import type { Statement } from "../../../../src/replication/stability/statements.js";

const ACTOR = actorOf(2, 1);

function statement(counter: number, part: Partial<Statement> = {}): Statement {
  return {
    clock: VersionVector.from([[ACTOR, counter]]),
    isInDoubt: false,
    view: 1,
    orphans: undefined,
    ...part,
  };
}

/** The replica lacked the statement of 10 dots when it came, and has them now. */
function lagging() {
  const now = { generation: 1, version: 1 };
  const reached = new ReachedStatements({ generationOf: () => now.generation }, now);
  const replica = { durableClock: new VersionVector() } as PartitionReplica;
  expect(reached.of(replica, 2, statement(10))).toBeUndefined();
  replica.durableClock.raise(ACTOR, 15);
  return { now, of: (latest: Statement) => reached.of(replica, 2, latest)?.clock.get(ACTOR) };
}

it("goes by an earlier statement until the replica holds a later one", () => {
  const { of } = lagging();
  expect([20, 30, 15].map((counter) => of(statement(counter)))).toEqual([10, 10, 15]);
});

it.each([{ isInDoubt: true }, { view: 2 }, { clock: VersionVector.from([[actorOf(3, 1), 1]]) }])(
  "forgets it if the peer takes something back (%#)",
  (part) => expect(lagging().of(statement(20, part))).toBeUndefined(),
);

it.each(["generation", "version"] as const)("forgets it with another %s", (what) => {
  const { now, of } = lagging();
  now[what]++;
  expect(of(statement(20))).toBeUndefined();
});
