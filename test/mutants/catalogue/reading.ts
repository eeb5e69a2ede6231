/**
 * The reads of an application beyond one key: scans that go from page to page, watches that go from node to node, and
 * batches that are there as a whole. And backups, which read whole partitions.
 */
import type { Mutant } from "../mutant.js";

export const READING: readonly Mutant[] = [
  {
    name: "scan-skips-last-of-stretch",
    rule: "scans",
    why: "a stretch ends before the row that it names, as ranges do",
    edits: [
      {
        file: "src/replication/reads/range-read.ts",
        find: "(isReverse ? rowKey >= upTo : rowKey <= upTo)",
        replace: "(isReverse ? rowKey > upTo : rowKey < upTo)",
      },
    ],
  },
  {
    name: "scan-merges-beyond-frontier",
    rule: "scans",
    why: "rows are merged up to where any of the partitions was read",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "hindmost.left) < 0)",
        replace: "hindmost.left) > 0)",
      },
    ],
  },
  {
    name: "scan-ends-with-failed-partition",
    rule: "scans",
    why: "a partition that cannot be read has nothing to show",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: 'if (outcome.kind === "failed") failure ??= outcome;',
        replace: 'if (outcome.kind === "failed") source.left = undefined;',
      },
    ],
  },
  {
    name: "scan-lists-key-twice",
    rule: "scans",
    why: "the next page of a scan begins behind the last row, also of a set",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "if (!this.#hasElements || last === undefined) return",
        replace: "if (!this.#hasElements || last !== undefined) return",
      },
    ],
  },
  {
    name: "watch-goes-on-behind",
    rule: "20",
    why: "a replica that lacks some of what a watch was shown elsewhere shows it when it comes",
    edits: [
      {
        file: "src/replica/changes-view.ts",
        find: "if (!holdsAll(clock, since) || !holdsAll(clock, seen)) return",
        replace: "if (holdsAll(clock, since) && !holdsAll(clock, since)) return",
      },
    ],
  },
  {
    name: "watch-token-runs-ahead",
    rule: "20",
    why: "a token says how far a replica was read, and not how far what it showed was handed out",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "  position: VersionVector | undefined;\n",
        replace: "  position: VersionVector | undefined;\n  reached?: VersionVector;\n",
      },
      {
        file: "src/replication/watches/watch.ts",
        find: "    part.position = body.position;\n",
        replace: "    part.position = body.position;\n    part.reached = body.clock;\n",
      },
      {
        file: "src/replication/watches/watch.ts",
        find: "for (const { partition, position, seen } of this.#parts)\n      if (position !== undefined) positions.set(partition, { position, seen });",
        replace:
          "for (const { partition, position, reached, seen } of this.#parts)\n      if (position !== undefined) positions.set(partition, { position: reached ?? position, seen });",
      },
    ],
  },
  {
    name: "watch-skips-what-was-trimmed",
    rule: "20",
    why: "what is no longer in the log was long ago, and a watch shows what is new",
    edits: [
      {
        file: "src/replica/changes-view.ts",
        find: 'if (end === "below-floor") return { kind: "below-floor" };\n',
        replace: "\n",
      },
      {
        file: "src/replica/changes-view.ts",
        find: 'const position = end === "all-taken" ?',
        replace: 'const position = end !== "stopped" ?',
      },
    ],
  },
  {
    name: "batch-is-rows",
    rule: "batches",
    why: "the rows of a batch are in one batch on its coordinator's disk, and elsewhere they are rows like any",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "following: intents.length - 1 - index",
        replace: "following: index < 0 ? intents.length : 0",
      },
    ],
  },
  {
    name: "batch-applied-in-parts",
    rule: "batches",
    why: "rows of a batch come one right after the other, so a replica applies each when it comes",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "const isPart = delta.following > 0 &&",
        replace: "const isPart = delta.following < 0 &&",
      },
    ],
  },
  {
    name: "range-read-compares-absences",
    rule: "16",
    why: "replicas of a range differ by rows that one of them lacks, so a row that the first one shows need not be compared",
    edits: [
      {
        file: "src/replication/reads/range-read.ts",
        find: "reconcile(rowKey, [first, ...rest], false)",
        replace: "reconcile(rowKey, first.live.length > 0 ? [first] : [first, ...rest], false)",
      },
    ],
  },
  {
    name: "backup-with-the-live-clock",
    rule: "backups",
    why: "a backup names the clock of its replica, which goes on while the rows are read",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "new PartitionRead(record.clock, rest,",
        replace: "new PartitionRead(replica.durableClock, rest,",
      },
    ],
  },
  {
    name: "backup-of-changes-without-deletes",
    rule: "backups",
    why: "a backup has what is there, and of a row that shows nothing there is nothing to send",
    edits: [
      {
        file: "src/replication/backups/partition-read.ts",
        find: "if (!isDeleted || !this.isComplete) rows.push",
        replace: "if (!isDeleted) rows.push",
      },
    ],
  },
  {
    name: "copied-rows-not-pending",
    rule: "1",
    why: "nobody reads the rows of a copy before they are durable",
    edits: [
      {
        file: "src/storage/batch.ts",
        find: "    if (this.#pages !== undefined && isRow(key)) this.#unpack(partitionOfKey(key));\n",
        replace: "",
      },
    ],
  },
  {
    name: "copied-rows-cached-absent",
    rule: "1",
    why: "the cache has nothing of a partition that is being copied",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "    for (const partition of batch.packedPartitions) this.#cache.forget(rowRange(partition));\n",
        replace: "",
      },
    ],
  },
  {
    name: "stall-counts-as-usual",
    rule: "25",
    why: "all latencies from before a copy say what is usual",
    edits: [
      {
        file: "src/replication/operations/live-load.ts",
        find: "??= usualSlowness(",
        replace: "??= slownessOf(",
      },
    ],
  },
  {
    name: "backup-of-what-is-under-way",
    rule: "1, backups",
    why: "a snapshot of the store is one moment, so it may be taken at any",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "if (this.#inFlight === undefined) this.#guarded(take);\n    else this.#inFlight.waiting.push(take);",
        replace: "this.#guarded(take);",
      },
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "this.#environment.commit.whenDurable(() =>",
        replace: "this.#environment.timers.endOfTurn(() =>",
      },
    ],
  },
  {
    name: "backup-asks-nobody",
    rule: "backups",
    why: "a replica in no doubt has what was acknowledged",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "acknowledgedWrites(this.#environment, replica, (acknowledged) => {",
        replace:
          "((take: (all: Acknowledged | Failure) => void) => take({ dots: new VersionVector(), unheardRegions: [], hasWholeNeighbour: false }))((acknowledged) => {",
      },
    ],
  },
  {
    name: "backup-forgets-with-its-replica",
    rule: "8",
    why: "the clock is all that the next backup needs to know",
    edits: [
      {
        file: "src/replication/backups/partition-read.ts",
        find: "parts.snapshot.position(clock)",
        replace: "clock",
      },
    ],
  },
  {
    name: "backup-trusts-a-closed-position",
    rule: "backups",
    why: "what a position has closed, all replicas had, and so they still have it",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "snapshot.hasApplied(position.dots) !== false && ",
        replace: "",
      },
    ],
  },
  {
    name: "backup-with-an-empty-position",
    rule: "8",
    why: "a backup is read from a repaired store before any row is announced, so the next one overlooks a loss",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "return () => !mayHaveRows || durableClock.size > 0;",
        replace: "return () => true;",
      },
    ],
  },
  {
    name: "backup-by-half-a-set",
    rule: "25",
    why: "one of two replicas has all acknowledged writes, whatever the others have done meanwhile",
    edits: [
      {
        file: "src/replication/backups/acknowledged-writes.ts",
        find: "2 * known <= members.length",
        replace: "2 * known < members.length",
      },
    ],
  },
  {
    name: "backup-trusts-a-closed-actor",
    rule: "backups",
    why: "a clock that has closed an actor covers all its dots, so the replica has what an earlier backup has of it",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "holdsPosition(snapshot, plan.since)",
        replace: "record.clock.includes(openDots(plan.since))",
      },
    ],
  },
  {
    name: "followed-replica-is-never-cut-off",
    rule: "20",
    why: "a replica that answers a watch hears of all writes",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "if (part.asked === undefined ||",
        replace: "if (part.asked?.member !== this.#environment.self.number ||",
      },
    ],
  },
  {
    name: "one-row-keeps-a-page-open",
    rule: "scans",
    why: "a page that has a row fills up soon",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "(isLong || !(this",
        replace: "(!(this",
      },
    ],
  },
  {
    name: "scan-goes-on-behind-a-part-of-a-set",
    rule: "scans",
    why: "a set is passed once a row of it is",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "!rowKey.startsWith(keyOfRow(last))",
        replace: "rowKey.length > 0",
      },
    ],
  },
  {
    name: "rows-keep-their-size",
    rule: "scans",
    why: "rows are as large as those before them",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "> 2 * READ_BYTES",
        replace: "> 2_000 * READ_BYTES",
      },
    ],
  },
  {
    name: "distant-rows-are-kept",
    rule: "scans",
    why: "a row that was read is needed soon",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "= 4 * READ_BYTES;",
        replace: "= 4_000 * READ_BYTES;",
      },
    ],
  },
  {
    name: "session-waits-for-a-removed-member",
    rule: "19",
    why: "every past actor is closed sooner or later",
    edits: [
      {
        file: "src/replication/reads/sessions.ts",
        find: '? LOST : "behind"',
        replace: '? "behind" : "behind"',
      },
    ],
  },
  {
    name: "session-lost-with-a-restart",
    rule: "19",
    why: "the dots of a past actor that a replica lacks are lost",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: " && this.#settled(replica) !== undefined;",
        replace: " && replica.doubt === undefined;",
      },
    ],
  },
  {
    name: "session-trusts-a-closed-actor",
    rule: "19",
    why: "a clock that covers the dots of a session has seen them",
    edits: [
      {
        file: "src/replication/reads/sessions.ts",
        find: "    if (lostDots(replica, dots).length > 0) return LOST;\n",
        replace: "",
      },
    ],
  },
  {
    name: "backup-amid-a-catch-up",
    rule: "backups",
    why: "the rows of a snapshot are those of its clock",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "hasWholeNeighbour && !record.clock.includes(replica.fetchedUnder)",
        replace: "false",
      },
    ],
  },
  {
    name: "backup-left-to-nobody",
    rule: "backups",
    why: "some replica of a region is in no catch-up",
    edits: [
      {
        file: "src/replication/backups/acknowledged-writes.ts",
        find: "heard.get(member)?.isPartial === false",
        replace: "heard.has(member)",
      },
    ],
  },
  {
    name: "backup-before-the-last-page",
    rule: "backups",
    why: "a replica that has all acknowledged writes is in no catch-up",
    edits: [
      {
        file: "src/replication/backups/partition-reads.ts",
        find: "(isStuck || !replica.isPartial)",
        replace: "true",
      },
    ],
  },
  {
    name: "watch-begins-amid-a-sync",
    rule: "20",
    why: "the clock of a replica in no doubt is a position that the logs reach",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "!hasLess && !body.isMore",
        replace: "!hasLess",
      },
    ],
  },
  {
    name: "watch-without-a-last-resort",
    rule: "20",
    why: "some replica of a region is in no catch-up",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "if (!hasLess) part.lastResort = { asked, body };",
        replace: "",
      },
    ],
  },
  {
    name: "restart-forgets-fetched-rows",
    rule: "backups",
    why: "only the record of a catch-up says that a replica is partial",
    edits: [
      {
        file: "src/node/folder/stored-state.ts",
        find: "fetchedUnder: fetched.get(partition)",
        replace: "fetchedUnder: undefined",
      },
    ],
  },
  {
    name: "clock-used-before-it-is-compared",
    rule: "21",
    why: "a node that has just started serves by its own clock",
    fault: "boot-far-off",
    edits: [
      {
        file: "src/membership/membership.ts",
        find: "return !this.#hasComparedClocks;",
        replace: "return false;",
      },
    ],
  },
  {
    name: "read-by-an-unchecked-clock",
    rule: "21",
    why: "a read by a wrong clock does no lasting harm",
    edits: [
      {
        file: "src/replication/reads/row-outcome.ts",
        find: "liveness.isComparingClocks ? undefined : liveness.expiryNowMs()",
        replace: "liveness.expiryNowMs()",
      },
    ],
  },
  {
    name: "clock-samples-outlive-their-link",
    rule: "21",
    why: "a peer has the same clock on its next link",
    edits: [
      {
        file: "src/membership/failure-detector.ts",
        find: "if (!peer.hasHeartbeat) peer.filter",
        replace: "if (false) peer.filter",
      },
    ],
  },
  {
    name: "neighbours-acquit-a-clock",
    rule: "21",
    why: "the latest median is the best, however few clocks it has",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: "    if (this.#mayBeAhead) return undefined;\n",
        replace: "",
      },
    ],
  },
  {
    name: "minority-removes-by-its-median",
    rule: "21",
    why: "any three clocks tell the time",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: "driftMs !== undefined && this.#isTimeAgreed() ? 0",
        replace: "driftMs !== undefined ? 0",
      },
    ],
  },
  {
    name: "time-from-before-a-suspension",
    rule: "21",
    why: "within a millisecond of the monotonic clock, the time of day is the same",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: " || !this.#isNear(clock.wallMs() - wallMs)",
        replace: "",
      },
    ],
  },
  {
    name: "disproved-clock-sample-stays",
    rule: "21",
    why: "the measurement with the shortest round trip is always the best",
    edits: [
      {
        file: "src/membership/clock-filter.ts",
        find: "> errorsMs + TOLERANCE_MS",
        replace: "> errorsMs + TOLERANCE_MS * Infinity",
      },
    ],
  },
  {
    name: "suspension-is-no-pause",
    rule: "layouts",
    why: "the monotonic clock shows every standstill",
    edits: [
      {
        file: "src/membership/membership.ts",
        find: "this.#runtime.clock.wallMs() - this.#beatAtWallMs",
        replace: "0 - this.#beatAtWallMs",
      },
    ],
  },
  {
    name: "suspension-adds-to-the-drift",
    rule: "21",
    why: "each jump of the wall clock is a step",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: "this.#grossLeftMs -= Math.abs(jumpMs);",
        replace: "this.#grossLeftMs = Math.abs(gross.driftMs) - Math.abs(jumpMs);",
      },
    ],
  },
  {
    name: "wrong-clock-forgotten-with-a-peer",
    rule: "21",
    why: "with fewer than three clocks nobody knows which one is wrong",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: "if (isStillWrong) return",
        replace: "if (isStillWrong && now.atMs < 0) return",
      },
    ],
  },
  {
    name: "cores-confirm-their-own-clock",
    rule: "21",
    why: "every node has a clock of its own",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: "machine === own ? undefined :",
        replace: "machine === own && nowMs < 0 ? undefined :",
      },
    ],
  },
  {
    name: "watch-begins-at-a-stale-neighbour",
    rule: "20",
    why: "a replica in no catch-up has more than one that is in one",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "!hasLess && !body.isMore",
        replace: "!body.isMore",
      },
    ],
  },
  {
    name: "watch-steps-back-amid-a-fetch",
    rule: "20",
    why: "dots that a replica lacks for a second are out of its reach",
    edits: [
      {
        file: "src/replication/watches/change-source.ts",
        find: "for (const [actor, counter] of statement.clock.entries()) clock.raise(actor, counter);",
        replace: "",
      },
    ],
  },
  {
    name: "watch-stays-on-flapping-links",
    rule: "20",
    why: "a peer whose link is new sends its writes",
    edits: [
      { file: "src/replication/watches/watch.ts", find: " && !liveness.isFlapping(member)", replace: "" },
    ],
  },
  {
    name: "only-the-receiver-sees-flaps",
    rule: "20",
    why: "a node that hears its peer is heard by it",
    edits: [
      {
        file: "src/membership/failure-detector.ts",
        find: " && nowMs - known.echoedMs <= FAILURE_TIMEOUT_MS",
        replace: "",
      },
    ],
  },
  {
    name: "watch-steps-back-while-cut-off",
    rule: "20",
    why: "a node that reaches few replicas of its region knows what the region has",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: " || !this.#reachesHalf(part)",
        replace: "",
      },
    ],
  },
  {
    name: "watch-steps-back-at-the-start",
    rule: "20",
    why: "a node that serves has met its peers",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "this.#environment.liveness.isDiscovering || ",
        replace: "",
      },
    ],
  },
  {
    name: "start-spreads-an-unchecked-stamp",
    rule: "21",
    why: "the hybrid clock may begin at the wall clock",
    fault: "boot-far-off",
    edits: [
      {
        file: "src/node/node.ts",
        find: "      opened.hlc,\n",
        replace: "      BigInt(Math.floor(runtime.clock.wallMs())) << 16n,\n",
      },
    ],
  },
  {
    name: "stamp-of-an-unchecked-reading",
    rule: "21",
    why: "the wall clock is not set between its check and the stamp",
    edits: [
      {
        file: "src/node/node.ts",
        find: "() => this.membership.expiryNowMs()",
        replace: "() => runtime.clock.wallMs()",
      },
    ],
  },
  {
    name: "tokens-forgotten-by-its-own-clock",
    rule: "21",
    why: "a clock that nobody contradicts is right",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "liveness.commonPastMs() ?? 0",
        replace: "liveness.expiryNowMs()",
      },
    ],
  },
  {
    name: "watch-waits-for-what-it-has-seen",
    rule: "20",
    why: "a watch waits for all that it has shown, also beyond its position",
    edits: [
      {
        file: "src/replication/watches/change-source.ts",
        find: "holdsAll(body.clock, since)",
        replace: "holdsAll(body.clock, since) && partition < 0",
      },
    ],
  },
  {
    name: "watch-waits-for-a-source-that-refuses",
    rule: "20",
    why: "what a live peer has can be fetched",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "this.#antiEntropy.hasRefused(partition, peer) ?",
        replace: "peer < 0 ?",
      },
    ],
  },
  {
    name: "watch-steps-back-at-once",
    rule: "20",
    why: "a peer whose link is up has told its clocks",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "const STEP_BACK_AFTER_MS = 1_000;",
        replace: "const STEP_BACK_AFTER_MS = 0;",
      },
    ],
  },
  {
    name: "emptied-holder-counts-for-a-repair",
    rule: "16",
    why: "a replica that has answered with a row keeps it",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "const mayHaveLostIt = this.#isOfThePast();",
        replace: "const mayHaveLostIt = false;",
      },
    ],
  },
  {
    name: "backup-waits-for-each-partition",
    rule: "backups",
    why: "the view of the cluster notices a frozen node",
    edits: [
      {
        file: "src/client/admin/partition-reads.ts",
        find: "(node) => this.#silent.has(node)",
        replace: "() => false",
      },
    ],
  },
  {
    name: "short-page-is-the-last",
    rule: "scans",
    why: "a page with fewer rows than were asked for is the end of its range",
    edits: [
      {
        file: "src/replica/range-view.ts",
        find: "return { ...body, upTo: rows.at(-1)?.rowKey };",
        replace: "return { ...body, upTo: undefined };",
      },
    ],
  },
  {
    name: "touched-rows-cut-without-the-page",
    rule: "scans",
    why: "a page names as many touched rows as fit",
    edits: [
      {
        file: "src/replica/range-view.ts",
        find: "return { ...body, rows, upTo, touched:",
        replace: "return { ...body, touched:",
      },
    ],
  },
  {
    name: "distant-rows-not-read-again",
    rule: "scans",
    why: "a partition is read on where its last page has ended, also after its rows were dropped",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "      source.left = fromRowKey(this.#range, row.rowKey);\n",
        replace: "",
      },
    ],
  },
  {
    name: "changed-rows-cut-short",
    rule: "backups",
    why: "a backup takes as many of the changed rows as it can name",
    edits: [
      {
        file: "src/replica/changed-rows.ts",
        find: "NAMES_BYTES_MAX)) done(undefined);",
        replace: "NAMES_BYTES_MAX)) done([...names].sort());",
      },
    ],
  },
  {
    name: "backup-skips-the-rest-of-a-page",
    rule: "backups",
    why: "a snapshot returns all rows that it is asked for",
    edits: [
      {
        file: "src/replication/backups/partition-read.ts",
        find: "rowKeys.slice(rows.length);",
        replace: "rowKeys.slice(page.length);",
      },
    ],
  },
  {
    name: "oldest-actor-dropped-silently",
    rule: "8",
    why: "an actor that was forgotten so long ago concerns no watch any more",
    edits: [
      {
        file: "src/replica/forgotten-actors.ts",
        find: "    this.#unknown.close(actorMember(oldest), actorIncarnation(oldest));\n",
        replace: "",
      },
    ],
  },
  {
    name: "unknown-counters-not-taken-over",
    rule: "8",
    why: "a copy takes the last counters along, and these are all that its source knows",
    edits: [
      {
        file: "src/replica/forgotten-actors.ts",
        find: "    this.markUnknown(vector);\n",
        replace: "",
      },
    ],
  },
];
