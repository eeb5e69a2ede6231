/**
 * Keys that keep concurrent values. A value that was acknowledged or read may be gone only if a write carried the context of a read
 * that had returned it. It has to be gone once such a write was acknowledged or read.
 *
 * Local quorums of one region meet, so each read is bound by the calls that its region had served before it began. The run loses
 * no disk, so the final reads are bound by the calls of all regions.
 */
import { callEvents, type Outcome } from "../history/calls.js";
import type { ClientLine, HistoryLine } from "../history/history-line.js";
import { Findings, type Verdict } from "./verdict.js";

interface Sibling {
  /** The latest line of its put. */
  put: ClientLine;
  shownBy?: ClientLine;
  /** The beginnings of the writes that carry it in their context and were not refused. */
  readonly replacers: Set<ClientLine>;
}

/** What later reads are bound by. Each value has the line that first told of its state. */
class Known {
  readonly there = new Map<string, ClientLine>();
  readonly gone = new Map<string, ClientLine>();

  /** Notes that the line shows a write to have taken effect. */
  applied({ f, observed = [], value }: ClientLine, line: ClientLine): void {
    for (const replaced of observed) this.removed(replaced, line);
    if (f !== "put" || typeof value !== "string") return;
    if (!this.there.has(value) && !this.gone.has(value)) this.there.set(value, line);
  }

  removed(value: string, line: ClientLine): void {
    this.there.delete(value);
    if (!this.gone.has(value)) this.gone.set(value, line);
  }
}

export function checkMulti(history: Iterable<HistoryLine>): Verdict {
  const keys = new Map<string, Key>();
  const findings = new Findings();
  for (const event of callEvents(history)) {
    const { invoked } = event.call;
    if (invoked.workload !== "multi") continue;
    const key = keys.get(invoked.key) ?? new Key(invoked, findings);
    keys.set(invoked.key, key);
    if (invoked.f === "get") {
      if (event.kind === "end" && event.outcome === "ok") key.read(invoked, event.line);
    } else if (event.kind === "begin") key.beginWrite(invoked);
    else key.endWrite(invoked, event.line, event.outcome);
  }
  for (const [name, { first, isReadAtLast }] of keys)
    if (!isReadAtLast) findings.violated(`nobody read ${name} at last`, first);
  return findings.verdict("multi: every acknowledged value is there or was replaced by who had seen it");
}

class Key {
  readonly first: ClientLine;
  isReadAtLast = false;
  readonly #findings: Findings;
  readonly #siblings = new Map<string, Sibling>();
  readonly #regions = new Map<string, Known>();
  readonly #anywhere = new Known();

  constructor(first: ClientLine, findings: Findings) {
    this.first = first;
    this.#findings = findings;
  }

  beginWrite(invoked: ClientLine): void {
    if (typeof invoked.value === "string")
      this.#siblings.set(invoked.value, { put: invoked, replacers: new Set() });
    for (const value of invoked.observed ?? []) this.#siblings.get(value)?.replacers.add(invoked);
  }

  endWrite(invoked: ClientLine, line: ClientLine, outcome: Outcome): void {
    this.#findings.count(`${line.f} ${outcome}`);
    const sibling = typeof line.value === "string" ? this.#siblings.get(line.value) : undefined;
    if (sibling !== undefined) {
      sibling.put = line;
      this.#checkNotRefused(sibling.put, sibling.shownBy);
    }
    if (outcome === "fail")
      for (const value of line.observed ?? []) this.#siblings.get(value)?.replacers.delete(invoked);
    if (outcome !== "ok") return;
    this.#anywhere.applied(line, line);
    // A node may pass a write on to another region, and only the answer to a put tells of that.
    const { f, region, minted = region } = line;
    if (f === "put" && minted === region) this.#regionOf(line)?.applied(line, line);
  }

  read(invoked: ClientLine, read: ClientLine): void {
    const listed = Array.isArray(read.value) ? read.value : [];
    const values = new Set(listed);
    if (values.size < listed.length) this.#findings.violated(`${read.key} shows one put twice`, read);
    const region = this.#regionOf(read);
    for (const value of values) {
      const put = this.#shown(value, values, read);
      if (put !== undefined) for (const known of [this.#anywhere, region]) known?.applied(put, read);
    }
    const known = read.isFinal === true ? this.#anywhere : region;
    if (known !== undefined) this.#judge(known, values, invoked, read);
    if (read.isFinal !== true) return;
    this.isReadAtLast = true;
    this.#findings.count("final reads");
  }

  /** Checks what holds for a value in any read, and returns its put. */
  #shown(value: string, beside: ReadonlySet<string>, read: ClientLine): ClientLine | undefined {
    const sibling = this.#siblings.get(value);
    if (sibling === undefined) {
      this.#findings.violated(`${value} was never written to ${read.key}`, read);
      return undefined;
    }
    sibling.shownBy ??= read;
    this.#checkNotRefused(sibling.put, read);
    for (const replaced of sibling.put.observed ?? [])
      if (beside.has(replaced))
        this.#findings.violated(
          `${replaced} was replaced by ${value}, and is there beside it`,
          sibling.put,
          read,
        );
    return sibling.put;
  }

  #judge(known: Known, values: ReadonlySet<string>, invoked: ClientLine, read: ClientLine): void {
    for (const value of values) {
      const since = known.gone.get(value);
      if (since !== undefined && since.index < invoked.index)
        this.#findings.violated(`${value} was replaced and is back`, since, read);
    }
    // A put that has replaced a value is there at last, or was read before it was replaced itself. Only a delete leaves no trace.
    const mayHaveRemoved = ({ f }: ClientLine) => read.isFinal !== true || f === "delete";
    for (const [value, since] of known.there) {
      if (values.has(value) || since.index > invoked.index) continue;
      if ([...(this.#siblings.get(value)?.replacers ?? [])].some(mayHaveRemoved)) known.removed(value, read);
      else
        this.#findings.violated(
          `${value} was ${since.f === "put" ? "acknowledged" : "read"} and is lost`,
          since,
          read,
        );
    }
  }

  #checkNotRefused(put: ClientLine, read: ClientLine | undefined): void {
    if (put.type === "fail" && read !== undefined)
      this.#findings.violated(`${put.value} is there, and was refused`, put, read);
  }

  #regionOf({ region }: ClientLine): Known | undefined {
    if (region === undefined) return undefined;
    const known = this.#regions.get(region) ?? new Known();
    this.#regions.set(region, known);
    return known;
  }
}
