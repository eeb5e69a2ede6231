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
  LiveLoad,
  PeerLinks,
  ThoroughLooks,
} from "../../../src/replication/index.js";
import type { Log, Store } from "../../../src/runtime/index.js";
import { type SimulatedHost, SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { GroupCommit } from "../../../src/storage/index.js";
import { createLayout, type Layout, LayoutView, type Member } from "../../../src/topology/index.js";

export const INCARNATION = 7;
/** The actor of all writes that name no other one. */
export const WRITER = actorOf(2, INCARNATION);
const ITEMS = new SketchItems("scripted");
/** The disk has taken a batch after this time. */
const SETTLE_MS = 50;
const ROUND_TRIP_MS = 10;

type ReplicaSets = readonly (readonly number[])[];
type CallReply = Parameters<Calls["reply"]>[1];
type MessageOf<T extends Message["type"]> = Extract<Message, { type: T }>;
type Sent<T extends Message["type"]> = MessageOf<T> & { readonly to: number };

interface Shape {
  /** The number of the node itself. */
  readonly self?: number;
  readonly partitions?: number;
  /** Each region has so many replicas of a partition. By default every member holds every partition. */
  readonly replicas?: number;
}

interface ScriptedOptions {
  /** The region of each member. Members are numbered from 1. Default: four members in one region. */
  readonly regions?: readonly string[];
  readonly number?: number;
  /** The node is configured with this layout. By default it is one of a single partition. */
  readonly configured?: Layout;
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
  readonly incarnations = new Map<number, number>();
  /** A part has asked the node to go by these layouts. */
  readonly adopted: Layout[] = [];
  readonly resets: { readonly peer: number; readonly reason: string }[] = [];
  view: LayoutView;
  isDiscovering = false;
  clockDrift: string | undefined;
  seesEnoughClocks = true;
  /** The messages for which this holds find their queue full. */
  refuses: (message: Message, to: number) => boolean = () => false;
  /** A peer gives this answer after a round trip, or none if it is undefined. */
  answers: (message: Message, to: number) => CallReply | undefined = () => undefined;
  adopts: (layout: Layout) => void = (layout) => void this.adopted.push(layout);
  onSend: (to: number, message: Message) => void = () => undefined;
  readonly #first: Layout;
  readonly #journal: DotJournal;
  readonly #dirty = new Set<PartitionReplica>();

  /** @param replicaSets the members that hold each partition */
  constructor(replicaSets: ReplicaSets, options: ScriptedOptions = {}) {
    const { regions = ["eu", "eu", "eu", "eu"], number = 1, world = new SimulatedWorld(1) } = options;
    const self = memberOf(number, regions[number - 1] ?? "eu");
    this.world = world;
    this.host = world.addNode(number, { region: self.region });
    this.#first = options.configured ?? layoutOf(regions, 1, 1);
    this.view = new LayoutView(this.#first);
    this.environment = this.#environmentOf(self);
    this.#journal = new DotJournal(this.environment.commit);
    this.place(replicaSets);
  }

  /**
   * Builds a node whose partitions are placed as in a real cluster. Members are numbered from 1, region by region. The node has a
   * replica of every partition, so that a test may move any of them here.
   */
  static among(byRegion: Readonly<Record<string, number>>, shape: Shape = {}): ScriptedNode {
    const { partitions = 1, replicas = Math.max(...Object.values(byRegion)), self = 1 } = shape;
    const regions = Object.entries(byRegion).flatMap(([region, count]) => Array<string>(count).fill(region));
    const configured = layoutOf(regions, partitions, replicas);
    const node = new ScriptedNode(alike(partitions, [self]), { regions, number: self, configured });
    node.view = new LayoutView(configured);
    return node;
  }

  get layout(): Layout {
    return this.view.layout;
  }

  /** The node goes by a changed layout, and keeps the replicas that it has. */
  goBy(changes: Partial<Layout>): void {
    this.view = new LayoutView({ ...this.layout, ...changes });
  }

  /** The node goes by another layout. It opens the replicas that are new, and gives up those that have left. */
  place(replicaSets: ReplicaSets, more: Partial<Layout> = {}): void {
    this.view = new LayoutView({ ...this.#first, partitionCount: replicaSets.length, replicaSets, ...more });
    const held = this.view.partitionsOf(this.environment.self.number);
    for (const partition of this.replicas.keys())
      if (!held.includes(partition)) {
        this.replicas.get(partition)?.giveUp();
        this.replicas.delete(partition);
      }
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

  /** Returns how long it took until the condition held. */
  timeUntil(condition: () => boolean, withinMs: number): number {
    const { time } = this.world;
    const startMs = time.nowMs;
    if (!time.runUntil(condition, withinMs)) throw new Error(`it did not happen within ${withinMs} ms`);
    return time.nowMs - startMs;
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

  /**
   * Removes the messages of a type from `sent`, and returns them with their receivers in `to`. A request for audit cells has a
   * field of that name itself, and keeps it.
   */
  take<T extends Message["type"]>(type: T): Sent<T>[] {
    const isOfType = (message: Message): message is MessageOf<T> => message.type === type;
    const all = this.sent.splice(0);
    this.sent.push(...all.filter(({ message }) => !isOfType(message)));
    return all.flatMap(({ to, message }) => (isOfType(message) ? [{ to, ...message }] : []));
  }

  /** Removes all messages from `sent`, and returns them with their receivers. */
  takeAll(): Sent<Message["type"]>[] {
    return this.sent.splice(0).map(({ to, message }) => ({ to, ...message }));
  }

  /** Returns the fields of each line that was logged as an error. */
  get errors(): object[] {
    return this.logged.filter(({ level }) => level === "error").map(({ fields }) => fields);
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
      actor: actorOf(self.number, INCARNATION),
      get view() {
        return node.view;
      },
      fence: new LayoutFence(() => this.view.layout.version),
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
        isFlapping: () => false,
        hasFlapped: () => false,
        health: () => ({ silentMs: 0 }),
        silentMs: (member) => (this.dead.has(member) ? Number.POSITIVE_INFINITY : 0),
        isComparingClocks: false,
        hasStoodStill: false,
        get isDiscovering() {
          return node.isDiscovering;
        },
        roundTripMs: () => ROUND_TRIP_MS,
        incarnationOf: (member) => this.incarnations.get(member) ?? 0,
        featuresOf: (member) => this.features.get(member) ?? FEATURE_LEVEL,
        learn: () => undefined,
        clockDrift: () => this.clockDrift,
        expiryNowMs: () => clock.wallMs(),
        commonPastMs: () =>
          this.seesEnoughClocks && this.clockDrift === undefined ? clock.wallMs() : undefined,
      },
      counters: new Counters(),
      buckets: new BucketPolicies({ defaultTtlsMs: new Map(), maxSiblings: 100 }, new AccessList()),
      live: new LiveLoad(clock),
      looks: new ThoroughLooks(clock),
      adoptLayout: (layout) => this.adopts(layout),
      failStorage: (message) => void this.failures.push(message),
      replica: (partition) => this.replicas.get(partition),
      contextMark: () => undefined,
      partitionsInDoubt: () =>
        [...this.replicas].flatMap(([partition, { doubt }]) => (doubt ? [partition] : [])),
      replicaPeers: (partition) => ({
        others: this.view.replicaSet(partition).filter((member) => member !== self.number),
        local: this.view.replicasIn(partition, self.region).filter((member) => member !== self.number),
      }),
    };
  }

  #links(): PeerLinks {
    const send = (to: number, message: Message): boolean => {
      if (this.unlinked.has(to) || this.refuses(message, to)) return false;
      this.sent.push({ to, message });
      this.onSend(to, message);
      const reply = this.answers(message, to);
      if (reply !== undefined)
        this.world.time.schedule(ROUND_TRIP_MS, () => this.environment.calls.reply(to, reply));
      return true;
    };
    return Object.assign(new PeerLinks(this.host.runtime, new Counters()), {
      send,
      answer: (to: number, _generation: number, reply: Message) => send(to, reply),
      isUp: (peer: number) => !this.unlinked.has(peer),
      isReceiving: () => false,
      reset: (peer: number, reason: string) => void this.resets.push({ peer, reason }),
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

function layoutOf(regions: readonly string[], partitionCount: number, replicasPerRegion: number): Layout {
  const members = regions.map((region, at) => memberOf(at + 1, region));
  return createLayout({ clusterId: "scripted", partitionCount, replicasPerRegion, members });
}

function memberOf(number: number, region: string): Member {
  const at = (base: number): string => `127.0.0.1:${base + number}`;
  const nodeId = `${region}-${number}`;
  const addresses = { clientAddress: at(1000), peerAddress: at(2000), adminAddress: at(3000) };
  return { number, nodeId, region, zone: "a", host: nodeId, ...addresses };
}
