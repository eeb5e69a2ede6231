// A vitest sequencer: the files that take longest begin first, so that no worker is left with one of them when the others
// have nothing more to do. Where no earlier run is known, as on a new machine, vitest would go by the sizes of the files.
import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * Each of these keeps two cores busy, and has a steady load that costs the more the longer it lasts. Two of them at once take longer than
 * one after the other. So each is followed by a share of the integration tests, which mostly wait.
 */
const BUSY = [
  "test/e2e/grow-and-shrink.test.ts",
  "test/e2e/demo.test.ts",
  "test/e2e/sim.test.ts",
  "test/e2e/chaos.test.ts",
];

const LONGEST = [
  ...BUSY,
  "test/e2e/bench.test.ts",
  "test/e2e/backup.test.ts",
  "test/e2e/cores-join.test.ts",
  "test/e2e/cores-changes.test.ts",
  "test/e2e/drill.test.ts",
  "test/e2e/cluster-command.test.ts",
  "test/e2e/package.test.ts",
  "test/e2e/examples.test.ts",
  "test/e2e/released-folders.test.ts",
  "test/e2e/faults-scan.test.ts",
  "test/e2e/cores.test.ts",
  "test/e2e/subscription.test.ts",
  "test/e2e/faults-partition.test.ts",
  "test/e2e/footprint.test.ts",
  "test/e2e/cli-layout.test.ts",
  "test/e2e/upgrade.test.ts",
  "test/e2e/cluster-members.test.ts",
  "test/e2e/faults-watch.test.ts",
  "test/e2e/bad-input-identity.test.ts",
  "test/e2e/backup-follow.test.ts",
  "test/simulation/runs.test.ts",
  "test/simulation/disasters.test.ts",
  "test/simulation/maintenance.test.ts",
  "test/simulation/outage.test.ts",
  "test/simulation/bulk.test.ts",
  "test/unit/crdt/history.test.ts",
  "test/unit/cli/backup/taking/follow-cluster.test.ts",
  "test/simulation/hints.test.ts",
  "test/unit/cluster/move-data.test.ts",
  "test/simulation/log-trimming.test.ts",
  "test/simulation/catch-up.test.ts",
];

export default class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const bySize = await super.sort(files);
    const waiting = bySize.filter(({ project }) => project.name === "integration");
    const place = (file: TestSpecification): number => {
      if (waiting.includes(file)) return (waiting.indexOf(file) % BUSY.length) + 0.5;
      const at = LONGEST.findIndex((name) => file.moduleId.endsWith(name));
      return at === -1 ? LONGEST.length : at;
    };
    return bySize.toSorted((a, b) => place(a) - place(b));
  }
}
