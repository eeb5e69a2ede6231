/**
 * Frames of a member that are wrong in the ways that bytes go wrong, and frames that can be read and say nonsense. None of them
 * changes data: none holds a mutation that its receiver could take for the next one.
 */
import { actorOf, Context, latestCredibleHlc, VersionVector } from "../../src/causality/index.js";
import {
  appendMessage,
  beginFrame,
  CodecError,
  encodeRowKey,
  FEATURE_LEVEL,
  type Message,
  PROTOCOL_VERSION,
  readFrame,
  StoredEntries,
} from "../../src/codec/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { SeededRandom } from "../../src/runtime/simulated/index.js";
import { alterationBy, damagedFrames, damagesBy } from "./damage.js";

const ACTOR = actorOf(1, 77);
const ROW = encodeRowKey(DataType.register, "fuzz", Buffer.from("k"));
const PARTITION = 3;
const NOISE_BYTES_MAX = 200;
/** So many frames can be read for each that is damaged in some other way: most links carry several before they end. */
const READABLE = 250;
/** So often a message comes for each that may end the link. */
const HARMLESS = 10;

/** As a node would send it. */
export function frameOf(message: Message): Buffer {
  const frame = beginFrame();
  appendMessage(frame, message);
  return frame.copy();
}

/** The types of the messages in a frame. Undefined if a node cannot read it, and ends the link. */
function typesIn(frame: Buffer): readonly Message["type"][] | undefined {
  const types: Message["type"][] = [];
  try {
    readFrame(frame, ({ type }) => types.push(type), latestCredibleHlc(Date.now()));
    return types;
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}

/** Messages that a node may refuse after it has read the frame. Most damaged ones end the link, so they are rare. */
const REFUSABLE: ReadonlySet<Message["type"]> = new Set([
  "access",
  "feature-level",
  "layout",
  "vote-reply",
  "vote-request",
]);

/** Whether a node may end the link over this frame. */
export function mayEndLink(frame: Buffer): boolean {
  return typesIn(frame)?.some((type) => REFUSABLE.has(type)) ?? true;
}

type Samples = { readonly [T in Message["type"]]: readonly Omit<Extract<Message, { type: T }>, "type">[] };

/** By type, so that a new message does not compile before it is among them. */
function samples(): Samples {
  const clock = new VersionVector();
  for (let counter = 1; counter <= 3; counter++) clock.raise(actorOf(2, counter), counter * 1_000);
  const hlc = BigInt(Date.now()) << 16n;
  const data = Buffer.from("value");
  const payload = { hlc, isTombstone: false, encoding: 1, expiresAtMs: 0, data } as const;
  const dot = { actor: ACTOR, counter: 4 };
  const requestId = "00112233445566778899aabbccddeeff";
  const delta = {
    ...{ partition: PARTITION, actor: ACTOR, counter: 900_000, hlc, rowKey: ROW, payload },
    ...{ replaced: [{ actor: ACTOR, counter: 7 }], requestId, following: 0 },
  };
  const live = [{ actor: ACTOR, counter: 5, payload }];
  const rows = [{ rowKey: ROW, live, ahead: new Context() }];
  const entry = { rowKey: ROW, hlc, following: 0, requestId: undefined };
  const page = { partition: PARTITION, session: 900_000, hlc };
  const target = clock;
  const log = { target, clock, entries: [{ ...dot, entry }], rows, position: clock, isLast: true };
  const asked = { partition: PARTITION, session: 1, target, position: clock };
  const range = { from: ROW, to: ROW, isReverse: false };
  const cells = { words: Int32Array.of(1, 2, 3, 4, 5, 6), counts: Uint8Array.of(1) };
  const parts = [{ partition: PARTITION, clock, rows: [{ rowKey: ROW, live: [], ahead: new Context() }] }];
  const [id, partition] = [900_000, PARTITION];
  return {
    delta: [{ isAwaited: true, isRelayed: true, delta }],
    heartbeat: [{ sentMs: 1, echoMs: 1, echoDelayMs: 1, wallMs: Date.now(), hlc, isHeard: true }],
    credit: [{ bytes: 1_000 }],
    ack: [{ hlc, entries: [{ partition, ...dot }] }],
    clock: [{ partition, hlc, clock, isInDoubt: false, view: 1, orphans: undefined }],
    view: [
      {
        ...{ version: 1, layoutVersion: 1, layoutHash: "00112233aabbccdd", incarnations: new Map([[1, 1]]) },
        ...{ kept: [partition], releases: new Map([[1, 1]]) },
      },
    ],
    access: [{ fingerprint: 1n, isAnswerWanted: true, bytes: data }],
    layout: [{ bytes: Buffer.from('{"version":9,"members":[]}') }],
    "layout-version": [{ version: 1 }],
    moves: [{ version: 1, unfinished: [partition] }],
    "vote-request": [{ id, version: 2, ballot: 1, layout: Buffer.from('{"version":2}') }],
    "vote-reply": [
      { id, isGranted: true, version: 1, ballot: 1, layout: data, incarnations: new Map([[1, 1]]) },
    ],
    "catch-up-request": [
      { ...asked, rows: { after: ROW } },
      { ...asked, rows: undefined, copy: { after: data } },
    ],
    "catch-up-page": [
      { ...page, body: { kind: "log", ...log } },
      { ...page, body: { kind: "rows", target, clock, floor: clock, rows, upTo: ROW } },
      {
        ...page,
        body: {
          kind: "copy",
          target,
          floor: clock,
          entries: StoredEntries.of([[data, data]]),
          isLast: false,
        },
      },
    ],
    "read-request": [{ id, partition, rowKey: ROW, against: { clock, digest: 1n } }],
    "read-reply": [
      { id, body: { kind: "row", live, ahead: new Context(), clock, isTouchedBeyond: true } },
      { id, body: { kind: "same", clock } },
    ],
    "compare-request": [{ id, rows: [{ partition, rowKey: ROW, digest: 1n }] }],
    "compare-reply": [{ id, compared: Buffer.of(1) }],
    "range-request": [
      { id, partition, range, limit: 10, against: clock },
      { id, partition, range, limit: 10, against: clock, digest: 1n },
    ],
    "range-reply": [
      { id, body: { kind: "same", clock, touched: undefined } },
      { id, body: { kind: "rows", clock, rows, upTo: ROW, touched: new Set([ROW]) } },
    ],
    "changes-request": [{ id, partition, range, since: clock, seen: clock, hasRows: true, waitMs: 10 }],
    "changes-reply": [
      {
        id,
        body: {
          ...{ kind: "changes", clock, position: clock, isMore: true },
          rows: [{ rowKey: ROW, live, ahead: new Context(), dots: [dot], hlc }],
        },
      },
    ],
    "repair-request": [{ id, partition, rowKey: ROW, hlc, state: { live: [], context: new Context() } }],
    "repair-reply": [{ id, outcome: "done" }],
    "lookup-request": [{ id, partition, requestId }],
    "peek-request": [{ id, partition, requestId }],
    reminder: [{ partition, ...dot }],
    "lookup-reply": [{ id, found: { ...dot, hlc } }],
    "forward-request": [{ id, body: data }],
    "forward-reply": [{ id, body: data }],
    "hold-request": [{ id, home: 1, delta }],
    "hold-reply": [{ id, isHeld: true }],
    "stamp-request": [{ id }],
    "stamp-reply": [{ id, hlc, inDoubt: [partition] }],
    "feature-level": [{ level: FEATURE_LEVEL, isAnswerWanted: true }],
    batches: [{ own: 1, known: 0 }],
    "disk-low": [{}],
    "drain-request": [{ id }],
    "drain-reply": [{ id }],
    filling: [{}],
    "report-request": [{ id }],
    "contents-request": [{ id }],
    "report-reply": [{ id, bytes: data }],
    "audit-request": [{ id, entries: [{ partition, clock: 1, check: 1n }] }],
    "audit-reply": [{ id, unequal: [partition], busy: [partition + 1], cells }],
    "audit-cells-request": [{ id, partitions: [partition], from: 0, to: 4 }],
    "audit-cells-reply": [{ id, check: 1n, cells }],
    "audit-rows-request": [{ id, hlc, clocks: undefined, parts, wanted: [1n], among: [partition] }],
    "audit-rows-reply": [{ id, hlc, isMoved: false, parts }],
    "audit-list-request": [{ id, partition, after: ROW }],
    "audit-list-reply": [{ id, entries: [{ rowKey: ROW, version: 1n }], upTo: ROW }],
  };
}

/** Without end; the same for the same seed, but for the stamps, which are of now. */
export function fuzzedPeerFrames(random: SeededRandom): Generator<Buffer, never> {
  const below = (bound: number): number => random.uint32() % bound;
  const noise = (): Buffer => Buffer.from(Array.from({ length: below(NOISE_BYTES_MAX) }, () => below(256)));
  const all = Object.entries(samples()).flatMap(([type, messages]) =>
    messages.map((message) => frameOf({ type, ...message } as Message)),
  );
  const frames = all.flatMap((frame) => Array<Buffer>(mayEndLink(frame) ? 1 : HARMLESS).fill(frame));
  const damages = damagesBy(random);
  const altered = alterationBy(random, (frame) => typesIn(frame) !== undefined);
  return damagedFrames(random, frames, [
    noise,
    () => Buffer.concat([Buffer.of(PROTOCOL_VERSION), noise()]),
    ...damages,
    ...Array.from({ length: READABLE }, () => altered),
  ]);
}
