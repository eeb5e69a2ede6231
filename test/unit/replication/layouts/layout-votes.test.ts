/** One ballot after the other for the same change. */
import { describe, expect, it } from "vitest";
import { FEATURES, type VoteReply, type VoteRequest } from "../../../../src/codec/index.js";
import { failure } from "../../../../src/replication/index.js";
import { LayoutVotes, type Propose } from "../../../../src/replication/layouts/layout-votes.js";
import {
  abstention,
  openVote,
  VOTE_KEYS,
  type VoteRecord,
} from "../../../../src/replication/layouts/voter.js";
import {
  EPOCH_VERSIONS,
  encodeLayout,
  giveUpMembers,
  type Layout,
  LayoutView,
  removeMember,
  stageChange,
} from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

it("knows its own change again when an earlier attempt has left votes behind", () => {
  const lab = new Lab({ eu: 3 });
  const { environment } = lab.node(1);
  let view = lab.view;
  const votes = new LayoutVotes(
    {
      ...environment,
      get view() {
        return view;
      },
      adoptLayout: (layout: Layout) => {
        view = new LayoutView(layout);
        votes.layoutChanged();
      },
    },
    [],
  );
  // Node 1 votes for its change, and nobody else hears of it in time.
  lab.loses = ({ type, ...message }) =>
    type === "vote-request" && "layout" in message && Buffer.from(message.layout as Buffer).length > 0;
  let changes = 0;
  const outcomes: unknown[] = [];
  votes.change(
    (present) => {
      changes = Math.max(changes, present.version);
      const layout = stageChange(present, { capacities: new Map([["eu-3", 7]]) });
      return { kind: "next", layout, voters: [1, 2, 3] };
    },
    ({ kind }) => outcomes.push(kind),
  );
  lab.runFor(1_200);
  expect(outcomes).toEqual([]);
  lab.loses = () => false;
  lab.runFor(3_000);
  expect(outcomes).toEqual(["adopted"]);
  expect([changes, view.layout.version]).toEqual([1, 2]);
});

it("a change ends, too, when its layout comes from another member before the votes do", () => {
  const lab = new Lab({ eu: 3 });
  let view = lab.view;
  const environment = {
    ...lab.node(1).environment,
    get view() {
      return view;
    },
    adoptLayout: (layout: Layout) => {
      if (layout.version <= view.layout.version) return;
      view = new LayoutView(layout);
      votes.layoutChanged();
    },
  };
  const votes = new LayoutVotes(environment, []);
  const outcomes: unknown[] = [];
  const layout = stageChange(view.layout, { capacities: new Map([["eu-3", 7]]) });
  votes.change(
    () => ({ kind: "next", layout, voters: [1, 2, 3] }),
    ({ kind }) => outcomes.push(kind),
  );
  lab.holds = (message) => message.type === "vote-request" && message.layout.length > 0;
  lab.runFor(500);
  environment.adoptLayout(layout);
  expect(outcomes).toEqual([]);
  lab.release();
  lab.runFor(1_000);
  expect(outcomes).toEqual(["adopted"]);
});

it("answers all changes when the node ends, each of them once", () => {
  const lab = new Lab({ eu: 3 });
  const votes = new LayoutVotes(lab.node(1).environment, []);
  const reasons: string[] = [];
  for (const capacity of [5, 6, 7])
    votes.change(
      (present) => {
        const layout = stageChange(present, { capacities: new Map([["eu-3", capacity]]) });
        return { kind: "next", layout, voters: [1, 2, 3] };
      },
      (outcome) => reasons.push(outcome.kind === "failed" ? outcome.reason : outcome.kind),
    );
  votes.close();
  lab.runFor(10_000);
  expect(reasons).toEqual(["MAYBE_APPLIED", "NOT_READY", "NOT_READY"]);
});

it("goes on after an attempt to give members up that ended with promises", () => {
  const lab = new Lab({ eu: 3 });
  const adopted: number[] = [];
  const votes = new LayoutVotes(
    { ...lab.node(1).environment, adoptLayout: ({ version }: Layout) => adopted.push(version) },
    [],
  );
  const ask = (change: (present: Layout) => Layout): void =>
    votes.change(
      (present) => ({ kind: "next", layout: change(present), voters: [1, 2] }),
      () => undefined,
    );
  // The node has made its own promise, and nobody hears of the attempt.
  lab.loses = ({ type }) => type === "vote-request";
  ask((present) => giveUpMembers(present, ["eu-3"]));
  lab.runFor(9_500);
  expect(adopted).toEqual([]);
  lab.loses = () => false;
  ask((present) => stageChange(present, { capacities: new Map([["eu-3", 7]]) }));
  lab.runFor(2_000);
  expect(adopted).toEqual([2]);
});

it("votes again after it has forgotten its votes, and for what it had voted for", () => {
  const lab = new Lab({ eu: 3 });
  const change = (nodeId: string) => (present: Layout) =>
    ({
      kind: "next",
      layout: stageChange(present, { capacities: new Map([[nodeId, 7]]) }),
      voters: [1, 2, 3],
    }) as const;
  const adopted: Layout[] = [];
  const adoptLayout = (layout: Layout): number => adopted.push(layout);
  const votesOf = (number: number, stored: ConstructorParameters<typeof LayoutVotes>[1]): LayoutVotes => {
    const votes = new LayoutVotes({ ...lab.node(number).environment, adoptLayout }, stored);
    lab.node(number).replicator.votes.serve = votes.serve.bind(votes);
    return votes;
  };
  const first = votesOf(1, []);
  // Members 1 and 2 choose a layout, of which nobody else hears, and then member 2 forgets its vote.
  lab.loses = (_message, _from, to) => to === 3;
  first.change(change("eu-3"), () => undefined);
  lab.runFor(500);
  expect(adopted).toHaveLength(1);
  lab.loses = (_message, from, to) => from === 1 || to === 1;
  const second = votesOf(2, [abstention(2)]);
  second.start();
  second.change(change("eu-1"), () => undefined);
  lab.runFor(3_000);
  expect(adopted).toHaveLength(1);
  lab.loses = () => false;
  lab.runFor(4_000);
  expect(adopted[1]).toEqual(adopted[0]);
  second.close();
});

