/**
 * Finds out which dots a replica must hold so that a read of its rows misses no write that was acknowledged before. It asks all
 * replicas that can be reached for their clocks. In its own region so many have to answer that each write that a quorum there
 * acknowledged is among what they hold.
 */
import { VersionVector } from "../../causality/index.js";
import type { ChangesBody, RowKey } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";

const ANSWER_MS = 2_000;
/** The question is for the clock alone. */
const NO_ROWS = { from: "" as RowKey, to: "" as RowKey, isReverse: false };

const BEHIND = failure(
  "NOT_READY",
  "this node is about to get a later layout; nothing was read: try again, or at another node",
);

/** What the replicas have answered. */
export interface Acknowledged {
  readonly dots: VersionVector;
  /** So few replicas of these regions have answered that the dots may lack writes which a quorum there acknowledged. */
  readonly unheardRegions: readonly string[];
  /** Another replica of this region has answered, and is not in the middle of a catch-up. */
  readonly hasWholeNeighbour: boolean;
}

/** May call back before it returns. */
export function acknowledgedWrites(
  environment: Environment,
  { partition }: PartitionReplica,
  done: (acknowledged: Acknowledged | Failure) => void,
): void {
  const { calls, liveness, timers } = environment;
  const { others } = environment.replicaPeers(partition);
  const dots = new VersionVector();
  const heard = new Set<number>();
  const whole = new Set<number>();
  const asked = new Map<number, number>();
  const waiting = new Set(others.filter((member) => liveness.isAlive(member)));
  const settle = (): void => {
    timer.cancel();
    for (const id of asked.values()) calls.cancel(id);
    const { fence, self, view } = environment;
    // In the later layout, writes may be acknowledged by replicas that were not asked (rule 25).
    if (fence.isBehind) return done(BEHIND);
    const unheard = new Set<string>();
    for (const set of view.levelSets(partition))
      for (const [region, members] of set) {
        const needed = members.length - Math.floor(members.length / 2);
        const known = members.filter((member) => member === self.number || heard.has(member)).length;
        if (known >= needed) continue;
        if (region === self.region) return done(tooFew(needed, known, liveness.isDiscovering));
        unheard.add(region);
      }
    const hasWholeNeighbour = view.replicasIn(partition, self.region).some((member) => whole.has(member));
    done({ dots, unheardRegions: [...unheard].sort(), hasWholeNeighbour });
  };
  const timer = timers.after(ANSWER_MS, settle);
  const answered = (member: number, body: ChangesBody | undefined): void => {
    if (body?.kind === "changes") {
      heard.add(member);
      if (!body.isMore) whole.add(member);
      for (const [actor, counter] of body.clock.entries())
        if (!body.clock.isClosed(actor)) dots.raise(actor, counter);
    }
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
        waitMs: 0,
      }),
      (reply) => answered(member, reply?.body),
    );
    if (waiting.has(member)) asked.set(member, id);
  }
}

function tooFew(needed: number, known: number, isDiscovering: boolean): Failure {
  return failure(
    isDiscovering ? "NOT_READY" : "QUORUM_UNAVAILABLE",
    `${known} replicas of the partition can be asked in this region, and ${needed} must be, or acknowledged writes may be missing; nothing was read: try another region, or again once their nodes are back`,
    { required: String(needed), alive: String(known) },
  );
}
