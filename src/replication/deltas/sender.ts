/**
 * Sends this node's own deltas to every other replica: directly to those of its region, and once to each remote
 * region, where one replica relays the delta to the others. If a relay fails, the clocks show the gap and a catch-up
 * fills it.
 */
import { type Delta, encodeMessage } from "../../codec/index.js";
import type { Environment } from "../environment.js";
import type { QuorumPart } from "../operations/quorum.js";
import { DeltaGathering } from "./gathering.js";

/** The deltas of one batch of the store, in the order in which they were minted. */
interface Due {
  readonly batch: number;
  readonly deltas: { readonly delta: Delta; readonly parts: readonly QuorumPart[] }[];
}

export class DeltaSender {
  readonly #environment: Environment;
  readonly #isDraining: (peer: number) => boolean;
  /** By region. */
  readonly #gatherings = new Map<string, DeltaGathering>();
  #due: Due | undefined;

  constructor(environment: Environment, isDraining: (peer: number) => boolean = () => false) {
    this.#isDraining = isDraining;
    this.#environment = environment;
  }

  /**
   * Sends a delta once the batch of this turn is on its way to the disk (rule 1), with all others of that batch.
   * @param parts whom its write waits for
   */
  sendWithBatch(delta: Delta, parts: readonly QuorumPart[] = []): void {
    if (this.#due?.batch !== this.#environment.commit.fillingBatch) this.#due = this.#beginBatch();
    this.#due.deltas.push({ delta, parts });
  }

  #beginBatch(): Due {
    const { commit } = this.#environment;
    const due: Due = { batch: commit.fillingBatch, deltas: [] };
    // A clear in steps sends its last delta again, and may write nothing more.
    commit.touch();
    commit.whenUnderWay(() => {
      for (const { delta, parts } of due.deltas.splice(0)) this.send(delta, parts);
    });
    return due;
  }

  /** The batch of the delta has to be on its way to the disk by now, and the earlier deltas of its partition have to be sent. */
  send(delta: Delta, parts: readonly QuorumPart[] = []): void {
    const { self, view } = this.#environment;
    view.replicaSetByRegion(delta.partition).forEach((members, region) => {
      const isAwaited = parts.some((part) => this.#waitsFor(part, members));
      if (region === self.region) this.#sendToAll(delta, members, isAwaited);
      else this.#gatheringFor(region).add(delta, members, isAwaited);
    });
  }

  /** Whether deltas wait for others that go to the same region. They leave within milliseconds. */
  get isGathering(): boolean {
    return [...this.#gatherings.values()].some(({ isEmpty }) => !isEmpty);
  }

  #gatheringFor(region: string): DeltaGathering {
    const known = this.#gatherings.get(region);
    if (known !== undefined) return known;
    const gathering = new DeltaGathering(this.#environment, this.#sendToRelay.bind(this));
    this.#gatherings.set(region, gathering);
    return gathering;
  }

  /**
   * Whether the write waits for any of these members. If it needs one answer and we are a replica, that answer is our
   * own.
   */
  #waitsFor({ count, members }: QuorumPart, some: readonly number[]): boolean {
    if (count === 1 && members.includes(this.#environment.self.number)) return false;
    return members.some((member) => some.includes(member));
  }

  /** We are the relay: pass a delta on to the other replicas of our region, in the order in which deltas came. */
  relay(delta: Delta, isAwaited: boolean): void {
    const { self, view } = this.#environment;
    this.#sendToAll(delta, view.replicasIn(delta.partition, self.region), isAwaited);
  }

  #sendToAll(delta: Delta, members: readonly number[], isAwaited: boolean): void {
    const { self, links } = this.#environment;
    const message = { type: "delta", delta, isAwaited, isRelayed: false } as const;
    // One of the members is this node.
    const encoded = members.length > 2 ? encodeMessage(message) : undefined;
    for (const member of members)
      if (member !== self.number) this.#count(links.send(member, message, encoded));
  }

  /**
   * The relay among the replicas of another region. It is the first live one in the order of the layout, so deltas keep one path. A replica whose
   * link has flapped comes after the others, because its neighbours would wait for all that the link loses. One that is about to stop comes last,
   * because it would not pass on the deltas that are on their way when it ends.
   */
  relayAmong(members: readonly number[]): number | undefined {
    const { liveness } = this.#environment;
    let flapped: number | undefined;
    for (const member of members) {
      if (!liveness.isAlive(member) || this.#isDraining(member)) continue;
      if (!liveness.hasFlapped(member)) return member;
      flapped ??= member;
    }
    return flapped ?? members.find((member) => liveness.isAlive(member));
  }

  /** If the queue to the relay is full, the next replica takes its place. */
  #sendToRelay(delta: Delta, members: readonly number[], isAwaited: boolean): void {
    const relay = this.relayAmong(members);
    if (relay === undefined) return this.#count(false);
    if (this.#environment.links.send(relay, { type: "delta", delta, isAwaited, isRelayed: true }))
      return this.#count(true);
    const others = members.filter((member) => member !== relay);
    this.#sendToRelay(delta, others, isAwaited);
  }

  #count(isSent: boolean): void {
    this.#environment.counters.add(isSent ? "deltas_sent" : "deltas_not_sent");
  }
}
