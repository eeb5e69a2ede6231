/**
 * Asks running nodes which members have been removed. A removed node does not know of its removal: it starts, takes
 * requests, and ends when it first reaches a peer. Until then it must not be taken for ready.
 */
import * as z from "zod";
import { endpointOf } from "./address.js";
import type { ClusterNode } from "./cluster-file.js";
import { requestLoopback } from "./loopback-http.js";

const TIMEOUT_MS = 1000;

const AdminPage = z.object({
  layoutVersion: z.number().catch(0),
  removed: z.array(z.object({ nodeId: z.string(), layoutVersion: z.number() })),
});

/** By id, the version of the layout that removed it; none where nobody answers who knows. */
export async function removedMembers(nodes: readonly ClusterNode[]): Promise<ReadonlyMap<string, number>> {
  const pages = (await Promise.all(nodes.map(pageOf))).flat();
  // A node that is cut off does not know that a new member has taken the name of a removed one.
  const latest = Math.max(...pages.map(({ layoutVersion }) => layoutVersion));
  const told = pages.flatMap(({ layoutVersion, removed }) => (layoutVersion === latest ? removed : []));
  return new Map(told.map(({ nodeId, layoutVersion }) => [nodeId, layoutVersion]));
}

async function pageOf({ admin }: ClusterNode): Promise<z.infer<typeof AdminPage> | []> {
  const target = { ...endpointOf(admin), method: "GET", path: "/", timeoutMs: TIMEOUT_MS } as const;
  try {
    const { body } = await requestLoopback(target);
    return AdminPage.parse(JSON.parse(body));
  } catch {
    // It is paused, or ends just now. Others may know.
    return [];
  }
}
