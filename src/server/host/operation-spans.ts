/** Shows an operation, and what it waited for, as spans in the trace of its client. */
import { type HrTime, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import type { Operation, Outcome, Wait } from "../../replication/index.js";
import type { Layout } from "../../topology/index.js";
import { TRACER, type TraceContext } from "../../wire/index.js";
import { nodeOf, type OperationTimes, placeOf } from "./slow-operations.js";

const NAMES: Readonly<Record<Wait["on"], string>> = {
  stamps: "ask for stamps",
  disk: "flush",
  replica: "replica",
  coordinator: "forward",
};

export function traceOperation(
  traced: TraceContext,
  operation: Operation,
  outcome: Outcome,
  { endedAtMs, startedAtMs, waits }: OperationTimes,
  layout: Layout,
): void {
  const tracer = trace.getTracer(TRACER);
  // By the wall clock as it is now. It may have been set since the process started.
  const originMs = Date.now() - performance.now();
  const timeOf = (monotonicMs: number): HrTime => wholeMicroseconds(originMs + monotonicMs);
  const attributes = {
    "db.system.name": "atolldb",
    "db.operation.name": operation.kind,
    ...placeOf(operation),
  };
  const options = { kind: SpanKind.SERVER, startTime: timeOf(startedAtMs), attributes };
  const span = tracer.startSpan(`coordinate ${operation.kind}`, options, traced);
  const inside = trace.setSpan(traced, span);
  for (const wait of waits.all) {
    const node = nodeOf(wait, layout);
    const name = node === undefined ? NAMES[wait.on] : `${NAMES[wait.on]} ${node}`;
    const part = tracer.startSpan(name, { startTime: timeOf(wait.fromMs) }, inside);
    if (!wait.isAnswered) part.setStatus({ code: SpanStatusCode.ERROR, message: "no answer" });
    part.end(timeOf(wait.toMs));
  }
  if (outcome.kind === "failed") {
    span.setAttribute("error.type", outcome.reason);
    span.setStatus({ code: SpanStatusCode.ERROR });
  }
  span.end(timeOf(endedAtMs));
}

/** The exporter for Zipkin passes a finer time on as a fraction, and receivers such as Jaeger then refuse all spans of the batch. */
function wholeMicroseconds(epochMs: number): HrTime {
  const microseconds = Math.round(epochMs * 1_000);
  return [Math.floor(microseconds / 1_000_000), (microseconds % 1_000_000) * 1_000];
}
