/** A member that comes back at other addresses, and asks the cluster first. */
import { once } from "node:events";
import fs from "node:fs";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { createServer as createHttpServer } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import {
  credentials,
  Server,
  ServerCredentials,
  type ServiceDefinition,
  status,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { Level } from "level";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { findFreePorts } from "../../../../cluster/free-ports.js";
import { FEATURE_LEVEL } from "../../../../src/codec/index.js";
import { encodeMark } from "../../../../src/node/folder/mark.js";
import { LAYOUT_KEY, sealLayout } from "../../../../src/node/folder/node-record.js";
import { StoreError } from "../../../../src/runtime/index.js";
import { NodeDisk, unpackLayout } from "../../../../src/runtime/node/index.js";
import { parseConfig } from "../../../../src/server/config/config.js";
import { adminPortRefusal } from "../../../../src/server/host/join-refusal.js";
import { joinCluster, withoutJoining } from "../../../../src/server/host/joining.js";
import {
  createLayout,
  encodeLayout,
  type Layout,
  LayoutError,
  removeMember,
  withMember,
} from "../../../../src/topology/index.js";
import { type kv, kvService, type peer, peerService } from "../../../../src/wire/index.js";
import { balancer } from "../../balancer.js";
import { members } from "../../topology/clusters.js";
import { SILENT } from "../server-fixture.js";
import { TemporaryFolders } from "../temporary-folders.js";

const folders = new TemporaryFolders();
const BEFORE = createLayout({ clusterId: "c", partitionCount: 4, members: members(3) });

afterEach(() => folders.removeAll());

/** Serves until the test has ended. Returns its address. */
async function serving(service: ServiceDefinition, handlers: UntypedServiceImplementation): Promise<string> {
  const server = new Server();
  server.addService(service, handlers);
  onTestFinished(() => server.forceShutdown());
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    ),
  );
  return `127.0.0.1:${port}`;
}

/** A member that goes by this layout, and takes nobody in for good. */
function memberWith(layout: Layout, onAsked = (): void => undefined): Promise<string> {
  const handlers: Pick<peer.PeerServiceHandlers, "Join"> = {
    Join: ({ request }, answer) => {
      const { adminAddress, clientAddress, host, nodeId, number, peerAddress, region, zone } = request;
      const newcomer = { nodeId, region, zone, host, clientAddress, peerAddress, adminAddress };
      onAsked();
      try {
        answer(null, { nodeId: newcomer.nodeId, layout: encodeLayout(withMember(layout, newcomer, number)) });
      } catch (error) {
        if (!(error instanceof LayoutError)) throw error;
        answer({ code: status.FAILED_PRECONDITION, details: `${error.message}; nothing was done` });
      }
    },
  };
  return serving(peerService, handlers);
}

it("a node that has joined does not start with the id of another cluster", async () => {
  const config = parseConfig({
    data: await joinedFolder(),
    region: "eu",
    join: "127.0.0.1:1",
    cluster: { id: "other" },
  });
  if (config.cluster.kind !== "join") throw new Error("it joins no cluster");
  const showing = { credentials: credentials.createInsecure(), adminToken: undefined, certificateFaults: [] };
  await expect(joinCluster(config, config.cluster, showing, SILENT)).rejects.toThrow("and not of other");
});

it.each([
  ["make room", { bavail: 0, bfree: 0 }],
  ["it has no free inodes \\(df -i\\), so delete other files on it", { ffree: 0, files: 200 }],
])("a node whose disk is too full to join ends, and says: %s", async (advice, lack) => {
  const full = new StoreError("DISK_FULL", "the disk is too full: the node tries again once 1 MiB are free");
  vi.spyOn(NodeDisk.prototype, "whileLocked").mockRejectedValue(full);
  const reported = { ...fs.statfsSync("."), ...lack };
  vi.spyOn(fs, "statfsSync").mockReturnValue(reported);
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  await expect(comeBack(BEFORE)).rejects.toThrow(
    new RegExp(`is too full: ${advice}, and start the node again$`),
  );
});