it.each(["vote-request", "vote-reply"] as const)("ends the link over a %s with what is no layout", (type) => {
  const lab = new Lab({ eu: 3 });
  const { environment, replicator } = lab.node(1);
  const resets: string[] = [];
  environment.links.reset = (peer, reason) => resets.push(`${peer}: ${reason}`);
  replicator.votes.start();
  const vote = { id: 1, version: 2, ballot: 2 ** 16 + 2, layout: Buffer.from('{"version":2}') };
  replicator.receive(2, type === "vote-request" ? { type, ...vote } : { type, isGranted: true, ...vote });
  // Long enough for a member that has voted to finish the ballot.
  lab.runFor(10_000);
  expect(resets).toEqual([expect.stringMatching(/^2: it sent a vote for what is no layout: /)]);
  replicator.votes.close();
});

describe("a change that members have voted for, and that was not finished in time", () => {
  /** Asked again, it would be refused. Returns how it ended. */
  function changed(lostForMs: number): unknown {
    const lab = new Lab({ eu: 3 });
    let view = lab.view;
    const environment = {
      ...lab.node(1).environment,
      get view() {
        return view;
      },
      adoptLayout: (layout: Layout) => {
        view = new LayoutView(layout);
        votes.layoutChanged();
      },
    };
    const votes = new LayoutVotes(environment, []);
    let [proposals, ending]: [number, unknown] = [0, undefined];
    votes.change(
      (present) => {
        if (++proposals > 1) return failure("LAYOUT_REFUSED", "nothing was done");
        const layout = stageChange(present, { capacities: new Map([["eu-3", 7]]) });
        return { kind: "next", layout, voters: [1, 2, 3] };
      },
      (outcome) => {
        ending = outcome.kind === "failed" ? outcome.reason : outcome.kind;
      },
    );
    lab.loses = (message) => message.type === "vote-request" && message.layout.length > 0;
    lab.runFor(lostForMs);
    lab.loses = () => false;
    lab.runFor(3_000);
    return ending;
  }

  it("is finished, whatever would be said to it by now", () => expect(changed(1_500)).toBe("adopted"));

  it("may still be made by them, if time runs out", () => expect(changed(15_000)).toBe("MAYBE_APPLIED"));
});

it("says that a change was not made once another one has taken its version", () => {
  const lab = new Lab({ eu: 3 });
  let view = lab.view;
  const environment = {
    ...lab.node(1).environment,
    get view() {
      return view;
    },
  };
  const votes = new LayoutVotes(environment, []);
  const change = (present: Layout, nodeId: string): Layout =>
    stageChange(present, { capacities: new Map([[nodeId, 7]]) });
  const reasons: string[] = [];
  votes.change(
    (present) =>
      present.version === 1
        ? { kind: "next", layout: change(present, "eu-3"), voters: [1, 2, 3] }
        : failure("LAYOUT_REFUSED", "the layout has version 2 by now; nothing was done"),
    (outcome) => reasons.push(outcome.kind === "failed" ? outcome.reason : outcome.kind),
  );
  // This node votes for its change, and the others choose another one.
  lab.loses = (message) => message.type === "vote-request" && message.layout.length > 0;
  lab.runFor(500);
  view = new LayoutView(change(lab.view.layout, "eu-2"));
  votes.layoutChanged();
  lab.runFor(3_000);
  expect(reasons).toEqual(["LAYOUT_REFUSED"]);
});

it("names who was not heard and who has not voted for it, if there is no majority for a change", () => {
  const lab = new Lab({ eu: 5 });
  // Member 1 has this change made, member 2 has forgotten how it voted, and the disk of member 3 hangs.
  const votes = [[], [abstention(2)]].map((stored, at) => {
    const { environment, replicator } = lab.node(at + 1);
    const own = new LayoutVotes(environment, stored);
    replicator.votes.serve = own.serve.bind(own);
    return own;
  });
  for (const member of [4, 5]) lab.dead.add(member);
  lab.loses = ({ type }, from, to) =>
    lab.dead.has(from) || lab.dead.has(to) || (from === 3 && type === "vote-reply");
  const outcomes: unknown[] = [];
  votes[0]?.change(
    (present) => ({
      kind: "next",
      layout: stageChange(present, { capacities: new Map([["eu-3", 7]]) }),
      voters: [1, 2, 3, 4, 5],
    }),
    (outcome) => outcomes.push(outcome),
  );
  lab.runFor(10_000);
  expect(outcomes).toMatchObject([
    {
      reason: "LAYOUT_REFUSED",
      message: expect.stringMatching(
        /not heard, or of an earlier version: eu-4, eu-5; heard, .*: eu-2, eu-3\. /,
      ),
      metadata: { not_heard: "eu-4, eu-5", not_agreed: "eu-2, eu-3" },
    },
  ]);
});

it("takes no layout that leaves this member out while it holds data", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const [number = 0] = lab.view.replicaSet(0);
  const adopted: Layout[] = [];
  const votes = new LayoutVotes(
    { ...lab.node(number).environment, adoptLayout: (layout: Layout) => adopted.push(layout) },
    [],
  );
  const voters = lab.nodes.map((node) => node.number);
  votes.change(
    (present) => ({ kind: "next", layout: removeMember(present, `eu-${number}`), voters }),
    () => undefined,
  );
  lab.runFor(10_000);
  expect(adopted).toEqual([]);
});

