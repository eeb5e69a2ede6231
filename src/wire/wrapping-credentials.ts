/**
 * Channel credentials that stand around the real ones. The credentials are the only place where gRPC for Node hands over its sockets, and
 * their methods are not public API, so only this file and its subclasses depend on them.
 */
import { ChannelCredentials } from "@grpc/grpc-js";

type ConnectorOptions = Parameters<ChannelCredentials["_createSecureConnector"]>;

/** A connector serves one address of a channel, and makes one attempt at a time. */
export type Connector = ReturnType<ChannelCredentials["_createSecureConnector"]>;

export abstract class WrappingCredentials extends ChannelCredentials {
  readonly #real: ChannelCredentials;

  constructor(real: ChannelCredentials) {
    super();
    this.#real = real;
  }

  /** Returns the methods that take the place of those of a real connector. */
  protected abstract wrap(real: Connector): Partial<Connector>;

  override _isSecure(): boolean {
    return this.#real._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(...options: ConnectorOptions): Connector {
    const real = this.#real._createSecureConnector(...options);
    return {
      connect: (socket) => real.connect(socket),
      waitForReady: () => real.waitForReady(),
      getCallCredentials: () => real.getCallCredentials(),
      destroy: () => real.destroy(),
      ...this.wrap(real),
    };
  }
}
