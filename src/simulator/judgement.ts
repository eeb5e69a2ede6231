/**
 * Judges the end of a run. Faults have stopped, and the cluster must come to rest within a limited time. Then all
 * replicas must hold the same data, and it must be what was promised.
 */
import { Context } from "../causality/index.js";
import type { DigestReport, RowInspection } from "../node/index.js";
import type { Operation, Outcome } from "../replication/index.js";
import { copyRange } from "../storage/index.js";
import { EPOCH_VERSIONS } from "../topology/index.js";
import { batchesAtRest, listedAtRest, revisedAtRest } from "./clients/reads-at-rest.js";
import type { ClusterProcesses, RunningNode } from "./cluster/cluster-processes.js";
import { difference, isQuiet } from "./cluster/convergence.js";
import type { StillBroken } from "./faults/fault.js";
import { checkAcknowledgedWrites } from "./invariants/acknowledged-writes.js";
import { checkBatches } from "./invariants/batches.js";
import { checkSiblings } from "./invariants/bounds.js";
import { checkDigestCovers, checkEqualScans, rowsOn } from "./invariants/convergence.js";
import { checkNoCopies } from "./invariants/copies.js";
import { checkCounters } from "./invariants/counters.js";
import { checkDeletedValues } from "./invariants/deleted-values.js";
import { checkContiguousLog } from "./invariants/dots.js";
import { checkElements } from "./invariants/elements.js";
import { forgetsTooLate, keptTooLong } from "./invariants/forgetting.js";
import { notHealed } from "./invariants/healing.js";
import { checkHintsAddUp, pendingHints } from "./invariants/hints.js";
import { checkIdle } from "./invariants/idleness.js";
import { checkOver, keptPastEnd } from "./invariants/lifetimes.js";
import { checkQuarantine } from "./invariants/quarantine.js";
import { checkRevisions } from "./invariants/revisions.js";
import { checkSessions } from "./invariants/sessions.js";
import { checkUsers } from "./invariants/users.js";
import { checkWatches, checkWatchTokens, missedLastValue } from "./invariants/watches.js";
import type { DamageBudget } from "./ledgers/damage-budget.js";
import type { DiskFacts } from "./ledgers/disk-facts.js";
import { recordsOn } from "./ledgers/disk-record.js";
import { votesOn } from "./ledgers/disk-votes.js";
import type { CompoundUnderTest, History, KeyUnderTest, Look, Read } from "./ledgers/history.js";
import type { UpdateLedger } from "./ledgers/update-ledger.js";
import { lookOf, shownBy } from "./plan/compounds.js";
import { lifetimeRead, lifetimeShown } from "./plan/lifetimes.js";
import { enterOf, LISTED_REGISTERS } from "./plan/listed-keys.js";
import { getOf, putOf } from "./plan/operations.js";
import { readWhole } from "./plan/pages.js";
import type { PlannedSettings } from "./plan/plan.js";
import { Violation } from "./violation.js";

/**
 * Most runs need a few rounds of anti-entropy. Some draw pages of one row and a slow catch-up for a wiped disk, and then take more
 * than a minute.
 */
const CONVERGES_WITHIN_MS = 120_000;
/**
 * When all is quiet, a few rounds of trimming, after the window in which retries may come. Before that, a run that draws one
 * announcement a round may need two seconds for each of its rows.
 */
const FORGETS_WITHIN_MS = 120_000;
/** A watch may pause for a while before it continues at a node that is up. */
const WATCHED_WITHIN_MS = 30_000;
/** A watch waits up to a second for writes that only one replica has. */
const SHOWN_WITHIN_MS = 3_000;
/** A watch asks again seven seconds after a lost message. So the last faults may hold it up for this long after their end. */
const ASKED_AGAIN_WITHIN_MS = 12_000;
/** How long nothing may happen at the end. */
const IDLE_MS = 10_000;
const STEP_MS = 500;
const FORGETTING_STEP_MS = 2_000;
/** A node compares its sketches with a peer this many times for each partition whose rows it reads from disk. */
const AUDITS_A_SCRUB = 6;
const ANSWER_WITHIN_MS = 5_000;
/** Of two replicas, both are needed for a read, and one that has just started may take three seconds to repair a row. */
const READ_ATTEMPTS_MAX = 8;
const LAST_VALUE = "at-rest";

type Level = "ALL" | "QUORUM" | "LOCAL_ONE";

