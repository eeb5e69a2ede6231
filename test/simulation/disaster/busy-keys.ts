/** Clients that write the same few keys before, between and after the losses. */
import { DataType } from "../../../src/crdt/index.js";
import type { Action, KeyAddress, Operation } from "../../../src/replication/index.js";
import { deleteOf, getOf, putOf, type RunningNode, type Typed } from "../../../src/simulator/index.js";
import { BUCKET } from "../../../src/simulator/plan/operations.js";
import type { Client, Scene } from "./scene.js";

/** Each add has a digit of its own in the value of its counter, which says how often it was applied. */
const BASE = 4;
const ADDS_A_COUNTER = 24;
const NAMES = ["a", "b", "c"];
/** A node that has just started stamps up to a second ahead, so its write may win over those that follow. */
const STAMPS_AHEAD_MS = 2_000;
/** An operation that has failed may be applied until its timeout has passed. */
const TIMEOUT_MS = 5_000;

interface Write {
  readonly beganAtMs: number;
  acknowledgedAtMs?: number;
}

/** An add counts once, however often it is repeated. A loss may take it, or its request id. */
export class Counters implements Client {
  readonly #scene: Scene;
  readonly #adds: (Write & { attempts: number })[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    const last = this.#adds.at(-1);
    const isRetry = last?.attempts === 1 && scene.nowMs - last.beganAtMs < 1_000 && scene.random.chance(0.4);
    const add: Write & { attempts: number } = isRetry ? last : { beganAtMs: scene.nowMs, attempts: 0 };
    if (!isRetry) this.#adds.push(add);
    add.attempts++;
    const number = this.#adds.length - 1;
    const operation = updateOf(counterOf(number), { kind: "increment", amount: amountOf(number) });
    const requestId = (number + 1).toString(16).padStart(32, "0");
    scene.submit(node, operation, { requestId, isRetry }, ({ kind }) => {
      if (kind === "written") add.acknowledgedAtMs = scene.nowMs;
    });
  }

  check(): number {
    const scene = this.#scene;
    let total = 0;
    for (const [number, { acknowledgedAtMs, attempts, beganAtMs }] of this.#adds.entries()) {
      const address = counterOf(number);
      if (amountOf(number) === 1)
        total = Number(scene.demand("counter", { kind: "get", address, element: [] }).value);
      const times = Math.floor(total / amountOf(number)) % BASE;
      // A node that has forwarded the add repeats it, too, and all replicas may have lost its request id.
      const repeats = scene.hasUnharmedReplica(scene.cluster.partitionOf(address.key.toString())) ? 0 : 1;
      const [least, most] = scene.isAfterAllLosses(beganAtMs)
        ? [acknowledgedAtMs === undefined ? 0 : 1, 1]
        : [0, attempts + repeats];
      if (times < least || times > most)
        throw new Error(
          `add ${number} to ${address.key}, begun at ${beganAtMs} with ${attempts} attempts, counts ${times} times`,
        );
    }
    return this.#adds.filter((add) => isSafe(scene, add)).length;
  }
}

/**
 * Overwrites and deletes registers and multis, with the contexts of any earlier reads. After the losses, an old value of a register does not
 * win over a new one, and a sibling stays unless a later read has replaced it. At rest, a put replaces all that its client has read.
 */
