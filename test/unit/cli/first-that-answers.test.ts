import { expect, it } from "vitest";
import { firstThatAnswers } from "../../../src/cli/first-that-answers.js";
import { AtollError, type ErrorCode, type NodeState } from "../../../src/client/index.js";

/** Each endpoint is named after its answer. */
function choose(...endpoints: readonly (ErrorCode | "well")[]): Promise<string> {
  return firstThatAnswers(endpoints, async (endpoint) => {
    if (endpoint !== "well")
      throw new AtollError({ code: endpoint as ErrorCode, reason: undefined, message: endpoint });
    return { state: "ready" };
  });
}

it("passes over nodes that are away or hang", async () => {
  expect(await choose("UNAVAILABLE", "DEADLINE_EXCEEDED", "well")).toBe("well");
});

it("takes a node that refuses only the question", async () => {
  expect(await choose("UNAVAILABLE", "PERMISSION_DENIED", "well")).toBe("PERMISSION_DENIED");
});

it("takes the first if none answers, and a single one without asking it", async () => {
  expect(await choose("DEADLINE_EXCEEDED", "UNAVAILABLE")).toBe("DEADLINE_EXCEEDED");
  expect(await choose("UNAUTHENTICATED")).toBe("UNAUTHENTICATED");
});

it("does not try a wrong password at another node", async () => {
  await expect(choose("UNAUTHENTICATED", "well")).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
});

it("passes over a node that is cut off and may not know the credentials yet, and tells of it if none answers", async () => {
  const metadata = { users: "unconfirmed" };
  const refusal = new AtollError({ code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN", message: "", metadata });
  const ask = async (endpoint: string): Promise<{ state: NodeState }> => {
    if (endpoint === "cut off") throw refusal;
    if (endpoint === "away") throw new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "" });
    return { state: "ready" };
  };
  expect(await firstThatAnswers(["cut off", "well"], ask)).toBe("well");
  await expect(firstThatAnswers(["away", "cut off"], ask)).rejects.toBe(refusal);
});

it("takes a node that is cut off and denies the right only if no other one answers", async () => {
  const metadata = { users: "unconfirmed" };
  const ask = async (endpoint: string): Promise<{ state: NodeState }> => {
    if (endpoint === "well") return { state: "ready" };
    if (endpoint === "away") throw new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "" });
    throw new AtollError({ code: "PERMISSION_DENIED", reason: "NOT_ALLOWED", message: "", metadata });
  };
  expect(await firstThatAnswers(["cut off", "well"], ask)).toBe("well");
  expect(await firstThatAnswers(["away", "cut off"], ask)).toBe("cut off");
});

/** The result has the chosen endpoint, and then those that were asked. */
async function chooseByState(...endpoints: readonly string[]): Promise<readonly string[]> {
  const asked: string[] = [];
  const chosen = await firstThatAnswers(endpoints, async (endpoint) => {
    asked.push(endpoint);
    const reason = endpoint === "not ready" ? "NOT_READY" : undefined;
    const code = endpoint === "refusing" ? "UNAUTHENTICATED" : "UNAVAILABLE";
    if (["away", "not ready", "refusing"].includes(endpoint))
      throw new AtollError({ code, reason, message: "" });
    return { state: endpoint as NodeState };
  });
  return [chosen, ...asked];
}

it("passes over nodes that recover or drain, and asks each node once", async () => {
  expect(await chooseByState("recovering", "draining", "ready", "away")).toEqual([
    "ready",
    "recovering",
    "draining",
    "ready",
  ]);
  expect(await chooseByState("recovering")).toEqual(["recovering"]);
});

it.each([
  ["recovering", "away", "recovering"],
  ["away", "recovering", "recovering"],
  ["away", "not ready", "not ready"],
  ["not ready", "draining", "draining"],
  ["draining", "refusing", "draining"],
])("of a node that is %s and one that is %s, takes the one that is %s", async (first, second, chosen) => {
  expect(await chooseByState(first, second)).toEqual([chosen, first, second]);
});

it.each([
  ["10.0.0.1", "10.0.0.2"],
  ["[fd00::1]", "[fd00::2]"],
])("does not wait for each core of the silent host %s before it asks %s", async (silent, well) => {
  const asked: string[] = [];
  const endpoints = [silent, well].flatMap((host) => [7400, 7403, 7406].map((port) => `${host}:${port}`));
  await firstThatAnswers(endpoints, async (endpoint) => {
    asked.push(endpoint);
    if (endpoint.startsWith(well)) return { state: "ready" };
    throw new AtollError({ code: "DEADLINE_EXCEEDED", reason: undefined, message: "" });
  });
  expect(asked).toEqual([`${silent}:7400`, `${well}:7400`]);
});
