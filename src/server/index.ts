/** The server: gRPC services, limits, health, metrics and settings over one node. Embedding programs start here. */

export { BindError } from "./bind-error.js";
export { formatHostPort, type HostPort } from "./config/addresses.js";
export { type ConfigSources, loadConfig, loadHost, parseConfig } from "./config/config.js";
export { openCoresFolder } from "./config/cores-folder.js";
export type { GivenConfig as ServerConfig } from "./config/given-config.js";
export type { CoresConfig, HostConfig } from "./config/host-config.js";
export { ConfigError, strayVariables } from "./config/layers.js";
export type {
  ClusterConfig,
  ListenerName,
  LogLevel,
  ServerConfig as CompleteServerConfig,
  TlsConfig,
} from "./config/server-config.js";
export type { Limits } from "./limits.js";
export { type Finding, preflight } from "./preflight.js";
export { AtollServer, type AtollServerOptions, type ServerEnd } from "./server.js";
