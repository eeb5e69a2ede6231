/**
 * Encodes row keys: type, bucket, key and element, as bytes with the order of these parts. No row key is the beginning
 * of another one (rule 22). Each part ends with 00 01, and a 00 inside it is written as 00 FF. In memory, a row key is
 * a string of code units below 256, because maps compare strings fast. The order of these strings is that of the bytes.
 */
import { DataType } from "../crdt/index.js";
import { type ByteWriter, CodecError, withScratch } from "./bytes.js";
import { checkedLeafType, LEAF, leafOf } from "./map-path.js";

export type RowKey = string & { readonly __rowKey: unique symbol };

const END = "\x00\x01";
const ESCAPED_ZERO = "\x00\xff";
const BEFORE_LEAF_TYPE = END + String.fromCharCode(LEAF);
const NO_ELEMENT: readonly Buffer[] = [];

/**
 * The key of one row. For a set or a map without `element`, the beginning that all of its rows share.
 *
 * @param bucket ASCII
 * @param key raw bytes
 * @param element the parts that name a row within its key: for a set, the member; for a map, see `mapElement`
 */
export function encodeRowKey(
  type: DataType,
  bucket: string,
  key: Buffer,
  element: readonly Buffer[] = NO_ELEMENT,
): RowKey {
  return withScratch((writer) => {
    writer.uint8(type);
    writer.rawLatin1(escaped(bucket));
    writer.rawLatin1(END);
    writePart(writer, key);
    for (const part of element) writePart(writer, part);
    // Joined from its parts, the text would be a tree of strings, which its first reader has to copy.
    return writer.text() as RowKey;
  });
}

function writePart(writer: ByteWriter, part: Buffer): void {
  if (hasZero(part)) writer.rawLatin1(escaped(part.toString("latin1")));
  else writer.raw(part);
  writer.rawLatin1(END);
}

/** For a key of usual length, `includes` takes longer to call native code. */
function hasZero(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length; at++) if (bytes[at] === 0) return true;
  return false;
}

/**
 * The row of a receipt: the dot of a write that changes nothing, which only carries its request id (rule 17). It is the empty member of a set, which
 * no client can add. So the row never exists, and yet nodes of all versions take its dots.
 */
export function receiptRowKey(bucket: string, key: Buffer): RowKey {
  return encodeRowKey(DataType.set, bucket, key, [Buffer.alloc(0)]);
}

/** Whether a dot of this row is a receipt, which nobody is to see as a change. */
export function isReceipt(rowKey: RowKey): boolean {
  return rowKey.charCodeAt(0) === DataType.set && rowKey.endsWith(END + END);
}

/** The row keys in `[from, to)`, ordered by their bytes. */
export interface RowKeyRange {
  readonly from: RowKey;
  readonly to: RowKey;
  /** Whether the range is read from its end to its beginning. */
  readonly isReverse: boolean;
}

/** All row keys that begin with these whole parts: the key itself, and everything below it. */
export function rowKeysBelow(beginning: RowKey): RowKeyRange {
  return { from: beginning, to: `${beginning.slice(0, -1)}\x02` as RowKey, isReverse: false };
}

/**
 * The lengths of the prefixes that end with the key of a set or map, and with each part after it. Undefined for the other types.
 *
 * @param text has the row key, or an end of a range, from `at` on
 */
export function prefixLengths(text: string, at: number): number[] | undefined {
  const type = text.charCodeAt(at);
  if (type !== DataType.set && type !== DataType.map) return undefined;
  const lengths: number[] = [];
  for (let end = text.indexOf(END, at); end >= 0; end = text.indexOf(END, end + END.length))
    lengths.push(end + END.length);
  // The first part is the bucket.
  return lengths.slice(1);
}

/** The rest of a range after one row key, in the direction in which it is read. */
export function afterRowKey({ from, to, isReverse }: RowKeyRange, rowKey: RowKey): RowKeyRange {
  return isReverse ? { from, to: rowKey, isReverse } : { from: `${rowKey}\x00` as RowKey, to, isReverse };
}

