/**
 * A node with real replicas on a simulated disk, and nothing that runs by itself. A test builds the part of replication that it is
 * about, and plays the peers: it reads what the node sends, and makes up what they answer.
 */
import { AccessList } from "../../../src/access/index.js";
import { type Actor, actorOf, HybridClock, VersionVector } from "../../../src/causality/index.js";
import {
  type Delta,
  encodeRowKey,
  FEATURE_LEVEL,
  type Message,
  type RowKey,
  type RowSnapshot,
} from "../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../src/crdt/index.js";
import { DotJournal, PartitionReplica, PartitionSketch, SketchItems } from "../../../src/replica/index.js";
import {
  BucketPolicies,
  Calls,
  Counters,
  type Environment,
  LayoutFence,
  PeerLinks,
} from "../../../src/replication/index.js";
import type { Log, Store } from "../../../src/runtime/index.js";
import { type SimulatedHost, SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { GroupCommit } from "../../../src/storage/index.js";
import { createLayout, type Layout, LayoutView, type Member } from "../../../src/topology/index.js";

/** The actor of all writes that name no other one. */
export const WRITER = actorOf(2, 7);
const ITEMS = new SketchItems("scripted");
/** The disk has taken a batch after this time. */
const SETTLE_MS = 50;

type ReplicaSets = readonly (readonly number[])[];
type MessageOf<T extends Message["type"]> = Extract<Message, { type: T }>;

interface ScriptedOptions {
  /** The region of each member. Members are numbered from 1. Default: four members in one region. */
  readonly regions?: readonly string[];
  readonly number?: number;
  readonly world?: SimulatedWorld;
}

export function rowOf(key: string): RowKey {
  return encodeRowKey(DataType.multi, "b", Buffer.from(key));
}

/** The clock that covers so many dots of `WRITER`. */
export function clockAt(counter: number): VersionVector {
  return VersionVector.from(counter === 0 ? [] : [[WRITER, counter]]);
}

/** A row as a peer shows it that holds this dot of `WRITER`. */
export function shownRow(key: string, counter: number, value = "v"): RowSnapshot {
  const live = [{ actor: WRITER, counter, payload: payloadOf(counter, value) }];
  return { rowKey: rowOf(key), live, ahead: ABSENT_ROW.ahead };
}

/** A put that replaces nothing. Its stamp is its counter. */
export function deltaOf(partition: number, key: string, counter: number, value = "v", actor = WRITER): Delta {
  const payload = payloadOf(counter, value);
  const dot = { partition, actor, counter, hlc: payload.hlc, rowKey: rowOf(key) };
  return { ...dot, requestId: undefined, following: 0, payload, replaced: [] };
}

/** Keys that sort as their numbers do. */
export function keysUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `k${String(at).padStart(4, "0")}`);
}

/** So many partitions, each of which has these replicas. */
export function alike(count: number, replicas: readonly number[]): ReplicaSets {
  return Array.from({ length: count }, () => replicas);
}

export class ScriptedNode {
  readonly world: SimulatedWorld;
  readonly host: SimulatedHost;
  readonly environment: Environment;
  readonly replicas = new Map<number, PartitionReplica>();
  readonly sent: { readonly to: number; readonly message: Message }[] = [];
  readonly logged: { readonly level: keyof Log; readonly fields: object; readonly message: string }[] = [];
  /** The reasons for which the node would have ended. */
  readonly failures: string[] = [];
  /** Members that this node does not believe to be alive. */
  readonly dead = new Set<number>();
  /** Members whose link takes no message. */
  readonly unlinked = new Set<number>();
  /** The feature levels of members that run an earlier version. */
  readonly features = new Map<number, number>();
  isDiscovering = false;
  onSend: (to: number, message: Message) => void = () => undefined;
  readonly #first: Layout;
  readonly #journal: DotJournal;
  readonly #dirty = new Set<PartitionReplica>();
  #view: LayoutView;

