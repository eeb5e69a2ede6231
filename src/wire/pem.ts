/** Certificates and keys in PEM, as nodes and clients read them from files. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";

const JOINED = /(-----END [A-Z0-9 ]+-----)(?=-----BEGIN )/g;

/**
 * A PEM file whose blocks each begin a line of their own. `cat a.crt b.crt` joins them in one line if the first file has no line end,
 * and TLS then reads none of them.
 */
export function separateBlocks(pem: Buffer): Buffer {
  const text = pem.toString("latin1");
  const separated = text.replace(JOINED, "$1\n");
  return separated === text ? pem : Buffer.from(separated, "latin1");
}

/** Whether a block begins and does not end, as in a file that is still being written. TLS would ignore that block. */
export function isCutOff(pem: Buffer | string): boolean {
  const text = pem.toString("latin1");
  return text.split("-----BEGIN ").length > text.split(/-----END [A-Z0-9 ]+-----/).length;
}

/** Whether the first block is one. TLS itself ignores an authority that it cannot read, and would then refuse everybody. */
export function isCertificate(pem: Buffer): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

/**
 * Why a certificate cannot be shown with a key. Undefined if it can.
 *
 * @param names of the two options or files
 */
export function identityProblem(
  cert: Buffer,
  key: Buffer,
  [certName, keyName]: readonly [string, string],
): string | undefined {
  if (!isCertificate(cert)) return `${certName} holds no certificate in PEM`;
  try {
    // TLS itself takes a key of another kind than the certificate's, and then shows no certificate.
    if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
      return `${keyName} is the key of another certificate than ${certName}`;
  } catch (error) {
    return `${keyName} holds no private key in PEM that can be read: ${causeOf(error)}`;
  }
  try {
    createSecureContext({ cert, key });
    return undefined;
  } catch (error) {
    return `TLS refuses ${certName} with ${keyName}: ${causeOf(error)}`;
  }
}

function causeOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
