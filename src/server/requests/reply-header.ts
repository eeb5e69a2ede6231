/** The header of every reply: the node that answered, its layout version, and whether it is still catching up. */
import type { NodeApi } from "../../node/index.js";
import type { kv } from "../../wire/index.js";
import type { Present } from "../host/node-host.js";
import type { CallSession } from "./call-session.js";

/** The node that answers. */
export interface Identity {
  readonly nodeId: string;
  readonly region: string;
}

/** One header object for as long as it says the same: it is on the path of every request. */
export class ReplyHeaders {
  readonly #identity: Identity;
  readonly #node: Pick<NodeApi, "layout"> & Present<"isCatchingUp">;
  #header: kv.ReplyHeader | undefined;

  constructor(identity: Identity, node: Pick<NodeApi, "layout"> & Present<"isCatchingUp">) {
    this.#identity = identity;
    this.#node = node;
  }

  /** @param session the call's, if it has one */
  of(session: CallSession | undefined): kv.ReplyHeader {
    const header = this.current();
    return session === undefined ? header : { ...header, sessionToken: session.token };
  }

  current(): kv.ReplyHeader {
    const { layout } = this.#node;
    const { isCatchingUp } = this.#node.present;
    if (this.#header?.layoutVersion !== layout.version || this.#header.catchingUp !== isCatchingUp)
      this.#header = {
        ...this.#identity,
        clusterId: layout.clusterId,
        layoutVersion: layout.version,
        catchingUp: isCatchingUp,
      };
    return this.#header;
  }
}
