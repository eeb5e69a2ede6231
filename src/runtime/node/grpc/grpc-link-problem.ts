/** Why a dial has failed, in words for operators. */
type Account = (found: string | undefined) => string;

/** The first that matches what gRPC says counts. The names of the causes are those of Node.js and OpenSSL. */
const CERTIFICATE_ACCOUNTS: readonly (readonly [RegExp, Account])[] = [
  [
    /certificate signature failure|self[- ]signed certificate|unable to (?:get (?:local )?issuer|verify the first) certificate/,
    () => "its certificate is signed by no authority in tls.ca",
  ],
  // OpenSSL has the same words for every certificate of a chain.
  [
    /certificate (has expired|is not yet valid)/,
    (state) => `its certificate, or the authority of it, ${state}`,
  ],
  [
    /does not match certificate's altnames: (.*?)\.?(?: Resolution note: .*)?$/,
    (names) => `its certificate is for other addresses (${names})`,
  ],
];

/** Why this node has refused the certificate of a peer. Undefined if the dial has failed for another reason. */
export function certificateProblem(said: string): string | undefined {
  for (const [pattern, account] of CERTIFICATE_ACCOUNTS) {
    const found = pattern.exec(said);
    if (found !== null) return account(found[1]);
  }
  return undefined;
}

/** A node that refuses a certificate ends the connection without a word. So does a proxy whose node is down. */
const HANGS_UP =
  "it hangs up without an answer; if it runs, it may refuse this node's certificate: look at its status";

/** @param said what gRPC or the peer has said */
export function linkProblem(said: string, address: string): string {
  if (said.includes("ECONNREFUSED")) return `nothing listens on ${address}`;
  if (said.includes("Last error: Failed to connect")) return HANGS_UP;
  return (
    certificateProblem(said) ??
    said
      .replace(/^No connection established\. Last error: (?:Error: )?/, "")
      .replace(/\s*\.? Resolution note: $/, "")
  );
}
