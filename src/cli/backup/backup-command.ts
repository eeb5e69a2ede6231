/** `atoll backup`: makes backups of a running cluster, and looks into them. */

import { isAbsolute, relative, resolve } from "node:path";
import { Command, Option } from "commander";
import {
  addEndpointOptions,
  addRegionOption,
  BULK_TIMEOUT_MS,
  type RoutingOptions,
} from "../client-options.js";
import { withBackupClient } from "../client-session.js";
import { EXIT, printDocument, usageError } from "../failure.js";
import { packageVersion } from "../package-version.js";
import { parseOnlyBucket } from "../scope-options.js";
import { counted, duration, sizeText } from "../table.js";
import { forgottenParts, lackLines, unheardText } from "./backup-gaps.js";
import { backupLines, listLines, momentLine, summaryOf, unheardBy } from "./backup-text.js";
import { BackupFolder } from "./format/backup-files.js";
import { backupsIn, type ListedBackup, noBackupIn } from "./format/backup-listing.js";
import { newKeyText, readKeyFile } from "./format/key-file.js";
import { openBackup, type Selection } from "./format/manifest.js";
import { momentsOf, rangeOf, unheardIn } from "./format/moments.js";
import { TarTarget } from "./format/tar-stream.js";
import { runLong } from "./long-run.js";
import { type BackupBase, createBackup } from "./taking/create-backup.js";
import {
  addFollowOptions,
  FOLLOW_HELP,
  type FollowFlags,
  follow,
  refuseFollowFlags,
} from "./taking/follow-command.js";
import { verifyBackups } from "./verify-backups.js";

export const KEY_FILE = new Option(
  "--key-file <FILE>",
  "the key of encrypted backups, made by `atoll backup key`",
);

const BACKUP_HELP = `
A backup is a folder of files that any tool can copy. \`atoll restore\` puts it into a cluster, also into one with other regions and
another number of nodes. docs/backup.md has the drill.`;

const CREATE_HELP = `
Each partition is read as it is at one moment, from any node that holds it; applications go on. Run the same command again after an
interruption, and it goes on where it stopped. With - the backup is written to stdout as one tar.
With --since, only what changed since that backup is read, deletes included. Of partitions whose nodes no longer know that, all rows
are read. Keep the earlier backup: a restore needs both.
If the cluster no longer has writes that an earlier backup has, stderr names that backup. It also names regions that were not
heard: the backup may lack their latest writes.
With --json: {folder, id, rows, bytes, partitions, partitionsInFull, lacksWritesOf, unheardRegions, seconds}, where lacksWritesOf has
the times of those earlier backups.
${FOLLOW_HELP}`;

const VERIFY_HELP = `
Reads all files, and names those that are missing or damaged. A backup made with --since is checked without the earlier ones; of a
folder with several backups, all are checked, and whether one is missing that another builds on.
With --json: {folder, id, rows, bytes, damaged: [{file, message}], unfinished: [folder]}, with the id of the last one. Backups that are
under way or were interrupted are named, and not checked. Exits with 1 when anything is damaged.`;

const LIST_HELP = `
Shows what a backup holds, or lists the backups in a folder, and which moments \`atoll restore --at\` can go back to. It needs no key:
what an encrypted backup says of itself is shown unchecked.
With --json: {backups: [{folder, id, startedAt, finishedAt, clusterId, since, keyId, selection: {bucket, prefix}, rows, bytes,
buckets: [{bucket, type, rows}], unheardRegions}], moments: {count, first, last, longestGapMs, longestGapEndedAt}}. A selection says which keys the
backup is of; null is for all. A backup may lack the latest writes of its unheardRegions. The moments are those of all backups together,
but --at takes only a folder whose backups are of the same keys.`;

interface CreateFlags extends RoutingOptions, FollowFlags {
  readonly since?: string;
  readonly bucket?: string;
  readonly prefix?: string;
  readonly keyFile?: string;
}

interface LookFlags {
  readonly keyFile?: string;
  readonly json?: boolean;
}

