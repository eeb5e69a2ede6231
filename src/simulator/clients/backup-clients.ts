/**
 * Clients that back a partition up: all rows first, then what has changed since, again and again, each time at another node, also
 * when a node is gone or refuses.
 */
import type { Failure, PartitionPage, PartitionReadHandle, PartitionRow } from "../../replication/index.js";
import type { ClusterProcesses, RunningNode } from "../cluster/cluster-processes.js";
import { checkBackupDurable } from "../invariants/durability.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { BackupRead, History } from "../ledgers/history.js";
import type { PlannedBackup } from "../plan/plan.js";

/** A client goes on to the next node when one has not answered for so long. */
const PATIENCE_MS = 9_000;
const AGAIN_MS = 400;
const ATTEMPTS_MAX = 12;
const NO_PREFIX = Buffer.alloc(0);

export class BackupClients {
  readonly #cluster: ClusterProcesses;
  readonly #history: History;
  readonly #clocks: DiskClocks;
  readonly #tell: (text: string) => void;

  constructor(cluster: ClusterProcesses, history: History, clocks: DiskClocks, tell: (text: string) => void) {
    this.#cluster = cluster;
    this.#history = history;
    this.#clocks = clocks;
    this.#tell = tell;
  }

  run(planned: PlannedBackup): void {
    this.#read(planned, { visit: 0, attempt: 0, base: undefined });
  }

  #read(
    planned: PlannedBackup,
    at: { readonly visit: number; readonly attempt: number; readonly base: BackupRead | undefined },
  ): void {
    const { attempt, base, visit } = at;
    const first = planned.nodes[visit];
    if (first === undefined || attempt >= ATTEMPTS_MAX) return;
    const partition = planned.partition % this.#cluster.layout.partitionCount;
    const node = this.#holderOf(partition, first + attempt);
    let isOver = false;
    const end = (next: () => void): void => {
      if (isOver) return;
      isOver = true;
      next();
    };
    const goOn = (): void =>
      end(() => this.#after(AGAIN_MS, () => this.#read(planned, { ...at, attempt: attempt + 1 })));
    if (node === undefined) return goOn();
    const startedAtMs = this.#cluster.world.time.nowMs;
    const what = `c${planned.client} backup of partition ${partition} at ${node.member.nodeId}`;
    this.#tell(base === undefined ? what : `${what} since its last`);
    this.#after(PATIENCE_MS, goOn);
    const since = base?.position;
    const { api } = node;
    api.readPartition({ partition, since, bucket: undefined, prefix: NO_PREFIX }, (read) => {
      if ("kind" in read) {
        this.#tell(`  ${what}: ${read.reason} (${read.message})`);
        return goOn();
      }
      const begunAtMs = this.#cluster.world.time.nowMs;
      const { number } = node.member;
      checkBackupDurable(this.#clocks, number, partition, read.clock, startedAtMs);
      const isUp = (): boolean => node.isUp && node.api === api;
      this.#takeAll(planned, isUp, read, (rows) => {
        if (!Array.isArray(rows)) return goOn();
        end(() => {
          const { clock, isComplete, position, takenAtMs, unheardRegions } = read;
          const taken = { node: number, partition, clock, position, isComplete, takenAtMs, unheardRegions };
          const whole: BackupRead = { ...taken, startedAtMs, begunAtMs, base, rows };
          this.#history.backups.push(whole);
          this.#after(planned.pauseMs, () =>
            this.#read(planned, { visit: visit + 1, attempt: 0, base: whole }),
          );
        });
      });
    });
  }

  /** A process that was killed sends no more pages, and the client runs out of patience. */
  #takeAll(
    { pageMs }: PlannedBackup,
    isUp: () => boolean,
    read: PartitionReadHandle,
    done: (rows: readonly PartitionRow[] | Failure) => void,
  ): void {
    const rows: PartitionRow[] = [];
    const take = (page: PartitionPage | Failure): void => {
      if (page.kind === "failed") return done(page);
      rows.push(...page.rows);
      if (!page.isLast)
        return this.#after(pageMs, () => {
          if (isUp()) read.next(take);
        });
      read.close();
      done(rows);
    };
    read.next(take);
  }

  /** The first that is up, from a node of the plan on. */
  #holderOf(partition: number, index: number): RunningNode | undefined {
    const { nodes, outdatedQuorums, view } = this.#cluster;
    for (let i = 0; i < nodes.length; i++) {
      const node = nodes[(index + i) % nodes.length];
      if (node?.isUp !== true || !outdatedQuorums.allows("read", node.api.layout)) continue;
      if (view.isReplica(partition, node.member.number)) return node;
    }
    return undefined;
  }

  #after(delayMs: number, task: () => void): void {
    this.#cluster.world.time.schedule(delayMs, task);
  }
}
