/**
 * What the clients' sessions have seen, kept as the SDK keeps it. The token of an answer replaces the one that its call
 * was sent with, and is joined with what other calls brought in the meantime.
 */
import { VersionVector } from "../../causality/index.js";
import type { Outcome } from "../../replication/index.js";
import type { LayoutView } from "../../topology/index.js";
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
  readonly #restingView: () => LayoutView | undefined;

  /** @param restingView that of the layout by which all nodes go, if there is one */
  constructor(clocks: DiskClocks, restingView: () => LayoutView | undefined) {
    this.#clocks = clocks;
    this.#restingView = restingView;
  }

  of(client: number, partition: number): CallSession {
    const session = this.#sessions.get(client) ?? this.#open(client, 0);
    return {
      name: `${client}/${session.number}`,
      begin: () => {
        const before = session.seen.get(partition) ?? NOTHING;
        const version = this.#restingView()?.layout.version;
        const saw = (outcome: Outcome): void => {
          this.#checkToken(partition, version, before, outcome);
          this.#saw(client, session, partition, before, outcome);
        };
        return { seen: before, saw };
      },
    };
  }

  /** If the layout changed during the call, nobody knows which replicas its coordinator has counted. */
  #checkToken(partition: number, version: number | undefined, sent: VersionVector, outcome: Outcome): void {
    if (outcome.kind === "failed" || outcome.seen === undefined) return;
    const view = this.#restingView();
    if (view !== undefined && view.layout.version === version)
      checkTokenKeeps({ sent, answered: outcome.seen }, partition, view.replicaSet(partition), this.#clocks);
  }

  #saw(client: number, session: Session, partition: number, before: VersionVector, outcome: Outcome): void {
    if (outcome.kind === "failed") {
      const isOurs = this.#sessions.get(client) === session;
      if (outcome.reason === "SESSION_LOST" && isOurs) this.#open(client, session.number + 1);
      return;
    }
    if (outcome.seen === undefined) return;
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
