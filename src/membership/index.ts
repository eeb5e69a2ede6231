/** Who is there: handshakes, heartbeats, failure detection, clock drift. */
export { INCARNATION_LEAD_MAX, isUnknownMember } from "./hello.js";
export { Membership } from "./membership.js";