/** The rest of a range from one of its row keys on, in the direction in which it is read. The row key is included. */
export function fromRowKey({ from, to, isReverse }: RowKeyRange, rowKey: RowKey): RowKeyRange {
  return isReverse ? { from, to: `${rowKey}\x00` as RowKey, isReverse } : { from: rowKey, to, isReverse };
}

/**
 * The rest of a range after all rows of one key, in the direction in which it is read. @param key one inside the range
 */
export function afterKey({ from, to, isReverse }: RowKeyRange, key: RowKey): RowKeyRange {
  return isReverse ? { from, to: key, isReverse } : { from: rowKeysBelow(key).to, to, isReverse };
}

/**
 * The rows of a type in a bucket whose keys begin with a prefix and lie in `[start, end)`. If `end` is undefined, there
 * is no end. Keys are ordered by their bytes.
 */
export function rowKeysOfBucket(
  type: DataType,
  bucket: string,
  keys: { readonly prefix: Buffer; readonly start: Buffer; readonly end: Buffer | undefined },
  isReverse: boolean,
): RowKeyRange {
  const head = `${String.fromCharCode(type)}${escaped(bucket)}${END}`;
  const at = (part: Buffer): string => `${head}${escaped(part.toString("latin1"))}`;
  const from = [at(keys.prefix), at(keys.start)].sort().at(-1) ?? head;
  const ends = [successor(at(keys.prefix))];
  if (keys.end !== undefined) ends.push(at(keys.end));
  return { from: from as RowKey, to: (ends.sort()[0] ?? from) as RowKey, isReverse };
}

/** The first text that sorts after all texts that begin with this one. */
function successor(text: string): string {
  let end = text.length;
  while (text.charCodeAt(end - 1) === 0xff) end--;
  return `${text.slice(0, end - 1)}${String.fromCharCode(text.charCodeAt(end - 1) + 1)}`;
}

interface RowAddress {
  readonly type: DataType;
  readonly bucket: string;
  readonly key: Buffer;
  /** Empty if the key has a single row. */
  readonly element: readonly Buffer[];
}

/** The last decoded row key. It is kept because a row key in a message is decoded twice: to check it, and to use it. */
let decoded: { readonly rowKey: string; readonly address: RowAddress } | undefined;

/** Throws `CodecError` for a text that `encodeRowKey` cannot have made. */
export function decodeRowKey(rowKey: string): RowAddress {
  if (decoded?.rowKey !== rowKey) decoded = { rowKey, address: newlyDecoded(rowKey) };
  return decoded.address;
}

function newlyDecoded(rowKey: string): RowAddress {
  const type = rowKeyType(rowKey);
  const bucketEnd = rowKey.indexOf("\x00");
  // Most row keys have two parts without a zero in them.
  if (hasTwoPlainParts(rowKey, bucketEnd))
    return {
      type,
      bucket: rowKey.slice(1, bucketEnd),
      key: Buffer.from(rowKey.slice(bucketEnd + END.length, -END.length), "latin1"),
      element: NO_ELEMENT,
    };
  const ends = partEnds(rowKey);
  const [firstEnd] = ends;
  const bytes = Buffer.from(rowKey, "latin1");
  const hasEscapes = rowKey.includes(ESCAPED_ZERO);
  const parts: Buffer[] = [];
  for (let at = 1; at < ends.length; at++) {
    const [start, end] = [(ends[at - 1] ?? 0) + END.length, ends[at]];
    parts.push(
      hasEscapes ? Buffer.from(unescaped(rowKey.slice(start, end)), "latin1") : bytes.subarray(start, end),
    );
  }
  const key = parts.shift();
  if (key === undefined) throw new CodecError("a row key is malformed");
  return { type, bucket: unescaped(rowKey.slice(1, firstEnd)), key, element: parts };
}

