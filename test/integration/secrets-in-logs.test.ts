/** Whatever is written and whoever signs in: logs hold neither values nor secrets, and keys only as hashes. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { AtollError, connect, connectAdmin } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";

it("keeps values, keys and secrets out of the log, at its most talkative level", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-secrets-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const [adminToken, password, value, key] = [
    "admin-secret-of-the-file",
    "correct horse",
    "the-value",
    "the-key",
  ];
  const file = join(folder, "node.log");
  await writeFile(join(folder, "admin-token"), adminToken);
  const config = parseConfig({
    ...{ region: "eu", data: join(folder, "data"), cluster: { partitions: 4 }, auth: "required" },
    listen: { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" },
    admin_token_file: join(folder, "admin-token"),
    log: { level: "debug", file },
    buckets: { orders: { conflict_log: true } },
  });
  const server = await AtollServer.start(config);
  onTestFinished(() => server.stop());
  const { client } = server.addresses;
  await using admin = connectAdmin(client, undefined, { token: adminToken });
  await admin.access.addUser("ann", password);
  await admin.access.grant("ann", { verb: "write", bucket: "orders" });
  const part = { verb: "read", bucket: "others", prefix: Buffer.from(key) } as const;
  await admin.access.grant("ann", part);
  await admin.access.revoke("ann", part);
  const { token } = await admin.access.createToken("ann", { note: "for a test" });
  for (const signIn of [{ user: "ann", password }, { token }]) {
    await using db = await connect({ endpoints: [client], ...signIn });
    await db.register("orders").put(key, value);
    await db.set("orders").add(key, value);
    for (const refused of [() => db.register("users").put(key, value), () => db.register("users").get(key)])
      expect(await refused().then(String, (error) => AtollError.from(error).code)).toBe("PERMISSION_DENIED");
  }
  const wrong = connect({ endpoints: [client], user: "ann", password: `${password}!` });
  await expect(wrong).rejects.toThrow("wrong");
  await expect(connect({ endpoints: [client], user: token, password: "-" })).rejects.toThrow("wrong");
  await expect(connect({ endpoints: [client] })).rejects.toThrow("who you are");
  await server.stop();
  const log = await readFile(file, "utf8");
  for (const told of [
    '"action":"add-user"',
    '"action":"add-token"',
    '"action":"refused"',
    '"action":"sign-in"',
    '"right":"read bucket others"',
    "a request without the credentials of a user was refused",
  ])
    expect(log).toContain(told);
  const secretOf = token.split(".")[1] ?? "";
  for (const secret of [adminToken, password, value, key, secretOf]) {
    expect(log).not.toContain(secret);
    expect(log).not.toContain(Buffer.from(secret).toString("base64").replace(/=+$/, ""));
  }
});
