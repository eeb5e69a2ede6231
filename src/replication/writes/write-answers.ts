/**
 * Makes the answers to writes that have succeeded: those that were minted now, those that an earlier attempt had done (rule 17), and
 * those that changed nothing. Each answer has the context for the client's next put, and what its session has seen since (rule 19).
 */
import { type Actor, actorMember, Context, type Hlc, VersionVector } from "../../causality/index.js";
import {
  type ContextMark,
  type Delta,
  encodeRowKey,
  encodeWriteToken,
  namesOfRow,
  type RowKey,
} from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { rowsOfRequest } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import {
  badRequest,
  beginsAnew,
  ofReadBeforeWrite,
  REPEAT_INTERRUPTED,
  writeTimeout,
} from "../operations/failures.js";
import type { Failure, Outcome, WriteOperation } from "../operations/operation.js";
import { requiredCount } from "../operations/quorum.js";
import type { Pulled, PulledRows } from "../reads/level-pull.js";
import type { ReadCoordinator } from "../reads/read-coordinator.js";
import { dotsSeen } from "../reads/sessions.js";
import { addressOf, writesOf } from "./atomic-batch.js";
import { rowsReadFirst } from "./rows-read-first.js";
import type { Write } from "./write.js";

/** How long a repeated removal waits for the clock of its author, beyond two round trips. */
const AUTHOR_WAIT_MS = 50;

interface Minted {
  readonly actor: Actor;
  readonly counter: number;
  readonly hlc: Hlc;
  /** Unknown if an earlier attempt has minted it. */
  readonly rowKey?: RowKey;
}

/** Fetches rows from the replicas of the write's level. */
type Pull = (write: Write, rows: PulledRows, done: (result: Pulled | Failure) => void) => void;

export class WriteAnswers {
  readonly #environment: Environment;
  readonly #reads: ReadCoordinator;
  readonly #pull: Pull;

  constructor(environment: Environment, reads: ReadCoordinator, pull: Pull) {
    this.#environment = environment;
    this.#reads = reads;
    this.#pull = pull;
  }

  written(
    write: Write,
    minted: Minted,
    replaced: Delta["replaced"],
    acks: { readonly replicas: number; readonly fallbacks: number },
  ): Outcome {
    const outcome = {
      kind: "written",
      hlc: minted.hlc,
      context: contextOf(write.operation, minted, replaced, this.#environment.contextMark()),
      acksReceived: acks.replicas,
      fallbackAcks: acks.fallbacks,
    } as const;
    return write.options.session === undefined ? outcome : { ...outcome, seen: seenBy(write, minted) };
  }

  /**
   * Answers a write that changes nothing. What made it unnecessary may be in the batch of this turn, and the client must
   * not hear of it before it is durable. From then on its session sees that, too.
   *
   * @param answers how many replicas found nothing to do; for a repeated request, this is the one that remembers it
   */
  endWithNothing({ done, operation, options, replica, seenAtLevel }: Write, answers = 1): void {
    this.#environment.commit.whenDurable(() => {
      if (options.session === undefined) return done(this.#nothingToDo(answers, undefined));
      const seen = dotsSeen(new Context(replica.durableClock));
      if (seenAtLevel !== undefined) seen.join(seenAtLevel);
      for (const { address, kind } of writesOf(operation))
        if (kind === "delete") {
          const rowKey = encodeRowKey(address.type, address.bucket, address.key);
          seen.join(dotsSeen(replica.rows.readDurable(rowKey).ahead));
        }
      done(this.#nothingToDo(answers, seen));
    });
  }

  /** The same for a request that another replica remembers. This node may still lack what made the write unnecessary. */
  endWithNothingAt(write: Write, member: number): void {
    if (write.options.session === undefined) return write.done(this.#nothingToDo(1, undefined));
    this.#readClockOf(write, member, (outcome) => {
      if (outcome.kind === "failed") return write.done(ofReadBeforeWrite(outcome));
      write.done("seen" in outcome ? this.#nothingToDo(1, outcome.seen) : outcome);
    });
  }

  /** For a write in a session. The outcome has the clock as `seen`, unless it is a failure. */
  #readClockOf(write: Write, member: number, done: (outcome: Outcome) => void): void {
    const { operation, options, replica } = write;
    const { bucket, key } = addressOf(operation);
    // Any row of the partition tells the clock of its replica, and this one is small.
    const get = { kind: "get", address: { type: DataType.flag, bucket, key }, element: [] } as const;
    const timeoutMs = Math.max(1, write.deadlineMs - this.#environment.clock.monotonicMs());
    this.#reads.read(get, { ...options, timeoutMs }, replica, [{ count: 1, members: [member] }], done);
  }

  #nothingToDo(answers: number, seen: VersionVector | undefined): Outcome {
    return {
      kind: "written",
      hlc: this.#environment.hlc.last,
      context: Buffer.alloc(0),
      acksReceived: answers,
      fallbackAcks: 0,
      ...(seen === undefined ? {} : { seen }),
    };
  }

