/** A node closes the link to a peer that sends it nonsense, so no request of a client may make a coordinator send any. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { credentials, type ServiceError, status } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { SeededRandom } from "../../src/runtime/simulated/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { KvServiceClient, type kv } from "../../src/wire/index.js";
import { OddRequests } from "../fuzz/odd-requests.js";
import { CALL_LIMIT_MS, SILENT } from "../unit/server/server-fixture.js";
import { linked } from "./linked.js";

const REQUESTS = 1_000;
const KEY_BYTES = 65_535;
/** These blame the request or its token. The others would say that something has happened to the cluster. */
const REFUSALS = [status.INVALID_ARGUMENT, status.FAILED_PRECONDITION];

type Client = InstanceType<typeof KvServiceClient>;
type Reply = Partial<Pick<kv.GetResponse__Output, "context" | "header" | "nextPageToken">>;
type Done = (error: ServiceError | null, reply?: Reply) => void;

/** Of three nodes, two hold each key. So one of them forwards. */
async function startNodes(complaints: string[]): Promise<Client[]> {
  const folder = await mkdtemp(join(tmpdir(), "atoll-odd-requests-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const host = "127.0.0.1";
  const ports = await findFreePorts(9);
  const next = (): string => `${host}:${ports.shift()}`;
  const members = [1, 2, 3].map((number) => ({
    ...{ number, id: `eu-${number}`, region: "eu", zone: "a", host },
    ...{ client: next(), peer: next(), admin: next() },
  }));
  const error = (fields: object, message: string): void => {
    complaints.push(`${message} ${JSON.stringify(fields)}`);
  };
  // Other warnings may come from a busy machine.
  const warn: typeof error = (fields, message) => {
    if (message === "closing a link") error(fields, message);
  };
  const servers: AtollServer[] = [];
  for (const { id } of members) {
    const cluster = { id: "odd", partitions: 1, replicas: 2, members };
    const limits = { key_bytes: KEY_BYTES };
    const config = parseConfig({ node: id, data: join(folder, id), cluster, limits, fsync: "never" });
    const server = await AtollServer.start(config, { log: { ...SILENT, warn, error } });
    onTestFinished(() => server.stop());
    servers.push(server);
  }
  await linked(servers);
  const clients = members.map(({ client }) => new KvServiceClient(client, credentials.createInsecure()));
  for (const client of clients) onTestFinished(() => client.close());
  return clients;
}

it("nodes serve or refuse requests whose fields do not fit together, and keep their links", async () => {
  const complaints: string[] = [];
  const clients = await startNodes(complaints);
  complaints.length = 0;
  const random = new SeededRandom(1);
  const odd = new OddRequests(random, KEY_BYTES);
  const limit = () => ({ deadline: Date.now() + CALL_LIMIT_MS });
  const methods = Object.entries<(client: Client, done: Done) => void>({
    get: (client, done) => client.get(odd.get(), limit(), done),
    put: (client, done) => client.put(odd.withOptions(odd.put()), limit(), done),
    delete: (client, done) => client.delete(odd.withOptions(odd.delete()), limit(), done),
    update: (client, done) => client.update(odd.withOptions(odd.update()), limit(), done),
    batch: (client, done) => client.batchWrite(odd.batchWrite(), limit(), done),
  });
  const served = new Set<string>();
  for (let left = REQUESTS; left > 0 && complaints.length === 0; left--) {
    const [name, ask] = random.oneOf(methods);
    const [error, reply] = await new Promise<Parameters<Done>>((resolve) =>
      ask(random.oneOf(clients), (...ended) => resolve(ended)),
    );
    if (error === null) served.add(name);
    else if (!REFUSALS.includes(error.code)) complaints.push(`${name}: ${error.message}`);
    odd.note("context", reply?.context);
    odd.note("page", reply?.nextPageToken);
    odd.note("session", reply?.header?.sessionToken);
  }
  expect(complaints).toEqual([]);
  expect(served.size).toBe(methods.length);
});
