import { beforeEach, describe, expect, it } from "vitest";
import { actorOf, INCARNATION_MAX, VersionVector } from "../../../../src/causality/index.js";
import { FEATURE_LEVEL, FEATURES, sealRecord, writePartition } from "../../../../src/codec/index.js";
import { sealCheckpoint } from "../../../../src/node/folder/checkpoint.js";
import { decodeMark, encodeMark } from "../../../../src/node/folder/mark.js";
import {
  FORMAT_VERSION,
  FORMER_FORMAT_VERSION,
  IDENTITY_KEY,
  incarnationKey,
  LAYOUT_KEY,
  PROGRESS_KEY,
  readIdentity,
  readProgress,
  sealIdentity,
  sealIncarnation,
  sealLayout,
  sealProgress,
} from "../../../../src/node/folder/node-record.js";
import { NodeStartError } from "../../../../src/node/folder/node-start-error.js";
import { type OpenedStore, openNodeStore } from "../../../../src/node/folder/open-store.js";
import { ORIGINS_KEY, sealOrigins } from "../../../../src/node/folder/origins.js";
import { catchUpKey, sealCatchUp } from "../../../../src/replication/catch-up/record.js";
import {
  FEATURE_LEVEL_KEY,
  LEVEL_OF_FIRST_RELEASE,
  LEVEL_OF_UNASKED,
  LEVEL_UNTOLD,
  sealFeatureLevel,
} from "../../../../src/replication/gossip/feature-level.js";
import { sealPeer } from "../../../../src/replication/hints/peer-record.js";
import {
  ACCESS_KEY,
  abstention,
  logAgesKey,
  peerKey,
  sealCopy,
  sealVote,
  UNHEARD_KEY,
  VOTE_KEYS,
  WITNESS_KEY,
} from "../../../../src/replication/index.js";
import { type Change, StoreError } from "../../../../src/runtime/index.js";
import { type SimulatedHost, SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { copyKey, fenceKey, partitionKey, type StoreKey, sketchKey } from "../../../../src/storage/index.js";
import {
  createLayout,
  EPOCH_VERSIONS,
  type Layout,
  type Member,
  removeMember,
} from "../../../../src/topology/index.js";
import { FolderFixture, GARBAGE } from "../folder-fixture.js";
import { clockOf, formerLogRecord, liveRow, partitionRecord, rowRecord, WRITER } from "../stored-records.js";

function member(number: number): Member {
  const at = (base: number): string => `127.0.0.1:${base + number}`;
  const addresses = { clientAddress: at(1000), peerAddress: at(2000), adminAddress: at(3000) };
  return { number, nodeId: `n${number}`, region: "eu", zone: "a", host: `h${number}`, ...addresses };
}

/** Nodes of one region; with ports from `shift` on. */
function listOf(nodes: number, replicasPerRegion = 2, shift = 0): Layout {
  const members = Array.from({ length: nodes }, (_, at): Member => {
    const port = (base: number): string => `127.0.0.1:${base + shift + at + 1}`;
    const addresses = { clientAddress: port(1000), peerAddress: port(2000), adminAddress: port(3000) };
    return { ...member(at + 1), ...addresses };
  });
  return createLayout({ clusterId: "c", partitionCount: 4, replicasPerRegion, members });
}

function layoutOf(clusterId = "c", partitionCount = 4): Layout {
  return createLayout({ clusterId, partitionCount, replicasPerRegion: 2, members: [member(1), member(2)] });
}

interface Plan {
  readonly layout?: Layout;
  readonly self?: Member;
  readonly minimumIncarnation?: number;
}

describe("opening a node's folder", () => {
  let world: SimulatedWorld;
  let host: SimulatedHost;

  beforeEach(() => {
    world = new SimulatedWorld(1);
    host = world.addNode(1, { region: "eu" });
  });

  /** Opens it, hands over the store, and closes it again. */
  function open(plan: Plan = {}, runtime = host.runtime): OpenedStore | Error {
    let result: OpenedStore | Error | undefined;
    const { layout = layoutOf(), self = member(1), minimumIncarnation = 0 } = plan;
    openNodeStore(runtime, { layout, self, minimumIncarnation }, (error, opened) => {
      if (opened === undefined) {
        result = error;
        return;
      }
      opened.store.close(() => {
        result = opened;
      });
    });
    world.time.runFor(100);
    if (result === undefined) throw new Error("it did not open");
    return result;
  }

  function opened(plan: Plan = {}, runtime = host.runtime): OpenedStore {
    const result = open(plan, runtime);
    if (result instanceof Error) throw result;
    return result;
  }

  function refusal(plan: Plan = {}): string {
    const result = open(plan);
    if (!(result instanceof NodeStartError)) throw new Error(`not refused: ${String(result)}`);
    return result.message;
  }

  /** Changes the store behind the node's back. */
  function write(key: StoreKey, value: Buffer | undefined): void {
    host.runtime.disk.openStore((_error, store) => {
      const changes: Change[] = [{ key: Buffer.from(key, "latin1"), value }];
      store?.write(changes, true, () => store.close(() => undefined));
    });
    world.time.runFor(100);
  }

  it("begins a new one in doubt, for it holds nothing", () => {
    const { incarnation, partitions, batches } = opened();
    expect(incarnation).toBeGreaterThan(31_000_000 * 32);
    expect(batches).toBe(0);
    expect([...partitions.keys()]).toEqual([0, 1, 2, 3]);
    for (const { clock, doubt } of partitions.values()) {
      expect(clock.size).toBe(0);
      expect(doubt).toMatchObject({ cause: "empty", hasCaughtUp: false });
    }
  });

  it("takes a new incarnation each time, by the clock, above what a peer knew and what the mark says", () => {
    const first = opened().incarnation;
    expect(opened().incarnation).toBeGreaterThan(first);
    expect(opened({ minimumIncarnation: first + 1_500 }).incarnation).toBeGreaterThan(first + 1_499);
    const mark = { incarnation: first + 1_900, batches: 0, salvagedIn: 0, wasStoppedCleanly: true };
    host.runtime.disk.mark.write(encodeMark(mark));
    expect(opened().incarnation).toBeGreaterThan(first + 1_900);
    world.time.runFor(2_000_000);
    expect(opened().incarnation).toBeGreaterThan(first + 63_990);
  });

  it("exceeds by chance what the disk knows, if the clock is behind that", () => {
    const first = opened().incarnation;
    const { clock } = host.runtime;
    const behind = { wallMs: () => clock.wallMs() - 3_600_000, monotonicMs: () => clock.monotonicMs() };
    const random = { ...host.runtime.random, fraction: () => 0.5 };
    const { incarnation } = opened({}, { ...host.runtime, clock: behind, random });
    expect(incarnation).toBeGreaterThan(first + 1_000);
    expect(incarnation).toBeLessThan(first + 10_000);
  });

  it("begins no folder by a clock that was never set, and uses none by a clock that is decades ahead", () => {
    const { clock } = host.runtime;
    const at = (wallMs: number) => ({
      ...host.runtime,
      clock: { wallMs: () => wallMs, monotonicMs: () => clock.monotonicMs() },
    });
    expect(() => opened({}, at(60_000))).toThrow("a time before 2024");
    const first = opened().incarnation;
    expect(() => opened({}, at(Date.UTC(2100, 0)))).toThrow("decades after the last start");
    expect(opened({}, at(60_000)).incarnation).toBeLessThan(first + 10_000);
  });

  it("takes a later incarnation after a lost disk, too, however often it is lost in a second", () => {
    const { clock } = host.runtime;
    const startMs = clock.wallMs();
    let last = 0;
    for (let atMs = startMs; atMs < startMs + 1_000; atMs += 40) {
      host.disk.wipe();
      const { incarnation } = opened(
        {},
        { ...host.runtime, clock: { wallMs: () => atMs, monotonicMs: () => clock.monotonicMs() } },
      );
      expect(incarnation).toBeGreaterThan(last);
      last = incarnation;
    }
  });

  it("takes none that is no incarnation, and changes nothing", () => {
    expect(refusal({ minimumIncarnation: INCARNATION_MAX + 1 })).toMatch(/set this machine's clock/);
    expect(opened({ minimumIncarnation: INCARNATION_MAX }).incarnation).toBe(INCARNATION_MAX);
  });

  it.each<[string, Plan, RegExp]>([
    ["another cluster", { layout: layoutOf("d") }, /belongs to cluster c, and this node is configured as d/],
    ["another node", { self: { ...member(1), nodeId: "n9" } }, /belongs to node n1, .* as n9/],
    [
      "another member number",
      { self: { ...member(2), nodeId: "n1" } },
      /belongs to member number 1, .* as 2/,
    ],
    [
      "another partition count",
      { layout: layoutOf("c", 8) },
      /a cluster with a partition count of 4, .* as 8/,
    ],
  ])("refuses the folder of %s, and changes nothing", (_what, plan, words) => {
    const before = opened().incarnation;
    expect(refusal(plan)).toMatch(words);
    expect(refusal(plan)).toMatch(/nothing was changed/);
    expect(opened().incarnation).toBeGreaterThan(before);
  });

  /** A clock and a floor of no entries and no closed members, and no doubt. */
  const EMPTY_PARTITION = Buffer.from([0, 0, 0, 0, 0]);

  it("refuses a folder of a newer format, and says which version of the program it needs", () => {
    opened();
    const identity = { formatVersion: FORMAT_VERSION + 1, clusterId: "c", nodeId: "n1", number: 1 };
    write(IDENTITY_KEY, sealIdentity({ ...identity, partitionCount: 4 }));
    expect(refusal()).toMatch(/has format 4, and this version of AtollDB reads format 3/);
  });

  it("refuses a folder of a cluster that was finalized for a later version, and changes nothing", () => {
    opened();
    write(FEATURE_LEVEL_KEY, sealFeatureLevel(FEATURE_LEVEL + 1));
    expect(refusal()).toMatch(/finalized for a later version .* nothing was changed: start the version that/);
    write(LAYOUT_KEY, Buffer.from("as a later version stores it"));
    expect(refusal()).toMatch(/finalized for a later version/);
    write(LAYOUT_KEY, undefined);
    write(FEATURE_LEVEL_KEY, sealFeatureLevel(FEATURE_LEVEL));
    expect(opened().featureLevel).toBe(FEATURE_LEVEL);
  });

  it("tells which version has left data without a level, or with a damaged one", () => {
    expect(opened().featureLevel).toBe(LEVEL_UNTOLD);
    write(FEATURE_LEVEL_KEY, undefined);
    expect(opened().featureLevel).toBe(LEVEL_OF_UNASKED);
    write(FEATURE_LEVEL_KEY, undefined);
    write(LAYOUT_KEY, undefined);
    expect(opened().featureLevel).toBe(LEVEL_OF_FIRST_RELEASE);
    write(FEATURE_LEVEL_KEY, Buffer.from("garbage"));
    expect(opened().featureLevel).toBe(LEVEL_OF_UNASKED);
  });

  it("refuses a folder that does not say whose it is any more, and says what to do", () => {
    opened();
    for (const key of [IDENTITY_KEY, PROGRESS_KEY])
      for (const value of [Buffer.from("garbage of no record"), undefined]) {
        const disk = host.disk.snapshot();
        write(key, value);
        expect(refusal()).toMatch(/damaged .*nothing was changed.*empty folder/);
        host.disk.rollback(disk, "store");
      }
    opened();
  });

  it("goes on without what it knew of a member when that is damaged", () => {
    opened();
    write(incarnationKey(2), sealIncarnation(2, 77));
    expect(opened().incarnations.get(2)).toBe(77);
    write(incarnationKey(2), Buffer.from("garbage of no record"));
    expect(opened().incarnations.get(2)).toBeUndefined();
  });

  it("goes on without its notes about users, peers, logs and catch-ups when those are damaged", () => {
    opened();
    for (const key of [ACCESS_KEY, WITNESS_KEY, peerKey(2), logAgesKey(0), catchUpKey(0)])
      write(key, Buffer.from("garbage of no record"));
    const { access, catchUps, logAges, peers, witnessed } = opened();
    expect(access.users()).toEqual([]);
    expect([catchUps, logAges, peers, witnessed].map(({ size }) => size)).toEqual([0, 0, 0, 0]);
  });

  it("knows what its partitions hold without reading them in a new folder, and after a clean stop alone", () => {
    const known = (): unknown[] => [...opened().sketches.values()];
    expect(known()).toEqual(["empty", "empty", "empty", "empty"]);
    write(sketchKey(0), sealCheckpoint(0, 0, "empty"));
    expect(known()).toEqual([]);
    const mark = { incarnation: 1, batches: 0, salvagedIn: 0, wasStoppedCleanly: true };
    host.runtime.disk.mark.write(encodeMark(mark));
    expect(known()).toEqual(["empty"]);
  });

  it("doubts a store of an earlier life, however many batches that had", () => {
    opened();
    const key = partitionKey(0);
    write(
      key,
      sealRecord(key, (writer) => writer.raw(EMPTY_PARTITION)),
    );
    const before = host.disk.snapshot();
    const doubt = (): unknown => opened().partitions.get(0)?.doubt?.cause;
    expect(doubt()).toBeUndefined();
    host.disk.rollback(before, "store");
    expect(doubt()).toBe("regressed");
    // And it goes on doubting, though it ended before it had anything else to write.
    expect(doubt()).toBe("regressed");
  });

  it("doubts a store that has fewer batches than its mark, or no mark, or garbage for one", () => {
    opened();
    const key = partitionKey(0);
    const body = EMPTY_PARTITION;
    write(
      key,
      sealRecord(key, (writer) => writer.raw(body)),
    );
    const doubt = (): unknown => opened().partitions.get(0)?.doubt?.cause;
    expect(doubt()).toBeUndefined();
    const mark = { incarnation: 1, batches: 1, salvagedIn: 0, wasStoppedCleanly: true };
    host.runtime.disk.mark.write(encodeMark(mark));
    expect(doubt()).toBe("regressed");
    host.runtime.disk.mark.write(Buffer.from("garbage"));
    expect(doubt()).toBe("regressed");
    const disk = host.disk.snapshot();
    host.disk.rollback({ ...disk, mark: undefined }, "disk");
    expect(doubt()).toBe("regressed");
  });

  it("salvages a repaired store again when it went back to before it was", () => {
    opened();
    const key = partitionKey(0);
    const record = {
      clock: VersionVector.from([[actorOf(2, 1), 3]]),
      floor: new VersionVector(),
      doubt: undefined,
    };
    const body = sealRecord(key, (writer) => writePartition(writer, record));
    write(catchUpKey(1), Buffer.from("lost with a table"));
    write(key, body);
    expect(host.disk.loseTableNoticed((each) => each.toString("latin1") === catchUpKey(1))).toBe(1);
    const repaired = host.disk.snapshot();
    const clock = (): number | undefined => opened().partitions.get(0)?.clock.size;
    expect(clock()).toBe(0);
    for (let times = 0; times < 2; times++) {
      host.disk.rollback(repaired, "store");
      expect(clock()).toBe(0);
    }
    // What it wrote since is trusted.
    write(key, body);
    expect(clock()).toBe(1);
  });

  it("doubts a partition whose clock is damaged, and it alone", () => {
    opened();
    for (const partition of [0, 1]) {
      const key = partitionKey(partition);
      const record = sealRecord(key, (writer) => writer.raw(EMPTY_PARTITION));
      if (partition === 1) record.writeUInt8(0xff, 1);
      write(key, record);
    }
    const { partitions } = opened();
    expect(partitions.get(0)?.doubt).toBeUndefined();
    expect(partitions.get(1)?.doubt?.cause).toBe("empty");
  });

  it("goes on with no catch-up of a partition whose clock is damaged: what it brought may be gone", () => {
    opened();
    const nothing = new VersionVector();
    const target = VersionVector.from([[actorOf(2, 1), 3]]);
    const record = {
      begin: nothing,
      target,
      position: target,
      rows: undefined,
      floor: undefined,
      leftOut: undefined,
      isCopy: false,
    };
    for (const partition of [0, 1]) write(catchUpKey(partition), sealCatchUp(partition, record));
    const key = partitionKey(1);
    const clock = sealRecord(key, (writer) => writer.raw(EMPTY_PARTITION));
    clock.writeUInt8(0xff, 1);
    write(key, clock);
    expect([...opened().catchUps.keys()]).toEqual([0]);
    expect([...opened().catchUps.keys()]).toEqual([0]);
  });

  describe("with another list of members", () => {
    const grown = listOf(6);

    /** Replicas that are through with their first doubt; with a dot of each of these actors. */
    function settle(partitions: readonly number[], ...actors: Parameters<typeof actorOf>[]): void {
      const clock = VersionVector.from(actors.map((actor) => [actorOf(...actor), 1]));
      for (const partition of partitions) {
        const record = { clock, floor: new VersionVector(), doubt: undefined };
        const key = partitionKey(partition);
        write(
          key,
          sealRecord(key, (writer) => writePartition(writer, record)),
        );
      }
    }

    it("refuses the folder, by name, and changes nothing", () => {
      const { incarnation } = opened({ layout: listOf(3) });
      settle([0, 1, 2, 3]);
      expect(refusal({ layout: grown })).toMatch(
        /n4, n5, n6 added\. .*nothing was changed\. .*former list back/,
      );
      expect(refusal({ layout: listOf(2) })).toMatch(/n3 missing/);
      expect(refusal({ layout: listOf(3, 1) })).toMatch(/replicas is 1 instead of 2/);
      expect(opened({ layout: listOf(3) }).incarnation).toBeGreaterThan(incarnation);
    });

    it("takes it while nothing was served by the one before", () => {
      opened({ layout: grown });
      expect(opened({ layout: listOf(3) }).layout).toEqual(listOf(3));
      host.runtime.disk.mark.write(Buffer.from("cut off before its mark"));
      expect(opened({ layout: grown }).layout).toEqual(grown);
      settle([0]);
      expect(refusal({ layout: listOf(3) })).toMatch(/n4, n5, n6 missing/);
    });

    it("goes by the layout of a removal, and by the addresses of the list", () => {
      const layout = removeMember(listOf(3), "n3");
      opened({ layout: listOf(3) });
      write(LAYOUT_KEY, sealLayout(layout));
      const moved = listOf(3, 2, 500);
      const { layout: present, self } = opened({ layout: moved });
      expect([present.version, present.replicaSets]).toEqual([2, layout.replicaSets]);
      expect(present.members).toEqual(moved.members.slice(0, 2));
      expect(self.peerAddress).toBe("127.0.0.1:2501");
    });

    describe("in a repaired folder", () => {
      const present = removeMember(listOf(5), "n5");
      const isHeld = (partition: number): boolean => present.replicaSets[partition]?.includes(1) === true;
      const [held, others] = [[0, 1, 2, 3].filter(isHeld), [0, 1, 2, 3].filter((each) => !isHeld(each))];

      /** A damaged table takes these records. */
      function lose(key: StoreKey): void {
        write(key, Buffer.from("lost with a table"));
        // The next opening makes a table of the log.
        write(catchUpKey(0), undefined);
        expect(host.disk.loseTableNoticed((each) => each.toString("latin1") === key)).toBe(1);
      }

      it("empties no partition that the node has left, for the layout may be an earlier one", () => {
        opened({ layout: listOf(5) });
        settle([0, 1, 2, 3], [1, 1]);
        write(LAYOUT_KEY, sealLayout(present));
        lose(sketchKey(0));
        expect(others.length).toBeGreaterThan(0);
        // However often it starts before it hears from the others.
        for (let start = 0; start < 3; start++)
          expect(opened({ layout: listOf(5) })).toMatchObject({ left: [], kept: others });
        settle(others);
        expect(opened({ layout: listOf(5) })).toMatchObject({ left: others, kept: [] });
      });

      it("refuses to start without a layout where the configuration gives it nothing of what is there", () => {
        opened({ layout: present });
        settle(others, [1, 1]);
        for (const partition of held) write(partitionKey(partition), undefined);
        lose(LAYOUT_KEY);
        expect(refusal({ layout: present })).toMatch(
          /has lost the layout of the cluster.*--join and --node n1/,
        );
        settle(held, [1, 1]);
        expect(opened({ layout: present })).toMatchObject({ left: [], kept: others });
      });
    });

    describe("in a folder that keeps no layout yet", () => {
      /** Partitions that node 1 holds. */
      const heldIn = ({ replicaSets }: Layout): number[] =>
        [...replicaSets.keys()].filter((partition) => replicaSets[partition]?.includes(1));
      const before = listOf(3);

      function makeOlder(partitions: readonly number[], ...actors: Parameters<typeof actorOf>[]): void {
        opened({ layout: before });
        settle(partitions, ...actors);
        write(LAYOUT_KEY, undefined);
      }

      it("refuses one that has elsewhere what the node held when it was stopped", () => {
        makeOlder(heldIn(before));
        for (const partition of heldIn(before))
          write(sketchKey(partition), sealCheckpoint(partition, 0, "empty"));
        expect(refusal({ layout: grown })).toMatch(
          /would be on other nodes; new to this node: n2, n3, n4, n5, n6/,
        );
        expect(opened({ layout: before }).layout).toEqual(before);
      });

      it("refuses one that has elsewhere what the node wrote in its last life", () => {
        makeOlder(heldIn(before));
        const { incarnation } = opened({ layout: before });
        settle(heldIn(before), [1, incarnation]);
        write(LAYOUT_KEY, undefined);
        expect(refusal({ layout: grown })).toMatch(/would be on other nodes/);
      });

      it("refuses one without a member that wrote, and with partitions that the node never had", () => {
        makeOlder(heldIn(before).slice(1), [3, 1]);
        expect(refusal({ layout: listOf(2) })).toMatch(/member 3 wrote here and is missing/);
      });

      it("takes what nothing contradicts, and keeps it from then on", () => {
        makeOlder([0, 1, 2, 3], [3, 1]);
        expect(opened({ layout: listOf(2) }).layout).toEqual(listOf(2));
        expect(refusal({ layout: before })).toMatch(/n3 added/);
      });
    });
  });

  it("says what the disk says when it cannot be opened, or written", () => {
    host.disk.full = true;
    expect(open()).toBeInstanceOf(StoreError);
    host.disk.full = false;
    host.disk.failNextWrite("IO");
    expect(open()).toMatchObject({ code: "IO" });
    expect(open()).not.toBeInstanceOf(Error);
  });

  it("opens once more, repaired, when the store proves damaged while it is read", () => {
    const { incarnation, salvagedIn } = opened();
    expect(salvagedIn).toBe(0);
    host.runtime.timers.endOfTurn(() => host.disk.findDamage());
    expect(opened().salvagedIn).toBeGreaterThan(incarnation);
  });
});

/** Opens the folder for node 1, and closes it again if that succeeds. */
function tryOpening(f: FolderFixture, layout = layoutOf("c", 2)): OpenedStore | Error | undefined {
  const [error, opened] = f.outcomeOf<[Error | undefined, OpenedStore | undefined]>((done) =>
    openNodeStore(f.runtime, { layout, self: member(1), minimumIncarnation: 0 }, done),
  );
  if (opened !== undefined) f.outcomeOf((done) => opened.store.close(done));
  return error ?? opened;
}

function opening(f: FolderFixture, layout?: Layout): OpenedStore {
  const opened = tryOpening(f, layout);
  if (opened === undefined || opened instanceof Error) throw opened;
  return opened;
}

/** A folder that was opened once, and in which partition 0 has served. */
function usedFolder(): FolderFixture {
  const f = new FolderFixture();
  opening(f);
  f.steps.length = 0;
  return f.plant(partitionRecord(0, { clock: clockOf(WRITER) }));
}

/** A folder of format 1 with one log entry, in a cluster that was finalized up to this level. */
function formerFolder(level: number): FolderFixture {
  const identity = { clusterId: "c", nodeId: "n1", number: 1, partitionCount: 2 };
  return usedFolder().plant(
    [IDENTITY_KEY, sealIdentity({ ...identity, formatVersion: FORMER_FORMAT_VERSION })],
    [FEATURE_LEVEL_KEY, sealFeatureLevel(level)],
    formerLogRecord(0, 1),
  );
}

const formatOf = (f: FolderFixture): number | undefined => f.withStore(readIdentity)?.formatVersion;

describe("a folder of the former format", () => {
  it("stays as the version before can read it until the upgrade is finalized, also after a repair", () => {
    const f = formerFolder(FEATURES.journals - 1);
    expect(opening(f).logs).toBeUndefined();
    expect(opening(f.repair()).logs).toBeUndefined();
    expect([formatOf(f), f.keysOf("ijkl")]).toEqual([FORMER_FORMAT_VERSION, [formerLogRecord(0, 1)[0]]]);
  });

  it("is converted once the upgrade is finalized", () => {
    const f = formerFolder(FEATURES.journals);
    expect(opening(f).logs?.take(0).chunks).toMatchObject([{ runs: [{ actor: WRITER, first: 1, last: 1 }] }]);
    expect([formatOf(f), f.keysOf("l")]).toEqual([FORMAT_VERSION, []]);
  });

  it("is closed to the version before ahead of its conversion, which the next start finishes", () => {
    const f = formerFolder(FEATURES.journals);
    f.failsAt = (step) => step === "scan l";
    expect(tryOpening(f)).toBe(f.failure);
    expect([formatOf(f), f.keysOf("l").length]).toEqual([FORMAT_VERSION, 1]);
    f.failsAt = () => false;
    expect(opening(f).logs?.take(0).chunks).toHaveLength(1);
  });
});

describe("a disk that fails while the folder is opened", () => {
  const row = rowRecord(0, "k", liveRow());

  it.each<[string, () => FolderFixture, (step: string) => boolean]>([
    ["a read of a used folder", usedFolder, (step) => step.startsWith("get")],
    ["another step with a new folder", () => new FolderFixture(), (step) => !step.startsWith("get")],
    [
      "another step with a repaired folder",
      () => usedFolder().plant(row).repair(),
      (step) => !step.startsWith("get"),
    ],
    ["a write of a conversion", () => formerFolder(FEATURES.journals), (step) => step.startsWith("write")],
  ])("ends the start with its error and closes the store, at %s", (_what, folder, isMeant) => {
    const whole = folder();
    opening(whole);
    for (const [at, step] of whole.steps.entries()) {
      if (!isMeant(step)) continue;
      const f = folder();
      f.failsAt = () => f.steps.length === at + 1;
      expect(tryOpening(f), step).toBe(f.failure);
      expect([f.steps.length, f.unclosed.size], step).toEqual([at + 1, 0]);
    }
  });

  it("is tried a second time if its files are damaged, and no third time", () => {
    const f = usedFolder();
    f.failure = new StoreError("CORRUPT", "a table is damaged");
    f.failsAt = (step) => step.startsWith("get");
    expect(tryOpening(f)).toBe(f.failure);
    expect(f.steps.filter((step) => step === "open")).toHaveLength(2);
  });
});

describe("the record of a peer", () => {
  const record = sealPeer(2, { absence: undefined, clocks: new Map([[0, clockOf(WRITER)]]) });
  const folder = (): FolderFixture => usedFolder().plant([peerKey(2), record]);

  it("is kept by an ordinary start, and unknown to the start that repairs the store and to the next one", () => {
    const f = folder();
    expect(opening(f).peers.size).toBe(1);
    expect(opening(f.repair()).peers.size).toBe(0);
    expect(opening(f).peers.size).toBe(0);
  });

  it("is gone after a repair, at whichever step the first start has ended", () => {
    const whole = folder().repair();
    opening(whole);
    for (const [at, step] of whole.steps.entries()) {
      if (step.startsWith("get")) continue;
      const f = folder().repair();
      f.failsAt = () => f.steps.length === at + 1;
      expect(tryOpening(f), step).toBe(f.failure);
      expect([opening(f).peers.size, opening(f).peers.size], step).toEqual([0, 0]);
    }
  });
});

describe("a new life", () => {
  it("goes on from the progress of the last one, and is flushed to the store and then to the mark", () => {
    const f = usedFolder();
    f.plant([PROGRESS_KEY, sealProgress({ ...f.withStore(readProgress), batches: 12, hlc: 99n })]);
    const { batches, hlc, incarnation } = opening(f);
    expect([batches, hlc, f.logged]).toEqual([12, 99n, []]);
    expect(f.steps.filter((step) => !/^(get|scan|open)/.test(step))).toEqual([
      "write and flush",
      "mark write",
      "mark sync",
    ]);
    expect(f.withStore(readProgress)).toEqual({ incarnation, batches, hlc });
    expect(decodeMark(f.runtime.disk.mark.read())).toEqual({
      incarnation,
      batches,
      salvagedIn: 0,
      wasStoppedCleanly: false,
    });
  });

  it("finds the copies that were kept for others, and the fences of requests", () => {
    const key = copyKey({ home: 2, partition: 1, actor: WRITER, counter: 5 });
    const f = usedFolder().plant(
      [key, Buffer.alloc(17)],
      [fenceKey("done", 6), Buffer.from("done")],
      [fenceKey("promised", 4), Buffer.from("promised")],
    );
    expect(opening(f)).toMatchObject({
      copies: [{ key, bytes: 17 }],
      fences: [
        { kind: "done", number: 6, record: Buffer.from("done") },
        { kind: "promised", number: 4, record: Buffer.from("promised") },
      ],
    });
  });

  it("marks a partition that the node has left as being emptied, in place of its clock", () => {
    const layout = removeMember(listOf(3, 1), "n3");
    const partition = layout.replicaSets.findIndex((replicas) => !replicas.includes(1));
    const f = new FolderFixture();
    opening(f, layout);
    expect(opening(f.plant(partitionRecord(partition)), layout).left).toEqual([partition]);
    expect(f.keysOf("p")).toEqual([]);
    expect(f.host.disk.peek(catchUpKey(partition))).toEqual(sealCopy(partition));
  });

  it("salvages a repaired store once, and knows neither its sketches nor all of its request ids", () => {
    const f = usedFolder().repair();
    const { incarnation, logs, partitions, salvagedIn, sketches } = opening(f);
    expect([salvagedIn, sketches.size, partitions.get(0)?.clock.size]).toEqual([incarnation, 0, 0]);
    expect(logs?.take(0).hasLostEntries).toBe(true);
    expect(f.logged[0]).toEqual(["error", expect.stringMatching(/^the files of the store were damaged/), {}]);
    const next = opening(f.plant(partitionRecord(0, { clock: clockOf(WRITER) })));
    expect([next.salvagedIn, next.partitions.get(0)?.clock.size]).toEqual([incarnation, 1]);
  });

  it.each([IDENTITY_KEY, PROGRESS_KEY])("begins although a repair has lost the record %s", (key) => {
    expect(opening(usedFolder().plant([key, undefined]).repair()).sketches.size).toBe(0);
  });

  it("logs that the store is older than its mark", () => {
    const f = usedFolder();
    f.runtime.disk.mark.write(
      encodeMark({ incarnation: 1, batches: 3, salvagedIn: 0, wasStoppedCleanly: false }),
    );
    opening(f);
    expect(f.logged).toEqual([
      ["error", expect.stringMatching(/^the store is older than its mark/), { batches: 0, mark: 3 }],
    ]);
  });

  it.each<[string, StoreKey, object]>([
    ["the record of a member's incarnation", incarnationKey(2), { member: 2 }],
    ["the record of a peer's absence", peerKey(2), { member: 2 }],
    ["the record of users", ACCESS_KEY, {}],
    ["the record of how far the stores", WITNESS_KEY, {}],
    ["the record of how far the stores of members", UNHEARD_KEY, {}],
    ["the record of what the cluster was finalized for", FEATURE_LEVEL_KEY, {}],
    ["the record of this node's votes", VOTE_KEYS[0], {}],
    ["the record of a catch-up", catchUpKey(1), { partition: 1 }],
    ["the record of the ages of a log", logAgesKey(1), { partition: 1 }],
    ["the clock of a partition", partitionKey(1), { partition: 1 }],
  ])("logs damage to %s", (words, key, fields) => {
    const f = usedFolder().plant([key, GARBAGE]);
    opening(f);
    expect(f.logged[0]).toEqual(["error", expect.stringContaining(words), fields]);
    expect(new Set(f.logged.map(([, message]) => message)).size).toBe(1);
  });
});

it("a folder knows when it began from life to life, unless an earlier version has used it meanwhile", () => {
  const f = usedFolder();
  const { origins } = opening(f);
  expect(origins.begunIn).toBeGreaterThan(0);
  expect(opening(f).origins.begunIn).toBe(origins.begunIn);
  // The last life has left the record as the one before had written it.
  f.plant([ORIGINS_KEY, sealOrigins(origins)]);
  expect(opening(f).origins.begunIn).toBe(0);
});

describe("the votes of a node", () => {
  const [key] = VOTE_KEYS;
  const vote = { version: 2, promised: 5, ballot: 3, layout: Buffer.from("layout") };

  it("are kept from one life to the next", () => {
    const f = usedFolder();
    expect(opening(f).votes).toEqual([]);
    f.plant([key, sealVote(key, vote)]);
    expect([opening(f).votes, opening(f).votes]).toEqual([[vote], [vote]]);
  });

  it("do not include one to give members up that a later layout has ended", () => {
    const f = usedFolder();
    const [, givenUpKey] = VOTE_KEYS;
    const givingUp = (version: number) => ({ ...vote, version: version + EPOCH_VERSIONS });
    f.plant([key, sealVote(key, vote)]).plant([givenUpKey, sealVote(givenUpKey, givingUp(1))]);
    expect(opening(f).votes).toEqual([vote, givingUp(1)]);
    f.plant([givenUpKey, sealVote(givenUpKey, givingUp(0))]);
    expect(opening(f).votes).toEqual([vote]);
  });

  it.each<[string, (f: FolderFixture) => void]>([
    ["their record is damaged", (f) => f.plant([key, GARBAGE])],
    ["the store was repaired", (f) => f.repair()],
    ["the mark is lost", (f) => f.runtime.disk.mark.write(GARBAGE)],
  ])("count as forgotten when %s, also in the life after", (_what, damage) => {
    const f = usedFolder();
    damage(f);
    expect([opening(f).votes, opening(f).votes]).toEqual([[abstention(2)], [abstention(2)]]);
  });
});