/** What clients did and were told, and what may have been lost of it. */
interface Model {
  readonly history: History;
  readonly updates: UpdateLedger;
  readonly budget: DamageBudget;
  readonly disks: DiskFacts;
  /** Whether an operator still waits for a change of the layout. */
  readonly isOperated: () => boolean;
  /** Whether no clock was set or ran fast. */
  readonly isTimeKept: boolean;
  /** Whether a member may have copied a log of which its source could not read a part. */
  readonly mayLackLog: (member: number) => boolean;
}

export class Judgement {
  readonly #cluster: ClusterProcesses;
  readonly #model: Model;
  readonly #settings: PlannedSettings;
  readonly #disturbRest: () => readonly StillBroken[];
  readonly #tell: (text: string) => void;

  constructor(
    cluster: ClusterProcesses,
    model: Model,
    settings: PlannedSettings,
    disturbRest: () => readonly StillBroken[],
    tell: (text: string) => void,
  ) {
    this.#cluster = cluster;
    this.#model = model;
    this.#settings = settings;
    this.#disturbRest = disturbRest;
    this.#tell = tell;
  }

  /** Runs all checks. Throws a `Violation`. */
  pass(): void {
    const calmSinceMs = this.#nowMs();
    this.#converge();
    this.#tell("converged");
    this.#forget();
    this.#heal();
    this.#checkValues();
    this.#checkCompounds();
    this.#checkLifetimes();
    this.#checkWatches(calmSinceMs);
    this.#checkBatches();
    this.#checkUsers();
    this.#checkRevisions();
    for (const node of this.#members) {
      const rows = this.#inspectRows(node);
      if (!this.#model.mayLackLog(node.member.number)) checkContiguousLog(node.member.nodeId, rows);
      const held = new Set(rows.map(({ partition }) => partition));
      checkDigestCovers(node.member.nodeId, held, rowsOn(node.host, held), this.#digest(node));
      checkNoCopies(node.member.nodeId, [...recordsOn(node.host, copyRange())].length);
      checkSiblings(node.member.nodeId, rows, this.#settings.maxSiblings, this.#cluster.nodes.length);
    }
    this.#checkIdle();
    this.#checkServes();
    this.#checkWatchesGoOn();
  }

  /** @param isAgain whether something was still under way the first time */
  #checkIdle(isAgain = false): void {
    this.#cluster.runFor(STEP_MS);
    const before = new Map(this.#members.map((node) => [node, node.api.counters()]));
    const { version } = this.#cluster.view.layout;
    this.#cluster.runFor(IDLE_MS);
    // A change that an operator had asked for may come about only now. Then data moves.
    if (this.#cluster.view.layout.version !== version) return;
    const hasGrown = (name: string): boolean =>
      [...before].some(([{ api }, counters]) => (api.counters()[name] ?? 0) > (counters[name] ?? 0));
    // What rotted before may be found only now. Then there is something to do.
    if (hasGrown("rows_damaged")) return;
    // A slow client may have seen the last state of each key, and not yet all changes.
    // What was found a moment before may be healed now.
    // Replicas close a past incarnation each in its own time, and one may learn of that by a catch-up.
    // A client may repeat a write that was refused many seconds ago.
    if (
      !isAgain &&
      ["watch_changes", "rows_healed", "catch_up_sessions", "writes_coordinated"].some(hasGrown)
    )
      return this.#checkIdle(true);
    const audits = Math.ceil(IDLE_MS / this.#settings.auditIntervalMs) + 1;
    for (const [{ api, member }, counters] of before)
      checkIdle(member.nodeId, counters, api.counters(), audits);
  }

  /** Whatever has happened before, each node takes writes that need all replicas. */
  #checkServes(): void {
    for (const node of this.#members) this.#ask(node, putOf(`at-rest-${node.member.nodeId}`, "v"), "ALL");
  }

  #checkValues(): void {
    const { history, budget, disks } = this.#model;
    for (const key of history.keys) checkEqualScans(key, this.#scan(getOf(key.name, key.type)));
    const final = history.keys.map((key) => this.#readAll(key));
    checkAcknowledgedWrites(history, final, budget, disks);
    checkDeletedValues(history, final, budget);
    const told = this.#cluster.nodes.filter(({ isStranded }) => !isStranded);
    checkQuarantine(history, final, told, budget, disks);
  }

  #checkCompounds(): void {
    const { history, updates, budget, disks } = this.#model;
    for (const key of history.compounds) checkEqualScans(key, this.#scan(lookOf(key, 0, true)));
    const final = history.compounds.map((key) => this.#lookAll(key));
    checkCounters(history, updates, final, budget);
    checkElements(history, updates, final, budget);
    checkSessions(history, updates, final, budget, disks);
  }

  #checkLifetimes(): void {
    const { history, budget, isTimeKept } = this.#model;
    for (const key of new Set(history.lastings.map((lasting) => lasting.key))) {
      const shown = lifetimeShown(this.#ask(this.#anyMember, lifetimeRead(key), "ALL"));
      if (shown !== undefined) checkOver(key, shown, history, budget, isTimeKept);
    }
  }

  #checkBatches(): void {
    const { history, budget } = this.#model;
    const read = (operation: Operation) => this.#ask(this.#anyMember, operation, "ALL");
    checkBatches(history, batchesAtRest(history.batches, this.#cluster.view, read), budget);
  }

  #checkRevisions(): void {
    const { history, budget, disks } = this.#model;
    const read = (operation: Operation) => this.#ask(this.#anyMember, operation, "ALL");
    checkRevisions(history.revisions, revisedAtRest(history.revisions, read), budget, disks);
  }

  #checkUsers(): void {
    const users = this.#anyMember.api.access?.users() ?? [];
    const members = new Set(this.#members.map(({ member }) => member.number));
    const isMember = (node: number): boolean => members.has(node);
    checkUsers(this.#model.history, new Set(users.map(({ name }) => name)), isMember, this.#model.budget);
  }

  /** The watches may still be moving to a node that is up. */
  #checkWatches(calmSinceMs: number): void {
    const { history, budget, disks } = this.#model;
    const { followings } = history;
    if (followings.length === 0) return;
    checkWatchTokens(history, disks, budget);
    for (const following of followings) following.isToStay = true;
    const { time } = this.#cluster.world;
    time.runUntil(() => followings.every(({ isServed }) => isServed), WATCHED_WITHIN_MS);
    this.#cluster.runFor(SHOWN_WITHIN_MS);
    const read = (operation: Operation) => this.#ask(this.#anyMember, operation, "ALL");
    const final = listedAtRest(this.#cluster.view, read);
    try {
      checkWatches(history, final, budget);
    } catch (violation) {
      const leftMs = calmSinceMs + ASKED_AGAIN_WITHIN_MS - this.#nowMs();
      if (leftMs <= 0 && !this.#isWatchBeingRead()) throw violation;
      const endMs = this.#nowMs() + WATCHED_WITHIN_MS;
      this.#cluster.runFor(Math.max(0, leftMs));
      while (this.#isWatchBeingRead() && this.#nowMs() < endMs) this.#cluster.runFor(STEP_MS);
      checkWatches(history, listedAtRest(this.#cluster.view, read), budget);
    }
  }

  /** A client that pauses after each page may take long to read what it has missed. */
  #isWatchBeingRead(): boolean {
    const sinceMs = this.#nowMs() - SHOWN_WITHIN_MS / 2;
    return this.#model.history.followings.some(({ sights }) => (sights.at(-1)?.atMs ?? 0) > sinceMs);
  }

  /** Most moves end after the last write of a client, so only a later write shows whether a watch has followed its partitions. */
  #checkWatchesGoOn(): void {
    const { followings } = this.#model.history;
    if (followings.length === 0) return;
    for (const key of LISTED_REGISTERS) this.#ask(this.#anyMember, enterOf(key, LAST_VALUE, 0), "ALL");
    const deadlineMs = this.#nowMs() + WATCHED_WITHIN_MS;
    for (;;) {
      this.#cluster.runFor(STEP_MS);
      const missed = missedLastValue(followings, LAST_VALUE);
      if (missed === undefined) return;
      if (this.#nowMs() >= deadlineMs) throw missed;
    }
  }

  /** All nodes except for those that were removed from the cluster. */
  get #members(): readonly RunningNode[] {
    return this.#cluster.nodes.filter(({ isRemoved }) => !isRemoved);
  }

  #converge(): void {
    const deadlineMs = this.#nowMs() + CONVERGES_WITHIN_MS;
    for (;;) {
      this.#cluster.runFor(STEP_MS);
      const why = this.#unrest();
      if (why === undefined) return;
      if (this.#nowMs() >= deadlineMs)
        throw new Violation("liveness", `no rest within ${CONVERGES_WITHIN_MS} ms of calm: ${why}`);
    }
  }

  /** Waits until tombstones are purged and old clock entries are gone, for which the log has to be trimmed first. */
  #forget(): void {
    const deadlineMs = this.#nowMs() + FORGETS_WITHIN_MS + this.#settings.requestIdWindowMs;
    for (;;) {
      const kept = this.#kept();
      if (kept === undefined) break;
      if (this.#nowMs() >= deadlineMs) throw forgetsTooLate(FORGETS_WITHIN_MS, kept);
      this.#cluster.runFor(FORGETTING_STEP_MS);
    }
    this.#tell("all that may be forgotten is");
  }

  /** Damages the cluster while it is at rest. It has to find and repair the damage. */
  #heal(): void {
    const broken = this.#disturbRest();
    if (broken.length === 0) return;
    const rounds = AUDITS_A_SCRUB * this.#cluster.layout.partitionCount + 2 * this.#cluster.nodes.length;
    const withinMs = CONVERGES_WITHIN_MS + rounds * this.#settings.auditIntervalMs;
    const deadlineMs = this.#nowMs() + withinMs;
    for (let step = 0; ; step++) {
      if (broken.some(({ isReadMeanwhile }) => isReadMeanwhile)) this.#readOne(step);
      this.#cluster.runFor(STEP_MS);
      const why = broken.map((each) => each.why()).find((each) => each !== undefined) ?? this.#unrest();
      if (why === undefined) break;
      if (this.#nowMs() >= deadlineMs) throw notHealed(withinMs, why);
    }
    this.#tell("healed");
  }

  /** Reads from several replicas, of which one has lost something. The read must not spread the loss. */
  #readOne(step: number): void {
    const { history } = this.#model;
    const reads = [
      ...history.keys.map((key) => getOf(key.name, key.type)),
      ...history.compounds.map((key) => lookOf(key, 0, true)),
    ];
    const read = reads[step % reads.length];
    const node = this.#members[step % this.#members.length];
    if (read !== undefined && node?.isUp === true) this.#ask(node, read, step % 2 === 0 ? "QUORUM" : "ALL");
  }

  #kept(): string | undefined {
    const incarnations = new Map(
      this.#members.map(({ api, member }) => [member.number, api.inspect()?.incarnation ?? 0]),
    );
    for (const node of this.#members) {
      const inspection = node.api.inspect();
      if (inspection === undefined) return `${node.member.nodeId} is not open`;
      const rows = this.#inspectRows(node);
      const { nodeId } = node.member;
      const hasLostDisk = this.#model.budget.hasLostDiskOf(node.member.number);
      const kept =
        keptPastEnd(nodeId, rows, hasLostDisk) ?? keptTooLong(nodeId, rows, inspection, incarnations);
      if (kept !== undefined) return kept;
    }
    return undefined;
  }

  /** Says why the cluster is not at rest. Undefined if it is. */
  #unrest(): string | undefined {
    if (this.#model.isOperated()) return "an operator waits for an answer";
    const down = this.#members.find(({ isUp }) => !isUp);
    if (down !== undefined) return `${down.member.nodeId} is down`;
    const lists = new Set(this.#members.map(({ api }) => api.access?.fingerprint));
    if (lists.size > 1) return "the nodes know different users";
    for (const { api, member } of this.#members) {
      checkHintsAddUp(member.nodeId, api.hints());
      const pending = pendingHints(member.nodeId, api.hints());
      if (pending !== undefined) return pending;
      const fills = api.inspect()?.fills ?? {};
      const { fallback_bytes: copies, operations_in_flight: operations, scans_in_flight: scans } = fills;
      if (copies !== undefined && copies.size > 0) return `${member.nodeId} holds copies for others`;
      if (operations !== undefined && operations.size > 0)
        return `${member.nodeId} has not answered ${operations.size} operations`;
      if (scans !== undefined && scans.size > 0) return `${member.nodeId} has ${scans.size} scans under way`;
      const { pending_writes: writes, prefetched_rows: rows } = fills;
      if (rows !== undefined && rows.size > 0) return `${member.nodeId} prefetches ${rows.size} rows`;
      if (writes !== undefined && writes.size > 0)
        return `${member.nodeId} waits for acknowledgements of ${writes.size} writes`;
      if (isQuiet(api)) continue;
      const { state, reason } = api.status();
      const behind = api.lag().peers.filter(({ dotsBehind, dotsMissing }) => dotsBehind + dotsMissing > 0);
      return `${member.nodeId} is ${state} ${reason}, lag ${JSON.stringify(behind)}`;
    }
    const versions = new Set(this.#members.map(({ api }) => api.layout.version));
    if (versions.size > 1) return `layouts ${[...versions].join(" and ")} are in use`;
    const voter = this.#members.find(hasOpenVote);
    if (voter !== undefined) return `${voter.member.nodeId} has voted for a layout that has not come`;
    const moving = this.#cluster.view.layout.moves?.length ?? 0;
    if (moving > 0) return `${moving} partitions are still moving`;
    const { leaving = [] } = this.#cluster.view.layout;
    if (leaving.length > 0) return `the members ${leaving.join(", ")} have not left yet`;
    return difference(this.#members.map((node) => this.#digest(node)));
  }

  #digest(node: RunningNode): DigestReport {
    return this.#answer<DigestReport>(`a digest of ${node.member.nodeId}`, (done) =>
      node.api.digest((error, report) => {
        if (error !== undefined) throw error;
        if (report !== undefined) done(report);
      }),
    );
  }

  #inspectRows(node: RunningNode): readonly RowInspection[] {
    return this.#answer<readonly RowInspection[]>(`the rows of ${node.member.nodeId}`, (done) =>
      node.api.inspectRows((error, partitions) => {
        if (error !== undefined) throw error;
        done(partitions);
      }),
    );
  }

  /** What each node answers alone. A node without a replica of the key forwards the read to one that has a replica. */
  #scan(operation: Operation): Map<string, string> {
    return new Map(
      this.#members.map((node) => [node.member.nodeId, textOf(this.#ask(node, operation, "LOCAL_ONE"))]),
    );
  }

  #readAll(key: KeyUnderTest): Read {
    const node = this.#anyMember;
    const startedAtMs = this.#nowMs();
    const outcome = this.#ask(node, getOf(key.name, key.type), "ALL");
    const values = outcome.kind === "read" ? outcome.values : [];
    const texts = values.map(({ data }) => data.toString());
    const askedOf = node.member.number;
    const token = { live: [], context: new Context() };
    const timed = { session: undefined, startedAtMs, endedAtMs: this.#nowMs() };
    const asked = { isStrict: false, quorumOf: undefined, askedOf };
    return { key, ...asked, ...timed, values, texts, stamp: 0n, token };
  }

  #lookAll(key: CompoundUnderTest): Look {
    const startedAtMs = this.#nowMs();
    const shown = shownBy(this.#ask(this.#anyMember, lookOf(key, 0, true), "ALL"), "") ?? new Map();
    const timed = { session: undefined, startedAtMs, endedAtMs: this.#nowMs() };
    return { key, row: undefined, isStrict: false, ...timed, shown };
  }

  get #anyMember(): RunningNode {
    const [node] = this.#members;
    if (node === undefined) throw new Error("a run has nodes");
    return node;
  }

  #ask(node: RunningNode, operation: Operation, level: Level): Outcome {
    return readWhole(operation, (each) => this.#askUntilAnswered(node, each, level));
  }

  #askUntilAnswered(node: RunningNode, operation: Operation, level: Level): Outcome {
    const options = {
      consistency: { level },
      timeoutMs: 2_000,
      requestId: undefined,
      isRetry: false,
      isSloppy: false,
      session: undefined,
    };
    for (let attempt = 1; ; attempt++) {
      const outcome = this.#answer<Outcome>("an operation at rest", (done) =>
        node.api.execute(operation, options, done),
      );
      if (outcome.kind !== "failed") return outcome;
      // A damaged row that nobody had read before is repaired now.
      if (attempt === READ_ATTEMPTS_MAX)
        throw new Violation(
          "liveness",
          `a cluster at rest answers ${JSON.stringify(outcome)} to ${JSON.stringify(operation)}`,
        );
      this.#cluster.runFor(STEP_MS);
    }
  }

  #answer<T>(what: string, ask: (done: (answer: T) => void) => void): T {
    let answer: { readonly is: T } | undefined;
    ask((is) => {
      answer = { is };
    });
    const { time } = this.#cluster.world;
    if (!time.runUntil(() => answer !== undefined, ANSWER_WITHIN_MS) || answer === undefined)
      throw new Violation("liveness", `${what} does not come`);
    return answer.is;
  }

  #nowMs(): number {
    return this.#cluster.world.time.nowMs;
  }
}

function textOf(outcome: Outcome): string {
  if (outcome.kind === "read")
    return outcome.values
      .map(({ data }) => data.toString())
      .sort()
      .join(", ");
  return [...(shownBy(outcome, "") ?? [])].map(([row, value]) => `${row} ${value}`).join(", ");
}

/** A member finishes such a ballot after some seconds, also if its proposer has died. The layout that comes of it may move data. */
function hasOpenVote({ api, host }: RunningNode): boolean {
  const present = api.layout.version;
  return [...votesOn(host.disk)].some(
    ({ version }) => version === present + 1 || version === present + EPOCH_VERSIONS,
  );
}