  /** @param replicaSets the members that hold each partition */
  constructor(replicaSets: ReplicaSets, options: ScriptedOptions = {}) {
    const { regions = ["eu", "eu", "eu", "eu"], number = 1, world = new SimulatedWorld(1) } = options;
    const members = regions.map((region, at) => memberOf(at + 1, region));
    const self = memberOf(number, regions[number - 1] ?? "eu");
    this.world = world;
    this.host = world.addNode(number, { region: self.region });
    this.#first = createLayout({ clusterId: "scripted", partitionCount: 1, replicasPerRegion: 1, members });
    this.#view = new LayoutView(this.#first);
    this.environment = this.#environmentOf(self);
    this.#journal = new DotJournal(this.environment.commit);
    this.place(replicaSets);
  }

  /** The node goes by another layout. It opens the replicas that are new, and gives up those that have left. */
  place(replicaSets: ReplicaSets, more: Partial<Layout> = {}): void {
    this.#view = new LayoutView({ ...this.#first, partitionCount: replicaSets.length, replicaSets, ...more });
    const held = this.#view.partitionsOf(this.environment.self.number);
    for (const partition of this.replicas.keys())
      if (!held.includes(partition)) this.replicas.delete(partition);
    for (const partition of held) if (!this.replicas.has(partition)) this.#open(partition);
  }

  replica(partition = 0): PartitionReplica {
    const replica = this.replicas.get(partition);
    if (replica === undefined) throw new Error(`partition ${partition} is not held`);
    return replica;
  }

  runFor(ms: number): void {
    this.world.time.runFor(ms);
  }

  /** Lets the disk take what waits for it. */
  settle(): void {
    this.runFor(SETTLE_MS);
  }

  /** Applies the next puts of an actor, one for each key. They are not durable yet. */
  apply(partition: number, keys: readonly string[], value = "v", actor: Actor = WRITER): void {
    const replica = this.replica(partition);
    for (const key of keys)
      replica.apply(deltaOf(partition, key, replica.clock.get(actor) + 1, value, actor));
  }

  /** Applies puts, and waits until they are durable. */
  write(partition: number, keys: readonly string[], value = "v", actor: Actor = WRITER): void {
    this.apply(partition, keys, value, actor);
    this.settle();
  }

  /** The rows go, and the clock still covers them. The sketch knows of it, as it does after a scrub. */
  lose(partition: number, keys: readonly string[]): void {
    const { rows } = this.replica(partition);
    for (const key of keys) rows.write(rowOf(key), rows.readPending(rowOf(key)), ABSENT_ROW);
    this.settle();
  }

  /** Flips a bit in the record of a row. The node notices when it next reads the row. */
  rot(key: string): void {
    const isRow = (stored: Buffer): boolean =>
      stored[0] === 0x72 && stored.toString("latin1").endsWith(rowOf(key));
    if (this.host.disk.flipBit(isRow) === undefined) throw new Error(`row ${key} is not on the disk`);
  }

  /** Those of the keys whose rows show a value. */
  present(partition: number, keys: readonly string[]): string[] {
    return keys.filter((key) => this.replica(partition).rows.readPending(rowOf(key)).live.length > 0);
  }

  /** Removes the messages of a type from `sent`, and returns them with their receivers. */
  take<T extends Message["type"]>(type: T): (MessageOf<T> & { readonly peer: number })[] {
    const isOfType = (message: Message): message is MessageOf<T> => message.type === type;
    const all = this.sent.splice(0);
    this.sent.push(...all.filter(({ message }) => !isOfType(message)));
    return all.flatMap(({ to, message }) => (isOfType(message) ? [{ ...message, peer: to }] : []));
  }

  /** The counters that are not zero. */
  get counts(): Record<string, number> {
    return Object.fromEntries(
      Object.entries(this.environment.counters.snapshot()).filter(([, count]) => count > 0),
    );
  }

