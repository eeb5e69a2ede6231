/**
 * Makes one list of the quarantines of nodes that were removed together. They have many of the same writes, and some may have missed the
 * last ones. So each write comes once, and none comes that one of the nodes knows to be replaced.
 */
import { type QuarantinedWrite, quarantinedWrites } from "./quarantine-lines.js";

/** What one file says of one partition. */
interface Part {
  readonly writes: QuarantinedWrite[];
  /** By actor, the counters that the node had applied, and took for its own to save. */
  readonly covered: Map<string, { readonly after: number; readonly last: number }>;
  /** The dots of all its lines. */
  readonly dots: Set<string>;
}

/** A node writes its partitions in ascending order, so only one partition is in memory at a time. */
export async function* mergedWrites(
  files: readonly string[],
  isWanted: (write: QuarantinedWrite) => boolean,
): AsyncGenerator<QuarantinedWrite> {
  const readers = files.map(quarantinedWrites);
  try {
    const heads: (QuarantinedWrite | undefined)[] = [];
    for (const reader of readers) heads.push(await nextOf(reader));
    while (heads.some((head) => head !== undefined)) {
      const partition = Math.min(...heads.map((head) => head?.partition ?? Number.POSITIVE_INFINITY));
      const parts: Part[] = [];
      for (const [at, reader] of readers.entries()) {
        const part: Part = { writes: [], covered: new Map(), dots: new Set() };
        parts.push(part);
        for (let head = heads[at]; head?.partition === partition; head = heads[at]) {
          note(part, head);
          if (isWanted(head)) part.writes.push(head);
          heads[at] = await nextOf(reader);
        }
      }
      yield* merged(parts);
    }
  } finally {
    for (const reader of readers) await reader.return(undefined);
  }
}

async function nextOf(reader: AsyncGenerator<QuarantinedWrite>): Promise<QuarantinedWrite | undefined> {
  const next = await reader.next();
  return next.done === true ? undefined : next.value;
}

function note({ covered, dots }: Part, { covers = [], dot }: QuarantinedWrite): void {
  dots.add(dot);
  for (const { after, last } of covers) {
    const [actor, counter] = actorAndCounter(last);
    covered.set(actor, { after, last: counter });
  }
}

function merged(parts: readonly Part[]): Iterable<QuarantinedWrite> {
  const kept = new Map<string, QuarantinedWrite>();
  for (const write of parts.flatMap(({ writes }) => writes)) {
    if (parts.some((part) => knowsReplaced(part, write.dot))) continue;
    const id = identityOf(write);
    const other = kept.get(id);
    if (other === undefined || isLater(write, other)) kept.set(id, write);
  }
  return kept.values();
}

/** The node would have told the write if another one had not replaced it. */
function knowsReplaced({ covered, dots }: Part, dot: string): boolean {
  const [actor, counter] = actorAndCounter(dot);
  const range = covered.get(actor);
  return range !== undefined && counter > range.after && counter <= range.last && !dots.has(dot);
}

/** A register keeps one write. A damaged row replaces nothing, because nobody knows what it held. */
function identityOf({ bucket, dot, key, keyHex, state, type }: QuarantinedWrite): string {
  const isDamaged = state === "damaged";
  return JSON.stringify([bucket, type, key, keyHex, isDamaged, type === "register" && !isDamaged ? "" : dot]);
}

/** A node tells a write as deleted if it has also applied the removal of its value. */
function isLater(write: QuarantinedWrite, other: QuarantinedWrite): boolean {
  return write.dot === other.dot ? write.state === "deleted" : BigInt(write.stamp) > BigInt(other.stamp);
}

function actorAndCounter(dot: string): [actor: string, counter: number] {
  const [actor = "", counter] = dot.split(":");
  return [actor, Number(counter)];
}
