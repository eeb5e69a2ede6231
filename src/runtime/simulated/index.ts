/**
 * The deterministic runtime: many nodes in one process, on virtual time, with every fault a switch. Tests and the
 * simulator use it; a seed decides all that happens.
 */

export type { HangingWork } from "./disk-model.js";
export { SeededRandom } from "./seeded-random.js";
export { pathNumber, type SimulatedNetwork } from "./simulated-network.js";
export { type SimulatedHost, SimulatedWorld, type WorldObserver } from "./simulated-runtime.js";
export { SimulationError, type VirtualTime } from "./virtual-time.js";
