/** What clients write to a cluster of the released build, and what every later build has to show of it. Every key is in one bucket. */
import { expect } from "vitest";
import type * as presentSdk from "../../../src/client/index.js";
import type { AtollClient, WriteResult } from "../../../src/client/index.js";

/** The SDK of this build, or that of the released one. */
export type Sdk = typeof presentSdk;

export const BUCKET = "b";
/** Registers whose records are damaged at eu-1. The released build has come upon the first, and has marked it. */
export const DAMAGED = { marked: "damaged-and-marked", unnoticed: "damaged-unnoticed" } as const;
/** The value of both. */
export const INTACT = "as it was written";
/** A counter, the name of a write that added to it, and what it shows in the end. */
export const VISITS = { key: "visits", requestId: "seven visits", amount: 7, total: 12 } as const;

const LASTING = { ttlMs: 3_600_000 };
const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const [KEPT, DELETED, MISSED] = [numbers(12), numbers(6), numbers(20)];

interface Attempt {
  readonly firstAttempt: boolean;
}

type NamedWrite = (sdk: Sdk, db: AtollClient, attempt: Attempt) => Promise<WriteResult>;

/** Each of these writes shows if it is applied twice. Some make several dots. */
const NAMED = {
  seenByAll: (_, db, attempt) =>
    db.counter(BUCKET).add(VISITS.key, 5, { requestId: "five visits", ...attempt }),
  counter: (_, db, attempt) =>
    db.counter(BUCKET).add(VISITS.key, VISITS.amount, { requestId: VISITS.requestId, ...attempt }),
  sibling: (_, db, attempt) => db.multi(BUCKET).put("cart", "eggs", { requestId: "eggs", ...attempt }),
  replaced: (_, db, attempt) => db.register(BUCKET).put("replaced", "old", { requestId: "old", ...attempt }),
  map: ({ counter, set }, db, attempt) =>
    db
      .map(BUCKET)
      .update("ada", (at) => [at("logins").as(counter()).add(3), at("days").as(set()).add("friday")], {
        requestId: "three logins",
        ...attempt,
      }),
} satisfies Record<string, NamedWrite>;

/** The stamp that each named write got. */
export type Stamps = Readonly<Record<string, bigint>>;

/** It finds nothing to remove at first, so it makes no dot. Only its coordinator keeps its request id. */
export function removePlum(db: AtollClient, attempt: Attempt): Promise<WriteResult> {
  return db.set(BUCKET).remove("fruit", ["plum"], { requestId: "no plum", ...attempt });
}

export async function writeWithAll(sdk: Sdk, db: AtollClient): Promise<Stamps> {
  const { counter, flag, register } = sdk;
  const registers = db.register(BUCKET);
  await Promise.all([
    ...KEPT.map((at) => registers.put(`kept-${at}`, { at })),
    ...DELETED.map((at) => registers.put(`deleted-${at}`, { at })),
    ...Object.values(DAMAGED).map((key) => registers.put(key, INTACT)),
    db.multi(BUCKET).put("cart", "bread"),
    db.multi(BUCKET).put("deleted", "tea"),
    db.counter(BUCKET).add("cleared", 9),
    db.flag(BUCKET).enable("on"),
    db.flag(BUCKET).enable("off"),
    db.set(BUCKET).add("fruit", "apple", "pear"),
    db.set(BUCKET).add("cleared", "fig"),
    db
      .map(BUCKET)
      .update("ada", (at) => [
        at("name", "first").as(register()).put("Ada"),
        at("town").as(register()).put("London"),
        at("isAdmin").as(flag()).enable(),
      ]),
    db.map(BUCKET).update("cleared", (at) => [at("n").as(counter()).add(1)]),
  ]);
  await db.multi(BUCKET).put("cart", "milk");
  return { seenByAll: (await NAMED.seenByAll(sdk, db, { firstAttempt: true })).hlc };
}

