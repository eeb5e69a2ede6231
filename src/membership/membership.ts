/**
 * The node's view of its peers: handshakes, heartbeats, incarnations and clock drift. It tells the rest of the node when
 * a peer comes or goes.
 */
import type { HybridClock } from "../causality/index.js";
import type { HeartbeatMessage } from "../codec/index.js";
import type { PeerLinks } from "../replication/index.js";
import type { PeerHello, Runtime, Timer } from "../runtime/index.js";
import type { Layout, LayoutView } from "../topology/index.js";
import { ClockCheck } from "./clock-check.js";
import { FAILURE_TIMEOUT_MS, FailureDetector, HEARTBEAT_MS, type PeerHealth } from "./failure-detector.js";
import { isAboutMembers, isCredible, type Refusal, readRefusal, refusalText, refuseHello } from "./hello.js";

/**
 * Peers that say "another live process is you" may be wrong for a moment, while they have not noticed that an old link of
 * ours is gone. A node that nobody takes for itself ends; one that has a link with anybody goes on, for the peer that
 * refuses it may be the one that is wrong. The same goes for "you were removed", from who has no later layout than ours.
 */
const SHUNNED_FOR_MS = 10_000;
/** How long an IN_USE refusal counts. A peer that can be reached repeats it at each dial, well within this time. */
const IN_USE_LASTS_MS = 5_000;

/** After so long between two of its own heartbeats, a node may take peers for silent that were not. */
const STOOD_STILL_MS = FAILURE_TIMEOUT_MS - 2 * HEARTBEAT_MS;

/** How long a refused stranger is remembered. It dials again within seconds, unless it is gone. */
const STRANGER_MS = 10_000;
/** Anybody may claim any number. */
const STRANGERS_MAX = 100;

interface Stranger {
  readonly nodeId: string;
  readonly reason: string;
  readonly atMs: number;
}

interface MembershipEvents {
  peerUp(peer: number): void;
  peerDown(peer: number): void;
  /** A newer incarnation of a peer: to be remembered durably. */
  learned(peer: number, incarnation: number): void;
  /** A peer knows a newer incarnation of us. */
  incarnationBehind(known: number, message: string): void;
  /** Another live process is this node, say all peers that answer. */
  identityRefused(message: string): void;
  /**
   * This node was removed from the cluster.
   *
   * @param staying those known to be members still
   * @param isComplete whether `staying` names all members. The first release does not say who its members are.
   */
  removed(message: string, staying: ReadonlySet<number>, isComplete: boolean): void;
}

interface MembershipSettings {
  readonly self: PeerHello;
  readonly view: LayoutView;
  readonly maxClockDriftMs: number;
  /** From the store. */
  readonly incarnations: ReadonlyMap<number, number>;
}

export class Membership {
  readonly #runtime: Runtime;
  #settings: MembershipSettings;
  readonly #links: PeerLinks;
  readonly #hlc: HybridClock;
  readonly #events: MembershipEvents;
  readonly #detector = new FailureDetector();
  readonly #clockCheck: ClockCheck;
  readonly #incarnations: Map<number, number>;
  readonly #instances = new Map<number, string>();
  /** Of the last link with each. */
  readonly #linkIncarnations = new Map<number, number>();
  readonly #features = new Map<number, number>();
  readonly #refusals = new Map<number, string>();
  /** Nodes whose last Hello this node has refused, by the number that they claim. */
  readonly #strangers = new Map<number, Stranger>();
  /** Since when peers say that this node is not who it says, or is no member, while none has a link with us. */
  #shunnedSinceMs: number | undefined;
  /** When a peer has last said that another live process is this node. */
  #inUseAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  #beatAtMs = Number.POSITIVE_INFINITY;
  #beatAtWallMs = Number.POSITIVE_INFINITY;
  /** For how much more of its own running time the node doubts that silent peers are away. */
  #waryMs = 0;
  #startedAtMs = Number.POSITIVE_INFINITY;
  #hasComparedClocks = false;
  #hasFirstStamp = false;

  constructor(
    runtime: Runtime,
    settings: MembershipSettings,
    links: PeerLinks,
    hlc: HybridClock,
    events: MembershipEvents,
  ) {
    this.#runtime = runtime;
    this.#settings = settings;
    this.#links = links;
    this.#hlc = hlc;
    this.#events = events;
    this.#clockCheck = new ClockCheck(runtime, this.#detector, () => this.#settings);
    this.#incarnations = new Map(settings.incarnations);
  }

