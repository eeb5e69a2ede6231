/**
 * Coordinates writes as a replica of the key. It refuses before it writes when too few replicas are alive, mints the
 * dot, sends the delta while its batch is on its way to the disk, and answers when the level is met. All replicas always get the write; the
 * level only says how many the client waits for.
 *
 * A retry never applies a write twice (rule 17). The request id is looked up here and then at all other replicas. The
 * write is minted here only if every replica answers that it does not know the id and will not apply it.
 */
import type { Actor } from "../../causality/index.js";
import { type Delta, FEATURES, type RowKey, type RowKeyRange, receiptRowKey } from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { SharedTimer } from "../../runtime/index.js";
import type { DeltaSender } from "../deltas/sender.js";
import type { Environment } from "../environment.js";
import type { FeatureLevel } from "../gossip/feature-level.js";
import { WriteFallbacks } from "../hints/write-fallbacks.js";
import {
  afterHalfClear,
  badRequest,
  beginsAnew,
  CLEAR_INTERRUPTED,
  failure,
  LAYOUT_CHANGED,
  maybeApplied,
  ofReadBeforeWrite,
  quorumUnavailable,
  writeTimeout,
} from "../operations/failures.js";
import type { Levels } from "../operations/levels.js";
import type { Failure, OperationOptions, Outcome, WriteOperation } from "../operations/operation.js";
import { countAvailable, DEFAULT_CONSISTENCY, type QuorumPart, requiredCount } from "../operations/quorum.js";
import type { Pulled, PulledRows } from "../reads/level-pull.js";
import type { ReadCoordinator } from "../reads/read-coordinator.js";
import type { RowRepair } from "../repair/row-repair.js";
import type { Statements } from "../stability/statements.js";
import { addressOf } from "./atomic-batch.js";
import { LayoutVouching } from "./layout-vouching.js";
import { type BatchParts, MintedBatch } from "./minted-batch.js";
import { PendingWrites } from "./pending-writes.js";
import { Reminders } from "./reminders.js";
import type { RequestFences } from "./request-fences.js";
import { RequestLookup } from "./request-lookup.js";
import { clearedAtOnce, gatherRows } from "./row-gathering.js";
import {
  countersOf,
  endingElements,
  expiredCounters,
  isConditional,
  rowsReadFirst,
} from "./rows-read-first.js";
import { StampQuorum } from "./stamp-quorum.js";
import { tooManyRows } from "./update-edits.js";
import type { Write } from "./write.js";
import { WriteAnswers } from "./write-answers.js";
import { type RowIntent, WriteCompiler } from "./write-compiler.js";

/** What a write that clears rows has found so far. */
interface Found {
  /** How many replicas said what is there to be removed. */
  readonly answers: number;
  /** Whether one of them had something that is to be removed. */
  readonly wasThere: boolean;
  /** The last removal of earlier steps. */
  readonly lastStep?: Delta | undefined;
  /** The last row that was found, which is not cleared yet: the request id of the write stands for its last batch. */
  readonly keptBack?: RowKey | undefined;
}

interface Gathered extends Found {
  /** The rows that are left to be cleared. */
  readonly cleared: readonly RowKey[];
}

const NO_REQUEST = { requestId: undefined, following: 0 } as const;
const NO_CHANGE = { payload: undefined, replaced: [] } as const;

interface Parts {
  readonly deltaSender: DeltaSender;
  readonly featureLevel: Pick<FeatureLevel, "refusalOf">;
  readonly fences: RequestFences;
  readonly levels: Levels;
  readonly reads: ReadCoordinator;
  readonly rowRepair: RowRepair;
  readonly statements: Pick<Statements, "get" | "hasAnyDoubt">;
}

export class WriteCoordinator {
  readonly #environment: Environment;
  readonly #deltaSender: DeltaSender;
  readonly #reads: ReadCoordinator;
  readonly #fences: RequestFences;
  readonly #compiler: WriteCompiler;
  readonly #answers: WriteAnswers;
  readonly #stamps: StampQuorum<Write>;
  readonly #pending = new PendingWrites();
  readonly #batchParts: BatchParts<Write>;
  /** The last one that a write was minted into. */
  #batch: MintedBatch<Write> | undefined;
  readonly #vouching: LayoutVouching;
  readonly #levels: Levels;
  readonly #featureLevel: Parts["featureLevel"];

