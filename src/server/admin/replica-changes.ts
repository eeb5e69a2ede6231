/** From which members to which the copies of a partition go. */
import type { Layout, Move } from "../../topology/index.js";

/** By member number. */
interface ReplicaChange {
  /** Those that give their copy up. */
  readonly from: readonly number[];
  /** Those that get one. */
  readonly to: readonly number[];
}

/** The partitions that one member takes over from another one. Ids are those of nodes. */
interface Flow {
  /** Empty: the region gets one more copy. */
  readonly from: string;
  /** Empty: the region keeps one copy less. */
  readonly to: string;
  readonly partitions: number;
}

export function changeOf({ replicaSets }: Layout, { partition, replicas, step }: Move): ReplicaChange {
  const present = replicaSets[partition] ?? [];
  return step === "leave" ? changeBetween(replicas, present) : changeBetween(present, replicas);
}

function changeBetween(before: readonly number[], after: readonly number[]): ReplicaChange {
  return {
    from: before.filter((member) => !after.includes(member)),
    to: after.filter((member) => !before.includes(member)),
  };
}

/** Sums planned moves up, the largest flow first. A member takes the place of another one only within its region. */
export function flowsOf(
  { members, replicaSets }: Layout,
  moves: readonly Pick<Move, "partition" | "replicas">[],
): Flow[] {
  const byNumber = new Map(members.map((member) => [member.number, member]));
  const regionOf = (number: number): string | undefined => byNumber.get(number)?.region;
  const flows = new Map<string, Flow>();
  const count = (giver: number | undefined, taker: number | undefined): void => {
    const [from = "", to = ""] = [giver, taker].map((number) => byNumber.get(number ?? 0)?.nodeId);
    const key = `${giver} ${taker}`;
    flows.set(key, { from, to, partitions: (flows.get(key)?.partitions ?? 0) + 1 });
  };
  for (const { partition, replicas } of moves) {
    const { from, to } = changeBetween(replicaSets[partition] ?? [], replicas);
    const givers = new Set(from);
    for (const taker of to) {
      const giver = from.find((number) => givers.has(number) && regionOf(number) === regionOf(taker));
      if (giver !== undefined) givers.delete(giver);
      count(giver, taker);
    }
    for (const giver of givers) count(giver, undefined);
  }
  return [...flows.values()].sort(
    (a, b) => b.partitions - a.partitions || a.from.localeCompare(b.from) || a.to.localeCompare(b.to),
  );
}
