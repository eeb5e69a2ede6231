/** Rule 11, and the removal of members: who is removed stays out, and what only it had is kept. */
import type { Mutant } from "../mutant.js";
import { sentCountsAsHeld } from "./sent-counts-as-held.js";

export const REMOVING: readonly Mutant[] = [
  {
    name: "removed-node-taken-back",
    rule: "11",
    why: "a node that says who it is, and that all have known, is welcome",
    edits: [
      {
        file: "src/membership/hello.ts",
        find: "if (view.wasRemoved(hello.number))",
        replace: "if (view.wasRemoved(hello.number)) return undefined;\n  if (view.wasRemoved(hello.number))",
      },
    ],
  },
  {
    name: "removed-node-not-told",
    rule: "11",
    why: "a node that is no member is refused like any stranger",
    edits: [
      {
        file: "src/membership/hello.ts",
        find: "if (view.wasRemoved(hello.number))",
        replace: "if (view.wasRemoved(hello.number) && view.layout.version < 0)",
      },
    ],
  },
  {
    name: "quarantine-of-nothing",
    rule: "11",
    why: "what a removed node held was its copy of what the others have",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "return isRemoved ||",
        replace: "return (isRemoved && member !== node.self.number) ||",
      },
    ],
  },
  {
    name: "quarantine-of-own-writes-only",
    rule: "11",
    why: "a member that was removed with this one saves its writes by itself",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "const isRemoved = member === node.self.number || node.isRemoved(member);",
        replace: "const isRemoved = member === node.self.number;",
      },
    ],
  },
  {
    name: "quarantine-without-the-last-copy",
    rule: "11",
    why: "the author of a write has it, and all replicas have what is closed",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "node.history.isSecond || isLastCopy;",
        replace: "node.history.isSecond;",
      },
      {
        file: "src/node/reports/unreplicated.ts",
        find: "!this.#isLogWhole || !this.#shared.includesClosed(clock)",
        replace: "!this.#isLogWhole",
      },
    ],
  },
  {
    name: "quarantine-without-what-has-moved",
    rule: "11",
    why: "a member that stays has its own writes",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "node.view.layout.replicaSets[partition]?.includes(member) !== true;",
        replace: "false;",
      },
    ],
  },
  {
    name: "quarantine-without-closed-lives",
    rule: "11",
    why: "every replica has what is closed, also one that is being filled",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "return mayBeLost && !this.#shared.covers(actor, counter);",
        replace:
          "return mayBeLost && !this.#shared.covers(actor, counter) && !this.#replica.durableClock.isClosed(actor);",
      },
    ],
  },
  {
    name: "quarantine-of-half-a-minute",
    rule: "11",
    why: "the clocks of peers only count hints, so they need not be stored often",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "const SAVE_MS = 5_000;",
        replace: "const SAVE_MS = 30_000;",
      },
    ],
  },
  {
    name: "quarantine-without-members",
    rule: "11",
    why: "bucket and key say which row a write is about",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "key, element, dot:",
        replace: "key, element: element.slice(0, 0), dot:",
      },
    ],
  },
  {
    name: "quarantine-of-this-process-only",
    rule: "11",
    why: "what only this node has was written since it started",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "return isRemoved ||",
        replace:
          "return (member === node.self.number ? actorIncarnation(actor) === node.incarnation : isRemoved) ||",
      },
    ],
  },
  {
    name: "quarantine-without-sloppy-copies",
    rule: "15",
    why: "the coordinator of a sloppy write has it, too",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "node.history.isSecond || mayAuthorLack(node, partition, actor);",
        replace: "node.history.isSecond;",
      },
    ],
  },
  {
    name: "sent-is-shared",
    rule: "11",
    why: "a write that was sent is one that others have",
    edits: sentCountsAsHeld("true"),
  },
  {
    name: "quorums-count-the-removed",
    rule: "11",
    why: "replicas of a member that is gone stay where they were until somebody places them anew",
    edits: [
      {
        file: "src/topology/check-layout.ts",
        find: "  for (const [partition, set] of replicaSets.entries()) {\n    const path",
        replace:
          "  for (const [partition, set] of layout.version > 1 ? [] : replicaSets.entries()) {\n    const path",
      },
      {
        file: "src/topology/build-layout.ts",
        find: "  const isKept = isPinned && previous.isManaged === true;\n",
        replace: "  const isKept = isPinned;\n",
      },
    ],
  },
  {
    name: "removed-member-still-waited-for",
    rule: "10, 11",
    why: "the views of all who ever were members have to agree",
    edits: [
      {
        file: "src/replication/environment.ts",
        find: "  for (const { number } of view.layout.members)\n    incarnations.set(",
        replace:
          "  const usedUpTo = Math.max(\n    view.layout.numbersUsedUpTo ?? 0,\n    ...view.layout.members.map((member) => member.number),\n  );\n  for (let number = 1; number <= usedUpTo; number++)\n    incarnations.set(",
      },
    ],
  },
  {
    name: "removed-member-not-fenced",
    rule: "10, 11",
    why: "the actors of a member are past when a newer one of it is known, and of who is gone there is none",
    edits: [
      {
        file: "src/replication/stability/views.ts",
        find: "return present === undefined ? INCARNATION_MAX : present - 1;",
        replace: "return present === undefined ? 0 : present - 1;",
      },
    ],
  },
  {
    name: "last-copy-dropped-with-the-move",
    rule: "25",
    why: "a next replica that still copies has nothing that the present ones lack",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "if (orphaned.size === 0) return layout;",
        replace: "if (orphaned.size >= 0) return layout;",
      },
    ],
  },
  {
    name: "handover-to-the-lost-counts",
    rule: "25",
    why: "what a former replica has handed over stays handed over",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "({ ...move, since }));",
        replace: "({ ...move, since: Math.min(since, move.since) }));",
      },
    ],
  },
  {
    name: "handed-to-a-dead-replica",
    rule: "25",
    why: "a replica has what it was last known to have",
    edits: [
      {
        file: "src/replication/layouts/step-progress.ts",
        find: "      if (statement === undefined || views.layoutVersionUnder(member, statement.view) < since) return false;\n",
        replace: "",
      },
    ],
  },
  {
    name: "came-back-unawares",
    rule: "13, 25",
    why: "a replica that is in its last layout and in the next one was never out",
    edits: [
      {
        file: "src/topology/missed-steps.ts",
        find: "const hasMissed = mayHaveLeftUnawares(previous, next, number);",
        replace: "const hasMissed = false;",
      },
    ],
  },
  {
    name: "silent-member-is-well",
    rule: "layouts",
    why: "a member that tells nothing has all of its copies",
    edits: [
      {
        file: "src/server/admin/status/cluster-status.ts",
        find: "      ...silenceRisks(parts),\n",
        replace: "      ...silenceRisks(parts).slice(1),\n",
      },
    ],
  },
  {
    name: "buckets-of-one-node",
    rule: "layouts",
    why: "each node holds a part of each bucket",
    edits: [
      {
        file: "src/node/reports/cluster-contents.ts",
        find: "if (this.#countLeft(own, known) === 0) return done(known);",
        replace: "if (this.#countLeft(own, known) >= 0) return done(known);",
      },
    ],
  },
  {
    name: "alive-is-able-to-vote",
    rule: "layouts",
    why: "a quorum is there if all nodes are",
    edits: [
      {
        file: "src/node/reports/report.ts",
        find: " && !reached.some((member) => replicator.hasDoubt(member))",
        replace: " && replicator !== undefined",
      },
    ],
  },
  {
    name: "quarantine-without-fetched-removals",
    rule: "11",
    why: "the log ends where the clock does",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "this.#dotsAhead(),",
        replace: "[] as Dot[],",
      },
    ],
  },
  {
    name: "quarantine-removes-what-was-to-come",
    rule: "11",
    why: "a log entry comes with its row",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "hasCome && ",
        replace: "",
      },
    ],
  },
  {
    name: "silent-after-own-pause",
    rule: "layouts",
    why: "a node that has run for long knows which members are away",
    edits: [
      {
        file: "src/replication/layouts/member-removal.ts",
        find: "if (liveness.hasStoodStill)",
        replace: "if (liveness.hasStoodStill && nodeIds.length === 0)",
      },
    ],
  },
  {
    name: "unchosen-removal-finished",
    rule: "layouts",
    why: "a vote that was left behind has to be finished, whatever the other members have voted for",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "const isDropped = isRemovalFound && isUnchosen(promises);",
        replace: "const isDropped = isRemovalFound && promises.length === 0;",
      },
    ],
  },
  {
    name: "recalled-from-half",
    rule: "layouts",
    why: "every layout was chosen by a majority",
    edits: [
      {
        file: "src/replication/layouts/recalled-votes.ts",
        find: "2 * granted > members.length",
        replace: "2 * granted >= members.length",
      },
    ],
  },
  {
    name: "chosen-removal-dropped",
    rule: "layouts",
    why: "a removal was not chosen if some member has not voted for it",
    edits: [
      {
        file: "src/replication/layouts/leftover-removals.ts",
        find: ".length > members.length;",
        replace: ".length > 0 * members.length;",
      },
    ],
  },
  {
    name: "half-without-the-first",
    rule: "layouts",
    why: "the first member was there when the ballot began",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "return agreed.includes(first) || !voters.includes(first);",
        replace: "return first >= 0;",
      },
    ],
  },
  {
    name: "heir-on-a-shared-host",
    rule: "layouts",
    why: "the next replica is the best heir, whatever its host",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "? 4 * SHARED_PLACE",
        replace: "? SHARED_PLACE",
      },
    ],
  },
  {
    name: "dead-cores-are-heirs",
    rule: "layouts",
    why: "the other cores of a dead host will take over",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "return hasHeir ? cores : [gone];",
        replace: "return hasHeir ? [gone] : [gone];",
      },
    ],
  },
  {
    name: "cores-hide-a-removal",
    rule: "layouts",
    why: "three replicas are three copies",
    edits: [
      {
        file: "src/server/admin/status/cluster-status.ts",
        find: "Math.min(least, disksOf(view, set))",
        replace: "Math.min(least, set.length)",
      },
    ],
  },
  {
    name: "full-host-takes-over",
    rule: "layouts",
    why: "any core can take a partition over",
    edits: [
      {
        file: "src/cli/admin/dead-removal.ts",
        find: "lacking.length > 0 ?",
        replace: "lacking.length < 0 ?",
      },
    ],
  },
  {
    name: "one-core-is-advised",
    rule: "layouts",
    why: "only the awaited member has to be removed",
    edits: [
      {
        file: "src/cli/admin/layout-text.ts",
        find: "? id : hostIdOf(id)",
        replace: "? id : id",
      },
    ],
  },
  {
    name: "any-shared-host-will-do",
    rule: "layouts",
    why: "a host with two copies is no worse than a host with one",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "sum + (each.host",
        replace: "sum || (each.host",
      },
    ],
  },
  {
    name: "emptied-region-has-no-heir",
    rule: "layouts",
    why: "a node that is being emptied takes nothing over",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "...withFormerCapacities(others, former)",
        replace: "...withFormerCapacities([], former)",
      },
    ],
  },
  {
    name: "holder-without-capacity-is-no-heir",
    rule: "layouts",
    why: "a node without capacity has no data",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "if (heirs.length > 0)",
        replace: "if (heirs.length < 0)",
      },
    ],
  },
  {
    name: "survivors-need-capacity",
    rule: "layouts",
    why: "the data is lost with the last node that has capacity",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "? holdersAmong(previous, staying)",
        replace: "? []",
      },
    ],
  },
  {
    name: "cores-need-an-heir-with-capacity",
    rule: "layouts",
    why: "only a node with capacity can follow a dead host",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "holdersAmong(layout, others).length > 0",
        replace: "false",
      },
    ],
  },
];
