/**
 * The settings of a host without the server that they are for: what `atoll start` reads before it knows whether its process runs
 * a node, or only watches over those that do. It is not part of the package's exports.
 */
export { checkPorts } from "./bind-error.js";
export { loadHost, parseConfig } from "./config/config.js";
export {
  checkCoresFolder,
  hasCoreJoined,
  noteCoreLeft,
  noteCoreStore,
  openCoresFolder,
} from "./config/cores-folder.js";
export type { CoresConfig, HostConfig } from "./config/host-config.js";
export { ConfigError, strayVariables } from "./config/layers.js";
export type { ServerConfig } from "./config/server-config.js";
