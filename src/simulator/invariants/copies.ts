/**
 * (f) Every acknowledged copy of a sloppy write (rule 15) is on the disk of a different node. No copy is deleted before
 * the replica that it is for has the delta, and none is left at the end. Writes that are not sloppy have no copies.
 */
import { formatDot } from "../../causality/index.js";
import type { CopiedDot, CopyLedger } from "../ledgers/copy-ledger.js";
import { Violation } from "../violation.js";

/** What a client was told about a write. */
interface Told {
  readonly isSloppy: boolean;
  readonly fallbackAcks: number;
}

export function checkCopied(
  copies: CopyLedger,
  partition: number,
  dot: CopiedDot,
  { isSloppy, fallbackAcks }: Told,
): void {
  const name = `dot ${formatDot(dot)} of partition ${partition}`;
  if (!isSloppy && fallbackAcks > 0)
    throw new Violation("f", `${name} counts ${fallbackAcks} copies, and its client asked for none`);
  const holders = copies.holdersOf(partition, dot);
  if (holders < fallbackAcks)
    throw new Violation("f", `${name} counts ${fallbackAcks} copies, and ${holders} disks had one`);
}

export function checkBroughtHome(copies: CopyLedger): void {
  const [early] = copies.early;
  if (early !== undefined) throw new Violation("f", early);
}

/** @param onDisk the number of copies on the disk of a node at rest */
export function checkNoCopies(nodeId: string, onDisk: number): void {
  if (onDisk > 0) throw new Violation("f", `${nodeId} keeps ${onDisk} copies, and hands none of them home`);
}
