/** Planted bugs that need a history which the simulator seldom draws, each with the test that has this history. */

export interface CatchingTest {
  /** From the root of the repository. */
  readonly file: string;
  /** The name of a fixture of the simulator, which is then the only test that runs. */
  readonly fixture?: string;
}

function fixture(name: string): CatchingTest {
  return { file: "test/simulation/runs.test.ts", fixture: name };
}

const REGISTER_READ: CatchingTest = { file: "test/unit/replication/reads/register-read.test.ts" };

/** By the name of the mutant. */
export const CATCHING_TESTS: Readonly<Record<string, CatchingTest>> = {
  "full-sync-without-absence": { file: "test/simulation/catch-up.test.ts" },
  "clock-told-once": fixture("clock-told-once-and-lost"),
  "doubt-told-with-clock": fixture("clock-told-once-and-lost"),
  "stamps-by-its-own-clock": { file: "test/unit/replication/writes/stamp-quorum.test.ts" },
  "one-fallback-for-all": { file: "test/unit/replication/hints/write-fallbacks.test.ts" },
  "copies-not-reported": { file: "test/simulation/sloppy.test.ts" },
  "early-delta-of-closed-actor": { file: "test/unit/replication/deltas/receiver.test.ts" },
  "copy-beside-live-writes": { file: "test/unit/replication/catch-up/copy.test.ts" },
  "first-delta-before-the-copy": { file: "test/unit/replication/catch-up/copy.test.ts" },
  "session-skips-the-removal-before": { file: "test/unit/replication/writes/removals.test.ts" },
  "damaged-row-acknowledges": { file: "test/unit/replica/partition-replica.test.ts" },
  "condition-checked-while-filled": { file: "test/unit/replication/reads/level-pull.test.ts" },
  "no-layout-fence": { file: "test/unit/replication/links/layout-fence.test.ts" },
  "copy-begins-beside-writes": { file: "test/unit/replica/partition-copy.test.ts" },
  "damaged-row-waits-for-its-copy": { file: "test/unit/replication/gossip/disk-room.test.ts" },
  "handover-waits-for-the-dead": { file: "test/unit/replication/stability/row-handover.test.ts" },
  "reads-keep-their-layout": { file: "test/unit/replication/reads/quorum-request.test.ts" },
  "one-present-replica-is-heard": { file: "test/unit/replication/layouts/partition-moves.test.ts" },
  "who-stays-has-it-all": { file: "test/unit/replication/layouts/partition-moves.test.ts" },
  "rows-ahead-left-behind": { file: "test/unit/replication/layouts/partition-moves.test.ts" },
  "doubt-ends-without-rows-ahead": { file: "test/unit/replication/stability/owed-rows.test.ts" },
  "rows-ahead-not-given": { file: "test/unit/replication/stability/owed-rows.test.ts" },
  "damage-ahead-of-the-clock-forgotten": fixture("read-repair-that-rots"),
  "counts-on-from-what-was-told": fixture("backup-from-before-a-lost-disk"),
  "count-of-a-lonely-life": fixture("loss-hidden-by-a-life-without-peers"),
  "replaced-write-counts-as-applied": { file: "test/unit/replication/reads/reconcile.test.ts" },
  "promises-end-with-the-process": { file: "test/simulation/retries.test.ts" },
  "healed-by-a-replaced-write": { file: "test/unit/replication/repair/row-repair.test.ts" },
  "copy-with-an-old-target": { file: "test/unit/replication/catch-up/copy.test.ts" },
  "stores-its-own-departure": { file: "test/unit/replication/layouts/layout-votes.test.ts" },
  "votes-flushed-like-writes": { file: "test/simulation/power-cut.test.ts" },
  "level-flushed-like-writes": { file: "test/simulation/finalize.test.ts" },
  "moved-while-it-runs": { file: "test/unit/node/layout-change.test.ts" },
  "clear-in-steps-is-nothing": { file: "test/unit/replication/writes/write-coordinator.test.ts" },
  "doubt-in-memory-only": { file: "test/unit/node/open-store.test.ts" },
  "damaged-row-heals-from-one": { file: "test/unit/replication/repair/row-repair.test.ts" },
  "ready-by-its-member-list": { file: "test/simulation/layout-moves.test.ts" },
  "early-clocks-are-dropped": { file: "test/simulation/layout-moves.test.ts" },
  "first-change-fails-reads": { file: "test/simulation/layout-moves.test.ts" },
  "forwards-until-it-has-left": { file: "test/simulation/layout-moves.test.ts" },
  "newcomer-spares-the-quarantine": { file: "test/unit/node/unreplicated.test.ts" },
  "counters-begin-anew": { file: "test/unit/node/held-partitions.test.ts" },
  "half-of-a-region": { file: "test/unit/replication/operations/quorum.test.ts" },
  "journal-numbered-anew": { file: "test/unit/replica/log/dot-log.test.ts" },
  "write-forgets-the-level-of-its-bucket": { file: "test/simulation/bucket-levels.test.ts" },
  "each-copies-from-afar": { file: "test/simulation/new-region.test.ts" },
  "turn-never-passes-on": { file: "test/simulation/new-region.test.ts" },
  "journal-below-a-copied-chunk": { file: "test/unit/replica/log/dot-log.test.ts" },
  "copy-with-the-live-clock": { file: "test/unit/replication/catch-up/served-copies.test.ts" },
  "repeated-page-taken-twice": { file: "test/unit/replication/catch-up/copy.test.ts" },
  "snapshot-ends-with-its-link": { file: "test/unit/replication/catch-up/copy.test.ts" },
  "second-history-merged": { file: "test/simulation/second-history.test.ts" },
  "proof-not-passed-on": { file: "test/simulation/second-history.test.ts" },
  "given-up-beside-a-vote": { file: "test/unit/replication/layouts/layout-votes.test.ts" },
  "old-give-up-hides-a-vote": { file: "test/unit/node/open-store.test.ts" },
  "refilled-founder-ends": { file: "test/simulation/second-history.test.ts" },
  "give-up-left-behind-for-ever": { file: "test/unit/replication/layouts/layout-votes.test.ts" },
  "half-clear-is-nothing": { file: "test/unit/replication/writes/removals.test.ts" },
  "emptied-member-votes-again": { file: "test/simulation/second-history.test.ts" },
  "lost-side-takes-nobody-in": fixture("joined-on-the-lost-side"),
  "context-of-the-other-side": fixture("context-from-the-side-that-stays"),
  "other-addresses-known-one-way": fixture("other-addresses-known-one-way"),
  "removal-waits-for-recalled-votes": { file: "test/simulation/finalize.test.ts" },
  "failed-node-drains": { file: "test/unit/node/create-node.test.ts" },
  "joined-layout-is-a-list": fixture("rejoined-after-the-cluster-grew"),
  "copy-over-rows": { file: "test/unit/replica/partition-copy.test.ts" },
  "copy-takes-a-damaged-row": { file: "test/unit/replica/partition-copy.test.ts" },
  "starts-at-its-stored-stamp": { file: "test/unit/node/node.test.ts" },
  "layout-counts-before-durable": { file: "test/unit/node/layout-change.test.ts" },
  "unknown-is-the-same": REGISTER_READ,
  "lost-comparison-is-the-same": REGISTER_READ,
  "different-is-an-answer": REGISTER_READ,
  "comparison-under-way-is-shared": REGISTER_READ,
  "doubtful-replica-compares": REGISTER_READ,
  "pending-record-is-compared": REGISTER_READ,
  "comparison-keeps-its-layout": REGISTER_READ,
};
