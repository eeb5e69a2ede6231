/** Requests to peers that wait for a reply. A call ends with its reply, or when the link to its peer goes down. */
import type { CatchUpPage, Message } from "../../codec/index.js";
import { NumberMap } from "../../runtime/index.js";
import type { PeerLinks, Reply } from "./peer-links.js";

/** The replies that end a call. Catch-up pages are not among them, because their sessions request them one by one. */
type CallReply = Exclude<Reply, CatchUpPage>;

type ReplyOf<T extends CallReply["type"]> = Extract<CallReply, { type: T }>;

/** Gets the id of the call, too, because it may come before `call` has returned the id. */
type Done<T extends CallReply["type"]> = (reply: ReplyOf<T> | undefined, id: number) => void;

/** A call that waits. */
interface Waiting {
  readonly peer: number;
  readonly replyType: CallReply["type"];
  isAnsweredBy(reply: CallReply): boolean;
  /** Undefined: no reply will come. */
  end(reply: CallReply | undefined): void;
}

class Call<T extends CallReply["type"]> implements Waiting {
  readonly peer: number;
  readonly replyType: T;
  readonly #id: number;
  readonly #done: Done<T>;

  constructor(peer: number, id: number, type: T, done: Done<T>) {
    this.peer = peer;
    this.#id = id;
    this.replyType = type;
    this.#done = done;
  }

  isAnsweredBy(reply: CallReply): reply is ReplyOf<T> {
    return reply.type === this.replyType;
  }

  end(reply: CallReply | undefined): void {
    this.#done(reply !== undefined && this.isAnsweredBy(reply) ? reply : undefined, this.#id);
  }
}

export class Calls {
  readonly #links: PeerLinks;
  readonly #calls = new NumberMap<Waiting>();
  #lastId = 0;

  constructor(links: PeerLinks) {
    this.#links = links;
  }

  get inFlight(): number {
    return this.#calls.size;
  }

  /**
   * Sends a request and calls back once: with the reply, or with undefined when none will come. May call back before it
   * returns. The id that is returned cancels.
   */
  call<T extends CallReply["type"]>(
    peer: number,
    replyType: T,
    request: (id: number) => Exclude<Message, Reply>,
    done: Done<T>,
  ): number {
    const id = ++this.#lastId;
    this.#calls.set(id, new Call(peer, id, replyType, done));
    if (!this.#links.send(peer, request(id))) this.#end(id, undefined);
    return id;
  }

  /** Whether a call waits for such a reply of the peer. It looks at all calls. */
  awaits(peer: number, replyType: CallReply["type"]): boolean {
    return this.#calls.entries().some(({ item }) => item.peer === peer && item.replyType === replyType);
  }

  /** Cancels a call, so that its reply is ignored. */
  cancel(id: number): void {
    this.#calls.delete(id);
  }

  /** A reply that nobody waits for, or from another peer than was asked, is ignored. */
  reply(from: number, reply: CallReply): void {
    const call = this.#calls.get(reply.id);
    if (call?.peer === from && call.isAnsweredBy(reply)) this.#end(reply.id, reply);
  }

  peerDown(peer: number): void {
    for (const { item, number } of this.#calls.entries())
      if (item.peer === peer) this.#end(number, undefined);
  }

  #end(id: number, reply: CallReply | undefined): void {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    call?.end(reply);
  }
}
