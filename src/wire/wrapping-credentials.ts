/**
 * Channel credentials that stand around the real ones. The credentials are the only place where gRPC for Node hands over its sockets, and
 * their methods are not public API, so only this file and its subclasses depend on them.
 */
import { isIP, type Socket } from "node:net";
import tls, { type ConnectionOptions } from "node:tls";
import { ChannelCredentials, type ChannelOptions } from "@grpc/grpc-js";
import { PendingConnects } from "./pending-connects.js";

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
  protected abstract wrap(real: Connector, options: ChannelOptions): Partial<Connector>;

  override _isSecure(): boolean {
    return this.#real._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(...options: ConnectorOptions): Connector {
    const inner = this.#real._createSecureConnector(...options);
    const connects = new PendingConnects(options[1]);
    const real: Connector = {
      connect: (socket) => {
        connects.forget();
        return connectWithoutAddressAsName(inner, socket);
      },
      // gRPC awaits this before each connect of TCP.
      waitForReady: () => inner.waitForReady().then(() => connects.begin()),
      getCallCredentials: () => inner.getCallCredentials(),
      destroy: () => {
        connects.close();
        inner.destroy();
      },
    };
    return { ...real, ...this.wrap(real, options[1]) };
  }
}

/**
 * gRPC gives TLS the host as the name of the server, even if it is an IP address. RFC 6066 forbids that, and Node.js
 * makes no connection. gRPC has no option against it, but it calls `tls.connect` before it returns. So that function is replaced for the
 * moment of this call, in which no other code runs. Without a name, Node.js checks the certificate against the host, which gRPC gives too.
 */
function connectWithoutAddressAsName(connector: Connector, socket: Socket): ReturnType<Connector["connect"]> {
  const { connect } = tls;
  const corrected = ({ servername = "", ...options }: ConnectionOptions, onSecure: () => void) =>
    connect(isIP(servername) === 0 ? { ...options, servername } : options, onSecure);
  Object.assign(tls, { connect: corrected });
  try {
    return connector.connect(socket);
  } finally {
    Object.assign(tls, { connect });
  }
}
