/**
 * Checks the names and simple types of options at run time, for callers without TypeScript. An unknown name is an
 * error, and so is null. The check takes little time, because it looks only at the options that were given.
 */
import { nearestName } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { given } from "./given.js";
import type {
  CallOptions,
  ConnectOptions,
  LastingOptions,
  Lifetime,
  PageOptions,
  PutOptions,
  RequestOptions,
  UpdateOptions,
  WriteOptions,
} from "./settings.js";
import type { SignInOptions } from "./sign-in.js";

/** How an option is checked here. `true` stands for options with a check of their own. */
type Kind = true | "boolean" | "signal";

type KindOf<Value> = [Value] extends [boolean] ? "boolean" : [Value] extends [AbortSignal] ? "signal" : true;

/** The options that one call knows. */
export type OptionNames = ReadonlyMap<string, Kind>;

/** Takes a record and not a list, so that the compiler reports an option that is missing here. */
export function optionNames<Options>(
  names: {
    readonly [Name in keyof Options & string]-?: KindOf<Exclude<Options[Name], undefined>>;
  },
): OptionNames {
  return new Map(Object.entries<Kind>(names));
}

/** For these options, null has a meaning or an error message of its own. */
const NULL_KNOWN: ReadonlySet<string> = new Set(["context", "ifUnchanged", "pageToken"]);

/**
 * @param advice what to give in place of something that is no object
 * @throws AtollError INVALID_ARGUMENT that names the wrong option, and suggests the known option with the most similar
 *   name
 */
export function checkOptions(
  options: object,
  known: OptionNames,
  advice = "give an object, or leave them out",
): void {
  if (options === undefined) throw AtollError.invalid("options", `the options are missing: ${advice}`);
  if (typeof options !== "object" || options === null)
    throw AtollError.invalid(
      "options",
      `the options are ${options === null ? "null" : `a ${typeof options}`}: ${advice}`,
    );
  // A promise has no fields, so a put would lose its condition, and a scan its prefix.
  if (options instanceof Promise) throw AtollError.invalid("options", "the options are a promise: await it");
  for (const name in options) {
    const kind = known.get(name);
    if (kind === undefined) throw unknownOption(name, known);
    const value: unknown = Reflect.get(options, name);
    if (value === null && !NULL_KNOWN.has(name))
      throw AtollError.invalid(name, `${name} is null: give it a value, or leave it out`);
    if (kind !== true && value !== undefined) checkKind(name, kind, value);
  }
}

/** A copy of the known options, those that are inherited included. For a call that looks at them later. */
export function keptOptions<Options extends object>(options: Options, known: OptionNames): Options {
  const kept = { ...options };
  for (const name of known.keys()) if (name in options) Reflect.set(kept, name, Reflect.get(options, name));
  return kept;
}

function checkKind(name: string, kind: "boolean" | "signal", value: unknown): void {
  if (kind === "boolean" ? typeof value === "boolean" : isSignal(value)) return;
  const wanted = kind === "boolean" ? "use true or false" : "use that of an AbortController";
  throw AtollError.invalid(name, `${name} is ${given(value)}: ${wanted}`);
}

/**
 * Checks the methods and not the class, because the signal may come from another realm, which has its own
 * `AbortSignal`.
 */
function isSignal(value: unknown): boolean {
  return typeof value === "object" && value !== null && "aborted" in value && "addEventListener" in value;
}

function unknownOption(name: string, known: OptionNames): AtollError {
  const names = [...known.keys()];
  const nearest = nearestName(name, names);
  const advice = nearest === undefined ? `known here: ${names.join(", ")}` : `did you mean ${nearest}?`;
  return AtollError.invalid(name, `option ${JSON.stringify(name)} is unknown; ${advice}`);
}

const CALL = { consistency: true, timeoutMs: true, signal: "signal" } as const;
const REQUEST = { requestId: true, firstAttempt: "boolean" } as const;
const UPDATE = { ...CALL, ...REQUEST, sloppy: "boolean", order: "boolean" } as const;
const WRITE = { ...UPDATE, context: true } as const;
const PUT_TERMS = { context: true, ttlMs: true, ifAbsent: "boolean", ifUnchanged: true } as const;

export const CALL_OPTIONS = optionNames<CallOptions>(CALL);
export const PAGE_OPTIONS = optionNames<PageOptions>({ ...CALL, pageSize: true });
export const UPDATE_OPTIONS = optionNames<UpdateOptions>(UPDATE);
export const LASTING_OPTIONS = optionNames<LastingOptions>({ ...UPDATE, ttlMs: true });
export const WRITE_OPTIONS = optionNames<WriteOptions>(WRITE);
export const PUT_OPTIONS = optionNames<PutOptions>({ ...UPDATE, ...PUT_TERMS });
export const PUT_MANY_OPTIONS = optionNames<CallOptions & Lifetime & RequestOptions>({
  ...CALL,
  ...REQUEST,
  ttlMs: true,
});
/** The options of one write in a batch. All others are options of the batch. */
export const PUT_TERM_NAMES = optionNames<Omit<PutOptions, keyof UpdateOptions>>(PUT_TERMS);
export const LIFETIME_NAMES = optionNames<Lifetime>({ ttlMs: true });
export const CONTEXT_NAMES = optionNames<Pick<WriteOptions, "context">>({ context: true });

const SIGN_IN = { user: true, password: true, token: true } as const;
export const SIGN_IN_OPTIONS = optionNames<SignInOptions>(SIGN_IN);

export const CONNECT_OPTIONS = optionNames<ConnectOptions>({
  endpoints: true,
  region: true,
  regionOnly: "boolean",
  balancing: true,
  consistency: true,
  timeoutMs: true,
  connectTimeoutMs: true,
  pipelining: "boolean",
  tls: true,
  ...SIGN_IN,
  signal: "signal",
});
