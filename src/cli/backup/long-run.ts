/** What `backup create` and `restore` have in common: a progress bar, an end by signal, and failures of files. */
import { CommandFailure, failed } from "../failure.js";
import { ProgressBar } from "../progress-bar.js";
import { interruptOnSignals } from "../stop-on-signals.js";

export interface LongRun {
  readonly signal: AbortSignal;
  /** Without a fraction, nobody knows the end. */
  readonly onProgress: (rows: number, fraction?: number) => void;
  /** Before anything else is written to a terminal. */
  readonly clearProgress: () => void;
}

const GOES_ON = "What is done stays: the same command goes on from there.";

/** @param goesOn what is done is kept for another run */
export async function runLong<Result>(
  goesOn: boolean,
  work: (run: LongRun) => Promise<Result>,
): Promise<Result> {
  const progress = ProgressBar.onStderr("rows");
  const interrupted = new AbortController();
  const signals = interruptOnSignals(async () => interrupted.abort());
  let hasBegun = false;
  const onProgress = (rows: number, fraction?: number): void => {
    // Before the first row, nothing is done that could stay.
    hasBegun ||= rows > 0;
    progress.update(rows, fraction);
  };
  try {
    return await work({ signal: interrupted.signal, onProgress, clearProgress: () => progress.clear() });
  } catch (thrown) {
    progress.clear();
    const state = hasBegun && goesOn ? GOES_ON : undefined;
    if (interrupted.signal.aborted) throw failed("interrupted", state);
    if (isFileError(thrown)) throw fileFailure(thrown, state);
    if (state !== undefined && thrown instanceof CommandFailure) process.stderr.write(`${state}\n`);
    throw thrown;
  } finally {
    signals.close();
    progress.clear();
  }
}

type FileError = Error & { readonly code: string; readonly path?: unknown };

/** Of the operating system. */
export function isFileError(thrown: unknown): thrown is FileError {
  return (
    thrown instanceof Error && "syscall" in thrown && "code" in thrown && typeof thrown.code === "string"
  );
}

/** The disk, or the share of it that this user has. */
export function isDiskFull(thrown: unknown): boolean {
  return isFileError(thrown) && (thrown.code === "ENOSPC" || thrown.code === "EDQUOT");
}

function fileFailure(error: FileError, state: string | undefined): CommandFailure {
  const { code, message, path } = error;
  const where = typeof path === "string" ? ` of ${path}` : "";
  if (isDiskFull(error))
    return failed(`the disk${where} is full`, ["Make room.", state ?? []].flat().join(" "));
  if (code === "EACCES")
    return failed(
      message,
      [
        "If another user such as root has run the command here, give its files back with chown -R.",
        state ?? [],
      ]
        .flat()
        .join(" "),
    );
  if (code === "EPIPE") return failed("the reader of the backup has ended before all was sent");
  return failed(message, state);
}
