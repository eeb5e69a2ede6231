import { expect, it } from "vitest";
import { readAll } from "../../../../src/node/folder/read-all.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { journalKey, journalRange, numberOfJournal } from "../../../../src/storage/index.js";
import { FolderFixture } from "../folder-fixture.js";

/** Reads so many records in pages of two. The scan with the number `failing` fails. */
function read(count: number, failing?: number) {
  const f = new FolderFixture();
  f.plant(...Array.from({ length: count }, (_, at) => [journalKey(at), Buffer.from(`v${at}`)] as const));
  const scans = (): number => f.steps.filter((step) => step.startsWith("scan")).length;
  f.failsAt = () => scans() === failing;
  const taken: string[] = [];
  const [error] = withKnobs({ "stored-page-entries": 2 }, () =>
    f.withStore((store) =>
      f.outcomeOf<[Error | undefined]>((done) =>
        readAll(store, journalRange, (key, record) => taken.push(`${numberOfJournal(key)} ${record}`), done),
      ),
    ),
  );
  return { taken, scans: scans(), error };
}

it.each([
  [0, 1],
  [3, 2],
  [4, 3],
])("takes each of %d records once and in order, and ends with the first short page", (count, scans) => {
  expect(read(count)).toEqual({
    taken: ["0 v0", "1 v1", "2 v2", "3 v3"].slice(0, count),
    scans,
    error: undefined,
  });
});

it("ends with the error of a page that cannot be read", () => {
  expect(read(5, 2)).toMatchObject({ taken: ["0 v0", "1 v1"], scans: 2, error: { code: "IO" } });
});
