/** Users come to a cluster that runs without them, in the order of docs/security.md, and no call of a program fails. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { type AtollClient, connect, connectAdmin } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";
import { linked } from "./linked.js";

const PASSWORD = "the-password-of-the-shop";
const NODES = [0, 1, 2];
/** A busy machine is no failure. */
const PATIENT = { timeoutMs: 60_000 };

let folder: string;
let members: { readonly client: string }[];
const servers: AtollServer[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-switched-"));
  await writeFile(join(folder, "token"), "the-token-of-the-administrator");
  const ports = await findFreePorts(9);
  members = NODES.map((at) => {
    const [client = "", peer, admin] = ports.slice(3 * at, 3 * at + 3).map((port) => `127.0.0.1:${port}`);
    return {
      ...{ number: at + 1, id: `eu-${at + 1}`, region: "eu", zone: "a", host: `h${at}` },
      client,
      peer,
      admin,
    };
  });
  servers.push(...(await Promise.all(NODES.map((at) => start(at, "optional")))));
});

afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
  await rm(folder, { recursive: true, force: true });
});

function start(at: number, auth: "optional" | "required"): Promise<AtollServer> {
  const config = parseConfig({
    ...{
      node: `eu-${at + 1}`,
      data: join(folder, `data-${at}`),
      auth,
      admin_token_file: join(folder, "token"),
    },
    cluster: { id: "switched", partitions: 4, members },
  });
  return AtollServer.start(config, { log: SILENT });
}

/** A program that writes and reads all the time. It has keys of its own, because two programs run at once. */
class Program {
  readonly #name: string;
  readonly #db: AtollClient;
  readonly #working: Promise<void>;
  #isOver = false;
  calls = 0;

  constructor(name: string, db: AtollClient) {
    this.#name = name;
    this.#db = db;
    this.#working = this.#work();
  }

  /** Rejects with the first call that failed. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#working.finally(() => this.#db.close());
  }

  async #work(): Promise<void> {
    const orders = this.#db.register<number>("orders");
    for (; !this.#isOver; this.calls += 1) {
      const key = `${this.#name} ${this.calls % 100}`;
      await orders.put(key, this.calls);
      expect(await orders.get(key)).toMatchObject({ value: this.calls });
    }
  }

  /** Until it has done more since now. */
  async goesOn(): Promise<void> {
    const { calls } = this;
    await Promise.race([
      expect.poll(() => this.calls, { timeout: 30_000 }).toBeGreaterThan(calls + 10),
      this.#working,
    ]);
  }
}

it("goes without a failed call", async () => {
  await linked(servers);
  const endpoints = members.map(({ client }) => client);
  const before = new Program("before", await connect({ endpoints, ...PATIENT }));
  await before.goesOn();

  await using admin = connectAdmin(endpoints[0] ?? "", undefined, {
    token: "the-token-of-the-administrator",
  });
  await admin.access.addUser("shop", PASSWORD, PATIENT);
  await admin.access.grant("shop", { verb: "write", bucket: "orders" }, PATIENT);
  await before.goesOn();
  const after = new Program(
    "after",
    await connect({ endpoints, ...PATIENT, user: "shop", password: PASSWORD }),
  );
  await after.goesOn();
  await before.stop();

  const risks = async () => (await admin.cluster()).risks.map(({ kind, nodeId }) => `${kind} ${nodeId}`);
  for (const at of NODES) {
    await servers[at]?.stop();
    servers[at] = await start(at, "required");
    await linked(servers);
    await after.goesOn();
    const open = NODES.slice(at + 1).map((each) => `open-node eu-${each + 1}`);
    await expect.poll(risks, { timeout: 30_000 }).toEqual(open);
  }
  await after.stop();
  await using stranger = connectAdmin(endpoints[0] ?? "");
  await expect(stranger.status()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
});
