/** Clients that use counters, flags, sets and maps, and record what they were told. */

import type { Operation } from "../../replication/index.js";
import type { CompoundUnderTest, History, Look, Update } from "../ledgers/history.js";
import { elementsOf, isCount, isSubtraction, lookOf, rowOf, shownBy, updateOf } from "../plan/compounds.js";
import { amountOf, COUNTS_MAX } from "../plan/counting.js";
import { nextPageOf } from "../plan/pages.js";
import type { PlannedCall, PlannedLook, PlannedUpdate } from "../plan/plan.js";
import type { ClientCalls } from "./client-calls.js";
import type { CallSession } from "./client-sessions.js";

interface Clients {
  readonly sessionOf: (planned: PlannedCall, name: string) => CallSession | undefined;
  readonly newRequestId: () => string;
}

export class CompoundClients {
  readonly #calls: ClientCalls;
  readonly #history: History;
  readonly #clients: Clients;
  /** The number of increments so far, by key. */
  readonly #counts = new Map<CompoundUnderTest, number>();
  #count = 0;

  constructor(calls: ClientCalls, history: History, clients: Clients) {
    this.#calls = calls;
    this.#history = history;
    this.#clients = clients;
  }

  run(planned: PlannedUpdate | PlannedLook): void {
    const { compounds } = this.#history;
    const key = compounds[planned.key % Math.max(1, compounds.length)];
    if (key === undefined) return;
    if (planned.kind === "look") this.#look(planned, key);
    else this.#update(planned, key);
  }

  #look(planned: PlannedLook, key: CompoundUnderTest): void {
    const startedAtMs = this.#calls.nowMs;
    const isWhole = planned.isWhole || elementsOf(key.type) === 1;
    const row = rowOf(key.type, planned.element);
    const session = this.#clients.sessionOf(planned, key.name);
    const what = isWhole ? "" : ` ${row}`;
    const name = `c${planned.client} look ${key.name}${what} ${planned.level}`;
    const readOn = (operation: Operation, before?: Pick<Look, "askedOf" | "shown">): void => {
      let hasGoneOn = false;
      this.#calls.read({ planned, operation, name, session }, planned.node, (outcome, askedOf) => {
        const page = shownBy(outcome, row);
        // The checks have to know the member that a look has asked, so all of its pages must come from one.
        if (page === undefined || hasGoneOn || (before !== undefined && before.askedOf !== askedOf)) return;
        const shown = new Map([...(before?.shown ?? []), ...page]);
        const next = nextPageOf(operation, outcome);
        hasGoneOn = next !== undefined;
        if (next !== undefined) return readOn(next, { askedOf, shown });
        this.#history.looks.push({
          key,
          row: isWhole ? undefined : row,
          isStrict: planned.level === "QUORUM",
          session: session?.name,
          askedOf,
          startedAtMs,
          endedAtMs: this.#calls.nowMs,
          shown,
        });
      });
    };
    readOn(lookOf(key, planned.element, isWhole));
  }

  #update(planned: PlannedUpdate, key: CompoundUnderTest): void {
    const { deed, element } = planned;
    const amount = deed === "add" && isCount(key.type, element) ? this.#nextAmount(key, element) : 0n;
    if (amount === undefined) return;
    const session = this.#clients.sessionOf(planned, key.name);
    const update: Update = {
      key,
      name: `u${this.#count++}`,
      deed,
      element,
      amount,
      isOrdered: planned.isOrdered,
      requestId: this.#clients.newRequestId(),
      session: session?.name,
      startedAtMs: this.#calls.nowMs,
      endedAtMs: Number.POSITIVE_INFINITY,
      fate: "unknown",
      acksReceived: 0,
      fallbackAcks: 0,
    };
    this.#history.updates.push(update);
    const operation = updateOf(key, { deed, element }, { amount, value: update.name });
    const what = deed === "clear" ? "" : ` ${rowOf(key.type, element)}${amount === 0n ? "" : ` ${amount}`}`;
    const name = `c${planned.client} ${deed} ${key.name}${what} (${update.name}) ${planned.level}`;
    this.#calls.write({ planned, operation, name, session, requestId: update.requestId, told: update });
  }

  /** Undefined if there are no more amounts that can be told apart. */
  #nextAmount(key: CompoundUnderTest, element: number): bigint | undefined {
    const index = this.#counts.get(key) ?? 0;
    if (index >= COUNTS_MAX) return undefined;
    this.#counts.set(key, index + 1);
    return amountOf(index, isSubtraction(key.type, element));
  }
}
