/** Who may pass the gate of the client port, and how far. */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { AccessChange, AccessList } from "../../../../src/access/index.js";
import { AtollError, connect, connectAdmin, type SignInOptions } from "../../../../src/client/index.js";
import { SignIn } from "../../../../src/server/access/sign-in.js";
import { adminService, kvService } from "../../../../src/wire/index.js";
import { ServerFixture } from "../server-fixture.js";

const ADMIN_TOKEN = randomBytes(20).toString("hex");

let folder: string;
let fixture: ServerFixture;
let list: AccessList;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-sign-in-"));
  await writeFile(join(folder, "token"), `${ADMIN_TOKEN}\n`);
  fixture = await ServerFixture.start({ auth: "required", admin_token_file: join(folder, "token") });
});
afterAll(async () => {
  await fixture?.close();
  await rm(folder, { recursive: true });
});
beforeEach(() => {
  const access = fixture.nodes.built[0]?.access;
  if (access === undefined) throw new Error("no node was built");
  list = access;
});

const address = (): string => fixture.server.addresses.client;
const accessOf = (signIn: SignInOptions) => {
  const admin = connectAdmin(address(), undefined, signIn);
  onTestFinished(() => admin.close());
  return admin.access;
};
const administrator = () => accessOf({ token: ADMIN_TOKEN });
const codeOf = async (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => "done",
    (error: unknown) => `${AtollError.from(error).code} ${AtollError.from(error).reason}`,
  );

async function all(rows: AsyncIterable<unknown>): Promise<void> {
  for await (const _row of rows);
}

async function client(signIn: object) {
  const db = await connect({ endpoints: [address()], ...signIn });
  onTestFinished(() => db.close());
  return db;
}

