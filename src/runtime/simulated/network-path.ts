/**
 * The way from one node to another, in one direction, and the lanes of the links that use it.
 *
 * A lane keeps order, loses nothing and repeats nothing by itself, as TCP does: a path that is cut or clogged only
 * stalls it. So no frame is ever lost, doubled or moved alone. TCP numbers and checks what it carries: what the wire
 * loses it sends again, which costs time, for all that follows too; what the wire repeats or mixes up nobody sees. And
 * a node that had to survive more than that would need TCP again, above TCP: the credit of a frame that was lost in
 * silence, say, would never come back. Losing single packets is therefore a fault of time here. What is lost for good,
 * doubled or overtaken without a link going down are messages, between nodes that are overloaded or relay for each
 * other: faults for whoever knows messages.
 */
import type { SeededRandom } from "./seeded-random.js";
import type { VirtualTime } from "./virtual-time.js";

export interface Latency {
  readonly baseMs: number;
  /** Up to this much is added, evenly, to each message. */
  readonly jitterMs: number;
}

/** The length above which a path loses messages. */
export interface PacketLimit {
  readonly bytesMax: number;
  /** Whether a message was too long so far. */
  hasStalled: boolean;
  /** Ends the limit. What has waited on a link that still stands arrives. */
  lift(): void;
}

/** How long TCP waits before it sends a packet again, doubled with each time that the packet is lost. */
const RETRANSMIT_MS = 200;
const RETRANSMITS_MAX = 6;

type Waking = Pick<Lane<unknown>, "wake">;

export class NetworkPath {
  readonly time: VirtualTime;
  readonly random: SeededRandom;
  /** Without faults. */
  latency: Latency;
  /** Lanes with something under way, in the order in which they got it. */
  readonly #busy: Waking[] = [];
  readonly #delays = new Set<Latency>();
  readonly #losses = new Set<{ readonly probability: number }>();
  #cutSinceMs: number | undefined;
  #clogs = 0;
  readonly #limits = new Set<PacketLimit>();

  constructor(time: VirtualTime, random: SeededRandom, latency: Latency) {
    this.time = time;
    this.random = random;
    this.latency = latency;
  }

  get isBlocked(): boolean {
    return this.#cutSinceMs !== undefined || this.#clogs > 0;
  }

