/**
 * What docs/data-types.md and docs/consistency.md promise to one client whose calls follow each other, at levels that
 * overlap or in a session. Such a client meets no concurrency, so the model is a list of elements for each key. It knows nothing of
 * replicas, dots or stamps, and imports nothing of the sources.
 */
import {
  type Call,
  type Edit,
  type Element,
  hasContexts,
  isCollection,
  type Key,
  type KeyWrite,
  type Line,
  type Put,
  type Read,
  type Span,
  type TypeName,
  textOf,
  type Write,
  type WriteResult,
  writesOf,
} from "./calls.js";

interface Held extends Element {
  /** The node that takes a write adds the time to live to its own clock, at some moment of the call. */
  readonly end: Span;
  /** Whether a write has removed or replaced it before its end. */
  isRemoved: boolean;
}

interface KeyState {
  readonly key: Key;
  elements: Held[];
  /** How many writes the key has taken. */
  writes: number;
  /** By the number of the call that returned them, the oldest first. */
  readonly contexts: Map<number, Context>;
}

/** The context of a get covers the values that it showed, and that of a put the value that it wrote. */
interface Context {
  readonly values: readonly Held[];
  readonly writes: number;
}

export interface Clocks {
  /** No node's clock is further than this from true time. */
  readonly skewMs: number;
  /** The setting `max_clock_drift_ms`. */
  readonly maxDriftMs: number;
}

const NEVER: Span = { fromMs: Number.POSITIVE_INFINITY, toMs: Number.POSITIVE_INFINITY };
const MET: readonly WriteResult[] = ["written"];
const UNMET: readonly WriteResult[] = ["CONDITION_FAILED"];
const EITHER: readonly WriteResult[] = [...MET, ...UNMET];

export class Model {
  readonly #clocks: Clocks;
  readonly #keys = new Map<string, KeyState>();

  constructor(clocks: Clocks) {
    this.#clocks = clocks;
  }