describe("a server where everybody has to sign in", () => {
  it.each([
    ["::ffff:10.0.0.1", "10.0.0.1"],
    ["fd00::1", "fd00::1"],
  ])("knows a client at %s as %s, on both ports", async (reported, known) => {
    // The machine may have no IPv6, and `remoteAddress` itself cannot be replaced.
    const sockets = Socket.prototype as unknown as { _getpeername(): object };
    const remote = vi.spyOn(sockets, "_getpeername").mockReturnValue({ address: reported, port: 50_000 });
    const asked = vi.spyOn(SignIn.prototype, "callerOf");
    onTestFinished(() => {
      remote.mockRestore();
      asked.mockRestore();
    });
    await fixture.raw(kvService.Get.path, Buffer.alloc(0));
    await fixture.http("/metrics");
    expect(asked.mock.calls.map(([credentials]) => credentials.address)).toEqual([known, known]);
  });

  it("answers no method without that, but for health", async () => {
    for (const { path } of [...Object.values(kvService), ...Object.values(adminService)])
      expect([path, (await fixture.raw(path, Buffer.alloc(0))).code]).toEqual([path, "UNAUTHENTICATED"]);
    expect((await fixture.raw("/grpc.health.v1.Health/Check", Buffer.alloc(0))).code).toBe("OK");
    expect((await fixture.raw("/atoll.kv.v1.KvService/Drop", Buffer.alloc(0))).code).toBe("UNIMPLEMENTED");
    expect((await fixture.http("/livez")).status).toBe(200);
    for (const path of ["/", "/metrics"]) expect((await fixture.http(path)).status).toBe(401);
  });

  it("names itself when it refuses a token, because other nodes may have another admin_token_file", async () => {
    await expect(accessOf({ token: "the-token-of-other-nodes" }).users()).rejects.toThrow(
      `node ${fixture.server.config.nodeId} says that the user, the password or the token is wrong`,
    );
  });

  it("tells the holder of a token that it has expired, and nobody who lacks its secret", async () => {
    await administrator().addUser("tom", undefined);
    const { endsAt, token } = await administrator().createToken("tom", { days: 1 });
    const now = vi.spyOn(Date, "now").mockReturnValue(endsAt.getTime());
    onTestFinished(() => now.mockRestore());
    await expect(accessOf({ token }).caller()).rejects.toThrow(
      "the token is refused, because it has expired",
    );
    await expect(accessOf({ token: `${token}0` }).caller()).rejects.toThrow("is wrong, or no longer valid");
  });

  it("says that it has no settings for a JWT", async () => {
    await expect(accessOf({ token: "header.claims.signature" }).users()).rejects.toThrow(
      'this node has no settings "jwt"',
    );
  });

  it("lets a user do what its rights say, by password and by token", async () => {
    const access = administrator();
    await access.addUser("ann", "correct horse");
    await access.grant("ann", { verb: "write", bucket: "orders", prefix: Buffer.from("eu/") });
    const { token } = await access.createToken("ann", { days: 1 });
    for (const signIn of [{ user: "ann", password: "correct horse" }, { token }]) {
      const db = await client(signIn);
      const orders = db.register<string>("orders");
      await orders.put("eu/1", "a");
      expect((await orders.get("eu/1")).value).toBe("a");
      expect(await codeOf(orders.put("us/1", "a"))).toBe("PERMISSION_DENIED NOT_ALLOWED");
      expect(await codeOf(db.register("users").get("eu/1"))).toBe("PERMISSION_DENIED NOT_ALLOWED");
      const [mine, foreign] = await orders.getMany(["eu/1", "us/1"]);
      expect([mine?.ok, foreign?.ok === false && foreign.error.reason]).toEqual([true, "NOT_ALLOWED"]);
      expect(await codeOf(all(orders.scan()))).toBe("PERMISSION_DENIED NOT_ALLOWED");
      expect(await codeOf(all(orders.scan({ prefix: "eu/" })))).toBe("done");
      const watch = orders.watch({ prefix: "us/" });
      expect(await codeOf(watch[Symbol.asyncIterator]().next())).toBe("PERMISSION_DENIED NOT_ALLOWED");
    }
    const own = connectAdmin(address(), undefined, { token });
    onTestFinished(() => own.close());
    expect(await codeOf(own.status())).toBe("done");
    for (const call of [
      () => own.digest(),
      () => own.access.addUser("eve", undefined),
      () => own.removeMember("eu-west-2"),
    ])
      expect(await codeOf(call())).toBe("PERMISSION_DENIED NOT_ALLOWED");
    expect(await codeOf(own.access.createToken("root"))).toBe("PERMISSION_DENIED NOT_ALLOWED");
    expect((await own.access.users()).map(({ name }) => name)).toEqual(["ann"]);
  });

  it("refuses a stream from the moment on at which the right, the token or the user is gone", async () => {
    const access = administrator();
    await access.addUser("bob", "correct horse");
    await access.grant("bob", { verb: "read" });
    const { id, token } = await access.createToken("bob");
    const byToken = (await client({ token })).register("orders");
    const byPassword = (await client({ user: "bob", password: "correct horse" })).register("orders");
    expect([await codeOf(byToken.get("k")), await codeOf(byPassword.get("k"))]).toEqual(["done", "done"]);
    await access.removeToken(id);
    // With this metadata, the SDK opens another stream with the token that it has by then.
    await expect(byToken.get("k")).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
      reason: "NOT_SIGNED_IN",
      metadata: { token: "expired" },
    });
    await access.revoke("bob", { verb: "read" });
    expect(await codeOf(byPassword.get("k"))).toBe("PERMISSION_DENIED NOT_ALLOWED");
    await access.removeUser("bob");
    expect(await codeOf(byPassword.get("k"))).toBe("UNAUTHENTICATED NOT_SIGNED_IN");
  });

  it("ends a watch that shows nothing as well", async () => {
    const access = administrator();
    await access.addUser("gil", undefined);
    await access.grant("gil", { verb: "read", bucket: "quiet" });
    const { id, token } = await access.createToken("gil");
    const watch = (await client({ token })).register("quiet").watch();
    const next = codeOf(watch.next());
    await vi.waitFor(() => expect(watch.token).toBeDefined(), { timeout: 10_000 });
    await access.removeToken(id);
    expect(await next).toBe("UNAUTHENTICATED NOT_SIGNED_IN");
  });

  it("lets users change how they sign in, but not with a token, which could outlive itself", async () => {
    const access = administrator();
    await access.addUser("hal", "correct horse");
    const { token } = await access.createToken("hal");
    const byToken = accessOf({ token });
    const byPassword = accessOf({ user: "hal", password: "correct horse" });
    expect(await codeOf(byToken.createToken("hal"))).toMatch("NOT_ALLOWED");
    expect(await codeOf(byToken.setPassword("hal", "battery staple"))).toMatch("NOT_ALLOWED");
    expect(await codeOf(byPassword.createToken("hal"))).toBe("done");
    expect(await codeOf(byPassword.setPassword("hal", "battery staple"))).toBe("done");
  });

  it("lets who administers a bucket share it, and nothing beside it", async () => {
    const access = administrator();
    await access.addUser("cid", "correct horse");
    await access.addUser("dan", undefined);
    await access.grant("cid", { verb: "admin", bucket: "orders" });
    const cid = connectAdmin(address(), undefined, { user: "cid", password: "correct horse" });
    onTestFinished(() => cid.close());
    expect(await codeOf(cid.access.grant("dan", { verb: "read", bucket: "orders" }))).toBe("done");
    expect(await codeOf(cid.access.grant("dan", { verb: "read", bucket: "users" }))).toMatch("NOT_ALLOWED");
    expect(await codeOf(cid.access.grant("cid", { verb: "admin" }))).toMatch("NOT_ALLOWED");
  });

  it("says the same of a wrong password and of a user that does not exist, and slows down who guesses", async () => {
    await administrator().addUser("eli", "correct horse");
    const attempt = (user: string, password = "wrong") =>
      connect({ endpoints: [address()], user, password, connectTimeoutMs: 5_000 }).then(
        () => "signed in",
        (error: AtollError) => error.message,
      );
    const [known, unknown] = [await attempt("eli"), await attempt("nobody")];
    expect(known).toBe(unknown);
    expect(known).toContain("is wrong, or no longer valid");
    const answers = [];
    for (let more = 0; more < 5; more += 1) answers.push(await attempt("eli", `guess ${more}`));
    expect(answers.at(-1)).toContain("too many attempts");
    // Nobody else is held up for that.
    expect(await codeOf(administrator().users())).toBe("done");
  });

  it("says with a refusal that it may lack users or rights, whether or not the user exists", async () => {
    await administrator().addUser("ida", "correct horse");
    const { token } = await administrator().createToken("ida");
    const node = fixture.nodes.built[0];
    if (node === undefined) throw new Error("no node was built");
    const marks = (...signIns: SignInOptions[]) =>
      Promise.all(
        signIns.map((signIn) =>
          accessOf(signIn)
            .users()
            .catch((error: AtollError) => error.metadata.users),
        ),
      );
    const unknown = { token: token.replace(".", "0.") };
    const markOfDenial = () =>
      accessOf({ token })
        .addUser("joe", undefined)
        .catch((error: AtollError) => [error.reason, error.metadata.users]);
    expect(await marks(unknown)).toEqual([undefined]);
    expect(await markOfDenial()).toEqual(["NOT_ALLOWED", undefined]);
    node.mayLackUsers = true;
    onTestFinished(() => {
      node.mayLackUsers = false;
      node.mayLackRights = false;
    });
    const passwords = ["ida", "no-ida"].map((user) => ({ user, password: "wrong" }));
    expect(await marks(unknown, { token: `${token}0` }, ...passwords)).toEqual(Array(4).fill("unconfirmed"));
    expect(await markOfDenial()).toEqual(["NOT_ALLOWED", undefined]);
    node.mayLackRights = true;
    expect(await markOfDenial()).toEqual(["NOT_ALLOWED", "unconfirmed"]);
    // No other member knows better of a token that has ended, or of the token in this node's file.
    expect(await marks({ token: "atoll_1-a.b" }, { token: `${ADMIN_TOKEN}0` })).toEqual([
      undefined,
      undefined,
    ]);
  });

  it("checks what it is asked to change", async () => {
    const change = (made: AccessChange) => list.change(made, { member: 1, hlc: 1n }, 0);
    expect(change({ kind: "remove-user", name: "nobody" })).toBe("there is no user nobody");
    const access = administrator();
    for (const wrong of [
      () => access.addUser("a b", undefined),
      () => access.addUser("fay", "short"),
      () => access.createToken("nobody", { days: 4_000 }),
      () => access.grant("nobody", { verb: "read", bucket: "no bucket" }),
      () => access.grant("nobody", { verb: "read", prefix: Buffer.from("k") }),
      () => access.revoke("nobody", { verb: "read" }),
    ])
      expect(await codeOf(wrong())).toBe("INVALID_ARGUMENT BAD_REQUEST");
  });
});
