/**
 * Takes nodes into the cluster that dial the peer port and ask for it. Whoever may speak to that port is trusted: with TLS, it has
 * a certificate of the nodes' authority. The certificate also has to name where the newcomer is reached.
 */
import { X509Certificate } from "node:crypto";
import type { AskersLayout, LayoutRequest, NodeApi } from "../../node/index.js";
import { JoinLaterError, unpackLayout } from "../../runtime/node/index.js";
import { decodeLayout, encodeLayout, type Layout, type Newcomer, viewOf } from "../../topology/index.js";
import type { peer } from "../../wire/index.js";
import { parseHostPort } from "../config/addresses.js";
import { isNamed } from "../config/certificate-faults.js";
import { lags } from "./join-refusal.js";

type Admit = (
  request: peer.JoinRequest__Output,
  certificate: Buffer | undefined,
) => Promise<peer.JoinResponse>;

export interface JoinAudit {
  /** Unless the node is new, a member has come back at other addresses, or an empty node has taken its place. */
  joined(node: { readonly nodeId: string; readonly peerAddress: string; readonly isNew: boolean }): void;
  joinRefused(node: { readonly nodeId: string; readonly peerAddress: string; readonly reason: string }): void;
}

interface AdmissionParts {
  readonly node: () => Pick<NodeApi, "changeLayout" | "finalizedLevel" | "layout" | "status"> | undefined;
  /** Whether this node has `auth: required`. */
  readonly isSignInRequired: boolean;
  /** Where this node reaches a member, by id, if not at its address in the layout. */
  readonly peerAddresses: () => Readonly<Record<string, string>>;
  readonly audit: JoinAudit;
}

export function admission({ audit, isSignInRequired, node, peerAddresses }: AdmissionParts): Admit {
  return async (request, certificate) => {
    const { adminAddress, clientAddress, host, isOpen, number, peerAddress, region, zone } = request;
    const newcomer = { nodeId: request.nodeId, region, zone, host, clientAddress, peerAddress, adminAddress };
    const present = node();
    if (present === undefined) throw new JoinLaterError("this node is starting; try again");
    const before = present.layout;
    const dialled = peerAddresses()[newcomer.nodeId] ?? newcomer.peerAddress;
    const fault =
      folderFault(before, request) ??
      levelFault(before, present.finalizedLevel, request) ??
      (certificate && certificateFault(certificate, dialled)) ??
      (isOpen && isSignInRequired ? OPEN_NODE : undefined);
    if (fault !== undefined) {
      audit.joinRefused({ nodeId: newcomer.nodeId, peerAddress: newcomer.peerAddress, reason: fault });
      throw new Error(fault);
    }
    const stored = laterLayoutOf(request, before);
    if (stored === undefined && hasMember(before, newcomer, number) && !mayHaveMissedLayout(present, number))
      return { nodeId: newcomer.nodeId, layout: encodeLayout(before), isUnconfirmed: false };
    let layout: Layout;
    try {
      layout = await joined(present, {
        kind: "join",
        newcomer,
        number: number === 0 ? undefined : number,
        stored,
      });
    } catch (error) {
      const isToShowLayout = stored?.layout === undefined && error instanceof Error && lags(error.message);
      if (isToShowLayout || !hasMember(present.layout, newcomer, number)) throw error;
      // The node has to be able to start, because a majority may need it.
      return { nodeId: newcomer.nodeId, layout: encodeLayout(present.layout), isUnconfirmed: true };
    }
    const member = layout.members.find((each) => each.peerAddress === peerAddress);
    const nodeId = member?.nodeId ?? newcomer.nodeId;
    const isNew = before.members.every((each) => each.nodeId !== nodeId);
    audit.joined({ nodeId, peerAddress: newcomer.peerAddress, isNew });
    return { nodeId, layout: encodeLayout(layout), isUnconfirmed: false };
  };
}

