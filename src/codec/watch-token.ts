/**
 * The token from which a watch continues. For each partition it holds the position in the log, and what the watch was
 * shown beyond that. Each actor is named once; an actor that stands for a closed member names the last incarnation that
 * is closed.
 *
 *     version 1 | count, actors 8 | count, partitions: number, position, closed, seen
 *     position and seen: count, dots: index of actor, counter | closed: count, indexes of actors
 */
import { type Actor, VersionVector } from "../causality/index.js";
import { ByteReader, ByteWriter, CodecError } from "./bytes.js";

/** A server puts the mark of its cluster behind the positions of a watch or a backup. */
export const CLUSTER_MARK_BYTES = 4;

/** The position of a watch in one partition. */
export interface WatchPosition {
  /** The watch has shown all effects of these dots, as far as they concern it. */
  readonly position: VersionVector;
  /** Dots beyond the position that the watch has already shown. No actor is closed in this vector. */
  readonly seen: VersionVector;
}

const TOKEN_VERSION = 1;
const ACTOR_BYTES = 8;
/** number 1, three counts */
const PARTITION_BYTES_MIN = 4;
const DOT_BYTES_MIN = 2;

export function encodeWatch(positions: ReadonlyMap<number, WatchPosition>): Buffer {
  const writer = new ByteWriter();
  const indexes = new Map<Actor, number>();
  const indexOf = (actor: Actor): number => {
    const index = indexes.get(actor) ?? indexes.size;
    indexes.set(actor, index);
    return index;
  };
  const writeDots = (dots: VersionVector): void => {
    const entries = dots.entries();
    writer.varint(entries.length);
    for (const [actor, counter] of entries) {
      writer.varint(indexOf(actor));
      writer.varint(counter);
    }
  };
  for (const [partition, { position, seen }] of [...positions].sort(([a], [b]) => a - b)) {
    writer.varint(partition);
    writeDots(position);
    writer.varint(position.lastClosed.length);
    for (const last of position.lastClosed) writer.varint(indexOf(last));
    writeDots(seen);
  }
  const head = new ByteWriter();
  head.uint8(TOKEN_VERSION);
  head.varint(indexes.size);
  for (const actor of indexes.keys()) head.actor(actor);
  head.varint(positions.size);
  head.raw(writer.take());
  return head.take();
}

/** Throws `CodecError`. */
export function decodeWatch(bytes: Buffer): Map<number, WatchPosition> {
  const reader = new ByteReader(bytes);
  if (reader.uint8() !== TOKEN_VERSION) throw new CodecError("the token is not one of this store");
  const actors: Actor[] = [];
  for (let left = reader.count(ACTOR_BYTES); left > 0; left--) actors.push(reader.actor());
  const positions = new Map<number, WatchPosition>();
  for (let left = reader.count(PARTITION_BYTES_MIN); left > 0; left--) {
    const partition = reader.varint();
    const position = readDots(reader, actors);
    position.closeAll(Array.from({ length: reader.count(1) }, () => readActor(reader, actors)));
    positions.set(partition, { position, seen: readDots(reader, actors) });
  }
  reader.end();
  return positions;
}

function readDots(reader: ByteReader, actors: readonly Actor[]): VersionVector {
  const dots = new VersionVector();
  let last = Number.NEGATIVE_INFINITY;
  for (let left = reader.count(DOT_BYTES_MIN); left > 0; left--) {
    const actor = readActor(reader, actors);
    // In any other order, a long token would take seconds to read.
    if (actor <= last) throw new CodecError("the token has its dots out of order");
    last = actor;
    dots.raise(actor, reader.varint());
  }
  return dots;
}

function readActor(reader: ByteReader, actors: readonly Actor[]): Actor {
  const actor = actors[reader.varint()];
  if (actor === undefined) throw new CodecError("the token names no actor");
  return actor;
}
