import { afterEach, describe, expect, it, vi } from "vitest";
import {
  type ImportOptions,
  type ImportOutcome,
  RowImporter,
} from "../../../../src/cli/data/row-importer.js";
import { textLines } from "../../../../src/cli/data/text-lines.js";
import type { ValueBucket } from "../../../../src/cli/data/value-bucket.js";
import { AtollError } from "../../../../src/client/index.js";
import { LimitedUser } from "../limited-user.js";

type Entries = Parameters<ValueBucket["putMany"]>[0];
type Results = Awaited<ReturnType<ValueBucket["putMany"]>>;

const TIMEOUT_MS = 30_000;
const WRITTEN = { hlc: 1n, context: new Uint8Array(0), acksReceived: 1, fallbackAcks: 0, region: "eu" };
const GONE = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "nobody is there" });

/** Keeps what it is given, and answers when it is told to; by itself once `isOpen`. */
class HeldBucket {
  readonly batches: { entries: Entries; answer: () => void }[] = [];
  readonly stored = new Map<unknown, unknown>();
  isOpen = true;
  fault: (key: unknown) => AtollError | undefined = () => undefined;

  inFlight = 0;
  inFlightMax = 0;

  readonly lifetimes = new Set<unknown>();

  async putMany(entries: Entries, lifetime?: unknown): Promise<Results> {
    this.lifetimes.add(lifetime);
    this.inFlight += 1;
    this.inFlightMax = Math.max(this.inFlightMax, this.inFlight);
    await new Promise<void>((answer) => {
      this.batches.push({ entries: [...entries], answer });
      if (this.isOpen) setImmediate(answer);
    });
    this.inFlight -= 1;
    return entries.map(({ key, value }) => {
      const error = this.fault(key);
      if (error !== undefined) return { key, ok: false, error };
      this.stored.set(key, value);
      return { key, ok: true, result: WRITTEN };
    });
  }

  open(): void {
    this.isOpen = true;
    for (const { answer } of this.batches) answer();
  }

  get sizes(): number[] {
    return this.batches.map(({ entries }) => entries.length);
  }
}

/** A link on virtual time. The batches in flight share it evenly, and one that takes longer than the timeout fails. */
class SlowLink {
  readonly keys: unknown[] = [];
  nowMs = 0;
  inFlightMax = 0;
  readonly #inFlight = new Set<{ left: number; endMs: number; answer: (isInTime: boolean) => void }>();
  readonly #bytesPerSecond: (nowMs: number) => number;

  constructor(bytesPerSecond: (nowMs: number) => number) {
    this.#bytesPerSecond = bytesPerSecond;
  }

