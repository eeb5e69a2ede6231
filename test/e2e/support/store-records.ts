/** The records in the data folder of a node that does not run. */
import { join } from "node:path";
import { Level } from "level";
import { IDENTITY_KEY } from "../../../src/node/folder/node-record.js";

/** By store key, in the order of the keys. */
export type Records = ReadonlyMap<string, Buffer>;

function storeIn(folder: string): Level<Buffer, Buffer> {
  return new Level(join(folder, "store"), { keyEncoding: "buffer", valueEncoding: "buffer" });
}

export async function recordsIn(folder: string): Promise<Records> {
  await using store = storeIn(folder);
  return new Map((await store.iterator().all()).map(([key, record]) => [key.toString("latin1"), record]));
}

export async function plantRecord(folder: string, key: string, record: Buffer): Promise<void> {
  await using store = storeIn(folder);
  await store.put(Buffer.from(key, "latin1"), record);
}

/** The records whose keys begin with one of these letters. */
export function ofKinds(records: Records, kinds: string): [key: string, record: Buffer][] {
  return [...records].filter(([key]) => kinds.includes(key.charAt(0)));
}

/** The format that the folder claims, as docs/formats.md counts them, and the formats in which it has logs. */
export function formatsOf(records: Records): { claimed: number; logs: number[] } {
  // The number follows the version of the record.
  const number = records.get(IDENTITY_KEY)?.[1] ?? 0;
  const logs = ["lq", "ijk"].flatMap((kinds, at) => (ofKinds(records, kinds).length > 0 ? at + 1 : []));
  return { claimed: number - 1, logs };
}
