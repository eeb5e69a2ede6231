/** Shows the attempts of a call as spans, if the program traces what it calls from. */
import { Metadata } from "@grpc/grpc-js";
import { SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { metadataOf, TRACER } from "../../wire/index.js";
import type { KvStub } from "../channels/channel.js";
import { AtollError } from "../errors/atoll-error.js";
import type { AttemptCallback, AttemptOptions, TracedAttempt } from "./node-calls.js";

export function tracedAttempt<Reply>(
  method: string,
  stub: KvStub,
  { traced }: AttemptOptions,
  done: AttemptCallback<Reply>,
): TracedAttempt<Reply> {
  if (traced === undefined) return { metadata: new Metadata(), done };
  const attributes = {
    "db.system.name": "atolldb",
    "db.operation.name": method,
    "server.address": stub.getChannel().getTarget().replace(/^dns:/, ""),
  };
  const span = trace.getTracer(TRACER).startSpan(method, { kind: SpanKind.CLIENT, attributes }, traced);
  return {
    metadata: metadataOf(trace.setSpan(traced, span)),
    done: (error, reply) => {
      if (error !== null) {
        const { code, reason } = AtollError.from(error);
        span.setAttribute("error.type", reason ?? code);
        span.setStatus({ code: SpanStatusCode.ERROR });
      }
      span.end();
      done(error, reply);
    },
  };
}
