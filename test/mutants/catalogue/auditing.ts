/** Rule 14: the audit, the votes on damage, and the scrub. */
import type { Mutant } from "../mutant.js";

export const AUDITING: readonly Mutant[] = [
  {
    name: "audit-joins-damage",
    rule: "14",
    why: "rows that differ are joined, as everywhere else: what one replica lost was deleted, then",
    edits: [
      {
        file: "src/replication/audit/rows.ts",
        find: "if (!ourContext.includesDotsOf(row.ahead)) {",
        replace: "if (ourContext.includesDotsOf(row.ahead)) {",
      },
    ],
  },
  {
    name: "read-spreads-a-loss",
    rule: "14",
    why: "a read takes what a replica lost in silence for a removal that the others have not heard of",
    edits: [
      {
        file: "src/replication/reads/reconcile.ts",
        find: "withDots(joined, isEqual ? [] : unaccounted(seen))",
        replace: "withDots(joined, isEqual ? unaccounted(seen) : [])",
      },
    ],
  },
  {
    name: "replaced-write-counts-as-applied",
    rule: "14",
    why: "a read takes a removal for damage, because the other replica has the removing write in its context",
    edits: [
      {
        file: "src/replication/reads/reconcile.ts",
        find: "!appliedIn(b).includesDotsOf(a.ahead)",
        replace: "!appliedIn(b).joined(b.context).includesDotsOf(a.ahead)",
      },
    ],
  },
  {
    name: "healed-by-a-replaced-write",
    rule: "12",
    why: "a damaged row is whole once it knows the dot of each write, and shows again what such a write had removed",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "appliedIn({ live, context: ahead })",
        replace: "ahead",
      },
    ],
  },
  {
    name: "audit-believes-the-peer",
    rule: "14",
    why: "whoever shows another row than ours has the right one",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "const winner = winnerOf(shown, members, (live) => items.versionOf(live));",
        replace:
          "const winner = shown.length > members + 1 ? winnerOf(shown, members, (live) => items.versionOf(live)) : vote.theirs;",
      },
    ],
  },
  {
    name: "audit-overtakes-the-log",
    rule: "14",
    why: "a row that a peer has ahead of its clock may as well come by the audit",
    edits: [
      {
        file: "src/replication/audit/rows.ts",
        find: "if (this.#isOnItsWay(replica, row.ahead, ourContext)) return done(false);",
        replace: "this.#isOnItsWay(replica, row.ahead, ourContext);",
      },
    ],
  },
  {
    name: "audit-does-not-heal",
    rule: "14",
    why: "the audit counts and reports what differs, and an operator repairs it",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "    replica.restore(rowKey, winner);\n",
        replace: "",
      },
    ],
  },
  {
    name: "equal-clocks-equal-rows",
    rule: "14",
    why: "replicas with equal clocks hold the same, and their sketches need not be compared",
    edits: [
      {
        file: "src/replication/audit/service.ts",
        find: "else if (replica.sketch.check !== check) {",
        replace: "else if (clock === undefined && replica.sketch.check !== check) {",
      },
    ],
  },
  {
    name: "scrub-reads-memory",
    rule: "14",
    why: "the scrub reads rows as everybody does, through the cache",
    edits: [
      {
        file: "src/replica/scrub.ts",
        find: "const { live } = replica.rows.readStored(rowKey);",
        replace: "const { live } = replica.rows.readPending(rowKey);",
      },
    ],
  },
  {
    name: "scrub-believes-the-sketch",
    rule: "14",
    why: "the sketch follows every write, so what a scrub finds otherwise is the scrub's mistake",
    edits: [
      {
        file: "src/replica/partition-sketch.ts",
        find: "    this.#current = this.#scan.made;\n",
        replace: "    if (!this.#isReady) this.#current = this.#scan.made;\n",
      },
    ],
  },
  {
    name: "digest-over-stored-bytes",
    rule: "14",
    why: "a row's digest is that of its record",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "if (before.live !== after.live) this.#sketch.replace(rowKey, before.live, after.live);",
        replace: `const stored = (row: Row): Row["live"] => {
      const [first] = row.live;
      return row.ahead.isEmpty || first === undefined ? row.live : [...row.live, first];
    };
    this.#sketch.replace(rowKey, stored(before), stored(after));`,
      },
    ],
  },
  {
    name: "votes-begin-by-recursion",
    rule: "14",
    why: "a vote ends in a later turn than the one in which it began",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "    if (this.#isBeginning) return;\n",
        replace: "",
      },
    ],
  },
  {
    name: "left-out-is-compared",
    rule: "14",
    why: "a peer that has answered has compared all partitions",
    edits: [
      {
        file: "src/replication/audit/repair.ts",
        find: "if (result.busy.length > 0 || !this",
        replace: "if (result.busy.length < 0 || !this",
      },
    ],
  },
  {
    name: "slow-row-is-given-up",
    rule: "14",
    why: "a peer that has not sent its row in time will not",
    edits: [
      {
        file: "src/replication/links/reply-timeout.ts",
        find: "const SLOW_REPLY_MS = 300_000;",
        replace: "const SLOW_REPLY_MS = 0;",
      },
    ],
  },
  {
    name: "vote-undoes-a-pending-delete",
    rule: "14",
    why: "every removal is in the durable clock",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "{ known: replica.clock, isThorough",
        replace: "{ isThorough",
      },
    ],
  },
  {
    name: "vote-by-a-later-clock",
    rule: "14",
    why: "the clock stands still during a read",
    edits: [{ file: "src/replication/repair/damage-vote.ts", find: "}, ours.clock);", replace: "});" }],
  },
  {
    name: "vote-behind-a-sync",
    rule: "14",
    why: "every removal leaves a trace in the log",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "passed(rowKey, winner)",
        replace: "passed(rowKey, [])",
      },
    ],
  },
  {
    name: "loss-accepted-across-views",
    rule: "12",
    why: "only the last answer needs an agreed view",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: "if (patient.askedUnder !== this.#views.version) return;",
        replace: "",
      },
    ],
  },
  {
    name: "vote-during-a-catch-up",
    rule: "14",
    why: "the clock covers every removal that has come",
    edits: [
      {
        file: "src/replication/repair/damage-vote.ts",
        find: "if (replica.isPartial) return false;",
        replace: "",
      },
    ],
  },
  {
    name: "healed-without-a-pending-delete",
    rule: "12",
    why: "a pending delete changes what a row shows",
    edits: [
      {
        file: "src/replication/audit/service.ts",
        find: "rowKey, durableClock, { known: clock })",
        replace: "rowKey, clock, { known: clock })",
      },
    ],
  },
  {
    name: "healed-without-a-pending-context",
    rule: "12",
    why: "a pending repair changes what a row shows",
    edits: [
      {
        file: "src/replication/audit/service.ts",
        find: "includesDotsOf(pending.ahead)",
        replace: "includesDotsOf(durable.ahead)",
      },
    ],
  },
  {
    name: "healed-without-a-pending-write",
    rule: "14",
    why: "a peer has only what is on its disk",
    edits: [
      {
        file: "src/replication/audit/service.ts",
        find: "replica === undefined || replica.rows.isDurable",
        replace: "replica === undefined || replica.isHeld",
      },
    ],
  },
  {
    name: "healed-without-a-waiting-page",
    rule: "12",
    why: "a page is joined as soon as it arrives",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "this.#unjoined = page.body;",
        replace: "this.#unjoined = undefined;",
      },
    ],
  },
  {
    name: "healed-without-a-waiting-copy",
    rule: "12",
    why: "a replica that takes a copy has nothing that its source lacks",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "return page.entries.spans(",
        replace: "return !page.entries.count && page.entries.spans(",
      },
    ],
  },
];
