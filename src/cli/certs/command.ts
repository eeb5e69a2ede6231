/** `atoll certs`: makes the certificates of a small cluster and of its clients. */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { type CommandFailure, failed, printDocument, usageError } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";
import {
  authorityOf,
  type CertificatePair,
  certificatesIn,
  commonNameOf,
  isOfNode,
  makeAuthority,
  makeClientCertificate,
  makeNodeCertificate,
  namesIn,
} from "./authority.js";
import { makeFolder, pathsOf, read, refuseExisting, replacePair, writePair } from "./pair-files.js";

const AUTHORITY = "ca";
/** Clients have an authority of their own. Who has a certificate of the nodes' authority can pose as a node. */
const CLIENT_AUTHORITY = "client-ca";
const AUTHORITY_DAYS = 3_650;
const NODE_DAYS = 365;
const DAY_MS = 86_400_000;
const DAYS_MAX = 36_500;

interface CertsOptions {
  readonly dir: string;
  readonly days: number;
  readonly json?: boolean;
}

/** The secret of the first administrator. It goes to every node. */
const ADMIN_TOKEN = "admin-token";
const ADMIN_TOKEN_BYTES = 32;
const NAME_BYTES = 4;

const INIT_HELP = `
Keep ca.key where no node is: whoever has it can make certificates that all nodes trust.
The file admin-token lets you add the first users:
  atoll admin init --ca certs/ca.crt --token "$(cat certs/admin-token)"
With --json: {cert, key, adminToken}.`;

const NODE_HELP = `
Examples:
  atoll certs node eu-1.example 10.0.0.1
  atoll start --config eu-1.yaml     # with the lines that the first command prints
With --json: {cert, key, ca, adminToken, names}.`;

const CLIENT_HELP = `
The first one also makes an authority for clients, client-ca.crt and client-ca.key.
Nodes whose settings name it refuse everybody who has no certificate of it:
  tls: { …, client_ca: client-ca.crt }
With --json: {cert, key, ca}.`;

const RENEW_HELP = `
A running node uses the renewed files within ten seconds. A client uses them once it connects anew.
With --json: {cert, key, ca}, and names for a node.`;

export function certsCommand(): Command {
  const command = new Command("certs").description(
    "make certificates for the nodes of a cluster and its clients",
  );
  withOptions(command.command("init"), AUTHORITY_DAYS)
    .description("make an authority that signs the certificates of nodes")
    .addHelpText("after", INIT_HELP)
    .action(init);
  withOptions(command.command("node"), NODE_DAYS)
    .description("make the certificate of a node")
    .argument("<NAME...>", "host names and IP addresses at which clients and other nodes reach it")
    .addHelpText("after", NODE_HELP)
    .action(makeNode);
  withOptions(command.command("client"), NODE_DAYS)
    .description("make the certificate of a client")
    .argument("<NAME>", "who or what it is for, as in orders-service")
    .addHelpText("after", CLIENT_HELP)
    .action(makeClient);
  withOptions(command.command("renew"), NODE_DAYS)
    .description("make a new certificate for the same names, in place of the old one")
    .argument("<NAME>", "the client, or the first name of the node, which the files have")
    .addHelpText("after", RENEW_HELP)
    .action(renew);
  return command;
}

function withOptions(command: Command, days: number): Command {
  return command
    .option("--dir <DIR>", "the folder of the certificates", "certs")
    .option("--days <N>", "how long the certificate is valid", wholeNumberIn(1, DAYS_MAX), days)
    .option("--json", "print one JSON document");
}

async function init({ days, dir, json }: CertsOptions): Promise<void> {
  const [paths, adminToken] = [pathsOf(dir, AUTHORITY), join(dir, ADMIN_TOKEN)];
  await makeFolder(dir);
  refuseExisting([paths.cert, paths.key, adminToken]);
  const token = { path: adminToken, text: `${randomBytes(ADMIN_TOKEN_BYTES).toString("base64url")}\n` };
  await writePair(paths, await makeAuthority(newName("AtollDB authority"), days), [token]);
  if (json === true) return printDocument({ ...paths, adminToken });
  process.stdout.write(
    `${paths.cert} is for all nodes and clients, ${adminToken} for all nodes, and ${paths.key} for nobody else\n`,
  );
}

/**
 * No two authorities have one name: where a file holds both while one takes the place of the other, TLS looks by name for the one
 * that has signed a certificate, and tries no second one.
 */
function newName(name: string): string {
  return `${name} ${randomBytes(NAME_BYTES).toString("hex")}`;
}

async function makeNode(names: readonly string[], { days, dir, json }: CertsOptions): Promise<void> {
  const paths = pathsOf(dir, fileNameOf(names[0] ?? ""));
  await writePair(paths, await makeNodeCertificate(await readAuthority(dir, AUTHORITY, days), names, days));
  tellNode(dir, paths, names, json);
  const ofClients = pathsOf(dir, CLIENT_AUTHORITY).cert;
  if (json !== true && existsSync(ofClients))
    process.stderr.write(
      `if the other nodes have client_ca: ${ofClients} in their tls, give it to this one, too\n`,
    );
}