export class Overwrites implements Client {
  readonly #scene: Scene;
  readonly #keys = NAMES.flatMap((name) =>
    (["register", "multi"] as const).map((type): OverwrittenKey => ({ name, type, reads: [], writes: [] })),
  );

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    const { name, reads, type, writes } = scene.random.oneOf(this.#keys);
    if (reads.length === 0 || scene.random.chance(0.4))
      return scene.submit(node, getOf(name, type), {}, (outcome) => {
        if (outcome.kind === "read") reads.push({ context: outcome.context, atMs: scene.nowMs });
      });
    const { atMs, context } = scene.random.oneOf(scene.random.chance(0.5) ? reads : reads.slice(-1));
    const value = context.length > 0 && scene.random.chance(0.2) ? undefined : String(writes.length);
    const write: Overwrite = { beganAtMs: scene.nowMs, readAtMs: atMs, value };
    writes.push(write);
    const operation = value === undefined ? deleteOf(name, type, context) : putOf(name, value, type, context);
    scene.submit(node, operation, {}, ({ kind }) => {
      if (kind === "written") write.acknowledgedAtMs = scene.nowMs;
    });
  }

  check(): number {
    return this.#keys.reduce((sum, key) => sum + this.#check(key), 0);
  }

  #check({ name, type, writes }: OverwrittenKey): number {
    const scene = this.#scene;
    const { context, values } = scene.demand("read", getOf(name, type));
    const shown = values.map(({ data }) => data.toString());
    const mayWinOver = (put: Overwrite, other: Overwrite): boolean =>
      type === "multi"
        ? other !== put && other.readAtMs > put.beganAtMs
        : other.value === shown[0] && endOf(other) + STAMPS_AHEAD_MS > put.beganAtMs;
    const puts = writes.filter((write) => write.value !== undefined && isSafe(scene, write));
    for (const put of puts)
      if (!shown.includes(put.value ?? "") && !writes.some((other) => mayWinOver(put, other)))
        throw new Error(
          `the ${type} ${name} shows [${shown}], and not ${put.value}, put at ${put.beganAtMs}`,
        );
    scene.demand("written", putOf(name, "last", type, context));
    const after = scene.demand("read", getOf(name, type)).values.map(({ data }) => data.toString());
    if (after.join() !== "last") throw new Error(`the ${type} ${name} shows [${after}] after a put at rest`);
    return puts.length;
  }
}

interface OverwrittenKey {
  readonly name: string;
  readonly type: Typed;
  readonly reads: { readonly context: Buffer; readonly atMs: number }[];
  readonly writes: Overwrite[];
}

interface Overwrite extends Write {
  readonly readAtMs: number;
  /** Undefined for a delete. */
  readonly value: string | undefined;
}

/** Adds and removes two members at a time. After the losses, an add stays unless a removal has ended later. At rest, a clear removes all. */
export class SetMembers implements Client {
  readonly #scene: Scene;
  readonly #address = addressOf(DataType.set, "s");
  readonly #writes: (Write & { readonly isAdd: boolean; readonly names: readonly string[] })[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    const isAdd = scene.random.chance(0.6);
    const names = NAMES.slice(0, 2).map((name) => `${name}${scene.random.below(8)}`);
    const write = { beganAtMs: scene.nowMs, isAdd, names };
    this.#writes.push(write);
    const members = names.map((name) => Buffer.from(name));
    const operation = updateOf(this.#address, { kind: isAdd ? "add-members" : "remove-members", members });
    scene.submit(node, operation, {}, ({ kind }) => {
      if (kind === "written") Object.assign(write, { acknowledgedAtMs: scene.nowMs });
    });
  }

  check(): number {
    const scene = this.#scene;
    const address = this.#address;
    const isRemovedAfter = (name: string, atMs: number): boolean =>
      this.#writes.some((write) => !write.isAdd && write.names.includes(name) && endOf(write) > atMs);
    const bound = new Set(
      this.#writes
        .filter((write) => write.isAdd && isSafe(scene, write))
        .flatMap(({ beganAtMs, names }) => names.filter((name) => !isRemovedAfter(name, beganAtMs))),
    );
    for (const name of bound)
      if (!scene.demand("flag", { kind: "get", address, element: [Buffer.from(name)] }).isEnabled)
        throw new Error(`the set lacks its member ${name}`);
    scene.demand("written", updateOf(address, { kind: "clear" }));
    const { rows } = scene.demand("page", { kind: "list", address, path: [], after: undefined, limit: 100 });
    if (rows.length > 0) throw new Error(`the set has ${rows.length} members after a clear at rest`);
    return bound.size;
  }
}

function isSafe(scene: Scene, { acknowledgedAtMs, beganAtMs }: Write): boolean {
  return acknowledgedAtMs !== undefined && scene.isAfterAllLosses(beganAtMs);
}

function endOf({ acknowledgedAtMs, beganAtMs }: Write): number {
  return acknowledgedAtMs ?? beganAtMs + TIMEOUT_MS;
}

function counterOf(add: number): KeyAddress {
  return addressOf(DataType.counter, `c${Math.floor(add / ADDS_A_COUNTER)}`);
}

function amountOf(add: number): number {
  return BASE ** (add % ADDS_A_COUNTER);
}

function addressOf(type: DataType, key: string): KeyAddress {
  return { type, bucket: BUCKET, key: Buffer.from(key) };
}

function updateOf(address: KeyAddress, action: Action): Operation {
  return { kind: "update", address, changes: [{ path: [], action }] };
}
