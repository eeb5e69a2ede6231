/**
 * BatchGet: parallel reads, each with its own result. The reply must fit into one message: reads whose values do not
 * fit return an error that says so, and once the reply is full the remaining keys are not read. A full reply does not wait for
 * the reads under way either, because their values may be more than the links between nodes take.
 */

import type { NodeApi } from "../../node/index.js";
import { type Failure, failure } from "../../replication/index.js";
import type { kv } from "../../wire/index.js";
import { type Limits, MESSAGE_OVERHEAD_BYTES } from "../limits.js";
import { decodeAddress } from "./address-decoding.js";
import { runBatch } from "./batch.js";
import { type Call, decodeCall, run } from "./call.js";
import type { SessionNode } from "./call-session.js";
import type { Caller } from "./caller.js";
import { badRequest, deadlinePassed, isFailure, toItemError } from "./failure.js";
import { hasElements, sloppyReadProblem } from "./read-decoding.js";
import { encodeRead, expectRead, type ReadOutcome } from "./reply-encoding.js";
import type { ReplyHeaders } from "./reply-header.js";

/** Field tags, lengths, stamps and flags of one result, and of one value in it; generous. */
const RESULT_OVERHEAD_BYTES = 64;
/** Enough for the result of a key that did not fit. */
const REFUSAL_BYTES = 100;

export function batchGet(
  node: Pick<NodeApi, "execute"> & SessionNode,
  headers: ReplyHeaders,
  limits: Limits,
  request: kv.BatchGetRequest__Output,
  remainingMs: number,
  answer: (result: kv.BatchGetResponse | Failure) => void,
  caller: Caller,
): void {
  const { addresses } = request;
  const call = decodeBatchCall(request, remainingMs, node, limits, caller);
  if (isFailure(call)) {
    answer(call);
    return;
  }
  const endsAt = performance.now() + call.options.timeoutMs;
  const results: kv.BatchGetResult[] = new Array(addresses.length);
  /** What ends each read that is under way. */
  const reading = new Set<(result: Failure) => void>();
  const roomBytes = limits.messageBytes - MESSAGE_OVERHEAD_BYTES;
  // Room for a refusal is kept for each key until its value takes it. Half of the room is left to values under any limits.
  const keptBytes = Math.min(REFUSAL_BYTES, roomBytes / 2 / Math.max(1, addresses.length));
  let freeBytes = roomBytes - keptBytes * addresses.length;
  runBatch(
    addresses.length,
    limits,
    (index, itemDone) => {
      const finish = (result: ReadOutcome | Failure): void => {
        reading.delete(finish);
        const kept = isFailure(result) ? result : takeRoom(result);
        results[index] = isFailure(kept) ? { error: toItemError(kept) } : { value: encodeRead(kept, null) };
        itemDone();
      };
      const address = decodeAddress(addresses[index] ?? null, `addresses[${index}]`, limits);
      const timeoutMs = endsAt - performance.now();
      if (isFailure(address)) finish(address);
      else if (hasElements(address))
        finish(badRequest(`addresses[${index}].type`, "is read in pages, with Get"));
      else if (freeBytes <= 0) finish(replyFull(limits));
      else if (timeoutMs <= 0) finish(deadlinePassed());
      else {
        const options = { ...call.options, timeoutMs };
        reading.add(finish);
        run(node, { kind: "get", address, element: [] }, { ...call, options }, (outcome) => {
          if (reading.has(finish)) finish(expectRead(outcome));
          if (freeBytes <= 0) for (const end of reading) end(replyFull(limits));
        });
      }
    },
    () => answer({ header: headers.of(call.session), results }),
  );

  function takeRoom(read: ReadOutcome): ReadOutcome | Failure {
    freeBytes -= Math.max(0, replyBytes(read) - keptBytes);
    return freeBytes < 0 ? replyFull(limits) : read;
  }
}

function decodeBatchCall(
  { addresses, options }: kv.BatchGetRequest__Output,
  remainingMs: number,
  node: SessionNode,
  limits: Limits,
  caller: Caller,
): Call | Failure {
  if (addresses.length > limits.batchItems) {
    return badRequest("addresses", `${addresses.length} items; the limit is ${limits.batchItems}`);
  }
  return sloppyReadProblem(options) ?? decodeCall(options, remainingMs, node, limits, caller);
}

function replyBytes(read: ReadOutcome): number {
  if (read.kind !== "read") return RESULT_OVERHEAD_BYTES;
  let size = RESULT_OVERHEAD_BYTES + read.context.length;
  for (const value of read.values) size += RESULT_OVERHEAD_BYTES + value.data.length;
  return size;
}

/** The SDK knows this failure by the first words of its message. */
function replyFull(limits: Limits): Failure {
  return failure(
    "OVERLOADED",
    `the reply is full (${limits.messageBytes} bytes); read this key in another batch, or by itself`,
  );
}
