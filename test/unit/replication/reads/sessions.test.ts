/** What a session is promised while its user moves between replicas that know different things. */
import { describe, expect, it, vi } from "vitest";
import { actorIncarnation, actorOf, Context, VersionVector } from "../../../../src/causality/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { Operation, OperationOptions, Outcome } from "../../../../src/replication/index.js";
import { dotsSeen, Sessions } from "../../../../src/replication/reads/sessions.js";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { getOf, putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";

const ONE = { consistency: { level: "ONE" } } as const;

/** A user: what he has seen goes with each of his operations. */
class User {
  readonly #lab: Lab;
  dots = new VersionVector();

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  do(node: number, operation: Operation, options: Partial<OperationOptions> = {}): Outcome {
    const outcome = this.#lab.execute(node, operation, { ...ONE, ...options, session: this.dots });
    if (outcome.kind !== "failed" && outcome.seen !== undefined) this.dots = outcome.seen;
    return outcome;
  }
}

function started(): Lab {
  const lab = new Lab({ eu: 3 });
  for (const { replicator } of lab.nodes)
    replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
  for (const { number, replicator } of lab.nodes)
    for (const peer of lab.nodes) if (peer.number !== number) replicator.peerUp(peer.number);
  lab.runFor(100);
  return lab;
}

function textsOf(outcome: Outcome): string[] | string {
  if (outcome.kind === "read") return outcome.values.map(({ data }) => data.toString());
  return outcome.kind === "failed" ? outcome.reason : outcome.kind;
}

describe("a session", () => {
  it("reads its own write from a replica that has to fetch it first", () => {
    const lab = started();
    const user = new User(lab);
    lab.loses = (message) => message.type === "delta";
    user.do(1, putOf("k", "mine"));
    expect(textsOf(lab.execute(2, getOf("k"), ONE))).toEqual([]);
    // The second replica learns of the dot by the first one's clock.
    lab.runFor(2_100);
    expect(textsOf(user.do(2, getOf("k")))).toEqual(["mine"]);
  });

  it("is passed on to a replica that has what it saw, when fetching does not help", () => {
    const lab = started();
    const user = new User(lab);
    lab.loses = (message, from, to) =>
      message.type !== "forward-request" && message.type !== "forward-reply" && (from === 2 || to === 2);
    user.do(1, putOf("k", "mine"));
    expect(textsOf(user.do(2, getOf("k")))).toEqual(["mine"]);
  });

  it("gets an error that says so, and no older value, when nobody in reach has what it saw", () => {
    const lab = started();
    const user = new User(lab);
    lab.execute(1, putOf("k", "old"), { consistency: { level: "ALL" } });
    lab.loses = (_message, from, to) => from === 1 || to === 1;
    user.do(1, putOf("k", "new"));
    lab.dead.add(1);
    expect(textsOf(user.do(2, getOf("k"), { timeoutMs: 400 }))).toBe("SESSION_BEHIND");
    expect(textsOf(lab.execute(2, getOf("k"), ONE))).toEqual(["old"]);
  });

  it("gets it a little before its time is up, however many replicas there are to ask", () => {
    const lab = new Lab({ eu: 3, us: 3, ap: 3 });
    const user = new User(lab);
    lab.loses = (_message, from, to) => from === 1 || to === 1;
    user.do(1, putOf("k", "new"));
    lab.dead.add(1);
    const { time } = lab.world;
    for (const operation of [getOf("k"), putOf("k", "newer")]) {
      const startMs = time.nowMs;
      expect(textsOf(user.do(2, operation, { timeoutMs: 4_000 }))).toBe("SESSION_BEHIND");
      expect(time.nowMs - startMs).toBeLessThan(3_800);
    }
  });

  it("gets it also where one that is not known to be gone was asked, and says nothing", () => {
    const lab = new Lab({ eu: 3 });
    const user = new User(lab);
    lab.loses = (_message, from, to) => from === 1 || to === 1;
    user.do(1, putOf("k", "new"));
    const startMs = lab.world.time.nowMs;
    expect(textsOf(user.do(2, getOf("k"), { timeoutMs: 2_000 }))).toBe("SESSION_BEHIND");
    expect(lab.world.time.nowMs - startMs).toBeLessThan(2_001);
  });

  describe("does not wait", () => {
    /** Node 2 lacks the write of the session, and cannot fetch it. */
    function lagging() {
      const lab = started();
      const user = new User(lab);
      lab.loses = (message, from, to) => !message.type.startsWith("forward-") && (from === 2 || to === 2);
      user.do(1, putOf("k", "mine"));
      const atOnce = (operation: Operation, options: Partial<OperationOptions> = {}) => {
        const startMs = lab.world.time.nowMs;
        const texts = textsOf(user.do(2, operation, { ...options, timeoutMs: 5_000 }));
        expect(lab.world.time.nowMs - startMs).toBeLessThan(100);
        return texts;
      };
      return { atOnce, lab };
    }

    it("where too few replicas are alive for its level, and hears that", () => {
      const { atOnce, lab } = lagging();
      lab.dead.add(3);
      for (const operation of [getOf("k"), putOf("k", "newer")])
        expect(atOnce(operation, { consistency: { level: "ALL" } })).toBe("QUORUM_UNAVAILABLE");
    });

    it("at a replica that reaches no other one", () => {
      const { atOnce, lab } = lagging();
      lab.dead.add(1).add(3);
      expect(atOnce(getOf("k"))).toBe("SESSION_BEHIND");
    });

    it("for a write of another region that is cut off, nor do its neighbours", () => {
      const lab = new Lab({ eu: 3, us: 1 });
      const user = new User(lab);
      lab.loses = (_message, from, to) => from === 4 || to === 4;
      user.do(4, putOf("k", "mine"));
      lab.dead.add(4);
      const startMs = lab.world.time.nowMs;
      expect(textsOf(user.do(1, getOf("k"), { timeoutMs: 5_000 }))).toBe("SESSION_BEHIND");
      expect(lab.world.time.nowMs - startMs).toBeLessThan(100);
    });

    it("at a replica in doubt whose neighbour can serve it", () => {
      const { atOnce, lab } = lagging();
      lab.node(2).replica.setDoubt(newDoubt("regressed"));
      expect(atOnce(getOf("k"))).toEqual(["mine"]);
    });
  });

  it("never goes back behind what it has read, a row that ran ahead of its replica included", () => {
    const lab = started();
    const user = new User(lab);
    lab.loses = (message) => message.type === "delta" || message.type === "clock";
    lab.execute(1, putOf("gap", "x"), ONE);
    lab.execute(1, putOf("k", "read by a repair"), ONE);
    // The second replica takes the row from a quorum read, ahead of its clock.
    expect(textsOf(user.do(2, getOf("k"), { consistency: { level: "TWO" } }))).toEqual(["read by a repair"]);
    lab.dead.add(1);
    expect(textsOf(user.do(3, getOf("k"), { timeoutMs: 400 }))).toBe("SESSION_BEHIND");
  });

  it("writes after what it has read, whatever the clocks say", () => {
    const lab = started();
    const user = new User(lab);
    lab.loses = (message) => message.type === "delta";
    lab.execute(1, putOf("k", "first"), ONE);
    user.do(1, getOf("k"));
    lab.runFor(2_100);
    user.do(2, putOf("k", "second"));
    lab.loses = () => false;
    lab.runFor(10_000);
    for (const node of [1, 2, 3]) expect(textsOf(lab.execute(node, getOf("k"), ONE))).toEqual(["second"]);
  });

  it("forgets what all replicas are known to hold", () => {
    const lab = started();
    const user = new User(lab);
    user.do(1, putOf("k", "v"));
    expect(user.dots.size).toBe(1);
    lab.runFor(5_000);
    user.do(1, getOf("k"));
    expect(user.dots.size).toBe(0);
  });

  it("holds for counters, and for pages of sets", () => {
    const lab = started();
    const user = new User(lab);
    const at = (type: DataType) => ({ type, bucket: "b", key: Buffer.from("k") });
    lab.loses = (message) => message.type === "delta";
    const add: Operation = {
      kind: "update",
      address: at(DataType.set),
      changes: [{ path: [], action: { kind: "add-members", members: [Buffer.from("m")] } }],
    };
    user.do(1, add);
    lab.runFor(2_100);
    const list = {
      kind: "list",
      address: at(DataType.set),
      path: [],
      after: undefined,
      limit: 9,
    } as const;
    expect(user.do(2, list)).toMatchObject({ rows: [{ reading: { kind: "flag", isEnabled: true } }] });
  });

  it("is lost when it saw more of a past node than any replica has", () => {
    const lab = started();
    const user = new User(lab);
    user.do(1, putOf("k", "v"));
    const dead = actorOf(3, 2);
    user.dots.raise(dead, 5);
    lab.node(2).replica.closeActors(3, 2);
    lab.runFor(100);
    expect(textsOf(user.do(2, getOf("k")))).toBe("SESSION_LOST");
  });

  it("goes on after the node that it wrote to has restarted, and its former actor is forgotten", () => {
    const lab = started();
    const user = new User(lab);
    user.do(1, putOf("k", "mine"), { consistency: { level: "ALL" } });
    const { actor } = lab.node(1).environment;
    for (const { replica } of lab.nodes) replica.closeActors(1, actorIncarnation(actor));
    lab.runFor(100);
    for (const { replica } of lab.nodes) replica.forgetActors(1, actorIncarnation(actor));
    lab.runFor(100);
    expect(textsOf(user.do(2, getOf("k")))).toEqual(["mine"]);
    user.dots = VersionVector.from([[actor, 2]]);
    expect(textsOf(user.do(2, getOf("k")))).toBe("SESSION_LOST");
  });
});

it("serves a session that has seen exactly the last write of a closed incarnation", () => {
  const lab = new Lab({ eu: 2 });
  const { actor } = lab.node(2).environment;
  lab.execute(2, putOf("k", "v"), { consistency: { level: "ALL" } });
  lab.node(1).replica.closeActors(2, actorIncarnation(actor) + 1);
  lab.runFor(50);
  const read = (counter: number): Outcome =>
    lab.execute(1, getOf("k"), { ...ONE, session: VersionVector.from([[actor, counter]]) });
  expect([textsOf(read(1)), textsOf(read(2))]).toEqual([["v"], "SESSION_LOST"]);
});

describe("the admission of a session", () => {
  /** The session has seen so many writes of node 2. */
  function admitting(writes: number) {
    const lab = new Lab({ eu: 2 });
    const { environment, replica, replicator } = lab.node(1);
    const [fetch, done] = [vi.fn(), vi.fn()];
    const dots = new VersionVector();
    if (writes > 0) dots.raise(lab.node(2).environment.actor, writes);
    const { peerClocks, stability } = replicator;
    new Sessions(environment, { fetch, peerClocks, stability, statements: new Statements() }).admit(
      replica,
      dots,
      400,
      done,
    );
    return { lab, fetch, done };
  }

  it("is immediate and fetches nothing where the replica has all that it has seen", () => {
    const { done, fetch } = admitting(0);
    expect([done.mock.calls, fetch.mock.calls]).toEqual([[[undefined]], []]);
  });

  it("fetches what the replica lacks, and follows soon after that has come", () => {
    const { done, fetch, lab } = admitting(1);
    lab.runFor(50);
    expect([done.mock.calls, fetch.mock.calls]).toEqual([[], [[0]]]);
    lab.execute(2, putOf("k", "v"));
    lab.runFor(20);
    expect(done.mock.calls).toEqual([[undefined]]);
  });

  it("is refused after half of the operation's time, with the number of writes that are missing", () => {
    const { done, lab } = admitting(3);
    lab.runFor(190);
    expect(done).not.toHaveBeenCalled();
    lab.runFor(30);
    expect(done.mock.calls).toMatchObject([[{ reason: "SESSION_BEHIND", metadata: { missing: "3" } }]]);
  });
});

it("names no partition in a token whose dots all replicas hold, unless its own is in doubt", () => {
  const lab = new Lab({ eu: 1 });
  const { environment, replicator } = lab.node(1);
  lab.execute(1, putOf("k", "v"));
  const named = (counter: number): number[] => [
    ...replicator.sessions
      .unstableDotsByPartition([[0, VersionVector.from([[environment.actor, counter]])]])
      .keys(),
  ];
  expect([named(1), named(2)]).toEqual([[], [0]]);
  lab.node(1).replica.setDoubt(newDoubt("empty"));
  expect(named(1)).toEqual([0]);
});

it("keeps a write in a token that the cluster has lost, so that the session hears of that", () => {
  const lab = new Lab({ eu: 1 });
  const { replica, replicator } = lab.node(1);
  const gone = actorOf(9, 7);
  replica.adopt(VersionVector.from([[gone, 2]]), undefined);
  replica.closeActors(9, 7);
  lab.runFor(100);
  const kept = (counter: number) =>
    replicator.sessions.shortened(0, VersionVector.from([[gone, counter]])).entries();
  expect([kept(2), kept(3)]).toEqual([[], [[gone, 3]]]);
});

it("takes a single dot of a context for all dots of its actor up to it", () => {
  const actor = actorOf(2, 7);
  expect(dotsSeen(Context.ofDots([{ actor, counter: 5 }])).entries()).toEqual([[actor, 5]]);
});
