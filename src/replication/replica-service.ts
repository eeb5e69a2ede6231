/**
 * Answers the requests of coordinators on other nodes: reads, repairs, lookups of request ids, and forwarded operations.
 * Answers show durable state only.
 */
import {
  CodecError,
  type CompareRequest,
  type LookupRequest,
  type PeekRequest,
  pageDigest,
  type RangeBody,
  type RangeRequest,
  type ReadBody,
  type ReadRequest,
  type RepairOutcome,
  type RepairRequest,
  recordDigest,
  type StampRequest,
} from "../codec/index.js";
import { readForCoordinator } from "../replica/index.js";
import { knob } from "../runtime/index.js";
import type { Coordinator } from "./coordinator.js";
import { partitionOfRow } from "./deltas/receiver.js";
import type { Environment } from "./environment.js";
import { badRequest, failure } from "./operations/failures.js";
import type { Outcome } from "./operations/operation.js";
import { decodeOperation, type ForwardedOperation } from "./operations/operation-codec.js";
import { encodeOutcome } from "./operations/outcome-codec.js";
import type { ReplicaRanges } from "./reads/replica-ranges.js";
import { COMPARED } from "./reads/row-comparisons.js";
import type { RequestFences } from "./writes/request-fences.js";

/**
 * What forwarded operations may hold in memory until they are answered, each with this much beside its request. Who forwards has bounds of
 * its own, and many may forward to one replica.
 */
const FORWARDED_BYTES_MAX = 256 * 1024 * 1024;
const FORWARDED_OVERHEAD_BYTES = 16 * 1024;
/** A read waits this long for room on a full link. Its coordinator does not say when it has got another answer, or has given up. */
const ROOM_WAIT_MS = 2_000;

export class ReplicaService {
  readonly #environment: Environment;
  readonly #coordinator: Coordinator;
  readonly #fences: RequestFences;
  readonly #ranges: ReplicaRanges;
  #forwardedBytes = 0;

  constructor(
    environment: Environment,
    coordinator: Coordinator,
    fences: RequestFences,
    ranges: ReplicaRanges,
  ) {
    this.#environment = environment;
    this.#coordinator = coordinator;
    this.#fences = fences;
    this.#ranges = ranges;
  }

  answer(from: number, read: ReadRequest | CompareRequest | RangeRequest | StampRequest): void {
    if (read.type === "compare-request") this.#compare(from, read);
    else if (read.type === "read-request") this.#read(from, read);
    else if (read.type === "stamp-request") this.#stamp(from, read.id);
    else this.#readRange(from, read);
  }

