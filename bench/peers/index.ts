/** Finds and starts etcd, Cassandra and Redis, and measures them in turns with AtollDB. */
export { atollStore } from "./atoll.js";
export { findCassandra } from "./cassandra.js";
export { Comparison } from "./comparison.js";
export { findEtcd } from "./etcd.js";
export { type MeasureFigures, tableLines } from "./figures.js";
export { CHOICES, type Choice, EVERYTHING, type PeerKey, parseChoice } from "./measures.js";
export { findRedis } from "./redis.js";
export type { MissingStore, Store } from "./store.js";
