/**
 * Channel credentials that can close the sockets of their channel, and know how many bytes came over them.
 *
 * gRPC for Node leaves a connection open that was accepted and never answered, even after its channel was closed: each
 * attempt to dial a process that hangs would leave one more behind.
 */
import type { Socket } from "node:net";
import { type Connector, WrappingCredentials } from "../../../wire/index.js";

/** For one channel. */
export class ClosingCredentials extends WrappingCredentials {
  readonly #sockets = new Set<Socket>();
  #isClosed = false;

  /** Over the sockets that are open. gRPC itself tells only of whole messages. */
  get receivedBytes(): number {
    let bytes = 0;
    for (const socket of this.#sockets) bytes += socket.bytesRead;
    return bytes;
  }

  /** Closes every socket of the channel, also those that connect later. */
  closeSockets(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  protected override wrap(real: Connector): Partial<Connector> {
    return {
      connect: (socket) => {
        this.#sockets.add(socket);
        socket.once("close", () => this.#sockets.delete(socket));
        if (this.#isClosed) socket.destroy();
        return real.connect(socket);
      },
    };
  }
}