  /** Answers a write that an earlier attempt has done. A session must also see what others had removed before it. */
  endAsBefore(write: Write, minted: Minted, replicas: number): void {
    if (isOfOtherKey(write, minted)) return write.done(ID_OF_OTHER_KEY);
    const end = (seenAtLevel?: VersionVector): void =>
      write.done(this.written({ ...write, seenAtLevel }, minted, [], { replicas, fallbacks: 0 }));
    if (write.options.session === undefined) return end();
    this.#pull(write, rowsReadFirst(write.operation), (result) => {
      if (beginsAnew(result)) write.done(REPEAT_INTERRUPTED);
      else if (result.kind === "failed") write.done(writeTimeout(requiredCount(write.parts), replicas));
      else if (!result.wasThere || write.operation.kind === "put") end(result.seen);
      else this.#addSeenByAuthor(write, actorMember(minted.actor), result.seen, () => end(result.seen));
    });
  }

  /**
   * The rows of a repeated removal are not empty at its level. Its author may know of a removal by others that the level lacks.
   * A retry often comes because the author hangs, so the write waits only briefly, and does not fail without the answer.
   */
  #addSeenByAuthor(write: Write, author: number, seen: VersionVector, done: () => void): void {
    const { clock, liveness, self, view } = this.#environment;
    if (author === self.number || !liveness.isAlive(author) || !view.isVoter(write.replica.partition, author))
      return done();
    const nowMs = clock.monotonicMs();
    const deadlineMs =
      nowMs + Math.min(AUTHOR_WAIT_MS + 2 * liveness.roundTripMs(author), (write.deadlineMs - nowMs) / 2);
    this.#readClockOf({ ...write, deadlineMs }, author, (outcome) => {
      if (outcome.kind !== "failed" && outcome.seen !== undefined) seen.join(outcome.seen);
      done();
    });
  }
}

const ID_OF_OTHER_KEY = badRequest(
  "options.request_id",
  "was used for a write of another key; nothing was written: give each write an id of its own",
);

/**
 * Whether the earlier write with this request id was of another key, so that this one must not count as done. Ids are looked up by partition,
 * and a user who may write one key can choose any id. False if this replica does not have the earlier write. Also false for a batch: the SDK binds its id
 * to its first key, and the log does not show that key if its item changed nothing.
 */
function isOfOtherKey({ operation, options, replica }: Write, minted: Minted): boolean {
  if (operation.kind === "batch") return false;
  const { bucket, key } = operation.address;
  const names = rowsOfRequest(replica.log, minted, options.requestId ?? "").map(namesOfRow);
  return (
    names.length > 0 && !names.some((each) => each.bucket === bucket && each.key === key.toString("latin1"))
  );
}

/**
 * What the session has seen after its write. This node's clock covered everything earlier when the write was minted.
 */
function seenBy({ seenAtLevel }: Write, { actor, counter }: Minted): VersionVector {
  const seen = VersionVector.from([[actor, counter]]);
  if (seenAtLevel !== undefined) seen.join(seenAtLevel);
  return seen;
}

/** The context for the client's next put. Only whole values have one, because only they can be replaced. */
function contextOf(
  operation: WriteOperation,
  minted: Minted,
  replaced: Delta["replaced"],
  mark: ContextMark,
): Buffer {
  if (operation.kind === "batch") return Buffer.alloc(0);
  const { type, bucket, key } = operation.address;
  if (type !== DataType.register && type !== DataType.multi) return Buffer.alloc(0);
  return encodeWriteToken(
    minted.rowKey ?? encodeRowKey(type, bucket, key),
    minted,
    replaced,
    operation.kind === "put",
    mark,
  );
}
