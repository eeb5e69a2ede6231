/**
 * Turns merged settings into what `atoll start` runs: one node, or one node for each core of this host. Each of several
 * nodes is an ordinary node with ordinary settings. Only the process that starts them knows that they belong together.
 */
import { join } from "node:path";
import { type HostPort, isWildcard, parseHostPort } from "./addresses.js";
import { coreIdOf, coreIdProblem, coreName, PORT_STEP, portProblem, portsAbove } from "./cores.js";
import { DEFAULTS } from "./defaults.js";
import { ConfigError } from "./layers.js";
import { resolveConfig } from "./resolve.js";
import type { MemberSettings, Settings } from "./schema.js";
import type { ListenerName, ServerConfig } from "./server-config.js";
import { announcedAddress, soleIdOf, solePlaceOf } from "./sole-node.js";

/** What one `atoll start` runs. */
export type HostConfig = { readonly kind: "node"; readonly config: ServerConfig } | CoresConfig;

/** A host that runs one node on each of its cores. */
export interface CoresConfig {
  readonly kind: "cores";
  /** The host's name in the settings. */
  readonly id: string;
  /** The folder of the host. Each core has its own folder in it. */
  readonly dataFolder: string;
  /** Undefined when the settings name none. The id is then drawn at the first start, or told by a member, and kept in the data folder. */
  readonly clusterId: string | undefined;
  /** Where its nodes get the members from: they are a cluster by themselves, the settings list them, or they ask a member. */
  readonly membership: "own" | "list" | "join";
  /**
   * The checked settings of each node, in the shape of the file. If the host is to draw the id of its cluster, they hold a
   * placeholder for it, which `openCoresFolder` replaces.
   */
  readonly nodes: readonly Settings[];
}

const LISTENERS = ["client", "peer", "admin"] as const;
/** A placeholder for the cluster id, which is drawn after the settings are checked. */
const ID_TO_COME = "to-come";

/** Throws `ConfigError`. */
export function resolveHost(settings: Settings): HostConfig {
  if (settings.rejoin !== undefined && (settings.cluster?.members?.length ?? 0) > 1)
    throw new ConfigError(["rejoin: a node of a member list knows whom to ask; leave rejoin out"]);
  const entry = coresEntryOf(settings);
  if (entry === undefined) return { kind: "node", config: resolveConfig(settings) };
  const { announce, cores: _cores, ...shared } = settings;
  const membership = membershipOf(settings);
  if (membership === "join" && settings.node === undefined)
    throw new ConfigError([
      "node: give a host that joins with cores a name (--node NAME); its nodes are NAME-core-1, NAME-core-2 and so on",
    ]);
  const clusterId = settings.cluster?.id ?? settings.rejoin;
  const dataFolder = settings.data ?? DEFAULTS.data;
  const cluster = {
    own: { ...settings.cluster, id: clusterId ?? ID_TO_COME, members: [entry] },
    list: settings.cluster,
    join: settings.cluster,
  }[membership];
  // Otherwise, the node would listen where its entry says that others reach it.
  const listen = membership === "list" ? settings.listen : { ...DEFAULTS.listen, ...settings.listen };
  checkListen(settings, entry);
  // No member list checks the name of such a host.
  const idProblem = membership === "join" ? coreIdProblem(entry.id, entry.cores, "node") : undefined;
  if (idProblem !== undefined) throw new ConfigError([idProblem]);
  const nodes = Array.from(
    { length: entry.cores },
    (_, at): Settings => ({
      ...shared,
      // The entry of a host that is a cluster of its own names it already.
      ...(membership === "own" || announce === undefined ? {} : { announce }),
      cluster,
      node: coreIdOf(entry.id, at + 1),
      data: join(dataFolder, coreName(at + 1)),
      listen: listenAbove(listen, at),
    }),
  );
  // This stops at the first node that has problems, so a mistake that all nodes share is reported once.
  for (const node of nodes) resolveConfig(node);
  return { kind: "cores", id: entry.id, dataFolder, clusterId, membership, nodes };
}

function membershipOf(settings: Settings): CoresConfig["membership"] {
  if (settings.cluster?.members !== undefined) return "list";
  return settings.join === undefined ? "own" : "join";
}

interface CoresEntry extends MemberSettings {
  readonly cores: number;
}

/** The member entry of this host. Undefined when the host runs a single node. */
function coresEntryOf(settings: Settings): CoresEntry | undefined {
  const { cluster, cores, node } = settings;
  if (cluster?.members === undefined) return cores === undefined ? undefined : soleEntryOf(settings, cores);
  const [first, ...others] = cluster.members;
  const entry = cluster.members.find(
    ({ id }) => id === (node ?? (others.length === 0 ? first?.id : undefined)),
  );
  const listed = entry?.cores;
  if (cores !== undefined && entry !== undefined && cores !== listed) {
    const says = listed === undefined ? "names none" : `gives it ${listed}`;
    throw new ConfigError([
      `cores: ${cores}, but the entry of ${entry.id} in cluster.members ${says}; ` +
        "set the number there, the same in every file, because all nodes have to know it",
    ]);
  }
  return entry === undefined || listed === undefined ? undefined : { ...entry, cores: listed };
}

/** Makes the member entry of a host without a member list. */
function soleEntryOf(settings: Settings, cores: number): CoresEntry {
  const announced = (name: ListenerName): string => {
    const address = parseHostPort(settings.listen?.[name] ?? DEFAULTS.listen[name]);
    return address === undefined ? "" : announcedAddress(address, settings.announce);
  };
  return {
    number: 1,
    id: soleIdOf(settings),
    ...solePlaceOf(settings),
    cores,
    client: announced("client"),
    peer: announced("peer"),
    admin: announced("admin"),
  };
}

/**
 * Checks the addresses of `listen`, which replace those of the entry: there must be enough ports above each of them,
 * and the ports of different cores must not collide.
 */
function checkListen({ listen }: Settings, entry: CoresEntry): void {
  if (listen === undefined || LISTENERS.every((name) => listen[name] === undefined)) return;
  const { cores } = entry;
  const problems = LISTENERS.flatMap((name) => {
    const address = listen[name];
    return address === undefined ? [] : (portProblem(address, cores, `listen.${name}`) ?? []);
  });
  const bases = LISTENERS.map((name) => ({ name, base: parseHostPort(listen[name] ?? entry[name]) }));
  for (const left of bases) {
    for (const right of bases) {
      const steps = stepsBetween(left.base, right.base);
      if (steps === undefined || steps >= cores) continue;
      problems.push(
        `listen.${right.name}: port ${right.base?.port} is the ${left.name} port of core ${steps + 1}; ` +
          "take three ports next to each other, as in 7400, 7401, 7402",
      );
    }
  }
  if (problems.length > 0) throw new ConfigError(problems);
}

/** After how many cores the ports of one listener reach the first port of the other. Undefined when they never do. */
function stepsBetween(from: HostPort | undefined, to: HostPort | undefined): number | undefined {
  if (from === undefined || to === undefined) return undefined;
  const doMeet = from.host === to.host || isWildcard(from.host) || isWildcard(to.host);
  const steps = (to.port - from.port) / PORT_STEP;
  return doMeet && Number.isInteger(steps) && steps >= 1 ? steps : undefined;
}

function listenAbove(listen: Settings["listen"], at: number): Settings["listen"] {
  if (listen === undefined) return undefined;
  const above = (name: ListenerName): object => {
    const address = listen[name];
    return address === undefined ? {} : { [name]: portsAbove(address, at) };
  };
  return { ...above("client"), ...above("peer"), ...above("admin") };
}
