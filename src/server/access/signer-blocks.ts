/**
 * Chooses the blocks of a PEM file whose keys may sign tokens. Issuers often publish a certificate together with its authorities,
 * and an authority must not become a signer of tokens.
 */
import { X509Certificate } from "node:crypto";

const PUBLIC_KEY = /-----BEGIN ((?:RSA )?PUBLIC KEY)-----[^-]+-----END \1-----/g;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----/gs;
/** The extension "key usage", by its number in RFC 5280 and as DER has it. */
const KEY_USAGE = Buffer.from("0603551d0f", "hex");

/** Returns the public keys, and the certificates that are no authorities. A text with neither kind of block is returned as it is. */
export function signerBlocks(text: string): string[] {
  const keys = text.match(PUBLIC_KEY) ?? [];
  const certificates = (text.match(CERTIFICATE) ?? []).map(certificateOf);
  if (keys.length + certificates.length === 0) return [text];
  // A damaged certificate may be a link of a chain, too.
  const links = certificates.filter((each) => each === undefined || !each.verify(each.publicKey));
  const signers = certificates.filter((one, index): one is X509Certificate => {
    if (one === undefined || links.some((link) => link?.verify(one.publicKey))) return false;
    // A chain begins with the signer, whatever its marks say.
    if (!one.ca || (index === 0 && keys.length === 0)) return true;
    // OpenSSL marks every self-signed certificate as an authority by default, but gives it no key usage. Beside a chain, such a one may
    // be the root above an intermediate that is missing.
    return links.length === 0 && !one.raw.includes(KEY_USAGE);
  });
  return [...keys, ...signers.map(String)];
}

/** Undefined if the certificate or its key cannot be read. */
function certificateOf(pem: string): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(pem);
    return certificate.publicKey && certificate;
  } catch {
    return undefined;
  }
}
