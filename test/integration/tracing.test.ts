/** Calls in the trace of a program: the SDK's attempts, their coordinators, and the replicas that a put waited for. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import {
  InMemorySpanExporter,
  type ReadableSpan,
  SimpleSpanProcessor,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { type AtollClient, connect } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";
import { linked } from "./linked.js";

const exporter = new InMemorySpanExporter();
const servers: AtollServer[] = [];
let folder: string;
let db: AtollClient;
const people = () => db.register<string>("people");

beforeAll(async () => {
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  propagation.setGlobalPropagator(new W3CTraceContextPropagator());
  trace.setGlobalTracerProvider(
    new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }),
  );
  folder = await mkdtemp(join(tmpdir(), "atoll-tracing-"));
  const ports = await findFreePorts(9);
  const next = (): string => `127.0.0.1:${ports.shift()}`;
  const members = [1, 2, 3].map((number) => ({
    ...{ number, id: `eu-${number}`, region: "eu", zone: "a", host: `h${number}` },
    ...{ client: next(), peer: next(), admin: next() },
  }));
  for (const { id } of members) {
    const config = parseConfig({ node: id, data: join(folder, id), cluster: { id: "traced", members } });
    servers.push(await AtollServer.start(config, { log: SILENT }));
  }
  await linked(servers);
  db = await connect({ endpoints: members.map(({ client }) => client), timeoutMs: 20_000 });
  await people().put("warm-up", "1", { consistency: "ALL" });
});

beforeEach(() => exporter.reset());

afterAll(async () => {
  await db?.close();
  await Promise.all(servers.map((server) => server.stop()));
  await rm(folder, { recursive: true, force: true });
  trace.disable();
  propagation.disable();
  context.disable();
});

/** Runs the work inside a span "request" of the program, and returns all spans of that trace. */
async function tracedSpans(work: () => Promise<void>): Promise<Traced> {
  await trace.getTracer("program").startActiveSpan("request", async (span) => {
    await work();
    span.end();
  });
  await expect.poll(() => exporter.getFinishedSpans().map(({ name }) => name)).toContain("request");
  const spans = exporter.getFinishedSpans();
  expect(new Set(spans.map((span) => span.spanContext().traceId)).size).toBe(1);
  expect(JSON.stringify(spans.map(({ attributes }) => attributes))).not.toMatch(/ann|secret/);
  const ofNodes = spans.filter(({ name }) => /^(coordinate (put|get)|flush|replica)/.test(name));
  // Receivers of Zipkin's format take only whole microseconds.
  expect(ofNodes.filter(({ startTime: [, nanoseconds] }) => nanoseconds % 1_000 !== 0)).toEqual([]);
  const parentOf = (child: ReadableSpan | undefined): string | undefined =>
    spans.find((span) => span.spanContext().spanId === child?.parentSpanContext?.spanId)?.name;
  return {
    names: spans.map(({ name }) => name),
    parentsOf: (name) => spans.filter((span) => span.name === name).map(parentOf),
  };
}

interface Traced {
  readonly names: readonly string[];
  /** The parent of each span with this name. */
  readonly parentsOf: (name: string) => readonly (string | undefined)[];
}

it("shows what a put has waited for, from the program to each replica", async () => {
  const { names, parentsOf } = await tracedSpans(async () => {
    await people().put("ann", "secret", { consistency: "ALL" });
  });
  expect(parentsOf("Put")).toEqual(["request"]);
  expect(parentsOf("coordinate put")).toEqual(["Put"]);
  const replicas = names.filter((name) => name.startsWith("replica eu-"));
  expect(replicas).toHaveLength(2);
  for (const name of [...replicas, "flush"]) expect(parentsOf(name)).toEqual(["coordinate put"]);
});

it("shows each page of a scan", async () => {
  const visits = db.register<string>("visits");
  const keys = ["ann", "bob", "cid", "dan", "eve"];
  for (const key of keys) await visits.put(key, "secret", { consistency: "ALL" });
  const read: string[] = [];
  const { names, parentsOf } = await tracedSpans(async () => {
    for await (const { key } of visits.scan({ pageSize: 2 })) read.push(key);
  });
  expect(read).toEqual(keys);
  const pages = parentsOf("Scan");
  expect(pages.length).toBeGreaterThanOrEqual(3);
  expect(pages).toEqual(pages.map(() => "request"));
  expect(parentsOf("coordinate scan")).toEqual(pages.map(() => "Scan"));
  expect(names).toHaveLength(1 + 2 * pages.length);
});

it("shows how a watch begins, and does not wait for its end", async () => {
  const watch = people().watch();
  onTestFinished(async () => {
    await watch.return();
  });
  const { names, parentsOf } = await tracedSpans(() => watch.ready());
  expect(parentsOf("Watch")).toEqual(["request"]);
  expect(parentsOf("coordinate watch")).toEqual(["Watch"]);
  expect(names).toHaveLength(3);
});

it("traces nothing outside of a trace", async () => {
  await people().put("bob", "1");
  expect(exporter.getFinishedSpans()).toEqual([]);
});
