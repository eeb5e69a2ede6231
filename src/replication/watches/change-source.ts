/**
 * Tells watches what has changed since a position, from the replicas that this node holds. It serves the watches of this
 * node and those of its peers. If nothing has changed, it keeps the request until the replica's clock moves. Changes
 * outside the watched range only move the position on.
 */
import type { ChangesBody, ChangesRequest } from "../../codec/index.js";
import { holdsAll, type PartitionReplica, readChanges } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import type { Statements } from "../stability/statements.js";
import { type ChangesQuestion, type KeptQuestion, KeptQuestions } from "./kept-questions.js";
import { WatchTurns } from "./watch-turns.js";

/** Questions of peers that are kept; beyond it they are answered at once, and the peer asks again later. */
const KEPT_MAX = 65_536;
/** So many surveys of clocks wait for the disk at most. */
const SURVEYS_MAX = 16_384;
/** Longest wait for dots that the watch has seen elsewhere and this replica lacks. They are fetched meanwhile. */
const BEHIND_MS = 1_000;

interface Kept extends KeptQuestion {
  /** Undefined for our own watches. */
  readonly from: number | undefined;
  readonly replica: PartitionReplica;
  readonly answer: (body: ChangesBody) => void;
  readonly timers: Timer[];
}

export class ChangeSource {
  readonly turns: WatchTurns;
  readonly #environment: Environment;
  readonly #sources: Pick<Statements, "get">;
  readonly #fetch: (partition: number) => void;
  readonly #pageBytes: number;
  readonly #kept = new Map<number, KeptQuestions<Kept>>();
  readonly #woken = new Set<number>();
  #keptForPeers = 0;
  #surveys = 0;

  /**
   * @param sources the statements of the peers that a catch-up can ask
   * @param fetch asks for what a partition lacks, soon
   * @param pageBytes about the most rows of one answer
   */
  constructor(
    environment: Environment,
    sources: Pick<Statements, "get">,
    fetch: (partition: number) => void,
    pageBytes: number,
  ) {
    this.#environment = environment;
    this.turns = new WatchTurns(environment.timers);
    this.#sources = sources;
    this.#fetch = fetch;
    this.#pageBytes = pageBytes;
  }

