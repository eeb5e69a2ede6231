/**
 * The configuration as a program may give it to a server. The package exports this type as `ServerConfig`. Programs that
 * were written for the first release know none of the later settings, so each of those may be left out.
 */
import { DEFAULTS } from "./defaults.js";
import type { ServerConfig } from "./server-config.js";

type Later = Pick<
  ServerConfig,
  | "announce"
  | "auth"
  | "compressesBetweenRegions"
  | "copiesGiveWay"
  | "diskReserveBytes"
  | "isOrdered"
  | "isRejoining"
  | "logWindowMs"
  | "openTables"
  | "readThreads"
>;

export interface GivenConfig extends Omit<ServerConfig, keyof Later | "log">, Partial<Later> {
  readonly log: Omit<ServerConfig["log"], "slowFromMs"> & { readonly slowFromMs?: number };
}

/** What was left out gets the value that it has when no source sets it. */
export function completeConfig(given: GivenConfig): ServerConfig {
  return {
    announce: undefined,
    auth: { isRequired: false, adminTokenFile: undefined, jwt: undefined },
    compressesBetweenRegions: DEFAULTS.compress_between_regions,
    copiesGiveWay: DEFAULTS.copies_give_way,
    diskReserveBytes: DEFAULTS.disk_reserve_mb * 2 ** 20,
    isOrdered: new Map(),
    isRejoining: false,
    logWindowMs: given.requestIdWindowMs,
    openTables: DEFAULTS.open_tables,
    readThreads: DEFAULTS.read_threads,
    ...given,
    log: { slowFromMs: DEFAULTS.log.slow_ms, ...given.log },
  };
}
