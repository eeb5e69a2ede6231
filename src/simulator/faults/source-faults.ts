/**
 * The source of a catch-up is lost for good. The victim is cut off and writes alone. Then the others fetch these writes, and after a few pages the
 * victim loses its disk or is given up. So the others have rows and log entries of dots that no clock will ever reach (rules 7 and 8).
 */
import { readMessagesOf } from "../../codec/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { removeWhileAway } from "./member-faults.js";

const PAGES_MAX = 8;
/** The victim is lost after this time at the latest, because a catch-up may have fewer pages. */
const FETCHED_WITHIN_MS = 3_000;
/** The share of these faults in which the victim loses its disk. In the others, it is given up. */
const WIPED_SHARE = 0.4;
const RESTART_MS = 200;
/** Long enough for an operator to give the victim up. */
const AWAY_MS = 3_000;
/** A replica that has fetched a page restarts within this time after the loss. Replicas close the lost actor meanwhile. */
const HEIR_RESTARTS_WITHIN_MS = 12_000;
const SMALL_PAGES = { "catch-up-page-pointers": 2, "catch-up-page-rows": 2 } as const;

function loseSource(stage: FaultStage, fault: PlannedFault): void {
  const source = nodeOf(stage, fault.node);
  const others = stage.nodes.filter((node) => node !== source);
  stage.during(fault.forMs, cutOff(stage, source, others));
  stage.later(fault.forMs, () =>
    afterPages(stage, source, 1 + (Math.round(1_000 * fault.amount) % PAGES_MAX), (heir) => {
      if (!lose(stage, fault, source) || heir === undefined) return;
      stage.fired(fault);
      if (fault.peer % 2 === 0) return;
      const afterMs = ((100 * fault.amount) % 1) * HEIR_RESTARTS_WITHIN_MS;
      stage.later(afterMs, () => stage.keeper.crash(heir, { loseUnsynced: false }, RESTART_MS));
    }),
  );
}

/** Calls back once, with the node that got the last of so many pages, or with none if they do not come. */
function afterPages(
  stage: FaultStage,
  source: RunningNode,
  pages: number,
  done: (heir: RunningNode | undefined) => void,
): void {
  let left = pages;
  const unwatch = stage.watchFrames((from, to, frame) => {
    if (from !== source.member.number || !isAmidCatchUp(frame) || --left > 0) return;
    unwatch();
    stage.later(0, () => done(stage.nodes.find(({ member }) => member.number === to)));
  });
  stage.later(FETCHED_WITHIN_MS, () => {
    unwatch();
    if (left > 0) done(undefined);
  });
}

function isAmidCatchUp(frame: Buffer): boolean {
  let isAmid = false;
  readMessagesOf(["catch-up-page"], frame, ({ body }) => {
    isAmid ||= body.kind === "log" ? !body.isLast : body.kind === "rows" && body.upTo !== undefined;
  });
  return isAmid;
}

/** Returns false if the source is down already. */
function lose(stage: FaultStage, fault: PlannedFault, source: RunningNode): boolean {
  const isWiped = fault.amount < WIPED_SHARE;
  if (!stage.keeper.crash(source, { loseUnsynced: false }, isWiped ? RESTART_MS : AWAY_MS)) return false;
  if (isWiped) {
    source.host.disk.wipe();
    stage.destroyed(source, "wiped");
  } else removeWhileAway(stage, { ...fault, forMs: AWAY_MS }, true);
  return true;
}

export const SOURCE_FAULTS: readonly FaultKind[] = [
  {
    name: "catch-up-source-lost",
    family: "process",
    summary:
      "a node writes while it is cut off, and loses its disk or is given up when the others have fetched a part of its log",
    forMs: [1_500, 4_000],
    isDestructive: true,
    strandsWrites: true,
    knobs: SMALL_PAGES,
    // Clients can still repeat their requests when the lost actor has been closed.
    settings: { requestIdWindowMs: 40_000 },
    isAloneAmong: ["regions-lost", "sync-source-lost"],
    inject: loseSource,
  },
  {
    name: "sync-source-lost",
    family: "process",
    summary:
      "a node writes while it is cut off for longer than logs are kept, and loses its disk or is given up in the middle of the full sync",
    forMs: [18_000, 24_000],
    isDestructive: true,
    strandsWrites: true,
    knobs: SMALL_PAGES,
    settings: { requestIdWindowMs: 8_000, maxHintWindowMs: 2_000 },
    isAloneAmong: ["regions-lost"],
    inject: loseSource,
  },
];
