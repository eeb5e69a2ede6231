/** Checks that apply whenever a client is told that something was written, of any type. */
import { actorMember, type Hlc } from "../../causality/index.js";
import type { Outcome } from "../../replication/index.js";
import type { LayoutView } from "../../topology/index.js";
import type { ClusterProcesses } from "../cluster/cluster-processes.js";
import { checkCopied } from "../invariants/copies.js";
import { checkDurable } from "../invariants/durability.js";
import { checkLevel } from "../invariants/levels.js";
import type { LayoutVersions, MoveChecks } from "../invariants/moves.js";
import { checkStampAboveHeard } from "../invariants/stamps.js";
import type { CopyLedger } from "../ledgers/copy-ledger.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { DiskLayouts } from "../ledgers/disk-layouts.js";
import type { DotLedger } from "../ledgers/dot-ledger.js";
import type { ToldWatch } from "../ledgers/told-watch.js";
import type { PlannedCall } from "../plan/plan.js";

/** The state in which the first attempt of a request found its node. */
export interface FirstAttempt {
  readonly member: number;
  /** The layout, if all nodes went by it, and no partition was moving. */
  readonly layout: number | undefined;
  readonly versions: LayoutVersions;
  /** The highest stamp that other nodes had told it by then. */
  readonly heard: Hlc;
}

/** What is known of a run from its disks and links. */
export interface Disks {
  readonly clocks: DiskClocks;
  readonly copies: CopyLedger;
  readonly dots: DotLedger;
  readonly layouts: DiskLayouts;
  readonly moves: MoveChecks;
  readonly told: ToldWatch;
}

type Processes = Pick<ClusterProcesses, "isLinked" | "isRunning">;

export class WriteChecks {
  readonly #disks: Disks;
  readonly #processes: Processes;

  constructor(disks: Disks, processes: Processes) {
    this.#processes = processes;
    this.#disks = disks;
  }

  attempted(member: number, layout: number | undefined, versions: LayoutVersions): FirstAttempt {
    return { member, layout, versions, heard: this.#disks.told.heardBy(member) };
  }

  /** @param only the first attempt if there was no other; a retry may have been answered with a much older dot */
  written(
    requestId: string,
    { isSloppy, level }: Pick<PlannedCall, "isSloppy" | "level">,
    { acksReceived, context, fallbackAcks, hlc }: Outcome & { kind: "written" },
    only: FirstAttempt | undefined,
    view: LayoutView,
  ): void {
    const { clocks, copies, dots, layouts, moves } = this.#disks;
    const [dot, other] = dots.mintedBy(requestId);
    // Either nothing had to be done, or a disk was lost and it is not known which dot the client was told, if any.
    if (dot === undefined || other !== undefined || clocks.isLost(dot.partition, dot)) return;
    const author = actorMember(dot.actor);
    // A retry cannot ask a removed member for the first attempt. If it finds nothing to do, its answer is not about that dot.
    const isOfRetryAlone = only === undefined && context.length === 0 && hlc !== dot.hlc;
    if (isOfRetryAlone && layouts.latest?.members.every(({ number }) => number !== author)) return;
    // A forwarded write and a retry may have been decided elsewhere, and earlier.
    const isLinked = (peer: number): boolean =>
      only?.member === author && this.#processes.isLinked(author, peer);
    checkDurable(clocks, dot.partition, dot, acksReceived, isLinked);
    checkCopied(copies, dot.partition, dot, { isSloppy, fallbackAcks });
    if (!isSloppy && only?.layout === view.layout.version) {
      const regions = [...view.replicaSetByRegion(dot.partition).values()];
      const hasIt = (member: number): boolean => clocks.hasHeld(member, dot.partition, dot);
      checkLevel(
        dot.partition,
        dot,
        level,
        regions.map((members) => members.map(hasIt)),
      );
    }
    // If the author of a forwarded write ends before it has answered, another replica answers, perhaps by the quorum of another region.
    const isTakenOver =
      only?.member !== author &&
      !(clocks.hasHeld(author, dot.partition, dot) && this.#processes.isRunning(dot.actor));
    if (!isSloppy && only !== undefined && !isTakenOver && layouts.latest !== undefined)
      moves.acknowledged(
        { partition: dot.partition, dot, level, acks: acksReceived },
        layouts.latest,
        only.versions,
      );
    if (only?.member === author) checkStampAboveHeard(hlc, only.heard);
  }
}