export function backupCommand(): Command {
  const command = new Command("backup")
    .description("Back up a running cluster, and look into backups.")
    .addHelpText("after", BACKUP_HELP);
  command.addCommand(createCommand());
  command.addCommand(
    new Command("verify")
      .description("Check all files of a backup.")
      .summary("check all files of a backup")
      .argument("<DIR>", "the folder of the backup, or of several")
      .addOption(KEY_FILE)
      .option("--json", "print one JSON document")
      .addHelpText("after", VERIFY_HELP)
      .action(verify),
  );
  command.addCommand(
    new Command("list")
      .description("Show what a backup holds, or which backups are in a folder.")
      .summary("show what a backup holds, or which backups are in a folder")
      .argument("<DIR>", "the folder of a backup, or of several")
      .option("--json", "print one JSON document")
      .addHelpText("after", LIST_HELP)
      .action(list),
  );
  command.addCommand(
    new Command("key")
      .description("Print a new random key, for --key-file: atoll backup key > FILE")
      .summary("print a new key for encrypted backups")
      .action(() => {
        process.stdout.write(newKeyText());
      }),
  );
  return command;
}

function createCommand(): Command {
  const command = new Command("create")
    .description("Back up a running cluster into a folder, or to stdout.")
    .summary("back up a running cluster")
    .argument("<DIR>", "a folder that is empty or does not exist; - is stdout")
    .option("--since <DIR>", "an earlier backup: take only what changed since then")
    .option("--bucket <B>", "only this bucket", parseOnlyBucket)
    .option("--prefix <P>", "only keys that begin with this")
    .addOption(KEY_FILE)
    .addHelpText("after", CREATE_HELP);
  addFollowOptions(command);
  return addEndpointOptions(addRegionOption(command), BULK_TIMEOUT_MS).action(create);
}

async function create(folder: string, options: CreateFlags): Promise<void> {
  const isStream = folder === "-";
  if (isStream && options.json === true)
    throw usageError("with --json, stdout is for the summary: name a folder for the backup");
  if (isStream && process.stdout.isTTY)
    throw usageError("stdout is a terminal: send the backup to a file or a program");
  if (options.follow === true && (isStream || options.since !== undefined))
    throw usageError("--follow needs a folder of its own, and takes no --since: it finds what it builds on");
  if (options.follow !== true) refuseFollowFlags(options);
  const startedAtMs = performance.now();
  const key = options.keyFile === undefined ? undefined : await readKeyFile(options.keyFile);
  if (options.follow === true) return await follow(folder, options, selectionOf(options), key);
  const base =
    options.since === undefined ? undefined : await baseOf(options.since, isStream ? "." : folder, key);
  const files = isStream ? undefined : new BackupFolder(folder);
  const stream = isStream ? new TarTarget(process.stdout) : undefined;
  const target = stream ?? files;
  if (target === undefined) throw new Error("a backup is written somewhere");
  const manifest = await runLong(files !== undefined, (run) =>
    withBackupClient(options, async (client) => {
      const made = await createBackup({
        client,
        target,
        source: files,
        version: packageVersion(),
        selection: selectionOf(options),
        base,
        key,
        timeoutMs: options.timeout,
        onResumed: (startedAt) => {
          run.clearProgress();
          process.stderr.write(
            `Goes on with the backup that was begun at ${startedAt}. What was read by then is not read again: for the present state, name another folder.\n`,
          );
        },
        ...run,
      });
      await stream?.end();
      return made;
    }),
  );
  const { bytes, rows } = summaryOf(manifest);
  if (rows === 0 && base === undefined)
    process.stderr.write("The backup is empty: the cluster has no keys that were asked for.\n");
  const moment = momentsOf(manifest).at(-1);
  for (const line of lackLines(moment, isStream ? "." : folder)) process.stderr.write(`warning: ${line}\n`);
  const unheardRegions = unheardIn(manifest);
  if (unheardRegions.length > 0)
    process.stderr.write(
      `warning: ${unheardText(unheardRegions)}, so the backup may lack writes that were acknowledged there. Take another one when the nodes are back\n`,
    );
  const inFull = manifest.parts.filter(({ holds }) => holds === "full").length;
  const tookMs = performance.now() - startedAtMs;
  if (options.json === true) {
    const seconds = Number((tookMs / 1_000).toFixed(3));
    const partitions = manifest.parts.length;
    const lacksWritesOf = (moment?.lacks ?? []).map(({ at }) => at);
    printDocument({
      folder,
      id: manifest.id,
      rows,
      bytes,
      partitions,
      partitionsInFull: inFull,
      lacksWritesOf,
      unheardRegions,
      seconds,
    });
    return;
  }
  const output = isStream ? process.stderr : process.stdout;
  const where = isStream ? "stdout" : folder;
  output.write(`${counted(rows, "row")}, ${sizeText(bytes)}, in ${duration(tookMs)}: ${where}\n`);
  const forgotten = forgottenParts(manifest);
  if (base !== undefined && forgotten > 0)
    output.write(
      `${forgotten} of ${manifest.parts.length} partitions were taken whole: their nodes no longer know what changed since then, or too many rows did\n`,
    );
}

