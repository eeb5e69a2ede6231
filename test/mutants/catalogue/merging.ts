/** Rules 5 to 9: joins, clocks, catch-ups, closed actors, stamps. */
import type { Mutant } from "../mutant.js";

export const MERGING: readonly Mutant[] = [
  {
    name: "row-dropped-with-ahead",
    rule: "5",
    why: "a row without dots needs no record, whatever it is ahead by",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "return row.live.length === 0 && row.ahead.isEmpty && row.damagedAt === undefined;",
        replace: "return row.live.length === 0 && row.damagedAt === undefined;",
      },
    ],
  },
  {
    name: "catch-up-without-ahead",
    rule: "5",
    why: "a page carries its clock, which seems to be context enough for all of its rows",
    edits: [
      {
        file: "src/replication/catch-up/page-rows.ts",
        find: "context: ahead.isEmpty ? context : context.joined(ahead)",
        replace: "context: ahead.isEmpty ? context : new Context(clock)",
      },
    ],
  },
  {
    name: "read-repair-without-context",
    rule: "5, 16",
    why: "read repair writes back the dots, and leaves the context to the clock",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "return { live: row.live, context: row.ahead.isEmpty ? context : context.joined(row.ahead) };",
        replace: "return { live: row.live, context };",
      },
    ],
  },
  {
    name: "handover-without-clock",
    rule: "5",
    why: "a replica in doubt hands rows over without its clock, so a delete lacks its dot or what it has removed",
    edits: [
      {
        file: "src/replication/stability/row-handover.ts",
        find: "coveringState(row, durableClock)",
        replace:
          "this.#replica.doubt === undefined ? coveringState(row, durableClock) : { live: row.live, context: row.ahead }",
      },
    ],
  },
  {
    name: "ahead-dropped-wholesale",
    rule: "5",
    why: "once the clock covers a dot of a row's ahead, it is taken to cover all of it",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "return { live: row.live, ahead: row.ahead.beyond(clock), damagedAt: undefined };",
        replace:
          "const isPast = row.ahead.dots.some((dot) => clock.covers(dot.actor, dot.counter));\n  return { live: row.live, ahead: isPast ? NO_CONTEXT : row.ahead.beyond(clock), damagedAt: undefined };",
      },
    ],
  },
  {
    name: "dots-compacted-over-gaps",
    rule: "5",
    why: "a context keeps the highest dot of an actor instead of each of them",
    edits: [
      {
        file: "src/causality/context.ts",
        find: "if (!isAt(this.#dots, place, actor, counter)) this.#dots.splice(place, 0, { actor, counter });",
        replace: "this.vector.raise(actor, counter);",
      },
    ],
  },
  {
    name: "join-keeps-all",
    rule: "5",
    why: "a dot of the other side is kept though our context knows it to be removed",
    edits: [
      {
        file: "src/crdt/row.ts",
        find: "if (!ourContext.covers(their.actor, their.counter)) joined.push(their);",
        replace: "joined.push(their);",
      },
    ],
  },
  {
    name: "clock-rises-by-read-repair",
    rule: "6",
    why: "a row that was joined holds the next dot, so the clock may as well say so",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "this.rows.write(rowKey, row, stripped(joinRow(rowKeyType(rowKey), row, this.#clock, state), soon));",
        replace: `this.rows.write(rowKey, row, stripped(joinRow(rowKeyType(rowKey), row, this.#clock, state), soon));
    for (const { actor, counter } of state.live)
      if (counter === this.#clock.get(actor) + 1) {
        this.#clock.raise(actor, counter);
        this.#saveSoon();
      }`,
      },
    ],
  },
  {
    name: "clock-adopted-with-first-page",
    rule: "6",
    why: "the clock comes with every page of a catch-up, so it is adopted with the first",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "      progress.floor = aboveFloor(progress.floor ?? new VersionVector(), page.floor);\n",
        replace:
          "      progress.floor = aboveFloor(progress.floor ?? new VersionVector(), page.floor);\n    replica.adopt(progress.target, progress.floor);\n",
      },
    ],
  },
  {
    name: "rows-of-each-page-as-adopted",
    rule: "5, 6",
    why: "the rows of a catch-up's last page are written as they read once its clock is adopted, so those of each page may be",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "page.isLast ? target : undefined",
        replace: "target",
      },
    ],
  },
  {
    name: "pointers-not-stored",
    rule: "7",
    why: "a catch-up brings the rows, and whoever brought them has the log",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "    replica.addPointers(page.entries);\n",
        replace: "",
      },
    ],
  },
  {
    name: "pointers-of-the-dead-not-sent",
    rule: "7",
    why: "an overwritten dot has nothing to send, so its pointer is left out",
    edits: [
      {
        file: "src/replica/catch-up-source.ts",
        find: "    this.#pointers.push(pointer);\n",
        replace: `    const isLive = this.#replica.rows
      .readDurable(rowKey)
      .live.some((dot) => dot.actor === pointer.actor && dot.counter === pointer.counter);
    if (isLive) this.#pointers.push(pointer);
`,
      },
    ],
  },
  {
    name: "trimmed-without-floor",
    rule: "7",
    why: "the log is trimmed, and nothing says up to where",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "if (counter > this.#floor.get(actor)) this.raiseFloor(actor, counter);",
        replace: "void [actor, counter];",
      },
    ],
  },
  {
    name: "unresolved-dot-is-silence",
    rule: "7",
    why: "a dot that the log does not resolve has nothing to send",
    edits: [
      {
        file: "src/replica/log-walk.ts",
        find: `        raiseAboveGaps(replica, lacking, position);
        return "below-floor";
`,
        replace: `        void raiseAboveGaps;
        position.raise(actor, counter);
        continue;
`,
      },
      {
        file: "src/replica/log-walk.ts",
        find: `  if (lacking.some(([actor]) => position.get(actor) < replica.floor.get(actor))) return "below-floor";\n`,
        replace: "",
      },
    ],
  },
  {
    name: "full-sync-without-absence",
    rule: "7",
    why: "a full sync brings every row that is there, and says nothing of those that are not",
    edits: [
      {
        file: "src/replication/catch-up/page-rows.ts",
        find: "      this.#replica.join(rowKey, { live: [], context: new Context(clock) });\n",
        replace: "      void clock;\n",
      },
    ],
  },
  {
    name: "doubtful-source",
    rule: "2, 13",
    why: "a replica that may have forgotten writes serves catch-ups like any other",
    edits: [
      {
        file: "src/replica/catch-up-source.ts",
        find: `if (replica.doubt !== undefined && !isAskerInDoubt) return done(refused("the source is itself in doubt"));`,
        replace: "void isAskerInDoubt;",
      },
      {
        file: "src/replication/catch-up/sources.ts",
        find: "told.set(partition, { isInDoubt,",
        replace: "told.set(partition, { isInDoubt: isInDoubt && false,",
      },
    ],
  },
  {
    name: "closed-actor-live",
    rule: "8",
    why: "a live delta of an older incarnation is in order, so it is applied",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "if (this.#isClosed(delta.actor) && !replica.clock.covers(delta.actor, delta.counter)) {",
        replace:
          "if (this.#isClosed(delta.actor) && replica.clock.covers(delta.actor, delta.counter) && false) {",
      },
    ],
  },
  {
    name: "early-delta-of-closed-actor",
    rule: "8",
    why: "a delta that came while its incarnation lived is applied when its predecessors are there",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "if (this.#isClosed(first.actor)) this",
        replace: "if (this.#isClosed(first.actor) && replica.clock.get(first.actor) < 0) this",
      },
    ],
  },
  {
    name: "orphans-not-announced",
    rule: "8",
    why: "a row that no clock will ever reach is waited for",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "if (report.orphaned.length > 0) return this.#announce(replica, examination);",
        replace: "if (report.orphaned.length > 0) return;",
      },
    ],
  },
  {
    name: "closed-while-unequal",
    rule: "8",
    why: "actors of the past are closed though replicas hold different dots of theirs",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "if (isSame && isAnnounced) {",
        replace: "if ((isSame || !isSame) && isAnnounced) {",
      },
      // Whoever lacks something does not look for orphans, either, and is waited for because it said nothing of them.
      {
        file: "src/replication/stability/stability.ts",
        find: "vector !== undefined && pastActors([vector], member, upTo).length === 0",
        replace: "vector === undefined || pastActors([vector], member, upTo).length === 0",
      },
    ],
  },
  {
    name: "closed-with-orphans",
    rule: "8",
    why: "actors of the past are closed though a row that holds a dot of theirs was not announced",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "if (isSame && isAnnounced) {",
        replace: "if (isSame && (isAnnounced || !isAnnounced)) {",
      },
      {
        file: "src/replication/stability/stability.ts",
        find: "if (report.orphaned.length > 0) return this.#announce(replica, examination);",
        replace: "if (report.orphaned.length < 0) return this.#announce(replica, examination);",
      },
    ],
  },
  {
    name: "forgotten-before-all-closed",
    rule: "8",
    why: "an entry is dropped from the clock when this replica has closed its actor",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "const upTo = Math.min(incarnation, ...statements.map(({ clock }) => clock.closedUpTo(member)));",
        replace: "const upTo = incarnation;",
      },
    ],
  },
  {
    name: "view-told-once",
    rule: "8",
    why: "a peer is told our view of the membership when its link comes up, and never again",
    edits: [
      {
        file: "src/replication/stability/clock-gossip.ts",
        find: "if (this.#toldViews.get(peer) === version) return true;",
        replace: "if (this.#toldViews.has(peer)) return true;",
      },
      {
        file: "src/replication/stability/clock-gossip.ts",
        find: "      this.#toldViews.clear();\n",
        replace: "",
      },
    ],
  },
  {
    name: "stamps-not-merged",
    rule: "9",
    why: "a hybrid clock follows its own wall clock and nobody else's stamps",
    edits: [
      {
        file: "src/causality/hlc.ts",
        find: "if (stamp > this.#last) this.#last = stamp;",
        replace: "void stamp;",
      },
    ],
  },
  {
    name: "stamps-not-merged-on-apply",
    rule: "9",
    why: "deltas bring stamps, but heartbeats bring them too",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "    this.#environment.hlc.observe(delta.hlc);\n",
        replace: "",
      },
    ],
  },
  {
    name: "stamp-not-persisted",
    rule: "9",
    why: "after a start the hybrid clock begins at the wall clock",
    edits: [
      {
        file: "src/node/node.ts",
        find: "      opened.hlc,\n",
        replace: "",
      },
    ],
  },
  {
    name: "starts-at-its-stored-stamp",
    rule: "9",
    why: "the store has the highest stamp that this node gave, also of deltas that left before their flush",
    edits: [
      {
        file: "src/node/node.ts",
        find: "batches === 0 ? 0 :",
        replace: "batches >= 0 ? 0 :",
      },
    ],
  },
  {
    name: "token-stamp-ignored",
    rule: "9",
    why: "a coordinator stamps by what it has seen, not by what its client has",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: "      hlc.observe(token.hlc);\n",
        replace: "",
      },
    ],
  },
  {
    name: "lww-by-dot",
    rule: "LWW",
    why: "of two writes to a register the higher dot wins, whatever their stamps",
    edits: [
      {
        file: "src/crdt/row.ts",
        find: "if (a.payload.hlc !== b.payload.hlc) return a.payload.hlc > b.payload.hlc;\n",
        replace: "",
      },
    ],
  },
  {
    name: "lww-by-arrival",
    rule: "LWW",
    why: "a live write to a register takes the place of what is there",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "row.damagedAt !== undefined || !coversAll(clock, replaced)) {",
        replace: "row.damagedAt !== undefined || replaced !== undefined) {",
      },
      {
        file: "src/crdt/row-merge.ts",
        find: "return joinRow(type, row, clock, changeState(change));",
        replace:
          "const { live: theirs, context } = changeState(change);\n  const isRegister = dropLosers(type, [...theirs, ...theirs]).length === 1;\n  const live = isRegister ? theirs : joinLive(row.live, rowContext(row, clock), theirs, context);\n  return merged(type, row, clock, live, context);",
      },
    ],
  },
  {
    name: "journal-below-a-copied-chunk",
    rule: "7, copies",
    why: "the number of a chunk is only a name, so one from another node says nothing about the journal here",
    edits: [
      {
        file: "src/replica/log/dot-log.ts",
        find: "    this.#journal.tookOver(number);\n",
        replace: "",
      },
    ],
  },
  {
    name: "copy-with-the-live-clock",
    rule: "6, copies",
    why: "a page of a copy names the clock of its source, which goes on while the snapshot is read",
    edits: [
      {
        file: "src/replication/catch-up/served-copies.ts",
        find: "target: record.clock,",
        replace:
          "target: this.#environment.replica(served.snapshot.partition)?.durableClock.copy() ?? record.clock,",
      },
    ],
  },
  {
    name: "copy-over-rows",
    rule: "7, copies",
    why: "a replica with an empty clock has no rows, so a copy may begin there",
    edits: [
      {
        file: "src/replica/partition-copy.ts",
        find: "error === undefined && rowKeys.length === 0;",
        replace: "error === undefined && rowKeys.length >= 0;",
      },
    ],
  },
  {
    name: "leftover-outlives-its-row",
    rule: "7, copies",
    why: "the page overwrites each leftover that differs, so none has to be removed",
    edits: [
      {
        file: "src/replica/leftover-rows.ts",
        find: "if (!areSame[at]) this",
        replace: "if (areSame[at] === undefined) this",
      },
    ],
  },
  {
    name: "leftover-known-by-its-key",
    rule: "7, copies",
    why: "a row that was copied once need not come again",
    edits: [
      {
        file: "src/codec/hash.ts",
        find: "h64Raw(record, h64Raw(key))",
        replace: "h64Raw(record.subarray(0, 0), h64Raw(key))",
      },
    ],
  },
  {
    name: "leftover-without-its-marks",
    rule: "7, copies",
    why: "a leftover that stays has got its marks from the copy that brought it",
    edits: [
      {
        file: "src/replica/partition-copy.ts",
        find: "const [key, record] of kept)",
        replace: "const [key, record] of kept.slice(0, 0))",
      },
    ],
  },
  {
    name: "offer-passed-as-a-whole",
    rule: "7, copies",
    why: "the source has compared all that was offered, however long its page is",
    edits: [
      {
        file: "src/replica/partition-snapshot.ts",
        find: "upTo: last?.[0] ?? offer.upTo,",
        replace: "upTo: offer.upTo ?? last?.[0],",
      },
    ],
  },
  {
    name: "catch-up-over-leftovers",
    rule: "7, copies",
    why: "leftovers are rows like any others, with which a catch-up can join its own",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "return this.discardLeftovers(replica);",
        replace: "replica.rows.isCopying = false;",
      },
    ],
  },
  {
    name: "comparison-taken-twice",
    rule: "7, copies",
    why: "a page without entries cannot be the second answer to an earlier request",
    edits: [
      {
        file: "src/replication/catch-up/copy-resumption.ts",
        find: "(body.compared?.from ?? body.entries.firstKey)",
        replace: "body.entries.firstKey",
      },
    ],
  },
  {
    name: "minted-into-a-copy",
    rule: "7, copies",
    why: "a replica that has nobody left to hear takes no copy, so it may coordinate",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "!this.rows.isCopying && mayCoordinate",
        replace: "mayCoordinate",
      },
    ],
  },
  {
    name: "copies-without-end",
    rule: "7, copies",
    why: "a copy that brings rows behind all leftovers has got further, also if these were discarded",
    edits: [
      {
        file: "src/replication/catch-up/copy-attempts.ts",
        find: "!this.#discarded.has(partition) && ",
        replace: "",
      },
    ],
  },
  {
    name: "repeated-page-taken-twice",
    rule: "7, copies",
    why: "each request of a copy has one answer, also one that was repeated",
    edits: [
      {
        file: "src/replication/catch-up/copy-resumption.ts",
        find: "if (this.#hasRepeated && (isOld || !this.#isAwaiting)) return false;",
        replace: "if (this.#hasRepeated && !this.#isAwaiting) return false;",
      },
    ],
  },
  {
    name: "snapshot-ends-with-its-link",
    rule: "copies",
    why: "a peer whose link has broken begins its copies anew, so its snapshots can be closed",
    edits: [
      {
        file: "src/replication/catch-up/served-copies.ts",
        find: "served.isInterrupted = true;",
        replace: 'this.#end(peer + "/" + served.partition);',
      },
    ],
  },
  {
    name: "copy-takes-a-damaged-row",
    rule: "12, copies",
    why: "a record with the right checksum is a good row, also one that its source has marked as damaged",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: '    if (row.damagedAt !== undefined) throw new RecordDamagedError("the source has marked the row as damaged");\n',
        replace: "",
      },
    ],
  },
  {
    name: "first-delta-before-the-copy",
    rule: "7, copies",
    why: "a replica that waits for its copy can apply the first write of an actor",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "    if (this.#hooks.awaitsCopy(replica)) return;\n",
        replace: "",
      },
    ],
  },
  {
    name: "copy-with-an-old-target",
    rule: "7",
    why: "a copy takes over the progress of an interrupted catch-up, and is asked for again after it was given up",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "!this.#kept.has(replica.partition) && this.#copies.mayBegin",
        replace: "this.#copies.mayBegin",
      },
    ],
  },
  {
    name: "copy-beside-live-writes",
    rule: "7, copies",
    why: "a partition that is being copied is like any other that catches up",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "    if (this.isFrozen) return true;\n",
        replace: "",
      },
      {
        file: "src/replication/deltas/receiver.ts",
        find: "replica.rows.isFrozen || replica.rows.sync?",
        replace: "replica.rows.sync?",
      },
      {
        file: "src/replication/deltas/receiver.ts",
        find: "    if (replica.rows.isFrozen) return;\n",
        replace: "",
      },
    ],
  },
  {
    name: "copy-handed-home-unflushed",
    rule: "15",
    why: "the reply of the home means that it has the write",
    edits: [
      { file: "src/replication/replica-service.ts", find: "commit.flushSoon();", replace: "void commit;" },
    ],
  },
  {
    name: "partition-handed-over-unflushed",
    rule: "25",
    why: "a clock that was told is on the disk",
    edits: [
      { file: "src/replication/catch-up/session.ts", find: "commit.flushSoon();", replace: "void commit;" },
    ],
  },
  {
    name: "snapshot-floor-beside-its-clock",
    rule: "25",
    why: "the pending floor fits the stored clock",
    edits: [
      {
        file: "src/replica/partition-snapshot.ts",
        find: "Math.min(last, floor.get(actor))",
        replace: "last && floor.counterOf(actor)",
      },
    ],
  },
  {
    name: "dropped-partition-searched",
    rule: "25",
    why: "a partition stays while it is searched",
    edits: [
      { file: "src/node/reports/cluster-contents.ts", find: ".filter(({ isHeld }) => isHeld)", replace: "" },
    ],
  },
  {
    name: "hints-dropped-with-a-clock",
    rule: "25",
    why: "a peer without a known clock has lost its store",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "away.known.clear();",
        replace: "",
      },
    ],
  },
  {
    name: "announced-before-its-flush",
    rule: "8",
    why: "a row is no orphan once it is announced",
    edits: [
      {
        file: "src/replica/ahead-rows.ts",
        find: "        done(isComplete ? sweep : undefined);\n      });",
        replace: "      });\n      done(isComplete ? sweep : undefined);",
      },
    ],
  },
  {
    name: "closed-beside-a-pending-delta",
    rule: "8",
    why: "the durable clock has all dots of a removed member",
    edits: [
      {
        file: "src/replica/ahead-rows.ts",
        find: "this.#rows.isDurable ? done(sweep) : this.#commit.whenDurable(() => done(sweep))",
        replace: "done(sweep)",
      },
    ],
  },
  {
    name: "floor-above-the-durable-clock",
    rule: "6",
    why: "the floor of a log is below its clock",
    edits: [
      {
        file: "src/replica/catch-up-source.ts",
        find: "replica.floor.meet(replica.durableClock)",
        replace: "replica.floor.copy()",
      },
    ],
  },
];
