/** Node 1 of a cluster, running on a folder of which a test has the say. The test plays its transport and its peers. */
import {
  appendMessage,
  beginFrame,
  FEATURE_LEVEL,
  type Message,
  PROTOCOL_VERSION,
  readFrame,
} from "../../../src/codec/index.js";
import { type OpenedStore, openNodeStore } from "../../../src/node/folder/open-store.js";
import type { NodeEnd, NodeSettings } from "../../../src/node/index.js";
import { StartedNode } from "../../../src/node/node.js";
import type { Operation, Outcome } from "../../../src/replication/index.js";
import type { PeerAddress, PeerHello, Transport, TransportHandler } from "../../../src/runtime/index.js";
import { createLayout, type Layout, type Member } from "../../../src/topology/index.js";
import { member, members } from "../topology/clusters.js";
import { FolderFixture } from "./folder-fixture.js";

export function layoutWith(
  all: readonly Member[] = members(1),
  replicasPerRegion = 3,
  partitionCount = 1,
): Layout {
  return createLayout({ clusterId: "c", partitionCount, replicasPerRegion, members: all });
}

export function peerHello(number: number, changed: Partial<PeerHello> = {}): PeerHello {
  const versions = { protocolVersion: PROTOCOL_VERSION, features: FEATURE_LEVEL };
  return {
    clusterId: "c",
    nodeId: `n${number}`,
    number,
    incarnation: 70,
    instance: "a",
    ...versions,
    ...changed,
  };
}

export class StartedFixture {
  readonly folder: FolderFixture;
  readonly opened: OpenedStore;
  readonly node: StartedNode;
  readonly ends: NodeEnd[] = [];
  readonly frames: { readonly to: number; readonly messages: readonly Message[] }[] = [];
  /** Whom the transport was last told to keep links with. */
  dialled: readonly PeerAddress[] | undefined;
  #started: { readonly hello: PeerHello; readonly handler: TransportHandler } | undefined;

  constructor(layout = layoutWith(), folder = new FolderFixture(), changed: Partial<NodeSettings> = {}) {
    this.folder = folder;
    const runtime = { ...folder.runtime, transport: this.#transport() };
    const [error, opened] = folder.outcomeOf<[Error | undefined, OpenedStore | undefined]>((done) =>
      openNodeStore(runtime, { layout, self: member(1), minimumIncarnation: 0 }, done),
    );
    if (opened === undefined) throw error;
    this.opened = opened;
    this.node = new StartedNode(runtime, { ...SETTINGS, layout, ...changed }, opened, (end) =>
      this.ends.push(end),
    );
    this.node.start();
  }

  /** What the node has given to its transport. */
  get started(): { readonly hello: PeerHello; readonly handler: TransportHandler } {
    if (this.#started === undefined) throw new Error("the transport was not started");
    return this.#started;
  }

  link(hello: PeerHello): void {
    this.started.handler.onUp(hello);
    this.folder.runFor(100);
  }

  receive(from: number, message: Message): void {
    const frame = beginFrame();
    appendMessage(frame, message);
    this.started.handler.onFrame(from, frame.take());
    this.folder.runFor(100);
  }

  /** All messages of a type that the node has sent. */
  sent<Type extends Message["type"]>(type: Type): Extract<Message, { type: Type }>[] {
    return this.frames
      .flatMap(({ messages }) => messages)
      .filter((message): message is Extract<Message, { type: Type }> => message.type === type);
  }

  execute(operation: Operation): Outcome {
    const options = { consistency: undefined, requestId: undefined, session: undefined };
    return this.folder.outcomeOf<[Outcome]>((done) =>
      this.node.execute(operation, { ...options, timeoutMs: 500, isRetry: false, isSloppy: false }, done),
    )[0];
  }

  stop(): void {
    this.node.halt("the test stops it", "DRAINING");
    this.folder.outcomeOf((done) => this.node.close(done));
  }

  #transport(): Transport {
    return {
      start: (hello, handler) => {
        this.#started = { hello, handler };
      },
      setPeers: (peers) => {
        this.dialled = peers;
      },
      send: (to, frame) => {
        const messages: Message[] = [];
        readFrame(Buffer.from(frame), (message) => messages.push(message));
        this.frames.push({ to, messages });
      },
      queuedBytes: () => 0,
      receivedBytes: () => 0,
      problem: () => undefined,
      reset: () => undefined,
      close: (done) => done(),
    };
  }
}

const SETTINGS: Omit<NodeSettings, "layout"> = {
  nodeId: "n1",
  minimumIncarnation: 0,
  fsync: "always",
  fsyncIntervalMs: 100,
  maxClockDriftMs: 500,
  rowCacheBytes: 65_536,
  conflictLog: { buckets: new Set(), recordsMax: 1_000, bytesMax: 2 ** 20 },
  maxSiblings: 100,
  defaultTtlsMs: new Map(),
  auditIntervalMs: 1e9,
  requestIdWindowMs: 600_000,
  maxHintWindowMs: 3_600_000,
  hintBudgetBytes: 2 ** 30,
  fallbackBytesMax: 2 ** 26,
  catchUpBytesPerSecond: 2 ** 26,
  catchUpPageBytes: 2 ** 18,
  maxOperationsInFlight: 50,
  watchedPartitionsMax: 1_000,
  peerAddressOverrides: {},
};
