/** `atoll bucket`: lists buckets with their sizes, changes how they are kept, and drops them. */
import { Command, Option } from "commander";
import type {
  BucketAdmin,
  BucketInfo,
  BucketSettings,
  BucketSurvey,
  ConsistencyLevel,
} from "../../client/index.js";
import { BUCKETS_MAX } from "../../codec/index.js";
import {
  ANY_NODE,
  addEndpointOptions,
  addRoutingOptions,
  BULK_TIMEOUT_MS,
  type EndpointOptions,
  endpointsOf,
  type RoutingOptions,
} from "../client-options.js";
import { withAdmin, withAnyAdmin, withClient } from "../client-session.js";
import { confirmRemoval } from "../confirm-removal.js";
import { parseTtl } from "../data/lifetime.js";
import { CommandFailure, EXIT, printDocument, usageError } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";
import { ProgressBar } from "../progress-bar.js";
import { counted, duration, sizeText, tableLines, wholeNumber } from "../table.js";

/** The cluster stores no higher setting. */
const SIBLINGS_MAX = 999_999;
const LEVELS = ["ONE", "TWO", "THREE", "LOCAL_ONE", "LOCAL_QUORUM", "QUORUM", "EACH_QUORUM", "ALL"] as const;
const SETTINGS = ["ttl", "order", "level", "siblings", "conflict-log"] as const;
/** By the names of the flags, those of the SDK. */
const FIELDS = {
  ttl: "ttlMs",
  order: "order",
  level: "consistency",
  siblings: "siblings",
  "conflict-log": "conflictLog",
} as const satisfies Record<(typeof SETTINGS)[number], keyof BucketSettings>;

const HELP = `
Buckets need not be made: the first write does. Settings hold for the whole cluster at once, and win over the configuration files of the
nodes. With --json: {buckets: [{name, contents: [{type, rows, bytes, isEstimated}], settings}], partitionsUnsearched}. Buckets may be missing
unless the last is 0.`;

interface AlterFlags {
  readonly ttl?: number | "never";
  readonly order?: "on" | "off";
  readonly level?: ConsistencyLevel;
  readonly siblings?: number;
  readonly conflictLog?: "on" | "off";
  readonly reset?: (typeof SETTINGS)[number][];
}

type AlterOptions = EndpointOptions & AlterFlags;

interface DropOptions extends RoutingOptions {
  readonly yes?: boolean;
}

/** The command, to be added to a program. */
export function bucketCommand(): Command {
  const command = new Command("bucket")
    .description("list buckets with their sizes, change how they are kept, and drop them")
    .addHelpText("after", HELP);

  addEndpointOptions(
    command.command("list", { isDefault: true }).description("list the buckets (default)"),
    BULK_TIMEOUT_MS,
    ANY_NODE,
  ).action(async (options: EndpointOptions) => show(options, await bucketsOf(options)));

  addEndpointOptions(
    command.command("describe").description("show one bucket").argument("<BUCKET>", "its name"),
    BULK_TIMEOUT_MS,
    ANY_NODE,
  ).action(async (name: string, options: EndpointOptions) => {
    const survey = await bucketsOf(options);
    const found = survey.buckets.filter((bucket) => bucket.name === name);
    if (found.length === 0) throw noBucket(name, survey);
    show(options, survey, found);
  });

  addEndpointOptions(
    command
      .command("alter")
      .description("change how a bucket is kept, at once and in the whole cluster")
      .argument("<BUCKET>", "its name")
      .option(
        "--ttl <DURATION>",
        'how long values last that are written without a time: 7d, or "never"',
        parseTtl,
      )
      .addOption(
        new Option("--order <ON>", "whether writes win over all that was acknowledged before").choices([
          "on",
          "off",
        ]),
      )
      .addOption(
        new Option(
          "--level <LEVEL>",
          "consistency level of operations that name none; scans ignore it",
        ).choices(LEVELS),
      )
      .option("--siblings <N>", "most siblings of a key of a multi", wholeNumberIn(1, SIBLINGS_MAX))
      .addOption(
        new Option("--conflict-log <ON>", "whether nodes log what last-write-wins discards").choices([
          "on",
          "off",
        ]),
      )
      .addOption(
        new Option("--reset <SETTING...>", "go by the configuration of the nodes again").choices(SETTINGS),
      ),
    undefined,
    ANY_NODE,
  ).action(alter);

  addRoutingOptions(
    command
      .command("drop")
      .description("delete all keys of a bucket, of every type")
      .argument("<BUCKET>", "its name")
      .option("--yes", "do not ask"),
    BULK_TIMEOUT_MS,
  ).action(drop);
  return command;
}

