/** What a node has that no other is known to have, as its quarantine gets it. */
import { describe, expect, it, vi } from "vitest";
import { actorOf, Context, type VersionVector } from "../../../../src/causality/index.js";
import type { RowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { UnreplicatedWrite } from "../../../../src/node/index.js";
import type { StartedNode } from "../../../../src/node/node.js";
import { collectUnreplicated } from "../../../../src/node/reports/unreplicated.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { StoreError } from "../../../../src/runtime/index.js";
import { putOf, SimulatedCluster } from "../../../../src/simulator/index.js";
import { rowStoreKey } from "../../../../src/storage/index.js";
import { move } from "../../../simulation/moving.js";
import { clockOf, live } from "../../crdt/row-builders.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "../../replica/replica-fixture.js";
import { Lab } from "../../replication/lab.js";

const ONE = { consistency: { level: "ONE" } } as const;
const PAGES_MAX = 10;

/** The keys of the writes that only eu-1 has, and "done" at the end. */
function keysTold(cluster: SimulatedCluster, isAll = false): readonly string[] {
  const told: string[] = [];
  cluster.node("eu-1").api.unreplicated(
    (writes, next) => {
      told.push(...writes.map(({ key }) => key.toString()));
      next();
    },
    () => told.push("done"),
    isAll,
  );
  cluster.runFor(1_000);
  return told;
}

it("comes page by page, each write once, though one alone fills a page", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  cluster.isolate("eu-1");
  const keys = ["before", "large", "after"];
  for (const key of keys) cluster.put("eu-1", key, "v".repeat(key === "large" ? 1024 * 1024 : 1), ONE);
  const pages: string[][] = [];
  let isDone = false;
  const take = (writes: readonly UnreplicatedWrite[], next: () => void): void => {
    pages.push(writes.map(({ key }) => key.toString()));
    if (pages.length < PAGES_MAX) next();
  };
  cluster.node("eu-1").api.unreplicated(take, () => {
    isDone = true;
  });
  cluster.runFor(1_000);
  expect({ isDone, pages }).toEqual({ isDone: true, pages: [["before", "large"], ["after"]] });
  cluster.stopAll();
});

it("tells which member of a set each write is about", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  cluster.isolate("eu-1");
  const members = [Buffer.from("alice"), Buffer.from("bob")];
  const address = { type: DataType.set, bucket: "b", key: Buffer.from("k") };
  const changes = [{ path: [], action: { kind: "add-members", members } } as const];
  cluster.execute(cluster.node("eu-1"), { kind: "update", address, changes }, ONE);
  const told: UnreplicatedWrite["element"][] = [];
  cluster.node("eu-1").api.unreplicated(
    (writes, next) => {
      told.push(...writes.map(({ element }) => element));
      next();
    },
    () => undefined,
  );
  cluster.runFor(1_000);
  expect(told).toEqual(members.map((member) => [member]));
  cluster.stopAll();
});

it("leaves out what another member has", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  cluster.put("eu-1", "shared", "v", { consistency: { level: "ALL" } });
  cluster.runFor(5_000);
  cluster.isolate("eu-1");
  cluster.put("eu-1", "own", "v", ONE);
  expect(keysTold(cluster)).toEqual(["own", "done"]);
  cluster.stopAll();
});

it("comes with a warning if the log was cut, because removals may be missing", () => {
  const settings = { maxHintWindowMs: 20_000, requestIdWindowMs: 10_000 };
  const cluster = SimulatedCluster.ready({ partitions: 1, settings });
  const warnings = (): string[] => cluster.log.filter((line) => line.includes("not in the log any more"));
  cluster.isolate("eu-1");
  cluster.put("eu-1", "own", "v", ONE);
  expect([keysTold(cluster), warnings()]).toEqual([["own", "done"], []]);
  cluster.runFor(90_000);
  expect([keysTold(cluster), warnings()]).toEqual([["own", "done"], [expect.stringContaining('"writes":1')]]);
  cluster.stopAll();
});

it("is every row if the operator asks for that", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  cluster.put("eu-1", "shared", "v", { consistency: { level: "ALL" } });
  cluster.runFor(5_000);
  expect(keysTold(cluster, true)).toEqual(["shared", "done"]);
  cluster.stopAll();
});