async function makeClient(name: string, { days, dir, json }: CertsOptions): Promise<void> {
  checkClientName(name);
  await makeFolder(dir);
  const authority = pathsOf(dir, CLIENT_AUTHORITY);
  if (!existsSync(authority.cert))
    await writePair(authority, await makeAuthority(newName("AtollDB client authority"), AUTHORITY_DAYS));
  const paths = pathsOf(dir, fileNameOf(name));
  await writePair(
    paths,
    await makeClientCertificate(await readAuthority(dir, CLIENT_AUTHORITY, days), name, days),
  );
  tellClient(dir, paths, json);
  if (json === true) return;
  // On stderr, so that the flags on stdout can be used as they are.
  process.stderr.write(
    `nodes need client_ca: ${authority.cert} in their tls; then: atoll admin user add ${name} --without-password\n`,
  );
}

/** The library that signs reads a name as a distinguished one, and would make a certificate for "admin" of "admin+ci". */
function checkClientName(name: string): void {
  if (name === "" || name !== name.trim() || /[,+="\\<>;#]/.test(name))
    throw usageError(
      `${JSON.stringify(name)} cannot be the name of a client: like that of a user, it may have A-Z a-z 0-9 . _ @ -`,
    );
}

async function renew(name: string, { days, dir, json }: CertsOptions): Promise<void> {
  const paths = pathsOf(dir, fileNameOf(name));
  const text = await read(paths.cert, '"atoll certs node" and "atoll certs client" make new ones');
  const [old] = certificatesIn(text);
  if (old === undefined) throw noCertificate(paths.cert);
  if (old.ca)
    throw failed(
      `${paths.cert} is that of an authority: with another one in its place, nothing that it signed would be trusted`,
      'to change an authority, make a second one ("atoll certs init --dir OTHER"), and let nodes and clients trust both ' +
        "for a while: put both certificates into the file that they have as ca",
    );
  if (old.keyUsage === undefined)
    throw failed(
      `${paths.cert} does not say whether it is of a node or of a client, so it was not made by "atoll certs"`,
      'renew it where it was made, or move its files away and make new ones with "atoll certs node" or "atoll certs client"',
    );
  if (!isOfNode(old)) {
    checkClientName(commonNameOf(old));
    const authority = await readAuthority(dir, CLIENT_AUTHORITY, days);
    await replacePair(paths, await makeClientCertificate(authority, commonNameOf(old), days));
    return tellClient(dir, paths, json);
  }
  const names = namesIn(old);
  await replacePair(paths, await makeNodeCertificate(await readAuthority(dir, AUTHORITY, days), names, days));
  tellNode(dir, paths, names, json);
}

function tellNode(
  dir: string,
  { cert, key }: CertificatePair,
  names: readonly string[],
  isJson: boolean | undefined,
): void {
  const ca = pathsOf(dir, AUTHORITY).cert;
  const adminToken = join(dir, ADMIN_TOKEN);
  const hasToken = existsSync(adminToken);
  if (isJson === true)
    return printDocument({ cert, key, ca, adminToken: hasToken ? adminToken : null, names });
  process.stdout.write(`tls: { cert: ${cert}, key: ${key}, ca: ${ca} }\n`);
  if (hasToken) process.stdout.write(`auth: required\nadmin_token_file: ${adminToken}\n`);
}

function tellClient(dir: string, { cert, key }: CertificatePair, isJson: boolean | undefined): void {
  const ca = pathsOf(dir, CLIENT_AUTHORITY).cert;
  if (isJson === true) return printDocument({ cert, key, ca });
  process.stdout.write(`--cert ${cert} --cert-key ${key}\n`);
}

/** Refuses one that has expired, and warns if it expires before a certificate that is to be valid for so many days. */
async function readAuthority(dir: string, name: string, days: number): Promise<CertificatePair> {
  const { cert, key } = pathsOf(dir, name);
  const verb = name === AUTHORITY ? "init" : "client";
  const advice = `"atoll certs ${verb} --dir ${dir}" makes this authority if it has no files yet`;
  const files = { cert: await read(cert, advice), key: await read(key, advice) };
  if (certificatesIn(files.cert).length === 0) throw noCertificate(cert);
  const authority = authorityOf(files);
  if (authority === undefined)
    throw failed(
      `${key} belongs to no certificate in ${cert}`,
      "put back the two files that were made together",
    );
  const endMs = Date.parse(certificatesIn(authority.cert)[0]?.validTo ?? "");
  const end = new Date(endMs).toISOString().slice(0, 10);
  if (endMs <= Date.now())
    throw failed(
      `${cert} has expired on ${end}, so nobody would trust a certificate that it signs`,
      `make another authority ("atoll certs ${verb} --dir OTHER"), and new certificates with it: "Change the authority" in docs/security.md says how`,
    );
  if (endMs < Date.now() + (days - 1) * DAY_MS)
    process.stderr.write(`warning: ${cert} is valid only until ${end}, and so is all that it signs\n`);
  return authority;
}

function noCertificate(path: string): CommandFailure {
  return failed(`${path} holds no certificate in PEM`, "put it back, or delete it and make a new one");
}

/** Some file systems take no colon, which IPv6 addresses have, and no asterisk. */
function fileNameOf(name: string): string {
  return name.replaceAll(/[^A-Za-z0-9._-]/g, "_");
}
