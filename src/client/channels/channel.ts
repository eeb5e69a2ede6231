/** gRPC channels to nodes: their options, their TLS credentials, and the health check. */

import { existsSync, readFileSync } from "node:fs";
import { setImmediate } from "node:timers";
import {
  type ChannelCredentials,
  type ChannelOptions,
  type Client,
  type ClientOptions,
  credentials,
  experimental,
  Metadata,
  status,
} from "@grpc/grpc-js";
import {
  identityProblem,
  isCertificate,
  KvServiceClient,
  LIMITED_CONNECTS,
  separateBlocks,
} from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { checkOptions, optionNames } from "../options/option-names.js";
import type { TlsOptions } from "../options/settings.js";
import type { Authorization } from "../options/sign-in.js";
import { CertificateFiles } from "./certificate-files.js";
import type { OwnExpiry } from "./own-expiry.js";
import { RenewedChannel } from "./renewed-channel.js";
import { PINGS, SilenceLimit } from "./silence-limit.js";

const MIB = 1024 * 1024;

/** A batch of reads can bring many values at the server's limit of one. */
export const RECEIVE_BYTES_MAX = 128 * MIB;

/**
 * Larger requests are sent as gRPC calls of their own, so that others do not wait behind them and frames stay within
 * the limit of a node.
 */
export const SMALL_REQUEST_BYTES_MAX = 64 * 1024;

/**
 * The receive window of HTTP/2: bandwidth of a link times its round trip. Only clients have a window this wide. If both
 * sides had one and both wrote more than the sockets hold, neither would read again (see runtime/node/grpc/grpc-limits.ts).
 */
const RECEIVE_WINDOW_BYTES = 4 * MIB;

/** How every connection of this package is made. Failing over is the SDK's work, so gRPC's own retries are off. */
const CHANNEL_OPTIONS = {
  ...LIMITED_CONNECTS,
  ...PINGS,
  // Two clients in one process fail, back off and close each on their own.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  // gRPC takes a request for sent as soon as it is in this buffer, and `LargeRequests` has to know when one has really left.
  "grpc.per_rpc_retry_buffer_size": SMALL_REQUEST_BYTES_MAX,
  "grpc.service_config_disable_resolution": 1,
  "grpc.enable_http_proxy": 0,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 1_000,
  // A node that restarts may have another IP address. Its name is resolved again only when a connection breaks or fails.
  "grpc.dns_min_time_between_resolutions_ms": 1_000,
  "grpc.max_receive_message_length": RECEIVE_BYTES_MAX,
  "grpc-node.flow_control_window": RECEIVE_WINDOW_BYTES,
} satisfies ChannelOptions & ClientOptions;

/** A connection to one node, made at the first call and kept until closed. */
export type KvStub = InstanceType<typeof KvServiceClient>;

export function openKvStub(
  address: string,
  security: ChannelCredentials,
  authorization?: Authorization,
): KvStub {
  return new KvServiceClient(address, security, { ...channelOptions(authorization), ...RENEWED });
}

/** With these options, a stub has a `RenewedChannel`. */
export const RENEWED: ClientOptions = { channelFactoryOverride: (...how) => new RenewedChannel(...how) };

/** Returns how much of a long message has arrived, or 0 if none is coming in. The stub must have the options `RENEWED`. */
export function arrivedBytes(stub: Client): number {
  const channel = stub.getChannel();
  return channel instanceof RenewedChannel ? channel.arrivals.arrivedBytes : 0;
}

/** @param authorization undefined if the client does not sign in */
export function channelOptions(authorization: Authorization | undefined): ClientOptions {
  if (authorization === undefined) return CHANNEL_OPTIONS;
  return {
    ...CHANNEL_OPTIONS,
    // An interceptor would not do: calls that have one of their own leave out that of the channel.
    callInvocationTransformer: (call) => {
      call.metadata.set("authorization", authorization());
      return call;
    },
  };
}

/**
 * Calls under way may end. It waits for one turn of the event loop, because grpc-js resolves an address in the turn after
 * the first call, and a channel that was closed before would then connect again and again for ever.
 */
export function closeStub(stub: Client): void {
  setImmediate(() => stub.close());
}

/** How nodes are spoken to. */
export interface ChannelTerms {
  readonly security: ChannelCredentials;
  /** See `channelOptions`. */
  readonly authorization?: Authorization | undefined;
  readonly ownExpiry?: OwnExpiry | undefined;
  /** Requests share one stream to each node, of this cluster; undefined: each is a call of its own. */
  readonly pipelineTo: string | undefined;
}

