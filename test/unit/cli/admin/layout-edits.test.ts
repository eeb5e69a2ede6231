import { describe, expect, it } from "vitest";
import { nodesNamed, replacing } from "../../../../src/cli/admin/layout-edits.js";
import type { LayoutReport } from "../../../../src/client/index.js";

const CAPACITIES = { "eu-1": 2, "eu-2": 1, "eu-3": 0, "us-1": 0 };

/** @param planned what the plan says of some members. Without it, nothing is planned */
function layoutOf(planned?: Readonly<Record<string, object>>): LayoutReport {
  const members = Object.entries(CAPACITIES).map(([nodeId, capacity]) => ({
    nodeId,
    region: nodeId.slice(0, 2),
    capacity,
    isLeaving: false,
  }));
  const plan = planned && { members: members.map((member) => ({ ...member, ...planned[member.nodeId] })) };
  return { members, plan } as unknown as LayoutReport;
}

const REPLACED = { "eu-1": { capacity: 0, isLeaving: true }, "eu-3": { capacity: 2 } };

describe("the replacement of a node", () => {
  it.each([undefined, REPLACED])(
    "gives its capacity to one that waits, also a second time: %j",
    (planned) => {
      expect(replacing(layoutOf(planned), "eu-1", "eu-3")).toEqual({
        leaving: ["eu-1"],
        capacities: { "eu-3": 2 },
      });
    },
  );

  it.each([
    ["eu-1", "eu-1", "the same node"],
    ["eu-1", "eu-2", "holds data already"],
    ["eu-3", "eu-1", "holds data already"],
    ["eu-1", "us-1", "it is in us, and not in eu"],
  ])("%s by %s is refused, because it would only remove a node", (old, next, why) => {
    expect(() => replacing(layoutOf(), old, next)).toThrow(why);
  });

  it("by one that is leaving is refused", () => {
    const layout = layoutOf();
    const members = layout.members.map((member) => ({ ...member, isLeaving: member.nodeId === "eu-3" }));
    expect(() => replacing({ ...layout, members }, "eu-1", "eu-3")).toThrow("it is leaving the cluster");
  });

  it("by one that is to replace another node is refused", () => {
    expect(() => replacing(layoutOf(REPLACED), "eu-2", "eu-3")).toThrow("data is planned for it already");
  });
});

describe("the name of a host with cores", () => {
  const ids = ["web-core-1", "web-core-12", "web-2-core-1", "db", "db-core-1"];
  const layout = { members: ids.map((nodeId) => ({ nodeId })) } as unknown as LayoutReport;

  it.each([
    [["web"], ["web-core-1", "web-core-12"]],
    [
      ["web-2", "web-core-1"],
      ["web-2-core-1", "web-core-1"],
    ],
    [["db"], ["db"]],
    [["we"], ["we"]],
  ])("%j stands for %j", (names, nodes) => {
    expect(nodesNamed(layout, names)).toEqual(nodes);
  });

  it("is refused in a replacement, with the two commands that do it", () => {
    expect(() => replacing(layout, "db", "web")).toThrow("plan `layout add web` and `layout remove db`");
  });
});
