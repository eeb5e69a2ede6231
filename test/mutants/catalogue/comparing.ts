/** Mistakes in the short way of a quorum read, which asks one other replica whether it has the same record. */
import type { Mutant } from "../mutant.js";

const READ = "src/replication/reads/register-read.ts";
const COMPARISONS = "src/replication/reads/row-comparisons.ts";
const SERVICE = "src/replication/replica-service.ts";

export const COMPARING: readonly Mutant[] = [
  {
    name: "unknown-is-the-same",
    rule: "13, 16",
    why: "a replica that does not say that its record differs has the same one",
    edits: [
      {
        file: COMPARISONS,
        find: "compared === COMPARED.unknown ? undefined : compared === COMPARED.same,",
        replace: "compared !== COMPARED.different,",
      },
    ],
  },
  {
    name: "lost-comparison-is-the-same",
    rule: "16",
    why: "records are nearly always the same, so an answer that a broken link has lost would have said so",
    edits: [{ file: COMPARISONS, find: "?? COMPARED.unknown;", replace: "?? COMPARED.same;" }],
  },
  {
    name: "different-is-an-answer",
    rule: "16",
    why: "two replicas have answered, which is a quorum, whatever the second one has said",
    edits: [{ file: READ, find: "if (isSame !== true) return", replace: "if (isSame === undefined) return" }],
  },
  {
    name: "comparison-under-way-is-shared",
    rule: "16",
    why: "a read may share the answer to a question about its row that has left already",
    edits: [
      {
        file: COMPARISONS,
        find: "  ask(peer: number, read: ComparedRead): void {\n",
        replace: `  readonly #underWay = new Map<number, readonly ComparedRead[]>();

  ask(peer: number, read: ComparedRead): void {
    const twin = this.#underWay.get(peer)?.find(({ digest, rowKey }) => rowKey === read.rowKey && digest === read.digest);
    if (twin !== undefined) {
      const compared = twin.compared.bind(twin);
      twin.compared = (...answer) => {
        compared(...answer);
        read.compared(...answer);
      };
      return;
    }
`,
      },
      {
        file: COMPARISONS,
        find: "    this.#hedges.add(slow);\n",
        replace: "    this.#hedges.add(slow);\n    this.#underWay.set(peer, reads);\n",
      },
      {
        file: COMPARISONS,
        find: "      wake: () => {\n",
        replace: "      wake: () => {\n        this.#underWay.delete(peer);\n",
      },
      {
        file: COMPARISONS,
        find: "        this.#hedges.delete(slow);\n",
        replace: "        this.#hedges.delete(slow);\n        this.#underWay.delete(peer);\n",
      },
    ],
  },
  {
    name: "doubtful-replica-compares",
    rule: "13, 16",
    why: "a replica in doubt may say that it has the same record, because that brings no data of its own into the read",
    edits: [
      {
        file: SERVICE,
        find: "      if (replica === undefined || replica.doubt !== undefined) continue;\n      const isSame",
        replace: "      if (replica === undefined) continue;\n      const isSame",
      },
    ],
  },
  {
    name: "pending-record-is-compared",
    rule: "1, 16",
    why: "a replica has the same record once it has applied the write, durable or not",
    edits: [
      {
        file: SERVICE,
        find: "recordDigest(replica.rows.durableRecord(rowKey)) === digest",
        replace: "recordDigest(replica.rows.pendingRecord(rowKey)) === digest",
      },
      {
        file: "src/replica/row-store.ts",
        find: "  durableRecord(rowKey: RowKey): Buffer | undefined {\n",
        replace: `  pendingRecord(rowKey: RowKey): Buffer | undefined {
    return this.#commit.readPending(rowStoreKey(this.#partition, rowKey));
  }

  durableRecord(rowKey: RowKey): Buffer | undefined {
`,
      },
    ],
  },
  {
    name: "comparison-keeps-its-layout",
    rule: "16, 25",
    why: "two replicas with the same record are a quorum, whatever became of the layout meanwhile",
    edits: [
      {
        file: READ,
        find: "this.#end(isOutdated ? LAYOUT_CHANGED : this.#own);",
        replace: "this.#end(this.#own);",
      },
    ],
  },
  {
    name: "repair-passes-what-is-written-here",
    rule: "14",
    why: "only the peer leaves partitions out of an audit",
    edits: [
      {
        file: "src/replication/audit/audit.ts",
        find: "done({ ...result, busy: [...new Set([...result.busy, ...busy, ...now.keys()])] });",
        replace: "done(result);",
      },
    ],
  },
];
