/** Finds nodes that admit other clients than the rest does. Each node has these settings for itself, so one that joins may lack them. */
import type { Member } from "../../../topology/index.js";
import type { ClusterParts, Risk } from "./risk.js";

export function signInRisks(parts: ClusterParts): Risk[] {
  return [...openNodeRisks(parts), ...firstReleaseRisks(parts), ...jwtRisks(parts), ...jwtKeyRisks(parts)];
}

/** What lets a node refuse strangers, and what it means if the node lacks it while others have it. */
const GUARDS = [
  {
    field: "auth",
    lack: 'anybody can read and change all data through this node, while others require users: set "auth: required"',
  },
  {
    field: "clientCertificates",
    lack: 'this node admits clients without a certificate, while others require one: set "tls.client_ca"',
  },
] as const;

/** Every node forwards requests, so one that is less guarded than the others opens all data. */
function openNodeRisks({ layout, reports }: ClusterParts): Risk[] {
  return GUARDS.flatMap(({ field, lack }) => {
    const settingOf = ({ nodeId }: Member): string | undefined => reports.get(nodeId)?.[field];
    if (!layout.members.some((member) => settingOf(member) === "required")) return [];
    return layout.members
      .filter((member) => settingOf(member) === "optional")
      .map(({ nodeId, region }): Risk => {
        const message = `${nodeId}: ${lack} there, and restart it`;
        return { kind: "RISK_KIND_OPEN_NODE", region, nodeId, message };
      });
  });
}

/** The first release has none of the guards, and sends no report that would say so. */
function firstReleaseRisks({ firstRelease, layout, reports }: ClusterParts): Risk[] {
  const isGuarded = [...reports.values()].some((report) =>
    GUARDS.some(({ field }) => report[field] === "required"),
  );
  if (!isGuarded) return [];
  return layout.members
    .filter(({ nodeId }) => firstRelease.has(nodeId))
    .map(({ nodeId, region }): Risk => {
      const message = `${nodeId}: this node runs the first release, which admits every client, while others require users or certificates: upgrade it, and give it their settings`;
      return { kind: "RISK_KIND_OPEN_NODE", region, nodeId, message };
    });
}

/** A client uses all nodes of its region. Regions may differ on purpose. */
function jwtRisks({ layout, reports }: ClusterParts): Risk[] {
  const takesJwts = ({ nodeId }: Member): boolean | undefined => reports.get(nodeId)?.takesJwts;
  const regions = new Set(layout.members.filter(takesJwts).map(({ region }) => region));
  return layout.members
    .filter((member) => regions.has(member.region) && takesJwts(member) === false)
    .map(({ nodeId, region }): Risk => {
      const message = `${nodeId}: this node refuses the JWTs that others of ${region} accept: give it their settings "jwt", and restart it`;
      return { kind: "RISK_KIND_SIGN_IN", region, nodeId, message };
    });
}

function jwtKeyRisks({ layout, reports }: ClusterParts): Risk[] {
  return layout.members
    .filter(({ nodeId }) => reports.get(nodeId)?.lacksJwtKeys)
    .map(({ nodeId, region }): Risk => {
      const message = `${nodeId}: this node refuses all JWTs, because its file jwt.keys cannot be used: mend the file; the node's log says what is wrong`;
      return { kind: "RISK_KIND_SIGN_IN", region, nodeId, message };
    });
}
