/** Expiry: whose clock ends a value, what its end leaves behind, and what it may take along. */
import type { Mutant } from "../mutant.js";

export const EXPIRING: readonly Mutant[] = [
  {
    name: "expires-by-receivers-clock",
    rule: "expiry",
    why: "a value lasts as long as was asked for from when a replica hears of it",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "    this.#enter(this.rows.readPending(delta.rowKey), delta);\n",
        replace: `    const lateMs = Number((this.#environment.hlc.last - delta.hlc) >> 16n);
    const end = delta.payload?.expiresAtMs ?? 0;
    const payload = delta.payload && end > 0 ? { ...delta.payload, expiresAtMs: end + lateMs } : delta.payload;
    this.#enter(this.rows.readPending(delta.rowKey), { ...delta, payload });
`,
      },
    ],
  },
  {
    name: "reclaim-with-fresh-stamp",
    rule: "expiry",
    why: "what has expired is deleted as by a client, with the stamp of now",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "    const { payload, replaced } = change;\n    const delta = { ...this.#bareDelta(actor, rowKey), payload, replaced: dotsOf(replaced) };\n",
        replace: `    const { replaced } = change;
    const bare = this.#bareDelta(actor, rowKey);
    const payload = change.payload && { ...change.payload, hlc: bare.hlc };
    const delta = { ...bare, payload, replaced: dotsOf(replaced) };
`,
      },
    ],
  },
  {
    name: "reclaim-without-tombstone",
    rule: "expiry",
    why: "a register that has expired needs no tombstone: nothing is to be seen of it anyway",
    edits: [
      {
        file: "src/crdt/expiry.ts",
        find: "if (type !== DataType.register) return",
        replace: "if (type === DataType.register || type > 0) return",
      },
    ],
  },
  {
    name: "reclaim-takes-all-dots",
    rule: "expiry",
    why: "a row is over when all of it that has an end is, whatever else is in it",
    edits: [
      {
        file: "src/crdt/expiry.ts",
        find: "    if (payload.expiresAtMs === 0) return 0;\n",
        replace: "",
      },
    ],
  },
  {
    name: "last-add-ends-counter",
    rule: "expiry",
    why: "a counter's part ends when its last add says, as any value does",
    edits: [
      {
        file: "src/crdt/edit.ts",
        find: "isReset || last === undefined ? expiresAtMs :",
        replace: "isReset || last === undefined || expiresAtMs > 0 ? expiresAtMs :",
      },
    ],
  },
  {
    name: "older-value-comes-back",
    rule: "expiry",
    why: "a value with an end hides the one before it, which is there again when it is over",
    edits: [
      {
        file: "src/crdt/compile.ts",
        find: "token === undefined ? row.live : observed(row, token) }",
        replace: "token === undefined ? (expiresAtMs === 0 ? row.live : []) : observed(row, token) }",
      },
      {
        file: "src/crdt/row.ts",
        find: "return [live.reduce((best, dot) => (wins(dot, best) ? dot : best))];",
        replace:
          "const best = live.reduce((first, dot) => (wins(dot, first) ? dot : first));\n  return best.payload.expiresAtMs > 0 ? live : [best];",
      },
      {
        file: "src/crdt/expiry.ts",
        find: "return unexpired(winnerOf(live), nowMs);",
        replace: "return winnerOf(live.filter((dot) => isThere(dot, nowMs)));",
      },
    ],
  },
  {
    name: "expiration-stays-indexed",
    rule: "expiry",
    why: "a row that is written again leaves its entry in the index behind",
    edits: [
      {
        file: "src/replica/expirations.ts",
        find: "if (beforeMs > 0) {",
        replace: "if (beforeMs < 0) {",
      },
    ],
  },
  {
    name: "reclaim-never",
    rule: "expiry",
    why: "what has expired is not shown, and nobody noticed that it stays",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "    this.reclaimer.start();\n",
        replace: "",
      },
    ],
  },
  {
    name: "expired-is-shown",
    rule: "expiry",
    why: "what has expired goes when it is reclaimed",
    edits: [
      {
        file: "src/crdt/expiry.ts",
        find: "return !dot.payload.isTombstone && !hasExpired(dot, nowMs);",
        replace: "return !dot.payload.isTombstone && nowMs > 0;",
      },
    ],
  },
  {
    name: "reclaimed-while-behind",
    rule: "expiry",
    why: "what has expired here has expired everywhere",
    edits: [
      {
        file: "src/replication/stability/expiry-reclaimer.ts",
        find: "Math.min(nowMs - this.#delayMs(replica), this.#caughtUp.untilMs(replica, nowMs))",
        replace: "Math.min(nowMs - this.#delayMs(replica), this.#caughtUp.untilMs(replica, nowMs) + nowMs)",
      },
    ],
  },
  {
    name: "reclaimed-after-a-pause",
    rule: "expiry",
    why: "what the peers have told last is what they have",
    edits: [
      {
        file: "src/replication/stability/expiry-reclaimer.ts",
        find: "return this.#restingTurns > 0;",
        replace: "return this.#restingTurns < 0;",
      },
    ],
  },
  {
    name: "counter-begins-anew-unread",
    rule: "23",
    why: "an add depends on no row",
    edits: [
      {
        file: "src/replication/writes/rows-read-first.ts",
        find: "[...writes.flatMap(rowKeysReadFirst), ...also]",
        replace: "[...writes.flatMap(rowKeysReadFirst), ...also.slice(0, 0)]",
      },
    ],
  },
  {
    name: "replicas-away-after-a-cut",
    rule: "expiry",
    why: "a replica that is not heard when a cut heals is away",
    edits: [
      {
        file: "src/replication/stability/expiry-reclaimer.ts",
        find: "return this.#caughtUp.noteCutOff();",
        replace: "return;",
      },
    ],
  },
  {
    name: "counter-reclaimed-during-a-cut",
    rule: "expiry",
    why: "a replica that is away has nothing new",
    edits: [
      {
        file: "src/replication/stability/expiry-reclaimer.ts",
        find: "expiresAtMs > countersMs &&",
        replace: "countersMs > rowsMs &&",
      },
    ],
  },
  {
    name: "counter-reclaimed-before-a-flush",
    rule: "expiry",
    why: "the durable clock of a peer has all its writes",
    edits: [
      {
        file: "src/replication/stability/surveyed-writes.ts",
        find: "answered, true)",
        replace: "answered)",
      },
    ],
  },
  {
    name: "counter-reclaimed-before-a-handover",
    rule: "expiry",
    why: "only voters have writes",
    edits: [
      {
        file: "src/replication/stability/surveyed-writes.ts",
        find: "!view.isNewcomer(",
        replace: "view.isVoter(",
      },
    ],
  },
  {
    name: "survey-in-the-future",
    rule: "expiry",
    why: "clocks are never set back",
    edits: [
      {
        file: "src/replication/stability/past-time.ts",
        find: "nowMs - Math.floor(",
        replace: "nowMs + Math.floor(",
      },
    ],
  },
  {
    name: "counter-ends-during-a-read",
    rule: "expiry",
    why: "a counter that is alive before a read is so after it",
    edits: [
      {
        file: "src/replication/writes/write-coordinator.ts",
        find: "nowMs + options.timeoutMs",
        replace: "Math.min(nowMs, nowMs + options.timeoutMs)",
      },
    ],
  },
  {
    name: "counter-reclaimed-unanswered",
    rule: "expiry",
    why: "a live peer that does not answer has nothing new",
    edits: [
      {
        file: "src/replication/stability/surveyed-writes.ts",
        find: "answers.has(member)",
        replace: "liveness.isAlive(member)",
      },
    ],
  },
  {
    name: "counter-reclaimed-before-its-adds",
    rule: "expiry",
    why: "one peer has what all have",
    edits: [
      {
        file: "src/replication/stability/surveyed-writes.ts",
        find: "[...answers.values()].every(",
        replace: "[...answers.values()].some(",
      },
    ],
  },
  {
    name: "any-jump-explains-a-drift",
    rule: "21",
    why: "a clock that was just set is right",
    edits: [
      {
        file: "src/membership/clock-check.ts",
        find: "? this.#jumpsMs : 0",
        replace: "? this.#jumpsMs * 1e9 : 0",
      },
    ],
  },
  {
    name: "write-by-an-old-ttl",
    rule: "expiry",
    why: "the settings on the disk are those of the cluster",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "() => access.hasOldSettings",
        replace: "() => access === undefined",
      },
    ],
  },
  {
    name: "lost-link-is-caught-up",
    rule: "expiry",
    why: "a peer whose link was lost cannot give what it had",
    edits: [
      {
        file: "src/replication/stability/caught-up.ts",
        find: "this.#isAway(member) || (now !== undefined &&",
        replace: "now === undefined || (now !== undefined &&",
      },
    ],
  },
  {
    name: "no-bound-during-a-search",
    rule: "expiry",
    why: "nobody asks for the soonest end while the index is searched",
    edits: [
      {
        file: "src/replica/expirations.ts",
        find: "    this.#searches.add(search);\n",
        replace: "",
      },
    ],
  },
  {
    name: "removals-outrun-the-peers",
    rule: "expiry",
    why: "the peers apply removals as fast as this node makes them",
    edits: [
      {
        file: "src/replication/stability/reclaim-pace.ts",
        find: "peers.length === 0 ||",
        replace: "peers.length >= 0 ||",
      },
    ],
  },
  {
    name: "removals-hold-up-clients",
    rule: "expiry",
    why: "a node whose peers keep up has time to spare",
    edits: [
      {
        file: "src/replication/stability/reclaim-pace.ts",
        find: "this.#tookMs > TURN_BUDGET_MS",
        replace: "this.#tookMs < -TURN_BUDGET_MS",
      },
    ],
  },
  {
    name: "removals-fall-behind-for-ever",
    rule: "expiry",
    why: "expired rows can always wait for a quiet hour",
    edits: [{ file: "src/replica/expirations.ts", find: "if (beforeMs === 0) this.newRows++;", replace: "" }],
  },
];
