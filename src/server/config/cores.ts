/**
 * Turns an entry of the member list that has `cores: 4` into four members on one host. The number of each is one higher
 * than that of the member before, and its ports are three higher. The ports of different cores do not collide
 * if the client, peer and admin ports of the entry are next to each other, as the default ports are.
 *
 *     { number: 5, id: web-1, cores: 2, client: "h:7400", peer: "h:7401", admin: "h:7402", … }
 *         number 5, id web-1-core-1    h:7400  h:7401  h:7402
 *         number 6, id web-1-core-2    h:7403  h:7404  h:7405
 */
import { formatHostPort, parseHostPort } from "./addresses.js";
import { ConfigError } from "./layers.js";
import type { MemberSettings, Settings } from "./schema.js";

/** The distance between the ports of one core and those of the next. */
export const PORT_STEP = 3;
const HIGHEST_PORT = 65_535;
const LISTENERS = ["client", "peer", "admin"] as const;

/** One member of the layout: a whole entry of the member list, or one core of an entry. */
export interface NodeEntry extends Omit<MemberSettings, "cores"> {
  /** The path of a setting, for messages: `cluster.members[0].id`, or `cluster.members[0].id of core 2`. */
  pathOf(key: string): string;
}

/** The name of a core's folder, and the end of its node's id. Cores count from 1. */
export function coreName(core: number): string {
  return `core-${core}`;
}

export function coreIdOf(hostId: string, core: number): string {
  return `${hostId}-${coreName(core)}`;
}

/** The ids of the nodes that the entry `id` stands for. Empty when there is no such entry, or when it has no cores. */
export function coreIdsOf({ cluster }: Settings, id: string): readonly string[] {
  const cores = cluster?.members?.find((member) => member.id === id)?.cores ?? 0;
  return Array.from({ length: cores }, (_, at) => coreIdOf(id, at + 1));
}

/** Throws `ConfigError` when a core would get a port or an id that is not valid. */
export function expandMembers(members: readonly MemberSettings[]): readonly NodeEntry[] {
  const problems: string[] = [];
  const expanded = members.flatMap((member, index): NodeEntry[] => {
    const pathOf = (key: string): string => `cluster.members[${index}].${key}`;
    const { cores, ...entry } = member;
    if (cores === undefined) return [{ ...entry, pathOf }];
    problems.push(...problemsOf(member, cores, pathOf));
    return Array.from({ length: cores }, (_, at) => ({
      ...entry,
      number: entry.number + at,
      id: coreIdOf(entry.id, at + 1),
      client: portsAbove(entry.client, at),
      peer: portsAbove(entry.peer, at),
      admin: portsAbove(entry.admin, at),
      pathOf: (key) => `${pathOf(key)} of core ${at + 1}`,
    }));
  });
  if (problems.length > 0) throw new ConfigError(problems);
  return expanded;
}

const ID_LENGTH_MAX = 63;

function problemsOf(member: MemberSettings, cores: number, pathOf: (key: string) => string): string[] {
  const problems = LISTENERS.flatMap((name) => portProblem(member[name], cores, pathOf(name)) ?? []);
  return problems.concat(coreIdProblem(member.id, cores, pathOf("id")) ?? []);
}

/** Says why the name of a host does not make an id for each core. Undefined when it does. */
export function coreIdProblem(hostId: string, cores: number, path: string): string | undefined {
  const lastId = coreIdOf(hostId, cores);
  if (lastId.length <= ID_LENGTH_MAX) return undefined;
  return `${path}: too long: ${lastId} has over ${ID_LENGTH_MAX} characters`;
}

/** Says why there are not enough ports above this address for all cores. Undefined when there are. */
export function portProblem(address: string, cores: number, path: string): string | undefined {
  const port = parseHostPort(address)?.port ?? 0;
  if (port === 0)
    return `${path}: must name the port: with cores, each node has to know the ports of the others`;
  const last = port + PORT_STEP * (cores - 1);
  if (last <= HIGHEST_PORT) return undefined;
  return (
    `${path}: ${address} leaves no room for ${cores} cores: each takes the port ${PORT_STEP} above the one before, ` +
    `and the last would have ${last}`
  );
}

/** The address of a core, given the address of the first one. `at` counts the cores between them. */
export function portsAbove(address: string, at: number): string {
  const parsed = parseHostPort(address);
  return parsed === undefined
    ? address
    : formatHostPort({ host: parsed.host, port: parsed.port + PORT_STEP * at });
}
