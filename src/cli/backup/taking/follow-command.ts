/** `atoll backup create --follow`: keeps a backup current until a signal comes. */
import type { Command } from "commander";
import { lastingTlsOf, type RoutingOptions } from "../../client-options.js";
import { withBackupClient } from "../../client-session.js";
import { parseAgeMs, parseIntervalMs } from "../../duration-option.js";
import { printDocument, usageError } from "../../failure.js";
import { packageVersion } from "../../package-version.js";
import { wholeNumber } from "../../table.js";
import type { Selection } from "../format/manifest.js";
import { runLong } from "../long-run.js";
import { followCluster } from "./follow-cluster.js";

const DAY_MS = 86_400_000;
const EVERY_MS = 10_000;
const KEEP_MS = 7 * DAY_MS;
const RENEW_MS = DAY_MS;

export interface FollowFlags {
  readonly follow?: boolean;
  readonly every?: number;
  readonly keep?: number;
  readonly renew?: number;
}

export const FOLLOW_HELP = `With --follow, the command keeps the backup current until it is interrupted: every few seconds it takes what changed. Each of these
moments can be restored with \`atoll restore DIR --at TIME\`. While the cluster or the disk fails, the backup stays as it is, and the command
tries again; started anew, it goes on. With --json it prints {folder, moments, last} at the end: how many moments it took, and when
the last one was.`;

export function addFollowOptions(command: Command): Command {
  return command
    .option("--follow", "keep the backup current, so that a restore can go back to any moment")
    .option(
      "--every <TIME>",
      "with --follow: time from one moment to the next (default: 10s)",
      parseIntervalMs,
    )
    .option("--keep <TIME>", "with --follow: how far one can go back at least (default: 7d)", parseAgeMs)
    .option("--renew <TIME>", "with --follow: take all rows anew so often (default: 1d)", parseAgeMs);
}

/** @throws CommandFailure for flags that say nothing without `--follow` */
export function refuseFollowFlags({ every, keep, renew }: FollowFlags): void {
  if ((every ?? keep ?? renew) !== undefined)
    throw usageError("--every, --keep and --renew say how to keep a backup current: add --follow");
}

export async function follow(
  folder: string,
  options: FollowFlags & RoutingOptions,
  selection: Selection,
  key: Buffer | undefined,
): Promise<void> {
  const { every: everyMs = EVERY_MS, keep: keepMs = KEEP_MS, renew = RENEW_MS } = options;
  const isJson = options.json === true;
  const outcome = await runLong(true, ({ clearProgress, onProgress, signal }) =>
    withBackupClient(
      options,
      (client) => {
        let isFirst = true;
        let rowsTotal = 0;
        return followCluster({
          client,
          folder,
          version: packageVersion(),
          selection,
          key,
          everyMs,
          keepMs,
          renewMs: Math.min(renew, keepMs),
          timeoutMs: options.timeout,
          signal,
          onProgress,
          onMoment: ({ at }, rows) => {
            rowsTotal += rows;
            onProgress(rowsTotal);
            if (isFirst) clearProgress();
            if (isFirst && !isJson) process.stdout.write(`${folder} is current since ${at}\n`);
            isFirst = false;
          },
          onTrouble: (text) => {
            clearProgress();
            process.stderr.write(`${new Date().toISOString()} ${text}\n`);
          },
        });
      },
      lastingTlsOf,
    ),
  );
  const { last, moments } = outcome;
  if (isJson) printDocument({ folder, moments, last: last?.at ?? null });
  else if (last === undefined) process.stdout.write("no moment was taken\n");
  else process.stdout.write(`${wholeNumber(moments)} moments taken, the last at ${last.at}\n`);
}
