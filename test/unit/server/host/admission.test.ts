import { X509Certificate } from "node:crypto";
import { describe, expect, it, vi } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../../src/cli/certs/authority.js";
import type { NodeApi } from "../../../../src/node/index.js";
import { failure } from "../../../../src/replication/index.js";
import { JoinLaterError, packLayout } from "../../../../src/runtime/node/index.js";
import { admission } from "../../../../src/server/host/admission.js";
import {
  createLayout,
  decodeLayout,
  encodeLayout,
  type Layout,
  removeMember,
  withMember,
} from "../../../../src/topology/index.js";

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
  isOpen: true,
  featureLevel: 13,
  storedVersion: "0",
  storedLayout: Buffer.alloc(0),
  origins: Buffer.alloc(0),
};

const PARTS = {
  isSignInRequired: false,
  peerAddresses: () => ({}),
  audit: { joined: () => undefined, joinRefused: () => undefined },
};

/** The status of a member that hears none of these peers. */
function without(...nodeIds: readonly string[]): NodeApi["status"] {
  const peers = nodeIds.map((nodeId) => ({ nodeId, isAlive: false }));
  return () => ({ peers }) as unknown as ReturnType<NodeApi["status"]>;
}

/** What a newcomer hears from a member whose change of the layout ends like this. */
function answerTo(outcome: ReturnType<typeof failure>): Promise<unknown> {
  const member = {
    layout: LAYOUT,
    finalizedLevel: 13,
    status: without(),
    changeLayout: (_request: unknown, done: (end: typeof outcome) => void) => done(outcome),
  };
  return admission({ ...PARTS, node: () => member })(REQUEST, undefined);
}

it("tells a newcomer to ask again where that may help, and no more where it does not", async () => {
  await expect(answerTo(failure("NOT_READY", "in some seconds"))).rejects.toBeInstanceOf(JoinLaterError);
  const tooFew = failure("LAYOUT_REFUSED", "no majority", { not_heard: "n3" });
  await expect(answerTo(tooFew)).rejects.toBeInstanceOf(JoinLaterError);
  const refused = answerTo(failure("LAYOUT_REFUSED", "its region is not known"));
  await expect(refused).rejects.toThrow("its region is not known");
  await expect(refused).rejects.not.toBeInstanceOf(JoinLaterError);
  await expect(admission({ ...PARTS, node: () => undefined })(REQUEST, undefined)).rejects.toBeInstanceOf(
    JoinLaterError,
  );
});

const SECOND = {
  ...{ nodeId: "n2", region: "eu", zone: "z", host: "h" },
  ...{ peerAddress: "127.0.0.1:4", clientAddress: "127.0.0.1:5", adminAddress: "127.0.0.1:6" },
};
const NEWCOMER = { ...REQUEST, ...SECOND };
const TWO = withMember(LAYOUT, SECOND, undefined);

/** A member with this layout, whose changes all end in a layout with both nodes. */
function memberWith(layout: Layout, parts: Partial<Parameters<typeof admission>[0]> = {}) {
  const changeLayout = vi.fn<NodeApi["changeLayout"]>((_request, done) =>
    done({ kind: "changed", layout: TWO }),
  );
  const audit = { joined: vi.fn(), joinRefused: vi.fn() };
  const admit = admission({
    ...PARTS,
    audit,
    node: () => ({ layout, finalizedLevel: 13, changeLayout, status: without() }),
    ...parts,
  });
  return { admit, audit, changeLayout };
}

it("takes no node in that asks nobody to sign in, if this one does", async () => {
  const { admit, audit, changeLayout } = memberWith(LAYOUT, { isSignInRequired: true });
  await expect(admit(NEWCOMER, undefined)).rejects.toThrow('set "auth: required" for it, too');
  expect(changeLayout).not.toHaveBeenCalled();
  await expect(admit({ ...NEWCOMER, isOpen: false }, undefined)).resolves.toMatchObject({ nodeId: "n2" });
  expect(audit.joinRefused.mock.calls.flat()).toEqual([
    { nodeId: "n2", peerAddress: "127.0.0.1:4", reason: expect.stringContaining("auth: required") },
  ]);
});

