import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { layoutOf } from "../../../../src/server/config/cluster-layout.js";
import { parseConfig } from "../../../../src/server/config/config.js";
import { type CoresConfig, resolveHost } from "../../../../src/server/config/host-config.js";
import { ConfigError, readSettings } from "../../../../src/server/config/layers.js";
import type { ServerConfig } from "../../../../src/server/config/server-config.js";

const entry = (number: number, changes: object = {}) => ({
  number,
  id: `web-${number}`,
  region: "eu",
  zone: "a",
  host: `h${number}`,
  client: `127.0.0.${number}:7400`,
  peer: `127.0.0.${number}:7401`,
  admin: `127.0.0.${number}:7402`,
  ...changes,
});
/** Three hosts with two cores each. */
const THREE = { id: "c1", members: [1, 3, 5].map((number) => entry(number, { cores: 2 })) };

function problemsOf(settings: unknown): readonly string[] {
  try {
    resolveHost(readSettings(settings));
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
}

function coresOf(settings: unknown): CoresConfig {
  const host = resolveHost(readSettings(settings));
  if (host.kind !== "cores") throw new Error("a node was made of it");
  return host;
}

/** Each node of a host as its process makes it out of what it is sent. */
function nodesOf(settings: unknown) {
  return coresOf(settings).nodes.map((node) => parseConfig(JSON.parse(JSON.stringify(node))));
}

describe("an entry with cores", () => {
  it("stands for as many members on one host, with numbers and ports in a row", () => {
    const [first, second] = nodesOf({ node: "web-3", cluster: THREE });
    expect(second?.cluster).toEqual(first?.cluster);
    expect(second?.cluster).toMatchObject({ kind: "members", id: "c1" });
    const members = second?.cluster.kind === "members" ? second.cluster.members : [];
    expect(members.map(({ number, nodeId, host }) => [number, nodeId, host])).toEqual([
      [1, "web-1-core-1", "h1"],
      [2, "web-1-core-2", "h1"],
      [3, "web-3-core-1", "h3"],
      [4, "web-3-core-2", "h3"],
      [5, "web-5-core-1", "h5"],
      [6, "web-5-core-2", "h5"],
    ]);
    expect(members[3]).toMatchObject({
      clientAddress: "127.0.0.3:7403",
      peerAddress: "127.0.0.3:7404",
      adminAddress: "127.0.0.3:7405",
    });
  });

  it("gives each of its nodes an id, a folder and ports", () => {
    const nodes = nodesOf({ node: "web-3", data: "/d", cluster: THREE });
    expect(nodes.map(({ nodeId, dataFolder, listen }) => [nodeId, dataFolder, listen.admin])).toEqual([
      ["web-3-core-1", join("/d", "core-1"), { host: "127.0.0.3", port: 7402 }],
      ["web-3-core-2", join("/d", "core-2"), { host: "127.0.0.3", port: 7405 }],
    ]);
  });

  it("keeps the copies of a partition on different hosts", () => {
    const [node] = nodesOf({ node: "web-3", cluster: THREE });
    if (node === undefined) throw new Error("there is no node");
    if (node.cluster.kind === "join") throw new Error("it joins nobody");
    const { members, replicaSets } = layoutOf(node, node.cluster, "c1", { client: 1, peer: 2, admin: 3 });
    const hosts = new Map(members.map(({ number, host }) => [number, host]));
    for (const set of replicaSets) expect(new Set(set.map((number) => hosts.get(number))).size).toBe(3);
  });

  it("needs no flag, and takes one that says the same", () => {
    expect(coresOf({ node: "web-3", cores: 2, cluster: THREE })).toEqual(
      coresOf({ node: "web-3", cluster: THREE }),
    );
  });

  it("moves what is listened on along with what is announced", () => {
    const listen = { client: "0.0.0.0:9000" };
    const [, second] = nodesOf({ node: "web-1", listen, insecure: true, cluster: THREE });
    expect(second?.listen.client).toEqual({ host: "0.0.0.0", port: 9003 });
    expect(second?.listen.peer).toEqual({ host: "127.0.0.1", port: 7404 });
  });

  it("leaves a member without cores one node", () => {
    const members = [entry(1), entry(2, { cores: 2 })];
    const host = resolveHost(readSettings({ node: "web-1", cluster: { id: "c1", members } }));
    expect(host).toMatchObject({ kind: "node", config: { nodeId: "web-1" } });
    expect(host.kind === "node" && host.config.cluster).toMatchObject({
      members: [{ nodeId: "web-1" }, { nodeId: "web-2-core-1" }, { nodeId: "web-2-core-2" }],
    });
  });

  it("may be started one by one", () => {
    const host = resolveHost(readSettings({ node: "web-3-core-2", cluster: THREE }));
    expect(host).toMatchObject({ kind: "node", config: { nodeId: "web-3-core-2" } });
  });
});

function copiesOf(node: ServerConfig | undefined): number | undefined {
  return node === undefined || node.cluster.kind === "join" ? undefined : node.cluster.replicas;
}

describe("copies of a partition, when nobody says how many", () => {
  const replicasOf = (...members: object[]) => {
    const node = nodesOf({ node: "web-1", cluster: { id: "c1", members } })[0];
    return copiesOf(node);
  };
  it("are no more than a region has hosts, and at most three", () => {
    const cores = { cores: 4 };
    expect(replicasOf(entry(1, cores))).toBe(1);
    expect(replicasOf(entry(1, cores), entry(11, cores))).toBe(2);
    expect(replicasOf(...[1, 11, 21, 31].map((number) => entry(number, cores)))).toBe(3);
    // The region with most hosts decides: the number holds for all of them.
    expect(replicasOf(entry(1, cores), entry(11), entry(21, { region: "us" }))).toBe(2);
  });

  it("are what the settings say, also on one host", () => {
    const [node] = nodesOf({ cores: 4, cluster: { replicas: 2 } });
    expect(copiesOf(node)).toBe(2);
  });
});

describe("a host that is a cluster of its own", () => {
  it("has a node for each core, one copy of each partition, and the default ports and those after them", () => {
    const host = coresOf({ cores: 3 });
    expect(host).toMatchObject({ id: "local-1", dataFolder: "./data", clusterId: undefined });
    const nodes = nodesOf({ cores: 3 });
    expect(nodes.map(({ nodeId, listen }) => [nodeId, listen.client.port, listen.admin.port])).toEqual([
      ["local-1-core-1", 7400, 7402],
      ["local-1-core-2", 7403, 7405],
      ["local-1-core-3", 7406, 7408],
    ]);
    expect(nodes[0]?.cluster).toMatchObject({
      replicas: 1,
      members: [{ number: 1 }, { number: 2 }, { number: 3 }],
    });
  });

  it("is where the settings say", () => {
    const [node] = nodesOf({
      cores: 1,
      node: "big",
      region: "eu",
      zone: "b",
      host: "h",
      cluster: { id: "mine" },
    });
    expect(node).toMatchObject({
      nodeId: "big-core-1",
      cluster: { id: "mine", members: [{ nodeId: "big-core-1", region: "eu", zone: "b", host: "h" }] },
    });
  });

  it("announces all nodes under the name that the host is given", () => {
    const nodes = nodesOf({ cores: 2, announce: "big.example", cluster: { id: "mine" } });
    for (const { cluster } of nodes)
      expect(cluster).toMatchObject({
        members: [{ peerAddress: "big.example:7401" }, { peerAddress: "big.example:7404" }],
      });
  });

  it("hands all other settings on to each node", () => {
    const nodes = nodesOf({ cores: 2, fsync: "never", row_cache_mb: 3, limits: { siblings: 7 } });
    for (const node of nodes)
      expect(node).toMatchObject({ fsync: "never", rowCacheBytes: 3 * 2 ** 20, limits: { siblings: 7 } });
  });
});

describe("wrong settings of cores", () => {
  const cases: [string, unknown, string[]][] = [
    ["none", { cores: 0 }, ["cores: must be a whole number from 1 to 64"]],
    ["too many", { cores: 65 }, ["cores: must be a whole number from 1 to 64"]],
    [
      "too many of a member",
      { cluster: { id: "c1", members: [entry(1, { cores: 65 })] } },
      ["cluster.members[0].cores: must be a whole number from 1 to 64"],
    ],
    [
      "other than the entry's",
      { node: "web-1", cores: 4, cluster: THREE },
      [
        "cores: 4, but the entry of web-1 in cluster.members gives it 2; " +
          "set the number there, the same in every file, because all nodes have to know it",
      ],
    ],
    [
      "where the entry has none",
      { cores: 4, cluster: { id: "c1", members: [entry(1)] } },
      [
        "cores: 4, but the entry of web-1 in cluster.members names none; " +
          "set the number there, the same in every file, because all nodes have to know it",
      ],
    ],
    [
      "for one core alone",
      { node: "web-1-core-1", cores: 2, cluster: THREE },
      ["cores: one server runs one node, on one core; atoll start runs a node for each core"],
    ],
    [
      "more than there are ports",
      { cores: 4, listen: { peer: "127.0.0.1:65527" } },
      [
        "listen.peer: 127.0.0.1:65527 leaves no room for 4 cores: each takes the port 3 above the one before, and the " +
          "last would have 65536",
      ],
    ],
    [
      "more than there are ports, of another host",
      { node: "web-1", cluster: { id: "c1", members: [entry(1), entry(2, { cores: 2, admin: "h:65533" })] } },
      [
        "cluster.members[1].admin: h:65533 leaves no room for 2 cores: each takes the port 3 above the one before, and " +
          "the last would have 65536",
      ],
    ],
    [
      "any port",
      { cores: 2, listen: { client: "127.0.0.1:0" } },
      ["listen.client: must name the port: with cores, each node has to know the ports of the others"],
    ],
    [
      "a port that another listener comes to",
      { cores: 3, listen: { peer: "127.0.0.1:7406" } },
      [
        "listen.peer: port 7406 is the client port of core 3; take three ports next to each other, as in 7400, 7401, 7402",
      ],
    ],
    [
      "two hosts that share a number",
      { node: "web-1", cluster: { id: "c1", members: [entry(1, { cores: 2 }), entry(2)] } },
      ["cluster.members[1].number: number 2 is taken by cluster.members[0].number of core 2"],
    ],
    [
      "two hosts that share an address",
      {
        node: "web-1",
        cluster: { id: "c1", members: [entry(1, { cores: 2 }), entry(3, { peer: "127.0.0.1:7404" })] },
      },
      ["cluster.members[1].peer: address 127.0.0.1:7404 is taken by cluster.members[0].peer of core 2"],
    ],
    [
      "an id without room",
      { node: "a".repeat(57), cores: 2 },
      [`cluster.members[0].id: too long: ${"a".repeat(57)}-core-2 has over 63 characters`],
    ],
    [
      "a cluster without an id",
      { cluster: { members: [entry(1, { cores: 2 })] } },
      ["cluster.id: missing; every member of one cluster names the same id"],
    ],
    [
      "what is wrong with all nodes, once",
      { cores: 8, listen: { client: "10.0.0.1:7400" } },
      [
        "listen.client: 10.0.0.1:7400 can be reached by other machines without TLS; configure tls, or accept that with " +
          "--insecure",
      ],
    ],
  ];
  it.each(cases)("%s", (_name, settings, problems) => {
    expect(problemsOf(settings)).toEqual(problems);
  });

  it("has room for the last core at the last port", () => {
    const listen = { client: "127.0.0.1:65533", peer: "127.0.0.1:65534", admin: "127.0.0.1:65535" };
    expect(problemsOf({ cores: 1, listen })).toEqual([]);
  });

  it("of a program that starts one node, are refused", () => {
    expect(() => parseConfig({ cores: 2 })).toThrow("cores: one server runs one node");
    expect(() => parseConfig({ node: "web-3", cluster: THREE })).toThrow(
      "node: web-3 stands for one node for each core; name one of web-3-core-1, web-3-core-2, or run them all with atoll start",
    );
  });
});

it("rejoin is taken by the only node of a member list, which knows nobody to ask", () => {
  const cluster = { id: "c1", members: [entry(1)] };
  expect(problemsOf({ cluster, node: "web-1", rejoin: "c1" })).toEqual([]);
});

it.each([
  [{ cluster: THREE, node: "web-1" }, "a node of a member list knows whom to ask"],
  [{ join: "127.0.0.1:7501", region: "eu" }, "a node that joins asks a member by itself"],
  [{ cluster: { id: "other" }, cores: 2 }, "but cluster.id is other"],
])("rejoin is refused beside %j", (settings, why) => {
  expect(problemsOf({ ...settings, rejoin: "c1" })).toEqual([expect.stringContaining(why)]);
});

describe("a host that joins", () => {
  const JOINS = { join: "127.0.0.1:7501", region: "eu", node: "web-2", cores: 2, data: "/d" };

  it("runs a node for each core that joins by itself, all on one host", () => {
    const nodes = coresOf({ ...JOINS, host: "h2", announce: "web-2.example" }).nodes.map(parseConfig);
    const cluster = { kind: "join", addresses: [JOINS.join], region: "eu", host: "h2" };
    expect(nodes).toMatchObject(
      [1, 2].map((core) => ({
        nodeId: `web-2-core-${core}`,
        dataFolder: join("/d", `core-${core}`),
        announce: "web-2.example",
        listen: { peer: { port: 7398 + 3 * core } },
        cluster,
      })),
    );
  });

  it.each([
    [{ node: undefined }, "give a host that joins with cores a name"],
    [{ node: "n".repeat(56), cores: 10 }, "node: too long"],
    [{ region: undefined }, "say in which region"],
    [{ rejoin: "c1" }, "leave rejoin out"],
    [{ listen: { peer: "127.0.0.1:7403" } }, "is the client port of core 2"],
    [{ listen: { admin: "127.0.0.1:0" } }, "must name the port"],
    [{ node: "web-1", cluster: THREE }, "leave cluster.members out"],
  ])("is refused with %j", (changes, why) => {
    expect(problemsOf({ ...JOINS, ...changes })).toEqual([expect.stringContaining(why)]);
  });
});
