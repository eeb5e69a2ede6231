/** Asks some replicas of a partition for their durable clocks. The node that asks need not hold the partition. */
import { VersionVector } from "../../causality/index.js";
import type { ChangesBody, RowKey } from "../../codec/index.js";
import type { Environment } from "../environment.js";

/** No survey takes longer. */
export const SURVEY_MS = 2_000;
/** A request for the changes of an empty range is answered with the clock alone. */
const NO_ROWS = { from: "" as RowKey, to: "" as RowKey, isReverse: false };

interface ToldClock {
  readonly clock: VersionVector;
  /** The replica is in the middle of a catch-up. */
  readonly isPartial: boolean;
}

/**
 * Calls back once, with the answers by member, and may do so before it returns. A replica that is away, slow or in doubt has no answer.
 *
 * @param waitsForDisks whether each replica answers only when all that it has taken so far is durable
 */
export function surveyClocks(
  { calls, liveness, timers }: Environment,
  partition: number,
  members: readonly number[],
  done: (answers: ReadonlyMap<number, ToldClock>) => void,
  waitsForDisks = false,
): void {
  const answers = new Map<number, ToldClock>();
  const asked = new Map<number, number>();
  const waiting = new Set(members.filter((member) => liveness.isAlive(member)));
  const settle = (): void => {
    timer.cancel();
    for (const id of asked.values()) calls.cancel(id);
    done(answers);
  };
  const timer = timers.after(SURVEY_MS, settle);
  const answered = (member: number, body: ChangesBody | undefined): void => {
    if (body?.kind === "changes") answers.set(member, { clock: body.clock, isPartial: body.isMore });
    asked.delete(member);
    waiting.delete(member);
    if (waiting.size === 0) settle();
  };
  if (waiting.size === 0) return settle();
  for (const member of [...waiting]) {
    const id = calls.call(
      member,
      "changes-reply",
      (call) => ({
        type: "changes-request",
        id: call,
        partition,
        range: NO_ROWS,
        since: undefined,
        seen: new VersionVector(),
        hasRows: false,
        waitMs: waitsForDisks ? SURVEY_MS : 0,
      }),
      (reply) => answered(member, reply?.body),
    );
    if (waiting.has(member)) asked.set(member, id);
  }
}
