import { expect, it, onTestFinished, vi } from "vitest";
import { removeMemberCommand } from "../../../../src/cli/admin/remove-member-command.js";
import { CommandFailure } from "../../../../src/cli/failure.js";
import { nodeThatRemoves } from "../../cluster/ended-change.js";

const EU = { nodeId: "n1", region: "eu", capacity: 1, partitions: 16, isAlive: true };
const FIRST = { nodeId: "web-core-1", region: "us", capacity: 1, partitions: 8, isAlive: false };
const SECOND = { ...FIRST, nodeId: "web-core-2" };
const NEIGHBOUR = { ...EU, nodeId: "n2", region: "us" };
const EMPTY = { capacity: 0, partitions: 0 };

/** Removes the host `web`. Resolves with the nodes that are gone, and with what --json tells of a failure. */
async function removeHost(members: readonly (typeof EU)[], refused?: string) {
  const removed: string[] = [];
  const endpoint = await nodeThatRemoves([EU, ...members], removed, refused);
  vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const failure = await removeMemberCommand()
    .parseAsync(["web", "--yes", "--endpoint", endpoint], { from: "user" })
    .then(
      () => ({}),
      (error: unknown) => (error instanceof CommandFailure ? error.document : { error }),
    );
  return { removed, ...failure };
}

it.each([
  ["is the last of its region", [FIRST, SECOND], "remove-region us --lost"],
  ["leaves only a node that waits", [FIRST, SECOND, { ...NEIGHBOUR, ...EMPTY }], "remove-region us --lost"],
  ["a waiting node could replace", [FIRST, SECOND, { ...NEIGHBOUR, ...EMPTY }], "layout add n2"],
  ["has a core that is alive", [FIRST, { ...SECOND, isAlive: true }, NEIGHBOUR], "web-core-2 is alive"],
])("removes no core of a host that %s", async (_name, members, words) => {
  expect(await removeHost(members)).toMatchObject({
    removed: [],
    error: {
      code: "FAILED_PRECONDITION",
      reason: "REMOVAL_REFUSED",
      message: expect.stringContaining(words),
    },
  });
});

it.each([
  ["has a neighbour", [FIRST, SECOND, NEIGHBOUR]],
  ["holds no data", [FIRST, SECOND].map((member) => ({ ...member, ...EMPTY }))],
])("removes all cores of a host that %s", async (_name, members) => {
  expect(await removeHost(members)).toEqual({ removed: ["web-core-1", "web-core-2"] });
});

it("says which cores are removed already when a later one fails", async () => {
  expect(await removeHost([FIRST, SECOND, NEIGHBOUR], "web-core-2")).toMatchObject({
    removed: ["web-core-1"],
    error: {
      code: "FAILED_PRECONDITION",
      message: expect.stringMatching(
        /web-core-1 is removed already, by layout 5\. As for web-core-2: .*not now/,
      ),
    },
  });
});

it("does not tell programs that nothing was done when a core is removed already", async () => {
  expect(await removeHost([FIRST, SECOND, NEIGHBOUR], "web-core-2")).toMatchObject({
    removed: ["web-core-1"],
    error: { maybeApplied: true },
  });
});
