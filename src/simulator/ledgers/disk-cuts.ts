/** Records for which peers each node has ever cut its log, because their hints were too old or too many. */
import { openPeer } from "../../replication/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { metaKey } from "../../storage/index.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

const PEER_PREFIX = metaKey("peer/");

export class DiskCuts {
  readonly #cuts = new Set<string>();

  /** Call it also for a batch that failed, because the next start may find it. */
  batchWritten(node: number, batch: Batch): void {
    for (const { key, value } of batch) {
      if (value === undefined || !key.startsWith(PEER_PREFIX)) continue;
      const peer = Number(key.slice(PEER_PREFIX.length));
      if (openPeer(peer, value).absence?.isCut === true) this.#cuts.add(`${node}/${peer}`);
    }
  }

  get isAnyCut(): boolean {
    return this.#cuts.size > 0;
  }

  isCut(node: number, peer: number): boolean {
    return this.#cuts.has(`${node}/${peer}`);
  }
}
