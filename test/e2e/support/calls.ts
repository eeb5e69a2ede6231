/** What a client was told about its calls, and which promises of docs/consistency.md that breaks. */

export interface Call {
  readonly kind: "get" | "put" | "add";
  readonly key: string;
  /** A get at `ALL` sees the writes of every region. All other calls are at `LOCAL_QUORUM`. */
  readonly isAtAll?: boolean;
  /** The name of the value that a put wrote or a get found. No two puts have the same. */
  readonly value: string | undefined;
  /** Both times are those of `performance.now()`. */
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** The stamp of the value, or 0n if a get found none. It is undefined if the call failed. */
  readonly hlc: bigint | undefined;
  /** The region that answered. It is undefined if the call failed. */
  readonly region: string | undefined;
  readonly failure: Failure | undefined;
}

interface Failure {
  readonly reason: string | undefined;
  readonly maybeApplied: boolean;
  readonly message: string;
}

/** A node died at some moment between these times, and its clients noticed that. */
export interface Death {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Lists the calls that failed, except for writes that were under way at `death` and were told MAYBE_APPLIED. */
export function failedCalls(calls: readonly Call[], death?: Death): string[] {
  const isExcused = ({ endedAtMs, failure, kind, startedAtMs }: Call): boolean =>
    death !== undefined &&
    kind !== "get" &&
    failure?.reason === "MAYBE_APPLIED" &&
    failure.maybeApplied &&
    startedAtMs <= death.untilMs &&
    endedAtMs >= death.fromMs;
  return calls
    .filter((call) => call.failure !== undefined && !isExcused(call))
    .map((call) => `${textOf(call)} failed: ${call.failure?.reason} ${call.failure?.message}`);
}

/** Lists what gets and puts show of values that were lost, outdated, made up or applied twice. */
export function brokenRegisters(calls: readonly Call[]): string[] {
  const byKey = new Map<string, Call[]>();
  for (const call of calls.filter(({ kind }) => kind !== "add")) {
    const ofKey = byKey.get(call.key) ?? [];
    ofKey.push(call);
    byKey.set(call.key, ofKey);
  }
  return [...byKey.values()].flatMap((ofKey) => [...strangeValues(ofKey), ...stepsBack(ofKey)]);
}

/** A value comes from a put that was not refused. It has one stamp, because a put that is applied again gets another. */
function strangeValues(ofKey: readonly Call[]): string[] {
  const puts = new Map(ofKey.filter(({ kind }) => kind === "put").map((put) => [put.value, put]));
  const stamps = new Map([...puts].map(([value, { hlc }]) => [value, hlc]));
  return ofKey.flatMap((get) => {
    if (get.kind !== "get" || get.value === undefined) return [];
    const put = puts.get(get.value);
    if (put === undefined || put.failure?.maybeApplied === false)
      return [`${textOf(get)} shows a value that was never written`];
    const stamp = stamps.get(get.value) ?? get.hlc;
    stamps.set(get.value, stamp);
    return stamp === get.hlc ? [] : [`${textOf(get)} shows a value that also had the stamp ${stamp}`];
  });
}

/**
 * A get shows no less than any call that had ended before it began, and a put wins over the puts that had. Both hold among the
 * calls that one region has answered, and for a get at `ALL` among all calls.
 */
function stepsBack(ofKey: readonly Call[]): string[] {
  return ofKey.flatMap((call) => {
    const { hlc, kind, region, startedAtMs } = call;
    if (hlc === undefined) return [];
    const newer = ofKey.find(
      (other) =>
        other.endedAtMs < startedAtMs &&
        (call.isAtAll === true || other.region === region) &&
        (kind === "get" || other.kind === "put") &&
        (other.hlc ?? 0n) > hlc,
    );
    return newer === undefined ? [] : [`${textOf(call)} is behind ${textOf(newer)}`];
  });
}

/**
 * Lists the adds that count too often or too seldom. An acknowledged one counts once, and one in doubt at most once.
 * @param counts the final value of each counter; every add has a counter of its own, and adds 1
 */
export function miscountedAdds(calls: readonly Call[], counts: ReadonlyMap<string, number>): string[] {
  return calls.flatMap((add) => {
    if (add.kind !== "add") return [];
    const allowed = add.failure === undefined ? [1] : add.failure.maybeApplied ? [0, 1] : [0];
    const count = counts.get(add.key);
    return count !== undefined && allowed.includes(count) ? [] : [`${textOf(add)} counts ${count} times`];
  });
}

function textOf({ endedAtMs, hlc, key, kind, startedAtMs, value }: Call): string {
  const times = `${Math.round(startedAtMs)} to ${Math.round(endedAtMs)} ms`;
  return `${kind} of ${key} (value ${value}, stamp ${hlc}, ${times})`;
}
