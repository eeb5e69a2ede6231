/**
 * What the clients' sessions have seen, kept as the SDK keeps it. The token of an answer replaces the one that its call
 * was sent with, and is joined with what other calls brought in the meantime.
 */
import { VersionVector } from "../../causality/index.js";
import type { Outcome } from "../../replication/index.js";
import { checkTokenKeeps } from "../invariants/sessions.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";

interface Session {
  /** Counts the sessions of a client. It begins a new one if the present one is lost. */
  readonly number: number;
  /** By partition. */
  readonly seen: Map<number, VersionVector>;
}

/** A session as seen by one of its calls. */
export interface CallSession {
  readonly name: string;
  /** Called when an attempt begins. Returns the dots to send with it. */
  readonly begin: () => { readonly seen: VersionVector; readonly saw: (outcome: Outcome) => void };
}

export class ClientSessions {
  readonly #sessions = new Map<number, Session>();
  readonly #clocks: DiskClocks;

  constructor(clocks: DiskClocks) {
    this.#clocks = clocks;
  }

  of(client: number, partition: number): CallSession {
    const session = this.#sessions.get(client) ?? this.#open(client, 0);
    return {
      name: `${client}/${session.number}`,
      begin: () => {
        const before = session.seen.get(partition) ?? NOTHING;
        return { seen: before, saw: (outcome) => this.#saw(client, session, partition, before, outcome) };
      },
    };
  }

  #saw(client: number, session: Session, partition: number, before: VersionVector, outcome: Outcome): void {
    if (outcome.kind === "failed") {
      const isOurs = this.#sessions.get(client) === session;
      if (outcome.reason === "SESSION_LOST" && isOurs) this.#open(client, session.number + 1);
      return;
    }
    if (outcome.seen === undefined) return;
    checkTokenKeeps({ sent: before, answered: outcome.seen }, partition, this.#clocks);
    const now = session.seen.get(partition) ?? NOTHING;
    const seen = outcome.seen.copy();
    if (now !== before) seen.join(now);
    session.seen.set(partition, seen);
  }

  #open(client: number, number: number): Session {
    const session = { number, seen: new Map<number, VersionVector>() };
    this.#sessions.set(client, session);
    return session;
  }
}

const NOTHING = new VersionVector();
