/** Looks at the buckets that a restore writes to: they are empty when it begins, and hold what it has written when it goes on. */
import type { BackupClient, RowToRestore } from "../../../client/backup.js";
import type { OpenBackup, RowType } from "../format/manifest.js";
import type { RowSelection } from "./row-selection.js";

interface PlaceQuestion {
  readonly client: Pick<BackupClient, "holdsKeys">;
  readonly chain: readonly OpenBackup[];
  readonly selection: RowSelection;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const WIRE_TYPE = {
  register: "DATA_TYPE_REGISTER",
  multi: "DATA_TYPE_MULTI",
  counter: "DATA_TYPE_COUNTER",
  flag: "DATA_TYPE_FLAG",
  set: "DATA_TYPE_SET",
  map: "DATA_TYPE_MAP",
} as const satisfies Readonly<Record<RowType, string>>;

/** Says which place holds some keys already, of those that the backup has rows for. */
export async function firstKeysFound(question: PlaceQuestion): Promise<string | undefined> {
  for await (const { bucket, holdsKeys, prefix, type } of placesOf(question))
    if (holdsKeys)
      return `the ${type} bucket "${bucket}" holds ${prefix.length === 0 ? "data" : `keys that begin with "${prefix.toString()}"`}`;
  return undefined;
}

/**
 * Names a bucket that has been emptied since the restore wrote to it.
 *
 * @param filled see `bucketsFilledBy`
 */
export async function firstEmptied(
  question: PlaceQuestion,
  filled: ReadonlySet<string>,
): Promise<string | undefined> {
  if (filled.size === 0) return undefined;
  for await (const { bucket, holdsKeys, type } of placesOf(question))
    if (!holdsKeys && filled.has(nameOf(WIRE_TYPE[type], bucket))) return `the ${type} bucket "${bucket}"`;
  return undefined;
}

/** Names the buckets that hold keys for good once these rows are written. */
export function bucketsFilledBy(rows: readonly RowToRestore[]): Set<string> {
  return new Set(rows.flatMap(({ row }) => (lasts(row) ? [nameOf(row.type, row.bucket)] : [])));
}

/** Whether the row shows something that never expires. A counter of 0 and a flag that is off may leave no key. */
function lasts(row: RowToRestore["row"]): boolean {
  const { counter, expiresAtMs, flag, type, values } = row.element ?? row;
  if (values.length > 0) return values.some((value) => Number(value.expiresAtMs) === 0);
  return Number(expiresAtMs) === 0 && (type === "DATA_TYPE_SET" || flag || Number(counter) !== 0);
}

function nameOf(type: string, bucket: string): string {
  return `${type} ${bucket}`;
}

async function* placesOf({ chain, client, selection, signal, timeoutMs }: PlaceQuestion) {
  const asked = new Set<string>();
  for (const { bucket, type } of chain.flatMap(({ manifest }) => manifest.buckets)) {
    const place = selection.placeOf({ bucket });
    if (place === undefined || asked.has(nameOf(type, place.bucket))) continue;
    asked.add(nameOf(type, place.bucket));
    const holdsKeys = await client.holdsKeys(WIRE_TYPE[type], place.bucket, place.prefix, {
      signal,
      timeoutMs,
    });
    yield { ...place, type, holdsKeys };
  }
}
