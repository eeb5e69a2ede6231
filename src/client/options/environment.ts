/** Which cluster a program uses, and who it is there, where the program itself does not say so. */
import { type ChosenCluster, clusterNamed, type KnownCluster, variable } from "./known-clusters.js";
import type { ConnectOptions, TlsOptions } from "./settings.js";
import type { SignInOptions } from "./sign-in.js";

const DEFAULT_ENDPOINT = "127.0.0.1:7400";

/** What the program says. The environment and the file add the rest. */
export interface EnvironmentOptions extends SignInOptions {
  /** The name of a cluster in the file. Default: `ATOLL_CLUSTER`, else the current one of the file. */
  readonly cluster?: string | undefined;
}

/**
 * Returns options for `connect` from the same places as the `atoll` command takes them: the variables `ATOLL_ENDPOINT`,
 * `ATOLL_CA`, `ATOLL_CERT`, `ATOLL_CERT_KEY`, `ATOLL_USER`, `ATOLL_PASSWORD` and `ATOLL_TOKEN`, and the file
 * `~/.config/atoll/config.yaml` with named clusters. A cluster that is named here counts more than the variables.
 *
 * ```ts
 * const db = await connect({ ...clusterFromEnvironment(), timeoutMs: 1_000 });
 * ```
 *
 * @throws AtollError INVALID_ARGUMENT if the file cannot be used, or does not have the name
 */
export function clusterFromEnvironment(
  options: EnvironmentOptions = {},
): Pick<ConnectOptions, "endpoints" | "region" | "tls"> & SignInOptions {
  const chosen = clusterNamed(options.cluster);
  const { region } = chosen.cluster;
  const tls = tlsOf(chosen);
  return {
    endpoints: endpointsOf(chosen),
    ...(region === undefined ? {} : { region }),
    ...(tls === undefined ? {} : { tls }),
    ...signInOf(chosen, options),
  };
}

function endpointsOf({ cluster, isAsked }: ChosenCluster): readonly string[] {
  const fromVariable = variable("ATOLL_ENDPOINT")
    ?.split(",")
    .map((endpoint) => endpoint.trim());
  const fromFile = typeof cluster.endpoint === "string" ? [cluster.endpoint] : cluster.endpoint;
  return (isAsked ? (fromFile ?? fromVariable) : (fromVariable ?? fromFile)) ?? [DEFAULT_ENDPOINT];
}

function tlsOf(chosen: ChosenCluster): TlsOptions | undefined {
  const files = {
    caFile: standingIn(chosen, "ATOLL_CA", "ca"),
    certFile: standingIn(chosen, "ATOLL_CERT", "cert"),
    keyFile: standingIn(chosen, "ATOLL_CERT_KEY", "cert_key"),
  };
  const given = Object.entries(files).filter(([, path]) => path !== undefined);
  return given.length === 0 ? undefined : Object.fromEntries(given);
}

/**
 * What the program says counts more than all else. A token and a user exclude each other: of the environment and the file,
 * the one that counts more decides which it is.
 */
function signInOf(chosen: ChosenCluster, { password, token, user }: SignInOptions): SignInOptions {
  if (token !== undefined) return { token };
  const secret = password ?? standingIn(chosen, "ATOLL_PASSWORD", "password");
  if (user !== undefined) return { user, ...(secret === undefined ? {} : { password: secret }) };
  const environment = { token: variable("ATOLL_TOKEN"), user: variable("ATOLL_USER") };
  for (const named of chosen.isAsked ? [chosen.cluster, environment] : [environment, chosen.cluster]) {
    if (named.token !== undefined) return { token: named.token };
    if (named.user !== undefined && secret !== undefined) return { user: named.user, password: secret };
  }
  // `connect` refuses a password without a user.
  return password === undefined ? {} : { password };
}

/** What stands in for an option: a variable of the environment, or what the file says. */
function standingIn(
  { cluster, isAsked }: ChosenCluster,
  name: string,
  key: Exclude<keyof KnownCluster, "endpoint">,
): string | undefined {
  const fromEnvironment = variable(name);
  return isAsked ? (cluster[key] ?? fromEnvironment) : (fromEnvironment ?? cluster[key]);
}
