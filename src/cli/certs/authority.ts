/** Makes authorities, and certificates of nodes and clients that they sign. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { isIPv4, isIPv6 } from "node:net";
// `toLegacyObject` leaves TLS unusable for the whole process, unless this module was loaded before.
import "node:tls";
import { generate } from "selfsigned";
import { usageError } from "../failure.js";

/** A certificate and its private key, both PEM. */
export interface CertificatePair {
  readonly cert: string;
  readonly key: string;
}

const DAY_MS = 24 * 60 * 60 * 1_000;
/** A machine whose clock is a little behind takes a new certificate, too. */
const BEGUN_MS = 60 * 60 * 1_000;
const ALGORITHM = { keyType: "ec", algorithm: "sha256" } as const;
const HOST_NAME = /^(\*\.)?[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*$/i;
const HOST_NAME_MAX = 253;
/** The extended use for servers, by its number in RFC 5280. */
const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

export async function makeAuthority(name: string, days: number): Promise<CertificatePair> {
  const made = await generate([{ name: "commonName", value: name }], {
    ...ALGORITHM,
    ...validFor(days),
    extensions: [
      { name: "basicConstraints", cA: true, critical: true },
      { name: "keyUsage", keyCertSign: true, cRLSign: true, critical: true },
    ],
  });
  return pairOf(made);
}

/**
 * Makes a certificate that a node shows to clients and to its peers.
 *
 * @param names the host names and IP addresses at which others reach the node
 * @throws CommandFailure if one is neither
 */
export async function makeNodeCertificate(
  authority: CertificatePair,
  names: readonly string[],
  days: number,
): Promise<CertificatePair> {
  const altNames = names.map((name) => {
    const ip = addressOf(name);
    if (ip !== undefined) return { type: 7, ip } as const;
    // A name in a certificate has no dot at its end.
    const value = name.replace(/\.$/, "");
    if (HOST_NAME.test(value) && value.length <= HOST_NAME_MAX) return { type: 2, value } as const;
    throw usageError(`${JSON.stringify(name)} is neither a host name nor an IP address; leave out the port`);
  });
  return await signed(authority, names[0] ?? "", days, [
    { name: "extKeyUsage", serverAuth: true, clientAuth: true },
    { name: "subjectAltName", altNames },
  ]);
}

/**
 * The IP address that a name is, if it is one. One of IPv6 may stand in brackets, and comes back in hexadecimal groups alone: the
 * library that signs takes `::ffff:10.0.0.1` for `::ffff:10`.
 */
function addressOf(name: string): string | undefined {
  if (isIPv4(name)) return name;
  const bare = name.replace(/^\[(.*)\]$/, "$1");
  return isIPv6(bare) ? new URL(`http://[${bare.replace(/%.*/, "")}]`).hostname.slice(1, -1) : undefined;
}

/** Makes a certificate that a client shows to nodes. */
export async function makeClientCertificate(
  authority: CertificatePair,
  name: string,
  days: number,
): Promise<CertificatePair> {
  return await signed(authority, name, days, [{ name: "extKeyUsage", clientAuth: true }]);
}

type Extensions = NonNullable<NonNullable<Parameters<typeof generate>[1]>["extensions"]>;

async function signed(
  authority: CertificatePair,
  name: string,
  days: number,
  extensions: Extensions,
): Promise<CertificatePair> {
  const made = await generate([{ name: "commonName", value: name }], {
    ...ALGORITHM,
    ...validFor(days),
    ca: authority,
    extensions: [
      { name: "basicConstraints", cA: false },
      { name: "keyUsage", digitalSignature: true, critical: true },
      ...extensions,
    ],
  });
  return pairOf(made);
}

/** Each ends with a line end, so that files of several certificates can be made with `cat`. */
function pairOf({
  cert,
  private: key,
}: {
  readonly cert: string;
  readonly private: string;
}): CertificatePair {
  return { cert: `${cert.trimEnd()}\n`, key: `${key.trimEnd()}\n` };
}

/** All certificates of a PEM file, which may hold several; what is damaged is left out. */
export function certificatesIn(pem: string): X509Certificate[] {
  return (pem.match(PEM) ?? []).flatMap((text) => {
    try {
      return [new X509Certificate(text)];
    } catch {
      return [];
    }
  });
}

/**
 * The authority that a key signs for. While one authority takes the place of another, the file holds the certificates of both.
 * Undefined if the key belongs to none of them.
 */
export function authorityOf({ cert, key }: CertificatePair): CertificatePair | undefined {
  let privateKey: KeyObject;
  try {
    privateKey = createPrivateKey(key);
  } catch {
    return undefined;
  }
  const own = certificatesIn(cert).find((each) => each.checkPrivateKey(privateKey));
  return own && { cert: own.toString(), key };
}

/** Whether a certificate is one of a node. */
export function isOfNode({ keyUsage }: X509Certificate): boolean {
  return keyUsage?.includes(SERVER_AUTH) === true;
}

/** Whom the certificate of a client names. */
export function commonNameOf(certificate: X509Certificate): string {
  return String(certificate.toLegacyObject().subject.CN);
}

/** The host names and IP addresses that a certificate is for. */
export function namesIn({ subjectAltName = "" }: X509Certificate): string[] {
  return subjectAltName.split(", ").flatMap((entry) => /^(?:DNS|IP Address):(.+)$/.exec(entry)?.[1] ?? []);
}

function validFor(days: number): { readonly notBeforeDate: Date; readonly notAfterDate: Date } {
  const nowMs = Date.now();
  return { notBeforeDate: new Date(nowMs - BEGUN_MS), notAfterDate: new Date(nowMs + days * DAY_MS) };
}
