/** What the client asks and what it is told, in the terms of the manual. The model and the cluster both speak them. */

export const TYPE_NAMES = ["register", "multi", "counter", "flag", "set", "map"] as const;

export type TypeName = (typeof TYPE_NAMES)[number];

export interface Key {
  readonly type: TypeName;
  readonly name: string;
}

/** One operation of an update. Only a map has paths, and only what puts something there heeds the time to live. */
export type Edit = { readonly path: readonly string[]; readonly ttlMs: number | undefined } & (
  | { readonly kind: "put"; readonly value: string }
  | { readonly kind: "counter_add"; readonly amount: number }
  | { readonly kind: "flag_set"; readonly isEnabled: boolean }
  | { readonly kind: "set_add" | "set_remove"; readonly members: readonly string[] }
  | { readonly kind: "clear" }
);

/** A context is named by the number of the call that returned it. */
export interface Put {
  readonly kind: "put";
  readonly key: Key;
  readonly value: string;
  readonly ttlMs: number | undefined;
  readonly contextOf: number | undefined;
  readonly condition: "absent" | "unchanged" | undefined;
}

export type KeyWrite =
  | Put
  | { readonly kind: "delete"; readonly key: Key; readonly contextOf: number | undefined }
  | { readonly kind: "update"; readonly key: Key; readonly edits: readonly Edit[] };

/** An atomic batch. Its keys have one tag, and each of them is there once. */
interface Batch {
  readonly kind: "batch";
  readonly writes: readonly KeyWrite[];
}

export type Write = KeyWrite | Batch;

export type Read =
  /** Reads all of a key. Sets and maps are read in pages of this size. */
  | { readonly kind: "get"; readonly key: Key; readonly pageSize: number }
  | {
      readonly kind: "scan";
      readonly type: TypeName;
      readonly pageSize: number;
      readonly isReverse: boolean;
    };

export type Call = (Read | Write) & { readonly number: number };

export type WriteResult = "written" | "CONDITION_FAILED";

/** The smallest thing that has an end of its own: a value, a sibling, a counter, an enabled flag or a member. */
export interface Element {
  readonly path: readonly string[];
  readonly type: Exclude<TypeName, "map">;
  /** The value, the total or the member. It is empty for a flag. */
  readonly value: string;
}

/** One line of what a read shows. `End` is an instant in an answer, and a span in the model. */
export interface Line<End> {
  readonly text: string;
  /** A scan does not tell when a set or a map ends. */
  readonly end: End | undefined;
}

/** A stretch of true time, in milliseconds since 1970, with both of its bounds. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export function isWrite<C extends Call>(call: C): call is C & Write {
  return call.kind !== "get" && call.kind !== "scan";
}

export function writesOf(write: Write): readonly KeyWrite[] {
  return write.kind === "batch" ? write.writes : [write];
}

export function hasContexts(type: TypeName): type is "register" | "multi" {
  return type === "register" || type === "multi";
}

export function isCollection(type: TypeName): type is "set" | "map" {
  return type === "set" || type === "map";
}

export function textOf(keyName: string, { path, type, value }: Element): string {
  return `${[keyName, ...path].join("/")} ${type} ${value}`.trimEnd();
}
