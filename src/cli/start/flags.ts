/** The flags that describe a node, and the settings that they come to with the configuration file and the environment. */
import { Command } from "commander";
import { ConfigError, type HostConfig, loadHost } from "../../server/settings.js";
import { failed, usageError } from "../failure.js";
import { anyWholeNumber } from "../number-options.js";
import { failureOfSystem } from "../surroundings.js";

/** What `atoll start` and `atoll doctor` are called with. */
export interface StartFlags {
  readonly config?: string;
  readonly node?: string;
  readonly region?: string;
  readonly zone?: string;
  readonly host?: string;
  readonly join?: string;
  readonly rejoin?: string;
  readonly cores?: number;
  readonly data?: string;
  readonly client?: string;
  readonly peer?: string;
  readonly admin?: string;
  readonly announce?: string;
  readonly insecure?: boolean;
  readonly json?: boolean;
}

/** A command with these flags. */
export function startFlags(name: string): Command {
  return new Command(name)
    .option("--config <FILE>", "settings, as YAML or .json; flags and ATOLL_ variables win over it")
    .option("--node <ID>", "which member this node is; with --cores, the name of the host")
    .option("--region <REGION>", "the region of a node that is a cluster of its own, or joins one")
    .option("--zone <ZONE>", "its zone")
    .option("--host <HOST>", "its host")
    .option(
      "--join <HOST:PORT>",
      "become a member of the cluster in which a node has this peer port, and wait to be given data",
    )
    .option(
      "--rejoin <CLUSTER>",
      "for a first node or host that has lost its disk: wait for the other members of the cluster with this id",
    )
    .option("--cores <N>", "run N nodes on this host, each a process with ports of its own", anyWholeNumber)
    .option("--data <DIR>", "where the data is (default ./data)")
    .option("--client <ADDRESS>", "host:port for clients (default 127.0.0.1:7400)")
    .option("--peer <ADDRESS>", "host:port for the other nodes (default 127.0.0.1:7401)")
    .option(
      "--admin <ADDRESS>",
      "host:port for the console, /metrics and the health checks (default 127.0.0.1:7402)",
    )
    .option("--announce <HOST>", "where others reach it, if not where it listens: behind 0.0.0.0, say")
    .option("--insecure", "listen on other addresses than loopback without TLS");
}

/** Throws the failure of the command. */
export function explainStart(error: unknown): never {
  if (error instanceof ConfigError) throw usageError(error.message);
  throw error instanceof Error ? (failureOfSystem(error) ?? failed(error.message)) : failed(String(error));
}

/** Rejects with `ConfigError`. */
export function readConfig(flags: StartFlags): Promise<HostConfig> {
  return loadHost({
    ...(flags.config === undefined ? {} : { file: flags.config }),
    environment: process.env,
    flags: settingsOf(flags),
  });
}

/** Flags in the shape of the file. */
function settingsOf({ config: _config, json: _json, client, peer, admin, ...settings }: StartFlags): object {
  return { ...settings, listen: withoutUndefined({ client, peer, admin }) };
}

function withoutUndefined(fields: Readonly<Record<string, string | undefined>>): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
