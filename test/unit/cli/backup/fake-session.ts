/** Runs the commands for backups in this process, against a cluster in memory and a folder on the disk. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import * as session from "../../../../src/cli/client-session.js";
import { runProgram } from "../../../../src/cli/program.js";
import type { BackupClient } from "../../../../src/client/backup.js";
import { FakeBackupCluster } from "./fake-backup-cluster.js";

interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export class FakeSession {
  cluster = new FakeBackupCluster("shop");
  readonly #folder = mkdtempSync(join(tmpdir(), "atoll-test-"));

  constructor() {
    vi.spyOn(session, "withBackupClient").mockImplementation((_options, work) =>
      work(this.cluster as unknown as BackupClient),
    );
    // These commands ask a node for nothing but the status of the cluster.
    vi.spyOn(session, "withAnyAdmin").mockImplementation(async () => ({
      regions: this.cluster.unheardRegions.map((region) => ({ region, partitionsWithoutQuorum: 1 })),
    }));
    onTestFinished(() => {
      vi.restoreAllMocks();
      rmSync(this.#folder, { recursive: true, force: true });
    });
  }

  path(name: string): string {
    return join(this.#folder, name);
  }

  async run(...args: readonly string[]): Promise<Ended> {
    const stdout = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const textOf = ({ mock }: typeof stdout): string => mock.calls.map(([text]) => text).join("");
    try {
      return { code: await runProgram(args), stdout: textOf(stdout), stderr: textOf(stderr) };
    } finally {
      process.exitCode = undefined;
      stdout.mockRestore();
      stderr.mockRestore();
    }
  }
}