describe("a layout that takes 1.5 seconds to cross", () => {
  /** The layout of a lab with very many partitions, all of which move. */
  function longLayout(present: Layout): Layout {
    const replicaSets = Array.from({ length: 2 ** 14 }, () => [1, 2, 3]);
    const moves = replicaSets.map(
      (replicas, partition) => ({ partition, step: "copy", since: 2, replicas }) as const,
    );
    return { ...present, version: 2, partitionCount: replicaSets.length, replicaSets, moves };
  }

  function slowLab(): Lab {
    const lab = new Lab({ eu: 3 });
    lab.wayMs = (message) => ("layout" in message && message.layout.length > 2 ** 20 ? 1_500 : 5);
    return lab;
  }

  /** Takes the place of the member's own votes. */
  function votesOf(
    lab: Lab,
    number: number,
    stored: ConstructorParameters<typeof LayoutVotes>[1],
    adopted: Layout[],
  ): LayoutVotes {
    const { environment, replicator } = lab.node(number);
    const adoptLayout = (layout: Layout): number => adopted.push(layout);
    const votes = new LayoutVotes({ ...environment, adoptLayout }, stored);
    replicator.votes.serve = votes.serve.bind(votes);
    replicator.votes.isReadable = votes.isReadable.bind(votes);
    return votes;
  }

  const voteFor = (layout: Layout): ConstructorParameters<typeof LayoutVotes>[1] => [
    { version: 2, promised: 2 ** 16 + 1, ballot: 2 ** 16 + 1, layout: encodeLayout(layout) },
  ];

  it("is voted for", () => {
    const lab = slowLab();
    const adopted: Layout[] = [];
    const votes = votesOf(lab, 1, [], adopted);
    const layout = longLayout(lab.view.layout);
    votes.change(
      () => ({ kind: "next", layout, voters: [1, 2, 3] }),
      () => undefined,
    );
    lab.runFor(3_000);
    expect(adopted.map(({ partitionCount }) => partitionCount)).toEqual([layout.partitionCount]);
  });

  it("is finished by a member that hears of it from the others' answers alone", () => {
    const lab = slowLab();
    const layout = longLayout(lab.view.layout);
    const adopted: Layout[] = [];
    for (const number of [2, 3]) votesOf(lab, number, voteFor(layout), []);
    const votes = votesOf(lab, 1, [], adopted);
    votes.change(
      (present) => ({
        kind: "next",
        layout: stageChange(present, { capacities: new Map([["eu-3", 7]]) }),
        voters: [1, 2, 3],
      }),
      () => undefined,
    );
    lab.runFor(8_000);
    expect(adopted.map(({ partitionCount }) => partitionCount)).toEqual([layout.partitionCount]);
  });

  it("is recalled by a member that has forgotten its votes", () => {
    const lab = slowLab();
    const layout = longLayout(lab.view.layout);
    for (const number of [1, 3]) votesOf(lab, number, voteFor(layout), []);
    const adopted: Layout[] = [];
    const votes = votesOf(lab, 2, [abstention(2)], adopted);
    votes.start();
    lab.runFor(20_000);
    expect(adopted.map(({ partitionCount }) => partitionCount)).toEqual([layout.partitionCount]);
    votes.close();
  });

  it("is left to its proposer for longer", () => {
    const lab = slowLab();
    const votes = votesOf(lab, 2, voteFor(longLayout(lab.view.layout)), []);
    votes.start();
    lab.runFor(5_500);
    expect(lab.node(2).sent).toHaveLength(0);
    lab.runFor(2_000);
    expect(lab.node(2).sent).not.toHaveLength(0);
    votes.close();
  });
});

it("votes again after two members that still have a vote have heard that their stores went back", () => {
  const lab = new Lab({ eu: 3 });
  const layout = encodeLayout(stageChange(lab.view.layout, { capacities: new Map([["eu-3", 7]]) }));
  const ask = (member: number, ballot: number, proposed: Buffer): VoteReply | undefined => {
    let answer: VoteReply | undefined;
    lab.node(3).environment.calls.call(
      member,
      "vote-reply",
      (id) => ({ type: "vote-request", id, version: 2, ballot, layout: proposed }),
      (reply) => {
        answer = reply;
      },
    );
    lab.runFor(100);
    return answer;
  };
  expect([ask(1, 3, layout), ask(2, 2 ** 16 + 3, layout)]).toMatchObject([
    { isGranted: true },
    { isGranted: true },
  ]);
  for (const member of [1, 2]) lab.node(member).replicator.votes.forget();
  lab.runFor(5_000);
  for (const member of [1, 2])
    expect(ask(member, 2 ** 30 + 3, Buffer.alloc(0))).toMatchObject({
      isGranted: true,
      ballot: 2 ** 16 + 3,
      layout,
    });
});

it("finishes the vote that a forgetful member has left, when an emptied member asks to come back", () => {
  const lab = new Lab({ eu: 3 });
  const withCapacity = (capacity: number): Layout =>
    stageChange(lab.view.layout, { capacities: new Map([["eu-3", capacity]]) });
  const layout = encodeLayout(withCapacity(7));
  const { environment } = lab.node(1);
  environment.calls.call(
    2,
    "vote-reply",
    (id) => ({ type: "vote-request", id, version: 2, ballot: 3, layout }),
    () => undefined,
  );
  lab.runFor(100);
  lab.node(3).replicator.votes.serve = () => undefined;
  lab.node(2).replicator.votes.forget();
  const adopted: Layout[] = [];
  const votes = new LayoutVotes({ ...environment, adoptLayout: (next) => adopted.push(next) }, []);
  votes.change(
    () => ({ kind: "next", layout: withCapacity(8), voters: [1, 2], emptied: 3 }),
    () => undefined,
  );
  lab.runFor(2_000);
  expect(adopted.map(encodeLayout)).toEqual([layout]);
});

it("votes again after two members have forgotten their votes twice", () => {
  const lab = new Lab({ eu: 3 });
  const adopted: Layout[] = [];
  const adoptLayout = (layout: Layout): number => adopted.push(layout);
  // Of the first time, each has a promise left.
  const promised = { version: 2, promised: 2 ** 17 + 1, ballot: 0, layout: Buffer.alloc(0) };
  const votes = [1, 2].map((number) => {
    const own = new LayoutVotes({ ...lab.node(number).environment, adoptLayout }, [promised, abstention(2)]);
    lab.node(number).replicator.votes.serve = own.serve.bind(own);
    own.start();
    return own;
  });
  lab.runFor(5_000);
  votes[0]?.change(
    (present) => ({
      kind: "next",
      layout: stageChange(present, { capacities: new Map([["eu-3", 7]]) }),
      voters: [1, 2, 3],
    }),
    () => undefined,
  );
  lab.runFor(3_000);
  expect(adopted).toHaveLength(1);
  for (const own of votes) own.close();
});

