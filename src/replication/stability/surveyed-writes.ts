/**
 * Tells when a replica last had the writes of all its peers, by asking them. A counter expires with the last of its adds, so a replica that
 * removed it while it lacked one would take the earlier adds from all. The last statements of the peers do not prove enough: a peer counts as
 * alive for seconds after a cut, and for as long as a congested line holds its next statement back.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { surveyClocks } from "./clock-survey.js";
import { PastTime } from "./past-time.js";
import { holdsAll, type Statement } from "./statements.js";

/** The pause between two surveys of one partition. */
const PAUSE_MS = 1_000;

type Answers = ReadonlyMap<number, Pick<Statement, "clock">>;

interface Survey {
  readonly time: PastTime;
  readonly answers: Answers;
}

interface Progress {
  /** The time of the last survey whose writes the replica has. */
  reached?: PastTime;
  /** On the monotonic clock. It is infinite while a survey is under way. */
  nextAtMs: number;
  /** The first and the last survey whose writes the replica lacks. One that always lags reaches only the first. */
  awaited: readonly Survey[];
  /** The peers that have not answered the last survey. */
  silent: readonly number[];
}

export class SurveyedWrites {
  readonly #environment: Environment;
  readonly #progress = new WeakMap<PartitionReplica, Progress>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** The replica has all that its peers had at the returned time. It is 0 if no such time is known. */
  untilMs(replica: PartitionReplica, nowMs: number): number {
    const progress = this.#progress.get(replica);
    if (progress === undefined) return 0;
    const { awaited } = progress;
    const reached = awaited.findLast(({ answers }) =>
      [...answers.values()].every((answer) => holdsAll(replica, answer)),
    );
    if (reached !== undefined) {
      progress.reached = reached.time;
      progress.awaited = awaited.slice(awaited.indexOf(reached) + 1);
    }
    return progress.reached?.seenAt(nowMs) ?? 0;
  }

  /** The peers that are away, or have not answered the last survey. */
  waitsFor(replica: PartitionReplica): number[] {
    const { liveness } = this.#environment;
    const silent = this.#progress.get(replica)?.silent ?? [];
    return this.#peersOf(replica).filter((member) => !liveness.isAlive(member) || silent.includes(member));
  }

  /** Asks the peers for their clocks, unless that was just done, or one of them is away. */
  ask(replica: PartitionReplica, nowMs: number): void {
    const { clock, fence, liveness } = this.#environment;
    const progress = this.#progress.get(replica) ?? { nextAtMs: 0, awaited: [], silent: [] };
    if (clock.monotonicMs() < progress.nextAtMs) return;
    const asked = this.#peersOf(replica);
    if (!asked.every((member) => liveness.isAlive(member))) return;
    this.#progress.set(replica, progress);
    progress.nextAtMs = Number.POSITIVE_INFINITY;
    const time = new PastTime(clock, nowMs);
    const answered = (answers: Answers): void => {
      progress.nextAtMs = clock.monotonicMs() + PAUSE_MS;
      progress.silent = this.#peersOf(replica).filter((member) => !answers.has(member));
      // A later layout may have replicas that were not asked.
      if (fence.isBehind || progress.silent.length > 0) return;
      const first = progress.awaited.slice(0, 1).filter((survey) => isStillHeld(survey.answers, answers));
      progress.awaited = [...first, { time, answers }];
    };
    surveyClocks(this.#environment, replica.partition, asked, answered, true);
  }

  /** A former replica counts until it has handed its writes over. */
  #peersOf({ partition }: PartitionReplica): number[] {
    const { replicaPeers, view } = this.#environment;
    return replicaPeers(partition).others.filter((member) => !view.isNewcomer(partition, member));
  }
}

/** Nobody may ever reach a survey if one of its peers has left, or has lost writes since. */
function isStillHeld(earlier: Answers, present: Answers): boolean {
  return [...earlier].every(([member, { clock }]) => present.get(member)?.clock.includes(clock) === true);
}
