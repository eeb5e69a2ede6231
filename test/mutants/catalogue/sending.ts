/** What travels: relays, clocks, and what is kept for those who are away. */
import type { Mutant } from "../mutant.js";
import { sentCountsAsHeld } from "./sent-counts-as-held.js";

export const SENDING: readonly Mutant[] = [
  {
    // Either half alone is harmless by rule 4: whoever gets a delta twice, or after a later one, applies each once and in
    // order. So the receiver here trusts the link for what it no longer does.
    name: "relayed-twice-out-of-order",
    rule: "4",
    why: "a relay passes on what came in a turn, the latest first, and all once more; and links keep their order, so the receiver counts what comes",
    edits: [
      {
        file: "src/replication/deltas/sender.ts",
        find: "    this.#sendToAll(delta, view.replicasIn(delta.partition, self.region), isAwaited);\n",
        replace: `    const due = view.replicasIn(delta.partition, self.region);
    this.#waiting.push(() => this.#sendToAll(delta, due, isAwaited));
    if (this.#waiting.length > 1) return;
    this.#environment.timers.endOfTurn(() => {
      const tasks = this.#waiting.splice(0).reverse();
      for (const task of [...tasks, ...tasks]) task();
    });
`,
      },
      {
        file: "src/replication/deltas/sender.ts",
        find: "  readonly #environment: Environment;\n",
        replace: "  readonly #environment: Environment;\n  readonly #waiting: (() => void)[] = [];\n",
      },
      {
        file: "src/replica/partition-replica.ts",
        find: `    const held = this.#clock.get(delta.actor);
    if (delta.counter <= held) return "duplicate";
    if (delta.counter > held + 1) return "gap";
`,
        replace: "",
      },
    ],
  },
  {
    name: "hint-forgotten-when-sent",
    rule: "hints",
    why: "what was sent to a peer that is back is there, and need not be kept for it",
    edits: [
      {
        file: "src/replication/catch-up/sender.ts",
        find: "      const isTaken = links.answer(from, generation, page);\n",
        replace: `      const isTaken = links.answer(from, generation, page);
      if (body.kind === "log") this.served(partition, from, body.position);
`,
      },
      {
        file: "src/replication/catch-up/sender.ts",
        find: "  #isDue = false;\n\n",
        replace:
          '  #isDue = false;\n  served: (partition: number, peer: number, position: import("../../causality/index.js").VersionVector) => void = () => undefined;\n\n',
      },
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "    this.#intake = new CatchUpIntake(",
        replace:
          "    this.#sender.served = (partition, peer, position) => this.#hooks.served(partition, peer, position);\n    this.#intake = new CatchUpIntake(",
      },
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "  /** A session has ended, so another partition may begin one. */\n",
        replace:
          "  served(partition: number, peer: number, position: VersionVector): void;\n  /** A session has ended, so another partition may begin one. */\n",
      },
      {
        file: "src/replication/replicator.ts",
        find: "      refused: (",
        replace: `      served: (partition, peer, position) => {
        for (const [actor, counter] of position.entries())
          this.peerClocks.raise(partition, peer, actor, counter);
      },
      refused: (`,
      },
    ],
  },
  {
    name: "hint-forgotten-when-sent-live",
    rule: "hints",
    why: "a delta that was handed to a link arrives",
    edits: sentCountsAsHeld("environment.liveness.isAlive(member)"),
  },
  {
    name: "clock-told-once",
    rule: "anti-entropy",
    why: "a link loses nothing while it is up, so a clock that did not change need not be told again",
    edits: [
      {
        file: "src/replication/stability/clock-gossip.ts",
        find: 'isRepeated ? "in any case" : otherwise',
        replace: "otherwise",
      },
    ],
  },
  {
    name: "clock-told-before-durable",
    rule: "1, 10",
    why: "a node tells the others what it has applied, because that is going to be durable",
    edits: [
      {
        file: "src/replication/stability/clock-gossip.ts",
        find: "      clock: replica.durableClock.copy(),\n",
        replace: "      clock: replica.clock.copy(),\n",
      },
    ],
  },
  {
    name: "clocks-without-stamps",
    rule: "9",
    why: "deltas bring their stamps, so clocks, acknowledgements and catch-ups need none",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "    this.#environment.hlc.observe(message.hlc);\n",
        replace: "",
      },
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "    this.#environment.hlc.observe(page.hlc);\n",
        replace: "",
      },
      {
        file: "src/replication/replicator.ts",
        find: "        this.#environment.hlc.observe(message.hlc);\n",
        replace: "",
      },
      {
        file: "src/membership/membership.ts",
        find: "    this.#hlc.observe(message.hlc);\n",
        replace: "",
      },
    ],
  },
  {
    name: "past-never-closed",
    rule: "8",
    why: "the actors of past incarnations stay in the clocks: nobody minds a few more entries",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: "const isPastClosed = this.#close(replica, statements, report);",
        replace: "const isPastClosed = report.orphaned.length === 0;",
      },
    ],
  },
  {
    name: "page-after-a-lost-one",
    rule: "7",
    why: "a page that does not come is a page that had nothing new; the next one is asked for",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "      else this.interrupted();\n",
        replace: `      else if (this.progress.target === undefined) this.#owner.suspend(this);
      else this.#adopt(this.progress.target, this.progress.forgotten);
`,
      },
    ],
  },
  {
    name: "no-reminders",
    rule: "live streams",
    why: "a write whose relay has failed waits for anti-entropy",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "else this.#hooks.gap({ partition, actor, counter });",
        replace: "",
      },
    ],
  },
  {
    name: "reminder-acked-from-memory",
    rule: "1",
    why: "a replica that is reminded acknowledges a write before it is durable",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: "replica.durableClock.get(actor)",
        replace: "replica.clock.get(actor)",
      },
    ],
  },
  {
    name: "relay-that-flaps",
    rule: "4",
    why: "a replica whose link is new gets what is sent to it",
    edits: [
      {
        file: "src/replication/deltas/sender.ts",
        find: "if (!liveness.hasFlapped(member)) return member;",
        replace: "if (liveness.isAlive(member)) return member;",
      },
    ],
  },
  {
    name: "forwarded-over-a-flapping-link",
    rule: "17",
    why: "the nearest replica that is heard is the best coordinator",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "|| flappedLast(a, b) ||",
        replace: "|| 0 * flappedLast(a, b) ||",
      },
    ],
  },
  {
    name: "relay-that-stops",
    rule: "4",
    why: "a node that has given notice is alive, and so can relay",
    edits: [
      {
        file: "src/replication/deltas/sender.ts",
        find: " || this.#isDraining(member)",
        replace: "",
      },
    ],
  },
  {
    name: "late-peer-gets-no-notice",
    rule: "17",
    why: "all links are up when a stop begins",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "    this.drainNotices.peerUp(peer);\n",
        replace: "",
      },
    ],
  },
  {
    name: "repeated-write-is-denied",
    rule: "17",
    why: "a refusal under the next layout holds for the whole request",
    edits: [
      {
        file: "src/replication/operations/failures.ts",
        find: "interruption === REPEAT_INTERRUPTED && isUndone(outcome) ? interruption : outcome",
        replace: "outcome",
      },
    ],
  },
  {
    name: "refusal-settles-the-first-attempt",
    rule: "17",
    why: "the promises of a retry stop the first attempt wherever it is",
    edits: [
      {
        file: "src/client/routing/failover-call.ts",
        find: "(!isByOthers || (this.#mayHaveArrived && !refutesEarlierCalls(error)))",
        replace: "(!isByOthers || this.#mayHaveArrived) && !refutesEarlierCalls(error)",
      },
    ],
  },
  {
    name: "answers-beyond-the-queue-are-dropped",
    rule: "4",
    why: "a queue is full only if its line is",
    edits: [
      {
        file: "src/replication/links/peer-links.ts",
        find: "if (this.#held.hold(link, encoded, deadlineMs)) return;",
        replace: "",
      },
    ],
  },
  {
    name: "no-reserve-for-short-messages",
    rule: "4",
    why: "all messages of a link are alike",
    edits: [
      {
        file: "src/replication/links/peer-link.ts",
        find: "else if (!this.#takeFromReserve(message)) return false;",
        replace: "else return false;",
      },
    ],
  },
  {
    name: "unsent-write-is-in-doubt",
    rule: "17",
    why: "a call without a reply may have arrived",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "let hasLeft = false;",
        replace: "let hasLeft = true;",
      },
    ],
  },
  {
    name: "stamp-call-outlives-its-round",
    rule: "24",
    why: "each call ends with its reply or with its link",
    edits: [
      {
        file: "src/replication/writes/stamp-quorum.ts",
        find: "this.#environment.calls.cancel(call.id);",
        replace: "",
      },
    ],
  },
  {
    name: "one-peer-takes-all-held-answers",
    rule: "4",
    why: "the room belongs to the answers that came first",
    edits: [
      {
        file: "src/replication/links/held-answers.ts",
        find: "if (most <= bytes)",
        replace: "if (most + bytes > 0)",
      },
    ],
  },
  {
    name: "last-deltas-wait-for-a-round",
    rule: "anti-entropy",
    why: "the next rounds bring what a dead node has not delivered",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "    this.#failures.note(peer);\n",
        replace: "",
      },
    ],
  },
  {
    name: "frozen-peer-has-not-failed",
    rule: "anti-entropy",
    why: "a peer has failed when its link ends",
    edits: [
      {
        file: "src/replication/catch-up/recent-failures.ts",
        find: "if (isLate) return;",
        replace: "return;",
      },
    ],
  },
  {
    name: "silent-source-is-kept",
    rule: "anti-entropy",
    why: "a catch-up stays with its source until the link ends",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "this.#catchUp.leaveSilentSource(replica.partition, clock);",
        replace: ";",
      },
    ],
  },
  {
    name: "rows-dropped-on-a-full-link",
    rule: "4",
    why: "a coordinator that gets no rows asks another replica",
    edits: [
      {
        file: "src/replication/links/peer-links.ts",
        find: " && !this.#held.postpone(link, again, deadlineMs)",
        replace: "",
      },
    ],
  },
  {
    name: "retry-reminds-nobody",
    rule: "17",
    why: "a retry only looks, and its first attempt sends the reminders",
    edits: [
      {
        file: "src/replication/writes/request-lookup.ts",
        find: "this.#goal.remind?.(this.#found, this.#tracker);",
        replace: ";",
      },
    ],
  },
  {
    name: "backlog-leaves-a-silent-neighbour",
    rule: "anti-entropy",
    why: "any source that is heard is better than a silent one",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: 'sourceClock.countBeyond(clock) <= knob("gap-dots", GAP_DOTS_MAX)',
        replace: "true",
      },
    ],
  },
  {
    name: "postponed-reads-all-at-once",
    rule: "4",
    why: "an answer fills the queue as soon as it is asked for",
    edits: [
      { file: "src/replication/links/held-answers.ts", find: "if (!mayMakeOne) continue;", replace: "" },
    ],
  },
  {
    name: "read-fails-by-a-restart",
    rule: "16",
    why: "the client reads again if a replica has restarted meanwhile",
    edits: [
      { file: "src/replication/operations/failures.ts", find: " || end === REPLICA_RESTARTED", replace: "" },
    ],
  },
  {
    name: "repair-by-a-past-incarnation",
    rule: "8, 16",
    why: "an answer stays true when its replica restarts",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "if (this.#isOfThePast())",
        replace: "if (false)",
      },
    ],
  },
  {
    name: "held-answers-starve",
    rule: "4",
    why: "a new answer may take whatever room there is",
    edits: [
      {
        file: "src/replication/links/peer-links.ts",
        find: " || this.#held.comeFirst(link)",
        replace: "",
      },
    ],
  },
  {
    name: "held-beyond-the-deadline",
    rule: "4",
    why: "all clients wait for five seconds",
    edits: [
      {
        file: "src/replication/links/held-answers.ts",
        find: "Math.min(deadlineMs, sinceMs + HELD_MS_MAX)",
        replace: "sinceMs + HELD_MS_MAX",
      },
    ],
  },
  {
    name: "full-link-leads-to-another-region",
    rule: "4",
    why: "a replica whose link is full is as good as away",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "candidates = this.#neighboursOf(member, candidates);\n              if (candidates.length",
        replace: "if (candidates.length",
      },
    ],
  },
  {
    name: "reminders-on-a-full-line",
    rule: "live streams",
    why: "replicas fetch writes whose deltas are only late",
    edits: [
      {
        file: "src/replication/writes/reminders.ts",
        find: "if (this.#mayOvertake(partition, member, tracker)) continue;",
        replace: "",
      },
    ],
  },
  {
    name: "session-asks-each-neighbour",
    rule: "19",
    why: "a session whose relay has failed waits at one neighbour after the other",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "session, prefersAuthors)",
        replace: "session, false)",
      },
    ],
  },
  {
    name: "forwarded-to-the-silent",
    rule: "17",
    why: "a write is forwarded to a replica that has missed its heartbeats, and ends in doubt",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: "Number(isSilent(a)) - Number(isSilent(b))",
        replace: "0",
      },
    ],
  },
  {
    name: "session-goes-to-a-silent-author",
    rule: "19",
    why: "a write of a session is forwarded to an author that has missed its heartbeats",
    edits: [
      {
        file: "src/replication/coordinator.ts",
        find: ".sort(silentLast);",
        replace: ";",
      },
    ],
  },
  {
    name: "relays-what-is-awaited",
    rule: "live streams",
    why: "a relay passes on what a write waits for, and the others of its region fetch the rest when they hear of it",
    edits: [
      {
        file: "src/replication/deltas/sender.ts",
        find: "    this.#sendToAll(delta, view.replicasIn(delta.partition, self.region), isAwaited);\n",
        replace:
          "    if (isAwaited) this.#sendToAll(delta, view.replicasIn(delta.partition, self.region), isAwaited);\n",
      },
    ],
  },
  {
    name: "duplicate-acked-at-once",
    rule: "1, 13",
    why: "what came before is here already, so a second copy of it can be acknowledged at once",
    edits: [
      {
        file: "src/replication/deltas/receiver.ts",
        find: `        return this.#environment.commit.whenDurable(() => this.#acknowledge(replica, delta, isAwaited));
      case "gap":`,
        replace: `        return this.#acknowledge(replica, delta, isAwaited);
      case "gap":`,
      },
    ],
  },
  {
    name: "hints-counted-when-lost",
    rule: "hints",
    why: "what a peer lacks is counted when it is lost, and what is written since then reaches it like all that is new",
    edits: [
      {
        file: "src/replication/hints/down-peers.ts",
        find: "if (away.owed === undefined && !away.record.isCut && replica !== undefined)",
        replace:
          "if (away.counted === NONE && away.owed === undefined && !away.record.isCut && replica !== undefined)",
      },
    ],
  },
  {
    name: "acks-without-stamps",
    rule: "9",
    why: "an acknowledgement is of our own dot, whose stamp we know, so its own stamp tells nothing",
    edits: [
      {
        file: "src/replication/replicator.ts",
        find: "        this.#environment.hlc.observe(message.hlc);\n",
        replace: "",
      },
    ],
  },
  {
    name: "doubt-told-with-clock",
    rule: "13",
    why: "whether a replica is in doubt is told with its clock, so it is told when that changes",
    edits: [
      {
        file: "src/replication/stability/clock-gossip.ts",
        find: "    if (last.isInDoubt !== (replica.doubt !== undefined)) return false;\n",
        replace: "",
      },
      {
        file: "src/replication/stability/clock-gossip.ts",
        find: 'isRepeated ? "in any case" : otherwise',
        replace: "otherwise",
      },
    ],
  },
  {
    name: "failed-node-drains",
    rule: "stopping",
    why: "deltas that are gathered leave within milliseconds, so a node that stops always waits for them",
    edits: [{ file: "src/node/create-node.ts", find: "isIdle || started.isOver ||", replace: "isIdle ||" }],
  },
  {
    name: "lost-ids-stay-with-the-source",
    rule: "17",
    why: "a replica that takes over a floor needs nothing of what was below it",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "    if (page.logNotes?.hasLostRequests === true) this.replica.log.noteLoss();\n",
        replace: "",
      },
    ],
  },
  {
    name: "gap-loses-no-ids",
    rule: "17",
    why: "a full sync makes up for all that a damaged chunk had",
    edits: [
      {
        file: "src/replica/log-walk.ts",
        find: "  replica.log.noteLoss();\n",
        replace: "",
      },
    ],
  },
  {
    name: "unreadable-chunk-is-empty",
    rule: "17",
    why: "a copy may leave out a chunk that cannot be read",
    edits: [
      {
        file: "src/replica/log/dot-log.ts",
        find: "if (head === undefined) return this.noteLoss();",
        replace: "if (head === undefined) return;",
      },
    ],
  },
  {
    name: "forgotten-actors-not-copied",
    rule: "19",
    why: "a new replica has no tokens to judge that are older than its log",
    edits: [
      {
        file: "src/replication/catch-up/session.ts",
        find: "takeCopy(page.body, page.logNotes?.forgotten",
        replace: "takeCopy(page.body, undefined",
      },
    ],
  },
  {
    name: "ballots-never-back-off",
    rule: "layouts",
    why: "a short layout crosses any line within a second",
    edits: [
      {
        file: "src/replication/layouts/late-answers.ts",
        find: "const FACTOR_MAX = 32;",
        replace: "const FACTOR_MAX = 1;",
      },
    ],
  },
  {
    name: "slow-page-is-no-work",
    rule: "catch-up",
    why: "a node that fills a replica gets a page every few seconds",
    edits: [
      {
        file: "src/replication/catch-up/catch-up.ts",
        find: "isUnfilled(replica.doubt) && this.#environment.links.isReceiving(source)",
        replace: "isUnfilled(replica.doubt) && source < 0",
      },
    ],
  },
  {
    name: "each-replica-fetches-the-backlog",
    rule: "catch-up",
    why: "only empty replicas fetch much from another region",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "this.#backlog.defer(replica)) return;",
        replace: "source < 0) return;",
      },
    ],
  },
  {
    name: "watch-gives-a-slow-page-up",
    rule: "watches",
    why: "a replica that has not answered in time will not",
    edits: [
      {
        file: "src/replication/watches/watch.ts",
        find: "const SLOW_PAGE_MS = 300_000;",
        replace: "const SLOW_PAGE_MS = 0;",
      },
    ],
  },
  {
    name: "backlog-waits-for-a-neighbour",
    rule: "catch-up",
    why: "a neighbour that is alive and sound fetches its part of a backlog",
    edits: [
      {
        file: "src/replication/catch-up/shared-backlog.ts",
        find: "!this.#wasBusy || !this.#isBusy)",
        replace: "!this.#wasBusy)",
      },
      {
        file: "src/replication/catch-up/shared-backlog.ts",
        find: "this.#wasBusy = this.#isBusy;",
        replace: "this.#wasBusy ||= this.#isBusy;",
      },
      {
        file: "src/replication/catch-up/shared-backlog.ts",
        find: "      if (this.#isBusy) return;",
        replace: "      if (this.#wasBusy) return;",
      },
    ],
  },
  {
    name: "waits-without-a-source",
    rule: "catch-up",
    why: "a partition stops waiting when some catch-up ends",
    edits: [
      {
        file: "src/replication/catch-up/anti-entropy.ts",
        find: "has not ended.\n    this.startWaiting();",
        replace: "has not ended.",
      },
    ],
  },
  {
    name: "busy-node-waits-for-a-neighbour",
    rule: "catch-up",
    why: "a node takes partitions back when its own backlog is gone",
    edits: [
      {
        file: "src/replication/catch-up/shared-backlog.ts",
        find: "this.#leads.set(member, lead + 1)",
        replace: "this.#leads.set(member, lead)",
      },
    ],
  },
  {
    name: "recall-never-backs-off",
    rule: "layouts",
    why: "every member answers within 800 ms",
    edits: [
      {
        file: "src/replication/layouts/recalled-votes.ts",
        find: "Math.max(slowness, lateAnswers.factor)",
        replace: "slowness",
      },
    ],
  },
  {
    name: "overdue-rows-go-again",
    rule: "25",
    why: "a row without an answer was lost",
    edits: [
      {
        file: "src/replication/stability/row-handover.ts",
        find: "else if (this.#unanswered.size > 0) this.#probe();",
        replace: "else if (this.#unanswered.size < 0) this.#probe();",
      },
    ],
  },
  {
    name: "closed-pointer-counts-as-applied",
    rule: "17",
    why: "a dot that the clock covers was applied",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: 'if (mayBeLost && !this.#showsRequest(dot, requestId)) return { kind: "damaged" };',
        replace: "",
      },
    ],
  },
  {
    name: "token-drops-what-is-lost",
    rule: "19",
    why: "all replicas hold the dots of a closed actor",
    edits: [
      {
        file: "src/replication/reads/sessions.ts",
        find: "for (const [actor, counter] of lostDots(replica, dots)) named.raise(actor, counter);",
        replace: "",
      },
    ],
  },
  {
    name: "forgotten-actors-in-memory",
    rule: "8",
    why: "a node restarts only once while a token is kept",
    edits: [
      {
        file: "src/replica/partition-replica.ts",
        find: "new ForgottenActors(record.floor, record.forgotten)",
        replace: "new ForgottenActors(record.floor)",
      },
    ],
  },
  {
    name: "lost-pointers-stay-for-ever",
    rule: "17",
    why: "the clock reaches every entry of the log in time",
    edits: [
      {
        file: "src/replication/hints/log-trimming.ts",
        find: "    upTo.closeAll(answered?.lastClosed ?? []);\n",
        replace: "",
      },
    ],
  },
  {
    name: "lost-pointers-go-with-their-actor",
    rule: "17",
    why: "a log that is trimmed up to the clock has no more entries of an actor",
    edits: [
      {
        file: "src/replication/stability/stability.ts",
        find: " && !replica.log.actorsAhead().some(isAmong)",
        replace: "",
      },
    ],
  },
  {
    name: "equal-answer-of-a-past-incarnation",
    rule: "8, 16",
    why: "equal answers were all true at one moment",
    edits: [
      {
        file: "src/replication/reads/quorum-request.ts",
        find: "if (mayLackAnswer) return this.#fail(REPLICA_RESTARTED);",
        replace: "",
      },
    ],
  },
];
