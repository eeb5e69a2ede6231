import { once } from "node:events";
import { copyFile, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "node:tls";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { afterEach, describe, expect, it, vi } from "vitest";
import {
  type CertificatePair,
  makeAuthority,
  makeNodeCertificate,
} from "../../../../src/cli/certs/authority.js";
import { Certificates } from "../../../../src/server/config/certificates.js";
import { makeCredentials } from "../../../../src/server/config/tls.js";
import { SILENT } from "../server-fixture.js";
import { TemporaryFolders } from "../temporary-folders.js";

const FIXTURES = join(import.meta.dirname, "..", "tls-fixture");
const DAY_MS = 24 * 60 * 60 * 1_000;

interface Line {
  readonly level: string;
  readonly message: string;
  readonly fields: object;
}

const folders = new TemporaryFolders();
const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const each of opened.splice(0)) each.close();
  await folders.removeAll();
});

async function open(hasClientCa = false) {
  const folder = await folders.make();
  const put = async (cert: string, key: string): Promise<void> => {
    await copyFile(join(FIXTURES, cert), join(folder, "node.crt"));
    await copyFile(join(FIXTURES, key), join(folder, "node.key"));
    await copyFile(join(FIXTURES, cert), join(folder, "ca.crt"));
  };
  await put("cert.pem", "key.pem");
  const lines: Line[] = [];
  const at = (level: string) => (fields: object, message: string) => lines.push({ level, message, fields });
  const log = { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
  const of = (name: string): string => join(folder, name);
  const clientCa = hasClientCa ? of("client-ca.crt") : undefined;
  if (clientCa !== undefined) await copyFile(join(FIXTURES, "cert.pem"), clientCa);
  const config = { cert: of("node.crt"), key: of("node.key"), ca: of("ca.crt"), clientCa };
  const certificates = await Certificates.open(config, log);
  opened.push(certificates);
  return { certificates, config, lines, put };
}

/** The common name of the certificate that a server shows. */
function nameAt(port: number): Promise<string> {
  return new Promise((done, failed) => {
    const socket = connect(
      { port, host: "127.0.0.1", rejectUnauthorized: false, ALPNProtocols: ["h2"] },
      () => {
        done(String(socket.getPeerCertificate().subject.CN));
        socket.destroy();
      },
    );
    socket.on("error", failed);
  });
}

describe("the certificate files of a node", () => {
  it("are used by new connections of a running server once they have changed", async () => {
    const { certificates, lines, put } = await open();
    const server = new Server();
    opened.push({ close: () => server.forceShutdown() });
    const { clients } = makeCredentials(certificates);
    const port = await new Promise<number>((done, failed) =>
      server.bindAsync("127.0.0.1:0", clients, (error, bound) => (error ? failed(error) : done(bound))),
    );
    expect(await nameAt(port)).toBe("atoll-test");
    await put("renewed-cert.pem", "renewed-key.pem");
    await certificates.look();
    expect(await nameAt(port)).toBe("atoll-renewed");
    expect(lines.map(({ level }) => level)).toEqual(["info"]);
  });

  it("that do not belong together change nothing, and are named when they stay so", async () => {
    const { certificates, config, lines, put } = await open();
    const before = certificates.files;
    await put("renewed-cert.pem", "key.pem");
    await certificates.look();
    expect(lines).toEqual([]);
    await certificates.look();
    expect(lines.map(({ level }) => level)).toEqual(["warn"]);
    expect(lines[0]?.fields).toEqual({
      problem: `${config.key} is the key of another certificate than ${config.cert}`,
    });
    await writeFile(config.cert, "");
    await certificates.look();
    expect(certificates.files).toBe(before);
    await put("renewed-cert.pem", "renewed-key.pem");
    await certificates.look();
    expect(certificates.files.cert.equals(before.cert)).toBe(false);
  });

  it("of the node and of the clients' authority do not hold each other back", async () => {
    const { certificates, config, put } = await open(true);
    const [before, clientCa = ""] = [certificates.files, config.clientCa];
    await rm(config.key);
    await copyFile(join(FIXTURES, "renewed-cert.pem"), clientCa);
    await certificates.look();
    const changed = await readFile(clientCa);
    expect(certificates.files).toEqual({ ...before, clientCa: changed });
    expect(certificates.problem).toContain("tls.key: cannot be read");
    await put("renewed-cert.pem", "renewed-key.pem");
    await writeFile(clientCa, "");
    await certificates.look();
    expect(certificates.files).toMatchObject({ cert: await readFile(config.cert), clientCa: changed });
    expect(certificates.problem).toBe(`${clientCa} holds no certificate in PEM`);
  });

  it("change nothing while a second authority is written in part", async () => {
    const { certificates, config } = await open();
    const before = certificates.files;
    await writeFile(config.ca, Buffer.concat([before.ca, before.cert.subarray(0, 200)]));
    await certificates.look();
    expect(certificates.files).toBe(before);
  });

  it("replace a good certificate only by one that others will accept, and wait for it", async () => {
    const { certificates, config } = await open();
    const [old, next] = [await makeAuthority("old", 90), await makeAuthority("next", 90)];
    const give = async (signer: CertificatePair, beginsInDays: number): Promise<string> => {
      vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + beginsInDays * DAY_MS });
      const made = makeNodeCertificate(signer, ["127.0.0.1"], 10);
      const { cert, key } = await made.finally(() => vi.useRealTimers());
      await Promise.all([writeFile(config.cert, cert), writeFile(config.key, key)]);
      return cert;
    };
    const inUseAt = async (day: number): Promise<unknown[]> => {
      await certificates.look(Date.now() + day * DAY_MS);
      return [String(certificates.files.cert), certificates.problem];
    };
    await writeFile(config.ca, old.cert);
    const first = await give(old, 0);
    expect(await inUseAt(0)).toEqual([first, undefined]);

    const early = await give(old, 1);
    await writeFile(config.ca, old.cert + old.cert);
    expect(await inUseAt(0)).toEqual([first, expect.stringContaining(`${config.cert} is not valid before`)]);
    expect(String(certificates.files.ca)).toBe(old.cert + old.cert);
    expect(await inUseAt(1)).toEqual([early, undefined]);

    const foreign = await give(next, 0);
    expect(await inUseAt(1)).toEqual([early, expect.stringContaining("is signed by no authority in tls.ca")]);
    await writeFile(config.ca, old.cert + next.cert);
    expect(await inUseAt(1)).toEqual([foreign, undefined]);

    // An old one that expires before the next look is not kept.
    const late = await give(next, 20);
    expect((await inUseAt(9))[0]).toBe(foreign);
    expect(await inUseAt((certificates.expiresAtMs - 5_000 - Date.now()) / DAY_MS)).toEqual([
      late,
      undefined,
    ]);
  });

  it("are said to end 30, 7 and 1 days ahead, and when they have, once each", async () => {
    const { certificates, lines } = await open();
    for (const days of [40, 29, 28, 6, 5, 0.5, 0.4, -1, -2])
      await certificates.look(certificates.expiresAtMs - days * DAY_MS);
    const ofNode = lines.filter(({ message }) => message.startsWith("the node's certificate"));
    expect(ofNode.map(({ level }) => level)).toEqual(["warn", "warn", "warn", "error"]);
    expect(ofNode[0]?.message).toContain("expires in 30 days or less");
  });

  it("are said to end with their authority, although the node's certificate lasts longer", async () => {
    const { certificates, config, lines } = await open();
    const authority = await makeAuthority("short", 40);
    const { cert, key } = await makeNodeCertificate(authority, ["127.0.0.1"], 365);
    await writeFile(config.ca, authority.cert);
    await writeFile(config.cert, cert);
    await writeFile(config.key, key);
    for (const day of [0, 11, 12, 34, 39.5, 41, 42]) await certificates.look(Date.now() + day * DAY_MS);
    expect(lines.map(({ level }) => level)).toEqual(["info", "warn", "warn", "warn", "error"]);
    expect(lines.at(-1)?.message).toContain("the authority in tls.ca has expired");
  });

  it("are refused at the start, by name, if they do not belong together or hold something else", async () => {
    const { config, put } = await open();
    const opening = () => Certificates.open(config, SILENT);
    await put("cert.pem", "renewed-key.pem");
    await expect(opening()).rejects.toThrow(`tls: ${config.key} is the key of another certificate than`);
    await put("cert.pem", "cert.pem");
    await expect(opening()).rejects.toThrow(`tls: ${config.key} holds no private key`);
    await put("cert.pem", "key.pem");
    await writeFile(config.ca, "nothing");
    await expect(opening()).rejects.toThrow(`tls: ${config.ca} holds no certificate`);
  });

  it.each(["clients", "peersAccepted"] as const)(
    "judge every connection of %s anew, because no session is resumed",
    async (kind) => {
      const { certificates } = await open(true);
      const server = new Server();
      opened.push({ close: () => server.forceShutdown() });
      const security = makeCredentials(certificates, certificates.clientAuthority)[kind];
      const port = await new Promise<number>((done, failed) =>
        server.bindAsync("127.0.0.1:0", security, (error, bound) => (error ? failed(error) : done(bound))),
      );
      const { cert, key } = certificates.files;
      let session: Buffer | undefined;
      const isResumed = async (): Promise<boolean> => {
        const options = { cert, key, session, rejectUnauthorized: false, ALPNProtocols: ["h2"] };
        const socket = connect({ ...options, port, host: "127.0.0.1" });
        socket.on("session", (offered) => {
          session = offered;
        });
        // The settings of HTTP/2 come after the offer of a session.
        await once(socket, "data");
        const isReused = socket.isSessionReused();
        socket.destroy();
        return isReused;
      };
      expect([await isResumed(), await isResumed()]).toEqual([false, false]);
    },
  );

  it("are not needed without TLS", () => {
    expect(makeCredentials(undefined).clients).toBeInstanceOf(ServerCredentials);
  });
});