  get fill(): Fill {
    return { size: this.#keptForPeers, max: knob("watch-questions", KEPT_MAX) };
  }

  serve(from: number, request: ChangesRequest): void {
    const { links } = this.#environment;
    const generation = links.generationOf(from);
    const answer = (body: ChangesBody): void => {
      links.answerOrHold(from, generation, { type: "changes-reply", id: request.id, body });
    };
    if (request.range.to === "" && request.waitMs > 0) return this.#answerWhenDurable(from, request, answer);
    const waitMs = this.#keptForPeers < knob("watch-questions", KEPT_MAX) ? request.waitMs : 0;
    this.#ask(from, request, waitMs, answer);
  }

  /** A survey of clocks that may wait also learns of the writes on their way to the disk. One that finds no room is repeated by its peer. */
  #answerWhenDurable(from: number, question: ChangesQuestion, answer: (body: ChangesBody) => void): void {
    if (this.#surveys >= knob("clock-surveys", SURVEYS_MAX)) return;
    this.#surveys++;
    this.#environment.commit.whenDurable(() => {
      this.#surveys--;
      this.#ask(from, question, 0, answer);
    });
  }

  /**
   * Of our own. May answer before it returns, and answers once.
   *
   * @param waitMs how long to keep the question while there is nothing to say
   * @returns what takes it back
   */
  ask(question: ChangesQuestion, waitMs: number, answer: (body: ChangesBody) => void): () => void {
    return this.#ask(undefined, question, waitMs, answer);
  }

  peerDown(peer: number): void {
    for (const kept of this.#all()) if (kept.from === peer) this.#drop(kept);
  }

  /** This node holds the partition no longer. Whoever waits for its changes asks another replica. */
  partitionLeft(partition: number): void {
    for (const kept of this.#kept.get(partition)?.all() ?? [])
      this.#answer(kept, { kind: "refused", reason: "not-held" });
  }

  #ask(
    from: number | undefined,
    question: ChangesQuestion,
    waitMs: number,
    answer: (body: ChangesBody) => void,
  ): () => void {
    const replica = this.#environment.replica(question.partition);
    if (replica === undefined) {
      answer({ kind: "refused", reason: "not-held" });
      return () => undefined;
    }
    const body = readChanges(replica, question, this.#pageBytes);
    if (isTelling(question, body) || waitMs === 0) {
      answer(this.#withFetchable(question, body));
      return () => undefined;
    }
    const kept: Kept = { from, replica, answer, timers: [], question, last: body };
    this.#keep(kept, waitMs);
    return () => this.#drop(kept);
  }

  #keep(kept: Kept, waitMs: number): void {
    const { timers } = this.#environment;
    const { replica } = kept;
    this.#kept
      .getOrInsertComputed(replica.partition, () => {
        replica.onAdvance = () => this.#wake(replica.partition);
        return new KeptQuestions(replica);
      })
      .add(kept);
    if (kept.from !== undefined) this.#keptForPeers++;
    kept.timers.push(timers.after(waitMs, () => this.#waitEnded(kept)));
    if (kept.last.kind !== "behind") return;
    this.#fetch(replica.partition);
    kept.timers.push(
      timers.after(BEHIND_MS, () => {
        if (kept.last.kind === "behind") this.#answer(kept);
      }),
    );
  }

  /** Looks at the waiting requests once, however many dots become durable until then. */
  #wake(partition: number): void {
    if (!this.#woken.has(partition)) this.turns.later(() => this.#lookAgain(partition));
    this.#woken.add(partition);
  }

  #lookAgain(partition: number): void {
    this.#woken.delete(partition);
    const questions = this.#kept.get(partition);
    if (questions === undefined) return;
    for (const kept of questions.concerned()) this.turns.later(() => this.#readFor(kept, questions));
  }

  #readFor(kept: Kept, questions: KeptQuestions<Kept>): void {
    if (!questions.isConcerned(kept)) return;
    this.turns.noteQuestion();
    const body = readChanges(kept.replica, kept.question, this.#pageBytes);
    if (isTelling(kept.question, body)) this.#answer(kept, body);
    else questions.keepOn(kept, body);
  }

  /** The answer to a peer does not wait for its turn, because the peer would take this replica for silent. */
  #waitEnded(kept: Kept): void {
    if (kept.from === undefined) this.turns.later(() => this.#answer(kept));
    else this.#answer(kept);
  }

  /** @param body by default the last one, which showed nothing */
  #answer(kept: Kept, body?: ChangesBody): void {
    if (this.#drop(kept)) kept.answer(this.#withFetchable(kept.question, body ?? kept.last));
  }

  /**
   * Adds the dots that a replica can fetch from live peers to the clock with which it says that it is behind. A watch
   * steps back to that clock, and so gives up only what is out of reach. A peer in doubt serves no catch-up.
   *
   * A replica in the middle of a catch-up adds nothing if it has the watch's position. The dots that it lacks may belong to a
   * row that it has shown itself, and the watch would then wait for the whole catch-up.
   */
  #withFetchable({ partition, since }: ChangesQuestion, body: ChangesBody): ChangesBody {
    if (body.kind !== "behind" || since === undefined) return body;
    if (this.#environment.replica(partition)?.isPartial === true && holdsAll(body.clock, since)) return body;
    const clock = body.clock.copy();
    for (const peer of this.#environment.replicaPeers(partition).others) {
      const statement = this.#sources.get(peer, partition);
      if (statement === undefined || statement.isInDoubt || !this.#environment.liveness.isAlive(peer))
        continue;
      for (const [actor, counter] of statement.clock.entries()) clock.raise(actor, counter);
    }
    return { kind: "behind", clock };
  }

  /** Drops a request. Returns false if it was dropped before. */
  #drop(kept: Kept): boolean {
    const { partition } = kept.replica;
    const others = this.#kept.get(partition);
    if (others?.delete(kept) !== true) return false;
    for (const timer of kept.timers) timer.cancel();
    if (kept.from !== undefined) this.#keptForPeers--;
    if (others.size > 0) return true;
    this.#kept.delete(partition);
    kept.replica.onAdvance = undefined;
    return true;
  }

  #all(): Kept[] {
    return [...this.#kept.values()].flatMap((kept) => kept.all());
  }
}

/**
 * Whether there is something to say now: a beginning, a change, or that this replica cannot serve. Also that past incarnations
 * were closed, because after the next restart a replica no longer knows whether an earlier position lacks something of them.
 */
function isTelling({ since }: ChangesQuestion, body: ChangesBody): boolean {
  if (body.kind === "behind") return false;
  if (body.kind !== "changes" || since === undefined || body.isMore || body.rows.length > 0) return true;
  return !since.includesClosed(body.position);
}
