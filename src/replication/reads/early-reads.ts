/**
 * Holds the reads of peers whose layout this node has not got yet (rule 25). That layout may have put one of its replicas in the place of a dead
 * member. Such a replica may lack acknowledged writes, and falls into doubt only when the layout comes. A refusal would fail reads in ordinary moves.
 */
import type {
  ChangesRequest,
  CompareRequest,
  RangeRequest,
  ReadRequest,
  StampRequest,
} from "../../codec/index.js";
import { knob } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { LayoutFence } from "../links/layout-fence.js";

/** Further reads get no answer, so their coordinators turn to other replicas. */
const HELD_MAX = 4_096;

/** A request for a stamp counts as a read, because its answer vouches for all acknowledged writes, too (rule 24). */
type PeerRead = ReadRequest | CompareRequest | RangeRequest | ChangesRequest | StampRequest;

export class EarlyReads {
  readonly #fence: Pick<LayoutFence, "lacksLayoutOf">;
  readonly #answer: (from: number, read: PeerRead) => void;
  #held: { readonly from: number; readonly read: PeerRead }[] = [];

  constructor(fence: Pick<LayoutFence, "lacksLayoutOf">, answer: (from: number, read: PeerRead) => void) {
    this.#fence = fence;
    this.#answer = answer;
  }

  get fill(): Fill {
    return { size: this.#held.length, max: knob("early-reads", HELD_MAX) };
  }

  /** Answers a read at once, unless it is early. */
  receive(from: number, read: PeerRead): void {
    if (!this.#fence.lacksLayoutOf(from)) this.#answer(from, read);
    else if (this.#held.length < knob("early-reads", HELD_MAX)) this.#held.push({ from, read });
  }

  /** Call it when this node has got a layout, or a peer has corrected its version. */
  release(): void {
    for (const { from, read } of this.#held.splice(0)) this.receive(from, read);
  }

  /** An answer on the next link could be taken for that of another call. */
  peerDown(peer: number): void {
    this.#held = this.#held.filter(({ from }) => from !== peer);
  }
}
