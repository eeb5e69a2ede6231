import { expect, it } from "vitest";
import { adminCommand } from "../../../../src/cli/admin/command.js";
import type { admin } from "../../../../src/wire/index.js";
import { serveAdmin } from "../../admin-server.js";
import { balancer } from "../../balancer.js";

/** @param statusOf another id than `nodeId` stands for a connection that has broken between two calls */
function node(nodeId: string, statusOf = nodeId): Promise<string> {
  return serving({
    GetStatus: (_call, done) => done(null, { nodeId: statusOf }),
    GetDigest: (_call, done) => done(null, { nodeId, partitions: { 0: "a" }, all: "a" }),
  });
}

function serving(handlers: Partial<admin.AdminServiceHandlers>): Promise<string> {
  return serveAdmin(handlers as admin.AdminServiceHandlers);
}

function digest(...endpoints: string[]): Promise<unknown> {
  return adminCommand().parseAsync(["digest", "--endpoint", endpoints.join(",")], { from: "user" });
}

it("does not compare a node with itself if one endpoint is a balancer", async () => {
  const [first, second] = [await node("eu-1"), await node("eu-2")];
  const { address, sockets } = await balancer(first, second);
  await expect(digest(address, first)).rejects.toThrow("lead to the same node, eu-1");
  expect(sockets).toHaveLength(1);
});

it("does not take the status of one node for that of another", async () => {
  const changing = await node("eu-1", "eu-2");
  await expect(digest(changing, await node("eu-1"))).rejects.toThrow(
    `${changing} has led to eu-1, and then to eu-2`,
  );
});

it.each([
  [[], false],
  [["--timeout", "5000"], true],
])("with the flags %j, a digest has a deadline: %s", async (flags, hasDeadline) => {
  const address = await serving({
    ReadDigest: (stream) =>
      stream.emit("error", new Error(`deadline: ${Number.isFinite(Number(stream.getDeadline()))}`)),
  });
  const words = ["digest", "--endpoint", address, ...flags];
  await expect(adminCommand().parseAsync(words, { from: "user" })).rejects.toThrow(
    `deadline: ${hasDeadline}`,
  );
});

it("ends the digests of the other nodes when one has failed", async () => {
  const arrived = Promise.withResolvers<void>();
  const cancelled = Promise.withResolvers<void>();
  const slow = await serving({
    ReadDigest: (stream) => {
      stream.once("cancelled", cancelled.resolve);
      arrived.resolve();
    },
  });
  const failing = await serving({
    ReadDigest: (stream) => void arrived.promise.then(() => stream.emit("error", new Error("no disk"))),
  });
  const words = ["digest", "--endpoint", `${slow},${failing}`, "--timeout", "600000"];
  await expect(adminCommand().parseAsync(words, { from: "user" })).rejects.toThrow("no disk");
  await cancelled.promise;
});
