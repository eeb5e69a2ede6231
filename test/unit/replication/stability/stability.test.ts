/** What a member does for each of its partitions, again and again, until nothing is left that could be forgotten. */
import { describe, expect, it, vi } from "vitest";
import { actorOf, INCARNATION_MAX, VersionVector } from "../../../../src/causality/index.js";
import { newDoubt, ORPHANED_MAX } from "../../../../src/replica/index.js";
import { DeltaSender } from "../../../../src/replication/deltas/sender.js";
import { Stability } from "../../../../src/replication/stability/stability.js";
import { type Statement, Statements } from "../../../../src/replication/stability/statements.js";
import { Views } from "../../../../src/replication/stability/views.js";
import { Lab } from "../lab.js";
import { write, writeAhead } from "../next-delta.js";
import { INCARNATION, ScriptedNode } from "../scripted-node.js";

/** Two replicas that agree on who is there for the first time. Says how often one of them has looked for rows that are ahead. */
function searchesOf(mayBeAhead: boolean): number {
  const lab = new Lab({ eu: 2 });
  const { replica } = lab.node(1);
  replica.rows.mayBeAhead = mayBeAhead;
  const scan = vi.spyOn(lab.node(1).environment.commit, "scanKeys");
  for (const { replicator } of lab.nodes) {
    replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
    for (const member of [1, 2]) replicator.learned(member, 7);
  }
  lab.runFor(10_000);
  expect(replica.tombstones.mayExist).toBe(false);
  return scan.mock.calls.filter(([range]) => range.from.startsWith("a")).length;
}

/** LevelDB passes all that was removed behind an empty range, and views change often while partitions move. */
it("the disk is searched for rows that are ahead only if there may be some", () => {
  expect(searchesOf(false)).toBe(0);
  expect(searchesOf(true)).toBe(1);
});

const PRESENT = actorOf(2, INCARNATION);
const PAST = actorOf(2, INCARNATION - 1);
const TOMBSTONE = { isTombstone: true, data: Buffer.alloc(0) };

/** Member 1 of three, which all have the same view. */
function stabilityOf(partitions = 1) {
  const member = ScriptedNode.among({ eu: 3 }, { partitions });
  const { environment } = member;
  const views = new Views(
    { version: 1, hash: "" },
    1,
    new Map([1, 2, 3].map((number) => [number, INCARNATION])),
  );
  const statements = new Statements();
  const stability = new Stability(environment, views, statements, new DeltaSender(environment));
  const agree = (): void => {
    const view = views.message();
    for (const peer of [2, 3]) views.receive(peer, { ...view, incarnations: new Map(view.incarnations) });
  };
  /** Both peers state that they hold what this member holds, except that member 3 states this. */
  const state = (ofThird: Partial<Statement> = {}): void => {
    member.runFor(100);
    for (const [partition, { durableClock }] of member.replicas) {
      const same = {
        clock: durableClock.copy(),
        isInDoubt: false,
        view: views.version,
        orphans: new VersionVector(),
      };
      statements.set(2, partition, same);
      statements.set(3, partition, { ...same, ...ofThird });
    }
  };
  const advance = (): void => {
    for (const replica of member.replicas.values()) stability.advance(replica);
    member.runFor(200);
  };
  const round = (ofThird: Partial<Statement> = {}): void => {
    state(ofThird);
    advance();
  };
  const blockers = (): number[] => {
    stability.noteBlockers(member.replicas.values());
    return stability.purgeBlockers.map((blocker) => blocker.member);
  };
  agree();
  const { counters } = environment;
  return {
    advance,
    agree,
    blockers,
    counters,
    member,
    replica: member.replica(),
    round,
    stability,
    state,
    statements,
    views,
  };
}

function upTo(counter: number, actor = PRESENT): VersionVector {
  return VersionVector.from([[actor, counter]]);
}

