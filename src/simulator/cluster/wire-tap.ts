/** Observes what a node passes to its links, without changing anything. */
import { type Message, readFrame } from "../../codec/index.js";
import type { Runtime } from "../../runtime/index.js";

/** Wraps a runtime, so that its transport calls `onMessage` before it sends a message. */
export function tapped(runtime: Runtime, onMessage: (to: number, message: Message) => void): Runtime {
  const { transport } = runtime;
  return {
    ...runtime,
    transport: {
      start: (self, handler) => transport.start(self, handler),
      setPeers: (peers) => transport.setPeers(peers),
      queuedBytes: (peer) => transport.queuedBytes(peer),
      receivedBytes: (peer) => transport.receivedBytes(peer),
      problem: (peer) => transport.problem(peer),
      noteTaken: (peer, frame) => transport.noteTaken?.(peer, frame),
      reset: (peer, reason) => transport.reset(peer, reason),
      close: (done) => transport.close(done),
      send: (peer, frame) => {
        readFrame(Buffer.from(frame), (message) => onMessage(peer, message));
        transport.send(peer, frame);
      },
    },
  };
}
