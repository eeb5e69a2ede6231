/**
 * Whether the client's own certificate has expired, or is not valid yet. A node hangs up on such a client without a word, so only
 * the client can name the cause. Such a certificate is not refused beforehand, because a node without `client_ca` does not look at it.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { TlsOptions } from "../options/settings.js";

/** Every call may fail at once, and the file is read for only one of them. */
const READ_EVERY_MS = 1_000;

/** Says what is wrong with the dates of the certificate, and what helps. Undefined while it is valid, and if there is none that can be read. */
export type OwnExpiry = () => string | undefined;

export function ownExpiryOf(tls: TlsOptions | undefined): OwnExpiry {
  let own: X509Certificate | undefined;
  let readAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (performance.now() - readAtMs >= READ_EVERY_MS) {
      readAtMs = performance.now();
      own = certificateOf(tls);
    }
    if (own === undefined) return undefined;
    const [from, to] = [new Date(own.validFrom), new Date(own.validTo)];
    if (to.getTime() <= Date.now()) return `has expired on ${to.toISOString().slice(0, 10)}: renew it`;
    return from.getTime() > Date.now()
      ? `is not valid before ${from.toISOString().replace(".000", "")}: wait until then, or set the clocks right`
      : undefined;
  };
}

function certificateOf(tls: TlsOptions | undefined): X509Certificate | undefined {
  try {
    const pem = tls?.certFile === undefined ? tls?.cert : readFileSync(tls.certFile);
    return pem === undefined ? undefined : new X509Certificate(pem);
  } catch {
    // The file is being renewed. The failure then keeps its general message.
    return undefined;
  }
}
