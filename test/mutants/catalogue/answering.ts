/** Rules 16 and 17, and quorums: what clients are told. */
import type { Mutant } from "../mutant.js";

export const ANSWERING: readonly Mutant[] = [
  {
    name: "no-read-repair",
    rule: "16",
    why: "a read answers with the join, and leaves the replicas as they are",
    edits: [
      {
        file: "src/replication/reads/quorum-read.ts",
        find: "if (stale.length === 0) return this.#finish(row);",
        replace: "if (stale.length > -1) return this.#finish(row);",
      },
    ],
  },
  {
    name: "batch-reads-for-its-first-item",
    rule: "23, batches",
    why: "the first key stands for its batch, also in what the coordinator reads before it writes",
    edits: [
      {
        file: "src/replication/writes/rows-read-first.ts",
        find: "const writes = writesOf(operation);",
        replace: "const writes = writesOf(operation).slice(0, 1);",
      },
    ],
  },
  {
    name: "equal-content-is-equal",
    rule: "16",
    why: "two rows that show the same are the same, whatever they know removed",
    edits: [
      {
        file: "src/crdt/row.ts",
        find: "return type !== DataType.register;",
        replace: "return type === undefined;",
      },
    ],
  },
  {
    name: "read-repair-not-waited-for",
    rule: "16",
    why: "the client has its answer, and the join is written back afterwards",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: 'for (const member of stale) if (this.#state !== "over") offerTo(member);',
        replace:
          "for (const member of stale) offerTo(member);\n    for (const member of stale) hold(member);",
      },
    ],
  },
  {
    name: "quorum-off-by-one",
    rule: "quorums",
    why: "half of an odd number, rounded down, is taken for a majority",
    edits: [
      {
        file: "src/replication/operations/quorum.ts",
        find: "return Math.floor(members.length / 2) + 1;",
        replace: "return Math.max(1, Math.floor(members.length / 2));",
      },
    ],
  },
  {
    name: "half-is-a-majority",
    rule: "quorums",
    why: "half of an even number of replicas is taken for a majority",
    edits: [
      {
        file: "src/replication/operations/quorum.ts",
        find: "return Math.floor(members.length / 2) + 1;",
        replace: "return Math.ceil(members.length / 2);",
      },
    ],
  },
  {
    name: "replica-counted-twice",
    rule: "quorums",
    why: "answers are counted, and not who gave them",
    edits: [
      {
        file: "src/replication/operations/quorum.ts",
        find: "if (!this.#succeeded.includes(member)) this.#succeeded = extended(this.#succeeded, member);",
        replace: "this.#succeeded = extended(this.#succeeded, member);",
      },
      {
        file: "src/replication/operations/quorum.ts",
        find: "let counted = 0;",
        replace: "let counted = this.#succeeded.length - new Set(this.#succeeded).size;",
      },
    ],
  },
  {
    name: "retry-asks-nobody",
    rule: "17",
    why: "a retry whose request is not known here is a new request",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "if (known !== undefined || options.isRetry) return this.#lookUp(write, requestId);",
        replace: "if (known !== undefined) return this.#lookUp(write, requestId);",
      },
    ],
  },
  {
    name: "lookup-waits-for-the-silent",
    rule: "17",
    why: "a retry does not ask a replica again while another one is silent",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "!== undefined && !this.#isFlushing)",
        replace: "!== undefined && !this.#isFlushing && this.#open.size === 0)",
      },
    ],
  },
  {
    name: "silent-replica-asked-once",
    rule: "17",
    why: "a retry never repeats a question that got no answer",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "if (nowMs < question.againAtMs) continue;",
        replace: "if (nowMs >= 0) continue;",
      },
    ],
  },
  {
    name: "hopeless-retry-fences",
    rule: "17",
    why: "a retry that cannot ask all replicas stops the first attempt all the same",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "this.#peers.some((peer) => !links.isUp(peer))",
        replace: "false",
      },
    ],
  },
  {
    name: "retry-minted-when-silent",
    rule: "17",
    why: "a replica that does not answer a lookup is taken not to know the request",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "else if (reply !== undefined && !question.isPeek)",
        replace: "else",
      },
    ],
  },
  {
    name: "request-ids-in-memory",
    rule: "17",
    why: "request ids are known as long as the process lives",
    edits: [
      {
        file: "src/replica/log/dot-log.ts",
        find: "      this.#filter.add(number, ids);\n    }",
        replace: "      void ids;\n    }",
      },
      {
        file: "src/replica/log/dot-log.ts",
        find: "      this.#noteRequest(dot);\n    }",
        replace: "    }",
      },
    ],
  },
  {
    name: "chunked-request-ids-forgotten",
    rule: "17",
    why: "a request id is looked for where the latest ones are",
    edits: [
      {
        file: "src/replica/log/dot-log.ts",
        find: "    this.#filter.add(number, ids);\n    this.#contents.addChunk",
        replace: "    void ids;\n    this.#contents.addChunk",
      },
    ],
  },
  {
    name: "request-ids-trimmed-at-once",
    rule: "17",
    why: "a log entry that all replicas hold goes with its request id, however young",
    edits: [
      {
        file: "src/replication/hints/log-trimming.ts",
        find: "const old = aged.agedAt(nowMs);",
        replace: "const old = replica.durableClock.copy();",
      },
      {
        file: "src/replication/hints/log-trimming.ts",
        find: "const answered = requestIds.agedAt(nowMs);",
        replace: "const answered = replica.durableClock.copy();",
      },
    ],
  },
  {
    name: "no-fences",
    rule: "17",
    why: "who denied a request forgets that it did",
    edits: [
      {
        file: "src/replication/replica-service.ts",
        find: 'if (trace === undefined && request.type === "lookup-request")',
        replace: "if (false)",
      },
    ],
  },
  {
    name: "promises-end-with-the-process",
    rule: "17",
    why: "a replica that has restarted applies a late first attempt, although it had promised a retry not to",
    edits: [
      {
        file: "src/node/folder/stored-state.ts",
        find: 'readFences("promised", end)',
        replace: "end(undefined)",
      },
    ],
  },
  {
    name: "removes-only-what-is-here",
    rule: "23",
    why: "a removal takes what its coordinator holds, and not what other replicas acknowledged",
    edits: [
      {
        file: "src/replication/reads/read-coordinator.ts",
        find: "if (isNothing || (options.session === undefined && this.#isOursAlone(replica, parts)))",
        replace: "if (isNothing || parts.length > 0)",
      },
    ],
  },
  {
    name: "condition-checked-while-filled",
    rule: "23",
    why: "a node that is being filled has most rows already, so it can check the condition of a put",
    edits: [
      {
        file: "src/replication/reads/level-pull.ts",
        find: "if (replica.rows.refusesReadRepair(rowKey, state)) return false;",
        replace: "if (replica.rows.refusesReadRepair(rowKey, state)) return true;",
      },
    ],
  },
  {
    name: "delete-with-context-reads-nothing",
    rule: "23",
    why: "a delete that says what its client read needs no read of its own",
    edits: [
      {
        file: "src/replication/writes/rows-read-first.ts",
        find: "(write.context.length === 0 || write.address.type === DataType.register)",
        replace: "write.context.length === 0",
      },
    ],
  },
  {
    name: "deleted-is-unchanged",
    rule: "23",
    why: "a key is unchanged if it has nothing that is newer than the read",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: "known.some((context) => context.covers(dot.actor, dot.counter))",
        replace: "known.length === 0",
      },
    ],
  },
  {
    name: "expired-sibling-is-a-change",
    rule: "23",
    why: "a context covers all siblings that had expired before it was made",
    edits: [
      {
        file: "src/replication/writes/write-compiler.ts",
        find: "unexpired(row.live, nowMs) : here",
        replace: "unexpired(row.live, 0) : here",
      },
    ],
  },
  {
    name: "stamps-by-its-own-clock",
    rule: "24",
    why: "a put is stamped by its coordinator's clock alone, which may be slow",
    edits: [
      {
        file: "src/replication/writes/stamp-quorum.ts",
        find: "if (tracker.isSatisfied) return false;",
        replace: "if (tracker.required > 0) return false;",
      },
    ],
  },
  {
    name: "half-of-a-region",
    rule: "16",
    why: "two replicas of a region are safe enough with one answer, so half of them is a quorum",
    edits: [
      {
        file: "src/replication/operations/quorum.ts",
        find: "return [someOf(local, majority(local), level)];",
        replace: "return [someOf(local, Math.ceil(local.length / 2), level)];",
      },
    ],
  },
];
