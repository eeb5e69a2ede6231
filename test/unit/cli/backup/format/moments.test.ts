import { expect, test } from "vitest";
import type { BackupMoment } from "../../../../../src/cli/backup/format/manifest.js";
import { type Dated, momentAt, rangeOf } from "../../../../../src/cli/backup/format/moments.js";

function time(seconds: number): string {
  return new Date(Date.UTC(2026, 0, 1, 0, 0, seconds)).toISOString();
}

function moment(startedAt: number, at: number): BackupMoment {
  return { startedAt: time(startedAt), at: time(at) };
}

/** @param since the one that it builds on */
function dated(folder: string, since: string | undefined, ...moments: readonly BackupMoment[]): Dated {
  const base = since === undefined ? null : { id: since, folder: since };
  return { folder, moments, manifest: { id: folder, since: base } };
}

const BACKUPS: readonly Dated[] = [
  dated("whole", undefined, moment(0, 5)),
  dated("merged", "whole", moment(10, 11), moment(20, 21), moment(30, 31)),
  dated("last", "merged", moment(40, 41)),
];

test.each([
  [5, "whole", 5],
  [10.9, "whole", 5],
  [11, "merged", 11],
  [29, "merged", 21],
  [40, "merged", 31],
  [41, "last", 41],
  [4_000, "last", 41],
  [undefined, "last", 41],
])("at second %d: the newest moment that has nothing of later", (seconds, folder, at) => {
  const atMs = seconds === undefined ? undefined : Date.parse(time(0)) + seconds * 1_000;
  expect(momentAt(BACKUPS, atMs)).toMatchObject({ folder, moment: { at: time(at) } });
});

test("before the first moment there is nothing, and the error says when it was", () => {
  expect(() => momentAt(BACKUPS, Date.parse(time(4)))).toThrow(`its first moment is ${time(5)}`);
  expect(() => momentAt([], undefined)).toThrow("not there yet");
});

test("a whole backup that took long knows less than what was taken meanwhile", () => {
  const renewed = dated("renewed", undefined, moment(25, 45));
  expect(momentAt([...BACKUPS, renewed], Date.parse(time(46))).folder).toBe("last");
  expect(momentAt([renewed, ...BACKUPS], Date.parse(time(46))).folder).toBe("last");
});

test("a clock of the machine that takes backups, set back by an hour, hides no later moment", () => {
  const AHEAD = 3_600;
  const taken = (at: number, aheadBy: number): BackupMoment => ({
    ...moment(at - 1 + aheadBy, at),
    readAt: time(at - 1),
  });
  const chain = [
    dated("whole", undefined, taken(5, AHEAD)),
    dated("merged", "whole", taken(11, AHEAD), taken(21, AHEAD), taken(31, 0)),
    dated("last", "merged", taken(41, 0)),
  ];
  const atMs = (seconds: number): number => Date.parse(time(seconds));
  expect(momentAt(chain, undefined)).toMatchObject({ folder: "last" });
  expect(momentAt(chain, atMs(35))).toMatchObject({ folder: "merged", moment: { at: time(31) } });
  // A new chain builds on none of them.
  const renewed = dated("renewed", undefined, taken(51, 0));
  expect(momentAt([renewed, ...chain.slice(0, 1)], undefined).folder).toBe("renewed");
  // Earlier versions merged backups without the times of the nodes.
  const former = dated("former", undefined, moment(AHEAD, 41));
  const since = dated("since", undefined, taken(51, AHEAD));
  expect(momentAt([since, former], undefined).folder).toBe("since");
});

test("clocks of nodes that are set back hide no later moment of the same chain", () => {
  const chain = [
    dated("whole", undefined, { ...moment(0, 50), readAt: time(50) }),
    dated("next", "whole", { ...moment(10, 40), readAt: time(40) }),
    dated("last", "next", { ...moment(20, 45), readAt: time(45) }),
  ];
  expect(momentAt(chain, undefined).folder).toBe("last");
});

test("the range of moments names the longest time without one", () => {
  expect(rangeOf(BACKUPS)).toEqual({
    count: 5,
    first: time(5),
    last: time(41),
    longestGapMs: 10_000,
    longestGapEndedAt: time(21),
  });
  expect(rangeOf([])).toBeUndefined();
});
