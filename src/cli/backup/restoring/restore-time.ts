/** `--at`: the time to go back to, as somebody in a hurry types it. */
import { InvalidArgumentError } from "commander";
import { misreadOffset } from "./time-zone.js";

const FORMS =
  'Use a time like 14:02, "2026-12-20 14:02:30" (of this machine\'s time zone) or 2026-12-20T14:02:30Z.';
const TIME_OF_DAY = /^(\d{1,2}):(\d{2})(?::(\d{2}))?$/;
const DATE_AND_TIME = /^\d{4}-\d{2}-\d{2}[T ]\d{2}:\d{2}(?::\d{2}(?:\.\d{1,3})?)?(?:Z|[+-]\d{2}:\d{2})?$/;
const WITH_ZONE = /(?:Z|[+-]\d{2}:\d{2})$/;
const [HOURS, MINUTES, SECONDS] = [24, 60, 60];

/**
 * Milliseconds since 1970. A time of day is the last one that there was.
 * @throws InvalidArgumentError for anything else, for a time to come, and for a local time where Node.js has the wrong time zone
 */
export function parseRestoreTime(text: string, nowMs = Date.now()): number {
  const atMs = TIME_OF_DAY.test(text) ? lastTimeOfDay(text, nowMs) : dateAndTime(text);
  if (Number.isNaN(atMs)) throw new InvalidArgumentError(FORMS);
  const offset = WITH_ZONE.test(text) ? undefined : misreadOffset(atMs);
  if (offset !== undefined)
    throw new InvalidArgumentError(
      `Node.js does not understand the time zone TZ=${process.env.TZ}. Give the date and the offset, as in 2026-12-20T14:02:30${offset}, or set TZ to a name like Europe/Berlin.`,
    );
  if (atMs > nowMs)
    throw new InvalidArgumentError(`That is to come: it is ${new Date(nowMs).toISOString()} now.`);
  return atMs;
}

function lastTimeOfDay(text: string, nowMs: number): number {
  const [, hour, minute, second] = (TIME_OF_DAY.exec(text) ?? []).map(Number);
  const [hours, minutes, seconds] = [hour ?? 0, minute ?? 0, second || 0];
  if (hours >= HOURS || minutes >= MINUTES || seconds >= SECONDS) return Number.NaN;
  const time = new Date(nowMs);
  time.setHours(hours, minutes, seconds, 0);
  if (time.getTime() > nowMs) time.setDate(time.getDate() - 1);
  return time.getTime();
}

function dateAndTime(text: string): number {
  if (!DATE_AND_TIME.test(text)) return Number.NaN;
  const atMs = Date.parse(text.replace(" ", "T"));
  // JavaScript takes the 31st of February for a day in March.
  const [, day] = /^\d{4}-\d{2}-(\d{2})/.exec(text) ?? [];
  const days = new Date(Date.UTC(Number(text.slice(0, 4)), Number(text.slice(5, 7)), 0)).getUTCDate();
  return Number(day) <= days ? atMs : Number.NaN;
}