/** The data folder of n2, which joined the cluster of `BEFORE`. */
async function joinedFolder(): Promise<string> {
  const data = await folders.make();
  const kept = { nodeId: "n2", layout: encodeLayout(BEFORE).toString() };
  await writeFile(join(data, "joined-layout"), JSON.stringify(kept));
  return data;
}

async function freeAddresses(): Promise<{ client: string; peer: string; admin: string }> {
  const [client = "", peer = "", admin = ""] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
  return { client, peer, admin };
}

function start(
  data: string,
  listen: object,
  asked: string | string[],
  signal?: AbortSignal,
): ReturnType<typeof joinCluster> {
  const config = parseConfig({ region: "eu", data, listen, join: asked });
  if (config.cluster.kind !== "join") throw new Error("unreachable");
  const showing = { credentials: credentials.createInsecure(), adminToken: undefined, certificateFaults: [] };
  return joinCluster(config, config.cluster, showing, SILENT, signal);
}

/** What n2 starts with, which has other addresses now. */
async function comeBack(present: Layout): ReturnType<typeof joinCluster> {
  return start(await joinedFolder(), await freeAddresses(), await memberWith(present));
}

it("gets a layout with its present addresses", async () => {
  const { layout, nodeId } = await comeBack(BEFORE);
  expect(nodeId).toBe("n2");
  expect(layout.members.find((member) => member.nodeId === "n2")?.peerAddress).toMatch(/^127\.0\.0\.1:/);
});

it("starts as it was if it was removed, so that it can save what only it has", async () => {
  expect(await comeBack(removeMember(BEFORE, "n2"))).toEqual({ nodeId: "n2", layout: BEFORE });
});

it("tells its level of features, and ends at once if the member refuses it", async () => {
  const refusing: Pick<peer.PeerServiceHandlers, "Join"> = {
    Join: ({ request }, answer) =>
      answer({ code: status.FAILED_PRECONDITION, details: `it knows ${request.featureLevel}` }),
  };
  const joining = start(await folders.make(), await freeAddresses(), await serving(peerService, refusing));
  await expect(joining).rejects.toThrow(`does not take this node in: it knows ${FEATURE_LEVEL}`);
});

it("asks the member whose client port it was given, however the layout spells that address", async () => {
  const [first, answering] = [vi.fn(), vi.fn()];
  const listed = [
    { nodeId: "n1", clientAddress: "one.example:7400", peerAddress: await memberWith(BEFORE, first) },
    { nodeId: "n3", clientAddress: "three.example:7400", peerAddress: await memberWith(BEFORE, answering) },
  ];
  const handlers: Pick<kv.KvServiceHandlers, "GetLayout"> = {
    GetLayout: (_call, answer) => answer(null, { header: { nodeId: "n3" }, layout: { members: listed } }),
  };
  await start(await joinedFolder(), await freeAddresses(), await serving(kvService, handlers));
  expect([first.mock.calls.length, answering.mock.calls.length]).toEqual([0, 1]);
});

describe("an address that does not know the request to join", () => {
  const NO_JOINS = /takes no nodes in, or is no AtollDB node.*`atoll admin finalize`/;
  const earlier = (): Promise<string> => serving(peerService, {});

  it("ends the start if there is no other, be it a peer port or a client port", async () => {
    const members = [{ nodeId: "n1", peerAddress: await earlier() }];
    const handlers: Pick<kv.KvServiceHandlers, "GetLayout"> = {
      GetLayout: (_call, answer) => answer(null, { layout: { members } }),
    };
    const [peerPort, clientPort] = [await earlier(), await serving(kvService, handlers)];
    const joining = start(await folders.make(), await freeAddresses(), [peerPort, clientPort]);
    await expect(joining).rejects.toThrow(NO_JOINS);
    await expect(joining).rejects.toThrow(`at ${peerPort}, ${clientPort} is`);
  });

  it("is passed over for a member that takes the node in later", async () => {
    let refusals = 1;
    const starting: Pick<peer.PeerServiceHandlers, "Join"> = {
      Join: (_call, answer) =>
        refusals-- > 0
          ? answer({ code: status.UNAVAILABLE, details: "this node is starting; try again" })
          : answer(null, { nodeId: "n2", layout: encodeLayout(BEFORE) }),
    };
    const asked = [await earlier(), await serving(peerService, starting)];
    expect((await start(await folders.make(), await freeAddresses(), asked)).nodeId).toBe("n2");
  });
});

