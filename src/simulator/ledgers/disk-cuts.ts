/** Records for which peers each node has ever cut its log, because their hints were too old or too many. */
import { readMessagesOf } from "../../codec/index.js";
import { CUT_WARNINGS, openPeer } from "../../replication/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { metaKey } from "../../storage/index.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];
type LogLine = Parameters<NonNullable<WorldObserver["logged"]>>[0];

const PEER_PREFIX = metaKey("peer/");
const WARNINGS = Object.values(CUT_WARNINGS);

export class DiskCuts {
  readonly #cuts = new Set<string>();
  readonly #syncedFromMs = new Map<number, number>();

  /** Call it also for a batch that failed, because the next start may find it. */
  batchWritten(node: number, batch: Batch): void {
    for (const { key, value } of batch) {
      if (value === undefined || !key.startsWith(PEER_PREFIX)) continue;
      const peer = Number(key.slice(PEER_PREFIX.length));
      if (openPeer(peer, value).absence?.isCut === true) this.#cuts.add(`${node}/${peer}`);
    }
  }

  /** If the peer returns while the disk hangs, one batch has the trimmed log and the end of the cut. Then only a warning tells of it. */
  logged({ fields, message, node }: LogLine, numberOf: (nodeId: string) => number | undefined): void {
    if (!WARNINGS.includes(message) || !("peer" in fields)) return;
    this.#cuts.add(`${node}/${numberOf(String(fields.peer))}`);
  }

  frameDelivered(frame: Buffer, atMs: number): void {
    if (!this.isAnyCut) return;
    readMessagesOf(["catch-up-page"], frame, ({ body, partition }) => {
      if (body.kind === "rows" && !this.#syncedFromMs.has(partition)) this.#syncedFromMs.set(partition, atMs);
    });
  }

  /** When a replica of the partition first got a page of a full sync after a cut. It is infinite while none has. */
  syncedFromMs(partition: number): number {
    return this.#syncedFromMs.get(partition) ?? Number.POSITIVE_INFINITY;
  }

  get isAnyCut(): boolean {
    return this.#cuts.size > 0;
  }

  isCut(node: number, peer: number): boolean {
    return this.#cuts.has(`${node}/${peer}`);
  }
}
