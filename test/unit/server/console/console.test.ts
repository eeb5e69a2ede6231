import { runInNewContext } from "node:vm";
import { Packr } from "msgpackr";
import { describe, expect, it } from "vitest";
import { actorOf, hlcAt } from "../../../../src/causality/index.js";
import { encodeRowKey, mapElement, type RowKey } from "../../../../src/codec/index.js";
import { DataType, type LiveDot, ValueEncoding } from "../../../../src/crdt/index.js";
import type { ReplicaCopy } from "../../../../src/node/index.js";
import { describeSelf, encodeReport } from "../../../../src/server/admin/status/member-report.js";
import { Console } from "../../../../src/server/console/console.js";
import { trustedCaller } from "../../../../src/server/requests/caller.js";
import { FakeNode, fakeLayout, hosted } from "../fake-node.js";

const WRITTEN_MS = Date.UTC(2026, 0, 2, 3, 4, 5);
const NOBODY = trustedCaller(undefined);

const ROW = encodeRowKey(DataType.register, "b", Buffer.from("k"));

/** One that was written by a node with the number 1. */
function dot(text: string | undefined, counter = 1): LiveDot {
  const payload = {
    hlc: hlcAt(WRITTEN_MS),
    isTombstone: text === undefined,
    encoding: 1,
    expiresAtMs: 0,
    data: Buffer.from(text ?? ""),
  } as const;
  return { actor: actorOf(1, 7), counter, payload };
}

function copy(nodeId: string, text: string | undefined, counter = 1): ReplicaCopy {
  return { nodeId, region: "eu", state: "read", rows: new Map([[ROW, [dot(text, counter)]]]) };
}

function openConsole(copies: readonly ReplicaCopy[] = [], showsKeysToUsersOnly = false, hasMore = false) {
  const node = new FakeNode(fakeLayout(), 0, () => undefined);
  node.readCopies = (_address, _timeoutMs, done) => done({ copies, hasMore });
  const disk = {
    totalBytes: 2 ** 40,
    freeBytes: 2 ** 39,
    storeBytes: 2 ** 30,
    manifestBytes: 0,
    tables: 0,
    openTables: 256,
    state: "well",
  } as const;
  const traffic = { operationsPerSecond: 12.4, p50Ms: 1, p99Ms: 20, commitMs: 3 };
  const self = {
    node: hosted(node),
    region: "eu-west",
    version: "1.2.3",
    disk,
    certificates: undefined,
    hosts: [],
    auth: { isRequired: false, adminTokenFile: undefined, jwt: undefined },
    traffic,
  };
  node.memberReports.set("eu-west-1", encodeReport(describeSelf(self)));
  const pages = new Console({
    ...{ node: hosted(node), nodeId: "eu-west-1", maxClockDriftMs: 500 },
    showsKeysToUsersOnly,
  });
  return async (path: string, query = "", caller = NOBODY) => {
    const page = await pages.answer(path, new URLSearchParams(query), caller);
    if (page === undefined) throw new Error(`${path} has no page`);
    return page;
  };
}

