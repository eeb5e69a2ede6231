/** Why a dial has failed, in words for operators. */
type Account = (address: string, found: string | undefined) => string;

/** The first that matches what gRPC says counts. The names of the causes are those of Node.js and OpenSSL. */
const ACCOUNTS: readonly (readonly [RegExp, Account])[] = [
  [/ECONNREFUSED/, (address) => `nothing listens on ${address}`],
  [
    /certificate signature failure|self[- ]signed certificate|unable to (?:get (?:local )?issuer|verify the first) certificate/,
    () => "its certificate is signed by no authority in tls.ca",
  ],
  [/certificate (has expired|is not yet valid)/, (_address, state) => `its certificate ${state}`],
  [
    /does not match certificate's altnames: (.*?)\.?(?: Resolution note: .*)?$/,
    (_address, names) => `its certificate is for other addresses (${names})`,
  ],
];

/** @param said what gRPC or the peer has said */
export function linkProblem(said: string, address: string): string {
  for (const [pattern, account] of ACCOUNTS) {
    const found = pattern.exec(said);
    if (found !== null) return account(address, found[1]);
  }
  return said
    .replace(/^No connection established\. Last error: (?:Error: )?/, "")
    .replace(/\s*\.? Resolution note: $/, "");
}
