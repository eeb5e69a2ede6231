/** What a node says when no member answers its request to join. */
import { status } from "@grpc/grpc-js";
import { expect, it } from "vitest";
import { joinRefusal, unreachable, withoutMajority } from "../../../../src/server/host/join-refusal.js";
import { balancer } from "../../balancer.js";

const ASKER = { usesTls: true, adminToken: undefined, certificateFaults: [] };

it.each([
  [
    "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1. Resolution note: ",
    "connect ECONNREFUSED 127.0.0.1:1",
  ],
  ["No connection established. Last error: Protocol error. Resolution note: ", "Protocol error"],
  ["Deadline exceeded", "Deadline exceeded"],
  ["Deadline exceeded after 12.001s,name resolution: 0.001s,Waiting for LB pick", "no answer in time"],
])("names the cause in %j, and the port to ask at", (details, cause) => {
  expect(unreachable(["a:1", "b:1"], details, [])).toBe(
    `no member could be reached at a:1, b:1 (${cause}): check that it runs, and give --join the peer port of a member, which is 7401 by default`,
  );
});

it("greets an address that hangs up only once", async () => {
  const { address, sockets } = await balancer("closes");
  const failure = { code: status.UNAVAILABLE, details: "Last error: Failed to connect" };
  const greeted = new Set<string>();
  await joinRefusal(failure, address, ASKER, greeted);
  await joinRefusal(failure, address, ASKER, greeted);
  expect(sockets).toHaveLength(1);
});

it("says that a member has answered where too few have voted, and how a first host comes back", () => {
  const details = "no majority of the members has agreed to the next layout in time. Nothing was changed";
  expect(withoutMajority("a:1", details)).toMatch(
    /^the member at a:1 has answered, .* in time\).* --rejoin .* --lost/,
  );
  expect(withoutMajority("a:1", "Deadline exceeded")).toBeUndefined();
});

it("names the network before it advises to give members up, because those that are not heard may run", () => {
  const told = withoutMajority("a:1", "no majority of the members has agreed to the next layout in time");
  expect(told).toMatch(/reaches too few members .* mend the network if they run.* --lost/);
});

it("passes on the advice of a member that lacks the vote of a second host", () => {
  const details = "this change of the layout needs the vote of a second host, and these are not heard: eu-4";
  expect(withoutMajority("a:1", details)).toBe(`the member at a:1 has answered, but ${details}`);
});

it("gives the reason of a failed handshake without the codes and places of OpenSSL", async () => {
  const details =
    "No connection established. Last error: Error: 80CC46FF:error:0A000460:SSL routines:ssl3_read_bytes:tlsv1 alert no application protocol:" +
    "../deps/openssl/openssl/ssl/record/rec_layer_s3.c:1601:SSL alert number 120\n. Resolution note: ";
  expect(await joinRefusal({ code: status.UNAVAILABLE, details }, "a:1", ASKER)).toMatch(
    /^no TLS connection with a:1 \(tlsv1 alert no application protocol\): give --join the peer port/,
  );
});

it("advises no other port where the member's certificate or its authority has expired", async () => {
  const failure = { code: status.UNAVAILABLE, details: "Last error: Error: certificate has expired" };
  expect(await joinRefusal(failure, "a:1", ASKER)).toMatch(
    /its authority, has expired: renew it, or .* right$/,
  );
});

it("adds what is wrong with the node's own certificate where no connection was made", async () => {
  const certificateFaults = ["n.crt has expired on 2026-01-01", "n.crt is for servers only"];
  const told =
    /\. Also, members will refuse this node's certificate: n\.crt has expired .*; n\.crt is for servers only$/;
  for (const cause of ["self-signed certificate in certificate chain", "sslv3 alert certificate expired"]) {
    const failure = { code: status.UNAVAILABLE, details: `Last error: Error: ${cause}` };
    expect(await joinRefusal(failure, "a:1", { ...ASKER, certificateFaults })).toMatch(told);
  }
  expect(unreachable(["a:1"], "read ECONNRESET", certificateFaults)).toMatch(told);
});