it("takes a node in only if its certificate names the host that is dialled", async () => {
  const { cert } = await makeNodeCertificate(await makeAuthority("nodes", 1), ["n2", "gate.example"], 1);
  const { raw } = new X509Certificate(cert);
  const direct = memberWith(LAYOUT);
  await expect(direct.admit(NEWCOMER, raw)).rejects.toThrow(
    "and not 127.0.0.1, where the members would reach it",
  );
  expect(direct.changeLayout).not.toHaveBeenCalled();
  const byGate = memberWith(LAYOUT, { peerAddresses: () => ({ n2: "gate.example:7401" }) });
  await expect(byGate.admit(NEWCOMER, raw)).resolves.toMatchObject({ nodeId: "n2" });
});

it.each([
  ["a new member", LAYOUT, 0, [{ nodeId: "n2", peerAddress: "127.0.0.1:4", isNew: true }]],
  [
    "an empty node in the place of a member",
    TWO,
    0,
    [{ nodeId: "n2", peerAddress: "127.0.0.1:4", isNew: false }],
  ],
  ["nothing of a member that only asks for the layout", TWO, 2, []],
])("the audit log has %s", async (_what, layout, number, logged) => {
  const { admit, audit } = memberWith(layout);
  await admit({ ...NEWCOMER, number }, undefined);
  expect(audit.joined.mock.calls.flat()).toEqual(logged);
});

it("tells a removed member with its former folder that it was removed", async () => {
  const { admit } = memberWith(removeMember(TWO, "n2"));
  await expect(admit({ ...NEWCOMER, hasStore: true }, undefined)).rejects.toThrow("n2 has been removed");
  await expect(admit({ ...NEWCOMER, hasStore: true, nodeId: "n3" }, undefined)).rejects.toThrow(
    "no member is named n3",
  );
});

describe("a cluster that is finalized for a level", () => {
  it.each([
    ["a new node", LAYOUT, {}],
    ["an empty node in the place of a member", TWO, {}],
    ["a member at other addresses", TWO, { number: 2, hasStore: true, clientAddress: "127.0.0.1:7" }],
  ])("refuses %s of a lower one, and keeps its layout", async (_who, layout, asked) => {
    const { admit, audit, changeLayout } = memberWith(layout);
    await expect(admit({ ...NEWCOMER, ...asked, featureLevel: 12 }, undefined)).rejects.toThrow(
      /later version .*level 13, and the node knows 12.*start it with the version that the members have/,
    );
    expect([changeLayout.mock.calls.length, audit.joinRefused.mock.calls.length]).toEqual([0, 1]);
  });

  it.each([
    ["the same level", 13],
    ["a higher level", 14],
    ["a version that tells no level", 0],
  ])("takes a node of %s in", async (_what, featureLevel) => {
    const { admit, changeLayout } = memberWith(LAYOUT);
    await admit({ ...NEWCOMER, featureLevel }, undefined);
    expect(changeLayout.mock.calls[0]?.[0]).toEqual({ kind: "join", newcomer: SECOND, number: undefined });
  });

  it("leaves a removed member of a lower one to the vote, which tells it of its removal", async () => {
    const { admit, changeLayout } = memberWith(removeMember(TWO, "n2"));
    await admit({ ...NEWCOMER, number: 2, hasStore: true, featureLevel: 12 }, undefined);
    expect(changeLayout).toHaveBeenCalledOnce();
  });
});