  async putMany(entries: Entries): Promise<Results> {
    this.keys.push(...entries.map(({ key }) => key));
    const left = entries.reduce((sum, { value }) => sum + String(value).length, 0);
    const isInTime = await new Promise<boolean>((answer) => {
      this.#inFlight.add({ left, endMs: this.nowMs + TIMEOUT_MS, answer });
      this.inFlightMax = Math.max(this.inFlightMax, this.#inFlight.size);
    });
    return entries.map(({ key }) =>
      isInTime ? { key, ok: true, result: WRITTEN } : { key, ok: false, error: GONE },
    );
  }

  /** Imports one row for each of the sizes. */
  async import(sizes: readonly number[]): Promise<ImportOutcome> {
    vi.spyOn(performance, "now").mockImplementation(() => this.nowMs);
    const imported = run(
      this,
      sizes.map((size, at) => `{"key":"k${at}","value":"${"x".repeat(size)}"}`),
    );
    for (;;) {
      await new Promise((done) => setImmediate(done));
      if (this.#inFlight.size === 0) return imported;
      this.#pass(100);
    }
  }

  #pass(ms: number): void {
    const share = (this.#bytesPerSecond(this.nowMs) * ms) / 1_000 / this.#inFlight.size;
    this.nowMs += ms;
    for (const batch of this.#inFlight) {
      batch.left -= share;
      if (batch.left > 0 && this.nowMs < batch.endMs) continue;
      this.#inFlight.delete(batch);
      batch.answer(batch.left <= 0);
    }
  }
}

async function* bytesOf(lines: Iterable<string>): AsyncGenerator<Uint8Array> {
  for (const line of lines) yield Buffer.from(`${line}\n`);
}

function rows(count: number, keyOf: (at: number) => string = (at) => `k${at}`): string[] {
  return Array.from({ length: count }, (_, at) => JSON.stringify({ key: keyOf(at), value: at }));
}

function run(bucket: ImportOptions["bucket"], lines: Iterable<string>, options: Partial<ImportOptions> = {}) {
  const { signal } = new AbortController();
  return RowImporter.run(textLines(bytesOf(lines)), {
    ...{ bucket, signal, lifetime: {}, timeoutMs: TIMEOUT_MS, onProgress: () => {} },
    ...options,
  });
}

/** Until nothing moves any more: all is in memory, so a few turns of the event loop are enough. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 3_000; turn++) await new Promise((done) => setImmediate(done));
}

describe("an import", () => {
  it("writes every row and tells how far it is", async () => {
    const bucket = new HeldBucket();
    const progress: [number, number][] = [];
    const lines = rows(1_000);
    const outcome = await run(bucket, lines, { onProgress: (done, bytes) => progress.push([done, bytes]) });
    expect([outcome.rows, outcome.problems.count, outcome.stopped]).toEqual([1_000, 0, undefined]);
    expect(bucket.stored.size).toBe(1_000);
    expect(progress.at(-1)).toEqual([1_000, lines.join("\n").length + 1]);
  });

  it("has a bounded number of batches in flight, and of rows in one", async () => {
    const bucket = new HeldBucket();
    expect((await run(bucket, rows(20_000))).rows).toBe(20_000);
    expect([bucket.inFlightMax, Math.max(...bucket.sizes)]).toEqual([8, 128]);
  });

  it("begins with one batch, and has one more in flight after each that went well", async () => {
    const bucket = new HeldBucket();
    bucket.isOpen = false;
    const imported = run(bucket, rows(1_000));
    await settle();
    const inFlight = [bucket.inFlight];
    for (let round = 0; round < 3; round++) {
      bucket.batches[round]?.answer();
      await settle();
      inFlight.push(bucket.inFlight);
    }
    expect(inFlight).toEqual([1, 2, 3, 4]);
    bucket.open();
    await imported;
  });

  it("has fewer in flight when rows do not come through in time", async () => {
    const bucket = new HeldBucket();
    const imported = run(bucket, rows(30_000));
    while (bucket.inFlight < 8) await new Promise((done) => setImmediate(done));
    bucket.fault = (key) => (String(key).endsWith("0") ? GONE : undefined);
    await settle();
    bucket.inFlightMax = 0;
    bucket.isOpen = false;
    await settle();
    expect(bucket.inFlight).toBeLessThanOrEqual(2);
    bucket.open();
    await imported;
  });

  it("has a bounded amount in one batch", async () => {
    const bucket = new HeldBucket();
    bucket.isOpen = false;
    const large = "x".repeat(400_000);
    const imported = run(
      bucket,
      ["a", "b", "c", "d", "e", "f"].map((key) => JSON.stringify({ key, value: large })),
    );
    await settle();
    bucket.open();
    await imported;
    expect(bucket.sizes).toEqual([1, 1, 2, 2]);
  });

  it("lets the later of two lines with one key win", async () => {
    const bucket = new HeldBucket();
    await run(
      bucket,
      rows(1_000, (at) => `k${at % 7}`),
    );
    expect([...bucket.stored.values()].toSorted()).toEqual([993, 994, 995, 996, 997, 998, 999]);
    for (const { entries } of bucket.batches) {
      expect(new Set(entries.map(({ key }) => key)).size).toBe(entries.length);
    }
  });

  it("does not send a key while an earlier line of it is in flight", async () => {
    const bucket = new HeldBucket();
    bucket.isOpen = false;
    const imported = run(
      bucket,
      rows(3, () => "same"),
    );
    await settle();
    expect(bucket.sizes).toEqual([1]);
    bucket.open();
    await imported;
    expect([bucket.sizes, bucket.stored.get("same")]).toEqual([[1, 1, 1], 2]);
  });

  it("does not put two lines of one key into a batch", async () => {
    const bucket = new HeldBucket();
    bucket.isOpen = false;
    const imported = run(
      bucket,
      rows(4, (at) => (at === 0 ? "first" : "same")),
    );
    await settle();
    bucket.open();
    await imported;
    expect([bucket.sizes, bucket.stored.get("same")]).toEqual([[1, 1, 1, 1], 3]);
  });

  it("reports bad lines by number and imports the others", async () => {
    const outcome = await run(new HeldBucket(), [
      "{",
      ...rows(2),
      "",
      '{"key":"k"}',
      '{"key":"z","value":1}',
    ]);
    expect(outcome.rows).toBe(3);
    expect(outcome.problems.lines()).toEqual([
      expect.stringMatching(/^line 1: is not JSON: /),
      'line 5: has no "value"',
    ]);
  });

  it("keeps only so many reports", async () => {
    const { problems } = await run(new HeldBucket(), Array(1_000).fill("?"));
    expect(problems.count).toBe(1_000);
    expect(problems.lines()).toHaveLength(21);
    expect(problems.lines().at(-1)).toBe("and 980 more");
  });

  it("goes on after rows that the cluster refuses", async () => {
    const bucket = new HeldBucket();
    const refusal = new AtollError({ code: "INVALID_ARGUMENT", reason: "BAD_REQUEST", message: "too large" });
    bucket.fault = () => refusal;
    const outcome = await run(bucket, rows(2_000));
    expect([outcome.rows, outcome.problems.count, outcome.stopped]).toEqual([0, 2_000, undefined]);
  });

  it("stops when the cluster is gone", async () => {
    const bucket = new HeldBucket();
    bucket.fault = () => GONE;
    const outcome = await run(bucket, rows(100_000));
    expect(outcome.stopped).toMatchObject({ cause: GONE });
    expect(outcome.stopped?.line).toBeLessThan(3_000);
  });

  it("stops when the cluster refuses the credentials", async () => {
    const refusal = new AtollError({ code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN", message: "no token" });
    const bucket = new HeldBucket();
    bucket.fault = () => refusal;
    const outcome = await run(bucket, rows(5_000));
    expect(outcome.stopped).toMatchObject({ cause: refusal });
    expect(outcome.stopped?.line).toBeLessThan(3_000);
  });

  it("does not take some rows that are out of reach for that", async () => {
    const bucket = new HeldBucket();
    bucket.fault = (key) => (String(key).endsWith("0") ? undefined : GONE);
    const outcome = await run(bucket, rows(5_000));
    expect([outcome.rows, outcome.problems.count, outcome.stopped]).toEqual([500, 4_500, undefined]);
  });

  it("waits for what is in flight when it is interrupted", async () => {
    const bucket = new HeldBucket();
    bucket.isOpen = false;
    const interrupt = new AbortController();
    const imported = run(bucket, rows(5_000), { signal: interrupt.signal });
    await settle();
    interrupt.abort();
    bucket.open();
    const outcome = await imported;
    expect(outcome.stopped?.cause).toBe("interrupted");
    expect(outcome.rows).toBe(bucket.stored.size);
    expect(outcome.rows).toBeGreaterThan(0);
    expect(outcome.rows).toBeLessThan(1_500);
  });

  it("waits where the user may not write more in a second, and tells how far it is meanwhile", async () => {
    const bucket = new HeldBucket();
    const user = new LimitedUser(50);
    bucket.fault = () => user.refusal();
    const progress: number[] = [];
    const { waits } = user;
    const outcome = await run(bucket, rows(300), { waits, onProgress: (done) => progress.push(done) });
    expect([outcome.rows, outcome.problems.count, outcome.stopped]).toEqual([300, 0, undefined]);
    expect([bucket.stored.size, user.nowMs]).toEqual([300, 5_000]);
    expect(progress).toEqual(expect.arrayContaining([50, 100, 150, 200, 250, 300]));
  });

  it("waits where a node has too much to do, and loses no row over it", async () => {
    const bucket = new HeldBucket();
    let refusals = 3;
    bucket.fault = () =>
      refusals-- > 0
        ? new AtollError({ code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED", message: "the disk is slow" })
        : undefined;
    const { waits } = new LimitedUser(1);
    const outcome = await run(bucket, rows(5), { waits });
    expect(outcome).toMatchObject({ rows: 5 });
    expect(bucket.stored.size).toBe(5);
  });

  it("stops where waiting does not help", async () => {
    const bucket = new HeldBucket();
    const user = new LimitedUser(0);
    bucket.fault = () => user.refusal();
    const outcome = await run(bucket, rows(3_000), { waits: user.waits });
    expect(outcome.stopped).toMatchObject({ cause: { reason: "OVERLOADED" } });
    expect([outcome.rows, outcome.problems.count]).toEqual([0, expect.any(Number)]);
    expect(outcome.problems.count).toBeLessThan(500);
  });

  it("gives every batch the lifetime that all rows have", async () => {
    const bucket = new HeldBucket();
    const lifetime = { ttlMs: 5_000 };
    await run(bucket, rows(300), { lifetime });
    expect(bucket.batches.length).toBeGreaterThan(1);
    expect([...bucket.lifetimes]).toEqual([lifetime]);
  });

  it("stops where its source cannot be read further, after what is in flight", async () => {
    const bucket = new HeldBucket();
    const broken = async function* () {
      yield Buffer.from(`${rows(3).join("\n")}\n`);
      throw new Error("the disk is on fire");
    };
    const { signal } = new AbortController();
    const options = { bucket, signal, lifetime: {}, timeoutMs: TIMEOUT_MS, onProgress: () => {} };
    const { rows: written, stopped } = await RowImporter.run(textLines(broken()), options);
    expect(stopped).toMatchObject({ line: 3, cause: { unreadable: { message: "the disk is on fire" } } });
    expect([written, bucket.stored.size]).toEqual([3, 3]);
  });
});

describe("the pace of an import", () => {
  afterEach(() => void vi.restoreAllMocks());

  const sized = (count: number, size: number): number[] => Array(count).fill(size);

  it.each<[string, (nowMs: number) => number, number[]]>([
    ["carries only a few batches within the timeout", () => 100_000, sized(100, 100_000)],
    ["carries no whole batch within the timeout", () => 20_000, sized(150, 10_000)],
    ["carries only one row within the timeout", () => 5_000, sized(5, 100_000)],
    ["becomes slower", (nowMs) => Math.max(20_000, 200_000 - 3 * nowMs), sized(100, 100_000)],
    ["lets small rows pass large ones", () => 60_000, sized(6, 0).flatMap(() => [1_100_000, 10])],
  ])("sends each row once and in time over a link that %s", async (_, bytesPerSecond, sizes) => {
    const link = new SlowLink(bytesPerSecond);
    const outcome = await link.import(sizes);
    expect([outcome.rows, link.keys.length]).toEqual([sizes.length, sizes.length]);
  });

  it("has all batches in flight over a fast link", async () => {
    const link = new SlowLink(() => 20_000_000);
    await link.import(sized(24, 600_000));
    expect(link.inFlightMax).toBe(8);
  });
});
