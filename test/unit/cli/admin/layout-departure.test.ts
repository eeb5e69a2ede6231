/** Whom a command asks once the node that it follows has fallen silent. */
import { expect, it } from "vitest";
import { layoutElsewhere } from "../../../../src/cli/admin/layout-departure.js";
import type { LayoutReport } from "../../../../src/client/index.js";
import { nodeThatStays } from "../../cluster/ended-change.js";

it("asks another host if none of the many cores of the first one tells the layout", async () => {
  const [stranger, staying] = [await nodeThatStays(true, "another"), await nodeThatStays(true)];
  const cores = Array.from({ length: 8 }, (_, at) => [`web-core-${at + 1}`, stranger] as const);
  const addresses = new Map<string, string>([...cores, ["n2", staying]]);
  const members = [...addresses.keys()].map((nodeId) => ({ nodeId, isAlive: true, isLeaving: false }));
  const last = { version: 4, members } as unknown as LayoutReport;
  const options = { endpoint: [stranger], timeout: 10_000 };
  const layout = await layoutElsewhere({ clusterId: "", nodeId: "n1", addresses }, last, options);
  expect(layout?.version).toBe(5);
});
