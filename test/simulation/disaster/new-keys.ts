/** Clients that put a new key with each write. */
import { deleteOf, getOf, putOf, type RunningNode, type Typed } from "../../../src/simulator/index.js";
import type { Client, Scene } from "./scene.js";

const EARLY_ROWS = 40;
/** No key with this value is deleted after the first event. */
export const EARLY_VALUE = "x".repeat(1_000);
const consistency = { level: "ALL" } as const;

interface Key {
  readonly name: string;
  readonly type: Typed;
  /** Undefined for a key that all replicas had before the first event. */
  readonly putAtMs: number | undefined;
  /** Undefined while the last write is not acknowledged. */
  isThere: boolean | undefined;
  context?: Buffer;
}

/**
 * Puts each key once, and deletes some. A put or delete stays if it began after the last loss and was acknowledged. So do the writes from before
 * all losses, where one replica of their partition has lasted unharmed.
 */
export class NewKeys implements Client {
  readonly keys: Key[] = [];
  readonly #scene: Scene;
  readonly #earlyWriter: string;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#earlyWriter = scene.random.oneOf(scene.living).member.nodeId;
  }

  putEarlyRows(): void {
    for (let row = 0; row < EARLY_ROWS; row++) {
      const key = this.#newKey(undefined);
      const { kind } = this.#scene.cluster.put(this.#earlyWriter, key.name, EARLY_VALUE, {
        type: key.type,
        consistency,
      });
      if (kind !== "failed") key.isThere = true;
    }
  }

  deleteSomeEarlyRows(): void {
    for (const key of this.keys.slice(0, EARLY_ROWS / 4)) {
      const { kind } = this.#scene.cluster.delete(this.#earlyWriter, key.name, {
        type: key.type,
        consistency,
      });
      key.isThere = kind === "failed" ? undefined : false;
    }
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    const recent = this.keys.filter(({ isThere, putAtMs = 0 }) => isThere && scene.isAfterAllLosses(putAtMs));
    const isDelete = recent.length > 0 && scene.random.chance(0.2);
    const key = isDelete ? scene.random.oneOf(recent) : this.#newKey(scene.nowMs);
    const operation = isDelete ? deleteOf(key.name, key.type, key.context) : putOf(key.name, "v", key.type);
    key.isThere = undefined;
    scene.submit(node, operation, {}, (outcome) => {
      if (outcome.kind === "written") Object.assign(key, { isThere: !isDelete, context: outcome.context });
    });
  }

  check(): number {
    return this.keys.filter((key) => this.#check(key)).length;
  }

  #newKey(putAtMs: number | undefined): Key {
    const type = this.#scene.random.oneOf<Typed>(["register", "multi"]);
    const key = { name: `k${this.keys.length}`, type, putAtMs, isThere: undefined };
    this.keys.push(key);
    return key;
  }

  /** Returns whether the key was bound to a state. */
  #check({ isThere, name, putAtMs, type }: Key): boolean {
    const scene = this.#scene;
    const partition = scene.cluster.partitionOf(name);
    const isSafe =
      putAtMs === undefined ? scene.hasUnharmedReplica(partition) : scene.isAfterAllLosses(putAtMs);
    const isBound = isSafe && isThere !== undefined;
    const shown = scene
      .replicasOf(partition)
      .map(({ member }) => scene.cluster.held(member.nodeId, name, type).join());
    const isRight = (value: string): boolean =>
      value === shown[0] && !value.startsWith("!") && (!isBound || isThere === (value !== ""));
    if (shown.length > 0 && shown.every(isRight)) return isBound;
    const values = JSON.stringify(shown.map((value) => value.slice(0, 20)));
    throw new Error(
      `the replicas of partition ${partition} show ${values} for the ${type} ${name}, put at ${putAtMs ?? 0}`,
    );
  }
}

/** Puts keys that expire within the run. None is left at rest, whatever has become of its writer. */
export class ExpiringKeys implements Client {
  readonly #scene: Scene;
  readonly #keys: Pick<Key, "name" | "type">[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    if (!scene.random.chance(0.3)) return;
    const key = {
      name: `expiring-${this.#keys.length}`,
      type: scene.random.oneOf<Typed>(["register", "multi"]),
    };
    this.#keys.push(key);
    const put = { ...putOf(key.name, "v", key.type), ttlMs: scene.random.oneOf([1_000, 10_000]) };
    scene.submit(node, put, {}, () => undefined);
  }

  check(): number {
    for (const { name, type } of this.#keys)
      if (this.#scene.demand("read", getOf(name, type)).values.length > 0)
        throw new Error(`the ${type} ${name} has not expired`);
    return this.#keys.length;
  }
}
