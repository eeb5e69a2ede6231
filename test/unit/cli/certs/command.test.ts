import { X509Certificate } from "node:crypto";
import { chmodSync, readFileSync, statSync } from "node:fs";
import { copyFile, mkdtemp, open, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generate } from "selfsigned";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { makeAuthority } from "../../../../src/cli/certs/authority.js";
import { runProgram } from "../../../../src/cli/program.js";

let folder = "";
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-certs-"));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await rm(folder, { recursive: true, force: true });
});

/** Runs a command with its output held back. */
async function certs(...words: readonly string[]): Promise<{ code: number; out: string; err: string }> {
  const written = { out: "", err: "" };
  const take = (name: "out" | "err") => (text: string | Uint8Array) => {
    written[name] += text;
    return true;
  };
  vi.spyOn(process.stdout, "write").mockImplementation(take("out"));
  vi.spyOn(process.stderr, "write").mockImplementation(take("err"));
  const code = await runProgram(["certs", ...words, ...(words.includes("--dir") ? [] : ["--dir", folder])]);
  vi.restoreAllMocks();
  return { code, ...written };
}

function certificate(name: string): X509Certificate {
  return new X509Certificate(readFileSync(join(folder, `${name}.crt`)));
}

describe("atoll certs", () => {
  it.each(["admin+ci@example.com", "a,O=b", ""])(
    "makes no certificate that names somebody else than %j",
    async (name) => {
      expect([(await certs("client", name)).code, await readdir(folder)]).toEqual([2, []]);
    },
  );

  it("renews no certificate that does not say what it is for", async () => {
    const made = await generate([{ name: "commonName", value: "n1" }], {
      keyType: "ec",
      extensions: [{ name: "basicConstraints", cA: false }],
    });
    await writeFile(join(folder, "n1.crt"), made.cert);
    expect(await certs("renew", "n1")).toMatchObject({
      code: 1,
      err: expect.stringContaining("does not say whether"),
    });
  });

  it("makes an authority, and certificates of nodes that it has signed", async () => {
    expect((await certs("init")).code).toBe(0);
    const made = await certs("node", "eu-1.example", "10.0.0.1", "::1", "--days", "30");
    expect(made).toMatchObject({ code: 0, err: "" });
    expect(made.out).toContain(`tls: { cert: ${join(folder, "eu-1.example.crt")}`);
    expect(made.out).toContain(`auth: required\nadmin_token_file: ${join(folder, "admin-token")}`);
    expect(readFileSync(join(folder, "admin-token"), "utf8")).toMatch(/^[\w-]{43}\n$/);
    const [ca, node] = [certificate("ca"), certificate("eu-1.example")];
    expect([ca.ca, node.ca, node.verify(ca.publicKey)]).toEqual([true, false, true]);
    expect(node.checkHost("eu-1.example")).toBe("eu-1.example");
    expect(node.checkIP("10.0.0.1")).toBe("10.0.0.1");
    const days = (Date.parse(node.validTo) - Date.now()) / 86_400_000;
    expect(Math.round(days)).toBe(30);
    expect(statSync(join(folder, "eu-1.example.key")).mode & 0o077).toBe(0);
  });

  it.each([
    ["eu-1.example.", "DNS:eu-1.example"],
    ["[fd00::4]", "IP Address:FD00:0:0:0:0:0:0:4"],
    ["::ffff:10.0.0.1", "IP Address:0:0:0:0:0:FFFF:A00:1"],
    ["fe80::1%eth0", "IP Address:FE80:0:0:0:0:0:0:1"],
  ])("signs for %s what TLS looks for", async (name, signed) => {
    await certs("init");
    expect((await certs("node", "eu-1", name)).code).toBe(0);
    expect(certificate("eu-1").subjectAltName).toBe(`DNS:eu-1, ${signed}`);
  });

  it("leaves no empty file on a full disk, so that the same command works once there is room", async () => {
    await using file = await open(join(folder, "other"), "w");
    vi.spyOn(Object.getPrototypeOf(file), "writeFile").mockRejectedValue(new Error("ENOSPC"));
    expect(await certs("init")).toMatchObject({
      code: 1,
      err: expect.stringContaining("ca.key cannot be written: ENOSPC"),
    });
    expect(await readdir(folder)).toEqual(["other"]);
    expect((await certs("init")).code).toBe(0);
  });

  it("removes the files that it has made if a later one fails, and no other", async () => {
    // A link to nothing passes the look for existing files, like a file that another run makes after it.
    await symlink(join(folder, "nothing"), join(folder, "admin-token"));
    expect((await certs("init")).code).toBe(1);
    expect(await readdir(folder)).toEqual(["admin-token"]);
  });

  it("warns of an authority that ends before the certificate, and reminds of client_ca", async () => {
    await certs("init", "--days", "10");
    await certs("client", "shop");
    const { code, err } = await certs("node", "eu-1.example");
    expect(code).toBe(0);
    expect(err).toMatch(/ca.crt is valid only until \d{4}-.*\n.*client_ca/);
  });

  it("signs nothing with an authority that has expired, and leaves the old files", async () => {
    await certs("init");
    await certs("node", "eu-1.example");
    const before = certificate("eu-1.example").serialNumber;
    const { cert, key } = await makeAuthority("expired", -0.01);
    await Promise.all([writeFile(join(folder, "ca.crt"), cert), writeFile(join(folder, "ca.key"), key)]);
    const { code, err } = await certs("renew", "eu-1.example");
    expect(code).toBe(1);
    expect(err).toMatch(/ca.crt has expired on \d{4}-/);
    expect(certificate("eu-1.example").serialNumber).toBe(before);
  });

  it("renews a certificate for the same names", async () => {
    await certs("init");
    await certs("node", "eu-1.example", "10.0.0.1", "::1");
    const before = certificate("eu-1.example");
    expect(await certs("renew", "eu-1.example", "--json")).toMatchObject({ code: 0 });
    const after = certificate("eu-1.example");
    expect(after.subjectAltName).toBe(before.subjectAltName);
    expect(after.fingerprint256).not.toBe(before.fingerprint256);
  });

  it("lets a group read the renewed key that could read the old one", async () => {
    await certs("init");
    await certs("node", "eu-1.example");
    const key = join(folder, "eu-1.example.key");
    chmodSync(key, 0o640);
    await certs("renew", "eu-1.example");
    expect(statSync(key).mode & 0o777).toBe(0o640);
  });

  it("makes certificates of clients, with an authority of their own, and renews them", async () => {
    await certs("init");
    const made = await certs("client", "orders-service");
    expect(made.code).toBe(0);
    expect(made.err).toContain(`client_ca: ${join(folder, "client-ca.crt")}`);
    expect(made.err).toContain("atoll admin user add orders-service --without-password");
    expect(made.out).toContain(`--cert ${join(folder, "orders-service.crt")}`);
    const [nodes, clients, first] = ["ca", "client-ca", "orders-service"].map(certificate);
    if (nodes === undefined || clients === undefined || first === undefined) throw new Error("unreachable");
    expect([first.verify(clients.publicKey), first.verify(nodes.publicKey)]).toEqual([true, false]);
    expect((await certs("client", "billing")).code).toBe(0);
    expect(certificate("billing").verify(clients.publicKey)).toBe(true);
    expect((await certs("renew", "orders-service")).code).toBe(0);
    const renewed = certificate("orders-service");
    expect([renewed.subject, renewed.verify(clients.publicKey)]).toEqual([first.subject, true]);
    expect(renewed.fingerprint256).not.toBe(first.fingerprint256);
  });

  it("replaces no file, and says what is missing or wrong", async () => {
    expect(await certs("node", "a")).toMatchObject({ code: 1 });
    await certs("init");
    const { fingerprint256 } = certificate("ca");
    expect((await certs("init")).err).toContain("exists already");
    expect(certificate("ca").fingerprint256).toBe(fingerprint256);
    expect(await certs("node", "eu-1:7400")).toMatchObject({ code: 2 });
    expect(await certs("node", "a", "--days", "0")).toMatchObject({ code: 2 });
    expect((await certs("renew", "b")).err).toContain("cannot be read");
  });

  it("renews no authority, because all certificates that it signed would be worth nothing", async () => {
    await certs("init");
    await certs("client", "shop");
    for (const name of ["ca", "client-ca"]) {
      const files = [`${name}.crt`, `${name}.key`].map((file) => join(folder, file));
      const before = await Promise.all(files.map((file) => readFile(file, "utf8")));
      const refused = await certs("renew", name);
      expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("is that of an authority") });
      expect(refused.err).toContain("--dir");
      expect(await Promise.all(files.map((file) => readFile(file, "utf8")))).toEqual(before);
    }
  });

  it("signs with the authority whose key it has, also while the file has a second one", async () => {
    await certs("init");
    const own = await readFile(join(folder, "ca.crt"), "utf8");
    const other = await makeAuthority("other", 1);
    await writeFile(join(folder, "ca.crt"), `${other.cert}${own}`);
    expect(await certs("node", "a")).toMatchObject({ code: 0, err: "" });
    const signer = new X509Certificate(own);
    expect([certificate("a").checkIssued(signer), certificate("a").verify(signer.publicKey)]).toEqual([
      true,
      true,
    ]);
    await writeFile(join(folder, "ca.key"), (await makeAuthority("third", 1)).key);
    expect((await certs("node", "b")).err).toContain("ca.key belongs to no certificate in");
  });

  it("says which file is wrong, and leaves nothing half made", async () => {
    const file = join(folder, "file");
    await writeFile(file, "");
    for (const command of [["init"], ["client", "shop"], ["node", "a"], ["renew", "a"]]) {
      const { code, err } = await certs(...command, "--dir", file);
      expect([command[0], code, err]).toEqual([
        command[0],
        1,
        expect.stringMatching(/^error: .*file.* cannot be/),
      ]);
    }
    await certs("init");
    await certs("node", "a");
    await writeFile(join(folder, "a.crt"), "damaged");
    expect(await certs("renew", "a")).toMatchObject({
      code: 1,
      err: expect.stringContaining("a.crt holds no certificate in PEM"),
    });
    await copyFile(join(folder, "a.crt"), join(folder, "ca.crt"));
    expect((await certs("node", "b")).err).toContain("ca.crt holds no certificate in PEM");
    await rm(join(folder, "ca.key"));
    const before = await readdir(folder);
    expect((await certs("init")).err).toContain("exists already");
    expect(await readdir(folder)).toEqual(before);
  });
});
