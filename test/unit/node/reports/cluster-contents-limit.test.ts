/** What a node says of a cluster that has more buckets than a list takes. */
import { expect, it } from "vitest";
import { BUCKETS_MAX } from "../../../../src/codec/index.js";
import { ClusterContents, type FoundBuckets } from "../../../../src/node/reports/cluster-contents.js";
import type { MemberReports } from "../../../../src/node/reports/member-reports.js";
import type { PartitionReplica } from "../../../../src/replica/index.js";
import type { Environment } from "../../../../src/replication/index.js";
import { keysOf, ListedRows } from "../listed-rows.js";

const PARTITIONS = 100;
const BUCKETS_EACH = BUCKETS_MAX / PARTITIONS + 1;

/** The first node holds this many partitions, and a second one has the rest. */
function foundWith(ownPartitions: number): FoundBuckets | undefined {
  const disk = new ListedRows();
  const replicas = Array.from({ length: PARTITIONS }, (_, partition) => {
    const rowKeys = Array.from({ length: BUCKETS_EACH }, (_, at) => keysOf(`b${partition}-${at}`, 1));
    return [
      partition,
      { ...disk.replica(rowKeys.flat()), partition, isHeld: true } as PartitionReplica,
    ] as const;
  });
  let hear = (_answers: Map<string, Buffer>): void => {};
  const environment = {
    self: { region: "eu" },
    view: { layout: { partitionCount: PARTITIONS, members: [] } },
    replicaPeers: () => [],
    links: {
      generationOf: () => 0,
      answer: (_to: number, _generation: number, { bytes }: { bytes: Buffer }) =>
        hear(new Map([["n2", bytes]])),
    },
  } as unknown as Environment;
  const gather: MemberReports["gather"] = (_members, _request, _timeoutMs, done) => {
    hear = done;
    nodeOf(replicas.slice(ownPartitions)).serve(1, 1);
  };
  const nodeOf = (held: typeof replicas): ClusterContents =>
    new ClusterContents(environment, { gather } as MemberReports, new Map(held));
  let answer: FoundBuckets | undefined;
  nodeOf(replicas.slice(0, ownPartitions)).ask(1_000, (_error, found) => {
    answer = found;
  });
  disk.settle();
  return answer;
}

it.each([
  ["the search of one node", PARTITIONS],
  ["the searches of two nodes together", PARTITIONS / 2],
])("calls no partition searched and no size exact if the limit ends %s", (_what, ownPartitions) => {
  const found = foundWith(ownPartitions);
  expect(found?.contents.length).toBe(BUCKETS_MAX);
  expect(found?.partitionsUnsearched).toBe(PARTITIONS);
  expect(found?.contents.every(({ isEstimated }) => isEstimated)).toBe(true);
});
