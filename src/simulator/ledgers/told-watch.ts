/**
 * Observes what nodes tell each other about their replicas, and compares it with their disks. What a node believes
 * about its peers decides which writes are acknowledged, which logs are trimmed, and what is forgotten.
 */
import { type Dot, formatDot, type Hlc, latestCredibleHlc, ZERO_HLC } from "../../causality/index.js";
import { type ReadBody, readMessagesOf } from "../../codec/index.js";
import type { DiskClocks } from "./disk-clocks.js";

const WATCHED = ["ack", "batches", "clock", "read-reply"] as const;

type Clocks = Pick<DiskClocks, "hasHeld" | "isAnyLost" | "told">;

/** The present process of a member, and its wall clock. */
interface Process {
  readonly api: object;
  readonly wallMs: () => number;
}

export class ToldWatch {
  readonly #clocks: Clocks;
  readonly #processOf: (member: number) => Process | undefined;
  /** By member, the highest stamp that its process was told. */
  readonly #heard = new Map<number, { readonly by: object; readonly hlc: Hlc }>();
  readonly #wrong: string[] = [];

  constructor(clocks: Clocks, processOf: (member: number) => Process | undefined) {
    this.#clocks = clocks;
    this.#processOf = processOf;
  }

  /** What nodes said that they hold, although it never was on their disk. */
  get wrong(): readonly string[] {
    return this.#wrong;
  }

  /** The highest stamp that the member's present process was told with a clock or an acknowledgement. */
  heardBy(member: number): Hlc {
    const heard = this.#heard.get(member);
    return heard !== undefined && heard.by === this.#processOf(member)?.api ? heard.hlc : ZERO_HLC;
  }

  frameDelivered(from: number, to: number, frame: Buffer): void {
    readMessagesOf(WATCHED, frame, (message) => {
      if (message.type === "batches") return this.#clocks.told(from, to, message.own);
      if (message.type === "read-reply") return this.#checkRow(from, message.body);
      this.#hear(to, message.hlc);
      if (message.type === "ack") {
        for (const entry of message.entries) this.#check(from, entry.partition, entry, "acknowledges");
      } else {
        for (const dot of message.clock.dots) this.#check(from, message.partition, dot, "tells that it has");
      }
    });
  }

  #check(from: number, partition: number, dot: Dot, does: string): void {
    if (!this.#clocks.hasHeld(from, partition, dot))
      this.#wrong.push(
        `node ${from} ${does} ${formatDot(dot)} of partition ${partition}, which was never on its disk`,
      );
  }

  /** A row is stored in one batch with the clock, so its context covers its dots, unless a disk has lost one of the two. */
  #checkRow(from: number, body: ReadBody): void {
    if (body.kind !== "row" || this.#clocks.isAnyLost) return;
    for (const dot of body.live)
      if (!body.clock.covers(dot.actor, dot.counter) && !body.ahead.covers(dot.actor, dot.counter))
        this.#wrong.push(
          `node ${from} answers a read with ${formatDot(dot)}, which its durable context does not cover`,
        );
  }

  #hear(member: number, hlc: Hlc): void {
    const process = this.#processOf(member);
    // A stamp from the far future closes the link and is not accepted.
    if (process === undefined || hlc > latestCredibleHlc(process.wallMs())) return;
    if (hlc > this.heardBy(member)) this.#heard.set(member, { by: process.api, hlc });
  }
}