describe("the console", () => {
  it("shows MessagePack that points into itself as bytes, and takes no name that a bucket cannot have", async () => {
    const shared = ["twice"];
    const data = new Packr({ structuredClone: true }).pack([shared, shared]);
    const written = dot("");
    const packed = { ...written, payload: { ...written.payload, encoding: ValueEncoding.msgpack, data } };
    const open = openConsole([
      { nodeId: "eu-1", region: "eu", state: "read", rows: new Map([[ROW, [packed]]]) },
    ]);
    expect((await open("/console/key", "type=register&bucket=b&key=k")).body).toContain(data.toString("hex"));
    expect((await open("/console/key", `type=register&bucket=${"b".repeat(65)}&key=k`)).code).toBe(400);
  });

  it("is a page that may load nothing, with a script that the policy knows", async () => {
    const { body, headers, type } = await openConsole()("/console");
    expect(type).toMatch(/^text\/html/);
    expect(headers?.["content-security-policy"]).toMatch(/default-src 'none'.*script-src 'sha256-/);
    expect(body).not.toMatch(/https?:|src=|@import|url\(/);
  });

  it("shows the verdict, the regions and what each node tells", async () => {
    const { body } = await openConsole()("/console/now");
    expect(body).toContain("AT RISK");
    for (const told of ["eu-west-1", "1.2.3", "1.0 GiB", "512.0 GiB", 'value="12.4 20.00"'])
      expect(body).toContain(told);
  });

  it("compares a key on its replicas, and escapes what clients wrote", async () => {
    const evil = "<script>alert(1)</script>";
    const same = await openConsole([copy("eu-1", evil), copy("eu-2", evil)])(
      "/console/key",
      "type=register&bucket=b&key=k",
    );
    expect(same.body).toContain("All 2 replicas that answered agree.");
    expect(same.body).toContain("&lt;script&gt;alert(1)&lt;/script&gt;");
    expect(same.body).toContain("written 2026-01-02T03:04:05.000Z, as 1.7:1");
    const silent: ReplicaCopy = { nodeId: "eu-3", region: "eu", state: "silent", rows: new Map() };
    const other = await openConsole([copy("eu-1", "a"), copy("eu-2", undefined, 2), silent])(
      "/console/key",
      "type=register&bucket=b&key=k",
    );
    for (const told of ["The replicas differ.", "deleted", "It did not answer."])
      expect(other.body).toContain(told);
  });

  it("asks for a whole name, and for the right to read it", async () => {
    expect((await openConsole()("/console/key", "type=list&bucket=b&key=k")).code).toBe(400);
    const failure = {
      kind: "failed",
      reason: "NOT_ALLOWED",
      message: "no <right>",
      metadata: {},
    } as const;
    const stranger = { ...NOBODY, refusal: () => failure };
    const { body, code } = await openConsole([copy("eu-1", "secret")])(
      "/console/key",
      "type=register&bucket=b&key=k",
      stranger,
    );
    expect(code).toBe(403);
    expect(body).toContain("no &lt;right&gt;");
    expect(body).not.toContain("secret");
  });

  it("shows no key to somebody unknown where clients need certificates", async () => {
    const ask = openConsole([copy("eu-1", "secret")], true);
    const stranger = await ask("/console/key", "type=register&bucket=b&key=k");
    expect(stranger.code).toBe(401);
    expect(stranger.body).toContain("sign in as a user");
    expect(stranger.body).not.toContain("secret");
    const user = await ask("/console/key", "type=register&bucket=b&key=k", trustedCaller("ann"));
    expect(user.body).toContain("secret");
    expect((await ask("/console/now")).code).toBe(200);
  });

  it("shows what a counter and a flag come to, and not their bytes", async () => {
    const totals = Buffer.alloc(16);
    totals.writeBigUInt64BE(7n, 0);
    totals.writeBigUInt64BE(2n, 8);
    const ask = openConsole([copy("eu-1", totals.toString("latin1"))]);
    const counter = await ask("/console/key", "type=counter&bucket=b&key=k");
    expect(counter.body).toContain("<pre>5</pre>");
    expect(counter.body).toContain("as 1.7:1");
    const flag = await openConsole([copy("eu-1", "")])("/console/key", "type=flag&bucket=b&key=k");
    expect(flag.body).toContain("<pre>enabled</pre>");
  });

  it("compares the members of a set: those that differ on each replica, and the others once", async () => {
    const rowOf = (member: string): RowKey =>
      encodeRowKey(DataType.set, "b", Buffer.from("k"), [Buffer.from(member)]);
    const having = (nodeId: string, ...members: readonly string[]): ReplicaCopy => {
      const rows = new Map(members.map((member, at) => [rowOf(member), [dot("", at + 1)]]));
      return { nodeId, region: "eu", state: "read", rows };
    };
    const away: ReplicaCopy = { nodeId: "eu-3", region: "eu", state: "silent", rows: new Map() };
    const copies = [having("eu-1", "<apple>", "pear"), having("eu-2", "<apple>"), away];
    const { body } = await openConsole(copies, false, true)("/console/key", "type=set&bucket=b&key=k");
    expect(body).toContain("The replicas differ in 1 of 2 members.");
    expect(body).toContain("There are more, which were not compared.");
    expect(body).toMatch(/pear<\/th><td><pre>in it<\/pre>.*?<\/td><td><p>not in it<\/p><\/td>/);
    expect(body.match(/&lt;apple&gt;/g)).toHaveLength(1);
    expect(body).toMatch(/eu-3.*It did not answer\./);
    const same = await openConsole(copies.slice(1, 2))("/console/key", "type=set&bucket=b&key=k");
    expect(same.body).toContain("One replica has answered.");
  });

  it("compares a map by its leaves, and leaves out what all replicas have deleted", async () => {
    const rowOf = (...path: readonly string[]): RowKey => {
      const element = mapElement({ path: path.map((step) => Buffer.from(step)), type: 1, member: undefined });
      return encodeRowKey(DataType.map, "b", Buffer.from("k"), element);
    };
    const rows = new Map([
      [rowOf("address", "city"), [dot("Oslo")]],
      [rowOf("name"), [dot(undefined, 2)]],
    ]);
    const having = (nodeId: string): ReplicaCopy => ({ nodeId, region: "eu", state: "read", rows });
    const ask = openConsole([having("eu-1"), having("eu-2")]);
    const { body } = await ask("/console/key", "type=map&bucket=b&key=k");
    expect(body).toContain("All 2 replicas that answered agree.");
    expect(body).toMatch(/address\/city <small>register<\/small><\/th><td><pre>Oslo<\/pre>/);
    expect(body).not.toContain("name <small>");
    const empty = openConsole([{ ...having("eu-1"), rows: new Map() }]);
    expect((await empty("/console/key", "type=map&bucket=b&key=k")).body).toContain("there is nothing in it");
  });

  it("is up to date also while the node recovers, and has no traffic to draw", async () => {
    const { body } = await openConsole()("/console");
    const elements = new Map<string, { textContent: string }>();
    const getElementById = (id: string) => {
      if (id === "traffic") return null;
      const element = elements.get(id) ?? {
        ...{ textContent: "", innerHTML: "" },
        ...{ addEventListener: () => undefined, querySelectorAll: () => [] },
      };
      elements.set(id, element);
      return element;
    };
    const fetch = async () => ({ ok: true, text: async () => "<p>this node is starting</p>" });
    const script = /<script>(.*)<\/script>/s.exec(body)?.[1] ?? "";
    runInNewContext(script, { document: { getElementById }, fetch, setTimeout: () => undefined });
    await expect.poll(() => elements.get("told")?.textContent).toMatch(/^as of /);
  });
});
