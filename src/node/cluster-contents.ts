/**
 * Finds the buckets of the whole cluster. A small bucket lies in few partitions, so a node that lacks some of them asks other members, and
 * joins what all have found.
 */
import { ByteReader, type ByteWriter, CodecError, FEATURES, written } from "../codec/index.js";
import { DataType } from "../crdt/index.js";
import type { PartitionReplica } from "../replica/index.js";
import type { Environment } from "../replication/index.js";
import type { Member } from "../topology/index.js";
import { BUCKETS_MAX, type BucketContents, bucketContents } from "./bucket-contents.js";
import type { MemberReports } from "./member-reports.js";
import { SharedRead } from "./shared-read.js";

/** What one node has found. Its rows and bytes are estimates for the whole cluster. */
interface Search {
  /** How many partitions the node has searched. */
  readonly partitions: number;
  readonly contents: readonly BucketContents[];
}

type Done = (error: Error | undefined, contents: readonly BucketContents[]) => void;

/** Name, type, rows and bytes take one byte or more each. */
const ENTRY_BYTES_MIN = 4;

export class ClusterContents {
  readonly #environment: Environment;
  readonly #reports: MemberReports;
  readonly #replicas: ReadonlyMap<number, PartitionReplica>;
  readonly #own = new SharedRead<Search>((done) => {
    const replicas = this.#filledReplicas();
    bucketContents(replicas, this.#environment.view.layout.partitionCount, (error, contents) =>
      done(error, { partitions: replicas.length, contents }),
    );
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

  /** Calls back with what this node has, and what the members have that answer within `timeoutMs`. */
  ask(timeoutMs: number, done: Done): void {
    const request = (id: number) => ({ type: "contents-request", id }) as const;
    this.#reports.gather(this.#membersToAsk(), request, timeoutMs, (answers) => {
      const others = [...answers.values()].flatMap((bytes) => decodeSearch(bytes) ?? []);
      this.askSelf(done, others);
    });
  }

  /** Like `ask`, for a node that asks nobody. */
  askSelf(done: Done, others: readonly Search[] = []): void {
    this.#own.ask((error, own) => {
      if (error !== undefined || own === undefined) done(error, []);
      else done(undefined, others.length === 0 ? own.contents : joined([own, ...others]));
    });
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

  /** A replica that is still being filled would make the buckets look smaller. */
  #filledReplicas(): PartitionReplica[] {
    return [...this.#replicas.values()].filter(({ doubt }) => doubt?.cause !== "empty");
  }

  /** Nobody if this node has all partitions, and otherwise its region if that has them all within reach. */
  #membersToAsk(): Member[] {
    const { liveness, self, view } = this.#environment;
    const { members, partitionCount } = view.layout;
    const own = new Set(this.#filledReplicas().map(({ partition }) => partition));
    const lacking = Array.from({ length: partitionCount }, (_, at) => at).filter((at) => !own.has(at));
    if (lacking.length === 0) return [];
    const able = members.filter(
      ({ number }) =>
        number !== self.number &&
        liveness.isAlive(number) &&
        liveness.featuresOf(number) >= FEATURES.contents,
    );
    const near = able.filter(({ region }) => region === self.region);
    const isNearEnough = lacking.every((partition) =>
      near.some(({ number }) => view.isVoter(partition, number)),
    );
    return isNearEnough ? near : able;
  }
}

/** The mean of the estimates. Each one counts by the partitions that it rests on, also where it has not found the bucket. */
function joined(searches: readonly Search[]): BucketContents[] {
  const searched = searches.reduce((sum, { partitions }) => sum + partitions, 0);
  const sums = new Map<string, BucketContents>();
  for (const { contents, partitions } of searches)
    for (const { bucket, bytes, rows, type } of contents) {
      const name = `${type}/${bucket}`;
      const sum = sums.get(name) ?? { bytes: 0, rows: 0 };
      const weight = partitions / Math.max(1, searched);
      const added = { rows: sum.rows + rows * weight, bytes: sum.bytes + bytes * weight };
      if (sums.has(name) || sums.size < BUCKETS_MAX)
        sums.set(name, { bucket, type, ...added, isEstimated: true });
    }
  return [...sums.values()]
    .map((sum) => ({ ...sum, rows: Math.max(1, Math.round(sum.rows)), bytes: Math.round(sum.bytes) }))
    .sort((one, other) => (one.bucket < other.bucket ? -1 : 1));
}

function writeSearch(writer: ByteWriter, { contents, partitions }: Search): void {
  writer.varint(partitions);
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
    const partitions = reader.varint();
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