  start(): void {
    this.#startedAtMs = this.#nowMs();
    this.#noteBeat();
    this.#timer = this.#runtime.timers.every(HEARTBEAT_MS, () => this.#beat());
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** The node goes by a later layout from now on. */
  layoutChanged(view: LayoutView): void {
    this.#settings = { ...this.#settings, view };
  }

  /** The time since it started. */
  get ageMs(): number {
    return this.#nowMs() - this.#startedAtMs;
  }

  /** It started so short ago that it may not know yet who is there. */
  get isNew(): boolean {
    return this.ageMs < FAILURE_TIMEOUT_MS;
  }

  /** Whether the node has just started, and cannot judge its clock yet. */
  get isComparingClocks(): boolean {
    this.#hasComparedClocks ||= !this.isNew || this.#clockCheck.isSettled;
    return !this.#hasComparedClocks;
  }

  /** Peers say that another live process is this node, and none has a link with it. What it writes may never reach them. */
  get mayBeDuplicate(): boolean {
    return this.#shunnedSinceMs !== undefined && this.#nowMs() - this.#inUseAtMs < IN_USE_LASTS_MS;
  }

  /** It may yet reach peers that it has not reached since it started. */
  get isDiscovering(): boolean {
    return this.isNew && !this.#settings.view.layout.members.every(({ number }) => this.hasMet(number));
  }

  /** Whether it has had a link with this member since it started. */
  hasMet(member: number): boolean {
    return member === this.#settings.self.number || this.#linkIncarnations.has(member);
  }

  /** The process stood still so short ago that peers which are well may not have a link with it again. */
  get hasStoodStill(): boolean {
    // A request may be read before the first heartbeat after a pause.
    return this.#sinceBeatMs() > STOOD_STILL_MS || this.#waryMs > 0;
  }

  isAlive(member: number): boolean {
    return member === this.#settings.self.number || this.#detector.isAlive(member, this.#nowMs());
  }

  isFlapping(member: number): boolean {
    return this.#detector.isFlapping(member, this.#nowMs());
  }

  hasFlapped(member: number): boolean {
    return this.#detector.hasFlapped(member, this.#nowMs());
  }

  roundTripMs(member: number): number {
    return member === this.#settings.self.number ? 0 : this.#detector.roundTripMs(member);
  }

  health(member: number): PeerHealth {
    return this.#detector.health(member, this.#nowMs(), this.#runtime.clock.wallMs());
  }

  /** For how long nothing was heard of a member, since the start at most; 0 while it is alive. */
  silentMs(member: number): number {
    if (this.isAlive(member)) return 0;
    const { silentMs } = this.health(member);
    return silentMs > 0 ? silentMs : Math.max(0, this.ageMs);
  }

  incarnationOf(member: number): number {
    return this.#incarnations.get(member) ?? 0;
  }

  /** The level of features that a member named when its link came up; 0 before. */
  featuresOf(member: number): number {
    return this.#features.get(member) ?? 0;
  }

  clockDrift(): string | undefined {
    return this.#clockCheck.drift();
  }

  expiryNowMs(): number {
    return this.#clockCheck.nowMs();
  }

  commonPastMs(): number | undefined {
    return this.#clockCheck.commonPastMs();
  }

  /** Why a peer may have no link with us; undefined when it may. */
  refusal(hello: PeerHello): string | undefined {
    const { self, view } = this.#settings;
    const refusal = refuseHello(hello, self, view, {
      incarnation: this.incarnationOf(hello.number),
      instance: this.#instances.get(hello.number),
      instanceIncarnation: this.#linkIncarnations.get(hello.number),
      isLive: this.#links.isUp(hello.number) && this.isAlive(hello.number),
    });
    if (refusal === undefined) this.#strangers.delete(hello.number);
    else this.#noteStranger(hello, refusal);
    return refusal;
  }

  /**
   * A peer tells of a newer incarnation. Its own link tells us, too, but maybe later: until then nothing counts that
   * still comes from the one before.
   */
  learn(member: number, incarnation: number): void {
    const { self, view } = this.#settings;
    if (member === self.number) {
      if (incarnation > self.incarnation && isCredible(incarnation, self))
        this.#events.incarnationBehind(incarnation, "a peer knows a newer incarnation of this node");
      return;
    }
    if (incarnation <= this.incarnationOf(member) || !isCredible(incarnation, self)) return;
    if (view.memberByNumber(member) === undefined) return;
    this.#incarnations.set(member, incarnation);
    this.#events.learned(member, incarnation);
    if (this.#links.isUp(member)) this.#links.reset(member, "a newer incarnation of it is known");
  }

  /** The link with this peer is of its newest incarnation: what comes over an older one is of a past that is over. */
  isCurrent(peer: number): boolean {
    return (this.#linkIncarnations.get(peer) ?? 0) >= this.incarnationOf(peer);
  }

  linkUp(hello: PeerHello): void {
    this.#linkIncarnations.set(hello.number, hello.incarnation);
    this.#features.set(hello.number, hello.features);
    if (hello.incarnation > this.incarnationOf(hello.number)) {
      this.#incarnations.set(hello.number, hello.incarnation);
      this.#events.learned(hello.number, hello.incarnation);
    }
    this.#instances.set(hello.number, hello.instance);
    // The refusal was a warning, so its end is one, too.
    if (this.#refusals.delete(hello.number))
      this.#runtime.log.warn({ peer: hello.nodeId }, "a peer that had refused this node accepts it now");
    this.#shunnedSinceMs = undefined;
    this.#detector.linkUp(hello.number, this.#nowMs());
    this.#links.up(hello.number);
    this.#runtime.log.info({ peer: hello.nodeId }, "link up");
    this.#sendHeartbeat(hello.number);
    this.#events.peerUp(hello.number);
  }

  linkDown(peer: number): void {
    if (!this.#links.isUp(peer)) return;
    this.#detector.linkDown(peer, this.#nowMs());
    this.#links.down(peer);
    this.#runtime.log.info({ peer }, "link down");
    this.#events.peerDown(peer);
  }

  refused(peer: number, reason: string): void {
    if (this.#refusals.get(peer) !== reason)
      this.#runtime.log.warn({ peer, reason }, "a peer refuses this node");
    const refusal: Refusal = readRefusal(reason);
    if (refusal.kind === "incarnation" && isCredible(refusal.known, this.#settings.self))
      return this.#events.incarnationBehind(refusal.known, reason);
    this.#refusals.set(peer, reason);
    if (refusal.kind === "removed" && refusal.layoutVersion > this.#settings.view.layout.version)
      return this.#removed(peer, reason, refusal.members);
    if (refusal.kind === "other" || refusal.kind === "incarnation" || this.#isLinked()) {
      // A peer with a complaint of its own does not refute another one that knows a second process.
      if (this.#isLinked() || !this.mayBeDuplicate) this.#shunnedSinceMs = undefined;
      return;
    }
    this.#shunnedSinceMs ??= this.#nowMs();
    if (refusal.kind === "in-use") this.#inUseAtMs = this.#nowMs();
    if (this.#nowMs() - this.#shunnedSinceMs <= SHUNNED_FOR_MS) return;
    if (refusal.kind === "removed") this.#removed(peer, reason, refusal.members);
    else this.#events.identityRefused(reason);
  }

  /** A member has shown a later layout that is without this node. That counts like its refusal of a link. */
  removedBy({ members, version }: Layout): void {
    const message = `node ${this.#settings.self.nodeId} was removed from the cluster by layout ${version} or an earlier one`;
    this.#events.removed(message, new Set(members.map(({ number }) => number)), true);
  }

  #removed(peer: number, reason: string, named: ReadonlySet<number> | undefined): void {
    this.#events.removed(refusalText(reason), named ?? this.#likelyToStay(peer), named !== undefined);
  }

  /** A region is lost as a whole. So where the refusal names nobody, the other regions stay, and who refuses. */
  #likelyToStay(peer: number): ReadonlySet<number> {
    const { self, view } = this.#settings;
    const others = view.otherRegions(view.memberByNumber(self.number)?.region ?? "");
    return new Set([peer, ...others.flatMap((region) => view.membersIn(region).map(({ number }) => number))]);
  }

  /** The peers that refuse us, and why. */
  get refusals(): ReadonlyMap<number, string> {
    return this.#refusals;
  }

  /** Nodes that do not agree with this one about who the members are, as far as one of the two refuses the other. */
  disputes(): { readonly nodeId: string; readonly difference: string }[] {
    const now = this.#nowMs();
    const strangers = [...this.#strangers.values()].filter(
      ({ atMs, reason }) => now - atMs < STRANGER_MS && isAboutMembers(reason),
    );
    const refusals = this.#settings.view.layout.members.flatMap(({ nodeId, number }) => {
      const reason = this.#refusals.get(number);
      return reason !== undefined && isAboutMembers(reason) ? [{ nodeId, reason }] : [];
    });
    return [
      ...strangers.map(({ nodeId, reason }) => ({
        nodeId,
        difference: `refused here: ${refusalText(reason)}`,
      })),
      ...refusals.map(({ nodeId, reason }) => ({
        nodeId,
        difference: `it refuses this node: ${refusalText(reason)}`,
      })),
    ];
  }

  /** A refused node dials again every few seconds, so only a new reason is logged. */
  #noteStranger({ nodeId, number }: PeerHello, reason: string): void {
    if (this.#strangers.get(number)?.reason !== reason)
      this.#runtime.log.warn({ peer: nodeId, refusal: reason }, "refusing a peer");
    if (this.#strangers.size >= STRANGERS_MAX) this.#strangers.clear();
    this.#strangers.set(number, { nodeId, reason, atMs: this.#nowMs() });
  }

  #isLinked(): boolean {
    return this.#settings.view.layout.members.some(({ number }) => this.#links.isUp(number));
  }

  heartbeat(from: number, message: HeartbeatMessage): void {
    this.#hlc.observe(message.hlc);
    this.#detector.heartbeat(from, message, this.#nowMs(), this.#runtime.clock.wallMs());
    // The first heartbeat of a link is echoed at once, because the requests of a peer that has just started wait for our clock.
    if (message.echoMs === 0 && message.sentMs > 0) this.#sendHeartbeat(from);
    if (!this.#hasFirstStamp && this.isNew) this.#takeFirstStamp();
  }

  /** Raises the hybrid clock above the stamps that a crash has lost, once the time is known. Peers ask for that clock before they write (rule 24). */
  #takeFirstStamp(): void {
    // A majority may be wrong, too, and a stamp cannot be taken back.
    this.#hasFirstStamp = this.#clockCheck.isUndisputed();
    if (this.#hasFirstStamp) this.#hlc.next();
  }

  #beat(): void {
    this.#notePause();
    const linked = this.#settings.view.layout.members.filter(({ number }) => this.#links.isUp(number));
    for (const { number } of linked)
      this.#detector.received(number, this.#links.receivedBytes(number), this.#nowMs());
    for (const peer of this.#detector.silent(this.#nowMs()))
      this.#links.reset(peer, "nothing was heard within the failure timeout");
    for (const { number } of linked) this.#sendHeartbeat(number);
    this.#clockCheck.report();
  }

  /** A short pause does not prolong the doubt after an earlier one, or a node that stalls again and again could remove no member. */
  #notePause(): void {
    const gapMs = this.#sinceBeatMs();
    this.#noteBeat();
    const leastMs = this.#waryMs > 0 ? FAILURE_TIMEOUT_MS : STOOD_STILL_MS;
    this.#waryMs = gapMs > leastMs ? FAILURE_TIMEOUT_MS : Math.max(0, this.#waryMs - HEARTBEAT_MS);
  }

  #noteBeat(): void {
    this.#beatAtMs = this.#nowMs();
    this.#beatAtWallMs = this.#runtime.clock.wallMs();
  }

  /** Only the wall clock shows that the machine was suspended. If it was merely set forward, a removal waits for some seconds in vain. */
  #sinceBeatMs(): number {
    return Math.max(this.#nowMs() - this.#beatAtMs, this.#runtime.clock.wallMs() - this.#beatAtWallMs);
  }

  #sendHeartbeat(peer: number): void {
    const sentMs = this.#nowMs();
    const { echoDelayMs, echoMs, isHeard } = this.#detector.echo(peer, sentMs);
    const wallMs = this.#runtime.clock.wallMs();
    const hlc = this.#hlc.last;
    this.#links.sendUrgent(peer, { type: "heartbeat", sentMs, echoMs, echoDelayMs, wallMs, hlc, isHeard });
  }

  #nowMs(): number {
    return this.#runtime.clock.monotonicMs();
  }
}
