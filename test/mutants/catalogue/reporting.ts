/** Mistakes in the work that operators ask for, and that goes through a whole store. */
import type { Mutant } from "../mutant.js";

export const REPORTING: readonly Mutant[] = [
  {
    name: "cancelled-repair-reads-on",
    rule: "14",
    why: "a repair that nobody waits for only has to stop reporting",
    edits: [
      {
        file: "src/replication/audit/repair.ts",
        find: "    this.#giveUpReading?.();\n",
        replace: "    void this.#giveUpReading;\n",
      },
    ],
  },
  {
    name: "cancelled-repair-drops-requests",
    rule: "14",
    why: "all partitions that are due were made so by the repair",
    edits: [
      {
        file: "src/replication/audit/scrubber.ts",
        find: "for (const partition of waiting.added)",
        replace: "for (const partition of waiting.partitions)",
      },
    ],
  },
  {
    name: "digest-for-nobody",
    rule: "reports",
    why: "a digest is over so soon that it need not be given up",
    edits: [{ file: "src/node/reports/digest.ts", find: "if (!goesOn()) return;", replace: "goesOn();" }],
  },
  {
    name: "digest-has-five-seconds",
    rule: "reports",
    why: "a digest takes no longer than any other call",
    edits: [{ file: "src/client/admin/admin.ts", find: "        silence?.heard();\n", replace: "" }],
  },
  {
    name: "values-read-in-each-partition",
    rule: "reports",
    why: "a few values of each partition are few in all",
    edits: [
      {
        file: "src/node/reports/bucket-contents.ts",
        find: "if (bucket.readRows >= bucket.readRowsMax) return;",
        replace: "",
      },
    ],
  },
  {
    name: "large-set-is-typical",
    rule: "reports",
    why: "all partitions in which a bucket is large are alike",
    edits: [
      { file: "src/node/reports/bucket-contents.ts", find: "largest > others ?", replace: "largest < 0 ?" },
    ],
  },
];
