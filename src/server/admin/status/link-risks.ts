/**
 * The risks that lie between two members. Both may be alive and well, so that neither tells of anything wrong. But they do not count for
 * each other's quorums, and requests fail once a third member stops. A member that has a link and does not answer is such a risk, too.
 */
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
export function linkRisks({ alive, layout, reports }: ClusterParts): Risk[] {
  const ids = layout.members.map(({ nodeId }) => nodeId).filter((nodeId) => alive.has(nodeId));
  const heard = new Map([...reports].map(([nodeId, report]) => [nodeId, new Set(report.hears)]));
  const hears = (one: string, other: string): boolean | undefined => heard.get(one)?.has(other);
  const pairs = pairsOf(ids, (one, other) => {
    const told = [hears(one, other), hears(other, one)];
    return told.includes(false) && !told.includes(true);
  });
  if (pairs.length === 0) return [];
  const message = `no link between ${someOf(pairs)}, though these nodes run: restart no other node now; "atoll admin status" at one of them says why`;
  return [{ kind: "RISK_KIND_NO_LINK", message }];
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
