import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { CatchUpSender } from "../../../../src/replication/catch-up/sender.js";
import { Lab } from "../lab.js";
import { alike, clockAt, keysUpTo, ScriptedNode } from "../scripted-node.js";

const ALL_WELL = { isHealing: () => false, isInDoubt: () => false };

const ASKED_MAX = 4_096;

/** A node whose turns end when the test says so. It holds one partition, 0: all others are refused, which is an answer. */
class Source {
  readonly #lab = new Lab({ eu: 2 });
  readonly #ends: (() => void)[] = [];
  readonly #serving: CatchUpSender;
  #seen = 0;

  constructor() {
    const { environment } = this.#lab.node(1);
    const timers = {
      after: environment.timers.after.bind(environment.timers),
      every: environment.timers.every.bind(environment.timers),
      endOfTurn: (task: () => void) => this.#ends.push(task),
    };
    this.#serving = new CatchUpSender({ ...environment, timers }, ALL_WELL, 1_000);
    this.#seen = this.#lab.node(1).sent.length;
  }

  /** The link drops this many of the next answers. */
  drop(count: number): void {
    const { links } = this.#lab.node(1).environment;
    const answer = vi.spyOn(links, "answer");
    for (let dropped = 0; dropped < count; dropped++) answer.mockReturnValueOnce(false);
  }

  ask(partition: number, session: number): void {
    const nothing = new VersionVector();
    this.#serving.serve(2, {
      type: "catch-up-request",
      partition,
      session,
      target: undefined,
      position: nothing,
      rows: undefined,
    });
  }

  get isServing(): boolean {
    return this.#serving.isCatchingUp(2);
  }

  runFor(ms: number): void {
    this.#lab.runFor(ms);
  }

  /** The sessions that one turn answers; undefined: no turn was asked for. */
  turn(): number[] | undefined {
    const ends = this.#ends.splice(0);
    for (const end of ends) end();
    this.#lab.runFor(1);
    const { sent } = this.#lab.node(1);
    const news = sent.slice(this.#seen);
    this.#seen = sent.length;
    const sessions = news.flatMap(({ message }) =>
      message.type === "catch-up-page" ? [message.session] : [],
    );
    return ends.length === 0 ? undefined : sessions;
  }
}

describe("the sending side of catch-up", () => {
  it("answers one request a turn, in the order in which they came", () => {
    const source = new Source();
    for (const partition of [1, 2, 3]) source.ask(partition, partition * 10);
    expect([source.turn(), source.turn(), source.turn()]).toEqual([[10], [20], [30]]);
    expect(source.turn()).toBeUndefined();
    source.ask(0, 40);
    expect(source.turn()).toEqual([40]);
  });

  it("answers of a partition what was asked last: nobody waits for the others", () => {
    const source = new Source();
    source.ask(1, 10);
    source.ask(2, 20);
    source.ask(1, 11);
    expect([source.turn(), source.turn()]).toEqual([[20], [11]]);
    expect(source.turn()).toBeUndefined();
  });

  it("knows who catches up, until a second after the last request", () => {
    const source = new Source();
    expect(source.isServing).toBe(false);
    source.ask(1, 10);
    expect(source.isServing).toBe(true);
    source.runFor(1_001);
    expect(source.isServing).toBe(false);
  });

  it("builds a page again for which the link had no room, unless the peer asks anew", () => {
    const source = new Source();
    source.drop(2);
    source.ask(1, 10);
    source.ask(2, 20);
    expect([source.turn(), source.turn(), source.turn()]).toEqual([[], [], undefined]);
    source.ask(1, 11);
    expect([source.turn(), source.turn()]).toEqual([[11], undefined]);
    source.runFor(100);
    expect([source.turn(), source.turn()]).toEqual([[20], undefined]);
  });

  it("hears of a full queue, and of none where nobody waits any more", () => {
    const lab = new Lab({ eu: 2 });
    const { links } = lab.node(1).environment;
    lab.loses = () => true;
    const generation = links.generationOf(2);
    const body = { kind: "refused", reason: "x".repeat(1_000_000) } as const;
    const answer = (): boolean => {
      const isTaken = links.answer(2, generation, {
        type: "catch-up-page",
        partition: 0,
        session: 1,
        hlc: 1n,
        body,
      });
      lab.runFor(1);
      return isTaken;
    };
    const taken = Array.from({ length: 30 }, answer);
    expect([taken[0], taken.at(-1)]).toEqual([true, false]);
    links.down(2);
    expect(answer()).toBe(true);
    links.up(2);
    expect(answer()).toBe(true);
  });

  it("drops what comes beyond its bound", () => {
    const source = new Source();
    for (let partition = 1; partition <= ASKED_MAX + 2; partition++) source.ask(partition, partition);
    let answered = 0;
    for (let turn = source.turn(); turn !== undefined; turn = source.turn()) answered += turn.length;
    expect(answered).toBe(ASKED_MAX);
  });
});