  #read(from: number, request: ReadRequest, untilMs = this.#repeatsUntilMs()): void {
    const { links } = this.#environment;
    const body = this.#readBody(request);
    const reply = { type: "read-reply", id: request.id, body } as const;
    links.answerOrRepeat(from, links.generationOf(from), reply, untilMs, () =>
      this.#read(from, request, untilMs),
    );
  }

  #repeatsUntilMs(): number {
    return this.#environment.clock.monotonicMs() + ROOM_WAIT_MS;
  }

  /** Says of which rows the coordinator has the same record. A replica in doubt may have lost what the coordinator lacks, too. */
  #compare(from: number, { id, rows }: CompareRequest): void {
    const { links } = this.#environment;
    const compared = Buffer.alloc(rows.length, COMPARED.unknown);
    for (const [at, { digest, partition, rowKey }] of rows.entries()) {
      const replica = this.#environment.replica(partition);
      if (replica === undefined || replica.doubt !== undefined) continue;
      const isSame = recordDigest(replica.rows.durableRecord(rowKey)) === digest;
      compared[at] = isSame ? COMPARED.same : COMPARED.different;
    }
    links.answer(from, links.generationOf(from), { type: "compare-reply", id, compared });
  }

  #readRange(from: number, request: RangeRequest, untilMs = this.#repeatsUntilMs()): void {
    const { links } = this.#environment;
    const generation = links.generationOf(from);
    const answer = (body: RangeBody): void => {
      const isSame =
        body.kind === "rows" && request.digest !== undefined && request.digest === pageDigest(body);
      const told = isSame ? ({ kind: "same", clock: body.clock, touched: body.touched } as const) : body;
      const reply = { type: "range-reply", id: request.id, body: told } as const;
      links.answerOrRepeat(from, generation, reply, untilMs, () => this.#readRange(from, request, untilMs));
    };
    const replica = this.#environment.replica(request.partition);
    if (replica === undefined) return answer({ kind: "refused", reason: "not-held" });
    const isThorough =
      request.isThorough === true && this.#environment.looks.grant(replica.durableClock, request.against);
    this.#ranges.read(replica, { ...request, isThorough }, answer);
  }

  /** How far our hybrid clock is: above the stamp of every write that we acknowledged, but where a replica is in doubt. */
  #stamp(from: number, id: number): void {
    const { hlc, links } = this.#environment;
    const inDoubt = this.#environment.partitionsInDoubt();
    links.answer(from, links.generationOf(from), { type: "stamp-reply", id, hlc: hlc.last, inDoubt });
  }

  repair(from: number, request: RepairRequest): void {
    const { commit, hlc, links } = this.#environment;
    const replica = this.#environment.replica(request.partition);
    const generation = links.generationOf(from);
    const reply = (outcome: RepairOutcome): void => {
      links.answer(from, generation, { type: "repair-reply", id: request.id, outcome });
    };
    if (partitionOfRow(this.#environment, request.rowKey) !== request.partition) return reply("unwanted");
    // It has moved away, or is about to come. Whoever has a copy of the row for it must keep that until then.
    if (replica === undefined) return reply("later");
    hlc.observe(request.hlc);
    if (commit.isBehind || replica.rows.refusesReadRepair(request.rowKey, request.state))
      return reply("later");
    replica.join(request.rowKey, request.state);
    replica.rows.repaired++;
    // A fallback or a former replica drops its copy after the reply.
    if (!this.#environment.view.isVoter(request.partition, from)) commit.flushSoon();
    // The node may have given up the replica meanwhile, and with it the row.
    commit.whenDurable(() => reply(replica.isHeld ? "done" : "later"));
  }

  /** Answers a lookup. A node with a higher number waits while this node may apply the request itself. */
  lookUp(from: number, request: LookupRequest | PeekRequest): void {
    const { links, self } = this.#environment;
    const generation = links.generationOf(from);
    const answer = (): void => this.#answerLookUp(from, generation, request);
    if (from > self.number) this.#fences.retries.runAfterOurs(request.requestId, answer);
    else answer();
  }

  /**
   * What is not known is fenced, and will not be applied from now on, unless all replicas are asked anew. The answer waits until
   * the dot or the fence is durable. Silence where neither can be said: the dot is known and its row is not here yet, or a part of the log is
   * damaged. A peek fences nothing.
   */
  #answerLookUp(from: number, generation: number, request: LookupRequest | PeekRequest): void {
    const { commit, links } = this.#environment;
    const replica = this.#environment.replica(request.partition);
    const trace = replica?.findRequest(request.requestId);
    const isDone = this.#fences.of(request.requestId) === "done";
    if (trace === undefined && !isDone && replica?.log.hasLostRequests === true) return;
    if (trace !== undefined && trace.kind !== "applied") return;
    if (trace === undefined && request.type === "lookup-request") this.#fences.promise(request.requestId);
    const found = trace?.dot ?? (isDone ? "nothing-to-do" : undefined);
    commit.whenDurable(() => {
      links.answer(from, generation, { type: "lookup-reply", id: request.id, found });
    });
  }

  /** Whether an operation that another node has forwarded is in flight here. */
  get hasForwardedOperations(): boolean {
    return this.#forwardedBytes > 0;
  }

  forward(from: number, id: number, body: Buffer): void {
    const { clock, links } = this.#environment;
    const generation = links.generationOf(from);
    const forwarded = decodeForwarded(body);
    const deadlineMs = clock.monotonicMs() + (forwarded?.options.timeoutMs ?? 0);
    const reply = (outcome: Outcome): void =>
      links.answerOrHold(
        from,
        generation,
        { type: "forward-reply", id, body: encodeOutcome(outcome) },
        deadlineMs,
      );
    if (forwarded === undefined) return reply(badRequest("body", "the forwarded operation is malformed"));
    const bytes = body.length + FORWARDED_OVERHEAD_BYTES;
    if (this.#forwardedBytes + bytes > knob("forwarded-bytes", FORWARDED_BYTES_MAX))
      return reply(
        failure(
          "NOT_READY",
          `operations of ${this.#forwardedBytes} bytes are in flight here for other nodes; nothing was done, so use another node`,
        ),
      );
    this.#forwardedBytes += bytes;
    this.#coordinator.executeForwarded(forwarded.operation, forwarded.options, (outcome) => {
      this.#forwardedBytes -= bytes;
      reply(outcome);
    });
  }

  #readBody(request: ReadRequest): ReadBody {
    const replica = this.#environment.replica(request.partition);
    if (replica === undefined) return { kind: "refused", reason: "not-held" };
    if (replica.doubt !== undefined) return { kind: "refused", reason: "in-doubt" };
    const { against, rowKey } = request;
    const isRefused =
      against?.isThorough === true && !this.#environment.looks.grant(replica.durableClock, against.clock);
    return readForCoordinator(replica, rowKey, isRefused ? { ...against, isThorough: false } : against);
  }
}

function decodeForwarded(body: Buffer): ForwardedOperation | undefined {
  try {
    return decodeOperation(body);
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}