  constructor(
    environment: Environment,
    { deltaSender, featureLevel, fences, levels, reads, rowRepair, statements }: Parts,
  ) {
    this.#featureLevel = featureLevel;
    this.#levels = levels;
    this.#vouching = new LayoutVouching(environment, statements);
    this.#environment = environment;
    this.#deltaSender = deltaSender;
    this.#reads = reads;
    this.#fences = fences;
    this.#compiler = new WriteCompiler(environment, rowRepair);
    this.#answers = new WriteAnswers(environment, reads, (write, rows, done) =>
      this.#pull(write, rows, done),
    );
    this.#batchParts = {
      deltaSender,
      pending: this.#pending,
      reminders: new Reminders(environment, deltaSender),
      deadlines: new SharedTimer(environment),
      recountVouchers: (write, tracker) => this.#vouching.recount(write, tracker),
      done: ({ last, write }, end) =>
        write.done(end.kind === "failed" ? end : this.#answers.written(write, last, last.replaced, end)),
    };
    // Its waits are short, and a timer looks at all of its waits each time that it rings.
    this.#stamps = new StampQuorum(environment, new SharedTimer(environment), (write, refusal) => {
      if (refusal !== undefined) write.done(refusal);
      // A write that is ordered is not sloppy, and has no fallbacks.
      else this.#unlessOvertaken(write, () => this.#carryOut(write, undefined));
    });
  }

  get inFlight(): number {
    return this.#pending.size;
  }

  /** The reason why this node may not mint dots for the partition now. Undefined if it may. */
  refusal(replica: PartitionReplica): Failure | undefined {
    const { self, view } = this.#environment;
    if (!view.isVoter(replica.partition, self.number)) return LAYOUT_CHANGED;
    // While a write waits, its partition may leave this node and come back as another replica.
    if (!replica.isHeld) return LAYOUT_CHANGED;
    if (!replica.mayMint(this.#environment.replicaPeers(replica.partition)))
      return failure(
        "NOT_READY",
        "this replica is new or was wiped and has not caught up yet; nothing was written, so use another node",
      );
    const drift = this.#environment.liveness.clockDrift();
    return drift === undefined ? undefined : failure("CLOCK_DRIFT", drift);
  }

  write(
    operation: WriteOperation,
    options: OperationOptions,
    replica: PartitionReplica,
    parts: readonly QuorumPart[],
    done: (outcome: Outcome) => void,
  ): void {
    const deadlineMs = this.#environment.clock.monotonicMs() + options.timeoutMs;
    const fences = this.#fences.count;
    const write = { operation, options, replica, parts, deadlineMs, fences, minted: undefined, done };
    const requestId = options.requestId;
    if (requestId === undefined) return this.#mint(write);
    if (this.#fences.of(requestId) === "done") return this.#answers.endWithNothing(write);
    const known = replica.findRequest(requestId);
    if (known !== undefined || options.isRetry) return this.#lookUp(write, requestId);
    if (this.#fences.of(requestId) !== undefined)
      return done(maybeApplied("a retry of this request overtook it and was answered by another node"));
    this.#mint(write);
  }

  /** Partitions may have other replicas from now on. */
  layoutChanged(): void {
    this.#pending.layoutChanged((consistency, partition) => {
      const parts = this.#levels.of(consistency, partition);
      return "kind" in parts ? undefined : parts;
    });
  }

  /** Called before the frames of this turn are sent. */
  beforeFlush(): void {
    this.#stamps.beforeFlush();
  }

  /** Notes that a peer acknowledged dots of this incarnation. */
  acknowledge(member: number, partition: number, actor: Actor, counter: number): void {
    if (actor === this.#environment.actor) this.#pending.acknowledge(partition, member, counter);
  }

  /** See `PendingWrites`. */
  withdraw(member: number, partition: number, held: number): void {
    this.#pending.withdraw(partition, member, held);
  }

  /** See `PendingWrites`. */
  peerUp(peer: number): void {
    this.#pending.peerUp(peer, this.#environment.liveness.incarnationOf(peer));
  }

  #lookUp(asked: Write, requestId: string): void {
    const over = this.#fences.retries.begin(requestId);
    const write: Write = {
      ...asked,
      fences: this.#fences.count,
      minted: () => {
        over();
        asked.minted?.();
      },
      done: (outcome) => {
        over();
        asked.done(outcome);
      },
    };
    const sinceMs = this.#environment.clock.monotonicMs();
    const lookup = new RequestLookup(this.#environment, write.replica, requestId, {
      parts: () => this.#presentParts(write),
      recountVouchers: (tracker) => this.#vouching.recount(write, tracker),
      remind: ({ actor, counter }, tracker) => {
        // Only the author can tell a lost delta from a late one. Any node may ask for a statement.
        if (actor !== this.#environment.actor && !tracker.isSatisfied) return;
        this.#batchParts.reminders.remind(
          { actor, counter, partition: write.replica.partition },
          tracker,
          sinceMs,
        );
      },
      deadlineMs: write.deadlineMs,
      waits: write.options.waits,
    });
    lookup.run((result) => {
      switch (result.kind) {
        case "found":
          return this.#answers.endAsBefore(write, result.minted, result.acksReceived);
        case "found-short":
          return write.done(writeTimeout(result.required, result.acksReceived));
        case "nothing-to-do":
          return this.#answers.endWithNothingAt(write, result.member);
        case "nobody-knows":
          // The stamps must come from the replicas that count now (rule 24).
          return this.#unlessOvertaken(write, () =>
            this.#mint({ ...write, parts: this.#presentParts(write) }),
          );
        case "cannot-tell":
          return write.done(
            failure(
              "MAYBE_APPLIED",
              "an earlier attempt of this write may have been applied, and the replica that would know cannot be asked; a read may not show it yet: write again only if that does no harm, or, if you gave the write a request id, try again later with that id",
            ),
          );
      }
    });
  }

  /**
   * Continues with a write after this node has waited for other nodes or for its disk. Meanwhile, a retry may have been
   * answered here or elsewhere, or this node may have learned that its store has lost data.
   */
  #unlessOvertaken(write: Write, go: () => void): void {
    const refusal = this.refusal(write.replica);
    if (refusal !== undefined) return write.done(refusal);
    const { requestId } = write.options;
    if (requestId === undefined) return go();
    if (write.replica.findRequest(requestId) !== undefined) return this.#lookUp(write, requestId);
    if (this.#fences.of(requestId) === "done") return this.#answers.endWithNothing(write);
    // Promises from before the lookup do not count, because all replicas have promised this node the same since.
    if (!this.#fences.isPromisedSince(requestId, write.fences)) return go();
    const isLate = this.#environment.clock.monotonicMs() >= write.deadlineMs;
    if (write.minted !== undefined && !isLate) return this.#lookUp(write, requestId);
    write.done(maybeApplied("another retry of this request is under way at another node"));
  }

  #mint(write: Write): void {
    const { fence, liveness } = this.#environment;
    const required = requiredCount(write.parts);
    const alive = countAvailable(write.parts, (member) => liveness.isAlive(member));
    const fallbacks = alive < required && write.options.isSloppy ? this.#chooseFallbacks(write) : undefined;
    // A replica that is missing may have left the cluster by a later layout.
    if (alive < required && fallbacks === undefined)
      return write.done(
        fence.isBehind ? LAYOUT_CHANGED : quorumUnavailable(required, alive, liveness.isDiscovering),
      );
    const unvouched = this.#vouching.refusal(write, write.parts);
    if (unvouched !== undefined) return write.done(unvouched);
    const refusal = tooManyRows(write.operation);
    if (refusal !== undefined) return this.#refuse(write, refusal);
    // An ordered write waits until this node's stamps are above those of all writes acknowledged before (rule 24).
    const waitsForStamps = isStamped(write.operation) && this.#isOrdered(write) && this.#stamps.ask(write);
    if (!waitsForStamps) this.#carryOut(write, fallbacks);
  }

  #carryOut(write: Write, fallbacks: WriteFallbacks | undefined): void {
    if (isPlain(write.operation)) this.#mintTogether(write, NOTHING_GATHERED, fallbacks);
    else this.#readBeforeAdds(write, () => this.#readFirst(write, fallbacks));
  }

  /**
   * Reads the rows that an ordered write adds to (rule 23). The client learns nothing from this read, so it does not count
   * for its session, which would otherwise depend on all writes of the partition.
   */
  #readBeforeAdds(write: Write, go: () => void): void {
    const { liveness } = this.#environment;
    const rowKeys = this.#rowsAddedTo(write);
    if (rowKeys.length === 0) return go();
    this.#pull(write, { rowKeys: new Set(rowKeys), ranges: [], areSmall: true }, (result) => {
      if (result.kind !== "failed") return this.#unlessOvertaken(write, go);
      if (result.reason === "ROW_DAMAGED" && this.#orderAskedFor(write) !== true)
        return this.#unlessOvertaken(write, go);
      if (result.reason !== "QUORUM_TIMEOUT") return write.done(result);
      // The timeout of a write would tell the client that it may have been applied.
      const received = Number(result.metadata?.received ?? 0);
      write.done(quorumUnavailable(requiredCount(write.parts), received, liveness.isDiscovering));
    });
  }

  /**
   * Mints once this node has the rows that the write depends on. Of what it clears, it has a part at a time and clears that, so that
   * any number of rows is gone after some tries, however short the deadline.
   */
  #readFirst(
    write: Write,
    fallbacks: WriteFallbacks | undefined,
    before?: Found,
    rows: PulledRows = this.#rowsToRead(write),
  ): void {
    this.#pull(write, { ...rows, rowsMax: clearedAtOnce() }, (result) => {
      if (result.kind === "failed") {
        const isLate = before?.lastStep !== undefined && result.reason === "QUORUM_TIMEOUT";
        return write.done(isLate ? writeTimeout(requiredCount(write.parts), 0) : ofReadBeforeWrite(result));
      }
      const seenAtLevel = result.seen;
      if (before !== undefined && write.seenAtLevel !== undefined) seenAtLevel.join(write.seenAtLevel);
      // Single rows are read with the first part.
      const contexts = (before && write.contexts) ?? result.contexts;
      const found = {
        answers: Math.min(result.answers, before?.answers ?? result.answers),
        wasThere: result.wasThere || before?.wasThere === true,
        lastStep: before?.lastStep,
        keptBack: before?.keptBack,
      };
      // A batch clears nothing before its end, so it looks at all that it has read so far.
      const { ranges } = write.operation.kind === "batch" ? rowsReadFirst(write.operation) : rows;
      const part = { ranges: readPart(ranges, result.rest), rest: result.rest };
      this.#unlessOvertaken(write, () =>
        this.#gatherCleared({ ...write, seenAtLevel, contexts }, found, part, fallbacks),
      );
    });
  }

  /** A counter may end while the write waits for other rows, so it is read with them. */
  #rowsToRead({ operation, options, replica }: Write): PulledRows {
    const nowMs = this.#environment.liveness.expiryNowMs();
    const rows = rowsReadFirst(operation, expiredCounters(operation, replica, nowMs));
    if (rows.rowKeys.size === 0 && rows.ranges.length === 0) return rows;
    const ending = expiredCounters(operation, replica, nowMs + options.timeoutMs);
    return ending.length === 0 ? rows : rowsReadFirst(operation, ending);
  }

  /**
   * The rows that an add reads first. By default these are its counters, as long as enough replicas can answer a read. Members and flags
   * are read only if the client or the bucket asks for the order, because that read matters only to an add that shortens an end.
   */
  #rowsAddedTo(write: Write): readonly RowKey[] {
    const { operation, parts, replica } = write;
    if (!this.#isOrdered(write)) return NOTHING;
    if (this.#orderAskedFor(write) === true)
      return [...countersOf(operation), ...endingElements(operation, this.#environment.buckets)];
    return this.#vouching.canAnswerReads(replica, parts) ? countersOf(operation) : NOTHING;
  }

  #orderAskedFor({ operation, options }: Write): boolean | undefined {
    return options.isOrdered ?? this.#environment.buckets.of(addressOf(operation).bucket).isOrdered;
  }

  /**
   * Whether the write has to follow all that was acknowledged before it. A client can ask for that, and an operator can set it for a
   * bucket. By default, levels inside a region are ordered.
   */
  #isOrdered(write: Write): boolean {
    const { options, parts, replica } = write;
    if (options.isSloppy) return false;
    const { self, view } = this.#environment;
    const isOrdered = this.#orderAskedFor(write);
    if (isOrdered !== undefined) return isOrdered;
    // While its region is added or leaves, this level needs another region, too.
    const { consistency = DEFAULT_CONSISTENCY } = options;
    if ("level" in consistency && consistency.level === "LOCAL_QUORUM") return true;
    const local = view.replicasIn(replica.partition, self.region);
    for (const { members } of parts) for (const member of members) if (!local.includes(member)) return false;
    return true;
  }

  /** Fetches the rows that the write depends on from the replicas of its level (rule 23). */
  #pull(write: Write, rows: PulledRows, done: (result: Pulled | Failure) => void): void {
    const { liveness } = this.#environment;
    const asked = this.#presentParts(write);
    const { operation, options, replica } = write;
    // A sloppy write makes do with the replicas that can be reached. A condition needs all of its level.
    const parts =
      options.isSloppy && !isConditional(operation)
        ? reachable(asked, (member) => liveness.isAlive(member))
        : asked;
    const timeoutMs = Math.max(1, write.deadlineMs - this.#environment.clock.monotonicMs());
    this.#reads.pull(rows, { ...options, timeoutMs }, replica, parts, done);
  }

  /**
   * Finds the rows that the write clears, because a removal has to name them.
   *
   * @param part the ranges that were read, and those that are still to be read
   */
  #gatherCleared(
    write: Write,
    found: Found,
    { ranges, rest }: Pick<PulledRows, "ranges"> & { readonly rest: PulledRows["ranges"] | undefined },
    fallbacks: WriteFallbacks | undefined,
  ): void {
    if (ranges.length === 0) return this.#mintTogether(write, { cleared: NOTHING, ...found }, fallbacks);
    const { keptBack } = found;
    let { lastStep } = found;
    let begun = write;
    // A retry may have been answered while the rows were looked for. What was added since must stay.
    const clear = (rowKeys: readonly RowKey[], next: () => void): void =>
      this.#unlessOvertaken(begun, () => {
        const refusal =
          lastStep === undefined ? this.#refusalOfSteps(write, rowKeys.length, fallbacks) : undefined;
        const removals = refusal ?? this.#compiler.compileRemovals(write.replica, rowKeys);
        if ("kind" in removals) return this.#refuse(begun, removals);
        this.#clearInSteps(begun, removals, (last) => {
          if (lastStep === undefined && last !== undefined) begun = halfCleared(write);
          lastStep = last ?? lastStep;
          this.#unlessOvertaken(begun, next);
        });
      });
    gatherRows(write.replica, ranges, clear, (error, gathered) => {
      if (error !== undefined) return begun.done(failure("STORAGE_FAILED", error.message));
      const rowKeys = keptBack === undefined ? gathered : [keptBack, ...gathered];
      if (rest !== undefined) {
        const unread = { rowKeys: new Set<RowKey>(), ranges: rest };
        // The batch still fits, because some of the rows that were read had been removed.
        if (write.operation.kind === "batch") return this.#readFirst(write, fallbacks, found, unread);
        const goOn = (): void => {
          const before = { ...found, lastStep, keptBack: rowKeys.at(-1) };
          this.#readFirst(begun, fallbacks, before, unread);
        };
        return rowKeys.length < 2 ? goOn() : clear(rowKeys.slice(0, -1), goOn);
      }
      this.#unlessOvertaken(begun, () =>
        this.#mintTogether(begun, { ...found, cleared: rowKeys, lastStep }, fallbacks),
      );
    });
  }

  /** Why a write that clears more rows than one batch can hold must not begin to. Undefined if it may. */
  #refusalOfSteps(
    { contexts, operation, parts, replica }: Write,
    rows: number,
    fallbacks: WriteFallbacks | undefined,
  ): Failure | undefined {
    if (operation.kind === "batch")
      return badRequest(
        "items",
        `clear more than ${rows} rows, too many for one batch; nothing was written: clear a collection of this size in a request of its own`,
      );
    if (fallbacks !== undefined) {
      const { liveness } = this.#environment;
      const alive = countAvailable(parts, (member) => liveness.isAlive(member));
      return failure(
        "QUORUM_UNAVAILABLE",
        `a clear of more than ${rows} rows takes several steps, and fallbacks take no part in it: ${requiredCount(parts)} replicas are needed and ${alive} can answer; nothing was done, so try again later, or remove the elements in parts`,
        { required: String(requiredCount(parts)), alive: String(alive) },
      );
    }
    const intents = this.#compiler.compile(operation, replica, NOTHING, contexts);
    return "kind" in intents ? intents : undefined;
  }

  /** Answers a write that cannot be made as it is, or not to its end. */
  #refuse(write: Write, refusal: Failure): void {
    const { requestId } = write.options;
    // After this failure, the client of a retry assumes that no attempt was applied. The other replicas have promised
    // not to apply a late one, so this replica must promise it, too.
    if (requestId !== undefined && write.minted !== undefined) this.#fences.promise(requestId);
    // What it fails for may be in the batch of this turn. The client must find it when it reads the key now.
    this.#environment.commit.whenDurable(() => write.done(refusal));
  }

  /**
   * Clears one full page of rows, for a write that clears more than one batch can hold. These removals have no request
   * id, so a retry clears what is left. Calls back with the last removal, if there was one.
   */
  #clearInSteps(write: Write, removals: readonly RowIntent[], next: (last: Delta | undefined) => void): void {
    const { actor, clock, commit } = this.#environment;
    if (clock.monotonicMs() >= write.deadlineMs)
      return write.done(writeTimeout(requiredCount(write.parts), 0));
    let last: Delta | undefined;
    for (const { intent, row, rowKey } of removals) {
      const delta = write.replica.mint(actor, rowKey, row, intent, NO_REQUEST);
      this.#deltaSender.sendWithBatch(delta);
      last = delta;
    }
    commit.whenDurable(() => next(last));
  }

  /** Writes everything that is left in the batch of this turn. */
  #mintTogether(
    write: Write,
    { answers, cleared, lastStep, wasThere }: Gathered,
    fallbacks: WriteFallbacks | undefined,
  ): void {
    const { actor, clock, counters } = this.#environment;
    // The node may have stood still while the write waited. Its client has given up, and may have written something newer since.
    if (clock.monotonicMs() >= write.deadlineMs) return this.#refuse(write, OVERDUE);
    const { requestId } = write.options;
    const { contexts, operation, replica } = write;
    const intents = this.#compiler.compile(operation, replica, cleared, contexts);
    if ("kind" in intents) return this.#refuse(write, intents);
    if (intents.length === 0) {
      // Another write has removed it since it was read. Its removal may be here alone, and reading again brings it to the level.
      if (wasThere && lastStep === undefined && write.isSecondLook !== true)
        return this.#environment.commit.whenDurable(() =>
          this.#unlessOvertaken(write, () => this.#readFirst({ ...write, isSecondLook: true }, fallbacks)),
        );
      return this.#recordNothingLeft(write, answers, lastStep, fallbacks);
    }
    const deltas = intents.map(({ rowKey, row, intent }, index) =>
      write.replica.mint(actor, rowKey, row, intent, { requestId, following: intents.length - 1 - index }),
    );
    write.minted?.();
    counters.add("writes_coordinated");
    this.#await(write, deltas, fallbacks);
  }

  /**
   * Ends a removal that finds nothing, or a clear whose earlier steps have removed everything. Its request id must be remembered all the same, because a repetition
   * would remove what came since. A receipt takes the id to the other replicas, and with the log to later ones.
   */
  #recordNothingLeft(
    write: Write,
    answers: number,
    lastStep: Delta | undefined,
    fallbacks: WriteFallbacks | undefined,
  ): void {
    const { requestId } = write.options;
    const end = (outcome?: Outcome): void => {
      if (outcome?.kind === "failed") return write.done(outcome);
      if (requestId !== undefined) this.#fences.done(requestId);
      if (outcome?.kind !== "written") return this.#answers.endWithNothing(write, answers);
      // If steps have removed everything, the last dot stands for the write, also in the client's session.
      if (lastStep !== undefined) return write.done(outcome);
      const { acksReceived, fallbackAcks } = outcome;
      const done = (result: Outcome): void =>
        write.done(result.kind === "written" ? { ...result, fallbackAcks } : result);
      this.#answers.endWithNothing({ ...write, done }, acksReceived);
    };
    const last = this.#mintReceipt(write) ?? lastStep;
    if (last === undefined) end();
    else this.#await({ ...write, done: end }, [last], fallbacks);
  }

  /** Undefined without a request id, after damage, and while an upgrade is open: earlier versions would show a receipt to their watches. */
  #mintReceipt({ minted, operation, options: { requestId }, replica }: Write): Delta | undefined {
    const { actor } = this.#environment;
    if (requestId === undefined || this.#featureLevel.refusalOf(FEATURES.receipts) !== undefined)
      return undefined;
    const { bucket, key } = addressOf(operation);
    const rowKey = receiptRowKey(bucket, key);
    const row = replica.rows.readPending(rowKey);
    if (row.damagedAt !== undefined) return undefined;
    const receipt = replica.mint(actor, rowKey, row, NO_CHANGE, { requestId, following: 0 });
    minted?.();
    return receipt;
  }

  /** Chooses fallbacks for the replicas that are away. Undefined if too few nodes are alive even with them. */
  #chooseFallbacks(write: Write): WriteFallbacks | undefined {
    const { liveness } = this.#environment;
    const fallbacks = new WriteFallbacks(this.#environment, write.replica.partition, write.parts);
    const isCounted = (member: number): boolean =>
      liveness.isAlive(member) || fallbacks.hasFallbackFor(member);
    return countAvailable(write.parts, isCounted) < requiredCount(write.parts) ? undefined : fallbacks;
  }

  /** Sends the deltas, and answers once the level is met. */
  #await(write: Write, deltas: readonly Delta[], fallbacks: WriteFallbacks | undefined): void {
    const last = deltas.at(-1);
    if (last === undefined) return;
    fallbacks?.makeCopies(deltas, write.replica);
    if (this.#batch?.number !== this.#environment.commit.fillingBatch)
      this.#batch = new MintedBatch(this.#environment, this.#batchParts);
    this.#batch.add({ write, deltas, last, parts: this.#presentParts(write), fallbacks });
  }

  /** Whom the write waits for. Since it began, the partition may have moved. */
  #presentParts({ options, parts, replica }: Write): readonly QuorumPart[] {
    if (this.#environment.view.layout.isManaged !== true) return parts;
    const present = this.#levels.of(options.consistency, replica.partition);
    return "kind" in present ? parts : present;
  }
}

