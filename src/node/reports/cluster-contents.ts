/**
 * Finds the buckets of the whole cluster. A small bucket lies in few partitions, so a node that lacks some of them asks other members, and
 * joins what all have found.
 */
import {
  BUCKETS_MAX,
  ByteReader,
  type ByteWriter,
  CodecError,
  FEATURES,
  written,
} from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { mayCoordinate, type PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../../replication/index.js";
import type { Member } from "../../topology/index.js";
import { type BucketContents, bucketContents } from "./bucket-contents.js";
import type { MemberReports } from "./member-reports.js";
import { SharedRead } from "./shared-read.js";

/** The buckets that have data. */
export interface FoundBuckets {
  readonly contents: readonly BucketContents[];
  /** The number of partitions that no node has searched, or of all partitions if the list is cut off. Buckets may be missing unless it is 0. */
  readonly partitionsUnsearched: number;
}

/** What one node has found. Its rows and bytes are estimates for the whole cluster. */
interface Search {
  readonly partitions: readonly number[];
  readonly contents: readonly BucketContents[];
}

type Done = (error: Error | undefined, found: FoundBuckets | undefined) => void;

/** Name, type, rows and bytes take one byte or more each. */
const ENTRY_BYTES_MIN = 4;

export class ClusterContents {
  readonly #environment: Environment;
  readonly #reports: MemberReports;
  readonly #replicas: ReadonlyMap<number, PartitionReplica>;
  readonly #own = new SharedRead<Search>((done) => {
    const replicas = this.#filledReplicas();
    bucketContents(replicas, this.#environment.view.layout.partitionCount, (error, contents) => {
      // A partition that has left the node meanwhile was being emptied while it was searched.
      const partitions = replicas.filter(({ isHeld }) => isHeld).map(({ partition }) => partition);
      done(error, { partitions, contents });
    });
  });

  constructor(
    environment: Environment,
    reports: MemberReports,
    replicas: ReadonlyMap<number, PartitionReplica>,
  ) {
    this.#environment = environment;
    this.#reports = reports;
    this.#replicas = replicas;
  }

  /** Searches the own partitions. Meanwhile it asks the own region, and then the others, for as long as partitions are left. */
  ask(timeoutMs: number, done: Done): void {
    const { self, view } = this.#environment;
    const isNear = ({ region }: Member): boolean => region === self.region;
    const isFar = (member: Member): boolean => !isNear(member);
    const partMs = view.layout.members.some(isFar) ? timeoutMs / 2 : timeoutMs;
    const takeOthers = this.#beginOwn(done);
    this.#askMembers(isNear, [], partMs, (near) => this.#askMembers(isFar, near, partMs, takeOthers));
  }

  /** Like `ask`, for a node that asks nobody any more. */
  askSelf(done: Done): void {
    this.#beginOwn(done)([]);
  }

  /** Returns the function that takes the searches of other members. `done` is called once those and the own one are there. */
  #beginOwn(done: Done): (others: readonly Search[]) => void {
    let own: Search | undefined;
    let others: readonly Search[] | undefined;
    const answer = (): void => {
      if (own === undefined || others === undefined) return;
      const contents = others.length === 0 ? own.contents : joined([own, ...others]);
      if (contents.length >= BUCKETS_MAX) return done(undefined, this.#cutOff(contents));
      done(undefined, { contents, partitionsUnsearched: this.#countLeft(own.partitions, others) });
    };
    this.#own.ask((error, search) => {
      if (error !== undefined) return done(error, undefined);
      own = search;
      answer();
    });
    return (searches) => {
      others = searches;
      answer();
    };
  }

  serve(from: number, id: number): void {
    const { links } = this.#environment;
    const generation = links.generationOf(from);
    this.#own.ask((error, search) => {
      const isFound = error === undefined && search !== undefined;
      const bytes = isFound ? written((writer) => writeSearch(writer, search)) : Buffer.alloc(0);
      links.answer(from, generation, { type: "report-reply", id, bytes });
    });
  }

  /** Calls back with `known` and the searches of these members. It asks nobody if no partition is left. */
  #askMembers(
    isMeant: (member: Member) => boolean,
    known: readonly Search[],
    timeoutMs: number,
    done: (searches: readonly Search[]) => void,
  ): void {
    const { liveness, self, view } = this.#environment;
    const own = this.#filledReplicas().map(({ partition }) => partition);
    if (this.#countLeft(own, known) === 0) return done(known);
    const isAble = ({ number }: Member): boolean =>
      number !== self.number && liveness.isAlive(number) && liveness.featuresOf(number) >= FEATURES.contents;
    const request = (id: number) => ({ type: "contents-request", id }) as const;
    this.#reports.gather(view.layout.members.filter(isMeant).filter(isAble), request, timeoutMs, (answers) =>
      done([...known, ...[...answers.values()].flatMap((bytes) => decodeSearch(bytes) ?? [])]),
    );
  }

  /** A search does not tell in which partition it reached the limit, so any partition may have further buckets and rows. */
  #cutOff(contents: readonly BucketContents[]): FoundBuckets {
    return {
      contents: contents.map((each) => ({ ...each, isEstimated: true })),
      partitionsUnsearched: this.#environment.view.layout.partitionCount,
    };
  }

  #countLeft(own: readonly number[], others: readonly Search[]): number {
    const { partitionCount } = this.#environment.view.layout;
    const searched = [...own, ...others.flatMap(({ partitions }) => partitions)];
    return partitionCount - new Set(searched.filter((partition) => partition < partitionCount)).size;
  }

  /** A replica that is still being filled would make the buckets look smaller. */
  #filledReplicas(): PartitionReplica[] {
    const { replicaPeers } = this.#environment;
    return [...this.#replicas.values()].filter(({ doubt, partition }) =>
      mayCoordinate(doubt, replicaPeers(partition)),
    );
  }
}

