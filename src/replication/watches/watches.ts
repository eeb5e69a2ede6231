/**
 * The watches that this node serves. Their number is bounded, one timer checks all of them, and they end with the node.
 */
import { type ChangesRequest, encodeWatch } from "../../codec/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { StartWait } from "../operations/start-wait.js";
import type { Sessions } from "../reads/sessions.js";
import type { ReplicationSettings } from "../replication-settings.js";
import type { Statements } from "../stability/statements.js";
import { ChangeSource } from "./change-source.js";
import { Watch, type WatchListener, type WatchPlan } from "./watch.js";

const LOOK_MS = 500;

/** The reader's handle of a watch. */
export interface WatchHandle {
  /** Asks for one page of changes: it comes when there is one. */
  pull(): void;
  /** Opaque: what goes on from here shows all that was not handed out yet. */
  token(): Buffer;
  /** Rises whenever there is a new token. */
  readonly tokenVersion: number;
  /** The dots that a session must have seen so that its reads include everything that the watch has shown. */
  seen(): ReturnType<Sessions["unstableDotsByPartition"]>;
  /** Idempotent. */
  close(): void;
}

export class Watches {
  readonly #environment: Environment;
  readonly #source: ChangeSource;
  readonly #startWait: StartWait;
  readonly #sessions: Sessions;
  readonly #partitionsMax: number;
  readonly #open = new Map<Watch, number>();
  #partitions = 0;
  #timer: Timer | undefined;
  /** Why none begins any more. */
  #ended: Failure | undefined;

  /** @param fetch asks for what a partition lacks, soon */
  constructor(
    environment: Environment,
    sessions: Sessions,
    sources: Pick<Statements, "get">,
    fetch: (partition: number) => void,
    {
      catchUpPageBytes,
      watchedPartitionsMax,
    }: Pick<ReplicationSettings, "catchUpPageBytes" | "watchedPartitionsMax">,
  ) {
    this.#environment = environment;
    this.#startWait = new StartWait(environment);
    this.#source = new ChangeSource(environment, sources, fetch, catchUpPageBytes);
    this.#sessions = sessions;
    this.#partitionsMax = watchedPartitionsMax;
  }

  get open(): number {
    return this.#open.size;
  }

  fills(): Record<string, Fill> {
    return {
      watched_partitions: { size: this.#partitions, max: this.#partitionsMax },
      changes_questions: this.#source.fill,
    };
  }

  /** Answers a request for the watch of a peer. */
  serve(from: number, request: ChangesRequest): void {
    this.#source.serve(from, request);
  }

  /** This node holds the partition no longer. */
  partitionLeft(partition: number): void {
    this.#source.partitionLeft(partition);
  }

  peerDown(peer: number): void {
    this.#source.peerDown(peer);
  }

  /** Begins a watch, or returns why it cannot. The listener is called in later turns only. */
  begin(plan: WatchPlan, listener: WatchListener): WatchHandle | Failure {
    const { counters, timers } = this.#environment;
    const count = plan.partitions.length;
    if (this.#ended !== undefined) return this.#ended;
    if (this.#partitions + count > this.#partitionsMax) return this.#full(count);
    const watch = new Watch(this.#environment, this.#source, plan, {
      began: () => listener.began(),
      changed: (changes) => {
        counters.add("watch_changes", changes.length);
        listener.changed(changes);
      },
      steppedBack: () => listener.steppedBack?.(),
      failed: (why) => {
        this.#close(watch);
        if (why.reason === "RESYNC") counters.add("watch_resyncs");
        listener.failed(why);
      },
    });
    this.#open.set(watch, count);
    this.#partitions += count;
    counters.add("watches_begun");
    this.#timer ??= timers.every(LOOK_MS, () => this.#look());
    const { turns } = this.#source;
    this.#startWait.after(() => turns.later(() => watch.start()));
    return {
      pull: () => turns.later(() => watch.pull()),
      token: () => encodeWatch(watch.positions()),
      get tokenVersion() {
        return watch.positionVersion;
      },
      seen: () =>
        this.#sessions.unstableDotsByPartition(
          [...watch.positions()].map(([at, { position }]) => [at, position]),
        ),
      close: () => this.#close(watch),
    };
  }

  /** Ends all watches of this node's clients, and refuses new ones. Watches of peers go on until the node ends. */
  end(why: Failure): void {
    this.#ended = why;
    for (const watch of [...this.#open.keys()]) watch.fail(why);
  }

  #look(): void {
    const reach = new Map<number, boolean>();
    for (const watch of [...this.#open.keys()]) watch.checkProgress(reach);
  }

  #close(watch: Watch): void {
    watch.close();
    const count = this.#open.get(watch);
    if (count === undefined) return;
    this.#open.delete(watch);
    this.#partitions -= count;
    if (this.#open.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #full(count: number): Failure {
    return failure(
      "OVERLOADED",
      `watches follow ${this.#partitions} partitions, this one needs ${count} more, and this node takes at most ${this.#partitionsMax} (limits.watched_partitions); nothing was done: watch at another node, or one {tag} instead of a bucket`,
    );
  }
}
