/**
 * Takes nodes into the cluster that dial the peer port and ask for it. Whoever may speak to that port is trusted: with TLS, it has
 * a certificate of the nodes' authority. With `auth: required`, the certificate also has to name where the newcomer is reached.
 */
import { X509Certificate } from "node:crypto";
import type { NodeApi } from "../../node/index.js";
import { JoinLaterError } from "../../runtime/node/index.js";
import { encodeLayout, type Layout, type Newcomer } from "../../topology/index.js";
import type { peer } from "../../wire/index.js";
import { parseHostPort } from "../config/addresses.js";
import { isNamed } from "../config/certificate-faults.js";

type Admit = (
  request: peer.JoinRequest__Output,
  certificate: Buffer | undefined,
) => Promise<peer.JoinResponse>;

/** @param isRequired whether a certificate has to name the newcomer */
export function admission(
  node: () => Pick<NodeApi, "changeLayout" | "layout"> | undefined,
  isRequired: boolean,
): Admit {
  return async ({ clusterId, hasStore, number, ...newcomer }, certificate) => {
    const present = node();
    if (present === undefined) throw new JoinLaterError("this node is starting; try again");
    if (clusterId !== "" && clusterId !== present.layout.clusterId)
      throw new Error(
        `this is cluster ${present.layout.clusterId}, and the node is of ${clusterId}; check the address in --join. To move the node to this cluster, put its data folder aside and start it on an empty one`,
      );
    // One that knows its number hears below whether it was removed.
    if (hasStore && number === 0 && present.layout.members.every(({ nodeId }) => nodeId !== newcomer.nodeId))
      throw new Error(
        `the data folder of the node is that of a member, and no member is named ${newcomer.nodeId}; nothing was done: give --node the name that belongs to the folder, or give a new node an empty one`,
      );
    const fault = isRequired && certificate !== undefined ? strangerFault(newcomer, certificate) : undefined;
    if (fault !== undefined) throw new Error(fault);
    const layout = hasMember(present.layout, newcomer, number)
      ? present.layout
      : await joined(present, newcomer, number);
    const member = layout.members.find(({ peerAddress }) => peerAddress === newcomer.peerAddress);
    return { nodeId: member?.nodeId ?? newcomer.nodeId, layout: encodeLayout(layout) };
  };
}

/** It has joined before, and nothing about it has changed. */
function hasMember({ members }: Layout, newcomer: Newcomer, number: number): boolean {
  const known = members.find((member) => member.number === number && member.nodeId === newcomer.nodeId);
  return (
    known !== undefined &&
    known.peerAddress === newcomer.peerAddress &&
    known.clientAddress === newcomer.clientAddress &&
    known.adminAddress === newcomer.adminAddress
  );
}

function joined(node: Pick<NodeApi, "changeLayout">, newcomer: Newcomer, number: number): Promise<Layout> {
  return new Promise((resolve, reject) =>
    node.changeLayout({ kind: "join", newcomer, number: number === 0 ? undefined : number }, (outcome) => {
      if (outcome.kind === "failed")
        reject(mayPass(outcome) ? new JoinLaterError(outcome.message) : new Error(outcome.message));
      else resolve(outcome.layout);
    }),
  );
}

/**
 * Members that have just joined themselves may take longer to vote than this one waits for them. A node that asks again is known by
 * its addresses, so it does not become two members.
 */
function mayPass({ metadata, reason }: { readonly metadata: object; readonly reason: string }): boolean {
  return reason === "NOT_READY" || reason === "MAYBE_APPLIED" || "not_heard" in metadata;
}

function strangerFault({ host, nodeId, peerAddress }: Newcomer, certificate: Buffer): string | undefined {
  const shown = new X509Certificate(certificate);
  const names = [nodeId, host, parseHostPort(peerAddress)?.host ?? ""].filter((name) => name !== "");
  if (names.some((name) => isNamed(shown, name))) return undefined;
  return `the certificate of the new node names ${shown.subjectAltName ?? "nobody"}, and none of ${names.join(", ")}`;
}