describe("another port than the peer port", () => {
  async function httpPort(statusCode: number): Promise<string> {
    const server = createHttpServer((_request, response) => response.writeHead(statusCode).end());
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  it("ends the start at once if it is an admin port, unless there is another address", async () => {
    const [admin, data, listen] = [await httpPort(200), await joinedFolder(), await freeAddresses()];
    await expect(start(data, listen, admin)).rejects.toThrow(
      /admin port of a node: give --join the peer port/,
    );
    expect((await start(data, listen, [admin, await memberWith(BEFORE)])).nodeId).toBe("n2");
  });

  it("is not taken for an admin port if it is a proxy whose server is away", async () => {
    const failure = { code: status.UNAVAILABLE, details: "Last error: Protocol error" };
    expect(await adminPortRefusal(failure, await httpPort(502))).toBeUndefined();
  });
});

it("soon passes over each address that accepts a connection and never answers, and leaves none open", async () => {
  const silent = [await balancer("hangs"), await balancer("hangs")];
  const asked = [...silent.map(({ address }) => address), await memberWith(BEFORE)];
  const [data, listen] = [await joinedFolder(), await freeAddresses()];
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const joining = start(data, listen, asked);
  for (const { server } of silent) {
    const [socket] = (await once(server, "connection")) as [Socket];
    await once(socket, "data");
    vi.advanceTimersByTime(3_000);
  }
  vi.useRealTimers();
  expect((await joining).nodeId).toBe("n2");
  await expect
    .poll(() => silent.flatMap(({ sockets }) => sockets.map(({ closed }) => closed)))
    .toEqual([true, true]);
});

it("asks another host before a second core of one that has not taken it in", async () => {
  const [secondCore, otherHost] = [vi.fn(), vi.fn()];
  const cores = [await serving(peerService, {}), await memberWith(BEFORE, secondCore)];
  const other = (await memberWith(BEFORE, otherHost)).replace("127.0.0.1", "localhost");
  await start(await joinedFolder(), await freeAddresses(), [...cores, other]);
  expect([secondCore.mock.calls.length, otherHost.mock.calls.length]).toEqual([0, 1]);
});

it("gives a member that is connected more time than that for its answer", async () => {
  const onAsked = vi.fn(() => void vi.advanceTimersByTime(11_000));
  const [data, listen, member] = [
    await joinedFolder(),
    await freeAddresses(),
    await memberWith(BEFORE, onAsked),
  ];
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  await start(data, listen, member);
  expect(onAsked).toHaveBeenCalledTimes(1);
});

describe("a node that was stopped while it asked for other addresses, and is back at its former ones", () => {
  async function interrupted() {
    const [data, home] = [await joinedFolder(), await freeAddresses()];
    const before = await start(data, home, await memberWith(BEFORE));
    const stop = new AbortController();
    const stopping = await memberWith(before.layout, () => stop.abort(new Error("stopped")));
    await expect(start(data, await freeAddresses(), stopping, stop.signal)).rejects.toThrow("stopped");
    const onAsked = vi.fn();
    return { data, home, before, onAsked, member: await memberWith(before.layout, onAsked) };
  }

  it("asks once more, because the cluster may have the other ones", async () => {
    const { data, home, member, onAsked } = await interrupted();
    await start(data, home, member);
    expect(onAsked).toHaveBeenCalledTimes(1);
    await start(data, home, member);
    expect(onAsked).toHaveBeenCalledTimes(1);
  });

  it("starts with an answer that no majority has confirmed, and asks again at its next start", async () => {
    const { before, data, home, member, onAsked } = await interrupted();
    const alone: Pick<peer.PeerServiceHandlers, "Join"> = {
      Join: (_call, answer) =>
        answer(null, { nodeId: "n2", layout: encodeLayout(before.layout), isUnconfirmed: true }),
    };
    expect(await start(data, home, await serving(peerService, alone))).toEqual(before);
    await start(data, home, member);
    expect(onAsked).toHaveBeenCalledTimes(1);
  });

  it("starts all the same if no member takes it in, and asks again at its next start", async () => {
    const { before, data, home, member, onAsked } = await interrupted();
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const starting: Pick<peer.PeerServiceHandlers, "Join"> = {
      Join: (_call, answer) => {
        vi.advanceTimersByTime(20_000);
        answer({ code: status.UNAVAILABLE, details: "this node is starting; try again" });
      },
    };
    expect(await start(data, home, await serving(peerService, starting))).toEqual(before);
    await start(data, home, member);
    expect(onAsked).toHaveBeenCalledTimes(1);
  });
});

const ALONE: Layout = {
  ...createLayout({ clusterId: "c", partitionCount: 4, members: members(2).slice(1) }),
  version: 9,
  isManaged: true,
};

/** Makes this the layout of the data in the folder. The store has counted no batch. */
async function withStored(data: string, layout: Layout, markedBatches = 0): Promise<string> {
  const store = new Level<Buffer, Buffer>(join(data, "store"), {
    keyEncoding: "buffer",
    valueEncoding: "buffer",
  });
  await store.put(Buffer.from(LAYOUT_KEY, "latin1"), sealLayout(layout));
  await store.close();
  const disk = new NodeDisk(data, SILENT);
  disk.mark.write(
    encodeMark({ incarnation: 0, batches: markedBatches, salvagedIn: 0, wasStoppedCleanly: true }),
  );
  disk.close();
  return data;
}

describe("a node whose data says that it is the last member", () => {
  it("takes other addresses without asking, and keeps them when the cluster grows again", async () => {
    const [data, listen] = [await withStored(await joinedFolder(), ALONE), await freeAddresses()];
    const onAsked = vi.fn();
    const member = await memberWith(BEFORE, onAsked);
    const moved = await start(data, listen, member);
    expect(moved.layout).toMatchObject({ version: 9, members: [{ nodeId: "n2", peerAddress: listen.peer }] });
    await withStored(data, { ...BEFORE, version: 10 });
    expect(await start(data, listen, member)).toEqual(moved);
    expect(onAsked).not.toHaveBeenCalled();
  });

  it.each([
    ["there are others", { ...BEFORE, version: 9 }, []],
    ["the last one is another node", { ...createLayout({ ...ALONE, members: members(1) }), version: 9 }, []],
    ["the store was damaged, and may have lost a later layout", ALONE, ["repair-due"]],
  ])("asks all the same if %s", async (_why, stored, files) => {
    const data = await withStored(await joinedFolder(), stored);
    for (const file of files) await writeFile(join(data, file), "");
    const onAsked = vi.fn();
    await start(data, await freeAddresses(), await memberWith(BEFORE, onAsked));
    expect(onAsked).toHaveBeenCalledTimes(1);
  });

  it("asks all the same if the store is older than its mark", async () => {
    const data = await withStored(await joinedFolder(), ALONE, 7);
    const onAsked = vi.fn();
    await start(data, await freeAddresses(), await memberWith(BEFORE, onAsked));
    expect(onAsked).toHaveBeenCalledTimes(1);
  });

  it("does not take itself for the last member any more once its store is gone", async () => {
    const [data, listen] = [await withStored(await joinedFolder(), ALONE), await freeAddresses()];
    const onAsked = vi.fn();
    const member = await memberWith(BEFORE, onAsked);
    await start(data, listen, member);
    await rm(join(data, "store"), { recursive: true });
    expect(await withoutJoining(parseConfig({ region: "eu", data, listen }), SILENT)).toBeUndefined();
    expect((await start(data, listen, member)).layout.members).toHaveLength(BEFORE.members.length);
    expect(onAsked).toHaveBeenCalledTimes(1);
  });
});

describe("a node whose store has a later layout than the member that it asks", () => {
  const removed = (): Promise<string> =>
    serving(peerService, {
      Join: (_call, answer) =>
        answer({ code: status.FAILED_PRECONDITION, details: "this member was removed: long ago" }),
    } satisfies Pick<peer.PeerServiceHandlers, "Join">);

  it("tells the version, and shows the layout only once it hears that the member lags", async () => {
    const later = { ...BEFORE, version: 9 };
    const told: [string, Buffer | undefined][] = [];
    const lagging: Pick<peer.PeerServiceHandlers, "Join"> = {
      Join: ({ request: { storedLayout, storedVersion } }, answer) => {
        told.push([storedVersion, unpackLayout(storedLayout)]);
        if (told.length === 1) answer({ code: status.UNAVAILABLE, details: "this member lags: by eight" });
        else answer(null, { nodeId: "n2", layout: encodeLayout({ ...later, version: 10 }) });
      },
    };
    const data = await withStored(await joinedFolder(), later);
    await start(data, await freeAddresses(), await serving(peerService, lagging));
    expect(told).toEqual([
      ["9", undefined],
      ["9", encodeLayout(later)],
    ]);
  });

  it("passes over a node that was removed, and says so if it has no other address", async () => {
    const data = await withStored(await joinedFolder(), { ...BEFORE, version: 9 });
    const [gone, listen] = [await removed(), await freeAddresses()];
    await expect(start(data, listen, gone)).rejects.toThrow(`${gone} is no member any more`);
    expect((await start(data, listen, [gone, await memberWith(BEFORE)])).nodeId).toBe("n2");
  });

  it("asks again at an address that leads to a removed node and to a member in turn", async () => {
    const data = await withStored(await joinedFolder(), { ...BEFORE, version: 9 });
    const { address } = await balancer(await removed(), "closes", await memberWith(BEFORE));
    expect((await start(data, await freeAddresses(), address)).nodeId).toBe("n2");
  });

  it("starts alone if it is a first node that has removed the other one, unless its store may be old", async () => {
    const sole = { ...ALONE, members: ALONE.members.map((member) => ({ ...member, nodeId: "eu-1" })) };
    const [data, listen] = [await withStored(await folders.make(), sole, 7), await freeAddresses()];
    await writeFile(join(data, "cluster-id"), "c");
    await expect(start(data, listen, await removed())).rejects.toThrow("start it without --join");
    const { layout } = await start(await withStored(data, sole), listen, await removed());
    expect(layout).toMatchObject({ version: 9, members: [{ nodeId: "eu-1", peerAddress: listen.peer }] });
  });
});

describe("a node that once joined, and is started without --join", () => {
  const alone = (data: string, listen: object, settings = {}): ReturnType<typeof withoutJoining> =>
    withoutJoining(parseConfig({ region: "eu", data, listen, ...settings }), SILENT);

  it("starts if it is the last member, and at the same addresses also when others have joined it", async () => {
    const [data, listen] = [await withStored(await joinedFolder(), ALONE), await freeAddresses()];
    const started = await alone(data, listen);
    expect(started).toMatchObject({ nodeId: "n2", layout: { members: [{ peerAddress: listen.peer }] } });
    await withStored(data, { ...BEFORE, version: 10 });
    expect(await alone(data, listen)).toEqual(started);
    expect(await alone(data, await freeAddresses())).toBeUndefined();
  });

  it("does not start as another node, in another cluster, or at a port that does not stay", async () => {
    const [data, listen] = [await withStored(await joinedFolder(), ALONE), await freeAddresses()];
    await expect(alone(data, listen, { node: "n7" })).rejects.toThrow("data folder of n2, and not of n7");
    expect(await alone(data, listen, { cluster: { id: "other" } })).toBeUndefined();
    await expect(alone(data, { ...listen, peer: "127.0.0.1:0" })).rejects.toThrow("ports that stay");
  });
});

it("a start that fails makes no store in a folder that has lost the files of its own", async () => {
  const data = await folders.make();
  await mkdir(join(data, "store"));
  await expect(start(data, await freeAddresses(), await serving(kvService, {}))).rejects.toThrow();
  expect(await readdir(join(data, "store"))).toEqual([]);
});

it("reaches a member behind a balancer whose first backend hangs up", async () => {
  const member = await memberWith(BEFORE);
  const { address, sockets } = await balancer("closes", member, member);
  expect((await start(await joinedFolder(), await freeAddresses(), address)).nodeId).toBe("n2");
  // The second connection is the greeting of TLS.
  expect(sockets).toHaveLength(3);
});
