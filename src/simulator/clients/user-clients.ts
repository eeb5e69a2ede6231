/** Administrators who add and remove users, at any node that is up. */
import type { AccessChange } from "../../access/index.js";
import type { ClusterProcesses } from "../cluster/cluster-processes.js";
import type { History, UserChange } from "../ledgers/history.js";
import type { PlannedUserChange } from "../plan/plan.js";

/** How often a client looks whether the process that has its unanswered change still runs. */
const LOOK_MS = 50;

export class UserClients {
  readonly #cluster: ClusterProcesses;
  readonly #history: History;
  readonly #tell: (text: string) => void;
  #count = 0;

  constructor(cluster: ClusterProcesses, history: History, tell: (text: string) => void) {
    this.#cluster = cluster;
    this.#history = history;
    this.#tell = tell;
  }

  run({ client, key, kind, node: index }: PlannedUserChange): void {
    const { nodes, world } = this.#cluster;
    const node = nodes[index % nodes.length];
    if (node?.isUp !== true) return;
    const user = `u${key}`;
    const made: UserChange = {
      kind,
      user,
      node: node.member.number,
      startedAtMs: world.time.nowMs,
      endedAtMs: Number.POSITIVE_INFINITY,
      heldUntilMs: world.time.nowMs,
      isEverywhere: false,
    };
    this.#count += 1;
    const added = { name: user, id: String(this.#count), passwordHash: undefined };
    const change: AccessChange =
      kind === "add-user" ? { kind, user: added } : { kind: "remove-user", name: user };
    const what = `c${client} ${kind} ${user} at ${node.member.nodeId}`;
    this.#tell(what);
    this.#history.userChanges.push(made);
    const { api } = node;
    let isAnswered = false;
    const look = (): void => {
      if (isAnswered || !node.isUp || node.api !== api) return;
      made.heldUntilMs = world.time.nowMs + LOOK_MS;
      world.time.schedule(LOOK_MS, look);
    };
    look();
    api.changeAccess(change, (outcome) => {
      isAnswered = true;
      if (outcome.kind === "failed") {
        this.#tell(`  ${what}: ${outcome.reason} (${outcome.message})`);
        // It counts as one that never ends, because its effect may show at any time.
        if (outcome.reason === "MAYBE_APPLIED") return;
        this.#history.userChanges.splice(this.#history.userChanges.indexOf(made), 1);
        return;
      }
      this.#tell(`  ${what}: done, ${outcome.lacking.length} nodes lack it`);
      made.endedAtMs = world.time.nowMs;
      made.isEverywhere = outcome.lacking.length === 0;
    });
  }
}
