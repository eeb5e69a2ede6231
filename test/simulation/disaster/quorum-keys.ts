/** A client that needs nothing but the promise of quorums, which outlasts any number of losses if they come one at a time. */
import { rowKeysOfBucket } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { deleteOf, getOf, putOf, type RunningNode, type Typed } from "../../../src/simulator/index.js";
import { BUCKET } from "../../../src/simulator/plan/operations.js";
import type { Client, Scene } from "./scene.js";

const STRICT = { consistency: { level: "QUORUM" }, isSloppy: false } as const;

interface Key {
  readonly name: string;
  readonly type: Typed;
  readonly putAtMs: number;
  /** Undefined while the last write is not acknowledged. */
  isThere: boolean | undefined;
  context?: Buffer;
  /** The first read that has missed an acknowledged write. */
  wrongRead?: string;
}

/** Puts each key once, and deletes some. Each later get and scan shows that, until the cluster loses more than it is built for. */
export class QuorumKeys implements Client {
  readonly #scene: Scene;
  readonly #keys: Key[] = [];
  /** A read repairs what it finds, so some runs have none before the end. */
  readonly #readChance: number;
  /** With large values, a replica that has lagged takes some seconds to catch up. */
  readonly #value: string;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#readChance = scene.random.oneOf([0, 0.5]);
    this.#value = "q".repeat(scene.random.oneOf([1, 4_000]));
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    const recent = this.#keys.slice(-scene.random.oneOf([5, 50])).filter((key) => this.#isBound(key));
    if (recent.length > 0 && scene.random.chance(this.#readChance))
      return this.#read(node, scene.random.oneOf(recent));
    const present = recent.filter(({ isThere }) => isThere);
    const isDelete = present.length > 0 && scene.random.chance(0.3);
    const key = isDelete ? scene.random.oneOf(present) : this.#newKey();
    const operation = isDelete
      ? deleteOf(key.name, key.type, key.context)
      : putOf(key.name, this.#value, key.type);
    key.isThere = undefined;
    scene.submit(node, operation, STRICT, (outcome) => {
      if (outcome.kind === "written") Object.assign(key, { isThere: !isDelete, context: outcome.context });
    });
  }

  check(): number {
    const bound = this.#keys.filter((key) => this.#isBound(key));
    for (const { isThere, name, putAtMs, type, wrongRead } of bound) {
      const what = `the ${type} ${name} of partition ${this.#scene.cluster.partitionOf(name)}, put at ${putAtMs},`;
      if (this.#scene.demand("read", getOf(name, type)).values.length > 0 !== isThere)
        throw new Error(`${what} is ${isThere ? "lost" : "back"}`);
      if (wrongRead !== undefined) throw new Error(`${what} was ${wrongRead}`);
    }
    return bound.filter(({ putAtMs }) => !this.#scene.isAfterAllLosses(putAtMs)).length;
  }

  #isBound({ isThere, putAtMs }: Key): boolean {
    return isThere !== undefined && this.#scene.isAfterAllDisasters(putAtMs);
  }

  #newKey(): Key {
    const type = this.#scene.random.oneOf<Typed>(["register", "multi"]);
    const key = { name: `<${this.#keys.length}>`, type, putAtMs: this.#scene.nowMs, isThere: undefined };
    this.#keys.push(key);
    return key;
  }

  #read(node: RunningNode, key: Key): void {
    const scene = this.#scene;
    const { isThere, name, type } = key;
    const where = `at ${node.member.nodeId}, begun at ${scene.nowMs}`;
    const keys = { prefix: Buffer.from(name), start: Buffer.alloc(0), end: undefined };
    const range = rowKeysOfBucket(DataType[type], BUCKET, keys, false);
    const scan = {
      kind: "range",
      partition: scene.cluster.partitionOf(name),
      range,
      limit: 10,
      isKeysOnly: false,
    } as const;
    scene.submit(node, scene.random.oneOf([getOf(name, type), scan]), STRICT, (outcome) => {
      const found =
        outcome.kind === "read" ? outcome.values : outcome.kind === "page" ? outcome.rows : undefined;
      if (found !== undefined && key.isThere === isThere && found.length > 0 !== isThere)
        key.wrongRead ??= `${isThere ? "missing" : "back"} in a ${outcome.kind} ${where}`;
    });
  }
}
