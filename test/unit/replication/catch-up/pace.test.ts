import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import {
  type CatchUpRequest,
  encodeRowKey,
  type LogEntry,
  type Message,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { DotJournal, PartitionReplica, PartitionSketch, SketchItems } from "../../../../src/replica/index.js";
import { CatchUp } from "../../../../src/replication/catch-up/catch-up.js";
import { Lab } from "../lab.js";

const PARTITIONS = 16;
/** Of anti-entropy. */
const ROUND_MS = 2_000;
const ACTOR = actorOf(2, 7);
const ENTRY: LogEntry = {
  rowKey: encodeRowKey(DataType.register, "b", Buffer.from("k")),
  hlc: 1n,
  requestId: undefined,
  following: 0,
};

/**
 * A node that lacks some pages of each partition, beside live writes. The clock of a simulation stands still while something
 * is done: this one does not.
 */
class Receiver {
  readonly takenAtMs: number[] = [];
  readonly #lab = new Lab({ eu: 2 });
  readonly #catchUp: CatchUp;
  readonly #replicas: readonly PartitionReplica[];
  readonly #target: VersionVector;
  #workedMs = 0;

  /** @param workMs what each page takes, by how many came before it */
  constructor(pagesEach: number, workMs: (page: number) => number) {
    const { environment } = this.#lab.node(1);
    this.#target = VersionVector.from([[ACTOR, pagesEach]]);
    const clock = {
      monotonicMs: () => environment.clock.monotonicMs() + this.#workedMs,
      wallMs: () => environment.clock.wallMs(),
    };
    const journal = new DotJournal(environment.commit);
    this.#replicas = Array.from({ length: PARTITIONS }, (_, partition) => {
      const record = { clock: new VersionVector(), floor: new VersionVector(), doubt: undefined };
      return new PartitionReplica(partition, record, new PartitionSketch(new SketchItems("lab"), "empty"), {
        commit: environment.commit,
        journal,
        hlc: environment.hlc,
        markDirty: () => environment.commit.touch(),
        reportDamage: () => {},
      });
    });
    for (const replica of this.#replicas) {
      const add = replica.addPointers.bind(replica);
      replica.addPointers = (pointers) => {
        this.#workedMs += workMs(this.takenAtMs.length);
        this.takenAtMs.push(Math.round(environment.clock.monotonicMs()));
        add(pointers);
      };
    }
    const links = Object.create(environment.links, {
      send: { value: (_peer: number, message: Message) => this.#answer(message) },
    });
    this.#catchUp = new CatchUp(
      { ...environment, links, clock, replica: (partition) => this.#replicas[partition] },
      { catchUpBytesPerSecond: Number.MAX_SAFE_INTEGER, catchUpPageBytes: 2 ** 18 },
      {
        isHealing: () => false,
        isInDoubt: () => false,
        adopted: () => {},
        refused: () => {},
        ended: () => {},
      },
    );
  }

  runFor(ms: number): void {
    for (const replica of this.#replicas) this.#catchUp.start(replica, 2, this.#target);
    for (let atMs = 0; atMs < ms; atMs += 10) {
      this.#lab.node(1).environment.counters.add("deltas_received");
      this.#lab.runFor(10);
      if (atMs % ROUND_MS === ROUND_MS - 10) this.#catchUp.noteMissing(this.#missing);
    }
  }

  /** As anti-entropy counts it. */
  get #missing(): number {
    return this.#replicas.reduce((sum, { clock }) => sum + this.#target.countBeyond(clock), 0);
  }

  get pausesMs(): number[] {
    return this.takenAtMs.slice(1).map((atMs, index) => atMs - (this.takenAtMs[index] ?? 0));
  }

  #answer(message: Message): boolean {
    if (message.type === "catch-up-request")
      this.#lab.node(1).environment.timers.after(5, () => this.#send(message));
    return true;
  }

  #send({ partition, position, session }: CatchUpRequest): void {
    const counter = position.get(ACTOR) + 1;
    this.#catchUp.receive(2, {
      type: "catch-up-page",
      partition,
      session,
      hlc: 0n,
      body: {
        kind: "log",
        target: this.#target,
        clock: this.#target,
        rows: [],
        isLast: counter === this.#target.get(ACTOR),
        position: VersionVector.from([[ACTOR, counter]]),
        entries: [{ actor: ACTOR, counter, entry: ENTRY }],
      },
    });
  }
}

describe("a node that catches up beside live writes", () => {
  it.each([1, 2])("rests after each page, where %d bring all that a partition lacks", (pagesEach) => {
    const receiver = new Receiver(pagesEach, () => 10);
    receiver.runFor(2_000);
    expect(receiver.takenAtMs).toHaveLength(PARTITIONS * pagesEach);
    expect(receiver.pausesMs.every((ms) => ms >= 30)).toBe(true);
  });

  it("rests until the end, however long that is, while it comes on: no clock shows that before", () => {
    const receiver = new Receiver(60, () => 10);
    receiver.runFor(45_000);
    expect(receiver.takenAtMs).toHaveLength(60 * PARTITIONS);
    expect(Math.min(...receiver.pausesMs)).toBeGreaterThanOrEqual(29);
  });

  it("goes on soon after it hung for a minute", () => {
    const receiver = new Receiver(8, (page) => (page === 10 ? 60_000 : 10));
    receiver.runFor(10_000);
    expect(receiver.takenAtMs).toHaveLength(8 * PARTITIONS);
    expect(Math.max(...receiver.pausesMs)).toBeLessThan(200);
  });
});