it("votes for nothing once its store is known to have lost batches, before it has asked the others", () => {
  const lab = new Lab({ eu: 3 });
  const { environment } = lab.node(1);
  const votes = new LayoutVotes(environment, []);
  const answers: boolean[] = [];
  const ask = (ballot: number): void => {
    lab.node(1).replicator.votes.serve = votes.serve.bind(votes);
    const question = { version: 2, ballot, layout: Buffer.alloc(0) };
    lab.node(2).environment.calls.call(
      1,
      "vote-reply",
      (id) => ({ type: "vote-request", id, ...question }),
      (reply) => answers.push(reply?.isGranted === true),
    );
    lab.runFor(100);
  };
  ask(2 ** 16 + 2);
  votes.forget();
  ask(2 ** 17 + 2);
  votes.start();
  lab.runFor(3_000);
  ask(2 ** 20 + 2);
  votes.close();
  expect(answers).toEqual([true, false, true]);
});

it("a member that has forgotten its votes asks for them at once: in a small cluster nothing goes without it", () => {
  const lab = new Lab({ eu: 2 });
  const { sent } = lab.node(1);
  const { votes } = lab.node(1).replicator;
  votes.start();
  lab.runFor(1);
  votes.forget();
  lab.runFor(50);
  expect(sent.filter(({ message }) => message.type === "vote-request")).toHaveLength(1);
  votes.close();
});

const NO_LAYOUT = Buffer.alloc(0);
const FAR_VERSION = 1 + EPOCH_VERSIONS;

type Answer = Partial<Omit<VoteReply, "type" | "id">>;

function staged(present: Layout, capacity: number): Layout {
  return stageChange(present, { capacities: new Map([["eu-2", capacity]]) });
}

function staging(capacity: number): Propose {
  return (present) => ({
    kind: "next",
    layout: staged(present, capacity),
    voters: present.members.map(({ number }) => number),
  });
}

/** Member 1, which goes by each layout that it adopts. Its peers are silent until the test gives them answers. */
function voter(members = 3, stored: (first: Layout) => VoteRecord[] = () => []) {
  const member = ScriptedNode.among({ eu: members });
  const first = member.layout;
  const votes = new LayoutVotes(member.environment, stored(first));
  const goBy = (layout: Layout): void => {
    member.view = new LayoutView(layout);
    votes.layoutChanged();
  };
  member.adopts = (layout) => {
    member.adopted.push(layout);
    goBy(layout);
  };
  const outcomes: unknown[] = [];
  return {
    first,
    goBy,
    member,
    outcomes,
    votes,
    change: (propose: Propose): void => votes.change(propose, (outcome) => outcomes.push(outcome)),
    /** Peers grant each request for which this returns something, unless that says otherwise. */
    peersAnswer: (answer: (request: VoteRequest, peer: number) => Answer | undefined): void => {
      member.answers = (message, to) => {
        if (message.type !== "vote-request") return undefined;
        const own = answer(message, to);
        const granted = { isGranted: true, version: 1, ballot: 0, layout: NO_LAYOUT };
        return own && { type: "vote-reply", id: message.id, ...granted, ...own };
      };
    },
    /** Member 2 asks for a promise, or with a layout for a vote. */
    asked: (version: number, ballot: number, layout?: Layout): VoteReply | undefined => {
      votes.serve(2, {
        type: "vote-request",
        id: 5,
        version,
        ballot,
        layout: layout ? encodeLayout(layout) : NO_LAYOUT,
      });
      member.runFor(50);
      return member.take("vote-reply")[0];
    },
    onDisk: (): (VoteRecord | undefined)[] =>
      VOTE_KEYS.map((key) => {
        const record = member.environment.commit.readDurable(key);
        return record && openVote(key, record);
      }),
  };
}

function voteOn(layout: Layout, ballot = 10): VoteRecord {
  return { version: layout.version, promised: ballot, ballot, layout: encodeLayout(layout) };
}