describe("rows that catch-ups have brought ahead of the clock", () => {
  const [PARTITIONS, ROWS] = [8, 300];

  /** The clocks have just overtaken the rows. */
  function caughtUp() {
    const { member, stability } = stabilityOf(PARTITIONS);
    const replicas = [...member.replicas.values()];
    for (const replica of replicas)
      for (let counter = 1; counter <= ROWS; counter++) writeAhead(replica, PRESENT, counter, `k${counter}`);
    member.runFor(100);
    for (const replica of replicas) replica.adopt(upTo(ROWS), undefined);
    return { member, replicas, stability };
  }

  it("are written again a page at a time, however many partitions have caught up together", () => {
    const { member, replicas, stability } = caughtUp();
    const { commit } = member.environment;
    const batches: number[] = [];
    for (const { rows } of replicas) {
      const strip = rows.stripAhead.bind(rows);
      rows.stripAhead = (rowKey) => {
        batches.push(commit.fillingBatch);
        return strip(rowKey);
      };
    }
    for (const replica of replicas) stability.sweepAfterCatchUp(replica);
    member.runFor(2_000);
    const sizes = [...Map.groupBy(batches, (batch) => batch).values()].map(({ length }) => length);
    expect(batches).toHaveLength(PARTITIONS * ROWS);
    expect(Math.max(...sizes)).toBeLessThan(2 * ROWS);
    expect(replicas.filter(({ rows }) => rows.mayBeAhead)).toEqual([]);
  });

  it("do not queue one sweep for each catch-up of a partition", () => {
    const { replicas, stability } = caughtUp();
    const sweeps = replicas.map(({ aheadRows }) => vi.spyOn(aheadRows, "sweep"));
    for (const replica of [...replicas, ...replicas]) stability.sweepAfterCatchUp(replica);
    expect(sweeps.map(({ mock }) => mock.calls.length)).toEqual(Array(PARTITIONS).fill(1));
  });

  it("are still swept behind a partition that leaves the node meanwhile", () => {
    const { member, replicas, stability } = caughtUp();
    const [first, ...others] = replicas;
    if (first === undefined) throw new Error("there is no replica");
    const strip = vi.spyOn(first.rows, "stripAhead");
    for (const replica of replicas) stability.sweepAfterCatchUp(replica);
    member.world.time.runUntil(() => strip.mock.calls.length > 100, 2_000);
    first.rows.giveUp();
    member.runFor(2_000);
    expect(others.filter(({ rows }) => rows.mayBeAhead)).toEqual([]);
  });
});

describe("tombstones", () => {
  it("stay until a former replica has seen them, too, because it still hands its rows over", () => {
    const { counters, member, replica, round } = stabilityOf();
    member.goBy({ replicaSets: [[1, 2]], moves: [{ partition: 0, step: "leave", since: 1, replicas: [3] }] });
    write(replica, PRESENT, "k", TOMBSTONE);
    round({ clock: new VersionVector() });
    expect(counters.get("tombstones_purged")).toBe(0);
    round();
    expect(counters.get("tombstones_purged")).toBe(1);
  });

  it("go as far as all replicas have stated that they hold them", () => {
    const { counters, replica, round } = stabilityOf();
    for (const key of ["a", "b", "c"]) write(replica, PRESENT, key, TOMBSTONE);
    round({ clock: upTo(2) });
    expect(counters.get("tombstones_purged")).toBe(2);
    round();
    expect(counters.get("tombstones_purged")).toBe(3);
  });

  it.each<[string, Partial<Statement>]>([
    ["holds more than this one", { clock: upTo(2) }],
    ["has spoken under another view", { view: 99 }],
    ["has not looked for rows of past incarnations", { orphans: undefined }],
  ])("stay while a replica %s", (_name, statement) => {
    const { counters, replica, round } = stabilityOf();
    write(replica, PRESENT, "k", TOMBSTONE);
    round(statement);
    expect(counters.get("tombstones_purged")).toBe(0);
  });

  it("stay while this replica is in doubt, and while this member keeps copies for others", () => {
    const { counters, replica, round, views } = stabilityOf();
    write(replica, PRESENT, "k", TOMBSTONE);
    replica.setDoubt(newDoubt("regressed"));
    round();
    replica.setDoubt(undefined);
    views.setPartitionsHeldForOthers(new Set([0]));
    round();
    expect(counters.get("tombstones_purged")).toBe(0);
  });

  it("are purged in one partition after the other, and in each once at a time", () => {
    const { advance, member, round } = stabilityOf(4);
    const ends: (() => void)[] = [];
    const begun: number[] = [];
    for (const [partition, { rows, tombstones }] of member.replicas) {
      rows.mayBeAhead = false;
      vi.spyOn(tombstones, "purge").mockImplementation((_isStable, done) => {
        begun.push(partition);
        ends.push(() => done(0, 0));
      });
    }
    round();
    advance();
    expect(begun).toEqual([0]);
    ends.shift()?.();
    expect(begun).toEqual([0, 1]);
    while (ends.length > 0) ends.shift()?.();
    expect(begun).toEqual([0, 1, 2, 3]);
  });

  it.each([
    { purged: 0, left: 10, afterMs: 0, looks: 2 },
    { purged: 1, left: 5_000, afterMs: 0, looks: 2 },
    { purged: 0, left: 5_000, afterMs: 20_000, looks: 1 },
    { purged: 0, left: 5_000, afterMs: 200_000, looks: 2 },
    { purged: 0, left: 5_000_000, afterMs: 600_000, looks: 2 },
  ])("are left alone for a while after a purge that found many and could remove none: %j", (row) => {
    const { advance, member, replica, round } = stabilityOf();
    const purge = vi
      .spyOn(replica.tombstones, "purge")
      .mockImplementation((_isStable, done) => done(row.purged, row.left));
    round();
    member.runFor(row.afterMs);
    advance();
    expect(purge).toHaveBeenCalledTimes(row.looks);
  });
});

