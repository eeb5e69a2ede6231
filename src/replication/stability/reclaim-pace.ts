/**
 * Decides how many expired rows a turn of the reclaimer removes. A removal costs every replica as much as a write, but nobody waits for its
 * acknowledgement. Without this backpressure, many rows that expire at once would fill the links, and clients would wait behind them for seconds.
 *
 * While rows are left over, a turn removes twice as many as the one before if the cluster has kept up, and otherwise half as many. The cluster has
 * kept up if a peer of the region has acknowledged the removals, and no client had to wait long. The pace also rises while new expiring rows
 * come faster than old ones are removed, because the disk would fill up.
 */
import type { Delta } from "../../codec/index.js";
import { knob } from "../../runtime/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";

const ROWS_LEAST = 100;
/** The highest pace is so many times the lowest. */
const SPEEDUP_MAX = 8;
/**
 * While the node serves clients, a turn should take at most this long. Turns begin 100 ms apart, and the node needs most of that for other
 * things: its clients, the batch, the removals of its peers, and the tombstones.
 */
const TURN_BUDGET_MS = 10;
/** So many rows are removed for each new one, up to the highest pace, so that the backlog does not grow. */
const REMOVALS_PER_NEW_ROW = 1.25;
/** A burst of new rows keeps the pace up for so many turns at most. */
const OWED_TURNS_MAX = 10;

type PaceEnvironment = Pick<Environment, "clock" | "live" | "liveness" | "replicaPeers">;

export class ReclaimPace {
  readonly #environment: PaceEnvironment;
  readonly #peerClocks: Pick<PeerClocks, "get">;
  /** By partition, the last removal of the last turn. */
  readonly #removals = new Map<number, Delta>();
  #rows = 0;
  #areRowsLeft = false;
  #begunAtMs = 0;
  #tookMs = 0;
  /** The removals by which the node has fallen behind the new rows. */
  #owedRows = 0;

  constructor(environment: PaceEnvironment, peerClocks: Pick<PeerClocks, "get">) {
    this.#environment = environment;
    this.#peerClocks = peerClocks;
  }

  /**
   * Returns how many rows the turn may remove.
   * @param newRows how many expiring rows were added since the last turn, in the partitions that are due now
   */
  beginTurn(newRows: number): number {
    const least = knob("reclaimed-rows", ROWS_LEAST);
    const most = SPEEDUP_MAX * least;
    const owedRows = this.#owedRows + REMOVALS_PER_NEW_ROW * newRows - this.#rows;
    this.#owedRows = this.#areRowsLeft ? Math.max(0, Math.min(OWED_TURNS_MAX * most, owedRows)) : 0;
    if (!this.#areRowsLeft) this.#rows = least;
    else if (this.#owedRows > 0 || this.#hasKeptUp()) this.#rows = Math.min(most, 2 * this.#rows);
    else this.#rows = Math.max(least, this.#rows / 2);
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

  #hasKeptUp(): boolean {
    if (this.#environment.live.isPresent && this.#tookMs > TURN_BUDGET_MS) return false;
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
