import { expect, test } from "vitest";
import {
  momentText,
  questionText,
  spreadLines,
} from "../../../../../src/cli/backup/restoring/restore-text.js";

const AT = "2026-12-20T14:01:30.000Z";

test.each([
  [undefined, AT],
  ["2026-12-20T14:01:30.000Z", `${AT}, 0.0 ms before the time that you named`],
  ["2026-12-20T14:02:00.000Z", `${AT}, 30.0 s before the time that you named`],
  ["2026-12-20T19:01:30.000Z", `${AT}, 5.0 h before the time that you named`],
])("a moment is shown with its distance from %s", (asked, text) => {
  expect(momentText(AT, asked === undefined ? undefined : Date.parse(asked))).toBe(text);
});

test("whoever is asked reads which moment comes back, and what is lost for it", () => {
  const question = questionText({ restored: 12_000, deleted: 3 }, momentText(AT, Date.parse(AT) + 30_000));
  expect(question).toBe(
    `12,000 keys get the state back that they had at ${AT}, 30.0 s before the time that you named, and 3 are deleted. What they hold now is lost. Type yes to go on: `,
  );
});

test.each([
  ["2026-12-20T14:01:25.000Z", []],
  [
    "2026-12-20T09:01:30.000Z",
    [expect.stringMatching(/read 5.0 h before the last, at 2026-12-20T09:01:30.000Z.*undoes such writes/)],
  ],
])("a warning names the first read of a backup, if that was long before its last: %s", (readAt, lines) => {
  expect(spreadLines({ startedAt: readAt, readAt, at: AT }, true)).toEqual(lines);
});
