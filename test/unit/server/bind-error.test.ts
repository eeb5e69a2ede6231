import { expect, it } from "vitest";
import { BindError } from "../../../src/server/bind-error.js";

it("names the limit of open files when that keeps a port from being opened", () => {
  const cause = new Error("No address added: [listen EMFILE: too many open files 127.0.0.1:7401]");
  expect(new BindError("peer", { host: "127.0.0.1", port: 7401 }, cause).message).toContain("ulimit -n");
});
