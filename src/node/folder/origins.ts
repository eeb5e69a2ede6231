/**
 * What a node knows of how far the members of its cluster reach back. It keeps this in its store and shows it in each Hello. So a node
 * hears before its link is up whether its member had another data folder before this one (rule 26).
 */
import { openUnlessDamaged, sealRecord } from "../../codec/index.js";
import type { Runtime, Store } from "../../runtime/index.js";
import { metaKey } from "../../storage/index.js";

export const ORIGINS_KEY = metaKey("origins");

/** Earlier versions take no Hello of more than 8 KiB. Those who founded the cluster have the lowest numbers. */
const MEMBERS_MAX = 512;
/** member 1 or more, incarnation 1 or more */
const ENTRY_BYTES_MIN = 2;

export interface Origins {
  /**
   * The incarnation back to which this folder continues the history of its member. 0: the folder cannot have founded the cluster, or
   * that is not known any more.
   */
  readonly begunIn: number;
  /** The incarnation that wrote the record. */
  readonly writtenIn: number;
  /** The highest version of the layout that the node has had, or heard of. */
  readonly layoutVersion: number;
  /** By member, the earliest incarnation that the node has met, or heard of. */
  readonly earliest: ReadonlyMap<number, number>;
}

export function sealOrigins({ begunIn, earliest, layoutVersion, writtenIn }: Origins): Buffer {
  const entries = [...earliest].sort(([one], [other]) => one - other).slice(0, MEMBERS_MAX);
  return sealRecord(ORIGINS_KEY, (writer) => {
    writer.varint(begunIn);
    writer.varint(writtenIn);
    writer.varint(layoutVersion);
    writer.varint(entries.length);
    for (const [member, incarnation] of entries) {
      writer.member(member);
      writer.incarnation(incarnation);
    }
  });
}

/** Undefined if the bytes are damaged. */
export function openOrigins(bytes: Buffer): Origins | undefined {
  return openUnlessDamaged(ORIGINS_KEY, bytes, (reader) => {
    const [begunIn, writtenIn, layoutVersion] = [reader.varint(), reader.varint(), reader.varint()];
    const earliest = new Map<number, number>();
    for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--)
      earliest.set(reader.member(), reader.incarnation());
    return { begunIn, writtenIn, layoutVersion, earliest };
  });
}

interface Start {
  readonly incarnation: number;
  /** The last one that used the store. */
  readonly incarnationBefore: number;
  readonly layoutVersion: number;
  /** No node has used the folder before. */
  readonly isNew: boolean;
  /** The store was repaired, and may show an earlier state of any record. */
  readonly hasHoles: boolean;
}

/** What the store has. A folder of an earlier version has none, and knows nothing of its beginning. */
export function readOrigins({ log }: Runtime, store: Store, start: Start): Origins {
  const { hasHoles, incarnation, incarnationBefore, isNew, layoutVersion } = start;
  const record = store.get(Buffer.from(ORIGINS_KEY, "latin1"));
  const stored = record && openOrigins(record);
  if (record !== undefined && stored === undefined)
    log.error({}, "the record of how far the members reach back is damaged; the others tell it again");
  // An earlier version passes over the record. If one has run since, it may have filled the folder from the first history.
  const continued = stored?.writtenIn === incarnationBefore ? stored.begunIn : 0;
  const begunIn = isNew && layoutVersion === 1 ? incarnation : continued;
  return {
    layoutVersion,
    earliest: new Map(),
    ...stored,
    begunIn: hasHoles ? 0 : begunIn,
    writtenIn: incarnation,
  };
}

/**
 * What a Hello would show of a store on which no node runs. Undefined if it has no record, or a damaged one.
 *
 * @param layoutVersion that of the stored layout, which may have come after the record was written
 */
export function originsToShow(store: Pick<Store, "get">, layoutVersion: number): Buffer | undefined {
  const record = store.get(Buffer.from(ORIGINS_KEY, "latin1"));
  const stored = record && openOrigins(record);
  return stored && sealOrigins({ ...stored, layoutVersion: Math.max(stored.layoutVersion, layoutVersion) });
}
