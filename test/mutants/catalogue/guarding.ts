/** Guards against odd input and against accidents of operators, left out. The simulator draws neither, so tests catch them. */
import type { Mutant } from "../mutant.js";

export const GUARDING: readonly Mutant[] = [
  {
    name: "scan-before-the-layout",
    rule: "scans",
    why: "a scan chooses its partitions only once the node knows their number",
    edits: [
      {
        file: "src/server/requests/call.ts",
        find: "return version === 0 ? notStarted() : undefined;",
        replace: "return version < 0 ? notStarted() : undefined;",
      },
    ],
  },
  {
    name: "certificate-is-anybody-after-a-restart",
    rule: "users",
    why: "a stream with a certificate waits until the next node knows its users",
    edits: [
      {
        file: "src/server/access/certificate-caller.ts",
        find: "return hasOldUsers ? USERS_UNKNOWN : absence;",
        replace: "return hasOldUsers ? undefined : absence;",
      },
    ],
  },
  {
    name: "password-set-after-its-reset",
    rule: "users",
    why: "a caller is checked again once its new password is hashed",
    edits: [
      {
        file: "src/server/admin/access-calls.ts",
        find: "return late === undefined ? done(hash) : answer(late);",
        replace: "return done(hash);",
      },
    ],
  },
  {
    name: "context-names-a-future-dot",
    rule: "3",
    why: "a write replaces no dot that its node has yet to make",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: "if (actor === own) return !clock.covers(actor, counter);",
        replace: "if (actor === own) return false;",
      },
    ],
  },
  {
    name: "clear-lifts-the-bound-of-rows",
    rule: "23",
    why: "an update with a clear names a bounded number of rows, too",
    edits: [
      {
        file: "src/replication/writes/update-edits.ts",
        find: "? ROWS_BESIDE_CLEAR_MAX :",
        replace: "? ROWS_BESIDE_CLEAR_MAX * 1_000 :",
      },
    ],
  },
  {
    name: "lost-manifest-is-a-leftover",
    rule: "backups",
    why: "a backup that has lost its manifest keeps its segments",
    edits: [
      {
        file: "src/cli/backup/format/followed-folder.ts",
        find: "...(await this.withoutManifests(generation)),",
        replace: "",
      },
    ],
  },
  {
    name: "restored-increment-is-left-out",
    rule: "backups",
    why: "an increment whose rows are restored cannot be left out",
    edits: [
      {
        file: "src/cli/backup/restoring/restore-backup.ts",
        find: "if (this.#damaged.has(piece.path)) return;",
        replace: 'if (!this.#damaged.has("")) return;',
      },
    ],
  },
  {
    name: "bucket-named-by-a-number",
    rule: "settings",
    why: "the name of a bucket in the file stays text",
    edits: [
      {
        file: "src/server/config/yaml-document.ts",
        find: "key.value = asWritten(key);",
        replace: "asWritten(key);",
      },
    ],
  },
  {
    name: "leftovers-are-a-store",
    rule: "26",
    why: "a folder with no file of a store has lost its data",
    edits: [
      {
        file: "src/server/config/cluster-layout.ts",
        find: "readdirSync(store).some((name) => !NO_DATA.test(name))",
        replace: "readdirSync(store).length > 0",
      },
    ],
  },
  {
    name: "request-id-of-another-key",
    rule: "17",
    why: "a write counts as done only by an earlier one of its key",
    edits: [
      {
        file: "src/replication/writes/write-answers.ts",
        find: "if (isOfOtherKey(write, minted)) return write.done(ID_OF_OTHER_KEY);",
        replace: "",
      },
    ],
  },
  {
    name: "context-of-another-cluster",
    rule: "3",
    why: "the dots of another cluster's context name other writes here",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: "token.mark === clusterMark",
        replace: "token.mark + clusterMark >= 0",
      },
    ],
  },
  {
    name: "contexts-marked-before-finalizing",
    rule: "3",
    why: "a node of an earlier version refuses a context with a mark",
    edits: [
      {
        file: "src/node/node.ts",
        find: "level >= FEATURES.markedContexts",
        replace: "level >= 0",
      },
    ],
  },
  {
    name: "audit-asks-with-an-aged-clock",
    rule: "14",
    why: "a row that is lost from a busy partition comes back, however long the search for it takes",
    edits: [
      {
        file: "src/replication/audit/exchange.ts",
        find: "if (this.#isAskedAgain) return this.#end(true);",
        replace: "if (this.#isAskedAgain || taken.length >= 0) return this.#end(true);",
      },
    ],
  },
  {
    name: "audit-outruns-the-search",
    rule: "14",
    why: "the peer needs as long to search a large partition as the node did",
    edits: [
      {
        file: "src/replication/audit/exchange.ts",
        find: "SEARCH_SLOWNESS * searchMs",
        replace: "Math.min(0, SEARCH_SLOWNESS * searchMs)",
      },
    ],
  },
  {
    name: "announcements-fill-the-memory",
    rule: "8",
    why: "large rows are announced in batches of bounded size",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "size >= CROWDED_BATCH_BYTES",
        replace: "size >= 100 * CROWDED_BATCH_BYTES",
      },
    ],
  },
  {
    name: "duplicate-excused-by-a-third",
    rule: "2",
    why: "a second process of a node ends, whatever other peers refuse it for",
    edits: [
      {
        file: "src/membership/membership.ts",
        find: "if (this.#isLinked() || !this.mayBeDuplicate) this.#shunned",
        replace: "this.#shunned",
      },
    ],
  },
  {
    name: "busy-get-spreads-a-loss",
    rule: "14",
    why: "many writes under way do not show that one of them has removed the row",
    edits: [
      {
        file: "src/replication/reads/quorum-read.ts",
        find: "stale.length > 0 && this.#plan",
        replace: "stale.length < 0 && this.#plan",
      },
    ],
  },
  {
    name: "busy-scan-spreads-a-loss",
    rule: "14",
    why: "the same holds for each row of a page",
    edits: [
      {
        file: "src/replication/reads/range-read.ts",
        find: "reconciled.stale.length > 0 && this.#plan",
        replace: "reconciled.stale.length < 0 && this.#plan",
      },
    ],
  },
  {
    name: "busy-vote-restores-nothing",
    rule: "14",
    why: "a vote counts however many writes of other rows come while it is held",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "known: replica.clock, isThorough }",
        replace: "known: replica.clock, isThorough: isThorough && false }",
      },
    ],
  },
  {
    name: "watch-starves-an-actor",
    rule: "20",
    why: "a node that fills each page of a watch does not hide the writes of others",
    edits: [
      {
        file: "src/replica/changes-view.ts",
        find: '"oldest-first"',
        replace: '"by-actor"',
      },
    ],
  },
  {
    name: "first-round-sets-the-low",
    rule: "7",
    why: "the first round of anti-entropy after a cut sees all that is missing",
    edits: [
      {
        file: "src/replication/catch-up/throttle.ts",
        find: "const isFirst = this.#last === Number.POSITIVE_INFINITY;",
        replace: "const isFirst = false;",
      },
    ],
  },
  {
    name: "backlog-crowds-out-clients",
    rule: "7",
    why: "a page costs little more than its turn",
    edits: [
      {
        file: "src/replication/catch-up/throttle.ts",
        find: "const LONGER_FOR_CLIENTS = 2.5;",
        replace: "const LONGER_FOR_CLIENTS = 1;",
      },
    ],
  },
  {
    name: "backlog-rests-while-a-write-waits",
    rule: "7",
    why: "clients do not wait for a catch-up",
    edits: [
      {
        file: "src/replication/catch-up/intake.ts",
        find: " && !isAwaited;",
        replace: ";",
      },
    ],
  },
  {
    name: "awaited-page-waits-its-turn",
    rule: "7",
    why: "a write waits only for the backlog of its own partition",
    edits: [
      {
        file: "src/replication/catch-up/intake.ts",
        find: "splice(Math.max(0, this.#firstAwaited), 1)",
        replace: "splice(0, 1)",
      },
    ],
  },
  {
    name: "awaited-partition-waits-for-a-session",
    rule: "7",
    why: "a write waits only for the backlog of its own partition",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "return this.#sessions.size >= withAwaited(most);",
        replace: "return this.#sessions.size >= most;",
      },
    ],
  },
  {
    name: "awaited-partition-left-to-a-neighbour",
    rule: "7",
    why: "a write waits only for the backlog of its own partition",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "isRemote && !this.#catchUp.awaited.has(replica.partition) && ",
        replace: "isRemote && ",
      },
    ],
  },
  {
    name: "session-waits-for-the-whole-backlog",
    rule: "7",
    why: "only writes wait for a catch-up",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "this.catchUp.awaited.add(partition);",
        replace: "",
      },
    ],
  },
  {
    name: "awaited-pages-stay-small",
    rule: "7",
    why: "a write waits for few round trips of a catch-up",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "const AWAITED_PAGE_SCALE = 4;",
        replace: "const AWAITED_PAGE_SCALE = 1;",
      },
    ],
  },
  {
    name: "awaited-clock-told-late",
    rule: "7",
    why: "a backlog that a write waits for crosses the line once",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "this.#tell([replica.partition]));",
        replace: "undefined);",
      },
    ],
  },
  {
    name: "each-watch-reads-the-log",
    rule: "20",
    why: "a node has few watches",
    edits: [
      {
        file: "src/replication/watches/kept-questions.ts",
        find: 'if (body.kind === "changes" && this.#others',
        replace: 'if (body.kind === "refused" && this.#others',
      },
    ],
  },
  {
    name: "quiet-watch-sleeps-through-a-long-log",
    rule: "20",
    why: "a turn brings less than a page of the log",
    edits: [
      {
        file: "src/replication/watches/kept-questions.ts",
        find: "rowKey < to) === false) return;",
        replace: "rowKey < to) !== true) return;",
      },
    ],
  },
  {
    name: "quiet-watch-ends-at-the-clock",
    rule: "20",
    why: "the shared position is the replica's clock",
    edits: [
      {
        file: "src/replication/watches/kept-questions.ts",
        find: "noChangesUpTo(this.#position,",
        replace: "noChangesUpTo(this.#replica.durableClock.copy(),",
      },
    ],
  },
  {
    name: "watch-behind-counts-as-quiet",
    rule: "20",
    why: "a question without changes is at the shared position",
    edits: [
      {
        file: "src/replication/watches/kept-questions.ts",
        find: 'if (body.kind === "changes" && this.#others',
        replace: "if (this.#others",
      },
    ],
  },
  {
    name: "quiet-watch-hears-of-no-closed-actor",
    rule: "20",
    why: "only writes concern a watch",
    edits: [
      {
        file: "src/replica/changes-view.ts",
        find: "!since.includesClosed(durableClock) || ",
        replace: "",
      },
    ],
  },
  {
    name: "watches-take-the-whole-turn",
    rule: "20",
    why: "a node has few watches",
    edits: [
      {
        file: "src/replication/watches/watch-turns.ts",
        find: "const QUESTIONS_A_TURN = 32;",
        replace: "const QUESTIONS_A_TURN = 1e9;",
      },
    ],
  },
  {
    name: "watches-of-a-bucket-meet-at-one-node",
    rule: "20",
    why: "a prefix has a home, as a key has",
    edits: [
      {
        file: "src/client/calls/watch-stream.ts",
        find: "hasTag ? prefix : randomBytes(4)",
        replace: "hasTag ? prefix : randomBytes(0)",
      },
    ],
  },
  {
    name: "quiet-watch-goes-back",
    rule: "20",
    why: "a question reads the log in the turn of the look",
    edits: [
      {
        file: "src/replication/watches/kept-questions.ts",
        find: "this.#ahead.add(kept);",
        replace: "",
      },
    ],
  },
  {
    name: "quiet-watch-stays-ahead",
    rule: "20",
    why: "a question that has read the log is current",
    edits: [
      {
        file: "src/replication/watches/kept-questions.ts",
        find: "this.#ahead.clear();",
        replace: "",
      },
    ],
  },
  {
    name: "watches-of-one-key-take-the-whole-turn",
    rule: "20",
    why: "a write concerns few watches",
    edits: [
      {
        file: "src/replication/watches/change-source.ts",
        find: "this.turns.later(() => this.#readFor(kept, questions));",
        replace: "this.#readFor(kept, questions);",
      },
    ],
  },
  {
    name: "long-rest-after-an-awaited-page",
    rule: "7",
    why: "the next awaited page is in the queue already",
    edits: [
      {
        file: "src/replication/catch-up/intake.ts",
        find: "this.#awaited.has(next.page.partition) || ",
        replace: "",
      },
    ],
  },
  {
    name: "awaited-partition-waits-behind-others",
    rule: "7",
    why: "a call asks again and again",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "(each) => this.#catchUp.awaited.has(each)",
        replace: "(each) => each < 0",
      },
    ],
  },
  {
    name: "all-partitions-sweep-at-once",
    rule: "7",
    why: "few partitions end their catch-ups together",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "(task) => this.#longSweeps.run(task),",
        replace: "(task) => task(() => undefined),",
      },
    ],
  },
  {
    name: "pages-never-grow",
    rule: "7",
    why: "a distant replica catches up although more is written than one usual page a round trip",
    edits: [
      {
        file: "src/replication/catch-up/throttle.ts",
        find: "2 * this.#pageScale",
        replace: "this.#pageScale",
      },
    ],
  },
  {
    name: "lagging-replica-never-purges",
    rule: "10",
    why: "a replica that never holds the latest statements goes by earlier ones",
    edits: [
      {
        file: "src/replication/stability/reached-statements.ts",
        find: "if (holdsAll(replica, pursuit.awaited))",
        replace: "if (holdsAll(replica, latest))",
      },
    ],
  },
  {
    name: "reclaimer-blamed-for-old-times",
    rule: "10",
    why: "a member is named only for rows that are still there",
    edits: [
      {
        file: "src/replication/stability/reclaim-backlog.ts",
        find: "if (isHeldUp()) waiting.push",
        replace: "waiting.push",
      },
    ],
  },
  {
    name: "purge-of-one-page-a-flush",
    rule: "10",
    why: "a purge may wait for the disk after each page",
    edits: [
      {
        file: "src/replica/tombstones.ts",
        find: "const PAGES_PENDING_MAX = 8;",
        replace: "const PAGES_PENDING_MAX = 1;",
      },
    ],
  },
  {
    name: "audit-gives-up-on-a-lagging-replica",
    rule: "14",
    why: "the audit looks at no more of the log than a read usually does",
    edits: [
      {
        file: "src/replication/audit/rows.ts",
        find: "this.#looks.grant(durableClock, theirs)",
        replace: "this.#looks.grant(durableClock, theirs) && false",
      },
    ],
  },
  {
    name: "audit-compares-half-a-catch-up",
    rule: "14",
    why: "replicas with equal clocks have equal rows",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "return this.#progressOf(partition)?.target !== undefined;",
        replace: "return partition < 0;",
      },
    ],
  },
  {
    name: "audit-compares-an-interrupted-catch-up",
    rule: "14",
    why: "a catch-up that has lost its source has left no rows",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "return this.#progressOf(partition)?.target !== undefined;",
        replace: "return this.#sessions.get(partition)?.progress.target !== undefined;",
      },
    ],
  },
  {
    name: "audit-compares-a-backlog",
    rule: "14",
    why: "a difference that lasts is no write on its way",
    edits: [
      {
        file: "src/replication/audit/audit.ts",
        find: "(!hasBacklog && isOverdue(replica))",
        replace: "(hasBacklog !== undefined && isOverdue(replica))",
      },
    ],
  },
  {
    name: "lost-rows-are-not-urgent",
    rule: "14",
    why: "a replica whose disk has lost rows may wait until its partition is quiet",
    edits: [
      {
        file: "src/replica/partition-sketch.ts",
        find: "if (wasWrong) this.urgentAudits = URGENT_AUDITS;",
        replace: "if (wasWrong) this.urgentAudits = 0 * URGENT_AUDITS;",
      },
    ],
  },
  {
    name: "busy-is-a-mismatch",
    rule: "14",
    why: "sketches that differ are a mismatch, also while writes are on their way",
    edits: [
      {
        file: "src/replication/audit/session.ts",
        find: "const together = settled.filter(isUnequal);",
        replace: "const together = settled.filter(isUnequal);\nthis.#noteUnequal(forced.filter(isUnequal));",
      },
    ],
  },
  {
    name: "turn-ends-with-the-copy",
    rule: "25",
    why: "the neighbours of a new replica wait only for its copy, and not for the catch-up after it",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: 'replica.doubt?.cause === "empty" && hasMore(page)',
        replace: 'replica.doubt?.cause === "empty" && hasMore(page) && false',
      },
    ],
  },
  {
    name: "log-trimmed-under-its-reader",
    rule: "7",
    why: "a peer that has acknowledged a write does not need its entry, even in the middle of a catch-up",
    edits: [
      {
        file: "src/replication/hints/log-readers.ts",
        find: "counter = Math.min(counter, position.get(actor));",
        replace: "counter = Math.max(counter, position.get(actor));",
      },
    ],
  },
  {
    name: "full-sync-is-outrun",
    rule: "7",
    why: "a full sync passes each row once, so it ends at any pace",
    edits: [
      {
        file: "src/replication/catch-up/progress.ts",
        find: "rows !== undefined && isChasing === true",
        replace: "rows === undefined && isChasing === true",
      },
    ],
  },
  {
    name: "scrub-is-outrun",
    rule: "14",
    why: "a scrub reaches the last row at any pace",
    edits: [
      {
        file: "src/replication/audit/scrubber.ts",
        find: "this.#waiting === undefined && !isChasing ?",
        replace: "this.#waiting === undefined && (isChasing || true) ?",
      },
    ],
  },
  {
    name: "distant-replica-is-blamed",
    rule: "10",
    why: "distant replicas tell their clocks as often as near ones",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "(isNear ? BEHIND_MS : FAR_BEHIND_MS)",
        replace: "(isNear ? BEHIND_MS : FAR_BEHIND_MS / 4)",
      },
    ],
  },
  {
    name: "row-ahead-is-a-mismatch",
    rule: "14",
    why: "sketches that differ under equal clocks are a mismatch, whatever the rows show",
    edits: [
      {
        file: "src/replication/audit/session.ts",
        find: "const together = settled.filter(isUnequal);",
        replace: "const together = settled.filter(isUnequal);\nthis.#noteUnequal(together);",
      },
    ],
  },
  {
    name: "distance-sets-the-pace",
    rule: "7",
    why: "usual pages are large enough for a catch-up that comes nearer",
    edits: [
      {
        file: "src/replication/catch-up/page-growth.ts",
        find: "2 * this.#scale",
        replace: "this.#scale",
      },
    ],
  },
  {
    name: "flushes-for-rows-that-stay",
    rule: "7",
    why: "the rows of a page count among those that a turn looks at for absence",
    edits: [
      {
        file: "src/replication/catch-up/page-rows.ts",
        find: "page.rows.length + knob(",
        replace: "knob(",
      },
    ],
  },
  {
    name: "long-manifest-left-to-leveldb",
    rule: "12",
    why: "LevelDB can read a MANIFEST of any length by itself",
    edits: [
      {
        file: "src/runtime/node/node-disk.ts",
        find: "await this.#shortened(await this.#findManifest());",
        replace: "await this.#findManifest();",
      },
    ],
  },
  {
    name: "stream-ids-run-out",
    rule: "12",
    why: "gRPC replaces a connection that has no more stream ids",
    edits: [
      {
        file: "src/client/channels/renewed-channel.ts",
        find: "connection.callsLeft <= 0 || ",
        replace: "",
      },
    ],
  },
  {
    name: "generation-named-by-the-clock",
    rule: "backups",
    why: "a later whole backup has a later time in its name",
    edits: [
      {
        file: "src/cli/backup/format/followed-folder.ts",
        find: "earliestMs > now.getTime() ? new Date(earliestMs) : now",
        replace: "now",
      },
    ],
  },
  {
    name: "long-manifest-keeps-the-disk-full",
    rule: "12",
    why: "a long MANIFEST is shortened by the opening, so it need not be before there is room for one",
    edits: [
      {
        file: "src/runtime/node/node-disk.ts",
        find: "if (needs.missing.length === 0) await this.#shortened(needs.found);",
        replace: "",
      },
    ],
  },
  {
    name: "resets-close-the-connection",
    rule: "12",
    why: "a cancelled call concerns no other call",
    edits: [
      {
        file: "src/client/channels/renewed-channel.ts",
        find: " || needsRest",
        replace: "",
      },
    ],
  },
  {
    name: "started-with-half-a-link",
    rule: "stops",
    why: "a node that has a quorum is ready for the restart of the next one",
    edits: [
      {
        file: "src/node/reports/report.ts",
        find: "(layoutProblemOf(node) ?? halfLinkProblemOf(node))",
        replace: "layoutProblemOf(node)",
      },
    ],
  },
  {
    name: "pages-grow-on-a-full-line",
    rule: "catch-up",
    why: "the present round trip is the distance",
    edits: [
      {
        file: "src/replication/catch-up/page-growth.ts",
        find: "Math.min(this.#distanceMs, roundTripMs)",
        replace: "roundTripMs",
      },
    ],
  },
  {
    name: "condition-met-by-a-foreign-context",
    rule: "23",
    why: "a context that has seen nothing has read an absent key",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: ", isForeign: true }",
        replace: " }",
      },
    ],
  },
  {
    name: "trials-spend-the-retry-budget",
    rule: "12",
    why: "each retry adds load",
    edits: [
      {
        file: "src/client/routing/failover-call.ts",
        find: "this.#request.budget.refund(this.#refusals);",
        replace: "",
      },
    ],
  },
  {
    name: "batches-spend-the-retry-budget",
    rule: "12",
    why: "each round of a batch adds load",
    edits: [
      {
        file: "src/client/calls/batch.ts",
        find: "if (paid > 0 && pending.every(isServed)) dispatcher.refund(terms, paid);",
        replace: "",
      },
    ],
  },
  {
    name: "add-undoes-a-clear",
    rule: "23",
    why: "an add that continues a total depends on no row",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "    const rowKeys = this.#rowsAddedTo(write);",
        replace: "    const rowKeys = this.#rowsAddedTo(write).slice(0, 0);",
      },
    ],
  },
  {
    name: "batch-forgets-who-refused",
    rule: "12",
    why: "what is remembered of outages leads an item elsewhere",
    edits: [
      {
        file: "src/client/calls/batch.ts",
        find: 'failure.scope === "elsewhere" || reply.header === null',
        replace: 'failure.scope !== "node" || reply.header === null',
      },
    ],
  },
  {
    name: "session-waits-without-a-quorum",
    rule: "19",
    why: "a session always waits for what it has seen",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "lack === undefined ? timeoutMs : 0",
        replace: "timeoutMs",
      },
    ],
  },
  {
    name: "session-waits-in-vain",
    rule: "19",
    why: "a replica can always fetch what a session has seen",
    edits: [
      {
        file: "src/replication/reads/sessions.ts",
        find: "if (!this.#isWorthWaiting(replica, dots)) return done(behind(replica, dots));",
        replace: "this.#isWorthWaiting(replica, dots);",
      },
    ],
  },
  {
    name: "watch-returns-to-a-cut-off-node",
    rule: "12",
    why: "a node that takes a watch serves it",
    edits: [
      {
        file: "src/client/calls/watch-outage.ts",
        find: "[...earlier, lacking]",
        replace: "earlier",
      },
    ],
  },
  {
    name: "watch-begins-at-a-cut-off-node",
    rule: "12",
    why: "each node can give a watch its first position",
    edits: [
      {
        file: "src/client/calls/watch-stream.ts",
        find: "needsPeers: true",
        replace: "needsPeers: false",
      },
    ],
  },
  {
    name: "add-revives-an-expired-counter",
    rule: "23",
    why: "a counter that the coordinator does not have is new, so its first add needs no read",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "? countersOf(operation) : NOTHING",
        replace:
          "? countersOf(operation).filter((rowKey) => replica.rows.readPending(rowKey).live.length > 0) : NOTHING",
      },
    ],
  },
  {
    name: "earlier-end-unread",
    rule: "23",
    why: "an add of a member depends on no row, whatever its end",
    edits: [
      {
        file: "src/replication/writes/rows-read-first.ts",
        find: "return isAdd && hasEnd ?",
        replace: "return isAdd && hasEnd && path.length < 0 ?",
      },
    ],
  },
  {
    name: "batch-gives-up-at-a-leaving-region",
    rule: "12",
    why: "three rounds are enough for an item that single nodes refuse",
    edits: [
      {
        file: "src/client/calls/batch.ts",
        find: 'failure.scope === "elsewhere" || reply.header === null',
        replace: 'failure.scope !== "region" || reply.header === null',
      },
    ],
  },
  {
    name: "restore-counts-on-top",
    rule: "23",
    why: "a counter is zero once its clear is acknowledged",
    edits: [
      {
        file: "src/client/admin/surviving-counts.ts",
        find: "if (survived !== undefined) adjusted",
        replace: "if (survived !== undefined && rows.length < 0) adjusted",
      },
    ],
  },
  {
    name: "cut-off-node-denies-for-good",
    rule: "12",
    why: "only credentials can be new to a node that is cut off",
    edits: [
      {
        file: "src/server/access/user-caller.ts",
        find: "this.#node.present.mayLackRights ?",
        replace: "this.#node.present.mayLackRights && verb.length < 0 ?",
      },
    ],
  },
  {
    name: "way-out-needs-the-budget",
    rule: "12",
    why: "the budget covers the calls that wait when a region loses its quorum",
    edits: [
      {
        file: "src/client/routing/failover-call.ts",
        find: "return this.#rounds === 1 && this.#request.mayHave",
        replace: "return this.#rounds === 0 && this.#request.mayHave",
      },
    ],
  },
  {
    name: "way-out-never-ends",
    rule: "12",
    why: "another region may always have a quorum",
    edits: [
      {
        file: "src/client/routing/dispatcher.ts",
        find: "!this.#outages.isRecent(outageKey(region, partition, level), performance.now()),",
        replace: "level !== undefined,",
      },
    ],
  },
  {
    name: "tag-waits-for-all-scans",
    rule: "12",
    why: "all scans of a server can wait in one line",
    edits: [
      {
        file: "src/server/requests/scanning.ts",
        find: "partitions.length === 1 ? parts.onePartitionTurns",
        replace: "partitions.length === 0 ? parts.onePartitionTurns",
      },
    ],
  },
  {
    name: "batch-pays-its-way-out",
    rule: "12",
    why: "each further round of a batch is a retry like any other",
    edits: [
      {
        file: "src/client/calls/batch.ts",
        find: "if (pending.every(hasWayOut)) continue;",
        replace: "if (pending.length === 0 && pending.every(hasWayOut)) continue;",
      },
    ],
  },
  {
    name: "restore-takes-an-add-for-its-own",
    rule: "23",
    why: "a counter that exists after its clear shows the write of the restore",
    edits: [
      {
        file: "src/client/admin/row-writes.ts",
        find: "there.found && once?.isCleared !== true ?",
        replace: "there.found ?",
      },
    ],
  },
  {
    name: "silent-peers-confirm-users",
    rule: "12",
    why: "a peer confirms the list of users for as long as it counts as alive",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "silentMs < CONFIRMS_FOR_MS",
        replace: "silentMs < 2 * CONFIRMS_FOR_MS",
      },
    ],
  },
  {
    name: "spare-behind-a-stalled-node",
    rule: "12",
    why: "a node of weight 0 comes after all others",
    edits: [
      {
        file: "src/client/routing/candidates.ts",
        find: "policy.isSpare?.(node) === true ? 3",
        replace: "policy.isSpare?.(node) === true ? 5",
      },
    ],
  },
  {
    name: "changes-of-any-type",
    rule: "links",
    why: "the SDK sends no change of the wrong type, so the coordinator need not look for one",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: '    if (operation.kind === "update") return changesProblem(operation);\n',
        replace: "",
      },
    ],
  },
  {
    name: "batch-repeated-by-its-own-id-only",
    rule: "17",
    why: "a batch is repeated like any write, under its request id",
    edits: [
      {
        file: "src/server/requests/batch-write.ts",
        find: 'hasOwnIds ? undefined : retryProblem(options, "")',
        replace: 'hasOwnIds && !isRetry ? undefined : retryProblem(options, "")',
      },
    ],
  },
  {
    name: "refusals-take-no-room",
    rule: "batches",
    why: "only values make the reply of a batch long",
    edits: [
      {
        file: "src/server/requests/batch-get.ts",
        find: "const REFUSAL_BYTES = 100;",
        replace: "const REFUSAL_BYTES = 0;",
      },
    ],
  },
  {
    name: "one-loop-is-woken",
    rule: "watches",
    why: "a subscription has one loop",
    edits: [
      {
        file: "src/client/subscriptions/consumer.ts",
        find: "this.#waiting.splice(0)",
        replace: "this.#waiting.splice(0).slice(-1)",
      },
    ],
  },
  {
    name: "waiting-loop-leaves-later",
    rule: "watches",
    why: "a consumer with a change that is not acknowledged is at work, and leaves when its loop comes back",
    edits: [
      {
        file: "src/client/subscriptions/subscription.ts",
        find: "this.#consumer.isAwaited || !this.#consumer.isAtWork",
        replace: "!this.#consumer.isAtWork",
      },
    ],
  },
  {
    name: "first-release-counts-as-guarded",
    rule: "users",
    why: "a member that tells no settings has those of the others",
    edits: [
      {
        file: "src/server/admin/status/cluster-reports.ts",
        find: "new Set(firstReleaseMembers)",
        replace: "new Set<string>()",
      },
    ],
  },
  {
    name: "emptied-nodes-confirm-no-users",
    rule: "users",
    why: "half of the other members know whether there are users",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "heard.length < others.length && this.#mayBeEmptied()",
        replace: "heard.length === 0 && this.#mayBeEmptied()",
      },
    ],
  },
  {
    name: "only-copies-confirm-no-users",
    rule: "users",
    why: "a node that was emptied waits for the data of another replica",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "    if (this.#featureLevel.level === LEVEL_UNTOLD) return true;\n",
        replace: "",
      },
    ],
  },
  {
    name: "leaver-takes-changes-of-users",
    rule: "users",
    why: "a node that is about to leave still has its links, and passes a change on",
    edits: [
      {
        file: "src/replication/gossip/access-gossip.ts",
        find: "view.isAboutToLeave(self.number)",
        replace: "view.isAboutToLeave(-self.number)",
      },
    ],
  },
];
