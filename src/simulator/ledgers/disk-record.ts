/** Reads records on the disks of a run, for observers, and names what is in them. */
import type { Dot } from "../../causality/index.js";
import type { SimulatedHost } from "../../runtime/simulated/index.js";

/** The partition in the store key of a row, a log entry, a mark or a partition. */
export function partitionOf(key: string): number {
  return key.charCodeAt(1) * 256 + key.charCodeAt(2);
}

/** Tells dots of all partitions apart. */
export function nameOfDot(partition: number, { actor, counter }: Dot): string {
  return `${partition}/${actor}/${counter}`;
}

/** No run has this many records of any kind. */
const RECORDS_MAX = 100_000;

/** The present records of a disk whose keys are in a range. The end of the range is excluded. */
export function* recordsOn(
  { disk }: Pick<SimulatedHost, "disk">,
  { from, to }: { readonly from: string; readonly to: string },
): Generator<[key: string, value: Buffer]> {
  const { bytes } = disk.snapshot();
  for (const key of bytes.range(from, to, RECORDS_MAX, false)) {
    const value = bytes.get(key);
    if (value !== undefined) yield [key, value];
  }
}

/** Whether this entry of a batch removes the clock of a partition: the node holds it no longer. */
export function dropsPartition({
  key,
  value,
}: {
  readonly key: string;
  readonly value?: Buffer | undefined;
}): boolean {
  return value === undefined && key.startsWith("p");
}