const TLS_OPTIONS = optionNames<TlsOptions>({
  ...{ ca: true, cert: true, key: true },
  ...{ caFile: true, certFile: true, keyFile: true },
});
/** How often files are read again. */
const FILES_MS = 10_000;

/** @throws AtollError INVALID_ARGUMENT for what is no PEM, and for a key that is not the certificate's. */
export function channelSecurity(tls: TlsOptions | undefined): ChannelCredentials {
  return new SilenceLimit(credentialsOf(tls));
}

function credentialsOf(tls: TlsOptions | undefined): ChannelCredentials {
  if (tls === undefined) return credentials.createInsecure();
  checkOptions(tls, TLS_OPTIONS);
  if (tls.caFile !== undefined || tls.certFile !== undefined || tls.keyFile !== undefined)
    return watchedSecurity(tls);
  const [ca, cert, key] = [tls.ca, tls.cert, tls.key].map((pem) =>
    pem === undefined ? null : separateBlocks(Buffer.from(pem)),
  );
  if (ca && !isCertificate(ca)) throw AtollError.invalid("tls", "tls.ca holds no certificate in PEM");
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw AtollError.invalid("tls", "tls.cert and tls.key belong together: give both, or none");
  const problem = cert && key ? identityProblem(cert, key, ["tls.cert", "tls.key"]) : undefined;
  if (problem !== undefined) throw AtollError.invalid("tls", problem);
  return credentials.createSsl(ca, key, cert);
}

function watchedSecurity({ ca, caFile, cert, certFile, key, keyFile }: TlsOptions): ChannelCredentials {
  if (ca !== undefined || cert !== undefined || key !== undefined)
    throw AtollError.invalid("tls", "tls has files and contents of files: give all as files, or none");
  if (caFile === undefined)
    throw AtollError.invalid("tls", "tls.caFile is missing: without it, no server can be trusted");
  if ((certFile === undefined) !== (keyFile === undefined))
    throw AtollError.invalid("tls", "tls.certFile and tls.keyFile belong together: give both, or none");
  // Later on, a file that cannot be used for a moment does no harm. Now, it says that the name is wrong.
  if (!isCertificate(contentOf("caFile", caFile)))
    throw AtollError.invalid("tls", "tls.caFile holds no certificate in PEM");
  if (certFile !== undefined && keyFile !== undefined) {
    const names = ["tls.certFile", "tls.keyFile"] as const;
    const problem = identityProblem(contentOf("certFile", certFile), contentOf("keyFile", keyFile), names);
    if (problem !== undefined) throw AtollError.invalid("tls", problem);
  }
  const files = new CertificateFiles({
    caCertificateFile: caFile,
    refreshIntervalMs: FILES_MS,
    ...(certFile === undefined || keyFile === undefined
      ? {}
      : { certificateFile: certFile, privateKeyFile: keyFile }),
  });
  return experimental.createCertificateProviderChannelCredentials(
    files,
    certFile === undefined ? null : files,
  );
}

function contentOf(option: string, file: string): Buffer {
  try {
    return separateBlocks(readFileSync(file));
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    const why = existsSync(file) ? `it cannot be read: ${cause}` : "there is no such file";
    throw AtollError.invalid("tls", `tls.${option} is ${file}, and ${why}`);
  }
}

const HEALTH_TIMEOUT_MS = 1_000;
const HEALTH_CHECK = "/grpc.health.v1.Health/Check";
/** A HealthCheckRequest for the whole server: no field set. */
const WHOLE_SERVER = Buffer.alloc(0);
/** A HealthCheckResponse with status SERVING: field 1, value 1. */
const SERVING = Buffer.from([0x08, 0x01]);
const asIs = (bytes: Buffer): Buffer => bytes;

/**
 * Asks a node whether it serves (gRPC health checking protocol), and waits up to a second for the connection. A node
 * that answers but knows no health service counts as serving. Never rejects.
 *
 * The two messages are spelled out, because the package that knows them is made for servers.
 */
export function checkHealth(stub: KvStub): Promise<boolean> {
  const metadata = new Metadata({ waitForReady: true });
  const deadline = new Date(Date.now() + HEALTH_TIMEOUT_MS);
  return new Promise((resolve) => {
    stub.makeUnaryRequest(HEALTH_CHECK, asIs, asIs, WHOLE_SERVER, metadata, { deadline }, (error, reply) => {
      if (error !== null) resolve(error.code === status.UNIMPLEMENTED || error.code === status.NOT_FOUND);
      else resolve(reply?.equals(SERVING) ?? false);
    });
  });
}
