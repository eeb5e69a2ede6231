/** Invariant (z): what a backup of a partition has to show. */
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey, type RowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType, type Reading, type Row } from "../../../../src/crdt/index.js";
import { checkBackups } from "../../../../src/simulator/invariants/backups.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import { type BackupRead, History } from "../../../../src/simulator/ledgers/history.js";

const ACTOR = actorOf(2, 1);
const VICTIM = 1;

function clockAt(counter: number): VersionVector {
  return VersionVector.from([[ACTOR, counter]]);
}

function keyOf(name: string): RowKey {
  return encodeRowKey(DataType.flag, "b", Buffer.from(name));
}

const ENABLED: Reading = { kind: "flag", isEnabled: true, expiresAtMs: 0 };
const DISABLED: Reading = { kind: "flag", isEnabled: false, expiresAtMs: 0 };

class Story {
  readonly history = new History([]);
  readonly budget = new DamageBudget(VICTIM);
  /** By counter of the clock: the flags that were enabled then. */
  readonly held = new Map<number, readonly string[]>();
  quietUntilMs = 0;

  /** @param flags those that the backup has; with a `-` before it, as gone */
  take(counter: number, flags: readonly string[], base?: BackupRead): BackupRead {
    const rows = flags.map((flag) => {
      const isDeleted = flag.startsWith("-");
      return {
        rowKey: keyOf(isDeleted ? flag.slice(1) : flag),
        reading: isDeleted ? DISABLED : ENABLED,
        isDeleted,
      };
    });
    const moment = { startedAtMs: 100, begunAtMs: 110, takenAtMs: 110 };
    const backup: BackupRead = {
      node: 2,
      partition: 0,
      clock: clockAt(counter),
      position: clockAt(counter),
      isComplete: base === undefined,
      rows,
      base,
      ...moment,
    };
    this.history.backups.push(backup);
    return backup;
  }

  judge(): void {
    const under = (_node: number, _partition: number, clock: VersionVector) =>
      [...this.held]
        .filter(([counter]) => clock.equals(clockAt(counter)))
        .map(([counter, flags]) => new Map(flags.map((flag) => [keyOf(flag), rowOf(counter)])));
    checkBackups(this.history, { under }, this.budget, {
      mintedBy: () => [{ actor: ACTOR, counter: 5, partition: 0, hlc: 1n, before: undefined, isInRow: true }],
      quietUntilMs: this.quietUntilMs,
      regionOf: () => "eu",
    });
  }

  acknowledge(level: "ONE" | "LOCAL_QUORUM", endedAtMs: number): void {
    const told = { requestId: "r", session: undefined, startedAtMs: 10, acksReceived: 1, fallbackAcks: 0 };
    this.history.listedWrites.push({
      key: 0,
      kind: "enter",
      text: "r0",
      level,
      fate: "acknowledged",
      endedAtMs,
      ...told,
    });
  }
}

function rowOf(counter: number): Row {
  const payload = {
    hlc: 1n,
    isTombstone: false,
    encoding: 0,
    expiresAtMs: 0,
    data: Buffer.alloc(0),
  } as const;
  return { ...ABSENT_ROW, live: [{ actor: ACTOR, counter, payload }] };
}

describe("(z) a backup", () => {
  it("has just the rows that its node had under its clock", () => {
    const story = new Story();
    story.held.set(3, ["a", "b"]);
    story.take(3, ["a", "b"]);
    expect(() => story.judge()).not.toThrow();
    story.take(3, ["a"]);
    expect(() => story.judge()).toThrow("shows b as nothing, and it was there");
  });

  it("has a clock that its node had", () => {
    const story = new Story();
    story.held.set(3, ["a"]);
    story.take(4, ["a"]);
    expect(() => story.judge()).toThrow("has a clock that its disk never had");
  });

  it("of changes gives the same rows, put over the one before it", () => {
    const story = new Story();
    story.held.set(3, ["a", "b"]).set(4, ["b", "c"]);
    const first = story.take(3, ["a", "b"]);
    story.take(4, ["-a", "c"], first);
    expect(() => story.judge()).not.toThrow();
    story.take(4, ["c"], first);
    expect(() => story.judge()).toThrow("shows a as there, and it was nothing");
    story.budget.destroyed(VICTIM, 50, "wiped");
    expect(() => story.judge()).toThrow("shows a as there, and it was nothing");
  });

  it.each([
    [50, true, true],
    [50, false, false],
    [500, true, false],
  ])(
    "of changes, with damage at %d that its node has fetched (%s), may be wrong: %s",
    (atMs, isFetched, mayBeWrong) => {
      const story = new Story();
      story.held.set(3, ["a"]).set(4, []);
      story.take(4, [], story.take(3, ["a"]));
      story.budget.destroyed(VICTIM, atMs, "seen");
      if (isFetched) story.budget.fetched(2, VICTIM);
      if (mayBeWrong) expect(() => story.judge()).not.toThrow();
      else expect(() => story.judge()).toThrow("shows a as there");
    },
  );

  it.each([
    ["wiped", 5, false],
    ["wiped", 15, true],
    ["wiped", 50, false],
    ["removed", 50, false],
    ["unseen", 50, true],
    ["unseen", 500, false],
  ] as const)(
    "with a loss (%s) of another node at %d, may lack a write from 10 to 20: %s",
    (damage, atMs, mayLack) => {
      const story = new Story();
      story.held.set(3, []);
      story.take(3, []);
      story.acknowledge("LOCAL_QUORUM", 20);
      story.budget.destroyed(VICTIM, atMs, damage);
      if (mayLack) expect(() => story.judge()).not.toThrow();
      else expect(() => story.judge()).toThrow("lacks r0");
    },
  );

  it("covers what a quorum of its region had acknowledged, and all that was acknowledged while nobody was cut off", () => {
    const story = new Story();
    story.held.set(3, []);
    story.take(3, []);
    story.acknowledge("LOCAL_QUORUM", 101);
    story.acknowledge("ONE", 99);
    expect(() => story.judge()).not.toThrow();
    story.quietUntilMs = 200;
    expect(() => story.judge()).toThrow("lacks r0, which ONE had acknowledged before");
    story.quietUntilMs = 0;
    story.acknowledge("LOCAL_QUORUM", 99);
    expect(() => story.judge()).toThrow("lacks r0, which LOCAL_QUORUM had acknowledged before");
  });
});