  /** The numbers of the calls that have returned a context of this key, the oldest first. */
  contextsOf(key: Key): number[] {
    return [...this.#stateOf(key).contexts.keys()];
  }

  forgetContexts(key: Key): void {
    this.#stateOf(key).contexts.clear();
  }

  /** Drops the elements that have ended by every node's clock. */
  expire(nowMs: number): void {
    for (const state of this.#keys.values())
      state.elements = state.elements.filter(({ end }) => this.#widened(end).toMs >= nowMs);
  }

  /**
   * Whether something that the call concerns may end within the span. The manual leaves open which comes first, the
   * call or the end (data-types.md, "Expiry", "Clocks"), so the model cannot judge such a call.
   */
  mayEndDuring(call: Call, span: Span): boolean {
    return this.#statesOf(call)
      .flatMap(({ elements }) => elements.map(({ end }) => this.#widened(end)))
      .some((end) => end.fromMs <= span.toMs && span.fromMs <= end.toMs);
  }

  /** What a read shows, in no particular order. */
  read(call: Call & Read): Line<Span>[] {
    if (call.kind === "get" && hasContexts(call.key.type)) {
      const { contexts, elements, writes } = this.#stateOf(call.key);
      contexts.set(call.number, { values: [...elements], writes });
    }
    return this.#statesOf(call).flatMap((state): Line<Span>[] => {
      if (call.kind === "get" || !isCollection(call.type)) return linesOf(state);
      return state.elements.length === 0 ? [] : [{ text: state.key.name, end: undefined }];
    });
  }

  /** All that the keys of a type hold, in no particular order. */
  contentOf(type: TypeName): Line<Span>[] {
    return this.#statesOfType(type).flatMap(linesOf);
  }

  /** The results that the manual allows for a write. A batch writes all items or none (consistency.md, "Updates and batches"). */
  resultsOf(write: Write, span: Span): readonly WriteResult[] {
    const results = writesOf(write).map((item) => this.#resultsOfItem(item, span));
    if (results.includes(UNMET)) return UNMET;
    return results.includes(EITHER) ? EITHER : MET;
  }

  /** Takes a write that was acknowledged. The puts of a batch return no context. */
  write(call: Call & Write, span: Span): void {
    for (const write of writesOf(call)) {
      const state = this.#stateOf(write.key);
      state.writes++;
      if (write.kind === "put") {
        const value = this.#put(state, write, span);
        if (call.kind === "put") state.contexts.set(call.number, { values: [value], writes: state.writes });
      } else if (write.kind === "update") for (const edit of write.edits) this.#edit(state, edit, span);
      else if (write.contextOf === undefined) remove(state, () => true);
      else remove(state, (element) => contextOf(state, write).values.includes(element));
    }
  }

  #resultsOfItem(write: KeyWrite, span: Span): readonly WriteResult[] {
    if (write.kind !== "put" || write.condition === undefined) return MET;
    const state = this.#stateOf(write.key);
    if (write.condition === "absent") return state.elements.length === 0 ? MET : UNMET;
    return this.#resultsIfUnchanged(state, contextOf(state, write), span);
  }

  #resultsIfUnchanged({ elements, writes }: KeyState, context: Context, span: Span): readonly WriteResult[] {
    const { values } = context;
    if (values.some(({ isRemoved }) => isRemoved)) return UNMET;
    if (elements.some((element) => !values.includes(element))) return UNMET;
    if (elements.length > 0 && elements.length === values.length) return MET;
    // Writes have come since, and have left nothing new to see. By consistency.md, "Conditional writes", the key is then
    // "as it was read", but also "somebody else was first".
    if (writes > context.writes) return EITHER;
    // Nothing was written since, and an end is no change.
    if (elements.length > 0 || values.length === 0) return MET;
    // The put fails once the nodes have removed the values, which they may do when the last end has passed by twice the
    // drift (data-types.md, "Expiry" and "Removal").
    const lastEndMs = Math.max(...values.map(({ end }) => this.#widened(end).fromMs));
    return span.toMs < lastEndMs + 2 * this.#clocks.maxDriftMs ? MET : EITHER;
  }

  #put(state: KeyState, put: Put, span: Span): Held {
    const type = put.key.type === "multi" ? "multi" : "register";
    if (type === "register") remove(state, () => true);
    else if (put.contextOf !== undefined)
      remove(state, (element) => contextOf(state, put).values.includes(element));
    return add(state, { path: [], type, value: put.value }, this.#endOf(put.ttlMs, span));
  }

  #edit(state: KeyState, edit: Edit, span: Span): void {
    const { path } = edit;
    const end = this.#endOf(edit.ttlMs, span);
    const take = (type: Element["type"], member?: string): Held | undefined =>
      remove(
        state,
        (held) => held.type === type && isSamePath(held.path, path) && held.value === (member ?? held.value),
      )[0];
    switch (edit.kind) {
      case "put":
        take("register");
        add(state, { path, type: "register", value: edit.value }, end);
        break;
      case "counter_add": {
        const before = take("counter");
        const value = String(Number(before?.value ?? 0) + edit.amount);
        add(state, { path, type: "counter", value }, laterOf(before?.end ?? end, end));
        break;
      }
      case "flag_set":
        take("flag");
        if (edit.isEnabled) add(state, { path, type: "flag", value: "" }, end);
        break;
      case "set_add":
      case "set_remove":
        for (const member of edit.members) {
          take("set", member);
          if (edit.kind === "set_add") add(state, { path, type: "set", value: member }, end);
        }
        break;
      case "clear":
        remove(state, (held) => isSamePath(held.path.slice(0, path.length), path));
    }
  }

  #endOf(ttlMs: number | undefined, { fromMs, toMs }: Span): Span {
    return ttlMs === undefined ? NEVER : this.#widened({ fromMs: fromMs + ttlMs, toMs: toMs + ttlMs });
  }

  /** Allows for the clock of one node. */
  #widened({ fromMs, toMs }: Span): Span {
    return { fromMs: fromMs - this.#clocks.skewMs, toMs: toMs + this.#clocks.skewMs };
  }

  #statesOf(call: Call): KeyState[] {
    if (call.kind === "scan") return this.#statesOfType(call.type);
    return (call.kind === "get" ? [call] : writesOf(call)).map(({ key }) => this.#stateOf(key));
  }

  #statesOfType(type: TypeName): KeyState[] {
    return [...this.#keys.values()].filter(({ key }) => key.type === type);
  }

  #stateOf(key: Key): KeyState {
    const address = `${key.type} ${key.name}`;
    const state = this.#keys.get(address) ?? { key, elements: [], writes: 0, contexts: new Map() };
    this.#keys.set(address, state);
    return state;
  }
}

function linesOf({ elements, key }: KeyState): Line<Span>[] {
  return elements.map((element) => ({ text: textOf(key.name, element), end: element.end }));
}

function contextOf(state: KeyState, write: Pick<Put, "contextOf">): Context {
  const context = state.contexts.get(write.contextOf ?? -1);
  if (context === undefined) throw new Error(`call #${write.contextOf} has returned no context of this key`);
  return context;
}

function add(state: KeyState, element: Element, end: Span): Held {
  const held = { ...element, end, isRemoved: false };
  state.elements.push(held);
  return held;
}

/** Returns what it has removed. */
function remove(state: KeyState, isMeant: (element: Held) => boolean): Held[] {
  const removed = state.elements.filter(isMeant);
  for (const element of removed) element.isRemoved = true;
  state.elements = state.elements.filter(({ isRemoved }) => !isRemoved);
  return removed;
}

function isSamePath(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((step, at) => step === b[at]);
}

function laterOf(a: Span, b: Span): Span {
  return { fromMs: Math.max(a.fromMs, b.fromMs), toMs: Math.max(a.toMs, b.toMs) };
}