describe("a member that asks at the addresses that this one knows", () => {
  const RETURNING = { ...NEWCOMER, number: 2, hasStore: true };
  const MOVED = withMember(TWO, { ...SECOND, peerAddress: "127.0.0.1:7" }, 2);
  const NO_MAJORITY = failure("LAYOUT_REFUSED", "no majority", { not_heard: "n3" });

  /** The member has the layout `TWO` at first, and `learned` once its vote has ended with `outcome`. */
  function asked(learned: Layout, outcome: Parameters<Parameters<NodeApi["changeLayout"]>[1]>[0]) {
    const member = {
      layout: TWO,
      finalizedLevel: 13,
      status: without("n3"),
      changeLayout: (_request: unknown, done: (end: typeof outcome) => void) => {
        member.layout = learned;
        done(outcome);
      },
    };
    return admission({ ...PARTS, node: () => member })(RETURNING, undefined);
  }

  it("is voted on if this one does not hear half of the members, because these may have later ones", async () => {
    const layout = withMember(MOVED, SECOND, 2);
    const answer = await asked(layout, { kind: "changed", layout });
    expect(decodeLayout(answer.layout as Buffer).version).toBe(layout.version);
    expect(answer).toMatchObject({ isUnconfirmed: false });
  });

  it.each([
    ["needs no vote if the other cores of its host are not heard", "h", 0],
    ["is voted on if one that is not heard is only named like a core of its host", "elsewhere", 1],
  ])("%s", async (_what, host, votes) => {
    const on = (name: string) => ({
      peerAddress: `${name}:1`,
      clientAddress: `${name}:2`,
      adminAddress: `${name}:3`,
    });
    const layout = [
      { ...SECOND, nodeId: "web-core-1" },
      { ...SECOND, nodeId: "web-core-2", host, ...on("core") },
      { ...SECOND, nodeId: "n3", ...on("n3") },
    ].reduce((before, newcomer) => withMember(before, newcomer, undefined), LAYOUT);
    const changeLayout = vi.fn<NodeApi["changeLayout"]>((_request, done) =>
      done({ kind: "changed", layout }),
    );
    const member = {
      layout,
      finalizedLevel: 13,
      status: without("web-core-1", "web-core-2", "n3"),
      changeLayout,
    };
    const answer = await admission({ ...PARTS, node: () => member })(
      { ...RETURNING, nodeId: "web-core-1" },
      undefined,
    );
    expect([answer.isUnconfirmed, changeLayout.mock.calls.length]).toEqual([false, votes]);
  });

  it("gets the layout without a majority, too, and hears that it is not confirmed", async () => {
    expect(await asked(TWO, NO_MAJORITY)).toEqual({
      nodeId: "n2",
      layout: encodeLayout(TWO),
      isUnconfirmed: true,
    });
  });

  it("is told that this one lags if its store has a later layout, and that layout is passed on", async () => {
    const lagging = failure("NOT_READY", "this member lags: by one");
    const changeLayout = vi.fn<NodeApi["changeLayout"]>((_request, done) => done(lagging));
    const member = { layout: TWO, finalizedLevel: 13, status: without(), changeLayout };
    const admit = admission({ ...PARTS, node: () => member });
    const ahead = { ...RETURNING, storedVersion: String(MOVED.version) };
    await expect(admit(ahead, undefined)).rejects.toThrow(new JoinLaterError(lagging.message));
    const origins = Buffer.from("origins");
    await admit({ ...ahead, storedLayout: packLayout(encodeLayout(MOVED)), origins }, undefined);
    expect(changeLayout.mock.calls.map(([request]) => request)).toMatchObject([
      { stored: { version: MOVED.version } },
      { stored: { version: MOVED.version, layout: MOVED, origins } },
    ]);
    await expect(admit({ ...ahead, storedLayout: origins }, undefined)).rejects.toThrow();
    expect(changeLayout).toHaveBeenCalledTimes(2);
  });

  it("is told to ask again if the vote fails, and has shown that it has other ones", async () => {
    await expect(asked(MOVED, NO_MAJORITY)).rejects.toBeInstanceOf(JoinLaterError);
  });
});
