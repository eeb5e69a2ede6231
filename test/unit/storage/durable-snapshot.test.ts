import { expect, it } from "vitest";
import { StoreError } from "../../../src/runtime/index.js";
import { bytesOf, type DurableSnapshot, GroupCommit } from "../../../src/storage/index.js";
import { FolderFixture } from "../node/folder-fixture.js";
import { key } from "./commit-fixture.js";

const RANGE = { from: key("r"), to: key("s") };
const ROWS = bytesOf(RANGE);
const TWO = { entries: 2, bytes: 1_000 };

/** Runs a test with a snapshot of three rows, and with the failures that its group commit reports. */
function withSnapshot(
  test: (snapshot: DurableSnapshot, f: FolderFixture, failures: StoreError[]) => void,
): void {
  const f = new FolderFixture().plant(
    ...["q", "ra", "rb", "r\xff", "s"].map((name) => [key(name), Buffer.from("v")] as const),
  );
  const failures: StoreError[] = [];
  f.withStore((store) => {
    const commit = new GroupCommit(
      store,
      f.runtime.timers,
      { fsync: "always", fsyncIntervalMs: 100, cacheBytes: 0 },
      {
        beforeCommit: () => undefined,
        afterCommit: () => undefined,
        onFailed: (error) => failures.push(error),
      },
    );
    test(f.outcomeOf<[DurableSnapshot]>((done) => commit.snapshot([RANGE], done))[0], f, failures);
  });
}

it("reads a range page by page, and says which page is the last", () => {
  withSnapshot((snapshot, f) => {
    const entry = (name: string) => [Buffer.from(name, "latin1"), Buffer.from("v")];
    expect(f.outcomeOf((done) => snapshot.scanBytes(ROWS, TWO, done))).toEqual([
      [entry("ra"), entry("rb")],
      false,
    ]);
    const rest = { ...ROWS, from: Buffer.from("rc") };
    expect(f.outcomeOf((done) => snapshot.scanBytes(rest, TWO, done))).toEqual([[entry("r\xff")], true]);
  });
});

it.each([
  ["IO", 1],
  ["CLOSED", 0],
] as const)(
  "gives no page where the scan fails with %s, and reports %d failures of the disk",
  (code, count) => {
    withSnapshot((snapshot, f, failures) => {
      f.failure = new StoreError(code, "the test failed this scan");
      f.failsAt = (step) => step === "snapshot scan";
      let pages = 0;
      snapshot.scanBytes(ROWS, TWO, () => pages++);
      f.runFor(100);
      expect([pages, failures.length]).toEqual([0, count]);
    });
  },
);

it("gives no records where the read fails, and reports the failure", () => {
  withSnapshot((snapshot, f, failures) => {
    f.failsAt = (step) => step === "snapshot read";
    snapshot.read([key("ra")], 1, () => expect.unreachable());
    f.runFor(100);
    expect(failures).toEqual([f.failure]);
  });
});

const READS: [string, (snapshot: DurableSnapshot, done: () => void) => void][] = [
  ["no keys", (snapshot, done) => snapshot.read([], 1, done)],
  ["keys", (snapshot, done) => snapshot.read([key("ra")], 1, done)],
  ["a page", (snapshot, done) => snapshot.scanBytes(ROWS, TWO, done)],
];

it.each(READS)("reports a failure of the disk that the reader of %s meets", (_what, read) => {
  withSnapshot((snapshot, f, failures) => {
    read(snapshot, () => {
      throw f.failure;
    });
    f.runFor(100);
    expect(failures).toEqual([f.failure]);
  });
});

it.each(READS)(
  "answers a read of %s later, unless it is closed by then, and gives the store's snapshot back",
  (_what, read) => {
    withSnapshot((snapshot, f) => {
      const ran: string[] = [];
      read(snapshot, () => ran.push("open"));
      expect(ran).toEqual([]);
      f.runFor(100);
      read(snapshot, () => ran.push("closed"));
      const before = f.unclosed.size;
      snapshot.close();
      f.runFor(100);
      expect([ran, f.unclosed.size]).toEqual([["open"], before - 1]);
    });
  },
);
