/**
 * The session of one call: decodes its token, makes reads wait for what the caller has seen, and encodes the token of
 * the reply.
 */
import { VersionVector } from "../../causality/index.js";
import {
  CodecError,
  clusterFingerprint,
  clusterOfSession,
  decodeSession,
  encodeSession,
} from "../../codec/index.js";
import type { NodeApi } from "../../node/index.js";
import {
  addressOf,
  type Failure,
  type Operation,
  type OperationOptions,
  type Outcome,
} from "../../replication/index.js";
import { type Layout, partitionOf } from "../../topology/index.js";
import type { Present } from "../host/node-host.js";
import { badRequest, tokenProblem } from "./failure.js";

/**
 * The token of a session over thousands of partitions, on each of which nodes of several regions have written while a replica
 * was away. With the limits that are the default, a message has room for it beside the largest value.
 */
const TOKEN_BYTES_MAX = 512 * 1024;
/**
 * Each reply checks this many partitions of the token that the call did not touch, and removes from them what all replicas
 * hold by now. Checking none would let tokens grow with every partition ever touched; checking all would cost too much.
 */
const LOOKED_AT = 8;

/** What a session needs of the node that serves it. */
export type SessionNode = Pick<NodeApi, "layout"> & Present<"unstable">;

export class CallSession {
  readonly #node: SessionNode;
  readonly #layout: Layout;
  readonly #dots: Map<number, VersionVector>;
  /** Partitions of which this call has seen something. */
  readonly #seen = new Set<number>();

  private constructor(node: SessionNode, dots: Map<number, VersionVector>) {
    this.#node = node;
    this.#layout = node.layout;
    this.#dots = dots;
  }

  /** Undefined for a call outside of any session. */
  static of(token: Buffer | undefined, field: string, node: SessionNode): CallSession | Failure | undefined {
    if (token === undefined || token.length === 0) return undefined;
    const name = `${field}.session_token`;
    if (token.length > TOKEN_BYTES_MAX)
      return badRequest(
        name,
        `${token.length} bytes; a token has at most ${TOKEN_BYTES_MAX}: begin a new session`,
      );
    try {
      const dots = decodeSession(token);
      const stray = tokenProblem(
        clusterOfSession(token),
        node.layout,
        "session token",
        "begin a new session",
      );
      return stray ?? new CallSession(node, dots);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      return badRequest(name, "was not issued by this store; start a new session");
    }
  }

  /** The options of an operation, inside the session. */
  optionsFor(operation: Operation, options: OperationOptions): OperationOptions {
    return { ...options, session: this.#dots.get(this.#partitionOf(operation)) ?? new VersionVector() };
  }

  saw(operation: Operation, outcome: Outcome): void {
    if (outcome.kind === "failed" || outcome.seen === undefined) return;
    const partition = this.#partitionOf(operation);
    const before = this.#dots.get(partition);
    // Items of a batch may be of one partition: each has what the call came with, and not what the others saw.
    if (this.#seen.has(partition)) before?.join(outcome.seen);
    else this.#dots.set(partition, outcome.seen.copy());
    this.#seen.add(partition);
  }

  /** What the caller will know without an answer of an operation: by partition. */
  covers(seen: ReadonlyMap<number, VersionVector>): void {
    for (const [partition, dots] of seen) {
      const all = dots.copy();
      const before = this.#dots.get(partition);
      if (before !== undefined) all.join(before);
      this.#dots.set(partition, all);
    }
  }

  get token(): Buffer {
    if (this.#dots.size > this.#seen.size) this.#shorten();
    return encodeSession(this.#dots, clusterFingerprint(this.#layout.clusterId));
  }

  /** Any of them, so that each has its turn whatever this session touches. */
  #shorten(): void {
    const others = [...this.#dots].filter(([partition]) => !this.#seen.has(partition));
    const start = Math.floor(Math.random() * others.length);
    for (const [partition, dots] of [...others.slice(start), ...others.slice(0, start)].slice(0, LOOKED_AT))
      this.#dots.set(partition, this.#node.present.unstable(partition, dots));
  }

  #partitionOf(operation: Operation): number {
    if (operation.kind === "range") return operation.partition;
    const { bucket, key } = addressOf(operation);
    return partitionOf(bucket, key, this.#layout.partitionCount);
  }
}
