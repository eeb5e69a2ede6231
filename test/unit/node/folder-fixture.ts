/** The folder of a node on a simulated disk, whose records a test plants and whose every step it can make fail. */
import {
  listChanges,
  type Runtime,
  type Store,
  StoreError,
  type StoreSnapshot,
} from "../../../src/runtime/index.js";
import { type SimulatedHost, SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import type { StoreKey } from "../../../src/storage/index.js";

export const GARBAGE = Buffer.from("garbage of no record");

export class FolderFixture {
  readonly world: SimulatedWorld;
  readonly host: SimulatedHost;
  /** That of the host, with a disk that fails as `failsAt` says. */
  readonly runtime: Runtime;
  readonly logged: [level: string, message: string, fields: object][] = [];
  /** What was asked of the disk through `runtime`, in order, such as "get midentity", "scan j" or "mark sync". */
  readonly steps: string[] = [];
  /** The keys of each batch that was written through `runtime`. */
  readonly batches: string[][] = [];
  /** The ranges that a store was asked to compact through `runtime`. */
  readonly compacted: { readonly from: string; readonly to: string }[] = [];
  /** How often a store was asked to compact everything through `runtime`. */
  wholeCompactions = 0;
  /** Decides whether a step fails with `failure`. The step is the last of `steps` by then. */
  failsAt: (step: string) => boolean = () => false;
  failure = new StoreError("IO", "the test failed this step");
  /** Stores and snapshots that were opened through `runtime`, and were not closed. */
  readonly unclosed = new Set<Store | StoreSnapshot>();

  constructor() {
    this.world = new SimulatedWorld(1, {
      onLog: ({ level, message, fields }) => this.logged.push([level, message, fields]),
    });
    this.host = this.world.addNode(1, { region: "eu" });
    this.runtime = { ...this.host.runtime, disk: this.#disk() };
  }

  runFor(ms: number): void {
    this.world.time.runFor(ms);
  }

  /** Runs something that calls back, and returns what it calls back with. It has to do so exactly once. */
  outcomeOf<Values extends unknown[]>(begin: (done: (...values: Values) => void) => void): Values {
    const outcomes: Values[] = [];
    begin((...values) => outcomes.push(values));
    this.runFor(1_000);
    const [outcome] = outcomes;
    if (outcome === undefined || outcomes.length > 1)
      throw new Error(`it called back ${outcomes.length} times`);
    return outcome;
  }

  /** Opens the store for as long as `use` runs. */
  withStore<Result>(use: (store: Store) => Result, { disk } = this.runtime): Result {
    const [store] = this.outcomeOf<[Store | undefined]>((done) =>
      disk.openStore((_, opened) => done(opened)),
    );
    if (store === undefined) throw new Error("the simulated disk did not open");
    const result = use(store);
    this.outcomeOf((done) => store.close(done));
    return result;
  }

  /** Writes records behind the node's back. An undefined value removes one. */
  plant(...records: readonly (readonly [StoreKey, Buffer | undefined])[]): this {
    const changes = records.map(([key, value]) => ({ key: Buffer.from(key, "latin1"), value }));
    this.withStore((store) => this.outcomeOf((done) => store.write(changes, true, done)), this.host.runtime);
    return this;
  }

  /** The next opening says that the store was repaired. */
  repair(): this {
    this.host.disk.findDamage();
    return this;
  }

  /** The keys on the disk that begin with one of these letters, in order. */
  keysOf(kinds: string): string[] {
    const keys = this.host.disk.snapshot().bytes.range("", "\xff", Number.POSITIVE_INFINITY, false);
    return keys.filter((key) => kinds.includes(key.charAt(0)));
  }

  #fails(step: string): boolean {
    this.steps.push(step);
    return this.failsAt(step);
  }

  #atOnce<Result>(step: string, run: () => Result): Result {
    if (this.#fails(step)) throw this.failure;
    return run();
  }

  #later(step: string, run: () => void, fail: (error: StoreError) => void): void {
    if (this.#fails(step)) this.host.runtime.timers.endOfTurn(() => fail(this.failure));
    else run();
  }

  #disk(): Runtime["disk"] {
    const { disk } = this.host.runtime;
    return {
      busyWith: undefined,
      openStore: (done) =>
        this.#later(
          "open",
          () =>
            disk.openStore((error, store, wasRepaired) =>
              done(error, store && this.#store(store), wasRepaired),
            ),
          (error) => done(error, undefined, false),
        ),
      acceptRepair: () => this.#atOnce("accept repair", () => disk.acceptRepair()),
      mark: {
        read: () => disk.mark.read(),
        write: (bytes) => this.#atOnce("mark write", () => disk.mark.write(bytes)),
        sync: (done) => this.#later("mark sync", () => disk.mark.sync(done), done),
      },
    };
  }

  #store(store: Store): Store {
    this.unclosed.add(store);
    return {
      get: (key) => this.#atOnce(`get ${textOf(key)}`, () => store.get(key)),
      scan: (range, limit, done) =>
        this.#later(
          `scan ${textOf(range.from)}`,
          () => store.scan(range, limit, done),
          (error) => done(error, []),
        ),
      write: (changes, sync, done) => {
        this.batches.push(listChanges(changes).map(({ key }) => textOf(key)));
        this.#later(sync ? "write and flush" : "write", () => store.write(changes, sync, done), done);
      },
      clear: (range, done) => this.#later("clear", () => store.clear(range, done), done),
      compact: ({ from, to }) => void this.compacted.push({ from: textOf(from), to: textOf(to) }),
      compactAll: () => void this.wholeCompactions++,
      snapshot: (ranges) => this.#atOnce("snapshot", () => this.#snapshot(store.snapshot(ranges))),
      close: (done) => {
        this.unclosed.delete(store);
        store.close(done);
      },
    };
  }

  #snapshot(snapshot: StoreSnapshot): StoreSnapshot {
    this.unclosed.add(snapshot);
    return {
      read: (keys, bytesMax, done) =>
        this.#later(
          "snapshot read",
          () => snapshot.read(keys, bytesMax, done),
          (error) => done(error, []),
        ),
      scan: (range, most, done) =>
        this.#later(
          "snapshot scan",
          () => snapshot.scan(range, most, done),
          (error) => done(error, { entries: [], isLast: true }),
        ),
      verify: (done) => this.#later("snapshot verify", () => snapshot.verify(done), done),
      close: () => {
        this.unclosed.delete(snapshot);
        snapshot.close();
      },
    };
  }
}

function textOf(bytes: Uint8Array | string): string {
  return typeof bytes === "string" ? bytes : Buffer.from(bytes).toString("latin1");
}