function bucketsOf(options: EndpointOptions): Promise<BucketSurvey> {
  return withAnyAdmin(options, (admin) => admin.buckets.survey({ timeoutMs: options.timeout }));
}

/** @throws CommandFailure for flags that name nothing, or contradict each other */
export function settingsOf({
  conflictLog,
  level,
  order,
  reset = [],
  siblings,
  ttl,
}: AlterFlags): Parameters<BucketAdmin["alter"]>[1] {
  const given = {
    ...(ttl === undefined ? {} : { ttlMs: ttl }),
    ...(order === undefined ? {} : { order: order === "on" }),
    ...(level === undefined ? {} : { consistency: level }),
    ...(siblings === undefined ? {} : { siblings }),
    ...(conflictLog === undefined ? {} : { conflictLog: conflictLog === "on" }),
  };
  if (Object.keys(given).length + reset.length === 0)
    throw usageError("say what to change: --ttl, --order, --level, --siblings, --conflict-log or --reset");
  const both = reset.find((name) => FIELDS[name] in given);
  if (both !== undefined) throw usageError(`--${both} and --reset ${both} exclude each other`);
  return { ...Object.fromEntries(reset.map((name) => [FIELDS[name], undefined])), ...given };
}

async function alter(bucket: string, options: AlterOptions): Promise<void> {
  const settings = settingsOf(options);
  const { nodesLacking } = await withAnyAdmin(options, (admin) =>
    admin.buckets.alter(bucket, settings, { timeoutMs: options.timeout }),
  );
  if (options.json === true) return printDocument({ bucket, nodesLacking });
  const late =
    nodesLacking.length === 0 ? "" : `; these get it once they are back: ${nodesLacking.join(", ")}`;
  process.stdout.write(`${bucket} is changed${late}\n`);
}

/** Deletes key by key, so that every replica, watch and backup hears of it as of any other delete. */
async function drop(bucket: string, options: DropOptions): Promise<void> {
  if (options.yes !== true) await confirmRemoval(bucket);
  const bar = ProgressBar.onStderr("keys");
  const deleted = await withClient(options, (client) =>
    client.dropBucket(bucket, (count) => bar.update(count, undefined)),
  ).finally(() => bar.clear());
  if (options.json === true) return printDocument({ bucket, deleted });
  const isNone = deleted === 0 && (await isUnknown(bucket, options));
  process.stdout.write(
    isNone
      ? `there is no bucket ${bucket}\n`
      : `${counted(deleted, "key")} ${deleted === 1 ? "is" : "are"} deleted\n`,
  );
}

/** Whether the bucket has neither data nor settings. False if no node says so: not every user may see the list. */
async function isUnknown(bucket: string, options: RoutingOptions): Promise<boolean> {
  const [endpoint] = endpointsOf(options);
  if (endpoint === undefined) return false;
  try {
    const { buckets, partitionsUnsearched } = await withAdmin(endpoint, options, (admin) =>
      admin.buckets.survey({ timeoutMs: options.timeout }),
    );
    return partitionsUnsearched === 0 && buckets.every(({ name }) => name !== bucket);
  } catch (error) {
    if (error instanceof CommandFailure) return false;
    throw error;
  }
}

