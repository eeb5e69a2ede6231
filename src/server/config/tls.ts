/**
 * Turns the configured certificate files into gRPC credentials. Peers check each other's certificates. Clients check the
 * server's, and need one themselves if their authority is configured.
 */
import { constants } from "node:crypto";
import { readFile } from "node:fs/promises";
import { type ChannelCredentials, credentials, experimental, ServerCredentials } from "@grpc/grpc-js";
import { separateBlocks } from "../../wire/index.js";
import { ConfigError } from "./layers.js";
import type { TlsConfig } from "./server-config.js";

/** The content of the PEM files. */
export interface TlsFiles {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer;
  /** Undefined: clients need no certificate. */
  readonly clientCa: Buffer | undefined;
}

export async function readTlsFiles(config: TlsConfig): Promise<TlsFiles> {
  return { ...(await readNodeFiles(config)), ...(await readClientCa(config)) };
}

export async function readNodeFiles(config: TlsConfig): Promise<Omit<TlsFiles, "clientCa">> {
  // One after the other, so that the message always names the first file that is missing.
  const cert = await read("cert", config.cert);
  const key = await read("key", config.key);
  const ca = await read("ca", config.ca);
  return { cert, key, ca };
}

export async function readClientCa({ clientCa }: TlsConfig): Promise<Pick<TlsFiles, "clientCa">> {
  return { clientCa: clientCa === undefined ? undefined : await read("client_ca", clientCa) };
}

async function read(name: string, path: string): Promise<Buffer> {
  try {
    return separateBlocks(await readFile(path));
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    throw new ConfigError([`tls.${name}: cannot be read: ${cause}`]);
  }
}

type ContextWatcher = Parameters<ServerCredentials["_addWatcher"]>[0];

/**
 * A resumed TLS session shows no certificate, so it would let in whoever had a valid one hours ago. Node.js resumes by tickets alone,
 * and gRPC has no option to turn them off, so this adds one to every context that other credentials make.
 */
class WithoutResumption extends ServerCredentials {
  readonly #inner: ServerCredentials;
  readonly #relay: ContextWatcher = (context) =>
    this.updateSecureContextOptions(context && { ...context, secureOptions: constants.SSL_OP_NO_TICKET });

  constructor(inner: ServerCredentials) {
    super(inner._getConstructorOptions());
    this.#inner = inner;
  }

  override _addWatcher(watcher: ContextWatcher): void {
    super._addWatcher(watcher);
    this.#inner._addWatcher(this.#relay);
  }

  override _removeWatcher(watcher: ContextWatcher): void {
    super._removeWatcher(watcher);
    if (this.getWatcherCount() === 0) this.#inner._removeWatcher(this.#relay);
  }

  override _equals(other: ServerCredentials): boolean {
    return this === other;
  }
}

export interface Credentials {
  readonly clients: ServerCredentials;
  readonly peersAccepted: ServerCredentials;
  readonly peersDialled: ChannelCredentials;
}

/**
 * @param certificates undefined without TLS
 * @param clientAuthority undefined: clients need no certificate
 */
export function makeCredentials(
  certificates: experimental.CertificateProvider | undefined,
  clientAuthority?: experimental.CertificateProvider,
): Credentials {
  if (certificates === undefined) {
    return {
      clients: ServerCredentials.createInsecure(),
      peersAccepted: ServerCredentials.createInsecure(),
      peersDialled: credentials.createInsecure(),
    };
  }
  const { createCertificateProviderChannelCredentials, createCertificateProviderServerCredentials } =
    experimental;
  // The first one is for the identity, whatever its name says, and the second for the authority.
  const accepting = (authority: experimental.CertificateProvider | undefined): ServerCredentials =>
    authority === undefined
      ? createCertificateProviderServerCredentials(certificates, null, false)
      : new WithoutResumption(createCertificateProviderServerCredentials(certificates, authority, true));
  return {
    clients: accepting(clientAuthority),
    peersAccepted: accepting(certificates),
    peersDialled: createCertificateProviderChannelCredentials(certificates, certificates),
  };
}