/** Undefined unless the store of the newcomer has a later layout than this member. Throws if it shows one that cannot be read. */
function laterLayoutOf(request: peer.JoinRequest__Output, present: Layout): AskersLayout | undefined {
  const { origins, storedLayout, storedVersion } = request;
  const version = Number(storedVersion);
  if (version <= present.version) return undefined;
  if (storedLayout.length === 0) return { version };
  const layout = decodeLayout(unpackLayout(storedLayout) ?? Buffer.alloc(0));
  return { version: layout.version, layout, origins: origins.length === 0 ? undefined : origins };
}

/** Says why the data folder of the newcomer does not fit this cluster. */
function folderFault(layout: Layout, request: peer.JoinRequest__Output): string | undefined {
  const { clusterId, hasStore, nodeId, number } = request;
  if (clusterId !== "" && clusterId !== layout.clusterId)
    return `this is cluster ${layout.clusterId}, and the node is of ${clusterId}; check the address in --join. To move the node to this cluster, put its data folder aside and start it on an empty one`;
  // One that knows its number hears from the change of the layout whether it was removed.
  if (!hasStore || number !== 0 || layout.members.some((member) => member.nodeId === nodeId))
    return undefined;
  return layout.removed?.some((member) => member.nodeId === nodeId) === true
    ? `${nodeId} has been removed from the cluster, and its data folder cannot come back; nothing was done: start the node without --join, and it saves what only it has, or give a new node an empty folder. If its side has given up this one, too, it saves nothing, and goes on as a separate cluster: back that cluster up`
    : `the data folder of the node is that of a member, and no member is named ${nodeId}; nothing was done: give --node the name that belongs to the folder, or give a new node an empty one`;
}

/** A node below the cluster's level refuses every link. As a member, it would only be missing in every vote. */
function levelFault(
  { members }: Layout,
  finalizedLevel: number,
  { featureLevel, number }: peer.JoinRequest__Output,
): string | undefined {
  // Earlier versions tell no level, and may well have that of the cluster.
  if (featureLevel === 0 || featureLevel >= finalizedLevel) return undefined;
  // A removed member has to hear of its removal instead, so that it saves what only it has.
  if (number !== 0 && members.every((member) => member.number !== number)) return undefined;
  return `the cluster was finalized for a later version of AtollDB (level ${finalizedLevel}, and the node knows ${featureLevel}); nothing was done: start it with the version that the members have`;
}

/** Peers check the certificate against the host that they dial. A member that they cannot dial would only be missing in every vote. */
function certificateFault(certificate: Buffer, peerAddress: string): string | undefined {
  const shown = new X509Certificate(certificate);
  const host = parseHostPort(peerAddress)?.host ?? "";
  if (host !== "" && isNamed(shown, host)) return undefined;
  return `the certificate of the new node names ${shown.subjectAltName ?? "nobody"}, and not ${host}, where the members would reach it; nothing was done: give it a certificate for that host ("atoll certs node NAME ${host}"), or set "announce" to a host that it names`;
}

const OPEN_NODE =
  'the cluster has "auth: required", and the new node would let anybody read and change all data; nothing was done: set "auth: required" for it, too';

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

/**
 * Whether the members that this one does not hear are half of all, or more. They may then have made a layout with other addresses for the newcomer, and only
 * a vote tells. The newcomer and the other cores of its host do not count, because they do not vote while they ask.
 */
function mayHaveMissedLayout(node: Pick<NodeApi, "layout" | "status">, newcomer: number): boolean {
  const cores = viewOf(node.layout).machineOf(newcomer) ?? [];
  const asks = (peer: string): boolean => cores.some(({ nodeId }) => nodeId === peer);
  const unheard = node.status().peers.filter(({ isAlive, nodeId }) => !isAlive && !asks(nodeId));
  return 2 * unheard.length >= node.layout.members.length;
}

function joined(node: Pick<NodeApi, "changeLayout">, request: LayoutRequest): Promise<Layout> {
  return new Promise((resolve, reject) =>
    node.changeLayout(request, (outcome) => {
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