/** The mean of the estimates. Each one counts by the partitions that it rests on, also where it has not found the bucket. */
function joined(searches: readonly Search[]): BucketContents[] {
  const searched = searches.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const sums = new Map<string, BucketContents>();
  for (const { contents, partitions } of searches)
    for (const { bucket, bytes, rows, type } of contents) {
      const name = `${type}/${bucket}`;
      const sum = sums.get(name) ?? { bytes: 0, rows: 0 };
      const weight = partitions.length / Math.max(1, searched);
      const added = { rows: sum.rows + rows * weight, bytes: sum.bytes + bytes * weight };
      if (sums.has(name) || sums.size < BUCKETS_MAX)
        sums.set(name, { bucket, type, ...added, isEstimated: true });
    }
  return [...sums.values()]
    .map((sum) => ({ ...sum, rows: Math.max(1, Math.round(sum.rows)), bytes: Math.round(sum.bytes) }))
    .sort((one, other) => (one.bucket < other.bucket ? -1 : 1));
}

function writeSearch(writer: ByteWriter, { contents, partitions }: Search): void {
  writer.varint(partitions.length);
  for (const partition of partitions) writer.varint(partition);
  writer.varint(contents.length);
  for (const { bucket, bytes, rows, type } of contents) {
    writer.bytes(Buffer.from(bucket));
    writer.uint8(type);
    writer.varint(rows);
    writer.varint(bytes);
  }
}

/** Undefined if the bytes are empty or damaged. A type that only a later version knows is left out. */
function decodeSearch(encoded: Buffer): Search | undefined {
  try {
    const reader = new ByteReader(encoded);
    const partitions = Array.from({ length: reader.count(1) }, () => reader.varint());
    const contents: BucketContents[] = [];
    for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--) {
      const [bucket, number] = [reader.bytes().toString(), reader.uint8()];
      const [rows, bytes] = [reader.varint(), reader.varint()];
      const type = Object.values(DataType).find((known) => known === number);
      if (type !== undefined) contents.push({ bucket, type, rows, bytes, isEstimated: true });
    }
    return { partitions, contents };
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}
