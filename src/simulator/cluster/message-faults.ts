/**
 * Loses, duplicates and delays messages between two nodes while their link is up.
 *
 * A link itself never does this: it delivers everything once and in order, or it goes down. TCP ensures that, and the
 * core relies on it (`runtime/transport.ts`). So credit and heartbeats, which wait in no queue, are never disturbed.
 * But above the links, the following happens:
 *
 * - Any other message may find the queue to its peer full, and is dropped. Some senders notice that, and others do not.
 *   Here no sender does, which is harder: no promise may depend on a single message, of any kind.
 * - A delta may reach a region through two relays, if nodes disagree on who is alive. So deltas may arrive twice, and
 *   after others that were sent later.
 *
 * The sender gets back the credit for dropped messages, as if it had never passed them to the link.
 */
import { appendMessage, beginFrame, type Message, readFrame } from "../../codec/index.js";
import type { Runtime } from "../../runtime/index.js";
import { pathNumber, type SeededRandom, type SimulatedWorld } from "../../runtime/simulated/index.js";

/** For each kind of disturbance, the probability that it affects a message. */
export interface MessageDisturbance {
  readonly drop?: number;
  /** Whether clocks, views and layouts are never dropped. */
  readonly sparesState?: boolean;
  /** The probability that a delta is dropped. Other messages arrive. */
  readonly dropDelta?: number;
  /** The probability that a layout is dropped. Frames still name the version of their sender. */
  readonly dropLayout?: number;
  /** The probability that a second copy of a delta arrives later. */
  readonly duplicate?: number;
  /** The probability that a delta is delayed, so that later ones overtake it. */
  readonly delay?: number;
}

/** The longest delay. */
const DELAY_MS_MAX = 1_000;
/** This share of the duplicates follows at once, while the first copy is still on its way to the disk. */
const AT_ONCE_SHARE = 0.4;

const UNTOUCHED: ReadonlySet<Message["type"]> = new Set(["credit", "heartbeat", "layout-version"]);
/** The messages in which nodes describe themselves without being asked. */
const STATE: ReadonlySet<Message["type"]> = new Set(["batches", "clock", "view", "layout"]);

type Fate = "dropped" | "duplicated" | "delayed";

export class MessageFaults {
  /** How often each disturbance has happened. */
  readonly counts: Record<Fate, number> = { dropped: 0, duplicated: 0, delayed: 0 };
  readonly #world: SimulatedWorld;
  readonly #random: SeededRandom;
  readonly #disturbances = new Map<number, Set<MessageDisturbance>>();

  constructor(world: SimulatedWorld) {
    this.#world = world;
    this.#random = world.random.split("messages");
  }

  /** Disturbs for a while what the node `from` sends to the node `to`. */
  disturb(from: number, to: number, disturbance: MessageDisturbance, forMs: number): void {
    const path = pathNumber(from, to);
    const active = this.#disturbances.get(path) ?? new Set();
    this.#disturbances.set(path, active.add(disturbance));
    this.#world.time.schedule(forMs, () => {
      active.delete(disturbance);
    });
  }

  /** Wraps the runtime of a process of the node `number`, so that its messages can be disturbed. */
  attachedTo(runtime: Runtime, number: number): Runtime {
    const { transport, timers } = runtime;
    let returnCredit: (peer: number, bytes: number) => void = () => undefined;
    return {
      ...runtime,
      transport: {
        start: (self, handler) => {
          returnCredit = (peer, bytes) =>
            timers.endOfTurn(() => handler.onFrame(peer, frameOf([{ type: "credit", bytes }])));
          transport.start(self, handler);
        },
        setPeers: (peers) => transport.setPeers(peers),
        queuedBytes: (peer) => transport.queuedBytes(peer),
        receivedBytes: (peer) => transport.receivedBytes(peer),
        problem: (peer) => transport.problem(peer),
        noteTaken: (peer, frame) => transport.noteTaken?.(peer, frame),
        reset: (peer, reason) => transport.reset(peer, reason),
        close: (done) => transport.close(done),
        send: (peer, frame) => {
          const active = this.#disturbances.get(pathNumber(number, peer));
          if (active === undefined || active.size === 0) return transport.send(peer, frame);
          const late = (message: Message, share: number): void =>
            this.#sendLate(runtime, peer, message, share);
          const left = this.#disturbed(frame, active, late);
          if (left.length > 0) transport.send(peer, left);
          if (left.length < frame.length) returnCredit(peer, frame.length - left.length);
        },
      },
    };
  }

  /** The frame without the messages that are dropped or delayed. Empty if none is left. */
  #disturbed(
    frame: Uint8Array,
    active: ReadonlySet<MessageDisturbance>,
    late: (message: Message, share: number) => void,
  ): Uint8Array {
    const kept: Message[] = [];
    let isTouched = false;
    readFrame(Buffer.from(frame), (message) => {
      const fate = this.#fateOf(message, active);
      if (fate !== undefined) {
        isTouched = true;
        this.counts[fate]++;
      }
      if (fate === "duplicated")
        late(message, Math.max(0, this.#random.fraction() - AT_ONCE_SHARE) / (1 - AT_ONCE_SHARE));
      if (fate === "delayed") late(message, this.#random.fraction());
      if (fate === undefined || fate === "duplicated") kept.push(message);
    });
    if (!isTouched) return frame;
    return kept.length === 0 ? new Uint8Array() : frameOf(kept);
  }

  #fateOf(message: Message, active: ReadonlySet<MessageDisturbance>): Fate | undefined {
    if (UNTOUCHED.has(message.type)) return undefined;
    for (const {
      drop = 0,
      sparesState = false,
      dropDelta = 0,
      dropLayout = 0,
      duplicate = 0,
      delay = 0,
    } of active) {
      if (!(sparesState && STATE.has(message.type)) && this.#random.chance(drop)) return "dropped";
      if (message.type === "layout" && dropLayout > 0 && this.#random.chance(dropLayout)) return "dropped";
      if (message.type !== "delta") continue;
      if (this.#random.chance(dropDelta)) return "dropped";
      if (this.#random.chance(duplicate)) return "duplicated";
      if (this.#random.chance(delay)) return "delayed";
    }
    return undefined;
  }

  /** Sends a message after a share of the longest delay, unless the process or the link is gone by then. */
  #sendLate({ transport }: Runtime, peer: number, message: Message, share: number): void {
    this.#world.time.schedule(share * DELAY_MS_MAX, () => transport.send(peer, frameOf([message])));
  }
}

function frameOf(messages: readonly Message[]): Buffer {
  const frame = beginFrame();
  for (const message of messages) appendMessage(frame, message);
  return frame.take();
}
