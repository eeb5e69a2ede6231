/** Users, rights and tokens as docs/security.md shows them, in a cluster that `atoll certs` begins. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { stringify } from "yaml";
import { findFreeRange } from "../../cluster/index.js";
import { connect } from "../../src/client/index.js";
import { atoll, collect, failureIn, MAIN, type Outcome, temporaryFolder } from "./cli-fixture.js";

const TERMS = { issuer: "https://id.example", audience: "orders-db" };
/** Lets a process live two days ahead of its machine. */
const TWO_DAYS_LATER = "data:text/javascript,const now=Date.now;Date.now=()=>now()+172800000";

const folder = temporaryFolder();
const certs = join(folder, "certs");
const keys = join(folder, "keys.json");
const issuer = await generateKeyPair("ES256");
let endpoint: string;
let settings: object;
let node: ChildProcess;
/** The password of the first administrator. */
let password: string;

beforeAll(async () => {
  await expectDone(["certs", "init", "--dir", certs]);
  await expectDone(["certs", "node", "127.0.0.1", "--dir", certs]);
  await writeKeys(issuer);
  const first = await findFreeRange(3);
  const [client = "", peer, admin] = [0, 1, 2].map((at) => `127.0.0.1:${first + at}`);
  endpoint = client;
  const file = (name: string): string => join(certs, name);
  settings = {
    ...{ data: join(folder, "data"), listen: { client, peer, admin }, cluster: { partitions: 4 } },
    tls: { cert: file("127.0.0.1.crt"), key: file("127.0.0.1.key"), ca: file("ca.crt") },
    ...{ auth: "required", admin_token_file: file("admin-token"), jwt: { ...TERMS, keys } },
  };
  await startNode();
  const token = readFileSync(file("admin-token"), "utf8").trim();
  const { stdout } = await expectDone(["admin", "init", "--ca", file("ca.crt"), "--token", token]);
  password = /^password +(\S+)$/m.exec(stdout)?.[1] ?? "";
}, 180_000);

afterAll(async () => {
  await stopNode();
  rmSync(folder, { recursive: true, force: true });
});

async function writeKeys(...pairs: (typeof issuer)[]): Promise<void> {
  const set = await Promise.all(
    pairs.map(async ({ publicKey }) => ({ ...(await exportJWK(publicKey)), alg: "ES256" })),
  );
  writeFileSync(keys, JSON.stringify({ keys: set }));
}

async function startNode(...execArgv: string[]): Promise<void> {
  const config = join(folder, "node.yaml");
  writeFileSync(config, stringify(settings));
  node = spawn(process.execPath, [...execArgv, MAIN, "start", "--config", config, "--json"]);
  const errors = collect(node.stderr);
  await new Promise((done, failed) => {
    node.stdout?.once("data", done);
    node.once("close", () => failed(new Error(errors())));
  });
}

async function stopNode(): Promise<void> {
  const closed = once(node, "close");
  node.kill();
  await closed;
}

/** Runs a command as somebody, given what the environment says of them. */
function as(who: Readonly<Record<string, string>>, ...words: string[]): Promise<Outcome> {
  const env = { ATOLL_ENDPOINT: endpoint, ATOLL_CA: join(certs, "ca.crt"), ...who };
  // A busy machine is no failure.
  return atoll(words[0] === "certs" ? words : [...words, "--timeout", "50000"], { env });
}

async function expectDone(words: string[], who: Readonly<Record<string, string>> = {}): Promise<Outcome> {
  const outcome = await as(who, ...words);
  expect(outcome.code, outcome.stderr).toBe(0);
  return outcome;
}

const administrator = () => ({ ATOLL_USER: "admin", ATOLL_PASSWORD: password });

it("gives a user a right and a token, and names the right that is missing", async () => {
  expect((await expectDone(["admin", "whoami"], administrator())).stdout).toBe(
    "admin\n  administer the cluster\n",
  );
  const added = await expectDone(["admin", "user", "add", "shop"], administrator());
  const shop = { ATOLL_USER: "shop", ATOLL_PASSWORD: /^password +(\S+)$/m.exec(added.stdout)?.[1] ?? "" };
  const orders = ["--bucket", "orders"];
  const right = ["shop", "write", ...orders, "--prefix", "eu/"];
  await expectDone(["admin", "user", "grant", ...right], administrator());
  expect((await expectDone(["admin", "user", "list"], administrator())).stdout).toMatch(
    /shop +yes +0 +write orders\/eu\/…/,
  );

  await expectDone(["put", "eu/1", "paid", ...orders], shop);
  const refused = await as(shop, "put", "us/1", "paid", ...orders, "--json");
  expect(failureIn(refused)).toMatchObject({
    code: "PERMISSION_DENIED",
    message: expect.stringContaining("user shop lacks the right to write bucket orders"),
  });
  expect(failureIn(await as({}, "get", "eu/1", ...orders, "--json"))).toMatchObject({
    code: "UNAUTHENTICATED",
  });

  const created = await expectDone(
    ["admin", "token", "create", "shop", "--days", "90", "--note", "checkout"],
    administrator(),
  );
  const checkout = { ATOLL_TOKEN: created.stdout.trim() };
  expect((await expectDone(["get", "eu/1", ...orders], checkout)).stdout).toContain("paid");
  const listed = await expectDone(["admin", "token", "list"], administrator());
  const id = /^(\S+) +shop .*checkout$/m.exec(listed.stdout)?.[1] ?? "";
  await expectDone(["admin", "token", "remove", id], administrator());
  expect(failureIn(await as(checkout, "get", "eu/1", ...orders, "--json"))).toMatchObject({
    code: "UNAUTHENTICATED",
  });

  await expectDone(["admin", "user", "revoke", ...right], administrator());
  expect(failureIn(await as(shop, "get", "eu/1", ...orders, "--json"))).toMatchObject({
    code: "PERMISSION_DENIED",
  });
});

