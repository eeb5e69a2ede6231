import { expect, it } from "vitest";
import { linkProblem } from "../../../../../src/runtime/node/grpc/grpc-link-problem.js";

const ADDRESS = "127.0.0.1:27012";

it.each([
  [`connect ECONNREFUSED ${ADDRESS}`, `nothing listens on ${ADDRESS}`],
  ["Error: certificate signature failure", "its certificate is signed by no authority in tls.ca"],
  [
    "Error: self-signed certificate in certificate chain",
    "its certificate is signed by no authority in tls.ca",
  ],
  ["Error: certificate has expired", "its certificate, or the authority of it, has expired"],
  [
    "Error: Hostname/IP does not match certificate's altnames: Host: b. is not in the cert's altnames: DNS:a",
    "its certificate is for other addresses (Host: b. is not in the cert's altnames: DNS:a)",
  ],
  [
    "Failed to connect (2027-01-05T03:58:57.497Z)",
    "it hangs up without an answer; if it runs, it may refuse this node's certificate: look at its status",
  ],
  ["Error: read ECONNRESET", "read ECONNRESET"],
])("says what operators can mend: %s", (cause, expected) => {
  const said = `No connection established. Last error: ${cause}. Resolution note: `;
  expect(linkProblem(said, ADDRESS)).toBe(expected);
});

it("leaves what a peer has answered as it is", () => {
  expect(linkProblem("this is another cluster", ADDRESS)).toBe("this is another cluster");
});
