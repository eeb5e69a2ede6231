import { createPublicKey } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { generate } from "selfsigned";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { type CertificatePair, makeAuthority } from "../../../../src/cli/certs/authority.js";
import { IssuerKeys, readIssuerKeys } from "../../../../src/server/access/issuer-keys.js";
import { TemporaryFolders } from "../temporary-folders.js";

const folders = new TemporaryFolders();
afterEach(() => folders.removeAll());

/** OpenSSL marks a self-signed certificate as an authority by default, and gives it no key usage. */
async function made(name: string, isMarked: boolean, ca?: CertificatePair): Promise<CertificatePair> {
  const { cert, private: key } = await generate([{ name: "commonName", value: name }], {
    ...{ keyType: "ec", algorithm: "sha256", ...(ca && { ca }) },
    extensions: [{ name: "basicConstraints", cA: isMarked }],
  });
  return { cert, key };
}

const root = await made("root", true);
const between = await made("between", true, root);
const PAIRS = {
  root,
  between,
  leaf: await made("leaf", false, between),
  sibling: await made("sibling", false, between),
  old: await made("issuer", true),
  next: await made("issuer", true),
  plain: await made("plain", false),
  authority: await makeAuthority("authority", 10),
};

/** A name stands for a certificate, `name.pub` for its public key, and `name.bad` for a damaged certificate. */
function blockOf(word: string): string {
  const [name, form] = word.split(".");
  const { cert } = PAIRS[name as keyof typeof PAIRS];
  if (form === "pub") return createPublicKey(cert).export({ type: "spki", format: "pem" }).toString();
  return form === "bad" ? cert.replace("\nMII", "\nAAA") : cert;
}

it.each([
  ["old next", "old next"],
  ["old next.pub", "old next"],
  ["old.pub next", "old next"],
  ["old old", "old"],
  ["leaf between root", "leaf"],
  ["root between leaf", "leaf"],
  ["leaf between root sibling between root plain", "leaf sibling plain"],
  ["old leaf between root", "leaf old"],
  ["leaf root", "leaf"],
  ["leaf.bad root plain", "plain"],
  ["old.pub between root", "old"],
  ["old authority", "old"],
  ["authority old.pub", "old"],
  ["leaf root.pub", "root leaf"],
  ["between root", "between"],
  ["authority", "authority"],
])("a file with the blocks %s has the keys of %s", async (blocks, expected) => {
  const path = join(await folders.make(), "keys");
  await writeFile(path, blocks.split(" ").map(blockOf).join("\n"));
  const keys = await readIssuerKeys(path);
  const counted = Object.entries(PAIRS).filter(([, { cert }]) =>
    keys.has(createPublicKey(cert).export({ type: "spki", format: "der" }).toString("base64")),
  );
  expect(counted.map(([name]) => name).join(" ")).toBe(expected);
});

it("counts as unusable once a read has found no key, until the file is mended", async () => {
  const path = join(await folders.make(), "keys");
  const keys = new IssuerKeys(path, { secretsUnreadable: () => undefined });
  onTestFinished(() => keys.close());
  expect(keys.isUnusable).toBe(false);
  await keys.look();
  expect(keys.isUnusable).toBe(true);
  await writeFile(path, blockOf("old.pub"));
  await keys.look();
  expect(keys.isUnusable).toBe(false);
});