describe("a member counts as holding up the purge", () => {
  it("if it has stated nothing or has another view, and only where there may be tombstones", () => {
    const { blockers, replica, state, statements, views } = stabilityOf();
    state();
    expect(blockers()).toEqual([]);
    statements.peerDown(2);
    expect(blockers()).toEqual([2]);
    views.receive(3, { ...views.message(), kept: [0] });
    expect(blockers().toSorted()).toEqual([2, 3]);
    replica.rows.mayHaveTombstones = false;
    expect(blockers()).toEqual([]);
  });

  it.each([1, 3])("if it stays at write %i for long while this one is at write 2", (counter) => {
    const { blockers, member, replica, state } = stabilityOf();
    for (const key of ["a", "b"]) write(replica, PRESENT, key);
    const blockersAfter = (ms: number): number[] => {
      member.runFor(ms);
      return blockers();
    };
    state({ clock: upTo(counter) });
    expect([0, 3_000, 30_000].map(blockersAfter)).toEqual([[], [], [3]]);
    state();
    expect(blockers()).toEqual([]);
    // The time begins anew when it falls behind again.
    state({ clock: upTo(counter) });
    expect(blockers()).toEqual([]);
  });

  it("not if it follows a write behind", () => {
    const { blockers, member, replica, state } = stabilityOf();
    write(replica, PRESENT, "first");
    for (let counter = 1; counter <= 4; counter++) {
      write(replica, PRESENT, `k${counter}`);
      state({ clock: upTo(counter) });
      expect(blockers()).toEqual([]);
      member.runFor(30_000);
    }
  });
});

