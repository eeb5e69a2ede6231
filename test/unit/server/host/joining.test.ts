/** A member that comes back at other addresses, and asks the cluster first. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { credentials, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../../../cluster/free-ports.js";
import { parseConfig } from "../../../../src/server/config/config.js";
import { joinCluster } from "../../../../src/server/host/joining.js";
import {
  createLayout,
  encodeLayout,
  type Layout,
  LayoutError,
  removeMember,
  withMember,
} from "../../../../src/topology/index.js";
import { type peer, peerService } from "../../../../src/wire/index.js";
import { members } from "../../topology/clusters.js";
import { SILENT } from "../server-fixture.js";
import { TemporaryFolders } from "../temporary-folders.js";

const folders = new TemporaryFolders();
const BEFORE = createLayout({ clusterId: "c", partitionCount: 4, members: members(3) });

afterEach(() => folders.removeAll());

/** A member that goes by this layout, and takes nobody in for good. */
async function memberWith(layout: Layout): Promise<string> {
  const server = new Server();
  const handlers: Pick<peer.PeerServiceHandlers, "Join"> = {
    Join: ({ request: { clusterId: _, hasStore: __, isOpen: ___, number, ...newcomer } }, answer) => {
      try {
        answer(null, { nodeId: newcomer.nodeId, layout: encodeLayout(withMember(layout, newcomer, number)) });
      } catch (error) {
        if (!(error instanceof LayoutError)) throw error;
        answer({ code: status.FAILED_PRECONDITION, details: `${error.message}; nothing was done` });
      }
    },
  };
  server.addService(peerService, handlers);
  onTestFinished(() => server.forceShutdown());
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    ),
  );
  return `127.0.0.1:${port}`;
}

/** What n2 starts with, which joined the cluster of `BEFORE` and has other addresses now. */
async function comeBack(present: Layout): ReturnType<typeof joinCluster> {
  const data = await folders.make();
  const kept = { nodeId: "n2", layout: encodeLayout(BEFORE).toString() };
  await writeFile(join(data, "joined-layout"), JSON.stringify(kept));
  const asked = await memberWith(present);
  const [client, peer, admin] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
  const config = parseConfig({ region: "eu", data, listen: { client, peer, admin }, join: asked });
  if (config.cluster.kind !== "join") throw new Error("unreachable");
  const showing = { credentials: credentials.createInsecure(), adminToken: undefined };
  return await joinCluster(config, config.cluster, showing, SILENT);
}

it("gets a layout with its present addresses", async () => {
  const { layout, nodeId } = await comeBack(BEFORE);
  expect(nodeId).toBe("n2");
  expect(layout.members.find((member) => member.nodeId === "n2")?.peerAddress).toMatch(/^127\.0\.0\.1:/);
});

it("starts as it was if it was removed, so that it can save what only it has", async () => {
  expect(await comeBack(removeMember(BEFORE, "n2"))).toEqual({ nodeId: "n2", layout: BEFORE });
});
