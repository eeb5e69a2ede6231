import { expect, it } from "vitest";
import { isLoopback, isWildcard } from "../../../../src/server/config/addresses.js";

const LOOPBACK = [
  "localhost",
  "LOCALHOST",
  "127.1.2.3",
  "::1",
  "0:0:0:0:0:0:0:1",
  "::ffff:127.0.0.1",
  "::FFFF:7f00:1",
];
const WILDCARDS = ["0.0.0.0", "0", "::", "0:0:0:0:0:0:0:0", "::0.0.0.0", "::ffff:0.0.0.0", "::ffff:0:0"];
const OTHERS = [
  "localhost.example",
  "127.0.0.1.example",
  "10.0.0.1",
  "::ffff:10.0.0.1",
  "::127.0.0.1",
  "1::",
  "1:2",
];
const HOSTS = [...LOOPBACK, ...WILDCARDS, ...OTHERS];

it("knows the loopback interface and every interface, however they are written", () => {
  expect(HOSTS.filter(isLoopback)).toEqual(LOOPBACK);
  expect(HOSTS.filter(isWildcard)).toEqual(WILDCARDS);
});
