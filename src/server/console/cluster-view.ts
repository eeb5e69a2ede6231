/** The state of the cluster as HTML: the verdict, the regions on a map with the delays between them, and each node. */

import type { Layout } from "../../topology/index.js";
import type { ClusterState, MemberState, RegionState } from "../admin/status/cluster-status.js";
import type { MemberReport } from "../admin/status/member-report.js";
import type { Risk } from "../admin/status/risk.js";
import { type Html, html, NOTHING } from "./html.js";
import { MAP, placesOf } from "./world.js";

const [MIB, GIB] = [2 ** 20, 2 ** 30];
/** A delay that people in both regions would notice. */
const SLOW_MS = 1_000;
const SILENT_MS = 5_000;
/** On the map, so that a delay above it is not cut off. */
const ARC_TOP = 3.5;

export function clusterView(state: ClusterState, layout: Layout): Html {
  return html`${verdict(state)}${traffic(state)}${map(state)}${regions(state)}${nodes(state)}${moves(layout)}`;
}

function verdict({ members, regions: all, risks }: ClusterState): Html {
  const alive = members.filter(({ isAlive }) => isAlive).length;
  const holding = all.filter(({ partitions }) => partitions > 0).length;
  const where = `${all.length} ${all.length === 1 ? "region" : "regions"}${holding < all.length ? `, with data in ${holding}` : ""}`;
  if (risks.length === 0)
    return html`<p class="verdict safe" role="status"><b>SAFE</b> ${alive} of ${members.length} nodes in ${where}${untold(members)}</p>`;
  return html`<div class="verdict risk" role="status"><b>AT RISK</b><ul>${risks.map(riskLine)}</ul></div>`;
}

/** A node of an earlier version sends no report. It counts as well, even if it is being filled or hears few others. */
function untold(members: readonly MemberState[]): string {
  const names = members.flatMap(({ isAlive, nodeId, report }) =>
    isAlive && report === undefined ? [nodeId] : [],
  );
  return names.length === 0 ? "" : `; not checked, because of an earlier version: ${names.join(", ")}`;
}

function riskLine({ message }: Risk): Html {
  return html`<li>${message}</li>`;
}

/** The script of the page draws them over time. */
function traffic({ members }: ClusterState): Html {
  const reports = members.flatMap(({ report }) => (report === undefined ? [] : [report]));
  const perSecond = reports.reduce((sum, { operationsPerSecond }) => sum + operationsPerSecond, 0);
  const p99Ms = Math.max(0, ...reports.map((report) => report.p99Ms));
  return html`<data id="traffic" value="${perSecond.toFixed(1)} ${p99Ms.toFixed(2)}"></data>`;
}

function map({ regions: all }: ClusterState): Html {
  const places = placesOf(all.map(({ region }) => region));
  const pairs = all.flatMap((one, at) => all.slice(at + 1).map((other) => [one, other] as const));
  const links = pairs.map(([one, other]) => {
    const [from, to] = [places.get(one.region), places.get(other.region)];
    if (from === undefined || to === undefined) return NOTHING;
    const delay = worstDelay(one, other);
    // Arcs that bend towards the pole cross less of the map's names, and long ones pass above the regions between their ends.
    const [x, middle] = [(from.x + to.x) / 2, (from.y + to.y) / 2];
    const y = Math.max(middle - Math.abs(from.x - to.x) / 4, 2 * ARC_TOP - middle);
    const kind = delay.isSilent ? "silent" : delay.delayMs > SLOW_MS ? "slow" : "well";
    return html`<g class="link ${kind}"><path d="M${from.x} ${from.y}Q${x} ${y} ${to.x} ${to.y}"/><text x="${x}" y="${(y + middle) / 2 - 0.4}">${delay.text}</text></g>`;
  });
  const marks = all.map((region) => {
    const { x, y } = places.get(region.region) ?? { x: 0, y: 0 };
    const kind = region.partitionsWithoutQuorum > 0 ? "silent" : region.partitionsShort > 0 ? "slow" : "well";
    return html`<g class="region ${kind}"><circle cx="${x}" cy="${y}" r="1"/><text x="${x}" y="${y + 2.6}">${region.region}</text></g>`;
  });
  return html`<svg class="map" viewBox="0 0 ${MAP.width} ${MAP.height}" role="img" aria-label="Regions, and how late writes arrive between them"><use href="#land"/>${links}${marks}</svg>`;
}

/** In both directions. */
function worstDelay(
  one: RegionState,
  other: RegionState,
): { readonly isSilent: boolean; readonly delayMs: number; readonly text: string } {
  const delays = [delayFrom(one, other.region), delayFrom(other, one.region)];
  const delayMs = Math.max(...delays.map((delay) => delay?.delayMs ?? 0));
  const silentMs = Math.max(...delays.map((delay) => delay?.silentMs ?? 0));
  const isSilent = silentMs > SILENT_MS;
  return {
    isSilent,
    delayMs,
    text: isSilent ? `cut ${duration(silentMs)}` : delayMs === 0 ? "" : duration(delayMs),
  };
}