describe("a row with a dot of a past incarnation that no clock reaches", () => {
  it("is told as an orphan, announced to the others once, and then its actor is closed", () => {
    const { counters, member, replica, round, stability } = stabilityOf();
    const rowKey = writeAhead(replica, PAST, 5, "k");
    writeAhead(replica, PRESENT, 5, "of an actor that still writes");
    expect(stability.orphans(0)).toBeUndefined();
    round();
    expect([stability.orphans(0), replica.clock.isClosed(PAST)]).toEqual([upTo(5, PAST), false]);
    const delta = { rowKey, actor: member.environment.actor, announced: { actors: [PAST] } };
    expect(member.take("delta").toSorted((a, b) => a.to - b.to)).toMatchObject(
      [2, 3].map((to) => ({ to, delta })),
    );
    round();
    expect([stability.orphans(0)?.size, replica.clock.isClosed(PAST)]).toEqual([0, true]);
    expect([counters.get("rows_announced"), member.takeAll()]).toEqual([1, []]);
  });

  it.each<[string, (member: ScriptedNode) => void]>([
    ["whose clock is wrong", (member) => Object.assign(member, { clockDrift: "ahead" })],
    [
      "that is no voter",
      (member) =>
        member.goBy({
          replicaSets: [[2, 3]],
          moves: [{ partition: 0, step: "copy", since: 1, replicas: [1, 2] }],
        }),
    ],
  ])("is not announced by a node %s", (_name, hinder) => {
    const { member, replica, round } = stabilityOf();
    writeAhead(replica, PAST, 5, "k");
    hinder(member);
    round();
    expect([member.takeAll(), replica.clock.isClosed(PAST)]).toEqual([[], false]);
  });

  it("is announced in steps if there are many, after one search, and not if it needs that no more", () => {
    const { counters, member, replica, round } = stabilityOf();
    const rowKeys = Array.from({ length: 150 }, (_, at) =>
      writeAhead(replica, PAST, 5 + 2 * at, `k${100 + at}`),
    );
    const sweep = vi.spyOn(replica.aheadRows, "sweep");
    round();
    expect(counters.get("rows_announced")).toBeLessThan(149);
    for (const rowKey of rowKeys.slice(-1)) replica.announce(member.environment.actor, rowKey, () => true);
    round();
    expect([counters.get("rows_announced"), sweep.mock.calls.length]).toEqual([149, 1]);
  });

  it("needs no second search if there are more than one search lists, as after the repair of a store", () => {
    const { counters, replica, round } = stabilityOf();
    const count = ORPHANED_MAX + 600;
    for (let at = 0; at < count; at++) writeAhead(replica, PAST, 5 + 2 * at, `k${10_000 + at}`);
    const sweep = vi.spyOn(replica.aheadRows, "sweep");
    for (let left = 30; left > 0 && counters.get("rows_announced") < count; left--) round();
    expect([counters.get("rows_announced"), sweep.mock.calls.length]).toEqual([count, 1]);
  });

  it("is looked for again under a new view, and a search counts for nothing if the view changes meanwhile", () => {
    const { agree, member, replica, round, stability, state, views } = stabilityOf();
    writeAhead(replica, PRESENT, 5, "k");
    round();
    expect(stability.orphans(0)?.size).toBe(0);
    state();
    stability.advance(replica);
    views.learned(2, INCARNATION + 1);
    member.runFor(200);
    expect(stability.orphans(0)).toBeUndefined();
    agree();
    round();
    expect(stability.orphans(0)).toEqual(upTo(5));
  });

  it("is not announced if the search fails, or if a replica is lost while it goes on", () => {
    const { member, replica, round, stability, state, statements } = stabilityOf();
    writeAhead(replica, PAST, 5, "k");
    replica.rows.isCopying = true;
    round();
    expect(stability.orphans(0)).toBeUndefined();
    replica.rows.isCopying = false;
    state();
    stability.advance(replica);
    statements.peerDown(3);
    member.runFor(200);
    expect(member.takeAll()).toEqual([]);
  });
});

