import { expect, it } from "vitest";
import { DataType } from "../../../../src/crdt/index.js";
import { bytesOfWrite, heldBytesOfWrite, type Operation } from "../../../../src/replication/index.js";
import { membersOf } from "../lab-steps.js";

it("an update holds its key once for each member, and brings it only once", () => {
  const update: Operation = {
    kind: "update",
    address: { type: DataType.set, bucket: "b", key: Buffer.alloc(4_000) },
    changes: [{ path: [], action: { kind: "add-members", members: membersOf(1_000) } }],
  };
  expect(bytesOfWrite(update)).toBeLessThan(20_000);
  expect(heldBytesOfWrite({ kind: "batch", writes: [update, update] })).toBeGreaterThan(2 * 1_000 * 4_000);
});
