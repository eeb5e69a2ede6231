/**
 * One member with a simulated disk, whose peers are played by the test. Nothing runs in it but the part that a test builds on its
 * environment, so every message and every timer is of that part.
 */
import { AccessList } from "../../../src/access/index.js";
import { actorOf, HybridClock, VersionVector } from "../../../src/causality/index.js";
import { FEATURE_LEVEL, type Message } from "../../../src/codec/index.js";
import { DotJournal, PartitionReplica, PartitionSketch, SketchItems } from "../../../src/replica/index.js";
import {
  BucketPolicies,
  Calls,
  Counters,
  type Environment,
  LayoutFence,
  PeerLinks,
} from "../../../src/replication/index.js";
import type { Runtime, Store } from "../../../src/runtime/index.js";
import { type SimulatedHost, SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { GroupCommit } from "../../../src/storage/index.js";
import { createLayout, type Layout, LayoutView, type Member } from "../../../src/topology/index.js";

export const INCARNATION = 7;
const ROUND_TRIP_MS = 10;

export type CallReply = Parameters<Calls["reply"]>[1];
type Sent<T extends Message["type"]> = Extract<Message, { type: T }> & { readonly to: number };

interface Shape {
  /** The number of the member itself. */
  readonly self?: number;
  readonly partitions?: number;
  /** In each region. Left out: every member holds every partition. */
  readonly replicas?: number;
}

export class LoneMember {
  readonly world = new SimulatedWorld(1);
  readonly host: SimulatedHost;
  readonly environment: Environment;
  view: LayoutView;
  /** Members that it does not believe to be alive. */
  readonly dead = new Set<number>();
  /** Members to which it has no link. */
  readonly unlinked = new Set<number>();
  /** Of members that have another version than this one. */
  readonly features = new Map<number, number>();
  readonly incarnations = new Map<number, number>();
  isDiscovering = false;
  clockDrift: string | undefined;
  seesEnoughClocks = true;
  /** Which messages find their queue full. */
  refuses: (message: Message, to: number) => boolean = () => false;
  /** What a peer answers after a round trip. Undefined: nothing. */
  answers: (message: Message, to: number) => CallReply | undefined = () => undefined;
  /** Called with each layout that a part wants the member to go by. */
  adopts: (layout: Layout) => void = (layout) => void this.adopted.push(layout);
  readonly adopted: Layout[] = [];
  readonly resets: { readonly peer: number; readonly reason: string }[] = [];
  /** The fields of each line that was logged as an error. */
  readonly errors: object[] = [];
  readonly replicas = new Map<number, PartitionReplica>();
  readonly #sent: Sent<Message["type"]>[] = [];
  readonly #dirty = new Set<PartitionReplica>();

  /** Members are numbered from 1, region by region. */
  constructor(
    byRegion: Readonly<Record<string, number>>,
    { partitions = 1, replicas, self = 1 }: Shape = {},
  ) {
    const regions = Object.entries(byRegion).flatMap(([region, count]) => Array<string>(count).fill(region));
    const members = regions.map((region, index) => memberOf(index + 1, region));
    const replicasPerRegion = replicas ?? Math.max(...Object.values(byRegion));
    this.view = new LayoutView(
      createLayout({ clusterId: "lone", partitionCount: partitions, replicasPerRegion, members }),
    );
    const member = this.view.memberByNumber(self);
    if (member === undefined) throw new Error(`there is no member ${self}`);
    this.host = this.world.addNode(self, { region: member.region });
    this.environment = this.#environment(member, this.host.runtime);
    const journal = new DotJournal(this.environment.commit);
    for (let partition = 0; partition < partitions; partition++) this.#open(partition, journal);
  }

  get layout(): Layout {
    return this.view.layout;
  }

  goBy(changes: Partial<Layout>): void {
    this.view = new LayoutView({ ...this.layout, ...changes });
  }

  replica(partition = 0): PartitionReplica {
    const replica = this.replicas.get(partition);
    if (replica === undefined) throw new Error(`there is no replica of partition ${partition}`);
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

  /** Returns what was sent since the last call, in order. */
  take(): Sent<Message["type"]>[] {
    return this.#sent.splice(0);
  }

  /** Returns the messages of one type that were sent since the last call, and drops the others. */
  takeOnly<T extends Message["type"]>(type: T): Sent<T>[] {
    return this.take().filter((message): message is Sent<T> & Sent<Message["type"]> => message.type === type);
  }

  #send(to: number, message: Message): boolean {
    if (this.unlinked.has(to) || this.refuses(message, to)) return false;
    this.#sent.push({ ...message, to });
    const reply = this.answers(message, to);
    if (reply !== undefined)
      this.world.time.schedule(ROUND_TRIP_MS, () => this.environment.calls.reply(to, reply));
    return true;
  }

  #environment(self: Member, runtime: Runtime): Environment {
    const { clock, timers } = runtime;
    const links = new PeerLinks(runtime);
    links.isUp = (peer) => !this.unlinked.has(peer);
    links.send = (peer, message) => this.#send(peer, message);
    links.answer = (peer, _generation, reply) => this.#send(peer, reply);
    links.reset = (peer, reason) => void this.resets.push({ peer, reason });
    const lone = this;
    const ignore = (): void => undefined;
    const others = (members: readonly number[]): number[] =>
      members.filter((number) => number !== self.number);
    return {
      self,
      actor: actorOf(self.number, INCARNATION),
      get view() {
        return lone.view;
      },
      fence: new LayoutFence(() => this.layout.version),
      configured: this.layout,
      clock,
      timers,
      log: { debug: ignore, info: ignore, warn: ignore, error: (fields) => void this.errors.push(fields) },
      hlc: new HybridClock(() => clock.wallMs()),
      commit: this.#commit(runtime),
      links,
      calls: new Calls(links),
      liveness: {
        isAlive: (member) => !this.dead.has(member),
        get isDiscovering() {
          return lone.isDiscovering;
        },
        roundTripMs: () => ROUND_TRIP_MS,
        incarnationOf: (member) => this.incarnations.get(member) ?? 0,
        featuresOf: (member) => this.features.get(member) ?? FEATURE_LEVEL,
        learn: ignore,
        clockDrift: () => this.clockDrift,
        expiryNowMs: () => clock.wallMs(),
        commonPastMs: () =>
          this.seesEnoughClocks && this.clockDrift === undefined ? clock.wallMs() : undefined,
      },
      counters: new Counters(),
      buckets: new BucketPolicies({ defaultTtlsMs: new Map(), maxSiblings: 100 }, new AccessList()),
      adoptLayout: (layout) => this.adopts(layout),
      failStorage: (message) => {
        throw new Error(message);
      },
      replica: (partition) => this.replicas.get(partition),
      partitionsInDoubt: () => [],
      replicaPeers: (partition) => ({
        others: others(this.view.replicaSet(partition)),
        local: others(this.view.replicasIn(partition, self.region)),
      }),
    };
  }

  #commit({ disk, timers }: Runtime): GroupCommit {
    let store: Store | undefined;
    disk.openStore((_error, opened) => {
      store = opened;
    });
    this.runFor(100);
    if (store === undefined) throw new Error("the store did not open");
    const settings = { fsync: "always", fsyncIntervalMs: 100, cacheBytes: 0 } as const;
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

  #open(partition: number, journal: DotJournal): void {
    const { commit, hlc } = this.environment;
    const record = { clock: new VersionVector(), floor: new VersionVector(), doubt: undefined };
    const sketch = new PartitionSketch(new SketchItems("lone"), "empty");
    const markDirty = (replica: PartitionReplica): void => {
      this.#dirty.add(replica);
      commit.touch();
    };
    const parts = { commit, journal, hlc, markDirty, reportDamage: () => undefined };
    this.replicas.set(partition, new PartitionReplica(partition, record, sketch, parts));
  }
}

function memberOf(number: number, region: string): Member {
  const at = (base: number): string => `127.0.0.1:${base + number}`;
  const name = `${region}-${number}`;
  const addresses = { clientAddress: at(1000), peerAddress: at(2000), adminAddress: at(3000) };
  return { number, nodeId: name, region, zone: "a", host: name, ...addresses };
}