function delayFrom(region: RegionState, writer: string): RegionState["delays"][number] | undefined {
  return region.delays.find((delay) => delay.region === writer);
}

function regions({ regions: all }: ClusterState): Html {
  const rows = all.map(
    (region) =>
      html`<tr><th scope="row">${region.region}</th><td>${region.nodesAlive} of ${region.nodes}</td><td>${region.partitionsShort} of ${region.partitions}</td><td>${region.partitionsWithoutQuorum}</td>${all.map((writer) => delayCell(region, writer.region))}</tr>`,
  );
  const writers = all.map(({ region }) => html`<th scope="col">from ${region}</th>`);
  return html`<h2>Regions</h2><div class="scroll" role="region" aria-label="Regions" tabindex="0"><table><thead><tr><th scope="col">region</th><th scope="col">nodes alive</th><th scope="col">lack copies</th><th scope="col">lack a quorum</th>${writers}</tr></thead><tbody>${rows}</tbody></table></div><p class="note">The last columns tell how late writes arrived in the last minute, at most.</p>`;
}

function delayCell(region: RegionState, writer: string): Html {
  const delay = delayFrom(region, writer);
  if (delay === undefined) return html`<td>-</td>`;
  if (delay.silentMs > SILENT_MS) return html`<td class="bad">nothing for ${duration(delay.silentMs)}</td>`;
  return html`<td>${delay.delayMs === 0 ? "-" : duration(delay.delayMs)}</td>`;
}

const NODE_COLUMNS = [
  ...["node", "region", "state", "operations/s", "p50", "p99", "partitions", "data", "disk free"],
  ...["disk write", "kept for others", "version"],
].map((title) => html`<th scope="col">${title}</th>`);

function nodes({ members }: ClusterState): Html {
  return html`<h2>Nodes</h2><div class="scroll" role="region" aria-label="Nodes" tabindex="0"><table><thead><tr>${NODE_COLUMNS}</tr></thead><tbody>${members.map(nodeRow)}</tbody></table></div>`;
}

function nodeRow({ isAlive, nodeId, region, report }: MemberState): Html {
  const name = html`<th scope="row">${nodeId}</th><td>${region}</td>`;
  if (report === undefined)
    return html`<tr>${name}<td class="${isAlive ? "" : "bad"}">${isAlive ? "alive" : "away"}</td><td colspan="9"></td></tr>`;
  const catching = report.partitionsCatchingUp === 0 ? "" : `, ${report.partitionsCatchingUp} catching up`;
  const state = report.state === "READY" ? "ready" : report.state.toLowerCase().replace("_", " ");
  const cells = [
    report.operationsPerSecond.toFixed(report.operationsPerSecond < 10 ? 1 : 0),
    report.p50Ms === 0 ? "-" : duration(report.p50Ms),
    report.p99Ms === 0 ? "-" : duration(report.p99Ms),
    `${report.partitionsHeld}${catching}`,
    size(report.dataBytes),
    report.diskTotalBytes === 0 ? "-" : size(report.diskFreeBytes),
    report.commitMs === 0 ? "-" : duration(report.commitMs),
    keptText(report),
    report.version,
  ];
  return html`<tr>${name}<td class="${state === "ready" ? "" : "bad"}">${state}</td>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`;
}

function moves({ moves: moving = [], partitionCount, version }: Layout): Html {
  if (moving.length === 0)
    return html`<h2>Layout</h2><p>Version ${version}, with ${partitionCount} partitions. Nothing is moving.</p>`;
  const count = (step: (typeof moving)[number]["step"]): number =>
    moving.filter((move) => move.step === step).length;
  const [copy, both, leave] = [count("copy"), count("both"), count("leave")];
  return html`<h2>Layout</h2><p>Version ${version}. ${moving.length} of ${partitionCount} partitions are moving: ${copy} copy their data, ${both} are served by old and new nodes, ${leave} by the new ones.</p><progress max="${3 * moving.length}" value="${both + 2 * leave}"></progress>`;
}

function duration(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  return ms < 60_000 ? `${(ms / 1_000).toFixed(1)} s` : `${Math.round(ms / 60_000)} min`;
}

function size(bytes: number): string {
  return bytes < GIB ? `${(bytes / MIB).toFixed(1)} MiB` : `${(bytes / GIB).toFixed(1)} GiB`;
}

/** Hints, and copies of sloppy writes. */
function keptText({ copiesHeld, hintsPending }: MemberReport): string {
  const writes = copiesHeld.reduce((sum, { count }) => sum + count, hintsPending);
  return writes === 0 ? "-" : `${writes} writes`;
}
