import { InvalidArgumentError } from "commander";
import { expect, onTestFinished, test } from "vitest";
import { parseRestoreTime } from "../../../../../src/cli/backup/restoring/restore-time.js";

/** In the time zone of this machine, whatever that is. */
const NOW_MS = new Date(2026, 11, 20, 14, 5, 30).getTime();

test.each([
  ["2026-12-20T14:02:30Z", Date.UTC(2026, 11, 20, 14, 2, 30)],
  ["2026-12-20T14:02:30.250+02:00", Date.UTC(2026, 11, 20, 12, 2, 30, 250)],
  ["2026-12-20 14:02", new Date(2026, 11, 20, 14, 2).getTime()],
  ["2026-02-28T23:59:59", new Date(2026, 1, 28, 23, 59, 59).getTime()],
  ["2024-02-29 00:00", new Date(2024, 1, 29).getTime()],
  ["14:02", new Date(2026, 11, 20, 14, 2).getTime()],
  ["9:30:07", new Date(2026, 11, 20, 9, 30, 7).getTime()],
  // It was yesterday.
  ["14:06", new Date(2026, 11, 19, 14, 6).getTime()],
])("%s is a time", (text, atMs) => {
  // Far enough from any time zone.
  const nowMs = text.length > 8 ? NOW_MS + 86_400_000 : NOW_MS;
  expect(parseRestoreTime(text, nowMs)).toBe(atMs);
});

test.each([
  "yesterday",
  "",
  "now",
  "14",
  "24:00",
  "14:60",
  "2026-12-20",
  "2026-02-29 10:00",
  "2026-13-01 10:00",
  "2026-12-20 25:00",
  "1766239350",
  "2026-12-20T14:02:30Zulu",
])("%j is none, and the error names the forms", (text) => {
  expect(() => parseRestoreTime(text, NOW_MS)).toThrow(InvalidArgumentError);
  expect(() => parseRestoreTime(text, NOW_MS)).toThrow("Use a time like 14:02, ");
});

/** Node.js heeds a change of `TZ` only in the main thread, which this is. */
function inTimeZone(zone: string): void {
  const before = process.env.TZ;
  process.env.TZ = zone;
  onTestFinished(() => {
    if (before === undefined) delete process.env.TZ;
    else process.env.TZ = before;
  });
}

test("a local time is refused if Node.js misreads the time zone, and one with an offset is not", () => {
  // No country has this offset, so it is not that of this machine, which Node.js takes instead.
  inTimeZone("<+0317>-3:17");
  for (const text of ["14:02", "2026-12-19 14:02"])
    expect(() => parseRestoreTime(text, NOW_MS)).toThrow(/Give the date and the offset, as in \S+\+03:17/);
  expect(parseRestoreTime("2026-12-19T14:02+03:17", NOW_MS)).toBe(Date.UTC(2026, 11, 19, 10, 45));
});

test("a local time is refused if Node.js misreads only the summer time that it is in", () => {
  inTimeZone("GMT0BST,M3.5.0/1,M10.5.0");
  expect(() => parseRestoreTime("2026-10-20 14:02", NOW_MS)).toThrow("+01:00");
  // Whatever the season of this run is, one of the two has another offset.
  expect(() => parseRestoreTime("2026-12-01 14:02", NOW_MS)).not.toThrow("+01:00");
});

test.each([
  ["JST-9", 5],
  ["EST5", 19],
])("a local time is taken in %s, which Node.js reads as the system does", (zone, hourInUtc) => {
  inTimeZone(zone);
  expect(parseRestoreTime("2026-12-18 14:02", NOW_MS)).toBe(Date.UTC(2026, 11, 18, hourInUtc, 2));
});

test("a time to come is refused", () => {
  expect(() => parseRestoreTime("2027-01-01 00:00", NOW_MS)).toThrow("That is to come");
});