/** Among these writes are removals of every type, of data that the peer which is away still has. */
export async function writeWhileAway(sdk: Sdk, db: AtollClient): Promise<Stamps> {
  const stamps: Record<string, bigint> = {};
  for (const [name, write] of Object.entries(NAMED))
    if (name !== "seenByAll") stamps[name] = (await write(sdk, db, { firstAttempt: true })).hlc;
  await removePlum(db, { firstAttempt: true });
  const registers = db.register(BUCKET);
  await Promise.all([
    ...MISSED.map((at) => registers.put(`missed-${at}`, `v${at}`)),
    registers.put("replaced", "new"),
    db.set(BUCKET).add("fruit", "plum"),
    ...DELETED.map((at) => registers.delete(`deleted-${at}`)),
    db.multi(BUCKET).delete("deleted"),
    db.counter(BUCKET).clear("cleared"),
    db.flag(BUCKET).disable("off"),
    db.set(BUCKET).remove("fruit", "pear"),
    db.set(BUCKET).clear("cleared"),
    db.map(BUCKET).update("ada", (at) => [at("town").clear()]),
    db.map(BUCKET).clear("cleared"),
    registers.put("expired", "gone", { ttlMs: 1 }),
    registers.put("lasting", "an hour", LASTING),
    db.multi(BUCKET).put("lasting", "an hour", LASTING),
    db.counter(BUCKET).add("lasting", 4, LASTING),
    db.flag(BUCKET).enable("lasting", LASTING),
    db.set(BUCKET).add("lasting", ["red"], LASTING),
    db.map(BUCKET).update("lasting", (at) => [at("n").as(sdk.counter()).add(2)], LASTING),
  ]);
  return stamps;
}

/** Sends every named write again. Returns the stamps of the answers, which are the old ones if nothing was applied anew. */
export async function repeatNamed(sdk: Sdk, db: AtollClient): Promise<Stamps> {
  const stamps: Record<string, bigint> = {};
  for (const [name, write] of Object.entries(NAMED))
    stamps[name] = (await write(sdk, db, { firstAttempt: false })).hlc;
  return stamps;
}

/** When the key `lasting` of each type expires. */
export async function endsIn(db: AtollClient): Promise<(number | undefined)[]> {
  const reads = await Promise.all([
    db.register(BUCKET).get("lasting"),
    db.multi(BUCKET).get("lasting"),
    db.counter(BUCKET).getWithExpiry("lasting"),
    db.flag(BUCKET).getWithExpiry("lasting"),
    db.set(BUCKET).hasWithExpiry("lasting", "red"),
  ]);
  const ends = reads.map(({ expiresAt }) => expiresAt?.getTime());
  for await (const { expiresAt } of db.map(BUCKET).entries("lasting")) ends.push(expiresAt?.getTime());
  return ends;
}

/** Reads every key that was written, except the damaged ones. */
export async function expectValues(db: AtollClient): Promise<void> {
  const each = <Value>(keys: readonly string[], read: (key: string) => Promise<Value>): Promise<Value[]> =>
    Promise.all(keys.map(read));
  const registers = (...keys: readonly string[]): Promise<unknown[]> =>
    each(keys, async (key) => (await db.register(BUCKET).get(key)).value);
  const members = async (key: string): Promise<string[]> => {
    const found: string[] = [];
    for await (const member of db.set(BUCKET).members(key)) found.push(member);
    return found;
  };
  const leaves = async (key: string): Promise<Record<string, unknown>> => {
    const found: Record<string, unknown> = {};
    for await (const entry of db.map(BUCKET).entries(key))
      found[entry.path.join(".")] = entry.type === "set" ? entry.member : entry.value;
    return found;
  };
  expect({
    kept: await registers(...KEPT.map((at) => `kept-${at}`)),
    missed: await registers(...MISSED.map((at) => `missed-${at}`)),
    deleted: await registers(...DELETED.map((at) => `deleted-${at}`)),
    registers: await registers("replaced", "lasting", "expired"),
    multis: await each(["cart", "lasting", "deleted"], async (key) =>
      (await db.multi<string>(BUCKET).get(key)).values.toSorted(),
    ),
    counters: await each([VISITS.key, "lasting", "cleared"], (key) => db.counter(BUCKET).get(key)),
    flags: await each(["on", "lasting", "off"], (key) => db.flag(BUCKET).get(key)),
    sets: await each(["fruit", "lasting", "cleared"], members),
    maps: await each(["ada", "lasting", "cleared"], leaves),
  }).toEqual({
    kept: KEPT.map((at) => ({ at })),
    missed: MISSED.map((at) => `v${at}`),
    deleted: DELETED.map(() => undefined),
    registers: ["new", "an hour", undefined],
    multis: [["bread", "eggs", "milk"], ["an hour"], []],
    counters: [VISITS.total, 4, 0],
    flags: [true, true, false],
    sets: [["apple", "plum"], ["red"], []],
    maps: [{ "name.first": "Ada", isAdmin: true, logins: 3, days: "friday" }, { n: 2 }, {}],
  });
}