it("has what went only to a member that still copies the partition, which drops it if the move is given up", () => {
  const cluster = SimulatedCluster.ready({
    partitions: 1,
    regions: ["eu"],
    nodesPerRegion: 4,
    waiting: ["eu-3", "eu-4"],
  });
  // The second newcomer keeps the move in its first step, because its disk is nearly full.
  cluster.node("eu-4").api.setDiskLow(true);
  move(cluster, "eu-1", { "eu-2": 0, "eu-3": 1, "eu-4": 1 });
  cluster.runFor(5_000);
  cluster.isolate("eu-2");
  cluster.put("eu-1", "copied", "v", ONE);
  cluster.runFor(5_000);
  expect(cluster.node("eu-1").api.layout.moves).toMatchObject([{ step: "copy" }]);
  const { peers } = cluster.node("eu-1").api.lag();
  expect(peers.filter(({ dotsBehind }) => dotsBehind === 0)).toMatchObject([{ nodeId: "eu-3" }]);
  expect(keysTold(cluster)).toEqual(["copied", "done"]);
  cluster.stopAll();
});

it("also has what was on its way to the disk", () => {
  const cluster = SimulatedCluster.ready({ partitions: 1 });
  cluster.isolate("eu-1");
  cluster.begin("eu-1", putOf("late", "v"), ONE);
  expect(keysTold(cluster)).toEqual(["late", "done"]);
  cluster.stopAll();
});

it("ends with the failure of a store that cannot be read any more, and tells nothing after it", () => {
  const cluster = SimulatedCluster.ready({ partitions: 2 });
  cluster.isolate("eu-1");
  for (const key of ["a", "b", "c", "d", "e", "f"]) cluster.put("eu-1", key, "v".repeat(1024 * 1024), ONE);
  const told: string[] = [];
  const { api, host } = cluster.node("eu-1");
  api.unreplicated(
    (_writes, next) => {
      told.push("page");
      host.disk.findDamage();
      next();
    },
    (error) => told.push(error?.message ?? "done"),
  );
  cluster.runFor(1_000);
  expect(told).toEqual(["page", "a table of the simulated disk is damaged"]);
  cluster.stopAll();
});

it("also has a write that no clock tells of, because its author has lost its disk", () => {
  const lab = new Lab({ eu: 2 });
  const { environment, replica, replicator } = lab.node(1);
  const dot = live(actorOf(2, 1), 7, 5);
  replica.join(rowKeyOf("left", DataType.register), { live: [dot], context: Context.ofDots([dot]) });
  lab.runFor(100);
  const node = {
    ...{ replicas: new Map([[0, replica]]), self: environment.self, view: lab.view, replicator },
    ...{ membership: { incarnationOf: () => 2 }, isStaying: () => true, isRemoved: () => false },
    history: { isSecond: false },
  } as unknown as StartedNode;
  const keys: string[] = [];
  collectUnreplicated(
    node,
    (writes, next) => {
      keys.push(...writes.map(({ key }) => key.toString()));
      next();
    },
    () => keys.push("done"),
  );
  lab.runFor(100);
  expect(keys).toEqual(["left", "done"]);
});

