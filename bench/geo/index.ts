/**
 * Measures what matters only for stores in several regions: lag, staleness, the effects of faults, and bytes between
 * regions.
 */
export { converges, countsOf, peerBytes } from "./cluster-figures.js";
export { checkFault, type Fault, faultText, parseFault } from "./fault-schedule.js";
export { Observation } from "./observation.js";
