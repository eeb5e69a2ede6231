/**
 * Tells when a replica last had the writes of all its peers, by asking them. A counter expires with the last of its adds, so a replica that
 * removed it while it lacked one would take the earlier adds from all. The last statements of the peers do not prove enough: a peer counts as
 * alive for seconds after a cut, and for as long as a congested line holds its next statement back.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { surveyClocks } from "./clock-survey.js";
import { holdsAll, type Statement } from "./statements.js";

/** The pause between two surveys of one partition. */
const PAUSE_MS = 1_000;

interface Survey {
  readonly askedAtMs: number;
  readonly answers: readonly Pick<Statement, "clock">[];
}

interface Progress {
  untilMs: number;
  /** On the monotonic clock. It is infinite while a survey is under way. */
  nextAtMs: number;
  /**
   * The first and the last survey whose writes the replica lacks. One that always lags reaches only the first, and one whose peer has lost
   * writes since reaches only the last.
   */
  awaited: readonly Survey[];
}

export class SurveyedWrites {
  readonly #environment: Environment;
  readonly #progress = new WeakMap<PartitionReplica, Progress>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** The replica has all that its peers had at the returned time, which was given to `ask`. It is 0 if no such time is known. */
  untilMs(replica: PartitionReplica): number {
    const progress = this.#progress.get(replica);
    if (progress === undefined) return 0;
    const { awaited } = progress;
    const reached = awaited.findLast(({ answers }) => answers.every((answer) => holdsAll(replica, answer)));
    if (reached !== undefined) {
      progress.untilMs = reached.askedAtMs;
      progress.awaited = awaited.slice(awaited.indexOf(reached) + 1);
    }
    return progress.untilMs;
  }

  /** Asks the peers for their clocks, unless that was just done, or one of them is away. */
  ask(replica: PartitionReplica, nowMs: number): void {
    const { clock, fence, liveness } = this.#environment;
    const progress = this.#progress.get(replica) ?? { untilMs: 0, nextAtMs: 0, awaited: [] };
    if (clock.monotonicMs() < progress.nextAtMs) return;
    const asked = this.#peersOf(replica);
    if (!asked.every((member) => liveness.isAlive(member))) return;
    this.#progress.set(replica, progress);
    progress.nextAtMs = Number.POSITIVE_INFINITY;
    surveyClocks(this.#environment, replica.partition, asked, (answers) => {
      progress.nextAtMs = clock.monotonicMs() + PAUSE_MS;
      // A later layout may have replicas that were not asked.
      if (fence.isBehind || !this.#peersOf(replica).every((member) => answers.has(member))) return;
      progress.awaited = [
        ...progress.awaited.slice(0, 1),
        { askedAtMs: nowMs, answers: [...answers.values()] },
      ];
    });
  }

  #peersOf({ partition }: PartitionReplica): number[] {
    const { replicaPeers, view } = this.#environment;
    return replicaPeers(partition).others.filter((member) => view.isVoter(partition, member));
  }
}
