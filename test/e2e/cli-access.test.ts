/** `admin user` against a real node. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { SingleNode } from "./cli-fixture.js";

let node: SingleNode;
beforeAll(async () => {
  node = await SingleNode.start();
});
afterAll(async () => {
  await node?.stop();
});

describe("the last administrator", () => {
  it("is removed only with --last, and other users at once", async () => {
    const user = async (...words: readonly string[]) => await node.run(["admin", "user", ...words]);
    for (const name of ["ann", "ben", "eve"]) await user("add", name);
    for (const name of ["ann", "ben"]) await user("grant", name, "admin");
    await user("grant", "eve", "admin", "--bucket", "orders");
    expect(await user("remove", "ben")).toMatchObject({ code: 0 });
    const refused = await user("remove", "ann");
    expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining("With --last")]);
    expect(await user("remove", "eve")).toMatchObject({ code: 0 });
    expect(await user("remove", "ann", "--last")).toMatchObject({ code: 0 });
    expect(JSON.parse((await user("list", "--json")).stdout)).toEqual({ users: [] });
  });
});

describe("the removal of a user", () => {
  it("warns that it shuts nobody out where nobody has to sign in", async () => {
    await node.run(["admin", "user", "add", "shop"]);
    expect(await node.run(["admin", "user", "remove", "shop"])).toMatchObject({
      code: 0,
      stdout: "",
      stderr: expect.stringMatching(/a certificate that names shop.*"auth: required"/),
    });
  });
});

describe("the password of a user", () => {
  const hasPassword = async () => {
    const { stdout } = await node.run(["admin", "user", "list", "--json"]);
    return JSON.parse(stdout).users[0].hasPassword;
  };

  it("is taken away by --without-password, and by no variable that is empty", async () => {
    await node.run(["admin", "user", "add", "alice", "--new-password", "the first one"]);
    const change = ["admin", "user", "password", "alice"];
    const refused = await node.run([...change, "--new-password", ""]);
    expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining("--without-password")]);
    const drawn = await node.run(change, { env: { ATOLL_NEW_PASSWORD: "" } });
    expect([drawn.code, drawn.stdout]).toEqual([0, expect.stringMatching(/^password {2}\S{20,}\n$/)]);
    expect(await hasPassword()).toBe(true);
    expect((await node.run([...change, "--without-password"])).code).toBe(0);
    expect(await hasPassword()).toBe(false);
  });
});
