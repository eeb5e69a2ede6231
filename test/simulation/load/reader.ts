/** A client that reads what the writer was told, also while faults last. Its calls may fail, but no answer may lack what its level promises. */
import type { VersionVector } from "../../../src/causality/index.js";
import { decodeRowKey, rowKeysOfBucket } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import type { Failure, Operation, Outcome } from "../../../src/replication/index.js";
import type { ConsistencyLevel } from "../../../src/replication/operations/consistency.js";
import { getOf, type RunningNode } from "../../../src/simulator/index.js";
import { BUCKET } from "../../../src/simulator/plan/operations.js";
import { anyLiveNode, type Scene } from "./scene.js";
import { GET_HITS, type Put } from "./writer.js";

const EVERY_MS = 100;
const RECENT = 30;
const PAGE_ROWS = 20;

/** The function says what is wrong with an answer. */
type Question = [Operation, (answer: Exclude<Outcome, Failure>) => string | undefined];

export class Reader {
  answered = 0;
  readonly #scene: Scene;
  #isOn = true;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#goOn();
  }

  stop(): void {
    this.#isOn = false;
  }

  #goOn(): void {
    if (!this.#isOn) return;
    const node = anyLiveNode(this.#scene);
    if (node !== undefined) this.#askAt(node);
    this.#scene.cluster.world.time.schedule(EVERY_MS, () => this.#goOn());
  }

  #askAt(node: RunningNode): void {
    const { cluster, random, writer } = this.#scene;
    const put = this.#draw(writer.acknowledged);
    if (put === undefined) return;
    const deleted = this.#draw(writer.deleted);
    const isOneRegion = cluster.nodes.every(({ member }) => member.region === node.member.region);
    const level = isOneRegion ? "LOCAL_QUORUM" : "EACH_QUORUM";
    const kind = random.oneOf(["get", "session", "page", "deleted", "counter"]);
    if (kind === "session" && put.seen !== undefined) this.#ask(node, isThere(put), "LOCAL_ONE", put.seen);
    else if (kind === "page") this.#ask(node, this.#pageFrom(put), level);
    else if (kind === "deleted" && deleted !== undefined) this.#ask(node, isGone(deleted), level);
    else if (kind === "counter" && writer.increments > 0) this.#ask(node, this.#counter(), level);
    else if (!put.hasCopies) this.#ask(node, isThere(put), level);
  }

  #ask(node: RunningNode, [operation, judge]: Question, level: ConsistencyLevel, session?: VersionVector) {
    const { cluster, fail } = this.#scene;
    cluster.submit(node, operation, { consistency: { level }, session }, (outcome) => {
      if (outcome.kind === "failed") return;
      this.answered++;
      const wrong = judge(outcome);
      if (wrong !== undefined) fail(`at ${node.member.nodeId} and ${level}, ${wrong}`);
    });
  }

  /** The latest writes are those that a replica is most likely to lack. */
  #draw<Item>(items: readonly Item[]): Item | undefined {
    const { random } = this.#scene;
    if (items.length === 0) return undefined;
    return items.at(-1 - random.below(random.chance(0.5) ? items.length : Math.min(RECENT, items.length)));
  }

  #pageFrom({ key: first, partition }: Put): Question {
    const { acknowledged } = this.#scene.writer;
    const dueCount = acknowledged.length;
    const keys = { prefix: Buffer.from("series"), start: Buffer.from(first), end: undefined };
    const range = rowKeysOfBucket(DataType.register, BUCKET, keys, false);
    return [
      { kind: "range", partition, range, limit: PAGE_ROWS, isKeysOnly: false },
      (page) => {
        if (page.kind !== "page") return `a range has ended as ${page.kind}`;
        const shown = new Set(page.rows.map(({ rowKey }) => decodeRowKey(rowKey).key.toString()));
        const last = page.upTo && decodeRowKey(page.upTo).key.toString();
        const isDue = (put: Put, at: number): boolean =>
          at < dueCount && put.partition === partition && !put.hasCopies;
        const isCovered = (key: string): boolean => key >= first && (last === undefined || key <= last);
        const missing = acknowledged.find(
          (put, at) => isDue(put, at) && isCovered(put.key) && !shown.has(put.key),
        );
        return missing && `the page from ${first} lacks ${missing.key}`;
      },
    ];
  }

  #counter(): Question {
    const { writer } = this.#scene;
    const least = writer.increments;
    return [
      GET_HITS,
      (read) => {
        const hits = read.kind === "counter" ? Number(read.value) : 0;
        const isRight = hits >= least && hits <= writer.incrementsSent;
        return isRight ? undefined : `the counter shows ${hits}, not ${least} to ${writer.incrementsSent}`;
      },
    ];
  }
}

function isThere({ key }: Put): Question {
  return [getOf(key), (read) => (hasValue(read) ? undefined : `${key} is missing`)];
}

function isGone(key: string): Question {
  return [getOf(key), (read) => (hasValue(read) ? `${key} is back` : undefined)];
}

function hasValue(read: Outcome): boolean {
  return read.kind === "read" && read.values.length > 0;
}
