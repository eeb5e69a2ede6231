/** The snapshots that a source keeps while peers copy its partitions. */
import { describe, expect, it } from "vitest";
import { type CatchUpBody, FEATURES, StoredEntries } from "../../../../src/codec/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { ServedCopies } from "../../../../src/replication/catch-up/served-copies.js";
import { rowRange } from "../../../../src/storage/index.js";
import { clockAt, deltaOf, keysUpTo, ScriptedNode } from "../scripted-node.js";

const CLOSED = { kind: "refused", reason: "the snapshot of the copy is closed" };

/** A source whose pages take one record each, and the snapshots that it has open. */
function source(rows = 3) {
  const node = new ScriptedNode([[1, 2, 3]]);
  const replica = node.replica();
  node.write(0, keysUpTo(rows));
  const open = new Set<object>();
  const snapshot = replica.snapshot.bind(replica);
  replica.snapshot = (done) =>
    snapshot((taken) => {
      const close = taken.close.bind(taken);
      taken.close = () => {
        open.delete(taken);
        close();
      };
      open.add(taken);
      done(taken);
    });
  const copies = new ServedCopies(node.environment, 1);
  const answers: CatchUpBody[] = [];
  const link = { hasRoom: true };
  const request = (from: number, session: number, before?: CatchUpBody): void => {
    const copy = { after: before?.kind === "copy" ? before.entries.lastKey : undefined };
    const rest = { target: undefined, position: clockAt(0), rows: undefined };
    copies.serve(
      from,
      { type: "catch-up-request", partition: 0, session, copy, ...rest },
      replica,
      (body) => answers.push(body) > 0 && link.hasRoom,
    );
  };
  /** Asks for the page after `before`, or for the first one. */
  const ask = (from: number, session: number, before?: CatchUpBody): CatchUpBody | undefined => {
    answers.length = 0;
    request(from, session, before);
    node.settle();
    expect(answers).toHaveLength(1);
    return answers[0];
  };
  return { answers, ask, copies, link, node, open, replica, request };
}

describe("the snapshot of a copy", () => {
  it("stays for as long as its pages are asked for, and is closed with the last one", () => {
    const { ask, node, open } = source();
    let page = ask(2, 1);
    while (page?.kind === "copy" && !page.isLast) {
      node.runFor(60_000);
      expect(open.size).toBe(1);
      page = ask(2, 1, page);
    }
    expect([page?.kind, open.size, node.host.armedTimers]).toEqual(["copy", 0, 0]);
  });

  it.each([
    ["ends outside the rows of the partition", undefined, rowRange(1).from],
    ["ends with a row that was passed", `${rowRange(0).from}a`, `${rowRange(0).from}a`],
  ])("is not read for an offer that %s", (_name, after, upTo) => {
    const { answers, ask, copies, node, replica } = source();
    ask(2, 1);
    const offer = { upTo: Buffer.from(upTo, "latin1"), digests: [1n] };
    const copy = { after: after === undefined ? undefined : Buffer.from(after, "latin1"), offer };
    const rest = { partition: 0, session: 1, target: undefined, position: clockAt(0), rows: undefined };
    copies.serve(2, { type: "catch-up-request", copy, ...rest }, replica, (body) => answers.push(body) > 0);
    node.settle();
    expect(answers.at(-1)).toEqual({ kind: "refused", reason: "the offer is not of the rows that follow" });
  });

  it("gives its last page again if the link has dropped it", () => {
    const { ask, link, open } = source();
    link.hasRoom = false;
    let [before, page]: (CatchUpBody | undefined)[] = [undefined, ask(2, 1)];
    while (page?.kind === "copy" && !page.isLast) [before, page] = [page, ask(2, 1, page)];
    link.hasRoom = true;
    expect([ask(2, 1, before), open.size]).toEqual([page, 0]);
  });

  it("gives no last page before all that was read is verified", () => {
    const { answers, ask, node, open, request } = source();
    ask(2, 1);
    for (const snapshot of open) Object.assign(snapshot, { verify: () => undefined });
    for (let asked = 0; asked < 10; asked++) {
      request(2, 1, answers.at(-1));
      node.settle();
    }
    expect(answers.map((page) => page.kind === "copy" && page.isLast)).toEqual([false, false, false, false]);
  });

  it("gives each page the clock of its moment, whatever the source has written since", () => {
    const { ask, node, replica } = source();
    const clock = replica.durableClock.entries();
    const first = ask(2, 1);
    node.write(0, ["later"]);
    expect(replica.durableClock.entries()).not.toEqual(clock);
    const pages = [first, ask(2, 1, first)];
    expect(pages.map((page) => page?.kind === "copy" && page.target.entries())).toEqual([clock, clock]);
  });

  it("is closed when nobody has asked for it for long", () => {
    const { ask, node, open } = source();
    const first = ask(2, 1);
    node.runFor(600_000);
    expect([open.size, ask(2, 1, first)]).toEqual([0, CLOSED]);
  });

  it("serves one session, and makes way for the next one of its peer", () => {
    const { ask, node, open, request } = source();
    const first = ask(2, 1);
    expect(ask(2, 2, first)).toEqual(CLOSED);
    ask(2, 2);
    expect([open.size, ask(2, 1, first)]).toEqual([1, CLOSED]);
    node.apply(0, ["on its way to the disk"]);
    request(2, 3);
    request(2, 4);
    node.settle();
    expect(open.size).toBe(1);
  });

  it("stays when its peer goes down, and is closed when the node ends", () => {
    const { ask, copies, node, open } = source();
    const [ofSecond, ofThird] = [ask(2, 1), ask(3, 1)];
    copies.peerDown(2);
    expect([open.size, ask(2, 1, ofSecond)?.kind, ask(3, 1, ofThird)?.kind]).toEqual([2, "copy", "copy"]);
    copies.close();
    expect([open.size, node.host.armedTimers]).toEqual([0, 0]);
  });
});

