/** What one replica has in one row, as HTML: each value with the time and the name of its write. */
import { unpack } from "msgpackr";
import { actorIncarnation, actorMember, hlcWallMs } from "../../causality/index.js";
import { msgpackFault } from "../../codec/index.js";
import { DataType, type LiveDot, type Reading, readingOf, ValueEncoding } from "../../crdt/index.js";
import { type Html, html } from "./html.js";

const SHOWN_CHARACTERS = 400;

/** @param type by which the row is read: for a leaf of a map, that of the leaf */
export function rowView(type: DataType, live: readonly LiveDot[], nowMs: number): Html {
  if (live.length === 0) return html`<p>${type === DataType.set ? "not in it" : "There is no value."}</p>`;
  return liveView(type, readingOf(type, live, nowMs), live);
}

/** Names the writes that are alive in the row. Replicas with the same ones agree. */
export function versionOf(live: readonly LiveDot[]): string {
  return live.map(nameOf).join();
}

/** What replicas that have the same come to. One alone agrees with nobody. */
export function agreement(replicas: number): string {
  return replicas === 1 ? "One replica has answered" : `All ${replicas} replicas that answered agree`;
}

/** The writes to a counter, a flag or a member show one value together, and each write to a register or a multi shows its own. */
function liveView(type: DataType, reading: Reading, live: readonly LiveDot[]): Html {
  switch (reading.kind) {
    case "counter":
      return html`<pre>${reading.isFound ? String(reading.value) : "no value"}</pre>${live.map(noteOf)}`;
    case "flag": {
      const [yes, no] = type === DataType.set ? ["in it", "not in it"] : ["enabled", "disabled"];
      return html`<pre>${reading.isEnabled ? yes : no}</pre>${live.map(noteOf)}`;
    }
    case "values":
      return html`${live.map(valueView)}`;
  }
}

function valueView(dot: LiveDot): Html {
  const { data, encoding, isTombstone } = dot.payload;
  const value = isTombstone ? html`<p>deleted</p>` : html`<pre>${valueText(data, encoding)}</pre>`;
  return html`${value}${noteOf(dot)}`;
}

function noteOf(dot: LiveDot): Html {
  const { expiresAtMs, hlc } = dot.payload;
  const written = new Date(hlcWallMs(hlc)).toISOString();
  const ends = expiresAtMs === 0 ? "" : `, ends ${new Date(expiresAtMs).toISOString()}`;
  return html`<p class="note">written ${written}${ends}, as ${nameOf(dot)}</p>`;
}

/** member.incarnation:counter, as in the conflict log. */
function nameOf({ actor, counter }: LiveDot): string {
  return `${actorMember(actor)}.${actorIncarnation(actor)}:${counter}`;
}

function valueText(data: Buffer, encoding: ValueEncoding): string {
  return shownText(encoding === ValueEncoding.msgpack ? unpacked(data) : data.toString("utf8"), data);
}

/** Bytes as text, or as hexadecimal digits if they are none. */
export function bytesText(data: Buffer): string {
  return shownText(data.toString("utf8"), data);
}

function shownText(text: string | undefined, data: Buffer): string {
  const isText = text !== undefined && !text.includes("\ufffd");
  const shown = isText ? text : data.subarray(0, SHOWN_CHARACTERS).toString("hex");
  return shown.length > SHOWN_CHARACTERS
    ? `${shown.slice(0, SHOWN_CHARACTERS)}… (${data.length} bytes)`
    : shown;
}

/** Undefined for bytes that are no standard MessagePack. With the decoder's extensions, a few bytes could keep the node busy for minutes. */
function unpacked(data: Buffer): string | undefined {
  if (msgpackFault(data) !== undefined) return undefined;
  try {
    return JSON.stringify(unpack(data), (_name, value: unknown) =>
      typeof value === "bigint" ? String(value) : value,
    );
  } catch {
    return undefined;
  }
}
