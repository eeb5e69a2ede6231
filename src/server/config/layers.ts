/**
 * Reads settings from the file, from the environment and from flags, each into a layer of its own. An error names the
 * setting as its author wrote it: the key in the file, the variable, or the flag.
 */
import { readFile } from "node:fs/promises";
import type { YAMLParseError } from "yaml";
import type { z } from "zod";
import { textOfFile } from "../../codec/index.js";
import { nearestName } from "../../wire/index.js";
import { knownKeys, type ScalarSetting, type Settings, scalarSettings, settingsSchema } from "./schema.js";

/** The settings cannot be used, and nothing was started. `problems` has one sentence for each thing to correct. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  readonly problems: readonly string[];
  constructor(problems: readonly string[]) {
    super(problems.join("\n"));
    this.problems = problems;
  }
}

/**
 * Reads a YAML file, or a JSON file if its name ends in `.json`. Throws `ConfigError` with the file, and the line or
 * the key.
 */
export async function readConfigFile(file: string): Promise<Settings> {
  let text: string;
  try {
    // Other encodings are accepted here, because only a comment may use one. The schema refuses settings that are not
    // UTF-8.
    text = textOfFile(await readFile(file), "replace");
  } catch (error) {
    throw new ConfigError([
      `${file}: cannot be read: ${error instanceof Error ? error.message : String(error)}`,
    ]);
  }
  const content = file.endsWith(".json") ? parseJson(text, file) : await parseYaml(text, file);
  return validateLayer(content ?? {}, (path) => (path === "" ? file : `${file}: ${path}`));
}

function parseJson(text: string, file: string): unknown {
  if (text.trim() === "")
    throw new ConfigError([`${file}: the file is empty; if there is nothing to set, write {}`]);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new ConfigError([`${file}: ${error instanceof Error ? error.message : String(error)}`]);
  }
}

async function parseYaml(text: string, file: string): Promise<unknown> {
  // The parser is loaded only when it is needed, because loading it takes time at each start.
  const { parseSettings } = await import("./yaml-document.js");
  const document = parseSettings(text);
  if (document.errors.length > 0) {
    const lines = text.split("\n");
    const problems = document.errors.map((error) => `${file}: ${yamlProblem(error, lines)}`);
    throw new ConfigError([...new Set(problems)].slice(0, YAML_PROBLEMS_MAX));
  }
  try {
    return document.toJS({ maxAliasCount: 100 });
  } catch (error) {
    throw new ConfigError([`${file}: ${error instanceof Error ? error.message : String(error)}`]);
  }
}

