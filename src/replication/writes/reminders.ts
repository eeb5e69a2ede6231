/**
 * Reminds replicas of a write that has waited for them for unusually long. A relay may have failed with the delta, or a message was lost. Anti-entropy
 * would take seconds, and the write would time out although its replicas are well. A reminder names the dot, and a replica that lacks it fetches it.
 *
 * On a full line, deltas are late and not lost, and fetching them again would make the line collapse. So a reminder must not overtake its delta. It
 * cannot on the link that the delta has taken. The replicas behind a relay are reminded only once that relay has the write, or has fallen silent.
 */
import { type AckEntry, FEATURES } from "../../codec/index.js";
import type { DeltaSender } from "../deltas/sender.js";
import type { Environment } from "../environment.js";
import type { QuorumTracker } from "../operations/quorum.js";

/** A write waits for this long, beyond two round trips, before the first reminder and between later ones. */
export const REMIND_AFTER_MS = 200;
/** A relay has fallen silent if a neighbour was heard so much later than it. This is more than lies between two heartbeats. */
const SILENT_MS = 600;

export class Reminders {
  readonly #environment: Environment;
  readonly #sender: DeltaSender;
  /** By partition and member, on the monotonic clock. One reminder serves all writes of a partition. */
  readonly #sentAtMs = new Map<number, Map<number, number>>();

  constructor(environment: Environment, sender: DeltaSender) {
    this.#environment = environment;
    this.#sender = sender;
  }

  /** The write with this last dot has waited since `sinceMs`. */
  remind({ actor, counter, partition }: AckEntry, tracker: QuorumTracker, sinceMs: number): void {
    const { clock, counters, links, liveness, self } = this.#environment;
    // Others can fetch only what is durable here.
    if (!tracker.hasSucceeded(self.number)) return;
    const nowMs = clock.monotonicMs();
    const sentAtMs = this.#sentAtMs.get(partition) ?? new Map<number, number>();
    // A write that has its count and still waits may need a replica that is free of doubt.
    for (const member of tracker.isSatisfied ? tracker.unvouched : tracker.needed) {
      if (member === self.number) continue;
      const waitedMs = nowMs - Math.max(sinceMs, sentAtMs.get(member) ?? sinceMs);
      if (waitedMs < REMIND_AFTER_MS + 2 * liveness.roundTripMs(member)) continue;
      if (!liveness.isAlive(member) || liveness.featuresOf(member) < FEATURES.reminders) continue;
      if (this.#mayOvertake(partition, member, tracker)) continue;
      this.#sentAtMs.set(partition, sentAtMs.set(member, nowMs));
      // Of a replica that has acknowledged the write, only the statement is missing.
      const awaited = tracker.hasSucceeded(member) ? 0 : counter;
      if (links.send(member, { type: "reminder", partition, actor, counter: awaited }))
        counters.add("write_reminders");
    }
  }

  /** Whether the delta may still be on its way to the relay of this member. */
  #mayOvertake(partition: number, member: number, tracker: QuorumTracker): boolean {
    const { links, liveness, self, view } = this.#environment;
    const region = view.memberByNumber(member)?.region ?? self.region;
    if (region === self.region) return false;
    const relay = this.#sender.relayAmong(view.replicasIn(partition, region)) ?? member;
    if (relay === member || tracker.hasSucceeded(relay)) return false;
    return (
      links.isReceiving(relay) ||
      liveness.health(relay).silentMs - liveness.health(member).silentMs < SILENT_MS
    );
  }
}