describe("the writes that only a removed node has", () => {
  interface Others {
    /** What member 2 is known to hold. */
    readonly held?: VersionVector;
    readonly isStaying?: boolean;
    /** That of every member, as far as the node knows. */
    readonly incarnation?: number;
  }

  function register(name: string): RowKey {
    return rowKeyOf(name, DataType.register);
  }

  /** The fixture is member 1 of two. */
  function collect(
    fixture: ReplicaFixture,
    { held = clockOf(), incarnation = 1, isStaying = true }: Others = {},
  ) {
    const { replica } = fixture;
    const clockAt = (partition: number, member: number): VersionVector => {
      if (partition !== PARTITION) return clockOf();
      return member === 2 ? held : replica.durableClock;
    };
    const node = {
      ...{ replicas: new Map([[PARTITION, replica]]), self: { number: 1 }, isStaying: () => isStaying },
      history: { isSecond: false },
      log: { warn: () => undefined },
      isRemoved: () => false,
      view: { layout: { replicaSets: { [PARTITION]: [1, 2] } } },
      replicator: { peerClocks: { get: clockAt }, copies: { readAll: () => [] } },
      membership: { incarnationOf: () => incarnation },
    } as unknown as StartedNode;
    const pages: (readonly UnreplicatedWrite[])[] = [];
    const ends: string[] = [];
    const take = (writes: readonly UnreplicatedWrite[], next: () => void): void => {
      pages.push(writes);
      next();
    };
    fixture.settle();
    collectUnreplicated(node, take, (error) => ends.push(error?.message ?? "done"));
    fixture.settle();
    return { pages, ends, told: [...pages.flat().map(({ key, state }) => `${key}: ${state.kind}`), ...ends] };
  }

  function fixtureWith(...names: readonly string[]): ReplicaFixture {
    const fixture = new ReplicaFixture();
    for (const name of names) fixture.put(register(name));
    return fixture;
  }

  it("are told with their place, their dot, their stamp and their value", () => {
    const fixture = new ReplicaFixture();
    const { actor, hlc } = fixture.put(register("k"), "v", undefined, 2 ** 45);
    const state = { kind: "value", encoding: 0, data: Buffer.from("v"), expiresAtMs: 2 ** 45 };
    const place = { partition: PARTITION, type: DataType.register, bucket: "b", key: Buffer.from("k") };
    expect(collect(fixture).pages).toEqual([
      [
        {
          ...place,
          element: [],
          dot: { actor, counter: 1 },
          covers: [{ after: 0, last: { actor, counter: 1 } }],
          hlc,
          state,
        },
      ],
    ]);
  });

  it("say with the first one which dots they cover, and not those that another member holds", () => {
    const fixture = fixtureWith("shared", "a", "b");
    const { actor } = fixture;
    const writes = collect(fixture, { held: clockOf([actor, 1]) }).pages.flat();
    expect(writes.map(({ covers }) => covers)).toEqual([
      [{ after: 1, last: { actor, counter: 3 } }],
      undefined,
    ]);
  });

  it("make no page if there are none", () =>
    expect(collect(fixtureWith())).toMatchObject({ pages: [], ends: ["done"] }));

  it("leave out a write that was replaced, and have deletes", () => {
    const fixture = fixtureWith("twice", "twice", "deleted");
    fixture.put(rowKeyOf("multi"));
    fixture.remove(register("deleted"));
    const { actor, counter, hlc } = fixture.remove(rowKeyOf("multi")) ?? {};
    const { pages, told } = collect(fixture);
    expect(new Set(told)).toEqual(new Set(["twice: value", "deleted: deleted", "multi: deleted", "done"]));
    expect(told.filter((line) => !line.startsWith("multi"))).toHaveLength(3);
    expect(pages.flat().at(-1)).toMatchObject({ dot: { actor, counter }, hlc });
  });

  it("have a write whose row cannot be read as damaged", () => {
    const fixture = fixtureWith("a", "b");
    fixture.rot(rowStoreKey(PARTITION, register("a")));
    expect(collect(fixture).told).toEqual(["a: damaged", "b: value", "done"]);
  });

  it.each([
    [true, ["b: value", "done"]],
    [false, ["a: value", "b: value", "done"]],
  ])("count what another member holds only if that one stays (%s)", (isStaying, told) => {
    const fixture = fixtureWith("a", "b");
    expect(collect(fixture, { held: clockOf([fixture.actor, 1]), isStaying }).told).toEqual(told);
  });

  it.each([
    ["leave out those of a member's present life", 1, false, ["done"]],
    ["have those of a member's former life", 2, false, ["theirs: value", "done"]],
    ["leave out those of a life that is closed", 2, true, ["done"]],
  ])("%s", (_what, incarnation, isClosed, told) => {
    const held = clockOf();
    const fixture = new ReplicaFixture();
    fixture.replica.apply(new ReplicaFixture(fixture.world, 2).put(register("theirs")));
    if (isClosed) {
      fixture.replica.closeActors(2, 1);
      held.join(fixture.replica.clock);
    }
    expect(collect(fixture, { held, incarnation }).told).toEqual(told);
  });

  it("have those of a life that is closed if the replica that stays is still being filled", () => {
    const fixture = new ReplicaFixture();
    fixture.replica.apply(new ReplicaFixture(fixture.world, 2).put(register("old")));
    fixture.replica.closeActors(2, 1);
    expect(collect(fixture, { incarnation: 2 }).told).toEqual(["old: value", "done"]);
  });

  it.each([
    [0, ["theirs: value", "done"]],
    [1, ["done"]],
  ])(
    "have those of a member that has handed the partition over, unless a replica holds them (%i)",
    (count, told) => {
      const fixture = new ReplicaFixture();
      const author = new ReplicaFixture(fixture.world, 3);
      fixture.replica.apply(author.put(register("theirs")));
      expect(
        collect(fixture, { held: count === 0 ? clockOf() : clockOf([author.actor, count]) }).told,
      ).toEqual(told);
    },
  );

  it("are found in the rows if the log has lost them", () => {
    const fixture = fixtureWith("shared", "b", "a");
    vi.spyOn(fixture.replica.log, "read").mockReturnValue(undefined);
    expect(collect(fixture, { held: clockOf([fixture.actor, 1]) }).told).toEqual([
      "a: value",
      "b: value",
      "done",
    ]);
  });

  it("are looked for in all rows while the replica is in doubt", () => {
    const fixture = fixtureWith();
    const dot = live(fixture.actor, 7, 5);
    fixture.replica.join(register("unmarked"), { live: [dot], context: Context.ofDots([dot]) });
    vi.spyOn(fixture.replica.aheadRows, "list").mockImplementation((_after, done) => done([]));
    fixture.replica.setDoubt(newDoubt("regressed"));
    const { pages, told } = collect(fixture);
    expect(told).toEqual(["unmarked: value", "done"]);
    // Its clock may cover writes that it has lost.
    expect(pages[0]?.[0]).not.toHaveProperty("covers");
  });

  it("are looked for in all rows if those that are ahead cannot be listed", () => {
    const fixture = fixtureWith();
    const dot = live(fixture.actor, 7, 5);
    fixture.replica.join(register("ahead"), { live: [dot], context: Context.ofDots([dot]) });
    vi.spyOn(fixture.replica.aheadRows, "list").mockImplementation((_after, done) => done(undefined));
    expect(collect(fixture).told).toEqual(["ahead: value", "done"]);
  });

  it("have only what is ahead and may be lost of a row that is ahead", () => {
    const fixture = new ReplicaFixture();
    fixture.put(rowKeyOf("k"));
    const dots = [live(actorOf(2, 1), 7, 5), live(actorOf(2, 2), 9, 6)];
    fixture.replica.join(rowKeyOf("k"), { live: dots, context: Context.ofDots(dots) });
    const { pages } = collect(fixture, { incarnation: 2 });
    expect(pages.flat().map(({ dot }) => dot.counter)).toEqual([1, 7]);
  });

  it("have all rows that are ahead, though these take several lists", () => {
    const fixture = new ReplicaFixture();
    const names = Array.from({ length: 300 }, (_, at) => `k${at}`).sort();
    for (const [at, name] of names.entries()) {
      const dot = live(fixture.actor, 7 + at, 5);
      fixture.replica.join(register(name), { live: [dot], context: Context.ofDots([dot]) });
    }
    expect(collect(fixture).told).toEqual([...names.map((name) => `${name}: value`), "done"]);
  });

  it("come in several full pages if the rows have many", () => {
    const names = Array.from({ length: 1_100 }, (_, at) => `k${at}`).sort();
    const fixture = fixtureWith(...names);
    vi.spyOn(fixture.replica.log, "countersAfter").mockReturnValue([]);
    const { pages, told } = collect(fixture);
    expect(told).toEqual([...names.map((name) => `${name}: value`), "done"]);
    expect(pages.length).toBeGreaterThan(1);
    expect(pages.length).toBeLessThan(50);
  });

  it("end with the failure of a scan of the rows", () => {
    const fixture = fixtureWith();
    fixture.replica.setDoubt(newDoubt("regressed"));
    vi.spyOn(fixture.replica.rows, "scan").mockImplementation((_after, _limit, _view, done) =>
      done(new StoreError("IO", "the disk is gone"), []),
    );
    expect(collect(fixture).told).toEqual(["the disk is gone"]);
  });

  it("let an error through that is not one of the store", () => {
    const fixture = fixtureWith("a");
    vi.spyOn(fixture.replica.log, "read").mockImplementation(() => {
      throw new TypeError("a mistake");
    });
    expect(() => collect(fixture)).toThrow("a mistake");
  });
});
