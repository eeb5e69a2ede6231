/** Records for which peers each node has ever cut its log, because their hints were too old or too many. */
import { openPeer } from "../../replication/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { metaKey } from "../../storage/index.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];
type LogLine = Parameters<NonNullable<WorldObserver["logged"]>>[0];

const PEER_PREFIX = metaKey("peer/");
/** Both warnings of dropped hints end like this. */
const CUT_WARNING = "are dropped, and it gets a full sync on its return";

export class DiskCuts {
  readonly #cuts = new Set<string>();
  #firstAtMs = Number.POSITIVE_INFINITY;

  /** Call it also for a batch that failed, because the next start may find it. */
  batchWritten(node: number, batch: Batch): void {
    for (const { key, value } of batch) {
      if (value === undefined || !key.startsWith(PEER_PREFIX)) continue;
      const peer = Number(key.slice(PEER_PREFIX.length));
      if (openPeer(peer, value).absence?.isCut === true) this.#cuts.add(`${node}/${peer}`);
    }
  }

  /** If the peer returns while the disk hangs, one batch has the trimmed log and the end of the cut. Then only a warning tells of it. */
  logged({ atMs, fields, message, node }: LogLine, numberOf: (nodeId: string) => number | undefined): void {
    if (!message.endsWith(CUT_WARNING) || !("peer" in fields)) return;
    this.#cuts.add(`${node}/${numberOf(String(fields.peer))}`);
    this.#firstAtMs = Math.min(this.#firstAtMs, atMs);
  }

  /** When the first log was cut. It is infinite while none was. */
  get firstAtMs(): number {
    return this.#firstAtMs;
  }

  get isAnyCut(): boolean {
    return this.#cuts.size > 0;
  }

  isCut(node: number, peer: number): boolean {
    return this.#cuts.has(`${node}/${peer}`);
  }
}
