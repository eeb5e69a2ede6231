/** `atoll restore`: puts a backup into a cluster. */

import { existsSync } from "node:fs";
import { access, constants, mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { addAbortSignal } from "node:stream";
import { Command } from "commander";
import { keyText, type RowRefusal } from "../../../client/backup.js";
import {
  addEndpointOptions,
  addRegionOption,
  BULK_TIMEOUT_MS,
  type RoutingOptions,
} from "../../client-options.js";
import { withAnyAdmin, withBackupClient } from "../../client-session.js";
import { confirmTyped } from "../../confirm-removal.js";
import { inCommandTerms } from "../../data/command-terms.js";
import { CommandFailure, EXIT, failed, printDocument, usageError } from "../../failure.js";
import { parseOnlyBucket } from "../../scope-options.js";
import { counted, duration, wholeNumber } from "../../table.js";
import { KEY_FILE } from "../backup-command.js";
import { lackLines, unheardNow, unheardText } from "../backup-gaps.js";
import { openChain } from "../format/backup-chain.js";
import { BackupFolder } from "../format/backup-files.js";
import { datedBackupsIn } from "../format/backup-listing.js";
import { isGeneration } from "../format/followed-folder.js";
import { readKeyFile } from "../format/key-file.js";
import { type FoundMoment, momentAt, momentsOf } from "../format/moments.js";
import { unpackBackup } from "../format/tar-stream.js";
import { isDiskFull, isFileError, type LongRun, runLong } from "../long-run.js";
import { notedMoment, type RestoreOptions, type RestoreOutcome, restoreBackup } from "./restore-backup.js";
import {
  type InPlaceOptions,
  type InPlaceOutcome,
  type InPlaceRefusal,
  restoreInPlace,
} from "./restore-in-place.js";
import { momentText, questionText, spreadLines, unheardLines } from "./restore-text.js";
import { parseRestoreTime } from "./restore-time.js";
import { RowSelection, type SelectionOptions } from "./row-selection.js";

const RESTORE_HELP = `
The cluster may have other regions, nodes and partitions than the one that the backup is of. A restore writes only where nothing is:
into an empty cluster, into buckets that are empty, or under another name. With --prefix, other keys may be in the bucket. Do not
write there yourself until it is done.
Run the same command again after an interruption, and it goes on where it stopped: --progress says where it takes note of that. If
you restore something else from the same backup before that, give it another file there, or the first restore cannot go on.
With --in-place, a restore also writes where data is, into the cluster that the backup is of: keys that have changed since get their
old state back, and keys that are new are deleted, of the --bucket and --prefix that you name or of all. Stop what writes to them
first. All other keys stay as they are. In a terminal, the command says how many keys it would change, and asks.
With --at, the last moment at or before that time is restored: all writes that were acknowledged before the moment was begun, and none made
after TIME. Moments are as far apart as the backups are, or as \`atoll backup create --follow\` takes them: stderr names the one that
was found before anything is changed. Of a folder that the command keeps current, the last moment is restored without --at.
With - the backup is read from stdin; it is kept in the folder for temporary files (TMPDIR) until it is restored.
With --json: {rows, expired, refused, damaged, seconds, at}, where expired rows had a time to live that is over by now, and at is the
moment that was chosen, or null. With --in-place: {restored, deleted, refused, unheardRegions, dryRun, seconds, at}.
Exits with 1 when rows were refused or left out as damaged. With --in-place, exits with 4 when a region was not heard: run it again
when the region is back.`;

/** So often, a long restore says that it still reads the backup. */
const READING_MS = 600_000;

const DELETED = "The restore had begun, so some keys that the backup lacks may be deleted already.";
const EMPTIED =
  "The restore had begun before this error, so some keys may be emptied. They get their old state only when it is finished.";

interface RestoreFlags extends RoutingOptions, SelectionOptions {
  readonly at?: number;
  readonly keyFile?: string;
  readonly base?: readonly string[];
  readonly progress?: string;
  readonly skipDamaged?: boolean;
  readonly inPlace?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function restoreCommand(): Command {
  const command = new Command("restore")
    .description("Put a backup, or a part of it, into a cluster.")
    .argument("<DIR>", "the folder of the backup, of the last one if they build on each other; - is stdin")
    .option(
      "--at <TIME>",
      'go back to this time: 14:02, "2026-12-20 14:02:30" or 2026-12-20T14:02:30Z; DIR may be a folder of several backups',
      (text) => parseRestoreTime(text),
    )
    .option("--bucket <B>", "only this bucket", parseOnlyBucket)
    .option("--prefix <P>", "only keys that begin with this")
    .option("--as-bucket <C>", "restore the bucket under this name", parseOnlyBucket)
    .option("--as-prefix <Q>", "replace the beginning of the keys with this")
    .option(
      "--base <DIR>",
      "folder of an earlier backup that is not where it was; repeat the option",
      addBase,
    )
    .option("--progress <FILE>", "takes note of what is done (default: beside the backup)")
    .option("--in-place", "also where data is: keys that have changed since get their old state back")
    .option("--dry-run", "with --in-place: say how many keys have changed, and change nothing")
    .option("--yes", "with --in-place: do not ask")
    .option("--skip-damaged", "leave out files of the backup that are damaged or missing")
    .addOption(KEY_FILE)
    .addHelpText("after", RESTORE_HELP);
  return addEndpointOptions(addRegionOption(command), BULK_TIMEOUT_MS).action(restore);
}

function addBase(folder: string, before: readonly string[] = []): readonly string[] {
  return [...before, folder];
}

async function restore(folder: string, options: RestoreFlags): Promise<void> {
  const startedAtMs = performance.now();
  refuseOtherPlaces(options);
  const selection = new RowSelection(options);
  const key = options.keyFile === undefined ? undefined : await readKeyFile(options.keyFile);
  const unpacked = folder === "-" ? await folderToUnpack() : undefined;
  const stem = folder === "-" ? await progressOfStdin() : resolve(folder);
  // Each kind has a file of its own, because a restore of the other kind may have been interrupted.
  const [plain, inPlace] = [`${stem}.restore`, `${stem}.in-place.restore`];
  const noted = resolve(options.progress ?? (options.inPlace === true ? inPlace : plain));
  const isDefault = noted === resolve(plain) || noted === resolve(inPlace);
  const progress = {
    files: new BackupFolder(dirname(noted)),
    name: basename(noted),
    ofAllKinds: isDefault ? [basename(plain), basename(inPlace)] : undefined,
  };
  let found: FoundMoment | undefined;
  const reading = await noteReading(folder);
  let [isDone, isWritten] = [false, false];
  let aftermath: string | undefined;
  let again = "run the same command again";
  const onWriting = (): void => {
    isWritten = true;
  };
  const onDeleting = (keys: "new" | "changed"): void => {
    onWriting();
    aftermath = keys === "changed" ? EMPTIED : (aftermath ?? DELETED);
  };
  let outcome: InPlaceOutcome | RestoreOutcome;
  try {
    outcome = await runLong(options.dryRun !== true, async (run) => {
      const source = new BackupFolder(unpacked ?? folder);
      if (unpacked !== undefined) await unpackBackup(addAbortSignal(run.signal, process.stdin), source);
      found = await momentIn(source, options, progress);
      const newest = found === undefined ? source : new BackupFolder(found.folder);
      const chain = await openChain(newest, key, options.base ?? []);
      const momentMs = found && Date.parse(found.moment.at);
      const last = chain[0] && momentsOf(chain[0].manifest).at(-1);
      const at = found?.moment.at ?? last?.at ?? "";
      const moment = momentText(at, options.at);
      if (found !== undefined || options.inPlace === true) {
        // The next run would take the newest moment, which may hold what this one has left half done.
        const needsAt = options.inPlace === true && options.at === undefined && found !== undefined;
        if (needsAt) again = `run the command again with --at ${at}`;
        const advice = needsAt ? ` To go on after an interruption, add --at ${at}` : "";
        const does = options.dryRun === true ? "Compares the cluster with" : "Restores";
        process.stderr.write(`${does} ${moment}.${advice}\n`);
      }
      const chosen = found?.moment ?? last;
      const lacks = lackLines(chosen, unpacked === undefined ? newest.path : ".");
      const isInPlace = options.inPlace === true;
      for (const line of [...lacks, ...unheardLines(chosen, isInPlace), ...spreadLines(chosen, isInPlace)])
        process.stderr.write(`warning: ${line}\n`);
      const shared = { chain, momentMs, selection, progress, timeoutMs: options.timeout, ...run };
      return await withBackupClient(options, async (client) => {
        if (options.inPlace === true)
          return await confirmedInPlace({ client, onDeleting, onWriting, ...shared }, moment, options);
        await warnOfUnheard(options);
        return await restoreBackup({
          client,
          isDamageSkipped: options.skipDamaged ?? false,
          onResumed: (rows) => {
            run.clearProgress();
            process.stderr.write(
              `Goes on with the restore that ${noted} tells of. Rows that it has written (${wholeNumber(rows)}) are not written again, even if they were deleted since.\n`,
            );
          },
          ...shared,
        });
      }).catch((thrown: unknown) => {
        throw progressFailure(thrown, noted) ?? withRightNeeded(thrown, options);
      });
    });
    isDone = true;
  } catch (thrown) {
    throw aftermath !== undefined && thrown instanceof CommandFailure
      ? thrown.followedBy(`${aftermath} To finish it, ${again}.`)
      : thrown;
  } finally {
    // What was interrupted goes on from the same files. In place, it begins anew, and is not noted.
    const isBegun = isWritten || (await progress.files.size(progress.name)) !== undefined;
    await reading?.end(isDone || !(isBegun || reading.wasThere));
    if (unpacked !== undefined) await rm(unpacked, { recursive: true, force: true });
  }
  // An output that cannot be written ends the process at once, so the files above are removed first.
  if ("restored" in outcome) {
    summarizeInPlace(outcome, performance.now() - startedAtMs, found?.moment.at, options);
    if (!outcome.hasKeys) tellOfNoKeys(options);
    return;
  }
  summarize(outcome, performance.now() - startedAtMs, found?.moment.at, options.json === true);
  const rows = outcome.written + outcome.expired + outcome.refused + outcome.damaged.length;
  if (rows === 0) tellOfNoKeys(options);
}

/** The progress file is the only one that a restore writes while it runs. Returns undefined for a failure of something else. */
function progressFailure(thrown: unknown, progressFile: string): CommandFailure | undefined {
  const disk = `the disk of the progress file ${progressFile}`;
  const other = "a file on another disk with --progress FILE. If this one exists, copy it there first.";
  if (isDiskFull(thrown)) return failed(`${disk} is full`, `Make room, or name ${other}`);
  if (!isFileError(thrown)) return undefined;
  if (thrown.code === "EROFS") return failed(`${disk} is read-only`, `Name ${other}`);
  // The files of the backup may be refused, too. Those that go with the progress file begin with its name.
  const isRefused = thrown.code === "EACCES" && String(thrown.path).startsWith(progressFile);
  return isRefused
    ? failed(
        `the progress file ${progressFile} may not be written by this user`,
        "Name another one with --progress FILE.",
      )
    : undefined;
}

/** A node names only the right for the request that it refuses, and a restore reads before it writes. */
function withRightNeeded(thrown: unknown, { inPlace = false }: RestoreFlags): unknown {
  return !inPlace && thrown instanceof CommandFailure && thrown.code === "PERMISSION_DENIED"
    ? thrown.followedBy("A restore needs the right write, which includes read, on all keys that it restores.")
    : thrown;
}

function tellOfNoKeys({ bucket, prefix }: RestoreFlags): void {
  if ((bucket ?? prefix) !== undefined)
    process.stderr.write("The backup has no such keys: `atoll backup list DIR` shows its buckets.\n");
}

/** The restore asks only its own region whether the buckets are empty. */
async function warnOfUnheard(options: RestoreFlags): Promise<void> {
  const regions = await unheardNow(() =>
    withAnyAdmin(options, (admin) => admin.cluster({ timeoutMs: options.timeout })),
  );
  if (regions.length > 0)
    process.stderr.write(
      `warning: ${unheardText(regions)}, so the buckets may hold keys there that the restore cannot see. Such keys will be merged with the restored ones\n`,
    );
}

async function folderToUnpack(): Promise<string> {
  try {
    return await mkdtemp(join(tmpdir(), "atoll-restore-"));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw failed(`cannot unpack the backup: ${why}`, "Set TMPDIR to a folder with room for it.");
  }
}

/** Where the progress of a restore from stdin is noted: here, or in a container that may write nothing here, with the other temporary files. */
async function progressOfStdin(): Promise<string> {
  const isOurs = await access(".", constants.W_OK).then(
    () => true,
    () => false,
  );
  return isOurs ? "atoll" : join(tmpdir(), "atoll");
}

interface Reading {
  /** Another restore has left the note, and may have to go on. */
  readonly wasThere: boolean;
  end(isDone: boolean): Promise<void>;
}

/**
 * Whoever keeps the backup current removes no file of it until this ends; after an interruption, for another day. Undefined: nobody
 * does.
 */
async function noteReading(folder: string): Promise<Reading | undefined> {
  if (folder === "-") return undefined;
  // The command that keeps it current looks beside the folder itself, and not beside a link to it.
  const path = await realpath(folder).catch(() => resolve(folder));
  const isFollowed =
    isGeneration(basename(dirname(path))) || (await new BackupFolder(path).names()).some(isGeneration);
  if (!isFollowed) return undefined;
  const beside = new BackupFolder(dirname(path));
  const name = `${basename(path)}.reading.restore`;
  const wasThere = existsSync(join(beside.path, name));
  // Where this program may write nothing, it reads a copy.
  await beside.write(name, []).catch(() => {});
  const use = setInterval(() => void beside.touch(name).catch(() => {}), READING_MS);
  return {
    wasThere,
    end: async (isDone) => {
      clearInterval(use);
      if (isDone) await beside.remove(name).catch(() => {});
    },
  };
}

/** Without --yes, the person at the terminal sees first what would be lost. */
async function confirmedInPlace(
  terms: Omit<InPlaceOptions, "isDryRun"> & Pick<LongRun, "clearProgress">,
  moment: string,
  { dryRun = false, yes = false }: RestoreFlags,
): Promise<InPlaceOutcome> {
  if (dryRun || yes) return await restoreInPlace({ ...terms, isDryRun: dryRun });
  const expected = await restoreInPlace({ ...terms, isDryRun: true });
  if (expected.restored + expected.deleted === 0) return expected;
  terms.clearProgress();
  await confirmTyped(questionText(expected, moment), "yes", terms.signal);
  return await restoreInPlace({ ...terms, isDryRun: false });
}

/** Undefined: the backup as a whole is asked for. */
async function momentIn(
  source: BackupFolder,
  { at, inPlace = false }: RestoreFlags,
  progress: RestoreOptions["progress"],
): Promise<FoundMoment | undefined> {
  const isFollowed = (await source.names()).some(isGeneration);
  if (at === undefined && !isFollowed) return undefined;
  const backups = await datedBackupsIn(source.path);
  // An interrupted restore goes on at its own moment, which is no longer the last one.
  const noted = at === undefined && !inPlace ? await notedMoment(progress) : undefined;
  const begun = backups.filter(({ manifest }) => manifest.id === noted?.id);
  return begun.length > 0 ? momentAt(begun, noted?.atMs) : momentAt(backups, at);
}

function summarize(outcome: RestoreOutcome, tookMs: number, at: string | undefined, isJson: boolean): void {
  const { damaged, expired, refusals, refused, written } = outcome;
  tellRefusals(refusals);
  for (const file of damaged) process.stderr.write(`left out, because it is damaged or missing: ${file}\n`);
  if (isJson) {
    const seconds = Number((tookMs / 1_000).toFixed(3));
    printDocument({ rows: written, expired, refused, damaged, seconds, at: at ?? null });
  } else {
    const over = expired === 0 ? "" : `, ${wholeNumber(expired)} expired by now`;
    const bad = refused === 0 ? "" : `, ${wholeNumber(refused)} refused`;
    const of = at === undefined ? "" : `, as they were at ${at}`;
    process.stdout.write(`${counted(written, "row")} restored in ${duration(tookMs)}${over}${bad}${of}\n`);
  }
  if (refused > 0 || damaged.length > 0) process.exitCode = EXIT.failed;
}

function summarizeInPlace(
  { deleted, refusals, refused, restored, unheardRegions }: InPlaceOutcome,
  tookMs: number,
  at: string | undefined,
  { dryRun = false, json = false }: RestoreFlags,
): void {
  tellRefusals(refusals);
  if (json) {
    const seconds = Number((tookMs / 1_000).toFixed(3));
    printDocument({ restored, deleted, refused, unheardRegions, dryRun, seconds, at: at ?? null });
  } else {
    const would = dryRun ? "would be " : "";
    const took = dryRun ? "" : `, in ${duration(tookMs)}`;
    const bad = refused === 0 ? "" : `, ${counted(refused, "row")} refused`;
    const of = at === undefined ? "" : `, as they were at ${at}`;
    process.stdout.write(
      `${counted(restored, "key")} ${would}restored and ${wholeNumber(deleted)} ${would}deleted${took}${bad}${of}\n`,
    );
  }
  if (refused > 0) process.exitCode = EXIT.failed;
  if (unheardRegions.length === 0) return;
  // Without --at, the next run would take a later moment of a backup that is kept current.
  const again = at === undefined ? "" : `, with --at ${at}`;
  process.stderr.write(
    `incomplete: ${unheardText(unheardRegions)}, so keys that have changed only there were not found, and these changes will arrive later. Run the command again when the nodes are back${again}.\n`,
  );
  process.exitCode = EXIT.unavailable;
}

function tellRefusals(refusals: readonly (RowRefusal & Partial<InPlaceRefusal>)[]): void {
  for (const { bucket, error, isEmptied = false, key } of refusals) {
    const name = keyText(key);
    const lost = isEmptied ? ". What the key held before this restore is deleted" : "";
    process.stderr.write(`refused: key "${name}" in bucket "${bucket}": ${inCommandTerms(error)}${lost}\n`);
  }
}

/** @throws CommandFailure for flags that contradict each other */
function refuseOtherPlaces(options: RestoreFlags): void {
  const { asBucket, asPrefix, dryRun, inPlace, skipDamaged, yes } = options;
  if ((dryRun ?? yes) === true && inPlace !== true)
    throw usageError("--dry-run and --yes are for --in-place: add that");
  if (inPlace !== true) return;
  if ((asBucket ?? asPrefix) !== undefined)
    throw usageError("--in-place restores keys under their own names: leave out --as-bucket and --as-prefix");
  if ((dryRun ?? yes) !== true && !process.stdin.isTTY)
    throw usageError("--in-place replaces newer data: see with --dry-run how much, and confirm with --yes");
  // What cannot be read would be deleted.
  if (skipDamaged === true) throw usageError("--in-place needs the whole backup: leave out --skip-damaged");
}
