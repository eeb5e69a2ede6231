/**
 * Grants by name, which nodes make and revoke without asking each other, and merge in any order. A grant knows the
 * revocations of its name that its node had seen. Any other revocation wins over it, whichever came first by the clock. So
 * what was revoked on one side of a network partition stays revoked, until somebody who knows of it grants it again.
 */
import type { Hlc } from "../causality/index.js";
import type { ByteReader, ByteWriter } from "../codec/index.js";

/** Who changes something, and when. */
export interface Author {
  /** The member number of the node that takes the change. */
  readonly member: number;
  readonly hlc: Hlc;
}

interface Grant {
  readonly hlc: Hlc;
  readonly value: string;
}

interface Entry {
  /** The stamp of each member's last revocation, by member number. */
  readonly revoked: ReadonlyMap<number, Hlc>;
  /** It was made in full knowledge of `revoked`. Undefined if there is none. */
  readonly grant: Grant | undefined;
}

const NEVER_REVOKED: ReadonlyMap<number, Hlc> = new Map();
/** name 1, count of revocations 1, presence of a grant 1 */
const ENTRY_BYTES_MIN = 3;
/** member 1, stamp 8 */
const REVOCATION_BYTES = 9;

export class Grants {
  readonly #entries = new Map<string, Entry>();

  /** What was granted under the name. Undefined if nothing was, or if it was revoked. */
  get(name: string): string | undefined {
    return this.#entries.get(name)?.grant?.value;
  }

  /** What is granted under the names that begin like this, by name. */
  beginningWith(prefix: string): (readonly [name: string, value: string])[] {
    const found: (readonly [string, string])[] = [];
    for (const [name, { grant }] of this.#entries)
      if (grant !== undefined && name.startsWith(prefix)) found.push([name, grant.value]);
    return found.sort(byName);
  }

  /** Whether the name is granted, or was revoked. */
  knows(name: string): boolean {
    return this.#entries.has(name);
  }

  /** What is granted and wanted, without the names that are revoked. */
  only(isWanted: (name: string, value: string) => boolean): Grants {
    const part = new Grants();
    for (const [name, entry] of this.#entries)
      if (entry.grant !== undefined && isWanted(name, entry.grant.value)) part.#entries.set(name, entry);
    return part;
  }

  /** Changes of the copy leave this one as it is. */
  copy(): Grants {
    const copy = new Grants();
    copy.merge(this);
    return copy;
  }

  /** Takes the place of an earlier grant of the name. */
  grant(name: string, value: string, { hlc }: Author): void {
    const { revoked, grant } = this.#entries.get(name) ?? { revoked: NEVER_REVOKED, grant: undefined };
    this.#entries.set(name, { revoked, grant: { hlc: above(hlc, grant?.hlc), value } });
  }

  /** False if there is nothing to revoke. */
  revoke(name: string, { hlc, member }: Author): boolean {
    const entry = this.#entries.get(name);
    if (entry?.grant === undefined) return false;
    const revoked = new Map([...entry.revoked, [member, above(hlc, entry.revoked.get(member))]]);
    this.#entries.set(name, { revoked, grant: undefined });
    return true;
  }

  /** Forgets names for good, with their revocations. All nodes have to forget the same ones, by what they all know. */
  forget(isOver: (name: string) => boolean): void {
    for (const name of [...this.#entries.keys()]) if (isOver(name)) this.#entries.delete(name);
  }

  merge(other: Grants): void {
    for (const [name, theirs] of other.#entries) {
      const ours = this.#entries.get(name);
      this.#entries.set(name, ours === undefined ? theirs : joined(ours, theirs));
    }
  }

  /** Equal contents have equal bytes. */
  write(writer: ByteWriter): void {
    writer.varint(this.#entries.size);
    for (const [name, { grant, revoked }] of [...this.#entries].sort(byName)) {
      writer.bytes(Buffer.from(name));
      writer.varint(revoked.size);
      for (const [member, hlc] of [...revoked].sort(([a], [b]) => a - b)) {
        writer.member(member);
        writer.hlc(hlc);
      }
      writer.uint8(grant === undefined ? 0 : 1);
      if (grant === undefined) continue;
      writer.hlc(grant.hlc);
      writer.bytes(Buffer.from(grant.value));
    }
  }

  /** Throws `CodecError`. */
  static read(reader: ByteReader): Grants {
    const grants = new Grants();
    for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--) {
      const name = reader.bytes().toString();
      const revoked = readRevocations(reader);
      const grant =
        reader.uint8() === 0 ? undefined : { hlc: reader.hlc(), value: reader.bytes().toString() };
      grants.#entries.set(name, { revoked, grant });
    }
    return grants;
  }
}

function readRevocations(reader: ByteReader): ReadonlyMap<number, Hlc> {
  const count = reader.count(REVOCATION_BYTES);
  if (count === 0) return NEVER_REVOKED;
  const revoked = new Map<number, Hlc>();
  for (let left = count; left > 0; left--) revoked.set(reader.member(), reader.hlc());
  return revoked;
}

/** The stamp, or the next one after an earlier one of the name. A node that lost its disk may have given a later one before. */
function above(hlc: Hlc, earlier: Hlc = 0n as Hlc): Hlc {
  return hlc > earlier ? hlc : ((earlier + 1n) as Hlc);
}

function joined(ours: Entry, theirs: Entry): Entry {
  // Nearly all entries of two long lists are the same.
  if (isSame(ours, theirs)) return ours;
  const revoked = new Map(ours.revoked);
  for (const [member, hlc] of theirs.revoked) if (hlc > (revoked.get(member) ?? 0n)) revoked.set(member, hlc);
  const [first, second] = [ours, theirs].map((entry) => (isAware(entry, revoked) ? entry.grant : undefined));
  return { revoked, grant: later(first, second) };
}

function isSame(a: Entry, b: Entry): boolean {
  if (a.grant?.hlc !== b.grant?.hlc || a.grant?.value !== b.grant?.value) return false;
  return a.revoked.size === b.revoked.size && isAware(a, b.revoked);
}

/** Whether the grant was made in knowledge of all these revocations, which include its own. */
function isAware(entry: Entry, revoked: ReadonlyMap<number, Hlc>): boolean {
  for (const [member, hlc] of revoked) if (entry.revoked.get(member) !== hlc) return false;
  return true;
}

function later(a: Grant | undefined, b: Grant | undefined): Grant | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  if (a.hlc === b.hlc) return a.value > b.value ? a : b;
  return a.hlc > b.hlc ? a : b;
}

function byName([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