describe("a member that is asked", () => {
  it("keeps its promise, and tells a later ballot what it has voted for", () => {
    const { asked, first, onDisk } = voter();
    const layout = staged(first, 7);
    const bytes = encodeLayout(layout);
    expect([asked(2, 20), asked(2, 19, layout), asked(2, 20, layout), asked(2, 30)]).toMatchObject([
      { id: 5, to: 2, isGranted: true, version: 1, ballot: 0, layout: NO_LAYOUT },
      { isGranted: false, version: 1, ballot: 20, layout: NO_LAYOUT },
      { isGranted: true, ballot: 0, layout: NO_LAYOUT },
      { isGranted: true, ballot: 20, layout: bytes },
    ]);
    expect(onDisk()).toEqual([{ version: 2, promised: 30, ballot: 20, layout: bytes }, undefined, undefined]);
    expect(asked(2, 30, layout)).toMatchObject({ isGranted: true, ballot: 20, layout: bytes });
  });

  it("tells the incarnations that it knows with a promise, but not to an earlier build", () => {
    const { asked, member } = voter();
    expect([...(asked(2, 20)?.incarnations?.keys() ?? [])]).toEqual([1, 2, 3]);
    member.features.set(2, FEATURES.voteIncarnations - 1);
    expect(asked(2, 30)).toEqual(expect.not.objectContaining({ incarnations: expect.anything() }));
  });

  it("votes on the next version and on the one that gives members up, and on no other", () => {
    const { asked } = voter();
    const versions = [1, 2, 3, FAR_VERSION - 1, FAR_VERSION, FAR_VERSION + 1];
    expect(versions.filter((version) => asked(version, 10)?.isGranted)).toEqual([2, FAR_VERSION]);
  });

  it("is not bound by its vote on an earlier version", () => {
    const { asked, first, goBy } = voter();
    asked(2, 90, staged(first, 7));
    goBy(staged(first, 7));
    expect(asked(3, 10)).toMatchObject({ isGranted: true, version: 2, ballot: 0, layout: NO_LAYOUT });
  });

  it("takes part in no other change once it has voted to give members up, until it has a later layout", () => {
    const { asked, first, goBy, onDisk } = voter();
    const layout = giveUpMembers(first, ["eu-3"]);
    asked(FAR_VERSION, 10, layout);
    expect(onDisk()).toEqual([undefined, voteOn(layout), undefined]);
    expect([asked(2, 20), asked(FAR_VERSION, 20)]).toMatchObject([{ isGranted: false }, { isGranted: true }]);
    goBy(layout);
    expect(asked(FAR_VERSION + 1, 30)).toMatchObject({ isGranted: true });
  });

  it("does not help to give members up just after a vote for the next version, and does so if that layout never comes", () => {
    const { asked, first, member } = voter();
    member.runFor(60_000);
    asked(2, 10, staged(first, 7));
    member.runFor(4_000);
    const layout = giveUpMembers(first, ["eu-3"]);
    expect([asked(FAR_VERSION, 20), asked(FAR_VERSION, 20, layout)]).toMatchObject([
      { isGranted: false },
      { isGranted: false },
    ]);
    member.runFor(1_100);
    expect(asked(FAR_VERSION, 30, layout)).toMatchObject({ isGranted: true });
  });

  it("keeps the promises of both kinds apart after a start", () => {
    const promise = (version: number, promised: number) => ({
      version,
      promised,
      ballot: 0,
      layout: NO_LAYOUT,
    });
    const { asked } = voter(3, () => [promise(2, 20), promise(FAR_VERSION, 40)]);
    expect([asked(2, 10), asked(FAR_VERSION, 30)]).toMatchObject([
      { isGranted: false, ballot: 20 },
      { isGranted: false, ballot: 40 },
    ]);
  });

  it("may vote to give members up although it has forgotten its votes", () => {
    const { asked } = voter(3, () => [abstention(2)]);
    expect([asked(2, 10), asked(FAR_VERSION, 10)]).toMatchObject([{ isGranted: false }, { isGranted: true }]);
  });
});

