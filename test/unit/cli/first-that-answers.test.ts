import { expect, it } from "vitest";
import { firstThatAnswers } from "../../../src/cli/first-that-answers.js";
import { AtollError, type ErrorCode } from "../../../src/client/index.js";

/** Each endpoint is named after its answer. */
function choose(...endpoints: readonly (ErrorCode | "well")[]): Promise<string> {
  return firstThatAnswers(endpoints, async (endpoint) => {
    if (endpoint !== "well")
      throw new AtollError({ code: endpoint as ErrorCode, reason: undefined, message: endpoint });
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
  const ask = async (endpoint: string): Promise<void> => {
    if (endpoint === "cut off") throw refusal;
    if (endpoint === "away") throw new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "" });
  };
  expect(await firstThatAnswers(["cut off", "well"], ask)).toBe("well");
  await expect(firstThatAnswers(["away", "cut off"], ask)).rejects.toBe(refusal);
});