  #open(partition: number): void {
    const { commit, hlc } = this.environment;
    const record = { clock: new VersionVector(), floor: new VersionVector(), doubt: undefined };
    const replica = new PartitionReplica(partition, record, new PartitionSketch(ITEMS, "empty"), {
      commit,
      journal: this.#journal,
      hlc,
      markDirty: (changed) => {
        this.#dirty.add(changed);
        commit.touch();
      },
      reportDamage: () => undefined,
    });
    this.replicas.set(partition, replica);
  }

  #environmentOf(self: Member): Environment {
    const { clock, timers } = this.host.runtime;
    const links = this.#links();
    const node = this;
    const line = (level: keyof Log) => (fields: object, message: string) =>
      void this.logged.push({ level, fields, message });
    return {
      self,
      actor: actorOf(self.number, 7),
      get view() {
        return node.#view;
      },
      fence: new LayoutFence(() => this.#view.layout.version),
      configured: this.#first,
      clock,
      timers,
      log: { debug: line("debug"), info: line("info"), warn: line("warn"), error: line("error") },
      hlc: new HybridClock(() => clock.wallMs()),
      commit: this.#commit(),
      links,
      calls: new Calls(links),
      liveness: {
        isAlive: (member) => !this.dead.has(member),
        get isDiscovering() {
          return node.isDiscovering;
        },
        roundTripMs: () => 1,
        incarnationOf: () => 0,
        featuresOf: (member) => this.features.get(member) ?? FEATURE_LEVEL,
        learn: () => undefined,
        clockDrift: () => undefined,
        expiryNowMs: () => clock.wallMs(),
        commonPastMs: () => undefined,
      },
      counters: new Counters(),
      buckets: new BucketPolicies({ defaultTtlsMs: new Map(), maxSiblings: 100 }, new AccessList()),
      adoptLayout: () => undefined,
      failStorage: (message) => void this.failures.push(message),
      replica: (partition) => this.replicas.get(partition),
      partitionsInDoubt: () =>
        [...this.replicas].flatMap(([partition, { doubt }]) => (doubt ? [partition] : [])),
      replicaPeers: (partition) => ({
        others: this.#view.replicaSet(partition).filter((member) => member !== self.number),
        local: this.#view.replicasIn(partition, self.region).filter((member) => member !== self.number),
      }),
    };
  }

  #links(): PeerLinks {
    const send = (to: number, message: Message): boolean => {
      if (this.unlinked.has(to)) return false;
      this.sent.push({ to, message });
      this.onSend(to, message);
      return true;
    };
    return Object.assign(new PeerLinks(this.host.runtime), {
      send,
      answer: (to: number, _generation: number, reply: Message) => send(to, reply),
      isUp: (peer: number) => !this.unlinked.has(peer),
      isReceiving: () => false,
    });
  }

  #commit(): GroupCommit {
    const { disk, timers } = this.host.runtime;
    let store: Store | undefined;
    disk.openStore((_error, opened) => {
      store = opened;
    });
    this.settle();
    if (store === undefined) throw new Error("the store did not open");
    const settings = { fsync: "always", fsyncIntervalMs: 100, cacheBytes: 2 ** 20 } as const;
    return new GroupCommit(store, timers, settings, {
      beforeCommit: () => {
        for (const replica of this.#dirty) replica.save();
        this.#dirty.clear();
      },
      afterCommit: () => undefined,
      onFailed: (error) => {
        throw error;
      },
    });
  }
}

function payloadOf(counter: number, value: string) {
  return {
    hlc: BigInt(counter),
    isTombstone: false,
    encoding: 0,
    expiresAtMs: 0,
    data: Buffer.from(value),
  } as const;
}

function memberOf(number: number, region: string): Member {
  const at = (base: number): string => `127.0.0.1:${base + number}`;
  const nodeId = `n${number}`;
  const addresses = { clientAddress: at(1000), peerAddress: at(2000), adminAddress: at(3000) };
  return { number, nodeId, region, zone: "a", host: nodeId, ...addresses };
}