describe("a member that proposes", () => {
  it("makes its changes one after the other, and leaves no call or timer behind", () => {
    const { change, first, member, outcomes, peersAnswer } = voter();
    peersAnswer((_request, peer) => (peer === 2 ? {} : undefined));
    change(staging(7));
    change(staging(8));
    member.runFor(300);
    const layouts = [staged(first, 7), staged(staged(first, 7), 8)];
    expect(outcomes).toEqual(layouts.map((layout) => ({ kind: "adopted", layout })));
    expect([member.environment.calls.inFlight, member.host.armedTimers]).toEqual([0, 0]);
  });

  it("finishes the latest ballot that others have voted in, and then makes its change out of the result", () => {
    const { change, first, member, outcomes, peersAnswer } = voter(5);
    peersAnswer(({ version }, peer) => {
      if (peer > 3) return undefined;
      return version === 2 ? { ballot: peer === 2 ? 30 : 20, layout: encodeLayout(staged(first, peer)) } : {};
    });
    change(staging(7));
    member.runFor(300);
    expect(member.adopted).toEqual([staged(first, 2), staged(staged(first, 2), 7)]);
    expect(outcomes).toEqual([{ kind: "adopted", layout: member.layout }]);
  });

  it("says that nothing was done if the ballot of another layout has ended its own", () => {
    const { change, first, member, outcomes, peersAnswer } = voter();
    const refusal = failure("LAYOUT_REFUSED", "it is too late");
    const theirs = { ballot: 2 ** 30, layout: encodeLayout(staged(first, 2)) };
    peersAnswer(({ layout }) => (layout.length === 0 ? {} : undefined));
    change((present) => (present.version === 1 ? staging(7)(present) : refusal));
    member.runFor(500);
    peersAnswer(() => theirs);
    member.runFor(2_000);
    expect([member.adopted, outcomes]).toEqual([[staged(first, 2)], [refusal]]);
  });

  it("outbids soon the ballot for which it was refused", () => {
    const { change, member, outcomes, peersAnswer } = voter();
    const promised = 2 ** 30 + 2;
    peersAnswer(({ ballot }) => (ballot < promised ? { isGranted: false, ballot: promised } : {}));
    change(staging(7));
    member.runFor(300);
    expect(outcomes).toMatchObject([{ kind: "adopted" }]);
  });

  it("begins above every ballot that it has promised, before or since its start", () => {
    const before = voter(3, () => [{ version: 2, promised: 2 ** 30, ballot: 0, layout: NO_LAYOUT }]);
    const since = voter();
    since.asked(2, 2 ** 30);
    for (const { change, member } of [before, since]) {
      change(staging(7));
      expect(member.take("vote-request")[0]?.ballot).toBeGreaterThan(2 ** 30);
    }
  });

  it("pauses longer after each ballot that it has lost", () => {
    const { change, member, peersAnswer } = voter(2);
    peersAnswer(() => ({ isGranted: false }));
    change(staging(7));
    const ballotsIn = (ms: number): number => {
      member.runFor(ms);
      return member.takeAll().length;
    };
    const [early, late] = [ballotsIn(2_000), ballotsIn(2_000)];
    expect(late).toBeGreaterThan(0);
    expect(late).toBeLessThan(early - 2);
  });

  it("asks nobody else once a majority is out of reach", () => {
    const { change, member } = voter(4);
    member.unlinked.add(2).add(3);
    change(staging(7));
    expect([member.takeAll(), member.environment.calls.inFlight]).toEqual([[], 0]);
  });

  it("names members of an earlier version among those that were not heard", () => {
    const { change, member, outcomes } = voter();
    member.features.set(2, FEATURES.layouts - 1).set(3, FEATURES.layouts);
    change(staging(7));
    member.runFor(15_000);
    expect(outcomes).toMatchObject([{ metadata: { not_heard: "eu-2", not_agreed: "eu-3" } }]);
  });

  it("gives only the reasons that apply to its last ballot", () => {
    const [refused, unheard] = [voter(2), voter(2)];
    refused.peersAnswer(() => ({ isGranted: false }));
    for (const { change, member } of [refused, unheard]) {
      change(staging(7));
      member.runFor(2_000);
    }
    unheard.member.dead.add(2);
    for (const { member } of [refused, unheard]) member.runFor(15_000);
    expect([...refused.outcomes, ...unheard.outcomes]).toMatchObject([
      { message: expect.stringContaining("in time; heard, and did not vote for it: eu-2. Nothing") },
      { message: expect.stringContaining("in time; not heard, or of an earlier version: eu-2. Nothing") },
    ]);
  });

  it("waits while the change cannot be made yet, and says why if that lasts", () => {
    const { change, member, outcomes, peersAnswer } = voter();
    const why = failure("REMOVAL_REFUSED", "not yet");
    let isPossible = false;
    peersAnswer(() => ({}));
    change((present) => (isPossible ? staging(7)(present) : { kind: "later", why }));
    member.runFor(2_000);
    expect([outcomes, member.takeAll()]).toEqual([[], []]);
    isPossible = true;
    member.runFor(500);
    change(() => ({ kind: "later", why }));
    member.runFor(15_000);
    expect(outcomes).toMatchObject([{ kind: "adopted" }, why]);
  });

  it("asks nobody to vote for a layout that others could not read", () => {
    const { change, member, outcomes } = voter();
    change((present) => ({
      kind: "next",
      layout: { ...present, version: 2, partitionCount: 4 },
      voters: [1, 2],
    }));
    expect([outcomes, member.takeAll()]).toMatchObject([[{ reason: "LAYOUT_REFUSED" }], []]);
  });

  it("has succeeded if a voter has finished the ballot that it lost", () => {
    const { change, first, goBy, member, outcomes, peersAnswer } = voter();
    peersAnswer(({ layout }) => (layout.length === 0 ? {} : undefined));
    change(staging(7));
    member.runFor(500);
    goBy(staged(first, 7));
    member.runFor(2_000);
    expect(outcomes).toEqual([{ kind: "adopted", layout: staged(first, 7) }]);
  });

  it("cannot tell what became of its change if the layout has moved on by two versions", () => {
    const { change, first, goBy, member, outcomes, peersAnswer } = voter();
    peersAnswer(({ layout }) => (layout.length === 0 ? {} : undefined));
    change((present) => (present.version === 1 ? staging(7)(present) : failure("LAYOUT_REFUSED", "no")));
    member.runFor(500);
    goBy(staged(staged(first, 7), 8));
    member.runFor(2_000);
    expect(outcomes).toMatchObject([{ reason: "MAYBE_APPLIED" }]);
  });

  it("gives members up out of the next layout if that has come between its two questions", () => {
    const { change, first, goBy, member, outcomes, peersAnswer } = voter();
    peersAnswer(({ layout, version }) => (layout.length === 0 || version > FAR_VERSION ? {} : undefined));
    change((present) => ({ kind: "next", layout: giveUpMembers(present, ["eu-3"]), voters: [1, 2] }));
    member.runFor(500);
    goBy(staged(first, 7));
    member.runFor(2_000);
    expect(outcomes).toMatchObject([{ kind: "adopted", layout: { version: FAR_VERSION + 1 } }]);
  });

  it("answers only once it goes by the layout that has won, though another one comes first", () => {
    const { change, first, goBy, member, outcomes, peersAnswer } = voter();
    const layout = giveUpMembers(first, ["eu-3"]);
    member.adopts = (adopted) => member.adopted.push(adopted);
    peersAnswer(() => ({}));
    change(() => ({ kind: "next", layout, voters: [1, 2] }));
    member.runFor(300);
    goBy(staged(first, 7));
    expect([outcomes, member.adopted]).toEqual([[], [layout, layout]]);
    goBy(layout);
    expect(outcomes).toEqual([{ kind: "adopted", layout }]);
  });

  it("leaves it to the others to store a layout that leaves it out, also if it holds no data", () => {
    const { change, first, member, peersAnswer } = voter(4);
    const layout = removeMember(first, "eu-1");
    member.goBy({ replicaSets: [[2, 3, 4]] });
    peersAnswer(() => ({}));
    change(() => ({ kind: "next", layout, voters: [1, 2, 3, 4] }));
    member.runFor(300);
    expect(member.adopted).toEqual([]);
  });

  it("answers a change once if the node ends during its ballot", () => {
    const { change, member, outcomes, peersAnswer, votes } = voter();
    peersAnswer(() => ({}));
    change(staging(7));
    votes.close();
    member.runFor(300);
    expect(outcomes).toMatchObject([{ reason: "MAYBE_APPLIED" }]);
  });
});

