/** Three nodes of this build, with direct links between them. */
import { environment, packageRoot } from "../load/index.js";
import { startThreeNodes } from "../side-by-side.js";
import type { Store } from "./store.js";

export function atollStore(): Store {
  return {
    name: "AtollDB",
    version: environment().versions.atoll,
    setup: "three replicas, LOCAL_QUORUM; two replicas flush a write before the answer",
    runsOnJvm: false,
    async start(servers, signal) {
      const cluster = await startThreeNodes(packageRoot(), signal);
      const pids = await Promise.all(cluster.nodes.map(({ id }) => cluster.pid(id).catch(() => undefined)));
      servers.adopt(
        pids.filter((pid) => pid !== undefined),
        () => cluster.down({ graceMs: 0 }),
      );
      const endpoints = cluster.endpoints().join(",");
      return { words: ["--driver", "atoll", "--endpoint", endpoints, "--consistency", "LOCAL_QUORUM"] };
    },
  };
}
