/** Mistakes in reading small sets and maps from memory, in comparing their pages by a digest, and in short scans. */
import type { Mutant } from "../mutant.js";

const LISTS = "src/storage/row-lists.ts";
const COMMIT = "src/storage/group-commit.ts";
const RANGE_READ = "src/replication/reads/range-read.ts";

export const LISTING: readonly Mutant[] = [
  {
    name: "list-misses-new-rows",
    rule: "1",
    why: "a list of rows is an entry of the cache, and the cache follows the writes",
    edits: [{ file: COMMIT, find: "    this.#lists.update(batch.writes);\n", replace: "" }],
  },
  {
    name: "list-of-a-full-page",
    rule: "scans",
    why: "a scan from the beginning of a set finds its rows",
    edits: [
      { file: COMMIT, find: 'if (scan.isComplete && view === "durable"', replace: 'if (view === "durable"' },
    ],
  },
  {
    name: "list-of-pending-rows",
    rule: "1",
    why: "pending rows will be durable in a moment",
    edits: [
      { file: COMMIT, find: 'if (scan.isComplete && view === "durable"', replace: "if (scan.isComplete" },
    ],
  },
  {
    name: "list-of-a-cleared-partition",
    rule: "25",
    why: "the cache has forgotten a partition that was cleared",
    edits: [{ file: COMMIT, find: " && !scan.overlapsClear", replace: "" }],
  },
  {
    name: "list-trusts-overwrites",
    rule: "14",
    why: "a row that had a record before is in its list",
    edits: [
      {
        file: COMMIT,
        find: "this.#lists.update(batch.writes);",
        replace: "this.#lists.update(batch.writes.filter(({ before, value }) => !before || !value));",
      },
    ],
  },
  {
    name: "list-outlives-the-disk",
    rule: "14",
    why: "a read past the cache corrects the row, and that is all that the cache has of it",
    edits: [{ file: COMMIT, find: "    this.#lists.update([{ key, value }]);\n", replace: "" }],
  },
  {
    name: "list-answers-for-its-neighbours",
    rule: "scans",
    why: "a range that begins in a map ends in it",
    edits: [{ file: LISTS, find: "to <= prefixEnd(prefix) ?", replace: "to > prefix ?" }],
  },
  {
    name: "long-list-keeps-its-entry",
    rule: "1",
    why: "a list that is too long is not written",
    edits: [{ file: LISTS, find: "return this.#cache.delete(name);", replace: "return;" }],
  },
  {
    name: "list-stops-a-slow-node",
    rule: "large stores",
    why: "rows whose list is in memory are there, too",
    edits: [
      { file: COMMIT, find: "return this.prefetcher.isOn && keys", replace: "return limit < 0 && keys" },
    ],
  },
  {
    name: "lists-fill-a-turn",
    rule: "scans",
    why: "what is read from memory takes no time",
    edits: [
      {
        file: "src/replication/reads/replica-ranges.ts",
        find: "this.#turnPages += partOfPage(body);",
        replace: "this.#turnPages += partOfPage(body) / 1e6;",
      },
    ],
  },
  {
    name: "page-digest-of-keys",
    rule: "16",
    why: "pages with the same rows are the same",
    edits: [
      {
        file: "src/codec/range-codec.ts",
        find: "digestOf((writer) => writePage(writer, page))",
        replace:
          "digestOf((writer) => writePage(writer, { ...page, rows: page.rows.map((row) => ({ ...row, live: [] })) }))",
      },
    ],
  },
  {
    name: "page-digest-without-its-end",
    rule: "scans",
    why: "pages with the same rows end at the same place",
    edits: [
      {
        file: "src/codec/range-codec.ts",
        find: "digestOf((writer) => writePage(writer, page))",
        replace: "digestOf((writer) => writeRows(writer, page.rows))",
      },
    ],
  },
  {
    name: "same-page-same-clock",
    rule: "19",
    why: "a replica with the same page has seen the same",
    edits: [{ file: RANGE_READ, find: "{ ...own, clock: body.clock, touched", replace: "{ ...own, touched" }],
  },
  {
    name: "same-page-same-removals",
    rule: "14",
    why: "a replica with the same page knows of the same removals",
    edits: [
      {
        file: RANGE_READ,
        find: "clock: body.clock, touched: body.touched }",
        replace: "clock: body.clock }",
      },
    ],
  },
  {
    name: "one-partition-row-by-row",
    rule: "scans",
    why: "rows may be large in a single partition, too",
    edits: [
      {
        file: "src/replication/reads/scan.ts",
        find: "this.#sources.length === 1",
        replace: "this.#sources.length === 0",
      },
    ],
  },
  {
    name: "one-same-page-is-enough",
    rule: "16",
    why: "if one replica has the same page, so have the others",
    edits: [
      {
        file: RANGE_READ,
        find: "pages.every(({ rows }) => rows === page.rows)",
        replace: "pages.slice(0, 2).every(({ rows }) => rows === page.rows)",
      },
    ],
  },
  {
    name: "page-digest-for-earlier-versions",
    rule: "upgrades",
    why: "a peer passes over what it does not know at the end of a request",
    edits: [{ file: RANGE_READ, find: ">= FEATURES.samePages ?", replace: "> 0 * FEATURES.samePages ?" }],
  },
];