describe("a source refuses a copy", () => {
  it("while it is in doubt, and closes the snapshot that the peer had before", () => {
    const { ask, open, replica } = source();
    ask(2, 1);
    replica.setDoubt(newDoubt("regressed"));
    expect([ask(2, 2), open.size]).toEqual([{ kind: "refused", reason: "the source is itself in doubt" }, 0]);
  });

  it("if its disk has nothing of the partition", () => {
    const { ask, open } = source(0);
    expect([ask(2, 1), open.size]).toEqual([
      { kind: "refused", reason: "the source has nothing, or was in doubt" },
      0,
    ]);
  });

  it("from a key that lies behind the rows of the partition", () => {
    const { ask } = source();
    const first = ask(2, 1);
    const entries = StoredEntries.of([[Buffer.from(rowRange(0).to, "latin1"), Buffer.alloc(0)]]);
    expect(ask(2, 1, first?.kind === "copy" ? { ...first, entries } : undefined)?.kind).toBe("refused");
  });

  it("while it serves very many others", () => {
    const { ask, copies } = source();
    let peer = 2;
    while (peer < 1_000 && ask(peer, 1)?.kind === "copy") peer++;
    expect(ask(peer, 1)).toEqual({ kind: "refused", reason: "the source serves too many copies" });
    copies.peerDown(2);
    expect(ask(peer, 1)?.kind).toBe("copy");
  });
});

it.each([
  ["in chunks", FEATURES.chunks, "k"],
  ["entry by entry", FEATURES.journals, "l"],
])("a peer gets the log %s if that is what its version reads", (_how, features, prefix) => {
  const { ask, node } = source();
  node.features.set(2, features);
  const page = ask(2, 1);
  expect(page?.kind === "copy" && page.entries.firstKey?.toString("latin1", 0, 1)).toBe(prefix);
});

it.each([
  ["with an index of request ids to a peer from before the journal", FEATURES.journals - 1, 2],
  ["without that index to a later one", FEATURES.journals, 1],
])("a log entry goes %s", (_how, features, records) => {
  const { ask, node, replica } = source(0);
  replica.apply({ ...deltaOf(0, "k", 1), requestId: "ab".repeat(16) });
  node.settle();
  node.features.set(2, features);
  const page = ask(2, 1);
  expect(page?.kind === "copy" && page.entries.count).toBe(records);
});
