/**
 * Spreads a change of the layout to every member, and notices members that disagree. Peers exchange the names of their
 * layouts, and a node sends its layout to each peer that has an earlier one, or another one of the same version. A peer
 * stores a later one durably and goes by it. So a member that was down learns of the change with its first link.
 * With one version both peers see what differs. Other addresses are no difference: each node has them from its own
 * configuration. Everything else stands in the status of the node.
 */
import type { LayoutMessage, ViewMessage } from "../../codec/index.js";
import {
  decodeLayout,
  encodeLayout,
  type Layout,
  LayoutError,
  layoutDifferences,
  nameOf,
  succeeds,
  successorFault,
} from "../../topology/index.js";
import type { Environment } from "../environment.js";
import type { Views } from "../stability/views.js";

export class LayoutGossip {
  readonly #environment: Environment;
  readonly #views: Pick<Views, "hasOurLayout" | "isLayoutShared" | "recognise">;
  /** By peer, what is different about its layout, as of its present link. */
  readonly #disputes = new Map<number, string>();
  /** The peers that were sent our layout since their last view. */
  readonly #sentTo = new Set<number>();

  constructor(environment: Environment, views: Pick<Views, "hasOurLayout" | "isLayoutShared" | "recognise">) {
    this.#environment = environment;
    this.#views = views;
  }

  /** See `Views.isLayoutShared`. */
  get isShared(): boolean {
    return this.#views.isLayoutShared;
  }

  get disputes(): ReadonlyMap<number, string> {
    return this.#disputes;
  }

  peerDown(peer: number): void {
    this.#disputes.delete(peer);
    this.#sentTo.delete(peer);
  }

  /** Compares the name of a peer's layout with ours, and sends ours where the peer does not have it. */
  compare(from: number, { layoutVersion }: ViewMessage): void {
    const { version } = this.#environment.view.layout;
    this.#sentTo.delete(from);
    if (this.#views.hasOurLayout(from)) this.#disputes.delete(from);
    else if (layoutVersion < version) this.#send(from);
    else if (layoutVersion === version) {
      // It sends its own as well, which tells more; one of an earlier release does not.
      if (!this.#disputes.has(from)) this.#disputes.set(from, `it has another layout ${version}`);
      this.#send(from);
    }
  }

  /** Sends our layout, which is new, to every peer that is not known to have it. */
  tellAll(): void {
    const { links, self, view } = this.#environment;
    this.#disputes.clear();
    for (const { number } of view.layout.members)
      if (number !== self.number && links.isUp(number) && !this.#views.hasOurLayout(number))
        this.#send(number);
  }

  /** Adopts the layout that a peer has sent, if it succeeds ours. */
  receive(from: number, message: LayoutMessage): void {
    const { configured, links, self, view } = this.#environment;
    // Each member sends a new layout to all others, so most messages bring the one that is here.
    if (encodeLayout(view.layout).equals(message.bytes)) return this.#agree(from, view.layout);
    let layout: Layout;
    try {
      layout = decodeLayout(message.bytes);
    } catch (error) {
      if (!(error instanceof LayoutError)) throw error;
      return links.reset(from, `it sent a layout that is none: ${error.message}`);
    }
    if (layout.version < view.layout.version) return;
    const differences = layoutDifferences(view.layout, layout);
    if (differences.length === 0 && layout.version === view.layout.version) {
      // The peer needs our layout, too, to see that only addresses differ. Once we agree, `compare` no longer sends it.
      if (!this.#sentTo.has(from)) this.#send(from);
      return this.#agree(from, layout);
    }
    if (succeeds(layout, view.layout)) {
      const fault = successorFault(layout, view.layout, configured, self.number);
      if (fault === undefined) return this.#environment.adoptLayout(layout, () => undefined);
      this.#dispute(from, `it has layout ${layout.version}, which this node cannot take: ${fault}`);
    } else this.#dispute(from, differences.join("; "));
  }

  /** Adopts the layout of a node that is no member by ours, if it succeeds ours. Otherwise nothing says that the node is one. */
  learn(bytes: Buffer): void {
    const { configured, self, view } = this.#environment;
    let layout: Layout;
    try {
      layout = decodeLayout(bytes);
    } catch (error) {
      if (error instanceof LayoutError) return;
      throw error;
    }
    if (layout.version <= view.layout.version || !succeeds(layout, view.layout)) return;
    if (successorFault(layout, view.layout, configured, self.number) === undefined)
      this.#environment.adoptLayout(layout, () => undefined);
  }

  /** @param theirs the peer's layout, which differs from ours in addresses at most */
  #agree(peer: number, theirs: Layout): void {
    this.#disputes.delete(peer);
    this.#views.recognise(peer, nameOf(theirs).hash);
  }

  /** Views are told again and again: the log has each difference once. */
  #dispute(peer: number, difference: string): void {
    if (this.#disputes.get(peer) === difference) return;
    this.#disputes.set(peer, difference);
    this.#environment.log.error(
      { peer, difference },
      "a peer has another layout of this cluster: nothing is purged until both are alike",
    );
  }

  #send(to: number): void {
    const { links, view } = this.#environment;
    this.#sentTo.add(to);
    const isSent = links.send(to, { type: "layout", bytes: encodeLayout(view.layout) });
    if (!isSent) links.reset(to, "its queue has no room for the layout");
  }
}
