/** How much a node takes on at a time. */
import { describe, expect, it } from "vitest";
import { DataType, ValueEncoding } from "../../../src/crdt/index.js";
import { OperationsInFlight } from "../../../src/node/operations-in-flight.js";
import { failure, type Operation, type Outcome } from "../../../src/replication/index.js";

const address = { type: DataType.register, bucket: "b", key: Buffer.from("k") };
const GET: Operation = { kind: "get", address, element: [] };
const READ: Outcome = { kind: "read", values: [], context: Buffer.alloc(0) };

/** Its key has one byte. */
function put(valueBytes: number): Operation {
  const value = { data: Buffer.alloc(valueBytes), encoding: ValueEncoding.bytes };
  return { kind: "put", address, value, context: Buffer.alloc(0), condition: undefined };
}

describe("operations in flight", () => {
  it("are refused beyond their number", () => {
    const operations = new OperationsInFlight(2);
    const answers = [operations.begin(GET, () => undefined), operations.begin(put(1), () => undefined)];
    for (const operation of [GET, put(1)])
      expect(operations.refusalOf(operation)).toMatchObject({ reason: "OVERLOADED" });
    answers[0]?.(READ);
    expect(operations.refusalOf(GET)).toBeUndefined();
  });

  it("count the key of an update once for each member, and one that is too large no more than the largest", () => {
    const operations = new OperationsInFlight(100);
    const add = (count: number): Operation => ({
      kind: "update",
      address: { ...address, type: DataType.set, key: Buffer.alloc(4_096) },
      changes: [{ path: [], action: { kind: "add-members", members: Array(count).fill(Buffer.from("m")) } }],
    });
    operations.begin(add(100_000), () => undefined);
    expect(operations.refusalOf(put(1))).toBeUndefined();
    for (let count = 0; count < 16; count++) operations.begin(add(1_000), () => undefined);
    expect(operations.refusalOf(put(1))).toMatchObject({ reason: "OVERLOADED" });
  });

  it("are refused while writes of too many bytes are under way, but for reads", () => {
    const operations = new OperationsInFlight(10, 100);
    expect(operations.refusalOf(put(1_000))).toBeUndefined();
    const small = operations.begin(put(98), () => undefined);
    expect(operations.refusalOf(put(1_000))).toBeUndefined();
    const large = operations.begin(put(1_000), () => undefined);
    expect(operations.refusalOf(put(0))).toMatchObject({ reason: "OVERLOADED" });
    expect(operations.refusalOf(GET)).toBeUndefined();
    small(READ);
    small(READ);
    expect(operations.refusalOf(put(0))).toMatchObject({ reason: "OVERLOADED" });
    large(READ);
    expect(operations.refusalOf(put(0))).toBeUndefined();
  });

  it("leave nothing behind when the node ends", () => {
    const operations = new OperationsInFlight(10, 100);
    const told: Outcome[] = [];
    const answer = operations.begin(put(100), (outcome) => told.push(outcome));
    operations.failAll("the node ends", "NOT_READY");
    answer(READ);
    expect(told).toMatchObject([{ reason: "MAYBE_APPLIED" }]);
    expect(operations.refusalOf(put(100))).toBeUndefined();
  });
});

it("the write that reaches the limit of bytes exactly is the last one to be taken", () => {
  const operations = new OperationsInFlight(10, 100);
  operations.begin(put(99), () => undefined);
  expect(operations.fill).toEqual({ size: 1, max: 10 });
  expect(operations.refusalOf(put(0))).toEqual(
    failure(
      "OVERLOADED",
      "writes of 100 bytes are in flight, the most that this node takes; nothing was done, try again later",
    ),
  );
});

it("the end of a node tells a reader to try again, and a writer that it may have been applied", () => {
  const operations = new OperationsInFlight(10);
  const told: Outcome[] = [];
  for (const operation of [GET, put(1)]) operations.begin(operation, (outcome) => told.push(outcome));
  operations.failAll("it ends", "DRAINING");
  expect(operations.size).toBe(0);
  expect(told).toEqual([
    failure("DRAINING", "it ends; a read changes nothing, so try again"),
    failure(
      "MAYBE_APPLIED",
      "it ends; the write may or may not have been applied, and is never applied twice; it may still come after a read: write again only if that does no harm, or with the same request id if you gave one",
    ),
  ]);
});
