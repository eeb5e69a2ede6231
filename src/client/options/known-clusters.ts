/**
 * Named clusters, in a file of the user: where they are, and who the user is there. A program or command names one, or
 * `current` in the file does. Variables of the environment count more than the current one, and less than a named one.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { AtollError } from "../errors/atoll-error.js";

const TEXTS = ["region", "ca", "cert", "cert_key", "user", "password", "token"] as const;

/** One cluster. Its paths are absolute. */
export type KnownCluster = { readonly endpoint?: string | readonly string[] } & {
  readonly [Name in (typeof TEXTS)[number]]?: string;
};

export interface ChosenCluster {
  readonly cluster: KnownCluster;
  /** It was named for this call, and is not merely the usual one. */
  readonly isAsked: boolean;
}

const FILE_NAME = join("atoll", "config.yaml");

/** @throws AtollError INVALID_ARGUMENT if the file cannot be used, or does not have the name */
export function clusterNamed(asked: string | undefined): ChosenCluster {
  // It may come from a variable that is not set, and the current cluster may be another one than was meant.
  if (asked === "") throw refused("the name of the cluster is empty: give one, or leave it out");
  const name = asked ?? variable("ATOLL_CLUSTER");
  const file = fileOfUser();
  if (file === undefined || !existsSync(file)) {
    if (!name) return { cluster: {}, isAsked: false };
    const missing = file ?? `${FILE_NAME}, because this user has no home folder: set HOME or XDG_CONFIG_HOME`;
    throw refused(`cluster ${name}: there is no file ${missing}`);
  }
  const { clusters, current } = read(file);
  const chosen = name || current;
  if (chosen === undefined) return { cluster: {}, isAsked: false };
  const cluster = clusters.get(chosen);
  if (cluster === undefined)
    throw refused(`${file} has no cluster ${chosen}; it has ${[...clusters.keys()].join(", ") || "none"}`);
  return { cluster: withAbsolutePaths(cluster, dirname(file)), isAsked: asked !== undefined };
}

/** Returns undefined for a user without a home folder, as in a container that runs under an arbitrary user id. */
function fileOfUser(): string | undefined {
  try {
    return join(variable("XDG_CONFIG_HOME") ?? join(homedir(), ".config"), FILE_NAME);
  } catch {
    return undefined;
  }
}

export function variable(name: string): string | undefined {
  return process.env[name]?.trim() || undefined;
}

function refused(message: string): AtollError {
  return AtollError.invalid("cluster", message);
}

interface Content {
  readonly current: string | undefined;
  readonly clusters: ReadonlyMap<string, KnownCluster>;
}

function read(file: string): Content {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch (error) {
    throw refused(`${file} cannot be read: ${error instanceof Error ? error.message : String(error)}`);
  }
  const { clusters, current, ...others } = fieldsOf(parsed(text, file), file, "the file");
  const [stray] = Object.keys(others);
  if (stray !== undefined)
    throw refused(`${file}: ${quotable(stray)}: unknown; there are current and clusters`);
  if (current !== undefined && typeof current !== "string") throw refused(`${file}: current: is no name`);
  const named = Object.entries(fieldsOf(clusters, file, "clusters"));
  return { current, clusters: new Map(named.map(([name, given]) => [name, clusterOf(given, file, name)])) };
}

/** What is used of the package `yaml`. */
interface YamlParser {
  parseDocument(
    text: string,
    options: object,
  ): Record<"errors" | "warnings", YamlProblem[]> & { toJS(): unknown };
}

interface YamlProblem {
  readonly code: string;
  readonly linePos?: readonly [{ readonly line: number }];
}

/** The messages of the parser quote the text, which has passwords. So an error names only the place. */
function parsed(text: string, file: string): unknown {
  // Loaded only here, because most programs have no such file.
  const yaml: YamlParser = createRequire(import.meta.url)("yaml");
  const document = yaml.parseDocument(text, { logLevel: "error", stringKeys: true });
  const advice = "check the indentation, and put a value with special characters in quotes";
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined)
    throw refused(
      `${file} cannot be read: line ${problem.linePos?.[0].line} is no valid YAML (${problem.code}); ${advice}`,
    );
  try {
    return document.toJS();
  } catch {
    throw refused(`${file} cannot be read: a value that begins with * names no anchor; ${advice}`);
  }
}

function clusterOf(given: unknown, file: string, name: string): KnownCluster {
  const place = `clusters.${name}`;
  const { endpoint, ...texts } = fieldsOf(given, file, place);
  const isEndpoint = endpoint === undefined || isText(endpoint) || isTexts(endpoint);
  if (!isEndpoint) throw refused(`${file}: ${place}.endpoint: is neither an address nor a list of them`);
  for (const [key, value] of Object.entries(texts)) {
    if (!TEXTS.some((known) => known === key))
      throw refused(
        `${file}: ${place}: ${quotable(key)} is unknown; there are endpoint, ${TEXTS.join(", ")}`,
      );
    if (!isText(value)) throw refused(`${file}: ${place}.${key}: is no text`);
  }
  return { ...texts, ...(endpoint === undefined ? {} : { endpoint }) };
}

/** After a slip in the syntax, a password may stand where a key does. */
function quotable(key: string): string {
  return /^[a-z_-]{1,12}$/.test(key) ? key : "a key";
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every(isText);
}

function fieldsOf(value: unknown, file: string, place: string): Readonly<Record<string, unknown>> {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return { ...value };
  throw refused(`${file}: ${place}: has no fields`);
}

function withAbsolutePaths(cluster: KnownCluster, folder: string): KnownCluster {
  const paths = (["ca", "cert", "cert_key"] as const).flatMap((name) =>
    cluster[name] === undefined ? [] : [[name, resolve(folder, cluster[name])] as const],
  );
  return { ...cluster, ...Object.fromEntries(paths) };
}
