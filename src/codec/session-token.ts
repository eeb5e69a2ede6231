/**
 * The token of a session. For each partition that the session touched, it names the dots that the session has seen and
 * that some replica may lack. It is compact, because it travels with every request and in cookies: each actor is named
 * once.
 *
 *     version 1 | count, actors: member, incarnation | count, partitions: number, count, dots: index of actor, counter |
 *     fingerprint of the cluster 4
 *
 * A session that has seen nothing belongs to no cluster, and its token has no fingerprint.
 */
import { type Actor, actorIncarnation, actorMember, actorOf, VersionVector } from "../causality/index.js";
import { ByteReader, ByteWriter, CodecError } from "./bytes.js";

/** The dots by partition. These vectors have no closed actors. */
type SessionDots = ReadonlyMap<number, VersionVector>;

const TOKEN_VERSION = 1;
const MARK_BYTES = 4;
/** The size of a token whose session has seen nothing. */
const EMPTY_BYTES = 3;
/** member 1 or more, incarnation 1 or more */
const ACTOR_BYTES_MIN = 2;
/** number 1, count 1 */
const PARTITION_BYTES_MIN = 2;
const DOT_BYTES_MIN = 2;

/** @param cluster the fingerprint of the cluster */
export function encodeSession(session: SessionDots, cluster: number): Buffer {
  const writer = new ByteWriter();
  writer.uint8(TOKEN_VERSION);
  const seen = [...session].filter(([, dots]) => dots.size > 0).sort(([a], [b]) => a - b);
  const actors = new Map<Actor, number>();
  for (const [, dots] of seen)
    for (const [actor] of dots.entries()) if (!actors.has(actor)) actors.set(actor, actors.size);
  writer.varint(actors.size);
  for (const actor of actors.keys()) {
    writer.member(actorMember(actor));
    writer.incarnation(actorIncarnation(actor));
  }
  writer.varint(seen.length);
  for (const [partition, dots] of seen) {
    writer.varint(partition);
    const entries = dots.entries();
    writer.varint(entries.length);
    for (const [actor, counter] of entries) {
      writer.varint(actors.get(actor) ?? 0);
      writer.varint(counter);
    }
  }
  if (seen.length > 0) writer.uint32(cluster);
  return writer.take();
}

/** Throws `CodecError`. */
export function decodeSession(bytes: Buffer): Map<number, VersionVector> {
  const reader = new ByteReader(bytes);
  if (reader.uint8() !== TOKEN_VERSION) throw new CodecError("the session token is not one of this store");
  const actors: Actor[] = [];
  for (let left = reader.count(ACTOR_BYTES_MIN); left > 0; left--) actors.push(readActor(reader));
  const session = new Map<number, VersionVector>();
  for (let left = reader.count(PARTITION_BYTES_MIN); left > 0; left--)
    session.set(reader.varint(), readDots(reader, actors));
  if (bytes.length > EMPTY_BYTES) reader.uint32();
  reader.end();
  return session;
}

/** The fingerprint in a token that can be decoded. Undefined if the session has seen nothing. */
export function clusterOfSession(bytes: Buffer): number | undefined {
  return bytes.length > EMPTY_BYTES ? bytes.readUInt32BE(bytes.length - MARK_BYTES) : undefined;
}

function readActor(reader: ByteReader): Actor {
  const member = reader.member();
  const incarnation = reader.incarnation();
  if (incarnation === 0) throw new CodecError("the session token names no actor");
  return actorOf(member, incarnation);
}

function readDots(reader: ByteReader, actors: readonly Actor[]): VersionVector {
  const dots = new VersionVector();
  let last = Number.NEGATIVE_INFINITY;
  for (let left = reader.count(DOT_BYTES_MIN); left > 0; left--) {
    const actor = actors[reader.varint()];
    const counter = reader.varint();
    if (actor === undefined || counter === 0) throw new CodecError("the session token names no dot");
    // In any other order, a long token would take seconds to read.
    if (actor <= last) throw new CodecError("the session token has its dots out of order");
    last = actor;
    dots.raise(actor, counter);
  }
  return dots;
}
