/**
 * What is wrong with a node's certificate and its authorities, in words for its operator. A node starts all the same: who renews the files needs
 * no restart then. But without these words, only its peers and clients would say why they refuse it. The names of issuers let
 * the status of the cluster find the faults that show only between two nodes.
 */
import { createHash, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { isCutOff } from "../../wire/index.js";
import { parseHostPort } from "./addresses.js";
import type { ServerConfig } from "./server-config.js";
import { announcedAddress } from "./sole-node.js";
import type { TlsFiles } from "./tls.js";

const DAY_MS = 86_400_000;
const CLIENT_USE = "1.3.6.1.5.5.7.3.2";
const SERVER_USE = "1.3.6.1.5.5.7.3.1";
/** The extension "subject key identifier", by its number in RFC 5280 and as DER has it. */
const KEY_IDENTIFIER = Buffer.from("0603551d0e", "hex");
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
/** The damage may be in the first or the last line of a block. */
const BLOCK_EDGES = [/^-----BEGIN CERTIFICATE-----/gm, /^-----END CERTIFICATE-----/gm];

/** At which others reach the node, as far as its configuration says. */
export function hostsOf({ announce, cluster, listen, nodeId }: ServerConfig): readonly string[] {
  const listed =
    cluster.kind === "members" ? cluster.members.find((each) => each.nodeId === nodeId) : undefined;
  const addresses =
    cluster.kind === "join"
      ? [listen.client, listen.peer].map((address) => announcedAddress(address, announce))
      : [listed?.clientAddress ?? "", listed?.peerAddress ?? ""];
  return [...new Set(addresses.flatMap((address) => parseHostPort(address)?.host ?? []))];
}

/**
 * @param file the path of the certificate
 * @param hosts at which others reach the node
 */
export function certificateFaults(
  { ca, cert }: Pick<TlsFiles, "ca" | "cert">,
  file: string,
  hosts: readonly string[],
  nowMs = Date.now(),
): string[] {
  const [own, ...chain] = certificatesIn(cert);
  if (own === undefined) return [`${file} holds no certificate in PEM`];
  const untimely = dateFaultOf(own, nowMs);
  const faults = untimely === undefined ? [] : [`${file} ${untimely}`];
  const authorities = certificatesIn(ca);
  const distrust = distrustOf(own, chain, authorities, nowMs);
  const confusion = confusionAmong(authorities);
  if (distrust !== undefined) faults.push(`${file} ${distrust}`);
  else if (confusion !== undefined) faults.push(confusion);
  const missing = hosts.filter((host) => !isNamed(own, host));
  if (missing.length > 0)
    faults.push(`${file} does not name ${missing.join(", ")}, where others reach this node`);
  const uses = own.keyUsage ?? [CLIENT_USE, SERVER_USE];
  if (!uses.includes(CLIENT_USE))
    faults.push(`${file} is for servers only, and nodes show it as clients, too: it needs "clientAuth"`);
  if (!uses.includes(SERVER_USE)) faults.push(`${file} is for clients only: it needs "serverAuth"`);
  return faults;
}

/** Why a node with these authorities refuses the certificate, whatever it names. Undefined if it does not. */
export function certificateRefusal(
  { ca, cert }: Pick<TlsFiles, "ca" | "cert">,
  nowMs: number,
): string | undefined {
  const [own, ...chain] = certificatesIn(cert);
  return own && (dateFaultOf(own, nowMs) ?? distrustOf(own, chain, certificatesIn(ca), nowMs));
}

function dateFaultOf(own: X509Certificate, nowMs: number): string | undefined {
  if (endOf(own) <= nowMs) return `has expired on ${new Date(own.validTo).toISOString().slice(0, 10)}`;
  return Date.parse(own.validFrom) > nowMs
    ? `is not valid before ${beginningOf(own)}: check this machine's clock, too`
    : undefined;
}

/** Names the files of authorities that TLS reads only in part. TLS itself stops at the first block that it cannot read, and reports nothing. */
export function authorityFaults({ ca, clientCa }: Pick<TlsFiles, "ca" | "clientCa">): string[] {
  return Object.entries({ "tls.ca": ca, "tls.client_ca": clientCa }).flatMap(([setting, pem]) => {
    if (pem === undefined) return [];
    if (isCutOff(pem))
      return `${setting} is cut off: a block of PEM has no end, and its authority is not trusted`;
    const blocks = Math.max(...BLOCK_EDGES.map((edge) => pem.toString("latin1").match(edge)?.length ?? 0));
    return certificatesIn(pem).length < blocks
      ? `${setting} has a damaged certificate: its authority is not trusted, and those after it may not be`
      : [];
  });
}

/** When the authority that a setting names expires. */
export interface AuthorityEnd {
  readonly setting: "tls.ca" | "tls.client_ca";
  readonly atMs: number;
}

/**
 * The certificates of an authority expire with it, whatever their own dates say. While one authority replaces another, the file has
 * both. For the node it counts which of them has signed its certificate, and for clients the chain that lasts longest.
 */
export function authorityEnds({
  ca,
  cert,
  clientCa,
}: Pick<TlsFiles, "ca" | "cert" | "clientCa">): AuthorityEnd[] {
  const [own, ...chain] = certificatesIn(cert);
  const ofClients = certificatesIn(clientCa ?? Buffer.alloc(0));
  const chainEnds = lowestOf(ofClients).map((each) => Math.min(endOf(each), endAbove(each, ofClients)));
  const ends = [
    { setting: "tls.ca", atMs: endAbove(own, [...certificatesIn(ca), ...chain]) },
    { setting: "tls.client_ca", atMs: Math.max(...chainEnds) },
  ] as const;
  return ends.filter(({ atMs }) => Number.isFinite(atMs));
}

/** The authorities that have signed no other one, and so are taken to sign clients. All of them, if they sign each other in a ring. */
function lowestOf(authorities: readonly X509Certificate[]): readonly X509Certificate[] {
  const lowest = authorities.filter(
    (one) => !authorities.some((other) => other.subject !== one.subject && hasSigned(one, other)),
  );
  return lowest.length > 0 ? lowest : authorities;
}

/** When the first authority on the way from a certificate to its root expires. Infinity if none of them has signed it. */
function endAbove(lowest: X509Certificate | undefined, authorities: readonly X509Certificate[]): number {
  const left = new Set(authorities);
  const path: number[] = [];
  for (let signed = lowest; signed !== undefined;) {
    const issuers = [...left].filter((each) => signed?.checkIssued(each));
    for (const issuer of issuers) left.delete(issuer);
    signed = issuers.toSorted((one, other) => endOf(other) - endOf(one))[0];
    if (signed !== undefined) path.push(endOf(signed));
  }
  return Math.min(...path);
}

function endOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

/** Undefined while the authority has this many days left. */
export function authorityWarning(
  { atMs, setting }: AuthorityEnd,
  daysMin: number,
  nowMs: number,
): string | undefined {
  if (atMs - nowMs >= daysMin * DAY_MS) return undefined;
  const date = new Date(atMs).toISOString().slice(0, 10);
  const unused =
    setting === "tls.client_ca"
      ? ", or take it out of the file if it is an intermediate that no client needs"
      : "";
  return `the authority in ${setting} ${atMs <= nowMs ? "has expired" : "expires"} on ${date}, and all its certificates with it: change the authority${unused}`;
}

/** Short hashes of names and keys. A node cannot trust another one unless it has one of that one's issuers among its authorities. */
interface TrustNames {
  /** Who has signed the node's certificate, and each one of its chain. */
  readonly issuers: string[];
  readonly authorities: string[];
  /** The public keys, in the order of the names. That of an issuer is empty if the node has no certificate of it. */
  readonly issuerKeys: string[];
  readonly authorityKeys: string[];
}

/** Each report of the node has these names, and making them exports the key of every authority. */
const trustNames = new WeakMap<object, TrustNames>();

export function trustNamesOf(files: Pick<TlsFiles, "ca" | "cert">): TrustNames {
  const names = trustNames.get(files) ?? hashTrustNames(files);
  trustNames.set(files, names);
  return names;
}

function hashTrustNames({ ca, cert }: Pick<TlsFiles, "ca" | "cert">): TrustNames {
  const hashOf = (data: string | Buffer): string =>
    createHash("sha256").update(data).digest("hex").slice(0, 12);
  const nameOf = (name = ""): string => hashOf(name.toLowerCase());
  const keyOf = (holder: X509Certificate | undefined): string => {
    try {
      return holder === undefined ? "" : hashOf(holder.publicKey.export({ type: "spki", format: "der" }));
    } catch {
      // A bundle of authorities may have a kind of key that this OpenSSL does not know.
      return "";
    }
  };
  const [shown, trusted] = [certificatesIn(cert), certificatesIn(ca)];
  const known = [...trusted, ...shown];
  return {
    issuers: shown.map(({ issuer }) => nameOf(issuer)),
    authorities: trusted.map(({ subject }) => nameOf(subject)),
    issuerKeys: shown.map((signed) => keyOf(known.find((each) => hasSigned(each, signed)))),
    authorityKeys: trusted.map(keyOf),
  };
}

function hasSigned(issuer: X509Certificate, signed: X509Certificate): boolean {
  return signed.checkIssued(issuer) && signed.verify(issuer.publicKey);
}

/**
 * Why TLS finds no way from the certificate to an authority. It looks for the issuer of each certificate by name and key identifier,
 * first in tls.ca, takes the first one that is valid now, and only then checks the signature. Undefined if it finds one.
 */
function distrustOf(
  own: X509Certificate,
  chain: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  nowMs: number,
): string | undefined {
  // TLS takes a certificate that has signed itself as it is, also if it may sign no other one.
  if (own.issuer === own.subject && trusted.some(({ raw }) => raw.equals(own.raw))) return undefined;
  const left = new Set([...trusted, ...chain]);
  for (let signed = own; ;) {
    const name = inOneLine(signed.issuer);
    const issuers = [...left].filter((each) => signed.checkIssued(each));
    const issuer = issuers.find((each) => isValid(each, nowMs)) ?? issuers[0];
    if (issuer === undefined)
      return signed === own
        ? `is signed by no authority in tls.ca (its issuer is ${name})`
        : `is signed by ${inOneLine(signed.subject)}, and tls.ca lacks the authority of that one (${name})`;
    if (!signed.verify(issuer.publicKey))
      return issuers.some((each) => signed.verify(each.publicKey))
        ? `is refused, because ${alike(name)}`
        : `is signed by no authority in tls.ca (the one named ${name} has another key than its issuer)`;
    if (Date.parse(issuer.validTo) <= nowMs) return `is signed by an authority that has expired (${name})`;
    if (!isValid(issuer, nowMs))
      return `is signed by an authority that is not valid before ${beginningOf(issuer)} (${name})`;
    if (trusted.includes(issuer) && issuer.checkIssued(issuer)) return undefined;
    left.delete(issuer);
    signed = issuer;
  }
}

/** What will be refused once a node shows a certificate of the second one. Undefined if TLS can tell all authorities apart. */
function confusionAmong(authorities: readonly X509Certificate[]): string | undefined {
  const nameless = authorities.filter(({ raw }) => !raw.includes(KEY_IDENTIFIER));
  const second = nameless.find((one) =>
    nameless.some((other) => other.subject === one.subject && !other.publicKey.equals(one.publicKey)),
  );
  return second && alike(inOneLine(second.subject));
}

function alike(name: string): string {
  return `tls.ca has several authorities named ${name}, and TLS tries the first one alone: make one with a name of its own ("atoll certs init --dir OTHER")`;
}

function isValid({ validFrom, validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validFrom) <= nowMs && nowMs < Date.parse(validTo);
}

/** The time of day is a part of it, because a certificate that is not valid yet mostly begins within minutes. */
function beginningOf({ validFrom }: X509Certificate): string {
  return new Date(validFrom).toISOString().replace(".000", "");
}

/** Whether the certificate is for a host name or an IP address. TLS takes a name with a dot at its end for the one without. */
export function isNamed(certificate: X509Certificate, host: string): boolean {
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined;
  return [host, host.replace(/\b\.$/, "")].some((name) => certificate.checkHost(name) !== undefined);
}

/** Each report of the node looks at its files, and to parse a bundle of the system's authorities holds up requests for tens of milliseconds. */
const parsed = new WeakMap<Buffer, readonly X509Certificate[]>();

function certificatesIn(pem: Buffer): readonly X509Certificate[] {
  const certificates = parsed.get(pem) ?? parseCertificates(pem);
  parsed.set(pem, certificates);
  return certificates;
}

function parseCertificates(pem: Buffer): X509Certificate[] {
  return (pem.toString("latin1").match(PEM) ?? []).flatMap((text) => {
    try {
      return [new X509Certificate(text)];
    } catch {
      return [];
    }
  });
}

function inOneLine(issuer: string): string {
  return issuer.replaceAll("\n", ", ");
}
