/**
 * Registers whose reads and writes wait for quorums that meet. Every stamp says where its value stands, so no order has
 * to be searched for: a read that began after a write or a read of the key had ended returns its stamp, or a higher one.
 * That is read-your-writes, monotonic reads, and more: they hold between all clients.
 *
 * The run loses no disk. So a put has one stamp however often it is sent, and the final reads have all that any call has shown.
 */
import { type Call, callEvents, type Outcome } from "../history/calls.js";
import type { ClientLine, HistoryLine, WorkloadName } from "../history/history-line.js";
import { Findings, type Verdict } from "./verdict.js";

/** The highest stamp that a call has ended with. */
interface Floor {
  readonly hlc: bigint;
  readonly line: ClientLine;
}

interface Promised {
  readonly name: string;
  readonly workload: WorkloadName;
  /** Whether the promise holds for a call that ended so. Other calls only bind the final reads. */
  readonly isCovered: (line: ClientLine) => boolean;
  /** Whether a put is stamped above those that were acknowledged before it began (rule 24). */
  readonly isOrdered: boolean;
}

/** What the calls of one key have ended with so far. */
interface Key {
  readonly first: ClientLine;
  /** Covered puts raise this floor, and it binds later puts. */
  acknowledged?: Floor;
  /** Covered puts and reads raise this floor, and it binds later reads. */
  covered?: Floor;
  /** All puts and reads raise this floor, and it binds the final reads. */
  anywhere?: Floor;
  isReadAtLast?: true;
}

/** At `QUORUM` both ways, whoever asks and whoever answers. */
export function checkRegister(history: Iterable<HistoryLine>): Verdict {
  return checkOrder(history, {
    name: "register: quorum reads see what was acknowledged, and never go back",
    workload: "register",
    isCovered: () => true,
    isOrdered: false,
  });
}

/** At `LOCAL_QUORUM` both ways, while the region answers its own clients and puts their writes into its own logs. */
export function checkSession(history: Iterable<HistoryLine>): Verdict {
  return checkOrder(history, {
    name: "session: at home, local quorums read their own region's writes, and never go back",
    workload: "session",
    isCovered: ({ home, region, minted }) => region === home && (minted === undefined || minted === home),
    isOrdered: true,
  });
}

function checkOrder(history: Iterable<HistoryLine>, promised: Promised): Verdict {
  const findings = new Findings();
  const keys = new Map<string, Key>();
  const floorAtBegin = new Map<Call, Floor | undefined>();
  const writes = new WrittenValues(findings);
  for (const event of callEvents(history)) {
    const { invoked } = event.call;
    if (invoked.workload !== promised.workload) continue;
    const key = keys.get(invoked.key) ?? { first: invoked };
    keys.set(invoked.key, key);
    if (event.kind === "begin") {
      floorAtBegin.set(event.call, floorOf(key, invoked, promised));
      if (invoked.f === "put") writes.begin(invoked);
      continue;
    }
    const { line, outcome } = event;
    const before = floorAtBegin.get(event.call);
    floorAtBegin.delete(event.call);
    if (line.f === "put") writes.end(line, outcome);
    if (outcome !== "ok" || line.hlc === undefined) continue;
    if (line.f === "get") writes.seen(line);
    const isCovered = promised.isCovered(line);
    findings.count(`${line.f} ${isCovered ? "ok" : "elsewhere"}`);
    const reached = { hlc: BigInt(line.hlc), line };
    if (before !== undefined && (isCovered || line.isFinal === true))
      judge(before, invoked, reached, findings);
    raise(key, reached, isCovered);
  }
  for (const [name, { first, isReadAtLast }] of keys)
    if (isReadAtLast !== true) findings.violated(`nobody read ${name} at last`, first);
  return findings.verdict(promised.name);
}

function floorOf(key: Key, { f, isFinal }: ClientLine, { isOrdered }: Promised): Floor | undefined {
  if (f === "put") return isOrdered ? key.acknowledged : undefined;
  return isFinal === true ? key.anywhere : key.covered;
}

function judge(before: Floor, invoked: ClientLine, { hlc, line }: Floor, findings: Findings): void {
  const lines = [before.line, invoked, line];
  if (line.f === "put" && hlc <= before.hlc)
    findings.violated(`${line.value} is not stamped above the earlier put of ${line.key}`, ...lines);
  else if (hlc < before.hlc)
    findings.violated(`${line.key} went back from ${before.hlc} to ${hlc}`, ...lines);
}

function raise(key: Key, reached: Floor, isCovered: boolean): void {
  const higher = (floor: Floor | undefined) =>
    floor === undefined || reached.hlc > floor.hlc ? reached : floor;
  key.anywhere = higher(key.anywhere);
  if (isCovered) key.covered = higher(key.covered);
  if (isCovered && reached.line.f === "put") key.acknowledged = higher(key.acknowledged);
  if (reached.line.isFinal === true) key.isReadAtLast = true;
}

/** What is read must have been written, and not refused, and under one stamp: the one that its writer was told. */
class WrittenValues {
  readonly #findings: Findings;
  /** The latest line of each put, and the first read that showed it. */
  readonly #puts = new Map<string, { line: ClientLine; shownBy?: ClientLine }>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  begin(invoked: ClientLine): void {
    this.#puts.set(nameOf(invoked), { line: invoked });
  }

  end(line: ClientLine, outcome: Outcome): void {
    if (outcome !== "ok") this.#findings.count(`put ${outcome}`);
    const put = this.#puts.get(nameOf(line));
    if (put === undefined) return;
    put.line = line;
    if (put.shownBy !== undefined) this.#compare(line, put.shownBy);
  }

  seen(read: ClientLine): void {
    if (read.value === null) {
      if (read.hlc !== "0") this.#findings.violated(`${read.key} has a stamp and no value`, read);
      return;
    }
    const put = this.#puts.get(nameOf(read));
    if (put === undefined)
      return this.#findings.violated(`${read.value} was never written to ${read.key}`, read);
    this.#compare(put.line, read);
    put.shownBy ??= read;
    if (put.line.type !== "ok" && put.shownBy.hlc !== read.hlc)
      this.#findings.violated(`${read.value} shows under two stamps`, put.line, put.shownBy, read);
  }

  #compare(put: ClientLine, read: ClientLine): void {
    if (put.type === "fail") this.#findings.violated(`${read.value} is there, and was refused`, put, read);
    else if (put.type === "ok" && put.hlc !== read.hlc)
      this.#findings.violated(`${read.value} has another stamp than its put`, put, read);
  }
}

function nameOf({ key, value }: ClientLine): string {
  return `${key} ${value}`;
}
