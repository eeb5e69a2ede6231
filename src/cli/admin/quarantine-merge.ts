/**
 * Makes one list of the quarantines of nodes that were removed together. They have many of the same writes, and some may have missed the
 * last ones. So each write comes once, and none comes that one of the nodes knows to be replaced.
 */
import { type QuarantinedWrite, quarantinedWrites } from "./quarantine-lines.js";

/** What one file says of one partition. */
interface Part {
  readonly writes: QuarantinedWrite[];
  /** By actor, the counters that the node had applied and that no member was known to hold. */
  readonly covered: Map<string, { readonly after: number; readonly last: number }>;
  /** The dots and the rows of all its lines. */
  readonly dots: Set<string>;
  readonly rows: Set<string>;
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
        const part: Part = { writes: [], covered: new Map(), dots: new Set(), rows: new Set() };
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

function note({ covered, dots, rows }: Part, write: QuarantinedWrite): void {
  dots.add(write.dot);
  rows.add(rowOf(write));
  for (const { after, last } of write.covers ?? []) {
    const [actor, counter] = actorAndCounter(last);
    covered.set(actor, { after, last: counter });
  }
}

/** The writes of a row follow each other, because `import --if-absent` takes only such siblings. */
function merged(parts: readonly Part[]): Iterable<QuarantinedWrite> {
  const kept = new Map<string, QuarantinedWrite>();
  for (const write of parts.flatMap(({ writes }) => writes)) {
    if (parts.some((part) => knowsReplaced(part, write))) continue;
    const id = identityOf(write);
    const other = kept.get(id);
    if (other === undefined || isLater(write, other)) kept.set(id, write);
  }
  return [...Map.groupBy(kept.values(), rowOf).values()].flat();
}

/**
 * The node would have listed the write if another one had not replaced it. This does not hold for a removal, which a node lists only
 * while its log has it. So a removal is replaced only if the node lists a write of the same row.
 */
function knowsReplaced({ covered, dots, rows }: Part, write: QuarantinedWrite): boolean {
  const { dot, state } = write;
  if (state === "deleted" && !rows.has(rowOf(write))) return false;
  const [actor, counter] = actorAndCounter(dot);
  const range = covered.get(actor);
  return range !== undefined && counter > range.after && counter <= range.last && !dots.has(dot);
}

/** A register keeps one write. A damaged row replaces nothing, because nobody knows what it held. */
function identityOf(write: QuarantinedWrite): string {
  if (write.state === "damaged") return `damaged ${write.dot}`;
  return write.type === "register" ? rowOf(write) : `${rowOf(write)} ${write.dot}`;
}

function rowOf({
  bucket,
  key,
  keyHex,
  leaf,
  member,
  memberHex,
  path,
  pathHex,
  type,
}: QuarantinedWrite): string {
  return JSON.stringify([bucket, type, key, keyHex, path, pathHex, leaf, member, memberHex]);
}

/** A node lists a write as deleted if it has also applied the removal of its value. */
function isLater(write: QuarantinedWrite, other: QuarantinedWrite): boolean {
  return write.dot === other.dot ? write.state === "deleted" : BigInt(write.stamp) > BigInt(other.stamp);
}

function actorAndCounter(dot: string): [actor: string, counter: number] {
  const [actor = "", counter] = dot.split(":");
  return [actor, Number(counter)];
}
