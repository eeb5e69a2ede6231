/** Dots, version vectors, contexts and hybrid logical clocks: who has seen what. Pure. */
export { Context } from "./context.js";
export {
  type Actor,
  actorFromInteger,
  actorIncarnation,
  actorMember,
  actorOf,
  type Dot,
  formatDot,
  hasDot,
  INCARNATION_MAX,
  INCARNATIONS_PER_SECOND,
  incarnationAt,
  MEMBER_NUMBER_MAX,
} from "./dot.js";
export { type Hlc, HybridClock, hlcAt, hlcWallMs, latestCredibleHlc, ZERO_HLC } from "./hlc.js";
export { type Rise, stepsOf } from "./position-steps.js";
export { type Covers, VersionVector } from "./version-vector.js";
