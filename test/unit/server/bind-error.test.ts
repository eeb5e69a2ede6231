import { expect, it } from "vitest";
import { BindError } from "../../../src/server/bind-error.js";

it("names the limit of open files when that keeps a port from being opened", () => {
  const cause = new Error("No address added: [listen EMFILE: too many open files 127.0.0.1:7401]");
  expect(new BindError("peer", { host: "127.0.0.1", port: 7401 }, cause).message).toContain("ulimit -n");
});

it.each([
  ["2001:db8::2", "[2001:db8::2]:7401: 2001:db8::2 is no address of this machine"],
  ["db.example", "db.example:7401: db.example stands for 2001:db8::2, which is no address of this machine"],
])("names the address that the machine lacks: %s", (host, expected) => {
  const cause = Object.assign(new Error("listen EADDRNOTAVAIL"), { address: "2001:db8::2" });
  expect(new BindError("peer", { host, port: 7401 }, cause).message).toContain(expected);
});
