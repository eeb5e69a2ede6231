/**
 * Layouts as bytes: JSON, which operators can read, with its fields in one fixed order and no white space, so that
 * equal layouts are equal bytes and have equal hashes.
 */
import xxhash from "xxhash-wasm";
import { readLayout } from "./check-layout.js";
import type { Layout, StagedChange } from "./layout.js";
import { LayoutError } from "./layout-error.js";

const { h64Raw } = await xxhash();

/** 65,536 partitions on nine nodes take under 3 MB. */
const MAX_LAYOUT_BYTES = 16 * 1024 * 1024;

/** What was made of layouts that are still in use. They never change, and members tell each other of the same one often. */
const canonicalBytes = new WeakMap<Layout, Buffer>();

/** The canonical bytes, which nobody may change. Throws `LayoutError` when they would be more than 16 MiB. */
export function encodeLayout(layout: Layout): Buffer {
  let bytes = canonicalBytes.get(layout);
  if (bytes === undefined) {
    bytes = encodeAnew(layout);
    canonicalBytes.set(layout, bytes);
  }
  return bytes;
}

function encodeAnew(layout: Layout): Buffer {
  const bytes = Buffer.from(
    JSON.stringify({
      version: layout.version,
      clusterId: layout.clusterId,
      partitionCount: layout.partitionCount,
      replicasPerRegion: layout.replicasPerRegion,
      numbersUsedUpTo: layout.numbersUsedUpTo,
      removed: layout.removed?.map(({ number, nodeId, layoutVersion, returned }) => ({
        number,
        nodeId,
        layoutVersion,
        returned,
      })),
      isManaged: layout.isManaged,
      staged: inOrder(layout.staged),
      leaving: layout.leaving,
      former: inOrder(layout.former),
      maxMbps: layout.maxMbps,
      members: layout.members.map((member) => ({
        number: member.number,
        nodeId: member.nodeId,
        region: member.region,
        zone: member.zone,
        host: member.host,
        clientAddress: member.clientAddress,
        peerAddress: member.peerAddress,
        adminAddress: member.adminAddress,
        capacity: member.capacity,
      })),
      replicaSets: layout.replicaSets,
      moves: layout.moves?.map(({ partition, step, since, replicas }) => ({
        partition,
        step,
        since,
        replicas,
      })),
    }),
  );
  checkSize(bytes);
  return bytes;
}

function inOrder(change: StagedChange | undefined): StagedChange | undefined {
  if (change === undefined) return undefined;
  const { capacities, leaving, replicasPerRegion } = change;
  return { ...(replicasPerRegion === undefined ? {} : { replicasPerRegion }), capacities, leaving };
}

/**
 * The layout that was decoded last, with a copy of its bytes. A member reads each new layout in the request for its vote, and again
 * when it is chosen.
 */
let lastDecoded: { readonly bytes: Buffer; readonly layout: Layout } | undefined;

/** The layout in these bytes, which need not be canonical. Throws `LayoutError`, and nothing else, on anything else. */
export function decodeLayout(bytes: Uint8Array): Layout {
  checkSize(bytes);
  if (lastDecoded?.bytes.equals(bytes) !== true)
    lastDecoded = { layout: decodeAnew(bytes), bytes: Buffer.from(bytes) };
  return lastDecoded.layout;
}

function decodeAnew(bytes: Uint8Array): Layout {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString());
  } catch (error) {
    throw new LayoutError("the layout is not JSON: the file or message is damaged or not a layout", {
      cause: error,
    });
  }
  return readLayout(value);
}

/** 16 hexadecimal digits (xxHash64 of the canonical bytes): equal layouts have equal hashes. */
export function layoutHash(layout: Layout): string {
  return h64Raw(encodeLayout(layout)).toString(16).padStart(16, "0");
}

function checkSize(bytes: Uint8Array): void {
  if (bytes.length <= MAX_LAYOUT_BYTES) return;
  throw new LayoutError(`the layout takes ${bytes.length} bytes; at most ${MAX_LAYOUT_BYTES} are supported`);
}