/** Where each part ends. Throws `CodecError` if a zero byte is not escaped, or if the last part has no end. */
function partEnds(rowKey: string): number[] {
  const ends: number[] = [];
  for (let at = rowKey.indexOf("\x00"); at >= 0; at = rowKey.indexOf("\x00", at + END.length)) {
    if (rowKey.startsWith(END, at)) ends.push(at);
    else if (!rowKey.startsWith(ESCAPED_ZERO, at))
      throw new CodecError("a row key has a zero byte that is not escaped");
  }
  if (ends.at(-1) !== rowKey.length - END.length) throw new CodecError("a row key is malformed");
  return ends;
}

/**
 * Bucket and key of a row key that is well formed, as text of code units below 256. It takes a fraction of the time of
 * `decodeRowKey`.
 */
export function namesOfRow(rowKey: RowKey): { readonly bucket: string; readonly key: string } {
  const bucketEnd = rowKey.indexOf(END);
  const keyStart = bucketEnd + END.length;
  return {
    bucket: rowKey.slice(1, bucketEnd),
    key: unescaped(rowKey.slice(keyStart, rowKey.indexOf(END, keyStart))),
  };
}

/** The beginning that all rows of this row's key share. If the key has a single row, it is that row's key. */
export function keyOfRow(rowKey: RowKey): RowKey {
  const { type, bucket, key } = decodeRowKey(rowKey);
  return encodeRowKey(type, bucket, key);
}

/** The type of the row, from its first byte. */
export function rowKeyType(rowKey: string): DataType {
  const type = rowKey.charCodeAt(0);
  if (type === 1 || type === 2 || type === 3 || type === 4 || type === 5 || type === 6) return type;
  throw new CodecError(`row type ${type} is unknown`);
}

/** The type by which the row of a well-formed key is read. For a row of a map, it is the type of the leaf. */
export function readTypeOfRow(rowKey: RowKey): DataType {
  const type = rowKeyType(rowKey);
  if (type !== DataType.map) return type;
  // Each row of a page needs this, and decoding its key would take ten times as long.
  const keyEnd = rowKey.indexOf(END, rowKey.indexOf(END) + END.length);
  const leafAt = rowKey.indexOf(BEFORE_LEAF_TYPE, keyEnd);
  return checkedLeafType(leafAt < 0 ? undefined : rowKey.charCodeAt(leafAt + BEFORE_LEAF_TYPE.length));
}

/** Checks a row key that came from a peer. Throws `CodecError` if no row of its type can have it. */
export function checkedRowKey(text: string): RowKey {
  if (isSimple(text)) return text as RowKey;
  const { type, element } = decodeRowKey(text);
  if (type === DataType.map) leafOf(element);
  else if (element.length !== (type === DataType.set ? 1 : 0))
    throw new CodecError("a row key has the element of another type");
  return text as RowKey;
}

/** Whether it is the key of a single row without a zero in its parts, as most are. That is seen without decoding it. */
function isSimple(text: string): boolean {
  const type = rowKeyType(text);
  return type !== DataType.set && type !== DataType.map && hasTwoPlainParts(text, text.indexOf("\x00"));
}

/** @param bucketEnd where the first part ends */
function hasTwoPlainParts(rowKey: string, bucketEnd: number): boolean {
  const keyEnd = rowKey.length - END.length;
  return (
    rowKey.indexOf("\x00", bucketEnd + END.length) === keyEnd &&
    rowKey.startsWith(END, bucketEnd) &&
    rowKey.endsWith(END)
  );
}

function escaped(part: string): string {
  return part.includes("\x00") ? part.replaceAll("\x00", ESCAPED_ZERO) : part;
}

function unescaped(part: string): string {
  if (!part.includes("\x00")) return part;
  const pieces = part.split(ESCAPED_ZERO);
  if (pieces.some((piece) => piece.includes("\x00")))
    throw new CodecError("a row key has a zero byte that is not escaped");
  return pieces.join("\x00");
}
