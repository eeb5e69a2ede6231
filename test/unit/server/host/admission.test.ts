import { expect, it } from "vitest";
import { failure } from "../../../../src/replication/index.js";
import { JoinLaterError } from "../../../../src/runtime/node/index.js";
import { admission } from "../../../../src/server/host/admission.js";
import { createLayout } from "../../../../src/topology/index.js";

const ADDRESSES = {
  clientAddress: "127.0.0.1:1",
  peerAddress: "127.0.0.1:2",
  adminAddress: "127.0.0.1:3",
};
const LAYOUT = createLayout({
  clusterId: "c",
  partitionCount: 4,
  replicasPerRegion: 1,
  members: [{ number: 1, nodeId: "n1", region: "eu", zone: "z", host: "h", capacity: 1, ...ADDRESSES }],
});
const REQUEST = {
  ...{ clusterId: "", number: 0, nodeId: "n2", region: "eu", zone: "z", host: "h", ...ADDRESSES },
  peerAddress: "127.0.0.1:4",
  hasStore: false,
};

/** What a newcomer hears from a member whose change of the layout ends like this. */
function answerTo(outcome: ReturnType<typeof failure>): Promise<unknown> {
  const member = {
    layout: LAYOUT,
    changeLayout: (_request: unknown, done: (end: typeof outcome) => void) => done(outcome),
  };
  return admission(() => member, false)(REQUEST, undefined);
}

it("tells a newcomer to ask again where that may help, and no more where it does not", async () => {
  await expect(answerTo(failure("NOT_READY", "in some seconds"))).rejects.toBeInstanceOf(JoinLaterError);
  const tooFew = failure("LAYOUT_REFUSED", "no majority", { not_heard: "n3" });
  await expect(answerTo(tooFew)).rejects.toBeInstanceOf(JoinLaterError);
  const refused = answerTo(failure("LAYOUT_REFUSED", "its region is not known"));
  await expect(refused).rejects.toThrow("its region is not known");
  await expect(refused).rejects.not.toBeInstanceOf(JoinLaterError);
  await expect(admission(() => undefined, false)(REQUEST, undefined)).rejects.toBeInstanceOf(JoinLaterError);
});
