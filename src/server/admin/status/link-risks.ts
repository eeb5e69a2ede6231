/**
 * The risks that lie between two members. Both may be alive and well, so that neither tells of anything wrong. But they do not count for
 * each other's quorums, and requests fail once a third member stops. A member that has a link and does not answer is such a risk, too.
 */
import type { LayoutView } from "../../../topology/index.js";
import type { MemberReport } from "./member-report.js";
import type { ClusterParts, Risk } from "./risk.js";

/** A message names so many nodes or pairs, and counts the rest. */
const NAMED_MAX = 3;

/** A link outlasts a change of the certificates. So the distrust would otherwise show only at the next restart of either node. */
export function trustRisks({ layout, reports }: ClusterParts): Risk[] {
  return layout.members.flatMap(({ nodeId, region }): Risk[] => {
    const refusing = layout.members.flatMap(({ nodeId: other }) =>
      other !== nodeId && lacksAuthority(reports.get(other), reports.get(nodeId)) ? [other] : [],
    );
    if (refusing.length === 0) return [];
    const message = `${nodeId}: tls.ca of ${someOf(refusing)} lacks the authority of its certificate, so a link that ends is not made again: add that authority there, or give this node another certificate`;
    return [{ kind: "RISK_KIND_CERTIFICATE", region, nodeId, message }];
  });
}

/** Two authorities may have one name. So their keys have to agree, too, where both nodes tell them. */
function lacksAuthority(judge: MemberReport | undefined, shown: MemberReport | undefined): boolean {
  if (!judge?.authorities.length || !shown?.issuers.length) return false;
  return !shown.issuers.some((issuer, link) =>
    judge.authorities.some((authority, at) => {
      const [needed, held] = [shown.issuerKeys[link], judge.authorityKeys[at]];
      return authority === issuer && (!needed || !held || needed === held);
    }),
  );
}

/** Two members have no link if neither hears the other. It is enough that one of them tells so. */
function lacksLinkBy(reports: ClusterParts["reports"]): (one: string, other: string) => boolean {
  const heard = new Map([...reports].map(([nodeId, report]) => [nodeId, new Set(report.hears)]));
  const hears = (one: string, other: string): boolean | undefined => heard.get(one)?.has(other);
  return (one, other) => {
    const told = [hears(one, other), hears(other, one)];
    return told.includes(false) && !told.includes(true);
  };
}

export function linkRisks({ alive, layout, reports }: ClusterParts): Risk[] {
  const ids = layout.members.map(({ nodeId }) => nodeId).filter((nodeId) => alive.has(nodeId));
  const pairs = pairsOf(ids, lacksLinkBy(reports));
  if (pairs.length === 0) return [];
  const message = `no link between ${someOf(pairs)}, though these nodes run: restart no other node now; "atoll admin status" at one of them says why`;
  return [{ kind: "RISK_KIND_NO_LINK", message }];
}

/** In each step of a move, some replicas have to hear present ones of every region. No third region can pass that on. */
export function cutMoveRisks(view: LayoutView, parts: ClusterParts): Risk[] {
  const { members, moves = [], replicaSets } = view.layout;
  const lacksLink = lacksLinkBy(parts.reports);
  const isIn = (region: string) => (member: number) => view.memberByNumber(member)?.region === region;
  const needs = (one: string, other: string): boolean =>
    moves.some(({ partition, replicas, step }) => {
      const present = replicaSets[partition] ?? [];
      const listening = step === "leave" ? replicas.filter((member) => !present.includes(member)) : replicas;
      return listening.some(isIn(one)) && present.some(isIn(other));
    });
  const running = members.filter(({ nodeId }) => parts.alive.has(nodeId));
  const pairs = pairsOf([...new Set(running.map(({ region }) => region))], (one, other) => {
    const there = aliveIn(other, parts);
    const isCut = aliveIn(one, parts).every((nodeId) => there.every((peer) => lacksLink(nodeId, peer)));
    return isCut && (needs(one, other) || needs(other, one));
  });
  if (pairs.length === 0) return [];
  const message = `a change of the layout stands still, because there is no link between ${someOf(pairs)}: mend the network`;
  return [{ kind: "RISK_KIND_MOVE_STALLED", message }];
}

/** Whether some node of the one region tells that it hears a node of the other. */
export function hearsRegion(one: string, other: string, parts: ClusterParts): boolean {
  const there = aliveIn(other, parts);
  return aliveIn(one, parts).some((nodeId) =>
    parts.reports.get(nodeId)?.hears.some((peer) => there.includes(peer)),
  );
}

function aliveIn(region: string, { alive, layout }: ClusterParts): string[] {
  return layout.members.flatMap((member) =>
    member.region === region && alive.has(member.nodeId) ? [member.nodeId] : [],
  );
}

/** Each new link makes the peer count as alive for some seconds, and writes that never arrive are in no figure of lag. */
export function flapRisks({ layout, reports }: ClusterParts): Risk[] {
  const ids = layout.members.map(({ nodeId }) => nodeId);
  const flaps = (one: string, other: string): boolean => reports.get(one)?.flapping.includes(other) === true;
  const pairs = pairsOf(ids, (one, other) => flaps(one, other) || flaps(other, one));
  if (pairs.length === 0) return [];
  const message = `links between ${someOf(pairs)} fall silent again and again, so writes may not pass: look for a network that loses large packets (MTU), or for a node that stalls`;
  return [{ kind: "RISK_KIND_NO_LINK", message }];
}

/** A member counts as alive for some seconds after it has stalled. Without its report, nobody knows whether it is still being filled. */
export function silenceRisks({ alive, silent }: ClusterParts): Risk[] {
  const ids = [...silent].filter((nodeId) => alive.has(nodeId));
  if (ids.length === 0) return [];
  const message = `no answer in time from ${someOf(ids)}, so the state of the copies there is not known: stop no other node, and ask again`;
  return [{ kind: "RISK_KIND_NO_REPORT", message }];
}

/** Names each pair of members for which `holds` is true. */
function pairsOf(ids: readonly string[], holds: (one: string, other: string) => boolean): string[] {
  return ids.flatMap((one, at) =>
    ids.slice(at + 1).flatMap((other) => (holds(one, other) ? [`${one} and ${other}`] : [])),
  );
}

function someOf(names: readonly string[]): string {
  const rest = names.length - NAMED_MAX;
  return `${names.slice(0, NAMED_MAX).join(", ")}${rest > 0 ? ` (and ${rest} more)` : ""}`;
}
