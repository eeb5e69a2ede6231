/** Stands in for an address that drops all packets. No packet is sent: the socket waits for a lookup that does not end. */
import net, { type Socket, type TcpNetConnectOpts } from "node:net";
import { onTestFinished, vi } from "vitest";

export const SILENT_HOST = "127.0.0.9";

interface HeldConnect {
  readonly socket: Socket;
  /** Lets it reach the same port of 127.0.0.1. */
  release(): void;
}

/** Holds all connects to `SILENT_HOST` until the test ends, and resolves with the first. */
export function holdConnects(): Promise<HeldConnect> {
  const { connect } = net;
  const spy = vi.spyOn(net, "connect");
  onTestFinished(() => spy.mockRestore());
  return new Promise((resolve) => {
    const holding = (options: TcpNetConnectOpts, onConnect: () => void): Socket => {
      if (options.host !== SILENT_HOST) return connect(options, onConnect);
      let release = (): void => undefined;
      const lookup: TcpNetConnectOpts["lookup"] = (_host, _how, found) => {
        release = () => found(null, "127.0.0.1", 4);
      };
      const socket = connect({ ...options, host: "silent.test", family: 4, lookup }, onConnect);
      resolve({ socket, release });
      return socket;
    };
    spy.mockImplementation(holding as typeof connect);
  });
}
