/** What all commands on a single key share: options, sessions, and the output of results. */
import { type Command, InvalidArgumentError } from "commander";
import type {
  Buckets,
  Count,
  LastingOptions,
  UpdateOptions,
  WithExpiry,
  WriteResult,
} from "../../client/index.js";
import { addBucketOptions, type BucketOptions } from "../client-options.js";
import { withClient } from "../client-session.js";
import { EXIT, printDocument } from "../failure.js";
import { toJson } from "./json-value.js";
import { addTtlOption, type LifetimeOptions, lifetimeOf } from "./lifetime.js";

export interface DataOptions extends BucketOptions {
  /** A token, or `new`. */
  readonly session?: string;
}

export interface WriteOptions extends DataOptions {
  readonly sloppy?: boolean;
  readonly order?: boolean;
}

/** Of a verb that puts something there. */
export type LastingFlags = WriteOptions & LifetimeOptions;

/** What came of one operation. */
interface Shown {
  /** With `--json`. */
  readonly document: object;
  /** Without: as it goes to stdout. */
  readonly text: string | Uint8Array;
  /** Nothing was found: exit code 3, and this on stderr. */
  readonly missing?: string | undefined;
}

/** The argument that all of these verbs begin with. */
export const KEY = ["<KEY>", "the key, as text"] as const;

const NEW_SESSION = "new";

export function addSessionOption(command: Command): Command {
  return command.option(
    "--session <TOKEN>",
    `read nothing older than this session saw; "${NEW_SESSION}" begins one. Its token is in the document (session), or on stderr`,
  );
}

export function addUpdateOptions(command: Command): Command {
  return command
    .option(
      "--sloppy",
      "if too few replicas are alive, store copies on other nodes until they return; reads may miss the write until then",
    )
    .option(
      "--order",
      "of a register: win over everything that was acknowledged before, whatever the clocks say; of a counter: bring back no cleared or expired total; of a member or flag: replace a later end",
    )
    .option(
      "--no-order",
      "of a register: let the clocks of the nodes decide; of a counter: do not read it first",
    );
}

/** A verb under a data type's name: its arguments follow, and its action. */
export function readVerb(parent: Command, name: string, description: string): Command {
  return addSessionOption(addBucketOptions(parent.command(name).description(description)));
}

export function writeVerb(parent: Command, name: string, description: string): Command {
  return addUpdateOptions(readVerb(parent, name, description));
}

/** A write that stores something, and so may have a TTL. */
export function lastingVerb(parent: Command, name: string, description: string): Command {
  return addTtlOption(writeVerb(parent, name, description));
}

export function updateOptions({ order, sloppy = false }: WriteOptions): UpdateOptions {
  return order === undefined ? { sloppy } : { sloppy, order };
}

export function lastingOptions(options: LastingFlags): LastingOptions {
  return { ...updateOptions(options), ...lifetimeOf(options) };
}

/** Runs one operation, in the session that the options name, and shows what came of it. */
export async function perform(
  options: DataOptions,
  work: (buckets: Buckets) => Promise<Shown>,
): Promise<void> {
  const { shown, token } = await withClient(options, async (client) => {
    if (options.session === undefined) return { shown: await work(client), token: undefined };
    const session = client.session(options.session === NEW_SESSION ? undefined : options.session);
    return { shown: await work(session), token: session.token };
  });
  const { document, missing, text } = shown;
  if (options.json === true) {
    printDocument(token === undefined ? document : { ...document, session: token });
  } else {
    process.stdout.write(text);
    if (missing !== undefined) process.stderr.write(`${missing}\n`);
    if (token !== undefined) process.stderr.write(`session: ${token}\n`);
  }
  if (missing !== undefined) process.exitCode = EXIT.notFound;
}

/** @param done what was done, as in "written" */
export function shownWrite(done: string, { acksReceived, fallbackAcks, hlc }: WriteResult): Shown {
  const replicas = acksReceived === 1 ? "1 replica" : `${acksReceived} replicas`;
  const held = fallbackAcks === 0 ? "" : `, and held for ${fallbackAcks} that are away`;
  return {
    document: { hlc: hlc.toString(), acksReceived, fallbackAcks },
    text: `${done}, on disk at ${replicas}${held}\n`,
  };
}

/** With --json: {value, expiresAt}. */
export function shownWithExpiry({ value, expiresAt }: WithExpiry<Count | boolean>): Shown {
  return { document: { value: toJson(value), expiresAt: expiryText(expiresAt) }, text: `${value}\n` };
}

/** As JSON has it; null: never. */
export function expiryText(expiresAt: Date | undefined): string | null {
  return expiresAt?.toISOString() ?? null;
}

/** With --json: {value}. */
export function shownValue(value: number | boolean): Shown {
  return { document: { value }, text: `${value}\n` };
}

export function parseAmount(text: string): number {
  const amount = /^[+-]?\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(amount)) return amount;
  throw new InvalidArgumentError("Use a whole number from -(2^53 - 1) to 2^53 - 1.");
}
