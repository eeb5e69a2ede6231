/** Error messages for a cluster that did not start completely: what happened, what runs, and what to do. */
import { ClusterError } from "./cluster-error.js";
import type { ClusterFile } from "./cluster-file.js";
import type { ClusterFolder } from "./cluster-folder.js";
import type { NotReady } from "./readiness.js";
import type { RemovedNode, StartResult } from "./start-processes.js";

/** Nothing is left of what was tried: the logs are quoted, for they may be gone, too. */
export function nothingStarted(failures: readonly NotReady[]): ClusterError {
  return new ClusterError("FAILED", `${failures.map(quoted).join("\n")}\nAll of its processes were stopped.`);
}

/** What could be started runs; this did not. Undefined when there is nothing to tell. */
export function startFailure(
  { failures, removed }: Pick<StartResult, "failures" | "removed">,
  folder: ClusterFolder,
  { nodes }: ClusterFile,
): ClusterError | undefined {
  if (failures.length + removed.length === 0) return undefined;
  const failed = failures.map((failure) => {
    // The links process has no name to start it by: it comes back with any node.
    const named = nodes.find(({ id }) => id === failure.name) ?? nodes[0];
    const next = failure.hasEnded
      ? `Fix the cause, then start it again: atoll cluster start ${named?.id} --data ${folder.path}`
      : `It is still running and may become ready: atoll cluster status --data ${folder.path}`;
    return `${quoted(failure)}\nMore in ${failure.logs.join(" and ")}.\n${next}`;
  });
  const accounts = [...failed, ...removed.map((node) => removalNote(node, folder))];
  return new ClusterError(
    "FAILED",
    `${accounts.join("\n")}\nAll other processes that were started are running.`,
  );
}

/** What helps a node of a cluster that may be running when one of its ports is to stay taken: the end of a sentence. */
export function otherPortsFor({ path }: ClusterFolder, { temporary }: ClusterFile): string {
  // To stop a temporary cluster is to lose its data.
  if (temporary) return "and try again.";
  return (
    "or stop the cluster, and give it other ports:\n" +
    `  atoll cluster down --data ${path}\n  atoll cluster up --port PORT --data ${path}`
  );
}

/** What became of a node that is no member any more, and of what only it has. */
export function removalNote(
  { name, layoutVersion, hasEnded, hasLeft }: RemovedNode,
  folder: ClusterFolder,
): string {
  if (hasLeft === true)
    return `${name} has handed over all its data and has left the cluster, by layout ${layoutVersion}.`;
  const { data } = folder.node(name);
  const state = hasEnded
    ? "The other members refused it, so it has stopped."
    : "It is running, because it reaches no other member and does not know of its removal. Writes to it are lost to the cluster.";
  return (
    `${name} was removed from the cluster by layout ${layoutVersion}. ${state} Its data stays in ${data}.\n` +
    `To see the writes that only it has: atoll admin quarantine list --data ${data}; quarantine export saves them.\n` +
    "Then empty that folder, or leave the node stopped: its member number cannot be used again."
  );
}

function quoted({ name, why, said }: NotReady): string {
  return `${name} ${why}\n${said}`;
}
