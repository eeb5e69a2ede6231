import { expect, it } from "vitest";
import { notResponding } from "../../../../src/client/channels/transport-failure.js";
import { withAddress } from "../../../../src/client/channels/transport-messages.js";
import { AtollError } from "../../../../src/client/index.js";

const UNRESOLVED = "Deadline exceeded after 4.901s,waiting for name resolution";
const SILENT = notResponding().details;

it.each([
  [UNRESOLVED, "eu-1.test:7400", true],
  [SILENT, "eu-1.test:7400", true],
  ["Deadline exceeded after 4.901s,name resolution: 0.001s,Waiting for LB pick", "eu-1.test:7400", false],
  [UNRESOLVED, "127.0.0.1:7400", false],
  [SILENT, "[::1]:7400", false],
  [SILENT, "localhost:7400", false],
])("blames the name server only if it may be the cause: %s at %s", (details, address, isBlamed) => {
  const cause = Object.assign(new Error(details), { details });
  const error = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: details, cause });
  const { message } = withAddress(error, address);
  expect(message).toContain(address);
  expect(message.includes("name server")).toBe(isBlamed);
});
