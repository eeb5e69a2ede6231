/** Rules 1 to 4: durability, incarnations, dots, order. */
import type { Mutant } from "../mutant.js";

export const WRITING: readonly Mutant[] = [
  {
    name: "ack-before-commit",
    rule: "1",
    why: "a replica acknowledges a delta when it is applied, before it is durable",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "return this.#acknowledgeOnceDurable({ replica, delta, isAwaited });",
        replace: `this.#acknowledge(replica, delta, isAwaited);
        return this.#hooks.landed(delta);`,
      },
    ],
  },
  {
    name: "send-before-commit",
    rule: "1",
    why: "a coordinator counts itself when it sends, because its batch is going to be written anyway",
    edits: [
      {
        file: "src/replication/writes/minted-batch.ts",
        find: "    commit.whenDurable(() => this.#noteDurable());",
        replace: "    commit.whenUnderWay(() => this.#noteDurable());",
      },
    ],
  },
  {
    name: "durable-is-next-turn",
    rule: "1",
    why: "what waits for durability runs when the turn ends, as if the write were done by then",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "if (!this.#filling.isEmpty || this.#isTouched) this.#filling.waiting.push(task);\n    else if (this.#inFlight !== undefined) this.#inFlight.waiting.push(task);\n    else this.#timers.endOfTurn(() => this.#guarded(task));",
        replace: "this.#timers.endOfTurn(task);",
      },
    ],
  },
  {
    name: "no-fsync",
    rule: "1",
    why: "a batch counts as durable when the operating system has it",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: `const sync = this.#settings.fsync === "always" || isFlush;`,
        replace: "const sync = isFlush;",
      },
    ],
  },
  {
    name: "failed-batch-counts",
    rule: "2",
    why: "an error of the disk is taken for one that goes away, and the node goes on",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "if (error !== undefined) return this.#fail(error);\n    for (",
        replace: "for (",
      },
    ],
  },
  {
    name: "dirty-reads",
    rule: "1",
    why: "reads and pages are made from what was written, durable or not",
    edits: [
      {
        file: "src/storage/group-commit.ts",
        find: "return write === undefined ? this.#readStore(key) : write.before;",
        replace: "return write === undefined ? this.#readStore(key) : write.value;",
      },
    ],
  },
  {
    name: "clock-not-saved",
    rule: "1",
    why: "the clock is saved now and then, like a statistic, and not with the data that it covers",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "    this.#saved = this.#clock.copy();\n",
        replace: "    this.#saved = this.#clock.copy();\n    if (this.#doubt === undefined) return;\n",
      },
    ],
  },
  {
    name: "journal-removed-too-early",
    rule: "1",
    why: "once a log has written a chunk, the journal has served its purpose",
    edits: [
      {
        file: "src/replica/log/dot-journal.ts",
        find: "for (const oldest of this.#oldest.values()) if (oldest < needed) needed = oldest;",
        replace: "if (this.#oldest.size === 0) needed = this.#last;",
      },
    ],
  },
  {
    name: "journal-numbered-anew",
    rule: "1",
    why: "each process numbers the records of its journal from 1",
    edits: [
      {
        file: "src/replica/log/dot-journal.ts",
        find: "    this.#last = last;\n",
        replace: "    this.#last = 0 * last;\n",
      },
    ],
  },
  {
    name: "clock-before-data",
    rule: "1",
    why: "the rows of a delta go to the disk in a batch after the one with the clock that covers them",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "this.#commit.write(key, record);\n    this.#lastBatch",
        replace: "this.#commit.whenDurable(() => this.#commit.write(key, record));\n    this.#lastBatch",
      },
    ],
  },
  {
    name: "same-incarnation",
    rule: "2",
    why: "a node that starts on its own folder goes on as who it was",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "least > byClock ? exceeding(runtime, least) : byClock;",
        replace: `progress.incarnation > 0 && plan.minimumIncarnation <= progress.incarnation
      ? progress.incarnation
      : Math.max(byClock, exceeding(runtime, least));`,
      },
    ],
  },
  {
    name: "reused-counter",
    rule: "2",
    why: "the next counter is taken from the durable clock, and two writes under way share a dot",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "counter: this.#clock.get(actor) + 1,\n      hlc,",
        replace: "counter: this.#durableClock.get(actor) + 1,\n      hlc,",
      },
    ],
  },
  {
    name: "wiped-node-coordinates",
    rule: "2",
    why: "a node that lost its disk takes writes before it has caught up",
    edits: [
      {
        file: "src/replica/doubt.ts",
        find: "if (doubt === undefined || doubt.hasCaughtUp) return true;\n  return neighbourhood.others.every((member) => doubt.settled.includes(member));",
        replace: "return doubt !== undefined || neighbourhood.others.length > -1;",
      },
    ],
  },
  {
    name: "token-dots-not-held",
    rule: "3",
    why: "a put replaces the dots of its token that the coordinator holds, and forgets the others",
    edits: [
      {
        file: "src/crdt/compile.ts",
        find: "    ...token.live,\n",
        replace: "",
      },
      {
        file: "src/crdt/compile.ts",
        find: "seen(dot) && !listed.has(",
        replace: "seen(dot) && !new Set<string>().has(",
      },
    ],
  },
  {
    name: "skipped-gap",
    rule: "4",
    why: "a delta that comes before its predecessors is applied, for they will come",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: `if (delta.counter > held + 1) return "gap";`,
        replace: "",
      },
    ],
  },
  {
    name: "acked-early-delta",
    rule: "4, 13",
    why: "a delta that waits for its predecessors is acknowledged, since it is here",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "if (isNext || doubt === undefined || clock.size > 0) this.#early.add(delta, isNext);",
        replace: "this.#early.add(delta, isNext);\n    this.#acks.add(delta, true);",
      },
    ],
  },
  {
    name: "ahead-not-recorded-live",
    rule: "4",
    why: "a live delta comes in order, so what it replaces must be covered",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "return joinRow(type, row, clock, changeState(change));",
        replace:
          "const { live: theirs, context } = changeState(change);\n  const live = joinLive(row.live, rowContext(row, clock), theirs, context);\n  return merged(type, row, clock, live, NO_CONTEXT);",
      },
    ],
  },
  {
    name: "no-anti-entropy-rounds",
    rule: "4, anti-entropy",
    why: "who is behind waits for the next delta to show the gap, and the last one has no next",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "if (replica.doubt !== undefined || this.#behind.has(partition)) this.fetch(partition);",
        replace: "if (replica.doubt !== undefined) this.fetch(partition);",
      },
    ],
  },
  {
    name: "delete-takes-what-is-newer",
    rule: "3",
    why: "a delete of a register leaves a tombstone, with a context or without one",
    edits: [
      {
        file: "src/crdt/compile.ts",
        find: "payload: row.live.some(isNewer) ? undefined : TOMBSTONE",
        replace: "payload: row.live.some(isNewer) ? TOMBSTONE : TOMBSTONE",
      },
    ],
  },
  {
    name: "clear-in-steps-is-nothing",
    rule: "19, 23",
    why: "a clear whose steps left nothing to its last batch has nothing to wait for, and nothing for its session",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "this.#recordNothingLeft(write, answers, lastStep, fallbacks)",
        replace: "this.#recordNothingLeft(write, answers, undefined, fallbacks)",
      },
    ],
  },
  {
    name: "nothing-done-is-not-remembered",
    rule: "17",
    why: "a removal that found nothing has left nothing, so a late attempt of it can do no harm",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "      if (requestId !== undefined) this.#fences.done(requestId);\n",
        replace: "",
      },
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "this.#mintReceipt(write) ?? lastStep",
        replace: "lastStep",
      },
    ],
  },
  {
    name: "nothing-done-stays-with-its-node",
    rule: "17, 25",
    why: "a retry asks all replicas, so the one that found nothing to remove is among them",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "this.#mintReceipt(write) ?? lastStep",
        replace: "lastStep",
      },
    ],
  },
  {
    name: "session-waits-at-former-replica",
    rule: "19, 25",
    why: "a node that was a replica when a session began to wait is one when it ends",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "      if (!this.#isStillFit(operation, replica)) return this.#execute(operation, left, mayForward, done);\n      if (refusal",
        replace: "      if (refusal",
      },
    ],
  },
  {
    name: "condition-by-all-rows",
    rule: "23",
    why: "what the level knows of one row, it knows of all",
    edits: [
      {
        file: "src/replication/reads/level-pull.ts",
        find: "this.#contexts.set(rowKey, result.state.context);",
        replace: "this.#contexts.set(rowKey, this.#seen);",
      },
    ],
  },
  {
    name: "emptied-rows-are-cleared",
    rule: "23",
    why: "a row that has a record has something to clear",
    edits: [
      {
        file: "src/replication/writes/row-gathering.ts",
        find: "return live.length > 0 ||",
        replace: "return live.length >= 0 ||",
      },
    ],
  },
  {
    name: "batch-reads-all-first",
    rule: "23",
    why: "a batch clears in one step, so it has to read all rows first",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "rowsMax: clearedAtOnce() }",
        replace: 'rowsMax: write.operation.kind === "batch" ? Infinity : clearedAtOnce() }',
      },
    ],
  },
  {
    name: "batch-clears-its-last-part",
    rule: "23",
    why: "what a batch has read before is cleared already, as with an update",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "? rowsReadFirst(write.operation) : rows;",
        replace: "? rows : rows;",
      },
    ],
  },
  {
    name: "write-minted-after-its-wait",
    rule: "24",
    why: "a write that has waited is still wanted",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "return this.#refuse(write, OVERDUE);",
        replace: "void OVERDUE;",
      },
    ],
  },
];
