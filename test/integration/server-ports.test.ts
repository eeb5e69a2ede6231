import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { gzipSync } from "node:zlib";
import { Client, credentials, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { NodeState } from "../../src/node/index.js";
import type { kv } from "../../src/wire/index.js";
import { CALL_LIMIT_MS, call, failureOf, proto, ServerFixture } from "../unit/server/server-fixture.js";

const HEALTH = "/grpc.health.v1.Health";
const SERVING = 1;
const NOT_SERVING = 2;
const asIs = (bytes: Buffer): Buffer => bytes;
/** The one field of HealthCheckResponse. */
const servingStatus = (bytes: Buffer): number => bytes[1] ?? 0;

let fixture: ServerFixture;
let plain: Client;

beforeAll(async () => {
  fixture = await ServerFixture.start({ reflection: true });
  plain = new Client(fixture.server.addresses.client, credentials.createInsecure());
});
afterAll(async () => {
  plain.close();
  await fixture.close();
});
beforeEach(() => {
  fixture.nodes.last.state = "READY";
  fixture.nodes.last.writeProblem = "";
});

const get = (request: kv.GetRequest) =>
  call<kv.GetResponse__Output>((...rest) => fixture.kv.get(request, ...rest));
const address: kv.Address = { type: "DATA_TYPE_REGISTER", bucket: "b", key: Buffer.from("k") };

describe("health", () => {
  const check = (service: string) =>
    call<number>((...rest) =>
      plain.makeUnaryRequest(`${HEALTH}/Check`, asIs, servingStatus, proto.bytes(1, service), ...rest),
    );

  it.each<[NodeState, number]>([
    ["JOINING", NOT_SERVING],
    ["READY", SERVING],
    ["RECOVERING", NOT_SERVING],
    ["CATCHING_UP", SERVING],
    ["DRAINING", NOT_SERVING],
  ])("follows the node: %s", async (state, expected) => {
    fixture.nodes.last.state = state;
    for (const service of ["", "atoll.kv.v1.KvService"]) {
      await expect.poll(() => check(service), { timeout: CALL_LIMIT_MS }).toBe(expected);
    }
  });

  it("tells of writes apart, so that a node without a quorum keeps its reads", async () => {
    const writes = "atoll.kv.v1.KvService/writes";
    await expect.poll(() => check(writes), { timeout: CALL_LIMIT_MS }).toBe(SERVING);
    fixture.nodes.last.writeProblem = "too few replicas";
    await expect.poll(() => check(writes), { timeout: CALL_LIMIT_MS }).toBe(NOT_SERVING);
    expect(await check("")).toBe(SERVING);
  });

  it("does not know other services", async () => {
    expect(await failureOf(check("atoll.kv.v2.KvService"))).toMatchObject({ code: "NOT_FOUND" });
  });

  it("lists what it knows", async () => {
    const listed = await call<string>((...rest) =>
      plain.makeUnaryRequest(`${HEALTH}/List`, asIs, String, Buffer.alloc(0), ...rest),
    );
    expect(listed.match(/atoll\.kv\.v1\.KvService(\/writes)?/g)).toEqual([
      "atoll.kv.v1.KvService",
      "atoll.kv.v1.KvService/writes",
    ]);
  });

  it("tells watchers of changes", async () => {
    await expect.poll(() => check(""), { timeout: CALL_LIMIT_MS }).toBe(SERVING);
    const seen: number[] = [];
    const watch = plain.makeServerStreamRequest(`${HEALTH}/Watch`, asIs, servingStatus, proto.bytes(1, ""));
    watch.on("data", (given: number) => seen.push(given));
    watch.on("error", () => {});
    await expect.poll(() => seen, { timeout: CALL_LIMIT_MS }).toEqual([SERVING]);
    fixture.nodes.last.state = "RECOVERING";
    await expect.poll(() => seen, { timeout: CALL_LIMIT_MS }).toEqual([SERVING, NOT_SERVING]);
    fixture.nodes.last.state = "READY";
    await expect.poll(() => seen, { timeout: CALL_LIMIT_MS }).toEqual([SERVING, NOT_SERVING, SERVING]);
    watch.cancel();
  });
});

describe("reflection, when it is asked for", () => {
  /** What it answers one request, as text: names are ASCII. */
  async function reflected(request: Buffer): Promise<string> {
    const method = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
    const stream = plain.makeBidiStreamRequest(method, asIs, asIs);
    stream.write(request);
    stream.end();
    const chunks: Buffer[] = [];
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    await once(stream, "end", { signal: AbortSignal.timeout(CALL_LIMIT_MS) });
    return Buffer.concat(chunks).toString("latin1");
  }

  it("names the services", async () => {
    const text = await reflected(proto.bytes(7, "*"));
    expect(text).toContain("atoll.kv.v1.KvService");
    expect(text).toContain("atoll.admin.v1.AdminService");
    expect(text).toContain("grpc.health.v1.Health");
  });

  it("describes the details of errors", async () => {
    expect(await reflected(proto.bytes(4, "google.rpc.ErrorInfo"))).toContain(
      ".google.rpc.ErrorInfo.MetadataEntry",
    );
  });

  it("describes the protos as they are written, with the names that other languages ask for", async () => {
    const text = await reflected(proto.bytes(4, "atoll.kv.v1.ItemError"));
    // Of a map's entry both the message and the field's reference to it: `grpcurl describe` refuses anything else.
    expect(text.match(/MetadataEntry/g)).toHaveLength(2);
    expect(text).toContain(".atoll.kv.v1.ItemError.MetadataEntry");
    expect(text).toContain("request_id");
    expect(text).toContain("atolldb/atoll/kv/v1;kvv1");
    expect(text).toContain("KvService is what applications speak.");
  });
});

describe("the admin port", () => {
  it("is alive", async () => {
    const response = await fixture.http("/livez");
    expect([response.status, await response.text()]).toEqual([200, "ok\n"]);
  });

  it("is ready while the node takes requests, and else says why not", async () => {
    const ready = await fixture.http("/readyz?verbose");
    const well = { ready: true, state: "READY", reason: "", canWrite: true, writeProblem: "" };
    expect([ready.status, await ready.json()]).toEqual([200, well]);
    const writeProblem = "too few replicas";
    fixture.nodes.last.writeProblem = writeProblem;
    const readOnly = await fixture.http("/readyz");
    expect([readOnly.status, await readOnly.json()]).toEqual([
      200,
      { ...well, canWrite: false, writeProblem },
    ]);
    expect(await (await fixture.http("/metrics")).text()).toContain("\natoll_can_write 0\n");
    fixture.nodes.last.state = "JOINING";
    const joining = await fixture.http("/readyz");
    expect(joining.status).toBe(503);
    expect(await joining.json()).toMatchObject({
      ready: false,
      state: "JOINING",
      reason: "the fake node is JOINING",
    });
  });

  it("has started once it votes everywhere, and is ready before that", async () => {
    const codes = async () =>
      Promise.all(["/readyz", "/startupz"].map(async (path) => (await fixture.http(path)).status));
    expect(await codes()).toEqual([200, 200]);
    // Disks fill up on all nodes at about the same time: a probe that minded would end all reads and deletes.
    fixture.nodes.last.writeProblem = "a disk is nearly full";
    expect(await codes()).toEqual([200, 200]);
    fixture.nodes.last.startProblem = "it has met nobody";
    expect(await codes()).toEqual([200, 503]);
    expect(await (await fixture.http("/startupz")).json()).toMatchObject({ reason: "it has met nobody" });
    expect(await (await fixture.http("/readyz")).json()).toMatchObject({ reason: "" });
    fixture.nodes.last.startProblem = undefined;
    fixture.nodes.last.state = "CATCHING_UP";
    expect(await codes()).toEqual([200, 503]);
    fixture.nodes.last.state = "JOINING";
    expect(await codes()).toEqual([503, 503]);
  });

  it("says what it is", async () => {
    const response = await fixture.http("/");
    expect(response.headers.get("content-type")).toMatch(/^application\/json/);
    expect(await response.json()).toMatchObject({
      name: "atolldb",
      nodeId: "eu-west-1",
      region: "eu-west",
      state: "READY",
      peers: { connected: 1, known: 1 },
    });
  });

  it("tells Prometheus of requests, the node, its peers and the process", async () => {
    await get({ address });
    await failureOf(get({}));
    await call((...rest) => fixture.kv.batchGet({ addresses: [address, address] }, ...rest));
    fixture.nodes.last.counts = { hints_created: 41 };
    const response = await fixture.http("/metrics");
    expect(response.headers.get("content-type")).toMatch(/^text\/plain/);
    const text = await response.text();
    const sample = (series: string): number => {
      const line = text.split("\n").find((candidate) => candidate.startsWith(`${series} `));
      return line === undefined ? Number.NaN : Number(line.slice(series.length + 1));
    };
    expect(sample('atoll_request_duration_seconds_count{method="Get",outcome="ok"}')).toBe(1);
    expect(sample('atoll_request_duration_seconds_count{method="Get",outcome="bad_request"}')).toBe(1);
    // The buckets, the sum and the count of each histogram stand together.
    const lines = text.matchAll(/^atoll_request_duration_seconds_\w+\{.*(method=.*)\}/gm);
    const labels = Array.from(lines, ([, each]) => each);
    expect(labels).toContain('method="Get",outcome="bad_request"');
    expect(labels.filter((each, at) => each !== labels[at - 1])).toEqual([...new Set(labels)]);
    expect(sample("atoll_hints_created_total")).toBe(41);
    expect(sample("atoll_batch_get_items_total")).toBe(2);
    expect(sample("atoll_scan_rows_total")).toBe(0);
    expect(sample("atoll_rows_damaged_total")).toBe(0);
    expect(sample("atoll_ready")).toBe(1);
    expect(sample("atoll_peers_connected")).toBe(1);
    expect(sample('atoll_peer_queue_bytes{peer="us-east-1",region="us-east",peer_region="us-east"}')).toBe(
      2_048,
    );
    expect(
      sample('atoll_peer_bytes_sent_total{peer="us-east-1",region="us-east",peer_region="us-east"}'),
    ).toBe(4_096);
    expect(
      sample('atoll_peer_round_trip_seconds{peer="us-east-1",region="us-east",peer_region="us-east"}'),
    ).toBe(0.0715);
    expect(sample("atoll_process_resident_memory_bytes")).toBeGreaterThan(1e6);
    expect(
      sample('atoll_event_loop_lag_seconds{quantile="0.99",lag_quantile="0.99"}'),
    ).toBeGreaterThanOrEqual(0);
    expect(text).not.toMatch(/^(?!#|atoll_|$)/m);
    fixture.nodes.last.counts = { hints_created: 42 };
    expect(await (await fixture.http("/metrics")).text()).toContain("atoll_hints_created_total 42\n");
  });

  it("refuses other paths and other methods", async () => {
    expect((await fixture.http("/etc/passwd")).status).toBe(404);
    const post = await fixture.http("/readyz", "POST");
    expect([post.status, post.headers.get("allow")]).toEqual([405, "GET, HEAD"]);
    const head = await fixture.http("/livez", "HEAD");
    expect([head.status, await head.text()]).toEqual([200, ""]);
  });

  it("answers OPTIONS like GET, at the probes alone", async () => {
    const codes = async () =>
      Promise.all(["/readyz", "/metrics"].map(async (path) => (await fixture.http(path, "OPTIONS")).status));
    expect(await codes()).toEqual([200, 405]);
    fixture.nodes.last.state = "JOINING";
    expect(await codes()).toEqual([503, 405]);
  });

  it("cuts off headers without end", async () => {
    const [host, port] = fixture.server.addresses.admin.split(":");
    const socket = connect(Number(port), host);
    const chunks: Buffer[] = [];
    socket.on("data", (chunk: Buffer) => chunks.push(chunk));
    socket.on("error", () => {});
    socket.write(`GET / HTTP/1.1\r\nhost: x\r\nx: ${"y".repeat(20_000)}`);
    await once(socket, "close", { signal: AbortSignal.timeout(CALL_LIMIT_MS) });
    expect(Buffer.concat(chunks).toString()).toMatch(/^HTTP\/1\.1 431 /);
  });
});

describe("a connection", () => {
  it("is told how many streams it may have", async () => {
    const session = connectHttp2(`http://${fixture.server.addresses.client}`);
    try {
      const [settings]: unknown[] = await once(session, "remoteSettings", {
        signal: AbortSignal.timeout(CALL_LIMIT_MS),
      });
      expect(settings).toMatchObject({ maxConcurrentStreams: 1_000 });
    } finally {
      session.destroy();
    }
  });
});

describe("hostile bytes on the client port", () => {
  /** Sends them on a connection of their own; resolves when the server has answered with anything, or hung up. */
  const send = async (bytes: Buffer): Promise<void> => {
    const [host, port] = fixture.server.addresses.client.split(":");
    const socket = connect(Number(port), host);
    socket.on("error", () => {});
    const limit = { signal: AbortSignal.timeout(CALL_LIMIT_MS) };
    const reaction = Promise.race([once(socket, "close", limit), once(socket, "data", limit)]);
    socket.end(bytes);
    await reaction;
    socket.destroy();
  };
  const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  /** An HTTP/2 frame header. */
  const frame = (length: number, type: number, stream: number): Buffer => {
    const header = Buffer.alloc(9);
    header.writeUIntBE(length, 0, 3);
    header[3] = type;
    header.writeUInt32BE(stream, 5);
    return header;
  };

  it.each<[string, Buffer]>([
    ["HTTP/1", Buffer.from("GET / HTTP/1.1\r\nhost: x\r\n\r\n")],
    ["noise", randomBytes(10_000)],
    ["a preface and noise", Buffer.concat([PREFACE, randomBytes(10_000)])],
    ["a frame that promises 16 MB", Buffer.concat([PREFACE, frame(0xffffff, 0, 1)])],
    ["data on a stream that was never opened", Buffer.concat([PREFACE, frame(0, 4, 0), frame(0, 0, 5)])],
    ["half a frame", Buffer.concat([PREFACE, frame(100, 1, 1), Buffer.from([1, 2, 3])])],
  ])("%s: the other connections do not notice", async (_name, bytes) => {
    await send(bytes);
    expect(await get({ address })).toMatchObject({ header: { nodeId: "eu-west-1" } });
  });

  it("a compressed message that grows beyond the limit gets an error", async () => {
    const bomb = gzipSync(Buffer.alloc(64 * 2 ** 20));
    const failed = await fixture.raw("/atoll.kv.v1.KvService/Get", bomb, { "grpc-encoding": "gzip" }, true);
    expect(failed).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });

  it("a method that does not exist gets an error", async () => {
    expect(await fixture.raw("/atoll.kv.v1.KvService/Drop", Buffer.alloc(0))).toMatchObject({
      code: status[status.UNIMPLEMENTED],
    });
  });
});
