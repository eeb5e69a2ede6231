/** Reads one key from each of its replicas, so that people can compare them. Nothing is repaired. */
import { VersionVector } from "../../causality/index.js";
import { encodeRowKey, type RangeBody, type RowKey, rowKeysBelow } from "../../codec/index.js";
import type { LiveDot } from "../../crdt/index.js";
import { readRange } from "../../replica/index.js";
import type { Environment, KeyAddress } from "../../replication/index.js";

/** Of a set or a map. All replicas send as many, so this bounds what one look costs the cluster. */
const ROWS_MAX = 100;

/** What one replica has of a key. */
export interface ReplicaCopy {
  readonly nodeId: string;
  readonly region: string;
  /** `silent`: it is away, or did not answer. `refused`: a record is damaged, or it still catches up. */
  readonly state: "read" | "silent" | "refused";
  /**
   * What is alive in each row of the key, deletes of registers among it. A set has a row for each member, a map one for each
   * leaf, and other keys have one. A row that is not listed has nothing alive.
   */
  readonly rows: ReadonlyMap<RowKey, readonly LiveDot[]>;
}

export interface KeyCopies {
  /** In the order of the layout. */
  readonly copies: readonly ReplicaCopy[];
  /** Whether there are more rows. Those that are listed can be compared: every replica that was read has covered them. */
  readonly hasMore: boolean;
}

export const NO_COPIES: KeyCopies = { copies: [], hasMore: false };

/** Calls back after `timeoutMs` at the latest. */
export function readCopies(
  environment: Environment,
  { bucket, key, type }: KeyAddress,
  timeoutMs: number,
  done: (copies: KeyCopies) => void,
): void {
  const { calls, liveness, self, timers, view } = environment;
  const partition = view.partitionOf(bucket, key);
  const members = view.layout.members.filter(({ number }) => view.isReplica(partition, number));
  const question = {
    range: rowKeysBelow(encodeRowKey(type, bucket, key)),
    limit: ROWS_MAX,
    // Coordinators need it to tell what a replica has missed. Here people look at the rows themselves.
    against: new VersionVector(),
  };
  const answers = new Map<number, RangeBody>();
  const waiting = new Set<number>();
  let open = 1;
  let isOver = false;
  const finish = (): void => {
    if (isOver) return;
    isOver = true;
    timer.cancel();
    for (const id of waiting) calls.cancel(id);
    const upTo = [...answers.values()]
      .flatMap((body) => (body.kind === "rows" ? (body.upTo ?? []) : []))
      .sort()[0];
    const copies = members.map(({ nodeId, number, region }) => ({
      nodeId,
      region,
      ...copyOf(answers.get(number), upTo),
    }));
    done({ copies, hasMore: upTo !== undefined });
  };
  const answered = (member: number, body: RangeBody | undefined): void => {
    if (body !== undefined) answers.set(member, body);
    if (--open === 0) finish();
  };
  const timer = timers.after(timeoutMs, finish);
  for (const { number } of members) {
    if (number === self.number) {
      const replica = environment.replica(partition);
      if (replica === undefined) continue;
      open++;
      readRange(replica, question, (body) => answered(number, body));
      continue;
    }
    if (!liveness.isAlive(number)) continue;
    open++;
    const id = calls.call(
      number,
      "range-reply",
      (newId) => ({ type: "range-request", id: newId, partition, ...question }),
      (reply, callId) => {
        waiting.delete(callId);
        // The request has no digest that a page could be the same as.
        answered(number, reply?.body.kind === "same" ? undefined : reply?.body);
      },
    );
    waiting.add(id);
  }
  if (--open === 0) finish();
}

/** @param upTo the end of the shortest answer: beyond it, a row that is not listed may be there all the same */
function copyOf(body: RangeBody | undefined, upTo: RowKey | undefined): Pick<ReplicaCopy, "rows" | "state"> {
  if (body === undefined) return { state: "silent", rows: new Map() };
  if (body.kind === "refused") return { state: "refused", rows: new Map() };
  const covered = body.rows.filter(
    ({ live, rowKey }) => live.length > 0 && (upTo === undefined || rowKey <= upTo),
  );
  return { state: "read", rows: new Map(covered.map(({ live, rowKey }) => [rowKey, live])) };
}