  /** Whether a message of this length gets through, once the path is not blocked. */
  carries(bytes: number): boolean {
    if (this.#limits.size === 0) return true;
    const exceeded = [...this.#limits].filter(({ bytesMax }) => bytes > bytesMax);
    for (const limit of exceeded) limit.hasStalled = true;
    return exceeded.length === 0;
  }

  /** Of virtual time; undefined while it is not cut. */
  get cutSinceMs(): number | undefined {
    return this.#cutSinceMs;
  }

  delayMs(): number {
    const delayMs = this.#draw(this.latency);
    return this.#delays.size + this.#losses.size === 0 ? delayMs : delayMs + this.#faultDelayMs();
  }

  /** For a while everything takes this much longer. */
  slow(by: Latency, forMs: number): void {
    this.#delays.add(by);
    this.time.schedule(forMs, () => this.#delays.delete(by));
  }

  /** For a while each packet is lost with this probability, and sent again. */
  losePackets(probability: number, forMs: number): void {
    const loss = { probability };
    this.#losses.add(loss);
    this.time.schedule(forMs, () => this.#losses.delete(loss));
  }

  /** A longer message is lost each time that it is sent. It stalls its lane, and other lanes go on. */
  loseLargePackets(bytesMax: number): PacketLimit {
    const lift = (): void => {
      this.#limits.delete(limit);
      this.#wake();
    };
    const limit = { bytesMax, hasStalled: false, lift };
    this.#limits.add(limit);
    return limit;
  }

  cut(): void {
    this.#cutSinceMs ??= this.time.nowMs;
  }

  heal(): void {
    this.#cutSinceMs = undefined;
    this.#wake();
  }

  clog(forMs: number): void {
    this.#clogs += 1;
    this.time.schedule(forMs, () => {
      this.#clogs -= 1;
      this.#wake();
    });
  }

  noteBusy(lane: Waking, isBusy: boolean): void {
    const place = this.#busy.indexOf(lane);
    if (isBusy && place < 0) {
      this.#busy.push(lane);
    } else if (!isBusy && place >= 0) {
      // Most paths have one busy lane, and `splice` would make a list of it.
      if (place === this.#busy.length - 1) this.#busy.pop();
      else this.#busy.splice(place, 1);
    }
  }

  #faultDelayMs(): number {
    let delayMs = 0;
    for (const delay of this.#delays) {
      delayMs += this.#draw(delay);
    }
    for (const { probability } of this.#losses) {
      delayMs += this.#retransmitMs(probability);
    }
    return delayMs;
  }

  #draw({ baseMs, jitterMs }: Latency): number {
    return baseMs + this.random.fraction() * jitterMs;
  }

  #retransmitMs(probability: number): number {
    let waitMs = 0;
    for (let times = 0; times < RETRANSMITS_MAX && this.random.chance(probability); times++) {
      waitMs += RETRANSMIT_MS * 2 ** times;
    }
    return waitMs;
  }

  #wake(): void {
    for (const lane of [...this.#busy]) {
      lane.wake();
    }
  }
}

/** What travels on a lane. */
interface Parcel<Content> {
  readonly content: Content;
  /** What it counts for while it is stalled. */
  readonly bytes: number;
  readonly dueMs: number;
}

export class Lane<Content> {
  readonly #path: NetworkPath;
  readonly #arrive: (content: Content) => void;
  readonly #onDue = (): void => this.#deliver();
  readonly #underWay: Parcel<Content>[] = [];
  #bytes = 0;
  #isArmed = false;
  #isSevered = false;

  constructor(path: NetworkPath, arrive: (content: Content) => void) {
    this.#path = path;
    this.#arrive = arrive;
  }

  /** Whether the path is blocked, or does not carry what is next. */
  get isStalled(): boolean {
    return this.#path.isBlocked || !this.#path.carries(this.#underWay[0]?.bytes ?? 0);
  }

  get stalledBytes(): number {
    return this.isStalled ? this.#bytes : 0;
  }

  send(content: Content, bytes: number): void {
    if (this.#isSevered) {
      return;
    }
    this.#underWay.push({ content, bytes, dueMs: this.#path.time.nowMs + this.#path.delayMs() });
    this.#bytes += bytes;
    if (this.#underWay.length === 1) {
      this.#path.noteBusy(this, true);
    }
    this.wake();
  }

  /** Loses a suffix of what is under way, of any length. A message that is too long for the path is always among the lost. */
  loseSuffix(): void {
    const tooLong = this.#underWay.findIndex(({ bytes }) => !this.#path.carries(bytes));
    this.#underWay.length = this.#path.random.below((tooLong < 0 ? this.#underWay.length : tooLong) + 1);
    this.#bytes = this.#underWay.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Sends `last` behind what is not lost, and nothing after it. Idempotent. */
  sever(last: Content): void {
    if (!this.#isSevered) {
      this.loseSuffix();
      this.send(last, 0);
      this.#isSevered = true;
    }
  }

  /** Goes on delivering, unless the lane is stalled. */
  wake(): void {
    const next = this.#underWay[0];
    if (next === undefined) {
      this.#path.noteBusy(this, false);
      return;
    }
    if (this.#isArmed || this.isStalled) {
      return;
    }
    this.#isArmed = true;
    const { time } = this.#path;
    time.schedule(Math.max(0, next.dueMs - time.nowMs), this.#onDue);
  }

  #deliver(): void {
    this.#isArmed = false;
    const head = this.#underWay[0];
    if (head === undefined || this.isStalled || head.dueMs > this.#path.time.nowMs) {
      this.wake();
      return;
    }
    this.#underWay.shift();
    this.#bytes -= head.bytes;
    this.wake();
    this.#arrive(head.content);
  }
}