/** The first errors usually cause all others. */
const YAML_PROBLEMS_MAX = 5;
/** Spaces that YAML does not take for spaces. They come from text that was copied from a web page. */
const ODD_BLANK = /[\u00A0\u2000-\u200B\u202F\u3000]/;
/** An IPv6 address with a port. YAML takes its brackets for a list, and fails at the port. */
const BARE_ADDRESS = /[:,{]\s*(\[[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*\]:\d+)/;

function yamlProblem({ linePos, message }: YAMLParseError, lines: readonly string[]): string {
  const line = linePos?.[0].line ?? 0;
  const text = lines[line - 1] ?? "";
  const address = BARE_ADDRESS.exec(text)?.[1];
  if (address !== undefined) return `line ${line}: an address in brackets needs quotes in YAML: "${address}"`;
  const blank = ODD_BLANK.exec(text);
  if (blank !== null)
    return `line ${line}, column ${blank.index + 1}: there is a no-break or other special space; replace it with a plain one`;
  return message.split("\n")[0] ?? message;
}

/** Checks settings that a program passes, in the shape of the file. Throws `ConfigError`. */
export function readSettings(content: unknown): Settings {
  return validateLayer(content, (path) => (path === "" ? "settings" : path));
}

/** Checks settings that come from flags, in the shape of the file. Throws `ConfigError`. */
export function readFlags(flags: unknown): Settings {
  return validateLayer(flags, (path) => `--${path.replace(/^listen\./, "")}`);
}

/**
 * Reads settings from the environment. The name of a variable is `ATOLL_` and the path of the setting in capitals, as
 * in `ATOLL_LIMITS_KEY_BYTES`. Empty variables count as unset. A variable that can only be a mistyped setting is an
 * error; `strayVariables` reports the other unknown ones. Throws `ConfigError`.
 */
export function readEnvironment(environment: Environment): Settings {
  const settings = settingsByVariable();
  const content: Record<string, unknown> = {};
  const problems: string[] = [];
  for (const [variable, text] of ownVariables(environment)) {
    const setting = settings.get(variable);
    const meant = setting === undefined ? nearestVariable(variable, settings) : undefined;
    if (setting !== undefined) setAt(content, setting.path, scalarFrom(text, setting.kind));
    else if (meant !== undefined && isSlip(variable, meant))
      problems.push(`${variable}: unknown setting; did you mean ${meant}?`);
  }
  if (problems.length > 0) throw new ConfigError(problems);
  return validateLayer(content, variableOf);
}

/**
 * Returns a warning for each `ATOLL_` variable that is neither a setting nor an error. Such a variable may belong to
 * another program, so it does not prevent a start. It may also be a setting with a wrong name, so the operator should
 * know.
 */
export function strayVariables(environment: Environment): readonly string[] {
  const settings = settingsByVariable();
  return ownVariables(environment).flatMap(([variable]) => {
    if (settings.has(variable)) return [];
    const bare = variable.slice(PREFIX.length);
    const meant = [...settings.keys()].find((name) => `${name}_`.includes(`_${bare}_`));
    return [`${variable} sets nothing${meant === undefined ? "" : `; did you mean ${meant}?`}`];
  });
}

export function variableOf(path: string): string {
  return `${PREFIX}${path.replaceAll(".", "_").toUpperCase()}`;
}

type Environment = Readonly<Record<string, string | undefined>>;

const PREFIX = "ATOLL_";
/** The client commands read these variables. */
const OF_CLIENTS: ReadonlySet<string> = new Set([
  "ATOLL_ENDPOINT",
  "ATOLL_CA",
  "ATOLL_CERT",
  "ATOLL_CERT_KEY",
  "ATOLL_CLUSTER",
  "ATOLL_NEW_PASSWORD",
  "ATOLL_PASSWORD",
  "ATOLL_TOKEN",
  "ATOLL_USER",
]);
/**
 * Kubernetes sets these variables in every container when a Service is called `atoll` or `atoll-…`. It also sets
 * `ATOLL_PORT` to a URL.
 */
const SERVICE_VARIABLE =
  /_SERVICE_HOST$|_SERVICE_PORT(?:_\w+)?$|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_PORT|_ADDR)?$/;
const SERVICE_URL = /^(?:tcp|udp|sctp):\/\//;

/** The variables that may be meant as settings. Empty ones are left out. */
function ownVariables(environment: Environment): readonly (readonly [variable: string, text: string])[] {
  return Object.entries(environment).flatMap(([variable, text = ""]) => {
    const isOwn = variable.startsWith(PREFIX) && !OF_CLIENTS.has(variable) && text.trim() !== "";
    const isOfService =
      SERVICE_VARIABLE.test(variable) || (variable.endsWith("_PORT") && SERVICE_URL.test(text));
    return isOwn && !isOfService ? [[variable, text] as const] : [];
  });
}

function settingsByVariable(): ReadonlyMap<string, ScalarSetting> {
  return new Map(scalarSettings().map((setting) => [variableOf(setting.path.join(".")), setting]));
}

function nearestVariable(variable: string, settings: ReadonlyMap<string, unknown>): string | undefined {
  const bare = (name: string): string => name.slice(PREFIX.length);
  const meant = nearestName(bare(variable), [...settings.keys()].map(bare));
  return meant === undefined ? undefined : `${PREFIX}${meant}`;
}

/** The length of `REGION`. */
const SHORT_NAME = 6;

/**
 * Whether a variable can only be a mistyped setting. Other words may resemble a short name, as `ATOLL_HOME` resembles
 * `ATOLL_HOST`. For short names, a typing error is therefore a name with the same letters in any order, except for one.
 */
function isSlip(typed: string, meant: string): boolean {
  if (typed.length < PREFIX.length + 4 || Math.abs(meant.length - typed.length) > 2) return false;
  if (meant.length > PREFIX.length + SHORT_NAME) return true;
  const left = [...typed];
  for (const letter of meant) {
    const at = left.indexOf(letter);
    if (at !== -1) left.splice(at, 1);
  }
  return left.length <= 1 && typed.length - left.length >= meant.length - 1;
}

/** A text that is no number or boolean is passed on, so that the schema can say what it expects. */
function scalarFrom(text: string, kind: ScalarSetting["kind"]): unknown {
  // The schema trims texts itself, because it treats paths differently.
  if (kind === "text") return text;
  const word = text.trim();
  if (kind === "number" && /^-?\d+(\.\d+)?$/.test(word)) return Number(word);
  if (kind === "boolean" && /^(?:true|false)$/i.test(word)) return word.toLowerCase() === "true";
  return word;
}

/** The path has at most two steps: a section and a key, or a key alone. */
function setAt(target: Record<string, unknown>, path: readonly string[], value: unknown): void {
  const [section, key] = path;
  if (section === undefined) return;
  if (key === undefined) target[section] = value;
  else target[section] = { ...(target[section] ?? {}), [key]: value };
}

function validateLayer(content: unknown, nameOf: (path: string) => string): Settings {
  const result = settingsSchema.safeParse(content);
  if (result.success) return result.data;
  throw new ConfigError(result.error.issues.flatMap((issue) => describeIssue(issue, nameOf)));
}

function describeIssue(issue: z.core.$ZodIssue, nameOf: (path: string) => string): string[] {
  if (issue.code !== "unrecognized_keys") {
    return [`${nameOf(formatPath(issue.path))}: ${issue.message.replace(/^Invalid (input|option): /, "")}`];
  }
  return issue.keys.map((key) => {
    const nearest = nearestName(key, knownKeys(issue.path));
    const hint = nearest === undefined ? "" : `; did you mean ${nearest}?`;
    return `${nameOf(formatPath([...issue.path, key]))}: unknown setting${hint}`;
  });
}

/** Formats a path as in `cluster.members[0].id`. */
function formatPath(path: readonly PropertyKey[]): string {
  return path
    .map((step, index) =>
      typeof step === "number" ? `[${step}]` : `${index === 0 ? "" : "."}${String(step)}`,
    )
    .join("");
}
