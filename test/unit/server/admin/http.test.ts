/** The admin port: whom it waits for, and what it makes of an address. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { ServerFixture } from "../server-fixture.js";

const file = (name: string): string => join(import.meta.dirname, "..", "tls-fixture", name);
const TLS = { cert: file("cert.pem"), key: file("key.pem"), ca: file("cert.pem") };
/** Generous, and far below the two minutes that Node.js gives a handshake. */
const END_LIMIT_MS = 30_000;

/** Connects, and never begins TLS. */
async function connectInSilence({ server }: ServerFixture): Promise<Socket> {
  const [host, port] = server.addresses.admin.split(":");
  const socket = connect(Number(port), host);
  onTestFinished(() => void socket.destroy());
  socket.on("error", () => undefined).resume();
  await once(socket, "connect");
  return socket;
}

function ended(socket: Socket): Promise<unknown> {
  return once(socket, "close", { signal: AbortSignal.timeout(END_LIMIT_MS) });
}

describe("the time that somebody may be connected who says nothing", () => {
  it("is no longer than the server runs, with TLS", async () => {
    const fixture = await ServerFixture.start({ tls: TLS });
    const isOver = ended(await connectInSilence(fixture));
    const startedMs = performance.now();
    await Promise.all([isOver, fixture.close()]);
    expect(performance.now() - startedMs).toBeLessThan(END_LIMIT_MS);
  });

  it("is a few seconds, with TLS", async () => {
    const fixture = await ServerFixture.start({ tls: TLS });
    onTestFinished(() => fixture.close());
    await ended(await connectInSilence(fixture));
  });
});

it("names each way to sign in on a header line of its own, as browsers need it", async () => {
  const fixture = await ServerFixture.start({ auth: "required" });
  onTestFinished(() => fixture.close());
  const request = get(`http://${fixture.server.addresses.admin}/console`, { agent: false });
  const [response]: IncomingMessage[] = await once(request, "response");
  response?.resume();
  expect(response?.headersDistinct["www-authenticate"]).toEqual(['Basic realm="AtollDB"', "Bearer"]);
});

it("a question mark may be part of a key that the console is asked for", async () => {
  const fixture = await ServerFixture.start();
  onTestFinished(() => fixture.close());
  const asked: string[] = [];
  fixture.nodes.last.readCopies = ({ key }, _timeoutMs, done) => {
    asked.push(key.toString());
    done({ copies: [], hasMore: false });
  };
  await fixture.http("/console/key?type=register&bucket=b&key=what?");
  expect(asked).toEqual(["what?"]);
});

it("the first core of a host waits for the others in /startupz alone, and names the core", async () => {
  let ofOthers: string | undefined = "eu-west-2: it catches up";
  const fixture = await ServerFixture.start({}, undefined, undefined, {
    otherCoresProblem: async () => ofOthers,
  });
  onTestFinished(() => fixture.close());
  const startup = async () => {
    const answer = await fixture.http("/startupz");
    return [answer.status, await answer.json()];
  };
  expect(await startup()).toMatchObject([503, { ready: false, state: "READY", reason: ofOthers }]);
  for (const path of ["/livez", "/readyz"]) expect((await fixture.http(path)).status).toBe(200);
  ofOthers = undefined;
  expect(await startup()).toMatchObject([200, { ready: true, reason: "" }]);
  fixture.nodes.last.startProblem = "it has met nobody";
  expect(await startup()).toMatchObject([503, { ready: false, reason: "eu-west-1: it has met nobody" }]);
  expect(fixture.server.startProblem()).toBe("it has met nobody");
});