function selectionOf({ bucket, prefix }: CreateFlags): Selection {
  const beginning = prefix === undefined || prefix === "" ? null : Buffer.from(prefix).toString("base64");
  return { bucket: bucket ?? null, prefix: beginning };
}

async function baseOf(since: string, folder: string, key: Buffer | undefined): Promise<BackupBase> {
  const { manifest } = await openBackup(new BackupFolder(since), key);
  const path = relative(resolve(folder), resolve(since));
  // Windows has no relative way to another drive.
  return { manifest, folder: isAbsolute(path) ? path : path.replaceAll("\\", "/") };
}

async function verify(path: string, options: LookFlags): Promise<void> {
  const key = options.keyFile === undefined ? undefined : await readKeyFile(options.keyFile);
  const verified = await runLong(false, (run) => verifyBackups(path, key, run));
  const { bytes, damaged, id, isIncrement, isOne, rows, unfinished } = verified;
  tellOfUnfinished(unfinished);
  if (options.json === true) printDocument({ folder: path, id, rows, bytes, damaged, unfinished });
  else if (damaged.length === 0) {
    process.stdout.write(`${path} is whole: ${counted(rows, "row")}, ${sizeText(bytes)}\n`);
    if (isOne && isIncrement)
      process.stdout.write(
        "A restore also needs the earlier backups that it builds on: verify each of them.\n",
      );
  } else for (const { message } of damaged) process.stdout.write(`${message}\n`);
  if (damaged.length > 0) process.exitCode = EXIT.failed;
}

function tellOfUnfinished(folders: readonly string[]): void {
  for (const folder of folders)
    process.stderr.write(
      `left out: ${folder} is unfinished; unless it is under way, run its \`atoll backup create\` again, or remove it\n`,
    );
}

async function list(path: string, options: LookFlags): Promise<void> {
  const found = await backupsIn(path);
  const { backups, followed, lost, unfinished } = found;
  tellOfUnfinished(unfinished);
  for (const { message } of lost) process.stderr.write(`left out: ${message}\n`);
  for (const folder of followed)
    process.stderr.write(`left out: ${folder} is kept current; see: atoll backup list ${folder}\n`);
  const [first] = backups;
  if (first === undefined) throw noBackupIn(path, found);
  const moments = rangeOf(backups);
  if (options.json === true) {
    printDocument({ backups: backups.map(listedDocument), moments: moments ?? null });
    return;
  }
  const lines = first.folder === path ? backupLines(first) : listLines(backups);
  if (moments !== undefined && moments.count > 1) lines.push("", momentLine(backups, moments));
  process.stdout.write(`${lines.join("\n")}\n`);
}

function listedDocument(backup: ListedBackup): object {
  const { folder, manifest } = backup;
  const { buckets, cluster, encryption, finishedAt, id, selection, since, startedAt } = manifest;
  const { bucket, prefix } = selection;
  return {
    folder,
    id,
    startedAt,
    finishedAt,
    clusterId: cluster.id,
    since: since?.id ?? null,
    keyId: encryption?.keyId ?? null,
    selection: { bucket, prefix: prefix && Buffer.from(prefix, "base64").toString() },
    ...summaryOf(manifest),
    buckets,
    unheardRegions: unheardBy(backup),
  };
}