describe("a past incarnation", () => {
  function withPast() {
    const parts = stabilityOf();
    for (const key of ["a", "b"]) write(parts.replica, PAST, key);
    return parts;
  }

  it.each<[string, Partial<Statement>]>([
    ["holds less of it", { clock: upTo(1, PAST) }],
    ["has a row of it to announce", { orphans: upTo(9, PAST) }],
  ])("stays open while a replica %s, and those of other members are closed", (_name, statement) => {
    const { replica, round } = withPast();
    round(statement);
    expect([1, 2, 3].map((number) => replica.clock.closedUpTo(number))).toEqual([
      INCARNATION - 1,
      0,
      INCARNATION - 1,
    ]);
  });

  it("is closed and counted once, also where another replica has forgotten it already", () => {
    const { counters, replica, round } = withPast();
    const clock = new VersionVector();
    clock.close(2, INCARNATION - 1);
    round({ clock });
    round();
    expect([replica.clock.isClosed(PAST), counters.get("actors_closed")]).toEqual([true, 1]);
  });

  it("is closed if its member was removed, whether this replica has its writes or has only heard of it", () => {
    const { replica, round } = stabilityOf();
    write(replica, actorOf(8, 3), "k");
    const clock = replica.clock.copy();
    clock.close(9, 4);
    round({ clock });
    expect([8, 9].map((number) => replica.clock.isClosed(actorOf(number, 3)))).toEqual([true, true]);
  });

  it("leaves the clock once all have closed it and the log is trimmed", () => {
    const { advance, replica, round } = withPast();
    round();
    round();
    replica.trimLog(upTo(1, PAST));
    advance();
    expect(replica.clock.counterOf(PAST)).toBe(2);
    replica.trimLog(upTo(2, PAST));
    advance();
    expect(replica.clock.entries()).toEqual([]);
    // Members 1 and 3 have written nothing here, so positions of watches stay valid for them.
    expect([1, 2, 3].map((number) => replica.floor.closedUpTo(number))).toEqual([0, INCARNATION - 1, 0]);
  });

  it("stays in the clock while a replica has not closed it", () => {
    const { replica, round } = withPast();
    round();
    replica.trimLog(upTo(2, PAST));
    round({ clock: upTo(2, PAST) });
    expect(replica.clock.counterOf(PAST)).toBe(2);
    round();
    expect(replica.clock.entries()).toEqual([]);
  });
});

describe("a partition that has nothing to forget", () => {
  function atRest() {
    const parts = stabilityOf();
    write(parts.replica, PRESENT, "k");
    for (let rounds = 0; rounds < 4; rounds++) parts.round();
    return parts;
  }

  it("is not looked at again while nothing changes", () => {
    const { advance, views } = atRest();
    const look = vi.spyOn(views, "isAgreedOn");
    advance();
    expect(look).not.toHaveBeenCalled();
  });

  it("is looked at again when a row may be ahead or a tombstone, though no clock has moved", () => {
    const ahead = atRest();
    const sweep = vi.spyOn(ahead.replica.aheadRows, "sweep");
    writeAhead(ahead.replica, PRESENT, 5, "ahead");
    ahead.advance();
    const deleted = atRest();
    deleted.replica.rows.mayHaveTombstones = true;
    deleted.advance();
    expect([sweep.mock.calls.length, deleted.replica.tombstones.mayExist]).toEqual([1, false]);
  });

  it("closes an incarnation that has ended since", () => {
    const { agree, replica, round, views } = atRest();
    views.learned(2, INCARNATION + 1);
    agree();
    round();
    expect(replica.clock.isClosed(PRESENT)).toBe(true);
  });
});

describe("the search for rows that are ahead", () => {
  it("runs once at a time in a partition", () => {
    const { advance, replica, stability, state } = stabilityOf();
    const sweep = vi.spyOn(replica.aheadRows, "sweep");
    state();
    stability.advance(replica);
    advance();
    expect(sweep).toHaveBeenCalledTimes(1);
  });

  it("is repeated under a new view in an idle partition, too, because peers wait for its result", () => {
    const { advance, round, stability, views } = stabilityOf();
    for (let rounds = 0; rounds < 3; rounds++) round();
    views.setPartitionsHeldForOthers(new Set([1]));
    expect(stability.orphans(0)).toBeUndefined();
    advance();
    expect(stability.orphans(0)?.size).toBe(0);
  });
});

it("a round takes no look at each of the members that were removed and closed long ago", () => {
  const looksAfter = (removed: number): number => {
    const { replica, round } = stabilityOf();
    write(replica, PRESENT, "k");
    for (let member = 10; member < 10 + removed; member++) replica.closeActors(member, INCARNATION_MAX);
    for (let rounds = 0; rounds < 3; rounds++) round();
    const looks = vi.spyOn(VersionVector.prototype, "closedUpTo");
    round();
    const count = looks.mock.calls.length;
    looks.mockRestore();
    return count;
  };
  expect(looksAfter(200)).toBe(looksAfter(0));
});
