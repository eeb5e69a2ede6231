import type { HeartbeatMessage } from "../../../src/codec/index.js";

/** This heartbeat echoes nothing and tells no time of day. */
export const HEARTBEAT: HeartbeatMessage = {
  type: "heartbeat",
  sentMs: 1,
  echoMs: 0,
  echoDelayMs: 0,
  wallMs: 0,
  hlc: 0n,
  isHeard: true,
};
