/** Rule 10 and hinted handoff: what may go, and when. */
import type { Mutant } from "../mutant.js";

export const DELETING: readonly Mutant[] = [
  {
    name: "purge-by-time",
    rule: "10",
    why: "a tombstone that is a few seconds old has been seen by everybody",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "    const { partition } = replica;\n    if (this.#busy.has(partition) || this.#settled",
        replace: `    const { partition } = replica;
    const goneMs = this.#environment.clock.wallMs() - 4_000;
    if (replica.tombstones.mayExist && replica.doubt === undefined)
      replica.tombstones.purge(
        (dot) => Number((dot as unknown as { payload: { hlc: bigint } }).payload.hlc >> 16n) < goneMs,
        () => undefined,
      );
    if (this.#busy.has(partition) || this.#settled`,
      },
    ],
  },
  {
    name: "purge-once-covered-by-me",
    rule: "10",
    why: "a tombstone is purged once this replica's clock covers it",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "replica.durableClock.covers(actor, counter) &&\n        statements.every(({ clock }) => clock.covers(actor, counter)),",
        replace: "replica.durableClock.covers(actor, counter) && statements.length > -1,",
      },
    ],
  },
  {
    name: "purge-behind-others",
    rule: "10",
    why: "a tombstone is purged once all cover it, though some hold dots that this replica lacks",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "this.#reached.of(replica, member, latest);",
        replace: "this.#reached.of(replica, member, latest) ?? latest;",
      },
    ],
  },
  {
    name: "purge-in-another-view",
    rule: "10",
    why: "what a peer said before somebody started anew still counts",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "return statement?.view === this.#views.agreedVersion(member) ? statement : undefined;",
        replace: "return statement;",
      },
      {
        file: "src/replication/stability/stability.ts",
        find: "if (replica.doubt !== undefined || !this.#views.isAgreedOn(replica.partition)) return undefined;",
        replace: "if (replica.doubt !== undefined) return undefined;",
      },
      // While a link that broke takes with it what was said on it, nothing said before a start is left.
      {
        file: "src/replication/replicator.ts",
        find: "    this.#statements.peerDown(peer);\n",
        replace: "",
      },
    ],
  },
  {
    name: "purge-never",
    rule: "10",
    why: "tombstones stay: nobody noticed that they are not purged",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "if (nowMs >= (this.#purgeAtMs.get(replica.partition) ?? 0)) this.#purge(replica, statements);",
        replace: "",
      },
    ],
  },
  {
    name: "absence-dated-once",
    rule: "hints",
    why: "the clock at the start tells for how long a peer has been away",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "this.#restored.push(this.#begin(member, absence));",
        replace: "this.#begin(member, absence);",
      },
    ],
  },
  {
    name: "absence-dated-by-a-wrong-clock",
    rule: "hints",
    why: "the own clock tells when a peer was lost",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "\n    this.#begin(member, { sinceMs: this.#environment.liveness.expiryNowMs()",
        replace: "\n    this.#begin(member, { sinceMs: this.#environment.clock.wallMs()",
      },
    ],
  },
  {
    name: "log-aged-by-a-wrong-clock",
    rule: "hints",
    why: "the own clock tells how old a stored log is",
    edits: [
      {
        file: "src/replication/hints/log-trimming.ts",
        find: "liveness.expiryNowMs() - atMs",
        replace: "time.wallMs() - atMs",
      },
    ],
  },
  {
    name: "trim-on-send",
    rule: "hints",
    why: "a log entry goes when it was sent to those who are there, whoever is away",
    edits: [
      {
        file: "src/replication/hints/log-trimming.ts",
        find: "if (this.#downPeers.isLogKeptFor(member, partition))",
        replace:
          "if (this.#downPeers.isLogKeptFor(member, partition) && this.#environment.liveness.isAlive(member))",
      },
    ],
  },
  {
    name: "expired-hints-delivered",
    rule: "hints",
    why: "hints that were given up are counted as delivered",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "away.ledger.giveUp(why);",
        replace: `(away.ledger.giveUp as (how: string) => void).call(away.ledger, "delivered");`,
      },
    ],
  },
  {
    name: "hints-counted-twice",
    rule: "hints",
    why: "what a peer acknowledges again is counted as delivered again",
    edits: [
      {
        file: "src/replication/hints/ledger.ts",
        find: "this.#counts[how] += before - pendingIn(stretch);",
        replace: "this.#counts[how] += upTo > 0 && before > 0 ? Math.max(1, before) : 0;",
      },
    ],
  },
  {
    name: "cut-before-its-time",
    rule: "hints",
    why: "a peer that is down is said to get a full sync while its hints are still kept",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "(away.record.isCut || away.isBehindLog)",
        replace: "(away.record.isCut || away.isBehindLog || this.#ageMs(away) > 4_500)",
      },
    ],
  },
  {
    name: "no-hint-window",
    rule: "hints",
    why: "the log is kept for a peer however long it is away",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: `if (isExpired && !away.record.isCut) this.#cut(member, away, "expired");`,
        replace: "void isExpired;",
      },
    ],
  },
  {
    name: "own-rows-end-with-the-batch",
    rule: "7",
    why: "the rows that a batch has room for are all rows of the stretch",
    edits: [
      {
        file: "src/replication/catch-up/page-rows.ts",
        find: "OWN_ROWS_BYTES)) return false;",
        replace: "OWN_ROWS_BYTES)) return true;",
      },
    ],
  },
];
