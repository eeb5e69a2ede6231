/**
 * Node.js reads `TZ` by itself, and understands only the names of zones. It takes a rule like `CET-1CEST,M3.5.0,M10.5.0/3` for UTC, and a
 * path like `:/etc/localtime` for a zone without summer time. It says nothing of that, so a restore would go back to another hour.
 */
import { spawnSync } from "node:child_process";

const ANSWER_MS = 5_000;

/** The offset of the system's time zone at that time, as in `+01:00`, if Node.js has another one. Undefined: they agree, or the system does not tell. */
export function misreadOffset(atMs: number): string | undefined {
  if (process.env.TZ === undefined) return undefined;
  const seconds = Math.floor(atMs / 1_000);
  const at = process.platform === "linux" ? ["-d", `@${seconds}`] : ["-r", String(seconds)];
  const { stdout } = spawnSync("date", [...at, "+%z"], { encoding: "utf8", timeout: ANSWER_MS });
  // There is no output at all if the program is missing.
  const [, sign, hours, minutes] = /^([+-])(\d\d)(\d\d)$/m.exec(stdout ?? "") ?? [];
  if (sign === undefined) return undefined;
  const minutesAhead = (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  return minutesAhead === -new Date(atMs).getTimezoneOffset() ? undefined : `${sign}${hours}:${minutes}`;
}
