/** The ports of a host with cores, and what `atoll start --json` prints of it. */
import { z } from "zod";
import { findFreeRange } from "../../../cluster/index.js";
import { configFile } from "./node-process.js";

const Node = z.object({ id: z.string(), endpoint: z.string(), peer: z.string(), pid: z.number() });
export const Host = z.object({ nodes: z.array(Node) });

/** The flags of a founder with few partitions. Most of a test would otherwise be spent on moving empty ones. */
export function fewPartitions(): string[] {
  return ["--config", configFile({ cluster: { partitions: 16 } })];
}

/** The flags for three ports next to each other. */
export function portFlags(first: number): string[] {
  return ["client", "peer", "admin"].flatMap((name, at) => [`--${name}`, `127.0.0.1:${first + at}`]);
}

/** Ports that are free for so many nodes, and stay the same at each start. */
export async function portsFor(nodes: number): Promise<string[]> {
  return portFlags(await findFreeRange(3 * nodes));
}
