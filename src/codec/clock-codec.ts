/** Encodes the messages by which replicas describe themselves: clocks, and views of the membership. */
import {
  actorIncarnation,
  actorMember,
  actorOf,
  INCARNATION_MAX,
  VersionVector,
} from "../causality/index.js";
import { type ByteReader, type ByteWriter, CodecError } from "./bytes.js";
import { readClosed, readVector, writeClosed, writeVector } from "./causal.js";
import type { ClockMessage, ViewMessage } from "./messages.js";

const IN_DOUBT = 0x01;
const HAS_ORPHANS = 0x02;
/** Earlier versions pass over these two. */
const AWAITS_FIRST_CATCH_UP = 0x04;
const OWES_ROWS = 0x08;

export function writeClock(writer: ByteWriter, message: ClockMessage): void {
  writer.varint(message.partition);
  writer.hlc(message.hlc);
  writeNearVector(writer, message.clock);
  writer.uint8(
    (message.isInDoubt ? IN_DOUBT : 0) |
      (message.orphans === undefined ? 0 : HAS_ORPHANS) |
      (message.awaitsFirstCatchUp === true ? AWAITS_FIRST_CATCH_UP : 0) |
      (message.owesRows === true ? OWES_ROWS : 0),
  );
  writer.varint(message.view);
  if (message.orphans !== undefined) writeVector(writer, message.orphans);
}

export function readClock(reader: ByteReader): ClockMessage {
  const partition = reader.varint();
  const hlc = reader.hlc();
  const clock = readNearVector(reader);
  const flags = reader.uint8();
  const view = reader.varint();
  const orphans = (flags & HAS_ORPHANS) === 0 ? undefined : readVector(reader);
  const [isInDoubt, awaitsFirstCatchUp] = [(flags & IN_DOUBT) !== 0, (flags & AWAITS_FIRST_CATCH_UP) !== 0];
  const owesRows = (flags & OWES_ROWS) !== 0;
  return { type: "clock", partition, hlc, clock, isInDoubt, awaitsFirstCatchUp, owesRows, view, orphans };
}

/** member, incarnation, counter: 1 or more each */
const NEAR_DOT_BYTES_MIN = 3;

/**
 * Takes half of the bytes of `writeVector`. On an idle link, most of the traffic is clocks. The nodes of a cluster
 * mostly started at about the same time, so incarnations are written as their distance from the lowest.
 */
function writeNearVector(writer: ByteWriter, vector: VersionVector): void {
  const { dots } = vector;
  const lowest = Math.min(INCARNATION_MAX, ...dots.map(({ actor }) => actorIncarnation(actor)));
  writer.varint(dots.length);
  if (dots.length > 0) writer.incarnation(lowest);
  for (const { actor, counter } of dots) {
    writer.member(actorMember(actor));
    writer.incarnation(actorIncarnation(actor) - lowest);
    writer.varint(counter);
  }
  writeClosed(writer, vector);
}

function readNearVector(reader: ByteReader): VersionVector {
  const vector = new VersionVector();
  const count = reader.count(NEAR_DOT_BYTES_MIN);
  const lowest = count === 0 ? 0 : reader.incarnation();
  for (let left = count; left > 0; left--) {
    const member = reader.member();
    const incarnation = lowest + reader.incarnation();
    const counter = reader.varint();
    if (incarnation === 0 || incarnation > INCARNATION_MAX || counter === 0)
      throw new CodecError(`member ${member} has no dot ${incarnation}:${counter}`);
    vector.raise(actorOf(member, incarnation), counter);
  }
  readClosed(reader, vector);
  return vector;
}

const LAYOUT_HASH_BYTES = 8;

/** member 1 or more, incarnation 1 or more */
const INCARNATION_BYTES_MIN = 2;
/** member 1 or more, number 1 or more */
const RELEASE_BYTES_MIN = 2;

export function writeView(writer: ByteWriter, message: ViewMessage): void {
  writer.varint(message.version);
  writer.varint(message.layoutVersion);
  writer.hex(message.layoutHash);
  writeIncarnations(writer, message.incarnations);
  writer.varint(message.kept.length);
  for (const partition of message.kept) writer.varint(partition);
  writer.varint(message.releases.size);
  for (const [member, number] of message.releases) {
    writer.member(member);
    writer.varint(number);
  }
}

export function readView(reader: ByteReader): ViewMessage {
  const version = reader.varint();
  const layoutVersion = reader.varint();
  const layoutHash = reader.hex(LAYOUT_HASH_BYTES);
  const incarnations = readIncarnations(reader);
  const kept: number[] = [];
  for (let left = reader.count(1); left > 0; left--) kept.push(reader.varint());
  const releases = new Map<number, number>();
  for (let left = reader.count(RELEASE_BYTES_MIN); left > 0; left--)
    releases.set(reader.member(), reader.varint());
  return { type: "view", version, layoutVersion, layoutHash, incarnations, kept, releases };
}

export function writeIncarnations(writer: ByteWriter, incarnations: ReadonlyMap<number, number>): void {
  writer.varint(incarnations.size);
  for (const [member, incarnation] of incarnations) {
    writer.member(member);
    writer.incarnation(incarnation);
  }
}

export function readIncarnations(reader: ByteReader): Map<number, number> {
  const incarnations = new Map<number, number>();
  for (let left = reader.count(INCARNATION_BYTES_MIN); left > 0; left--)
    incarnations.set(reader.member(), reader.incarnation());
  return incarnations;
}
