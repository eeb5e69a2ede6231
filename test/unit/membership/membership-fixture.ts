/** The membership of node 1 on virtual time. A test plays its peers, and sees all that it sends, logs and tells. */

import { HybridClock } from "../../../src/causality/index.js";
import { type HeartbeatMessage, PROTOCOL_VERSION, readFrame } from "../../../src/codec/index.js";
import { Membership } from "../../../src/membership/index.js";
import { Counters } from "../../../src/replication/counters.js";
import { PeerLinks } from "../../../src/replication/index.js";
import type { PeerHello, Transport } from "../../../src/runtime/index.js";
import { type SimulatedHost, SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { createLayout, LayoutView, type Member } from "../../../src/topology/index.js";
import { HEARTBEAT } from "../codec/heartbeat.js";
import { member } from "../topology/clusters.js";

export const DRIFT_MS_MAX = 400;

/** Unless it is changed, the incarnation is a hundred times the number. */
export function helloOf(number: number, changed: Partial<PeerHello> = {}): PeerHello {
  return {
    clusterId: "c",
    nodeId: `n${number}`,
    number,
    incarnation: number * 100,
    instance: `instance of n${number}`,
    protocolVersion: PROTOCOL_VERSION,
    features: 4,
    ...changed,
  };
}

export class MembershipFixture {
  readonly membership: Membership;
  readonly view: LayoutView;
  readonly host: SimulatedHost;
  readonly hlc: HybridClock;
  readonly links: PeerLinks;
  /** What the rest of the node was told: the name of each event, and its arguments. */
  readonly events: unknown[][] = [];
  readonly logged: [level: string, message: string, fields: object][] = [];
  readonly sent: [to: number, heartbeat: HeartbeatMessage][] = [];
  readonly resets: [peer: number, reason: string][] = [];
  /** What the transport has received from each peer. */
  receivedBytes = 0;
  readonly #world: SimulatedWorld;

  /**
   * The membership starts one second after the clocks.
   *
   * @param places the region of each member, or more of its place, by number from 1 on
   * @param incarnations what the store knows of the members
   */
  constructor(
    places: readonly (string | Partial<Member>)[] = ["eu", "eu", "eu"],
    incarnations: ReadonlyMap<number, number> = new Map(),
  ) {
    this.#world = new SimulatedWorld(1, {
      onLog: ({ level, message, fields }) => this.logged.push([level, message, fields]),
    });
    this.host = this.#world.addNode(1, { region: "eu" });
    const members = places.map((place, at) =>
      member(at + 1, typeof place === "string" ? { region: place } : place),
    );
    this.view = new LayoutView(
      createLayout({ clusterId: "c", partitionCount: 1, replicasPerRegion: 1, members }),
    );
    const runtime = { ...this.host.runtime, transport: this.#transport() };
    this.hlc = new HybridClock(() => this.wallMs);
    this.links = new PeerLinks(runtime, new Counters());
    const note =
      (name: string) =>
      (...values: unknown[]) =>
        this.events.push([name, ...values]);
    this.membership = new Membership(
      runtime,
      { self: helloOf(1), view: this.view, maxClockDriftMs: DRIFT_MS_MAX, incarnations },
      this.links,
      this.hlc,
      {
        peerUp: note("peerUp"),
        peerDown: note("peerDown"),
        learned: note("learned"),
        incarnationBehind: note("incarnationBehind"),
        identityRefused: note("identityRefused"),
        removed: note("removed"),
      },
    );
    this.runFor(1_000);
    this.membership.start();
  }

  get nowMs(): number {
    return this.host.clock.monotonicMs();
  }

  get wallMs(): number {
    return this.host.clock.wallMs();
  }

  runFor(ms: number): void {
    this.#world.time.runFor(ms);
  }

  /** Links with these peers, and forgets all that has happened so far. */
  link(...peers: readonly number[]): this {
    for (const peer of peers) this.membership.linkUp(helloOf(peer));
    for (const list of [this.events, this.logged, this.sent]) list.length = 0;
    return this;
  }

  hear(peer: number, fields: Partial<HeartbeatMessage> = {}): void {
    this.membership.heartbeat(peer, { ...HEARTBEAT, ...fields });
  }

  /** The peers from number 2 on prove to be 20 ms away and back, with clocks that are so far ahead of ours. */
  measure(...offsetsMs: readonly number[]): this {
    for (const [at, offsetMs] of offsetsMs.entries()) {
      if (!this.links.isUp(at + 2)) this.link(at + 2);
      this.hear(at + 2, { echoMs: this.nowMs - 20, wallMs: this.wallMs + offsetMs - 10 });
    }
    this.runFor(1);
    return this;
  }

  #transport(): Transport {
    return {
      start: () => undefined,
      setPeers: () => undefined,
      send: (peer, frame) =>
        readFrame(Buffer.from(frame), (message) => {
          if (message.type === "heartbeat") this.sent.push([peer, message]);
        }),
      queuedBytes: () => 0,
      receivedBytes: () => this.receivedBytes,
      problem: () => undefined,
      reset: (peer, reason) => this.resets.push([peer, reason]),
      close: (done) => done(),
    };
  }
}