function tokenOf(name: string, end: string, { privateKey } = issuer): Promise<string> {
  return new SignJWT({ sub: name })
    .setProtectedHeader({ alg: "ES256" })
    .setIssuer(TERMS.issuer)
    .setAudience(TERMS.audience)
    .setExpirationTime(end)
    .sign(privateKey);
}

it("ends the watch of a token whose key the operator takes out of the file", async () => {
  await expectDone(["admin", "user", "add", "bob", "--without-password"], administrator());
  await expectDone(["admin", "user", "grant", "bob", "read", "--bucket", "news"], administrator());
  const leaked = await generateKeyPair("ES256");
  await writeKeys(issuer, leaked);
  const token = await tokenOf("bob", "1h", leaked);
  const signIn = () => connect({ endpoints: [endpoint], tls: { caFile: join(certs, "ca.crt") }, token });
  await using db = await vi.waitFor(signIn, { timeout: 60_000 });
  const watch = db.register("news").watch();
  const changes = watch[Symbol.asyncIterator]();
  const first = changes.next();
  await watch.ready();
  await expectDone(["put", "k", "v", "--bucket", "news"], administrator());
  expect((await first).value).toMatchObject({ key: "k" });
  await writeKeys(issuer);
  await expect(changes.next()).rejects.toMatchObject({ reason: "NOT_SIGNED_IN" });
});

it("goes on with a watch whose token was renewed, and ends one whose token has expired", async () => {
  await expectDone(["admin", "user", "add", "cleo", "--without-password"], administrator());
  await expectDone(["admin", "user", "grant", "cleo", "write", "--bucket", "feed"], administrator());
  const [brief, lasting] = [await tokenOf("cleo", "8s"), await tokenOf("cleo", "1h")];
  let present = brief;
  const terms = { endpoints: [endpoint], tls: { caFile: join(certs, "ca.crt") } };
  await using renewing = await connect({ ...terms, token: () => present });
  await using fixed = await connect({ ...terms, token: brief });
  const [kept, ended] = [renewing.register("feed").watch(), fixed.register("feed").watch()];
  const [change, end] = [kept, ended].map((watch) => watch[Symbol.asyncIterator]().next());
  await Promise.all([kept.ready(), ended.ready()]);
  present = lasting;
  await expect(end).rejects.toMatchObject({
    reason: "NOT_SIGNED_IN",
    message: expect.stringContaining("because it has expired"),
  });
  await renewing.register("feed").put("k", "v");
  expect((await change)?.value).toMatchObject({ key: "k" });
});

it("takes tokens of the issuer that the configuration names, for users that it has", async () => {
  await expectDone(["admin", "user", "add", "ann", "--without-password"], administrator());
  expect((await expectDone(["admin", "whoami"], { ATOLL_TOKEN: await tokenOf("ann", "1h") })).stdout).toBe(
    "ann\n",
  );
  for (const [token, fault] of [
    [await tokenOf("ann", "-1h"), "it has expired"],
    [await tokenOf("stranger", "1h"), "it names nobody who is a user here"],
  ] as const)
    expect(failureIn(await as({ ATOLL_TOKEN: token }, "admin", "whoami", "--json"))).toMatchObject({
      code: "UNAUTHENTICATED",
      message: expect.stringContaining(`the token is refused, because ${fault}`),
    });
});

it("refuses a token that has ended", async () => {
  const created = await expectDone(["admin", "token", "create", "admin", "--days", "1"], administrator());
  const token = { ATOLL_TOKEN: created.stdout.trim() };
  await expectDone(["admin", "whoami"], token);
  await stopNode();
  await startNode("--import", TWO_DAYS_LATER);
  expect(failureIn(await as(token, "admin", "whoami", "--json"))).toMatchObject({ code: "UNAUTHENTICATED" });
  await expectDone(["admin", "whoami"], administrator());
});
