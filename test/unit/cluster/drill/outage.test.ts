import { describe, expect, it } from "vitest";
import { planOutage } from "../../../../cluster/drill/outage.js";

const node = (id: string) => ({ id, region: id.slice(0, 1), client: "" });
const CLUSTER = { regions: ["a", "b"], nodes: ["a-1", "a-2", "b-1"].map(node) };

describe("an outage", () => {
  it("takes the first region or node by default", () => {
    expect(planOutage(CLUSTER, "region-loss")).toEqual({
      ...{ kind: "region-loss", target: "a", region: "a", stopped: ["a-1", "a-2"], surviving: ["b"] },
    });
    expect(planOutage(CLUSTER, "node-loss")).toMatchObject({ target: "a-1", surviving: ["a", "b"] });
  });

  it("leaves no region of a node that is alone there", () => {
    expect(planOutage(CLUSTER, "node-loss", "b-1")).toMatchObject({ region: "b", surviving: ["a"] });
  });

  it("stops nobody if only links are cut", () => {
    expect(planOutage(CLUSTER, "link-cut", "b")).toMatchObject({ stopped: [], surviving: ["a"] });
  });

  it("may be of a region or a node if somebody else causes it", () => {
    expect(planOutage(CLUSTER, "external", "b").stopped).toEqual(["b-1"]);
    expect(planOutage(CLUSTER, "external", "a-2").stopped).toEqual(["a-2"]);
  });

  it("may be of a host with cores if somebody else causes it", () => {
    const hosts = { ...CLUSTER, nodes: ["a-1-core-1", "a-1-core-2", "a-10-core-1", "b-1"].map(node) };
    expect(planOutage(hosts, "external", "a-1")).toMatchObject({
      ...{ target: "a-1", region: "a", stopped: ["a-1-core-1", "a-1-core-2"], surviving: ["a", "b"] },
    });
    expect(planOutage(hosts, "external", "a-1-core-2").stopped).toEqual(["a-1-core-2"]);
    expect(() => planOutage(hosts, "external", "c")).toThrow("only a, b, a-1, a-10, b-1, a-1-core-1, ");
  });

  it("is refused for a name of the wrong kind, and if nobody would be left", () => {
    expect(() => planOutage(CLUSTER, "region-loss", "a-1")).toThrow('there is no "a-1" here, only a, b');
    expect(() => planOutage(CLUSTER, "node-loss", "a")).toThrow("only a-1, a-2, b-1");
    const alone = { regions: ["a"], nodes: [node("a-1")] };
    expect(() => planOutage(alone, "region-loss")).toThrow("a is all there is");
  });
});