describe("a ballot that was left behind", () => {
  it("is finished by a member three seconds after its vote, and then nothing more is asked", () => {
    const { asked, first, member, peersAnswer, votes } = voter();
    peersAnswer(() => ({}));
    votes.start();
    member.runFor(10_000);
    asked(2, 10, staged(first, 7));
    member.runFor(2_500);
    // A promise does not put it off.
    asked(2, 11);
    expect(member.adopted).toEqual([]);
    member.runFor(2_000);
    expect(member.adopted).toEqual([staged(first, 7)]);
    member.takeAll();
    member.runFor(10_000);
    expect(member.takeAll()).toEqual([]);
    votes.close();
    expect(member.host.armedTimers).toBe(0);
  });

  it.each([
    { name: "all members", next: (first: Layout) => removeMember(first, "eu-3"), asked: [2, 3] },
    { name: "those who stay", next: (first: Layout) => giveUpMembers(first, ["eu-3"]), asked: [2] },
  ])("is put to $name, as it was at first", ({ asked, next }) => {
    const { first, member, peersAnswer, votes } = voter(3, (layout) => [voteOn(next(layout))]);
    peersAnswer(() => ({ ballot: 10, layout: encodeLayout(next(first)) }));
    votes.start();
    member.runFor(5_000);
    expect(member.adopted).toEqual([next(first)]);
    expect(member.takeAll().map(({ to }) => to)).toEqual([...asked, ...asked]);
  });

  it("is withdrawn if it removes a member and the others have no vote, and the promise stays", () => {
    const { member, onDisk, peersAnswer, votes } = voter(3, (first) => [voteOn(removeMember(first, "eu-3"))]);
    peersAnswer(() => ({}));
    votes.start();
    member.runFor(20_000);
    expect(member.takeAll()).toHaveLength(2);
    expect(onDisk()[0]).toEqual({ version: 2, promised: 2 ** 16 + 1, ballot: 0, layout: NO_LAYOUT });
  });

  it("is finished if it removes a member, and half of the members may have chosen it", () => {
    const { first, member, peersAnswer, votes } = voter(4, (layout) => [
      voteOn(removeMember(layout, "eu-3")),
    ]);
    peersAnswer((_request, peer) => (peer === 4 ? undefined : {}));
    votes.start();
    member.runFor(8_000);
    expect(member.adopted).toEqual([removeMember(first, "eu-3")]);
  });

  it("waits for the other members if it removes one, and a majority has only just come back", () => {
    const { member, peersAnswer, votes } = voter(3, (first) => [voteOn(removeMember(first, "eu-3"))]);
    peersAnswer((_request, peer) => (member.dead.has(peer) ? undefined : {}));
    member.dead.add(2).add(3);
    votes.start();
    member.runFor(7_000);
    member.dead.delete(2);
    member.runFor(2_000);
    member.dead.delete(3);
    member.runFor(20_000);
    expect(member.adopted).toEqual([]);
  });

  it("is given up when its version is taken", () => {
    const { first, goBy, member, votes } = voter(3, (layout) => [voteOn(staged(layout, 7))]);
    votes.start();
    member.runFor(4_500);
    expect(member.takeAll()).not.toEqual([]);
    goBy(staged(first, 8));
    member.runFor(10_000);
    expect(member.takeAll()).toEqual([]);
  });

  it("is tried again and again, and gives way after one attempt to a change that waits", () => {
    const { change, member, outcomes, votes } = voter(2, (layout) => [voteOn({ ...layout, version: 2 })]);
    votes.start();
    member.runFor(5_800);
    expect(member.takeAll().length).toBeGreaterThan(1);
    change(() => failure("LAYOUT_REFUSED", "it was its turn"));
    expect(outcomes).toEqual([]);
    member.runFor(1_300);
    expect(outcomes).toMatchObject([{ message: "it was its turn" }]);
  });
});

describe("a member that has forgotten its votes", () => {
  it("stores that, so that a restart does not make it vote", () => {
    const { member, onDisk, votes } = voter();
    votes.forget();
    member.runFor(100);
    expect(onDisk()).toEqual([abstention(2), undefined, undefined]);
    votes.close();
    member.runFor(2_000);
    expect(member.host.armedTimers).toBe(0);
  });

  it("stores the latest vote that others tell as its own, and asks no more", () => {
    const { first, member, onDisk, peersAnswer, votes } = voter(5, () => [abstention(2)]);
    const ballots = new Map([
      [2, 20],
      [3, 40],
      [4, 30],
    ]);
    peersAnswer((_request, peer) => ({
      ballot: ballots.get(peer) ?? 0,
      layout: encodeLayout(staged(first, peer)),
    }));
    votes.start();
    const promised = member.take("vote-request")[0]?.ballot;
    member.runFor(900);
    expect(onDisk()).toEqual([{ ...voteOn(staged(first, 3), 40), promised }, undefined, abstention(2)]);
    expect(member.takeAll()).toEqual([]);
  });

  it("keeps what is left of its own vote", () => {
    const { first, member, onDisk, peersAnswer, votes } = voter(3, (layout) => [
      voteOn(staged(layout, 7)),
      abstention(2),
    ]);
    peersAnswer(() => ({}));
    votes.start();
    member.runFor(500);
    expect(onDisk()[0]).toMatchObject({ ballot: 10, layout: encodeLayout(staged(first, 7)) });
  });

  it("asks again soon while nobody is linked, and once at a time while answers are due", () => {
    const { member, votes } = voter(2, () => [abstention(2)]);
    member.unlinked.add(2);
    votes.start();
    member.runFor(150);
    member.unlinked.clear();
    member.runFor(600);
    expect(member.takeAll()).toHaveLength(1);
  });

  it("outbids the promises for which it was refused", () => {
    const { member, onDisk, peersAnswer, votes } = voter(2, () => [abstention(2)]);
    peersAnswer(({ ballot }) => (ballot < 2 ** 30 ? { isGranted: false, ballot: 2 ** 30 } : {}));
    votes.start();
    member.runFor(2_000);
    expect(onDisk()[0]?.promised).toBeGreaterThan(2 ** 30);
  });

  it("asks anew if the layout has changed while it asked", () => {
    const { first, goBy, member, onDisk, peersAnswer, votes } = voter(3, () => [abstention(2)]);
    peersAnswer(() => ({}));
    votes.start();
    goBy(staged(first, 7));
    member.runFor(500);
    expect(onDisk()[0]).toMatchObject({ version: 3 });
  });
});

describe("a member that comes back with an empty disk", () => {
  const FORGOTTEN = { isGranted: false };
  const taking: Propose = (present) => ({
    kind: "next",
    layout: staged(present, 7),
    voters: [1, 2, 3, 4, 5],
    emptied: 5,
  });

  it.each([
    {
      when: "all others have answered, and most have forgotten their votes",
      stored: [],
      last: FORGOTTEN,
      is: true,
    },
    { when: "all have forgotten their votes", stored: [abstention(2)], last: FORGOTTEN, is: true },
    { when: "one is silent that may know more", stored: [], last: undefined, is: false },
    {
      when: "one has promised a higher ballot",
      stored: [],
      last: { isGranted: false, ballot: 2 ** 45 },
      is: false,
    },
  ])("is taken in if $when: $is", ({ is, last, stored }) => {
    const { change, member, peersAnswer } = voter(5, () => stored);
    member.unlinked.add(5);
    peersAnswer((_request, peer) => (peer === 4 ? last : FORGOTTEN));
    change(taking);
    member.runFor(3_000);
    expect(member.adopted).toHaveLength(is ? 1 : 0);
  });

  it("is taken in only after the layout for which the last member that knows something has voted", () => {
    const { change, first, member, peersAnswer } = voter(5);
    const earlier = staged(first, 3);
    peersAnswer((_request, peer) => (peer === 4 ? { ballot: 10, layout: encodeLayout(earlier) } : FORGOTTEN));
    change(taking);
    member.runFor(3_000);
    expect(member.adopted[0]).toEqual(earlier);
  });
});

