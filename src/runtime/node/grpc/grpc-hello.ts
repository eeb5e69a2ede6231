/**
 * The Hello that opens a stream, between its form on the wire and the core's. What comes in was written by a stranger:
 * nothing of it is used before it was looked at here.
 */
import { deflateRawSync } from "node:zlib";
import type { peer } from "../../../wire/index.js";
import type { PeerHello } from "../../transport.js";
import { inflated } from "./grpc-compression.js";
import { LAYOUT_BYTES_MAX } from "./grpc-limits.js";

/** Ids are short; a longer one would travel into logs and refusals. */
const ID_CHARACTERS_MAX = 256;

/** A layout as a request to the peer port carries it. */
export function packLayout(layout: Buffer): Buffer {
  return deflateRawSync(layout);
}

/** Undefined if the bytes do not come from `packLayout`, or stand for more than any layout has. */
export function unpackLayout(packed: Buffer): Buffer | undefined {
  return inflated(packed, LAYOUT_BYTES_MAX);
}

export function encodeHello(hello: PeerHello): peer.Hello {
  const { layout, instance, origins, ...rest } = hello;
  return {
    ...rest,
    instance: BigInt(`0x${instance}`).toString(),
    // Earlier versions take no request of more than 8 KiB.
    layout: layout === undefined ? Buffer.alloc(0) : packLayout(layout),
    origins: origins ?? Buffer.alloc(0),
  };
}

/** The Hello, or the text that says what is wrong with it. */
export function decodeHello(hello: peer.Hello__Output): PeerHello | string {
  const { clusterId, nodeId, number, instance, protocolVersion, features } = hello;
  for (const [name, id] of Object.entries({ cluster_id: clusterId, node_id: nodeId })) {
    if (id.length === 0) return `Hello without ${name}`;
    if (id.length > ID_CHARACTERS_MAX)
      return `Hello with a ${name} of more than ${ID_CHARACTERS_MAX} characters`;
  }
  if (number === 0) return "Hello without number: members count from 1";
  const incarnation = Number(hello.incarnation);
  if (incarnation < 1 || !Number.isSafeInteger(incarnation))
    return "Hello without incarnation: they count from 1, and fit 53 bits";
  const layout = hello.layout.length === 0 ? undefined : unpackLayout(hello.layout);
  if (hello.layout.length > 0 && layout === undefined) return "Hello with a layout that cannot be read";
  return {
    clusterId,
    nodeId,
    number,
    incarnation,
    instance: BigInt(instance).toString(16).padStart(16, "0"),
    protocolVersion,
    features,
    layout,
    origins: hello.origins.length === 0 ? undefined : hello.origins,
  };
}
