/**
 * How many expired rows a turn of the reclaimer removes. A removal costs every replica as much as a write, and no client waits for it. So without
 * a look at the peers, many rows that expire at once would fill the links, and the requests of clients would wait behind them for seconds.
 *
 * While rows are left over, a turn removes twice as many as the one before if that one was easy, and otherwise half as many. A turn was easy if the peers of the
 * region have acknowledged its removals, and if it has kept no client waiting for long. The reclaimer does not slow down while new rows that will expire come
 * faster than it removes old ones, because the disk would fill up.
 */
import type { Delta } from "../../codec/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";

const ROWS_LEAST = 100;
const ROWS_MOST = 800;
/**
 * Beside clients, a turn is to take no longer. One begins every 100 ms, and the node spends several times as long on what follows: the batch, the
 * removals of its peers, and the tombstones.
 */
const BRIEF_MS = 10;
/** So many rows are removed for each new one, so that a backlog shrinks under any load. */
const REMOVALS_A_NEW_ROW = 1.25;
/** A burst of new rows keeps the pace up for ten turns at most. */
const OWED_ROWS_MAX = 10 * ROWS_MOST;

type PaceEnvironment = Pick<Environment, "clock" | "live" | "liveness" | "replicaPeers">;

export class ReclaimPace {
  readonly #environment: PaceEnvironment;
  readonly #peerClocks: Pick<PeerClocks, "get">;
  /** By partition, the last removal of the last turn. */
  readonly #removals = new Map<number, Delta>();
  #rows = ROWS_LEAST;
  #areRowsLeft = false;
  #begunAtMs = 0;
  #tookMs = 0;
  /** So many removals are lacking to keep up with new rows. */
  #owedRows = 0;

  constructor(environment: PaceEnvironment, peerClocks: Pick<PeerClocks, "get">) {
    this.#environment = environment;
    this.#peerClocks = peerClocks;
  }

  /**
   * Returns how many rows the turn may remove.
   * @param newRows how many rows have got an end since the last turn, in the partitions of this one
   */
  beginTurn(newRows: number): number {
    const owedRows = this.#owedRows + REMOVALS_A_NEW_ROW * newRows - this.#rows;
    this.#owedRows = this.#areRowsLeft ? Math.max(0, Math.min(OWED_ROWS_MAX, owedRows)) : 0;
    if (!this.#areRowsLeft) this.#rows = ROWS_LEAST;
    else if (this.#owedRows > 0 || this.#wasEasy()) this.#rows = Math.min(ROWS_MOST, 2 * this.#rows);
    else this.#rows = Math.max(ROWS_LEAST, this.#rows / 2);
    this.#removals.clear();
    this.#begunAtMs = this.#environment.clock.monotonicMs();
    return this.#rows;
  }

  removed(delta: Delta): void {
    this.#removals.set(delta.partition, delta);
  }

  endTurn(areRowsLeft: boolean): void {
    this.#areRowsLeft = areRowsLeft;
    this.#tookMs = this.#environment.clock.monotonicMs() - this.#begunAtMs;
  }

  #wasEasy(): boolean {
    if (this.#environment.live.isPresent && this.#tookMs > BRIEF_MS) return false;
    return this.#removals.values().every((delta) => this.#hasArrived(delta));
  }

  /** One peer is enough, because a quorum does not wait for a slow one either. Those of other regions acknowledge too late to tell. */
  #hasArrived({ actor, counter, partition }: Delta): boolean {
    const { liveness, replicaPeers } = this.#environment;
    const peers = replicaPeers(partition).local.filter((peer) => liveness.isAlive(peer));
    return (
      peers.length === 0 || peers.some((peer) => this.#peerClocks.get(partition, peer).covers(actor, counter))
    );
  }
}
