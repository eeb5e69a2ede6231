/** Rules 12 to 14: damage, and replicas that cannot trust themselves; and whom a node believes to be there. */
import type { Mutant } from "../mutant.js";

export const DOUBTING: readonly Mutant[] = [
  {
    name: "doubt-in-memory-only",
    rule: "13",
    why: "a store that went backwards is doubted, and its mark set right, before that doubt is on the disk",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "const doubted = hasRegressed ? [...opened.partitions] : [];",
        replace: "const doubted = hasRegressed ? [...opened.partitions].slice(0, 0) : [];",
      },
    ],
  },
  {
    name: "repaired-store-is-trusted",
    rule: "13",
    why: "the store opens, so what was repaired of it is all that there ever was",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "runtime.disk.openStore((error, store, wasRepaired) => {",
        replace:
          "runtime.disk.openStore((error, store, isRepaired) => {\n    const wasRepaired = isRepaired && false;",
      },
    ],
  },
  {
    name: "damaged-row-is-absent",
    rule: "12",
    why: "a record that cannot be read is as good as none",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "return this.#markDamaged(rowKey, key, record);",
        replace: "return ABSENT_ROW;",
      },
    ],
  },
  {
    name: "checksum-not-checked",
    rule: "12",
    why: "the store is trusted to return what was written",
    edits: [
      {
        file: "src/codec/record.ts",
        find: "if (keyedChecksum(key, record, end) !== record.readUInt32BE(end))",
        replace: "if (keyedChecksum(key, record, end) < 0)",
      },
    ],
  },
  {
    name: "damaged-row-acknowledges",
    rule: "12",
    why: "the log says that the request was applied here, so a retry of it counts this replica",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "(row) => this.rows.readPending(row).damagedAt === undefined,",
        replace: "(row) => this.rows.readPending(row) !== undefined,",
      },
    ],
  },
  {
    name: "damaged-row-heals-from-one",
    rule: "12",
    why: "what a damaged row lacks is given up when one replica was heard",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: "if (patient.heard === others.length) this.#allHeard(patient);",
        replace: "this.#allHeard(patient);",
      },
      {
        file: "src/replication/repair/row-repair.ts",
        find: "if (missing === undefined || !this.#views.isAgreedOn(replica.partition)) return;",
        replace: "if (missing === undefined) return;",
      },
      {
        file: "src/replication/repair/row-repair.ts",
        find: "if (missing.every(isGone)) {",
        replace: "if (missing.every((other) => other >= 0)) {",
      },
    ],
  },
  {
    name: "damaged-row-keeps-its-context",
    rule: "12",
    why: "a damaged row has lost its dots, and its context is still the clock",
    edits: [
      {
        file: "src/crdt/row-merge.ts",
        find: "if (row.damagedAt !== undefined) return row.ahead;",
        replace: "if (row.damagedAt !== undefined) return new JoinedContext(clock, row.ahead);",
      },
    ],
  },
  {
    name: "mark-ignored",
    rule: "13",
    why: "a store that opens is taken for the one that was closed",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "return mark.incarnation > progress.incarnation || mark.batches > progress.batches;",
        replace: "return mark.incarnation < 0 && progress.incarnation < 0;",
      },
    ],
  },
  {
    name: "forgotten-dots-ignored",
    rule: "13",
    why: "a node knows best how far its own store had got",
    edits: [
      {
        file: "src/replication/stability/store-witness.ts",
        find: "if (known <= openedWith) return;",
        replace: "if (known > -1) return;",
      },
    ],
  },
  {
    name: "damage-ahead-of-the-clock-forgotten",
    rule: "12, 13",
    why: "a damaged row has lost no more than the clock covers",
    edits: [
      {
        file: "src/node/damage-reports.ts",
        find: 'if (news === "found-ahead") this.#distrust(partition);',
        replace: "void this.#distrust;",
      },
    ],
  },
  {
    name: "counts-on-from-what-was-told",
    rule: "13",
    why: "a store that went back has lost no later batches than its peers know of",
    edits: [
      {
        file: "src/replication/stability/store-witness.ts",
        find: "continueAfter(known + UNTOLD_BATCHES_MAX);",
        replace: "continueAfter(known + 0 * UNTOLD_BATCHES_MAX);",
      },
    ],
  },
  {
    name: "count-of-a-lonely-life",
    rule: "13",
    why: "a store that has more batches than a peer knows of has lost none of them",
    edits: [
      {
        file: "src/replication/stability/store-witness.ts",
        find: "Math.min(unheard?.get(number) ?? batches.durable, batches.durable)",
        replace: "batches.durable",
      },
    ],
  },
  {
    name: "doubtful-voter",
    rule: "13",
    why: "a replica that may have forgotten writes votes in reads",
    edits: [
      {
        file: "src/replication/replica-service.ts",
        find: `if (replica.doubt !== undefined) return { kind: "refused", reason: "in-doubt" };`,
        replace: "",
      },
      {
        file: "src/replication/reads/quorum-read.ts",
        find: `if (replica.doubt !== undefined) return { kind: "refused", reason: "in-doubt" };`,
        replace: "",
      },
      {
        file: "src/replication/replica-service.ts",
        find: "if (replica === undefined || replica.doubt !== undefined) continue;",
        replace: "if (replica === undefined) continue;",
      },
      {
        file: "src/replication/reads/read-coordinator.ts",
        find: "if (contextMatters(type) || doubt !== undefined || parts.length !== 1) return undefined;",
        replace: "if (contextMatters(type) || parts.length !== 1) return undefined;",
      },
    ],
  },
  {
    name: "rows-ahead-not-given",
    rule: "13",
    why: "a replica whose clock covers that of another one has all that the other one has",
    edits: [
      {
        file: "src/replication/stability/owed-rows.ts",
        find: "    debts.due.add(partition);\n",
        replace:
          "    debts.paid.add(partition);\n    if (debts.paid.size > 0) return this.#onPaid(from, partition);\n",
      },
    ],
  },
  {
    name: "renewed-doubt-ends-early",
    rule: "13",
    why: "one flush is as good as the next",
    edits: [
      {
        file: "src/replication/catch-up/doubt-resolver.ts",
        find: "replica.doubt !== doubt",
        replace: "doubt === undefined",
      },
    ],
  },
  {
    name: "interrupted-catch-up-counts",
    rule: "13",
    why: "only a running catch-up can be outdated",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "const progress = this.#progressOf(partition);",
        replace: "const progress = this.#sessions.get(partition)?.progress;",
      },
    ],
  },
  {
    name: "recovered-source-counts",
    rule: "13",
    why: "a source that is sound at the end was sound all along",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "= session.wasSourceInDoubt &&",
        replace: "= source < 0 &&",
      },
    ],
  },
  {
    name: "stamp-before-its-layout",
    rule: "24",
    why: "a request for a stamp reads no row",
    edits: [
      {
        file: "src/replication/reads/early-reads.ts",
        find: "if (!this.#fence.lacksLayoutOf(from))",
        replace: 'if (read.type === "stamp-request" || !this.#fence.lacksLayoutOf(from))',
      },
    ],
  },
  {
    name: "settled-before-its-rows",
    rule: "13",
    why: "a replica remembers who owes it rows",
    edits: [
      {
        file: "src/replication/catch-up/doubt-resolver.ts",
        find: "const isEarly = heard.hasCaughtUp &&",
        replace: "const isEarly = !heard.hasCaughtUp &&",
      },
    ],
  },
  {
    name: "paid-by-an-earlier-clock",
    rule: "13",
    why: "a peer that owes no more rows has given them",
    edits: [
      {
        file: "src/replication/catch-up/doubt-resolver.ts",
        find: '(debt !== "owing" && clock.includes(debt))',
        replace: '(debt !== "owing" && clock.size >= 0)',
      },
    ],
  },
  {
    name: "doubt-ends-without-rows-ahead",
    rule: "13",
    why: "rows that are on their way to a replica in doubt come soon enough",
    edits: [
      {
        file: "src/replication/catch-up/doubt-resolver.ts",
        find: "owesRows === true && !isInDoubt",
        replace: "owesRows === true && isInDoubt",
      },
    ],
  },
  {
    name: "all-wait-for-a-source",
    rule: "13",
    why: "among replicas that were all emptied or repaired, one will hear that the others hold nothing",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "if (clock.size > 0 && others.every(hasNoMore))",
        replace: "if (clock.size < 0 && others.every(hasNoMore))",
      },
    ],
  },
  {
    name: "lost-dots-given-again",
    rule: "2",
    why: "a replica that has heard all others has all dots that it ever minted",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "return own !== undefined && !this.#clock",
        replace: "return own !== undefined && this.#doubt !== undefined && !this.#clock",
      },
    ],
  },
  {
    name: "left-partition-not-checked",
    rule: "2",
    why: "the new owners had all dots when the move ended",
    edits: [
      {
        file: "src/node/node.ts",
        find: "else this.#handedDots.check(changes.left);",
        replace: "",
      },
    ],
  },
  {
    name: "resumed-sync-forgets-last-counters",
    rule: "8",
    why: "only the first page of a full sync can tell what its source has forgotten",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "progress.forgotten ??= forgotten;",
        replace: "progress.forgotten ??= after === undefined ? forgotten : undefined;",
      },
    ],
  },
  {
    name: "second-sync-forgets-last-counters",
    rule: "8",
    why: "a full sync that begins again can keep nothing of the first attempt",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "if (progress.floor?.includesClosed(page.floor) !== true) ",
        replace: "",
      },
    ],
  },
  {
    name: "full-sync-forgets-last-counters",
    rule: "8",
    why: "only a copy can take over what its source has forgotten",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "this.#adopt(target, progress.forgotten)",
        replace: "this.#adopt(target, undefined)",
      },
    ],
  },
  {
    name: "handed-dots-never-checked",
    rule: "2",
    why: "a node that has handed a partition over has nothing more to do with it",
    edits: [
      {
        file: "src/node/node.ts",
        find: "incarnation));\n    this.#handedDots.checkAll();",
        replace: "incarnation));",
      },
    ],
  },
  {
    name: "silent-replica-has-lost-all",
    rule: "2",
    why: "dots are lost if no replica says that it has them",
    edits: [
      {
        file: "src/replication/stability/handed-dots.ts",
        find: "isCurrent && answers.size === members.length",
        replace: "isCurrent",
      },
    ],
  },
  {
    name: "doubt-ends-with-one",
    rule: "13",
    why: "one catch-up settles every doubt",
    edits: [
      {
        file: "src/replica/doubt.ts",
        find: "return heard >= Math.min(others.length, size - quorum + 1);",
        replace: "return heard >= Math.min(others.length, size > quorum ? 1 : 0);",
      },
    ],
  },
  {
    name: "one-direction-ignored",
    rule: "liveness",
    why: "a peer that is heard is alive, whether or not it hears us",
    edits: [
      {
        file: "src/membership/failure-detector.ts",
        find: "return peer.isLinked && peer.hearsUs && !isSilent(peer, nowMs);",
        replace: "return peer.isLinked && !isSilent(peer, nowMs);",
      },
      {
        file: "src/membership/failure-detector.ts",
        find: "if (peer.isLinked && isSilent(peer, nowMs) &&",
        replace: "if (peer.isLinked && isSilent(peer, nowMs - 3_600_000) &&",
      },
    ],
  },
  {
    name: "audit-sees-tombstones",
    rule: "14",
    why: "the audit compares all that is stored, and tombstones go at different times",
    edits: [
      {
        file: "src/replica/sketch-items.ts",
        find: "if (dot.payload.isTombstone) return live.filter((each) => !each.payload.isTombstone);",
        replace: "if (dot.payload.isTombstone) return live;",
      },
    ],
  },
  {
    name: "sketch-misses-joins",
    rule: "14",
    why: "the sketch follows deltas, and not what catch-ups and repairs write",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "this.#sketch.replace(rowKey, before.live, after.live);",
        replace:
          "if (before.live.length > 0 || after.live.length < 2) this.#sketch.replace(rowKey, before.live, before.live.length > 1 ? before.live : after.live);",
      },
    ],
  },
  {
    name: "ready-before-caught-up",
    rule: "ready",
    why: "a replica that is in no doubt is of use to every quorum",
    edits: [
      {
        file: "src/node/reports/report.ts",
        find: "doubtful.length > 0 || behind > 0",
        replace: "doubtful.length > 0",
      },
    ],
  },
  {
    name: "all-rows-healed-at-once",
    rule: "12",
    why: "the answers for all damaged rows arrive within a round",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: "Math.min(2 * patient.patienceMs, PATIENCE_MS_MAX)",
        replace: "Math.min(patient.patienceMs, PATIENCE_MS_MAX)",
      },
    ],
  },
  {
    name: "damaged-rows-wait-for-each-other",
    rule: "12",
    why: "a replica whose row is damaged has nothing to say about it",
    edits: [
      {
        file: "src/replication/audit/service.ts",
        find: "row === undefined && isHealing",
        replace: "row === undefined && isHealing && isMoved",
      },
    ],
  },
  {
    name: "sync-kept-without-a-source",
    rule: "7, 12",
    why: "the next catch-up of the partition ends what is left of an interrupted one",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "    this.#catchUp.dropIfOutdated(\n      replica,\n      (target) => this.sources.anyMayReach(partition, target),\n      (target) => this.sources.anyReaches(partition, target),\n    );\n",
        replace: "",
      },
    ],
  },
  {
    name: "sync-ends-at-who-closed-its-writer",
    rule: "7",
    why: "a source that has closed an actor has all of its dots",
    edits: [{ file: "src/replica/catch-up-source.ts", find: " && !target.dots.some(isLost)", replace: "" }],
  },
  {
    name: "gaps-only-below-the-clock",
    rule: "7",
    why: "a damaged journal holds only dots that the clock covers",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "if (checked !== undefined) this.#raiseFloorAboveGaps(checked);",
        replace: "",
      },
    ],
  },
  {
    name: "sync-refuses-what-the-row-knows",
    rule: "7",
    why: "every dot of the target may come back with a repair",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "damagedAt !== undefined || !synced.every(isKnown)",
        replace: "damagedAt !== undefined || synced.length > 0 || !synced.every(isKnown)",
      },
    ],
  },
  {
    name: "closed-in-rows-alone",
    rule: "8",
    why: "every member that rows know of is in some clock",
    edits: [
      {
        file: "src/replica/ahead-rows.ts",
        find: "sweep.announced.closeAll(ahead.vector.lastClosed);",
        replace: "",
      },
    ],
  },
  {
    name: "sync-kept-for-a-lost-source",
    rule: "7",
    why: "the clock covers the target of a catch-up once its source is removed",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: " || !mayBeReached(kept?.shown ?? target)",
        replace: "",
      },
    ],
  },
  {
    name: "sync-ends-at-its-first-target",
    rule: "7",
    why: "a row that a full sync does not list was removed within its target",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "          progress.target = progress.shown;\n",
        replace: "",
      },
    ],
  },
  {
    name: "first-target-is-stored",
    rule: "7",
    why: "the clocks of the pages matter only to the process that got them",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "const target = progress.shown ?? progress.target;",
        replace: "const { target } = progress;",
      },
    ],
  },
  {
    name: "kept-sync-refuses-for-ever",
    rule: "7",
    why: "a full sync that waits for its source is in nobody's way",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: " || holdsUpReads)",
        replace: ")",
      },
    ],
  },
  {
    name: "fetched-row-heals-from-a-stale-peer",
    rule: "12",
    why: "a damaged row is whole with the dots of the clock, although a catch-up had brought it later ones",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "    if (wasAhead) held.join(this.#clocks.fetched.dots);\n",
        replace: "",
      },
    ],
  },
  {
    name: "unknown-member-removed-unawares",
    rule: "13",
    why: "a member notices only the removal of members that it has known",
    edits: [
      {
        file: "src/topology/missed-steps.ts",
        find: " && !isAnyRemoved",
        replace: "",
      },
    ],
  },
  {
    name: "sole-replica-trusted-among-others",
    rule: "13",
    why: "a replica that had nobody to hear needs no doubt later",
    edits: [
      {
        file: "src/topology/missed-steps.ts",
        find: "return hasSameMembers(before, [number]);",
        replace: "return false;",
      },
    ],
  },
  {
    name: "sole-replica-hears-one-newcomer",
    rule: "13",
    why: "while new replicas only copy, one of them is enough to end the doubt of the only old one",
    edits: [
      {
        file: "src/replica/doubt.ts",
        find: "if (groups.every(({ others }) => others.length === 0)) return false;",
        replace: "",
      },
    ],
  },
  {
    name: "damage-awaits-a-returned-replica",
    rule: "12",
    why: "a replica has all that it has written",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: "hasWaited && this.#hooks.isInDoubt(replica.partition, member)",
        replace: "false",
      },
    ],
  },
  {
    name: "stored-damage-passed-over",
    rule: "12",
    why: "a row that is stored as damaged is being healed",
    edits: [
      {
        file: "src/replica/row-store.ts",
        find: "row.damagedAt !== undefined && !this.isFrozen",
        replace: "false",
      },
    ],
  },
  {
    name: "damage-beyond-the-bound-forgotten",
    rule: "12",
    why: "somebody comes across the other damaged rows",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: "this.#overflowed.add(replica.partition);",
        replace: "",
      },
    ],
  },
  {
    name: "sync-runs-into-known-damage",
    rule: "12",
    why: "a full sync finds the damaged row by itself",
    edits: [
      {
        file: "src/replication/catch-up/sender.ts",
        find: "this.#hooks.isHealing(partition)",
        replace: "false",
      },
    ],
  },
  {
    name: "stray-rows-not-salvaged",
    rule: "13",
    why: "a partition without a record has no rows",
    edits: [
      {
        file: "src/node/folder/open-store.ts",
        find: "[...lost, ...stray]",
        replace: "lost",
      },
    ],
  },
  {
    name: "damage-awaits-a-former-replica",
    rule: "12",
    why: "a member whose incarnation goes on still has its writes",
    edits: [
      {
        file: "src/replication/repair/row-repair.ts",
        find: "missing.every(isGone)",
        replace: "missing.every((other) => isGone(other) && this.#views.isPast(other))",
      },
    ],
  },
  {
    name: "emptied-peer-still-counts",
    rule: "1",
    why: "a peer that has acknowledged a write has it for good",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "    this.#writes.peerUp(peer);\n",
        replace: "",
      },
    ],
  },
  {
    name: "emptied-peer-counts-for-a-retry",
    rule: "1",
    why: "a peer that has found a request has its write for good",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "    this.#forgetRestarted();\n",
        replace: "    void this.#forgetRestarted;\n",
      },
    ],
  },
];