describe("changes that wait", () => {
  it("let a removal go first, which they may need for a majority", () => {
    const { change, member, outcomes, peersAnswer, votes } = voter();
    member.unlinked.add(2).add(3);
    peersAnswer(() => ({}));
    const tooLate = failure("LAYOUT_REFUSED", "it is too late");
    for (const capacity of [7, 8])
      change((present) => (present.version === 1 ? staging(capacity)(present) : tooLate));
    member.runFor(10);
    votes.change(
      (present) => ({ kind: "next", layout: giveUpMembers(present, ["eu-2", "eu-3"]), voters: [1] }),
      (outcome) => outcomes.push(outcome),
      "removal",
    );
    member.runFor(500);
    expect(outcomes).toMatchObject([{ kind: "adopted", layout: { version: FAR_VERSION } }, tooLate, tooLate]);
  });

  it("do not keep a member from finishing a ballot in which it has voted to give others up", () => {
    const { change, first, member, peersAnswer } = voter(3, (first) => [
      voteOn(giveUpMembers(first, ["eu-3"])),
    ]);
    // Member 2 has voted for that, too.
    const vote = { ballot: 10, layout: encodeLayout(giveUpMembers(first, ["eu-3"])) };
    peersAnswer(({ version }) => (version === FAR_VERSION ? vote : { isGranted: false }));
    change(staging(7));
    member.runFor(1_000);
    expect(member.adopted[0]).toMatchObject({ version: FAR_VERSION });
  });

  it("are bounded, and leave room for a removal", () => {
    const { change, outcomes, votes } = voter();
    for (let count = 0; count < 10_000 && outcomes.length === 0; count++) change(staging(7));
    votes.change(staging(8), (outcome) => outcomes.push(outcome), "removal");
    expect(outcomes).toMatchObject([{ reason: "OVERLOADED" }]);
  });

  it.each([
    ["abstain", () => ({ isGranted: false }), true],
    [
      "have promised a higher ballot",
      ({ ballot }: VoteRequest) => ({ isGranted: false, ballot: ballot + 1 }),
      false,
    ],
    ["are silent", () => undefined, false],
  ])("are stuck only after a while, and only by abstentions: the others %s", (_what, answer, isStuck) => {
    const { change, member, peersAnswer } = voter();
    const told: boolean[] = [];
    peersAnswer(answer);
    change((present, stuck) => {
      told.push(stuck === true);
      return staging(7)(present);
    });
    member.runFor(1_000);
    expect(told).not.toContain(true);
    member.runFor(4_000);
    expect(told.includes(true)).toBe(isStuck);
  });
});

describe("a change whose ballot was lost", () => {
  const refusal = failure("LAYOUT_REFUSED", "it is too late");
  const onFirstOnly: Propose = (present) => (present.version === 1 ? staging(7)(present) : refusal);

  it("is tried again, though another change waits behind it", () => {
    const { change, member, outcomes, peersAnswer } = voter();
    change(staging(7));
    change(staging(8));
    peersAnswer(() => ({}));
    member.runFor(2_000);
    expect(outcomes).toMatchObject([{ kind: "adopted" }, { kind: "adopted" }]);
  });

  it("is tried again only once, though this member's own answer comes after the end of the ballot", () => {
    const { change, member } = voter();
    let attempts = 0;
    member.unlinked.add(2).add(3);
    change((present) => {
      attempts++;
      return staging(7)(present);
    });
    member.runFor(2_000);
    expect(attempts).toBeLessThan(30);
  });

  it("does not blame a member that refused at first and has agreed since", () => {
    const { change, member, outcomes, peersAnswer } = voter(5);
    peersAnswer((_request, peer) => (peer === 2 ? { isGranted: false } : undefined));
    change(staging(7));
    peersAnswer((_request, peer) => (peer === 2 ? {} : undefined));
    member.runFor(15_000);
    expect(outcomes).toMatchObject([{ metadata: { not_agreed: "eu-3, eu-4, eu-5" } }]);
  });

  it("may have been made if its version has a layout that differs in addresses only", () => {
    const { change, first, goBy, member, outcomes, peersAnswer } = voter();
    peersAnswer(({ layout }) => (layout.length === 0 ? {} : undefined));
    change(onFirstOnly);
    member.runFor(500);
    const members = first.members.map((each) => ({ ...each, peerAddress: `${each.nodeId}:1` }));
    goBy({ ...staged(first, 7), members });
    member.runFor(2_000);
    expect(outcomes).toMatchObject([{ reason: "MAYBE_APPLIED" }]);
  });

  it("was not made if this member saw another layout win, however far the layout has moved on", () => {
    const { change, first, goBy, member, outcomes, peersAnswer } = voter();
    member.adopts = (layout) => goBy(staged(layout, 8));
    peersAnswer(({ layout }) => (layout.length === 0 ? {} : undefined));
    change(onFirstOnly);
    member.runFor(500);
    peersAnswer(() => ({ ballot: 2 ** 30, layout: encodeLayout(staged(first, 2)) }));
    member.runFor(2_000);
    expect(outcomes).toEqual([refusal]);
  });
});

it("a member waits longer for answers once it has seen a long layout in a message", () => {
  const [usualMs = 0, slowMs] = [0, 2 ** 20].map((bytes) => {
    const { change, member, outcomes, votes } = voter();
    votes.isReadable(2, { type: "vote-request", id: 1, version: 2, ballot: 1, layout: Buffer.alloc(bytes) });
    change(staging(7));
    return member.timeUntil(() => outcomes.length > 0, 60_000);
  });
  expect(slowMs).toBeGreaterThan(1.5 * usualMs);
});
