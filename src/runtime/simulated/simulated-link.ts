/**
 * One link between two nodes: two ends, and a lane from each to the other. Hellos, frames and the news that an end
 * is gone travel on the same lanes, so cuts and delays touch all of them alike.
 *
 *   dialling ──hello each way, accepted──▶ up ──reset, refusal, crash, replaced──▶ closed
 *
 * The dialling end is up once it accepted the other's Hello, and says so; that brings the other end up.
 */
import type { PeerHello } from "../transport.js";
import { Lane, type NetworkPath } from "./network-path.js";
import type { LineUser, SlowLine } from "./slow-line.js";

export type LinkMessage =
  | { readonly kind: "hello"; readonly hello: PeerHello }
  | { readonly kind: "linked" }
  | { readonly kind: "refused"; readonly reason: string }
  | { readonly kind: "frame"; readonly frame: Buffer }
  /** The other end is closed. */
  | { readonly kind: "gone" };

/** Hands a message to the node where it arrived. */
type Arrive = (at: LinkEnd, message: LinkMessage) => void;

/** How messages get from one node to another. */
interface Route {
  readonly path: NetworkPath;
  /** Undefined while the bandwidth has no limit. */
  readonly line: () => SlowLine | undefined;
}

export class LinkEnd implements LineUser {
  /** The node that it belongs to, and the one at the other end. */
  readonly number: number;
  readonly peerNumber: number;
  readonly openedAtMs: number;
  state: "dialling" | "up" | "closed" = "dialling";
  /** The peer's, once it was accepted. */
  hello: PeerHello | undefined;
  carriedBytes = 0;
  other: LinkEnd | undefined;
  readonly #route: Route;
  readonly #lane: Lane<LinkMessage>;

  constructor(number: number, peerNumber: number, route: Route, deliver: (message: LinkMessage) => void) {
    this.number = number;
    this.peerNumber = peerNumber;
    this.openedAtMs = route.path.time.nowMs;
    this.#route = route;
    this.#lane = new Lane(route.path, deliver);
  }

  get isBlocked(): boolean {
    return this.#lane.isStalled;
  }

  get stalledBytes(): number {
    return this.#lane.stalledBytes;
  }

  send(message: LinkMessage): void {
    if (message.kind !== "frame") return this.#lane.send(message, 0);
    const { length } = message.frame;
    const line = this.#route.line();
    if (line === undefined) this.#lane.send(message, length);
    else line.send(this, length, () => this.#lane.send(message, length));
  }

  /** Closes this end. The other one learns of it, behind whatever is not lost. */
  close(): void {
    this.state = "closed";
    this.sever();
  }

  /** Its machine lost its power: the other end learns nothing until the machine is back and is sent something. */
  vanish(): void {
    this.state = "closed";
    this.#route.line()?.drop(this);
    this.#lane.loseSuffix();
  }

  /** Sends nothing more. The end itself stays as it is, as when a device between the two drops the connection. */
  sever(): void {
    this.#route.line()?.drop(this);
    this.#lane.sever({ kind: "gone" });
  }
}

/** A link that `from` dials: its own end, and the one that waits for the Hello. */
export function makeLink(
  from: number,
  to: number,
  routes: { readonly there: Route; readonly back: Route },
  arrive: Arrive,
): LinkEnd {
  const dialling = new LinkEnd(from, to, routes.there, (message) => arrive(waiting, message));
  const waiting = new LinkEnd(to, from, routes.back, (message) => arrive(dialling, message));
  [dialling.other, waiting.other] = [waiting, dialling];
  return dialling;
}
