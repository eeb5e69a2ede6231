/**
 * Whether the client's own certificate has expired. A node hangs up on such a client without a word, so only the client can name
 * the cause. An expired certificate is not refused beforehand, because a node without `client_ca` does not look at it.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { TlsOptions } from "../options/settings.js";

/** Every call may fail at once, and the file is read for only one of them. */
const READ_EVERY_MS = 1_000;

/** Returns when the certificate has expired. Undefined while it is valid, and if there is none that can be read. */
export type OwnExpiry = () => Date | undefined;

export function ownExpiryOf(tls: TlsOptions | undefined): OwnExpiry {
  let endMs = Number.POSITIVE_INFINITY;
  let readAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (performance.now() - readAtMs >= READ_EVERY_MS) {
      readAtMs = performance.now();
      endMs = endMsOf(tls);
    }
    return endMs <= Date.now() ? new Date(endMs) : undefined;
  };
}

function endMsOf(tls: TlsOptions | undefined): number {
  try {
    const pem = tls?.certFile === undefined ? tls?.cert : readFileSync(tls.certFile);
    return pem === undefined ? Number.POSITIVE_INFINITY : Date.parse(new X509Certificate(pem).validTo);
  } catch {
    // The file is being renewed. The failure then keeps its general message.
    return Number.POSITIVE_INFINITY;
  }
}