describe("a source", () => {
  function serving() {
    const node = new ScriptedNode([
      [1, 2, 3],
      [2, 3],
    ]);
    const sender = new CatchUpSender(node.environment, ALL_WELL, 1_000);
    node.write(0, ["a"]);
    const ask = (from: number, partition: number, copy?: { readonly after: undefined }): void => {
      const rest = { target: undefined, position: clockAt(0), rows: undefined, copy };
      sender.serve(from, { type: "catch-up-request", partition, session: 1, ...rest });
      node.runFor(20);
    };
    return { ask, node, sender };
  }

  it.each([
    [2, 1, "the partition is not held here"],
    [4, 0, "the source does not know of this replica yet"],
  ])("tells member %i why it gets nothing of partition %i", (from, partition, reason) => {
    const { ask, node } = serving();
    ask(from, partition);
    expect(node.take("catch-up-page")).toMatchObject([
      { to: from, partition, body: { kind: "refused", reason } },
    ]);
  });

  it("builds no page again for a peer that went down, but does for the others", () => {
    const { ask, node, sender } = serving();
    for (const peer of [2, 3]) {
      node.unlinked.add(peer);
      ask(peer, 0);
    }
    sender.peerDown(2);
    node.unlinked.clear();
    node.runFor(1_000);
    expect(node.take("catch-up-page").map(({ to }) => to)).toEqual([3]);
  });

  it("keeps a copy for a peer that went down, and leaves no timer behind when the node ends", () => {
    const { ask, node, sender } = serving();
    ask(2, 0, { after: undefined });
    sender.peerDown(2);
    expect(node.host.armedTimers).toBe(1);
    node.unlinked.add(3);
    ask(3, 0, { after: undefined });
    sender.close();
    expect(node.host.armedTimers).toBe(0);
  });
});

describe("a source of copies", () => {
  /** Member 2 asks for the first page of so many partitions. Their pages take a millisecond or more. */
  function asked(partitions: number, rest: number | undefined, rows = 1) {
    const node = new ScriptedNode(alike(partitions + 1, [1, 2]));
    for (let partition = 0; partition <= partitions; partition++) node.write(partition, keysUpTo(rows));
    node.host.disk.slowFactor = 20;
    vi.spyOn(node.environment.live, "isPresent", "get").mockReturnValue(rest !== undefined);
    vi.spyOn(node.environment.live, "restAfterPage").mockReturnValue(rest ?? 1_000);
    const sender = new CatchUpSender(node.environment, ALL_WELL, 1_000_000);
    const ask = (partition: number, copy?: { readonly after: Buffer | undefined }): void => {
      const from = { target: undefined, position: clockAt(0), rows: undefined, copy };
      sender.serve(2, { type: "catch-up-request", partition, session: 1, ...from });
    };
    const pages = () =>
      node.sent.flatMap(({ message }) => (message.type === "catch-up-page" ? [message] : []));
    // The first page tells how long one takes.
    ask(partitions, { after: undefined });
    node.runFor(200);
    const [first] = pages();
    if (first?.body.kind === "copy") ask(partitions, { after: first.body.entries.lastKey });
    node.runFor(200);
    const before = pages();
    node.sent.length = 0;
    for (let partition = 0; partition < partitions; partition++) ask(partition, { after: undefined });
    const tookMs = (): number => node.timeUntil(() => pages().length === partitions, 60_000);
    return { ask, before, node, pages, sender, tookMs };
  }

  it("rests between pages as long as the load of its clients asks, and not without clients", () => {
    const [alone, short, long] = [undefined, 2, 20].map((rest) => asked(10, rest).tookMs());
    expect(short).toBeGreaterThan(alone ?? 0);
    expect(long).toBeGreaterThan(3 * (short ?? 0));
  });

  it("sends smaller pages beside clients", () => {
    const [alone = 0, beside = 0] = [undefined, 1].map((rest) => {
      const body = asked(0, rest, 2_000).before.at(-1)?.body;
      return body?.kind === "copy" ? body.entries.count : 0;
    });
    expect(beside).toBeGreaterThan(0);
    expect(alone).toBeGreaterThan(2 * beside);
  });

  it("answers a replica that lacks a few writes while copies wait", () => {
    const { ask, node, pages } = asked(10, 1_000);
    ask(10);
    node.runFor(50);
    expect(
      pages()
        .map(({ body }) => body.kind)
        .sort(),
    ).toEqual(["copy", "log"]);
  });

  it("answers every request before its peer gives up, however slow clients are", () => {
    expect(asked(120, 1_000).tookMs()).toBeLessThan(5_000);
  });

  it("leaves no rest behind when the node ends", () => {
    const { node, sender } = asked(10, 1_000);
    node.runFor(50);
    sender.close();
    expect(node.host.armedTimers).toBe(0);
  });
});
