/** Runs a benchmark so that it always stops its nodes and removes its folders, even when a signal interrupts it. */

/**
 * Runs a benchmark. If it fails, one line says why. `signal` aborts when this process is told to end, or when nobody
 * reads its output any more. The process then ends as soon as `work` has closed what it started.
 */
export async function runBenchmark(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const stop = new AbortController();
  // Signals may arrive more than once, because npm passes on what the terminal has already sent to both.
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(name, () => stop.abort(new Error("interrupted")));
  for (const output of [process.stdout, process.stderr])
    output.on("error", ({ message }) => stop.abort(new Error(`nobody takes its output: ${message}`)));
  try {
    await work(stop.signal);
  } catch (error) {
    process.stderr.write(`error: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  }
  // Aborted work may still wait for answers that will never come.
  if (stop.signal.aborted) process.exit(1);
}

/** Settles as `work` does, but rejects as soon as `signal` aborts. The caller can then close what `work` uses. */
export async function unlessAborted<Result>(signal: AbortSignal, work: Promise<Result>): Promise<Result> {
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const giveUp = (): void => reject(signal.reason);
  if (signal.aborted) giveUp();
  signal.addEventListener("abort", giveUp);
  try {
    return await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener("abort", giveUp);
  }
}
