/** Prints a plan for people, with one line for each action. */

import { batchNameOf } from "./batches.js";
import { lifetimeNameOf } from "./lifetimes.js";
import { listedNameOf, prefixOf } from "./listed-keys.js";
import { type Action, isFault, keyName, namesOf, type Plan, type PlannedFault, REGIONS } from "./plan.js";
import { revisedNameOf } from "./revisions.js";

export function planLines(plan: Plan): string[] {
  const { settings } = plan;
  const offsets = plan.clockOffsetsMs.some((offset) => offset !== 0)
    ? `, clocks ${plan.clockOffsetsMs.join(", ")} ms ahead`
    : "";
  const cores = plan.cores > 1 ? `, ${plan.cores} of them on one host` : "";
  const knobs = Object.entries(plan.knobs).map(([name, value]) => `, ${name} ${value}`);
  return [
    `seed ${plan.seed}: ${plan.regions} ${plan.regions === 1 ? "region" : "regions"} of ${plan.nodesPerRegion}${cores}, ${plan.partitions} partitions with at most ${plan.replicasPerRegion} replicas a region, fsync ${settings.fsync}, at most ${settings.maxSiblings} siblings, row cache ${settings.rowCacheBytes} bytes${knobs.join("")}${offsets}`,
    ...plan.actions.map((action) => `${String(action.atMs).padStart(8)} ms  ${inWords(plan, action)}`),
  ];
}

function inWords(plan: Plan, action: Action): string {
  const at = (index: number): string => nodeId(plan, index);
  if (isFault(action))
    return `fault ${action.fault}, node ${at(action.node)}, peer ${at(action.peer)}, for ${action.forMs} ms, amount ${action.amount}`;
  const sloppy = action.isSloppy ? " sloppy" : "";
  const order = action.isOrdered === true ? " in order" : "";
  const session = action.isOfSession ? " of its session" : "";
  const retries = action.retries.map(({ afterMs, node }) => `, again after ${afterMs} ms at ${at(node)}`);
  const lingers = action.lingersMs > 0 ? `, under way for ${action.lingersMs} ms` : "";
  const how = `at ${at(action.node)}, ${action.level}, ${action.timeoutMs} ms${sloppy}${order}${session}`;
  return `client ${action.client}: ${whatOf(plan, action)} ${how}${contextOf(action)}${lingers}${[...retries, ...readsOf(action, at)].join("")}`;
}

type Operation = Exclude<Action, PlannedFault>;

function whatOf(plan: Plan, action: Operation): string {
  if (action.kind === "lasting" || action.kind === "glance") {
    const lasts = action.kind === "glance" ? "" : ` for ${action.ttlMs} ms`;
    return `${action.kind} ${lifetimeNameOf(action.key)}${lasts}`;
  }
  if (action.kind === "enter" || action.kind === "leave") return `${action.kind} ${listedNameOf(action.key)}`;
  if (action.kind === "scan") {
    const way = action.isReverse ? " backwards" : "";
    return `scan of ${action.type}s ${prefixOf(action.isTagged)}${way}, ${action.pageSize} a page`;
  }
  if (action.kind === "batch" || action.kind === "peek") return `${action.kind} ${batchNameOf(action.key)}`;
  if (action.kind === "backup")
    return `backup of partition ${action.partition}, ${action.nodes.length} times`;
  if (action.kind === "revise") return `${action.step} ${revisedNameOf(action.key)}`;
  if (action.kind === "add-user" || action.kind === "remove-user") return `${action.kind} ${action.key}`;
  if (action.kind === "watch") return `watch ${prefixOf(action.isTagged)}`;
  const isOfCompound = action.kind === "update" || action.kind === "look";
  const keys = isOfCompound ? plan.compounds : plan.keys;
  const index = action.key % Math.max(1, keys.length);
  const key = keys[index];
  const name = key === undefined ? "nothing" : keyName(key, index);
  if (action.kind === "crossing")
    return `at the steps of moves, ${action.readLevel} get after each put of ${name}`;
  if (action.kind === "update") return `${action.deed} ${name} element ${action.element}`;
  const element = action.kind === "look" && !action.isWhole ? ` element ${action.element}` : "";
  return `${action.kind} ${name}${element}`;
}

function contextOf(action: Operation): string {
  return "usesContext" in action && action.usesContext ? " with context" : "";
}

function readsOf(action: Operation, at: (index: number) => string): string[] {
  return "readsAgainAt" in action ? action.readsAgainAt.map((node) => `, then at ${at(node)}`) : [];
}

function nodeId(plan: Plan, index: number): string {
  const at = index % (plan.nodesPerRegion * plan.regions);
  return namesOf(REGIONS[Math.floor(at / plan.nodesPerRegion)] ?? "", at % plan.nodesPerRegion, plan.cores)
    .nodeId;
}
