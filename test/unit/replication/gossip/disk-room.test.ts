import { describe, expect, it } from "vitest";
import { FEATURES, SUBSCRIPTION_BUCKET } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { DiskRoom } from "../../../../src/replication/gossip/disk-room.js";
import type { Operation, Outcome } from "../../../../src/replication/index.js";
import type { WriteOperation } from "../../../../src/replication/operations/operation.js";
import { applyChange, LayoutView, stageChange } from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

const ADDRESS = { type: DataType.register, bucket: "b", key: Buffer.from("k") };
const SET = { type: DataType.set, bucket: "b", key: Buffer.from("s") };
const PUT: Operation = {
  kind: "put",
  address: ADDRESS,
  value: { data: Buffer.from("v"), encoding: 0 },
  context: Buffer.alloc(0),
  condition: undefined,
};
const DELETE: Operation = { kind: "delete", address: ADDRESS, context: Buffer.alloc(0) };
const member = Buffer.from("m");
const ADD: Operation = {
  kind: "update",
  address: SET,
  changes: [{ path: [], action: { kind: "add-members", members: [member] } }],
};
const REMOVE: Operation = {
  kind: "update",
  address: SET,
  changes: [{ path: [], action: { kind: "remove-members", members: [member] } }],
};

const FLAG = { type: DataType.flag, bucket: "b", key: Buffer.from("f") };
const DISABLE: Operation = {
  kind: "update",
  address: FLAG,
  changes: [{ path: [], action: { kind: "set-flag", isEnabled: false } }],
};

function reasonOf(outcome: Outcome | undefined): string | undefined {
  return outcome?.kind === "failed" ? outcome.reason : outcome?.kind;
}

describe("a disk that is nearly full", () => {
  it("takes no values in its region, and goes on to take deletes and reads", () => {
    const lab = new Lab({ eu: 3, us: 3 });
    const ask = (node: number, operation: Operation) => reasonOf(lab.execute(node, operation));
    lab.node(2).replicator.room.isLow = true;
    lab.runFor(50);
    for (const node of [1, 2, 3]) {
      expect(
        [PUT, ADD, { kind: "batch", writes: [REMOVE, PUT] } as Operation].map((each) => ask(node, each)),
      ).toEqual(Array(3).fill("OVERLOADED"));
      expect([DELETE, REMOVE, DISABLE].map((each) => ask(node, each))).toEqual(Array(3).fill("written"));
    }
    expect(ask(4, PUT)).toBe("written");
    lab.node(2).replicator.room.isLow = false;
    lab.runFor(20_000);
    expect(ask(1, PUT)).toBe("written");
  });

  it("is named when it refuses to add and remove a member at once, which is how a restore asks for room", () => {
    const lab = new Lab({ eu: 3 });
    const changes = [ADD, REMOVE].flatMap((each) => (each.kind === "update" ? each.changes : []));
    const probe: Operation = { kind: "update", address: SET, changes };
    expect(reasonOf(lab.execute(1, probe))).toBe("written");
    lab.node(1).replicator.room.isLow = true;
    expect(lab.execute(1, probe)).toMatchObject({
      reason: "OVERLOADED",
      metadata: { nodeId: expect.any(String) },
    });
  });

  it("takes the leases and positions of subscriptions, and no large values in their bucket", () => {
    const lab = new Lab({ eu: 3 });
    lab.node(1).replicator.room.isLow = true;
    const address = { ...ADDRESS, bucket: SUBSCRIPTION_BUCKET };
    const position = { ...PUT, address };
    const deletion = {
      kind: "batch",
      writes: [{ ...DELETE, address: { ...address, key: member } }, position],
    };
    const large = { ...position, value: { data: Buffer.alloc(100_000), encoding: 0 } };
    expect([position, deletion, large].map((each) => reasonOf(lab.execute(1, each as Operation)))).toEqual([
      "written",
      "written",
      "OVERLOADED",
    ]);
  });

  it("refuses nothing while its node only copies the partition", () => {
    const lab = new Lab({ eu: 3 }, 1, 2);
    const present = lab.view.replicaSet(0);
    const next = lab.nodes.find(({ number }) => !present.includes(number))?.number ?? 0;
    const edit = { capacities: new Map([[`eu-${present[0]}`, 0]]) };
    const view = new LayoutView(applyChange(stageChange(lab.view.layout, edit)));
    expect(view.isNewcomer(0, next)).toBe(true);
    const room = new DiskRoom({ ...lab.node(present[1] ?? 0).environment, view });
    room.receive(next);
    expect(room.refusal(PUT as WriteOperation, 0)).toBeUndefined();
    room.receive(present[0] ?? 0);
    expect(room.refusal(PUT as WriteOperation, 0)).toMatchObject({ reason: "OVERLOADED" });
  });

  it("is told at once to a member whose link comes up", () => {
    const lab = new Lab({ eu: 3 });
    const { replicator } = lab.node(2);
    replicator.peerUp(1);
    lab.runFor(50);
    lab.loses = (message) => message.type === "disk-low";
    replicator.room.isLow = true;
    lab.runFor(50);
    expect(reasonOf(lab.execute(1, PUT))).toBe("written");
    lab.loses = () => false;
    replicator.peerUp(1);
    lab.runFor(50);
    expect(reasonOf(lab.execute(1, PUT))).toBe("OVERLOADED");
  });

  it("is told again, so that no single message matters", () => {
    const lab = new Lab({ eu: 3 });
    let lost = 0;
    lab.loses = (message) => message.type === "disk-low" && lost++ < 2;
    lab.node(2).replicator.room.isLow = true;
    lab.runFor(50);
    expect(reasonOf(lab.execute(1, PUT))).toBe("written");
    lab.runFor(6_000);
    expect(reasonOf(lab.execute(1, PUT))).toBe("OVERLOADED");
  });
});

describe("the news that a disk is nearly full", () => {
  function roomOf() {
    const member = ScriptedNode.among({ eu: 4 });
    return { member, room: new DiskRoom(member.environment) };
  }

  it("goes once to each member that can read it, however often the disk is measured", () => {
    const { member, room } = roomOf();
    member.features.set(3, FEATURES.reports).set(4, FEATURES.reports - 1);
    room.isLow = true;
    room.isLow = true;
    expect(member.takeAll()).toEqual([2, 3].map((to) => ({ to, type: "disk-low" })));
  });

  it.each([
    ["the disk has room again", (room: DiskRoom) => Object.assign(room, { isLow: false })],
    ["the node ends", (room: DiskRoom) => room.close()],
  ])("is told no more once %s", (_name, end) => {
    const { member, room } = roomOf();
    room.isLow = true;
    member.takeAll();
    end(room);
    member.runFor(60_000);
    expect(member.takeAll()).toEqual([]);
  });

  it("names the node in refusals, and is forgotten when it is not repeated", () => {
    const { member, room } = roomOf();
    expect(room.isTight).toBe(false);
    room.receive(3);
    member.runFor(6_000);
    expect(room.refusal(PUT as WriteOperation, 0)).toMatchObject({ metadata: { nodeId: "eu-3" } });
    member.runFor(60_000);
    expect([room.fullReplicaOf(0), room.isTight]).toEqual([undefined, false]);
  });
});
