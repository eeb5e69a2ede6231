/** Scans over the wire: which partitions they read, and for how long. */
import { once } from "node:events";
import { credentials, Server, ServerCredentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { Operation, OperationOptions, Outcome } from "../../../../src/replication/index.js";
import { kvServiceHandlers } from "../../../../src/server/kv-service.js";
import { DEFAULT_LIMITS } from "../../../../src/server/limits.js";
import { CallsInFlight } from "../../../../src/server/requests/unary-call.js";
import { partitionOf } from "../../../../src/topology/index.js";
import { KvServiceClient, kvService } from "../../../../src/wire/index.js";
import { FakeNode, fakeLayout, hosted } from "../fake-node.js";
import { openGate } from "../open-gate.js";

const BUCKET = "orders";
const DELETED = "deleted";

/** @param operations how many all clients together may ask for in a second */
async function serve(node: FakeNode, operations?: number): Promise<InstanceType<typeof KvServiceClient>> {
  const server = new Server({ interceptors: [openGate(operations)] });
  const parts = {
    node: hosted(node),
    identity: { nodeId: "eu-west-1", region: "eu-west" },
    limits: DEFAULT_LIMITS,
    calls: new CallsInFlight(),
    observe: () => undefined,
    countItems: () => undefined,
  };
  server.addService(kvService, kvServiceHandlers(parts));
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  const client = new KvServiceClient(`127.0.0.1:${port}`, credentials.createInsecure());
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  return client;
}

/** Of the bucket that it names, it has nothing but deleted rows, and never comes to their end. */
class EndlessNode extends FakeNode {
  /** Scans of it that go on. */
  readonly reading = new Set<OperationOptions>();

  override execute(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void {
    if (operation.kind !== "range" || !operation.range.from.includes(DELETED))
      return super.execute(operation, options, done);
    this.reading.add(options);
    setImmediate(() => done({ kind: "page", rows: [], upTo: operation.range.from }));
  }
}

/** The partitions of which a scan of these keys asks for rows, in order. */
async function partitionsRead(prefix: string): Promise<number[]> {
  const node = new FakeNode(fakeLayout(), 0, () => undefined);
  const client = await serve(node);
  const stream = client.scan({ type: "DATA_TYPE_REGISTER", bucket: BUCKET, prefix: Buffer.from(prefix) });
  for await (const _page of stream);
  return node.asked
    .flatMap(({ operation }) => (operation.kind === "range" ? operation.partition : []))
    .sort();
}

describe("a scan", () => {
  it("is refused before the node knows its partitions, also if it names no cluster", async () => {
    const node = new FakeNode({ ...fakeLayout(), version: 0, partitionCount: 1 }, 0, () => undefined);
    const stream = (await serve(node)).scan({ type: "DATA_TYPE_REGISTER", bucket: BUCKET });
    await expect(stream.toArray()).rejects.toThrow("this node is starting");
  });

  it("reads all partitions, and with a whole {tag} in its prefix the one that has all such keys", async () => {
    const { partitionCount } = fakeLayout();
    const all = Array.from({ length: partitionCount }, (_, partition) => partition);
    expect(await partitionsRead("")).toEqual(all);
    expect(await partitionsRead("{u1")).toEqual(all);
    for (const prefix of ["{u1}", "{u1}:order:", "{u2}:", "order:{u3}:7"])
      expect(await partitionsRead(prefix)).toEqual([
        partitionOf(BUCKET, Buffer.from(`${prefix}9`), partitionCount),
      ]);
  });

  it("repeats its token amid the expired members of one set, so that the client goes on waiting", async () => {
    const node = new FakeNode(fakeLayout(), 0, () => undefined);
    let member = 1_000_000;
    vi.spyOn(node, "execute").mockImplementation((_operation, _options, done) => {
      const upTo = encodeRowKey(DataType.set, BUCKET, Buffer.from("{t}room"), [Buffer.from(`${member++}`)]);
      setImmediate(() => done({ kind: "page", rows: [], upTo }));
    });
    const [prefix, pageToken] = [Buffer.from("{t}"), Buffer.from("{t}a")];
    const client = await serve(node);
    const stream = client.scan({
      type: "DATA_TYPE_SET",
      bucket: BUCKET,
      isKeysOnly: true,
      prefix,
      pageToken,
    });
    stream.on("error", () => undefined);
    const [page] = await once(stream, "data");
    stream.cancel();
    expect(page).toMatchObject({ rows: [], nextPageToken: pageToken });
  });

  it("counts each page as one operation of its user, and waits where others are refused", async () => {
    const client = await serve(new FakeNode(fakeLayout(), 0, () => undefined), 20);
    const scan = async () => {
      for await (const _page of client.scan({ type: "DATA_TYPE_REGISTER", bucket: BUCKET }));
      return "done";
    };
    // One reads eight partitions for its page.
    const scans = await Promise.all(Array.from({ length: 25 }, scan));
    expect(scans).toEqual(scans.map(() => "done"));
  });

  it("gives its turn to others once its client has gone, though it has come upon no row yet", async () => {
    const node = new EndlessNode(fakeLayout(), 0, () => undefined);
    const client = await serve(node);
    const scans = Array.from({ length: 4 }, () =>
      client.scan({ type: "DATA_TYPE_REGISTER", bucket: DELETED }).on("error", () => undefined),
    );
    await vi.waitFor(() => expect(node.reading.size).toBe(scans.length), { timeout: 10_000 });
    for (const scan of scans) scan.cancel();
    const deadline = Date.now() + 10_000;
    for await (const _page of client.scan({ type: "DATA_TYPE_REGISTER", bucket: BUCKET }, { deadline }));
  });

  it("of one partition does not wait for scans of all that have taken every turn", async () => {
    const node = new EndlessNode(fakeLayout(), 0, () => undefined);
    const execute = node.execute.bind(node);
    const asked = vi.spyOn(node, "execute").mockImplementation((operation, options, done) => {
      if (operation.kind !== "range" || !operation.range.from.includes(DELETED))
        execute(operation, options, done);
    });
    const client = await serve(node);
    const scans = Array.from({ length: 4 }, () =>
      client.scan({ type: "DATA_TYPE_REGISTER", bucket: DELETED }).on("error", () => undefined),
    );
    const begun = (): number => new Set(asked.mock.calls.map(([, options]) => options)).size;
    await vi.waitFor(() => expect(begun()).toBe(scans.length), { timeout: 10_000 });
    const request = { type: "DATA_TYPE_REGISTER", bucket: BUCKET, prefix: Buffer.from("{u1}") } as const;
    const pages: unknown[] = [];
    for await (const page of client.scan(request, { deadline: Date.now() + 10_000 })) pages.push(page);
    expect(pages).toHaveLength(1);
    for (const scan of scans) scan.cancel();
  });
});
