/** Mistakes of an engineer who thinks that a partition moves when its data does. */
import type { Mutant } from "../mutant.js";

const VIEW = "src/topology/layout-view.ts";
const STEPS = "src/topology/layout-steps.ts";
const MOVES = "src/replication/layouts/partition-moves.ts";
const PROGRESS = "src/replication/layouts/step-progress.ts";
const VOTES = "src/replication/layouts/layout-votes.ts";
const FENCE = "src/replication/links/layout-fence.ts";
const HELD = "src/node/held-partitions.ts";

/** Whatever does not move runs as before. */
const FAULT = "partitions-moved";
/** The sets in which a level has to be met. */
const COUNTED = 'move?.step === "both" ? [present, move.replicas] : [present]';

export const MOVING: readonly Mutant[] = [
  {
    name: "both-is-the-present",
    rule: "25",
    why: "the next replicas get every write anyway, so a level need not wait for them",
    fault: FAULT,
    edits: [
      {
        file: VIEW,
        find: COUNTED,
        replace: "[present]",
      },
    ],
  },
  {
    name: "both-is-the-next",
    rule: "25",
    why: "the next replicas have caught up, so a level may count among them alone",
    fault: FAULT,
    edits: [
      {
        file: VIEW,
        find: COUNTED,
        replace: 'move?.step === "both" ? [move.replicas] : [present]',
      },
    ],
  },
  {
    name: "both-is-either",
    rule: "25",
    why: "a level needs enough replicas, and all that hold the partition are replicas",
    fault: FAULT,
    edits: [
      {
        file: VIEW,
        find: COUNTED,
        replace: "[holders]",
      },
    ],
  },
  {
    name: "copy-counts-at-once",
    rule: "25",
    why: "the next replicas get every write from the first step on, so they may acknowledge",
    fault: FAULT,
    edits: [
      {
        file: VIEW,
        find: COUNTED,
        replace: 'move === undefined || move.step === "leave" ? [present] : [move.replicas]',
      },
    ],
  },
  {
    name: "no-layout-fence",
    rule: "25",
    why: "a node learns the next layout soon enough",
    fault: FAULT,
    edits: [
      {
        file: FENCE,
        find: "    return this.#latest > this.#present();\n",
        replace: "    return this.#latest > this.#present() + 1_000_000;\n",
      },
    ],
  },
  {
    name: "layout-counts-before-durable",
    rule: "1, 25",
    why: "a node may go by a layout at once, because the batch with it is going to be written anyway",
    fault: FAULT,
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: "    commit.whenDurable(() => {\n      this.#isUnderWay = false;\n      adopted(next);\n",
        replace: "    adopted(next);\n    commit.whenDurable(() => {\n      this.#isUnderWay = false;\n",
      },
    ],
  },
  {
    name: "reads-keep-their-layout",
    rule: "25",
    why: "a read that has its answers may give them, whatever became of the layout meanwhile",
    fault: FAULT,
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "    return view.layout.version !== this.#plan.layoutVersion || fence.isBehind;\n",
        replace:
          "    return view.layout.version !== this.#plan.layoutVersion && fence.isBehind && !fence.isBehind;\n",
      },
    ],
  },
  {
    name: "moved-without-a-second-catch-up",
    rule: "25",
    why: "the next replicas have caught up in the first step, and get every write since",
    fault: FAULT,
    edits: [
      {
        file: PROGRESS,
        find: "    return replica.doubt === undefined && this.#hasHeardEnough(move, replica.durableClock);\n",
        replace:
          "    return replica.doubt === undefined || this.#hasHeardEnough(move, replica.durableClock);\n",
      },
    ],
  },
  {
    name: "one-present-replica-is-heard",
    rule: "25",
    why: "any present replica has all that was acknowledged",
    fault: "copies-changed",
    edits: [
      {
        file: "src/topology/majorities.ts",
        find: ">= blockingCount(members.length)",
        replace: ">= Math.min(1, blockingCount(members.length))",
      },
    ],
  },
  {
    name: "heard-before-the-step",
    rule: "25",
    why: "what a present replica has said of its clock counts, whenever it was",
    fault: FAULT,
    edits: [
      {
        file: PROGRESS,
        find: "      if (views.layoutVersionUnder(member, statement.view) >= since) heard.add(member);\n",
        replace:
          "      if (views.layoutVersionUnder(member, statement.view) <= since + 1e9) heard.add(member);\n",
      },
    ],
  },
  {
    name: "local-level-in-one-set",
    rule: "25",
    why: "a set without a replica in this region has no part in a local level",
    fault: "regions-changed",
    edits: [
      {
        file: "src/replication/operations/levels.ts",
        find: "return sets.flatMap((set) =>",
        replace:
          'return sets.flatMap((set) => !set.has(this.#region) && "level" in consistency && consistency.level.startsWith("LOCAL_") ? [] :',
      },
    ],
  },
  {
    name: "unordered-while-region-moves",
    rule: "24, 25",
    why: "a level that needs another region goes by the stamps",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: '    if ("level" in consistency && consistency.level === "LOCAL_QUORUM") return true;\n',
        replace: "",
      },
    ],
  },
  {
    name: "former-replica-drops-at-once",
    rule: "25",
    why: "the next replicas have caught up, so a former one has nothing that they lack",
    fault: FAULT,
    edits: [
      {
        file: PROGRESS,
        find: "return this.#isHandedOver(move, replica, present);",
        replace: "return this.#isHandedOver(move, replica, present) || replica.doubt === undefined;",
      },
    ],
  },
  {
    name: "rows-ahead-left-behind",
    rule: "25",
    why: "the next replicas hold all that the clock of a former one covers, so they hold all",
    fault: FAULT,
    edits: [
      {
        file: PROGRESS,
        find: "return this.#rowHandover.isDone(replica, { since, members, isEnough, withLater });",
        replace: "return replica.partition >= 0 || withLater || isEnough(new Set());",
      },
    ],
  },
  {
    name: "handover-waits-for-the-dead",
    rule: "25",
    why: "the receivers of rows are the same throughout a step",
    fault: FAULT,
    edits: [
      {
        file: "src/replication/stability/row-handover.ts",
        find: "    if (members.join() !== this.#receivers.members.join()) return false;\n",
        replace: "",
      },
    ],
  },
  {
    name: "unreported-is-finished",
    rule: "25",
    why: "a member that reports nothing has nothing left to do",
    fault: "node-joined",
    edits: [
      {
        file: MOVES,
        find: "return report !== undefined && report.version >= move.since && !report.unfinished.has(partition);",
        replace: "return report?.unfinished.has(partition) !== true;",
      },
    ],
  },
  {
    name: "report-of-an-earlier-step",
    rule: "25",
    why: "a member that has finished a partition has finished it, by whichever layout it went",
    fault: FAULT,
    edits: [{ file: MOVES, find: "report.version >= move.since && ", replace: "" }],
  },
  {
    name: "who-stays-has-it-all",
    rule: "25",
    why: "a replica that is one of the present and of the next ones has nothing to catch up with",
    fault: "copies-changed",
    edits: [
      {
        file: PROGRESS,
        find: "    if (!isMoving) return true;\n",
        replace: "    if (isPresent) return true;\n",
      },
    ],
  },
  {
    name: "early-clock-is-not-kept",
    rule: "25",
    why: "the clock of a peer that is no replica says nothing",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "this.peerClocks.set(message.partition, from, message.clock);",
        replace:
          "if (this.#environment.view.isReplica(message.partition, from)) this.peerClocks.set(message.partition, from, message.clock);",
      },
    ],
  },
  {
    name: "layout-forgotten-during-a-survey",
    rule: "25",
    why: "only operations of clients count the answers of a peer",
    edits: [{ file: "src/replication/replicator.ts", find: "Math.max(SURVEY_MS, ", replace: "Math.max(0, " }],
  },
  {
    name: "layout-forgotten-by-an-earlier-link",
    rule: "25",
    why: "a peer without a link has had none since the wait began",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: " && links.generationOf(peer) === generation",
        replace: "",
      },
    ],
  },
  {
    name: "dropped-copy-counts-for-a-write",
    rule: "25",
    why: "what was acknowledged stays so",
    edits: [
      {
        file: "src/replication/writes/pending-writes.ts",
        find: "if (number > held) item",
        replace: "if (number < 0) item",
      },
    ],
  },
  {
    name: "dropped-copy-counts-for-a-retry",
    rule: "17, 25",
    why: "a replica that had the request has it under every later layout",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "this.#tracker = new QuorumTracker(this.#goal.parts());",
        replace: "",
      },
    ],
  },
  {
    name: "doubt-ends-by-an-old-layout",
    rule: "13, 25",
    why: "the replicas of the own layout are all that have to be heard",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "doubt !== undefined && fence.isBehind &&",
        replace: "doubt === undefined && fence.isBehind &&",
      },
    ],
  },
  {
    name: "late-acknowledgement-of-a-dropped-copy",
    rule: "25",
    why: "what arrives after a layout was sent under it",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "if (this.#formerCopies.isOfFormerCopy(from, entry.partition)) continue;",
        replace: "",
      },
    ],
  },
  {
    name: "leaving-replica-counts-after-its-return",
    rule: "25",
    why: "a replica of both layouts has kept its copy in between",
    edits: [{ file: "src/replication/former-copies.ts", find: "last > present &&", replace: "last < 0 &&" }],
  },
  {
    name: "dropped-copy-counts-after-a-restart",
    rule: "25",
    why: "all peers have heard of an abort by the next start",
    edits: [
      {
        file: "src/replication/former-copies.ts",
        find: "this.#noteFilled(peer, partition, since)",
        replace: "this.#noteFilled(peer, partition, 0 * since)",
      },
    ],
  },
  {
    name: "newcomer-confirms-a-write",
    rule: "25",
    why: "any other copy makes a write safe",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "node.view.isVoter(partition, peer)",
        replace: "node.view.isReplica(partition, peer)",
      },
    ],
  },
  {
    name: "second-set-renews-no-doubt",
    rule: "13, 25",
    why: "the replica set is the same until the last step",
    edits: [{ file: "src/topology/missed-steps.ts", find: "sets.some(isNew)", replace: "sets.every(isNew)" }],
  },
  {
    name: "recalled-vote-confirms-the-layout",
    rule: "13, 25",
    why: "a member that votes again has the latest layout",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: "return this.#hasForgotten || (this.#mayHaveVotedLater && this.#vote.layout.length > 0);",
        replace: "return this.#hasForgotten;",
      },
    ],
  },
  {
    name: "copy-ends-with-the-doubt",
    rule: "25",
    why: "little is written during a copy",
    edits: [
      {
        file: PROGRESS,
        find: "&& clock.includes(told.clock)",
        replace: "&& clock.size >= 0",
      },
    ],
  },
  {
    name: "staying-replica-counts-with-a-backlog",
    rule: "25",
    why: "a present replica has nothing to fetch",
    edits: [
      {
        file: PROGRESS,
        find: "return !isMoving || (this",
        replace: "return isPresent || (this",
      },
    ],
  },
  {
    name: "one-survivor-moves-alone",
    rule: "25",
    why: "each half of an even set has all acknowledged writes",
    edits: [
      {
        file: PROGRESS,
        find: "group.length % 2 === 0 &&",
        replace: "group.length === 0 &&",
      },
    ],
  },
  {
    name: "earlier-catch-up-ends-a-new-doubt",
    rule: "13, 25",
    why: "a source is heard when its catch-up ends",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "this.#catchUp.outdate(partition);",
        replace: "",
      },
    ],
  },
  {
    name: "read-misses-a-member-that-has-left",
    rule: "25",
    why: "a former replica says that it has given up the partition",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "if (this.#isOutdated) return LAYOUT_CHANGED;",
        replace: "if (this.#isOutdated && this.#asked.length > 0) return LAYOUT_CHANGED;",
      },
    ],
  },
  {
    name: "write-misses-a-member-that-has-left",
    rule: "25",
    why: "a replica without a link is down",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "fence.isBehind ? LAYOUT_CHANGED",
        replace: "fence === undefined ? LAYOUT_CHANGED",
      },
    ],
  },
  {
    name: "move-renews-a-doubt",
    rule: "13, 25",
    why: "a replica that serves goes on serving in the next step",
    edits: [
      {
        file: PROGRESS,
        find: "!this.#parts.votes.mayHaveLostLayouts",
        replace: "partition >= 0",
      },
    ],
  },
  {
    name: "gap-waits-behind-copies",
    rule: "25",
    why: "all catch-ups of a node share one pace",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "&& this.isFilling &&",
        replace: "&& partition < 0 &&",
      },
    ],
  },
  {
    name: "newcomer-counts-with-a-backlog",
    rule: "25",
    why: "a newcomer that has caught up stays so",
    edits: [
      {
        file: PROGRESS,
        find: "reached.delete(peer)",
        replace: "reached.delete(-peer)",
      },
    ],
  },
  {
    name: "clock-handed-over-before-the-rows",
    rule: "25",
    why: "a row stays ahead until it is given",
    edits: [
      {
        file: PROGRESS,
        find: "progress.clock = clock;",
        replace: "progress.clock ??= replica.clock.copy();",
      },
    ],
  },
  {
    name: "copy-returned-to-its-author",
    rule: "15",
    why: "any replica may take a copy whose home has left",
    edits: [
      {
        file: "src/replication/hints/fallback.ts",
        find: "member !== actorMember(actor)",
        replace: "member !== -actorMember(actor)",
      },
    ],
  },
  {
    name: "half-of-an-even-set-confirms-a-layout",
    rule: "13, 25",
    why: "enough replicas to end a doubt know of every move",
    edits: [
      {
        file: "src/replication/catch-up/doubt-resolver.ts",
        find: "set.length > 1 &&",
        replace: "set.length < 1 &&",
      },
    ],
  },
  {
    name: "confirmed-layout-ends-no-doubt",
    rule: "13, 25",
    why: "a doubt ends when the last peer is heard",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "    this.#reconsider(replica);\n    if",
        replace: "    if",
      },
    ],
  },
  {
    name: "token-trusts-a-doubtful-peer",
    rule: "19, 25",
    why: "a replica in doubt has what it says",
    edits: [
      {
        file: "src/replication/stability/statements.ts",
        find: "partition)?.isInDoubt === false;",
        replace: "partition) !== undefined;",
      },
    ],
  },
  {
    name: "token-shortened-in-doubt",
    rule: "19, 25",
    why: "a replica that may coordinate knows its peers",
    edits: [
      {
        file: "src/replication/reads/sessions.ts",
        find: "if (this.#environment.replica(partition)?.doubt !== undefined) return false;",
        replace: "",
      },
    ],
  },
  {
    name: "both-hands-over-rows-alone",
    rule: "25",
    why: "the next replicas fetch by themselves what a clock covers",
    edits: [
      {
        file: PROGRESS,
        find: "!this.#isHandedOver(move, replica, replicas)",
        replace: "!this.#hasGivenRows(move, replica, replicas)",
      },
    ],
  },
  {
    name: "watch-counts-all-holders",
    rule: "20, 25",
    why: "each copy of a partition gets its writes",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "set.get(self.region) ?? []",
        replace: "set.size < 0 ? [] : view.replicasIn(partition, self.region)",
      },
    ],
  },
  {
    name: "watch-asks-newcomers-alone",
    rule: "20, 25",
    why: "a region with replicas can serve its watches",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "self.region).filter(isFilled)",
        replace: "self.region)",
      },
    ],
  },
  {
    name: "backup-counts-an-earlier-survey",
    rule: "25",
    why: "the clock of a replica is good under any layout",
    edits: [
      {
        file: "src/replication/backups/acknowledged-writes.ts",
        find: "view.layout.version !== version",
        replace: "view.layout.version < version",
      },
    ],
  },
  {
    name: "former-copies-are-kept",
    rule: "25",
    why: "a peer that is a replica again has what it had",
    fault: "move-repeated",
    edits: [
      { file: "src/replication/replicator.ts", find: "this.#formerCopies.layoutStored(next);", replace: "" },
    ],
  },
  {
    name: "refilled-by-an-old-layout-for-good",
    rule: "13, 25",
    why: "a doubt that has ended is over under every later layout",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "self.number, this.votes.mayHaveLostLayouts",
        replace: "self.number, false",
      },
    ],
  },
  {
    name: "dropped-copy-is-remembered",
    rule: "25",
    why: "a statement on the present link is about the present copy",
    edits: [
      {
        file: "src/replication/former-copies.ts",
        find: " || views.layoutVersionUnder(peer, told.view) < version",
        replace: "",
      },
    ],
  },
  {
    name: "dropped-copy-stays-on-the-disk",
    rule: "25",
    why: "the clocks of peers are stored every few seconds anyway",
    edits: [
      {
        file: "src/replication/former-copies.ts",
        find: "this.#parts.downPeers.clocksForgotten(peer);",
        replace: "void peer;",
      },
    ],
  },
  {
    name: "new-replica-is-in-no-doubt",
    rule: "13, 25",
    why: "a replica that is new has forgotten nothing, so nobody has to doubt it",
    fault: FAULT,
    edits: [{ file: HELD, find: 'doubt: newDoubt("empty") };', replace: "doubt: undefined };" }],
  },
  {
    name: "former-replica-is-not-waited-for",
    rule: "10, 25",
    why: "a replica that counts for no level need not have seen a tombstone",
    fault: FAULT,
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "      const latest = this.#statementOf(member, replica.partition);\n",
        replace:
          "      if (!this.#environment.view.isVoter(replica.partition, member)) continue;\n      const latest = this.#statementOf(member, replica.partition);\n",
      },
    ],
  },
  {
    name: "forwarded-clear-stays",
    rule: "25",
    why: "a forwarded operation is never forwarded again",
    edits: [
      { file: "src/replication/coordinator.ts", find: "mayForward || isHalfDone", replace: "mayForward" },
    ],
  },
  {
    name: "ack-outlives-its-copy",
    rule: "25",
    why: "what was durable once may be acknowledged",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "      this.#acks.partitionLeft(partition);\n",
        replace: "",
      },
    ],
  },
  {
    name: "sweep-ends-before-its-flush",
    rule: "25",
    why: "a row that the clock covers is owed to nobody",
    edits: [
      {
        file: "src/replica/ahead-rows.ts",
        find: "this.#commit.whenDurable(() => {\n        end(!isComplete || sweep.found > 0);",
        replace: "end(!isComplete || sweep.found > 0);\n      this.#commit.whenDurable(() => {",
      },
    ],
  },
  {
    name: "left-out-entries-untold",
    rule: "25",
    why: "the receiver of a copy sees the damage of a log by itself",
    edits: [
      {
        file: "src/replica/partition-snapshot.ts",
        find: "if (this.#source.isHeld) this",
        replace: "if (!this.#source.isHeld) this",
      },
    ],
  },
  {
    name: "ready-with-a-second-backlog",
    rule: "stops",
    why: "a node that has what it missed while it was away can acknowledge writes",
    edits: [
      {
        file: "src/replication/catch-up/missed-writes.ts",
        find: "const PATIENCE = 4;",
        replace: "const PATIENCE = 0;",
      },
    ],
  },
  {
    name: "log-ages-outlive-their-copy",
    rule: "25",
    why: "a dot is as old in every copy of its partition",
    edits: [
      {
        file: "src/replication/hints/log-trimming.ts",
        find: "new WeakMap<PartitionReplica, Ages>();",
        replace:
          "((all) => ({ get: (of: PartitionReplica) => all.get(of.partition), set: (of: PartitionReplica, ages: Ages) => all.set(of.partition, ages) }))(new Map<number, Ages>());",
      },
    ],
  },
  {
    name: "safe-with-a-backlog",
    rule: "stops",
    why: "a replica that votes can acknowledge writes",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "if (!this.#catchUp.isBusy) return 0;",
        replace: "if (this.#catchUp.isBusy) return 0;",
      },
    ],
  },
  {
    name: "read-before-its-layout",
    rule: "25",
    why: "a replica that has no doubt may answer any read",
    edits: [
      {
        file: "src/replication/reads/early-reads.ts",
        find: "if (!this.#fence.lacksLayoutOf(from))",
        replace: "if (from > 0 || !this.#fence.lacksLayoutOf(from))",
      },
    ],
  },
  {
    name: "range-of-a-dropped-copy",
    rule: "25",
    why: "a replica outlives its scans",
    edits: [
      {
        file: "src/replica/range-view.ts",
        find: '  if (!replica.isHeld) return { kind: "refused", reason: "not-held" };\n',
        replace: "",
      },
    ],
  },
  {
    name: "snapshot-outlives-its-replica",
    rule: "25",
    why: "a snapshot needs nothing of its replica",
    edits: [
      {
        file: "src/replication/catch-up/served-copies.ts",
        find: "const isHeld = view.isReplica(partition, self.number);",
        replace: "const isHeld = self.number > 0;",
      },
    ],
  },
  {
    name: "sync-from-a-dropped-copy",
    rule: "25",
    why: "a source outlives its scans",
    edits: [
      {
        file: "src/replica/catch-up-source.ts",
        find: '    if (!replica.isHeld) return done(refused("the partition has left the source"));\n',
        replace: "",
      },
    ],
  },
  {
    name: "sources-of-a-former-copy",
    rule: "25",
    why: "what a peer has said holds until its link ends",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "      this.sources.opened(partition);\n",
        replace: "",
      },
    ],
  },
  {
    name: "reopened-replica-hears-nobody",
    rule: "25",
    why: "every replica is opened with its layout",
    edits: [{ file: "src/node/held-partitions.ts", find: "this.onReopened?.(partition);", replace: "" }],
  },
  {
    name: "survey-before-its-layout",
    rule: "25",
    why: "only reads of rows need the layout of their asker",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "return this.#earlyReads.receive(from, message);",
        replace:
          'return message.type === "changes-request" ? this.watches.serve(from, message) : this.#earlyReads.receive(from, message);',
      },
    ],
  },
  {
    name: "heard-before-a-removal",
    rule: "25",
    why: "a peer that tells of no doubt has all its writes",
    edits: [
      {
        file: "src/replication/catch-up/sources.ts",
        find: "told.layoutVersion < this",
        replace: "told.layoutVersion < -this",
      },
    ],
  },
  {
    name: "doubt-outlasts-a-removal",
    rule: "25",
    why: "a peer that was heard stays heard",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "if (partitionsInDoubt().length === 0) return;",
        replace: "if (partitionsInDoubt().length >= 0) return;",
      },
    ],
  },
  {
    name: "number-given-again",
    rule: "layouts",
    why: "a new member gets the number after the highest one of the members",
    fault: "node-joined",
    edits: [
      {
        file: "src/topology/build-layout.ts",
        find: "Math.max(layout.numbersUsedUpTo ?? 0, highestNumber(layout.members)) + 1",
        replace: "highestNumber(layout.members) + 1",
      },
    ],
  },
  {
    name: "copied-is-taken-over",
    rule: "25",
    why: "two steps are enough: copy the data, then take over",
    fault: FAULT,
    edits: [
      {
        file: STEPS,
        find: '    if (step === "copy") return [{ ...move, step: "both", since }];\n',
        replace: "",
      },
    ],
  },
  {
    name: "aborted-replica-is-forgotten",
    rule: "25",
    why: "after an abort, the next replicas have nothing to say any more",
    fault: FAULT,
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: '    return [move.step === "both" ? { ...move, step: "leave", since } : move];\n',
        replace: '    return move.step === "both" ? [] : [{ ...move, since }];\n',
      },
    ],
  },
  {
    name: "counters-begin-anew",
    rule: "2, 25",
    why: "a partition that comes back is a new one, and begins with the first dot",
    fault: FAULT,
    edits: [
      {
        file: HELD,
        find: "    replica.mintedBefore = this.#minted.get(partition);\n",
        replace: "    this.#minted.delete(partition);\n",
      },
    ],
  },
  {
    name: "two-layouts-of-a-version",
    rule: "layouts",
    why: "whoever has a change and a few friends may make the next layout",
    fault: "copies-changed",
    edits: [
      {
        file: VOTES,
        find: "winsBallot(members, voters, present) &&",
        replace: "(members.length > 0 || winsBallot(members, voters, present)) &&",
      },
    ],
  },
  {
    name: "one-host-makes-the-first-change",
    rule: "layouts",
    why: "a majority of the members never loses its disks at once",
    edits: [{ file: VOTES, find: "!(isFirst || takesNodeIn)", replace: "!takesNodeIn" }],
  },
  {
    name: "one-host-takes-a-node-in",
    rule: "layouts",
    why: "the layouts that a host makes alone are lost with its disk, and nobody else has them",
    edits: [{ file: VOTES, find: "!(isFirst || takesNodeIn)", replace: "!isFirst" }],
  },
  {
    name: "one-host-finishes-a-join",
    rule: "layouts",
    why: "a ballot needs the hosts that the proposer's own change needs",
    edits: [{ file: VOTES, find: "this.#ask(voted, {", replace: "this.#ask(proposal ?? voted, {" }],
  },
  {
    name: "outbid-recall-waits",
    rule: "layouts",
    why: "a member that recalls its votes can wait for its timeout before it asks with a higher ballot",
    edits: [
      {
        file: "src/replication/layouts/recalled-votes.ts",
        find: "each.ballot > ballot",
        replace: "each.ballot < 0",
      },
    ],
  },
  {
    name: "own-change-first",
    rule: "layouts",
    why: "a vote that somebody has left behind is stale, so one's own change may take its place",
    fault: "copies-changed",
    edits: [
      {
        file: VOTES,
        find: "      const isOurs = isDropped || last.layout.length === 0 || last.layout.equals(proposed);\n",
        replace: "      const isOurs = last.layout.length >= 0 || last.layout.equals(proposed);\n",
      },
    ],
  },
  {
    name: "write-forgets-the-level-of-its-bucket",
    rule: "25",
    why: "the replicas to wait for are known, so the level is not needed any more",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "    const levelled = consistency === options.consistency ? options : { ...options, consistency };\n",
        replace: "    const levelled = options;\n",
      },
    ],
  },
  {
    name: "watch-stays-where-it-was",
    rule: "20, 25",
    why: "a watch follows a log, and the node still has that",
    fault: FAULT,
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "      this.watches.partitionLeft(partition);\n",
        replace: "",
      },
    ],
  },
  {
    name: "copy-begins-beside-writes",
    rule: "7, 25",
    why: "until the store has said that there are no rows, nothing has begun",
    fault: FAULT,
    edits: [
      {
        file: "src/replica/partition-copy.ts",
        find: "    this.#rows.isCopying = true;\n    this.#rows.scan(",
        replace: "    this.#rows.scan(",
      },
    ],
  },
  {
    name: "damaged-row-waits-for-its-copy",
    rule: "12, 25",
    why: "a damaged row may be given up when all others have answered, and whoever gets the partition is one of them",
    fault: FAULT,
    edits: [
      {
        file: "src/topology/layout-view.ts",
        find: "    return this.#holdings[partition]?.newcomers.includes(memberNumber) === true;\n",
        replace: "    return this.#holdings[partition]?.newcomers.includes(memberNumber) === undefined;\n",
      },
    ],
  },
  {
    name: "each-copies-from-afar",
    rule: "catch-up",
    why: "a replica that has nothing takes what it lacks from whoever has it",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "if (local.includes(best) || !this.turns.isWaiting(replica))\n        this.#fetchFrom",
        replace: "this.#fetchFrom",
      },
    ],
  },
  {
    name: "turn-never-passes-on",
    rule: "catch-up",
    why: "the node whose turn it is to fetch a partition is alive, so it will",
    edits: [
      {
        file: "src/replication/catch-up/region-turns.ts",
        find: "    return nowMs - Math.max(sinceMs, this.#filledAtMs.get(member) ?? sinceMs) < PATIENCE_MS;\n",
        replace: "    return nowMs >= sinceMs;\n",
      },
    ],
  },
  {
    name: "second-history-merged",
    rule: "26",
    why: "a node with an empty folder is an emptied member like any other, whatever it has done before it meets the others",
    edits: [
      {
        file: "src/node/history-check.ts",
        find: "return this.#hasRunBefore(this.#begunIn);",
        replace: "return false;",
      },
    ],
  },
  {
    name: "refilled-founder-ends",
    rule: "26",
    why: "all members know the same earliest incarnation, so a node that was filled again gets no other proof",
    edits: [
      {
        file: "src/node/history-check.ts",
        find: "this.#continueFrom(this.#layoutVersion > 1 ? 0 :",
        replace: "this.#continueFrom(this.#layoutVersion < 1 ? 0 :",
      },
    ],
  },
  {
    name: "rejoined-node-has-lost-nothing",
    rule: "26",
    why: "a node that joins is new",
    edits: [
      {
        file: "src/node/history-check.ts",
        find: " || hasRejoined)",
        replace: ")",
      },
    ],
  },
  {
    name: "moved-partition-counts-as-lost",
    rule: "26",
    why: "an emptied node has had all that it holds alone",
    edits: [
      {
        file: "src/node/sole-copies.ts",
        find: " && !this.#filled.has(partition)",
        replace: "",
      },
    ],
  },
  {
    name: "safe-while-a-survivor-lags",
    rule: "13",
    why: "the data is safe as soon as the dead member is removed",
    edits: [
      {
        file: "src/replication/stability/surviving-writes.ts",
        find: "for (const partition of reduced) this.#begin(partition, before, view.layout.version);",
        replace: "",
      },
    ],
  },
  {
    name: "lag-forgotten-by-a-restart",
    rule: "13",
    why: "a survivor that starts again has all that the removed member had acknowledged",
    edits: [
      {
        file: "src/replication/stability/surviving-writes.ts",
        find: "if (view.layout.removed !== undefined)",
        replace: "if (view.layout.version < 0)",
      },
    ],
  },
  {
    name: "no-strays-under-the-first-layout",
    rule: "12",
    why: "a store that goes by the first layout has no rows of other partitions",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "hasHoles ? unrecordedPartitions(",
        replace: "hasHoles && standing.place.layout.version > 1 ? unrecordedPartitions(",
      },
    ],
  },
  {
    name: "sole-copy-goes-back-unreported",
    rule: "13",
    why: "only the mark can show that a store with sole copies has gone back",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "hooks?.storeWentBack();",
        replace: "",
      },
    ],
  },
  {
    name: "waiting-rows-keep-others-out",
    rule: "12",
    why: "a damaged row keeps its place until it is whole",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: " && !(isUrgent && this.#evictOverdue())",
        replace: "",
      },
    ],
  },
  {
    name: "safe-before-the-announcements",
    rule: "8, 13",
    why: "the clock of a repaired survivor tells of all that it has",
    edits: [
      {
        file: "src/replication/stability/surviving-writes.ts",
        find: " || this.#mayAnnounce(latest)",
        replace: "",
      },
    ],
  },
  {
    name: "safe-after-skipped-layouts",
    rule: "13",
    why: "the layout that a survivor had last shows who held its partitions at a removal",
    edits: [
      {
        file: "src/replication/stability/surviving-writes.ts",
        find: "if (hasSkippedToRemoval(before, view))",
        replace: "if (false)",
      },
    ],
  },
  {
    name: "restart-forgets-announcements",
    rule: "8, 13",
    why: "a survivor that has restarted need not wait for the rows of a repaired peer",
    edits: [
      {
        file: "src/replication/stability/surviving-writes.ts",
        find: "this.#mayAnnounce(latest)",
        replace: "(since > 0 && this.#mayAnnounce(latest))",
      },
    ],
  },
  {
    name: "votes-recalled-from-the-lost",
    rule: "26",
    why: "members that were given up know of all votes of an emptied member",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: "this.#hasMissedEpoch = true;",
        replace: "",
      },
    ],
  },
  {
    name: "votes-recalled-twice",
    rule: "layouts",
    why: "it costs nothing to recall the votes again after all members have answered",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: " && !this.#isUnknownToAll(last.layout, replies)",
        replace: "",
      },
    ],
  },
  {
    name: "lost-copy-moves-on-unreported",
    rule: "12",
    why: "a node that hears of its loss still has the partitions with which it started",
    edits: [
      {
        file: "src/node/node.ts",
        find: "soleCopies.noteRegression()",
        replace: "soleCopies.noteLoss()",
      },
    ],
  },
  {
    name: "leaves-before-its-answers",
    rule: "25",
    why: "a member that takes no more operations has none in flight",
    edits: [
      {
        file: MOVES,
        find: ' || (isNeeded && move.step === "leave")',
        replace: "",
      },
    ],
  },
  {
    name: "empty-member-leaves-at-once",
    rule: "25",
    why: "nobody needs to wait for a member without data",
    edits: [
      {
        file: MOVES,
        find: " && leaving.every(isFinished)",
        replace: "",
      },
    ],
  },
  {
    name: "lookup-anew-for-each-layout",
    rule: "17",
    why: "a retry drops its answers at each layout, and starves while layouts follow each other",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "return present.layout.version === before",
        replace: "return false && present.layout.version === before",
      },
    ],
  },
  {
    name: "lookup-outlasts-a-move",
    rule: "17, 25",
    why: "a retry keeps the answers of replicas although other members hold the partition",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: " && holdersIn(present) === holdersIn(before)",
        replace: "",
      },
    ],
  },
  {
    name: "repeated-after-a-suspension",
    rule: "17",
    why: "within its deadline, the replicas remember the id of a write",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "links.isNewerThan(other, begunAtMs)",
        replace: "links.isNewerThan(other, deadlineMs)",
      },
    ],
  },
  {
    name: "lookup-skips-a-layout",
    rule: "17, 25",
    why: "a retry keeps the answers of replicas across a layout that it has not seen",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "present.layout.version === before.layout.version + 1 && ",
        replace: "",
      },
    ],
  },
  {
    name: "retry-ordered-by-an-old-layout",
    rule: "24, 25",
    why: "a retry asks the replicas of the layout before its lookup for their clocks",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "this.#mint({ ...write, parts: this.#presentParts(write) })",
        replace: "this.#mint(write)",
      },
    ],
  },
  {
    name: "left-replica-fails-the-stamp",
    rule: "25",
    why: "a write is refused because a replica has left before it told its clock",
    edits: [
      {
        file: "src/replication/writes/stamp-quorum.ts",
        find: "isOutdated ? LAYOUT_CHANGED : tooFew",
        replace: "tooFew ?? (isOutdated ? LAYOUT_CHANGED : undefined)",
      },
    ],
  },
  {
    name: "layout-fails-the-repeat",
    rule: "25",
    why: "a repeated write of a session fails if the layout changes while it reads its rows",
    edits: [
      {
        file: "src/replication/writes/write-answers.ts",
        find: "if (beginsAnew(result))",
        replace: "if (false)",
      },
    ],
  },
  {
    name: "forwarded-by-an-old-layout",
    rule: "25",
    why: "a node that forwards has the latest layout",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "isOutdated && mayBeginAnew",
        replace: "false",
      },
    ],
  },
  {
    name: "moved-replica-fails-the-read",
    rule: "25",
    why: "a replica that does not hold the partition is missing",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "if (this.#isOutdated) return LAYOUT_CHANGED;",
        replace: "",
      },
    ],
  },
  {
    name: "read-repair-offered-once",
    rule: "16",
    why: "another replica takes a repair that one has put off",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "this.#offerAgain(member, againMs, () => offerTo(member, 2 * againMs));",
        replace: "",
      },
    ],
  },
  {
    name: "stop-without-notice",
    rule: "stops",
    why: "no write is on its way to a node that is idle",
    edits: [
      {
        file: "src/replication/gossip/drain-notices.ts",
        find: "this.#draining.add(from);",
        replace: "",
      },
    ],
  },
  {
    name: "stop-abandons-forwarded-writes",
    rule: "stops",
    why: "an answer that was sent before the end of a link arrives",
    edits: [
      {
        file: "src/replication/gossip/drain-notices.ts",
        find: 'calls.awaits(from, "forward-reply")',
        replace: "false",
      },
    ],
  },
  {
    name: "notice-outlives-the-link",
    rule: "stops",
    why: "a node that has stopped does not come back",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "this.drainNotices.peerDown(peer);",
        replace: "",
      },
    ],
  },
  {
    name: "forwarded-to-a-stopped-node",
    rule: "stops",
    why: "a replica that was alive when an operation began can still be asked",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "liveness.isAlive(other) && ",
        replace: "",
      },
    ],
  },
  {
    name: "abstention-after-the-layout",
    rule: "26",
    why: "no node crashes between a layout and the next batch",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: "this.#environment.commit.putFlushed(VOTE_KEYS[2], sealVote(VOTE_KEYS[2], abstention(version + 1)));",
        replace: "",
      },
    ],
  },
  {
    name: "later-votes-not-recalled",
    rule: "26",
    why: "a member that has recalled its vote for the next version has cast none for a later one",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: "this.#mayHaveVotedLater || ",
        replace: "",
      },
    ],
  },
  {
    name: "emptied-by-the-first-layout",
    rule: "26",
    why: "the first peer that an emptied node meets has the latest layout",
    edits: [
      {
        file: "src/node/sole-copies.ts",
        find: 'if (this.#state !== "met" || ',
        replace: "if (",
      },
    ],
  },
  {
    name: "proof-not-passed-on",
    rule: "26",
    why: "an emptied node hears of its former folder from whoever knew it, so nobody has to pass that on",
    edits: [
      {
        file: "src/node/history-check.ts",
        find: "if (!isUntold()) return;",
        replace: "if (peer > 0) return;",
      },
    ],
  },
  {
    name: "left-vote-passed-over",
    rule: "25",
    why: "only a promise tells of a vote",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "[...granted, ...leftoverVotes]",
        replace: "granted",
      },
    ],
  },
  {
    name: "forgetful-voters-wait-for-each-other",
    rule: "25",
    why: "a member that has forgotten its votes has none left",
    edits: [
      {
        file: "src/replication/layouts/recalled-votes.ts",
        find: "(reply.ballot === 0 || reply.layout.length > 0)",
        replace: "reply.ballot === 0",
      },
    ],
  },
  {
    name: "given-up-beside-a-vote",
    rule: "layouts",
    why: "the layout that gives members up has a version of its own, so its ballot need not care about that of the next version",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: "this.#hasForgotten : this.#awaitsNext;",
        replace: "this.#hasForgotten : false;",
      },
    ],
  },
  {
    name: "old-give-up-hides-a-vote",
    rule: "layouts",
    why: "a vote on the disk is for the next version if its version is less than an epoch ahead",
    edits: [
      {
        file: "src/node/folder/stored-state.ts",
        find: "vote.version < layout.version + EPOCH_VERSIONS ? [] : [vote];",
        replace: "vote.version < 0 ? [] : [vote];",
      },
    ],
  },
  {
    name: "give-up-left-behind-for-ever",
    rule: "layouts",
    why: "a member that has voted to give others up finishes that ballot when it has nothing else to do, which is soon",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "if (this.#voter.hasGivenUp && isNear)",
        replace: "if (this.#voter.hasGivenUp && proposal.layout.version < 0)",
      },
    ],
  },
  {
    name: "half-clear-is-nothing",
    rule: "25",
    why: "a write that a new layout interrupts has done nothing, and is executed again as if it were new",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "beginsAnew(outcome) ? CLEAR_INTERRUPTED :",
        replace: "beginsAnew(outcome) ? LAYOUT_CHANGED :",
      },
    ],
  },
  {
    name: "emptied-member-votes-again",
    rule: "layouts",
    why: "an empty folder has no votes, so its member has cast none",
    edits: [
      {
        file: "src/node/history-check.ts",
        find: "if (!this.#hasHadAnotherFolder) this.#parts.forgetVotes();",
        replace: "",
      },
    ],
  },
  {
    name: "lost-side-takes-nobody-in",
    rule: "layouts",
    why: "the members that are given up are all that the lost side has",
    edits: [
      {
        file: "src/topology/remove-member.ts",
        find: "const EPOCH_NUMBERS = 256;",
        replace: "const EPOCH_NUMBERS = 0;",
      },
    ],
  },
  {
    name: "context-of-the-other-side",
    rule: "8",
    why: "a context covers what its client has read, wherever it was read",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: "if (token !== undefined && this.#isOfOtherSide(token)) return OTHER_SIDE;",
        replace: "",
      },
    ],
  },
  {
    name: "other-addresses-known-one-way",
    rule: "layouts",
    why: "both peers send their layout when its names differ, so each learns that only addresses do",
    edits: [
      {
        file: "src/replication/layouts/layout-gossip.ts",
        find: "if (!this.#sentTo.has(from)) this.#send(from);",
        replace: "",
      },
    ],
  },
  {
    name: "removal-waits-for-recalled-votes",
    rule: "layouts",
    why: "a member that has forgotten its votes soon hears them from the others, also while one of these is dead",
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: 'if (next.kind !== "next" || !isStuck) return next;',
        replace: 'if (next.kind !== "next" || !isStuck || nodeId !== "") return next;',
      },
    ],
  },
  {
    name: "join-waits-for-recalled-votes",
    rule: "layouts",
    why: "a member that is ready on its new disk has recalled its votes, so the next one finds a majority",
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: "{ ...next, emptied: known.number }",
        replace: "{ ...next }",
      },
    ],
  },
  {
    name: "layout-on-a-stale-base",
    rule: "layouts",
    why: "of two members, the one that runs has the latest layout",
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: "if (ahead !== undefined) return this.#whileBehind(present, ahead);",
        replace: "if (ahead?.version === 0) return this.#whileBehind(present, ahead);",
      },
    ],
  },
  {
    name: "joined-layout-is-a-list",
    rule: "layouts",
    why: "what a node got when it asked to join has to agree with its data folder, like a list of members",
    edits: [
      {
        file: "src/topology/continue-layout.ts",
        find: "joined.isManaged === true && joined.version > present.version;",
        replace: "joined.version < 0;",
      },
    ],
  },
  {
    name: "early-clocks-are-dropped",
    rule: "25",
    why: "every replica tells its clock when the layout changes, so a new one hears them all",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "    for (const partition of opened) this.hearEarlyClocks(partition);\n",
        replace: "",
      },
    ],
  },
  {
    name: "first-change-fails-reads",
    rule: "25",
    why: "a layout that was never changed does not change under an operation",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "const finish = this.#againIfChanged(",
        replace:
          "const finish = this.#environment.view.layout.isManaged !== true ? done : this.#againIfChanged(",
      },
    ],
  },
  {
    name: "forwards-until-it-has-left",
    rule: "25",
    why: "a member that holds nothing any more can forward operations to the last moment",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "view.isAboutToLeave(self.number)",
        replace: "view.isAboutToLeave(-self.number)",
      },
    ],
  },
  {
    name: "newcomer-spares-the-quarantine",
    rule: "layouts",
    why: "a write is safe if any member that stays has it, also one that still copies the partition",
    edits: [
      {
        file: "src/node/reports/unreplicated.ts",
        find: "node.view.layout.replicaSets[partition] ?? []",
        replace: "node.view.layout.moves?.[0]?.replicas ?? node.view.layout.replicaSets[partition] ?? []",
      },
    ],
  },
  {
    name: "stores-its-own-departure",
    rule: "layouts",
    why: "a member that has handed all its data over may store the layout that leaves it out",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "if (this.#isExpelledBy(chosen))",
        replace:
          "if (this.#isExpelledBy(chosen) && this.#environment.view.partitionsOf(this.#environment.self.number).length > 0)",
      },
    ],
  },
  {
    name: "votes-flushed-like-writes",
    rule: "layouts",
    why: "an operator who turns flushes off means those of votes, too",
    edits: [
      {
        file: "src/replication/layouts/voter.ts",
        find: "commit.putFlushed(key, sealVote(key, vote));",
        replace: "commit.put(key, sealVote(key, vote));",
      },
    ],
  },
  {
    name: "finished-change-is-made-again",
    rule: "layouts",
    why: "a change that is not the present layout was not made",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "voted.layout.version <= view.layout.version && !isRemoval(wanted)",
        replace: "false",
      },
    ],
  },
  {
    name: "fate-of-a-change-is-missed",
    rule: "layouts",
    why: "the next attempt comes before the layout after the next one",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "if (wanted !== undefined) this.#noteFate(wanted);",
        replace: "",
      },
    ],
  },
  {
    name: "level-flushed-like-writes",
    rule: "layouts",
    why: "a node that has lost the feature level hears it again from its peers",
    edits: [
      {
        file: "src/replication/gossip/feature-level.ts",
        find: "commit.putFlushed(FEATURE_LEVEL_KEY, sealFeatureLevel(level));",
        replace: "commit.put(FEATURE_LEVEL_KEY, sealFeatureLevel(level));",
      },
    ],
  },
  {
    name: "finalized-folder-claims-format-1",
    rule: "layouts",
    why: "the next start closes the folder to the first release",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "logs === undefined && level >= FEATURES.journals",
        replace: "logs === undefined && level > FEATURE_LEVEL",
      },
    ],
  },
  {
    name: "outdated-member-is-no-risk",
    rule: "layouts",
    why: "the log is enough to tell of a member whose version is too old",
    edits: [
      {
        file: "src/server/admin/status/cluster-reports.ts",
        find: "new Set(outdatedMembers)",
        replace: "new Set<string>()",
      },
    ],
  },
  {
    name: "rejoining-node-begins-the-cluster",
    rule: "layouts",
    why: "a node with an empty folder whose layout names no member with a level has begun the cluster",
    edits: [
      {
        file: "src/replication/gossip/feature-level.ts",
        find: "if (this.#isRejoining && this.#environment.view.layout.version === 1) return;",
        replace: "",
      },
    ],
  },
  {
    name: "ready-with-its-only-copy",
    rule: "layouts",
    why: "a node that has the only copy has nobody to wait for",
    edits: [
      {
        file: "src/node/layout-doubt.ts",
        find: "this.#witnesses.length > 0",
        replace: "this.#witnesses.length < 0",
      },
    ],
  },
  {
    name: "first-hello-of-a-stranger-ignored",
    rule: "26",
    why: "the stranger shows its layout with its next Hello",
    edits: [
      {
        file: "src/node/node.ts",
        find: "(origins ?? layout)",
        replace: "(origins && layout)",
      },
    ],
  },
  {
    name: "emptied-node-reads-at-once",
    rule: "26",
    why: "a read harms nothing",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "isWrite(operation) || this.#doubtsLayout() ||",
        replace: "isWrite(operation) ||",
      },
    ],
  },
  {
    name: "cores-confirm-their-own-layout",
    rule: "26",
    why: "any peer with the same layout confirms it",
    edits: [
      {
        file: "src/node/layout-doubt.ts",
        find: "isShared && this.#witnesses",
        replace: "isShared || this.#witnesses",
      },
    ],
  },
  {
    name: "backup-by-the-first-layout",
    rule: "26",
    why: "a replica that is in no doubt has all rows",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "if (this.#doubtsLayout()) return done(IN_DOUBT);",
        replace: "this.#doubtsLayout();",
      },
    ],
  },
  {
    name: "one-peer-confirms-a-layout",
    rule: "26",
    why: "a later layout than the first is the present one",
    edits: [
      {
        file: "src/node/layout-doubt.ts",
        find: "layout.isManaged === true",
        replace: "layout.version < 0",
      },
    ],
  },
  {
    name: "removal-by-an-outdated-layout",
    rule: "26",
    why: "a node that cannot recall its votes may give the dead member up",
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: ".isBehind) return BEHIND;",
        replace: ".awaitsLayout) return BEHIND;",
      },
    ],
  },
  {
    name: "doubtful-replica-vouches",
    rule: "25",
    why: "a replica that has the write on its disk counts",
    edits: [
      {
        file: "src/replication/writes/layout-vouching.ts",
        find: "isCounted(member) && vouches(member)",
        replace: "isCounted(member) && (vouches(member) || count > 0)",
      },
    ],
  },
  {
    name: "retry-needs-no-voucher",
    rule: "25",
    why: "the first attempt has looked at doubts",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "this.#goal.recountVouchers(this.#tracker) && ",
        replace: "",
      },
    ],
  },
  {
    name: "silence-vouches",
    rule: "25",
    why: "a replica in doubt would have said so",
    edits: [
      {
        file: "src/replication/writes/layout-vouching.ts",
        find: "tracker.vouchers?.includes(member)",
        replace: "true",
      },
    ],
  },
  {
    name: "end-of-a-doubt-unnoticed",
    rule: "25",
    why: "only an acknowledgement can complete a write",
    edits: [
      {
        file: "src/replication/writes/minted-batch.ts",
        find: "for (const wait of this.#waiting) wait?.changed();",
        replace: "",
      },
    ],
  },
  {
    name: "voucher-not-reminded",
    rule: "25",
    why: "a write that has its count needs nobody",
    edits: [
      {
        file: "src/replication/writes/reminders.ts",
        find: "tracker.isSatisfied ? tracker.unvouched : tracker.needed",
        replace: "tracker.needed",
      },
    ],
  },
  {
    name: "voucher-ends-with-its-link",
    rule: "25",
    why: "a statement of the past proves nothing",
    edits: [
      {
        file: "src/replication/writes/layout-vouching.ts",
        find: "tracker.vouchers?.includes(member)",
        replace: "false",
      },
    ],
  },
  {
    name: "statement-not-asked-for",
    rule: "25",
    why: "the next round brings every statement",
    edits: [
      {
        file: "src/replication/writes/reminders.ts",
        find: "tracker.hasSucceeded(member) ? 0 : counter",
        replace: "counter",
      },
    ],
  },
  {
    name: "live-replica-vouches-unheard",
    rule: "25",
    why: "enough sound replicas were alive when the write began",
    edits: [
      {
        file: "src/replication/writes/level-wait.ts",
        find: "if (!isVouched) return;",
        replace: "void isVouched;",
      },
    ],
  },
  {
    name: "waiting-join-proves-an-empty-disk",
    rule: "layouts",
    why: "a member that has asked to join has no votes",
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: "askedUnder.members.some(",
        replace: "[...askedUnder.members, known].some(",
      },
    ],
  },
  {
    name: "ready-by-its-member-list",
    rule: "layouts",
    why: "a node that holds no partitions has nothing to wait for",
    edits: [
      {
        file: "src/node/reports/report.ts",
        find: "return replicas.size === 0 && !replicator.layouts.isShared;",
        replace: "return replicas.size < 0 && !replicator.layouts.isShared;",
      },
    ],
  },
  {
    name: "moved-while-it-runs",
    rule: "layouts",
    why: "a node that knows the number of a member is that member, and has moved",
    edits: [
      {
        file: "src/node/layout-change.ts",
        find: 'if (original !== undefined) return { kind: "later", why: twoOfOneFolder(original) };',
        replace: "void [original, twoOfOneFolder];",
      },
    ],
  },
  {
    name: "twin-takes-writes",
    rule: "layouts",
    why: "a node that its peers take for another process may serve until it is sure of that",
    edits: [
      {
        file: "src/node/node.ts",
        find: "if (this.membership.mayBeDuplicate) return done(MAY_BE_DUPLICATE);",
        replace: "void MAY_BE_DUPLICATE;",
      },
    ],
  },
  {
    name: "dropped-replica-mints",
    rule: "25",
    why: "a node that votes for a partition has the replica that a write began with",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "    if (!replica.isHeld) return LAYOUT_CHANGED;\n",
        replace: "",
      },
    ],
  },
  {
    name: "plan-counts-cores",
    rule: "layouts",
    why: "each node of a plan has a disk of its own",
    edits: [
      {
        file: "src/cli/admin/layout-text.ts",
        find: "new Set(members.map(machineKeyOf)).size",
        replace: "members.map(machineKeyOf).length",
      },
    ],
  },
  {
    name: "abort-with-equal-counts",
    rule: "layouts",
    why: "an abort changes how many partitions a node has",
    edits: [
      {
        file: "src/cli/admin/layout-command.ts",
        find: "stayed.length > 0",
        replace: "stayed.length < 0",
      },
    ],
  },
  {
    name: "dropped-partition-is-inspected",
    rule: "layouts",
    why: "a partition stays while its rows are read",
    edits: [
      {
        file: "src/node/reports/inspection.ts",
        find: "if (replica.isHeld) inspected.push(found);",
        replace: "inspected.push(found);",
      },
    ],
  },
  {
    name: "fence-lifted-by-an-emptied-peer",
    rule: "25",
    why: "a peer that names an earlier layout was wrong about the later one",
    edits: [
      {
        file: "src/replication/links/layout-fence.ts",
        find: "Math.max(this.#proven, ...",
        replace: "Math.max(0, ...",
      },
    ],
  },
  {
    name: "lost-promise-counts",
    rule: "layouts",
    why: "a promise holds until the ballot ends",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "isWon && !mayLackPromise()",
        replace: "isWon && (true || !mayLackPromise())",
      },
    ],
  },
  {
    name: "later-copies-in-the-first-layout",
    rule: "layouts",
    why: "what a member got when it joined again describes its first layout",
    edits: [
      {
        file: "src/topology/continue-layout.ts",
        find: "listed.isManaged !== true) return continuation",
        replace: "listed.version > 0) return continuation",
      },
    ],
  },
  {
    name: "promise-overtakes-the-view",
    rule: "layouts",
    why: "the view that tells of a restart always arrives before a promise",
    edits: [
      {
        file: "src/replication/layouts/layout-votes.ts",
        find: "of reply.incarnations ?? [])",
        replace: "of new Map<number, number>())",
      },
    ],
  },
  {
    name: "upgrade-confirmed-by-a-core",
    rule: "layouts",
    why: "any other member would tell of an upgrade",
    edits: [
      {
        file: "src/replication/gossip/feature-level.ts",
        find: "view.witnessesOf(self.number)",
        replace: "view.layout.members",
      },
    ],
  },
  {
    name: "newcomer-counts-as-an-ack",
    rule: "25",
    why: "every replica that has a write is a copy of it",
    edits: [
      {
        file: "src/replication/writes/acks-received.ts",
        find: "view.isVoter(partition, member)",
        replace: "view.isReplica(partition, member)",
      },
    ],
  },
  {
    name: "leaves-before-clients-know-another",
    rule: "25",
    why: "a member that has handed everything over is needed by nobody",
    edits: [
      {
        file: "src/replication/layouts/last-duties.ts",
        find: " || this.#isAllThatClientsKnow()",
        replace: " || (this.#isAllThatClientsKnow() && this.#metAtMs.size < 0)",
      },
    ],
  },
  {
    name: "leaves-before-its-last-step-is-seen",
    rule: "25",
    why: "nobody watches a member that leaves",
    edits: [
      {
        file: "src/replication/layouts/last-duties.ts",
        find: "isLastStep ? (this.#lastStepAtMs ?? clock.monotonicMs())",
        replace: "isLastStep ? this.#lastStepAtMs",
      },
    ],
  },
  {
    name: "command-skips-the-last-step",
    rule: "25",
    why: "only the end of a move is worth a look",
    edits: [
      {
        file: "src/cli/admin/layout-command.ts",
        find: "last === undefined || isLeavingIn(last, asked) ? last?.version",
        replace: "last === undefined ? version",
      },
    ],
  },
  {
    name: "left-node-recovers",
    rule: "25",
    why: "a process without a node always waits for the next one",
    edits: [
      {
        file: "src/server/host/node-host.ts",
        find: 'hasLeft ? "DRAINING" : "NOT_READY"',
        replace: 'hasLeft && this.#isDraining ? "DRAINING" : "NOT_READY"',
      },
    ],
  },
  {
    name: "aborted-newcomer-counts-as-an-ack",
    rule: "25",
    why: "a member that has acknowledged a write, and is not being filled, keeps the write",
    edits: [
      {
        file: "src/replication/writes/acks-received.ts",
        find: "view.isVoter(partition, member)",
        replace: "!view.isNewcomer(partition, member)",
      },
    ],
  },
  {
    name: "peer-clocks-outlive-a-repair",
    rule: "25",
    why: "a record of a peer that is whole is also the last one that was written",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "hasHoles ? opened.layout.members : []",
        replace: "hasHoles ? opened.layout.members.slice(0, 0) : []",
      },
    ],
  },
  {
    name: "hints-below-the-floor-are-delivered",
    rule: "25",
    why: "what the log has no more, every peer has got",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "ledger.dropBelow(partition, replica.floor);",
        replace: "ledger.acknowledge(partition, replica.floor);",
      },
    ],
  },
  {
    name: "silent-peer-counts-as-back",
    rule: "25",
    why: "a peer that has come back is there until its link ends",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "if (!this.#environment.liveness.isAlive(member)) away.owed = undefined;",
        replace: "",
      },
    ],
  },
  {
    name: "former-copy-settles-hints",
    rule: "25",
    why: "a write that the peer has acknowledged once is never a hint again",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "away.ledger.reopen(partition, known);",
        replace: "",
      },
    ],
  },
];