function show(options: EndpointOptions, survey: BucketSurvey, shown = survey.buckets): void {
  if (options.json === true) return printDocument({ ...survey, buckets: shown });
  process.stdout.write(`${surveyText(survey, shown)}\n`);
}

export function surveyText(survey: BucketSurvey, shown = survey.buckets): string {
  if (survey.partitionsUnsearched === 0) return bucketsText(shown);
  const warning = isCutOff(survey)
    ? `buckets may be missing, and sizes too low: ${cutOffText()}`
    : `buckets may be missing: ${unsearchedText(survey.partitionsUnsearched)}`;
  return shown.length === 0 ? warning : `${bucketsText(shown)}\n\n${warning}`;
}

function isCutOff({ buckets }: BucketSurvey): boolean {
  return buckets.reduce((sum, { contents }) => sum + contents.length, 0) >= BUCKETS_MAX;
}

function cutOffText(): string {
  return `the search ends at ${counted(BUCKETS_MAX, "bucket")}`;
}

function unsearchedText(partitions: number): string {
  return `no replica of ${counted(partitions, "partition")} has answered`;
}

const COLUMNS = [
  { title: "BUCKET" },
  { title: "TYPE" },
  { title: "ROWS", align: "right" },
  { title: "SIZE", align: "right" },
  { title: "SETTINGS" },
] as const;

export function bucketsText(buckets: readonly BucketInfo[]): string {
  if (buckets.length === 0) return "there are no buckets yet";
  const rows = buckets.flatMap(({ contents, name, settings }) => {
    const [first, ...others] = contents.map(({ bytes, isEstimated, rows: count, type }) => {
      const about = isEstimated ? "about " : "";
      return [type, `${about}${wholeNumber(count)}`, `${about}${sizeText(bytes)}`];
    });
    return [
      [name, ...(first ?? ["-", "0", "-"]), settingsText(settings)],
      ...others.map((cells) => ["", ...cells]),
    ];
  });
  return tableLines(COLUMNS, rows).join("\n");
}

/** A setting is shown in a rounded form only if that is the same. */
function exactDuration(ms: number): string {
  if (ms < 60_000) return ms < 1_000 || ms % 100 === 0 ? duration(ms) : `${ms} ms`;
  return ms % (ms < 3_600_000 ? 60_000 : 360_000) === 0 ? duration(ms) : `${ms / 1_000} s`;
}

function settingsText({ conflictLog, consistency, order, siblings, ttlMs }: BucketSettings): string {
  const onOff = (value: boolean): string => (value ? "on" : "off");
  const parts = [
    ...(ttlMs === undefined ? [] : [`ttl ${ttlMs === "never" ? ttlMs : exactDuration(ttlMs)}`]),
    ...(order === undefined ? [] : [`order ${onOff(order)}`]),
    ...(consistency === undefined ? [] : [consistency]),
    ...(siblings === undefined ? [] : [`${siblings} siblings`]),
    ...(conflictLog === undefined ? [] : [`conflict log ${onOff(conflictLog)}`]),
  ];
  return parts.length === 0 ? "as configured" : parts.join(", ");
}

function noBucket(name: string, survey: BucketSurvey): CommandFailure {
  if (survey.partitionsUnsearched > 0) {
    const [reason, advice] = isCutOff(survey)
      ? [cutOffText(), `"atoll scan TYPE ${name}" shows whether it has keys.`]
      : [
          unsearchedText(survey.partitionsUnsearched),
          'Nodes may be away, slow or of an earlier version: see "atoll admin status", or raise --timeout.',
        ];
    const message = `no bucket ${name} was found, but ${reason}`;
    return new CommandFailure({ exitCode: EXIT.unavailable, code: "UNAVAILABLE", message, advice });
  }
  const message = `there is no bucket ${name} with data or settings`;
  return new CommandFailure({ exitCode: EXIT.notFound, code: "NOT_FOUND", message });
}
