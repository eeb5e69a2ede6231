/** What a user without rights may do: see how the cluster is, and nothing else, whatever the method. */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { credentials, Metadata, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { connectBackup } from "../../../../src/client/backup.js";
import {
  type AdminClient,
  type AtollClient,
  AtollError,
  connect,
  connectAdmin,
} from "../../../../src/client/index.js";
import { AdminServiceClient } from "../../../../src/wire/index.js";
import { ServerFixture } from "../server-fixture.js";

const ADMIN_TOKEN = randomBytes(20).toString("hex");
const USER = { user: "ida", password: "correct horse" } as const;

let folder: string;
let fixture: ServerFixture;
let db: AtollClient;
let admin: AdminClient;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-rights-"));
  await writeFile(join(folder, "token"), ADMIN_TOKEN);
  fixture = await ServerFixture.start({ auth: "required", admin_token_file: join(folder, "token") });
  const { client } = fixture.server.addresses;
  await using administrator = connectAdmin(client, undefined, { token: ADMIN_TOKEN });
  await administrator.access.addUser(USER.user, USER.password);
  db = await connect({ endpoints: [client], ...USER });
  admin = connectAdmin(client, undefined, USER);
});
afterAll(async () => {
  await db?.close();
  await admin?.close();
  await fixture?.close();
  await rm(folder, { recursive: true });
});

async function outcomeOf(call: () => Promise<unknown>): Promise<string> {
  try {
    const result = await call();
    // Calls for several keys answer for each of them.
    const [first] = Array.isArray(result) ? result : [];
    return first?.ok === false ? `${first.error.code}` : "done";
  } catch (error) {
    return AtollError.from(error).code;
  }
}

const orders = () => db.register<string>("orders");

const OF_DATA: Readonly<Record<string, () => Promise<unknown>>> = {
  get: () => orders().get("k"),
  put: () => orders().put("k", "v"),
  delete: () => orders().delete("k"),
  getMany: () => orders().getMany(["k"]),
  putMany: () => orders().putMany([{ key: "k", value: "v" }]),
  scan: () => orders().scan()[Symbol.asyncIterator]().next(),
  watch: () => orders().watch()[Symbol.asyncIterator]().next(),
  "a flag": () => db.flag("orders").enable("k"),
  "a counter": () => db.counter("orders").add("k"),
  "a set": () => db.set("orders").add("k", "member"),
  "the size of a set": () => db.set("orders").size("k"),
  "an atomic batch": () => db.atomic((to) => [to.set("orders").add("k", "member")]),
  "a backup": async () => {
    await using backup = await connectBackup({ endpoints: [fixture.server.addresses.client], ...USER });
    const sink = { begin: async () => undefined, take: async () => undefined };
    const patience = { signal: new AbortController().signal, timeoutMs: 5_000 };
    await backup.readPartition(0, {}, sink, patience);
  },
};

const OF_OPERATORS: Readonly<Record<string, () => Promise<unknown>>> = {
  digest: () => admin.digest(),
  repair: () => admin.repair(),
  "remove-member": () => admin.removeMember("eu-west-2"),
  finalize: () => admin.finalize(),
  conflicts: () => admin.conflicts({ bucket: "orders" }).next(),
  "a plan for the layout": () => admin.layout.plan({ capacities: { "eu-west-1": 2 } }),
  "the buckets": () => admin.buckets.list(),
  "settings of a bucket": () => admin.buckets.alter("orders", { ttlMs: 1_000 }),
  "a new user": () => admin.access.addUser("eve", undefined),
  "a right": () => admin.access.grant(USER.user, { verb: "read" }),
};

describe("a user without rights", () => {
  it.each(Object.entries(OF_DATA))("may not use data: %s", async (_name, call) => {
    expect(await outcomeOf(call)).toBe("PERMISSION_DENIED");
  });

  it.each(Object.entries(OF_OPERATORS))("may change nothing: %s", async (_name, call) => {
    expect(await outcomeOf(call)).toBe("PERMISSION_DENIED");
  });

  it("hears that a bucket can have no such name, so that no refusal quotes and remembers it", async () => {
    const stub = new AdminServiceClient(fixture.server.addresses.client, credentials.createInsecure());
    onTestFinished(() => stub.close());
    const metadata = new Metadata();
    metadata.set("authorization", `Basic ${btoa(`${USER.user}:${USER.password}`)}`);
    const error = await new Promise((done) => stub.listConflicts({ bucket: "b".repeat(65) }, metadata, done));
    expect(error).toMatchObject({ code: status.INVALID_ARGUMENT });
  });

  it("hears the same of keys that exist and of others", async () => {
    const { client } = fixture.server.addresses;
    await using administrator = await connect({ endpoints: [client], token: ADMIN_TOKEN });
    await administrator.register("orders").put("there", "v");
    const messageOf = (key: string): Promise<string> =>
      orders()
        .get(key)
        .then(
          () => "done",
          (error: AtollError) => error.message,
        );
    const message = await messageOf("there");
    expect(message).toMatch(/^user ida lacks the right to read /);
    expect(await messageOf("not there")).toBe(message);
  });

  it("is not told to ask for a right that has a prefix and no bucket, which nobody can grant", async () => {
    await expect(admin.conflicts({ prefix: "eu/" }).next()).rejects.toThrow(
      'lacks the right to administer the cluster; nothing was done: an administrator can grant it with "atoll admin user grant ida admin"',
    );
  });

  it("may see how the cluster is, and who it is itself", async () => {
    for (const call of [() => admin.status(), () => admin.layout.describe(), () => admin.access.caller()])
      expect(await outcomeOf(call)).toBe("done");
  });

  it("is kept without its password", async () => {
    const list = JSON.stringify(fixture.nodes.built[0]?.access.users());
    expect(list).toContain(USER.user);
    expect(list).toContain("scrypt");
    expect(list).not.toContain(USER.password);
  });
});
