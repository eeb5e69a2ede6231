/** The values of settings that no source sets, in the shape of the configuration file. */
import { USUAL_OPEN_TABLES, USUAL_READ_THREADS } from "../../runtime/index.js";
import { DEFAULT_LIMITS } from "../limits.js";
import type { Settings } from "./schema.js";

export const DEFAULTS = {
  data: "./data",
  listen: { client: "127.0.0.1:7400", peer: "127.0.0.1:7401", admin: "127.0.0.1:7402" },
  cluster: { partitions: 256, replicas: 3 },
  fsync: "always",
  fsync_interval_ms: 100,
  max_clock_drift_ms: 500,
  request_id_window_ms: 600_000,
  max_hint_window_ms: 3 * 3_600_000,
  hint_budget_mb: 1_024,
  fallback_max_mb: 64,
  catch_up_mb_per_second: 64,
  copies_give_way: true,
  compress_between_regions: true,
  disk_reserve_mb: 256,
  row_cache_mb: 64,
  open_tables: USUAL_OPEN_TABLES,
  read_threads: USUAL_READ_THREADS,
  conflict_log_records: 10_000,
  conflict_log_mb: 16,
  limits: {
    key_bytes: DEFAULT_LIMITS.keyBytes,
    value_bytes: DEFAULT_LIMITS.valueBytes,
    message_bytes: DEFAULT_LIMITS.messageBytes,
    batch_items: DEFAULT_LIMITS.batchItems,
    operations_in_flight: DEFAULT_LIMITS.operationsInFlight,
    watched_partitions: DEFAULT_LIMITS.watchedPartitions,
    streams_per_connection: DEFAULT_LIMITS.streamsPerConnection,
    siblings: DEFAULT_LIMITS.siblings,
    max_timeout_ms: DEFAULT_LIMITS.maxTimeoutMs,
    default_timeout_ms: DEFAULT_LIMITS.defaultTimeoutMs,
  },
  log: { level: "warn", slow_ms: 1_000 },
  auth: "optional",
  insecure: false,
  reflection: false,
} as const satisfies Settings;
