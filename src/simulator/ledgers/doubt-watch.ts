/**
 * Observes how replicas in doubt answer (rule 13). They must vote in no read, and must be a source only for replicas
 * that are in doubt themselves. A node answers in the turn in which a request arrives, so its doubt at that moment
 * counts. The exception is a read whose sender has a later layout. It waits for that layout, and the doubt may end meanwhile.
 */
import { type CatchUpPage, type CatchUpRequest, type Message, readMessagesOf } from "../../codec/index.js";
import type { NodeApi } from "../../node/index.js";
import type { Layout } from "../../topology/index.js";
import type { DiskDoubts } from "./disk-doubts.js";

const WATCHED = ["read-request", "read-reply", "catch-up-request", "catch-up-page"] as const;
type WatchedMessage = Extract<Message, { type: (typeof WATCHED)[number] }>;

interface Watched {
  readonly member: { readonly number: number };
  /** Identifies the present process. */
  readonly api: Pick<NodeApi, "inspect"> & { readonly layout: Pick<Layout, "version"> };
}

/** A request that must be refused. */
interface Asked {
  readonly by: Watched["api"];
  readonly of: Watched["api"];
  readonly partition: number;
  /** The node that holds the request until it has the layout of the sender, if it does so. */
  readonly heldBy: number | undefined;
}

export class DoubtWatch {
  readonly #nodes: readonly Watched[];
  readonly #disks: DiskDoubts;
  readonly #asked = new Map<string, Asked>();
  readonly #wrong: string[] = [];

  /** @param nodes all of them; more may join */
  constructor(nodes: readonly Watched[], disks: DiskDoubts) {
    this.#nodes = nodes;
    this.#disks = disks;
  }

  get wrong(): readonly string[] {
    return this.#wrong;
  }

  /** Called before the node takes the frame. */
  frameDelivered(from: number, to: number, frame: Buffer): void {
    if (this.#asked.size === 0 && !this.#disks.isAnyIn(to)) return;
    for (const [name, { heldBy, partition }] of this.#asked)
      if (heldBy !== undefined && !this.#isInDoubt(heldBy, partition)) this.#asked.delete(name);
    readMessagesOf(WATCHED, frame, (message) => this.#take(from, to, message));
  }

  #processOf(number: number): Watched["api"] | undefined {
    return this.#nodes.find(({ member }) => member.number === number)?.api;
  }

  #isInDoubt(number: number, partition: number): boolean {
    const replicas = this.#processOf(number)?.inspect()?.partitions ?? [];
    return replicas.some((replica) => replica.partition === partition && replica.doubt !== undefined);
  }

  #take(from: number, to: number, message: WatchedMessage): void {
    switch (message.type) {
      case "read-request":
        return this.#ask({ from, to }, `read ${message.id}`, message.partition, true);
      case "read-reply":
        return this.#answer({ from, to }, `read ${message.id}`, "votes in a read", message.body.kind);
      case "catch-up-request":
        // One that is new says so before its disk does.
        if (this.#disks.hasDoubted(from, message.partition) || this.#isInDoubt(from, message.partition))
          return;
        return this.#ask({ from, to }, nameOf(message), message.partition);
      case "catch-up-page":
        return this.#answer({ from, to }, nameOf(message), "is a source", message.body.kind);
    }
  }

  #ask(
    { from, to }: { readonly from: number; readonly to: number },
    what: string,
    partition: number,
    isRead = false,
  ): void {
    const [by, of] = [this.#processOf(from), this.#processOf(to)];
    if (by === undefined || of === undefined) return;
    const name = `${from} asks ${to}: ${what}`;
    const heldBy = isRead && by.layout.version > of.layout.version ? to : undefined;
    if (this.#isInDoubt(to, partition)) this.#asked.set(name, { by, of, partition, heldBy });
    // The earlier one was of a process that had ended by then. It waited while the node that was asked was paused.
    else this.#asked.delete(name);
  }

  #answer(
    { from, to }: { readonly from: number; readonly to: number },
    what: string,
    does: string,
    kind: string,
  ): void {
    const name = `${to} asks ${from}: ${what}`;
    const asked = this.#asked.get(name);
    this.#asked.delete(name);
    // Each process numbers its requests from the beginning, so the answer counts only if both processes are still the
    // same.
    const isSame = asked?.by === this.#processOf(to) && asked?.of === this.#processOf(from);
    if (asked !== undefined && isSame && kind !== "refused")
      this.#wrong.push(`node ${from} ${does} of partition ${asked.partition}, and is in doubt there`);
  }
}

function nameOf({ partition, session }: CatchUpRequest | CatchUpPage): string {
  return `page of ${partition}, session ${session}`;
}
