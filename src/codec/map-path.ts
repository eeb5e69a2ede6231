/**
 * Encodes the place of a row inside its map. The parts of the row's element are the steps of the path, each with 02
 * before it. Then follow 01 and the type of the leaf, and the member if the leaf is a set. So a subtree is one range in
 * the order of its paths, and a leaf comes before what is below it. One path may have a counter and a set at the same
 * time, as one key may, because the type is part of the address.
 */
import { DataType } from "../crdt/index.js";
import { CodecError } from "./bytes.js";

/** What a leaf can be. A map inside a map is no leaf: it exists as long as something is below it. */
export type LeafType = Exclude<DataType, typeof DataType.multi | typeof DataType.map>;

export interface MapLeaf {
  readonly path: readonly Buffer[];
  readonly type: LeafType;
  /** If the leaf is a set, the member whose row this is. Undefined stands for all rows of the leaf. */
  readonly member: Buffer | undefined;
}

export const LEAF = 1;
const STEP = 2;

export function mapElement({ path, type, member }: MapLeaf): Buffer[] {
  const leaf = [...mapSubtree(path), Buffer.from([LEAF, type])];
  return member === undefined ? leaf : [...leaf, member];
}

/** The beginning that all rows at or below a path share. */
export function mapSubtree(path: readonly Buffer[]): Buffer[] {
  return path.map((step) => Buffer.concat([STEP_BYTE, step]));
}

/** The leaf that a row belongs to. Throws `CodecError` for an element that `mapElement` cannot have made. */
export function leafOf(element: readonly Buffer[]): MapLeaf {
  const path: Buffer[] = [];
  for (const part of element) {
    if (part[0] !== STEP) break;
    path.push(part.subarray(1));
  }
  const leaf = element[path.length];
  const type = checkedLeafType(leaf?.length === 2 && leaf[0] === LEAF ? leaf[1] : undefined);
  if (path.length === 0 || element.length !== path.length + (type === DataType.set ? 2 : 1))
    throw new CodecError(MALFORMED);
  return { path, type, member: element[path.length + 1] };
}

/** Throws `CodecError` if no leaf has this type. */
export function checkedLeafType(type: number | undefined): LeafType {
  if (
    type === DataType.register ||
    type === DataType.counter ||
    type === DataType.flag ||
    type === DataType.set
  )
    return type;
  throw new CodecError(MALFORMED);
}

const MALFORMED = "a map's row has a malformed path";
const STEP_BYTE = Buffer.from([STEP]);
