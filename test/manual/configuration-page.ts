/** docs/configuration.md, written from the schema of the settings, their defaults and the flags of `atoll start`. */
import { z } from "zod";
import { startCommand } from "../../src/cli/start/command.js";
import { DEFAULTS } from "../../src/server/config/defaults.js";
import { variableOf } from "../../src/server/config/layers.js";
import { scalarSettings, settingsSchema } from "../../src/server/config/schema.js";
import { table } from "./table.js";

const INTRODUCTION = `# Configuration

<!-- Written by \`npm run generate\` from src/server/config/schema.ts. Edit the descriptions there. -->

\`atoll start --config FILE\` reads a YAML file, or a JSON file whose name ends in \`.json\`. A flag wins over its
environment variable, a variable over the file, and the file over the default. An unknown setting or a contradiction
stops the start, with exit code 2 and a line for each problem. A node reads its settings when it starts; restart it
to change them. Certificates, keys and tokens are read again when their files change, and \`peer_addresses\` on SIGHUP.

An empty variable counts as unset. A variable that begins with \`ATOLL_\` and sets nothing is named on stderr when the
node starts.

A node of a cluster takes a file like this, with the same \`cluster\` section at every node:

\`\`\`yaml
node: eu-west-1
data: /var/lib/atoll
cluster:
  id: my-cluster
  partitions: 256
  replicas: 3
  members:
    - { number: 1, id: eu-west-1, region: eu-west, zone: a, host: h1, client: "10.0.0.1:7400", peer: "10.0.0.1:7401", admin: "10.0.0.1:7402" }
    - { number: 2, id: eu-west-2, region: eu-west, zone: b, host: h2, client: "10.0.0.2:7400", peer: "10.0.0.2:7401", admin: "10.0.0.2:7402" }
tls: { cert: node.crt, key: node.key, ca: ca.crt }
buckets:
  sessions: { default_ttl_ms: 1800000 }
\`\`\`

A setting with a dot is a key inside a section: \`listen.client\` is \`client\` under \`listen\`. An empty default means
that the setting is off, or that its description says what holds without it.`;

/** The settings by section, in the order in which somebody who sets up a node comes to them. */
const SECTIONS: readonly (readonly [title: string, paths: RegExp])[] = [
  ["The node", /^(?:node|region|zone|host|cores|data|listen\..*|announce|insecure)$/],
  ["The cluster", /^(?:join|rejoin|cluster\.(?!members\[\]).*|peer_addresses)$/],
  ["Members", /^cluster\.members\[\]\./],
  ["Certificates and users", /^(?:tls\..*|auth|admin_token_file|jwt\..*)$/],
  ["Durability, clocks and retries", /^(?:fsync.*|max_clock_drift_ms|request_id_window_ms|log_window_ms)$/],
  [
    "Peers that are away",
    /^(?:max_hint_window_ms|hint_budget_mb|fallback_max_mb|catch_up_mb_per_second|copies_give_way)$/,
  ],
  ["Links between regions", /^compress_between_regions$/],
  [
    "Memory, disk and requests",
    /^(?:row_cache_mb|open_tables|read_threads|disk_reserve_mb|limits\..*|reflection)$/,
  ],
  ["Buckets", /^(?:buckets\..*|conflict_log_.*)$/],
  ["Log", /^log\./],
];

export function configurationPage(): string {
  const settings = settingsOf(settingsSchema, "");
  const variables = new Set(scalarSettings().map(({ path }) => path.join(".")));
  const flags = new Set(startCommand().options.map(({ long }) => long));
  const left = new Set(settings);
  const sections = SECTIONS.map(([title, paths]) => {
    const rows = settings.filter(({ path }) => paths.test(path));
    for (const setting of rows) left.delete(setting);
    const cells = rows.map(({ path, description, values }) => {
      const flag = `--${path.replace(/^listen\./, "")}`;
      const names = [...(flags.has(flag) ? [flag] : []), ...(variables.has(path) ? [variableOf(path)] : [])];
      return [
        `\`${path.replace(/^cluster\.members\[\]\./, "")}\``,
        defaultOf(path),
        values,
        description,
        names.map((name) => `\`${name}\``).join(" "),
      ];
    });
    return `## ${title}\n\n${table(["setting", "default", "values", "what it does", "flag, variable"], cells)}`;
  });
  if (left.size > 0)
    throw new Error(`no section has ${[...left].map(({ path }) => path).join(", ")}: add it to SECTIONS`);
  return `${[INTRODUCTION, ...sections].join("\n\n")}\n`;
}

interface Setting {
  readonly path: string;
  readonly description: string;
  readonly values: string;
}

/** @throws Error for a setting without a description */
function settingsOf(schema: z.ZodObject, prefix: string): Setting[] {
  return Object.entries(schema.shape).flatMap(([key, field]): Setting[] => {
    const path = `${prefix}${key}`;
    const inner = field instanceof z.ZodOptional ? field.unwrap() : field;
    if (inner instanceof z.ZodObject) return settingsOf(inner, `${path}.`);
    if (inner instanceof z.ZodRecord && inner.valueType instanceof z.ZodObject)
      return settingsOf(inner.valueType, `${path}.NAME.`);
    const { description } = z.globalRegistry.get(field) ?? {};
    if (description === undefined) throw new Error(`${path} has no description: add it to the schema`);
    const setting = { path, description, values: valuesOf(inner, key) };
    if (inner instanceof z.ZodArray && inner.element instanceof z.ZodObject)
      return [setting, ...settingsOf(inner.element, `${path}[].`)];
    return [setting];
  });
}

function valuesOf(schema: unknown, key: string): string {
  if (schema instanceof z.ZodEnum) return schema.options.map((option) => `\`${option}\``).join(", ");
  if (schema instanceof z.ZodBoolean) return "`true`, `false`";
  if (schema instanceof z.ZodArray) return "a list";
  if (schema instanceof z.ZodRecord) return "`ID: host:port`";
  if (!(schema instanceof z.ZodNumber)) return "text";
  const range = `${grouped(schema.minValue)} to ${grouped(schema.maxValue)}`;
  return `${range}${unitOf(key)}`;
}

function unitOf(key: string): string {
  if (key.endsWith("_ms")) return " ms";
  if (key.endsWith("_mb_per_second")) return " MiB a second";
  if (key.endsWith("_mb")) return " MiB";
  return key.endsWith("_bytes") ? " bytes" : "";
}

function defaultOf(path: string): string {
  let value: unknown = DEFAULTS;
  for (const step of path.split("."))
    value = typeof value === "object" && value !== null ? Reflect.get(value, step) : undefined;
  if (value === undefined) return "";
  return typeof value === "number" ? grouped(value) : `\`${String(value)}\``;
}

function grouped(value: number | null): string {
  return value === null ? "any" : value.toLocaleString("en-US");
}