const NOTHING: readonly RowKey[] = [];
const OVERDUE = failure(
  "NOT_READY",
  "the write has waited for longer than it allows; nothing was done, try again",
);

const NOTHING_GATHERED: Gathered = { cleared: NOTHING, answers: 0, wasThere: false };

/** A write that clears more rows than one batch can hold, after its first step. */
function halfCleared(write: Write): Write {
  const done = (outcome: Outcome): void =>
    write.done(beginsAnew(outcome) ? CLEAR_INTERRUPTED : afterHalfClear(outcome));
  return { ...write, done };
}

/** What was read of the ranges, where `rest` was not. */
function readPart(ranges: readonly RowKeyRange[], rest: readonly RowKeyRange[] = []): readonly RowKeyRange[] {
  const begunAt = ranges.length - rest.length;
  const [begun, next] = [ranges[begunAt], rest[0]];
  if (begun === undefined || next === undefined) return ranges;
  return [...ranges.slice(0, begunAt), { ...begun, to: next.from }];
}

/**
 * Whether the write puts a whole value without a condition. Then nothing has to be read first, and nothing is cleared.
 */
function isPlain(operation: WriteOperation): boolean {
  if (operation.kind !== "put" || operation.condition !== undefined) return false;
  const { type } = operation.address;
  return type === DataType.register || type === DataType.multi;
}

/**
 * Whether the write's stamp decides which of two writes wins. A delete needs no such stamp, because it removes the dots
 * that it saw or read at its level, and its stamp is later than theirs.
 */
function isStamped(write: WriteOperation): boolean {
  if (write.kind === "batch") return write.writes.some(isStamped);
  if (write.kind === "put") return write.address.type === DataType.register;
  return write.kind === "update" && write.changes.some(({ action }) => action.kind === "assign");
}

/** Reduces each part to what its live members can satisfy. */
function reachable(parts: readonly QuorumPart[], isAlive: (member: number) => boolean): QuorumPart[] {
  return parts.flatMap(({ count, members }) => {
    const alive = members.filter(isAlive);
    return alive.length === 0 ? [] : [{ members: alive, count: Math.min(count, alive.length) }];
  });
}
